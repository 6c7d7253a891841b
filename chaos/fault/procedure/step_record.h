// The programs that one procedure has run, in `proof.seen` of its line in faults.ndjson.
//
// Invariant: the record has only what happened. Whether a failure counts is decided from the times
// of the other faults, by the run and again by the judge.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "chaos/fault/fault_facts.h"

namespace roulette::chaos::fault::procedure {

inline constexpr std::size_t kMostSteps = 100;

// The key of the procedure that names the program.
inline constexpr char kCommandStep[] = "command";
inline constexpr char kCheckStep[] = "check";
inline constexpr char kUndoStep[] = "undo";

inline constexpr char kSucceeded[] = "ok";
inline constexpr char kFailed[] = "failed";
inline constexpr char kTimedOut[] = "timeout";
inline constexpr char kKilled[] = "killed";  // by a fault, or because the run ended

struct ProcedureStep {
  std::string program, result;
  std::int64_t from_us = 0, to_us = 0;
};

void record_step(const ProcedureStep& step, Seen& seen);
// Empty unless each is complete, and they follow each other within the time of the fault.
[[nodiscard]] std::vector<ProcedureStep> steps_of(const FaultFacts& facts);

}  // namespace roulette::chaos::fault::procedure
