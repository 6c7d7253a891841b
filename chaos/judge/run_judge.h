// What a workload, or the built-in cluster, registers to have its runs judged.
//
// Invariant: a finished run is judged from its folder alone, so nothing here starts or asks a
// system.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "chaos/judge/checker.h"
#include "chaos/judge/wording.h"

namespace roulette::chaos::judge {

// Gets the runs of an exploration or a canary in their order, each with a name of its own. Returns
// the violations that this run shows together with those before it.
using SeriesCheck = std::function<std::vector<Finding>(const std::string& run, const RunRecords&)>;

// Registered under SubjectPlan::judge_key().
struct RunJudge {
  CheckerList (*checkers)(const experiment::Experiment&) = nullptr;  // a new list for each call
  std::span<const Wording> wording = {};  // of the findings that only these checkers make
  SeriesCheck (*series)() = nullptr;      // a new check for each series that a verifier reads
};

}  // namespace roulette::chaos::judge
