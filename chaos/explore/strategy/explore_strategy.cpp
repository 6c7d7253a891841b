// See explore_strategy.h.
#include "chaos/explore/strategy/explore_strategy.h"

#include <algorithm>
#include <cmath>
#include <ctime>
#include <iostream>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "chaos/base/text/duration_text.h"
#include "chaos/base/text/masks.h"
#include "chaos/base/text/shell_word.h"
#include "chaos/engine/strategy/copy_runner.h"
#include "chaos/engine/strategy/planned.h"
#include "chaos/engine/strategy/strategy.h"
#include "chaos/explore/cell_order.h"
#include "chaos/explore/cell_source.h"
#include "chaos/explore/closing.h"
#include "chaos/explore/earlier_causes.h"
#include "chaos/explore/follow_ups.h"
#include "chaos/explore/observe/diagram.h"
#include "chaos/explore/programs.h"
#include "chaos/explore/record/stored_strength.h"
#include "chaos/explore/repairs.h"
#include "chaos/explore/retry_pauses.h"
#include "chaos/explore/run_costs.h"
#include "chaos/explore/run_lessons.h"
#include "chaos/explore/search.h"
#include "chaos/explore/strategy/explore_copies.h"
#include "chaos/explore/strategy/explore_dry_run.h"
#include "chaos/explore/strategy/explore_folder.h"
#include "chaos/explore/strategy/observing_script.h"
#include "chaos/explore/strategy/trials_in_flight.h"
#include "chaos/explore/trial_file.h"
#include "chaos/explore/untapped.h"
#include "chaos/explore/untried_calls.h"
#include "chaos/judge/run_journal.h"
#include "chaos/judge/strength.h"
#include "chaos/targets/agent/kept_agents.h"
#include "chaos/view/exploration/views.h"
#include "common/base/strings.h"
#include "common/runtime/clock.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::explore {
namespace {

namespace fs = std::filesystem;

constexpr double kSpareInSurvey = 1.5;   // of its time, for cells that take longer
constexpr double kAmpleApprovalS = 220;  // beyond a run's overhead
// In a row. Before there is a plan, an error is rarely one that passes.
constexpr int kMostErrors = 3, kMostErrorsBeforePlan = 2;

// Null until one has a verdict.
const RunEntry* first_judged_run(const Exploration& exploration) {
  const auto run = std::ranges::find_if(exploration.runs,
                                        [](const RunEntry& one) { return one.verdict != "error"; });
  return run == exploration.runs.end() ? nullptr : &*run;
}

class ExploreStrategy final : public engine::Strategy {
 public:
  ExploreStrategy(const ExploreOptions& options, experiment::Experiment explored,
                  experiment::ExploreScope scope, ExploreFolder folder)
      : options_(options),
        explored_(std::move(explored)),
        scope_(std::move(scope)),
        folder_(std::move(folder)) {}

  [[nodiscard]] Status resume();
  [[nodiscard]] std::string runs_dir() const { return folder_.path / "runs"; }

  Result<std::optional<engine::PlannedRun>> next() override;
  Status record(const engine::RunResult& run) override;
  Result<int> conclude() override;

 private:
  [[nodiscard]] double spent_s() const { return runtime::monotonic_s() - began_s_; }
  [[nodiscard]] double time_left_s() const;
  [[nodiscard]] RunEntry& entry_of_trial() { return state_.runs.at(trial_.run.value()); }
  [[nodiscard]] double least_load_s(const RunCosts& costs, const Trial& trial) const;
  [[nodiscard]] double load_s(const RunCosts& costs, const Trial& trial, double left_s) const;
  [[nodiscard]] std::optional<Trial> choose(const RunCosts& costs, double left_s,
                                            double approved_s);
  void list_trial();
  [[nodiscard]] std::string heading(const Trial& trial) const;
  [[nodiscard]] Result<RunOutcome> outcome_of(const std::string& run_dir,
                                              const judge::Verdict& verdict) const;
  [[nodiscard]] Status take(const engine::RunEnd& end);
  void take_error(const engine::RunResult& run, const Error& error);
  [[nodiscard]] bool ends_with_other_build(const std::string& run_dir);
  [[nodiscard]] Status plan(const std::string& run_dir);
  void add_and_warn(const CellPlan& plan);
  void add_strength(const judge::Verdict& verdict);
  void add_earlier_strengths();
  [[nodiscard]] Status save_strength() const;
  [[nodiscard]] Status write_reproduction(const std::string& run);
  void print_next_steps() const;

  const ExploreOptions& options_;
  const experiment::Experiment explored_;
  const experiment::ExploreScope scope_;
  const WorkloadCells workload_ = workload_cells(explored_);
  ExploreFolder folder_;
  Exploration& state_ = folder_.exploration;
  Search search_{state_, workload_, lasting_parts(explored_)};
  const double budget_s_ = options_.minutes.value_or(kDefaultExploreMinutes) * 60;
  const double began_s_ = runtime::monotonic_s();
  double counted_s_ = 0;  // of spent_s(), in `used_s`
  TrialsInFlight in_flight_{options_.copies};
  Trial trial_;  // that is being planned or recorded
  std::optional<ObservingScript> observer_;
  std::optional<judge::Strength> strength_;  // of all runs with a verdict
  std::string operation_;                    // as their verdicts call it
  std::string why_no_strength_;
  bool has_run_ = false;  // in this call
  int errors_in_a_row_ = 0;
  bool approval_used_up_ = false;
};

void ExploreStrategy::add_strength(const judge::Verdict& verdict) {
  strength_ = strength_ ? judge::combined(*strength_, verdict.strength) : verdict.strength;
  operation_ = verdict.labels.operation;
}

// A verdict.json has only the number of its points, so the runs are judged again.
void ExploreStrategy::add_earlier_strengths() {
  for (const RunEntry& run : state_.runs) {
    if (run.verdict == "error") continue;
    const Result<judge::Verdict> verdict = judge::judge_folder(folder_.path / run.folder);
    if (verdict)
      add_strength(*verdict);
    else
      why_no_strength_ = run.folder + " cannot be judged again: " + verdict.error().message;
  }
}

Status ExploreStrategy::save_strength() const {
  if (!strength_) return {};
  const std::string sentence = why_no_strength_.empty()
                                   ? judge::strength_sentence(*strength_, operation_)
                                   : "unknown, because " + why_no_strength_;
  return engine::write_files(folder_.path, {{kStrengthFile, sentence + "\n"}});
}

Status ExploreStrategy::resume() {
  add_earlier_strengths();
  search_.account_for_errors();
  state_.ending.clear();
  if (state_.findings.empty() && reopen_tagged_upgrades(*explored_.system, state_))
    std::cerr << "the upgrade is tried again, because its tag may have moved: name the image by "
                 "its digest to avoid that\n";
  const ExplorationFinding* finding = finding_to_repeat(state_);
  if (finding == nullptr) return {};
  const auto run = std::ranges::find(state_.runs, finding->first_run, &RunEntry::folder);
  trial_ = {run->purpose == Purpose::Survey ? Purpose::Survey : Purpose::Cells,
            cells_named(state_, run->cells)};
  const fs::path run_dir = folder_.path / run->folder;
  const Result<judge::Verdict> verdict = judge::judge_folder(run_dir);
  const Result<RunOutcome> outcome = verdict ? outcome_of(run_dir, *verdict) : verdict.error();
  if (!outcome) return outcome.error();
  search_.resume(trial_, *outcome);
  return {};
}

double ExploreStrategy::time_left_s() const {
  const RunCosts costs(state_, workload_);
  const double alone_s = costs.left_s();
  return std::max(alone_s / options_.copies.value_or(1), std::min(alone_s, 2 * costs.overhead_s()));
}

// A repetition and a closing run need all their cells. Others are worth their start with the first.
double ExploreStrategy::least_load_s(const RunCosts& costs, const Trial& trial) const {
  if (trial.cells.empty() && !state_.cells.empty())
    return closing_load_s(workload_, state_.observation, state_.runs);
  double out = 0;
  for (const std::size_t i : trial.cells) {
    out += costs.cell_s(state_.cells[i]);
    if (tries_new_cells(trial.purpose)) break;
  }
  return out;
}

// For how long cells may begin. One that has begun is completed.
double ExploreStrategy::load_s(const RunCosts& costs, const Trial& trial, double left_s) const {
  // A closing run that did not get to its last restart would be wasted.
  if (trial.purpose == Purpose::Close) return HUGE_VAL;
  if (trial.purpose == Purpose::Survey) {
    double all_s = 0;
    for (const std::size_t i : trial.cells) all_s += costs.cell_s(state_.cells[i]);
    return std::max(std::min(left_s - costs.overhead_s(), all_s * kSpareInSurvey),
                    least_load_s(costs, trial) + costs.lead_s());
  }
  double longest_s = 0;
  for (const std::size_t i : trial.cells)
    longest_s = std::max(longest_s, costs.cell_s(state_.cells[i]));
  const double fits_s = std::min(left_s - costs.overhead_s() - longest_s,
                                 trial.purpose == Purpose::Cells ? costs.run_s() : left_s);
  return std::max(fits_s, std::max(longest_s, least_load_s(costs, trial)) + costs.lead_s());
}

// Nothing, with the reason in `ending` unless a run in progress may change it. A call makes at
// least one run, and the one or two that first repeat a finding, whatever its budget is, unless
// approved minutes are the limit.
std::optional<Trial> ExploreStrategy::choose(const RunCosts& costs, double left_s,
                                             double approved_s) {
  const auto end = [this](std::string why) {
    if (in_flight_.all().empty()) state_.ending = std::move(why);
    return std::nullopt;
  };
  if (!state_.ending.empty()) return std::nullopt;
  const bool has_observed = first_judged_run(state_) != nullptr;
  if (!has_observed && !in_flight_.all().empty()) return std::nullopt;
  if (!has_observed && left_s > 0) return Trial{Purpose::Observe, {}};
  const bool fails_without_faults =
      !state_.findings.empty() && state_.findings.back().cells.empty();
  if (!search_.investigates() &&
      (fails_without_faults || (!options_.keep_going && has_reproduction(state_))))
    return end("it stopped at a finding");
  if (options_.observe && !search_.investigates()) return end("--observe: no fault was injected");
  std::optional<Trial> trial =
      search_.next(std::min(kSpareCells * std::min(costs.run_s(), left_s - costs.overhead_s()),
                            in_flight_.share_of_cells_s(state_, costs)),
                   in_flight_.all());
  if (trial && tries_new_cells(trial->purpose) && search_.investigates() && !options_.keep_going)
    return std::nullopt;  // the call would have to wait for it
  if (!trial && has_observed) return end("every cell was tried");
  if (trial) {
    const bool is_due =
        !has_run_ || (is_repetition(trial->purpose) && finding_to_repeat(state_) != nullptr);
    const double least_s = least_load_s(costs, *trial);
    const bool may_exceed = approved_s > costs.overhead_s() + std::max(kAmpleApprovalS, least_s);
    if ((may_exceed && is_due) || left_s >= costs.overhead_s() + least_s) return trial;
  }
  approval_used_up_ = left_s < budget_s_ - spent_s();
  return end(approval_used_up_ ? "the approved minutes are used up"
                               : formatted("the budget (--minutes %g) is used up", budget_s_ / 60));
}

std::string ExploreStrategy::heading(const Trial& trial) const {
  const std::string run = "run " + std::to_string(state_.runs.size() + 1) +
                          (trial.copy ? ", on copy " + std::to_string(*trial.copy) : "") + ": ";
  if (trial.purpose == Purpose::Observe) return run + "observing, without faults";
  if (trial.purpose == Purpose::Close) return run + "closing: a restart of every part, and a wait";
  const std::string cells = trial.cells.size() == 1 ? state_.cells[trial.cells.front()].sentence
                                                    : counted(trial.cells.size(), "cell");
  if (trial.purpose == Purpose::Repeat) return run + "repeating the finding: " + cells;
  if (trial.purpose == Purpose::Shrink) return run + "trying the finding with less: " + cells;
  if (trial.purpose == Purpose::Survey) return run + "a quick survey of up to " + cells;
  const auto open = static_cast<std::size_t>(std::ranges::count_if(state_.cells, is_open));
  return run + (trial.cells.size() == 1 ? "" : "up to ") + cells +
         formatted(" (%zu of %zu left, about %s; %.1f of %g minutes used)", open,
                   state_.cells.size(), duration_text(time_left_s()).c_str(), spent_s() / 60,
                   budget_s_ / 60);
}

Result<std::optional<engine::PlannedRun>> ExploreStrategy::next() {
  const Result<std::optional<std::uint32_t>> approved =
      engine::approved_seconds(explored_, options_);
  if (!approved && state_.runs.empty()) return approved.error();
  // The log counts runs in progress with their whole duration, and they may give minutes back.
  if (!approved && !in_flight_.all().empty()) return std::optional<engine::PlannedRun>();
  if (!approved) state_.ending = approved.error().message;
  const bool governed = approved && approved->has_value();
  const double approved_s =
      governed ? std::max(0.0, **approved - in_flight_.reserved_s()) : kMostExploreMinutes * 60;
  const double left_s = std::min(budget_s_ - spent_s(), approved_s);
  const RunCosts costs(state_, workload_);
  const std::optional<Trial> trial = choose(costs, left_s, approved_s);
  if (!trial) return std::optional<engine::PlannedRun>();
  trial_ = *trial;
  trial_.run = state_.runs.size();
  if (!trial_.copy) trial_.copy = in_flight_.free_copy();
  Result<experiment::Experiment> experiment = trial_experiment(
      explored_, state_, trial_, std::min(load_s(costs, trial_, left_s), approved_s));
  if (!experiment) return experiment.error();
  // An error that may hide a failure has left a cell that prevents a pass.
  engine::PlannedRun planned{std::move(experiment).value(), heading(trial_), errors_in_a_row_ > 0};
  if (trial_.purpose == Purpose::Observe)
    planned.script = &observer_.emplace(planned.experiment, workload_, options_);
  list_trial();
  if (const Status saved = folder_.save(); !saved) return saved.error();
  const double duration_s = planned.experiment.workload.duration_s;
  planned.copy = trial_.copy.value_or(0);
  planned.approved_s = in_flight_.add(
      trial_, {approved_s, duration_s, duration_s + costs.overhead_s() + kAmpleApprovalS});
  return std::optional(std::move(planned));
}

void ExploreStrategy::list_trial() {
  RunEntry& entry = state_.runs.emplace_back();
  entry.purpose = trial_.purpose;
  entry.copy = trial_.copy;
  for (const std::size_t i : trial_.cells) entry.cells.push_back(state_.cells[i].result.id);
  entry.verdict = "error";
  entry.summary = "it has not finished";
  entry.started_s = std::time(nullptr);
  has_run_ = true;
}

Result<RunOutcome> ExploreStrategy::outcome_of(const std::string& run_dir,
                                               const judge::Verdict& verdict) const {
  std::vector<const Cell*> cells;
  for (const std::size_t i : trial_.cells) cells.push_back(&state_.cells[i]);
  Result<RunOutcome> outcome = read_outcome(workload_, run_dir, verdict, cells);
  if (!outcome) return outcome;
  outcome->folder = "runs" / fs::path(run_dir).filename();
  check_remedy(state_.observation, *outcome);
  if (verdict.verdict == judge::VerdictKind::Pass && !cells.empty()) {
    const Status read = reject_if_not_intercepted(scope_, workload_, state_, run_dir, *outcome);
    if (!read) return read.error();
  }
  Result<CellList> earlier = earlier_causes(workload_, state_, folder_.path, verdict);
  if (earlier)
    outcome->earlier_suspects = std::move(earlier).value();
  else  // the finding stands without them
    std::cerr << "warning: the cause was not sought in the earlier run: " << earlier.error().message
              << std::endl;
  return outcome;
}

Status ExploreStrategy::record(const engine::RunResult& run) {
  trial_ = in_flight_.remove(run.copy);
  entry_of_trial().took_s = run.took_s;
  const double before_s = std::exchange(counted_s_, spent_s());
  state_.used_s += options_.copies ? counted_s_ - before_s : run.took_s;
  const Status taken = run.end ? take(*run.end) : Status{};
  if (run.end && taken)
    errors_in_a_row_ = 0;
  else
    take_error(run, run.end ? taken.error() : run.end.error());
  if (run.stopped && state_.ending.empty()) state_.ending = "it was stopped";
  state_.left_s = std::round(time_left_s());
  if (run.end) add_strength(run.end->verdict);
  const Status kept = targets::both(taken, save_strength());  // first, because the views show it
  return targets::both(kept, folder_.save());
}

// It costs one run. An observing run that has begun cannot be made up for: it has no cell that
// could stand for its unknown verdict.
void ExploreStrategy::take_error(const engine::RunResult& run, const Error& error) {
  const bool observes = trial_.purpose == Purpose::Observe;
  const bool goes_on = ++errors_in_a_row_ < (observes ? kMostErrorsBeforePlan : kMostErrors) &&
                       !run.stopped && error.kind != ErrorKind::Usage &&
                       !(observes && run.began_load);
  if (!goes_on && state_.ending.empty())
    state_.ending = "a run ended with an error: " + error.message;
  if (run.end)
    return search_.record_unusable("its result could not be used: " + error.message, trial_);
  entry_of_trial().summary = error.message;
  if (observes && goes_on && !run.logged) return state_.runs.pop_back();
  search_.record_error(trial_, run.began_load, run.logged);
}

// Cells that held for one build say nothing about another, so the exploration ends for good.
bool ExploreStrategy::ends_with_other_build(const std::string& run_dir) {
  if (trial_.purpose == Purpose::Observe) return false;
  const Status same = check_same_programs(folder_.path / first_judged_run(state_)->folder, run_dir);
  if (same) return false;
  state_.programs_sha256.clear();
  state_.ending = same.error().message;
  return true;
}

Status ExploreStrategy::take(const engine::RunEnd& end) {
  RunEntry& entry = entry_of_trial();
  entry.folder = "runs" / fs::path(end.run_dir).filename();
  entry.verdict = judge::verdict_name(end.verdict.verdict);
  entry.summary = end.verdict.summary;
  note_waivers(end.verdict, state_.waivers);
  Result<RunOutcome> outcome = outcome_of(end.run_dir, end.verdict);
  if (!outcome) return outcome.error();
  entry.spent = outcome->spent;
  if (outcome->failed_early()) entry.failed_early = true;
  const bool passed = end.verdict.verdict == judge::VerdictKind::Pass;
  const bool is_clean_survey = trial_.purpose == Purpose::Survey &&
                               end.verdict.verdict == judge::VerdictKind::Inconclusive &&
                               !outcome->has_lasting_doubt && !outcome->interrupted;
  if (is_clean_survey)
    entry.summary = "The survey found no violation. No cell counts as tested yet";
  std::cerr << "run " << trial_.run.value() + 1 << " ends in " << entry.verdict << ": "
            << (passed || is_clean_survey ? entry.summary : outcome->summary) << std::endl;
  if (ends_with_other_build(end.run_dir) && end.verdict.verdict != judge::VerdictKind::Fail) {
    search_.record_unusable(state_.ending, trial_);
    return {};
  }
  if (outcome->interrupted) state_.ending = "a run was stopped: " + outcome->summary;
  search_.record(trial_, *outcome);
  for (const Cell& cell : state_.cells) {
    if (cell.result.status == record::CellStatus::Exercised &&
        cell.result.run_folder == outcome->folder)
      update_untested(workload_, cell, end.verdict, state_.untested);
  }
  if (end.verdict.verdict == judge::VerdictKind::Fail) return write_reproduction(entry.folder);
  if (trial_.purpose == Purpose::Observe)
    return outcome->interrupted ? Status{} : plan(end.run_dir);
  if (!trial_.cells.empty() && trial_.purpose != Purpose::Survey)
    add_and_warn(plan_after_run(explored_, scope_, workload_, state_, folder_.path, entry));
  add_and_warn({untapped_gaps(explored_, scope_, end.run_dir), {}});
  if (verdict_of(state_) != judge::VerdictKind::Pass) return {};
  search_.add({name_untried_calls(explored_, workload_, folder_.path, state_), {}});
  search_.add({name_untried_takeovers(explored_, scope_, workload_, folder_.path, state_), {}});
  return {};
}

// Gaps are printed at once, because most remedies change the file, which starts a new exploration.
void ExploreStrategy::add_and_warn(const CellPlan& plan) {
  const std::size_t known = state_.cells.size();
  search_.add(plan);
  for (const Cell& cell : std::span(state_.cells).subspan(known)) {
    if (cell.rules.empty())
      std::cerr << "warning: " << cell.sentence << ": " << cell.result.reason << std::endl;
  }
}

Status ExploreStrategy::plan(const std::string& run_dir) {
  Result<Observation> observation = read_observation(run_dir, explored_, workload_.operation);
  if (!observation) return observation.error();
  if (observation->operations == 0)
    return Error{ErrorKind::Preflight,
                 "no operation completed although there was no fault; `roulette explain " +
                     shell_word(run_dir) + "` says why"};
  state_.observation = std::move(observation).value();
  state_.skipped = scope_.skipped;
  state_.unapproved = scope_.unapproved;
  state_.spared_parts = scope_.spared_parts;
  search_.add(plan_cells(explored_, scope_, workload_, state_.observation));
  search_.add(SourcedCells(explored_, scope_, workload_, state_.observation).first());
  if (const auto sentence =
          waive_missing_restarts(state_, lasting_parts(explored_), state_.waivers))
    state_.not_planned.push_back(*sentence);
  for (const std::string& sentence : unwatched_servers(explored_))
    state_.not_planned.push_back(sentence);
  waive_untapped(explored_, scope_, state_.waivers);
  waive_repairs(scope_, state_.waivers);
  state_.untested = first_untested(workload_, scope_);
  std::cerr << "\n"
            << diagram_text(state_.observation) << "\n"
            << counted(state_.cells.size(), "cell")
            << formatted(" planned so far; they take roughly %.0f minutes\n",
                         time_left_s() / 60 + 1);
  add_and_warn({untapped_gaps(explored_, scope_, run_dir), {}});
  return {};
}

// At once, so that nobody has to wait for the runs that shrink it and measure its rate.
Status ExploreStrategy::write_reproduction(const std::string& run) {
  const auto finding = std::ranges::find(state_.findings, run, &ExplorationFinding::repeated_run);
  if (finding == state_.findings.end()) return {};
  const Result<std::string> text = reproduction_text(explored_, state_, *finding);
  if (!text) return text.error();
  const std::string name = formatted("reproduce-%td.yaml", finding - state_.findings.begin() + 1);
  if (Status written = engine::write_files(folder_.path, {{name, *text}}); !written) return written;
  finding->reproduction = name;
  std::cerr << "finding repeated; to reproduce it: " << shell_word(options_.program) << " run "
            << shell_word(folder_.path / name) << std::endl;
  return {};
}

void ExploreStrategy::print_next_steps() const {
  const std::string program = shell_word(options_.program);
  std::cerr << "\nreport:   " << (folder_.path / "report.html").string() << "\n"
            << "evidence: " << program << " bundle " << shell_word(folder_.path) << "\n";
  if (options_.copies && has_reproduction(state_))
    std::cerr << "check:    a copy can write only the folders of `data.dir` and `explore.copy`; if "
                 "the reproduction file passes, one may be missing there\n";
  const auto open = static_cast<std::size_t>(std::ranges::count_if(state_.cells, is_open));
  if (open == 0 && finding_to_repeat(state_) == nullptr && !needs_closing_run(state_)) return;
  std::cerr << "next:     ";
  if (approval_used_up_) std::cerr << "have more minutes approved (`govern plan --explore`), then ";
  if (finding_to_repeat(state_) != nullptr) {
    std::cerr << "run the same command again to repeat the finding alone\n";
    return;
  }
  if (open == 0) {
    std::cerr << "run the same command again for the closing run\n";
    return;
  }
  const char* how = has_reproduction(state_) ? "with --keep-going" : "again";
  std::cerr << "run the same command " << (options_.observe ? "without --observe" : how)
            << " to try the " << counted(open, "remaining cell") << "\n";
}

Result<int> ExploreStrategy::conclude() {
  if (state_.ending.empty()) state_.ending = "it was stopped";  // between two runs
  if (const Status saved = folder_.save(); !saved) return saved.error();
  const std::string strength = stored_strength(folder_.path);
  if (!options_.junit.empty()) {
    const std::string xml = view::exploration_junit(state_, strength);
    if (const Status kept = runtime::write_file_durably(options_.junit, as_bytes(xml), 0644); !kept)
      return Error{ErrorKind::Preflight, "--junit: " + kept.error().message};
  }
  if (options_.json) std::cout << exploration_json(state_) << std::flush;
  std::ostream& screen = options_.json ? std::cerr : std::cout;
  screen << "\n" << unmasked(view::grid_text(state_, folder_.path, strength)) << std::flush;
  print_next_steps();
  leave_copies(options_, folder_);
  if (explored_.stack && can_be_continued(state_, options_)) explored_.stack->keep();
  return judge::verdict_exit_code(verdict_of(state_));
}

}  // namespace

Result<int> explore_command(const ExploreOptions& options) {
  // The run that describes a stack needs the same agents. Copies are forked, and have their own.
  std::optional<targets::agent::Keeping> agents;
  if (!options.copies) agents.emplace();
  engine::RunOptions reading = options;
  reading.stack_use = options.fresh ? experiment::StackUse::Run : experiment::StackUse::Continue;
  if (options.dry_run) reading.stack_use = experiment::StackUse::Check;
  Result<experiment::Experiment> explored = engine::experiment_of(options.path, reading);
  if (!explored) return explored.error();
  Result<experiment::ExploreScope> scope = experiment::explore_scope(*explored);
  if (!scope) return scope.error();
  scope = engine::approved_scope(*explored, *scope, options);
  if (!scope) return scope.error();
  std::error_code error;
  if (!options.junit.empty() &&
      !fs::is_directory(fs::absolute(options.junit, error).parent_path(), error))
    return Error{ErrorKind::Usage, "--junit: the folder of " + options.junit + " does not exist"};
  if (!explored->faults.empty())
    std::cerr << "note: the `faults` of the file are not used; `explore` plans its own\n";
  if (options.dry_run) {
    if (const Status ready = explore_dry_run(*explored, *scope, options); !ready)
      return ready.error();
    std::cerr << "the dry run found no problem\n";
    return kExitPass;
  }
  Result<std::vector<fs::path>> written = std::vector<fs::path>();
  if (options.copies) written = prepare_copies(*explored, *scope, *options.copies);
  if (!written) return written.error();
  engine::set_environment();
  Result<ExploreFolder> folder = open_explore_folder(*explored, options);
  if (!folder) return folder.error();
  const Result<std::unique_ptr<engine::CopyRunner>> copies =
      open_copies(*explored, options, *folder, std::move(written).value());
  if (!copies) return copies.error();
  ExploreStrategy strategy(options, std::move(explored).value(), std::move(scope).value(),
                           std::move(folder).value());
  if (const Status resumed = strategy.resume(); !resumed) return resumed.error();
  engine::RunOptions runs = options;
  runs.runs_dir = strategy.runs_dir();
  runs.series_dir = fs::path(runs.runs_dir).replace_filename("series");
  runs.label = "explore";
  const int code =
      *copies ? engine::run_series(strategy, runs, **copies) : engine::run_series(strategy, runs);
  agents.reset();  // before their stack ends
  return code;
}

}  // namespace roulette::chaos::explore
