// The `tags` of a run of an exploration, by which a verifier and the audit log know it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace roulette::chaos::record {

// The first run has the number 1. `copy`: of the system, if it did not run on the original.
[[nodiscard]] inline std::vector<std::string> exploration_tags(
    const std::string& id, std::size_t number, std::optional<std::uint32_t> copy = {}) {
  std::vector<std::string> out{"explore:" + id, "explore-run:" + std::to_string(number)};
  if (copy) out.push_back("explore-copy:" + std::to_string(*copy));
  return out;
}

[[nodiscard]] inline bool is_explored(const std::vector<std::string>& tags) {
  return (tags.size() == 2 || (tags.size() == 3 && tags[2].starts_with("explore-copy:"))) &&
         tags[0].starts_with("explore:") && tags[1].starts_with("explore-run:");
}

}  // namespace roulette::chaos::record
