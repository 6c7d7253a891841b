// Every list of checkers, and every table of templates for their findings.
//
// Invariant: this is the only file of the judge's core that names a workload or a system.
#include "chaos/judge/checker.h"
#include "chaos/judge/cluster/checkers.h"
#include "chaos/judge/system/system_records.h"
#include "chaos/judge/wording.h"

namespace roulette::check {

CheckerList checkers_for(const chaos::Experiment& experiment) {
  return experiment.system ? system_checkers(experiment) : cluster_checkers(experiment);
}

std::vector<std::span<const Wording>> wording_tables() {
  return {run_wording(), cluster_wording(), system_wording()};
}

}  // namespace roulette::check
