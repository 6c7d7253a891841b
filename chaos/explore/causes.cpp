// See causes.h.
#include "chaos/explore/causes.h"

#include <algorithm>
#include <set>

#include "chaos/explore/kind_table.h"

namespace roulette::chaos::explore {
namespace {

bool begins_with_restart(const Cell& cell) {
  const std::optional<CellRecovery>& recover = cell.rules.front().recover;
  return recover && recover->how != targets::RecoverHow::Continue;
}

// Whatever else a cell does, a restart in it can do the harm of a plain crash.
bool does_the_same(const WorkloadCells& workload, const Observation& observation, const Cell& known,
                   const Cell& cell) {
  if (known.rules.empty() || cell.rules.empty()) return false;
  if (known.result.fault != cell.result.fault &&
      !(is_plain_crash(workload, known) && begins_with_restart(cell)))
    return false;
  std::set<std::string> roles;
  for (const std::string& name : likely_victims(observation, known))
    roles.insert(victim_role(workload, name));
  return std::ranges::any_of(likely_victims(observation, cell), [&](const std::string& name) {
    return roles.contains(victim_role(workload, name));
  });
}

bool is_like_cell_of(const WorkloadCells& workload, const Exploration& exploration,
                     const ExplorationFinding& finding, const Cell& cell) {
  const auto has_one_like_it = [&](const std::vector<std::string>& ids) {
    return std::ranges::any_of(cells_named(exploration, ids), [&](std::size_t i) {
      return does_the_same(workload, exploration.observation, exploration.cells[i], cell);
    });
  };
  return has_one_like_it(finding.cells) || has_one_like_it(finding.also_cells);
}

}  // namespace

void suspect_earlier_fault(const judge::ViolationTimeline& timeline, RunOutcome& outcome) {
  if (!timeline.earlier_rule) return;
  std::size_t owner = 0;
  for (std::size_t i = 0; i < outcome.cells.size(); ++i) {
    if (outcome.cells[i].rule <= *timeline.earlier_rule) owner = i;
  }
  std::vector<std::size_t>& suspects = outcome.suspects;
  const auto found = std::ranges::find(suspects, owner);
  if (found == suspects.end() || found == suspects.begin()) return;
  std::rotate(suspects.begin(), found, found + 1);
  outcome.held_its_message = false;
}

std::vector<std::string> likely_victims(const Observation& observation, const Cell& cell) {
  const CellRule& rule = cell.rules.front();
  if (!rule.target.name.empty()) return {rule.target.name};
  if (!cell.result.victim_names.empty()) return {cell.result.victim_names.front()};
  for (const std::vector<Step>* steps : {&observation.steps, &observation.background}) {
    for (const Step& step : *steps) {
      if (rule.trigger == trigger_of(step))
        return rule.target.kind == TargetKind::Receiver ? step.receivers : step.senders;
    }
  }
  return rule.among;
}

std::string victim_role(const WorkloadCells& workload, const std::string& name) {
  const std::optional<Quorum>& quorum = workload.quorum;
  if (quorum && lists(quorum->members, name)) return quorum->members.front();
  if (quorum && quorum->member_of_tap.contains(name)) return quorum->member_of_tap.begin()->first;
  return name;
}

bool repeats_known_cause(const WorkloadCells& workload, const Exploration& exploration,
                         const Cell& cell) {
  return std::ranges::any_of(exploration.findings, [&](const ExplorationFinding& known) {
    return !known.repeated_run.empty() && is_like_cell_of(workload, exploration, known, cell);
  });
}

std::optional<std::size_t> known_cause_of(const WorkloadCells& workload,
                                          const Exploration& exploration,
                                          const ExplorationFinding& finding) {
  const CellList cells = cells_named(exploration, finding.cells);
  if (cells.empty()) return std::nullopt;  // it would decide no cell, so its run would come again
  for (std::size_t index = 0; index < exploration.findings.size(); ++index) {
    const ExplorationFinding& known = exploration.findings[index];
    if (known.repeated_run.empty() || known.first_run == finding.first_run ||
        known.invariant != finding.invariant || known.code != finding.code)
      continue;
    const auto is_alike = [&](std::size_t i) {
      return is_like_cell_of(workload, exploration, known, exploration.cells[i]);
    };
    if ((!known.mechanism.empty() && known.mechanism == finding.mechanism) ||
        std::ranges::all_of(cells, is_alike))
      return index;
  }
  return std::nullopt;
}

}  // namespace roulette::chaos::explore
