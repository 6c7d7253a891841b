// See schedule.h.
#include "chaos/explore/schedule.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <tuple>

#include "chaos/experiment/prng.h"
#include "chaos/explore/cell_source.h"
#include "chaos/explore/kind_table.h"

namespace roulette::chaos::explore {
namespace {

constexpr double kStartS = 10;  // of a run, until runs have shown it
// Until cells have shown it, each is taken to wait for a part of a lease, as long as the hold.
constexpr double kCellsInHold = 4, kGuessedCells = 10;
constexpr double kUsualLoadS = 100;  // results are kept when a run ends
constexpr double kOverheadsInLoad = 2;
constexpr double kLessIfAlike = 4;            // danger, for each cell before it with its fault
constexpr std::size_t kMostRulesInRun = 900;  // a file may have 1000

bool is_long(const Cell& cell) {
  return cell.tier == Tier::Absences || cell.tier == Tier::Wear;
}

// An earlier doubt about it must not touch other cells again.
bool runs_alone(const Cell& cell) {
  return cell.extends_plan || cell.result.status == record::CellStatus::Unproven;
}

// The parts that the cell will probably restart.
std::vector<std::string> restarted_by(const WorkloadCells& workload, const Observation& observation,
                                      const Cell& cell) {
  const KindRole role = role_of(workload, cell);
  const CellRule& rule = cell.rules.front();
  if (role != KindRole::Crash && role != KindRole::Stop && role != KindRole::Disk) return {};
  if (!rule.target.name.empty()) return {rule.target.name};
  for (const Step* step : all_steps(observation)) {
    if (rule.trigger == trigger_of(*step))
      return rule.target.kind == TargetKind::Receiver ? step->receivers : step->senders;
  }
  return rule.among;
}

// A restart must wait for the end of the hold of an earlier cell, unless that has restarted the
// same parts. So the restarts come first, part by part. A late retry repeats the operations of all
// earlier cells, so it comes last.
void arrange(const WorkloadCells& workload, const Exploration& exploration, CellList& batch) {
  enum class Stage : std::uint8_t { Disk, Restart, Other, LateRetry };
  std::map<std::vector<std::string>, std::size_t> turns;
  std::map<std::size_t, std::pair<Stage, std::size_t>> places;
  for (const std::size_t i : batch) {
    const Cell& cell = exploration.cells[i];
    const auto parts = restarted_by(workload, exploration.observation, cell);
    if (cell.changes_disk || (workload.hold_s > 0 && !parts.empty()))
      places[i] = {cell.changes_disk ? Stage::Disk : Stage::Restart,
                   turns.try_emplace(parts, turns.size()).first->second};
    else
      places[i] = {role_of(workload, cell) == KindRole::LateRetry ? Stage::LateRetry : Stage::Other,
                   0};
  }
  std::ranges::stable_sort(batch, {}, [&places](std::size_t i) { return places.at(i); });
}

}  // namespace

bool needs_idle_machine(const Cell& cell) {
  return cell.result.status == record::CellStatus::Unproven && cell.attempts + 1 == kMostAttempts;
}

Schedule::Schedule(const Exploration& exploration, const WorkloadCells& workload,
                   std::uint32_t copies)
    : exploration_(exploration), workload_(workload), copies_(std::max(copies, 1U)) {
  std::set<std::string> busy;
  double overheads_s = 0, runs = 0;
  for (std::size_t i = 0; i < exploration.runs.size(); ++i) {
    const RunEntry& run = exploration.runs[i];
    if (is_under_way(exploration, i)) busy.insert(run.cells.begin(), run.cells.end());
    if (run.cells_s == 0) continue;
    overheads_s += run.took_s - run.cells_s;
    ++runs;
  }
  double closing_s = 0, timed = kGuessedCells, extras_s = timed * workload.hold_s / kCellsInHold;
  for (std::size_t i = 0; i < exploration.cells.size(); ++i) {
    const Cell& cell = exploration.cells[i];
    if (cell.tier == Tier::Closing)
      closing_s += cell.cost_ms / 1000.0;
    else if (cell.is_open() && !busy.contains(cell.result.id))
      waiting_.push_back(i);
    if (cell.tier == Tier::Closing || !cell.has_held()) continue;
    extras_s += (cell.result.took_ms - cell.cost_ms) / 1000;
    ++timed;
  }
  extra_s_ = extras_s / timed;
  overhead_s_ =
      runs > 0 ? overheads_s / runs : kStartS + workload.hold_s + closing_s + workload.watch_s;
}

double Schedule::cell_s(const Cell& cell) const {
  return std::max(cell.cost_ms / 1000.0 + extra_s_, cell.cost_ms / 2000.0);
}

// The first runs are shorter, which spreads the most dangerous cells over all copies. Towards the
// end, each copy gets a share of what is left, if that is worth the start of a run.
double Schedule::load_s() const {
  double open_s = 0;
  for (std::size_t i = 0; i < exploration_.cells.size(); ++i) {
    const Cell& cell = exploration_.cells[i];
    // The runs under way are half done, on average.
    if (cell.is_open())
      open_s += cell_s(cell) * (std::ranges::binary_search(waiting_, i) ? 1 : 0.5);
  }
  const double overheads = exploration_.runs.size() <= copies_ + 1 ? 1 : kOverheadsInLoad;
  return std::clamp(open_s / copies_, overhead_s_ / 2,
                    std::max(kUsualLoadS, overheads * overhead_s_));
}

double Schedule::left_s(std::int64_t now_s) const {
  double work_s = 0, longest_s = 0, waiting_s = 0, own_runs = 0;
  for (std::size_t i = 0; i < exploration_.runs.size(); ++i) {
    const RunEntry& run = exploration_.runs[i];
    if (!is_under_way(exploration_, i)) continue;
    double rest_s = overhead_s_ - static_cast<double>(now_s - run.started_s);
    for (const std::size_t one : cells_named(exploration_, run.cells)) {
      const Cell& cell = exploration_.cells[one];
      if (cell.tier < Tier::Search) rest_s += cell_s(cell);
    }
    work_s += std::max(rest_s, 0.0);
    longest_s = std::max(longest_s, rest_s);
  }
  for (const std::size_t i : waiting_) {
    const Cell& cell = exploration_.cells[i];
    if (cell.tier == Tier::Search) continue;
    waiting_s += cell_s(cell);
    longest_s = std::max(longest_s, cell_s(cell) + overhead_s_);
    own_runs += cell.changes_disk || runs_alone(cell) ? 1 : 0;
  }
  work_s += waiting_s + overhead_s_ * std::max(own_runs, std::ceil(waiting_s / load_s()));
  return std::max(work_s / copies_, longest_s);
}

bool Schedule::wants_long_cells() const {
  int balance = 0;
  for (const RunEntry& run : exploration_.runs) {
    if (run.purpose != Purpose::Cells) continue;
    const CellList cells = cells_named(exploration_, run.cells);
    const auto is_long_cell = [this](std::size_t i) { return is_long(exploration_.cells[i]); };
    if (!exploration_.cells[cells.front()].extends_plan)
      balance += std::ranges::any_of(cells, is_long_cell) ? -2 : 3;
  }
  return balance > 0;
}

// Each cell makes those with the same fault and victim count for a little less, so the first
// minutes have many kinds. Those like the cells of a finding would fail the run of the others. A
// cell that has missed its point comes early in a run, when the copy is still as it was observed.
CellList Schedule::ranked() const {
  const std::vector<Cell>& cells = exploration_.cells;
  const auto kind = [&cells](std::size_t i) {
    return cells[i].result.fault + cells[i].result.victims;
  };
  CellList all(cells.size());
  std::set<std::string> failing;
  std::vector<std::uint64_t> ties;
  experiment::Prng prng(exploration_.seed);
  for (std::size_t i = 0; i < cells.size(); ++i) {
    all[i] = i;
    ties.push_back(prng.next());
    if (cells[i].has_failed()) failing.insert(kind(i));
  }
  std::ranges::sort(all, std::ranges::greater{},
                    [&](std::size_t i) { return std::pair(cells[i].danger, ties[i]); });
  std::map<std::string, double> alike;
  std::vector<double> dangers(cells.size());
  for (const std::size_t i : all) dangers[i] = cells[i].danger - kLessIfAlike * alike[kind(i)]++;
  const bool wants_long = wants_long_cells();
  CellList out = waiting_;
  std::ranges::sort(out, {}, [&](std::size_t i) {
    const Cell& cell = cells[i];
    return std::tuple(failing.contains(kind(i)), cell.tier == Tier::Search, !cell.extends_plan,
                      cell.attempts == 0, is_long(cell) != wants_long, -dangers[i], ties[i]);
  });
  return out;
}

// The first of `order`, and as many others as fit. Those that would wait for a long hold, because
// they restart other parts, only fill what is left.
CellList Schedule::batch_of(const CellList& order, double left_s) const {
  CellList out;
  std::set<std::vector<std::string>> restarts{{}};
  std::size_t rules = 0;
  bool has_disk_cell = false;
  for (const bool may_wait : {workload_.hold_s < kStartS, true}) {
    for (const std::size_t i : order) {
      const Cell& cell = exploration_.cells[i];
      const auto parts = restarted_by(workload_, exploration_.observation, cell);
      const double wait_s = restarts.size() > 1 && !restarts.contains(parts) ? workload_.hold_s : 0;
      // A disk cell needs the start of a run, so it takes one even if the run is full.
      const bool fits = (cell.changes_disk && wait_s < kStartS) || cell_s(cell) + wait_s <= left_s;
      const bool is_allowed = !runs_alone(cell) && !(cell.changes_disk && has_disk_cell) &&
                              (may_wait || wait_s == 0) && std::ranges::count(out, i) == 0 &&
                              rules + cell.rules.size() <= kMostRulesInRun;
      if (!out.empty() && !(fits && is_allowed)) continue;
      out.push_back(i);
      left_s -= cell_s(cell) + wait_s;
      restarts.insert(parts);
      rules += cell.rules.size();
      has_disk_cell = has_disk_cell || cell.changes_disk;
    }
  }
  return out;
}

CellList Schedule::next_cells(double most_s) const {
  const std::vector<Cell>& cells = exploration_.cells;
  const CellList closing = closing_cells(exploration_);
  const auto is_hopeless = [&cells](std::size_t i) {
    return !cells[i].is_open() && !cells[i].has_held() &&
           cells[i].result.status != record::CellStatus::Suspected;
  };
  const CellList order = ranked();
  // Without its closing cells, no run could hold a cell.
  if (order.empty() || std::ranges::any_of(closing, is_hopeless)) return {};
  CellList out = runs_alone(cells[order.front()]) ? CellList{order.front()}
                                                  : batch_of(order, std::min(most_s, load_s()));
  arrange(workload_, exploration_, out);
  out.insert(out.end(), closing.begin(), closing.end());
  return out;
}

}  // namespace roulette::chaos::explore
