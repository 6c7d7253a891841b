// An error answer: the tap itself answers the message that it holds, with an error that the server
// can give there (chaos/tap/error_answers.h).
#include <algorithm>
#include <utility>

#include "chaos/experiment/system_plan.h"
#include "chaos/experiment/workload_kind.h"
#include "chaos/fault/kinds/built_in.h"
#include "chaos/fault/kinds/held_message.h"
#include "chaos/fault/kinds/irreversible_steps.h"
#include "chaos/fault/kinds/registration.h"
#include "chaos/record/system_files.h"

namespace roulette::chaos::fault {
namespace {

using record::lists_error;
using record::TapError;

constexpr char kErrorAnswer[] = "error-answer";
constexpr char kRejectBroadcast[] = "reject-broadcast";
constexpr std::uint32_t kAfterLoss = 2;  // in rank, behind the crash and the loss at the same step

class ErrorFault final : public HeldMessageFault {
 public:
  explicit ErrorFault(FaultTraits own) : HeldMessageFault(std::move(own)) {
    proof = "The tap recorded that it held the message, and with which error it answered.";
    in_timeline = "answers with an error";
    effect = FaultEffect::Message;
    targets = {FaultTarget::Tap};
    recoveries = {targets::RecoverHow::None};
    last_moment = "";
    tap_fate = record::TapMessage::kReplaced;
  }

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& /*terms*/) const override {
    if (!facts.seen.texts.contains(targets::kSeenError)) return ProofDefect{"error-not-sent"};
    return not_gone(facts);
  }

  [[nodiscard]] std::string timeline_words(const FaultFacts& facts) const override {
    const auto error = facts.seen.texts.find(targets::kSeenError);
    return error == facts.seen.texts.end() ? in_timeline
                                           : "answers with the error " + error->second;
  }

 private:
  [[nodiscard]] Status apply_to_message(Injection& run) const override {
    return run.points.answer_with_error(run.victim, *run.hit);
  }
};

constexpr judge::Wording kErrorWording[] = {
    {"error-not-sent", "its tap did not answer the message with an error",
     "Trigger the fault at a request that passes through the tap, and check that its sender waits "
     "for the answer."}};

std::optional<explore::CellDraft> draft_if(bool wanted, const explore::Situation& at) {
  // The run's own client is not under test.
  if (!wanted || at.place.step->client || at.place.background) return std::nullopt;
  constexpr std::uint32_t kLongAfterLoss = 35;  // a lost message there does most of its harm
  const std::uint32_t less = at.place.is_effect ? kAfterLoss : kLongAfterLoss;
  return explore::CellDraft{{at.aim}, explore::quick_danger(at.place) - less};
}

// The records of a provoked call do not say whether its tap can answer it. It can if it could
// answer the usual irreversible request.
std::optional<explore::CellDraft> provoked_error_cell(const explore::PlanContext& context,
                                                      const explore::Situation& at) {
  const auto can_fail = [&at](const explore::Step* usual) {
    return usual->via == at.place.step->via && usual->kind == explore::StepKind::Request &&
           lists_error(usual->errors, TapError::Unavailable);
  };
  if (!at.place.step->irreversible ||
      std::ranges::none_of(irreversible_steps(context.observation), can_fail))
    return std::nullopt;
  return explore::after_first(at, at.aim);
}

// At most answers, an error that leaves the outcome open shows no more than their loss does.
std::optional<explore::CellDraft> error_cell(const explore::PlanContext& context,
                                             const explore::Situation& at) {
  if (at.site == explore::Site::ProvokedRequest) return provoked_error_cell(context, at);
  const explore::FaultPlace& place = at.place;
  const bool matters = place.is_effect || (place.is_hand_over && at.site == explore::Site::Change);
  const bool commits = lists_error(place.step->errors, TapError::Abort);
  const bool can_fail = commits || lists_error(place.step->errors, TapError::Unavailable);
  return draft_if(can_fail && (matters || (commits && !place.polled)), at);
}

// After an earlier irreversible step the node may always have the transaction already.
bool is_first_effect(const explore::PlanContext& context, const explore::Step& step) {
  const std::vector<explore::Step>& steps = context.observation.steps;
  const auto first = std::ranges::find_if(steps, &explore::Step::irreversible);
  return first == steps.end() || *first == step;
}

std::optional<explore::CellDraft> rejection_cell(const explore::PlanContext& context,
                                                 const explore::Situation& at) {
  const explore::Step& step = *at.place.step;
  return draft_if(at.place.is_effect && lists_error(step.errors, TapError::Rejection) &&
                      is_first_effect(context, step),
                  at);
}

std::string rejections_not_planned(const explore::PlanContext& context) {
  for (const explore::Step& step : context.observation.steps) {
    if (!lists_error(step.errors, TapError::Rejection)) continue;
    if (is_first_effect(context, step)) break;
    return "a rejection of " + step.point + ": an earlier call may have sent its transaction";
  }
  return "";
}

bool has_any_tap(const experiment::SystemPlan& system) {
  return !system.taps.empty();
}

bool has_tap_and_node(const experiment::SystemPlan& system) {
  return has_any_tap(system) && !system.workload->witness_url().empty();
}

}  // namespace

void register_error_answers(experiment::Registry& registry) {
  FaultTraits error;
  error.name = kErrorAnswer;
  error.summary = "Answer a request with an error in the server's place, or replace an answer.";
  error.verb = "Answer with an error at";
  error.noun = "error answer";
  error.tap_errors = {TapError::Abort, TapError::Unavailable};
  add_fault(registry, std::make_shared<ErrorFault>(error), kErrorWording);
  add_cells(registry,
            {kErrorAnswer,
             {explore::Site::Change, explore::Site::Answer, explore::Site::ProvokedRequest},
             error_cell},
            {.has_target = has_any_tap});

  FaultTraits rejection;
  rejection.name = kRejectBroadcast;
  rejection.summary = "Reject a new transaction in the node's place: the node never sees it.";
  rejection.verb = "Reject a broadcast at";
  rejection.noun = "rejected broadcast";
  rejection.message_side = "request";
  rejection.tap_errors = {TapError::Rejection};
  add_fault(registry, std::make_shared<ErrorFault>(rejection));
  add_cells(registry,
            {.name = kRejectBroadcast,
             .sites = {explore::Site::Change},
             .cell = rejection_cell,
             .not_planned = rejections_not_planned},
            {.has_target = has_tap_and_node});
}

}  // namespace roulette::chaos::fault
