// See run_costs.h.
#include "chaos/explore/run_costs.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "chaos/explore/closing.h"
#include "chaos/explore/search.h"

namespace roulette::chaos::explore {
namespace {

constexpr double kUsualStartS = 8;
constexpr double kCheapestCellS = 0.5;
// A short run has at least so much time, so many times its overhead, and so many cells.
constexpr double kShortRunS = 45, kOverheadsInRun = 2, kCellsInShortRun = 4;
constexpr int kMostDoublings = 4;
constexpr double kRestInRun = 1.5;  // a run grows by this factor, rather than leave a few cells
// What only the judge can see should be found and repeated within five minutes.
constexpr double kFirstResultsS = 270, kLastEarlyStartS = 240;
constexpr std::uint32_t kDangerous = kOnceEach - kPerQuickStep;
// Added to the decided cells, so that one early failure does not dominate the estimate.
constexpr double kCellsAssumedToHold = 16;

std::string column_key(const Cell& cell) {
  return cell.result.fault + " " + cell.result.victims;
}

int passes_in_a_row(const std::vector<RunEntry>& runs) {
  int out = 0;
  for (const RunEntry& run : runs) {
    if (run.purpose == Purpose::Cells) out = run.verdict == "pass" ? out + 1 : 0;
  }
  return out;
}

// The time spent on runs of cells that did not pass, except the first, which may only have been
// interrupted. The time spent on repeating and shrinking counts once there are two findings: later
// failures with the first one's cause get no repetitions.
double lost_s(const Exploration& exploration) {
  double out = 0;
  bool is_first = true;
  for (const RunEntry& run : exploration.runs) {
    if (is_repetition(run.purpose) && exploration.findings.size() > 1) out += run.took_s;
    if (run.purpose == Purpose::Cells && run.verdict != "pass" && !std::exchange(is_first, false))
      out += run.took_s;
  }
  return out;
}

}  // namespace

double effect_s(const Observation& observation) {
  std::uint32_t at_ms = observation.accepted_ms;
  for (const std::vector<Step>* steps : {&observation.steps, &observation.background}) {
    for (const Step& step : *steps) {
      if (step.irreversible) at_ms = std::max(at_ms, step.at_ms);
    }
  }
  return at_ms / 1000.0;
}

double longest_stall_s(std::span<const RunEntry> runs) {
  double out = 0;
  for (const RunEntry& run : runs) out = std::max(out, run.spent.longest_stall_s);
  return out;
}

// Each mean counts the estimate before it as one more measurement.
RunCosts::RunCosts(const Exploration& exploration, const WorkloadCells& workload)
    : exploration_(exploration),
      lead_s_(kUsualStartS + effect_s(exploration.observation)),
      overhead_s_(lead_s_ + workload.watch_s),
      closing_s_(closing_load_s(workload, exploration.observation, exploration.runs)) {
  Excess all{effect_s(exploration.observation), 1};  // a new operation must succeed after a cell
  for (const Cell& cell : exploration.cells) {
    if (cell.result.status != record::CellStatus::Exercised || cell.result.took_ms <= 0) continue;
    for (Excess* excess : {&all, &excess_[column_key(cell)]}) {
      excess->sum_s += (cell.result.took_ms + cell.waited_ms - cell.cost_ms) / 1000;
      ++excess->cells;
    }
  }
  usual_excess_s_ = all.sum_s / all.cells;
  double overheads_s = 0;
  int runs = 0;
  for (const RunEntry& run : exploration.runs) {
    if (run.verdict != "pass" || run.spent.cells_s() <= 0) continue;
    overheads_s += std::max(0.0, run.took_s - run.spent.cells_s());
    overhead_s_ = overheads_s / ++runs;
  }
}

double RunCosts::cell_s(const Cell& cell) const {
  const auto found = excess_.find(column_key(cell));
  const Excess own = found == excess_.end() ? Excess{} : found->second;
  return std::max(kCheapestCellS,
                  cell.cost_ms / 1000.0 + (own.sum_s + usual_excess_s_) / (own.cells + 1));
}

RunCosts::OpenCells RunCosts::open_cells() const {
  OpenCells out;
  for (const Cell& cell : exploration_.cells) {
    if (!is_open(cell)) continue;
    out.cost_s += cell_s(cell);
    ++out.cells;
    if (cell.changes_disk) ++out.own_runs;
    out.has_dangerous = out.has_dangerous || cell.danger >= kDangerous;
  }
  return out;
}

// A longer run pays less often for its start and its watch. But it shows later what only the judge
// can see, and holds no cell unless it passes. So runs grow while they pass. Disk cells need a run
// each, and the other cells are spread over those runs.
double RunCosts::run_s() const {
  const OpenCells open = open_cells();
  const double short_s = std::max({kShortRunS, kOverheadsInRun * overhead_s_,
                                   kCellsInShortRun * open.cost_s / std::max(open.cells, 1.0)});
  const int doublings = passes_in_a_row(exploration_.runs) + (open.has_dangerous ? 0 : 1);
  double out = std::ldexp(short_s, std::min(doublings, kMostDoublings));
  if (open.own_runs > 1)
    out = std::min(out, open.cost_s / open.own_runs);
  else if (open.cost_s <= kRestInRun * out)
    out = std::max(out, kRestInRun * open.cost_s);
  if (exploration_.used_s < kLastEarlyStartS && open.has_dangerous)
    out = std::min(out, kFirstResultsS - exploration_.used_s - overhead_s_);
  return std::max(out, short_s);
}

// Each open cell is expected to lose as much time as a decided cell has lost on average.
double RunCosts::left_s() const {
  const OpenCells open = open_cells();
  const double doubling_runs = std::ceil(std::log2(1 + open.cost_s / run_s()));
  const bool closes =
      open.cells > 0 ? exploration_.findings.empty() : needs_closing_run(exploration_);
  const double decided = static_cast<double>(exploration_.cells.size()) - open.cells;
  const double lost_per_cell_s = lost_s(exploration_) / (decided + kCellsAssumedToHold);
  return open.cost_s + open.cells * lost_per_cell_s +
         std::max(open.own_runs, doubling_runs) * overhead_s_ + (closes ? lead_s_ + closing_s_ : 0);
}

}  // namespace roulette::chaos::explore
