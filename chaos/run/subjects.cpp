// See subjects.h.
#include "chaos/run/subjects.h"

#include <algorithm>
#include <filesystem>

#include "chaos/run/cluster_subject.h"
#include "chaos/run/preflight.h"
#include "chaos/target/system/system_subject.h"

namespace roulette::chaos {

Result<MakeSubject> find_subject(const Experiment& experiment, const BinaryOptions& binaries,
                                 bool keep) {
  if (experiment.system) {
    if (!binaries.guest_signer.empty())
      return Error{ErrorKind::Usage, "--signer: a system of your own (`system:`) has no signers"};
    std::error_code error;
    const std::string program = std::filesystem::read_symlink("/proc/self/exe", error).string();
    if (error) return Error{ErrorKind::Preflight, "/proc/self/exe: " + error.message()};
    Duration delay{};
    for (const FaultRule& rule : experiment.faults)
      delay = std::max(delay, milliseconds(rule.recover.after_ms));
    return MakeSubject([plan = with_part_signals(experiment), program, delay](RunFolder& folder) {
      return system::make_subject(folder.loop(), plan, {folder.path(), program, delay});
    });
  }
  const Result<Binaries> found = Session::preflight(experiment.cluster, binaries);
  if (!found) return found.error();
  if (const Status needs = check_cluster_needs(experiment, *found); !needs) return needs.error();
  return MakeSubject([experiment, found = *found, keep](RunFolder& folder) {
    return ClusterSubject::create(folder, experiment, found, keep);
  });
}

}  // namespace roulette::chaos
