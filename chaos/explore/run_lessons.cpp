// See run_lessons.h.
#include "chaos/explore/run_lessons.h"

#include <algorithm>
#include <set>
#include <utility>

#include "chaos/experiment/system_plan.h"
#include "chaos/explore/kind_table.h"
#include "chaos/fault/operation_control.h"
#include "common/base/strings.h"

namespace roulette::chaos::explore {
namespace {

// Only the sender of a step can have held the operation that the kill met.
std::set<std::size_t> kills_of_senders(const WorkloadCells& workload,
                                       const Exploration& exploration, const RunEntry& run) {
  std::set<std::size_t> out;
  std::size_t rule = 0;
  for (const std::size_t i : cells_named(exploration, run.cells)) {
    const Cell& cell = exploration.cells[i];
    if (is_plain_crash(workload, cell) && cell.victim.kind == TargetKind::Sender) out.insert(rule);
    rule += cell.rules.size();
  }
  return out;
}

Result<std::uint32_t> lease_of_run(const WorkloadCells& workload, const Exploration& exploration,
                                   const std::set<std::size_t>& kills, const std::string& run_dir) {
  if (workload.quorum) {
    std::vector<std::string> spare;
    if (workload.quorum->has_spare) spare = workload.quorum->members;
    return read_outage_ms(run_dir, kills, spare, exploration.observation);
  }
  if (!workload.effect_times) return 0U;
  const Result<EffectTimes> effects = workload.effect_times(run_dir);
  if (!effects) return effects.error();
  return read_lease_ms(run_dir, kills, *effects, exploration.observation);
}

Result<StallingPauses> stalling_pauses_of_run(const WorkloadCells& workload,
                                              const Exploration& exploration,
                                              const std::string& run_dir) {
  if (workload.quorum) return read_outage_pauses(run_dir);
  if (workload.retry_timeout_ms > 0) return read_stalling_pauses(run_dir, exploration.observation);
  return StallingPauses{};
}

CellRules rules_of_senders(const CellRules& rules, const std::set<std::size_t>& indexes) {
  CellRules out;
  for (const std::size_t i : indexes) {
    if (i < rules.size() && rules[i].target.kind == TargetKind::Sender) out.push_back(rules[i]);
  }
  return out;
}

bool has_recovery_cells(const WorkloadCells& workload, const Observation& observation,
                        const std::string& part) {
  return (workload.quorum && lists(workload.quorum->members, part)) ||
         has_own_work(observation, part);
}

std::vector<std::string> parts_with_recovery_cells(std::vector<std::string> parts,
                                                   const WorkloadCells& workload,
                                                   const Observation& observation) {
  std::erase_if(parts, [&](const std::string& part) {
    return !has_recovery_cells(workload, observation, part);
  });
  return parts;
}

Result<RecoveryCalls> recovery_calls_of(const experiment::ExploreScope& scope,
                                        const WorkloadCells& workload,
                                        const Exploration& exploration,
                                        const std::string& run_dir) {
  const Observation& seen = exploration.observation;
  return read_recovery_calls(run_dir, seen, parts_with_recovery_cells(scope.parts, workload, seen),
                             scope.untested_repairs);
}

// Why the run lacks the calls of some recoveries; empty if it has them.
Result<std::string> why_not_intercepted(const experiment::ExploreScope& scope,
                                        const WorkloadCells& workload,
                                        const Exploration& exploration,
                                        const std::string& run_dir) {
  const Observation& seen = exploration.observation;
  const Result<std::vector<std::string>> parts =
      read_not_intercepted(run_dir, seen, parts_with_recovery_cells(scope.parts, workload, seen));
  if (!parts) return parts.error();
  if (parts->empty()) return std::string();
  return "the run could not intercept the system calls of " + joined(*parts, ", ") +
         ", so those of a recovery are unknown; see the part's log for a failed start";
}

bool holds_a_cell(const Exploration& exploration, const RunEntry& run) {
  return std::ranges::any_of(exploration.cells, [&run](const Cell& cell) {
    return cell.result.status == record::CellStatus::Exercised &&
           cell.result.run_folder == run.folder;
  });
}

}  // namespace

std::vector<std::string> parts_without_own_work(const Topology& topology,
                                                const WorkloadCells& workload,
                                                const Observation& observation) {
  std::vector<std::string> out;
  for (const ExploredPart& part : topology.parts) {
    const bool is_local = !part.is_remote && !part.is_container && !part.is_supervised;
    if (part.in_scope && is_local && !part.is_dependency &&
        !has_recovery_cells(workload, observation, part.name))
      out.push_back(part.name);
  }
  return out;
}

Status reject_if_not_intercepted(const experiment::ExploreScope& scope,
                                 const WorkloadCells& workload, const Exploration& exploration,
                                 const std::string& run_dir, RunOutcome& outcome) {
  const Result<std::string> why = why_not_intercepted(scope, workload, exploration, run_dir);
  if (!why) return why.error();
  for (CellOutcome& cell : outcome.cells) {
    if (why->empty() || cell.injection != InjectionStatus::Proven) continue;
    cell = {.injection = InjectionStatus::NotTried, .reason = *why, .victim_names = {}};
  }
  return {};
}

Result<RunLessons> read_lessons(const experiment::Experiment& explored,
                                const WorkloadCells& workload, const Exploration& exploration,
                                const RunEntry& run, const std::string& run_dir) {
  const Result<experiment::ExploreScope> scope = experiment::explore_scope(explored);
  if (!scope) return scope.error();
  const Result<std::string> why = why_not_intercepted(*scope, workload, exploration, run_dir);
  if (!why) return why.error();
  if (!why->empty() && holds_a_cell(exploration, run)) return Error{ErrorKind::Preflight, *why};
  TapUses taps{{}, {scope->standby_taps.begin(), scope->standby_taps.end()}};
  for (const auto& [tap, key] : workload.own_taps) taps.own.insert(tap);
  Result<std::vector<ProvokedStep>> provoked =
      read_provoked(run_dir, *explored.system, exploration.observation, workload.operation, taps);
  if (!provoked) return provoked.error();
  RunLessons out{std::move(provoked).value()};
  const Result<RecoveryCalls> calls = recovery_calls_of(*scope, workload, exploration, run_dir);
  if (!calls) return calls.error();
  out.provoked.insert(out.provoked.end(), calls->steps.begin(), calls->steps.end());
  out.untried = calls->untried;
  const CellRules rules = rules_of(exploration, cells_named(exploration, run.cells));
  for (const std::size_t rule : calls->early_rules) {
    if (rule >= rules.size()) continue;
    if (const std::optional<CellTrigger>& at = rules[rule].trigger) out.early_hits.push_back(*at);
  }
  out.repairs = repairs_of(*calls, rules);
  Result<PauseLessons> pauses = read_pause_lessons(workload, exploration, run, run_dir);
  if (!pauses) return pauses.error();
  out.pauses = std::move(pauses).value();
  return out;
}

Result<PauseLessons> read_pause_lessons(const WorkloadCells& workload,
                                        const Exploration& exploration, const RunEntry& run,
                                        const std::string& run_dir) {
  PauseLessons out;
  if (run.verdict != "pass") return out;
  const Result<RunFaults> faults = read_injected_faults(run_dir);
  if (!faults) return faults.error();
  const CellRules rules = rules_of(exploration, cells_named(exploration, run.cells));
  for (const record::FaultLine& one : *faults) {
    const auto ended_by = one.seen.texts.find(fault::kSeenEndedBy);
    if (one.rule >= rules.size() || ended_by == one.seen.texts.end() ||
        ended_by->second != fault::kEndedByTakeover)
      continue;
    out.takeovers.push_back(rules[one.rule]);
  }
  const Result<StallingPauses> pauses = stalling_pauses_of_run(workload, exploration, run_dir);
  if (!pauses) return pauses.error();
  out.answered = rules_of_senders(rules, pauses->answered);
  out.unanswered = rules_of_senders(rules, pauses->unanswered);
  const std::set<std::size_t> kills = kills_of_senders(workload, exploration, run);
  if (kills.empty()) return out;
  const Result<std::uint32_t> lease_ms = lease_of_run(workload, exploration, kills, run_dir);
  if (!lease_ms) return lease_ms.error();
  out.lease_ms = *lease_ms;
  return out;
}

Result<RunRepairs> read_repairs(const experiment::ExploreScope& scope,
                                const WorkloadCells& workload, const Exploration& exploration,
                                const RunEntry& run, const std::string& run_dir) {
  const Result<RecoveryCalls> calls = recovery_calls_of(scope, workload, exploration, run_dir);
  if (!calls) return calls.error();
  return repairs_of(*calls, rules_of(exploration, cells_named(exploration, run.cells)));
}

}  // namespace roulette::chaos::explore
