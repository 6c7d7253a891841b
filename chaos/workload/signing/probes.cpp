// See probes.h.
#include "chaos/workload/signing/probes.h"

#include <algorithm>

#include "chaos/experiment/input_completion.h"
#include "chaos/experiment/sequence_text.h"
#include "chaos/experiment/system_faults.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/workload/signing/signing_plan.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::workload::signing {
namespace {

using Found = std::optional<PlanDefect>;
using Names = std::vector<std::string>;

// A probe outlasts the allowed outage, so a quorum that signs nothing during it has failed.
constexpr std::uint32_t kProbeMarginMs = 1500;

const QuorumPlan& quorum_of(const experiment::SystemPlan& system) {
  return *system.workload->quorum_plan();
}

// The member behind every URL of the request, if there is one. A probe needs it to stay up.
std::optional<std::string> entry_member(const experiment::SystemPlan& system) {
  const experiment::ClientPlan& client = system.workload->client_plan();
  if (client.driver || client.request.urls.empty()) return std::nullopt;
  for (const experiment::PartPlan& part : system.parts) {
    const auto is_its = [&](const std::string& url) {
      return !part.ready.empty() &&
             experiment::same_address(experiment::address_of_url(url), part.ready);
    };
    if (std::ranges::count(quorum_of(system).parts, part.name) > 0 &&
        std::ranges::all_of(client.request.urls, is_its))
      return part.name;
  }
  return std::nullopt;
}

// The members that are taken down so that `kept` remain: the entry member, then those from position
// `first` on.
Names all_but(const experiment::SystemPlan& system, std::size_t kept, std::size_t first) {
  Names order = quorum_of(system).parts;
  std::ranges::rotate(order, order.begin() + static_cast<std::ptrdiff_t>(first % order.size()));
  const std::optional<std::string> entry = entry_member(system);
  std::ranges::stable_partition(order, [&](const std::string& one) { return one == entry; });
  return {order.begin() + static_cast<std::ptrdiff_t>(std::min(kept, order.size())), order.end()};
}

// All members, for a probe that takes turns.
Names probe_victims(const json& object, const experiment::SystemPlan& system) {
  const QuorumPlan& quorum = quorum_of(system);
  if (object.at("probe") == kThresholdProbe && !object.value("each_member", false))
    return all_but(system, quorum.threshold - 1, 0);
  if (!object.contains("member")) return quorum.parts;
  const auto member = std::ranges::find(quorum.parts, object.at("member").get<std::string>());
  return all_but(system, quorum.threshold, static_cast<std::size_t>(member - quorum.parts.begin()));
}

std::uint32_t usual_hold_ms(const json& object, const QuorumPlan& quorum) {
  return object.value("each_member", false) ? survivor_hold_ms(quorum)
                                            : quorum.outage_ms + kProbeMarginMs;
}

// The rule's own, or else those that the members allow and no other threshold probe has.
Names probe_signals(const json& rule, const json& all_rules, const experiment::SystemPlan& system) {
  if (rule.contains("signal")) return {rule.at("signal").text()};
  const auto holds_for_members = [&system](bool experiment::PartTarget::*ability) {
    return std::ranges::all_of(system.parts, [&](const experiment::PartPlan& part) {
      return part.target.*ability || !experiment::is_quorum_member(system, part.name);
    });
  };
  Names out;
  if (holds_for_members(&experiment::PartTarget::can_stay_down)) out.emplace_back("SIGKILL");
  const bool has_silent_probe =
      std::any_of(all_rules.begin(), all_rules.end(), [](const json& one) {
        return one.value("probe", "") == kThresholdProbe && one.value("signal", "") == "SIGSTOP";
      });
  if (out.empty() || (holds_for_members(&experiment::PartTarget::pausable) && !has_silent_probe))
    out.emplace_back("SIGSTOP");
  return out;
}

void read_probe(const json& object, const experiment::SystemPlan& system,
                experiment::FaultRule& rule) {
  if (rule.target.parts.empty()) rule.target.parts = probe_victims(object, system);
  // A supervisor may restart a killed member unseen. It leaves a paused one alone.
  const bool supervised = std::ranges::any_of(system.parts, [&](const experiment::PartPlan& part) {
    return !part.is_started_by_run() && std::ranges::count(rule.target.parts, part.name) > 0;
  });
  if (supervised && !object.contains("signal")) rule.fault = fault::Fault("SIGSTOP");
  rule.recover = {rule.fault->recoveries.front(),
                  object.value("hold_ms", usual_hold_ms(object, quorum_of(system)))};
  rule.gives_delay = true;
}

Found probe_keys_defect(const json& object, const experiment::SystemPlan& system) {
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
  if (object.contains("each_member") &&
      (object.at("probe") != kThresholdProbe || object.contains("target")))
    return PlanDefect{"/each_member",
                      "only `probe: threshold-enforced` without `target` has `each_member`"};
  if (!object.contains("member")) return std::nullopt;
  if (object.at("probe") != kRejoinProbe || object.contains("target"))
    return PlanDefect{"/member", "only `probe: member-rejoins` without `target` has a `member`"};
  const std::string member = object.at("member");
  if (std::ranges::count(quorum_of(system).parts, member) > 0) return std::nullopt;
  return PlanDefect{"/member", "'" + member + "' is not listed under `quorum.parts`"};
}

Found probe_defect(const experiment::FaultRule& rule, const experiment::SystemPlan& system) {
  const QuorumPlan& quorum = quorum_of(system);
  const bool rejoin = rule.probe == kRejoinProbe;
  const std::size_t needed = quorum.parts.size() - quorum.threshold + (rejoin ? 0 : 1);
  if (needed == 0)
    return PlanDefect{"/probe",
                      "every signature needs all members, so each one shows that they have "
                      "rejoined: remove this probe"};
  if (!rejoin && quorum.threshold == 1)
    return PlanDefect{"/probe",
                      "with a threshold of 1, no member would be left to ask: remove this probe"};
  for (const auto& victims : experiment::victim_sets(rule, system)) {
    const bool are_members = std::ranges::all_of(
        victims, [&](const std::string& one) { return std::ranges::count(quorum.parts, one) > 0; });
    if (!are_members || victims.size() != needed)
      return PlanDefect{"/target", "this probe must take down exactly " +
                                       counted(needed, "member") + " of `quorum.parts`"};
  }
  if (rule.fault->effect != fault::FaultEffect::Kills &&
      rule.fault->effect != fault::FaultEffect::Pauses)
    return PlanDefect{"/signal", "a probe kills or pauses members: write SIGKILL or SIGSTOP"};
  if (!rejoin || rule.recover.after_ms > quorum.outage_ms) return std::nullopt;
  return PlanDefect{"/hold_ms",
                    "it must be longer than `objectives.outage_ms`, which is the time that the "
                    "remaining members have to sign"};
}

// The victims of each turn, until every member has once been among the `kept` ones.
std::vector<Names> turns_keeping(const experiment::SystemPlan& system, std::size_t kept) {
  const Names& members = quorum_of(system).parts;
  std::vector<Names> out;
  for (std::size_t first = 0; first < members.size(); ++first) {
    const auto spares_it = [&](const Names& victims) {
      return std::ranges::count(victims, members[first]) == 0;
    };
    if (std::ranges::none_of(out, spares_it)) out.push_back(all_but(system, kept, first));
  }
  return out;
}

std::vector<Names> rejoin_turns(const experiment::FaultRule& rule,
                                const experiment::SystemPlan& system) {
  const QuorumPlan& quorum = quorum_of(system);
  if (rule.target.parts != quorum.parts) return {rule.target.parts};
  return turns_keeping(system, quorum.threshold);
}

std::vector<Names> threshold_turns(const experiment::FaultRule& rule,
                                   const experiment::SystemPlan& system) {
  if (rule.target.parts != quorum_of(system).parts) return {rule.target.parts};
  return survivor_turns(system);
}

}  // namespace

// A group that fails over within `outage_ms` waits at most that long for the n-t peers that it can
// spare, and so at most twice as long for one more.
std::uint32_t survivor_hold_ms(const QuorumPlan& quorum) {
  return 2 * quorum.outage_ms + kProbeMarginMs;
}

// If all requests go to one member, no other can be asked.
std::vector<Names> survivor_turns(const experiment::SystemPlan& system) {
  std::vector<Names> out = turns_keeping(system, quorum_of(system).threshold - 1);
  if (entry_member(system)) out.resize(1);
  return out;
}

void complete_threshold_probes(const experiment::Experiment& written, json& extension) {
  if (!extension.contains("faults")) return;
  const experiment::SystemPlan& system = *written.system;
  const json given = std::exchange(extension.at("faults"), json::array());
  const std::size_t first_closing = given.size() - experiment::closing_rules(written);
  std::uint64_t added_ms = 0;
  for (std::size_t i = 0; i < given.size(); ++i) {
    json rule = given.at(i);
    if (rule.value("probe", "") != kThresholdProbe || rule.contains("target")) {
      extension.at("faults").push_back(rule);
      continue;
    }
    rule.emplace("each_member", true);
    const std::uint64_t turns = rule.at("each_member") == true ? survivor_turns(system).size() : 1;
    const std::uint64_t hold_ms = rule.value("hold_ms", usual_hold_ms(rule, quorum_of(system)));
    std::uint64_t length_ms = 0;
    for (const std::string& signal : probe_signals(rule, given, system)) {
      json turn = rule;
      turn["signal"] = signal;
      // The file's `hold_ms` may suit only dead peers, whose connections fail at once.
      if (length_ms > 0 && rule.contains("hold_ms"))
        turn["hold_ms"] = std::max<std::uint64_t>(hold_ms, survivor_hold_ms(quorum_of(system)));
      if (turn.contains("trigger"))
        turn["trigger"]["at_ms"] = rule.at("trigger").at("at_ms").get<std::uint64_t>() + length_ms;
      extension.at("faults").push_back(turn);
      if (length_ms > 0 && i >= first_closing) experiment::count_closing_rule(extension);
      length_ms += turns * turn.value("hold_ms", hold_ms);
    }
    if (extension.at("faults").back() == given.at(i)) continue;
    const experiment::FaultRule& before = written.faults.at(i);
    const std::uint64_t planned_ms =
        experiment::victim_sets(before, system).size() * before.recover.after_ms;
    // A sequence ends with its last fault, so it can have room for the slowest failover.
    const std::uint64_t room_ms = written.sequence ? 2 * length_ms : length_ms;
    added_ms += room_ms - std::min(room_ms, planned_ms);
  }
  if (added_ms > 0)
    extension.at("workload")["duration_s"] = written.workload.duration_s + (added_ms + 999) / 1000;
}

experiment::ProbeKind threshold_probe_kind() {
  return {.below_threshold = true,
          .keys_defect = probe_keys_defect,
          .read = read_probe,
          .defect = probe_defect,
          .victim_sets = threshold_turns};
}

experiment::ProbeKind rejoin_probe_kind() {
  return {.keys_defect = probe_keys_defect,
          .read = read_probe,
          .defect = probe_defect,
          .victim_sets = rejoin_turns};
}

}  // namespace roulette::chaos::workload::signing
