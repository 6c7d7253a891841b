// How a part starts: `after`, `before_start`, `after_start` and `start_within_s`
// (docs/guides/your-system.md).
//
// Invariant: without a defect, `after` names only parts and has no cycle. Runs nothing.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/base/text/plan_defect.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

struct PartPlan;

struct StartStep {
  std::vector<std::string> command;  // on this machine
  std::string creates = {};          // not empty: only at a run's first start, if this is missing
  std::uint32_t timeout_ms = 60'000;
};

struct StartPlan {
  // Whether something runs first that may make the files of the part's commands.
  [[nodiscard]] bool is_prepared() const { return !before_start.empty() || !after.empty(); }

  std::vector<std::string> after;  // parts that are ready before it first starts
  std::vector<StartStep> before_start, after_start;
  std::uint32_t within_s = 0;  // 0: the default
};

// Of a part that the schema accepted.
[[nodiscard]] StartPlan read_start_plan(const json& part);
// The pointer starts at `system`.
[[nodiscard]] std::optional<PlanDefect> start_defect(const std::vector<PartPlan>& parts);

// Each part comes before those under its `after`. Parts in a cycle are missing.
[[nodiscard]] std::vector<std::string> stopping_order(const std::vector<PartPlan>& parts);
// The highest `start_within_s`; 0 if no part has one.
[[nodiscard]] std::uint32_t longest_start_s(const std::vector<PartPlan>& parts);
// For a dry run and for approvers: a line for each step and each `after`, without secrets.
[[nodiscard]] std::vector<std::string> start_sentences(const std::vector<PartPlan>& parts);

}  // namespace roulette::chaos::experiment
