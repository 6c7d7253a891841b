// See fault_turn.h.
#include "chaos/engine/fault_turn.h"

#include "chaos/experiment/system_faults.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/fault/operation_control.h"

namespace roulette::chaos::engine {
namespace {

Obstacle awaited_success(Instance& instance, std::uint64_t successes) {
  if (!instance.successes_before) instance.successes_before = successes;
  if (instance.successes_before != successes) return std::nullopt;
  return "no operation succeeded after the fault before it";
}

// Otherwise a wait could undo an overlap with it that the file has planned.
bool leaves_time_for_gap(const Instance& other, Instant now) {
  if (other.is_over()) return true;
  const fault::Fault& kind = other.plan.fault;
  if (kind->network != fault::NetworkAction::Delay) return false;
  const Instant sent{other.injections.front()->facts.sent_us};
  return now + kLongestGap < sent + milliseconds(kind.parameters.at(fault::kForMs));
}

// A cut of a tap may take a member down too, and a procedure may do anything.
bool may_change_lead(const experiment::SystemPlan& system, const experiment::FaultInstance& plan) {
  if (plan.fault->takes_nothing_down()) return plan.fault->name == "procedure";
  if (plan.fault->network) return plan.fault->effect != fault::FaultEffect::Slows;
  return std::ranges::any_of(plan.victims, [&system](const targets::Victim& victim) {
    return experiment::is_quorum_member(system, victim.name);
  });
}

}  // namespace

// A probe needs a known number of members, so it runs alone, at its place in the schedule.
Obstacle probe_obstacle(const FaultInstances& faults, Instance& instance, std::uint64_t successes) {
  for (const Instance& earlier : faults.instances) {
    if (&earlier == &instance) break;
    if (earlier.is_over() || (earlier.probe.empty() && instance.probe.empty())) continue;
    return "fault " + std::to_string(earlier.plan.id) +
           " was not over when the load ended, and a probe never overlaps another "
           "fault: raise duration_s";
  }
  if (instance.probe.empty()) return std::nullopt;
  for (const targets::Victim& one : faults.victims.all()) {
    if (!faults.is_available(one))
      return "a probe needs every part up, and " + one.name + " was down";
  }
  if (instance.in_sequence || instance.position == 0) return std::nullopt;
  // A probe restarts members, which could end and so hide an outage that an earlier fault caused.
  return awaited_success(instance, successes);
}

// See FaultTraits::one_by_one. A sequence keeps all its faults apart in this way.
Obstacle rollout_obstacle(const FaultInstances& faults, Instance& instance,
                          std::uint64_t successes) {
  if (!instance.plan.fault->one_by_one || instance.in_sequence) return std::nullopt;
  for (std::size_t i = instance.position; i-- > 0;) {
    const Instance& earlier = faults.instances[i];
    if (!earlier.plan.fault->one_by_one) continue;
    if (earlier.is_over()) return awaited_success(instance, successes);
    return "fault " + std::to_string(earlier.plan.id) +
           " was not over when the load ended: raise duration_s";
  }
  return std::nullopt;
}

bool awaits_gap(const FaultInstances& faults, const experiment::FaultInstance& plan,
                const fault::WorkloadTargets& workload, Instant now) {
  const experiment::SystemPlan* system = faults.experiment.system.get();
  if (system == nullptr || workload.operations == nullptr) return false;
  const auto is_down = [&](const targets::Victim& one) {
    return experiment::is_quorum_member(*system, one.name) && !faults.is_available(one);
  };
  const auto leaves_time = [&](std::size_t position) {
    return leaves_time_for_gap(faults.instances[position], now);
  };
  return may_change_lead(*system, plan) && std::ranges::all_of(faults.active, leaves_time) &&
         std::ranges::none_of(faults.victims.all(), is_down) && workload.operations->delays_fault();
}

}  // namespace roulette::chaos::engine
