// See run_lessons.h.
#include "chaos/explore/run_lessons.h"

#include <set>
#include <utility>

#include "chaos/experiment/explore_scope.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/explore/kind_table.h"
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
  if (workload.quorum && exploration.version >= kOutageLeaseVersion) {
    std::vector<std::string> spare;
    if (workload.quorum->has_spare) spare = workload.quorum->members;
    return read_outage_ms(run_dir, kills, spare, exploration.observation);
  }
  if (!workload.effect_times) return 0U;
  const Result<EffectTimes> effects = workload.effect_times(run_dir);
  if (!effects) return effects.error();
  return read_lease_ms(run_dir, kills, *effects, exploration.observation);
}

bool has_recovery_cells(const WorkloadCells& workload, const Observation& observation,
                        const std::string& part) {
  return (workload.quorum && lists(workload.quorum->members, part)) ||
         has_own_work(observation, part);
}

std::string seldom_call_sentence(const CellTrigger& at) {
  return "kills at " + at.point +
         (at.occurrence > 1 ? ", pass " + std::to_string(at.occurrence) + "," : "") +
         " in a recovery: no run showed it often enough to tell it from a timer's call";
}

std::string sentence_of(const UntriedCall& call) {
  switch (call.reason) {
    case UntriedCall::Reason::Seldom:
      return seldom_call_sentence(trigger_of(call.step));
    case UntriedCall::Reason::Repeated:
      return "kills at the later passes of " + call.step.point +
             " in a recovery: only the first call on each kind of file gets one";
    case UntriedCall::Reason::NotIntercepted:
      break;
  }
  return "kills at the system calls of some recoveries of " + call.step.via +
         ": a run could not intercept them";
}

std::vector<UntriedCall> still_untried(const RunLessons& lessons, const std::vector<Cell>& cells) {
  std::vector<UntriedCall> out = lessons.untried;
  if (out.empty()) return out;
  std::set<std::pair<std::string, std::uint32_t>> tried;
  for (const Cell& cell : cells) {
    if (const CellTrigger* at = trigger_after_restart(cell))
      tried.emplace(at->point, at->occurrence);
  }
  std::erase_if(out, [&tried](const UntriedCall& call) {
    const CellTrigger at = trigger_of(call.step);
    return call.reason == UntriedCall::Reason::Seldom && tried.contains({at.point, at.occurrence});
  });
  return out;
}

}  // namespace

std::string sentence_outdated_by(const Cell& cell) {
  const CellTrigger* at = trigger_after_restart(cell);
  return at == nullptr ? "" : seldom_call_sentence(*at);
}

std::vector<std::string> untried_call_sentences(const RunLessons& lessons,
                                                const std::vector<Cell>& cells) {
  constexpr std::size_t kMostSentences = 5;  // of one run
  std::vector<std::string> out;
  for (const UntriedCall& call : still_untried(lessons, cells)) out.push_back(sentence_of(call));
  if (out.size() <= kMostSentences) return out;
  out.resize(kMostSentences);
  out.emplace_back("kills at further system calls of recoveries");
  return out;
}

void note_untried_parts(const RunLessons& lessons, const std::vector<Cell>& cells,
                        std::set<std::string>& parts) {
  for (const UntriedCall& call : still_untried(lessons, cells)) parts.insert(call.step.via);
}

std::string with_untried_calls(std::string untested, const std::set<std::string>& parts,
                               std::uint64_t version) {
  if (parts.empty() || version < kAllRecoveryCallsVersion) return untested;
  append_untested(untested, "some system calls in the recovery of " +
                                joined(std::vector(parts.begin(), parts.end()), ", ") +
                                " not tested");
  return untested;
}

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

Result<RunLessons> read_lessons(const experiment::Experiment& explored,
                                const WorkloadCells& workload, const Exploration& exploration,
                                const RunEntry& run, const std::string& run_dir) {
  const Result<experiment::ExploreScope> scope = experiment::explore_scope(explored);
  if (!scope) return scope.error();
  TapUses taps{{}, {scope->standby_taps.begin(), scope->standby_taps.end()}};
  for (const auto& [tap, key] : workload.own_taps) taps.own.insert(tap);
  Result<std::vector<ProvokedStep>> provoked =
      read_provoked(run_dir, *explored.system, exploration.observation, workload.operation, taps);
  if (!provoked) return provoked.error();
  RunLessons out{std::move(provoked).value()};
  std::vector<std::string> parts = scope->parts;
  std::erase_if(parts, [&](const std::string& part) {
    return !has_recovery_cells(workload, exploration.observation, part);
  });
  const Observation none;
  const bool has_all = exploration.version >= kAllRecoveryCallsVersion;
  const auto calls = read_recovery_calls(run_dir, has_all ? none : exploration.observation, parts);
  if (!calls) return calls.error();
  out.provoked.insert(out.provoked.end(), calls->steps.begin(), calls->steps.end());
  out.untried = calls->untried;
  std::erase_if(out.untried, [&](const UntriedCall& call) {  // every result names such a part
    return lists(exploration.observation.not_intercepted, call.step.via);
  });
  const std::set<std::size_t> kills = kills_of_senders(workload, exploration, run);
  if (run.verdict != "pass" || kills.empty()) return out;
  const Result<std::uint32_t> lease_ms = lease_of_run(workload, exploration, kills, run_dir);
  if (!lease_ms) return lease_ms.error();
  out.lease_ms = *lease_ms;
  return out;
}

Result<std::string> untested_of_pass(const experiment::Experiment& explored,
                                     const WorkloadCells& workload, const Exploration& exploration,
                                     const std::filesystem::path& folder) {
  if (exploration.version < kAllRecoveryCallsVersion) return exploration.untested;
  std::set<std::string> parts;
  for (const RunEntry& run : exploration.runs) {
    if (!has_binding_lessons(run)) continue;
    const Result<RunLessons> lessons =
        read_lessons(explored, workload, exploration, run, folder / run.folder);
    if (!lessons) return lessons.error();
    note_untried_parts(*lessons, exploration.cells, parts);
  }
  return with_untried_calls(exploration.untested, parts, exploration.version);
}

}  // namespace roulette::chaos::explore
