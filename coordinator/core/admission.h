// Whether the coordinator has room for another new withdrawal (docs/cluster/design.md, "Overload").
//
// Invariant: the work in progress is what was signed in the last kQueueTarget, so it is about that
// old when it is signed. The age of the oldest withdrawal would say so too late: at ten times the
// capacity, ten times too much is accepted by then. Does not know requests; clients.h queues them.
#pragma once

#include <algorithm>
#include <deque>

#include "coordinator/core/coordinator.h"
#include "coordinator/core/limits.h"
#include "coordinator/core/working_set.h"

namespace roulette::coordinator {

class Admission {
 public:
  Admission(const CoordinatorConfig& config, const WorkingSet& working)
      : least_(config.least_admitted),
        target_(limits::kQueueTarget + config.cadence.command_travel() * 2),
        working_(working) {}

  void was_signed(Instant now) {
    signed_at_.push_back(now);
    if (signed_at_.size() > limits::kMaxSigningWithdrawals) signed_at_.pop_front();
  }

  // `at_ledger`: own withdrawals and signatures that the ledger has not applied yet.
  [[nodiscard]] bool has_room(std::size_t at_ledger, std::size_t signing, Instant now) const {
    std::size_t unsent = at_ledger;
    for (const State state : {State::Requested, State::Planned, State::Signed})
      unsent += working_.in_state(state).size();
    if (unsent >= limits::kMaxUnsentWithdrawals) return false;
    // Signing always counts: otherwise overload would keep an old backlog old, and never be
    // refused.
    std::size_t in_progress = at_ledger + signing;
    // Where blocks are missing, a new withdrawal only joins the wait for coins.
    if (!outage(State::Requested, now)) {
      in_progress += excess(State::Requested);
      if (!outage(State::Signed, now)) in_progress += excess(State::Signed);
    }
    const auto lately = signed_at_.end() - std::ranges::lower_bound(signed_at_, now - target_);
    return in_progress < std::max(least_, static_cast<std::size_t>(lately));
  }

 private:
  using State = wire::WithdrawalState;

  [[nodiscard]] bool outage(State state, Instant now) const {
    return working_.longest_wait(state, now) >= limits::kBacklogOfOutage;
  }
  [[nodiscard]] std::size_t excess(State state) const {
    const std::size_t waiting = working_.in_state(state).size();
    return waiting - std::min(waiting, limits::kBacklogAdmitted);
  }

  std::size_t least_;
  Duration target_;
  const WorkingSet& working_;
  std::deque<Instant> signed_at_;  // ascending
};

}  // namespace roulette::coordinator
