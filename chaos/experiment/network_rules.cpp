// See network_rules.h and site_plan.h.
#include "chaos/experiment/network_rules.h"

#include <algorithm>
#include <set>

#include "chaos/experiment/part_network_rules.h"
#include "chaos/experiment/read_key.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/fault/fault_kind.h"
#include "common/base/strings.h"

namespace roulette::chaos::experiment {
namespace {

using Found = std::optional<PlanDefect>;
using Names = std::vector<std::string>;

constexpr char kClientsWord[] = "clients";

const SitePlan& sites_of(const Experiment& e) {
  return subject_of(e).site_plan();
}

Names at_site(const Experiment& e, const std::string& site) {
  const auto found = sites_of(e).members.find(site);
  return found == sites_of(e).members.end() ? Names{} : found->second;
}

Names on_host(const Experiment& e, const std::string& host) {
  Names out;
  for (const PartPlan& part : e.system ? e.system->parts : std::vector<PartPlan>{}) {
    if (part.host == host) out.push_back(part.name);
  }
  return out;
}

// What a word of `from` stands for; empty if it is unknown.
Names named_by(const Experiment& e, const std::string& word) {
  if (std::ranges::count(member_names(e), word) > 0) return {word};
  if (word == kClientsWord) return {kClient};
  if (Names site = at_site(e, word); !site.empty()) return site;
  Names out = on_host(e, word);
  for (const targets::Victim& member : subject_of(e).members()) {
    if (word == member.group) out.push_back(member.name);
  }
  return out;
}

Found sites_defect(const json& object, const Experiment& e) {
  const Names known = member_names(e);
  const SitePlan& sites = sites_of(e);
  std::set<std::string> placed;
  for (const auto& [site, members] : sites.members) {
    if (std::ranges::count(known, site) > 0 || site == kClientsWord)
      return PlanDefect{"/sites", "the name '" + site + "' is in use: rename this site"};
    for (const std::string& member : members) {
      if (std::ranges::count(known, member) == 0)
        return PlanDefect{"/sites/" + site,
                          "there is no '" + member + "'; there are: " + joined(known, ", ")};
      if (!placed.insert(member).second)
        return PlanDefect{"/sites/" + site, member + " is listed twice: give it one site"};
    }
  }
  if (object.contains("round_trip_ms") && sites.members.size() < 2)
    return PlanDefect{"/round_trip_ms", "a round trip needs two sites: list them under `sites`"};
  for (const auto& [pair, ms] : sites.round_trips_ms) {
    if (!sites.members.contains(pair.first) || !sites.members.contains(pair.second) ||
        pair.first == pair.second)
      return PlanDefect{"/round_trip_ms", "`between` must name two different sites of `sites`"};
  }
  return subject_of(e).sites_defect();
}

Found group_defect(const json& target, const Experiment& e) {
  const bool is_site = target.contains("site");
  if (!is_site && !target.contains("host")) return std::nullopt;
  if (target.size() > 1) return PlanDefect{"/target", "a site or a host takes no other key"};
  const std::string name = target.at(is_site ? "site" : "host");
  if (!(is_site ? at_site(e, name) : on_host(e, name)).empty()) return std::nullopt;
  return PlanDefect{"/target", is_site ? "there is no site '" + name + "': add it under `sites`"
                                       : "no part has `host: " + name + "`"};
}

Found network_rule_defect(const json& object, const Experiment& e, const FaultRule& rule) {
  const json target = object.value("target", json::object());
  if (Found defect = subject_of(e).rule_keys_defect(object)) return defect;
  if (Found defect = group_defect(target, e)) return defect;
  const std::string& name = rule.fault->name;
  const bool has_peers = rule.fault->network && rule.target.tap.empty() &&
                         rule.fault->network != fault::NetworkAction::LoseNode;
  if (object.contains("from") && !has_peers)
    return PlanDefect{"/from", name + " has no `from` with this target: leave it out"};
  if (!rule.fault->network) return std::nullopt;
  if (object.contains("recover"))
    return PlanDefect{"/recover", name + " ends after `for_ms`: leave `recover` out"};
  for (const std::string& word : object.value("from", Names{})) {
    if (named_by(e, word).empty())
      return PlanDefect{"/from", "there is no '" + word + "': write `clients`, a site, a " +
                                     subject_of(e).group_noun() + ", or one of " +
                                     joined(member_names(e), ", ")};
  }
  return e.system ? part_network_defect(*e.system, rule) : std::nullopt;
}

}  // namespace

std::string SitePlan::site_of(const std::string& member) const {
  for (const auto& [site, names] : members) {
    if (std::ranges::count(names, member) > 0) return site;
  }
  return "";
}

std::uint32_t SitePlan::round_trip_ms(const std::string& a, const std::string& b) const {
  const std::string one = site_of(a), other = site_of(b);
  const auto found = round_trips_ms.find(std::minmax(one, other));
  return found == round_trips_ms.end() ? 0 : found->second;
}

std::uint32_t SitePlan::longest_round_trip_ms() const {
  std::uint32_t longest = 0;
  for (const auto& [pair, ms] : round_trips_ms) longest = std::max(longest, ms);
  return longest;
}

SitePlan read_sites(const json& object) {
  SitePlan out;
  read_key(object, "sites", out.members);
  const json distances = object.value("round_trip_ms", json::array());
  for (const json& one : distances.is_array() ? distances : json::array()) {
    const auto pair = one.at("between").get<Names>();
    out.round_trips_ms[std::minmax(pair.at(0), pair.at(1))] = one.at("ms");
  }
  for (const auto& one : out.members) {
    for (const auto& other : out.members) {
      if (distances.is_number() && one.first < other.first)
        out.round_trips_ms[{one.first, other.first}] = distances;
    }
  }
  return out;
}

void read_network_keys(const json& object, const Experiment& experiment, FaultRule& rule) {
  const json target = object.value("target", json::object());
  if (target.contains("host")) rule.target.parts = on_host(experiment, target.at("host"));
  if (target.contains("site") && experiment.system)
    rule.target.parts = at_site(experiment, target.at("site"));
  if (!rule.fault->network) return;
  std::set<std::string> peers;
  for (const std::string& word : object.value("from", Names{})) {
    for (const std::string& name : named_by(experiment, word)) peers.insert(name);
  }
  rule.fault.peers.assign(peers.begin(), peers.end());
  read_key(object, fault::kForMs, rule.recover.after_ms);
}

Found network_defect(const json& extension, const Experiment& experiment) {
  const std::string key = subject_of(experiment).key();
  if (const Found defect = sites_defect(extension.at(key), experiment))
    return PlanDefect{"/" + key + defect->pointer, defect->what};
  for (std::size_t i = 0; i < experiment.faults.size(); ++i) {
    const json& object = extension.at("faults").at(i);
    if (const Found defect = network_rule_defect(object, experiment, experiment.faults[i]))
      return PlanDefect{"/faults/" + std::to_string(i) + defect->pointer, defect->what};
  }
  return std::nullopt;
}

Names member_names(const Experiment& experiment) {
  Names out;
  for (const targets::Victim& member : subject_of(experiment).members()) out.push_back(member.name);
  return out;
}

bool shapes_network(const Experiment& experiment) {
  return sites_of(experiment).longest_round_trip_ms() > 0 ||
         std::ranges::any_of(experiment.faults,
                             [](const FaultRule& rule) { return rule.fault->network.has_value(); });
}

}  // namespace roulette::chaos::experiment
