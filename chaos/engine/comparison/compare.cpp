// See compare.h and variant_kind.h.
#include "chaos/engine/comparison/compare.h"

#include "chaos/engine/comparison/variant_kind.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/subject_plan.h"

namespace roulette::chaos::engine {
namespace {

Status apply_choice(const CompareChoice& choice, experiment::Experiment& e) {
  if (choice.seed) e.seed = *choice.seed;
  if (choice.duration_s) e.workload.duration_s = *choice.duration_s;
  if (e.workload.duration_s > e.workload.undisturbed_s) return {};
  return Error{ErrorKind::Usage,
               "--duration " + std::to_string(e.workload.duration_s) +
                   " leaves no time for faults after undisturbed_s: use a longer duration"};
}

}  // namespace

const VariantKind* variant_kind_of(const experiment::Experiment& experiment) {
  return experiment::registry().find<VariantKind>(experiment::subject_of(experiment).key());
}

Result<ComparePlan> plan_compare(const std::string& text, const std::string& name,
                                 const CompareChoice& choice) {
  Result<experiment::Experiment> file = experiment::parse_experiment(text, name);
  if (!file) return file.error();
  const VariantKind* kind = variant_kind_of(*file);
  if (kind == nullptr)
    return Error{ErrorKind::Usage,
                 name +
                     " tests your own system: name a second such file to compare it with, or "
                     "use `roulette run`"};
  if (const Status applied = apply_choice(choice, *file); !applied) return applied.error();
  return kind->plan(*file, text, choice.schemes);
}

}  // namespace roulette::chaos::engine
