// See held_monitor.h.
#include "chaos/targets/system/process/held_monitor.h"

#include <chrono>
#include <csignal>
#include <thread>
#include <utility>

#include <sys/syscall.h>
#include <unistd.h>

#include "chaos/base/process/proc_files.h"

namespace roulette::chaos::targets {
namespace {

constexpr std::chrono::milliseconds kMonitorStopLook{1};
constexpr int kMostMonitorStopLooks = 1000;

// Any other parent may serve more than this container.
bool is_container_monitor(pid_t pid) {
  const std::vector<std::string> name = proc_lines(proc_folder(pid) / "comm");
  return !name.empty() &&
         (name.front().starts_with("conmon") || name.front().starts_with("containerd-shim"));
}

Error not_kept_down(const std::string& why) {
  return {ErrorKind::Refused,
          "it cannot be kept down, because " + why +
              ": remove `recover` from the kill, or write `signal: SIGSTOP` to keep it paused"};
}

}  // namespace

Result<std::unique_ptr<HeldMonitor>> HeldMonitor::hold(const HeldProcess& first) {
  // When `first` was found, its parent may still have been the runtime that created it.
  const pid_t parent = proc_stat(first.facts().pid).value_or(ProcStat{}).parent;
  Result<HeldProcess> monitor = HeldProcess::hold_unread(parent);
  const bool is_monitor = is_container_monitor(parent);
  const std::optional<ProcStat> now = proc_stat(first.facts().pid);
  if (!now || first.gone()) return Error{ErrorKind::Preflight, "its process has ended"};
  if (!is_monitor || now->parent != parent)
    return not_kept_down("its parent process is neither conmon nor containerd-shim");
  if (!monitor) return not_kept_down(monitor.error().message);
  const int pidfd = monitor->pidfd();
  auto standby = Standby::start(
      {pidfd}, [pidfd] { ::syscall(SYS_pidfd_send_signal, pidfd, SIGCONT, nullptr, 0); });
  if (!standby) return standby.error();
  std::unique_ptr<HeldMonitor> out(new HeldMonitor);
  out->first_ = first.facts();
  out->resumer_ = std::move(standby).value();
  out->monitor_.push_back(std::move(monitor).value());
  if (const Status sent = out->monitor_.front().signal(SIGSTOP); !sent)
    return not_kept_down(sent.error().message);
  for (int looks = 0; !is_tree_stopped(out->monitor_); ++looks) {
    if (looks == kMostMonitorStopLooks) return not_kept_down("its monitor process has not stopped");
    std::this_thread::sleep_for(kMonitorStopLook);
  }
  return out;
}

HeldMonitor::~HeldMonitor() {
  for (const HeldProcess& one : monitor_) static_cast<void>(one.signal(SIGCONT));
}

bool HeldMonitor::holds() const {
  const std::optional<ProcStat> first = proc_stat(first_.pid);
  return first && first->start_ticks == first_.start_ticks && monitor_.front().stopped();
}

bool has_died(const HeldProcess& killed) {
  const std::optional<ProcStat> stat = proc_stat(killed.facts().pid);
  return killed.gone() || (stat && stat->virtual_bytes == 0);
}

}  // namespace roulette::chaos::targets
