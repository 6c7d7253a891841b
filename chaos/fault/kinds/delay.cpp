// A delayed message: the tap holds a request or an answer for a given time, then delivers it.
#include <algorithm>

#include "chaos/fault/kinds/built_in.h"
#include "chaos/fault/kinds/registration.h"

namespace roulette::chaos::fault {
namespace {

constexpr char kDelay[] = "delay";
constexpr std::uint32_t kMostDelayMs = 50'000;  // a run waits 60 s for the end of a fault
// Many servers close an idle connection after 30 s.
constexpr std::uint32_t kMostExploredDelayMs = 25'000;

class Delay final : public FaultKind {
 public:
  Delay()
      : FaultKind({.name = kDelay,
                   .summary = "Hold the request or answer for a time, then deliver it.",
                   .proof = "The tap recorded that it held the message, and the tool logged its "
                            "release no earlier than `delay_ms` later.",
                   .verb = "Delay a message at",
                   .noun = "delayed message",
                   .in_timeline = "holds a message",
                   .effect = FaultEffect::Message,
                   .targets = {FaultTarget::Tap},
                   .recoveries = {targets::RecoverHow::None},
                   .parameters = {{kDelayMs, 1, kMostDelayMs}}}) {}

  void inject(Injection& run) const override {
    run.sent(0);
    run.undo_after(milliseconds(run.facts.parameters.at(kDelayMs)), [this, &run] {
      run.points.release(run.victim, *run.hit);
      run.recovered(last_moment);
    });
  }

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& /*terms*/) const override {
    const auto asked = facts.parameters.find(kDelayMs);
    if (asked == facts.parameters.end() || !facts.ready_us ||
        *facts.ready_us - facts.sent_us < milliseconds(asked->second).us)
      return ProofDefect{"fault-too-short"};
    return std::nullopt;
  }

  [[nodiscard]] std::string timeline_words(const FaultFacts& facts) const override {
    if (!facts.parameters.contains(kDelayMs)) return in_timeline;
    return "delays a message by " + std::to_string(facts.parameters.at(kDelayMs)) + " ms";
  }
};

// Unlike after a pause, the sender keeps running and gives up on a call that is carried out all the
// same. A delay counts as an outage of a quorum.
std::optional<explore::CellDraft> delay_cell(const explore::PlanContext& context,
                                             const explore::Situation& at) {
  std::uint32_t delay_ms = std::min(context.scope.pause_ms, kMostExploredDelayMs);
  if (const auto& quorum = context.workload.quorum)
    delay_ms = std::min(delay_ms, quorum->outage_ms / 2);
  std::uint32_t danger = explore::kUnlikely + explore::slow_danger(at.place) / 10;
  if (at.place.is_effect)
    danger = at.place.step->kind == explore::StepKind::Request ? explore::kAtPromise
                                                               : explore::kSlowFault;
  return explore::CellDraft{{explore::with_parameter(at.aim, kDelayMs, delay_ms)}, danger};
}

}  // namespace

void register_delay(experiment::Registry& registry) {
  add_fault(registry, std::make_shared<Delay>());
  add_cells(registry, {kDelay, {explore::Site::SlowCall}, delay_cell});
}

}  // namespace roulette::chaos::fault
