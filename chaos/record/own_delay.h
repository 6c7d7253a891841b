// Time that the tool or its machine took from a run, as `stalls` and `holds` of a phase event list
// it (docs/reference/records.md).
//
// Invariant: a log has at most kMaxOwnDelays entries, and keeps the sum of each cause. When it is
// full, neighbours of one cause are merged.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/time.h"

namespace roulette::chaos::record {

class FieldVisitor;

inline constexpr std::size_t kMaxOwnDelays = 1000;

// `lost_us` of the time from `from_us` to `to_us` was lost.
struct OwnDelay {
  // Of a stall: the run's event loop did not run, or the machine lacked this resource.
  static constexpr std::string_view kLoop = "loop", kCpu = "cpu", kMemory = "memory", kIo = "io";
  // Of a stall too: the agent that carries the run's connections was late, or lost.
  static constexpr std::string_view kAgent = "agent";
  // And: an orchestrator delayed a restart because the run had killed that container before.
  static constexpr std::string_view kBackOff = "back-off";
  // Of a hold: what the run kept back on purpose.
  static constexpr std::string_view kMessage = "message", kCall = "call", kBlocks = "blocks";
  std::string cause = {};
  std::int64_t from_us = 0, to_us = 0, lost_us = 0;
  void fields(FieldVisitor& field);
};

class OwnDelayLog {
 public:
  // In the order in which they end.
  void add(const OwnDelay& delay);
  // All of this time was lost.
  void add(std::string_view cause, Instant from, Instant to);
  // Those since the last call.
  [[nodiscard]] std::vector<OwnDelay> take();
  // Of all that were ever added. Time in which several lasted counts for each.
  [[nodiscard]] Duration total() const { return total_; }

 private:
  void merge_or_append(const OwnDelay& delay);

  std::vector<OwnDelay> entries_;
  Duration longest_merged_{}, total_{};
};

}  // namespace roulette::chaos::record
