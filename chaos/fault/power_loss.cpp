// A power loss: SIGKILL, and what the victim had written but not synced is gone (power/).
#include <csignal>

#include "chaos/fault/fault_kind.h"
#include "chaos/fault/injection.h"

namespace roulette::chaos::fault {
namespace {

class LosePower final : public FaultKind {
 public:
  LosePower()
      : FaultKind({.name = "power-loss",
                   .summary = "Kill the process and drop the writes that it had not synced.",
                   .proof = "It died of signal 9, its writes were watched, and the drop is logged.",
                   .verb = "Cut the power of",
                   .noun = "kill",
                   .effect = FaultEffect::Kills,
                   .targets = {FaultTarget::Process, FaultTarget::Part},
                   .recoveries = restarts(),
                   .watches_writes = true}) {}

  void inject(Injection& run) const override { run.sent(run.victims.cut_power(run.victim)); }

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& terms) const override {
    if (auto alive = terms.exit_status ? std::nullopt : not_gone(facts)) return alive;
    if (terms.exit_status && facts.wtermsig != SIGKILL) return ProofDefect{"not-killed"};
    if (!facts.dropped) return ProofDefect{"power-loss-undescribed"};
    const power::PowerLoss& loss = *facts.dropped;
    if (!loss.doubt.empty()) return ProofDefect{"power-loss-in-doubt", loss.doubt};
    if (loss.writes_seen + loss.syncs_seen == 0) return ProofDefect{"power-loss-unwatched"};
    return std::nullopt;
  }
};

}  // namespace

void register_power_loss(FaultTable& table) {
  table.push_back(std::make_unique<LosePower>());
}

}  // namespace roulette::chaos::fault
