// When a container may have had a process, from what its agent has reported.
//
// Invariant: it had none outside these times. In doubt, it may have had one all the time.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "common/base/time.h"

namespace roulette::chaos::targets::compose {

class Uptimes {
 public:
  // `number`: ContainerState::starts. The process did not exist before `earliest`, unless the
  // agent's clock has run ahead, and the run has learnt of it at `heard`.
  void note_start(std::uint64_t number, Instant earliest, Instant heard) {
    const bool is_known = !all_.empty() && number == last_number_ + 1 && earliest <= heard;
    all_.push_back({is_known ? earliest : Instant{}, {}});
    last_number_ = number;
  }
  // Of the process of the last start.
  void note_end(Instant heard) { all_.back().to = heard; }

  // The earliest start of the processes that had not ended by `since`, if there are any.
  [[nodiscard]] std::optional<Instant> first_start(Instant since) const {
    std::optional<Instant> out;
    for (const Uptime& one : all_) {
      if (!one.to || *one.to > since) out = std::min(out.value_or(one.from), one.from);
    }
    return out;
  }

 private:
  struct Uptime {
    Instant from;
    std::optional<Instant> to;
  };
  std::vector<Uptime> all_;
  std::uint64_t last_number_ = 0;
};

}  // namespace roulette::chaos::targets::compose
