// Kubernetes evicts or deletes a pod. Both are graceful stops: the containers get SIGTERM first.
#include <algorithm>
#include <cerrno>
#include <string>

#include "chaos/experiment/system_plan.h"
#include "chaos/fault/kinds/built_in.h"
#include "chaos/fault/kinds/registration.h"
#include "chaos/targets/victim_capabilities.h"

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
                   .in_timeline = "has a pod stopped gracefully",
                   .effect = FaultEffect::Stops,
                   .targets = {FaultTarget::Part},
                   .recoveries = {targets::RecoverHow::Restart},
                   .removal = how}) {}

  void inject(Injection& run) const override {
    auto* pods = run.victims.as<targets::RemovesPods>();
    run.sent(pods == nullptr ? -EOPNOTSUPP : pods->remove_pod(run.victim, removal.value()));
  }

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& /*terms*/) const override {
    if (auto defect = not_gone(facts)) return defect;
    if (!facts.seen.texts.contains("container_id")) return ProofDefect{"victim-not-gone"};
    return std::nullopt;
  }
};

bool has_pods(const experiment::SystemPlan& system) {
  return std::ranges::any_of(system.parts, [](const auto& part) { return part.target.removable; });
}

std::optional<explore::CellDraft> pod_cell(const explore::PlanContext& /*context*/,
                                           const explore::Situation& at) {
  return explore::CellDraft{{at.aim}, explore::kOnceEach - 1};
}

void add_removal(experiment::Registry& registry, targets::PodRemoval how, const char* name,
                 const char* summary, const char* verb) {
  add_fault(registry, std::make_shared<RemovePod>(how, name, summary, verb));
  add_cells(registry, {name, {explore::Site::Pods}, pod_cell},
            {.has_target = has_pods, .listed_with = experiment::KindGroup::Pods});
}

}  // namespace

void register_pod_removal(experiment::Registry& registry) {
  add_removal(registry, targets::PodRemoval::Evict, "evict-pod",
              "Evict a pod, if its disruption budget allows that.", "Evict a pod of");
  add_removal(registry, targets::PodRemoval::Delete, "delete-pod",
              "Delete a pod, whatever its disruption budget says.", "Delete a pod of");
}

}  // namespace roulette::chaos::fault
