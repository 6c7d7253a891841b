// Kubernetes evicts or deletes a pod. Both are graceful stops: the containers get SIGTERM first.
#include <string>

#include "chaos/fault/fault_kind.h"
#include "chaos/fault/injection.h"

namespace roulette::chaos::fault {
namespace {

class RemovePod final : public FaultKind {
 public:
  RemovePod(targets::PodRemoval how, const char* own_name, const char* own_summary,
            const char* own_verb)
      : FaultKind({.name = own_name,
                   .summary = own_summary,
                   .proof = "The container that ran before is reported as terminated.",
                   .verb = own_verb,
                   .noun = "graceful stop",
                   .effect = FaultEffect::Stops,
                   .targets = {FaultTarget::Part},
                   .recoveries = {targets::RecoverHow::Restart},
                   .removal = how}) {}

  void inject(Injection& run) const override {
    run.sent(run.victims.remove_pod(run.victim, removal.value()));
  }

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& /*terms*/) const override {
    if (auto defect = not_gone(facts)) return defect;
    if (!facts.seen.texts.contains("container_id")) return ProofDefect{"victim-not-gone"};
    return std::nullopt;
  }
};

}  // namespace

void register_pod_removal(FaultTable& table) {
  table.push_back(std::make_unique<RemovePod>(targets::PodRemoval::Evict, "evict-pod",
                                              "Evict a pod, if its disruption budget allows that.",
                                              "Evict a pod of"));
  table.push_back(std::make_unique<RemovePod>(targets::PodRemoval::Delete, "delete-pod",
                                              "Delete a pod, whatever its disruption budget says.",
                                              "Delete a pod of"));
}

}  // namespace roulette::chaos::fault
