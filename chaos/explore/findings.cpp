// See findings.h.
#include "chaos/explore/findings.h"

#include <algorithm>
#include <map>
#include <span>
#include <utility>

#include "chaos/explore/results.h"

namespace roulette::chaos::explore {
namespace {

using CellIds = std::vector<std::string>;
using record::CellStatus;

constexpr std::size_t kMostSmallerLists = 12;  // that are tried in place of one list of cells

CellIds fired_cells(const RunEntry& run, const RunOutcome& outcome) {
  CellIds out;
  for (std::size_t i = 0; i < run.cells.size(); ++i) {
    if (!outcome.cells.at(i).victim_names.empty()) out.push_back(run.cells[i]);
  }
  return out;
}

// Each list lacks one piece, as in Zeller's delta debugging. The pieces are halves, then quarters.
std::vector<CellIds> smaller_lists(const CellIds& cells, std::size_t pieces) {
  std::vector<CellIds> out(cells.size() < 2 ? 0 : std::min(pieces, cells.size()));
  for (std::size_t piece = 0; piece < out.size(); ++piece) {
    for (std::size_t i = 0; i < cells.size(); ++i) {
      if (i * out.size() / cells.size() != piece) out[piece].push_back(cells[i]);
    }
  }
  return out;
}

// The runs of one round go on side by side, and the next round waits for their results. A list of
// cells that is to be run three times stands three times in its round.
std::vector<std::vector<CellIds>> rounds_of(const ExplorationFinding& finding) {
  std::vector<std::vector<CellIds>> out;
  if (!finding.repeated_run.empty()) {
    for (std::size_t pieces = 2; pieces < 2 * finding.cells.size() && pieces <= kMostSmallerLists;
         pieces *= 2)
      out.push_back(smaller_lists(finding.cells, pieces));
  }
  out.emplace_back(kRepetitions, finding.cells);
  if (!finding.repeated_run.empty() || finding.history.empty()) return out;
  // A fault can harm an operation that began before it, so the next and the last cell are tried.
  const CellIds& history = finding.history;
  for (std::size_t i = 1; i < history.size(); ++i) {
    const bool is_suspect = finding.cells == CellIds{history[i - 1]} || i + 1 == history.size();
    if (is_suspect && finding.cells != CellIds{history[i]}) out.back().push_back({history[i]});
  }
  std::vector<CellIds>& replay = out.emplace_back(smaller_lists(finding.history, 2));
  replay.insert(replay.begin(), finding.history);
  for (const std::string& id : finding.also_cells) replay.push_back({id});
  return out;
}

std::optional<CellIds> next_cells_of(const Exploration& exploration,
                                     const ExplorationFinding& finding) {
  if (finding.cells.empty()) return std::nullopt;
  std::map<CellIds, std::size_t> started, under_way;
  for (std::size_t i = 0; i < exploration.runs.size(); ++i) {
    const RunEntry& run = exploration.runs[i];
    if (!is_repetition(run.purpose)) continue;
    ++started[run.folder == finding.repeated_run && !run.folder.empty() ? finding.cells
                                                                        : run.cells];
    if (is_under_way(exploration, i)) ++under_way[run.cells];
  }
  for (const std::vector<CellIds>& round : rounds_of(finding)) {
    for (const CellIds& cells : round) {
      if (std::cmp_less(started[cells], std::ranges::count(round, cells))) return cells;
    }
    const auto is_running = [&](const CellIds& cells) { return under_way.contains(cells); };
    if (std::ranges::any_of(round, is_running)) break;
  }
  return std::nullopt;
}

// Where the records show no mechanism, only the same kind of fault suggests the same cause.
bool has_same_cause(const Exploration& exploration, const ExplorationFinding& known,
                    const ExplorationFinding& found) {
  if (known.code != found.code || known.invariant != found.invariant ||
      known.mechanism != found.mechanism || known.cells.empty() || found.cells.empty())
    return false;
  const auto fault_of = [&](const ExplorationFinding& one) {
    return exploration.cells[cells_named(exploration, one.cells).front()].result.fault;
  };
  return !known.mechanism.empty() || fault_of(known) == fault_of(found);
}

void mark(const CellIds& ids, CellStatus status, const RunEntry& run, const RunOutcome& outcome,
          Exploration& exploration) {
  const CellList cells = cells_named(exploration, run.cells);
  for (std::size_t i = 0; i < cells.size(); ++i) {
    Cell& cell = exploration.cells[cells[i]];
    if (lists(ids, cell.result.id) && cell.result.status <= status)
      decide(cell, status, outcome.finding.text, run.folder, outcome.cells[i]);
  }
}

}  // namespace

bool record_failure(std::size_t run, const RunOutcome& outcome, Exploration& exploration) {
  const RunEntry& entry = exploration.runs.at(run);
  ExplorationFinding found = outcome.finding;
  found.first_run = entry.folder;
  found.after_s = exploration.used_s;
  found.history = fired_cells(entry, outcome);
  if (outcome.culprit) found.cells = {entry.cells.at(*outcome.culprit)};
  mark(found.cells, CellStatus::Suspected, entry, outcome, exploration);
  for (ExplorationFinding& known : exploration.findings) {
    if (!has_same_cause(exploration, known, found)) continue;
    known.also_runs.push_back(entry.folder);
    if (found.cells != known.cells) record::note_once(known.also_cells, found.cells.front());
    return false;
  }
  exploration.findings.push_back(std::move(found));
  return true;
}

std::optional<Repetition> next_repetition(const Exploration& exploration, bool keeps_going) {
  const bool has_one = !keeps_going && has_reproduction(exploration);
  for (std::size_t i = 0; i < exploration.findings.size(); ++i) {
    const ExplorationFinding& finding = exploration.findings[i];
    if (has_one && finding.repeated_run.empty()) continue;
    if (const std::optional<CellIds> cells = next_cells_of(exploration, finding))
      return Repetition{i, cells_named(exploration, *cells)};
  }
  return std::nullopt;
}

bool record_repetition(std::size_t run, std::size_t finding, const RunOutcome& outcome,
                       Exploration& exploration) {
  RunEntry& entry = exploration.runs.at(run);
  ExplorationFinding& known = exploration.findings.at(finding);
  if (outcome.verdict != judge::VerdictKind::Fail) return false;
  if (!outcome.culprit) {
    entry.failed_early = true;
    return false;
  }
  const CellIds fired = fired_cells(entry, outcome);
  const bool is_smaller = outcome.finding.code == known.code && fired.size() < known.cells.size();
  if (!known.repeated_run.empty() && !is_smaller) return false;
  // The cells that were blamed so far are not needed for it, so they get trials of their own.
  for (const std::size_t i : cells_named(exploration, known.cells)) {
    Cell& cell = exploration.cells[i];
    if (cell.result.run_folder == known.first_run || cell.result.run_folder == known.repeated_run)
      decide(cell, CellStatus::NotRun, "", "", {});
  }
  mark(fired, CellStatus::Failed, entry, outcome, exploration);
  ExplorationFinding shown = outcome.finding;
  shown.cells = fired;
  shown.repeated_run = entry.folder;
  shown.first_run = known.first_run;
  shown.after_s = known.after_s;
  shown.history = known.history;
  shown.also_runs = known.also_runs;
  shown.also_cells = known.also_cells;
  std::erase_if(shown.also_cells, [&fired](const std::string& id) { return lists(fired, id); });
  known = std::move(shown);
  return true;
}

bool has_reproduction(const Exploration& exploration) {
  return std::ranges::any_of(exploration.findings,
                             [](const auto& finding) { return !finding.repeated_run.empty(); });
}

bool fails_without_faults(const Exploration& exploration) {
  return std::ranges::any_of(exploration.findings,
                             [](const auto& finding) { return finding.cells.empty(); });
}

}  // namespace roulette::chaos::explore
