// The agent's service for the containers of a Compose project, and its messages.
//
// Invariant: when the lease ends, every container that it watches runs again: none stays paused,
// held, killed or replaced. Those of a test project are only resumed if the run has not said `end`,
// because its standby is then stopping them.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "chaos/targets/agent/service.h"
#include "common/json/members.h"

namespace roulette::chaos::targets::compose {

struct WatchedContainer {
  std::string id, engine;
  int stop_signal = 0;
  bool is_node = false;  // its witness's credentials are reported
  bool is_of_test_project = false;
};
ROULETTE_JSON_MEMBERS(WatchedContainer, id, engine, stop_signal, is_node, is_of_test_project)

struct ContainerState {
  std::uint64_t sequence = 0;  // rises with every change
  std::string current, image;  // the ids of it or its replacement, and of the image of that
  std::string process;         // its first one, as namespace_of_process() names it; empty: none
  std::uint64_t starts = 0;  // rises by 1 with each `process`, and by 2 if one may have been missed
  std::int64_t started_us = 0;  // on the agent's clock: `process` did not exist before then
  std::string network;          // a Location::pod_uid; it changes only with the namespace
  std::vector<std::string> addresses;
  bool held = false;  // it has a new network, and is stopped until `release`
  bool paused = false;
  bool kept_down = false;   // it has had no process since `keep_down`
  bool backed_off = false;  // the engine has put off its last restart
  bool left_down = false;   // the engine will not restart it
  bool removed_by_kill = false;
  std::string terms, why_down;
  std::string hazard;      // why a kill would destroy data
  std::string untapped;    // why some of its messages may have missed its taps
  std::string unreplaced;  // why the last `replace` has failed
  std::string credentials;
  bool operator==(const ContainerState&) const = default;
};
ROULETTE_JSON_MEMBERS(ContainerState, sequence, current, image, process, starts, started_us,
                      network, addresses, held, paused, kept_down, backed_off, left_down,
                      removed_by_kill, terms, why_down, hazard, untapped, unreplaced, credentials)

//   end {}                        the run ends in order
// Every other operation has the container's `id`, which is also the topic of its ContainerState.
//   find_node {id, engine}        replies {found, regtest, port, problem}, and needs no `watch`
//   volumes {id, step, dirs}      see DataVolumes::carry_out()
// The others reply a ContainerState:
//   watch WatchedContainer
//   signal {id, process, number}  SIGKILL to all its processes; for SIGTERM, its stop signal to the
//                                 first. Nothing is sent if `process` has ended
//   keep_down {id, process, number}  the same for SIGKILL; nothing restarts it before `start`
//   pause {id, process}, resume {id}
//   start {id}                    once it is down, unless its restart policy does so in time
//   replace {id, image}           see replace_container(); the next `start` is for the result
//   hold_starts {id, on}          whether it is held when it has a new network
//   release {id, network}
//   reconnect {id, ports}         restarts it if it has, or has lost, a connection to such a port
inline constexpr char kComposeAgentService[] = "compose";
[[nodiscard]] std::unique_ptr<agent::Service> container_supervisor(agent::Session& session);

}  // namespace roulette::chaos::targets::compose
