// See network_side.h. Protocols are written as numbers, since an agent's pod has no /etc/protocols.
#include "chaos/targets/system/network/network_side.h"

#include <array>
#include <sstream>

#include <arpa/inet.h>
#include <netinet/in.h>

#include "common/base/strings.h"

namespace roulette::chaos::targets {
namespace {

using fault::NetworkAction;

struct IpFamily {
  bool v6;
  const char *header, *address_type, *hops;
  int header_bytes;
};
constexpr std::array kIpFamilies{IpFamily{false, "ip", "ipv4_addr", "ttl", 20},
                                 IpFamily{true, "ip6", "ipv6_addr", "hoplimit", 40}};
constexpr int kLeastTcpHeaderWords = 5, kMostTcpHeaderWords = 15;

// "ip saddr { ... } THEN", for each family that has addresses.
std::string address_rules(const IpAddresses& addresses, const std::string& field,
                          const std::string& then) {
  std::string out;
  for (const IpFamily& family : kIpFamilies) {
    std::vector<std::string> own;
    for (const std::string& one : addresses) {
      if (is_ipv6(one) == family.v6) own.push_back(one);
    }
    if (own.empty()) continue;
    out += formatted("%s %s { %s } %s\n", family.header, field.c_str(), joined(own, ", ").c_str(),
                     then.c_str());
  }
  return out;
}

std::string other_side_rules(const NetworkSide& side, const std::string& field,
                             const std::string& then) {
  if (!side.all_but) return address_rules(side.addresses, field, then);
  return address_rules(side.addresses, field, "accept") + then + "\n";
}

struct SshEnds {
  std::string client, server;
  unsigned client_port = 0, server_port = 0;
};

SshEnds ssh_ends(const std::string& connection) {
  SshEnds ends;
  std::istringstream(connection) >> ends.client >> ends.client_port >> ends.server >>
      ends.server_port;
  ends.client = canonical_ip(ends.client);
  ends.server = canonical_ip(ends.server);
  return ends;
}

// The agent's DNS queries, and the ssh connections.
std::string own_traffic_rules(const NetworkSide& side) {
  std::string out;
  for (const auto& [ours, theirs] : {std::pair{'s', 'd'}, std::pair{'d', 's'}}) {
    out += formatted("udp %cport %u-%u udp %cport 53 accept\n", ours, kFirstOwnQueryPort,
                     kFirstOwnQueryPort + kOwnQueryPorts - 1, theirs);
  }
  for (const std::string& connection : side.ssh) {
    const SshEnds ends = ssh_ends(connection);
    const char* ip = is_ipv6(ends.client) ? "ip6" : "ip";
    const std::string ports = ends.client_port == 0 ? "1-65535" : std::to_string(ends.client_port);
    for (const auto& [client, server] : {std::pair{'s', 'd'}, std::pair{'d', 's'}}) {
      out += formatted("%s %caddr %s tcp %cport %s tcp %cport %u accept\n", ip, client,
                       ends.client.c_str(), client, ports.c_str(), server, ends.server_port);
    }
  }
  return out;
}

Status check_side_text(const NetworkSide& side, const std::set<std::string>& devices) {
  for (const IpAddresses* list : {&side.addresses, &side.kubelet, &side.pods}) {
    for (const std::string& one : *list) {
      if (one.empty() || canonical_ip(one) != one)
        return Error{ErrorKind::Refused, "`" + one + "` is not a valid IP address"};
    }
  }
  for (const std::string& connection : side.ssh) {
    const SshEnds ends = ssh_ends(connection);
    if (ends.client.empty() || ends.server.empty() || ends.server_port == 0)
      return Error{ErrorKind::Refused, "cannot spare the ssh connection `" + connection + "`"};
  }
  for (const std::string& device : devices) {
    if (!consists_of(lower_case(device), "abcdefghijklmnopqrstuvwxyz0123456789._-"))
      return Error{ErrorKind::Refused, "cannot name the device `" + device + "` in a rule"};
  }
  return {};
}

std::string live_elements(const char* v4, const char* v6, Duration timeout) {
  const std::string limit = " timeout " + std::to_string(timeout.us / 1'000'000 + 1) + "s";
  return "{ " + (v4 + limit) + ", " + (v6 + limit) + " }";
}

// Probes, multicast and any ssh session are not the system's traffic.
std::string counting_chain(const NetworkSide& side) {
  const std::string count = std::string("counter name ") + kSystemPacketsCounter + " return";
  std::string rules =
      "meta l4proto != { 6, 17, 132 } return\nmeta pkttype broadcast return\n"
      "ip daddr 224.0.0.0/3 return\nip6 daddr ff00::/8 return\n";
  for (const std::string& connection : side.ssh) {
    const unsigned port = ssh_ends(connection).server_port;
    rules += formatted("tcp dport %u return\ntcp sport %u return\n", port, port);
  }
  if (!side.counts_all) {
    std::string ports = "0";  // a set cannot be empty
    for (const std::uint16_t port : side.ports) ports += ", " + std::to_string(port);
    rules += "th sport != { " + ports + " } th dport != { " + ports + " } return\n";
  }
  if (side.action == NetworkAction::Delay) rules += address_rules(side.kubelet, "daddr", "return");
  rules += side.action == NetworkAction::LoseNode
               ? address_rules(side.pods, "saddr", count) + address_rules(side.pods, "daddr", count)
               : count;
  return std::string("counter ") + kSystemPacketsCounter + " { }\nchain tally { " + rules + "\n}\n";
}

// Segments without data: the handshake, acknowledgements and the end of a connection.
std::string empty_segment_rules() {
  std::string out;
  for (const IpFamily& family : kIpFamilies) {
    for (int words = kLeastTcpHeaderWords; words <= kMostTcpHeaderWords; ++words) {
      out += formatted("meta nfproto %s tcp doff %d meta length %d accept\n",
                       family.v6 ? "ipv6" : "ipv4", words, family.header_bytes + 4 * words);
    }
  }
  return out;
}

// Of ICMP only the probe is cut: the spared connections need neighbour and path MTU discovery.
std::string cutting_chain(NetworkAction action) {
  std::string rules =
      "icmp type { echo-request, echo-reply } drop\nicmpv6 type { echo-request, echo-reply } drop\n"
      "meta l4proto { 1, 58 } accept\n";
  if (action == NetworkAction::BlackHole) rules += empty_segment_rules();
  if (action == NetworkAction::Reset) rules += "tcp flags & rst == rst accept\n";
  rules += "jump tally\n";
  if (action == NetworkAction::Reset) rules += "meta l4proto 6 reject with tcp reset\n";
  return "chain cut { " + rules + "drop\n}\n";
}

struct HookRules {
  std::string sets, input, output, forward;
};

// A liveness probe would turn the fault into a restart. A client may be masqueraded behind the same
// address as the kubelet, but it has been routed, so its hop limit is no longer the initial 64.
void spare_kubelet(const NetworkSide& side, HookRules& rules) {
  if (side.kubelet.empty()) return;
  for (const IpFamily& family : kIpFamilies) {
    const char* ip = family.header;
    IpAddresses own = side.kubelet;
    std::erase_if(own, [&](const std::string& one) { return is_ipv6(one) != family.v6; });
    rules.sets += formatted(
        "set kubelet_%s { type %s . inet_service; flags dynamic, timeout; timeout 30s; }\n", ip,
        family.address_type);
    rules.input +=
        address_rules(own, "saddr",
                      formatted("%s %s 64 update @kubelet_%s { %s saddr . tcp sport } accept", ip,
                                family.hops, ip, ip));
    rules.output += formatted("%s daddr . tcp dport @kubelet_%s accept\n", ip, ip);
  }
}

// The exec stream of the agent comes from the API server to the kubelet's port.
void cut_uplinks(const NetworkSide& side, const std::set<std::string>& uplinks, HookRules& rules) {
  rules.input += formatted("tcp dport %d accept\n", side.kubelet_port);
  rules.output += formatted("tcp sport %d accept\n", side.kubelet_port);
  for (const std::string& device : uplinks) {
    const std::string from = "iifname \"" + device + "\" jump cut\n";
    const std::string to = "oifname \"" + device + "\" jump cut\n";
    rules.input += from;
    rules.output += to;
    rules.forward += from + to;
  }
}

}  // namespace

std::string canonical_ip(const std::string& text) {
  const std::string bare = text.substr(0, text.find_first_of("%/"));
  const int family = is_ipv6(bare) ? AF_INET6 : AF_INET;
  in6_addr bytes{};
  std::array<char, INET6_ADDRSTRLEN> out{};
  if (::inet_pton(family, bare.c_str(), &bytes) != 1) return "";
  // The last four bytes are the IPv4 address (RFC 4291, 2.5.5.2).
  if (family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(&bytes))
    return ::inet_ntop(AF_INET, &bytes.s6_addr[12], out.data(), INET6_ADDRSTRLEN);
  return ::inet_ntop(family, &bytes, out.data(), INET6_ADDRSTRLEN);
}

Result<std::string> cutting_rules(const NetworkSide& side, Duration timeout,
                                  const std::set<std::string>& uplinks) {
  if (const Status plain = check_side_text(side, uplinks); !plain) return plain.error();
  // What a tap has redirected to loopback still has its earlier device in the output hook.
  HookRules rules{"", "iif lo accept\n",
                  "oif lo accept\nip daddr 127.0.0.0/8 accept\nip6 daddr ::1 accept\n", ""};
  spare_kubelet(side, rules);
  if (side.action == NetworkAction::LoseNode) cut_uplinks(side, uplinks, rules);
  const std::string from =
      side.action == NetworkAction::Outbound ? "" : other_side_rules(side, "saddr", "jump cut");
  const std::string to =
      side.action == NetworkAction::Inbound ? "" : other_side_rules(side, "daddr", "jump cut");
  const auto chain = [&](const std::string& hook, const std::string& body) {
    return "chain on_" + hook + " { type filter hook " + hook +
           " priority -10\nmeta nfproto != @live accept\n" + own_traffic_rules(side) + body + "}\n";
  };
  return "set live { type nf_proto; flags timeout; elements = " +
         live_elements("ipv4", "ipv6", timeout) + "; }\n" + rules.sets + counting_chain(side) +
         cutting_chain(side.action) + chain("input", rules.input + from) +
         chain("output", rules.output + to) +
         (side.all_but ? "" : chain("forward", rules.forward + from + to));  // for containers
}

Result<std::string> delaying_rules(const NetworkSide& side, Duration timeout,
                                   const std::vector<Diversion>& diversions) {
  std::string out = "set live { type ether_type; flags timeout; elements = " +
                    live_elements("ip", "ip6", timeout) + "; }\n" + counting_chain(side);
  for (const Diversion& one : diversions) {
    if (const Status plain = check_side_text(side, {one.device}); !plain) return plain.error();
    out += formatted("chain divert_%u { jump tally\nmeta mark set %u fwd to \"lo\"\n}\n", one.mark,
                     one.mark);
    out += formatted(
        "chain egress_%u { type filter hook egress device \"%s\" priority %u\n"
        "meta protocol != @live accept\nmeta mark %u-%u accept\n"
        "ip daddr 224.0.0.0/3 accept\nip6 daddr ff00::/8 accept\n"
        "icmpv6 type != { echo-request, echo-reply } accept\n",
        one.mark, one.device.c_str(), one.mark - kFirstDelayMark, one.mark, kLastDelayMark);
    out += own_traffic_rules(side) +
           other_side_rules(side, "daddr", "jump divert_" + std::to_string(one.mark)) + "}\n";
  }
  return out;
}

std::string delay_renewal(const std::string& table, Duration timeout) {
  return "flush set " + table + " live; add element " + table + " live " +
         live_elements("ip", "ip6", timeout);
}

}  // namespace roulette::chaos::targets
