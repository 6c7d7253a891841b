// Parts that systemd keeps, asked by `systemctl`: see restarter.h.
//
// Invariant: the process of a unit is its main one, and stands in the unit's own control group.
#include <atomic>
#include <map>
#include <sstream>

#include "chaos/base/process/proc_files.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/text/quoted_output.h"
#include "chaos/targets/system/process/restarter.h"
#include "common/base/whole_number.h"

namespace roulette::chaos::targets {
namespace {

constexpr const char* kAsked =
    "LoadState,ActiveState,Result,MainPID,InvocationID,ControlGroup,Restart,RestartUSec,"
    "StartLimitBurst,StartLimitIntervalUSec,Transient,CollectMode,FailureAction,SuccessAction,"
    "StartLimitAction,ExecCondition,ExecStartPre,ExecStart,ExecStartPost,ExecStop,ExecStopPost";

using Facts = std::map<std::string, std::string>;

Facts read_facts(const std::string& text) {
  Facts out;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    if (const std::size_t sign = line.find('='); sign != std::string::npos)
      out[line.substr(0, sign)] = line.substr(sign + 1);
  }
  return out;
}

// cgroups(7): "0::/system.slice/payout.service"; with version 1 a line for each hierarchy. A
// service may make groups of its own within its unit's.
bool is_in_cgroup(const HeldProcess& process, const std::string& group) {
  if (group.size() <= 1) return false;
  for (const std::string& line : proc_lines(proc_folder(process.facts().pid) / "cgroup")) {
    const std::size_t at = line.find(":/");
    if (at == std::string::npos) continue;
    const std::string path = line.substr(at + 1);
    if (path == group || path.starts_with(group + "/")) return true;
  }
  return false;
}

// `shown`: all that systemctl printed. Each command has a line, or several, of its own.
Hazards hazards_of_unit(const std::string& unit, Facts& facts, const std::string& shown) {
  Hazards out = hazards_of_command({shown}, unit, false);
  // systemd.unit(5), "Unit garbage collection"
  if (facts["Transient"] == "yes" &&
      (facts["Restart"] != "always" || facts["CollectMode"] == "inactive-or-failed"))
    out.push_back({Hazard::Kind::Destroys,
                   unit + " is a transient unit, which systemd forgets when it stays down. Write "
                          "a unit file, or use `systemd-run -p Restart=always` without --collect"});
  for (const char* key : {"FailureAction", "SuccessAction", "StartLimitAction"}) {
    if (!facts[key].empty() && facts[key] != "none")
      out.push_back({Hazard::Kind::StopsMachine,
                     unit + " has " + key + "=" + facts[key] +
                         ", so a kill could stop this machine. Set it to none in a drop-in"});
  }
  return out;
}

class SystemdUnit final : public Restarter {
 public:
  explicit SystemdUnit(std::string unit) : unit_(std::move(unit)) {}

  Result<Kept> look() override {
    const Result<std::string> shown =
        program_answer({"systemctl", "show", "--property", kAsked, "--", unit_}, kRestarterTimeout);
    if (!shown) return shown.error();
    Facts facts = read_facts(*shown);
    transient_ = facts["Transient"] == "yes";
    if (facts["LoadState"] != "loaded")
      return Error{ErrorKind::Preflight, "systemd has no unit " + unit_ + " that it can start (" +
                                             facts["LoadState"] + ")"};
    Kept kept;
    kept.hazards = hazards_of_unit(unit_, facts, *shown);
    kept.start = facts["InvocationID"];
    kept.terms = unit_ + ", Restart=" + facts["Restart"] + " after " + facts["RestartUSec"] +
                 ", at most " + facts["StartLimitBurst"] + " starts in " +
                 facts["StartLimitIntervalUSec"];
    const std::string& state = facts["ActiveState"];
    const auto pid = read_whole_number<pid_t>(facts["MainPID"], 2);
    // Active without a process that lives: systemd has not seen its end yet.
    kept.coming = state != "inactive" && state != "failed";
    if (!kept.coming) kept.why_down = why_down(facts);
    if (!pid) return kept;
    Result<HeldProcess> held = HeldProcess::hold(*pid);
    if (!held && held.error().kind == ErrorKind::Refused) return held.error();
    if (!held && HeldProcess::hold_unread(*pid)) return held.error();  // of another user
    if (held && is_in_cgroup(*held, facts["ControlGroup"])) kept.process = std::move(held).value();
    return kept;
  }

  Status start() override {
    // Without it a unit whose start limit is used up is refused; fails for one that never failed.
    // It would make systemd forget a transient unit.
    if (!transient_)
      static_cast<void>(
          program_answer({"systemctl", "reset-failed", "--", unit_}, kRestarterTimeout));
    const Result<std::string> asked =
        program_answer({"systemctl", "--no-block", "start", "--", unit_}, kRestarterTimeout);
    return asked ? Status{} : asked.error();
  }

  std::string start_by_hand() const override {
    return (transient_ ? "" : "systemctl reset-failed " + unit_ + "; ") + "systemctl start " +
           unit_;
  }

  // Twice as many lines, because the last ones are systemd's own about the exit.
  std::string log_end() const override {
    const ProgramOutput log =
        program_output({"journalctl", "--quiet", "--no-pager", "--output=cat",
                        "--lines=" + std::to_string(2 * kLogEndLines), "--unit=" + unit_},
                       kRestarterTimeout, Stderr::Discard);
    return log.succeeded() ? quoted_output(log.text, 2 * kLogEndLines) : "";
  }

 private:
  std::string why_down(Facts& facts) const {
    const std::string& policy = facts["Restart"];
    const std::string& result = facts["Result"];
    const std::string down = "systemd leaves " + unit_ + " down: ";
    if (result == "start-limit-hit")
      return down + "it was started " + facts["StartLimitBurst"] + " times in " +
             facts["StartLimitIntervalUSec"] + " (StartLimitBurst=, StartLimitIntervalSec=)";
    if (policy == "no") return down + "it has Restart=no; write Restart=always";
    if (result == "success")
      return down + "SIGTERM counts as a clean stop, and Restart=" + policy +
             " restarts it only after a failure; write Restart=always";
    return down + "its result is " + result + ", with Restart=" + policy +
           "; see journalctl --unit " + unit_;
  }

  std::string unit_;
  std::atomic<bool> transient_ = false;
};

}  // namespace

std::unique_ptr<Restarter> systemd_unit(const std::string& unit) {
  return std::make_unique<SystemdUnit>(unit);
}

}  // namespace roulette::chaos::targets
