// How a run acts on a part of one kind. The core finds the part, signals it and proves that it has
// ended. Everything else is an optional capability (capabilities.h), as in Jepsen's db.clj.
//
// Invariants: a control signals only the incarnation that it has just identified, and reports an
// end only with proof of it. Nothing here needs a local process. No call but Stoppable::end() runs
// the loop, and none blocks for longer than a tap's lease. Waiting and probes are in part.h.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "chaos/base/process/held_process.h"
#include "chaos/experiment/part_plan.h"
#include "common/base/result.h"
#include "common/base/time.h"

namespace roulette::chaos::targets {

class Places;  // places.h

// A part from one start to its end.
struct Incarnation {
  std::string id;           // opaque; never used again for another incarnation
  std::string description;  // "process 4711 of user 0, /usr/bin/payout"
  // Where its supervisor counts starts: a new `id` without a new `start` is not a restart.
  std::optional<std::string> start = std::nullopt;
  // Only on this machine. Sender tracing and pauses need it.
  std::optional<ProcessFacts> process = std::nullopt;
};

class PartControl {
 public:
  virtual ~PartControl() = default;

  // The incarnation that runs now, or why there is none.
  [[nodiscard]] virtual Result<Incarnation> find() = 0;
  // After find() has failed: why it cannot be seen whether the part runs. Empty: it is down.
  [[nodiscard]] virtual std::string why_unknown() const { return ""; }
  // Refused, with the remedy, where one of the plan's signals would do harm.
  [[nodiscard]] virtual Status check_signals() = 0;
  // SIGKILL or SIGTERM; returns who got it. A second one goes to what has survived the first.
  [[nodiscard]] virtual Result<Incarnation> signal(int number) = 0;
  // The time between SIGTERM and SIGKILL, where the part's own configuration states it.
  [[nodiscard]] virtual std::optional<Duration> grace_period() const { return std::nullopt; }
  // What got the signal and is not proven to have ended: "process 4711". Empty is the proof.
  [[nodiscard]] virtual std::string survivors() = 0;
  // How long survivors() may name something.
  [[nodiscard]] virtual Duration death_limit() const { return seconds(30); }
  // Once survivors() is empty: see End::proof.
  [[nodiscard]] virtual std::map<std::string, std::string> proof() const { return {}; }
  // See Victims::down_until().
  [[nodiscard]] virtual std::optional<Instant> down_until(Instant /*since*/) const {
    return std::nullopt;
  }

  // Null unless its class also derives, publicly, from this capability.
  template <class Capability>
  [[nodiscard]] Capability* as() {
    return dynamic_cast<Capability*>(this);
  }
};

struct PartContext {
  const experiment::PartPlan& plan;
  const std::string& log;    // takes the output of what is started
  Places* places = nullptr;  // of a remote part; not open yet
};

// The registry's entry for a kind of target (experiment::PartKind).
struct PartRunner {
  std::unique_ptr<PartControl> (*make)(const PartContext& context) = nullptr;
};

// For a PartRunner whose control is made from the context alone.
template <class Control>
[[nodiscard]] std::unique_ptr<PartControl> make_control(const PartContext& context) {
  return std::make_unique<Control>(context);
}

// The control of the plan's kind. It has each capability that the plan's target declares.
[[nodiscard]] std::unique_ptr<PartControl> control_of(const PartContext& context);

}  // namespace roulette::chaos::targets
