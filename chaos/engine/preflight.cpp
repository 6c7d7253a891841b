// See preflight.h.
#include "chaos/engine/preflight.h"

#include <filesystem>

#include <sys/timex.h>

#include "chaos/base/process/program_answer.h"
#include "chaos/engine/subjects.h"

namespace roulette::chaos::engine {
namespace {

Error missing(const std::string& what) {
  return Error{ErrorKind::Preflight, what};
}

Status disk(std::uint64_t least_mb, const std::string& runs_dir) {
  const Result<std::string> folder = runs_folder(runs_dir);
  if (!folder) return folder.error();
  std::error_code error;
  const std::uint64_t free_mb = std::filesystem::space(*folder, error).available >> 20;
  if (error) return missing(*folder + ": " + error.message());
  if (free_mb >= least_mb) return {};
  return missing(std::to_string(free_mb) + " MiB free in " + *folder + ", but " +
                 std::to_string(least_mb) + " are required");
}

// As the kernel has it from whoever sets it.
Status clock() {
  timex facts{};
  return ::adjtimex(&facts) == TIME_ERROR
             ? missing("this machine's clock is not synchronized: enable NTP")
             : Status{};
}

Status carry_out(const experiment::PreflightCheck& check, const experiment::Experiment& experiment,
                 const std::string& runs_dir) {
  if (!check.command.empty()) {
    const auto said = program_answer(check.command, seconds(check.within_s));
    return said ? Status{} : said.error();
  }
  if (check.name == "targets") return describe_subject(experiment, [](const std::string&) {});
  return check.name == "disk" ? disk(check.least_mb, runs_dir) : clock();
}

}  // namespace

Status preflight(const experiment::Experiment& experiment,
                 const std::vector<experiment::PreflightCheck>& checks, const std::string& runs_dir,
                 const std::function<void(const std::string& line)>& say) {
  std::string wrong;
  for (const experiment::PreflightCheck& check : checks) {
    const Status found = carry_out(check, experiment, runs_dir);
    say((found ? "ok      " : "MISSING ") + check.name +
        (found ? "" : ": " + found.error().message));
    if (!found) wrong += (wrong.empty() ? "" : "; ") + check.name + ": " + found.error().message;
  }
  return wrong.empty() ? Status{} : missing("preflight check failed: " + wrong);
}

}  // namespace roulette::chaos::engine
