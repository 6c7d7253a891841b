// The intercepted system calls of one part that the run starts, over all its restarts: for power
// loss (chaos/base/power/power_watch.h), for kill points (chaos/base/power/call_traps.h), for
// explorations (restart_calls.h) and for taps without an address (connect_redirect.h).
//
// Invariant: no call of the part waits for us once this object is gone or the tool has died. A
// standby process then lets the calls through for as long as the part runs.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "chaos/base/power/call_traps.h"
#include "chaos/base/power/power_watch.h"
#include "chaos/base/process/standby.h"
#include "chaos/base/process/start_apart.h"
#include "chaos/experiment/part_plan.h"
#include "chaos/targets/system/connect_redirect.h"
#include "chaos/targets/system/restart_calls.h"

namespace roulette::chaos::targets {

class CallWatch {
 public:
  explicit CallWatch(const experiment::PartPlan& part);
  ~CallWatch();
  CallWatch(const CallWatch&) = delete;
  CallWatch& operator=(const CallWatch&) = delete;

  // Preflight, with the remedy, where the kernel or a container forbids the interception.
  [[nodiscard]] Status check() const;
  // As start_apart().
  [[nodiscard]] Result<pid_t> start(std::vector<std::string> words, const std::string& log,
                                    Lineage lineage, int death_signal = 0);
  [[nodiscard]] power::CallTraps& traps() { return traps_; }
  // Of a part that is explored.
  [[nodiscard]] std::vector<RestartCall> take_restart_calls() { return restart_calls_.take(); }

  // A part that is only observed or explored runs without interception where that is not possible.
  // Empty: its calls are intercepted.
  [[nodiscard]] const std::string& why_unwatched() const { return why_unwatched_; }
  // From the next start on. False: a fault needs the interception, or it has ended already.
  [[nodiscard]] bool give_up(const std::string& why);

  // Of a part that can lose power, once it has been started.
  [[nodiscard]] power::SyncGate& sync_gate() { return power_->gate(); }
  // The part has ended. Drops what it had not synced.
  [[nodiscard]] power::PowerLoss lose_power();
  // The part has ended. What its data directory holds now counts as synced.
  void settle();

 private:
  struct WatchedIncarnation {
    std::unique_ptr<power::CallListener> listener;
    std::unique_ptr<Standby> standby;
  };
  [[nodiscard]] power::WatchedCalls watched_calls() const;
  [[nodiscard]] power::CallAnswer answer(power::SystemCall& call,
                                         const power::CallListener::Handler& follow);
  void forget_ended(int wait_ms);

  experiment::PartNeeds needs_;
  std::string data_dir_, why_unwatched_;
  bool started_ = false;
  power::CallTraps traps_;
  power::Callers callers_;
  RestartCalls restart_calls_;
  ConnectRedirect redirect_{needs_.redirects};
  std::unique_ptr<power::PowerWatch> power_;      // from the first start on
  std::vector<WatchedIncarnation> incarnations_;  // of which a process may still run
};

}  // namespace roulette::chaos::targets
