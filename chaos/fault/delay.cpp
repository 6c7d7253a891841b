// A delayed message: the tap holds a request or an answer for a given time, then delivers it.
#include "chaos/fault/fault_kind.h"
#include "chaos/fault/injection.h"

namespace roulette::chaos::fault {
namespace {

constexpr const char* kDelay = "delay_ms";
constexpr std::uint32_t kMostDelayMs = 50'000;  // a run waits 60 s for the end of a fault

class Delay final : public FaultKind {
 public:
  Delay()
      : FaultKind({.name = "delay",
                   .summary = "Hold the request or answer for a time, then deliver it.",
                   .proof = "The tap recorded that it held the message, and the tool logged its "
                            "release no earlier than `delay_ms` later.",
                   .verb = "Delay a message at",
                   .noun = "delayed message",
                   .effect = FaultEffect::Message,
                   .targets = {FaultTarget::Tap},
                   .recoveries = {targets::RecoverHow::None},
                   .parameters = {{kDelay, 1, kMostDelayMs}}}) {}

  void inject(Injection& run) const override {
    run.sent(0);
    run.undo_after(milliseconds(run.facts.parameters.at(kDelay)), [this, &run] {
      run.points.release(run.victim, *run.hit);
      run.recovered(last_moment);
    });
  }

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& /*terms*/) const override {
    const auto asked = facts.parameters.find(kDelay);
    if (asked == facts.parameters.end() || !facts.ready_us ||
        *facts.ready_us - facts.sent_us < milliseconds(asked->second).us)
      return ProofDefect{"fault-too-short"};
    return std::nullopt;
  }
};

}  // namespace

void register_delay(FaultTable& table) {
  table.push_back(std::make_unique<Delay>());
}

}  // namespace roulette::chaos::fault
