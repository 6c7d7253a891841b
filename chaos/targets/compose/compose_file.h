// A Compose file in place of an experiment file: its key `x-roulette` is one in the short form.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/yaml_input.h"

namespace roulette::chaos::targets::compose {

// See StackKind::experiment_in. Every error in the result has the line of `x-roulette`.
[[nodiscard]] Result<std::optional<experiment::YamlDocument>> experiment_in_compose_file(
    const std::string& path, const std::string& text);

// From 1; nothing if the top level lacks this key.
[[nodiscard]] std::optional<int> line_of_top_key(const std::string& text, const std::string& key);
// `path`, and the override file that Compose would merge into it if it were not named.
[[nodiscard]] std::vector<std::string> with_override_file(const std::string& path);

}  // namespace roulette::chaos::targets::compose
