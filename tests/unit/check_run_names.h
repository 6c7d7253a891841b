// Short names for the tests of the run in check_run.h: results, and the files of its records.
#pragma once

#include <string>

#include "chaos/judge/verdict.h"

namespace roulette::chaos::judge::test {

inline constexpr auto kPass = InvariantStatus::Pass;
inline constexpr auto kOpen = InvariantStatus::Inconclusive;
inline const std::string kEvents = "events.ndjson";
inline const std::string kFaults = "faults.ndjson";
inline const std::string kHistory = "history.ndjson";
inline const std::string kLedger = "state/ledger-0.ndjson";
inline const std::string kSigner = "state/signer-0.ndjson";

}  // namespace roulette::chaos::judge::test
