// See subjects.h.
#include "chaos/run/subjects.h"

#include "chaos/experiment/system_plan.h"
#include "chaos/target/cluster/cluster_subject.h"
#include "chaos/target/cluster/environment.h"
#include "chaos/workload/payments/cluster_payments.h"
#include "chaos/workload/payments/system_payments.h"
#include "chaos/workload/signing/system_signing.h"

namespace roulette::chaos {

Result<MakeUnderTest> find_subject(const Experiment& experiment, const BinaryOptions& binaries,
                                   bool keep) {
  if (experiment.system) {
    if (!binaries.guest_signer.empty())
      return Error{ErrorKind::Usage,
                   "--signer applies only to the built-in cluster, and this file has `system:`"};
    return MakeUnderTest([experiment](RunFolder& folder) {
      const auto make =
          experiment.system->signing ? system::make_signing_system : system::make_payment_system;
      return make(folder.loop(), experiment, folder.path());
    });
  }
  const Result<Binaries> found = ClusterSubject::preflight(experiment, binaries);
  if (!found) return found.error();
  return MakeUnderTest([experiment, found = *found, keep](RunFolder& folder) {
    return make_payment_cluster(folder, experiment, found, keep);
  });
}

Status describe_subject(const Experiment& experiment, const Say& say) {
  if (!experiment.system) return {};  // the run creates every process of its own cluster
  const auto describe = experiment.system->signing ? system::describe_signing_system
                                                   : system::describe_payment_system;
  return describe(with_part_signals(experiment), say);
}

const char* first_operation_of(const Experiment& experiment) {
  return experiment.system && experiment.system->signing ? "signature" : nullptr;
}

Status dry_check_subject(const Experiment& experiment, const BinaryOptions& binaries,
                         const Say& say) {
  if (const auto found = find_subject(experiment, binaries, false); !found) return found.error();
  if (experiment.system) return describe_subject(experiment, say);
  return experiment.cluster.chain == "bitcoind" ? check_node_version(binaries.bitcoind) : Status{};
}

}  // namespace roulette::chaos
