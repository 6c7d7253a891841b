// See cell_order.h.
#include "chaos/explore/cell_order.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <span>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "chaos/experiment/prng.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/explore/causes.h"
#include "chaos/explore/cell_source.h"
#include "chaos/explore/kind_table.h"
#include "chaos/explore/run_costs.h"
#include "chaos/explore/search.h"
#include "common/base/strings.h"

namespace roulette::chaos::explore {
namespace {

constexpr std::size_t kCellsInHold = 8;  // about so many
constexpr std::size_t kCellsTogetherAfterSurvey = 32;
constexpr double kHalvingDanger = 25;         // a cell with so much less is worth half as much
constexpr double kLeastSecondsOfCell = 1;     // added to each cost, since none is exact
constexpr std::size_t kMostRulesInRun = 900;  // a file may have 1000
constexpr double kSurveyS = 400;              // of its quick cells, by estimates that are high
constexpr std::size_t kFewestInSurvey = 16;   // quick cells; fewer are not worth a run
constexpr int kSlowCellsInSurvey = 4, kMostSurveys = 3;
constexpr std::uint32_t kLikelyAtMessage = 950;
constexpr std::uint64_t kSlowFaultMs = 5000;
constexpr double kLessAfterSurvey = 100;

// The crash at an effect keeps its rank after a survey, because its recovery gets further cells.
double present_danger(const Cell& cell) {
  return cell.danger - (cell.surveyed && cell.danger != kAtEffect ? kLessAfterSurvey : 0);
}

bool shares_runs(const Cell& cell) {
  return cell.result.status != record::CellStatus::Unproven && !is_observed(cell);
}

bool comes_first(const Cell& cell) {
  return cell.danger >= kBeforeAll;
}

bool can_lead(const Cell& cell) {
  return cell.changes_disk && shares_runs(cell);
}

bool can_follow(const Cell& cell) {
  return !cell.changes_disk && shares_runs(cell);
}

bool is_slow(const Cell& cell) {
  return std::ranges::any_of(
      cell.rules, [](const CellRule& rule) { return duration_ms(rule) >= kSlowFaultMs; });
}

bool restarts(const WorkloadCells& workload, const Cell& cell) {
  const KindRole role = role_of(workload, cell);
  return role == KindRole::Crash || role == KindRole::Stop;
}

// Before a restart, a sequence waits for the operations of other kinds of cells, which may take the
// rest of a hold. So among cells that share a hold, those that restart the same part stay together.
// A late retry repeats operations from around every earlier fault, and therefore comes last.
// After a survey, the order of danger is not worth a long hold for each change of the victim.
void arrange(const WorkloadCells& workload, const Exploration& exploration, CellList& batch) {
  const bool follows_survey = std::ranges::any_of(exploration.cells, &Cell::surveyed);
  const auto group = [&](std::size_t i) {
    const Cell& cell = exploration.cells[i];
    const KindRole role = role_of(workload, cell);
    const bool ends_part = restarts(workload, cell);
    const int rank = cell.changes_disk             ? 0
                     : role == KindRole::Hold      ? 1
                     : ends_part                   ? 2
                     : role == KindRole::LateRetry ? 4
                                                   : 3;
    const std::string victims = !ends_part ? ""
                                : follows_survey
                                    ? joined(likely_victims(exploration.observation, cell), " ")
                                    : cell.result.victims;
    return std::tuple(rank, ends_part && !follows_survey && cell.victim.kind != TargetKind::Sender,
                      victims);
  };
  const std::size_t together = follows_survey ? kCellsTogetherAfterSurvey : kCellsInHold;
  for (std::size_t from = 0; from < batch.size(); from += together) {
    const std::size_t count = std::min(together, batch.size() - from);
    std::ranges::stable_sort(std::span(batch).subspan(from, count), {}, group);
  }
}

// A restart waits for the operations of the cells that restart nothing, so those come first. The
// likeliest restarts come just before the slow cells, which give their retries time.
void arrange_survey(const WorkloadCells& workload, const std::vector<Cell>& cells,
                    CellList& batch) {
  enum class Stage : std::uint8_t {
    Disk,
    Message,
    LikelyRestart,
    Slow,
    OtherMessage,
    Restart,
    LateRetry
  };
  const auto retries_late = [&workload](const CellRule& rule) {
    const ExploredKind* kind = find_kind(workload, rule.kind);
    return kind != nullptr && kind->role == KindRole::LateRetry;
  };
  const auto place = [&](std::size_t i) -> std::pair<Stage, std::uint32_t> {
    const Cell& cell = cells[i];
    if (cell.changes_disk) return {Stage::Disk, 0};
    if (is_slow(cell)) return {Stage::Slow, 0};
    if (std::ranges::any_of(cell.rules, retries_late)) return {Stage::LateRetry, 0};
    if (!restarts(workload, cell))
      return {cell.danger >= kLikelyAtMessage ? Stage::Message : Stage::OtherMessage, 0};
    if (cell.danger >= kOnceEach) return {Stage::LikelyRestart, cell.danger};
    return {Stage::Restart, 0};
  };
  std::ranges::stable_sort(batch, {}, place);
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
      return {cell->attempts, is_set_back, halvings - present_danger(*cell) / kHalvingDanger, tie};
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
  CellQueue queue(workload, exploration, limits);
  if (queue.take(comes_first, limits.load_s)) return queue.batch();
  queue.take(can_lead, limits.load_s);
  while (queue.batch().size() < limits.most_cells) {
    if (!queue.take(can_follow, limits.load_s)) break;
  }
  if (queue.batch().empty()) queue.take([](const Cell&) { return true; }, limits.load_s);
  CellList out = queue.batch();
  arrange(workload, exploration, out);
  return out;
}

CellList survey_batch(const WorkloadCells& workload, const Exploration& exploration) {
  const auto is_past_it = [](const RunEntry& run) {
    return run.purpose == Purpose::Survey ? run.verdict == "error"
                                          : run.purpose == Purpose::Cells && run.cells.size() > 1;
  };
  if (!workload.has_long_holds || exploration.version < kSurveyVersion ||
      std::ranges::any_of(exploration.runs, is_past_it) ||
      std::ranges::count(exploration.runs, Purpose::Survey, &RunEntry::purpose) >= kMostSurveys)
    return {};
  // A slow fault of the workload may have to wait for the end of a hold.
  const auto is_likely = [](const Cell& cell) {
    return !cell.surveyed && shares_runs(cell) && cell.danger > kUnlikely &&
           !(is_slow(cell) && cell.rules.front().target.kind == TargetKind::Workload);
  };
  const auto test = [&is_likely](bool changes_disk, bool slow) {
    return [=](const Cell& cell) {
      return is_likely(cell) && cell.changes_disk == changes_disk && is_slow(cell) == slow;
    };
  };
  CellQueue queue(workload, exploration, {});
  if (queue.take(comes_first, kSurveyS)) return {};
  queue.take(test(/*changes_disk=*/true, /*slow=*/false), kSurveyS);
  while (queue.take(test(/*changes_disk=*/false, /*slow=*/false), kSurveyS)) {
  }
  if (queue.batch().size() < kFewestInSurvey) return {};
  for (int i = 0; i < kSlowCellsInSurvey; ++i)
    queue.take(test(/*changes_disk=*/false, /*slow=*/true), HUGE_VAL);
  CellList out = queue.batch();
  arrange_survey(workload, exploration.cells, out);
  return out;
}

}  // namespace roulette::chaos::explore
