// The agent's service that separates a test project from the user's data and services.
//
// Invariant: unlike other services, it undoes nothing when the lease ends. A container may outlive
// every process of the tool, and its rules must last as long.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "chaos/targets/agent/service.h"
#include "common/json/members.h"

namespace roulette::chaos::targets::compose {

struct DataCopy {
  std::string from, to;  // if `from` is missing, `to` becomes an empty folder
};
ROULETTE_JSON_MEMBERS(DataCopy, from, to)

struct BlockedConnection {
  std::string from, to;  // addresses
  std::uint16_t port = 0;
  bool is_to_machine = false;  // that of the engine, or a port that it publishes
};
ROULETTE_JSON_MEMBERS(BlockedConnection, from, to, port, is_to_machine)

struct GuardReport {
  bool sees_network = false;  // a bridge of the project is where the rules are
  std::vector<BlockedConnection> blocked;
};
ROULETTE_JSON_MEMBERS(GuardReport, sees_network, blocked)

inline constexpr char kEngineMachine[] = "host.docker.internal";
// In the agent's container: the folder below which the machine's paths are mounted.
inline constexpr char kMountsVariable[] = "ROULETTE_AGENT_MOUNTS";
inline constexpr char kBootFolder[] = "/dev/shm";  // empty after a reboot

// Every container of the project mounts it. After a reboot it is gone, as are the rules, so no
// restart policy can start the container.
[[nodiscard]] std::string boot_marker(const std::string& project);
// The name of each of its bridges begins so, which lets the rules exist before the bridges do.
[[nodiscard]] std::string bridge_prefix(const std::string& project);

// Every operation has `project`.
//   copy {copies}    a list of DataCopy; refused beyond kMostCopiedBytes
//   guard {allowed}  sets the rules anew, and makes the marker. See `compose.allow`
//   report {}        replies a GuardReport; an error if the rules are gone
//   remove {folder}  the rules, the marker and the folder of the copies
inline constexpr char kGuardService[] = "compose-guard";
[[nodiscard]] std::unique_ptr<agent::Service> project_guard(agent::Session& session);

}  // namespace roulette::chaos::targets::compose
