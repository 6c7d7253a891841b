// A fault that chaos/ does not know: `stutter` pauses a part several times, like a series of long
// garbage collections. See docs/internals/contributing.md.
//
// Invariant: a pause is recorded from when the kernel reported the part stopped until before it is
// resumed, so the records never show it longer than it was.
#include <algorithm>
#include <csignal>
#include <memory>
#include <string>

#include "chaos/fault/kinds/registration.h"

namespace roulette::chaos::fault::stutter {
namespace {

constexpr char kStutter[] = "stutter";
constexpr char kPauses[] = "pauses";
constexpr std::uint32_t kMostStutterMs = 40'000;  // a run waits 60 s for the end of a fault
constexpr std::uint32_t kLeastPauseMs = 10;
constexpr std::uint32_t kMostPauses = 20;

// Half of `for_ms` is pauses, and the part runs for as long between two of them.
Duration pause_length(const FaultParameters& given) {
  return milliseconds(given.at(kForMs) / (2 * given.at(kPauses)));
}

// The names of a pause's times in FaultFacts::seen. The first pause has the number 1.
std::string stopped_name(std::size_t pause) {
  return "stopped_" + std::to_string(pause) + "_us";
}
std::string resumed_name(std::size_t pause) {
  return "resumed_" + std::to_string(pause) + "_us";
}

// ---- the injection ----

void pause_again(Injection& run) {
  if (run.over) return;
  if (run.run_is_ending) return run.recovered("ready");
  if (run.victims.signal(run.victim, SIGSTOP) != 0) run.give_up("it could not be paused again");
}

void begin_pause(Injection& run) {
  const std::size_t pause = run.facts.seen.numbers.size() / 2 + 1;
  run.facts.seen.numbers[stopped_name(pause)] = run.now().us;
  run.undo_after(pause_length(run.facts.parameters), [&run, pause] {
    if (run.over) return;
    run.facts.seen.numbers[resumed_name(pause)] = run.now().us;
    run.report("restart_failed", run.victims.resume(run.victim));
  });
}

void end_pause(Injection& run) {
  const std::size_t pauses = run.facts.seen.numbers.size() / 2;
  if (pauses >= run.facts.parameters.at(kPauses)) return run.recovered("ready");
  run.undo_after(pause_length(run.facts.parameters), [&run] { pause_again(run); });
}

// ---- the proof ----

// Those that lasted long enough, one after the other, between the injection and its end.
std::uint32_t proven_pauses(const FaultFacts& facts) {
  const auto& times = facts.seen.numbers;
  const std::int64_t length_us = pause_length(facts.parameters).us;
  std::int64_t earliest_us = std::max<std::int64_t>(facts.sent_us, 0);
  for (std::uint32_t count = 0;; ++count) {
    const auto stopped = times.find(stopped_name(count + 1));
    const auto resumed = times.find(resumed_name(count + 1));
    if (stopped == times.end() || resumed == times.end() || stopped->second < earliest_us ||
        resumed->second < stopped->second || resumed->second - stopped->second < length_us ||
        resumed->second > facts.ready_us.value_or(0))
      return count;
    earliest_us = resumed->second;
  }
}

constexpr judge::Wording kStutterWording[] = {
    {"stutter-incomplete", "the records show {doubt} pauses",
     "Let the run finish, and read the part's log to see whether it has exited."}};

// ---- the kind ----

class Stutter final : public FaultKind {
 public:
  Stutter()
      : FaultKind(
            {.name = kStutter,
             .summary = "Pause the process `pauses` times within `for_ms`.",
             .proof = "The kernel reported it stopped each time, and it stayed so long enough.",
             .verb = "Repeatedly pause",
             .noun = "stutter",
             .in_timeline = "is paused several times",
             .effect = FaultEffect::Pauses,
             .targets = {FaultTarget::Part},
             .recoveries = {targets::RecoverHow::Continue},
             .parameters =
                 {{kForMs, 1, kMostStutterMs},
                  {.name = kPauses, .least = 2, .most = kMostPauses, .unit = ParameterUnit::Count}},
             .intermittent = true}) {}

  [[nodiscard]] std::optional<PlanDefect> parameters_defect(
      const FaultParameters& given) const override {
    if (pause_length(given) >= milliseconds(kLeastPauseMs)) return std::nullopt;
    return PlanDefect{"/for_ms", "each pause would be shorter than 10 ms: raise `for_ms`"};
  }

  void inject(Injection& run) const override { run.sent(run.victims.signal(run.victim, SIGSTOP)); }

  void paused(Injection& run, bool stopped) const override {
    stopped ? begin_pause(run) : end_pause(run);
  }

  // Something else has ended the part.
  bool ended(Injection& run, const targets::End& /*end*/) const override {
    run.over = true;
    return false;
  }

  // The judge calls this with records that anybody may have written.
  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& /*terms*/) const override {
    const FaultParameters& given = facts.parameters;
    if (!given.contains(kForMs) || !given.contains(kPauses) || given.at(kPauses) == 0 ||
        given.at(kPauses) > kMostPauses)
      return ProofDefect{"no-proof"};
    const std::uint32_t shown = proven_pauses(facts);
    if (shown >= given.at(kPauses)) return std::nullopt;
    return ProofDefect{"stutter-incomplete",
                       std::to_string(shown) + " of " + std::to_string(given.at(kPauses))};
  }
};

// ---- the exploration ----

std::optional<explore::CellDraft> stutter_cell(const explore::PlanContext& context,
                                               const explore::Situation& at) {
  explore::CellRule rule = at.aim;
  rule.parameters = {{kForMs, std::min(context.scope.pause_ms, kMostStutterMs)}, {kPauses, 3}};
  return explore::CellDraft{{rule}, explore::kOnceEach};
}

// ---- the registration ----

void register_stutter(experiment::Registry& registry) {
  add_fault(registry, std::make_shared<Stutter>(), kStutterWording);
  add_cells(registry, {kStutter, {explore::Site::AnyTime}, stutter_cell},
            {.use = experiment::ExploreUse::OnRequest});
}

const experiment::PlugIn kStutterPlugIn(register_stutter);

}  // namespace
}  // namespace roulette::chaos::fault::stutter
