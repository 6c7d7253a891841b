// A lost message: the tap drops the request or answer that it holds, and its connection.
#include <utility>

#include "chaos/fault/kinds/built_in.h"
#include "chaos/fault/kinds/held_message.h"
#include "chaos/fault/kinds/registration.h"

namespace roulette::chaos::fault {
namespace {

// A leak shows only after many faults. Each needs an operation, so a slow service gets fewer.
constexpr std::uint32_t kMostLosses = 30, kFewestLosses = 5, kMostWearMs = 240'000;

// Both sides share a column of the grid, where the row says which side it is.
class LoseMessage final : public HeldMessageFault {
 public:
  LoseMessage(const std::string& side, const std::string& what)
      : HeldMessageFault(
            {.name = "lose-" + side,
             .summary = what,
             .proof = "The tap recorded that it held the message, and that it dropped it.",
             .verb = "Drop a message at",
             .noun = "lost message",
             .in_timeline = "drops a message and closes the connection",
             .effect = FaultEffect::Message,
             .targets = {FaultTarget::Tap},
             .recoveries = {targets::RecoverHow::None},
             .last_moment = "",
             .message_side = side,
             .tap_fate = "lost",
             .cell_label = "lose"}) {}

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& /*terms*/) const override {
    return not_gone(facts);
  }

 private:
  [[nodiscard]] Status apply_to_message(Injection& run) const override {
    return run.points.lose(run.victim, *run.hit);
  }
};

std::optional<explore::CellDraft> lose_cell(const explore::PlanContext& context,
                                            const explore::Situation& at) {
  if (at.site == explore::Site::Wear) {
    const std::uint32_t each_ms = explore::kRestartEstimateMs + effect_ms(context.observation);
    const std::uint32_t times = std::clamp(kMostWearMs / each_ms, kFewestLosses, kMostLosses);
    return explore::CellDraft{explore::CellRules(times, at.aim), explore::kAtPromise,
                              times * effect_ms(context.observation)};
  }
  if (at.site == explore::Site::Request && at.place.step->access == record::Access::Uncommitted)
    return explore::CellDraft{{at.aim}, explore::kOnceEach};  // it breaks a transaction
  if (at.first == nullptr) return explore::CellDraft{{at.aim}, explore::quick_danger(at.place) - 1};
  // A lookup that only a recovery makes, and that fails, must not be read as "nothing was done".
  if (at.site == explore::Site::Recovery &&
      explore::has_point(context.observation.steps, at.place.step->point))
    return std::nullopt;
  return explore::after_first(at, at.aim);
}

void add_loss(experiment::Registry& registry, const char* side, const char* summary,
              std::vector<explore::Site> sites) {
  const auto kind = std::make_shared<LoseMessage>(side, summary);
  add_fault(registry, kind);
  add_cells(registry, {kind->name, std::move(sites), lose_cell});
}

}  // namespace

void register_lose_message(experiment::Registry& registry) {
  add_loss(registry, "request", "Drop the request and its connection: the server never sees it.",
           {explore::Site::Request, explore::Site::ProvokedRequest});
  add_loss(registry, "answer",
           "Drop the answer and its connection: the work is done, unknown to the client.",
           {explore::Site::Answer, explore::Site::Recovery, explore::Site::ProvokedAnswer,
            explore::Site::Wear});
}

}  // namespace roulette::chaos::fault
