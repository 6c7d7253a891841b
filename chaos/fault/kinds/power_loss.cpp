// A power loss: SIGKILL, and what the victim had written but not synced is gone (power/).
#include "chaos/fault/kinds/built_in.h"
#include "chaos/fault/kinds/registration.h"
#include "common/base/strings.h"

namespace roulette::chaos::fault {
namespace {

constexpr char kPowerLoss[] = "power-loss";

class LosePower final : public FaultKind {
 public:
  LosePower()
      : FaultKind({.name = kPowerLoss,
                   .summary = "Kill the process and drop the writes that it had not synced.",
                   .proof = "It died of signal 9, its writes were watched, and the drop is logged.",
                   .verb = "Cut the power of",
                   .noun = "kill",
                   .in_timeline = "is killed",
                   .rule_key = RuleKey::Signal,
                   .effect = FaultEffect::Kills,
                   .targets = {FaultTarget::Process, FaultTarget::Part},
                   .recoveries = restarts(),
                   .watches_writes = true}) {}

  void inject(Injection& run) const override { run.sent(run.victims.cut_power(run.victim)); }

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
    {"power-loss-undescribed", "its record does not say which data was dropped"},
    {"power-loss-in-doubt", "{doubt}"},
    {"power-loss-unwatched", "no write or sync of its target was observed"}};

std::optional<explore::CellDraft> power_loss_cell(const explore::PlanContext& context,
                                                  const explore::Situation& at) {
  using explore::Site;
  if (explore::lists(context.observation.not_intercepted, at.victim.name)) return std::nullopt;
  const bool sends =
      at.place.step != nullptr && explore::lists(at.place.step->senders, at.victim.name);
  std::uint32_t danger = explore::kOnceEach +
                         (at.site == Site::LastPromise ? explore::kPerSlowStep : 0) +
                         (sends ? 1 : 0);
  if (at.site == Site::Sync) danger = explore::kOnceEach - explore::kPerQuickStep;
  if (at.site == Site::TimedSync) danger = explore::kAtEffect;
  return explore::with_late_retry(context, explore::restart_cell(at, danger));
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
