// What a workload, or the built-in cluster, registers to have its runs judged.
//
// Invariant: a finished run is judged from its folder alone, so nothing here starts or asks a
// system.
#pragma once

#include <span>

#include "chaos/judge/checker.h"
#include "chaos/judge/wording.h"

namespace roulette::chaos::judge {

// Registered under SubjectPlan::judge_key().
struct RunJudge {
  CheckerList (*checkers)(const experiment::Experiment&) = nullptr;  // a new list for each call
  std::span<const Wording> wording = {};  // of the findings that only these checkers make
};

}  // namespace roulette::chaos::judge
