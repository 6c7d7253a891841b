// `system:` read and looked through: see system_plan.h.
#include "chaos/experiment/system_plan.h"

#include <algorithm>
#include <set>
#include <utility>

#include "chaos/experiment/network_rules.h"
#include "chaos/experiment/read_key.h"
#include "chaos/workload/signing/signing_plan.h"

namespace roulette::chaos::experiment {
namespace {

using nlohmann::json;
using Found = std::optional<PlanDefect>;

// A probe on a host's loopback stands for that port at the address under which ssh reaches the
// host.
bool is_ready_on_host(const SystemPlan& plan, const PartPlan& part, const std::string& address) {
  const auto host = std::ranges::find(plan.hosts, part.host, &HostPlan::name);
  const std::optional<HostPort> called = split_address(address);
  return host != plan.hosts.end() && called &&
         called->host == host->ssh.substr(host->ssh.rfind('@') + 1) &&
         same_address(part.ready, "127.0.0.1:" + std::to_string(called->port));
}

// The member whose `ready` address this URL has, directly or through a tap. An address that several
// parts share is a proxy's.
const PartPlan* member_at(const SystemPlan& plan, const std::string& url) {
  const auto behind_tap = [&](const std::string& address) {
    const auto tap = std::ranges::find_if(
        plan.taps, [&](const TapPlan& one) { return same_address(one.listen, address); });
    return tap == plan.taps.end() ? address : tap->to;
  };
  const std::string address = behind_tap(address_of_url(url));
  const auto is_there = [&](const PartPlan& part) {
    return !part.ready.empty() &&
           (same_address(behind_tap(part.ready), address) || is_ready_on_host(plan, part, address));
  };
  if (std::ranges::count_if(plan.parts, is_there) != 1) return nullptr;
  const PartPlan& part = *std::ranges::find_if(plan.parts, is_there);
  return std::ranges::count(plan.signing->quorum.parts, part.name) > 0 ? &part : nullptr;
}

// By endpoint, the members that the steps of a request go to, as far as the file shows.
json endpoint_members(const SystemPlan& plan) {
  const ClientPlan& client = plan.signing->client;
  const std::vector<std::string> endpoints = endpoint_names(client);
  std::map<std::string, std::set<std::string>> out;
  for (std::size_t number = 0; number < client.steps(); ++number) {
    const RequestStep& step = client.step(number);
    if (step.urls.empty() || !step.unix_socket.empty()) continue;
    for (std::size_t i = 0; i < endpoints.size(); ++i) {
      if (const PartPlan* member = member_at(plan, step.url_at(i)))
        out[endpoints[i]].insert(member->name);
    }
  }
  return out;
}

// By tap, the member that all of its traffic comes from or goes to.
json tap_members(const SystemPlan& plan) {
  json out = json::object();
  for (const TapPlan& tap : plan.taps) {
    if (std::ranges::count(plan.signing->quorum.parts, tap.beside) > 0)
      out[tap.name] = tap.beside;
    else if (const PartPlan* member = member_at(plan, "http://" + tap.to))
      out[tap.name] = member->name;
  }
  return out;
}

ChainPlan read_chain(const json& object) {
  ChainPlan out;
  read_key(object, "rpc", out.rpc);
  read_key(object, "cookie", out.cookie);
  out.tls = read_tls(object);
  read_key(object, "mine_every_ms", out.mine_every_ms);
  read_key(object, "confirmations", out.confirmations);
  read_key(object, "hold_blocks_s", out.hold_blocks_s);
  return out;
}

LeaderPlan read_leader(const json& object) {
  LeaderPlan out;
  read_key(object, "command", out.command);
  read_key(object, "field", out.field);
  read_key(object, "names", out.names);
  if (object.contains("url")) out.request = read_request(object);
  out.request.method = "GET";
  return out;
}

Found leader_defect(const LeaderPlan& leader, const std::vector<PartPlan>& parts) {
  if (leader.command.empty() == leader.request.url.empty())
    return PlanDefect{"/leader", "write exactly one of `url` and `command`"};
  if (!leader.field.empty() && !leader.field.starts_with('/'))
    return PlanDefect{"/leader/field", "write a JSON pointer, such as /leader"};
  for (const auto& [said, part] : leader.names) {
    if (std::ranges::count(parts, part, &PartPlan::name) == 0)
      return PlanDefect{"/leader/names", "there is no part '" + part + "'"};
  }
  if (!leader.command.empty()) return std::nullopt;
  return request_defect(leader.request, "/leader");
}

json payment_terms(const SystemPlan& plan) {
  const workload::payments::PaymentPlan& payment = plan.payment;
  json out{{"accepted", payment.accepted},
           {"refused", payment.refused},
           {"confirmations", plan.chain.confirmations},
           {"fee_from_amount_sat", payment.fee_from_amount_sat},
           {"paid_within_us", nullptr},
           {"status", payment.status.has_value()}};
  if (plan.chain.hold_blocks_s != kDefaultHoldBlocksS)  // older records lack the key
    out["hold_blocks_s"] = plan.chain.hold_blocks_s;
  if (payment.paid_within_s)
    out["paid_within_us"] = std::int64_t{*payment.paid_within_s} * 1'000'000;
  return out;
}

}  // namespace

std::optional<PlanDefect> workload_keys_defect(const json& object) {
  if (object.contains("signing") == object.contains("payment"))
    return PlanDefect{"", "write either `payment` (a payout service) or `signing` (a signer)"};
  if (object.contains("signing") && object.contains("chain"))
    return PlanDefect{"/chain", "a signing experiment uses no Bitcoin node: remove `chain`"};
  if (object.contains("payment") && !object.contains("chain"))
    return PlanDefect{"", "`chain` is missing: payments are judged from a regtest node's blocks"};
  return std::nullopt;
}

SystemPlan read_system(const json& object) {
  SystemPlan out;
  for (const auto& [name, part] : object.at("parts").items())
    out.parts.push_back(read_part(name, part));
  const json taps = object.value("taps", json::object());
  for (const auto& [name, tap] : taps.items()) out.taps.push_back(read_tap(name, tap));
  const json hosts = object.value("hosts", json::object());
  for (const auto& [name, host] : hosts.items()) out.hosts.push_back(read_host(name, host));
  if (object.contains("kubernetes")) out.kubernetes = read_kubernetes(object.at("kubernetes"));
  out.sites = read_sites(object, nullptr);
  if (object.contains("leader")) out.leader = read_leader(object.at("leader"));
  if (object.contains("signing")) {
    out.signing = std::make_shared<workload::signing::SigningPlan>(
        workload::signing::read_signing(object.at("signing")));
    return out;
  }
  out.chain = read_chain(object.at("chain"));
  out.payment = workload::payments::read_payment(object.at("payment"));
  out.payment.node_cookie = out.chain.cookie;
  return out;
}

std::string terms_json(const SystemPlan& plan) {
  json out =
      plan.signing
          ? json{{"signing", json::parse(workload::signing::signing_terms_json(*plan.signing))}}
          : payment_terms(plan);
  out["returns_within_us"] = json::object();
  if (plan.signing) {
    if (json members = endpoint_members(plan); !members.empty())
      out["endpoint_members"] = std::move(members);
  }
  if (plan.signing && plan.cuts_taps) out["tap_members"] = tap_members(plan);
  if (plan.other_instance) out["other_instance"] = true;
  if (const auto& sequence = plan.sequence) {
    out["sequence"] = {{"optional", sequence->optional},
                       {"during_recovery", sequence->during_recovery}};
  }
  for (const PartPlan& part : plan.parts) {
    if (part.returns_within_ms)
      out["returns_within_us"][part.name] = std::int64_t{*part.returns_within_ms} * 1000;
    if (plan.signing && !part.command.empty()) out["started_by_run"].push_back(part.name);
    if (part.pods && part.pods->pod.empty()) out["replicated"].push_back(part.name);
    if (part.proves_readiness()) out["proven_ready"].push_back(part.name);
  }
  return out.dump();
}

std::optional<PlanDefect> defect_of(const SystemPlan& plan) {
  std::set<std::string> names;
  for (const PartPlan& part : plan.parts) {
    names.insert(part.name);
    if (Found defect = part_defect(part, "/parts/" + part.name)) return defect;
  }
  for (const TapPlan& tap : plan.taps) {
    if (!names.insert(tap.name).second)
      return PlanDefect{"/taps/" + tap.name, "a part has this name, too"};
    if (Found defect = tap_defect(tap)) return defect;
    if (Found defect = tap_place_defect(tap, plan.parts)) return defect;
  }
  if (Found defect = hosts_defect(plan)) return defect;
  if (Found defect = pods_defect(plan)) return defect;
  if (plan.leader) {
    if (Found defect = leader_defect(*plan.leader, plan.parts)) return defect;
  }
  if (plan.signing) return workload::signing::signing_defect(plan);
  const std::string node = address_defect(plan.chain.rpc, plan.chain.tls,
                                          "put user:password in the file that `cookie` names");
  if (!node.empty()) return PlanDefect{"/chain/rpc", node};
  return workload::payments::payment_defect(plan.payment);
}

}  // namespace roulette::chaos::experiment
