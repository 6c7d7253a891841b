// See preflight.h.
#include "chaos/run/preflight.h"

#include <algorithm>
#include <filesystem>

#include <sys/timex.h>

#include "chaos/process/program_answer.h"
#include "chaos/target/cluster/environment.h"
#include "chaos/target/cluster/supervisor.h"
#include "chaos/target/system/system_check.h"

namespace roulette::chaos {
namespace {

Error missing(const std::string& what) {
  return Error{ErrorKind::Preflight, what};
}

// Of a cluster of its own the run makes every victim.
Status targets(const Experiment& experiment) {
  if (!experiment.system) return {};
  return system::describe_system(with_part_signals(experiment), [](const std::string&) {});
}

Status disk(std::uint64_t least_mb, const std::string& runs_dir) {
  const Result<std::string> folder = runs_folder(runs_dir);
  if (!folder) return folder.error();
  std::error_code error;
  const std::uint64_t free_mb = std::filesystem::space(*folder, error).available >> 20;
  if (error) return missing(*folder + ": " + error.message());
  if (free_mb >= least_mb) return {};
  return missing(std::to_string(free_mb) + " MiB free in " + *folder + ", " +
                 std::to_string(least_mb) + " are wanted");
}

// As the kernel has it from whoever sets it.
Status clock() {
  timex facts{};
  return ::adjtimex(&facts) == TIME_ERROR ? missing("nobody keeps this machine's clock right (NTP)")
                                          : Status{};
}

Status carry_out(const PreflightCheck& check, const Experiment& experiment,
                 const std::string& runs_dir) {
  if (!check.command.empty()) {
    const auto said = system::program_answer(check.command, seconds(check.within_s));
    return said ? Status{} : said.error();
  }
  if (check.name == "targets") return targets(experiment);
  return check.name == "disk" ? disk(check.least_mb, runs_dir) : clock();
}

}  // namespace

Status preflight(const Experiment& experiment, const std::vector<PreflightCheck>& checks,
                 const std::string& runs_dir,
                 const std::function<void(const std::string& line)>& say) {
  std::string wrong;
  for (const PreflightCheck& check : checks) {
    const Status found = carry_out(check, experiment, runs_dir);
    say((found ? "ok      " : "MISSING ") + check.name +
        (found ? "" : ": " + found.error().message));
    if (!found) wrong += (wrong.empty() ? "" : "; ") + check.name + ": " + found.error().message;
  }
  return wrong.empty() ? Status{} : missing("before the run: " + wrong);
}

Status check_cluster_needs(const Experiment& experiment, const Binaries& binaries) {
  const bool drill =
      std::any_of(experiment.faults.begin(), experiment.faults.end(),
                  [](const FaultRule& rule) { return rule.recover.how == RecoverHow::Renewed; });
  if (drill && !binaries.guest_signer.empty())
    return Error{ErrorKind::Usage, experiment.path +
                                       ": no signer comes back `renewed` where one "
                                       "is somebody else's program (--signer), "
                                       "which makes no new share"};
  if (Status token = can_run(experiment.cluster, binaries); !token) return token;
  return experiment.cluster.lose_power.empty() ? Status{} : Supervisor::check_power_loss();
}

}  // namespace roulette::chaos
