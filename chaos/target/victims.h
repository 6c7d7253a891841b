// Whom a run can strike, and what it sees of them: between a fault and whatever can die.
//
// Invariants: strike() touches nobody but the victim that it names; what a watcher is told has
// happened, and is told on the loop's thread, never from within a call of Victims. When to strike,
// how many at once and what follows is the fault engine's business (chaos/run/faults.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

#include "chaos/experiment/experiment.h"
#include "chaos/experiment/victim.h"
#include "chaos/fault/power/power_watch.h"
#include "common/base/result.h"
#include "common/base/time.h"

namespace roulette::chaos {

// How one ended, as far as anybody can know: of a process that is no child of ours Linux before
// 6.15 tells neither code nor signal.
struct End {
  Instant at{};
  std::optional<int> code, signal;
  std::optional<PowerLoss> lost;  // with its power
};

class VictimWatcher {
 public:
  // Asked before an end that nobody ordered is held against the run: whether a fault explains it.
  [[nodiscard]] virtual bool explains(const Victim& victim, const End& end) const = 0;
  virtual void ended(const Victim& victim, const End& end) = 0;
  virtual void winds_down(const Victim& victim) = 0;  // it was told to end, and began to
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

  // ---- strike ----
  // 0, or -errno where nothing was done to it.
  [[nodiscard]] virtual int strike(const Victim& victim, Signal how) = 0;
  // Whether it was `how` that ended it so (rule fault-proof). `wound_down`: winds_down() was told.
  [[nodiscard]] virtual bool proves(const Victim& victim, Signal how, const End& end,
                                    bool wound_down) const = 0;
  // A fault that lasts, and ends nobody: how often its victim met it, by a record of its own.
  [[nodiscard]] virtual std::uint64_t met(const Victim&, Signal, Instant /*from*/,
                                          Instant /*to*/) const {
    return 0;
  }
  // The one that ends who meets it for too long: whether this is such an end.
  [[nodiscard]] virtual bool ends_by_meeting(const Victim&, Signal, const End&) const {
    return false;
  }

  // ---- restore ----
  // Starts it again, or sees to it that whoever restarts it does. serves() tells when it is back.
  [[nodiscard]] virtual Status bring_back(const Victim& victim) = 0;
  // Ends a pause, or another fault that lasts.
  [[nodiscard]] virtual Status lift(const Victim& victim, Signal how) = 0;
  // What take_records(RolledBack) will put it back to; it may go on meanwhile.
  [[nodiscard]] virtual Status keep_records(const Victim& victim) {
    return Error{ErrorKind::Refused, "the records of " + victim.name + " are not ours to keep"};
  }
  // Of one that has ended: its records are wiped or put back before it is brought back.
  [[nodiscard]] virtual Status take_records(const Victim& victim, RecoverHow /*how*/,
                                            std::uint32_t /*fault_id*/) {
    return Error{ErrorKind::Refused, "the records of " + victim.name + " are not ours to take"};
  }
};

}  // namespace roulette::chaos
