// See part_network.h. A fault is applied on all its sides and probed; at its end it is counted,
// removed and probed again. The probe "before" is that of the run's start, so that begin() is
// quick.
#include "chaos/targets/system/network/part_network.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "chaos/experiment/experiment.h"
#include "chaos/targets/system/network/network_map.h"
#include "chaos/targets/system/network/network_namespace.h"
#include "chaos/targets/system/network/site_distances.h"
#include "common/base/strings.h"

namespace roulette::chaos::targets {
namespace {

constexpr Duration kFirstPingWait = seconds(1);
constexpr Duration kPingWait = milliseconds(300);  // beyond the round trip that is planned
constexpr Duration kHealingPingWait = seconds(3);
constexpr Duration kApplyRulesLimit = seconds(3);

struct LastingFault {
  fault::NetworkFault fault;
  FaultLayout layout;
  fault::NetworkEvidence evidence = {};
  bool is_probing = true;
  bool overlaps = false;  // with another fault, which may keep its last probe from being answered
  std::function<void(fault::NetworkEvidence)> healed = {};

  [[nodiscard]] std::string key(std::size_t side) const {
    return "fault " + std::to_string(fault.id) + "." + std::to_string(side);
  }
  [[nodiscard]] std::vector<NetworkCall> removals() const {
    std::vector<NetworkCall> out;
    for (const PlacedSide& placed : layout.sides)
      out.push_back({placed.end.agent, "remove", {{"key", key(out.size())}}});
    return out;
  }
  void doubt(const std::string& problem) {
    if (evidence.problem.empty()) evidence.problem = problem;
  }
  void note_probe(const char* when, const NetworkEnd& from, std::size_t answered,
                  std::size_t asked) {
    evidence.details.lists[when].push_back(
        formatted("%s: %zu of %zu addresses answered", from.name.c_str(), answered, asked));
  }
};

class AgentNetwork final : public PartNetwork {
 public:
  AgentNetwork(SystemState& system, PartVictims& parts)
      : system_(system), parts_(parts), map_(system, parts), distances_(system, map_) {}

  Status start(const Say& say) override {
    const auto needs_network = [](const experiment::PartPlan& part) { return part.needs.network; };
    if (std::ranges::none_of(system_.plan.parts, needs_network)) return {};
    if (Status prepared = prepare_ends(); !prepared) return prepared;
    for (const experiment::PartPlan& part : system_.plan.parts) {
      if (!part.needs.node_loss) continue;
      const auto layout = lay_out_node_loss(
          {.action = fault::NetworkAction::LoseNode, .victims = {part.name}, .peers = {}}, {});
      if (!layout) return layout.error();
    }
    if (Status probed = probe_before(); !probed) return probed;
    if (Status read = map_.read_sockets(); !read) return read;
    return distances_.start(say);
  }

  Status begin(const fault::NetworkFault& fault) override {
    if (Status read = map_.read_sockets(); !read) return read;
    Result<FaultLayout> layout = fault.action == fault::NetworkAction::LoseNode
                                     ? lay_out_node_loss(fault, parts_down())
                                     : map_.lay_out(fault);
    if (!layout) return layout.error();
    const auto one = std::make_shared<LastingFault>(LastingFault{fault, std::move(layout).value()});
    if (Status applied = apply(*one); !applied) return applied;
    note_outside_connections(*one);
    faults_[fault.id] = one;
    for (const auto& [name, member] : parts_.members()) {
      auto* chooser = member.part.control().as<ChoosesVictims>();
      if (chooser == nullptr) continue;
      for (const NetworkEnd& victim : one->layout.victims)
        chooser->note_network_fault(fault, victim.pod_uid, victim.node);
    }
    for (const auto& [id, other] : faults_) other->overlaps |= faults_.size() > 1;
    const Duration wait = (fault.delay + fault.jitter) * 2 + planned_round_trip() + kPingWait;
    std::vector<NetworkCall> probes;
    for (const NetworkEnd& victim : one->layout.victims) {
      probes.push_back(probe_call(victim, probe_targets(victim, one->layout.peers),
                                  std::min(wait, fault.length)));
    }
    then(one, probes, &AgentNetwork::on_probed_during);
    return {};
  }

  void end(std::uint32_t id, std::function<void(fault::NetworkEvidence)> healed) override {
    const auto found = faults_.find(id);
    if (found == faults_.end()) return;  // stop() has removed it, and the run has ended
    found->second->healed = std::move(healed);
    if (!found->second->is_probing) remove(found->second);
  }

  void stop() override {
    for (const auto& [id, one] : std::exchange(faults_, {})) {
      for (const NetworkCall& call : one->removals())
        (void)call.agent->ask(kNetworkService, call.operation, call.arguments, kApplyRulesLimit);
    }
    distances_.stop();
  }

  [[nodiscard]] json environment() const override { return distances_.environment(); }

 private:
  using Lasting = std::shared_ptr<LastingFault>;
  using Step = void (AgentNetwork::*)(const Lasting&, const NetworkAnswers&);

  // ---- at the start ----
  Status prepare_ends() {
    for (const NetworkEnd& end : map_.ends()) {
      const bool is_needed = std::ranges::any_of(end.parts, [&](const std::string& part) {
        return part != experiment::kClient && parts_.members().at(part).part.plan().needs.network;
      });
      const Result<json> prepared = end.agent == nullptr
                                        ? Error{ErrorKind::Preflight, "it has no agent"}
                                        : end.agent->ask(kNetworkService, "prepare",
                                                         {{"pod_uid", end.pod_uid}}, agent::kLease);
      if (prepared) continue;
      if (is_needed)
        return prepared.error().with_context("cannot add network rules on " + end.name);
      map_.leave_alone(end.name);
    }
    return {};
  }

  Status probe_before() {
    const NetworkEnds all = map_.ends();
    NetworkEnds probing = all;
    std::erase_if(probing, [](const NetworkEnd& end) { return end.agent == nullptr; });
    std::vector<NetworkCall> calls;
    for (const NetworkEnd& end : probing)
      calls.push_back(probe_call(end, probe_targets(end, all), kFirstPingWait));
    const NetworkAnswers answers = await_together(system_.loop, calls);
    for (std::size_t i = 0; i < answers.size(); ++i) {
      if (!answers[i]) return answers[i].error().with_context(probing[i].name);
      IpAddresses& reached = reached_[probing[i].name + probing[i].pod_uid];
      for (const auto& [address, took_us] : answers[i]->items()) reached.insert(address);
    }
    return {};
  }

  // ---- a fault ----
  [[nodiscard]] Result<FaultLayout> lay_out_node_loss(const fault::NetworkFault& fault,
                                                      std::set<std::string> down) {
    const std::string& victim = fault.victims.front();
    auto* nodes = parts_.members().at(victim).part.control().as<OnNodes>();
    if (nodes == nullptr) return Error{ErrorKind::Refused, victim + " has no node to lose"};
    return nodes->lay_out_node_loss(system_, map_, fault, std::move(down));
  }

  [[nodiscard]] Duration planned_round_trip() const {
    return milliseconds(system_.plan.sites.longest_round_trip_ms());
  }

  [[nodiscard]] std::set<std::string> parts_down() const {
    std::set<std::string> out;
    for (const auto& [name, member] : parts_.members()) {
      if (!member.up) out.insert(name);
    }
    for (const auto& [id, one] : faults_) {
      if (one->fault.action == fault::NetworkAction::Delay) continue;
      out.insert(one->fault.victims.begin(), one->fault.victims.end());
      for (const std::string& part : one->layout.details.list("parts_on_node")) out.insert(part);
    }
    return out;
  }

  // Those of the peers' addresses that answered the victim at the start.
  [[nodiscard]] IpAddresses reached_before(const NetworkEnd& victim, const NetworkEnds& peers) {
    IpAddresses out = probe_targets(victim, peers);
    const IpAddresses& reached = reached_[victim.name + victim.pod_uid];
    std::erase_if(out, [&](const std::string& one) { return !reached.contains(one); });
    return out;
  }

  static Status apply(LastingFault& one) {
    one.evidence.method = "nftables";
    one.evidence.details = one.layout.details;
    for (std::size_t i = 0; i < one.layout.sides.size(); ++i) {
      const auto& [where, side] = one.layout.sides[i];
      const std::string listed = joined(side.addresses, " ");
      const char* scope = !side.all_but ? ": " : listed.empty() ? ": all" : ": all except ";
      one.evidence.details.lists["rules"].push_back(where.name + scope + listed);
      const auto applied = where.agent->ask(
          kNetworkService, "apply", {{"key", one.key(i)}, {"side", side}}, kApplyRulesLimit);
      if (applied) continue;
      for (const NetworkCall& call : one.removals())
        call.agent->call(kNetworkService, call.operation, call.arguments, nullptr);
      return applied.error().with_context("cannot add network rules on " + where.name);
    }
    return {};
  }

  // A proxy or a database that is not a part stays reachable, so the victim is not isolated. A
  // client from elsewhere is only recorded, because it is usually monitoring.
  void note_outside_connections(LastingFault& one) const {
    for (const NetworkEnd& victim : one.layout.victims) {
      PartSockets outside = map_.outside_connections(victim);
      if (!outside.servers.empty() && one.fault.peers.empty())
        one.doubt("it did not affect the connections from " + victim.name + " to " +
                  joined(outside.servers, ", ") + ": list what runs there under `parts`, or " +
                  "name the intended peers with `from`");
      outside.servers.merge(outside.clients);
      for (const std::string& address : outside.servers)
        one.evidence.details.lists["not_affected"].push_back(address);
    }
  }

  // `faults_` owns the fault, so nothing is called after stop().
  void then(const Lasting& one, const std::vector<NetworkCall>& calls, Step step) {
    call_together(system_.loop, calls,
                  [this, weak = std::weak_ptr(one), step](const NetworkAnswers& answers) {
                    if (const Lasting alive = weak.lock()) (this->*step)(alive, answers);
                  });
  }

  void on_probed_during(const Lasting& one, const NetworkAnswers& answers) {
    const bool delays = one->fault.action == fault::NetworkAction::Delay;
    const Duration least = (one->fault.delay - one->fault.jitter) * 2;
    for (std::size_t i = 0; i < answers.size(); ++i) {
      const NetworkEnd& victim = one->layout.victims[i];
      const std::size_t asked = probe_targets(victim, one->layout.peers).size();
      one->note_probe("probe_before", victim, reached_before(victim, one->layout.peers).size(),
                      asked);
      if (!answers[i]) {
        one->doubt("the probe from " + victim.name + " failed: " + answers[i].error().message);
        continue;
      }
      one->note_probe("probe_during", victim, answers[i]->size(), asked);
      for (const auto& [address, took_us] : answers[i]->items()) {
        if (!delays || took_us.get<std::int64_t>() < least.us)
          one->doubt("a probe from " + victim.name + " to " + address + " got through" +
                     (delays ? " without the delay" : ""));
      }
    }
    one->is_probing = false;
    if (one->healed) remove(one);
  }

  // Rules stay with the namespaces and addresses that there were at the beginning.
  void check_same_pods(LastingFault& one) const {
    if (one.fault.action == fault::NetworkAction::LoseNode) return;
    const auto is_among = [](const NetworkEnd& end, const NetworkEnds& ends) {
      return std::ranges::count(ends, end.pod_uid, &NetworkEnd::pod_uid) > 0;
    };
    const NetworkEnds now = map_.ends();
    for (const NetworkEnd& victim : one.layout.victims) {
      if (!is_among(victim, now)) one.doubt(victim.name + " ended during the fault");
    }
    const auto cuts_all = [](const PlacedSide& placed) { return placed.side.all_but; };
    if (std::ranges::all_of(one.layout.sides, cuts_all)) return;
    for (const NetworkEnd& end : now) {
      const std::vector<std::string>& peers = one.fault.peers;
      const bool is_peer = peers.empty() || std::ranges::count(peers, *end.parts.begin()) > 0;
      if (is_peer && !end.pod_uid.empty() && !is_among(end, one.layout.peers) &&
          !is_among(end, one.layout.victims))
        one.doubt(end.name + " started during the fault, and was not affected");
    }
  }

  void remove(const Lasting& one) {
    check_same_pods(*one);
    then(one, one->removals(), &AgentNetwork::on_removed);
  }

  void on_removed(const Lasting& one, const NetworkAnswers& answers) {
    std::optional<std::int64_t> least_us;
    for (std::size_t i = 0; i < answers.size(); ++i) {
      if (!answers[i]) {
        one->doubt("the rules on " + one->layout.sides[i].end.name +
                   " did not hold: " + answers[i].error().message);
        continue;
      }
      one->evidence.affected += answers[i]->value("packets", std::int64_t{0});
      if (!answers[i]->contains("least_held_us")) continue;
      const auto held_us = answers[i]->at("least_held_us").get<std::int64_t>();
      least_us = std::min(least_us.value_or(held_us), held_us);
    }
    one->evidence.least_delay_us = least_us.value_or(0);
    const Duration wait = planned_round_trip() + (one->overlaps ? kPingWait : kHealingPingWait);
    std::vector<NetworkCall> probes;
    for (const NetworkEnd& victim : one->layout.victims)
      probes.push_back(probe_call(victim, reached_before(victim, one->layout.peers), wait));
    then(one, probes, &AgentNetwork::on_probed_after);
  }

  void on_probed_after(const Lasting& one, const NetworkAnswers& answers) {
    for (std::size_t i = 0; i < answers.size(); ++i) {
      const NetworkEnd& victim = one->layout.victims[i];
      if (!answers[i]) continue;  // a lost node's pod may have been evicted; the counts are in
      one->note_probe("probe_after", victim, answers[i]->size(),
                      probe_targets(victim, one->layout.peers).size());
      const IpAddresses in_use = probe_targets(victim, map_.ends());
      for (const std::string& address : reached_before(victim, one->layout.peers)) {
        if (!one->overlaps && in_use.contains(address) && !answers[i]->contains(address))
          one->doubt(victim.name + " did not reach " + address + " again after the fault");
      }
    }
    faults_.erase(one->fault.id);
    one->healed(one->evidence);
  }

  SystemState& system_;
  PartVictims& parts_;
  NetworkMap map_;
  SiteDistances distances_;
  std::map<std::string, IpAddresses> reached_;  // by the name and pod uid of an end
  std::map<std::uint32_t, Lasting> faults_;
};

}  // namespace

Status check_hosts_are_apart(const Places& places, const Say& say) {
  const auto needs_network = [](const experiment::PartPlan& part) { return part.needs.network; };
  if (places.hosts().empty() || std::ranges::none_of(places.plan().parts, needs_network)) return {};
  const Result<std::string> own = own_network_identity();
  if (!own) return own.error();
  std::map<std::string, std::string> owners{{*own, "this machine"}};
  std::vector<std::string> local;
  for (const InterfaceAddress& one : interface_addresses()) local.push_back(one.address);
  for (const auto& [host, link] : places.hosts()) {
    const std::string name = "host " + host, &ssh = link->greeting().ssh_connection;
    const auto found = link->ask(kNetworkService, "identify", {}, agent::kLease);
    if (!found) return found.error().with_context(name);
    const auto [owner, is_new] = owners.emplace(found->value("identity", ""), name);
    if (!is_new)
      return Error{ErrorKind::Refused,
                   name + " and " + owner->second + " are one network namespace, so no rule " +
                       "can separate them: list a machine once, or use `target: {tap: NAME}`"};
    if (ssh.empty())
      return Error{ErrorKind::Refused, name + " does not set SSH_CONNECTION, so its agent's " +
                                           "connection cannot be spared: use OpenSSH there"};
    const std::string seen_as = canonical_ip(ssh.substr(0, ssh.find(' ')));
    if (!canonical_ips(local).contains(seen_as))
      say("warning: " + name + " sees this machine as " + seen_as + ", which is not one of its " +
          "addresses. Network faults do not affect clients that arrive from there");
  }
  return {};
}

// A run checks a pod's or a container's namespace only when its part serves: see prepare_ends().
Status check_network_rights(const Places& places, const Part& part) {
  const auto redirects = [&part](const experiment::TapPlan& tap) {
    return tap.beside == part.plan().name && tap.listen.empty();
  };
  if (!part.plan().needs.network && std::ranges::none_of(places.plan().taps, redirects)) return {};
  for (const Location& one : part.locations()) {
    if (one.agent == nullptr || (!one.pod_uid.empty() && !places.is_dry_run())) continue;
    const Result<json> tried =
        one.agent->ask(kNetworkService, "prepare", {{"pod_uid", one.pod_uid}}, agent::kLease);
    if (tried) continue;
    return Error{ErrorKind::Preflight,
                 "cannot add network rules on " + one.name + ": " + tried.error().message +
                     (one.pod_uid.empty() ? "; nftables needs `sudo: true` or CAP_NET_ADMIN" : "")};
  }
  return {};
}

std::unique_ptr<PartNetwork> PartNetwork::create(SystemState& system, PartVictims& parts) {
  return std::make_unique<AgentNetwork>(system, parts);
}

}  // namespace roulette::chaos::targets
