// The id of an exploration. Every run has it in its `tags`, and so has the audit log.
//
// Invariant: it is 16 random hex digits, and 16 of a digest of those, the version and the
// explored file. So neither can be changed afterwards without changing every run's records.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "chaos/explore/record/exploration.h"
#include "common/base/bytes.h"
#include "common/crypto/hash.h"

namespace roulette::chaos::explore {

inline constexpr std::size_t kIdHalfDigits = 16;

[[nodiscard]] inline std::string bound_id(const std::string& random_half,
                                          const Exploration& exploration) {
  const std::string text =
      random_half + " " + std::to_string(exploration.version) + " " + exploration.experiment_sha256;
  return random_half + to_hex(crypto::sha256(as_bytes(text))).substr(0, kIdHalfDigits);
}

// False for the short id of the first versions, which says nothing.
[[nodiscard]] inline bool needs_bound_id(const Exploration& exploration) {
  return !exploration.older || exploration.id.size() > kIdHalfDigits;
}

[[nodiscard]] inline bool has_bound_id(const Exploration& exploration) {
  return exploration.id == bound_id(exploration.id.substr(0, kIdHalfDigits), exploration);
}

}  // namespace roulette::chaos::explore
