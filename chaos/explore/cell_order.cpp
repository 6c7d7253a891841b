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

bool retries_late(const WorkloadCells& workload, const Cell& cell) {
  return std::ranges::any_of(cell.rules, [&workload](const CellRule& rule) {
    const ExploredKind* kind = find_kind(workload, rule.kind);
    return kind != nullptr && kind->role == KindRole::LateRetry;
  });
}

// Before a restart, a sequence waits for the operations of other kinds of cells, which may take the
// rest of a hold. So the restarts come early, and those of the same parts stay together, in the
// order of their first cell. A late retry repeats operations from around every earlier fault, and
// therefore comes last, also among the restarts of a part.
void arrange_group(const WorkloadCells& workload, const Exploration& exploration,
                   std::span<std::size_t> group) {
  enum class Stage : std::uint8_t { Disk, Hold, Restart, Other, LateRetry };
  std::map<std::vector<std::string>, std::size_t> turns;  // by the parts that are restarted
  std::map<std::size_t, std::tuple<Stage, std::size_t, bool>> places;
  for (const std::size_t i : group) {
    const Cell& cell = exploration.cells[i];
    const KindRole role = role_of(workload, cell);
    if (cell.changes_disk || restarts(workload, cell)) {
      const auto turn =
          turns.try_emplace(likely_victims(exploration.observation, cell), turns.size()).first;
      places[i] = {cell.changes_disk ? Stage::Disk : Stage::Restart, turn->second,
                   retries_late(workload, cell)};
    } else {
      std::get<Stage>(places[i]) = role == KindRole::Hold        ? Stage::Hold
                                   : role == KindRole::LateRetry ? Stage::LateRetry
                                                                 : Stage::Other;
    }
  }
  std::ranges::stable_sort(group, {}, [&places](std::size_t i) { return places.at(i); });
}

// Each group costs a wait for each part that it restarts. The first run keeps to the order of
// danger all the same. A later one has few groups: the cells that are expected to fit, and the
// rest.
void arrange(const WorkloadCells& workload, const Exploration& exploration, double expected_s,
             CellList& batch) {
  const auto is_held = [](const Cell& cell) {
    return cell.result.status == record::CellStatus::Exercised;
  };
  const bool follows_survey = std::ranges::any_of(exploration.cells, &Cell::surveyed);
  const bool saves_waits =
      workload.hold && (follows_survey || std::ranges::any_of(exploration.cells, is_held));
  const std::size_t fewest = follows_survey ? kCellsTogetherAfterSurvey : kCellsInHold;
  const RunCosts costs(exploration, workload);
  for (std::span<std::size_t> rest = batch; !rest.empty();) {
    std::size_t count = 0;
    for (double cost_s = 0; count < rest.size(); ++count) {
      cost_s += costs.cell_s(exploration.cells[rest[count]]);
      if (count >= fewest && (!saves_waits || cost_s > expected_s)) break;
    }
    arrange_group(workload, exploration, rest.first(count));
    rest = rest.subspan(count);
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
  const auto place = [&](std::size_t i) -> std::pair<Stage, std::uint32_t> {
    const Cell& cell = cells[i];
    if (cell.changes_disk) return {Stage::Disk, 0};
    if (is_slow(cell)) return {Stage::Slow, 0};
    if (retries_late(workload, cell)) return {Stage::LateRetry, 0};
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

// It has missed its last fault, and a cell that may excuse it has not been tried yet.
bool awaits_substitute(const Exploration& exploration, const Cell& cell) {
  return cell.result.status == record::CellStatus::Unreachable &&
         std::ranges::any_of(exploration.cells, [&](const Cell& other) {
           return other.result.status == record::CellStatus::NotRun && end_alike(cell, other);
         });
}

class CellQueue {
 public:
  // A run that fails holds none of its cells, so those that repeat a known cause wait until no
  // other is left. So do those that may become unnecessary.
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
      const bool waits =
          repeats_known_cause(workload, exploration, cell) || awaits_substitute(exploration, cell);
      (waits ? postponed : waiting_)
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
  arrange(workload, exploration, limits.load_s / kSpareCells, out);
  return out;
}

CellList survey_batch(const WorkloadCells& workload, const Exploration& exploration) {
  const auto is_past_it = [](const RunEntry& run) {
    return run.purpose == Purpose::Survey ? run.verdict == "error"
                                          : run.purpose == Purpose::Cells && run.cells.size() > 1;
  };
  if (!workload.has_long_holds || std::ranges::any_of(exploration.runs, is_past_it) ||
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
