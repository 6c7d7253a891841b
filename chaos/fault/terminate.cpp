// SIGTERM: the victim is asked to stop, and killed if it takes too long (rule orderly-stop).
#include <csignal>

#include "chaos/fault/fault_kind.h"
#include "chaos/fault/injection.h"
#include "common/wire/limits.h"

namespace roulette::chaos::fault {
namespace {

constexpr Duration kGrace = limits::kDrain + seconds(2);

class Terminate final : public FaultKind {
 public:
  Terminate()
      : FaultKind({.name = "SIGTERM",
                   .summary = "Ask the process to stop; kill it after 5 seconds.",
                   .proof = "It logged its shutdown and exited with 0, or was killed; a part is "
                            "gone.",
                   .verb = "Stop",
                   .noun = "kill",
                   .effect = FaultEffect::Stops,
                   .targets = {FaultTarget::Process, FaultTarget::Part},
                   .recoveries = restarts()}) {}

  void inject(Injection& run) const override {
    run.sent(run.victims.signal(run.victim, SIGTERM));
    run.after(kGrace, [&run] {
      if (run.over || run.facts.reaped_us) return;
      run.facts.escalated = true;
      // A victim that ended just now is proven by how it ended.
      [[maybe_unused]] const int sent = run.victims.signal(run.victim, SIGKILL);
    });
  }

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& terms) const override {
    if (!terms.exit_status || facts.escalated) return Fault("SIGKILL")->defect(facts, terms);
    // etcd and the node have no control channel to report their shutdown, so their exit has to do.
    // etcd's last act is to send itself the signal again (pkg/osutil).
    if (terms.group == "etcd" && facts.wtermsig == SIGTERM) return std::nullopt;
    const bool reports = terms.group != "etcd" && terms.group != "bitcoind";
    if (reports && !facts.shutdown_started) return ProofDefect{"no-shutdown-started"};
    if (facts.exit_code != 0) return ProofDefect{"no-clean-exit"};
    return std::nullopt;
  }
};

}  // namespace

void register_terminate(FaultTable& table) {
  table.push_back(std::make_unique<Terminate>());
}

}  // namespace roulette::chaos::fault
