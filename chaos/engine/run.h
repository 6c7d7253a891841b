// One experiment from its file to its verdict: start, load, faults, healing, records, judgement.
//
// Invariants: the system under test is reached only through its interfaces (chaos/targets and
// chaos/workload). A run that ends for whatever reason has ended its subject. The verdict is
// written last, so there is none if something went wrong before it. Nothing is printed here:
// progress goes to a watcher.
#pragma once

#include <ctime>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/engine/fault_sequence.h"
#include "chaos/engine/faults.h"
#include "chaos/engine/folder/disk_watch.h"
#include "chaos/engine/folder/run_folder.h"
#include "chaos/engine/kpi_watch.h"
#include "chaos/engine/load/faulty_client.h"
#include "chaos/engine/load/load.h"
#include "chaos/engine/load/run_operations.h"
#include "chaos/engine/stop_rules.h"
#include "chaos/engine/subjects.h"
#include "chaos/evidence/govern/governed_run.h"
#include "chaos/experiment/schedule.h"
#include "chaos/judge/verdict.h"
#include "common/runtime/process.h"

namespace roulette::chaos::engine {

// A run whose subject and workload have started, as a script sees it.
struct StartedRun {
  RunFolder& folder;
  FaultEngine& faults;
  Load& load;
  std::function<bool()> stopped;                    // by a signal or a rule: drive() should return
  std::function<void(const std::string&)> problem;  // the run cannot pass any more
};

// Takes the place of an experiment's timed load and schedule. Start, healing, records and verdict
// remain the engine's.
class RunScript {
 public:
  // In place of find_subject().
  [[nodiscard]] virtual Result<workload::UnderTest> make(RunFolder& folder) = 0;
  // Calls begin() of what it uses, and logs the phases. An error ends the run without a verdict.
  [[nodiscard]] virtual Status drive(const StartedRun& run) = 0;

 protected:
  ~RunScript() = default;
};

struct RunSettings {
  std::string runs_dir = "runs";
  std::string series_dir;               // see Workload::join_series(); empty: the run stands alone
  std::string label;                    // in the run folder's name; empty: the file's name
  std::string id_file;                  // gets the run folder's name; empty: none
  bool keep = false;                    // keeps work/
  std::optional<std::uint32_t> heal_s;  // for operations to complete; nothing: the usual
  // The load goes on for at most this much longer while a fault has not fired or not recovered.
  std::uint32_t overtime_s = 0;
  FlagValues subject_flags;
  std::optional<evidence::govern::Actor> actor;  // nothing: no rules but the experiment's own
  // Its share of an exploration's approved minutes, if other runs use them at the same time.
  std::optional<std::uint32_t> approved_s;
  RunScript* script = nullptr;  // null: the experiment's load and schedule
};

struct RunEnd {
  judge::Verdict verdict;
  std::string run_dir;
};

struct LoadProgress {
  double elapsed_s = 0;
  LoadCounts load;
  const char* accepted = "acknowledged";  // the workload's word for `load.acknowledged`
  std::size_t fired = 0, scheduled = 0;   // faults, one a victim
  std::optional<std::size_t> turn;        // in a sequence: the fault that is being tried,
  std::size_t turns = 0;                  // of so many
  targets::QuorumStatus quorum_status;
};

class RunWatcher {
 public:
  virtual void began(const experiment::Experiment& experiment, const std::string& run_dir) = 0;
  virtual void phase(const std::string& name, const targets::Victims& victims) = 0;
  virtual void say(const std::string& line) = 0;
  virtual void progress(const LoadProgress& facts) = 0;  // several times a second
  virtual void alarm(const std::string& line) { say(line); }

 protected:
  ~RunWatcher() = default;
};

class Run {
 public:
  // An experiment without `text` has no file to be judged again from, so it gets no journal.
  Run(experiment::Experiment experiment, const RunSettings& settings, RunWatcher& watcher);
  [[nodiscard]] Result<RunEnd> execute();
  // In place of execute(), for a dry run: starts the subject, carries out the workload's first
  // operation, and stops. No load, no fault, no verdict, and no governance.
  [[nodiscard]] Status try_first_operation();
  // Why it was stopped, also where execute() returned an error.
  [[nodiscard]] bool signalled() const { return signalled_; }
  [[nodiscard]] bool emergency_stopped() const { return emergency_stopped_; }
  // How far it came, likewise.
  [[nodiscard]] bool logged() const { return governed_ != nullptr; }
  [[nodiscard]] bool began_load() const { return began_load_; }
  // When it is over: the parts that died by themselves, and what was undone and is left.
  [[nodiscard]] const std::vector<std::string>& deaths() const { return health_.deaths; }
  [[nodiscard]] Cleanup cleanup() const { return was_started_ ? subject_->cleanup() : Cleanup{}; }

 private:
  [[nodiscard]] Status prepare();
  [[nodiscard]] Result<RunEnd> carry_out(const MakeUnderTest& make);
  [[nodiscard]] Status set_up(const MakeUnderTest& make);
  void watch_rules();
  void watch_health();
  void watch_disk();
  void look_at_disk();
  void report_deaths();
  void act_on_health();
  [[nodiscard]] bool is_ended_by_death() const;
  void phase(const std::string& name, record::PhaseEvent event = {});
  void interrupt(const record::Interruption& stop);
  [[nodiscard]] Status start();
  [[nodiscard]] Status look_at_kpis();
  [[nodiscard]] Error abandoned(const Error& error, const std::string& context);
  [[nodiscard]] Error not_started(const Error& error);

  [[nodiscard]] Status drive();
  void load_phase();
  void begin_sequence();
  void note_disturbed_phase(Instant now);
  void tick();
  [[nodiscard]] Duration load_time(Instant now) const;
  void report_schedule();
  void stop_if_hopeless();
  void show(Instant now);

  // Its end (run_end.cpp).
  void heal();
  void await_completion();
  [[nodiscard]] bool has_seen_violation();
  [[nodiscard]] bool quorum_is_gone();
  void heal_without_quorum();
  void finish(bool load_was_cut_short);
  void close_log();
  [[nodiscard]] Status resolve();
  [[nodiscard]] Result<judge::Verdict> judge();
  [[nodiscard]] Result<judge::Verdict> written_verdict();
  [[nodiscard]] Result<judge::Verdict> judge_records();

  experiment::Experiment e_;
  RunSettings settings_;
  RunWatcher& watcher_;
  experiment::Schedule schedule_;
  std::unique_ptr<evidence::govern::GovernedRun> governed_;  // where there is an actor
  // Destroyed in reverse: clients and faults before what they work on.
  std::unique_ptr<RunFolder> folder_;
  std::unique_ptr<DiskWatch> disk_;
  std::unique_ptr<runtime::TerminationSignals> signals_;
  std::unique_ptr<targets::Subject> subject_;
  std::unique_ptr<workload::Workload> workload_;
  std::unique_ptr<FaultEngine> faults_;
  std::unique_ptr<FaultSequence> sequence_;  // where the file has one
  std::unique_ptr<Load> load_;
  std::unique_ptr<FaultyClient> faulty_client_;  // where the file has a fault of the client
  std::unique_ptr<RunOperations> operations_;
  std::unique_ptr<runtime::Timer> tick_, rules_, sequence_step_, health_look_, disk_look_;
  targets::Health health_;               // as last seen
  std::optional<Instant> load_ends_at_;  // after a death that keeps the run from passing
  StopRules stop_rules_;
  std::vector<experiment::KpiRule> kpi_rules_;
  std::unique_ptr<KpiWatch> kpis_;  // where there are such rules, once all has started
  judge::RunFacts facts_;
  std::vector<std::string> alarms_;  // raised while the disk had room
  std::string journal_;              // the text of journal.json, if the run has one
  Instant began_{}, faults_pending_at_{};
  bool has_probed_ = false;
  std::int64_t started_s_ = std::time(nullptr);
  bool was_started_ = false;  // the subject, perhaps in vain
  bool began_load_ = false, disturbed_ = false, load_over_ = false;
  bool stopped_ = false, disk_was_full_ = false;
  bool signalled_ = false, emergency_stopped_ = false;
  targets::Say say_ = [this](const std::string& line) { watcher_.say(line); };
};

}  // namespace roulette::chaos::engine
