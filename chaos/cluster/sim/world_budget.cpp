// Counting who is out: see world_budget.h.
#include "chaos/cluster/sim/world_budget.h"

#include <algorithm>

namespace roulette::chaos::cluster::sim {
namespace {

template <class Group, class Is>
std::size_t count(const Group& group, Is is) {
  return static_cast<std::size_t>(std::count_if(group.begin(), group.end(), is));
}

bool lost_for_good(const SimSigner& process) {
  return process.retired || !process.taken.empty();
}

}  // namespace

bool Budget::allows_another(Role role) const {
  if (options_.over_budget) return true;
  const auto out = [](const SimProcess& process) {
    return process.incarnation > 0 && (!process.at_work() || process.weak > 0);
  };
  switch (role) {
    case Role::Signer:
      return count(process_table_.signers,
                   [&](const SimSigner& process) {
                     return out(process) || (process.incarnation > 0 && process.quarantined);
                   }) +
                 options_.shape.threshold <
             process_table_.signers.size();
    case Role::Coordinator:
      return count(process_table_.coordinators, out) + 1 < process_table_.coordinators.size();
    case Role::Ledger:
      return count(process_table_.ledgers, out) < (process_table_.ledgers.size() - 1) / 2;
    case Role::Etcd:
    case Role::Bitcoind:
    case Role::Tool:
      break;
  }
  return false;
}

bool Budget::may_inject(const SimProcess& process) const {
  return !process.at_work() || process.weak > 0 || allows_another(process.name.role);
}

// Never more than may be lost for good, whatever the budget says: the end needs a quorum.
bool Budget::may_retire(Role role) const {
  const auto retired = [](const SimProcess& process) { return process.retired; };
  if (role == Role::Signer)
    return count(process_table_.signers, lost_for_good) + options_.shape.threshold <
           process_table_.signers.size();
  if (role == Role::Coordinator)
    return count(process_table_.coordinators, retired) + 1 < process_table_.coordinators.size();
  return spare_replicas() > 0;
}

bool Budget::may_lose_journal(const SimSigner& signer) const {
  const std::size_t lost = count(process_table_.signers, [&](const SimSigner& other) {
    return other.name != signer.name && lost_for_good(other);
  });
  return lost + options_.shape.threshold < process_table_.signers.size();
}

std::size_t Budget::spare_replicas() const {
  return (process_table_.ledgers.size() - 1) / 2 -
         count(process_table_.ledgers, [](const SimLedger& process) {
           return process.retired || process.altered != SimLedger::Altered::No;
         });
}

}  // namespace roulette::chaos::cluster::sim
