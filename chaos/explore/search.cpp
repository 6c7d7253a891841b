// See search.h.
#include "chaos/explore/search.h"

#include <algorithm>
#include <utility>

#include "chaos/explore/cell_order.h"
#include "chaos/explore/closing.h"
#include "chaos/explore/untried_calls.h"

namespace roulette::chaos::explore {
namespace {

using judge::VerdictKind;
using record::CellStatus;

constexpr std::size_t kMostCellsInRun = 300;
constexpr std::size_t kMostPlannedCells = kMostCells - 500;  // the rest is room for gaps

constexpr char kNoVerdictReason[] =
    "this run has no verdict, so it may have failed: explore again with --fresh";
constexpr char kRareCallRemedy[] =
    "; if only a few recoveries make this call, `explore.untested_repairs` can waive it";

CellPlan doubt_of(const RunOutcome& outcome) {
  return {{gap_cell(outcome.folder,
                    "this run left a doubt that no other run can remove: " + outcome.summary)},
          {}};
}

}  // namespace

bool is_open(const Cell& cell) {
  const CellStatus status = cell.result.status;
  const bool undecided = status == CellStatus::NotRun || status == CellStatus::Unreachable ||
                         status == CellStatus::Unproven;
  return undecided && cell.attempts < kMostAttempts;
}

Search::Search(Exploration& exploration, WorkloadCells workload, std::vector<std::string> lasting)
    : exploration_(exploration), workload_(std::move(workload)), lasting_(std::move(lasting)) {
  for (const ExplorationFinding& finding : exploration.findings) {
    if (lacks_rate(finding)) investigations_.push_back({finding.first_run});
  }
}

void Search::add(const CellPlan& plan) {
  std::vector<Cell>& cells = exploration_.cells;
  const auto is_known = [&cells](const Cell& cell) {
    return std::ranges::any_of(
        cells, [&cell](const Cell& known) { return known.result.id == cell.result.id; });
  };
  const Cell overflow =
      gap_cell("further cells", "the plan is too large. Narrow it with `explore`");
  for (const Cell& planned : plan.cells) {
    const bool fits = cells.size() < (planned.rules.empty() ? kMostCells - 1 : kMostPlannedCells);
    const Cell& cell = fits ? planned : overflow;
    if (is_known(planned) || (!fits && is_known(overflow))) continue;
    cells.push_back(cell);
    try_if_longer_suspect(cells.size() - 1);
    if (std::ranges::count(exploration_.rows, cell.result.point) == 0)
      exploration_.rows.push_back(cell.result.point);
  }
  std::ranges::copy(plan.not_planned, std::back_inserter(exploration_.not_planned));
  for (const Cell& cell : plan.cells)
    std::erase(exploration_.not_planned, sentence_outdated_by(cell));
}

std::optional<Trial> Search::next(double load_s, std::span<const Trial> in_flight) const {
  if (investigates() && std::ranges::none_of(in_flight, is_repetition, &Trial::purpose))
    return next_repetition();
  if (CellList cells = survey_batch(workload_, exploration_);
      !cells.empty() && in_flight.empty() && doubted_.empty())
    return Trial{Purpose::Survey, std::move(cells)};
  BatchLimits limits{load_s, std::min(most_cells_, kMostCellsInRun), {}, set_back_};
  for (const Trial& trial : in_flight) limits.busy.insert(trial.cells.begin(), trial.cells.end());
  for (const std::size_t cell : doubted_) {
    if (is_open(exploration_.cells[cell]) && !limits.busy.contains(cell))
      return Trial{Purpose::Cells, {cell}};
  }
  if (CellList cells = next_batch(workload_, exploration_, limits); !cells.empty())
    return Trial{Purpose::Cells, std::move(cells)};
  const auto closes = [](const Trial& trial) { return trial.purpose == Purpose::Close; };
  if (!std::ranges::all_of(in_flight, closes)) return std::nullopt;
  for (const std::optional<std::uint32_t> copy : unclosed_copies(exploration_)) {
    if (std::ranges::count(in_flight, copy, &Trial::copy) == 0)
      return Trial{Purpose::Close, closing_cells(workload_, exploration_, lasting_), copy};
  }
  return std::nullopt;
}

void Search::decide(std::size_t cell, CellStatus status, const std::string& reason,
                    const RunOutcome& outcome, const CellOutcome& seen) {
  Cell& decided = exploration_.cells.at(cell);
  decided.rule = seen.rule;
  decided.waited_ms = seen.waited_ms;
  record::CellResult& result = decided.result;
  result.status = status;
  result.reason = reason;
  result.run_folder = outcome.folder;
  result.victim_names = seen.victim_names;
  result.fault_id = seen.fault_id;
  result.took_ms = seen.took_ms;
}

void Search::record(const Trial& trial, const RunOutcome& outcome) {
  const bool failed = outcome.verdict == VerdictKind::Fail;
  for (const std::size_t cell : trial.cells) doubted_.erase(cell);
  // Without a plan, the next call starts a new exploration.
  const bool leaves_doubt = outcome.stopped_by_rule || outcome.has_lasting_doubt;
  const bool has_plan = trial.purpose != Purpose::Observe || !outcome.interrupted;
  if (!failed && leaves_doubt && has_plan && !is_repetition(trial.purpose)) add(doubt_of(outcome));
  if (!failed && (!outcome.verdict || outcome.interrupted)) return;
  if (is_repetition(trial.purpose)) return take_repetition(trial, outcome);
  if (failed) return take_failure(trial, outcome);
  if (trial.purpose == Purpose::Survey) return take_survey(trial, outcome);
  if (trial.purpose == Purpose::Close) return;  // its cells have had their own runs
  outcome.verdict == VerdictKind::Pass ? take_pass(trial, outcome) : take_doubt(trial, outcome);
}

// Without a plan there is no pass, and the next call starts a new exploration.
void Search::rule_out_pass(std::size_t run, const std::string& why) {
  if (!exploration_.cells.empty()) add({{gap_cell(gap_name_of_run(run), why)}, {}});
}

// The trial's cells may be what the tool cannot cope with, so others get their turn first.
void Search::record_error(const Trial& trial, bool began_load, bool logged) {
  if (began_load) {
    record_unusable(kNoVerdictReason, trial);
    set_back_.insert(trial.cells.begin(), trial.cells.end());
    for (const std::size_t cell : trial.cells) doubted_.erase(cell);
  } else if (!logged && !exploration_.cells.empty()) {
    exploration_.runs.pop_back();
  }
}

void Search::record_unusable(const std::string& why, const Trial& trial) {
  rule_out_pass(trial.run.value_or(exploration_.runs.size() - 1), why);
}

// A call that is killed leaves no `ending`, and no time for the runs of its copies.
void Search::account_for_errors() {
  const std::vector<RunEntry>& runs = exploration_.runs;
  for (std::size_t i = 0; i < runs.size(); ++i) {
    const bool was_killed =
        runs[i].copy ? runs[i].took_s == 0 : i + 1 == runs.size() && exploration_.ending.empty();
    if (runs[i].verdict == "error" && was_killed) rule_out_pass(i, kNoVerdictReason);
  }
}

void Search::take_pass(const Trial& trial, const RunOutcome& outcome) {
  most_cells_ = std::max(most_cells_, std::min(most_cells_, kMostCellsInRun) * 2);
  for (std::size_t i = 0; i < trial.cells.size(); ++i) {
    const CellOutcome& seen = outcome.cells.at(i);
    Cell& cell = exploration_.cells.at(trial.cells[i]);
    if (!is_open(cell)) continue;
    if (seen.injection == InjectionStatus::Proven) {
      decide(trial.cells[i], CellStatus::Exercised, "", outcome, seen);
    } else if (const bool was_tried = seen.injection != InjectionStatus::NotTried;
               was_tried || i == 0) {
      // Another cell can excuse only one that has waited for its point.
      const bool may_be_rare = was_tried && ends_at_recovery_call(cell);
      decide(trial.cells[i], was_tried ? CellStatus::Unreachable : CellStatus::Unproven,
             seen.reason + (may_be_rare ? kRareCallRemedy : ""), outcome, seen);
      ++cell.attempts;
    }
  }
  for (Cell& cell : exploration_.cells) {
    const bool had_first_fault = !cell.result.victim_names.empty();
    if (had_first_fault && is_excused(exploration_, cell)) cell.attempts = kMostAttempts;
  }
}

// It decides no cell and uses no attempt. There are only a few, so the search still ends.
void Search::take_survey(const Trial& trial, const RunOutcome& outcome) {
  for (std::size_t i = 0; i < trial.cells.size(); ++i) {
    if (outcome.cells.at(i).injection != InjectionStatus::NotTried)
      exploration_.cells[trial.cells[i]].surveyed = true;
  }
  if (outcome.has_lasting_doubt && !outcome.suspects.empty())
    doubted_.insert(trial.cells[outcome.suspects.front()]);
}

// Nothing is held. The cells that may have caused the doubt are set aside, and the rest run again.
void Search::take_doubt(const Trial& trial, const RunOutcome& outcome) {
  bool explained = false;
  const auto set_aside = [&](std::size_t i, CellStatus status, const std::string& reason) {
    // A repetition on another copy may have had the cell too.
    if (exploration_.cells[trial.cells[i]].result.status == CellStatus::Failed) return;
    decide(trial.cells[i], status, reason.empty() ? outcome.summary : reason, outcome,
           outcome.cells[i]);
    ++exploration_.cells[trial.cells[i]].attempts;
  };
  for (std::size_t i = 0; i < trial.cells.size(); ++i) {
    const CellOutcome& seen = outcome.cells.at(i);
    if (seen.injection == InjectionStatus::NotReached)
      set_aside(i, CellStatus::Unreachable, seen.reason);
    if (seen.injection != InjectionStatus::NotProven) continue;
    set_aside(i, CellStatus::Unproven, seen.reason);
    explained = true;
  }
  const bool any_tried = std::ranges::any_of(outcome.cells, [](const CellOutcome& one) {
    return one.injection != InjectionStatus::NotTried;
  });
  if (!any_tried && !trial.cells.empty()) set_aside(0, CellStatus::Unproven, "");
  // No pass can follow such a doubt, so the best use of the time is to turn it into a finding.
  if (outcome.has_lasting_doubt && trial.cells.size() > 1 && !outcome.suspects.empty())
    doubted_.insert(trial.cells[outcome.suspects.front()]);
  if (explained || outcome.suspects.empty()) return;
  // A suspect whose later fault missed has lost this run's attempt already. It still becomes
  // unproven, because a mere miss can be excused.
  const std::size_t suspect = outcome.suspects.front();
  Cell& cell = exploration_.cells[trial.cells[suspect]];
  if (outcome.cells.at(suspect).injection == InjectionStatus::NotReached &&
      cell.result.status != CellStatus::Failed)
    --cell.attempts;
  set_aside(suspect, CellStatus::Unproven, "");
  if (trial.cells.size() > 1) most_cells_ = std::max<std::size_t>(2, trial.cells.size() / 2);
}

}  // namespace roulette::chaos::explore
