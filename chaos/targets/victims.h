// The targets of a run's faults. The core finds a victim, signals it, brings it back and reports to
// a watcher. Everything else is an optional capability (victim_capabilities.h).
//
// Invariants: a call affects only the victim that it names. A watcher gets only events that have
// happened, on the loop's thread, and never from within a call of Victims or of a capability. The
// fault engine (chaos/engine/faults.h) decides when to inject a fault, and into how many victims.
#pragma once

#include <csignal>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

#include "chaos/base/power/power_loss.h"
#include "chaos/targets/victim.h"
#include "common/base/result.h"
#include "common/base/time.h"

namespace roulette::chaos::targets {

// How a victim ended, as far as that is known. Linux before 6.15 reports the code and the signal
// only to a process's parent.
struct End {
  Instant at{};
  std::optional<int> code, signal;
  std::optional<power::PowerLoss> lost;  // with its power
  // How the end is known, for the record: "pod", "container_id", "exit_code".
  std::map<std::string, std::string> proof = {};
};

class VictimWatcher {
 public:
  // Asked before an end that nobody ordered is held against the run: whether a fault explains it.
  [[nodiscard]] virtual bool explains(const Victim& victim, const End& end) const = 0;
  virtual void ended(const Victim& victim, const End& end) = 0;
  virtual void winds_down(const Victim& victim) = 0;  // it has begun a graceful stop
  virtual void paused(const Victim& victim) = 0;
  virtual void went_on(const Victim& victim) = 0;  // after a pause
  virtual void serves(const Victim& victim) = 0;   // it does its work, anew or again
  // It will not serve in this run by itself; `why`, where that is held against who keeps it.
  virtual void stays_away(const Victim& victim, const std::string& why) = 0;

 protected:
  ~VictimWatcher() = default;
};

class Victims {
 public:
  virtual ~Victims() = default;

  // ---- find ----
  [[nodiscard]] virtual std::vector<Victim> all() const = 0;
  [[nodiscard]] virtual std::optional<pid_t> pid(const Victim& victim) const = 0;
  [[nodiscard]] virtual bool serving(const Victim& victim) const = 0;
  // False until an operation has verifiably succeeded, where that is required. Then true for good.
  [[nodiscard]] virtual bool admits_faults() const { return true; }
  // The file for the output of a program that a fault starts.
  [[nodiscard]] virtual std::string log_path(const std::string& /*name*/) const {
    return "/dev/null";
  }

  // ---- signal ----
  // SIGKILL, SIGTERM or SIGSTOP. Returns 0, or -errno where nothing was done.
  [[nodiscard]] virtual int signal(const Victim& victim, int number) = 0;
  // The time between SIGTERM and SIGKILL, where its orchestrator states one.
  [[nodiscard]] virtual std::optional<Duration> grace_period(const Victim&) const {
    return std::nullopt;
  }
  // Whether an End has the exit code or signal (rule fault-proof).
  [[nodiscard]] virtual bool reports_exit_status() const { return false; }

  // SIGKILL. Where that is possible, no supervisor restarts it before bring_back().
  [[nodiscard]] virtual int kill_and_keep_down(const Victim& victim) {
    return signal(victim, SIGKILL);
  }
  // After that: whether it is proven to have had no process from its end until now. May block.
  [[nodiscard]] virtual bool is_still_down(const Victim&) { return false; }

  // ---- bring back ----
  // Starts it again, or waits for its supervisor to do so. VictimWatcher::serves() follows.
  [[nodiscard]] virtual Status bring_back(const Victim& victim) = 0;
  // Once it serves again: none of its processes existed from `since` until then, if that is known.
  [[nodiscard]] virtual std::optional<Instant> down_until(const Victim&, Instant /*since*/) const {
    return std::nullopt;
  }
  [[nodiscard]] virtual Status resume(const Victim& victim) = 0;  // after SIGSTOP
  // A fault leaves it killed or paused for the rest of the run.
  virtual void leave_down(const Victim& /*victim*/) {}

  // Null unless its class derives publicly from both Victims and this capability.
  template <class Capability>
  [[nodiscard]] Capability* as() {
    return dynamic_cast<Capability*>(this);
  }
};

}  // namespace roulette::chaos::targets
