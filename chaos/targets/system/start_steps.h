// Runs the commands of a part's `before_start` or `after_start`, one after another.
//
// Invariant: nothing here waits for a command. A command is killed, with its process group, when it
// exceeds its timeout, when other steps begin, and with this object. It never outlives the tool.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include <sys/types.h>

#include "chaos/experiment/start_plan.h"
#include "common/base/result.h"
#include "common/base/time.h"

namespace roulette::chaos::targets {

// A step that initialises data must not run again only because its `creates` cannot be seen.
[[nodiscard]] Status check_creates(const experiment::StartStep& step);

class StartSteps {
 public:
  // `log` takes their output.
  explicit StartSteps(std::string log) : log_(std::move(log)) {}
  ~StartSteps() { begin({}); }
  StartSteps(const StartSteps&) = delete;
  StartSteps& operator=(const StartSteps&) = delete;

  // In place of those that are left.
  void begin(const std::vector<experiment::StartStep>& steps);
  // Whether all have succeeded: ask repeatedly. A step that has failed is tried again.
  [[nodiscard]] bool advance(Instant now);
  // Of the last attempt at the current step; empty if none has failed.
  [[nodiscard]] const std::string& failure() const { return failure_; }
  // Empty once all have succeeded.
  [[nodiscard]] std::string why_not_done() const;

 private:
  void launch(Instant now);
  void collect(Instant now);
  void fail(const std::string& why, Instant now);
  void kill_command();

  std::string log_, failure_;
  std::deque<experiment::StartStep> left_;
  pid_t pid_ = -1;  // of the first of them; it is not reaped
  std::uintmax_t log_from_ = 0;
  Instant deadline_, next_attempt_;
};

}  // namespace roulette::chaos::targets
