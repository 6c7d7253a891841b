// Recognises the run's newest operations in the bytes that a system sends, by the ids, addresses
// and digests that the tool chose for them.
//
// Invariant: it keeps none of the bytes that it searches. A mark is found as text, as the bytes
// that its hex digits stand for, and as base64 of either at any alignment.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace roulette::chaos::inline base {

inline constexpr std::size_t kMostFollowedOperations = 16;
inline constexpr std::size_t kMostMarks = 8;  // of one operation

// An operation is named by the time at which it was requested, which is greater than 0.
class FollowedOperations {
 public:
  void follow(std::int64_t requested_us, std::span<const std::string> marks);
  // A further mark, such as the id of its transaction. One of fewer than 12 bytes is ignored,
  // because it would be found by chance.
  void add_mark(std::int64_t requested_us, const std::string& mark);

  // Each is 0 if there is none.
  [[nodiscard]] std::int64_t newest() const;
  [[nodiscard]] std::int64_t newest_in(std::string_view bytes) const;

 private:
  struct Followed {
    std::int64_t requested_us = 0;
    std::vector<std::string> marks = {}, spellings = {};
  };
  std::deque<Followed> operations_;  // the newest first
};

}  // namespace roulette::chaos::inline base
