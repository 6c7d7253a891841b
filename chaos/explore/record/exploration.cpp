// The verdict of an exploration, and reading its folder. See exploration.h.
#include "chaos/explore/record/exploration.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "chaos/explore/record/cell_labels.h"
#include "chaos/judge/verdict_summary.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::explore {

bool Cell::is_open() const {
  return !has_held() && !has_failed() && attempts < (tier == Tier::Search ? 1 : kMostAttempts);
}

std::string gap_name_of_run(std::size_t run) {
  return "run " + std::to_string(run + 1);
}

// A run is listed from its start, as an error that has taken no time.
bool is_under_way(const Exploration& exploration, std::size_t run) {
  const RunEntry& entry = exploration.runs.at(run);
  if (!exploration.ending.empty() || entry.verdict != "error" || entry.took_s != 0) return false;
  const std::string gap = labelled_gap(gap_name_of_run(run)).result.id;
  return std::ranges::none_of(exploration.cells,
                              [&gap](const Cell& cell) { return cell.result.id == gap; });
}

bool have_all_held(const Exploration& exploration) {
  std::set<std::pair<std::string, std::string>> passed;  // a run's folder, and one of its cells
  for (const RunEntry& run : exploration.runs) {
    if (run.folder.empty()) continue;
    if (run.verdict != "pass" && (exploration.older || run.verdict != "inconclusive")) continue;
    for (const std::string& id : run.cells) passed.emplace(run.folder, id);
  }
  std::size_t planned = 0;
  for (const Cell& cell : exploration.cells) {
    if (cell.tier == Tier::Search) continue;
    if (!cell.has_held() || !passed.contains({cell.result.run_folder, cell.result.id}))
      return false;
    ++planned;
  }
  return planned > 0;
}

judge::VerdictKind verdict_of(const Exploration& exploration) {
  if (!exploration.findings.empty() || std::ranges::any_of(exploration.cells, &Cell::has_failed) ||
      std::ranges::count(exploration.runs, "fail", &RunEntry::verdict) > 0)
    return judge::VerdictKind::Fail;
  const bool have_ended = std::ranges::count(exploration.runs, 0.0, &RunEntry::took_s) == 0;
  const bool passes =
      exploration.older ? exploration.older->states_pass : have_ended && have_all_held(exploration);
  return passes ? judge::VerdictKind::Pass : judge::VerdictKind::Inconclusive;
}

RepetitionRate rate_of(const Exploration& exploration, const ExplorationFinding& finding) {
  RepetitionRate out;
  const std::vector<RunEntry>& runs = exploration.runs;
  for (auto run = std::ranges::find(runs, finding.first_run, &RunEntry::folder); run != runs.end();
       ++run) {
    // The run that repeated it may have had further cells, which it did not inject.
    const bool has_its_cells = run->cells == finding.cells || run->folder == finding.repeated_run;
    if (!is_repetition(run->purpose) || run->verdict == "error" || !has_its_cells) continue;
    if (run->failed_early.value_or(false)) {
      ++out.failed_early;
      continue;
    }
    ++(run->verdict == "inconclusive" ? out.inconclusive : out.runs);
    if (run->verdict == "fail") ++out.failed;
  }
  return out;
}

void note_waivers(const judge::Verdict& verdict, std::vector<std::string>& waivers) {
  for (const judge::Claim& claim : verdict.claims) {
    if (judge::is_circumstance(claim)) record::note_once(waivers, claim.id);
  }
  std::ranges::sort(waivers);
}

std::vector<record::CellResult> results_of(const Exploration& exploration) {
  std::vector<record::CellResult> out;
  for (const Cell& cell : exploration.cells) out.push_back(cell.result);
  return out;
}

const char* purpose_name(Purpose purpose) {
  constexpr std::array kNames{"observe", "prepare", "cells", "repeat", "shrink", "close", "survey"};
  return kNames.at(static_cast<std::size_t>(purpose));
}

const char* tier_name(Tier tier) {
  constexpr std::array kNames{"absences", "rounds", "messages", "wear", "search", "closing"};
  return kNames.at(static_cast<std::size_t>(tier));
}

std::vector<std::string> ids_of(const Exploration& exploration, const CellList& cells) {
  std::vector<std::string> out;
  for (const std::size_t i : cells) out.push_back(exploration.cells[i].result.id);
  return out;
}

CellList closing_cells(const Exploration& exploration) {
  CellList out;
  for (std::size_t i = 0; i < exploration.cells.size(); ++i) {
    if (exploration.cells[i].tier == Tier::Closing) out.push_back(i);
  }
  return out;
}

CellList cells_named(const Exploration& exploration, const std::vector<std::string>& ids) {
  CellList out;
  for (const std::string& id : ids) {
    for (std::size_t i = 0; i < exploration.cells.size(); ++i) {
      if (exploration.cells[i].result.id == id) out.push_back(i);
    }
  }
  return out;
}

CellRules rules_of(const Exploration& exploration, const CellList& cells) {
  CellRules out;
  for (const std::size_t i : cells) {
    const CellRules& own = exploration.cells[i].rules;
    out.insert(out.end(), own.begin(), own.end());
  }
  return out;
}

bool is_exploration(const std::filesystem::path& folder) {
  std::error_code ignored;
  return std::filesystem::is_regular_file(folder / kExplorationFile, ignored);
}

Result<Exploration> read_exploration(const std::filesystem::path& folder) {
  const std::filesystem::path file = folder / kExplorationFile;
  const Result<Bytes> text = runtime::read_whole_file(file, kMostExplorationBytes);
  Result<Exploration> read =
      text ? parse_exploration({text->begin(), text->end()}, file.string()) : text.error();
  if (read) return read;
  return Error{
      ErrorKind::Preflight,
      read.error().message + "; restore the file, or start again with `roulette explore --fresh`"};
}

}  // namespace roulette::chaos::explore
