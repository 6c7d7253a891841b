// Every list of checkers, and every table of templates for their findings.
//
// Invariant: this is the only file of the judge's core that names a workload or a system.
#include "chaos/cluster/judge/checkers.h"
#include "chaos/judge/checker.h"
#include "chaos/judge/wording.h"
#include "chaos/workload/payments/judge/system_records.h"
#include "chaos/workload/signing/judge/signing_records.h"

namespace roulette::chaos::judge {

CheckerList checkers_for(const experiment::Experiment& experiment) {
  if (!experiment.system) return cluster::cluster_checkers(experiment);
  return experiment.system->signing ? workload::signing::signing_checkers(experiment)
                                    : workload::payments::system_checkers(experiment);
}

std::vector<std::span<const Wording>> wording_tables() {
  return {run_wording(), cluster::cluster_wording(), workload::payments::system_wording(),
          workload::signing::signing_wording()};
}

}  // namespace roulette::chaos::judge
