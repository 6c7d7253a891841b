// See explore_strategy.h.
#include "chaos/explore/strategy/explore_strategy.h"

#include <algorithm>
#include <cmath>
#include <ctime>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "chaos/base/text/duration_text.h"
#include "chaos/base/text/masks.h"
#include "chaos/base/text/shell_word.h"
#include "chaos/engine/strategy/planned.h"
#include "chaos/explore/doubts.h"
#include "chaos/explore/findings.h"
#include "chaos/explore/follow_ups.h"
#include "chaos/explore/programs.h"
#include "chaos/explore/record/stored_strength.h"
#include "chaos/explore/results.h"
#include "chaos/explore/schedule.h"
#include "chaos/explore/strategy/explore_copies.h"
#include "chaos/explore/strategy/explore_dry_run.h"
#include "chaos/explore/strategy/explore_folder.h"
#include "chaos/explore/strategy/observing_script.h"
#include "chaos/explore/trial_file.h"
#include "chaos/explore/untapped.h"
#include "chaos/judge/run_journal.h"
#include "chaos/judge/strength.h"
#include "chaos/targets/agent/kept_agents.h"
#include "chaos/view/exploration/diagram.h"
#include "chaos/view/exploration/sentences.h"
#include "chaos/view/exploration/views.h"
#include "common/base/strings.h"
#include "common/runtime/clock.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::explore {
namespace {

namespace fs = std::filesystem;

constexpr double kAmpleApprovalS = 220;  // beyond a run's load and overhead
constexpr double kSpareLoad = 1.5;       // of a run's time for cells, since costs are estimates
constexpr double kLeadS = 10;            // until a run's first cell can begin
// In a row. Before there is a plan, an error is rarely one that passes.
constexpr int kMostErrors = 3, kMostErrorsBeforePlan = 2;
constexpr char kNoVerdictReason[] =
    "this run has no verdict, so it may have failed: explore again with --fresh";

struct Trial {
  Purpose purpose = Purpose::Cells;
  CellList cells = {};
  double load_s = HUGE_VAL;  // for how long its cells may begin
  std::size_t finding = 0;   // of a repetition
  std::size_t run = 0;       // its place in Exploration::runs
  double reserved_s = 0;     // of the approved minutes, beyond what the audit log has taken
  bool gives_way = false;    // it was stopped to make room for the repetitions of a finding
};

class ExploreStrategy final : public engine::Strategy {
 public:
  // `copies` is null for the system itself. The arguments must outlive it.
  ExploreStrategy(const ExploreOptions& options, const experiment::Experiment& explored,
                  const experiment::ExploreScope& scope, ExploreFolder& folder,
                  engine::CopyRunner* copies);

  Result<std::optional<engine::PlannedRun>> next() override;
  Status record(const engine::RunResult& run) override;
  Result<int> conclude() override;
  bool judges_errors() const override { return true; }  // see take_error()

 private:
  [[nodiscard]] double spent_s() const { return runtime::monotonic_s() - began_s_; }
  [[nodiscard]] Schedule schedule() const {
    return {state_, workload_, copies_ != nullptr ? copies_->capacity() : 1};
  }
  [[nodiscard]] bool is_repeating() const {
    return std::ranges::any_of(under_way_,
                               [](const auto& one) { return is_repetition(one.second.purpose); });
  }
  [[nodiscard]] std::nullopt_t end(const std::string& why);
  void stop(const std::string& why);
  void make_room_for_repetitions();
  [[nodiscard]] std::optional<Trial> choose(double approved_s);
  [[nodiscard]] std::optional<Trial> within_budget(Trial trial, double approved_s);
  [[nodiscard]] std::string heading(const Trial& trial) const;
  [[nodiscard]] Status take(const Trial& trial, const engine::RunEnd& end);
  [[nodiscard]] Status take_failure(const Trial& trial, const RunOutcome& outcome);
  void take_error(const Trial& trial, const engine::RunResult& run, const Error& error);
  [[nodiscard]] Status plan(const std::string& run_dir);
  void add_and_warn(const CellPlan& plan);
  void print_plan(const char* heading) const;
  void add_strength(const judge::Verdict& verdict);
  [[nodiscard]] Status save();
  void print_how_to_continue() const;

  const ExploreOptions& options_;
  const experiment::Experiment& explored_;
  const experiment::ExploreScope& scope_;
  const WorkloadCells workload_ = workload_cells(explored_);
  ExploreFolder& folder_;
  Exploration& state_ = folder_.exploration;
  engine::CopyRunner* const copies_;
  const double budget_s_ = options_.minutes.value_or(kDefaultExploreMinutes) * 60;
  const double began_s_ = runtime::monotonic_s(), used_before_s_ = state_.used_s;
  std::map<std::uint32_t, Trial> under_way_;  // by copy; 0 is the system itself
  std::optional<ObservingScript> observer_;
  std::optional<judge::Strength> strength_;  // of all runs with a verdict
  std::string operation_;                    // as their verdicts call it
  std::string why_no_strength_;
  bool is_prepared_ = copies_ == nullptr;  // the first copy has had its run without faults
  bool has_tried_ = false;                 // in this call
  int errors_in_a_row_ = 0;
  bool approval_used_up_ = false;
};

// A verdict.json has only the number of its points, so the earlier runs are judged again.
ExploreStrategy::ExploreStrategy(const ExploreOptions& options,
                                 const experiment::Experiment& explored,
                                 const experiment::ExploreScope& scope, ExploreFolder& folder,
                                 engine::CopyRunner* copies)
    : options_(options), explored_(explored), scope_(scope), folder_(folder), copies_(copies) {
  for (std::size_t i = 0; i < state_.runs.size(); ++i) {
    const RunEntry& run = state_.runs[i];
    if (run.took_s == 0) rule_out_pass(i, kNoVerdictReason, state_);
    if (run.verdict == "error") continue;
    const Result<judge::Verdict> verdict = judge::judge_folder(folder_.path / run.folder);
    if (verdict)
      add_strength(*verdict);
    else
      why_no_strength_ = run.folder + " cannot be judged again: " + verdict.error().message;
  }
  state_.ending.clear();
  // No other cell can hold without them.
  for (const std::size_t i : closing_cells(state_)) state_.cells[i].attempts = 0;
  if (state_.findings.empty() && reopen_tagged_upgrades(*explored_.system, state_))
    std::cerr << "the upgrade is tried again, because its tag may have moved: name the image by "
                 "its digest to avoid that\n";
}

void ExploreStrategy::add_strength(const judge::Verdict& verdict) {
  strength_ = strength_ ? judge::combined(*strength_, verdict.strength) : verdict.strength;
  operation_ = verdict.labels.operation;
}

Status ExploreStrategy::save() {
  state_.used_s = used_before_s_ + spent_s();
  state_.left_s = std::round(schedule().left_s(std::time(nullptr)));
  if (!strength_) return folder_.save();
  const std::string sentence = why_no_strength_.empty()
                                   ? judge::strength_sentence(*strength_, operation_)
                                   : "unknown, because " + why_no_strength_;
  const Status kept = engine::write_files(folder_.path, {{kStrengthFile, sentence + "\n"}});
  return kept ? folder_.save() : kept;
}

// ---- the next run ----

// A run that is under way may still change that.
std::nullopt_t ExploreStrategy::end(const std::string& why) {
  if (under_way_.empty()) state_.ending = why;
  return std::nullopt;
}

void ExploreStrategy::stop(const std::string& why) {
  if (state_.ending.empty()) state_.ending = why;
  if (copies_ != nullptr) copies_->end_runs();
}

// Without --keep-going, the other runs matter only if the finding cannot be repeated.
void ExploreStrategy::make_room_for_repetitions() {
  if (options_.keep_going || copies_ == nullptr || is_repeating()) return;
  for (auto& [copy, trial] : under_way_) trial.gives_way = true;
  copies_->end_runs();
}

std::optional<Trial> ExploreStrategy::choose(double approved_s) {
  if (!state_.ending.empty()) return std::nullopt;
  if (fails_without_faults(state_)) return end("it stopped at a finding");
  if (state_.cells.empty() || !is_prepared_) {
    if (!under_way_.empty()) return std::nullopt;
    return within_budget({state_.cells.empty() ? Purpose::Observe : Purpose::Prepare}, approved_s);
  }
  if (options_.observe) return end("--observe: no fault was injected");
  if (const std::optional<Repetition> next = next_repetition(state_, options_.keep_going)) {
    const ExplorationFinding& finding = state_.findings[next->finding];
    const bool shrinks = !finding.repeated_run.empty() && next->cells.size() < finding.cells.size();
    return within_budget(
        {shrinks ? Purpose::Shrink : Purpose::Repeat, next->cells, HUGE_VAL, next->finding},
        approved_s);
  }
  if (!options_.keep_going && is_repeating()) return std::nullopt;
  if (!options_.keep_going && has_reproduction(state_)) {
    stop("it stopped at a finding");
    return std::nullopt;
  }
  const Schedule times = schedule();
  const double fits_s = std::min(budget_s_ - spent_s(), approved_s) - times.overhead_s();
  CellList cells = times.next_cells(fits_s);
  if (cells.empty()) {
    const auto waits = [](const Cell& cell) {
      return cell.is_open() && cell.tier != Tier::Closing;
    };
    return end(std::ranges::any_of(state_.cells, waits) ? "no run can get past a closing cell"
                                                        : "every cell was tried");
  }
  const auto is_alone = [this](const auto& one) {
    return one.second.purpose == Purpose::Cells &&
           needs_idle_machine(state_.cells[one.second.cells.front()]);
  };
  if (std::ranges::any_of(under_way_, is_alone) ||
      (!under_way_.empty() && needs_idle_machine(state_.cells[cells.front()])))
    return std::nullopt;
  const double first_s = times.cell_s(state_.cells[cells.front()]);
  const double load_s = std::max(std::min(fits_s, kSpareLoad * times.load_s()), first_s) + kLeadS;
  const bool is_one = cells.size() == closing_cells(state_).size() + 1;
  return within_budget({Purpose::Cells, std::move(cells), is_one ? HUGE_VAL : load_s}, approved_s);
}

// Whatever its budget is, a call tries one run of cells, and repeats a finding three times. That
// does not apply to approved minutes.
std::optional<Trial> ExploreStrategy::within_budget(Trial trial, double approved_s) {
  const Schedule times = schedule();
  double least_s = trial.cells.empty() ? 1 : times.overhead_s();
  for (const std::size_t i :
       std::span(trial.cells).first(trial.purpose == Purpose::Cells ? 1 : trial.cells.size()))
    least_s += times.cell_s(state_.cells[i]);
  const bool is_due = !has_tried_ || (trial.purpose == Purpose::Repeat && trial.cells.size() == 1);
  approval_used_up_ = approved_s < least_s;
  if (approval_used_up_) return end("the approved minutes are used up");
  if (!is_due && budget_s_ - spent_s() < least_s)
    return end(formatted("the budget (--minutes %g) is used up", budget_s_ / 60));
  trial.load_s = std::min(trial.load_s, approved_s);
  return trial;
}

std::string ExploreStrategy::heading(const Trial& trial) const {
  const std::string run = "run " + std::to_string(trial.run + 1) + ": ";
  if (trial.purpose == Purpose::Observe) return run + "observing, without faults";
  if (trial.purpose == Purpose::Prepare) return run + "starting the first copy, without faults";
  const std::size_t count =
      trial.cells.size() - (is_repetition(trial.purpose) ? 0 : closing_cells(state_).size());
  const std::string cells =
      count == 1 ? state_.cells[trial.cells.front()].sentence : counted(count, "cell");
  if (trial.purpose == Purpose::Repeat) return run + "repeating the finding: " + cells;
  if (trial.purpose == Purpose::Shrink) return run + "trying the finding with less: " + cells;
  return run + cells +
         formatted(" (%zu at once; %.1f of %g minutes used)", under_way_.size() + 1, spent_s() / 60,
                   budget_s_ / 60);
}

Result<std::optional<engine::PlannedRun>> ExploreStrategy::next() {
  const Result<std::optional<std::uint32_t>> approved =
      engine::approved_seconds(explored_, options_);
  if (!approved && state_.runs.empty()) return approved.error();
  // The log counts runs under way with their whole duration, and they may give minutes back.
  if (!approved) return std::optional<engine::PlannedRun>(end(approved.error().message));
  double approved_s = approved->value_or(UINT32_MAX);
  for (const auto& [copy, one] : under_way_) approved_s -= one.reserved_s;
  std::optional<Trial> trial = choose(approved_s);
  if (!trial) return std::optional<engine::PlannedRun>();
  trial->run = state_.runs.size();
  RunEntry& entry = state_.runs.emplace_back(RunEntry{.folder = "",
                                                      .purpose = trial->purpose,
                                                      .cells = ids_of(state_, trial->cells),
                                                      .verdict = "error",
                                                      .summary = "it has not finished",
                                                      .started_s = std::time(nullptr)});
  if (copies_ != nullptr) entry.copy = copies_->take_copy(is_repetition(trial->purpose));
  Result<experiment::Experiment> experiment = trial_experiment(explored_, state_, trial->load_s);
  if (!experiment) return experiment.error();
  engine::PlannedRun planned{std::move(experiment).value(), heading(*trial)};
  if (trial->purpose == Purpose::Observe)
    planned.script = &observer_.emplace(planned.experiment, workload_, options_);
  planned.copy = entry.copy.value_or(0);
  if (const double duration_s = planned.experiment.workload.duration_s;
      approved->has_value() && copies_ != nullptr) {
    const double share_s =
        std::min(approved_s, duration_s + schedule().overhead_s() + kAmpleApprovalS);
    planned.approved_s = static_cast<std::uint32_t>(share_s);
    trial->reserved_s = std::max(0.0, share_s - duration_s);
  }
  has_tried_ = has_tried_ || !trial->cells.empty();
  under_way_.emplace(planned.copy, std::move(*trial));
  if (const Status saved = save(); !saved) return saved.error();
  return std::optional(std::move(planned));
}

// ---- its result ----

Status ExploreStrategy::record(const engine::RunResult& run) {
  const Trial trial = under_way_.extract(run.copy).mapped();
  if (!is_prepared_ && !run.stopped &&
      (!run.end || run.end->verdict.verdict == judge::VerdictKind::Inconclusive))
    std::cerr << "note: a copy reaches only its own parts. If the system needs another server, "
                 "pass --copies 0\n";
  state_.runs.at(trial.run).took_s = run.took_s;
  state_.used_s = used_before_s_ + spent_s();
  const Status taken = run.end ? take(trial, *run.end) : Status{};
  if (run.end && taken)
    errors_in_a_row_ = 0;
  else
    take_error(trial, run, run.end ? taken.error() : run.end.error());
  if (run.stopped) stop("it was stopped");
  return targets::both(taken, save());
}

// It costs one run. An observing run that has begun cannot be made up for: it has no cell that
// could stand for its unknown verdict. A run that has not begun is the last in the list, and stays
// there only if the audit log has it.
void ExploreStrategy::take_error(const Trial& trial, const engine::RunResult& run,
                                 const Error& error) {
  const bool observes = trial.purpose == Purpose::Observe;
  if (!trial.gives_way) ++errors_in_a_row_;
  const bool goes_on = errors_in_a_row_ < (observes ? kMostErrorsBeforePlan : kMostErrors) &&
                       error.kind != ErrorKind::Usage && !(observes && run.began_load);
  if (!goes_on && !run.stopped) stop("a run ended with an error: " + error.message);
  if (run.end)
    return rule_out_pass(trial.run, "its result could not be used: " + error.message, state_);
  state_.runs.at(trial.run).summary = error.message;
  if (run.began_load) return rule_out_pass(trial.run, kNoVerdictReason, state_);
  if (!run.logged && (goes_on || !observes)) state_.runs.pop_back();
  if (copies_ != nullptr && is_prepared_ && !trial.gives_way) copies_->reduce();
}

Status ExploreStrategy::take(const Trial& trial, const engine::RunEnd& end) {
  RunEntry& entry = state_.runs.at(trial.run);
  entry.folder = "runs" / fs::path(end.run_dir).filename();
  entry.verdict = judge::verdict_name(end.verdict.verdict);
  entry.summary = end.verdict.summary;
  note_waivers(end.verdict, state_.waivers);
  add_strength(end.verdict);
  const Result<judge::JudgedRun> judged = judge::judge_folder_records(end.run_dir);
  if (!judged) return judged.error();
  const RunOutcome outcome = outcome_of(workload_, state_, trial.cells, *judged);
  // A stop rule may have stopped it before it was asked to give way.
  const std::optional<record::Interruption> stopped = interruption_of(end.verdict);
  const bool ends_call = stopped && !(trial.gives_way && stopped->by == record::Stopper::Signal);
  if (!stopped || (ends_call && state_.ending.empty()))
    std::cerr << "run " << trial.run + 1 << " ends in " << entry.verdict << ": " << outcome.summary
              << std::endl;
  // Cells that held for one build say nothing about another, so the exploration ends for good.
  const auto first =
      std::ranges::find_if(state_.runs, [](auto& one) { return !one.folder.empty(); });
  if (const Status same = check_same_programs(folder_.path / first->folder, end.run_dir); !same) {
    state_.programs_sha256.clear();
    stop(same.error().message);
    rule_out_pass(trial.run, same.error().message, state_);
  }
  // A workload that cannot go on is part of a failure, and no reason not to repeat that failure.
  const bool has_failed = outcome.verdict == judge::VerdictKind::Fail;
  if (ends_call && !(has_failed && stopped->by == record::Stopper::Workload))
    stop("a run was stopped: " + (has_failed ? stopped->why : outcome.summary));
  if (has_failed) return take_failure(trial, outcome);
  if (outcome.has_stalled && copies_ != nullptr) copies_->reduce();
  if (is_repetition(trial.purpose)) return {};
  if (trial.purpose == Purpose::Observe && !outcome.interrupted) {
    if (Status planned = plan(end.run_dir); !planned) return planned;
  }
  is_prepared_ = true;
  const auto extends = [](const Cell& cell) { return cell.extends_plan && cell.is_open(); };
  const bool was_growing = std::ranges::any_of(state_.cells, extends);
  record_cells(trial.run, outcome, state_);
  for (const Cell& cell : state_.cells) {
    if (cell.has_held() && cell.result.run_folder == entry.folder)
      update_untested(workload_, cell, end.verdict, state_.untested);
  }
  if (trial.purpose == Purpose::Cells && !outcome.interrupted) {
    add_and_warn(plan_after_run(explored_, scope_, workload_, state_, entry, end.run_dir));
    add_and_warn(shorter_delays(explored_, workload_, state_, entry, end.verdict));
  }
  if (!state_.cells.empty()) add_and_warn({untapped_gaps(explored_, scope_, end.run_dir), {}});
  if (was_growing && std::ranges::none_of(state_.cells, extends)) print_plan("with recoveries");
  return {};
}

// The finding and its reproduction are there at once, so that nobody has to wait for further runs.
Status ExploreStrategy::take_failure(const Trial& trial, const RunOutcome& outcome) {
  if (!is_repetition(trial.purpose)) {
    if (!record_failure(trial.run, outcome, state_)) return {};
    const ExplorationFinding& found = state_.findings.back();
    std::cerr << "\nFinding " << state_.findings.size() << ": "
              << unmasked(view::explanation_of(state_, found)) << "\n";
    for (const std::string& cell : view::sentences_of(state_, found.cells))
      std::cerr << "The likeliest cause" << (state_.ending.empty() ? ", which is now repeated" : "")
                << ": " << cell << std::endl;
    make_room_for_repetitions();
    return {};
  }
  if (!record_repetition(trial.run, trial.finding, outcome, state_)) return {};
  ExplorationFinding& finding = state_.findings[trial.finding];
  const Result<std::string> text = reproduction_text(explored_, state_, finding);
  if (!text) return text.error();
  const std::string name = formatted("reproduce-%zu.yaml", trial.finding + 1);
  if (Status written = engine::write_files(folder_.path, {{name, *text}}); !written) return written;
  finding.reproduction = name;
  std::cerr << "finding repeated; to reproduce it: " << shell_word(options_.program) << " run "
            << shell_word(folder_.path / name) << std::endl;
  return {};
}

Status ExploreStrategy::plan(const std::string& run_dir) {
  Result<Observation> observation = read_observation(run_dir, explored_, workload_.operation);
  if (!observation) return observation.error();
  state_.observation = std::move(observation).value();
  state_.skipped = scope_.skipped;
  state_.spared_parts = scope_.spared_parts;
  state_.untested = first_untested(workload_, scope_);
  std::cerr << "\n" << view::diagram_text(state_.observation) << "\n";
  add_and_warn(plan_cells(explored_, scope_, workload_, state_.observation));
  add_cells({{}, unwatched_servers(explored_)}, state_);
  waive_untapped(explored_, scope_, state_.waivers);
  print_plan("so far");
  return {};
}

// Gaps are printed at once, because most remedies change the file, which starts a new exploration.
void ExploreStrategy::add_and_warn(const CellPlan& plan) {
  const std::size_t known = state_.cells.size();
  add_cells(plan, state_);
  for (const Cell& cell : std::span(state_.cells).subspan(known)) {
    if (cell.rules.empty())
      std::cerr << "warning: " << cell.sentence << ": " << cell.result.reason << std::endl;
  }
}

void ExploreStrategy::print_plan(const char* heading) const {
  std::vector<std::string> tiers;
  for (const Tier tier :
       {Tier::Absences, Tier::Rounds, Tier::Messages, Tier::Wear, Tier::Closing}) {
    if (const auto count = std::ranges::count(state_.cells, tier, &Cell::tier); count > 0)
      tiers.push_back(formatted("%s %td", tier_name(tier), count));
  }
  const auto planned = std::ranges::count_if(
      state_.cells, [](const Cell& cell) { return cell.tier != Tier::Search; });
  std::cerr << counted(static_cast<std::size_t>(planned), "cell") << " planned " << heading << " ("
            << joined(tiers, ", ") << "); the plan ends after about "
            << duration_text(std::round(spent_s() + schedule().left_s(std::time(nullptr))))
            << std::endl;
}

// ---- the end ----

void ExploreStrategy::print_how_to_continue() const {
  const auto open = static_cast<std::size_t>(std::ranges::count_if(state_.cells, &Cell::is_open));
  const bool repeats = next_repetition(state_, options_.keep_going).has_value();
  if ((open == 0 && !repeats) || fails_without_faults(state_)) return;
  std::cerr << "\nto continue: ";
  if (approval_used_up_) std::cerr << "have more minutes approved (`govern plan --explore`), then ";
  const char* how = has_reproduction(state_) ? "with --keep-going" : "again";
  if (repeats)
    std::cerr << "run the same command again to repeat the finding\n";
  else
    std::cerr << "run the same command " << (options_.observe ? "without --observe" : how)
              << " to try the " << counted(open, "remaining cell") << "\n";
}

Result<int> ExploreStrategy::conclude() {
  if (state_.ending.empty()) state_.ending = "it was stopped";  // between two runs
  if (const Status saved = save(); !saved) return saved.error();
  const std::string strength = stored_strength(folder_.path);
  if (!options_.junit.empty()) {
    const std::string xml = view::exploration_junit(state_, strength);
    if (const Status kept = runtime::write_file_durably(options_.junit, as_bytes(xml), 0644); !kept)
      return Error{ErrorKind::Preflight, "--junit: " + kept.error().message};
  }
  if (options_.json) std::cout << exploration_json(state_) << std::flush;
  print_how_to_continue();
  std::ostream& screen = options_.json ? std::cerr : std::cout;
  screen << "\n" << unmasked(view::result_text(state_, folder_.path)) << std::flush;
  return judge::verdict_exit_code(verdict_of(state_));
}

// Null, with a note, if the runs are to be on the system itself.
Result<std::unique_ptr<engine::CopyRunner>> copies_for(const experiment::Experiment& explored,
                                                       const Status& copyable,
                                                       const ExploreOptions& options,
                                                       const ExploreFolder& folder) {
  using Copies = Result<std::unique_ptr<engine::CopyRunner>>;
  if (options.copies == 0U) return std::unique_ptr<engine::CopyRunner>();
  std::uint32_t used = 0;
  for (const RunEntry& run : folder.exploration.runs) used = std::max(used, run.copy.value_or(0));
  Copies out = copyable ? open_copies(explored, options, folder.path, used + 1) : copyable.error();
  if (out) return out;
  if (options.copies) return out.error().with_context("--copies");
  std::cerr << "note: the trials run in turn, on the system itself: " << out.error().message
            << "\n";
  return std::unique_ptr<engine::CopyRunner>();
}

Result<int> explore_system(const experiment::Experiment& explored,
                           const experiment::ExploreScope& scope, const ExploreOptions& options,
                           std::optional<targets::agent::Keeping>& agents) {
  const Status copyable = options.copies == 0U ? Status{} : check_copies(explored, scope);
  if (!copyable && options.copies) return copyable.error().with_context("--copies");
  engine::set_environment();
  Result<ExploreFolder> folder = open_explore_folder(explored, options);
  if (!folder) return folder.error();
  engine::RunOptions runs = options;
  runs.runs_dir = folder->path / "runs";
  runs.series_dir = folder->path / "series";
  runs.label = "explore";
  const auto copies = copies_for(explored, copyable, options, *folder);
  if (!copies) return copies.error();
  if (*copies) agents.reset();  // a run on a copy is a fork, and has agents of its own
  ExploreStrategy strategy(options, explored, scope, *folder, copies->get());
  return *copies ? engine::run_series(strategy, runs, **copies)
                 : engine::run_series(strategy, runs);
}

}  // namespace

Result<int> explore_command(const ExploreOptions& options) {
  // The run that describes a stack needs the same agents.
  std::optional<targets::agent::Keeping> agents(std::in_place);
  engine::RunOptions reading = options;
  reading.stack_use = options.dry_run ? experiment::StackUse::Check : experiment::StackUse::Run;
  const Result<experiment::Experiment> explored = engine::experiment_of(options.path, reading);
  if (!explored) return explored.error();
  const Result<experiment::ExploreScope> scope = experiment::explore_scope(*explored);
  if (!scope) return scope.error();
  if (const Status current = experiment::refuse_retired_explore_keys(*explored); !current)
    return current.error();
  if (const auto approved = engine::approved_seconds(*explored, options); !approved)
    return approved.error();
  std::error_code error;
  if (!options.junit.empty() &&
      !fs::is_directory(fs::absolute(options.junit, error).parent_path(), error))
    return Error{ErrorKind::Usage, "--junit: the folder of " + options.junit + " does not exist"};
  if (!explored->faults.empty())
    std::cerr << "note: the `faults` of the file are not used; `explore` plans its own\n";
  if (!options.dry_run) {
    Result<int> code = explore_system(*explored, *scope, options, agents);
    agents.reset();  // before their stack ends
    return code;
  }
  if (const Status ready = explore_dry_run(*explored, *scope, options); !ready)
    return ready.error();
  std::cerr << "the dry run found no problem\n";
  return kExitPass;
}

}  // namespace roulette::chaos::explore
