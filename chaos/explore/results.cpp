// See results.h.
#include "chaos/explore/results.h"

#include <algorithm>
#include <map>

#include "chaos/explore/record/cell_labels.h"
#include "chaos/fault/fault_kind.h"

namespace roulette::chaos::explore {
namespace {

using record::CellStatus;

constexpr std::size_t kMostPlannedCells = kMostCells - 500;  // the rest is room for gaps

// The steps of a procedure or an upgrade are planned work, and not those of a recovery.
bool ends_in_recovery(const CellRules& rules) {
  if (!ends_at_provoked_call(rules)) return false;
  const fault::FaultKind* first = fault::find_fault(rules.front().kind);
  return first == nullptr || !(first->is_activity || first->one_by_one);
}

// A recovery that did not make its call again in any attempt does not always make it. So that call
// is not a step that a pass can require, and its cell joins the search.
void use_attempt(Cell& cell, CellStatus status, const std::string& reason, const RunEntry& run,
                 const CellOutcome& seen) {
  if (status == CellStatus::Unproven || cell.result.status != CellStatus::Unproven)
    decide(cell, status, reason, run.folder, seen);
  const bool missed_second_fault = cell.result.status == CellStatus::Unreachable &&
                                   !seen.victim_names.empty() && ends_in_recovery(cell.rules);
  if (++cell.attempts == kMostAttempts && missed_second_fault) cell.tier = Tier::Search;
}

// A correct part may write nothing under load, so a pass cannot require its rollback.
void waive_rollback(Cell& cell, const RunEntry& run, const CellOutcome& seen,
                    Exploration& exploration) {
  decide(cell, CellStatus::Unproven, kWhyRollbackIsWaived, run.folder, seen);
  cell.attempts = kMostAttempts;
  cell.tier = Tier::Search;
  record::note_once(exploration.not_planned, waived_rollback_sentence(cell));
}

// All runs share a closing cell, so its attempts can run out beside a run that holds it. A stall
// uses none of them, because it meets all runs at once and would end the exploration.
bool can_decide(const RunOutcome& outcome, bool counts, const Cell& cell) {
  if (cell.tier != Tier::Closing) return cell.is_open();
  return counts ? !cell.has_held() && !cell.has_failed() : cell.is_open() && !outcome.has_stalled;
}

}  // namespace

void add_cells(const CellPlan& plan, Exploration& exploration) {
  std::map<std::string, std::size_t> known;
  for (const Cell& cell : exploration.cells) known.emplace(cell.result.id, known.size());
  const Cell overflow =
      gap_cell("further cells", "the plan is too large. Narrow it with `explore`");
  for (const Cell& planned : plan.cells) {
    const bool fits =
        exploration.cells.size() < (planned.rules.empty() ? kMostCells - 1 : kMostPlannedCells);
    if (const auto same = known.find(planned.result.id); same != known.end()) {
      // The search may have met a step of a recovery before the plan did.
      Tier& tier = exploration.cells[same->second].tier;
      if (tier == Tier::Search) tier = planned.tier;
      continue;
    }
    if (!fits && planned.tier == Tier::Search) continue;
    const Cell& cell = fits ? planned : overflow;
    if (!known.emplace(cell.result.id, exploration.cells.size()).second) continue;
    exploration.cells.push_back(cell);
    record::note_once(exploration.rows, cell.result.point);
  }
  for (const std::string& sentence : plan.not_planned)
    record::note_once(exploration.not_planned, sentence);
}

void decide(Cell& cell, CellStatus status, const std::string& reason, const std::string& run_folder,
            const CellOutcome& seen) {
  cell.rule = seen.rule;
  cell.result.status = status;
  cell.result.reason = reason;
  cell.result.run_folder = run_folder;
  cell.result.victim_names = seen.victim_names;
  cell.result.fault_id = seen.fault_id;
  cell.result.took_ms = seen.took_ms;
}

void record_cells(std::size_t run, const RunOutcome& outcome, Exploration& exploration) {
  RunEntry& entry = exploration.runs.at(run);
  const CellList cells = cells_named(exploration, entry.cells);
  if (outcome.has_lasting_doubt && !exploration.cells.empty())
    rule_out_pass(run, "it left a doubt that no other run can remove: " + outcome.summary,
                  exploration);
  // A stall may hide harm that a cell of the search has done, so a pass needs that cell's result.
  for (std::size_t i = 0; i < cells.size() && outcome.has_stalled && !outcome.is_sound; ++i) {
    Tier& tier = exploration.cells[cells[i]].tier;
    const InjectionStatus injection = outcome.cells[i].injection;
    const bool has_fired =
        injection == InjectionStatus::Proven || injection == InjectionStatus::NotProven;
    if (tier == Tier::Search && has_fired) tier = Tier::Messages;
  }
  if (outcome.interrupted || cells.empty()) return;
  bool counts = outcome.is_sound;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    if (exploration.cells[cells[i]].tier == Tier::Closing)
      counts = counts && outcome.cells[i].injection == InjectionStatus::Proven;
    else
      entry.cells_s += outcome.cells[i].took_ms / 1000;
  }
  bool has_progressed = false;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    Cell& cell = exploration.cells[cells[i]];
    const CellOutcome& seen = outcome.cells[i];
    if (!can_decide(outcome, counts, cell) || seen.injection == InjectionStatus::NotTried) continue;
    if (seen.had_nothing_to_roll_back && counts)
      waive_rollback(cell, entry, seen, exploration);
    else if (seen.injection == InjectionStatus::NotReached)
      use_attempt(cell, CellStatus::Unreachable, seen.reason, entry, seen);
    else if (seen.injection == InjectionStatus::NotProven)
      use_attempt(cell, CellStatus::Unproven, seen.reason, entry, seen);
    else if (counts)
      decide(cell, CellStatus::Exercised, "", entry.folder, seen);
    else if (outcome.culprit == i)
      use_attempt(cell, CellStatus::Unproven, outcome.summary, entry, seen);
    else
      continue;
    has_progressed = has_progressed || cell.tier != Tier::Closing;
  }
  if (Cell& first = exploration.cells[cells.front()]; !has_progressed && first.is_open())
    use_attempt(first, CellStatus::Unproven,
                counts ? "its run ended before its last fault" : outcome.summary, entry,
                outcome.cells.front());
}

// Without a plan there is no pass, and the next call starts a new exploration.
void rule_out_pass(std::size_t run, const std::string& why, Exploration& exploration) {
  if (!exploration.cells.empty())
    add_cells({{gap_cell(gap_name_of_run(run), why)}, {}}, exploration);
}

}  // namespace roulette::chaos::explore
