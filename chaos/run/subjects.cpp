// See subjects.h.
#include "chaos/run/subjects.h"

#include "chaos/experiment/system_plan.h"
#include "chaos/target/cluster/cluster_subject.h"
#include "chaos/target/cluster/environment.h"
#include "chaos/workload/payments/cluster_payments.h"
#include "chaos/workload/payments/system_payments.h"

namespace roulette::chaos {

Result<MakeUnderTest> find_subject(const Experiment& experiment, const BinaryOptions& binaries,
                                   bool keep) {
  if (experiment.system) {
    if (!binaries.guest_signer.empty())
      return Error{ErrorKind::Usage, "--signer: a system of your own (`system:`) has no signers"};
    return MakeUnderTest([experiment](RunFolder& folder) {
      return system::make_payment_system(folder.loop(), experiment, folder.path());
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
  return system::describe_payment_system(with_part_signals(experiment), say);
}

Status dry_check_subject(const Experiment& experiment, const BinaryOptions& binaries,
                         const Say& say) {
  if (const auto found = find_subject(experiment, binaries, false); !found) return found.error();
  if (experiment.system) return describe_subject(experiment, say);
  return experiment.cluster.chain == "bitcoind" ? check_node_version(binaries.bitcoind) : Status{};
}

}  // namespace roulette::chaos
