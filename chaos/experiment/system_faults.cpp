// See system_faults.h.
#include "chaos/experiment/system_faults.h"

#include <algorithm>

#include "chaos/experiment/read_key.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/round_points.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/fault/fault_kind.h"
#include "common/base/strings.h"

namespace roulette::chaos::experiment {
namespace {

using Found = std::optional<PlanDefect>;
using Names = std::vector<std::string>;

Found probe_keys_defect(const json& object, const SystemPlan& system) {
  const ProbeKind& probe = registry().at<ProbeKind>(object.at("probe").get<std::string>());
  if (system.workload->quorum_plan() != nullptr) return probe.keys_defect(object, system);
  return PlanDefect{"/probe", "a probe tests a signing quorum, and this file has none: add `" +
                                  system.workload->key + ".quorum`, or remove the probe"};
}

Found turn_keys_defect(const json& object, bool in_sequence) {
  if (!in_sequence && !object.contains("trigger")) return PlanDefect{"", "missing key 'trigger'"};
  if (!in_sequence && object.contains("during_recovery"))
    return PlanDefect{"/during_recovery", "it applies only in a file with `sequence`"};
  if (!object.contains("trigger")) return std::nullopt;
  const json& trigger = object.at("trigger");
  if (trigger.contains("point") || trigger.contains("round")) return std::nullopt;
  if (trigger.contains("occurrence"))
    return PlanDefect{"/trigger/occurrence", "it needs `point` or `round`: add one, or remove it"};
  if (in_sequence)
    return PlanDefect{"/trigger",
                      "in a `sequence`, a fault is injected in its turn: remove this trigger, or "
                      "name a `point`"};
  return std::nullopt;
}

// The victim's name if the workload controls this target; otherwise empty.
std::string workload_target(const json& target) {
  for (const std::string& word : fault::workload_targets()) {
    if (target == word) return fault::workload_victim(word);
  }
  for (const fault::FaultKind* kind : fault::fault_table()) {
    const std::string& key = kind->workload_target;
    if (kind->names_target && target.size() == 1 && target.contains(key))
      return fault::named_victim(key, target.at(key).get<std::string>());
  }
  return "";
}

// "`sender`, ... or `client`"
std::string target_words() {
  Names words{"sender", "receiver", "leader", "follower", "member"};
  for (const std::string& word : fault::workload_targets()) words.push_back(word);
  const std::string last = words.back();
  words.pop_back();
  return "`" + joined(words, "`, `") + "` or `" + last + "`";
}

Found fault_target_defect(const json& target, const SystemPlan& system) {
  const SystemWorkload& workload = *system.workload;
  if (target == "member" && workload.quorum_plan() == nullptr)
    return PlanDefect{"/target", "`target: member` needs a signing quorum: name a part instead"};
  if (const std::string victim = workload_target(target); !victim.empty() && target.is_string()) {
    if (victim == kClient || workload.own_targets().contains(victim)) return std::nullopt;
    return PlanDefect{"/target", "a " + workload.key + " experiment has no " +
                                     target.get<std::string>() + ": remove this fault"};
  }
  const bool known = target.is_object()
                         ? target.size() == 1
                         : target == "sender" || target == "receiver" || target == "leader" ||
                               target == "follower" || target == "member";
  if (known) return std::nullopt;
  return PlanDefect{"/target",
                    "write {part: NAME}, {parts: [NAME, ...]}, {tap: NAME}, " + target_words()};
}

bool names_round(const json& object) {
  return object.value("trigger", json::object()).contains("round");
}

}  // namespace

Found fault_keys_defect(const json& object, const SystemPlan& system, bool in_sequence) {
  if (Found defect = turn_keys_defect(object, in_sequence)) return defect;
  if (Found defect = names_round(object) ? round_defect(object, system) : Found{}) return defect;
  if (object.contains("probe")) return probe_keys_defect(object, system);
  for (const char* key : {"member", "each_member", "hold_ms"}) {
    if (object.contains(key))
      return PlanDefect{std::string("/") + key, std::string("only a `probe` has `") + key + "`"};
  }
  if (!object.contains("target")) return PlanDefect{"", "missing key 'target'"};
  if (object.contains("signal") == object.contains("do"))
    return PlanDefect{"",
                      "write exactly one of `signal` (a fault of a part, such as SIGKILL) and `do` "
                      "(a fault of a message, the chain or a client, such as lose-answer)"};
  const json& target = object.at("target");
  if (object.contains("among") && target != "sender" && target != "receiver" &&
      target != "leader" && target != "follower")
    return PlanDefect{
        "/among", "it applies only to the targets `sender`, `receiver`, `leader` and `follower`"};
  return fault_target_defect(target, system);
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
  if (names_round(object)) {
    read_round(object, system, rule);
  } else if (written == "member") {
    target.parts = system.workload->quorum_plan()->parts;
    target.mode = TargetMode::One;
  }
  read_key(object, "probe", rule.probe);
  if (!rule.probe.empty()) registry().at<ProbeKind>(rule.probe).read(object, system, rule);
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

bool goes_below_threshold(const FaultRule& rule) {
  return !rule.probe.empty() && registry().at<ProbeKind>(rule.probe).below_threshold;
}

bool takes_turns(const FaultRule& rule) {
  return rule.fault->one_by_one && rule.target.mode == TargetMode::All &&
         rule.target.part.empty() && rule.target.parts.size() > 1;
}

std::vector<Names> victim_sets(const FaultRule& rule, const SystemPlan& system) {
  if (takes_turns(rule)) {
    std::vector<Names> out;
    for (const std::string& part : rule.target.parts) out.push_back({part});
    return out;
  }
  const ProbeKind* probe = registry().find<ProbeKind>(rule.probe);
  if (probe == nullptr || probe->victim_sets == nullptr) return {rule.target.parts};
  return probe->victim_sets(rule, system);
}

MemberLimit member_limit(const Experiment& experiment) {
  if (!experiment.system || experiment.system->workload->quorum_plan() == nullptr) return {};
  const SystemPlan& system = *experiment.system;
  const QuorumPlan& quorum = *system.workload->quorum_plan();
  if (system.most_members_down > 0)
    return {quorum.parts, system.most_members_down, system.most_members_down};
  // A single member has none to spare, and is tested by killing it all the same.
  const auto spare = static_cast<std::uint32_t>(quorum.parts.size()) - quorum.threshold;
  const bool probes = std::ranges::any_of(experiment.faults, goes_below_threshold);
  return {quorum.parts, std::max(spare, 1U), std::max(spare + (probes ? 1 : 0), 1U)};
}

bool follows_operations(const Experiment& experiment) {
  const auto waits_for_own = [](const FaultRule& rule) {
    const auto* point = std::get_if<PointTrigger>(&rule.trigger);
    return point != nullptr && point->own;
  };
  return experiment.system && (experiment.system->observed || experiment.sequence ||
                               std::ranges::any_of(experiment.faults, waits_for_own));
}

}  // namespace roulette::chaos::experiment
