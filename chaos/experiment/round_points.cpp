// See round_points.h.
#include "chaos/experiment/round_points.h"

#include "chaos/experiment/system_plan.h"

namespace roulette::chaos::experiment {
namespace {

struct RoundTap {
  std::string name;  // empty if the member has no such tap, or several
  bool is_called = false;
};

// A member gets a round as a request if it is called, and as an answer from a broker.
RoundTap tap_of_round(const std::string& round, const std::string& member,
                      const SystemPlan& system) {
  std::vector<std::string> inward, outward;
  for (const TapPlan& tap : system.taps) {
    const TapEnds ends = members_at(system, tap);
    if (ends.server == member && ends.client.empty()) inward.push_back(tap.name);
    if (ends.client == member && ends.server.empty()) outward.push_back(tap.name);
  }
  const bool is_subject =
      round.find('/') == std::string::npos && round.find('.') != std::string::npos;
  const bool is_called = !inward.empty() && (!is_subject || outward.empty());
  const std::vector<std::string>& taps = is_called ? inward : outward;
  return {taps.size() == 1 ? taps.front() : "", is_called};
}

// Empty if the target is not a member of the quorum.
std::vector<std::string> members_of_round(const json& target, const SystemPlan& system) {
  const QuorumPlan* quorum = system.workload->quorum_plan();
  if (quorum != nullptr && target == "member") return quorum->parts;
  const std::string part = target.is_object() ? target.value("part", "") : "";
  if (quorum != nullptr && is_quorum_member(system, part)) return {part};
  return {};
}

}  // namespace

std::optional<PlanDefect> round_defect(const json& object, const SystemPlan& system) {
  const auto round = object.at("trigger").at("round").get<std::string>();
  const auto members = members_of_round(object.value("target", json()), system);
  if (members.empty())
    return PlanDefect{"/trigger/round",
                      "it needs a member of the quorum: write `target: member` or {part: NAME}"};
  for (const std::string& member : members) {
    const RoundTap tap = tap_of_round(round, member, system);
    if (tap.name.empty())
      return PlanDefect{"/trigger/round", member +
                                              " has no tap of its own, or several: add one with "
                                              "`to: members` or `each_member`, or write a `point`"};
    if (tap.is_called != tap_of_round(round, members.front(), system).is_called)
      return PlanDefect{"/trigger/round", "the taps of " + members.front() + " and " + member +
                                              " face different ways: write `target: {part: NAME}`"};
  }
  return std::nullopt;
}

void read_round(const json& object, const SystemPlan& system, FaultRule& rule) {
  const json& trigger = object.at("trigger");
  const auto round = trigger.at("round").get<std::string>();
  const auto members = members_of_round(object.at("target"), system);
  RoundTap tap = tap_of_round(round, members.front(), system);
  if (object.at("target") == "member") {
    rule.target.part = kReceiver;
    rule.target.parts = members;
    tap.name = kAnyMember;
  } else {
    rule.other_instance = true;  // the tap is the member's own, so the sender does not matter
  }
  const bool is_answer = tap.is_called == trigger.value("answered", false);
  std::get<PointTrigger>(rule.trigger).point =
      tap.name + "." + round + (is_answer ? ".answer.before" : ".request.before");
}

std::vector<MemberPoint> member_points(const Experiment& experiment, std::size_t rule_index) {
  if (!experiment.system || rule_index >= experiment.faults.size()) return {};
  const FaultRule& rule = experiment.faults[rule_index];
  const auto* trigger = std::get_if<PointTrigger>(&rule.trigger);
  if (trigger == nullptr || rule.target.part != kReceiver) return {};
  const std::optional<TapPoint> point = parse_tap_point(trigger->point);
  if (!point || point->tap != kAnyMember) return {};
  std::vector<MemberPoint> out;
  for (const std::string& member : rule.target.parts) {
    const std::string tap = tap_of_round(point->method, member, *experiment.system).name;
    out.push_back({member, tap, tap + trigger->point.substr(point->tap.size())});
  }
  return out;
}

}  // namespace roulette::chaos::experiment
