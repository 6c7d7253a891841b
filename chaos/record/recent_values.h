// The first value of each recent key, in bounded memory.
//
// Invariant: the newest `window` keys are known, and at most twice as many. Keys and values are
// stored as 64-bit hashes, so a key is mistaken for another about once in 10^13 look-ups.
#pragma once

#include <cstddef>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace roulette::chaos::record {

inline constexpr std::size_t kRecentKeys = 50'000;

class RecentValues {
 public:
  explicit RecentValues(std::size_t window = kRecentKeys) : window_(window) {}

  // Remembers the value. False if the key already has another one.
  bool agrees(std::string_view key, std::string_view value) {
    const std::size_t hashed = hash_(key);
    if (const auto old = older_.find(hashed); old != older_.end())
      return old->second == hash_(value);
    const bool same = newer_.try_emplace(hashed, hash_(value)).first->second == hash_(value);
    if (newer_.size() >= window_) older_ = std::exchange(newer_, {});
    return same;
  }
  [[nodiscard]] bool contains(std::string_view key) const {
    return newer_.contains(hash_(key)) || older_.contains(hash_(key));
  }

 private:
  std::size_t window_;
  std::hash<std::string_view> hash_;
  std::unordered_map<std::size_t, std::size_t> newer_, older_;
};

}  // namespace roulette::chaos::record
