// One operation overtakes another: the tap holds a message of the first until a later operation
// has been carried out. A service that works strictly in order meets the time limit instead.
#include <algorithm>
#include <string>

#include "chaos/experiment/system_plan.h"
#include "chaos/fault/client_control.h"
#include "chaos/fault/kinds/built_in.h"
#include "chaos/fault/kinds/irreversible_steps.h"
#include "chaos/fault/kinds/registration.h"
#include "chaos/fault/operation_control.h"

namespace roulette::chaos::fault {
namespace {

constexpr char kOvertake[] = "overtake";
constexpr char kEndedByOvertaking[] = "overtaken";
constexpr std::uint32_t kMostOvertakeMs = 25'000;  // many servers close idle connections after 30 s
constexpr std::uint32_t kOvertakeMarginMs = 500;   // beyond twice the usual time of an operation

void release_held(Injection& run, const char* ended_by) {
  if (run.over) return;
  run.facts.seen.texts[kSeenEndedBy] = ended_by;
  run.points.release(run.victim, *run.hit);
  run.recovered("ready");
}

void await_overtaking(Injection& run, bool requested) {
  if (run.over) return;
  OperationControl& operations = *run.targets.operations;
  Seen& seen = run.facts.seen;
  if (seen.lists.contains(kSeenKeys) && operations.has_succeeded_since({run.facts.sent_us})) {
    seen.numbers[kSeenProgressUs] = run.now().us;
    return release_held(run, kEndedByOvertaking);
  }
  if (!requested)
    requested =
        operations.request([&seen](const std::string& key) { seen.lists[kSeenKeys] = {key}; });
  run.after(kProgressLook, [&run, requested] { await_overtaking(run, requested); });
}

class Overtake final : public RequestingFault {
 public:
  Overtake()
      : RequestingFault(
            {.name = kOvertake,
             .summary = "Hold the request or answer until a later operation has been carried out, "
                        "or for `for_ms` at most.",
             .proof = "The tap recorded that it held the message, and the history has an "
                      "operation that began meanwhile.",
             .verb = "Let an operation overtake a message at",
             .noun = "overtaken message",
             .in_timeline = "holds a message while a later operation is sent",
             .effect = FaultEffect::Message,
             .targets = {FaultTarget::Tap},
             .recoveries = {targets::RecoverHow::None},
             .parameters = {{kForMs, 1, kMostOvertakeMs}}}) {}

  void inject(Injection& run) const override {
    run.sent(0);
    run.undo_after(limit_of(run.facts), [&run] { release_held(run, kEndedByLimit); });
    if (run.targets.operations != nullptr) await_overtaking(run, false);
  }

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& /*terms*/) const override {
    if (facts.seen.list(kSeenKeys).empty()) return ProofDefect{"no-later-operation"};
    if (!facts.ready_us ||
        (!was_overtaken(facts) && *facts.ready_us - facts.sent_us < limit_of(facts).us))
      return ProofDefect{"fault-too-short"};
    return std::nullopt;
  }

  // A later operation that did not overtake must have had the time to.
  [[nodiscard]] std::optional<ProofDefect> history_defect(
      const FaultFacts& facts, const RequestsByKey& requests) const override {
    const std::int64_t latest_us =
        was_overtaken(facts) ? facts.ready_us.value_or(0) : facts.sent_us + limit_of(facts).us / 2;
    const auto began_meanwhile = [&](const SentRequest& one) {
      return one.intent == "new" && facts.sent_us <= one.invoked_us && one.invoked_us <= latest_us;
    };
    for (const auto& [key, sent] : requests) {
      if (std::ranges::any_of(sent, began_meanwhile)) return std::nullopt;
    }
    return ProofDefect{"no-later-operation"};
  }

 private:
  [[nodiscard]] static Duration limit_of(const FaultFacts& facts) {
    const auto given = facts.parameters.find(kForMs);
    return milliseconds(given == facts.parameters.end() ? kMostOvertakeMs : given->second);
  }

  [[nodiscard]] static bool was_overtaken(const FaultFacts& facts) {
    const auto by = facts.seen.texts.find(kSeenEndedBy);
    const auto at_us = facts.seen.numbers.find(kSeenProgressUs);
    return by != facts.seen.texts.end() && by->second == kEndedByOvertaking &&
           at_us != facts.seen.numbers.end() && facts.sent_us <= at_us->second &&
           at_us->second <= facts.ready_us.value_or(0);
  }
};

constexpr judge::Wording kOvertakeWording[] = {
    {"no-later-operation",
     "no later operation was sent in time while the message was held: inject it before the load "
     "ends, or raise for_ms",
     "Inject the fault earlier in the load, or raise `for_ms` or `rate_per_s`."}};

// Before a call, the later operation can take what the first has chosen, such as a coin. After the
// irreversible one, it finds that the first has not recorded that yet.
std::optional<explore::CellDraft> overtake_cell(const explore::PlanContext& context,
                                                const explore::Situation& at) {
  const explore::FaultPlace& place = at.place;
  const bool before_hand_over =
      place.is_hand_over && at.site == explore::Site::Change && !place.polled;
  const std::vector<const explore::Step*> effects = irreversible_steps(context.observation);
  if (effects.empty() || (!place.is_effect && !before_hand_over)) return std::nullopt;
  std::uint32_t for_ms = std::min(
      {2 * effects.back()->at_ms + kOvertakeMarginMs, context.scope.pause_ms, kMostOvertakeMs});
  // A held message counts as an outage of a quorum.
  if (const auto& quorum = context.workload.quorum)
    for_ms = std::clamp(quorum->outage_ms / 2, 1U, for_ms);
  return explore::CellDraft{{explore::with_parameter(at.aim, kForMs, for_ms)},
                            place.is_effect ? explore::kOnceEach : explore::kOtherVictim};
}

}  // namespace

void register_overtake(experiment::Registry& registry) {
  add_fault(registry, std::make_shared<Overtake>(), kOvertakeWording);
  add_cells(
      registry, {kOvertake, {explore::Site::Change, explore::Site::Answer}, overtake_cell},
      {.has_target = [](const experiment::SystemPlan& system) { return !system.taps.empty(); }});
}

}  // namespace roulette::chaos::fault
