// A power loss: SIGKILL, and what the victim had written but not synced is gone (power/).
#include <algorithm>
#include <cerrno>

#include "chaos/experiment/part_plan.h"
#include "chaos/fault/kinds/built_in.h"
#include "chaos/fault/kinds/registration.h"
#include "chaos/targets/victim_capabilities.h"
#include "common/base/strings.h"

namespace roulette::chaos::fault {
namespace {

constexpr char kPowerLoss[] = "power-loss";

// A part that syncs on a timer could otherwise do so between a write and the point.
constexpr char kStallSyncsMs[] = "stall_syncs_ms";
constexpr std::uint32_t kMostSyncStallMs = 5000;
// The stall blocks a part that waits for its syncs, so it must be short enough to reach the point.
constexpr std::uint32_t kMostExploredSyncStallMs = 2000;
constexpr std::uint32_t kSyncStallMarginMs = 1000;  // beyond twice the usual time until the point
constexpr std::uint32_t kSyncStallsInOutage = 8;

class LosePower final : public FaultKind {
 public:
  LosePower()
      : FaultKind(
            {.name = kPowerLoss,
             .summary = "Kill the process and drop the writes that it had not synced.",
             .proof = "It died of signal 9, its writes were watched, and the drop is logged.",
             .verb = "Cut the power of",
             .noun = "kill",
             .in_timeline = "is killed",
             .rule_key = RuleKey::Signal,
             .effect = FaultEffect::Kills,
             .targets = {FaultTarget::Process, FaultTarget::Part},
             .recoveries = restarts(),
             .parameters =
                 {{.name = kStallSyncsMs,
                   .least = 1,
                   .most = kMostSyncStallMs,
                   .optional = true,
                   .on_cluster = false,
                   .needs_point = true,
                   .meaning =
                       "Let no sync of the part return for this long after the fault is armed."}},
             .watches_writes = true}) {}

  void armed(const FaultParameters& given, targets::Victims& victims,
             const targets::Victim& victim) const override {
    auto* supply = victims.as<targets::CutsPower>();
    if (const auto ms = given.find(kStallSyncsMs); ms != given.end() && supply != nullptr)
      supply->stall_syncs(victim, milliseconds(ms->second));
  }

  void inject(Injection& run) const override {
    auto* supply = run.victims.as<targets::CutsPower>();
    run.sent(supply == nullptr ? -EOPNOTSUPP : supply->cut_power(run.victim));
  }

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& terms) const override {
    if (auto alive = not_killed(facts, terms)) return alive;
    if (!facts.dropped) return ProofDefect{"power-loss-undescribed"};
    const power::PowerLoss& loss = *facts.dropped;
    if (!loss.doubt.empty()) return ProofDefect{"power-loss-in-doubt", loss.doubt};
    if (loss.writes_seen + loss.syncs_seen == 0) return ProofDefect{"power-loss-unwatched"};
    return std::nullopt;
  }
};

constexpr judge::Wording kPowerLossWording[] = {
    {"power-loss-undescribed", "its record does not say which data was dropped",
     "The fault's line in `faults.ndjson` is incomplete. Restore the original run folder, or run "
     "the experiment again."},
    {"power-loss-in-doubt", "{doubt}",
     "The tool could not tell which data was on disk. Remove the cause that is named, or test this "
     "part with `signal: SIGKILL`."},
    {"power-loss-unwatched", "no write or sync of its target was observed",
     "Check that the target writes its data during the load, in the folders that the power loss "
     "covers."}};

bool syncs_when_idle(const explore::Observation& observation, const std::string& part) {
  return std::ranges::any_of(observation.background, [&part](const explore::Step& step) {
    const std::optional<experiment::CallPoint> call = experiment::parse_call_point(step.point);
    return call && call->part == part && call->call == "fsync" && !step.some_operations;
  });
}

std::uint32_t sync_stall_ms(const explore::PlanContext& context, const explore::Step& step) {
  const std::uint32_t out = std::min(
      {2 * step.at_ms + kSyncStallMarginMs, kMostExploredSyncStallMs, context.scope.pause_ms});
  const std::optional<explore::Quorum>& quorum = context.workload.quorum;
  return quorum ? std::clamp(quorum->outage_ms / kSyncStallsInOutage, 1U, out) : out;
}

// The cell at a timer's sync meets an operation only by chance, so those at a promise come first.
std::optional<explore::CellDraft> power_loss_cell(const explore::PlanContext& context,
                                                  const explore::Situation& at) {
  using explore::Site;
  if (explore::lists(context.observation.not_intercepted, at.victim.name)) return std::nullopt;
  const bool sends =
      at.place.step != nullptr && explore::lists(at.place.step->senders, at.victim.name);
  std::uint32_t danger = explore::kOnceEach +
                         (at.site == Site::LastPromise ? explore::kPerSlowStep : 0) +
                         (sends ? 1 : 0);
  const bool at_sync = at.site == Site::Sync || at.site == Site::TimedSync;
  if (at_sync) danger = explore::kOnceEach - explore::kPerQuickStep;
  if (at.site == Site::LastPromise && syncs_when_idle(context.observation, at.victim.name))
    danger = explore::kAtEffect;
  explore::CellDraft out = explore::restart_cell(at, danger);
  if (!at_sync && at.place.step != nullptr) {
    out.extra_cost_ms = sync_stall_ms(context, *at.place.step);
    out.rules.front().parameters[kStallSyncsMs] = out.extra_cost_ms;
  }
  return explore::with_late_retry(context, out);
}

std::string power_loss_not_planned(const explore::PlanContext& context) {
  const std::vector<std::string>& parts = context.observation.not_intercepted;
  if (parts.empty()) return "";
  return "power loss of " + joined(parts, ", ") + ": system calls cannot be intercepted";
}

}  // namespace

void register_power_loss(experiment::Registry& registry) {
  using enum explore::Site;
  add_fault(registry, std::make_shared<LosePower>(), kPowerLossWording);
  add_cells(registry, {.name = kPowerLoss,
                       .sites = {Sync, TimedSync, EarlyPromise, LastPromise},
                       .cell = power_loss_cell,
                       .role = explore::KindRole::Disk,
                       .not_planned = power_loss_not_planned});
}

}  // namespace roulette::chaos::fault
