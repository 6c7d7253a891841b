// What a kind of place adds to an experiment file. A place is where parts run if not on this
// machine, such as `system.hosts` or `system.kubernetes`.
//
// A kind of place is registered (registry.h) under its key in `system`, and has a
// targets::PlaceRunner of the same name.
// Invariant: the file names every place. None is taken from the environment.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/base/text/plan_defect.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

struct PartPlan;
struct SystemPlan;

// Each kind of place derives its own plan, and gets it back with place_plan().
struct PlacePlan {
  virtual ~PlacePlan() = default;

  // The machines that `target: {host: NAME}` can name.
  [[nodiscard]] virtual std::vector<std::string> host_names() const { return {}; }
  // "host a is deploy@10.0.0.1:22". An ssh alias or a context can be pointed elsewhere without a
  // change to the file, so an approval binds what the names lead to from here. It reads only local
  // configuration, and blocks. Signed plans contain the text, so it never changes.
  [[nodiscard]] virtual std::vector<std::string> destinations() const = 0;

  std::string key;  // read_system() sets it
};
using PlacePlans = std::vector<std::shared_ptr<const PlacePlan>>;

// Null if the file has no such place.
template <class Plan>
[[nodiscard]] const Plan* place_plan(const PlacePlans& places) {
  for (const auto& place : places) {
    if (const auto* plan = dynamic_cast<const Plan*>(place.get())) return plan;
  }
  return nullptr;
}

struct PlaceKind {
  std::string_view schema;  // as WorkloadKind::schema
  // Of the key's value, as the schema accepted it. Null if that names no place.
  std::shared_ptr<PlacePlan> (*read)(const json& value) = nullptr;
  // Called for every file, because a part may need a place that is missing. The pointer starts at
  // `system`.
  std::optional<PlanDefect> (*defect)(const SystemPlan& system) = nullptr;
  // Optional, for a place that can have parts of other kinds. Called for every part, after its own
  // kind has read it.
  void (*place_part)(const json& object, const PlacePlans&, PartPlan& part) = nullptr;
};

}  // namespace roulette::chaos::experiment
