// What the kinds of place share to describe their destinations (experiment::PlacePlan).
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace roulette::chaos::targets {

inline constexpr char kNotConfigured[] = "not configured here";

// What a program prints of the local configuration. Nothing if it fails. Blocks.
[[nodiscard]] std::optional<std::string> local_configuration(const std::vector<std::string>& words);
// The start of its SHA-256, for a text that is long or may hold a secret.
[[nodiscard]] std::string short_digest(const std::string& text);

}  // namespace roulette::chaos::targets
