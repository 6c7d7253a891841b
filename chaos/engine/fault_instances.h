// The faults of a run, the phase of each, and the victims that they keep down.
//
// Invariant: `why_not` is only a message for the record. No decision reads it.
#pragma once

#include <algorithm>
#include <deque>
#include <set>

#include "chaos/engine/fault_record.h"
#include "chaos/engine/faults.h"
#include "chaos/engine/probe_stages.h"
#include "chaos/fault/fault_kind.h"

namespace roulette::chaos::engine {

// Why a fault cannot be injected now. Nothing if it can.
using Obstacle = std::optional<std::string>;

enum class Phase : std::uint8_t { Waiting, Armed, Over };  // over: injected, or given up

struct Instance : TrackedFault {
  std::size_t position = 0;
  Phase phase = Phase::Waiting;
  std::uint32_t deferrals = 0, unknown_senders = 0;
  std::unique_ptr<runtime::Timer> timer;
  std::optional<std::uint64_t> successes_before;  // of a probe: when all was up again
  std::string awaited;                            // the point of `after`, until it is passed
  std::string refusal;                            // why the engine itself last let a hit pass
  std::unique_ptr<ProbeStages> stages;            // of a probe below the threshold
  std::string spared;                             // see FaultEngine::spared()

  [[nodiscard]] std::size_t fired() const {
    return static_cast<std::size_t>(std::ranges::count_if(
        injections, [](const auto& one) { return one->facts.send_result == 0; }));
  }
  [[nodiscard]] bool has_victim(const targets::Victim& victim) const {
    return std::ranges::count(plan.victims, victim) > 0;
  }
  // Its occurrence has come, and it waits for another pass.
  void decline() { let_pass = std::max<std::uint64_t>(let_pass.value_or(0) + 1, plan.occurrence); }
  [[nodiscard]] bool is_over() const {
    return phase == Phase::Over &&
           std::ranges::all_of(injections, [](const auto& one) { return one->over; });
  }
};

struct FaultInstances {
  const experiment::Experiment& experiment;
  targets::Victims& victims;
  std::deque<Instance> instances = {};  // timers keep references
  // By position in `instances`: those that were injected and may not be over. A long run has
  // thousands of faults, and few at a time.
  std::set<std::size_t> active = {};

  // Null for a fault outside the schedule.
  [[nodiscard]] const experiment::FaultRule* rule_of(const Instance& instance) const {
    const std::size_t rule = instance.plan.rule;
    return rule < experiment.faults.size() ? &experiment.faults[rule] : nullptr;
  }

  [[nodiscard]] bool is_second_fault(const Instance& instance) const {
    const experiment::FaultRule* rule = rule_of(instance);
    return instance.position > 0 && rule != nullptr && rule->during_recovery;
  }

  // It serves, and no fault has cut it off or is going to take it down again.
  [[nodiscard]] bool is_available(const targets::Victim& victim) const {
    return victims.serving(victim) &&
           !any_open(victim, [](const fault::Fault& fault, const TrackedInjection&) {
             return fault->effect == fault::FaultEffect::Cuts || fault->intermittent;
           });
  }

  // Asks for each injection at the victim that is not over, until `ask` says yes.
  bool any_open(const targets::Victim& victim,
                const std::function<bool(const fault::Fault&, TrackedInjection&)>& ask) const {
    for (const std::size_t position : std::vector(active.begin(), active.end())) {
      const Instance& instance = instances[position];
      for (const auto& injection : instance.injections) {
        if (injection->victim == victim && !injection->over && ask(instance.plan.fault, *injection))
          return true;
      }
    }
    return false;
  }
};

}  // namespace roulette::chaos::engine
