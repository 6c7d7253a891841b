// Tries the faults of a file with `sequence` one cell at a time (docs/guides/faults.md). A cell is
// a fault and the `during_recovery` faults that follow it.
//
// Invariant: a cell begins only when the one before it is over and an operation that was first
// requested after that has succeeded, so each cell meets a working system. If none succeeds, or if
// the workload sees a violation, the remaining faults are not tried and problem() says why.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/engine/faults.h"
#include "chaos/workload/workload.h"

namespace roulette::chaos::engine {

class FaultSequence {
 public:
  struct Requests {
    std::function<void()> send;           // one new operation, now
    std::function<std::uint64_t()> open;  // operations without a final response
  };
  // `return_limit`: how long a part may take to come back.
  FaultSequence(const experiment::Experiment& experiment, const experiment::Schedule& schedule,
                FaultEngine& faults, workload::Workload& workload, Requests requests,
                Duration return_limit, Instant began);

  // Call it every few milliseconds, and after each injection.
  void advance(Instant now);
  // Every fault is over or given up, and the workload has seen how the system works after them.
  [[nodiscard]] bool finished() const { return step_ == Step::Finished; }
  // Why it stopped early, unless it only ran out of time. Such a run must not pass.
  [[nodiscard]] const std::string& problem() const { return problem_; }
  // How many faults have had their turn.
  [[nodiscard]] std::size_t turns() const { return next_; }

 private:
  enum class Step : std::uint8_t { Baseline, Success, Turn, Injection, Recovery, Watch, Finished };
  using Parts = std::set<std::string>;
  struct PastCell {
    Instant over;
    Parts restarted;
    bool is_closing = false;
  };

  void enter(Step step);
  void follow_backlog(const workload::Outcomes& outcomes);
  void await_success(const workload::Outcomes& outcomes);
  void await_turn(const workload::Outcomes& outcomes);
  void await_injection(const workload::Outcomes& outcomes);
  void await_recovery();
  void watch(const workload::Outcomes& outcomes);
  void make_next_due();
  void repeat_turn();
  void remember_cell();
  void skip_to_closing();
  void stop(const std::string& problem);
  void give_up_before(std::size_t end, const std::string& why);

  // Sends an operation if one is due. The pause after it doubles each time, up to `longest`.
  void send_when_due(Duration longest);
  [[nodiscard]] bool is_idle(const workload::Outcomes& outcomes, Instant since) const;
  [[nodiscard]] bool could_hide_a_loss(const workload::Outcomes& outcomes) const;
  [[nodiscard]] bool could_hide_a_retry(const workload::Outcomes& outcomes) const;
  [[nodiscard]] bool could_end_a_hold(const workload::Outcomes& outcomes) const;
  [[nodiscard]] bool could_hide_a_repetition(const workload::Outcomes& outcomes) const;
  // Those after which the service may still have a retry planned. Closing cells share one watch.
  [[nodiscard]] std::vector<const PastCell*> cells_at_risk(
      const workload::Outcomes& outcomes) const;
  // The first one that was not over when an operation was requested; null if there is none.
  [[nodiscard]] const PastCell* cell_that_met(Instant requested) const;
  // Whether a fault of the cell is in progress. Stops the sequence if one takes too long.
  [[nodiscard]] bool cell_in_progress();
  [[nodiscard]] Parts restarted_by_next_cell() const;
  [[nodiscard]] bool is_worth_a_guess(std::size_t index, const std::string& part) const;
  [[nodiscard]] const experiment::FaultRule& rule_of(std::size_t index) const;
  [[nodiscard]] bool is_second_fault(std::size_t index) const;
  // Without the time in which the workload itself kept operations from completing.
  [[nodiscard]] Duration waited_since(Instant since) const;

  const experiment::Experiment& experiment_;
  const experiment::Schedule& schedule_;
  FaultEngine& faults_;
  workload::Workload& workload_;
  Requests requests_;
  Duration return_limit_;
  std::size_t first_closing_;  // of `sequence.closing`; without it, the number of faults
  Instant began_, now_;
  Step step_ = Step::Baseline;
  Instant since_;                     // when the wait of this step began
  std::size_t first_ = 0, next_ = 0;  // the present cell's faults, as far as they are due
  Instant due_;                       // of the newest of them
  Instant over_;                      // operations that are requested from then on end the cell
  Instant busy_;                      // when an operation was last seen to be under way
  std::optional<Instant> ready_;      // since when only that keeps the next cell waiting
  Instant next_request_;
  Duration pause_{};
  std::ptrdiff_t backlog_ = 0;
  int wrong_guesses_ = 0;  // of the next cell's victim
  std::vector<PastCell> past_;
  std::map<std::string, Parts> victims_seen_;  // by target and tap
  std::string problem_;
};

}  // namespace roulette::chaos::engine
