// See outcome.h.
#include "chaos/explore/outcome.h"

#include <algorithm>

#include "chaos/explore/doubts.h"
#include "chaos/explore/record/cell_labels.h"
#include "chaos/judge/run_records.h"
#include "chaos/judge/wording.h"

namespace roulette::chaos::explore {
namespace {

std::size_t owner_of(const RunOutcome& run, std::uint64_t rule) {
  const auto later = std::ranges::upper_bound(run.cells, rule, {}, &CellOutcome::rule);
  return static_cast<std::size_t>(later - run.cells.begin()) - 1;
}

void take_fault(const judge::FaultRecord& fault, CellOutcome& cell) {
  const bool is_first = cell.fault_id == 0;
  if (is_first) cell.fault_id = fault.fault_id;
  if (is_first) cell.due_us = fault.due_us;
  if (fault.fired) cell.victim_names.push_back(fault.victim);
  if (cell.due_us && fault.passed_us)
    cell.took_ms = static_cast<double>(*fault.passed_us - *cell.due_us) / 1000;
  if (!is_first && cell.injection != InjectionStatus::Proven) return;
  cell.injection = fault.counts()                  ? InjectionStatus::Proven
                   : fault.fired                   ? InjectionStatus::NotProven
                   : fault.had_turn.value_or(true) ? InjectionStatus::NotReached
                                                   : InjectionStatus::NotTried;
  cell.reason = fault.defect ? judge::text_of(*fault.defect) : fault.why_not;
}

// The rule of the fault that the finding, or one of its causes, is about.
std::optional<std::uint64_t> rule_named_by(const judge::Finding& finding,
                                           const judge::RunRecords& records) {
  const auto named = finding.arguments.find("fault");
  const auto* id =
      named == finding.arguments.end() ? nullptr : std::get_if<std::int64_t>(&named->second);
  for (const judge::FaultRecord& fault : records.faults) {
    if (id != nullptr && fault.fired && std::cmp_equal(fault.fault_id, *id)) return fault.rule;
  }
  for (const judge::Finding& cause : finding.causes) {
    if (const auto rule = rule_named_by(cause, records)) return rule;
  }
  return std::nullopt;
}

// The cell that the finding names, or else the one in whose turn the harmed operation began, or
// else the last before the closing cells, which every run has: a sequence stops at what goes wrong.
std::optional<std::size_t> culprit_of(const RunOutcome& run, const judge::Finding& finding,
                                      const judge::ViolationTimeline* timeline,
                                      const judge::RunRecords& records) {
  std::optional<std::uint64_t> rule = timeline != nullptr ? timeline->earlier_rule : std::nullopt;
  if (!rule) rule = rule_named_by(finding, records);
  if (rule && !run.cells.empty()) return owner_of(run, *rule);
  const bool has_steps = timeline != nullptr && !timeline->steps.empty();
  const std::int64_t began_us =
      has_steps ? timeline->steps.front().t_us.value_or(INT64_MAX) : INT64_MAX;
  std::optional<std::size_t> out;
  for (std::size_t i = 0; i < run.cells.size(); ++i) {
    const CellOutcome& cell = run.cells[i];
    if (out && cell.is_closing && began_us == INT64_MAX) break;
    if (!cell.victim_names.empty() && (!out || cell.due_us <= began_us)) out = i;
  }
  return out;
}

bool is_stored_write(const Step& step) {
  return !step.incidental &&
         (is_sync(step) || (is_message(step) && !step.client && changes_state(step.access)));
}

// Before the effect, only a write after the last call that prepares it can have what it sends.
bool was_observed(const Observation& observation, judge::MissingWrite write) {
  const std::vector<Step>& steps = observation.steps;
  const auto effect = std::ranges::find(steps, true, &Step::irreversible);
  bool out = false;
  for (auto step = steps.begin(); step != effect; ++step) {
    const bool prepares = effect != steps.end() && is_message(*step) && step->via == effect->via;
    if (write == judge::MissingWrite::BeforeAcceptance)
      out = out || (!prepares && is_stored_write(*step) && step->at_ms <= observation.accepted_ms);
    else if (!step->incidental)
      out = !prepares && (out || is_stored_write(*step));
  }
  return out || (write == judge::MissingWrite::BeforeEffect && effect != steps.end() &&
                 effect->follows_write);
}

void take_violation(const WorkloadCells& workload, const Observation& observation,
                    const judge::JudgedRun& run, RunOutcome& out) {
  // Damage from an earlier run must not hide what this one has done.
  const std::vector<judge::Finding>& violations = run.verdict.findings.fail;
  const auto own = std::ranges::find_if(violations, [&](const judge::Finding& one) {
    return !one.arguments.contains(workload.earlier_operation_argument);
  });
  out.only_harms_earlier = own == violations.end();
  const judge::Finding& first = out.only_harms_earlier ? violations.front() : *own;
  const auto story =
      std::ranges::find(run.verdict.stories, first.code, &judge::ViolationTimeline::rule);
  const judge::ViolationTimeline* timeline = story == run.verdict.stories.end() ? nullptr : &*story;
  if (!out.only_harms_earlier) out.culprit = culprit_of(out, first, timeline, *run.records);
  out.summary = run.verdict.summary;
  out.finding.invariant = first.invariant;
  out.finding.code = first.code;
  out.finding.text = judge::text_of(first);
  out.finding.remedy = timeline != nullptr ? timeline->remedy : judge::remedy_of(first);
  if (timeline == nullptr) return;
  out.finding.mechanism = timeline->mechanism;
  out.finding.decisive_step = timeline->decisive_step;
  // No remedy may ask for a write that the service was observed to make.
  if (timeline->missing_write != judge::MissingWrite::None &&
      was_observed(observation, timeline->missing_write))
    out.finding.remedy.clear();
}

void take_doubts(const WorkloadCells& workload, const judge::JudgedRun& run, RunOutcome& out) {
  const judge::Verdict& verdict = run.verdict;
  const std::optional<judge::Finding> lasting = lasting_doubt(workload, verdict);
  const judge::Finding doubt = lasting.value_or(verdict.findings.inconclusive.front());
  out.has_lasting_doubt = lasting.has_value();
  out.has_stalled = has_stalled(verdict);
  out.summary = judge::text_of(doubt);
  out.culprit = culprit_of(out, doubt, nullptr, *run.records);
}

}  // namespace

RunOutcome outcome_of(const WorkloadCells& workload, const Exploration& exploration,
                      const CellList& cells, const judge::JudgedRun& run) {
  RunOutcome out;
  out.verdict = run.verdict.verdict;
  out.summary = run.verdict.summary;
  out.is_sound = is_sound(run.verdict);
  std::size_t rules = 0;
  for (const std::size_t i : cells) {
    const CellRules& own = exploration.cells[i].rules;
    out.cells.emplace_back().rule = static_cast<std::uint32_t>(rules);
    out.cells.back().is_closing = exploration.cells[i].tier == Tier::Closing;
    out.cells.back().had_nothing_to_roll_back =
        is_plain_rollback(own) && had_nothing_to_roll_back(run.verdict);
    rules += own.size();
  }
  for (const judge::FaultRecord& fault : run.records->faults) {
    if (fault.rule < rules) take_fault(fault, out.cells[owner_of(out, fault.rule)]);
  }
  // The wait before the closing cells is part of every run, and not of its last cell.
  CellOutcome* previous = nullptr;
  for (CellOutcome& cell : out.cells) {
    if (!cell.due_us || cell.is_closing) continue;
    if (previous != nullptr)
      previous->took_ms = static_cast<double>(*cell.due_us - previous->due_us.value_or(0)) / 1000;
    previous = &cell;
  }
  if (!run.verdict.findings.fail.empty())
    take_violation(workload, exploration.observation, run, out);
  else if (!run.verdict.findings.inconclusive.empty())
    take_doubts(workload, run, out);
  const std::optional<record::Interruption> stop = interruption_of(run.verdict);
  out.interrupted = stop.has_value();
  if (!stop || out.verdict == judge::VerdictKind::Fail) return out;
  // A stop for what the system did is a doubt about the system.
  if (!record::is_operators_stop(stop->by) || !out.has_lasting_doubt) out.summary = stop->why;
  out.has_lasting_doubt = out.has_lasting_doubt || !record::is_operators_stop(stop->by);
  return out;
}

}  // namespace roulette::chaos::explore
