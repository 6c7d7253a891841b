// `system.compose` of an experiment file, and parts with `service` (docs/guides/compose.md).
//
// Invariant: reading them asks no engine and starts no program.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/system_plan.h"

namespace roulette::chaos::targets::compose {

inline constexpr char kComposeKey[] = "compose", kServiceKey[] = "service";

struct ComposePlan final : experiment::PlacePlan {
  std::vector<std::string> files;  // the tool starts them as a project of its own; or:
  std::string project;             // it runs, and is never started or removed
  std::string engine;              // empty: see engine_of()
  std::vector<std::string> profiles, without, ignored;
  std::vector<std::string> shared, allowed;  // what a project of its own may use outside itself
  bool publish = false, restart_clients = false;
  std::uint32_t up_within_s = 600;
  std::string agent_image;

  [[nodiscard]] bool is_own() const { return project.empty(); }
  // "Compose project shop", "the Compose stack of compose.yaml"
  [[nodiscard]] std::string text() const;
  [[nodiscard]] std::vector<std::string> destinations() const override;
};

struct ServicePlan {
  std::string name;
  std::optional<std::uint32_t> replica = {};  // the only container; else all `replicas`
  std::uint32_t replicas = 1;
  bool health_check = false;
};

// Of a value that the schema accepted.
[[nodiscard]] ComposePlan read_compose(const json& value);
[[nodiscard]] ServicePlan read_service(const json& value);
// The pointer starts at `compose`.
[[nodiscard]] std::optional<PlanDefect> compose_keys_defect(const ComposePlan& plan);
// Null for a part of another kind.
[[nodiscard]] const ServicePlan* service_of(const experiment::PartPlan& part);

// The path of the engine's socket: the plan's, the Docker CLI's, or the first usual one that
// exists.
[[nodiscard]] Result<std::string> engine_of(const ComposePlan& plan);

[[nodiscard]] experiment::PlaceKind compose_kind();
[[nodiscard]] experiment::PartKind service_kind();

}  // namespace roulette::chaos::targets::compose
