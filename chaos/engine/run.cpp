// Start and load of a run: see run.h.
#include "chaos/engine/run.h"
#include "chaos/experiment/system_faults.h"

#include <algorithm>
#include <filesystem>
#include <functional>

#include "chaos/base/text/masks.h"
#include "chaos/engine/folder/stored_experiment.h"
#include "chaos/engine/preflight.h"
#include "chaos/engine/run_alarms.h"
#include "chaos/record/interruption.h"
#include "chaos/workload/series_files.h"
#include "common/base/strings.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::engine {
namespace {

constexpr Duration kTick = milliseconds(200);
constexpr Duration kLookAtHealth = milliseconds(200);
constexpr Duration kLookAtDisk = milliseconds(50);
constexpr Duration kSequenceStep = milliseconds(20);
constexpr Duration kFirstMetricsTimeout = seconds(10);
constexpr Duration kLookAtRules = milliseconds(100);  // a lever stops a run within a second

}  // namespace

Run::Run(experiment::Experiment experiment, const RunSettings& settings, RunWatcher& watcher)
    : e_(std::move(experiment)),
      settings_(settings),
      watcher_(watcher),
      schedule_(experiment::draw_schedule(e_)),
      stop_rules_(e_.stop) {
  facts_.schedule_hash = to_hex(schedule_.hash);
}

Result<RunEnd> Run::execute() {
  const Result<MakeUnderTest> make =
      settings_.script != nullptr
          ? MakeUnderTest([this](RunFolder& folder) { return settings_.script->make(folder); })
          : find_subject(e_, settings_.subject_flags, settings_.keep);
  if (!make) return make.error();
  if (const Status ready = prepare(); !ready) return ready.error();
  if (settings_.actor) {
    auto allowed = evidence::govern::GovernedRun::begin(*settings_.actor, e_, schedule_);
    if (!allowed) return allowed.error();
    governed_ = std::move(allowed).value();
    if (settings_.approved_s) governed_->limit_budget(*settings_.approved_s);
  }
  Result<RunEnd> end = carry_out(*make);
  if (!governed_) return end;
  const std::string run_dir = folder_ ? folder_->path() : "";
  // What never came to a verdict has its end in the log all the same, unless it has one.
  if (!end) static_cast<void>(governed_->ended(run_dir, end.error().message));
  const Status logged =
      governed_->judged(run_dir, end ? judge::verdict_name(end->verdict.verdict) : "");
  if (!logged) watcher_.say("warning: " + logged.error().message);
  return end;
}

// Nothing of a file that was not allowed is executed, and no approval is used up by a disk that is
// full.
Status Run::prepare() {
  if (e_.text.empty()) return {};  // rules are read from the file
  Result<experiment::RunRules> rules = experiment::run_rules(e_);
  if (!rules) return rules.error();
  kpi_rules_ = std::move(rules->kpis);
  if (rules->preflight.empty()) return {};
  if (settings_.actor)
    if (Status allowed = evidence::govern::GovernedRun::may_begin(*settings_.actor, e_, schedule_);
        !allowed)
      return allowed;
  return preflight(e_, rules->preflight, settings_.runs_dir, say_);
}

Status Run::set_up(const MakeUnderTest& make) {
  const std::string label =
      settings_.label.empty() ? std::filesystem::path(e_.path).stem().string() : settings_.label;
  auto folder = RunFolder::create(settings_.runs_dir, label);
  if (!folder) return folder.error();
  folder_ = std::move(folder).value();
  signals_ = std::make_unique<runtime::TerminationSignals>(folder_->loop(), [this] {
    signalled_ = true;
    interrupt({record::Stopper::Signal, "interrupted by a signal"});
  });
  watch_disk();
  log_masks_in(folder_->path());
  if (!e_.text.empty())
    if (const Status written = store_experiment(folder_->path(), e_.text); !written)
      return written.error();
  Result<workload::UnderTest> made = make(*folder_);
  if (!made) return made.error();
  subject_ = std::move(made->subject);
  workload_ = std::move(made->workload);
  if (!settings_.series_dir.empty())
    if (const Status joined = workload_->join_series(settings_.series_dir); !joined)
      return joined.error();
  if (!settings_.id_file.empty()) {
    const std::string id = std::filesystem::path(folder_->path()).filename().string();
    if (const Status written = runtime::write_file_durably(settings_.id_file, as_bytes(id));
        !written)
      return written.error();
  }
  watcher_.began(e_, folder_->path());
  if (governed_) watch_rules();
  if (const Status started = start(); !started) return not_started(started.error());
  const Status first = workload_->first_operation(*load_, say_, [this] { return stopped_; });
  if (!first) return abandoned(first.error(), "stopped before any fault");
  return {};
}

Status Run::try_first_operation() {
  const Result<MakeUnderTest> make = find_subject(e_, settings_.subject_flags, false);
  if (!make) return make.error();
  if (Status ready = set_up(*make); !ready) return ready;
  load_->close();
  health_look_->cancel();
  subject_->abandon();
  return {};
}

Result<RunEnd> Run::carry_out(const MakeUnderTest& make) {
  if (const Status ready = set_up(make); !ready) return ready.error();
  RunAlarms alarms(e_, *folder_, *subject_, *workload_, watcher_, [this](const std::string& alarm) {
    look_at_disk();
    if (!disk_was_full_) alarms_.push_back(alarm);
  });
  if (const Status driven = drive(); !driven) {
    alarms.finish();
    return not_started(driven.error());
  }
  if (governed_ && facts_.interrupted)
    if (const Status logged = governed_->stopped(facts_.interruption); !logged)
      facts_.problems.push_back("the interruption could not be written to the audit log: " +
                                logged.error().message);
  const bool load_was_cut_short =
      facts_.interrupted && record::is_operators_stop(facts_.stopped_by);
  const bool script_was_cut_short = settings_.script != nullptr && is_ended_by_death();
  heal();
  // What a script has seen so far must not be taken for all that there is.
  if (script_was_cut_short && !stopped_)
    interrupt({record::Stopper::Workload, health_.fatal_death});
  alarms.finish();
  finish(load_was_cut_short);
  Result<judge::Verdict> verdict = judge();
  if (!verdict) return verdict.error();
  return RunEnd{std::move(verdict).value(), folder_->path()};
}

// From the first process on to the last record.
void Run::watch_rules() {
  watcher_.say("governance: " + governed_->description());
  rules_ = std::make_unique<runtime::Timer>(folder_->loop(), [this] {
    const auto why = governed_->must_stop(!load_over_);
    emergency_stopped_ = why.has_value();
    if (why) return interrupt(*why);
    rules_->arm(folder_->loop().now() + kLookAtRules);
  });
  rules_->arm(folder_->loop().now());
}

void Run::watch_health() {
  health_look_ = std::make_unique<runtime::Timer>(folder_->loop(), [this] {
    health_look_->arm(folder_->loop().now() + kLookAtHealth);
    report_deaths();
    if (!stopped_) act_on_health();
  });
  health_look_->arm(folder_->loop().now() + kLookAtHealth);
}

void Run::watch_disk() {
  disk_ = std::make_unique<DiskWatch>(folder_->path());
  disk_look_ = std::make_unique<runtime::Timer>(folder_->loop(), [this] {
    disk_look_->arm(folder_->loop().now() + kLookAtDisk);
    look_at_disk();
  });
  disk_look_->arm(folder_->loop().now());
}

// Whatever the system does on a full disk is not held against it. An earlier alarm or a broken
// rule still counts.
void Run::look_at_disk() {
  const std::string& why = disk_->failure();
  if (why.empty() || std::exchange(disk_was_full_, true)) return;
  const bool had_failed =
      !alarms_.empty() || (facts_.interrupted && !record::is_operators_stop(facts_.stopped_by));
  if (facts_.interrupted && had_failed) facts_.problems.push_back(why);
  if (!had_failed) facts_.interrupted = false;
  interrupt({had_failed ? record::Stopper::Workload : record::Stopper::Machine, why});
}

void Run::report_deaths() {
  const std::size_t reported = health_.deaths.size();
  health_ = subject_->health();
  for (std::size_t i = reported; i < health_.deaths.size(); ++i) watcher_.say(health_.deaths[i]);
}

// After a death the load goes on only for as long as that can show a violation: an outage, or a
// late return. What was accepted before is still waited for.
void Run::act_on_health() {
  if (!health_.loss.empty()) return interrupt({record::Stopper::Workload, health_.loss});
  if (health_.fatal_death.empty()) return;
  if (!began_load_) return interrupt({record::Stopper::Workload, health_.fatal_death});
  subject_->revive();
  if (load_ends_at_) return;
  const bool measures_outage = workload_->lifetime() == workload::Lifetime::Immediate;
  load_ends_at_ =
      folder_->loop().now() + (measures_outage ? workload_->answer_limit() : Duration{});
  watcher_.say("the run cannot pass any more, so it ends early");
}

bool Run::is_ended_by_death() const {
  return load_ends_at_ && folder_->loop().now() >= std::max(*load_ends_at_, health_.overdue_at);
}

void Run::phase(const std::string& name, record::PhaseEvent event) {
  event.stalls = subject_->take_stalls();
  event.holds = subject_->take_holds();
  for (record::OwnDelay& hold : workload_->take_holds()) event.holds.push_back(std::move(hold));
  event.series_full =
      !settings_.series_dir.empty() && workload::is_series_full(settings_.series_dir);
  folder_->phase(name, std::move(event));
  watcher_.phase(name, subject_->victims());
}

// The first stop is the one that is recorded: a later signal must not hide a broken rule.
void Run::interrupt(const record::Interruption& stop) {
  look_at_disk();  // it may be the cause
  stopped_ = true;
  if (subject_) subject_->cancel_start();
  if (!facts_.interrupted) {
    facts_.interrupted = true;
    facts_.interruption = stop.why;
    facts_.stopped_by = stop.by;
  }
  watcher_.say(stop.why);
  folder_->loop().stop();
}

Status Run::start() {
  // Flags can override these two, and the live page redraws the schedule from them.
  phase("setup", {.seed = e_.seed, .duration_s = e_.workload.duration_s});
  faults_ = std::make_unique<FaultEngine>(folder_->loop(), folder_->log(), subject_->victims(),
                                          subject_->points(), e_, schedule_);
  subject_->watch(faults_.get(), faults_.get());
  was_started_ = true;
  watch_health();
  if (Status up = subject_->start(say_); !up) return up;
  if (Status up = workload_->start(say_); !up) return up;
  if (Status written = folder_->write("environment.json", subject_->environment_json()); !written)
    return written;
  auto load =
      Load::create(folder_->loop(), e_.workload, *workload_, folder_->path() + "/history.ndjson");
  if (!load) return load.error();
  load_ = std::move(load).value();
  if (experiment::follows_operations(e_)) {
    load_->watch_new([this](const std::vector<std::string>& marks) {
      subject_->points().follow(folder_->loop().now(), marks);
    });
  }
  const auto hits_client = [](const experiment::FaultRule& rule) {
    return rule.target.workload == experiment::kClient;
  };
  if (std::ranges::any_of(e_.faults, hits_client))
    faulty_client_ = std::make_unique<FaultyClient>(*load_, [this] { return faults_->fired(); });
  operations_ = std::make_unique<RunOperations>(*workload_, *load_);
  faults_->reach(
      {workload_->fault_control(), faulty_client_.get(), subject_->network(), operations_.get()});
  return look_at_kpis();
}

// Whoever cannot see his figures when all is well would not see them when it burns.
Status Run::look_at_kpis() {
  if (kpi_rules_.empty()) return {};
  kpis_ = std::make_unique<KpiWatch>(kpi_rules_);
  static_cast<void>(folder_->loop().run_until(
      [this] { return stopped_ || kpis_->all_there().ok(); }, kFirstMetricsTimeout));
  if (stopped_) return Error{ErrorKind::Preflight, facts_.interruption};
  return kpis_->all_there();
}

Error Run::not_started(const Error& error) {
  return abandoned(error, std::string(subject_->name()) + " did not start");
}

Error Run::abandoned(const Error& error, const std::string& context) {
  if (load_) load_->close();  // stopping the subject runs the loop, and nothing more may be sent
  health_look_->cancel();
  look_at_disk();
  report_deaths();
  // It is the likely cause of the error.
  if (!health_.fatal_death.empty() && !facts_.interrupted) {
    facts_.interrupted = true;
    facts_.interruption = health_.fatal_death;
  }
  subject_->abandon();
  // No verdict will say it.
  const std::string& why = facts_.interrupted ? facts_.interruption : error.message;
  record::write_event(folder_->log(), record::NotStartedEvent::kEvent,
                      record::NotStartedEvent{why});
  if (facts_.interrupted) return Error{ErrorKind::Preflight, facts_.interruption};
  if (error.kind == ErrorKind::Usage) return error;
  return Error{ErrorKind::Preflight,
               context + ": " + error.message + " (logs: " + folder_->path() + "/work)"};
}

Status Run::drive() {
  began_load_ = true;
  Status driven;
  if (settings_.script == nullptr)
    load_phase();
  else
    driven = settings_.script->drive(
        {*folder_, *faults_, *load_, [this] { return stopped_ || is_ended_by_death(); },
         [this](const std::string& problem) { facts_.problems.push_back(problem); }});
  load_->stop();
  faults_->end();
  load_over_ = true;
  report_schedule();
  return driven;
}

void Run::report_schedule() {
  const LoadCounts counts = load_->counts();
  if (counts.late + counts.skipped == 0) return;
  watcher_.say("the load fell behind its schedule: " + counted(counts.late, "request") +
               " sent late, " + std::to_string(counts.skipped) + " never sent");
}

void Run::load_phase() {
  workload_->watch_stalls([this] { return folder_->stalled(); });
  workload_->begin();
  subject_->begin();
  began_ = folder_->loop().now();
  phase("undisturbed");
  load_->begin(began_);
  faults_->begin(began_);
  if (e_.sequence) begin_sequence();
  tick_ = std::make_unique<runtime::Timer>(folder_->loop(), [this] { tick(); });
  tick_->arm(began_ + kTick);
  folder_->loop().run();
  if (!sequence_) return;
  sequence_step_->cancel();
  tick_->cancel();
  if (!sequence_->problem().empty()) facts_.problems.push_back(sequence_->problem());
}

void Run::begin_sequence() {
  runtime::EventLoop& loop = folder_->loop();
  const auto send = [this, endpoint = std::size_t{0}]() mutable {
    if (!load_over_) load_->request(endpoint++ % workload_->client().endpoints().size());
  };
  sequence_ = std::make_unique<FaultSequence>(
      e_, schedule_, *faults_, *workload_,
      FaultSequence::Requests{send, [this] { return load_->counts().open; }},
      subject_->return_limit(), began_);
  sequence_step_ = std::make_unique<runtime::Timer>(loop, [this, &loop] {
    if (stopped_ || load_over_) return;
    sequence_step_->arm(loop.now() + kSequenceStep);
    note_disturbed_phase(loop.now());
    sequence_->advance(loop.now());
    if (sequence_->finished()) loop.stop();
  });
  faults_->on_injection([this, &loop] { sequence_step_->arm(loop.now()); });
  sequence_step_->arm(began_);
}

void Run::note_disturbed_phase(Instant now) {
  if (disturbed_ || now < began_ + seconds(e_.workload.undisturbed_s)) return;
  disturbed_ = true;
  phase("disturbed");
}

void Run::tick() {
  const Instant now = folder_->loop().now();
  note_disturbed_phase(now);
  show(now);
  if (const auto why = stop_rules_.broken(*load_, now)) interrupt({record::Stopper::Rule, *why});
  if (const auto why = kpis_ ? kpis_->broken(now) : std::nullopt; why && !stopped_)
    interrupt({record::Stopper::Rule, *why});
  if (!load_->broken().empty()) interrupt({record::Stopper::Workload, load_->broken()});
  stop_if_hopeless();
  if (is_ended_by_death()) return folder_->loop().stop();
  if (workload_->is_settled()) faults_->count_successes(load_->counts().acknowledged);
  if (sequence_ && !stopped_) return tick_->arm(now + kTick);  // it ends the load itself
  if (!faults_->settled()) faults_pending_at_ = now;
  const bool waits = now < faults_pending_at_ + seconds(2);  // with some load after the last fault
  // Probes are completed, because only the load can give them a result. Each waits for restarts.
  const auto probes = static_cast<std::int64_t>(faults_->begun_probes());
  has_probed_ = has_probed_ || probes > 0;
  const Duration overtime =
      probes > 0 ? subject_->return_limit() * probes : seconds(waits ? settings_.overtime_s : 0);
  const Duration length = seconds(e_.workload.duration_s) + overtime;
  // A probe's length is not known before, so it may leave no time to watch its recovery.
  const auto watches = [&] { return has_probed_ && probes == 0 && workload_->needs_more_load(); };
  if (stopped_ || (load_time(now) >= length && !watches())) return folder_->loop().stop();
  tick_->arm(now + kTick);
}

// A suspended workload admits few new operations, so that time is not taken from the load.
Duration Run::load_time(Instant now) const {
  if (sequence_) return now - began_;
  return (now - began_) - workload_->suspended_since(began_) - faults_->postponed();
}

void Run::stop_if_hopeless() {
  const int status = load_->counts().last_status;
  const bool lasting_error = status != 0 && status < 500 && status != 408 && status != 429;
  if (const auto why = workload_->hopeless(lasting_error || load_over_); why && !stopped_)
    interrupt({record::Stopper::Workload, "stopped early: " + *why});
}

void Run::show(Instant now) {
  LoadProgress facts;
  facts.elapsed_s = static_cast<double>(load_time(now).us) / 1e6;
  facts.load = load_->counts();
  facts.accepted = workload_->labels().accepted;
  facts.fired = faults_->fired();
  for (const experiment::FaultInstance& planned : schedule_.instances)
    facts.scheduled += planned.victims.size();  // a fault a victim, as fired() counts
  if (sequence_) facts.turn = sequence_->turns();
  facts.turns = schedule_.instances.size();
  facts.quorum_status = subject_->quorum_status();
  watcher_.progress(facts);
}

}  // namespace roulette::chaos::engine
