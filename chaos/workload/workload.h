// What the clients of a run ask of the system under test, and when that work is complete.
//
// Invariant: the engine calls start(), first_operation(), begin(), ask_complete(), last_questions()
// and export_records() in this order, on the subject's loop. A workload's checkers and display
// labels are registered apart from this (chaos/judge/run_judge.h), because a finished run is judged
// from its folder alone. chaos/engine/workload_runner.h says how a workload is made.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/fault/workload_targets.h"
#include "chaos/record/line_check.h"
#include "chaos/targets/subject.h"
#include "chaos/workload/operation.h"
#include "common/base/time.h"

namespace roulette::runtime {
class EventLoop;
}  // namespace roulette::runtime

namespace roulette::chaos::experiment {
struct Experiment;
}  // namespace roulette::chaos::experiment

namespace roulette::chaos::targets {
class SystemSubject;
}  // namespace roulette::chaos::targets

namespace roulette::chaos::workload {

inline constexpr Duration kLongestRetry = seconds(1);

// The words with which the engine reports on the load.
struct WorkloadLabels {
  const char* waiting;                    // while it waits for ask_complete()
  const char* incomplete;                 // the problem when that wait times out
  const char* quorum_lost;                // instead of both, when too few members remain
  const char* accepted = "acknowledged";  // in the progress line
};

enum class Lifetime : std::uint8_t {
  // Continues after its response, like a payment. The load remembers it, polls its state, tries
  // another payload under its key, and asks about it at the end.
  Lasting,
  // Ends with its response, like a signature. The load keeps only a bounded number of open ones,
  // abandons them after a time, and records when it falls behind its schedule.
  Immediate,
};

// What has become of the operations so far. Each time is that of an operation's first request.
struct Outcomes {
  std::optional<Instant> newest_success;  // shown by more than the service's own word
  std::vector<Instant> unfinished;        // accepted, and neither carried out nor failed
  std::vector<Instant> unreported;        // carried out, and still open by the service's own word
  bool admits_fault = true;               // false: the next fault should wait
  std::string violation;                  // that the judge is going to find; usually empty
  bool held = false;                      // the workload keeps operations from completing
  // Incomplete operations tie up so much, such as coins, that a repeated one may clash with them.
  bool is_crowded = false;
};

class Workload {
 public:
  virtual ~Workload() = default;

  // Before the subject starts, if the run is one of several that keep the system's data. The folder
  // is theirs, for what later runs compare with. It may not exist yet.
  [[nodiscard]] virtual Status join_series(const std::string& /*folder*/) { return {}; }
  // The subject has started. Runs the loop until operations can be sent.
  [[nodiscard]] virtual Status start(const targets::Say& say) = 0;
  // The history is open, and `extra` stays valid while the loop runs. May run the loop. After an
  // error, the run ends without load, faults or verdict.
  [[nodiscard]] virtual Status first_operation(ExtraOperations& /*extra*/,
                                               const targets::Say& /*say*/,
                                               const std::function<bool()>& /*cancelled*/) {
    return {};
  }
  // Before begin(). `stalled`: how long the machine or the run's loop has stalled so far.
  virtual void watch_stalls(const std::function<Duration()>& /*stalled*/) {}
  // The load begins.
  virtual void begin() {}

  // ---- the load, after start() ----
  [[nodiscard]] virtual Generator& generator() = 0;
  [[nodiscard]] virtual Client& client() = 0;
  // For its own kinds of fault. Null: it has none.
  [[nodiscard]] virtual fault::WorkloadControl* fault_control() { return nullptr; }
  [[nodiscard]] virtual Lifetime lifetime() const { return Lifetime::Lasting; }
  // How long an Immediate operation is worth waiting for once the load has ended.
  [[nodiscard]] virtual Duration answer_limit() const { return seconds(10); }
  // Of keys, payloads and think times.
  [[nodiscard]] virtual std::uint64_t seed() const = 0;
  // The longest pause of a client between two attempts.
  [[nodiscard]] virtual Duration longest_retry() const { return kLongestRetry; }
  // Whether a new operation may be sent now. Retries are never held back.
  [[nodiscard]] virtual bool admit() { return !load_paused_; }
  // How long the workload itself has kept operations from completing since then. That time counts
  // towards no limit of the run.
  [[nodiscard]] virtual Duration suspended_since(Instant /*since*/) const { return {}; }
  // What it has kept back on purpose since the last call, for the records.
  [[nodiscard]] virtual std::vector<record::OwnDelay> take_holds() { return {}; }
  // False while it is still finding out whether the system has recovered from the last fault. A
  // probe waits for that.
  [[nodiscard]] virtual bool is_settled() const { return true; }
  // Why going on is pointless, if it is. `rejecting`: the last answer was an error that will not
  // pass by itself, or the load is over.
  [[nodiscard]] virtual std::optional<std::string> hopeless(bool /*rejecting*/) {
    return std::nullopt;
  }

  // After start(): the check of each line of the client's history, for alarms. May be empty.
  [[nodiscard]] virtual record::LineCheck history_check() const { return {}; }

  // ---- see fault::OperationControl. By default, no fault sees a takeover ----
  [[nodiscard]] virtual std::vector<std::string> waiting(Instant /*requested_by*/) const {
    return {};
  }
  [[nodiscard]] virtual bool is_carried_out(const std::string& /*key*/) const { return false; }
  [[nodiscard]] virtual bool delays_fault() { return false; }

  // ---- for a sequence of faults (chaos/engine/fault_sequence.h) and fault::OperationControl ----
  [[nodiscard]] virtual Outcomes outcomes() { return {}; }
  // How long a recovered system may take to complete an operation.
  [[nodiscard]] virtual Duration success_limit() const { return answer_limit(); }
  // See fault::OperationControl.
  virtual void expect_fault(bool /*is_probe*/) {}
  // As admit(), for an operation that the sequence sends itself.
  [[nodiscard]] virtual bool admit_extra() { return true; }
  // Whether the system has as much work as it can do in time. Neither admit() nor admit_extra()
  // then says yes, and a fault that sends several operations sends no further one.
  [[nodiscard]] virtual bool is_saturated() const { return false; }
  // After the last cell, again and again: whether the load has to go on, so that the judge can see
  // how often operations succeed after a recovery. It must say no after a bounded time.
  [[nodiscard]] virtual bool needs_more_load() { return false; }
  // While it is paused, admit() says no.
  void pause_load(bool paused) { load_paused_ = paused; }

  // ---- only in a run that observes the system ----
  // Whether the Lasting operation with this key has taken effect for good: a payment is in a block.
  [[nodiscard]] virtual bool has_taken_effect(const std::string& /*key*/) const { return true; }
  // The caller has watched the idle system, so ask_complete() need not wait for late work. It has
  // no effect after a fault.
  virtual void skip_late_watch() {}

  // ---- the end ----
  [[nodiscard]] virtual WorkloadLabels labels() const = 0;
  // Whether every accepted operation is complete for good; `done` is called once.
  virtual void ask_complete(std::function<void(Result<bool>)> done) = 0;
  // How long ask_complete() is repeated before the run ends without a yes.
  [[nodiscard]] virtual Duration completion_limit() const { return seconds(45); }
  // How long an operation that needs no quorum any more takes to complete.
  [[nodiscard]] virtual Duration completion_without_quorum() const { return {}; }
  // The steps of Subject::finish(): see LastSteps.
  [[nodiscard]] virtual Status last_questions(const targets::Say& /*say*/) { return {}; }
  [[nodiscard]] virtual Status export_records(const targets::Say& /*say*/) { return {}; }

 private:
  bool load_paused_ = false;
};

// What a workload on a user's own system is made with. Only the loop and the system outlive it.
struct WorkloadContext {
  runtime::EventLoop& loop;
  targets::SystemSubject& system;
  const experiment::Experiment& experiment;
  const std::string& run_dir;
};

// The workload may refer to the subject, so it is destroyed first.
struct UnderTest {
  std::unique_ptr<targets::Subject> subject;
  std::unique_ptr<Workload> workload;
};

}  // namespace roulette::chaos::workload
