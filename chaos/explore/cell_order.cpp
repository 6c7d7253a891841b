// See cell_order.h.
#include "chaos/explore/cell_order.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "chaos/experiment/prng.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/explore/causes.h"
#include "chaos/explore/cell_source.h"
#include "chaos/explore/kind_table.h"
#include "chaos/explore/run_costs.h"
#include "chaos/explore/search.h"

namespace roulette::chaos::explore {
namespace {

constexpr std::size_t kCellsInHold = 8;       // about so many
constexpr double kHalvingDanger = 25;         // a cell with so much less is worth half as much
constexpr double kLeastSecondsOfCell = 1;     // added to each cost, since none is exact
constexpr std::size_t kMostRulesInRun = 900;  // a file may have 1000

// Before a restart, a sequence waits for the operations of other kinds of cells, which may take the
// rest of a hold. So among cells that share a hold, those that restart the same part stay together.
// A late retry repeats operations from around every earlier fault, and therefore comes last.
void arrange(const WorkloadCells& workload, const std::vector<Cell>& cells, CellList& batch) {
  const auto group = [&](std::size_t i) {
    const Cell& cell = cells[i];
    const KindRole role = role_of(workload, cell);
    const bool restarts = role == KindRole::Crash || role == KindRole::Stop;
    const int rank = cell.changes_disk             ? 0
                     : role == KindRole::Hold      ? 1
                     : restarts                    ? 2
                     : role == KindRole::LateRetry ? 4
                                                   : 3;
    return std::tuple(rank, restarts && cell.victim.kind != TargetKind::Sender,
                      restarts ? cell.result.victims : "");
  };
  for (std::size_t from = 0; from < batch.size(); from += kCellsInHold) {
    const std::size_t count = std::min(kCellsInHold, batch.size() - from);
    std::ranges::stable_sort(std::span(batch).subspan(from, count), {}, group);
  }
}

// Cells are alike if they have the same fault and victim, at the same tap or at none.
std::string likeness_of(const WorkloadCells& workload, const Cell& cell) {
  std::string out = cell.result.fault + " " + victim_role(workload, cell.result.victims);
  if (cell.rules.empty() || !cell.rules.front().trigger) return out;
  const auto point = experiment::parse_tap_point(cell.rules.front().trigger->point);
  return point ? out + " " + point->tap : out;
}

class CellQueue {
 public:
  // A run that fails holds none of its cells, so those that repeat a known cause wait until no
  // other is left.
  CellQueue(const WorkloadCells& workload, const Exploration& exploration,
            const BatchLimits& limits) {
    const RunCosts costs(exploration, workload);
    experiment::Prng prng(exploration.seed);
    std::vector<Waiting> postponed;
    for (std::size_t i = 0; i < exploration.cells.size(); ++i) {
      const Cell& cell = exploration.cells[i];
      const std::uint64_t tie = prng.next();
      double& like_it = taken_[likeness_of(workload, cell)];
      if (!is_open(cell) || limits.busy.contains(i)) {
        ++like_it;
        continue;
      }
      (repeats_known_cause(workload, exploration, cell) ? postponed : waiting_)
          .push_back({i, &cell, costs.cell_s(cell), limits.set_back.contains(i), tie, &like_it});
    }
    if (waiting_.empty()) waiting_ = std::move(postponed);
  }
  CellQueue(const CellQueue&) = delete;
  CellQueue& operator=(const CellQueue&) = delete;

  // Takes the best cell that passes the test, unless that would exceed `load_s` as a further one.
  template <class Test>
  bool take(const Test& test, double load_s) {
    auto best = waiting_.end();
    for (auto one = waiting_.begin(); one != waiting_.end(); ++one) {
      if (test(*one->cell) && (best == waiting_.end() || one->rank() < best->rank())) best = one;
    }
    if (best == waiting_.end() || rules_ >= kMostRulesInRun ||
        (!batch_.empty() && cost_s_ + best->cost_s > load_s))
      return false;
    batch_.push_back(best->index);
    cost_s_ += best->cost_s;
    rules_ += best->cell->rules.size();
    ++*best->like_it;
    waiting_.erase(best);
    return true;
  }

  [[nodiscard]] const CellList& batch() const { return batch_; }

 private:
  struct Waiting {
    std::size_t index = 0;
    const Cell* cell = nullptr;
    double cost_s = 0;
    bool is_set_back = false;
    std::uint64_t tie = 0;
    double* like_it = nullptr;  // in `taken_`

    [[nodiscard]] std::tuple<std::uint32_t, bool, double, std::uint64_t> rank() const {
      const double halvings = std::log2(std::cbrt(1 + *like_it) * (cost_s + kLeastSecondsOfCell));
      return {cell->attempts, is_set_back, halvings - cell->danger / kHalvingDanger, tie};
    }
  };

  std::map<std::string, double> taken_;  // how many cells of each likeness
  std::vector<Waiting> waiting_;
  CellList batch_;
  double cost_s_ = 0;
  std::size_t rules_ = 0;
};

}  // namespace

// A disk fault can undo what any earlier fault caused. A cell that may have made a run inconclusive
// is tried without others.
CellList next_batch(const WorkloadCells& workload, const Exploration& exploration,
                    const BatchLimits& limits) {
  const auto shares_runs = [](const Cell& cell) {
    return cell.result.status != record::CellStatus::Unproven && !is_observed(cell);
  };
  const auto comes_first = [](const Cell& cell) { return cell.danger >= kBeforeAll; };
  const auto can_lead = [&](const Cell& cell) { return cell.changes_disk && shares_runs(cell); };
  const auto can_follow = [&](const Cell& cell) { return !cell.changes_disk && shares_runs(cell); };
  CellQueue queue(workload, exploration, limits);
  if (queue.take(comes_first, limits.load_s)) return queue.batch();
  queue.take(can_lead, limits.load_s);
  while (queue.batch().size() < limits.most_cells) {
    if (!queue.take(can_follow, limits.load_s)) break;
  }
  if (queue.batch().empty()) queue.take([](const Cell&) { return true; }, limits.load_s);
  CellList out = queue.batch();
  arrange(workload, exploration.cells, out);
  return out;
}

}  // namespace roulette::chaos::explore
