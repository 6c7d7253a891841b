// Counting who is out: see world_budget.h.
#include "chaos/cluster/sim/world_budget.h"

#include <algorithm>

namespace roulette::chaos::cluster::sim {
namespace {

template <class Seats, class Is>
std::size_t count(const Seats& seats, Is is) {
  return static_cast<std::size_t>(std::count_if(seats.begin(), seats.end(), is));
}

bool lost_for_good(const SignerSeat& seat) {
  return seat.retired || !seat.taken.empty();
}

}  // namespace

bool Budget::allows_another(Role role) const {
  if (options_.over_budget) return true;
  const auto out = [](const Seat& seat) {
    return seat.life > 0 && (!seat.at_work() || seat.weak > 0);
  };
  switch (role) {
    case Role::Signer:
      return count(seats_.signers,
                   [&](const SignerSeat& seat) {
                     return out(seat) || (seat.life > 0 && seat.quarantined);
                   }) +
                 options_.shape.threshold <
             seats_.signers.size();
    case Role::Coordinator:
      return count(seats_.coordinators, out) + 1 < seats_.coordinators.size();
    case Role::Ledger:
      return count(seats_.ledgers, out) < (seats_.ledgers.size() - 1) / 2;
    case Role::Etcd:
    case Role::Bitcoind:
    case Role::Tool:
      break;
  }
  return false;
}

bool Budget::may_strike(const Seat& seat) const {
  return !seat.at_work() || seat.weak > 0 || allows_another(seat.name.role);
}

// Never more than may be lost for good, whatever the budget says: the end needs a quorum.
bool Budget::may_retire(Role role) const {
  const auto retired = [](const Seat& seat) { return seat.retired; };
  if (role == Role::Signer)
    return count(seats_.signers, lost_for_good) + options_.shape.threshold < seats_.signers.size();
  if (role == Role::Coordinator)
    return count(seats_.coordinators, retired) + 1 < seats_.coordinators.size();
  return spare_replicas() > 0;
}

bool Budget::may_lose_journal(const SignerSeat& signer) const {
  const std::size_t lost = count(seats_.signers, [&](const SignerSeat& other) {
    return other.name != signer.name && lost_for_good(other);
  });
  return lost + options_.shape.threshold < seats_.signers.size();
}

std::size_t Budget::spare_replicas() const {
  return (seats_.ledgers.size() - 1) / 2 - count(seats_.ledgers, [](const LedgerSeat& seat) {
           return seat.retired || seat.altered != LedgerSeat::Altered::No;
         });
}

}  // namespace roulette::chaos::cluster::sim
