// See call_watch.h.
#include "chaos/targets/system/call_watch.h"

#include <algorithm>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <utility>

#include <sys/resource.h>
#include <sys/syscall.h>

#include "chaos/base/process/child_exit.h"
#include "chaos/targets/system/data_directory.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::targets {
namespace {

using runtime::Descriptor;

// Before Linux 6.11 a process uses its filter until it is reaped, which may be left to init.
constexpr int kReapedWithinMs = 100;
// They show which connections an observed part opens before the load begins.
constexpr std::size_t kMostCallsAtStart = 20'000;

// A power loss needs a descriptor for each file, and another while it has unsynced writes.
void allow_descriptors_for_data() {
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  files.rlim_cur = std::clamp<rlim_t>(4 * kMaxDataFiles, files.rlim_cur, files.rlim_max);
  setrlimit(RLIMIT_NOFILE, &files);  // if there are too few, the power loss is in doubt
}

// Tries it on a program that does nothing. Empty: it works.
std::string why_calls_are_hidden(const power::WatchedCalls& calls) {
  const Result<Spawned> child = spawn({.argv = {"sleep", "10"},
                                       .output_path = "/dev/null",
                                       .watched = true,
                                       .lookup = Lookup::Path,
                                       .watched_calls = calls});
  if (!child) return child.error().message;
  const Descriptor listener(child->listener);
  std::string why;
  char byte = 0;
  if (!power::Callers().copy_of(child->pid, STDOUT_FILENO))
    why = std::string("pidfd_getfd: ") + std::strerror(errno);
  else if (!power::read_memory(child->pid, 0, &byte, 1) && errno != EFAULT)
    why = std::string("process_vm_readv: ") + std::strerror(errno);
  kill_and_reap(child->pid);
  return why;
}

}  // namespace

CallWatch::CallWatch(const experiment::PartPlan& part)
    : needs_(part.needs), data_dir_(part.data.dir), traps_(dialled_ports(needs_.redirects)) {
  if (needs_.observed) traps_.note_calls(kMostCallsAtStart);
}

CallWatch::~CallWatch() {
  traps_.close();
  forget_ended(kReapedWithinMs);
  for (WatchedIncarnation& incarnation : incarnations_) {
    incarnation.listener.reset();
    incarnation.standby->hand_over();
  }
}

// While a send is held, the part's other threads must not write either.
power::WatchedCalls CallWatch::watched_calls() const {
  const bool sends = needs_.send_points || needs_.observed;
  return {.writes = needs_.power_loss || sends,
          .mappings = needs_.power_loss,
          .renames = true,
          .sends = sends,
          .truncations = needs_.power_loss,
          .connects = !needs_.redirects.empty()};
}

bool CallWatch::give_up(const std::string& why) {
  if (needs_.intercepts_calls() || !why_unwatched_.empty()) return false;
  why_unwatched_ = why;
  return true;
}

Status CallWatch::check() const {
  if (!needs_.intercepts_calls()) return {};
  const bool has_points = needs_.file_points || needs_.send_points;
  const std::string fault = has_points          ? "a point at a system call"
                            : needs_.power_loss ? "power-loss"
                                                : "a tap without `listen`";
  if (const std::string why = why_calls_are_hidden(watched_calls()); !why.empty())
    return Error{ErrorKind::Preflight,
                 fault + " needs to intercept system calls, which is not allowed here (" + why +
                     "): in a container add the capability SYS_PTRACE; on a host set "
                     "kernel.yama.ptrace_scope to 0 or 1"};
  if (has_points && !power::can_hold_calls())
    return Error{ErrorKind::Preflight,
                 fault + " needs Linux 5.19 or later: use a point of a tap on this machine"};
  return {};
}

Result<pid_t> CallWatch::start(std::vector<std::string> words, const std::string& log,
                               Lineage lineage, int death_signal) {
  forget_ended(0);
  if (!std::exchange(started_, true) && !needs_.intercepts_calls()) {
    if (const std::string why = why_calls_are_hidden(watched_calls()); !why.empty())
      why_unwatched_ = "intercepting them is not allowed here (" + why + ")";
    else if (!power::can_hold_calls())
      why_unwatched_ = "holding them needs Linux 5.19 or later";
  }
  if (!why_unwatched_.empty()) return start_apart(std::move(words), log, lineage, death_signal);
  if (needs_.power_loss && !power_) {
    allow_descriptors_for_data();
    power_ = std::make_unique<power::PowerWatch>(
        power::DiskScope{.folder = resolved_path(data_dir_).string(),
                         .spared = {},
                         .loses_names = true,
                         .journaled = true,
                         .counts_folder = true});
  }
  restart_calls_.note_start();
  const Result<Spawned> child =
      start_watched(std::move(words), log, lineage, watched_calls(), death_signal);
  if (!child) return child.error();
  power::CallListener::Handler follow;
  if (power_) follow = [this](power::SystemCall& call) { return power_->answer(call); };
  auto listener = std::make_unique<power::CallListener>(
      child->listener, [this, follow](power::SystemCall& call) { return answer(call, follow); });
  auto standby = Standby::start({listener->fd()}, [&listener] { listener->pass_calls_through(); });
  if (!standby) {
    kill_and_reap(child->pid);
    return standby.error();
  }
  incarnations_.push_back({std::move(listener), std::move(standby).value()});
  return child->pid;
}

power::CallAnswer CallWatch::answer(power::SystemCall& call,
                                    const power::CallListener::Handler& follow) {
  if (call.data().nr == SYS_connect) return redirect_.answer(call);
  if (needs_.explored && power::syncs_or_renames(call)) {
    if (const auto named = power::name_call(call, callers_))
      restart_calls_.note(*named, runtime::monotonic_us());
  }
  if (follow && needs_.file_points) power_->expect(call);
  return traps_.answer(call, follow);
}

void CallWatch::forget_ended(int wait_ms) {
  traps_.release();  // a thread of ours may still hold the call of a process that has exited
  std::erase_if(incarnations_, [&](const WatchedIncarnation& incarnation) {
    return incarnation.listener->is_deserted(wait_ms);
  });
}

power::PowerLoss CallWatch::lose_power() {
  forget_ended(kReapedWithinMs);
  return power_->lose();
}

void CallWatch::settle() {
  if (!power_) return;
  forget_ended(kReapedWithinMs);
  power_->settle();
}

}  // namespace roulette::chaos::targets
