// SIGKILL: the victim ends without running another instruction.
#include <csignal>

#include "chaos/fault/fault_kind.h"
#include "chaos/fault/injection.h"

namespace roulette::chaos::fault {
namespace {

class Kill final : public FaultKind {
 public:
  Kill()
      : FaultKind({.name = "SIGKILL",
                   .summary = "Kill the process.",
                   .proof = "It died of signal 9; a part is gone.",
                   .verb = "Kill",
                   .noun = "kill",
                   .effect = FaultEffect::Kills,
                   .targets = {FaultTarget::Process, FaultTarget::Part},
                   .recoveries = restarts()}) {}

  void inject(Injection& run) const override { run.sent(run.victims.signal(run.victim, SIGKILL)); }

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& terms) const override {
    if (!terms.exit_status) return not_gone(facts);
    if (facts.wtermsig != SIGKILL) return ProofDefect{"not-killed"};
    return std::nullopt;
  }
};

}  // namespace

void register_kill(FaultTable& table) {
  table.push_back(std::make_unique<Kill>());
}

}  // namespace roulette::chaos::fault
