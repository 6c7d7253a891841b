// Where the parts of a system are on the network now, and which rules in which namespaces make a
// fault between them. Nothing here changes anything.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "chaos/fault/network_control.h"
#include "chaos/targets/system/network/network_side.h"
#include "chaos/targets/system/network/part_sockets.h"
#include "chaos/targets/system/part_victims.h"

namespace roulette::chaos::targets {

// A network namespace: that of a host, of a pod, or of this machine with the run's clients.
struct NetworkEnd {
  std::string name;
  std::set<std::string> parts = {};  // with kClient for this machine
  agent::Link* agent = nullptr;      // null: no rules can be added there
  std::string pod_uid = {}, node = {};
  IpAddresses addresses = {};
  IpAddresses node_addresses = {};  // of a pod, if its node has an agent
};
using NetworkEnds = std::vector<NetworkEnd>;

struct PlacedSide {
  NetworkEnd end;
  NetworkSide side;
};

struct FaultLayout {
  NetworkEnds victims = {}, peers = {};
  std::vector<PlacedSide> sides = {};
  fault::Seen details = {};
};

class NetworkMap {
 public:
  NetworkMap(SystemState& system, PartVictims& parts) : system_(system), parts_(parts) {}
  [[nodiscard]] const PartVictims& parts() const { return parts_; }

  // The pods of a part are in the order in which faults hit them.
  [[nodiscard]] NetworkEnds ends() const;
  // This host can only be a peer: its agent may not add rules.
  void leave_alone(const std::string& host_end) { left_alone_.insert(host_end); }
  // Asks every host for the sockets of its parts. Later sides count the traffic of their ports.
  [[nodiscard]] Status read_sockets();
  // As of that call, the connections of a host's parts with addresses that belong to no end.
  [[nodiscard]] PartSockets outside_connections(const NetworkEnd& host) const;
  // Divides the ends into the victims of the fault and its peers, and leaves `sides` empty.
  [[nodiscard]] Result<FaultLayout> divide(const fault::NetworkFault& fault) const;
  // Of any action but LoseNode.
  [[nodiscard]] Result<FaultLayout> lay_out(const fault::NetworkFault& fault) const;
  // A side at `end` against `others` that spares every agent's ssh connection.
  [[nodiscard]] PlacedSide side_against(const NetworkEnd& end, const NetworkEnds& others,
                                        fault::NetworkAction action) const;

 private:
  [[nodiscard]] std::vector<std::string> ssh_connections(const NetworkEnd& end) const;
  void add_victim_sides(const fault::NetworkFault& fault, const NetworkEnd& victim,
                        FaultLayout& layout) const;

  SystemState& system_;
  PartVictims& parts_;
  std::set<std::string> left_alone_;
  std::map<std::string, PartSockets> sockets_;  // by the name of an end
  std::set<std::uint16_t> ports_ = ports_in_plan(system_.plan);
};

[[nodiscard]] IpAddresses canonical_ips(const std::vector<std::string>& texts);
// The addresses of `others` that can be pinged from `end`, and are not its own too.
[[nodiscard]] IpAddresses probe_targets(const NetworkEnd& end, const NetworkEnds& others);

// A request to the agent's service "network".
struct NetworkCall {
  agent::Link* agent = nullptr;
  std::string operation;
  json arguments;
};
using NetworkAnswers = std::vector<Result<json>>;

[[nodiscard]] NetworkCall probe_call(const NetworkEnd& from, const IpAddresses& targets,
                                     Duration wait, std::uint32_t answers = 1);
// Sends them together. `done` is called from the loop, with the answers in the same order.
void call_together(runtime::EventLoop& loop, const std::vector<NetworkCall>& calls,
                   std::function<void(const NetworkAnswers&)> done);
// The same, and runs the loop until then.
[[nodiscard]] NetworkAnswers await_together(runtime::EventLoop& loop,
                                            const std::vector<NetworkCall>& calls);

}  // namespace roulette::chaos::targets
