// The `tags` of a run of an exploration, by which a verifier and the audit log know it.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace roulette::chaos::record {

// The first run has the number 1.
[[nodiscard]] inline std::vector<std::string> exploration_tags(const std::string& id,
                                                               std::size_t number) {
  return {"explore:" + id, "explore-run:" + std::to_string(number)};
}

[[nodiscard]] inline bool is_explored(const std::vector<std::string>& tags) {
  return tags.size() == 2 && tags[0].starts_with("explore:") && tags[1].starts_with("explore-run:");
}

}  // namespace roulette::chaos::record
