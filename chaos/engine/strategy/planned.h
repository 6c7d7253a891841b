// What is planned and approved under a governance folder: one run of an experiment, a whole search
// for the hardest disturbance, or an exploration.
//
// Invariant: approvers see the faults, computed again from the text that the folder keeps; a plan
// that says otherwise is not signed.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

#include "chaos/engine/escalation/disturbance.h"
#include "chaos/experiment/experiment.h"
#include "common/json/json.h"

namespace roulette::chaos::engine {

struct RunOptions;

// For `roulette run`, `escalate` and `explore`. The experiment's duration is the budget of an
// exploration.
enum class PlanKind : std::uint8_t { Run, Search, Exploration };

// One step of a search, as it runs: its text is the same whatever its seed.
[[nodiscard]] Result<experiment::Experiment> search_step(const experiment::Experiment& experiment,
                                                         const escalation::Disturbance& step);

// The facts of a plan but for its time window; the text is kept in `folder`.
[[nodiscard]] Result<json> planned(const std::filesystem::path& folder,
                                   const experiment::Experiment& experiment, PlanKind kind);
// What such a plan injects, in words.
[[nodiscard]] Result<std::string> checked_plan(const std::filesystem::path& folder,
                                               const json& plan);

// The longest `workload.duration_s` that the next run of this file's exploration may have; 0 if the
// approved minutes are used up. Nothing if no governance applies. Preflight, with the reason, if no
// approved plan covers the file's scope now.
[[nodiscard]] Result<std::optional<std::uint32_t>> approved_seconds(
    const experiment::Experiment& explored, const RunOptions& options);

}  // namespace roulette::chaos::engine
