// See trial_file.h.
#include "chaos/explore/trial_file.h"

#include <algorithm>
#include <cmath>

#include "chaos/experiment/document_text.h"
#include "chaos/experiment/explore_scope.h"
#include "chaos/experiment/yaml_tree.h"
#include "chaos/explore/cell_source.h"
#include "chaos/record/exploration_tags.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::explore {
namespace {

constexpr std::uint32_t kBaselineS = 2;
constexpr std::uint32_t kWithoutFaultsS = 4;  // the load of a run that has no cell
constexpr std::uint32_t kLeastWaitMs = 4000;
constexpr double kMostWaitMs = 3'600'000, kMostLoadS = 86'400;  // as in a file
constexpr double kSlackS = 60;  // for cells that take longer than estimated
constexpr std::uint64_t kSeeds = std::uint64_t{1} << 53;

// How long a fault waits for its point. A cell that was not reached gets longer the next time, also
// for a point that comes only when a lease has ended.
std::uint32_t wait_ms(const WorkloadCells& workload, const Exploration& exploration,
                      const CellList& cells) {
  const Observation& seen = exploration.observation;
  std::uint32_t attempts = 0;
  for (const std::size_t i : cells) attempts = std::max(attempts, exploration.cells[i].attempts);
  const std::uint32_t usual = kLeastWaitMs + 2 * std::max(seen.operation_ms, seen.longest_gap_ms);
  const double lease_ms = attempts == 0 ? 0 : 1000 * workload.watch_s;
  return static_cast<std::uint32_t>(std::min(usual * (1.0 + attempts) + lease_ms, kMostWaitMs));
}

// A sequence ends with its last cell, so this is only a limit. Each cell may stall the system for
// as long as the workload waits for an operation.
double limit_for_cells_s(const WorkloadCells& workload, const Exploration& exploration,
                         const CellList& cells) {
  const double slow_s = workload.watch_s + 3 * effect_ms(exploration.observation) / 1000.0;
  double cost_s = 0;
  for (const std::size_t i : cells) cost_s += exploration.cells[i].cost_ms / 1000.0;
  return 2 * cost_s + slow_s * static_cast<double>(rules_of(exploration, cells).size()) + kSlackS;
}

// The user's load, for as long as the cells may need.
Result<json> changes_for(const experiment::Experiment& explored, const Exploration& exploration,
                         const CellList& cells, double load_s) {
  json document;
  if (const auto read = experiment::parse_yaml(explored.text, explored.path, document); !read)
    return read.error();
  json workload = document.at("extensions").at(0).at("workload");
  workload["undisturbed_s"] = kBaselineS;
  const WorkloadCells own = workload_cells(explored);
  const double length_s =
      cells.empty() ? kWithoutFaultsS : limit_for_cells_s(own, exploration, cells);
  workload["duration_s"] = std::max(
      static_cast<std::uint32_t>(std::min({length_s, load_s, kMostLoadS})), 2 * kBaselineS);
  json out = {{"workload", workload}};
  if (cells.empty()) return out;
  out["faults"] = rules_json(rules_of(exploration, cells));
  out["sequence"] = {{"wait_ms", wait_ms(own, exploration, cells)}};
  const auto closes = [&](std::size_t i) { return exploration.cells[i].tier == Tier::Closing; };
  if (const auto closing = std::ranges::count_if(cells, closes); closing > 0)
    out["sequence"]["closing"] = closing;
  return out;
}

}  // namespace

Result<experiment::Experiment> trial_experiment(const experiment::Experiment& explored,
                                                const Exploration& exploration, double load_s) {
  const RunEntry& run = exploration.runs.back();
  const CellList cells = cells_named(exploration, run.cells);
  Result<json> changes = changes_for(explored, exploration, cells, load_s);
  if (!changes) return changes.error();
  const std::size_t number = exploration.runs.size();
  json& keys = *changes;
  keys["title"] = explored.title + " (exploration, run " + std::to_string(number) + ")";
  keys["description"] = cells.empty() ? "No fault is injected."
                                      : "The run tries " + counted(cells.size(), "cell") + ".";
  keys["tags"] = record::exploration_tags(exploration.id, number, run.copy);
  keys["seed"] = (exploration.seed + number) % kSeeds;
  if (run.purpose == Purpose::Observe) keys["observe"] = true;
  if (cells.empty()) keys["workload"].erase("duplicate_share");
  const auto observes = [&](std::size_t i) { return is_observed(exploration.cells[i]); };
  if (std::ranges::any_of(cells, observes)) keys["observe"] = true;
  if (!cells.empty()) keys["sequence"]["optional"] = true;
  return experiment::derived_experiment(explored, keys);
}

Result<std::string> reproduction_text(const experiment::Experiment& explored,
                                      const Exploration& exploration,
                                      const ExplorationFinding& finding) {
  const CellList cells = cells_named(exploration, finding.cells);
  Result<json> changes = changes_for(explored, exploration, cells, HUGE_VAL);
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
