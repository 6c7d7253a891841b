// See connection_watch.h.
#include "chaos/targets/system/carry/connection_watch.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include <netinet/tcp.h>

#include "chaos/base/process/proc_files.h"
#include "chaos/targets/system/beside/redirect.h"
#include "chaos/targets/system/carry/limits.h"
#include "chaos/targets/system/network/network_namespace.h"
#include "chaos/targets/system/network/network_side.h"
#include "common/base/strings.h"
#include "common/base/whole_number.h"

namespace roulette::chaos::targets {
namespace {

// The ports that it listens on, and the servers of the connections that are open now.
Result<SeenConnections> open_connections(int network) {
  std::vector<TcpSocket> sockets;
  const Status read = within_network(network, [&sockets] {
    sockets = tcp_sockets("/proc/thread-self");
    return Status{};
  });
  if (!read) return read.error();
  SeenConnections out;
  for (const TcpSocket& one : sockets) {
    if (one.state == TCP_LISTEN) out.listening.insert(one.local.port);
  }
  for (const TcpSocket& one : sockets) {
    if (one.state != TCP_ESTABLISHED || out.listening.contains(one.local.port)) continue;
    std::string address = one.remote.host;
    std::erase_if(address, [](char c) { return c == '[' || c == ']'; });
    out.servers.push_back({canonical_ip(address), one.remote.port, false});
  }
  return out;
}

// Before any translation of addresses. A connection from a pool shows only when it carries data.
std::string noting_rules(const std::set<std::uint16_t>& listening, bool only_openings) {
  std::string served = "0", sets, rules;  // a set cannot be empty
  for (const std::uint16_t port : listening) served += ", " + std::to_string(port);
  for (const auto& [ip, type] : {std::pair{"ip", "ipv4_addr"}, std::pair{"ip6", "ipv6_addr"}}) {
    sets += formatted("set to_%s { type %s . inet_service; flags dynamic; size %zu; }\n", ip, type,
                      kMostSeenServers);
    const std::string note = formatted(" add @to_%s { %s daddr . tcp dport }\n", ip, ip);
    rules += "tcp flags & (syn | ack) == syn" + note;
    if (!only_openings) rules += "tcp sport != { " + served + " } tcp flags & psh == psh" + note;
  }
  return sets + "chain note { type filter hook output priority -250\nmeta mark " +
         std::to_string(kTapMark) + " accept\n" + rules + "}";
}

}  // namespace

std::vector<SeenServer> servers_in_set(std::string_view listing) {
  std::string text(listing);
  std::ranges::replace(text, ',', ' ');
  std::istringstream words(text);
  std::vector<SeenServer> out;
  for (std::string before, word, after; words >> word; before = word) {
    if (word != "." || !(words >> after)) continue;
    const auto port = read_whole_number<std::uint16_t>(after, 1);
    if (const std::string address = canonical_ip(before); port && !address.empty())
      out.push_back({address, *port, true});
  }
  return out;
}

ConnectionWatch::ConnectionWatch(runtime::Descriptor network, std::unique_ptr<NftTable> table,
                                 std::optional<std::vector<SeenServer>> open_at_first)
    : network_(std::move(network)),
      table_(std::move(table)),
      open_at_first_(std::move(open_at_first)) {}

Result<ConnectionWatch> ConnectionWatch::begin(agent::Session& session, const std::string& pod_uid,
                                               bool only_openings) {
  Result<runtime::Descriptor> network = network_namespace(pod_uid);
  if (!network) return network.error();
  const Result<SeenConnections> now = open_connections(network->get());
  if (!now) return now.error();
  auto table =
      NftTable::create(session, network->get(), noting_rules(now->listening, only_openings));
  if (!table) return table.error();
  const Result<SeenConnections> first = only_openings ? open_connections(network->get()) : now;
  if (!first) return first.error();
  return ConnectionWatch(std::move(network).value(), std::move(table).value(),
                         only_openings ? std::optional(first->servers) : std::nullopt);
}

Result<SeenConnections> ConnectionWatch::seen() {
  const Result<SeenConnections> now = open_connections(network_.get());
  if (!now) return now;
  SeenConnections out{{}, now->listening};
  for (const char* set : {" to_ip", " to_ip6"}) {
    const Result<std::string> listing = table_->run("list set " + table_->name() + set);
    if (!listing) return listing.error();
    const std::vector<SeenServer> used = servers_in_set(*listing);
    if (used.size() >= kMostSeenServers)
      return Error{ErrorKind::Refused,
                   "it has connected to " + std::to_string(kMostSeenServers) + " servers or more"};
    out.servers.insert(out.servers.end(), used.begin(), used.end());
  }
  for (const SeenServer& open : open_at_first_.value_or(now->servers)) {
    const auto is_it = [&open](const SeenServer& one) {
      return one.address == open.address && one.port == open.port;
    };
    if (std::ranges::none_of(out.servers, is_it)) out.servers.push_back(open);
  }
  return out;
}

}  // namespace roulette::chaos::targets
