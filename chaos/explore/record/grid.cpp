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

std::string waiver_words(const Exploration& exploration) {
  return exploration.waivers.empty() ? "" : "; WAIVED: " + joined(exploration.waivers, ", ");
}

// The points that the runs could not offer to the plan.
std::string unobserved_words(const Exploration& exploration) {
  const Observation& seen = exploration.observation;
  std::string out;
  if (!seen.not_intercepted.empty())
    out += "; system calls and power loss of " + joined(seen.not_intercepted, ", ") + " not tested";
  if (!seen.rare.empty()) out += "; " + counted(seen.rare.size(), "rare point") + " not tested";
  return out;
}

std::string repeated_cells_words(const ExplorationFinding& finding) {
  return finding.cells.size() == 1 ? "this cell alone" : "these cells together";
}

std::string uncounted_runs_words(const RepetitionRate& rate) {
  std::vector<std::string> out;
  if (rate.inconclusive > 0)
    out.push_back(counted(rate.inconclusive, "more run") + " ended inconclusive");
  if (rate.failed_early > 0)
    out.push_back(counted(rate.failed_early, "more run") + " failed before any fault");
  return out.empty() ? "" : " (" + joined(out, ", and ") + ")";
}

// No repetition has shown what the cells do. Empty if one has, or if none failed early.
std::string lasting_cause(RepetitionRate rate) {
  if (rate.runs > 0 || rate.failed_early == 0) return "";
  const std::string runs = counted(std::exchange(rate.failed_early, 0), "run");
  return "It failed again before any fault, in " + runs + uncounted_runs_words(rate) +
         ". So the damage may be lasting, or need no fault. Suspected:";
}

// "It failed in 2 of 3 runs of this cell alone..."
std::string measured_cause(const Exploration& exploration, const ExplorationFinding& finding) {
  const RepetitionRate rate = rate_of(exploration, finding);
  const std::string cells = repeated_cells_words(finding);
  const std::string share = std::to_string(rate.failed) + " of " + counted(rate.runs, "run");
  const std::string more = uncounted_runs_words(rate);
  if (rate.failed < rate.runs)
    return "It failed in " + share + " of " + cells + more +
           ", so it also depends on timing or on earlier runs:";
  if (rate.runs < kRepetitions)
    return "So far it has failed in " + share + " of " + cells + more + ":";
  return "Caused by " + cells + ", in " + share + more + ":";
}

// A run of the suspects that failed did not count as a repetition: it may have met earlier damage.
std::string unrepeated_cause(const Exploration& exploration, const ExplorationFinding& finding) {
  const RepetitionRate rate = rate_of(exploration, finding);
  const std::string cells = repeated_cells_words(finding);
  if (rate.runs + rate.inconclusive == 0)
    return "It was seen once, and has not been repeated. Suspected:";
  if (rate.runs == 0)
    return "It was seen once, and " + counted(rate.inconclusive, "run") + " of " + cells +
           " ended inconclusive. Suspected:";
  const std::string failed =
      rate.failed == 0 ? "" : " " + counted(rate.failed, "run") + " failed for an unclear cause.";
  return "It was seen once, and was repeated in 0 of " + counted(rate.runs, "run") + " of " +
         cells + uncounted_runs_words(rate) + "." + failed + " Suspected:";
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
  const std::string left_out = skipped_words(exploration.skipped) + untested_words(exploration);
  if (verdict == judge::VerdictKind::Pass) return "No violation was found: " + tally + left_out;
  if (verdict == judge::VerdictKind::Inconclusive)
    return "No violation was found, but the exploration is incomplete: " + tally + left_out;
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
  if (!exploration.spared_parts.empty())
    out += "; parts NOT HIT: " + joined(exploration.spared_parts, ", ");
  out += waiver_words(exploration) + unobserved_words(exploration);
  return exploration.untested.empty() ? out : out + "; " + exploration.untested;
}

std::string effort_of(const Exploration& exploration) {
  const std::string used =
      counted(exploration.runs.size(), "run") + " in " + duration_text(exploration.used_s);
  const std::string left = exploration.left_s < 1
                               ? ""
                               : " The rest takes about " + duration_text(exploration.left_s) + ".";
  if (exploration.ending.empty()) return used + " so far." + left;
  return used + ". Ended: " + as_sentence(exploration.ending) + left;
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
  std::string out =
      adds ? as_sentence(run->summary) + " (" + finding.text + ")" : as_sentence(finding.text);
  if (!finding.decisive_step.empty())
    out += " The decisive step: " + as_sentence(finding.decisive_step);
  return with_short_hashes(out);
}

std::string cause_of(const Exploration& exploration, const ExplorationFinding& finding) {
  const auto first = std::ranges::find(exploration.runs, finding.first_run, &RunEntry::folder);
  if (finding.cells.empty() && first != exploration.runs.end() && first->purpose == Purpose::Close)
    return "It showed after the closing restart, so an earlier cell may have left the damage.";
  if (finding.cells.empty()) return "It happened without any fault.";
  if (std::string cause = lasting_cause(rate_of(exploration, finding)); !cause.empty())
    return cause;
  if (finding.repeated_run.empty()) return unrepeated_cause(exploration, finding);
  return measured_cause(exploration, finding);
}

std::string recurrence_of(const ExplorationFinding& finding) {
  if (finding.also_runs.empty()) return "";
  return "It also showed in " + counted(finding.also_runs.size(), "later run") +
         ", probably for the same cause" + (finding.also_cells.empty() ? "." : ". Suspected:");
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
    const auto explains = [&run](const ExplorationFinding& finding) {
      return finding.first_run == run.folder ||
             std::ranges::count(finding.also_runs, run.folder) > 0;
    };
    if (run.verdict == "fail" && !is_repetition(run.purpose) &&
        std::ranges::none_of(exploration.findings, explains))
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
