// Questions to an agent about a part's own network: what a name means there, and which servers the
// part talks to. Location::pod_uid says whose network it is (network/network_namespace.h).
//
// Invariant: nothing here changes or delays the part's traffic. Every call blocks; any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "chaos/targets/agent/service.h"
#include "chaos/targets/system/places.h"
#include "common/json/members.h"

namespace roulette::chaos::targets {

struct ResolvedName {
  std::vector<std::string> addresses;  // sorted, IPv4 first. Empty: the name has none
  // With the search domain that applied: "db.pay.svc.cluster.local". Empty for the hosts file.
  std::string full_name;
};
ROULETTE_JSON_MEMBERS(ResolvedName, addresses, full_name)

// As the container would, by its hosts file and its resolv.conf. An error if no name server gave an
// answer. With the `full_name` of an earlier result, no other search domain is tried: while a
// container is down, its name must not come to mean a machine of the company's domain.
[[nodiscard]] Result<ResolvedName> resolve_at(const Location& where, const std::string& host,
                                              const std::string& full_name = {});

struct SeenServer {
  std::string address;  // as the part wrote it, before any translation: "10.96.4.7", "fd00::7"
  std::uint16_t port = 0;
  bool used = false;  // the part connected or sent data; else a connection was merely open
};
ROULETTE_JSON_MEMBERS(SeenServer, address, port, used)

struct SeenConnections {
  std::vector<SeenServer> servers;    // over TCP, on loopback too
  std::set<std::uint16_t> listening;  // its own TCP ports
};
ROULETTE_JSON_MEMBERS(SeenConnections, servers, listening)

// The kernel notes each connection between the two calls, however short it is. That needs `nft`.
[[nodiscard]] Status watch_connections(const Location& where);
[[nodiscard]] Result<SeenConnections> seen_connections(const Location& where);

// The agent's side of this file and of carrier.h.
//   resolve {pod_uid, host, full_name}   replies a ResolvedName
//   watch {pod_uid, only_openings}       see connection_watch.h; one of each kind at a time
//   seen {pod_uid, only_openings}        ends that watch, and replies SeenConnections
//   connect {stream, address, port}      emits {stream, error}, with an errno or 0
//   stream {stream, ...}                 see relay.h; the agent emits the same messages
//   ping {}                              emits {pong}, after all that was asked before
// The topic of what it emits is its name.
inline constexpr char kCarryService[] = "carry";
[[nodiscard]] std::unique_ptr<agent::Service> carry_service(agent::Session& session);

}  // namespace roulette::chaos::targets
