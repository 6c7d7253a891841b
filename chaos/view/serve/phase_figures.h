// The latencies and the throughput of a run's phases, from records that are read out of order.
//
// Invariant: a record belongs to the phase of its own time, also if it is read before that phase's
// event. As in the verdict, a wait that ends after the faults have begun is not of the baseline.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>

#include "chaos/view/serve/series.h"

namespace roulette::chaos::view::serve {

class PhaseFigures {
 public:
  struct Sums {
    Latencies baseline, disturbed;
    std::array<std::uint64_t, kSteps> baseline_steps{};
  };

  void enter(std::string_view phase, std::int64_t at_us);
  void count(PaymentStep step, std::int64_t at_us, std::uint32_t number);
  void add_wait(std::int64_t start_us, std::int64_t end_us);

  [[nodiscard]] std::optional<std::int64_t> load_begin_us() const { return baseline_us_; }
  [[nodiscard]] Sums sums() const;
  // Nothing until the baseline has lasted long enough. `last_us`: the time of the latest record.
  [[nodiscard]] std::optional<double> baseline_per_s(PaymentStep step, std::int64_t last_us) const;

 private:
  struct Entry {
    std::int64_t at_us = 0;
    std::optional<std::int64_t> start_us;  // of a wait
    PaymentStep step = PaymentStep::Asked;
    std::uint32_t number = 0;
  };
  void keep(const Entry& entry);
  void add(const Entry& entry, Sums& sums) const;

  std::optional<std::int64_t> baseline_us_, baseline_end_us_, disturbed_us_;
  std::deque<Entry> newest_;  // whose phase may not be known yet
  Sums older_;
};

}  // namespace roulette::chaos::view::serve
