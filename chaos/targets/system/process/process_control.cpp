// See process_control.h.
#include "chaos/targets/system/process/process_control.h"

#include <csignal>
#include <filesystem>
#include <iterator>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "chaos/base/process/child_exit.h"
#include "chaos/base/process/command_check.h"
#include "chaos/base/process/proc_files.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/text/quoted_output.h"
#include "chaos/targets/system/call_watch.h"
#include "chaos/targets/system/left_parts.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::targets {
namespace {

// A `start` may report an error although the part is coming, as when it already runs.
constexpr Duration kAfterFailedStart = seconds(3);

}  // namespace

ProcessControl::ProcessControl(const PartContext& context, Lineage lineage)
    : plan_(context.plan), lineage_(lineage), words_(plan_.target.start_words), log_(context.log) {}

Incarnation ProcessControl::incarnation_of(const ProcessFacts& process) const {
  const std::string pid = std::to_string(process.pid);
  return {pid + "@" + std::to_string(process.start_ticks),
          "process " + pid + " of user " + std::to_string(process.uid) + ", " + process.executable,
          start_id(), process};
}

Result<Incarnation> ProcessControl::find() {
  reap();
  const Result<HeldProcess> root = hold();
  if (!root) return root.error();
  return incarnation_of(root->facts());
}

PendingSoftware ProcessControl::software() {
  std::vector<pid_t> roots;
  if (const Result<HeldProcess> root = hold()) roots.push_back(root->facts().pid);
  for (const HeldProcess& other : detached()) roots.push_back(other.facts().pid);
  PendingSoftware out;
  out.push_back(std::async(std::launch::async, software_of_trees, roots));
  return out;
}

// ---- hazards ----

Hazards ProcessControl::start_hazards() const {
  return hazards_of_command(words_, plan_.is_started_by_run() ? "its command" : "its `start`",
                            plan_.is_started_by_run());
}

Hazards ProcessControl::hazards(pid_t root) const {
  Hazards all = start_hazards();
  append(all, hazards_of_tree(root));
  for (const HeldProcess& other : detached()) append(all, hazards_of_tree(other.facts().pid));
  return all;
}

Status ProcessControl::check_start() const {
  Status safe = refuse_hazards(start_hazards(), plan_.signals, plan_.disposable);
  if (!safe || words_.empty()) return safe;
  return check_command_line(words_, plan_.start.is_prepared());
}

Result<HeldProcess> ProcessControl::hold_checked(const experiment::PartSignals& signals) {
  reap();
  Result<HeldProcess> root = hold();
  if (!root) return root;
  remember_log(*root);
  if (const Status kept = remember_setting(*root, signals.kill || signals.term); !kept)
    return kept.error();
  if (!signals.kill && !signals.term && !signals.pause) return root;
  const Status safe = refuse_hazards(hazards(root->facts().pid), signals, plan_.disposable);
  if (!safe) return safe.error();
  return root;
}

// The name of the file is gone with the process. O_PATH does not open a pipe or a terminal.
void ProcessControl::remember_log(const HeldProcess& root) {
  if (plan_.is_started_by_run()) return;
  runtime::Descriptor file(
      ::open((proc_folder(root.facts().pid) / "fd/2").c_str(), O_PATH | O_CLOEXEC));
  struct stat facts {};
  if (file && ::fstat(file.get(), &facts) == 0 && S_ISREG(facts.st_mode) && !root.gone())
    own_log_ = std::move(file);
}

std::string ProcessControl::log_end() {
  if (!own_log_) return "";
  return quoted_log("/proc/self/fd/" + std::to_string(own_log_.get()), 0);
}

// Of the first process only, so that nothing drifts from one restart to the next.
Status ProcessControl::remember_setting(const HeldProcess& root, bool may_end) {
  if (words_.empty() || plan_.is_started_by_run()) return {};
  if (!found_as_) {
    found_as_ = setting_of(root);
    if (!found_as_) return Error{ErrorKind::Preflight, "its process has just ended"};
    start_setting_ = start_setting(*found_as_, words_);
  }
  if (!may_end || may_execute_) return {};
  Status allowed = check_may_execute(start_setting_, words_);
  may_execute_ = allowed.ok();
  return allowed;
}

Status ProcessControl::check_signals() {
  const Result<HeldProcess> root = hold_checked(plan_.signals);
  return root ? Status{} : root.error();
}

// ---- signals ----

std::string ProcessControl::pids_of(const Processes& processes) {
  std::string out;
  for (const HeldProcess& one : processes) {
    if (!one.gone()) out += (out.empty() ? "" : ", ") + std::to_string(one.facts().pid);
  }
  return out;
}

Status ProcessControl::signal_trees(Processes roots, int number, Processes& all) {
  Status first;
  for (HeldProcess& root : roots) {
    Result<Processes> tree =
        number == SIGSTOP ? stop_tree(std::move(root)) : signal_tree(std::move(root), number);
    if (tree)
      std::move(tree->begin(), tree->end(), std::back_inserter(all));
    else if (first && tree.error().kind == ErrorKind::Refused)  // else it has ended
      first = tree.error();
  }
  return first;
}

Status ProcessControl::note(const ProcessFacts& process) const {
  return note_part(plan_, process, plan_.is_started_by_run() ? "" : start_by_hand(), lineage_);
}

Result<HeldProcess> ProcessControl::hold_for(int number) {
  refresh();
  Result<HeldProcess> root =
      hold_checked({number == SIGKILL, number == SIGTERM, number == SIGSTOP});
  if (!root) return root;
  if (const Status noted = note(root->facts()); !noted) return noted.error();
  return root;
}

Result<Incarnation> ProcessControl::signal(int number) {
  const Status sent = dying_.empty() ? signal_first(number) : signal_survivors(number);
  if (!sent) return sent.error();
  return signalled_;
}

// A start script or `go run` may stand between the run and the service, so SIGTERM goes to all
// processes of a part that the run starts, as with systemd. Other parts stop their own children.
Status ProcessControl::signal_first(int number) {
  Result<HeldProcess> root = hold_for(number);
  if (!root) return root.error();
  signalled_ = incarnation_of(root->facts());
  if (number == SIGKILL || plan_.is_started_by_run()) {
    Processes others = detached();
    Result<Processes> tree = signal_tree(std::move(root).value(), number);
    if (!tree) return tree.error();
    dying_ = std::move(tree).value();
    return signal_trees(std::move(others), number, dying_);
  }
  if (Status sent = root->signal(number); !sent) return sent;
  dying_.push_back(std::move(root).value());
  return {};
}

Status ProcessControl::signal_survivors(int number) {
  Processes left;
  for (const HeldProcess& one : dying_) {
    Result<HeldProcess> root = HeldProcess::hold_unread(one.facts().pid);
    if (one.gone()) continue;  // its pid may be another process's by now
    if (!root) return root.error();
    Result<Processes> tree = signal_tree(std::move(root).value(), number);
    if (!tree && one.gone()) continue;
    if (!tree) return tree.error();
    std::move(tree->begin(), tree->end(), std::back_inserter(left));
  }
  dying_ = std::move(left);
  return {};
}

std::string ProcessControl::survivors() {
  reap();
  if (const std::string pids = pids_of(dying_); !pids.empty()) return "process " + pids;
  dying_.clear();
  return "";
}

// ---- starts ----

Status ProcessControl::launch() {
  if (words_.empty()) return {};
  std::error_code no_log_yet;
  log_from_ = std::filesystem::file_size(log_, no_log_yet);
  if (no_log_yet) log_from_ = 0;
  auto* intercepted = as<Interceptable>();
  CallWatch* watch = intercepted == nullptr ? nullptr : intercepted->call_watch();
  const int death_signal = plan_.temporary ? SIGTERM : 0;
  const Result<pid_t> pid = watch != nullptr
                                ? watch->start(words_, log_, lineage_, death_signal)
                                : start_apart(words_, log_, lineage_, death_signal, start_setting_);
  if (!pid) return pid.error().with_context(plan_.name);
  children_.push_back(*pid);
  latest_ = *pid;
  exited_.reset();
  is_starting_ = true;
  return {};
}

Status ProcessControl::use_words(std::vector<std::string> words) {
  words_.swap(words);
  Status safe = ProcessControl::check_start();
  if (!safe) words_.swap(words);
  return safe;
}

bool ProcessControl::has_exited() const {
  return is_starting_ && exited_.value_or(0) != 0 &&
         runtime::monotonic_us() - exited_us_ >= kAfterFailedStart.us;
}

void ProcessControl::reap() {
  // A pid that is reaped can be another process's at once.
  std::erase_if(children_, [this](pid_t pid) {
    int status = 0;
    const bool reaped = try_reap(pid, &status);
    if (reaped && pid == latest_) {
      exited_ = status;
      exited_us_ = runtime::monotonic_us();
    }
    return reaped;
  });
}

void ProcessControl::returned() {
  is_starting_ = false;
  if (!plan_.is_started_by_run()) forget_part(plan_);
  const Result<HeldProcess> root = hold();
  if (root) remember_log(*root);
}

std::string ProcessControl::log_report() const {
  const std::string said = quoted_log(log_, log_from_);
  return said.empty() ? "it wrote nothing" : "its log ends: " + said;
}

std::string ProcessControl::launch_report() const {
  if (latest_ < 0 || (plan_.is_started_by_run() && has_exited())) return "";  // find() has it
  const bool failed = exited_ && *exited_ != 0;
  return (failed ? "; its `start` " + exit_in_words(*exited_) : "") + "; " + log_report();
}

std::string ProcessControl::start_by_hand() const {
  const std::optional<UnixAccount>& account = start_setting_.account;
  return (account ? "sudo -u '#" + std::to_string(account->uid) + "' " : "") +
         quoted_command(words_);
}

Restartable::Changes ProcessControl::changes() {
  if (!found_as_ || latest_ < 0) return {};
  const Result<HeldProcess> root = hold();
  const std::optional<ProcessSetting> now = root ? setting_of(*root) : std::nullopt;
  if (!now) return {};
  const auto ids = [](const UnixAccount& one) {
    return "user " + std::to_string(one.uid) + " and group " + std::to_string(one.gid);
  };
  Restartable::Changes out;
  if (ids(now->account) != ids(found_as_->account))
    out.account = "runs as " + ids(now->account) + " instead of " + ids(found_as_->account);
  if (!found_as_->folder.empty() && !now->folder.empty() && now->folder != found_as_->folder)
    out.folder = "works in " + quoted_command({now->folder}) + " instead of " +
                 quoted_command({found_as_->folder});
  return out;
}

// ---- pauses ----

// Resumes the part if the tool dies: its process group, and whatever is known to be stopped. A tap
// does this for the parts that the run did not start, except in an agent and for `slow-cpu`.
Status PausableProcessControl::guard_pause(pid_t group) {
  if (!plan_.is_started_by_run() && !plan_.in_agent && !plan_.needs.slowing) return {};
  std::vector<int> pidfds;
  for (const HeldProcess& one : stopped_) pidfds.push_back(one.pidfd());
  auto standby = Standby::start(pidfds, [&] {
    if (pidfds.empty() && kill(-group, SIGCONT) != 0) kill(group, SIGCONT);
    for (const int pidfd : pidfds) syscall(SYS_pidfd_send_signal, pidfd, SIGCONT, nullptr, 0);
  });
  if (!standby) return standby.error();
  resumer_ = std::move(standby).value();
  return {};
}

Status PausableProcessControl::pause() {
  Result<HeldProcess> root = hold_for(SIGSTOP);
  if (!root) return root.error();
  const pid_t group = root->facts().pid;
  if (Status guarded = guard_pause(group); !guarded) return guarded;
  Result<Processes> tree = stop_tree(std::move(root).value());
  if (!tree) return tree.error();
  stopped_ = std::move(tree).value();
  Status stopped = signal_trees(detached(), SIGSTOP, stopped_);
  if (stopped) stopped = guard_pause(group);
  if (!stopped) static_cast<void>(resume());
  return stopped;
}

Status PausableProcessControl::resume() {
  if (stopped_.empty()) return {};
  // One by one: a process whose root is gone would not be found through it.
  const Processes all = std::exchange(stopped_, {});
  const bool gone = all.front().gone();
  for (const HeldProcess& one : all) static_cast<void>(one.signal(SIGCONT));
  resumer_.reset();
  returned();
  if (!gone) return {};
  return Error{ErrorKind::Refused, plan_.name + " ended while it was paused"};
}

}  // namespace roulette::chaos::targets
