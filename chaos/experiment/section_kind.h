// Keys under `system` that belong to a plug-in which is neither a workload, a kind of target nor a
// place, such as what its faults need to know.
//
// Invariant: a file without such keys has no plan for them, so its terms and approvals are the same
// with and without the plug-in.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/base/text/plan_defect.h"
#include "chaos/experiment/system_plan.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

struct SectionCommand {
  std::string owner;  // for messages: "procedure reshare"
  std::vector<std::string> words;
};

// Each kind of section derives its own plan, and gets it back with section_plan().
struct SectionPlan {
  virtual ~SectionPlan() = default;

  // Those that a run may start. They are checked before it, and count as the system's programs.
  [[nodiscard]] virtual std::vector<SectionCommand> commands() const = 0;
  // Adds to Outline::locations, which approvers read and sign.
  virtual void describe(std::map<std::string, std::string>& locations) const = 0;
  // For with_part_signals(), whatever the faults are.
  virtual void add_needs(PartPlan& /*part*/) const {}
  // Adds to terms_json().
  virtual void add_terms(const SystemPlan& system, json& terms) const = 0;
};

// Null if the file has no such section.
template <class Plan>
[[nodiscard]] const Plan* section_plan(const SystemPlan& system) {
  for (const auto& section : system.sections) {
    if (const auto* plan = dynamic_cast<const Plan*>(section.get())) return plan;
  }
  return nullptr;
}

struct SectionKind {
  std::string_view schema;  // as WorkloadKind::schema
  // Of `system`, as the schema accepted it. Null if it has none of these keys.
  std::shared_ptr<const SectionPlan> (*read)(const json& system) = nullptr;
  // Called last, for every file: a fault may need keys that are missing. The pointer starts at the
  // extension.
  std::optional<PlanDefect> (*defect)(const Experiment& experiment) = nullptr;
};

}  // namespace roulette::chaos::experiment
