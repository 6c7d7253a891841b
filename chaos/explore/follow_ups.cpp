// See follow_ups.h.
#include "chaos/explore/follow_ups.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "chaos/explore/cell_source.h"
#include "chaos/explore/checked_cells.h"
#include "chaos/explore/idle_taps.h"
#include "chaos/explore/kind_table.h"
#include "chaos/explore/longer_pauses.h"
#include "chaos/explore/observe/folding.h"
#include "chaos/explore/record/cell_labels.h"
#include "chaos/explore/run_lessons.h"
#include "chaos/explore/untried_calls.h"
#include "chaos/record/system_files.h"
#include "common/base/strings.h"

namespace roulette::chaos::explore {
namespace {

using record::CellStatus;

constexpr std::ptrdiff_t kMostProvokers = 4;  // that are tried for one call
constexpr std::size_t kMostCellsOfRepair = 3;
constexpr std::size_t kMostMissedRepairs = 32;  // of one part, that the file could waive

// The cell up to this rule. A probe cannot have a second fault, so the fault before it stands for
// it. Of a rolling restart, one stop is enough.
Cell provoking_cell(Cell cell, std::size_t rule) {
  if (is_rolling_restart(cell.rules)) {
    cell.victim = cell.rules[rule].target;
    cell.rules = CellRules{cell.rules[rule]};
    return cell;
  }
  while (rule > 0 && cell.rules[rule].form == RuleForm::Probe) --rule;
  cell.rules.resize(rule + 1);
  return cell;
}

// Its last fault, and those whose recovery that belongs to.
std::ptrdiff_t faults_in_a_row(const Cell& cell) {
  return std::ranges::find(cell.rules.rbegin(), cell.rules.rend(), false,
                           &CellRule::during_recovery) -
         cell.rules.rbegin() + 1;
}

// The likeliest first. A call can fall into the time of a fault by chance, so the kind that it
// followed most often is preferred. Once a cell has missed it, it may be a timer's, such as the
// renewal of a lock: then another kind is tried, and a long fault gives that timer its time.
void rank_provokers(std::vector<Cell>& provokers, const std::set<std::string>& missed_kinds) {
  std::map<std::string, std::ptrdiff_t> votes;
  for (const Cell& cell : provokers) ++votes[kind_of(cell.rules)];
  std::ranges::stable_sort(provokers, {}, [&](const Cell& cell) {
    const CellRule& first = cell.rules.front();
    const auto long_ms = missed_kinds.empty() ? 0 : static_cast<std::int64_t>(duration_ms(first));
    return std::tuple(first.form == RuleForm::Probe, missed_kinds.contains(kind_of(first)),
                      cell.rules.size(), cell.changes_disk, -long_ms,
                      -votes.at(kind_of(cell.rules)));
  });
}

// Those of `steps` that are earlier passes of this system call. None for a message.
std::vector<Step> earlier_passes(const Step& call, const std::vector<Step>& steps) {
  std::vector<Step> out;
  std::ranges::copy_if(steps, std::back_inserter(out), [&call](const Step& step) {
    return !is_message(call) && step.point == call.point && step.occurrence < call.occurrence;
  });
  return out;
}

// More requests wait after more faults, so a deeper recovery can reach a further pass of a system
// call that was seen without faults. Each such pass gets only a few cells, so the chain ends.
bool is_usual_pass(const Step& step, const Observation& observation) {
  return !is_message(step) &&
         (has_point(observation.steps, step.point) ||
          has_point(observation.background, step.point)) &&
         step.occurrence <= record::PartLine::kListedCalls;
}

using RepairCalls = std::map<Repair, std::pair<Step, std::vector<Cell>>>;  // with the provokers

// Each run may change files with new ids, so the missed changes to similar files share their cells.
void join_similar_files(RepairCalls& seen, const AllRepairs& all) {
  std::map<std::pair<Repair, bool>, std::vector<Cell>*> firsts;
  for (auto one = seen.begin(); one != seen.end();) {
    std::pair similar(one->first, all.lacks_kill(one->first));
    similar.first.change.exact_file.clear();
    if (!similar.second || all.is_one_of_many(one->first))
      similar.first.whole_path = similar.first.change.unnumbered = "";
    std::vector<Cell>& own = one->second.second;
    if (all.is_hit(one->first) || firsts.emplace(similar, &own).second) {
      ++one;
    } else {
      std::ranges::move(own, std::back_inserter(*firsts.at(similar)));
      one = seen.erase(one);
    }
  }
}

class FollowUps {
 public:
  FollowUps(const experiment::Experiment& explored, experiment::ExploreScope scope,
            const WorkloadCells& workload, const Exploration& exploration,
            std::filesystem::path folder)
      : explored_(explored),
        scope_(std::move(scope)),
        workload_(workload),
        exploration_(exploration),
        folder_(std::move(folder)) {}

  CellPlan after(const RunEntry& run) {
    add_sourced(run);
    Status read = add_second_faults(run);
    if (read) read = add_lessons(run);
    if (read) read = add_repairs();
    if (read) read = add_retry_pauses();
    if (!read)
      out_.cells.push_back(gap_cell("what follows from " + run.folder, read.error().message));
    if (!scope_.standby_taps.empty()) add_idle_taps();
    return std::move(out_);
  }

 private:
  void add_sourced(const RunEntry& run) {
    const SourcedCells sources(explored_, scope_, workload_, exploration_.observation);
    for (const std::size_t i : cells_named(exploration_, run.cells)) {
      const Cell& cell = exploration_.cells[i];
      if (cell.result.status != CellStatus::Exercised || cell.result.run_folder != run.folder)
        continue;
      CellPlan more = sources.after(cell, folder_ / run.folder);
      std::ranges::move(more.cells, std::back_inserter(out_.cells));
      std::ranges::move(more.not_planned, std::back_inserter(out_.not_planned));
      if (is_observed(cell)) add_idle_taps();
    }
  }

  // The first plan has left them to the procedures and the failovers.
  void add_idle_taps() {
    std::vector<Cell> all = exploration_.cells;
    all.insert(all.end(), out_.cells.begin(), out_.cells.end());
    add(idle_tap_gaps(topology_, exploration_.observation, all));
  }

  // What a system does during a recovery shows only once it has had one.
  Status add_second_faults(const RunEntry& run) {
    const Observation& observation = exploration_.observation;
    for (const std::size_t i : cells_named(exploration_, run.cells)) {
      const Cell& first = exploration_.cells[i];
      if (first.result.status != CellStatus::Exercised || first.result.run_folder != run.folder ||
          !has_second_faults(workload_, observation, first))
        continue;
      Result<std::vector<Step>> recovery = read_recovery(folder_ / run.folder, first.rule);
      if (!recovery) return recovery.error();
      if (recovery->size() == kMostRecoveryPoints)
        out_.cells.push_back(
            gap_cell("the end of the recovery from " + first.result.id,
                     formatted("only its first %zu points are read, so later ones are untested",
                               kMostRecoveryPoints)));
      *recovery = folded_recovery(*recovery, observation, explored_, workload_.operation);
      for (Cell& cell :
           plan_second_faults(explored_, scope_, workload_, observation, first, *recovery).cells)
        out_.cells.push_back(std::move(cell));
    }
    return {};
  }

  // A call that a cell has missed needs another fault before it, which any run may have shown.
  Status add_lessons(const RunEntry& run) {
    const auto has_missed = [this](std::size_t i) {
      const Cell& cell = exploration_.cells[i];
      return cell.result.status == CellStatus::Unreachable && has_fault_in_recovery(cell.rules);
    };
    const bool reads_all = std::ranges::any_of(cells_named(exploration_, run.cells), has_missed);
    std::vector<Step> steps;
    const auto pass_of = [](const Step& step) {
      return std::tuple(step.point, step.after, step.occurrence);
    };
    std::map<decltype(pass_of(Step{})), std::vector<Cell>> provokers;  // of all runs
    for (const RunEntry& one : exploration_.runs) {
      const bool is_earlier = reads_all && has_binding_lessons(one);
      if (one.folder != run.folder && !is_earlier) continue;
      const Result<RunLessons> lessons =
          read_lessons(explored_, workload_, exploration_, one, folder_ / one.folder);
      if (!lessons) return lessons.error();
      for (const ProvokedStep& provoked : lessons->provoked) {
        steps.push_back(provoked.step);
        std::ranges::move(provokers_of(provoked, one),
                          std::back_inserter(provokers[pass_of(provoked.step)]));
      }
      add(longer_.beyond_lease(lessons->pauses.lease_ms, out_.cells));
      for (const std::string& what : untried_call_sentences(*lessons, exploration_.cells)) {
        if (!lists(exploration_.not_planned, what)) record::note_once(out_.not_planned, what);
      }
    }
    for (const Step& step : steps)
      add_provoked(step, earlier_passes(step, steps), provokers.at(pass_of(step)));
    return {};
  }

  [[nodiscard]] std::vector<Cell> provokers_of(const ProvokedStep& provoked,
                                               const RunEntry& run) const {
    std::vector<Cell> out;
    std::size_t index = 0;
    for (const std::size_t i : cells_named(exploration_, run.cells)) {
      const Cell& cell = exploration_.cells[i];
      bool provokes = false;  // a call counts for its operation's first fault, and may need more
      for (std::size_t rule = 0; rule < cell.rules.size(); ++rule) {
        provokes =
            provoked.rules.contains(index++) || (provokes && cell.rules[rule].during_recovery);
        if (provokes) out.push_back(provoking_cell(cell, rule));
      }
    }
    return out;
  }

  // The kinds of the first faults after which a cell waited for this call in vain.
  [[nodiscard]] std::set<std::string> kinds_that_missed(const Step& step) const {
    std::set<std::string> out;
    for (const Cell& cell : exploration_.cells) {
      if (cell.result.status == CellStatus::Unreachable && has_fault_in_recovery(cell.rules) &&
          cell.rules.back().trigger == trigger_of(step))
        out.insert(kind_of(cell.rules.front()));
    }
    return out;
  }

  template <class Test>
  [[nodiscard]] std::ptrdiff_t count_planned(const Test& test) const {
    return std::ranges::count_if(exploration_.cells, test) +
           std::ranges::count_if(out_.cells, test);
  }

  [[nodiscard]] std::ptrdiff_t count_alike(const Cell& cell) const {
    return count_planned([&](const Cell& other) { return end_alike(cell, other); });
  }

  [[nodiscard]] bool is_planned(const Cell& cell) const {
    return count_planned([&](const Cell& other) { return other.result.id == cell.result.id; }) > 0;
  }

  // No cell tries its last fault, or only a few that did not reach it.
  [[nodiscard]] bool is_needed(const Cell& cell) const {
    const auto stands_for_it = [&](const Cell& other) {
      return end_alike(cell, other) && other.result.status != CellStatus::Unreachable;
    };
    return !is_planned(cell) && count_planned(stands_for_it) == 0 &&
           count_alike(cell) < kMostProvokers;
  }

  [[nodiscard]] std::vector<Cell> draft_after(const Cell& first, const Step& step) const {
    std::vector<Cell> cells =
        draft_provoked_faults(explored_, scope_, workload_, exploration_.observation, first, step);
    for (Cell& cell : cells) {
      const auto has_its_id = [&cell](const Cell& other) {
        return other.result.id == cell.result.id &&
               !std::ranges::equal(other.rules, cell.rules, {}, &CellRule::trigger,
                                   &CellRule::trigger);
      };
      if (count_planned(has_its_id) > 0) add_inner_points_to_id(cell);
    }
    return cells;
  }

  // A recovery that makes a call more often than others may repair something, in any of those
  // passes. After another fault the same numbers can belong to other work.
  void add_earlier_passes(const Cell& first, const std::vector<Step>& passes) {
    for (const Step& step : passes) {
      std::vector<Cell> cells = draft_after(first, step);
      std::erase_if(cells, [this](const Cell& cell) { return is_planned(cell); });
      add_checked(std::move(cells));
    }
  }

  void add_provoked(const Step& step, const std::vector<Step>& earlier,
                    std::vector<Cell> provokers) {
    rank_provokers(provokers, kinds_that_missed(step));
    for (const Cell& first : provokers) {
      std::vector<Cell> cells = draft_after(first, step);
      std::erase_if(cells, [this](const Cell& cell) { return !is_needed(cell); });
      if (cells.empty()) continue;
      if (faults_in_a_row(first) <= kMostProvokingFaults ||
          is_usual_pass(step, exploration_.observation)) {
        add_earlier_passes(first, earlier);
        return add_checked(std::move(cells));
      }
      if (count_alike(cells.front()) > 0) return;
      std::string reason = "it was seen only after three or more faults in a row, as in " +
                           first.result.id + ". Test it with a `sequence` of your own";
      if (!is_message(step) && !lists(scope_.untested_repairs, step.via))
        reason += ". If only a few recoveries make this call, " + repairs_waiver_remedy(step.via);
      return out_.cells.push_back(gap_cell(step.point, reason));
    }
  }

  // A repair may have been seen in any earlier run, before its call had a cell.
  Status add_repairs() {
    RepairCalls seen;
    AllRepairs all;
    for (const RunEntry& run : exploration_.runs) {
      if (!has_binding_lessons(run)) continue;
      const Result<RunRepairs> repairs =
          read_repairs(scope_, workload_, exploration_, run, folder_ / run.folder);
      if (!repairs) return repairs.error().with_context(run.folder);
      all.add(*repairs);
      for (const auto& [repair, one] : repairs->seen) {
        seen[repair].first = one.call.step;
        std::ranges::move(provokers_of(one.call, run), std::back_inserter(seen[repair].second));
      }
    }
    join_similar_files(seen, all);
    std::map<std::string, std::size_t> missed;  // by part
    for (auto& [repair, call] : seen) {
      const bool lacks_kill = all.lacks_kill(repair);
      if (all.is_hit(repair) || (!lacks_kill && repair.change.when == FileChange::When::Synced))
        continue;
      // Each kill in a recovery leaves other temporary files for the next one to change. Cells
      // for all of those would more than double the plan of a program with an embedded database.
      const std::ptrdiff_t most_faults = lacks_kill ? kMostProvokingFaults : 1;
      std::erase_if(call.second,
                    [&](const Cell& first) { return faults_in_a_row(first) > most_faults; });
      const bool was_tried = add_repair(call.first, std::move(call.second));
      const bool counts = was_tried && lacks_kill && !repair.change.is_newly_empty() &&
                          repair.change.when != FileChange::When::Earlier;
      if (counts && ++missed[repair.part] == kMostMissedRepairs + 1)
        add_too_many_repairs(repair.part);
    }
    return {};
  }

  // The remedy starts a new exploration, so the user should not learn it at the end of this one.
  void add_too_many_repairs(const std::string& part) {
    const std::string reason =
        "its recoveries differ in more ways than the plan can test, as those of an embedded "
        "database do. To pass without those kills, ";
    out_.cells.push_back(gap_cell("kills after each change in the recovery of " + part,
                                  reason + repairs_waiver_remedy(part)));
  }

  // One cell at a time, and only once the call's own cell has held: that one may hit the repair
  // too, and it excuses a cell that misses the call. Returns whether cells after these provokers
  // have run, and no further one follows.
  bool add_repair(const Step& step, std::vector<Cell> provokers) {
    rank_provokers(provokers, {});
    std::set<std::string> tried;
    std::optional<Cell> next;
    for (const Cell& first : provokers) {
      for (Cell& cell : draft_after(first, step)) {
        if (is_planned(cell))
          tried.insert(cell.result.id);
        else if (!next)
          next = std::move(cell);
      }
    }
    const auto is_awaited = [&tried](const Cell& other) {
      return other.result.status == CellStatus::NotRun && tried.contains(other.result.id);
    };
    if (count_planned(is_awaited) > 0) return false;
    if (!next || tried.size() >= kMostCellsOfRepair) return !tried.empty();
    const Cell& cell = *next;
    const auto has_held = [&](const Cell& other) {
      return other.result.status == CellStatus::Exercised && end_alike(cell, other);
    };
    if (count_planned(has_held) == 0) return !tried.empty();
    add_checked({cell});
    return false;
  }

  // A lease or a takeover may have been seen in any run.
  Status add_retry_pauses() {
    const Result<RetryPauses> pauses = read_retry_pauses(context_, exploration_, folder_);
    if (!pauses) return pauses.error();
    add(longer_.beyond_retries(*pauses));
    add(longer_.beyond_failover(*pauses, out_.cells));
    return {};
  }

  void add(std::vector<Cell> cells) { std::ranges::move(cells, std::back_inserter(out_.cells)); }

  void add_checked(std::vector<Cell> cells) {
    add(checked_cells(explored_, workload_, exploration_.observation, std::move(cells)));
  }

  const experiment::Experiment& explored_;
  const experiment::ExploreScope scope_;
  const WorkloadCells& workload_;
  const Exploration& exploration_;
  const std::filesystem::path folder_;
  const Topology topology_ = topology_of(explored_, scope_, workload_);
  const PlanContext context_{scope_, workload_, topology_, exploration_.observation};
  const LongerPauses longer_{explored_, context_, exploration_};
  CellPlan out_;
};

}  // namespace

// An exploration that is continued keeps the kinds with which it began.
CellPlan plan_after_run(const experiment::Experiment& explored,
                        const experiment::ExploreScope& scope, const WorkloadCells& workload,
                        const Exploration& exploration, const std::filesystem::path& folder,
                        const RunEntry& run) {
  experiment::ExploreScope own = experiment::with_unapproved(scope, exploration.unapproved);
  return FollowUps(explored, std::move(own), workload, exploration, folder).after(run);
}

}  // namespace roulette::chaos::explore
