// See part_sockets.h.
#include "chaos/targets/system/network/part_sockets.h"

#include <map>
#include <sstream>
#include <string>

#include <netinet/tcp.h>

#include "chaos/base/process/held_process.h"
#include "chaos/base/process/proc_files.h"

namespace roulette::chaos::targets {
namespace {

// The parts' sockets in one network namespace.
struct OwnedSockets {
  std::filesystem::path process;  // the folder of one that is in it
  std::set<std::uint64_t> inodes;
};

std::map<std::string, OwnedSockets> owned_sockets(std::vector<pid_t> pending) {
  std::map<std::string, OwnedSockets> out;
  if (pending.empty()) return out;
  std::multimap<pid_t, pid_t> children;
  for (const ProcessFacts& one : list_processes()) children.emplace(one.parent, one.pid);
  for (std::size_t i = 0; i < pending.size(); ++i) {
    while (const auto child = children.extract(pending[i])) pending.push_back(child.mapped());
    const std::filesystem::path folder = proc_folder(pending[i]);
    OwnedSockets& owned = out[proc_link(folder / "ns/net")];
    if (owned.process.empty()) owned.process = folder;
    owned.inodes.merge(socket_inodes(folder));
  }
  return out;
}

// A row begins with "NUMBER: ADDRESS:PORT", and its tenth field is the inode: see proc_net(5).
void add_udp_ports(const OwnedSockets& owned, PartSockets& out) {
  for (const char* table : {"net/udp", "net/udp6"}) {
    for (const std::string& line : proc_lines(owned.process / table)) {
      std::istringstream row(line);
      std::string skip;
      std::uint16_t port = 0;
      std::uint64_t inode = 0;
      std::getline(row >> skip, skip, ':') >> std::hex >> port >> std::dec;
      row >> skip >> skip >> skip >> skip >> skip >> skip >> skip >> inode;
      if (owned.inodes.contains(inode)) out.ports.insert(port);
    }
  }
}

std::string ip_of_end(const TcpEnd& end) {
  return canonical_ip(end.host.starts_with('[') ? end.host.substr(1, end.host.size() - 2)
                                                : end.host);
}

void add_tcp_sockets(const OwnedSockets& owned, PartSockets& out, IpAddresses& own) {
  const std::vector<TcpSocket> all = tcp_sockets(owned.process);
  std::set<std::uint16_t> listening;
  for (const TcpSocket& one : all) {
    if (one.state == TCP_LISTEN) listening.insert(one.local.port);
  }
  for (const TcpSocket& one : all) {
    if (!owned.inodes.contains(one.inode)) continue;
    const bool serves = listening.contains(one.local.port);
    out.ports.insert(serves ? one.local.port : one.remote.port);
    if (one.state != TCP_ESTABLISHED) continue;
    own.insert(ip_of_end(one.local));
    (serves ? out.clients : out.servers).insert(ip_of_end(one.remote));
  }
}

}  // namespace

PartSockets part_sockets(const std::vector<pid_t>& roots) {
  PartSockets out;
  IpAddresses own;
  for (const auto& [network, owned] : owned_sockets(roots)) {
    add_tcp_sockets(owned, out, own);
    add_udp_ports(owned, out);
  }
  for (IpAddresses* others : {&out.servers, &out.clients}) {
    std::erase_if(*others, [&](const std::string& one) {
      return own.contains(one) || one.starts_with("127.");
    });
  }
  return out;
}

std::vector<TcpSocket> tcp_sockets_of(pid_t root) {
  std::vector<TcpSocket> out;
  for (const auto& [network, owned] : owned_sockets({root})) {
    for (const TcpSocket& one : tcp_sockets(owned.process)) {
      if (owned.inodes.contains(one.inode)) out.push_back(one);
    }
  }
  return out;
}

std::set<std::uint16_t> ports_in_plan(const experiment::SystemPlan& plan) {
  std::set<std::uint16_t> out;
  const auto add = [&out](const std::string& address) {
    if (const auto split = experiment::split_address(address)) out.insert(split->port);
  };
  const experiment::ClientPlan& client = plan.workload->client_plan();
  for (std::size_t number = 0; number < client.steps(); ++number) {
    for (const std::string& url : client.step(number).urls) add(experiment::address_of_url(url));
  }
  add(experiment::address_of_url(plan.workload->witness_url()));
  for (const experiment::TapPlan& tap : plan.taps) add(tap.to);
  for (const experiment::PartPlan& part : plan.parts) add(part.ready);
  return out;
}

}  // namespace roulette::chaos::targets
