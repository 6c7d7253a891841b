// See subject_plan.h.
#include "chaos/experiment/subject_plan.h"

#include "chaos/experiment/registry.h"
#include "chaos/experiment/system_kind.h"
#include "chaos/experiment/system_plan.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

const SubjectPlan& subject_of(const Experiment& experiment) {
  if (experiment.system) return *experiment.system;
  ROULETTE_ASSERT(experiment.built_in != nullptr);
  return *experiment.built_in;
}

const SubjectKind& built_in_kind() {
  const auto kinds = registry().all<SubjectKind>();
  ROULETTE_ASSERT(kinds.size() == 1);
  return *kinds.front().second;
}

const SubjectKind& subject_kind_of(const json& document) {
  const bool own = document.contains(json::json_pointer("/extensions/0/system"));
  return own ? own_system_kind() : built_in_kind();
}

}  // namespace roulette::chaos::experiment
