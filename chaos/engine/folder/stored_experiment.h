// The experiment file in the folder of a run or an exploration.
#pragma once

#include <filesystem>
#include <string>

#include "common/base/result.h"

namespace roulette::chaos::engine {

// Writes the masked file (masked_file.h) as experiment.yaml, and its original if it has masks.
[[nodiscard]] Status store_experiment(const std::filesystem::path& folder, const std::string& text);

}  // namespace roulette::chaos::engine
