// How many payments reached each step, and how long clients waited, over a run of any length.
//
// Invariant: there are at most kMaxBuckets buckets. When a run outgrows them, two neighbours become
// one, so no count is lost and only its time gets less exact. Latencies are kept as a histogram
// whose steps are 19 % apart, so a quantile is at most that far off.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <vector>

namespace roulette::chaos::view::serve {

class Latencies {
 public:
  void add(std::int64_t us);
  void add(const Latencies& other);
  [[nodiscard]] std::uint64_t count() const;
  [[nodiscard]] double quantile_ms(double share) const;  // 0 where there is none

 private:
  std::array<std::uint32_t, 80> counts_{};  // from 0.25 ms to 280 s
};

// In the order of a payment's way, and what may keep it from going on.
enum class PaymentStep : std::uint8_t {
  Asked,       // a client made its key
  Accepted,    // a client got a final acceptance
  Signed,      // its signatures are stored
  Sent,        // the Bitcoin node has it
  Confirmed,   // a block has it
  Refused,     // for good
  TurnedAway,  // 5xx: the client asks again
  NoAnswer,    // likewise
};
inline constexpr std::size_t kSteps = 8;
using StepCounts = std::array<std::uint32_t, kSteps>;

struct Bucket {
  StepCounts counts{};
  Latencies latencies;  // request to acceptance, of what was accepted in it
  void add(const Bucket& other);
};

class Series {
 public:
  // Times are microseconds since the run began; what is earlier counts as then.
  [[nodiscard]] Bucket& at(std::int64_t since_us);
  [[nodiscard]] const std::vector<Bucket>& buckets() const { return buckets_; }
  [[nodiscard]] std::int64_t width_us() const { return width_us_; }

 private:
  void widen();
  std::vector<Bucket> buckets_;
  std::int64_t width_us_ = 1'000'000;
};

// The newest seconds, one by one.
class RecentSeconds {
 public:
  // Nothing where that second is not kept any more.
  [[nodiscard]] Bucket* at(std::int64_t since_us);
  [[nodiscard]] std::int64_t first() const { return first_; }
  [[nodiscard]] const std::deque<Bucket>& buckets() const { return buckets_; }

 private:
  std::int64_t first_ = 0;
  std::deque<Bucket> buckets_;
};

}  // namespace roulette::chaos::view::serve
