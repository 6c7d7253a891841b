// What the run of one segment has written so far: its alarms and its verdict.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "chaos/evidence/canary/chain.h"
#include "chaos/record/growing_file.h"
#include "chaos/record/line_check.h"

namespace roulette::chaos::evidence::canary {

struct SegmentVerdict {
  struct Finding {
    std::string kind, invariant, code;
  };
  std::string verdict, reason;
  std::optional<std::string> interruption;  // by a signal, a stop rule or the emergency stop
  std::uint64_t completed = 0, faults = 0;
  std::map<std::string, std::string> invariants;  // the status of each
  std::vector<Finding> findings;
};

class SegmentRecords {
 public:
  explicit SegmentRecords(fs::path segment_folder) : folder_(std::move(segment_folder)) {}

  // Empty until the run has created its folder.
  [[nodiscard]] fs::path run() const;
  // A process still holds the run's lock.
  [[nodiscard]] bool in_use() const;
  // Raises the alarms that were logged since the last call.
  void read_alarms(const record::Raise& raise);
  // When the run last wrote to its client history, in Unix seconds; 0 if it has none.
  [[nodiscard]] std::uint64_t last_request_s() const;
  // Why the system did not start, or failed the first request. Nothing if the run was refused, got
  // further or crashed.
  [[nodiscard]] std::optional<std::string> why_not_started() const;
  [[nodiscard]] Result<SegmentVerdict> verdict() const;
  // Judges a stopped run again: see explore::doubt_besides_stop().
  [[nodiscard]] Result<std::string> doubt_besides_stop() const;

 private:
  fs::path folder_;
  std::optional<record::GrowingFile> alarms_;
};

}  // namespace roulette::chaos::evidence::canary
