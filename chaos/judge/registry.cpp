// Every list of checkers, and every table of templates for their findings.
//
// Invariant: this is the only file of the judge's core that names a workload or a system.
#include "chaos/judge/checker.h"
#include "chaos/judge/cluster/checkers.h"
#include "chaos/judge/signing/signing_records.h"
#include "chaos/judge/system/system_records.h"
#include "chaos/judge/wording.h"

namespace roulette::check {

CheckerList checkers_for(const chaos::Experiment& experiment) {
  if (!experiment.system) return cluster_checkers(experiment);
  return experiment.system->signing ? signing_checkers(experiment) : system_checkers(experiment);
}

std::vector<std::span<const Wording>> wording_tables() {
  return {run_wording(), cluster_wording(), system_wording(), signing_wording()};
}

}  // namespace roulette::check
