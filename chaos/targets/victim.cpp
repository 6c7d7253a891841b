// Back from a victim's name to the process: see victim.h.
#include "chaos/targets/victim.h"

#include "common/base/assert.h"
#include "common/base/whole_number.h"

namespace roulette::chaos::targets {

ProcessName process_of(const Victim& victim) {
  for (const Role role :
       {Role::Signer, Role::Coordinator, Role::Ledger, Role::Etcd, Role::Bitcoind, Role::Tool}) {
    const std::string prefix = std::string(role_name(role)) + "-";
    if (victim.group != role_name(role) || !victim.name.starts_with(prefix)) continue;
    const auto index = read_whole_number<std::uint16_t>(victim.name.substr(prefix.size()));
    if (index) return {role, *index};
  }
  ROULETTE_ASSERT(false);  // a part of somebody else's system is no process of a cluster
}

}  // namespace roulette::chaos::targets
