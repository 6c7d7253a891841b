// `system:` read and looked through: see system_plan.h.
#include "chaos/experiment/system_plan.h"

#include <algorithm>
#include <set>
#include <utility>

#include "chaos/base/http/carried_route.h"
#include "chaos/experiment/network_rules.h"
#include "chaos/experiment/read_key.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/section_kind.h"
#include "common/base/strings.h"

namespace roulette::chaos::experiment {
namespace {

using Found = std::optional<PlanDefect>;

LeaderPlan read_leader(const json& object) {
  LeaderPlan out;
  read_key(object, "command", out.command);
  read_key(object, "field", out.field);
  read_key(object, "names", out.names);
  for (const char* way : {"command", "url", "urls", "probes"}) out.ways += object.count(way);
  std::vector<std::string> urls;
  read_key(object, "urls", urls);
  if (object.contains("url")) urls.push_back(object.at("url").text());
  for (const std::string& url : urls) {
    RequestTemplate& request = out.requests.emplace_back(read_request(object));
    request.method = "GET";
    request.url = url;
  }
  const json probes = object.value("probes", json::object());
  for (const auto& [part, probe] : probes.items()) {
    out.probes[part] = read_probe(probe);
    out.names[part] = part;
  }
  // These would have no effect on probes.
  for (const char* key : {"field", "names", "headers", "tls"})
    out.ways += probes.empty() ? 0 : object.count(key);
  return out;
}

Found leader_defect(const LeaderPlan& leader, const std::vector<PartPlan>& parts) {
  if (leader.ways != 1)
    return PlanDefect{"/leader",
                      "write exactly one of `url`, `urls` and `command`, or only `probes`"};
  if (!leader.field.empty() && !leader.field.starts_with('/'))
    return PlanDefect{"/leader/field", "write a JSON pointer, such as /leader"};
  for (const auto& [said, part] : leader.names) {
    if (std::ranges::count(parts, part, &PartPlan::name) == 0)
      return PlanDefect{leader.probes.empty() ? "/leader/names" : "/leader/probes/" + part,
                        "there is no part '" + part + "'"};
  }
  for (const auto& [part, probe] : leader.probes) {
    if (Found defect = http_probe_defect(probe, "/leader/probes/" + part)) return defect;
  }
  for (const RequestTemplate& request : leader.requests) {
    if (Found defect = request_defect(request, "/leader")) return defect;
  }
  return std::nullopt;
}

// A probe on the loopback of a remote part stands for that port at the part's own address.
std::string address_for_callers(const PartPlan& part) {
  const std::optional<HostPort> ready = split_address(part.ready);
  const std::string& host =
      part.target.service_name.empty() ? part.target.host_address : part.target.service_name;
  if (!ready || !is_loopback_host(ready->host) || host.empty()) return part.ready;
  return host + ":" + std::to_string(ready->port);
}

std::string why_not_for_each_member(const json& tap, const SystemPlan& plan) {
  const QuorumPlan* quorum = plan.workload->quorum_plan();
  const bool to_members = tap.at("to") == "members";
  if (quorum == nullptr) return "a tap for each member needs a quorum: write one tap for each part";
  if (tap.contains("listen")) return "several taps cannot listen on one address: remove `listen`";
  if (tap.value("each_member", false) &&
      (to_members || tap.contains("from") || tap.contains("beside")))
    return "with `each_member`, write the server's address as `to`, and no `from` or `beside`";
  for (const PartPlan& part : plan.parts) {
    if (to_members && part.ready.empty() && is_quorum_member(plan, part.name))
      return "`to: members` needs each member's address: add `ready` to the part " + part.name;
  }
  return "";
}

// The taps of one entry of `taps`.
void add_taps(const std::string& name, const json& tap, SystemPlan& plan) {
  const bool to_members = tap.at("to") == "members";
  if (!to_members && !tap.value("each_member", false))
    return plan.taps.push_back(read_tap(name, tap));
  if (std::string why = why_not_for_each_member(tap, plan); !why.empty()) {
    plan.taps.emplace_back(read_tap(name, tap)).unexpanded = std::move(why);
    return;
  }
  for (const PartPlan& part : plan.parts) {
    if (!is_quorum_member(plan, part.name) || tap.value("beside", "") == part.name) continue;
    json own = tap;
    if (to_members)
      own["to"] = address_for_callers(part);
    else if (part.is_remote())
      own["beside"] = part.name;
    else
      own["from"] = json::array({part.name});
    plan.taps.push_back(read_tap(name + "-" + part.name, own));
  }
}

bool shares_port(const TapPlan& tap, const std::vector<TapPlan>& all) {
  const auto port = [](const TapPlan& one) {
    return split_address(one.to).value_or(HostPort{}).port;
  };
  return !tap.beside.empty() && tap.listen.empty() &&
         std::ranges::any_of(all, [&](const TapPlan& other) {
           return other.beside == tap.beside && other.listen.empty() && other.to != tap.to &&
                  port(other) == port(tap);
         });
}

PlacePlans read_places(const json& system) {
  PlacePlans out;
  for (const auto& [key, kind] : registry().all<PlaceKind>()) {
    std::shared_ptr<PlacePlan> place = system.contains(key) ? kind->read(system.at(key)) : nullptr;
    if (!place) continue;
    place->key = key;
    out.push_back(std::move(place));
  }
  return out;
}

}  // namespace

const PartPlan* part_at(const SystemPlan& plan, const std::string& url) {
  const auto behind_tap = [&](const std::string& address) {
    const auto tap = std::ranges::find_if(
        plan.taps, [&](const TapPlan& one) { return same_address(one.listen, address); });
    return tap == plan.taps.end() ? address : tap->to;
  };
  const std::string address = behind_tap(address_of_url(url));
  const std::optional<HostPort> called = split_address(address);
  const auto is_there = [&](const PartPlan& part) {
    if (part.ready.empty()) return false;
    // A probe on a host's loopback stands for that port at the address under which ssh reaches it.
    return same_address(behind_tap(part.ready), address) ||
           (called && called->host == part.target.host_address &&
            same_address(part.ready, "127.0.0.1:" + std::to_string(called->port)));
  };
  if (std::ranges::count_if(plan.parts, is_there) != 1) return nullptr;
  return &*std::ranges::find_if(plan.parts, is_there);
}

bool has_containers(const SystemPlan& plan) {
  const auto is_container = [](const PartPlan& part) { return part.target.is_container; };
  return !plan.via.empty() || std::ranges::any_of(plan.parts, is_container);
}

bool is_quorum_member(const SystemPlan& system, const std::string& part) {
  const QuorumPlan* quorum = system.workload->quorum_plan();
  return quorum != nullptr && std::ranges::count(quorum->parts, part) > 0;
}

TapEnds members_at(const SystemPlan& plan, const TapPlan& tap) {
  TapEnds out{tap.from.size() == 1 ? tap.from.front() : tap.beside, ""};
  const std::string host = lower_case(split_address(tap.to).value_or(HostPort{}).host);
  const auto has_host = [&host](const PartPlan& part) {
    const std::string ready = lower_case(split_address(part.ready).value_or(HostPort{}).host);
    return part.target.own_network && !is_loopback_host(host) &&
           (host == ready || host == lower_case(part.target.service_name) ||
            host.substr(0, host.find('.')) == part.name);
  };
  if (const PartPlan* server = part_at(plan, "http://" + tap.to))
    out.server = server->name;
  else if (std::ranges::count_if(plan.parts, has_host) == 1)
    out.server = std::ranges::find_if(plan.parts, has_host)->name;
  if (!is_quorum_member(plan, out.client)) out.client.clear();
  if (!is_quorum_member(plan, out.server)) out.server.clear();
  return out;
}

std::vector<std::string> LeaderPlan::urls() const {
  std::vector<std::string> out;
  out.reserve(requests.size() + probes.size());
  for (const RequestTemplate& request : requests) out.push_back(request.url);
  for (const auto& [part, probe] : probes) out.push_back(probe.url);
  return out;
}

std::vector<UsedAddress> requested_addresses(const SystemPlan& plan) {
  std::vector<UsedAddress> out;
  const auto add = [&out](const std::string& url, const char* use) {
    out.push_back({address_of_url(url), use});
  };
  const auto add_step = [&add](const RequestStep& step) {
    if (!step.unix_socket.empty()) return;
    for (const std::string& url : step.urls) add(url, "a request");
    for (const std::string& url : step.redirects) add(url, "a redirect");
  };
  const ClientPlan& client = plan.workload->client_plan();
  for (std::size_t i = 0; i < client.steps(); ++i) add_step(client.step(i));
  if (client.status) add_step(client.status->request);
  add(plan.workload->witness_url(), "the node");
  add(plan.workload->terms_url(), "a request at the start");
  for (const std::string& url : plan.leader.value_or(LeaderPlan{}).urls()) add(url, "`leader`");
  return out;
}

std::vector<std::string> called_hosts(const SystemPlan& plan) {
  std::set<std::string> hosts;
  const auto add = [&hosts](const std::string& address) {
    if (const auto split = split_address(address)) hosts.insert(lower_case(split->host));
  };
  for (const UsedAddress& one : requested_addresses(plan)) add(one.address);
  for (const PartPlan& part : plan.parts) {
    if (!part.target.runs_probes) add(part.ready);
  }
  return {hosts.begin(), hosts.end()};
}

SystemPlan read_system(const json& object) {
  SystemPlan out;
  out.places = read_places(object);
  for (const auto& [name, part] : object.at("parts").items())
    out.parts.push_back(read_part(name, part, out.places));
  read_key(object, "via", out.via);
  out.sites = read_sites(object);
  if (object.contains("leader")) out.leader = read_leader(object.at("leader"));
  for (const auto& [name, kind] : registry().all<SectionKind>()) {
    if (auto section = kind->read(object)) out.sections.push_back(std::move(section));
  }
  out.workload = read_workload_plan(object);
  const json taps = object.value("taps", json::object());
  for (const auto& [name, tap] : taps.items()) add_taps(name, tap, out);
  for (TapPlan& tap : out.taps) tap.shares_port = shares_port(tap, out.taps);
  out.workload->add_own_parts(out);
  return out;
}

std::string terms_json(const SystemPlan& plan) {
  json out = json::parse(plan.workload->own_terms(plan));
  if (plan.workload->kind.named_in_terms) out["workload"] = plan.workload->key;
  out["returns_within_us"] = json::object();
  if (plan.other_instance) out["other_instance"] = true;
  if (const auto& sequence = plan.sequence) {
    out["sequence"] = {{"optional", sequence->optional},
                       {"during_recovery", sequence->during_recovery}};
    if (sequence->survey) out["sequence"]["survey"] = true;  // older records lack the key
  }
  for (const PartPlan& part : plan.parts) {
    if (part.returns_within_ms)
      out["returns_within_us"][part.name] = std::int64_t{*part.returns_within_ms} * 1000;
    if (part.target.replicated) out["replicated"].push_back(part.name);
    if (part.proves_readiness()) out["proven_ready"].push_back(part.name);
    const PartKind* kind = registry().find<PartKind>(part.target.kind);
    if (kind != nullptr && kind->named_in_terms) out["part_kinds"][part.name] = part.target.kind;
  }
  for (const auto& section : plan.sections) section->add_terms(plan, out);
  return out.dump();
}

std::optional<PlanDefect> defect_of(const SystemPlan& plan) {
  std::set<std::string> names;
  for (const PartPlan& part : plan.parts) {
    names.insert(part.name);
    if (Found defect = part_defect(part, "/parts/" + part.name)) return defect;
  }
  if (Found defect = start_defect(plan.parts)) return defect;
  for (const TapPlan& tap : plan.taps) {
    if (!names.insert(tap.name).second)
      return PlanDefect{"/taps/" + tap.name, "a part has this name, too: rename the tap"};
    if (Found defect = tap_defect(tap)) return defect;
    if (Found defect = tap_place_defect(tap, plan.parts)) return defect;
    const auto takes_same = [&tap](const TapPlan& other) {
      return other.redirects && other.name < tap.name && same_address(other.to, tap.to) &&
             (other.from.empty() || tap.from.empty() ||
              std::ranges::find_first_of(other.from, tap.from) != other.from.end());
    };
    if (tap.redirects && std::ranges::any_of(plan.taps, takes_same))
      return PlanDefect{"/taps/" + tap.name, "another tap already gets these connections"};
  }
  for (const std::string& name : plan.via) {
    const auto part = std::ranges::find(plan.parts, name, &PartPlan::name);
    if (part == plan.parts.end() || !part->target.own_network)
      return PlanDefect{"/via", "'" + name +
                                    "' is not a part with a network of its own: name a part that "
                                    "runs in pods or containers"};
  }
  for (const auto& [key, place] : registry().all<PlaceKind>()) {
    if (Found defect = place->defect(plan)) return defect;
  }
  if (plan.leader) {
    if (Found defect = leader_defect(*plan.leader, plan.parts)) return defect;
  }
  return plan.workload->plan_defect(plan);
}

}  // namespace roulette::chaos::experiment
