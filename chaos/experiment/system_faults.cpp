// See system_faults.h.
#include "chaos/experiment/system_faults.h"

#include <algorithm>

#include "chaos/experiment/read_key.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/workload/signing/signing_plan.h"

namespace roulette::chaos::experiment {
namespace {

using nlohmann::json;
using Found = std::optional<PlanDefect>;
using Names = std::vector<std::string>;

// A probe outlasts the allowed outage, so a quorum that signs nothing during it has failed.
constexpr std::uint32_t kProbeMarginMs = 1500;

// The member behind every URL of the request, if there is one. A probe needs it to stay up.
std::optional<std::string> entry_member(const SystemPlan& system) {
  const ClientPlan& client = system.signing->client;
  if (client.driver || client.request.urls.empty()) return std::nullopt;
  for (const PartPlan& part : system.parts) {
    const auto is_its = [&](const std::string& url) {
      return !part.ready.empty() && same_address(address_of_url(url), part.ready);
    };
    if (std::ranges::count(system.signing->quorum.parts, part.name) > 0 &&
        std::ranges::all_of(client.request.urls, is_its))
      return part.name;
  }
  return std::nullopt;
}

// The members that are taken down so that `kept` remain: the entry member, then those from position
// `first` on.
Names all_but(const SystemPlan& system, std::size_t kept, std::size_t first) {
  Names order = system.signing->quorum.parts;
  std::ranges::rotate(order, order.begin() + static_cast<std::ptrdiff_t>(first % order.size()));
  const std::optional<std::string> entry = entry_member(system);
  std::ranges::stable_partition(order, [&](const std::string& one) { return one == entry; });
  return {order.begin() + static_cast<std::ptrdiff_t>(std::min(kept, order.size())), order.end()};
}

Names probe_victims(const json& object, const SystemPlan& system) {
  const workload::signing::QuorumPlan& quorum = system.signing->quorum;
  if (object.at("probe") == kThresholdProbe) return all_but(system, quorum.threshold - 1, 0);
  if (!object.contains("member")) return quorum.parts;
  const auto member = std::ranges::find(quorum.parts, object.at("member").get<std::string>());
  return all_but(system, quorum.threshold, static_cast<std::size_t>(member - quorum.parts.begin()));
}

void read_probe(const json& object, const SystemPlan& system, FaultRule& rule) {
  read_key(object, "probe", rule.probe);
  if (rule.target.parts.empty()) rule.target.parts = probe_victims(object, system);
  // A supervisor may restart a killed member unseen. It leaves a paused one alone.
  const bool supervised = std::ranges::any_of(system.parts, [&](const PartPlan& part) {
    return part.command.empty() && std::ranges::count(rule.target.parts, part.name) > 0;
  });
  if (supervised && !object.contains("signal")) rule.fault = fault::Fault("SIGSTOP");
  rule.recover = {rule.fault->recoveries.front(),
                  object.value("hold_ms", system.signing->objectives.outage_ms + kProbeMarginMs)};
  rule.gives_delay = true;
}

Found probe_keys_defect(const json& object, const SystemPlan& system) {
  if (!system.signing)
    return PlanDefect{"/probe", "a probe tests a signing quorum, and this file has no `signing`"};
  for (const char* key : {"do", "recover", "other_instance", "among", "during_recovery"}) {
    if (object.contains(key))
      return PlanDefect{std::string("/") + key,
                        std::string("a probe has no `") + key +
                            "`: remove it; `hold_ms` says how long the members stay down"};
  }
  if (object.contains("trigger") && !object.at("trigger").contains("at_ms"))
    return PlanDefect{"/trigger", "a probe starts at a time: write `trigger: {at_ms: N}`"};
  if (const auto target = object.find("target");
      target != object.end() && (!target->contains("parts") || target->size() > 1))
    return PlanDefect{
        "/target", "remove `target`, or list the members to take down: `target: {parts: [...]}`"};
  if (!object.contains("member")) return std::nullopt;
  if (object.at("probe") != kRejoinProbe || object.contains("target"))
    return PlanDefect{"/member", "only `probe: member-rejoins` without `target` has a `member`"};
  const std::string member = object.at("member");
  if (std::ranges::count(system.signing->quorum.parts, member) > 0) return std::nullopt;
  return PlanDefect{"/member", "'" + member + "' is not listed under `quorum.parts`"};
}

Found turn_keys_defect(const json& object, bool in_sequence) {
  if (!in_sequence && !object.contains("trigger")) return PlanDefect{"", "missing key 'trigger'"};
  if (!in_sequence && object.contains("during_recovery"))
    return PlanDefect{"/during_recovery", "it applies only in a file with `sequence`"};
  if (in_sequence && object.contains("trigger") && !object.at("trigger").contains("point"))
    return PlanDefect{"/trigger",
                      "in a `sequence`, a fault is injected in its turn: remove this trigger, or "
                      "name a `point`"};
  return std::nullopt;
}

// kChain or kClient; empty for any other target.
std::string workload_target(const json& target) {
  if (target == "chain") return kChain;
  return target == "client" ? kClient : "";
}

Found target_keys_defect(const json& target, const SystemPlan& system) {
  if (target == "member" && !system.signing)
    return PlanDefect{"/target", "`target: member` needs a signing quorum: name a part instead"};
  if (target == "chain" && system.signing)
    return PlanDefect{"/target", "a signing experiment has no chain: remove this fault"};
  if (!workload_target(target).empty()) return std::nullopt;
  const bool known = target.is_object() ? target.size() == 1
                                        : target == "sender" || target == "receiver" ||
                                              target == "leader" || target == "member";
  if (known) return std::nullopt;
  return PlanDefect{"/target",
                    "write {part: NAME}, {parts: [NAME, ...]}, {tap: NAME}, `sender`, "
                    "`receiver`, `leader`, `member`, `chain` or `client`"};
}

}  // namespace

Found fault_keys_defect(const json& object, const SystemPlan& system, bool in_sequence) {
  if (Found defect = turn_keys_defect(object, in_sequence)) return defect;
  if (object.contains("probe")) return probe_keys_defect(object, system);
  for (const char* key : {"member", "hold_ms"}) {
    if (object.contains(key))
      return PlanDefect{std::string("/") + key, std::string("only a `probe` has `") + key + "`"};
  }
  if (!object.contains("target")) return PlanDefect{"", "missing key 'target'"};
  if (object.contains("signal") == object.contains("do"))
    return PlanDefect{"",
                      "write exactly one of `signal` (a fault of a part, such as SIGKILL) and `do` "
                      "(a fault of a message, the chain or a client, such as lose-answer)"};
  const json& target = object.at("target");
  if (object.contains("among") && target != "sender" && target != "receiver" && target != "leader")
    return PlanDefect{"/among", "it applies only to the targets `sender`, `receiver` and `leader`"};
  return target_keys_defect(target, system);
}

void read_system_target(const json& object, const SystemPlan& system, FaultRule& rule) {
  const json written = object.value("target", json::object());
  Target& target = rule.target;
  target.mode = TargetMode::All;
  read_key(written, "part", target.part);
  read_key(written, "parts", target.parts);
  read_key(written, "tap", target.tap);
  read_key(object, "among", target.parts);
  target.workload = workload_target(written);
  // `{part: sender}` means `sender`, unless a part has that name.
  const bool names_part = std::ranges::count(system.parts, target.part, &PartPlan::name) > 0;
  const std::string word = written.is_string() ? written.get<std::string>()
                           : names_part        ? ""
                                               : target.part;
  if (is_found_late("(" + word + ")")) target.part = "(" + word + ")";
  if (written == "member") {
    target.parts = system.signing->quorum.parts;
    target.mode = TargetMode::One;
  }
  if (object.contains("probe")) read_probe(object, system, rule);
}

Names parts_hit_by(const FaultRule& rule, const SystemPlan& system) {
  if (!is_found_late(rule.target.part))
    return rule.target.part.empty() ? rule.target.parts : Names{rule.target.part};
  if (!rule.target.parts.empty()) return rule.target.parts;
  Names out;
  for (const PartPlan& part : system.parts) out.push_back(part.name);
  if (rule.target.part == kLeader && system.leader && !system.leader->names.empty()) {
    std::erase_if(out, [&](const std::string& part) {
      return std::ranges::none_of(system.leader->names,
                                  [&](const auto& named) { return named.second == part; });
    });
  }
  return out;
}

std::vector<Names> victim_sets(const FaultRule& rule, const SystemPlan& system) {
  if (rule.probe != kRejoinProbe || rule.target.parts != system.signing->quorum.parts)
    return {rule.target.parts};
  const workload::signing::QuorumPlan& quorum = system.signing->quorum;
  std::vector<Names> out;
  for (std::size_t first = 0; first < quorum.parts.size(); ++first) {
    const auto spares_it = [&](const Names& victims) {
      return std::ranges::count(victims, quorum.parts[first]) == 0;
    };
    if (std::ranges::none_of(out, spares_it))
      out.push_back(all_but(system, quorum.threshold, first));
  }
  return out;
}

MemberLimit member_limit(const Experiment& experiment) {
  if (!experiment.system || !experiment.system->signing) return {};
  const SystemPlan& system = *experiment.system;
  const workload::signing::QuorumPlan& quorum = system.signing->quorum;
  if (system.most_members_down > 0)
    return {quorum.parts, system.most_members_down, system.most_members_down};
  // A single signer has none to spare, and is tested by killing it all the same.
  const auto spare = static_cast<std::uint32_t>(quorum.parts.size()) - quorum.threshold;
  const bool probes = std::ranges::count(experiment.faults, kThresholdProbe, &FaultRule::probe) > 0;
  return {quorum.parts, std::max(spare, 1U), std::max(spare + (probes ? 1 : 0), 1U)};
}

}  // namespace roulette::chaos::experiment
