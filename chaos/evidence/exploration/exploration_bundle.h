// An exploration as one signed file: explore.json, the explored file, the views, and the ordinary
// bundle of each run that has a verdict (bundles/00001.tar and so on), under the seal of seal.h.
//
// Invariants: the exploration's verdict is accepted only if it follows from runs that were judged
// again (claims.h). Only one run is unpacked at a time.
#pragma once

#include <filesystem>
#include <optional>
#include <set>
#include <string>

#include "chaos/evidence/bundle.h"
#include "chaos/explore/record/exploration.h"

namespace roulette::chaos::evidence {

struct ExplorationVerification {
  Verification bundle;                              // without the members that describe one run
  std::optional<explore::Exploration> exploration;  // set if the bundle is consistent
  std::set<std::string> allowed_by;                 // audit_words() of its runs
};

[[nodiscard]] bool is_exploration_bundle(const UnpackedRecords& bundle);

// An Error under the same conditions as verify_bundle(). `authority` applies to the outer
// statement, and the other requirements to every run too.
[[nodiscard]] Result<ExplorationVerification> verify_exploration_bundle(
    const UnpackedRecords& bundle, const Requirements& required, const OnVerifiedRun& on_run = {});

// Writes `file` only if the result verifies; otherwise Preflight.
[[nodiscard]] Result<ExplorationVerification> make_exploration_bundle(
    const std::filesystem::path& folder, const std::filesystem::path& file, const OperatorKey& key,
    const Packing& packing);

}  // namespace roulette::chaos::evidence
