// See trial_file.h.
#include "chaos/explore/trial_file.h"

#include <algorithm>
#include <cmath>
#include <span>

#include "chaos/experiment/document_text.h"
#include "chaos/experiment/explore_scope.h"
#include "chaos/experiment/yaml_tree.h"
#include "chaos/explore/cell_source.h"
#include "chaos/explore/closing.h"
#include "chaos/explore/run_costs.h"
#include "chaos/record/exploration_tags.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::explore {
namespace {

using EarlierRuns = std::span<const RunEntry>;

constexpr std::uint32_t kBaselineS = 2;
constexpr std::uint32_t kWithoutFaultsS = 10;  // the load of a run that has no cell
constexpr std::uint32_t kLeastWaitMs = 4000;
constexpr double kMostWaitMs = 3'600'000, kMostLoadS = 86'400;  // as in a file
constexpr double kSlackS = 60;  // for cells that take longer than estimated
constexpr std::uint64_t kSeeds = std::uint64_t{1} << 53;

// How long a fault waits for its point. A cell that was not reached gets longer the next time, also
// for a point that comes only when a lease has ended.
std::uint32_t wait_ms(const Exploration& exploration, const CellList& cells, EarlierRuns earlier) {
  const Observation& seen = exploration.observation;
  std::uint32_t attempts = 0;
  for (const std::size_t i : cells) attempts = std::max(attempts, exploration.cells[i].attempts);
  const std::uint32_t usual = kLeastWaitMs + 2 * std::max(seen.operation_ms, seen.longest_gap_ms);
  const double stall_ms = attempts == 0 ? 0 : 1000 * longest_stall_s(earlier);
  return static_cast<std::uint32_t>(std::min(usual * (1.0 + attempts) + stall_ms, kMostWaitMs));
}

// A sequence ends with its last cell, so this is only a limit. Each cell may stall the system for
// as long as the workload waits for an operation.
double limit_for_cells_s(const WorkloadCells& workload, const Exploration& exploration,
                         const CellList& cells) {
  const double slow_s = workload.watch_s + 3 * effect_s(exploration.observation);
  double cost_s = 0;
  for (const std::size_t i : cells) cost_s += exploration.cells[i].cost_ms / 1000.0;
  return 2 * cost_s + slow_s * static_cast<double>(cells.size()) + kSlackS;
}

// The load of a run without cells is never shortened: it may be the wait of a closing run.
double length_s(const experiment::Experiment& explored, const Exploration& exploration,
                const CellList& cells, double load_s, EarlierRuns earlier) {
  const WorkloadCells workload = workload_cells(explored);
  if (!cells.empty())
    return std::min({limit_for_cells_s(workload, exploration, cells), load_s, kMostLoadS});
  if (exploration.cells.empty()) return std::min<double>(kWithoutFaultsS, load_s);
  return closing_load_s(workload, exploration.observation, earlier);
}

// The user's load, for as long as the cells may need.
Result<json> changes_for(const experiment::Experiment& explored, const Exploration& exploration,
                         const CellList& cells, double load_s, EarlierRuns earlier) {
  json document;
  if (const auto read = experiment::parse_yaml(explored.text, explored.path, document); !read)
    return read.error();
  json workload = document.at("extensions").at(0).at("workload");
  workload["undisturbed_s"] = kBaselineS;
  workload["duration_s"] =
      std::max(static_cast<std::uint32_t>(length_s(explored, exploration, cells, load_s, earlier)),
               2 * kBaselineS);
  json out = {{"workload", workload}};
  if (cells.empty()) return out;
  out["faults"] = rules_json(rules_of(exploration, cells));
  out["sequence"] = {{"wait_ms", wait_ms(exploration, cells, earlier)}};
  return out;
}

std::string description_of(const Trial& trial) {
  if (trial.purpose == Purpose::Observe)
    return "No fault is injected. The run records what one operation does.";
  if (trial.purpose == Purpose::Close)
    return "Every part in scope is restarted, and the system is watched.";
  if (trial.purpose == Purpose::Survey)
    return "The run surveys " + counted(trial.cells.size(), "cell") + ". It cannot pass.";
  return "The run tries " + counted(trial.cells.size(), "cell") + ".";
}

}  // namespace

Result<experiment::Experiment> trial_experiment(const experiment::Experiment& explored,
                                                const Exploration& exploration, const Trial& trial,
                                                double load_s) {
  Result<json> changes = changes_for(explored, exploration, trial.cells, load_s, exploration.runs);
  if (!changes) return changes.error();
  const std::size_t number = exploration.runs.size() + 1;
  json& keys = *changes;
  keys["title"] = explored.title + " (exploration, run " + std::to_string(number) + ")";
  keys["description"] = description_of(trial);
  keys["tags"] = record::exploration_tags(exploration.id, number, trial.copy);
  keys["seed"] = (exploration.seed + number) % kSeeds;
  if (trial.purpose == Purpose::Observe) {
    keys["observe"] = true;
    keys["workload"].erase("duplicate_share");
  }
  // Also in a repetition: one that passes holds its cell.
  const auto observes = [&](std::size_t i) { return is_observed(exploration.cells[i]); };
  if (std::ranges::any_of(trial.cells, observes)) keys["observe"] = true;
  if (!trial.cells.empty() && trial.purpose != Purpose::Close) keys["sequence"]["optional"] = true;
  if (trial.purpose == Purpose::Survey) keys["sequence"]["survey"] = true;
  return experiment::derived_experiment(explored, keys);
}

Result<std::string> reproduction_text(const experiment::Experiment& explored,
                                      const Exploration& exploration,
                                      const ExplorationFinding& finding) {
  const CellList cells = cells_named(exploration, finding.cells);
  // Later runs must not change the file.
  const EarlierRuns earlier(
      exploration.runs.begin(),
      std::ranges::find(exploration.runs, finding.repeated_run, &RunEntry::folder));
  Result<json> changes = changes_for(explored, exploration, cells, HUGE_VAL, earlier);
  if (!changes) return changes.error();
  const std::string steps =
      joined(cells, ". Then: ", [&](std::size_t i) { return exploration.cells[i].sentence; });
  json& keys = *changes;
  keys["title"] = explored.title + " (reproduces " + finding.code + ")";
  keys["description"] = (steps.empty() ? "No fault is needed" : steps) +
                        ". The exploration found: " + finding.text +
                        (finding.remedy.empty() ? "" : ". Remedy: " + finding.remedy);
  const Result<experiment::Experiment> derived = experiment::derived_experiment(explored, keys);
  if (!derived) return derived.error();
  return "# Written by `roulette explore`. `roulette run FILE` repeats the finding; run it in the\n"
         "# same working folder, and again after the fix.\n" +
         experiment::yaml_document(json::parse(derived->text));
}

}  // namespace roulette::chaos::explore
