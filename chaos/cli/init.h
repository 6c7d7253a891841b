// How `roulette init`, `discover` and `import` write the experiment file that they drafted.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace roulette::chaos::cli {

enum class NextStep : std::uint8_t { DryRun, Explore };

// Creates `file`, which must not exist, and prints `summary` and the next step. The exit code.
[[nodiscard]] int write_draft(const std::string& file, std::string_view text,
                              const std::string& summary, NextStep next = NextStep::DryRun);

}  // namespace roulette::chaos::cli
