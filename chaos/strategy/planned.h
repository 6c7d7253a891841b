// What is planned and approved under a governance folder: one run of an experiment, or a whole
// search for the hardest disturbance.
//
// Invariant: approvers see what strikes, drawn again from the text that the folder keeps; a plan
// that says otherwise is not signed.
#pragma once

#include <filesystem>
#include <string>

#include <nlohmann/json.hpp>

#include "chaos/escalation/disturbance.h"
#include "chaos/experiment/experiment.h"

namespace roulette::chaos {

// One step of a search, as it runs: its text is the same whatever its seed.
[[nodiscard]] Result<Experiment> search_step(const Experiment& experiment,
                                             const escalation::Disturbance& step);

// The facts of a plan but for its time window; the text is kept in `folder`. `search`: for
// `roulette escalate` of that file.
[[nodiscard]] Result<nlohmann::json> planned(const std::filesystem::path& folder,
                                             const Experiment& experiment, bool search);
// What such a plan strikes, in words.
[[nodiscard]] Result<std::string> checked_plan(const std::filesystem::path& folder,
                                               const nlohmann::json& plan);

}  // namespace roulette::chaos
