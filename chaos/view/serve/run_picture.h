// What the records of one run say so far: who is up, where the payments are, how long clients wait.
//
// Invariant: memory is bounded (limits.h), however long the run is; what was left out is counted.
// Records may come from several files and out of order by a few seconds: a payment that the node
// had before its client knew counts once. Nothing is judged here: verdicts are chaos/judge's.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "chaos/experiment/schedule.h"
#include "chaos/record/event_lines.h"
#include "chaos/record/tolerant_reader.h"
#include "chaos/view/serve/live_source.h"
#include "chaos/view/serve/phase_figures.h"
#include "chaos/view/serve/series.h"

namespace roulette::chaos::view::serve {

enum class ProcessStatus : std::uint8_t { Starting, Up, Away, Ended };
[[nodiscard]] const char* process_status_name(ProcessStatus status);

struct Process {
  ProcessStatus status = ProcessStatus::Starting;
  std::int64_t since_us = 0;
  std::string why;  // of its absence
  std::uint64_t absences = 0, unasked_exits = 0;
  std::optional<std::uint64_t> open_absence;
  bool unusable = false;  // away according to a `health` event alone
  bool faulted = false;   // a fault was injected while it was up: its next outage is planned
};

// Whether the system can work from `at_us` on, and the size of its quorum (a `health` event).
struct HealthChange {
  std::int64_t at_us = 0;
  std::string state, why;
  std::uint32_t threshold = 0, signers = 0;  // 0: not known
};

struct ProcessAbsence {
  std::uint64_t id = 0;  // from 1
  std::string name, why;
  ProcessStatus status = ProcessStatus::Away;
  std::int64_t from_us = 0;
  std::optional<std::int64_t> to_us;
  std::uint64_t changed = 0;  // the picture's version then
  bool planned = false;       // caused by a fault of the schedule
};

struct PhaseStart {
  std::string name;
  std::int64_t at_us = 0;
};

// When each kind of record was last heard of, on the records' clock; 0: never.
struct Heard {
  std::int64_t tool = 0, clients = 0, daemons = 0;
};

class RunPicture {
 public:
  // `with_clients`: a record of theirs comes, too. Without one (`roulette up`), payments are seen
  // from their signatures on.
  explicit RunPicture(bool with_clients = true) : with_clients_(with_clients) {}

  // Before the first event. The schedule says which faults take their victims down.
  void take_plan(experiment::Experiment plan) { plan_ = std::move(plan); }
  // Of the tool's log, a daemon's, or both merged.
  void take_event(std::string_view text);
  void take_client_record(std::string_view text);

  // CLOCK_MONOTONIC of the first event; all other times of this class are counted from there.
  [[nodiscard]] std::int64_t begin_us() const { return begin_us_; }
  [[nodiscard]] std::int64_t begin_wall_us() const { return begin_wall_us_; }
  [[nodiscard]] std::int64_t last_us() const { return last_us_; }
  // Of the record taken last: where its file has been read to.
  [[nodiscard]] std::int64_t taken_us() const { return taken_us_; }
  [[nodiscard]] const Heard& heard() const { return heard_; }
  [[nodiscard]] const std::map<std::string, Process>& processes() const { return processes_; }
  [[nodiscard]] const std::deque<ProcessAbsence>& absences() const { return absences_; }
  [[nodiscard]] std::uint64_t absences_left_out() const { return absences_left_out_; }
  [[nodiscard]] const std::deque<HealthChange>& health() const { return health_; }
  [[nodiscard]] const std::vector<PhaseStart>& phases() const { return phases_; }
  [[nodiscard]] const std::string& not_started() const { return not_started_; }  // why, or empty
  [[nodiscard]] const std::string& alarm() const { return alarm_; }  // the first, or empty
  [[nodiscard]] std::optional<std::int64_t> load_begin_us() const {
    return figures_.load_begin_us();
  }
  // With the seed and the duration that the run has used, once its records have named them.
  [[nodiscard]] const std::optional<experiment::Experiment>& plan() const { return plan_; }
  [[nodiscard]] const std::optional<experiment::Schedule>& schedule() const { return schedule_; }
  [[nodiscard]] const std::set<std::int64_t>& injected() const { return injected_; }  // fault ids
  [[nodiscard]] std::optional<std::int64_t> last_injected() const { return last_injected_; }
  [[nodiscard]] const Series& series() const { return series_; }
  [[nodiscard]] const RecentSeconds& recent() const { return recent_; }
  // Grows with every change of who is up or of the phase.
  [[nodiscard]] std::uint64_t version() const { return version_; }

  [[nodiscard]] std::uint64_t total(PaymentStep step) const;
  [[nodiscard]] std::uint64_t settled_below(std::uint32_t depth) const;
  [[nodiscard]] std::uint32_t height() const { return blocks_.empty() ? 0 : blocks_.back().height; }
  [[nodiscard]] bool knows_blocks() const { return last_block_index_ > 0; }
  struct Waiting {
    std::uint64_t payments = 0;
    std::int64_t oldest_us = 0;  // since when, 0 where there is none
  };
  [[nodiscard]] Waiting unanswered() const;  // asked, and neither accepted nor refused for good
  [[nodiscard]] Waiting unsent() const;      // accepted, and not at the node
  [[nodiscard]] std::uint64_t given_up() const { return given_up_; }  // not followed any more
  [[nodiscard]] std::int64_t last_sent_us() const { return last_sent_us_; }
  [[nodiscard]] std::int64_t last_accepted_us() const { return last_accepted_us_; }
  [[nodiscard]] const PhaseFigures& figures() const { return figures_; }
  // As the load's stop rules have them (chaos/engine/load/load.h).
  [[nodiscard]] double error_rate() const;
  [[nodiscard]] double p99_ms() const;

 private:
  struct Asked {
    std::int64_t asked_us = 0, intended_us = 0;
  };
  struct Accepted {
    std::int64_t accepted_us = 0;
    bool is_signed = false;
  };
  struct Early {
    std::int64_t at_us = 0;
    bool is_signed = false, sent = false;
  };
  struct Block {
    std::uint32_t height = 0;
    std::uint64_t payments = 0;
  };

  [[nodiscard]] std::int64_t since_begin(std::int64_t t_us);
  void count(PaymentStep step, std::int64_t at_us, std::uint32_t number = 1);
  void take_tool_event(std::string_view event, record::FieldReader& line, std::int64_t at_us);
  void take_exit(const record::ExitedEvent& exited, std::int64_t at_us);
  void take_fault(const record::FaultEvent& fault, std::int64_t at_us);
  [[nodiscard]] bool takes_nothing_down(std::uint64_t fault_id) const;
  void take_health(const record::HealthEvent& health, std::int64_t at_us);
  void take_signed(const SignedPayment& news, std::int64_t at_us);
  void take_block(const AppliedBlock& block, std::int64_t at_us);
  void take_answer(record::FieldReader& line, std::int64_t at_us);
  void accepted(std::uint64_t key, std::string_view id, std::int64_t at_us);
  void remember_early(std::uint64_t id, std::int64_t at_us, bool sent);
  void note_outcome(std::int64_t at_us, bool error);
  void enter_phase(const std::string& name, std::int64_t at_us);
  void change(const std::string& name, ProcessStatus status, const std::string& why,
              std::int64_t at_us);
  void leave(const std::string& name, const std::string& why, std::int64_t at_us);
  void mark_unusable(std::int64_t at_us);
  ProcessAbsence* changed_absence(const Process& process);
  Process* process(const std::string& name, std::int64_t at_us);

  bool with_clients_;
  const LiveSource* source_ = &live_source();
  record::LineParser parser_;
  std::int64_t begin_us_ = 0, begin_wall_us_ = 0, last_us_ = 0, taken_us_ = 0;
  Heard heard_;
  std::map<std::string, Process> processes_;
  std::deque<ProcessAbsence> absences_;
  std::uint64_t next_absence_ = 1, absences_left_out_ = 0, version_ = 0;
  std::deque<HealthChange> health_;
  std::map<std::string, std::string> unusable_;  // by the last `health` event, with why
  std::vector<PhaseStart> phases_;
  std::string not_started_, alarm_;
  std::optional<experiment::Experiment> plan_;
  std::optional<experiment::Schedule> schedule_;  // drawn again when the load begins
  std::set<std::int64_t> injected_;
  std::optional<std::int64_t> last_injected_;
  bool supervised_ = false;  // `up` and `down` events are written; otherwise only faults tell

  Series series_;
  RecentSeconds recent_;
  std::array<std::uint64_t, kSteps> totals_{};
  std::unordered_map<std::uint64_t, Asked> asked_;            // by key
  std::unordered_map<std::uint64_t, std::uint64_t> creates_;  // operation -> key, unanswered
  std::unordered_map<std::uint64_t, Accepted> accepted_;      // by payment, not sent yet
  std::unordered_map<std::uint64_t, Early> early_;            // by payment
  std::deque<std::pair<std::int64_t, std::uint64_t>> early_order_;
  std::uint64_t given_up_ = 0;
  std::deque<Block> blocks_;
  std::uint64_t buried_ = 0;  // payments of blocks that are no longer kept
  std::int64_t last_block_index_ = 0;
  std::int64_t last_sent_us_ = 0, last_accepted_us_ = 0;
  PhaseFigures figures_;
  std::deque<double> newest_ms_;
  std::deque<std::pair<std::int64_t, bool>> outcomes_;  // of the last second; true: an error
};

}  // namespace roulette::chaos::view::serve
