// One experiment from its file to its verdict: start, load, faults, healing, records, judgement.
//
// Invariants: what is under test is reached through its seams alone (chaos/target); a run that
// ends for whatever reason has ended its subject; the verdict is written last, so where something
// went wrong before it, there is none. Nothing is printed here: a watcher is told.
#pragma once

#include <ctime>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/schedule.h"
#include "chaos/govern/governed_run.h"
#include "chaos/judge/verdict.h"
#include "chaos/run/faults.h"
#include "chaos/run/kpi_watch.h"
#include "chaos/run/run_folder.h"
#include "chaos/run/stop_rules.h"
#include "chaos/run/subjects.h"
#include "chaos/workload/payments/load.h"
#include "common/runtime/process.h"

namespace roulette::chaos {

struct RunSettings {
  std::string runs_dir = "runs";
  bool keep = false;                    // keeps work/
  std::optional<std::uint32_t> heal_s;  // for accepted withdrawals to settle; nothing: the usual
  // The load goes on for at most this much longer while a fault has not fired or not recovered.
  std::uint32_t overtime_s = 0;
  BinaryOptions binaries;
  std::optional<govern::Seat> seat;  // nothing: no rules but the experiment's own
};

struct RunEnd {
  check::Verdict verdict;
  std::string run_dir;
  bool interrupted_by_signal = false;
};

struct LoadProgress {
  double elapsed_s = 0;
  LoadCounts load;
  std::size_t fired = 0, scheduled = 0;  // faults, one a victim
  Standing standing;
};

class RunWatcher {
 public:
  virtual void began(const Experiment& experiment, const std::string& run_dir) = 0;
  virtual void phase(const std::string& name, const Victims& victims) = 0;
  virtual void say(const std::string& line) = 0;
  virtual void progress(const LoadProgress& facts) = 0;  // several times a second

 protected:
  ~RunWatcher() = default;
};

class Run {
 public:
  Run(Experiment experiment, const RunSettings& settings, RunWatcher& watcher);
  [[nodiscard]] Result<RunEnd> execute();

 private:
  [[nodiscard]] Status prepare();
  [[nodiscard]] Result<RunEnd> carry_out(const MakeSubject& make);
  void watch_rules();
  void phase(const std::string& name);
  void interrupt(const std::string& why);
  [[nodiscard]] Status start();
  [[nodiscard]] Status look_at_kpis();
  [[nodiscard]] Error abandoned(const Error& error);

  void load_phase();
  void tick();
  [[nodiscard]] Duration load_time(Instant now) const;
  void stop_if_hopeless();
  void show(Instant now);

  // Its end (run_end.cpp).
  void heal();
  void settle();
  [[nodiscard]] bool quorum_is_gone();
  void heal_without_quorum();
  void finish();
  void close_log();
  [[nodiscard]] Status resolve();
  [[nodiscard]] Result<check::Verdict> judge();
  [[nodiscard]] Result<check::Verdict> written_verdict();

  Experiment e_;
  RunSettings settings_;
  RunWatcher& watcher_;
  Schedule schedule_;
  std::unique_ptr<govern::GovernedRun> governed_;  // where there is a seat
  // Destroyed in reverse: clients and faults before what they work on.
  std::unique_ptr<RunFolder> folder_;
  std::unique_ptr<runtime::TerminationSignals> signals_;
  std::unique_ptr<Subject> subject_;
  std::unique_ptr<FaultEngine> faults_;
  std::unique_ptr<Load> load_;
  std::unique_ptr<runtime::Timer> tick_, rules_;
  StopRules stop_rules_;
  std::vector<KpiRule> kpi_rules_;
  std::unique_ptr<KpiWatch> kpis_;  // where there are such rules, once all has started
  std::vector<std::string> problems_;
  check::RunFacts facts_;
  Instant began_{}, faults_pending_at_{};
  std::int64_t started_s_ = std::time(nullptr);
  bool disturbed_ = false, load_over_ = false;
  bool stopped_ = false;
  bool signalled_ = false;
};

}  // namespace roulette::chaos
