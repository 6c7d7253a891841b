// What a verdict says of a run's procedures. tools/verifier/procedures.py derives the same.
//
// Invariant: a failure that another fault can explain is never a violation, and a procedure that
// did not end in success is never shown. The key and the quorum are the workload's invariants.
#include <algorithm>
#include <map>

#include "chaos/fault/procedure/entries.h"
#include "chaos/fault/procedure/procedure_plan.h"
#include "chaos/fault/procedure/step_record.h"
#include "chaos/judge/deadlines.h"
#include "chaos/judge/fault_proof.h"

namespace roulette::chaos::fault::procedure {
namespace {

using judge::Claim;
using judge::FaultRecord;
using judge::Finding;

constexpr char kCompleteClaim[] = "procedures-complete";
constexpr char kRemovalClaim[] = "removed-members-excluded";

bool met_other_fault(const judge::RunRecords& records, const FaultRecord& own,
                     const ProcedureStep& step) {
  return std::ranges::any_of(records.faults, [&](const FaultRecord& other) {
    const std::int64_t unready_us = judge::takes_nothing_down(other)
                                        ? other.reaped_us.value_or(other.sent_us)
                                        : judge::kForever;
    return &other != &own && other.fired && other.sent_us <= step.to_us &&
           other.ready_us.value_or(unready_us) >= step.from_us;
  });
}

bool is_complete(const FaultRecord& fault, const ProcedurePlan& plan) {
  const std::vector<ProcedureStep> steps = steps_of(fault);
  const char* last = fault.signal == kUndo ? kUndoStep
                     : plan.check.empty()  ? kCommandStep
                                           : kCheckStep;
  return !steps.empty() && steps.back().program == last && steps.back().result == kSucceeded;
}

// A failure that no other fault explains; if the machine can, the doubt that takes its place.
std::optional<Claim> failure_of(const judge::RunRecords& records, const FaultRecord& fault,
                                const ProcedurePlan& plan) {
  const auto said = fault.seen.texts.find(kSeenOutput);
  const std::string output = said == fault.seen.texts.end() ? "" : said->second;
  std::map<std::string, std::uint32_t> failures;
  for (const ProcedureStep& step : steps_of(fault)) {
    const bool hangs = step.result == kTimedOut;
    if ((!hangs && step.result != kFailed) || met_other_fault(records, fault, step)) continue;
    if (!hangs && ++failures[step.program] < plan.attempts) continue;
    const Finding found = hangs ? Finding("procedure-hangs", {{"name", title_of(fault.victim)},
                                                              {"step", step.program},
                                                              {"timeout_ms", plan.timeout_ms},
                                                              {"output", output},
                                                              {"fault", fault.fault_id},
                                                              {"at", records.ref(fault.at)}})
                                : Finding("procedure-fails", {{"name", title_of(fault.victim)},
                                                              {"step", step.program},
                                                              {"attempts", plan.attempts},
                                                              {"output", output},
                                                              {"fault", fault.fault_id},
                                                              {"at", records.ref(fault.at)}});
    const auto precedes = [&](const FaultRecord& other) {
      return &other != &fault && other.fired && other.sent_us <= step.to_us;
    };
    if (std::ranges::none_of(records.faults, precedes))
      return Claim::open(kCompleteClaim, Finding("procedure-never-worked").because(found));
    // How much longer it would have taken is unknown, so half of its time has to be explained.
    const judge::MissedDeadline missed{{step.from_us, step.to_us}, (step.to_us - step.from_us) / 2};
    if (hangs && judge::Deadlines(records).is_in_doubt(missed))
      return Claim::open(kCompleteClaim, judge::missed_while_stalled(found));
    return Claim::violated(kCompleteClaim, found);
  }
  return std::nullopt;
}

Claim completion_of(const judge::RunRecords& records, const FaultRecord& fault,
                    const ProcedurePlan& plan, const judge::FirstSuccess& first_success) {
  if (std::optional<Claim> failure = failure_of(records, fault, plan)) return std::move(*failure);
  const std::string name = title_of(fault.victim);
  if (!is_complete(fault, plan))
    return Claim::open(kCompleteClaim, Finding("procedure-unfinished",
                                               {{"name", name}, {"fault", fault.fault_id}}));
  if (first_success(fault.ready_us.value_or(judge::kForever)))
    return Claim::shown(kCompleteClaim, 1);
  return Claim::open(kCompleteClaim, Finding("nothing-after-procedure",
                                             {{"name", name}, {"fault", fault.fault_id}}));
}

// A probe below the threshold has evidence only while every other part is up, and so the removed
// members too. If they help, the probe's own invariant fails.
bool is_probed_after(const judge::RunRecords& records, const FaultRecord& removal,
                     const judge::Verdict& verdict) {
  return std::ranges::any_of(records.faults, [&](const FaultRecord& probe) {
    const auto result =
        std::ranges::find(verdict.invariants, probe.probe, &judge::InvariantResult::id);
    return probe.counts() && probes_threshold(probe.probe) &&
           probe.sent_us >= removal.ready_us.value_or(judge::kForever) &&
           result != verdict.invariants.end() && result->status == judge::InvariantStatus::Pass;
  });
}

// In an exploration, a cell of its own has the probe.
void state_removal(const judge::RunRecords& records, const std::string& victim,
                   const ProcedurePlan& plan, judge::Assessment& out) {
  const auto first = std::ranges::find_if(records.faults, [&](const FaultRecord& fault) {
    return fault.victim == victim && fault.signal == kRun && fault.counts() &&
           is_complete(fault, plan);
  });
  if (first == records.faults.end()) return;
  if (is_probed_after(records, *first, out.verdict))
    return out.state(Claim::shown(kRemovalClaim, plan.removes.size()));
  const Finding untested("removal-not-probed", {{"members", plan.removes}});
  const auto& sequence = records.experiment.sequence;
  out.state(sequence && sequence->optional
                ? Claim::waived(kRemovalClaim, "sequence.optional", untested)
                : Claim::open(kRemovalClaim, untested));
}

}  // namespace

std::vector<judge::Resharing> resharings_in(const judge::RunRecords& records) {
  std::vector<judge::Resharing> out;
  for (const FaultRecord& fault : records.faults) {
    const auto* plan = maintenance_of(*records.experiment.system).procedure_of(fault.victim);
    if (plan == nullptr || !plan->reshares || !fault.fired || fault.signal != kRun) continue;
    judge::Resharing one{&fault, plan->removes, is_complete(fault, *plan)};
    for (const FaultRecord& undo : records.faults) {
      if (undo.fired && undo.victim == fault.victim && undo.signal == kUndo &&
          undo.sent_us > fault.sent_us)
        one.undone_us = std::min(one.undone_us, undo.sent_us);
    }
    out.push_back(std::move(one));
  }
  return out;
}

void state_procedure_claims(const judge::RunRecords& records,
                            const judge::FirstSuccess& first_success, judge::Assessment& out) {
  const MaintenancePlan& maintenance = maintenance_of(*records.experiment.system);
  for (const FaultRecord& fault : records.faults) {
    const ProcedurePlan* plan = maintenance.procedure_of(fault.victim);
    if (plan == nullptr || !fault.counts() || (fault.signal != kRun && fault.signal != kUndo))
      continue;
    Claim claim = completion_of(records, fault, *plan, first_success);
    if (claim.state() == judge::ClaimState::Violated && out.verdict.harm.empty())
      out.verdict.harm = "The " + title_of(fault.victim) + " could not be completed";
    out.state(std::move(claim));
  }
  for (const auto& [name, plan] : maintenance.procedures) {
    if (!plan.removes.empty()) state_removal(records, named_victim(kTargetKey, name), plan, out);
  }
}

}  // namespace roulette::chaos::fault::procedure
