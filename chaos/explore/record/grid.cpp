// See grid.h.
#include "chaos/explore/record/grid.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

#include "chaos/base/text/duration_text.h"
#include "chaos/base/text/words.h"
#include "common/base/strings.h"

namespace roulette::chaos::explore {
namespace {

using record::CellStatus;

std::string column_of(const record::CellResult& cell) {
  return cell.victims.empty() ? cell.fault : cell.fault + " " + cell.victims;
}

// The indices of the cells, column by column. Faults and targets keep the order of the cells.
std::vector<std::size_t> by_column(const std::vector<Cell>& cells) {
  std::map<std::string, std::size_t> first_of_fault, first_of_column;
  std::vector<std::array<std::size_t, 3>> keys;
  for (std::size_t i = 0; i < cells.size(); ++i)
    keys.push_back({first_of_fault.emplace(cells[i].result.fault, i).first->second,
                    first_of_column.emplace(column_of(cells[i].result), i).first->second, i});
  std::ranges::sort(keys);
  std::vector<std::size_t> out;
  for (const auto& key : keys) out.push_back(key.back());
  return out;
}

// "40 of 104 cells held, 1 violated, 63 not tried".
std::string tally_of(const Exploration& exploration) {
  const std::vector<record::CellResult> cells = results_of(exploration);
  std::string others;
  for (const record::CellStatusRow& row : record::cell_statuses()) {
    const std::size_t count = count_cells(cells, row.status);
    if (count > 0 && row.status != CellStatus::Exercised)
      others.insert(0, ", " + std::to_string(count) + " " + std::string(row.word));
  }
  return std::to_string(count_cells(cells, CellStatus::Exercised)) + " of " +
         counted(cells.size(), "cell") + " held" + others;
}

}  // namespace

const Square* GridRow::at(const std::string& column) const {
  const auto found = std::ranges::find(squares, column, &Square::column);
  return found == squares.end() ? nullptr : &*found;
}

Grid grid_of(const Exploration& exploration) {
  Grid grid;
  std::set<std::string> at_points;  // rows
  for (const Cell& cell : exploration.cells) {
    if (!cell.rules.empty() && cell.rules.front().trigger) at_points.insert(cell.result.point);
  }
  std::map<std::string, std::vector<Square>> squares;  // by point
  for (const std::size_t i : by_column(exploration.cells)) {
    const record::CellResult& cell = exploration.cells[i].result;
    const std::string column = column_of(cell);
    if (at_points.contains(cell.point)) record::note_once(grid.columns, column);
    std::vector<Square>& row = squares[cell.point];
    auto square = std::ranges::find(row, column, &Square::column);
    if (square == row.end()) square = row.insert(row.end(), {column, cell.status, {}});
    square->cells.insert(cell.status > square->status ? square->cells.begin() : square->cells.end(),
                         i);
    square->status = std::max(square->status, cell.status);
  }
  // A cell whose point is missing from `rows` must still be shown.
  std::vector<std::string> points = exploration.rows;
  for (const Cell& cell : exploration.cells) points.push_back(cell.result.point);
  for (const std::string& point : points) {
    auto row = squares.extract(point);
    if (row.empty()) continue;
    (at_points.contains(point) ? grid.rows : grid.without_point)
        .push_back({point, std::move(row.mapped())});
  }
  return grid;
}

std::string summary_of(const Exploration& exploration) {
  const judge::VerdictKind verdict = verdict_of(exploration);
  const std::string tally =
      exploration.cells.empty() ? "no cell was planned" : tally_of(exploration);
  if (verdict == judge::VerdictKind::Pass)
    return "No violation was found: " + tally + skipped_words(exploration.skipped) +
           untested_words(exploration);
  if (verdict == judge::VerdictKind::Inconclusive)
    return "No violation was found, but the exploration is incomplete: " + tally;
  const std::vector<ExplorationFinding>& findings = exploration.findings;
  if (findings.empty()) return "A run failed, and its cause has not been isolated: " + tally;
  const auto once = std::ranges::count(findings, "", &ExplorationFinding::repeated_run);
  return "Found " + counted(findings.size(), "violation") +
         (once == 0 ? "" : " (" + std::to_string(once) + " not repeated)") + ": " + tally;
}

std::string skipped_words(const std::vector<std::string>& kinds) {
  if (kinds.empty()) return "";
  return "; " + counted(kinds.size(), "kind") + " of fault SKIPPED: " + joined(kinds, ", ");
}

std::string untested_words(const Exploration& exploration) {
  std::string out;
  if (!exploration.unapproved.empty())
    out += "; kinds of fault NOT APPROVED: " + joined(exploration.unapproved, ", ");
  if (!exploration.spared_parts.empty())
    out += "; parts NOT HIT: " + joined(exploration.spared_parts, ", ");
  return exploration.untested.empty() ? out : out + "; " + exploration.untested;
}

std::string effort_of(const Exploration& exploration) {
  const std::string used =
      counted(exploration.runs.size(), "run") + " in " + duration_text(exploration.used_s);
  if (exploration.ending.empty()) return used + " so far.";
  return used + ". Ended: " + as_sentence(exploration.ending);
}

std::string as_sentence(const std::string& text) {
  return text.empty() || text.ends_with('.') ? text : text + ".";
}

std::string with_short_hashes(const std::string& text) {
  constexpr std::size_t kShortestHash = 32, kCharactersKept = 12;
  std::string out;
  for (auto at = text.begin(); at != text.end();) {
    const auto end = std::find_if_not(
        at + 1, text.end(), [&](char c) { return is_alphanumeric(*at) && is_alphanumeric(c); });
    const std::string word(std::exchange(at, end), end);
    const bool is_hash = consists_of(word, "0123456789abcdef") || word.starts_with("bcrt1");
    out += is_hash && word.size() >= kShortestHash ? word.substr(0, kCharactersKept) + "..." : word;
  }
  return out;
}

const char* meaning_of(CellStatus status) {
  switch (status) {
    case CellStatus::Exercised:
      return "the fault was injected and proven, and its run passed";
    case CellStatus::NotRun:
      return "its turn has not come";
    case CellStatus::Unreachable:
      return "the point was not reached, so the fault was not injected";
    case CellStatus::Unproven:
      return "the fault has no proof, or its run did not pass";
    case CellStatus::Suspected:
      return "suspected of a violation that was not repeated";
    case CellStatus::Failed:
      break;
  }
  return "the fault caused a violation, and caused it again in a run of its own";
}

const std::string& name_of(const ExplorationFinding& finding) {
  return finding.invariant.empty() ? finding.code : finding.invariant;
}

std::string explanation_of(const Exploration& exploration, const ExplorationFinding& finding) {
  const auto run = std::ranges::find(exploration.runs, run_of(finding), &RunEntry::folder);
  // A summary may be the finding's own text, or quote it.
  const bool adds = run != exploration.runs.end() && !run->summary.empty() &&
                    run->summary.find(finding.text) == std::string::npos;
  return with_short_hashes(adds ? as_sentence(run->summary) + " (" + finding.text + ")"
                                : as_sentence(finding.text));
}

std::string cause_of(const ExplorationFinding& finding) {
  if (finding.cells.empty()) return "It happened without any fault.";
  if (finding.repeated_run.empty())
    return "It was seen once, and has not been repeated. Suspected:";
  return finding.cells.size() == 1 ? "Caused by this cell alone:"
                                   : "Caused by these cells together:";
}

std::vector<std::string> sentences_of(const Exploration& exploration,
                                      const std::vector<std::string>& ids) {
  std::vector<std::string> out;
  for (const std::string& id : ids) {
    const auto cell = std::ranges::find_if(exploration.cells,
                                           [&](const Cell& one) { return one.result.id == id; });
    out.push_back(cell == exploration.cells.end() || cell->sentence.empty() ? id : cell->sentence);
  }
  return out;
}

const std::string& run_of(const ExplorationFinding& finding) {
  return finding.repeated_run.empty() ? finding.first_run : finding.repeated_run;
}

std::vector<RunEntry> unexplained_failures(const Exploration& exploration) {
  std::vector<RunEntry> out;
  for (const RunEntry& run : exploration.runs) {
    if (run.verdict != "fail" || run.purpose == Purpose::Repeat || run.purpose == Purpose::Shrink)
      continue;
    if (std::ranges::count(exploration.findings, run.folder, &ExplorationFinding::first_run) == 0)
      out.push_back(run);
  }
  return out;
}

std::vector<std::string> not_covered(const Exploration& exploration) {
  std::vector<std::string> out = exploration.not_planned;
  for (const std::string& spot : exploration.observation.blind_spots) record::note_once(out, spot);
  return out;
}

}  // namespace roulette::chaos::explore
