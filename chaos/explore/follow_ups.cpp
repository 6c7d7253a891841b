// See follow_ups.h.
#include "chaos/explore/follow_ups.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "chaos/experiment/part_plan.h"
#include "chaos/experiment/tap_plan.h"
#include "chaos/explore/cell_source.h"
#include "chaos/explore/checked_cells.h"
#include "chaos/explore/doubts.h"
#include "chaos/explore/idle_taps.h"
#include "chaos/explore/observe/folding.h"
#include "chaos/explore/observe/provoked.h"
#include "chaos/explore/record/cell_labels.h"
#include "chaos/fault/fault_kind.h"

namespace roulette::chaos::explore {
namespace {

constexpr std::size_t kMostProvokingRules = 2;
constexpr std::ptrdiff_t kMostProvokers = 8;  // that are tried for one call
constexpr std::uint32_t kShortestDelayMs = 250;

bool end_alike(const Cell& one, const Cell& other) {
  if (other.rules.empty()) return false;
  const CellRule &last = one.rules.back(), &its = other.rules.back();
  return its.during_recovery && last.kind == its.kind && last.trigger == its.trigger;
}

bool delays_request(const CellRule& rule) {
  const fault::FaultKind* kind = fault::find_fault(rule.kind);
  const auto point = rule.trigger ? experiment::parse_tap_point(rule.trigger->point) : std::nullopt;
  return kind != nullptr && kind->effect == fault::FaultEffect::Message && point && !point->answer;
}

class FollowUps {
 public:
  FollowUps(const experiment::Experiment& explored, const experiment::ExploreScope& scope,
            const WorkloadCells& workload, const Exploration& exploration)
      : explored_(explored), scope_(scope), workload_(workload), exploration_(exploration) {}

  CellPlan after(const RunEntry& run, const std::string& run_dir) {
    const CellList cells = cells_named(exploration_, run.cells);
    const Cell& first = exploration_.cells[cells.front()];
    Status read;
    if (first.extends_plan && first.has_held()) read = complete_plan(first, run_dir);
    if (read) read = add_search(cells, run_dir);
    if (!read)
      out_.cells.push_back(gap_cell("what follows from " + run.folder, read.error().message));
    std::vector<Cell> all = exploration_.cells;
    all.insert(all.end(), out_.cells.begin(), out_.cells.end());
    add(idle_tap_gaps(topology_of(explored_, scope_, workload_), seen_, all));
    return std::move(out_);
  }

 private:
  Status complete_plan(const Cell& held, const std::string& run_dir) {
    if (is_observed(held)) {
      out_ = SourcedCells(explored_, scope_, workload_, seen_).after(held, run_dir);
      return {};
    }
    const Result<std::vector<Step>> recovery = read_recovery(run_dir, held.rule);
    if (!recovery) return recovery.error();
    add(plan_second_faults(explored_, scope_, workload_, seen_, held,
                           folded_recovery(*recovery, seen_, explored_, workload_.operation)));
    return {};
  }

  Status add_search(const CellList& cells, const std::string& run_dir) {
    TapUses taps{{}, {scope_.standby_taps.begin(), scope_.standby_taps.end()}};
    for (const auto& [tap, key] : workload_.own_taps) taps.own.insert(tap);
    const Result<std::vector<ProvokedStep>> provoked =
        read_provoked(run_dir, *explored_.system, seen_, workload_.operation, taps);
    if (!provoked) return provoked.error();
    for (const ProvokedStep& one : *provoked) {
      for (const Cell& first : provokers_of(one, cells)) add_provoked(first, one);
    }
    return {};
  }

  // Each is a cell up to the fault that the call has followed. The simplest comes first.
  [[nodiscard]] std::vector<Cell> provokers_of(const ProvokedStep& provoked,
                                               const CellList& cells) const {
    std::vector<Cell> out;
    std::size_t index = 0;
    for (const std::size_t i : cells) {
      const Cell& cell = exploration_.cells[i];
      for (std::size_t rule = 0; rule < cell.rules.size(); ++rule) {
        if (!provoked.rules.contains(index++) || rule >= kMostProvokingRules ||
            cell.rules[rule].form == RuleForm::Probe ||
            (rule > 0 && !cell.rules[rule].during_recovery))
          continue;
        out.push_back(cell);
        out.back().rules.resize(rule + 1);
      }
    }
    std::ranges::stable_sort(out, {}, [](const Cell& cell) {
      return std::tuple(cell.rules.size(), cell.changes_disk, cell.cost_ms);
    });
    return out;
  }

  // One fault before a call is enough, unless its cell has missed the call. But what a part repairs
  // depends on where it was killed, so each kill between its own writes is tried.
  void add_provoked(const Cell& first, const ProvokedStep& provoked) {
    std::vector<Cell> cells =
        draft_provoked_faults(explored_, scope_, workload_, seen_, first, provoked.step);
    const std::optional<CellTrigger>& at = first.rules.back().trigger;
    const auto call = at ? experiment::parse_call_point(at->point) : std::nullopt;
    const bool may_damage = !is_message(provoked.step) && first.rules.size() == 1 && call &&
                            call->part == provoked.step.via && call->call != "send";
    std::erase_if(cells, [&](const Cell& cell) {
      std::ptrdiff_t tried = 0;
      for (const std::vector<Cell>* known : {&exploration_.cells, &std::as_const(out_.cells)}) {
        for (const Cell& other : *known) {
          if (!end_alike(cell, other)) continue;
          const bool has_missed = other.result.status == record::CellStatus::Unreachable;
          if (other.rules == cell.rules || !(has_missed || may_damage)) return true;
          ++tried;
        }
      }
      return tried >= kMostProvokers;
    });
    // A standby's tap has no other cells, so a pass needs these.
    const Tier tier = lists(scope_.standby_taps, provoked.step.via) ? Tier::Messages : Tier::Search;
    for (Cell& cell : cells) {
      if (cell.rules.size() > 2) add_inner_points_to_id(cell);
      cell.tier = tier;
      cell.danger += may_damage ? 1 : 0;
    }
    if (!cells.empty()) cells = checked_cells(explored_, workload_, seen_, std::move(cells));
    std::erase_if(cells,
                  [&](const Cell& cell) { return cell.rules.empty() && tier == Tier::Search; });
    add(std::move(cells));
  }

  void add(std::vector<Cell> cells) { std::ranges::move(cells, std::back_inserter(out_.cells)); }

  const experiment::Experiment& explored_;
  const experiment::ExploreScope& scope_;
  const WorkloadCells& workload_;
  const Exploration& exploration_;
  const Observation& seen_ = exploration_.observation;
  CellPlan out_;
};

}  // namespace

CellPlan plan_after_run(const experiment::Experiment& explored,
                        const experiment::ExploreScope& scope, const WorkloadCells& workload,
                        const Exploration& exploration, const RunEntry& run,
                        const std::string& run_dir) {
  return FollowUps(explored, scope, workload, exploration).after(run, run_dir);
}

CellPlan shorter_delays(const experiment::Experiment& explored, const WorkloadCells& workload,
                        const Exploration& exploration, const RunEntry& run,
                        const judge::Verdict& verdict) {
  CellPlan out;
  for (const std::size_t i : cells_named(exploration, run.cells)) {
    const Cell& first = exploration.cells[i];
    CellRules rules = first.rules;
    CellRule& rule = rules.front();
    const auto half_ms = static_cast<std::uint32_t>(duration_ms(rule) / 2);
    if (!first.has_held() || first.tier == Tier::Search || half_ms == 0 || !delays_request(rule) ||
        !has_undelivered_request(verdict, rule.target.name))
      continue;
    if (half_ms < kShortestDelayMs) {
      out.not_planned.push_back("a late request at the tap " + rule.target.name +
                                " may be untested, because its server does not wait for one");
      continue;
    }
    rule.parameters[rule.parameters.contains(kDelayMs) ? kDelayMs : kForMs] = half_ms;
    Cell& cell =
        out.cells.emplace_back(labelled_cell(first.result.point, first.victim, std::move(rules)));
    add_duration_to_id(cell);
    cell.danger = first.danger;
    cell.cost_ms = first.cost_ms - std::min(half_ms, first.cost_ms);
  }
  if (!out.cells.empty())
    out.cells = checked_cells(explored, workload, exploration.observation, std::move(out.cells));
  return out;
}

}  // namespace roulette::chaos::explore
