// See subjects.h.
#include "chaos/engine/subjects.h"

#include "chaos/cluster/target/cluster_payments.h"
#include "chaos/cluster/target/cluster_subject.h"
#include "chaos/cluster/target/environment.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/workload/payments/system_payments.h"
#include "chaos/workload/signing/system_signing.h"

namespace roulette::chaos::engine {

Result<MakeUnderTest> find_subject(const experiment::Experiment& experiment,
                                   const cluster::BinaryOptions& binaries, bool keep) {
  if (experiment.system) {
    if (!binaries.guest_signer.empty())
      return Error{ErrorKind::Usage,
                   "--signer applies only to the built-in cluster, and this file has `system:`"};
    return MakeUnderTest([experiment](RunFolder& folder) {
      const auto make = experiment.system->signing ? workload::signing::make_signing_system
                                                   : workload::payments::make_payment_system;
      return make(folder.loop(), experiment, folder.path());
    });
  }
  const Result<cluster::Binaries> found = cluster::ClusterSubject::preflight(experiment, binaries);
  if (!found) return found.error();
  return MakeUnderTest([experiment, found = *found, keep](RunFolder& folder) {
    return cluster::make_payment_cluster(folder, experiment, found, keep);
  });
}

Status describe_subject(const experiment::Experiment& experiment, const targets::Say& say) {
  if (!experiment.system) return {};  // the run creates every process of its own cluster
  const auto describe = experiment.system->signing ? workload::signing::describe_signing_system
                                                   : workload::payments::describe_payment_system;
  return describe(experiment::with_part_signals(experiment), say);
}

const char* first_operation_of(const experiment::Experiment& experiment) {
  return experiment.system && experiment.system->signing ? "signature" : nullptr;
}

Status dry_check_subject(const experiment::Experiment& experiment,
                         const cluster::BinaryOptions& binaries, const targets::Say& say) {
  if (const auto found = find_subject(experiment, binaries, false); !found) return found.error();
  if (experiment.system) return describe_subject(experiment, say);
  return experiment.cluster.chain == "bitcoind" ? cluster::check_node_version(binaries.bitcoind)
                                                : Status{};
}

}  // namespace roulette::chaos::engine
