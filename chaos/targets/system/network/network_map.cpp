// See network_map.h.
#include "chaos/targets/system/network/network_map.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "chaos/base/text/words.h"
#include "chaos/experiment/experiment.h"
#include "chaos/targets/system/network/network_namespace.h"

namespace roulette::chaos::targets {
namespace {

constexpr Duration kNetworkAnswersLimit = seconds(60);  // a lost agent fails its calls earlier

bool has_part_among(const NetworkEnd& end, const std::vector<std::string>& names) {
  return std::ranges::any_of(names,
                             [&](const std::string& one) { return end.parts.contains(one); });
}

void erase_addresses(IpAddresses& from, const IpAddresses& unwanted) {
  std::erase_if(from, [&](const std::string& one) { return unwanted.contains(one); });
}

fault::NetworkAction as_seen_by_peer(fault::NetworkAction action) {
  using enum fault::NetworkAction;
  return action == Outbound ? Inbound : action == Inbound ? Outbound : action;
}

NetworkEnd end_of_pod(const experiment::PartPlan& part, const Location& pod) {
  return {pod.name,
          {part.name},
          part.needs.network ? pod.agent : nullptr,
          pod.pod_uid,
          pod.node,
          canonical_ips(pod.addresses),
          pod.agent == nullptr ? IpAddresses{} : canonical_ips(pod.agent->greeting().addresses)};
}

// `directions`: for how many of the two this side has to hold what it sends.
PlacedSide with_timing(PlacedSide placed, const fault::NetworkFault& fault, int directions) {
  placed.side.length_us = fault.length.us;
  placed.side.delay_us = fault.delay.us * directions;
  placed.side.jitter_us = fault.jitter.us * directions;
  placed.side.seed = fault.id;
  return placed;
}

}  // namespace

IpAddresses canonical_ips(const std::vector<std::string>& texts) {
  IpAddresses out;
  for (const std::string& text : texts) out.insert(canonical_ip(text));
  out.erase("");
  return out;
}

IpAddresses probe_targets(const NetworkEnd& end, const NetworkEnds& others) {
  IpAddresses out;
  for (const NetworkEnd& other : others) out.insert(other.addresses.begin(), other.addresses.end());
  erase_addresses(out, end.addresses);
  erase_addresses(out, end.node_addresses);
  std::erase_if(out, [](const std::string& one) {
    return one.starts_with("fe80:") || one.starts_with("169.254.");  // link-local
  });
  return out;
}

NetworkEnds NetworkMap::ends() const {
  NetworkEnds out;
  std::map<std::string, NetworkEnd> machines{{"", {"this machine", {experiment::kClient}}}};
  for (const InterfaceAddress& one : interface_addresses())
    machines.at("").addresses.insert(canonical_ip(one.address));
  for (const auto& [host, link] : system_.places.hosts()) {
    NetworkEnd& end = machines[host];
    end.name = "host " + host;
    end.agent = left_alone_.contains(end.name) ? nullptr : link.get();
    end.addresses = canonical_ips(link->greeting().addresses);
  }
  for (const auto& [name, member] : parts_.members()) {
    const experiment::PartPlan& part = member.part.plan();
    if (!part.target.own_network) {
      machines[part.host].parts.insert(name);
      continue;
    }
    for (const Location& pod : member.part.locations()) {
      if (!pod.addresses.empty()) out.push_back(end_of_pod(part, pod));
    }
  }
  for (const auto& [host, end] : machines) {
    if (!end.parts.empty()) out.push_back(end);
  }
  return out;
}

Status NetworkMap::read_sockets() {
  if (system_.places.hosts().empty()) return {};
  std::vector<pid_t> local;
  for (const auto& [name, member] : parts_.members()) {
    if (member.part.plan().is_remote()) continue;
    if (const auto process = member.part.local_process()) local.push_back(process->pid);
  }
  ports_.merge(part_sockets(local).ports);
  for (const auto& [host, link] : system_.places.hosts()) {
    const std::string name = "host " + host;
    const auto found = link->ask(kPartService, "sockets", {}, agent::kLease);
    if (!found) return found.error().with_context("cannot list the sockets on " + name);
    try {
      sockets_[name] = found->get<PartSockets>();
    } catch (const json::exception&) {
      return Error{ErrorKind::Corrupt, "the agent on " + name + " sent a malformed reply"};
    }
    ports_.merge(sockets_[name].ports);
  }
  return {};
}

PartSockets NetworkMap::outside_connections(const NetworkEnd& host) const {
  if (!sockets_.contains(host.name)) return {};
  PartSockets out = sockets_.at(host.name);
  for (const NetworkEnd& end : ends()) {
    for (IpAddresses* others : {&out.servers, &out.clients}) {
      erase_addresses(*others, end.addresses);
      erase_addresses(*others, end.node_addresses);
    }
  }
  return out;
}

Result<FaultLayout> NetworkMap::divide(const fault::NetworkFault& fault) const {
  FaultLayout out;
  std::map<std::string, std::uint32_t> missing;  // ends, by victim
  for (const std::string& name : fault.victims) {
    missing[name] = parts_.members().at(name).part.plan().target.victims;
  }
  for (const NetworkEnd& end : ends()) {
    const auto is_wanted = [&](const std::string& part) { return missing[part] > 0; };
    if (std::ranges::none_of(end.parts, is_wanted)) {
      if (fault.peers.empty() || has_part_among(end, fault.peers)) out.peers.push_back(end);
      continue;
    }
    if (!std::ranges::all_of(end.parts, is_wanted))
      return Error{ErrorKind::Refused, "the parts on " + end.name + " share one network: " +
                                           "write `target: {host: NAME}` or `{tap: NAME}`"};
    if (end.agent == nullptr) return Error{ErrorKind::Refused, end.name + " has no agent yet"};
    for (const std::string& part : end.parts) --missing[part];
    out.victims.push_back(end);
  }
  for (const auto& [part, count] : missing) {
    if (count > 0) return Error{ErrorKind::Refused, part + " has too few running pods"};
  }
  return out;
}

PlacedSide NetworkMap::side_against(const NetworkEnd& end, const NetworkEnds& others,
                                    fault::NetworkAction action) const {
  NetworkSide side{.pod_uid = end.pod_uid, .action = action};
  for (const NetworkEnd& other : others) {
    side.addresses.insert(other.addresses.begin(), other.addresses.end());
    // Outside the cluster, a pod usually appears under its node's address.
    if (end.pod_uid.empty() && action != fault::NetworkAction::LoseNode)
      side.addresses.insert(other.node_addresses.begin(), other.node_addresses.end());
  }
  erase_addresses(side.addresses, end.addresses);  // many hosts have the same bridge address
  side.ssh = ssh_connections(end);
  const auto is_machine = [](const NetworkEnd& one) { return one.pod_uid.empty(); };
  side.counts_all = action == fault::NetworkAction::LoseNode || !is_machine(end) ||
                    !std::ranges::all_of(others, is_machine);
  side.ports = ports_;
  return {end, side};
}

// If `end` is the jump host of another, it has a second connection whose port nobody reports.
std::vector<std::string> NetworkMap::ssh_connections(const NetworkEnd& end) const {
  std::vector<std::string> out;
  bool is_jump_host = false;
  for (const auto& [host, link] : system_.places.hosts()) {
    if (link->greeting().ssh_connection.empty()) continue;
    const std::string& one = out.emplace_back(link->greeting().ssh_connection);
    is_jump_host |= end.addresses.contains(canonical_ip(one.substr(0, one.find(' '))));
  }
  if (!is_jump_host || end.agent == nullptr) return out;
  const std::vector<std::string> own = split_at(end.agent->greeting().ssh_connection, ' ');
  if (own.size() == 4) out.push_back(own[0] + " 0 " + own[2] + " " + own[3]);
  return out;
}

void NetworkMap::add_victim_sides(const fault::NetworkFault& fault, const NetworkEnd& victim,
                                  FaultLayout& layout) const {
  if (!victim.pod_uid.empty() && fault.peers.empty()) {
    PlacedSide placed = side_against(victim, layout.victims, fault.action);
    placed.side.all_but = true;
    placed.side.kubelet = victim.node_addresses;
    for (const NetworkEnd& peer : layout.peers)  // the clients may run on the node
      erase_addresses(placed.side.kubelet, peer.addresses);
    layout.sides.push_back(with_timing(std::move(placed), fault, 2));
    return;
  }
  // Where a peer has no agent to delay its direction, the victim adds that to its own.
  NetworkEnds together, alone;
  for (const NetworkEnd& peer : layout.peers) {
    const bool holds_nothing = fault.action == fault::NetworkAction::Delay && peer.agent == nullptr;
    (holds_nothing ? alone : together).push_back(peer);
  }
  if (!together.empty())
    layout.sides.push_back(with_timing(side_against(victim, together, fault.action), fault, 1));
  if (!alone.empty())
    layout.sides.push_back(with_timing(side_against(victim, alone, fault.action), fault, 2));
}

Result<FaultLayout> NetworkMap::lay_out(const fault::NetworkFault& fault) const {
  Result<FaultLayout> layout = divide(fault);
  if (!layout) return layout;
  if (layout->peers.empty()) return Error{ErrorKind::Refused, "`from` names only its victims"};
  NetworkEnds facing;  // the victims whose rules do not cut everything by themselves
  for (const NetworkEnd& victim : layout->victims) {
    add_victim_sides(fault, victim, *layout);
    if (victim.pod_uid.empty() || !fault.peers.empty()) facing.push_back(victim);
  }
  if (facing.empty()) return layout;
  for (const NetworkEnd& peer : layout->peers) {
    if (peer.agent != nullptr) {
      layout->sides.push_back(
          with_timing(side_against(peer, facing, as_seen_by_peer(fault.action)), fault, 1));
    } else if (!peer.pod_uid.empty() && !fault.peers.empty()) {
      return Error{ErrorKind::Refused,
                   peer.name + " has no agent yet, so it would stay reachable through its Service"};
    }
  }
  return layout;
}

NetworkCall probe_call(const NetworkEnd& from, const IpAddresses& targets, Duration wait,
                       std::uint32_t answers) {
  return {from.agent,
          "probe",
          {{"pod_uid", from.pod_uid},
           {"addresses", targets},
           {"wait_us", wait.us},
           {"answers", answers}}};
}

void call_together(runtime::EventLoop& loop, const std::vector<NetworkCall>& calls,
                   std::function<void(const NetworkAnswers&)> done) {
  struct Gathering {
    NetworkAnswers answers;
    std::size_t missing;
    std::function<void(const NetworkAnswers&)> all_there;
  };
  const auto state = std::make_shared<Gathering>(
      Gathering{NetworkAnswers(calls.size(), Error{}), calls.size(), std::move(done)});
  if (calls.empty()) loop.post([state] { state->all_there(state->answers); });
  for (std::size_t i = 0; i < calls.size(); ++i) {
    calls[i].agent->call(kNetworkService, calls[i].operation, calls[i].arguments,
                         [state, i](Result<json> answer) {
                           state->answers[i] = std::move(answer);
                           if (--state->missing == 0) state->all_there(state->answers);
                         });
  }
}

NetworkAnswers await_together(runtime::EventLoop& loop, const std::vector<NetworkCall>& calls) {
  if (calls.empty()) return {};
  const auto answers = std::make_shared<NetworkAnswers>();
  call_together(loop, calls, [answers](const NetworkAnswers& all) { *answers = all; });
  if (loop.run_until([&] { return !answers->empty(); }, kNetworkAnswersLimit)) return *answers;
  return NetworkAnswers(calls.size(), Error{ErrorKind::Network, "its agent did not answer"});
}

}  // namespace roulette::chaos::targets
