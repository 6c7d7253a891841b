// One run under a governance folder: allowed before anything starts, watched while it lasts, and
// logged when it ends.
//
// Invariant: the entry that uses up a plan's approval is on the disk before begin() returns, so the
// approval cannot be used twice, even after a crash. Anything that it cannot read stops the run. It
// injects no fault and stops no process itself.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "chaos/evidence/govern/actor.h"
#include "chaos/experiment/schedule.h"
#include "chaos/record/interruption.h"
#include "common/base/result.h"

namespace roulette::chaos::evidence::govern {

class GovernedRun {
 public:
  // Preflight, with why, where it may not run: that is in the log, too.
  [[nodiscard]] static Result<std::unique_ptr<GovernedRun>> begin(
      const Actor& actor, const experiment::Experiment& experiment,
      const experiment::Schedule& schedule);

  // The same question, with nothing used up by a yes.
  [[nodiscard]] static Status may_begin(const Actor& actor,
                                        const experiment::Experiment& experiment,
                                        const experiment::Schedule& schedule);

  // Of an exploration's approved minutes, it may use only so many seconds.
  void limit_budget(std::uint32_t share_s);

  // "entry 12 of gov/audit.ndjson, plan 9 approved by bob, carol".
  [[nodiscard]] const std::string& description() const { return description_; }
  // Why it stops now: the lever or, while it injects faults, the end of its plan's time window or
  // of an exploration's approved minutes.
  [[nodiscard]] std::optional<record::Interruption> must_stop(bool injecting) const;
  // Once. The log should hold it before the run's end; an error is for people.
  [[nodiscard]] Status stopped(const std::string& why) const;
  // The whole log up to the entry of its end, for the run's folder. That entry has the SHA-256 of
  // the client's record, history.ndjson: these records and no others are the run's.
  [[nodiscard]] Result<std::string> ended(const std::string& run_dir,
                                          const std::string& interruption) const;
  // After ended(): logs the verdict (empty if there is none) and the SHA-256 of journal.json, which
  // lists every record, and has that entry time-stamped. An error is a warning for the operator.
  [[nodiscard]] Status judged(const std::string& run_dir, const std::string& verdict) const;

 private:
  GovernedRun() = default;
  Actor actor_;
  std::uint64_t entry_ = 0;
  std::int64_t began_ = 0;
  std::optional<std::int64_t> until_, budget_ends_;
  std::string description_;
};

}  // namespace roulette::chaos::evidence::govern
