// See idle_taps.h.
#include "chaos/explore/idle_taps.h"

#include <algorithm>
#include <set>
#include <string>

#include "chaos/experiment/part_plan.h"
#include "chaos/explore/cell_source.h"

namespace roulette::chaos::explore {
namespace {

bool begins_with_procedure(const Cell& cell) {
  return !cell.rules.empty() && cell.rules.front().target.kind == TargetKind::Procedure;
}

bool has_yet_to_observe(const Cell& cell) {
  return begins_with_procedure(cell) && cell.extends_plan && !cell.has_held();
}

bool has_fault_at_tap(const Cell& cell, const std::string& tap) {
  return std::ranges::any_of(cell.rules, [&tap](const CellRule& rule) {
    return rule.trigger && rule.trigger->point.starts_with(tap + ".") &&
           !experiment::parse_call_point(rule.trigger->point);
  });
}

std::string why_idle(const ExploredTap& tap, bool has_procedure) {
  const std::string to_tap = " at " + tap.address + ", or remove the tap from the file";
  if (tap.is_for_procedures) return "no procedure has a fault there. Point your procedure" + to_tap;
  if (tap.is_standby)
    return "no fault led a write or an operation there. Raise `explore.absence_ms` above the time "
           "that a failover needs, point your service" +
           to_tap;
  const std::string if_standby = ". If it is a standby's, list it under `explore.standby_taps`";
  if (!has_procedure) return "no message passed it. Point your service" + to_tap + if_standby;
  return "no operation passed it. Point your service" + to_tap + if_standby +
         ". If only a procedure uses its server, list it under `explore.procedure_taps`";
}

bool has_traffic(const Observation& observation, const ExploredTap& tap) {
  const auto is_at_tap = [&](const std::string& point) {
    return point.starts_with(tap.name + ".");
  };
  return std::ranges::count(all_steps(observation), tap.name, &Step::via) > 0 ||
         std::ranges::any_of(observation.rare, is_at_tap);
}

}  // namespace

std::vector<std::string> unused_member_taps(const Topology& topology,
                                            const Observation& observation) {
  std::set<std::string> used_families;
  for (const ExploredTap& tap : topology.taps) {
    if (!tap.family.empty() && has_traffic(observation, tap)) used_families.insert(tap.family);
  }
  std::vector<std::string> out;
  for (const ExploredTap& tap : topology.taps) {
    if (used_families.contains(tap.family) && !tap.is_standby && !tap.is_for_procedures &&
        !has_traffic(observation, tap))
      out.push_back(tap.name);
  }
  return out;
}

std::vector<ExploredTap> idle_taps(const Topology& topology, const Observation& observation,
                                   const std::vector<Cell>& cells, bool may_fail_over) {
  const bool is_undecided = std::ranges::any_of(cells, has_yet_to_observe);
  const std::vector<std::string> unused = unused_member_taps(topology, observation);
  std::vector<ExploredTap> out = topology.taps;
  std::erase_if(out, [&](const ExploredTap& tap) {
    const auto is_tried_in_procedure = [&tap](const Cell& cell) {
      return begins_with_procedure(cell) && has_fault_at_tap(cell, tap.name);
    };
    const auto tries_failover = [&tap](const Cell& cell) {
      return cell.tier != Tier::Search && has_fault_in_recovery(cell.rules) &&
             !begins_with_procedure(cell) && has_fault_at_tap(cell, tap.name);
    };
    return has_traffic(observation, tap) || std::ranges::count(unused, tap.name) > 0 ||
           (tap.is_standby && (may_fail_over || std::ranges::any_of(cells, tries_failover))) ||
           (tap.is_for_procedures &&
            (is_undecided || std::ranges::any_of(cells, is_tried_in_procedure)));
  });
  return out;
}

std::vector<Cell> idle_tap_gaps(const Topology& topology, const Observation& observation,
                                const std::vector<Cell>& cells) {
  const bool has_procedure = std::ranges::any_of(cells, begins_with_procedure);
  std::vector<Cell> out;
  const bool may_fail_over = std::ranges::any_of(
      cells, [](const Cell& cell) { return cell.is_open() && cell.tier < Tier::Search; });
  for (const ExploredTap& tap : idle_taps(topology, observation, cells, may_fail_over))
    out.push_back(gap_cell("tap " + tap.name, why_idle(tap, has_procedure)));
  return out;
}

}  // namespace roulette::chaos::explore
