// Whom a fault hits: finds a target that only the run can know, and checks the blast radius.
//
// Invariant: after an obstacle to the blast radius, a target that was found late is open again.
#pragma once

#include "chaos/engine/fault_instances.h"
#include "chaos/experiment/system_faults.h"

namespace roulette::chaos::engine {

class FaultAim {
 public:
  // `senders` is null where points are not messages.
  FaultAim(const FaultInstances& faults, const targets::Senders* senders)
      : faults_(faults), senders_(senders) {}

  // Sets the victims of the fault. `by`: who has reached the point.
  [[nodiscard]] Obstacle aim(Instance& instance, const std::optional<targets::Victim>& by) const;
  // For victims that are set already.
  [[nodiscard]] Obstacle check_victims(Instance& instance,
                                       const std::optional<targets::Victim>& by) const;

 private:
  [[nodiscard]] Result<targets::Victim> find_target(const Instance& instance,
                                                    const std::optional<targets::Victim>& by) const;
  [[nodiscard]] Result<targets::Victim> party_to_message(const std::string& which) const;
  [[nodiscard]] bool within_member_limit(const Instance& instance) const;
  [[nodiscard]] bool within_budget(const Instance& instance,
                                   const std::optional<targets::Victim>& held_at_point) const;

  const FaultInstances& faults_;
  const targets::Senders* senders_;
  const experiment::MemberLimit member_limit_ = experiment::member_limit(faults_.experiment);
};

}  // namespace roulette::chaos::engine
