// A lost message: the tap drops the request or answer that it holds, and its connection.
#include <cerrno>

#include "chaos/fault/fault_kind.h"
#include "chaos/fault/injection.h"

namespace roulette::chaos::fault {
namespace {

class LoseMessage final : public FaultKind {
 public:
  LoseMessage(const std::string& side, const std::string& what)
      : FaultKind({.name = "lose-" + side,
                   .summary = what,
                   .proof = "The tap recorded that it held the message, and that it dropped it.",
                   .verb = "Drop a message at",
                   .noun = "lost message",
                   .effect = FaultEffect::Message,
                   .targets = {FaultTarget::Tap},
                   .recoveries = {targets::RecoverHow::None},
                   .last_moment = "",
                   .message_side = side,
                   .tap_fate = "lost"}) {}

  void inject(Injection& run) const override {
    run.sent(0);
    const Status lost = run.points.lose(run.victim, *run.hit);
    if (lost) return;
    run.failed(-EOPNOTSUPP);
    run.doubt(lost.error().message);
    run.points.release(run.victim, *run.hit);
  }

  // The tap reports that the message is gone. Nothing was down, so nothing has to come back.
  bool ended(Injection& run, const targets::End& end) const override {
    run.record_end(end);
    run.facts.ready_us = end.at.us;
    run.over = true;
    return true;
  }

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& /*terms*/) const override {
    return not_gone(facts);
  }
};

}  // namespace

void register_lose_message(FaultTable& table) {
  table.push_back(std::make_unique<LoseMessage>(
      "request", "Drop the request and its connection: the server never sees it."));
  table.push_back(std::make_unique<LoseMessage>(
      "answer", "Drop the answer and its connection: the work is done, unknown to the client."));
}

}  // namespace roulette::chaos::fault
