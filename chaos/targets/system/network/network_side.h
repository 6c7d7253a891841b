// One side of a network fault or of a distance: what an agent does in one network namespace, and
// the nftables rules that do it.
//
// Invariant: only parsed addresses, numbers and checked device names get into the rules. Every rule
// depends on an entry of the set `live`, which the kernel expires.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "chaos/fault/network_action.h"
#include "common/base/result.h"
#include "common/base/time.h"
#include "common/json/members.h"

namespace roulette::chaos::targets {

using IpAddresses = std::set<std::string>;

// The agent's service. `key` names a side, and an empty `pod_uid` is the agent's own namespace.
//   identify {}                  replies {identity}: see network_identity()
//   prepare {pod_uid}            an error unless rules can be added there
//   apply {key, side}            in effect at the reply
//   remove {key}                 replies {packets, least_held_us}
//   probe {pod_uid, addresses, wait_us, answers}   replies {ADDRESS: shortest round trip in us}
inline constexpr char kNetworkService[] = "network";
inline constexpr char kSystemPacketsCounter[] = "system_packets";
// The source ports of the agent's own DNS queries, above Linux's range for other sockets.
inline constexpr unsigned kFirstOwnQueryPort = 61100, kOwnQueryPorts = 128;

struct NetworkSide {
  std::string pod_uid = {};
  fault::NetworkAction action = fault::NetworkAction::Partition;  // as seen from this side
  IpAddresses addresses = {};                                     // of the other side
  bool all_but = false;      // the other side is everything except `addresses`
  IpAddresses kubelet = {};  // of a pod's node: connections that the node itself opens are spared
  // Spared connections, each as in SSH_CONNECTION. A client's port 0 stands for any.
  std::vector<std::string> ssh = {};
  bool counts_all = true;  // else only packets from or to one of `ports` are the system's
  std::set<std::uint16_t> ports = {};
  // Of a lost node: its own addresses in the cluster, its pods of the system, and the spared port.
  IpAddresses uplinks = {}, pods = {};
  std::uint16_t kubelet_port = 0;
  std::int64_t length_us = 0;                // 0: until it is removed
  std::int64_t delay_us = 0, jitter_us = 0;  // of what this side sends
  std::uint32_t seed = 0;                    // of the jitter
};
ROULETTE_JSON_MEMBERS(NetworkSide, pod_uid, action, addresses, all_but, kubelet, ssh, counts_all,
                      ports, uplinks, pods, kubelet_port, length_us, delay_us, jitter_us, seed)

// In its shortest spelling, without zone or prefix length. Empty if it is not an IP address.
[[nodiscard]] std::string canonical_ip(const std::string& text);
[[nodiscard]] inline bool is_ipv6(const std::string& address) {
  return address.find(':') != std::string::npos;
}

// Frames that leave by `device` and are to be delayed get `mark`, and go to loopback instead.
struct Diversion {
  std::string device;
  std::uint32_t mark = 0;
};
// A frame passes the delays of a namespace in the order of their marks, and each of them once.
inline constexpr std::uint32_t kFirstDelayMark = 0x51500001, kLastDelayMark = 0x515fffff;

// For a table of the family inet. `uplinks`: the devices of a lost node.
[[nodiscard]] Result<std::string> cutting_rules(const NetworkSide& side, Duration timeout,
                                                const std::set<std::string>& uplinks);
// For a table of the family netdev. `diversions` are in the order of their marks.
[[nodiscard]] Result<std::string> delaying_rules(const NetworkSide& side, Duration timeout,
                                                 const std::vector<Diversion>& diversions);
// The commands that start the timeout of such a netdev table again.
[[nodiscard]] std::string delay_renewal(const std::string& table, Duration timeout);

}  // namespace roulette::chaos::targets
