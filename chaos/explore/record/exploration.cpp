// The verdict of an exploration, and reading its folder. See exploration.h.
#include "chaos/explore/record/exploration.h"

#include <algorithm>
#include <array>
#include <set>
#include <span>
#include <utility>

#include "chaos/experiment/part_plan.h"
#include "chaos/explore/record/cell_labels.h"
#include "chaos/judge/verdict_summary.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::explore {

namespace {

bool is_closed(const Exploration& exploration) {
  const std::vector<RunEntry>& runs = exploration.runs;
  for (std::size_t i = 0; i < runs.size(); ++i) {
    const bool closes = runs[i].purpose == Purpose::Close && runs[i].verdict == "pass";
    if (!closes && is_last_of_copy(exploration, i)) return false;
  }
  return !runs.empty();
}

}  // namespace

bool ends_at_recovery_call(const Cell& cell) {
  if (cell.rules.empty()) return false;
  const auto restarts = [](const CellRule& rule) {
    return rule.recover && rule.recover->how != targets::RecoverHow::Continue;
  };
  const CellRule& last = cell.rules.back();
  return last.during_recovery && last.trigger &&
         std::any_of(cell.rules.begin(), cell.rules.end() - 1, restarts) &&
         experiment::parse_call_point(last.trigger->point);
}

bool end_alike(const Cell& one, const Cell& other) {
  if (one.rules.empty() || other.rules.empty()) return false;
  const CellRule& last = one.rules.back();
  const CellRule& its = other.rules.back();
  return last.during_recovery && its.during_recovery && last.trigger && last.kind == its.kind &&
         last.trigger == its.trigger && ends_at_recovery_call(one) == ends_at_recovery_call(other);
}

bool is_excused(const Exploration& exploration, const Cell& cell) {
  const auto has_held = [&](const Cell& other) {
    return other.result.status == record::CellStatus::Exercised && end_alike(cell, other);
  };
  if (cell.result.status != record::CellStatus::Unreachable ||
      std::ranges::none_of(exploration.cells, has_held))
    return false;
  const Observation& seen = exploration.observation;
  const CellTrigger& trigger = *cell.rules.back().trigger;
  if (ends_at_recovery_call(cell)) return true;
  const std::string& provoked = trigger.after.empty() ? trigger.point : trigger.after;
  return !has_point(seen.steps, provoked) && !has_point(seen.background, provoked);
}

bool is_last_of_copy(const Exploration& exploration, std::size_t run) {
  const auto later = std::span(exploration.runs).subspan(run + 1);
  return std::ranges::find(later, exploration.runs[run].copy, &RunEntry::copy) == later.end();
}

std::string gap_name_of_run(std::size_t run) {
  return "run " + std::to_string(run + 1);
}

// A run is listed from its start, as an error that has taken no time.
bool is_under_way(const Exploration& exploration, std::size_t run) {
  const RunEntry& entry = exploration.runs.at(run);
  if (!exploration.ending.empty() || entry.verdict != "error" || entry.took_s != 0) return false;
  const std::string gap = labelled_gap(gap_name_of_run(run)).result.id;
  return is_last_of_copy(exploration, run) &&
         std::ranges::none_of(exploration.cells,
                              [&gap](const Cell& cell) { return cell.result.id == gap; });
}

bool have_all_held(const Exploration& exploration) {
  std::set<std::pair<std::string, std::string>> passed;  // a run's folder, and one of its cells
  for (const RunEntry& run : exploration.runs) {
    if (run.verdict != "pass" || run.folder.empty()) continue;
    for (const std::string& id : run.cells) passed.emplace(run.folder, id);
  }
  const auto has_held = [&](const Cell& cell) {
    const record::CellResult& result = cell.result;
    return is_excused(exploration, cell) || (result.status == record::CellStatus::Exercised &&
                                             passed.contains({result.run_folder, result.id}));
  };
  return !exploration.cells.empty() && std::ranges::all_of(exploration.cells, has_held);
}

judge::VerdictKind verdict_of(const Exploration& exploration) {
  const auto has_failed = [](const Cell& cell) {
    return cell.result.status == record::CellStatus::Failed ||
           cell.result.status == record::CellStatus::Suspected;
  };
  if (!exploration.findings.empty() || std::ranges::any_of(exploration.cells, has_failed) ||
      std::ranges::count(exploration.runs, "fail", &RunEntry::verdict) > 0)
    return judge::VerdictKind::Fail;
  const bool passes = exploration.older ? exploration.older->states_pass
                                        : is_closed(exploration) && have_all_held(exploration);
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
  constexpr std::array kNames{"observe", "cells", "repeat", "shrink", "close", "survey"};
  return kNames.at(static_cast<std::size_t>(purpose));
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
