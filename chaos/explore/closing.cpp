// See closing.h.
#include "chaos/explore/closing.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <tuple>

#include "chaos/experiment/system_plan.h"
#include "chaos/explore/kind_table.h"
#include "chaos/explore/run_costs.h"
#include "chaos/explore/search.h"
#include "chaos/fault/fault_kind.h"
#include "common/base/strings.h"

namespace roulette::chaos::explore {
namespace {

constexpr std::uint32_t kLeastClosingS = 10, kPollsInClosing = 2;
constexpr char kAllRestartedWaiver[] = "all-parts-restarted";

bool only_restarts(const Cell& cell, const std::string& part) {
  if (cell.rules.empty() || cell.changes_disk || has_fault_in_recovery(cell.rules)) return false;
  const CellRule& rule = cell.rules.front();
  const fault::FaultKind* kind = fault::find_fault(rule.kind);
  return !rule.trigger && kind_of(cell.rules) == rule.kind &&
         cell.victim == CellTarget{TargetKind::Part, part} && kind != nullptr &&
         kind->ends_victim();
}

}  // namespace

std::vector<std::string> lasting_parts(const experiment::Experiment& explored) {
  std::vector<std::string> out;
  for (const experiment::PartPlan& part : explored.system->parts) {
    if (!part.is_started_by_run()) out.push_back(part.name);
  }
  return out;
}

CellList closing_cells(const WorkloadCells& workload, const Exploration& exploration,
                       const std::vector<std::string>& lasting) {
  const std::vector<Cell>& cells = exploration.cells;
  const auto harshness = [&](std::size_t i) {
    const KindRole role = role_of(workload, cells[i]);
    return std::tuple(cells[i].result.status != record::CellStatus::Exercised,
                      role == KindRole::Crash, role != KindRole::Stop, cells[i].result.id);
  };
  CellList out;
  for (const std::string& part : lasting) {
    std::optional<std::size_t> mildest;
    for (std::size_t i = 0; i < cells.size(); ++i) {
      if (only_restarts(cells[i], part) && (!mildest || harshness(i) < harshness(*mildest)))
        mildest = i;
    }
    if (mildest) out.push_back(*mildest);
  }
  return out;
}

std::optional<std::string> waive_missing_restarts(const Exploration& exploration,
                                                  const std::vector<std::string>& lasting,
                                                  std::vector<std::string>& waivers) {
  std::vector<std::string> parts;
  for (const std::string& part : lasting) {
    const auto restarts_it = [&part](const Cell& cell) { return only_restarts(cell, part); };
    if (std::ranges::none_of(exploration.cells, restarts_it)) parts.push_back(part);
  }
  if (parts.empty()) return std::nullopt;
  record::note_once(waivers, kAllRestartedWaiver);
  std::ranges::sort(waivers);
  return "the closing restart of " + joined(parts, ", ") +
         ": a run does not start them, and the scope allows no restart";
}

std::vector<std::optional<std::uint32_t>> unclosed_copies(const Exploration& exploration) {
  const auto is_held = [](const Cell& cell) {
    return cell.result.status == record::CellStatus::Exercised;
  };
  if (!exploration.findings.empty() || std::ranges::any_of(exploration.cells, is_open) ||
      std::ranges::none_of(exploration.cells, is_held))
    return {};
  std::map<std::optional<std::uint32_t>, std::uint32_t> attempts;  // since its last other run
  for (const RunEntry& run : exploration.runs) {
    std::uint32_t& made = attempts[run.copy];
    if (run.purpose != Purpose::Close)
      made = 0;
    else if (run.verdict != "error")
      made = run.verdict == "pass" ? kMostAttempts : made + 1;
  }
  // With a gap there is no pass, so the run can only find something.
  const auto is_gap = [](const Cell& cell) { return cell.rules.empty(); };
  const bool has_gap = std::ranges::any_of(exploration.cells, is_gap);
  std::vector<std::optional<std::uint32_t>> out;
  for (const auto& [copy, made] : attempts) {
    if (made < (has_gap ? 1 : kMostAttempts)) out.push_back(copy);
  }
  return out;
}

std::uint32_t least_closing_load_s(const Observation& observation) {
  return std::max(kLeastClosingS, kPollsInClosing * (observation.longest_gap_ms / 1000));
}

// Without a fault, a run does not wait for the workload's deadline after its load.
std::uint32_t closing_load_s(const WorkloadCells& workload, const Observation& observation,
                             std::span<const RunEntry> earlier) {
  const double wait_s = std::ceil(std::max(workload.watch_s, longest_stall_s(earlier)));
  return std::max(least_closing_load_s(observation), static_cast<std::uint32_t>(wait_s));
}

}  // namespace roulette::chaos::explore
