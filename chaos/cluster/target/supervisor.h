// Starts, signals, reaps and restarts the processes of a run, and speaks their control channels.
//
// Invariants: only processes spawned here, and at a power loss what these started, are signalled,
// through their pidfd (and before they are reaped through their group's number); all are spawned by
// one thread that lives as long as the tool (PDEATHSIG is per thread); a dead tool leaves no
// process; an exit nobody asked for is recorded as such. What to kill and when is faults.h's
// business; what a process is made of is cluster.h's.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

#include "chaos/base/power/power_watch.h"
#include "chaos/cluster/target/supervisor_metrics.h"
#include "chaos/targets/points.h"
#include "chaos/targets/victims.h"
#include "common/base/ids.h"
#include "common/base/result.h"
#include "common/base/time.h"
#include "common/runtime/event_log.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::cluster {

struct ProcessSpec {
  ProcessName name;
  std::vector<std::string> argv;         // argv[0] is the program's path
  std::vector<std::string> environment;  // "K=V", nothing is inherited
  std::string work_dir;
  std::string stderr_path;  // stdout too; appended over restarts
  bool control = false;     // passes --control-fd 3 as last argument
  unsigned timer_slack_us = 0;  // see SpawnRequest
  std::optional<power::DiskScope>
      disk;  // of one that can lose its power, and runs under a watch for it
};

enum class ProcessState : std::uint8_t { Down, Starting, Up, Paused };

struct ExitFacts : targets::End {
  bool asked = false;
};

class Supervisor {
 public:
  struct Hooks {  // all called on the loop
    // Whether an exit that was not asked for is due to a fault under way, and so not unasked.
    std::function<bool(ProcessName, const ExitFacts&)> may_end = {};
    std::function<void(ProcessName, const ExitFacts&)> on_exit;
    std::function<void(ProcessName, const targets::Hit&)>
        on_hit;  // the process stands still until release()
    std::function<void(ProcessName, std::uint32_t arm_id)> on_seen;
    std::function<void(ProcessName, bool ready, const std::string& reason)> on_ready;
    std::function<void(ProcessName, const std::string& name, const std::string& args)> on_event;
    std::function<void(ProcessName, bool stopped)>
        on_stop_continue;  // WIFSTOPPED / WIFCONTINUED seen
    // Behind each `up` of the log. One that was struck may still say "ready", and is not up.
    std::function<void(ProcessName)> on_up = {};
  };

  Supervisor(runtime::EventLoop& loop, runtime::EventLog& log, Hooks hooks);
  ~Supervisor();  // SIGKILLs and reaps all that is left

  // pidfds are needed: without them nothing could be signalled safely. ErrorKind::Preflight on an
  // old kernel.
  [[nodiscard]] static Status check_kernel();

  // Whether processes can lose their power here, shown by one that does; else Preflight, with why.
  [[nodiscard]] static Status check_power_loss();

  // Declares a process; does not start it.
  void define(ProcessSpec spec);
  // Spawns it; `control_lines` are in its control channel before it runs its first instruction.
  [[nodiscard]] Status start(ProcessName name, const std::vector<std::string>& control_lines);
  // Sends through the pidfd; returns pidfd_send_signal's result (0 or -errno; -ESRCH when it does
  // not run). Records the process as down before a signal that ends or stops it leaves.
  int send_signal(ProcessName name, int signal);
  // SIGKILL to all that it started, too; what it had not synced is gone when on_exit tells of it.
  // Only of a process that was defined with a disk.
  int cut_power(ProcessName name);
  // Somebody else wrote into the files of a process that is down: they stand as they are.
  void settle_disk(ProcessName name);
  void write_control(ProcessName name, const std::string& line);
  // For processes without a control channel (etcd, bitcoind): whoever probes them says when they
  // serve.
  void mark_ready(ProcessName name, bool ready, const std::string& reason);
  // The process was released from a hit without harm: it is up again.
  void mark_released(ProcessName name);
  // A fault of its token began, ended: between them it is recorded as down, whatever it says.
  void token_goes(ProcessName name, const std::string& why);
  void token_returns(ProcessName name);

  [[nodiscard]] ProcessState state(ProcessName name) const;
  // Recorded as up: it said ready and nobody killed, paused or stopped it since.
  [[nodiscard]] bool serving(ProcessName name) const;
  // Its own last word; empty when it is ready, or said nothing.
  [[nodiscard]] std::string why_not_ready(ProcessName name) const;
  [[nodiscard]] std::optional<pid_t> pid(ProcessName name) const;
  [[nodiscard]] std::vector<ProcessName> all() const;
  // Exits nobody asked for, as text; each makes the verdict fail.
  [[nodiscard]] const std::vector<std::string>& unasked_exits() const;
  // Highest resident set seen per process, KiB (sampled from /proc by pid).
  [[nodiscard]] std::uint64_t peak_rss_kib(ProcessName name) const;
  [[nodiscard]] SupervisorMetrics& metrics();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace roulette::chaos::cluster
