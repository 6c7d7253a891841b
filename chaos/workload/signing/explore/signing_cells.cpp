// See signing_cells.h.
#include "chaos/workload/signing/explore/signing_cells.h"

#include <algorithm>
#include <utility>

#include "chaos/experiment/system_faults.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/explore/cell_drafts.h"
#include "chaos/workload/signing/judge/signing_records.h"
#include "chaos/workload/signing/probes.h"
#include "chaos/workload/signing/signing_plan.h"
#include "common/json/json.h"

namespace roulette::chaos::workload::signing {
namespace {

using experiment::ExploreScope;
using explore::CellDraft;
using explore::CellRule;
using explore::PlanContext;
using explore::Situation;
using explore::Topology;

constexpr char kDeadPeers[] = "SIGKILL", kSilentPeers[] = "SIGSTOP";
constexpr double kUsualWatchS = 4;  // see RecoveryWatch

// Probes take down other members than the one that they are about, so all must be in scope.
bool can_probe(const experiment::QuorumPlan& quorum, const Topology& topology) {
  return std::ranges::all_of(quorum.parts,
                             [&](const std::string& part) { return topology.takes_signals(part); });
}

bool can_probe_rejoin(const experiment::QuorumPlan& quorum, const ExploreScope& scope,
                      const Topology& topology) {
  return quorum.parts.size() > quorum.threshold && scope.allows(kRejoinProbe) &&
         explore::allows_crash(scope) && can_probe(quorum, topology);
}

bool can_probe_threshold(const experiment::QuorumPlan& quorum, const Topology& topology) {
  return quorum.threshold > 1 && can_probe(quorum, topology);
}

// A member is killed in the middle of a round, where the others hold the most state about it.
std::optional<CellDraft> rejoin_cell(const PlanContext& context, const Situation& at) {
  const auto crash = explore::crash_rule(context, at.aim, at.length_ms);
  const auto probe = context.workload.quorum->probe(context, at.victim.name);
  if (!crash || !probe) return std::nullopt;
  return CellDraft{{*crash, *probe}, explore::kOnceEach + 1, at.length_ms};
}

// No turn lasts longer than an approval covers.
std::uint32_t threshold_hold_ms(const SigningPlan& plan, const ExploreScope& scope) {
  return std::min(survivor_hold_ms(plan.quorum),
                  std::max(scope.pause_ms, plan.objectives.outage_ms + kOutageMarginMs));
}

// With dead peers and with silent ones, as far as the scope and the members allow.
CellDraft threshold_cell(const experiment::SystemPlan& system, const ExploreScope& scope) {
  const std::uint32_t hold_ms = threshold_hold_ms(signing_plan(system), scope);
  const bool is_supervised =
      std::ranges::any_of(system.parts, [&](const experiment::PartPlan& part) {
        return !part.target.can_stay_down && experiment::is_quorum_member(system, part.name);
      });
  std::vector<std::string> signals;
  if (!is_supervised && scope.allows(kDeadPeers)) signals.emplace_back(kDeadPeers);
  if (scope.allows(kSilentPeers)) signals.emplace_back(kSilentPeers);
  if (signals.empty()) signals.emplace_back(is_supervised ? kSilentPeers : kDeadPeers);
  const auto turns = static_cast<std::uint32_t>(survivor_turns(system).size());
  CellDraft out{{}, explore::kOnceEach};
  for (const std::string& signal : signals) {
    out.rules.push_back({.form = explore::RuleForm::Probe,
                         .kind = kThresholdProbe,
                         .parameters = {{"hold_ms", hold_ms}},
                         .signal = signal,
                         .each_member = true});
    out.extra_cost_ms += turns * (hold_ms + explore::kRestartEstimateMs);
  }
  return out;
}

std::vector<explore::ExploredKind> probe_kinds(const experiment::SystemPlan& system) {
  const auto threshold = [system](const PlanContext& context,
                                  const Situation& /*at*/) -> std::optional<CellDraft> {
    if (!can_probe_threshold(signing_plan(system).quorum, context.topology)) return std::nullopt;
    return threshold_cell(system, context.scope);
  };
  return {{kRejoinProbe, {explore::Site::Member}, rejoin_cell},
          {kThresholdProbe, {explore::Site::Workload}, threshold}};
}

// Only its run shows which members were reached: a URL may be a standby's, or a gateway's.
std::optional<std::string> untested_after_probe(const explore::Cell& held,
                                                const judge::Verdict& verdict) {
  if (std::ranges::count(held.rules, std::string(kThresholdProbe), &CellRule::kind) == 0)
    return std::nullopt;
  return threshold_untested(verdict.claims);
}

// A probe that the scope leaves out is listed with the other such kinds (explore/omissions.cpp).
std::vector<std::string> probes_not_planned(const experiment::QuorumPlan& quorum,
                                            const PlanContext& context) {
  const auto is_in_scope = [&](const std::string& part) { return context.scope.hits(part); };
  if (!std::ranges::all_of(quorum.parts, is_in_scope))
    return {"probes: `explore.parts` does not list every member"};
  if (!can_probe(quorum, context.topology))
    return {"probes: members in pods need `kubernetes.agent`"};
  return {};
}

// The member that the judge takes each tap for.
std::map<std::string, std::string> members_of_taps(experiment::SystemPlan system) {
  system.cuts_taps = true;
  return json::parse(experiment::terms_json(system))
      .at("tap_members")
      .get<std::map<std::string, std::string>>();
}

explore::Quorum explored_quorum(const experiment::SystemPlan& system) {
  const experiment::QuorumPlan& quorum = signing_plan(system).quorum;
  const auto probe = [quorum](const PlanContext& context,
                              const std::string& member) -> std::optional<CellRule> {
    if (!can_probe_rejoin(quorum, context.scope, context.topology)) return std::nullopt;
    return CellRule{.form = explore::RuleForm::Probe, .kind = kRejoinProbe, .member = member};
  };
  return {quorum.parts, quorum.parts.size() > quorum.threshold,
          signing_plan(system).objectives.outage_ms, members_of_taps(system), probe};
}

}  // namespace

explore::WorkloadCells signing_cells(const experiment::Experiment& explored) {
  const SigningPlan& plan = signing_plan(*explored.system);
  explore::WorkloadCells out;
  out.kinds = probe_kinds(*explored.system);
  if (plan.quorum.threshold > 1) out.untested = threshold_untested({});
  out.untested_after = untested_after_probe;
  out.recognises_repeats = true;
  out.watch_s = kUsualWatchS;
  out.quorum = explored_quorum(*explored.system);
  out.effect_words = "broadcast a payment or to make a signature";
  out.not_planned = [quorum = plan.quorum](const PlanContext& context) {
    return probes_not_planned(quorum, context);
  };
  out.unfinished_doubts = {"ended-during-outage", "nothing-signed", "nothing-signed-after-fault",
                           "refusal-without-control", "return-not-watched"};
  if (plan.objectives.p99_ms)
    out.not_judged = {"`objectives.p99_ms`: the runs consist almost only of faults"};
  out.harmless_doubts = {"floor-signed",
                         "load-fell-behind",
                         "member-did-not-refuse",
                         "member-still-waiting",
                         "no-conflict-across-kill",
                         "no-conflict-refused",
                         "no-returned-member-needed",
                         "nothing-fresh-reached-signer",
                         "p99-unmeasured",
                         "probe-shorter-than-signing",
                         "slow-while-observed",
                         "success-unmeasured",
                         "threshold-endpoint-unknown",
                         "too-few-signatures"};
  out.summary_doubts = {"probe-without-evidence"};
  return out;
}

}  // namespace roulette::chaos::workload::signing
