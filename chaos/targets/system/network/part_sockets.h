// The ports and connections of parts, which tell their traffic from other traffic of their machine.
//
// Invariant: it only reads. A socket that cannot be traced to a part is left out.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include <sys/types.h>

#include "chaos/base/process/proc_files.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/targets/system/network/network_side.h"
#include "common/json/members.h"

namespace roulette::chaos::targets {

// The reply to the operation "sockets" of an agent's kPartService.
struct PartSockets {
  std::set<std::uint16_t> ports;  // that the parts serve on, or are connected to
  // The other ends of their TCP connections, except loopback and the parts themselves.
  IpAddresses servers, clients;
};
ROULETTE_JSON_MEMBERS(PartSockets, ports, servers, clients)

// Of these processes and their descendants, also in containers.
[[nodiscard]] PartSockets part_sockets(const std::vector<pid_t>& roots);
// Likewise.
[[nodiscard]] std::vector<TcpSocket> tcp_sockets_of(pid_t root);
// Those of the workload's URLs, the chain, the taps and the readiness probes.
[[nodiscard]] std::set<std::uint16_t> ports_in_plan(const experiment::SystemPlan& plan);

}  // namespace roulette::chaos::targets
