// Templates for findings about any run: its records, faults, floors and coverage. See wording.h.
#include "chaos/judge/remedies.h"
#include "chaos/judge/wording.h"

namespace roulette::chaos::judge {

std::span<const Wording> run_wording() {
  static constexpr Wording kTable[] = {
      // chaos/cluster/judge/told.cpp
      {"signal-not-logged", "the tool's log has no signal at that time", kAltered},
      {"restart-not-logged", "the tool's log has no restart at that time", kAltered},
      {"token-return-not-logged", "the tool's log has no recovery of its token at that time",
       kAltered},
      {"exit-not-logged", "the tool's log has no matching exit of its target at that time",
       kAltered},
      {"return-not-logged", "the tool's log has no recovery of its target at that time", kAltered},
      {"power-loss-not-logged", "the tool's log has no matching data loss when its target exited",
       kAltered},
      // judge.cpp, schedule_check.cpp and the cluster's checkers
      {"token-record-missing", "there is no record of its token"},
      {"token-calls-differ", "its token recorded {calls#affected call}"},
      {"token-timeout-ignored", "its signer waited longer than its timeout"},
      {"faults-unreadable", "{causes}: no fault is proven", kAltered},
      {"fault-not-fired", "fault {fault} ({signal} to {victim} at {point}) did not fire[: {why}]",
       "Use a longer load (`duration_s`, --duration), an earlier time or a smaller `occurrence`. "
       "`roulette killpoints` lists the points."},
      {"fault-not-proven",
       "fault {fault} ({signal} to {victim} at {point}) is not proven: {causes}",
       "The records do not show that the fault happened. Read its line in `faults.ndjson` to see "
       "what was observed."},
      {"drawn-other-point", "the scheduled point is {point}", kOtherExperiment},
      {"drawn-other-rule", "the scheduled rule is {rule}", kOtherExperiment},
      {"drawn-other-occurrence", "the scheduled occurrence is {occurrence}", kOtherExperiment},
      {"drawn-other-trigger", "the scheduled trigger is {trigger}", kOtherExperiment},
      {"drawn-other-signal", "the scheduled signal is {signal}", kOtherExperiment},
      {"drawn-other-role", "the recorded role {role} does not match", kOtherExperiment},
      {"drawn-other-recovery", "the scheduled recovery is {recover}", kOtherExperiment},
      {"drawn-other-budget", "over_budget differs", kOtherExperiment},
      {"schedule-differs",
       "the run followed schedule {followed}, but its file and seed give {drawn}",
       kOtherExperiment},
      {"not-drawn", "the schedule has no fault with this id", kOtherExperiment},
      {"recorded-twice", "it is recorded twice", kAltered},
      {"fault-not-scheduled",
       "fault {fault} ({signal} to {victim} at {point}) does not match the schedule: {causes} "
       "({at})",
       kOtherExperiment},
      {"fault-without-record", "fault {fault} ({detail}) has no record for {victim}",
       kOtherExperiment},
      {"floor-settled", "floor: {count#settled withdrawal}, at least {wanted} required", kMoreLoad},
      {"no-payment-unmined", "killing the node removed no block that contained a payment",
       "Kill the node after a payment's block: use more payments, or another time."},
      {"undisturbed-phase", "before the faults began"},
      {"whole-load", "over the whole load"},
      {"steady-state-unmeasured", "steady state: {metric} ({probe}) {causes} could not be measured",
       "Use a longer load, or a longer `undisturbed_s`."},
      {"steady-state-outside",
       "steady state: {metric} ({probe}) {causes} is {value}, outside {least}..{most}",
       "Use a less busy machine, or widen the tolerance in the experiment file."},
      {"fault-too-short", "it was shorter than the experiment file specifies",
       "Inject the fault earlier or use a longer load (`duration_s`, --duration), so that it ends "
       "before the run does."},
      {"distances-not-shown", "{file} does not show the round trips between the sites"},
      {"no-proof", "it has no proof"},
      {"signal-not-sent", "the signal was not sent: {result}",
       "Check in the target's log whether it had already exited, and that the run may signal it."},
      {"point-not-hit", "its point was never reached",
       "Choose a point that the load reaches, or a smaller `occurrence`. `roulette killpoints` "
       "lists the points."},
      {"signal-unknown", "unknown signal {signal}", kAltered},
      {"not-called-proven", "the tool did not record it as proven"},
      {"floor-faults", "floor: {count#proven fault}, at least {wanted} required", kMoreLoad},
      {"floor-points", "floor: {count#different point}, at least {wanted} required", kMoreLoad},
      {"interrupted", "interrupted[: {why}]", "Run the experiment again and let it finish."},
      {"run-problem", "{problem}",
       "Remove the cause of that problem, which logs/ in the run's folder may show, and run the "
       "experiment again."},
      {"missed-while-stalled",
       "a deadline was missed while the machine stalled, so it is not counted as `{missed}`",
       "Run the experiment again on a less busy machine, or with a lower load."},
      {"unasked-exit", "unexpected exit: {exit}[ ({at})]",
       "A process exited without a fault. Read its log in logs/."},
      // completeness of the records
      {"second-tables-digest", "the digest of the tables is recorded twice"},
      {"memory-not-recorded", "journal.json lacks the memory use of the role {role}", kAltered},
      {"record-of-no-process", "{file} belongs to no process of the experiment", kAltered},
      {"file-missing", "{file} is missing", kIncomplete},
      {"file-reformatted", "{file} is not in the tool's canonical format", kAltered},
      {"file-field-missing", "{file} lacks the key '{field}'", kAltered},
      {"program-not-recorded", "{file} does not identify the program {program}", kAltered},
      // record_reader.cpp
      {"record-format-missing", "the first line names no format; expected format '{format}'",
       kAltered},
      {"record-format-differs", "format '{found}' where '{format}' was expected", kAltered},
      {"record-version-missing", "format '{format}' has no version", kAltered},
      {"record-version-unknown",
       "format '{format}' version {version}, which this reader does not know (it knows {detail})",
       "Judge these records with the version of roulette that wrote them."},
      {"record-invalid", "{detail}", kAltered},
      {"record-torn", "the last line is truncated", kAltered},
      {"record-not-json", "not a JSON object", kAltered},
      {"record-unreadable", "the file cannot be read", kAltered},
      {"record-empty", "the file is empty", kAltered},
      // findings.cpp
      {"several-defects", "{causes} (and {more#more defect})"},
      {"nothing-checked", "nothing was checked", kMoreLoad},
      // required invariants and coverage
      {"no-fault-tested", "no fault was proven, so the run says nothing about failures",
       "Add a fault under `faults`, at a point that the load reaches."},
      {"invariant-untested", "{id} was not exercised"},
      {"claim-unchecked", "nothing was checked for {id}", kMoreLoad},
      {"required-not-exercised", "{invariant} is required, but was not exercised[: {causes}]",
       "Add a fault or probe that exercises it. For the built-in cluster, you can also remove it "
       "from `require`."},
      {"required-inconclusive", "{invariant} is inconclusive[: {causes}]"},
      {"required-unknown", "required invariant '{id}' is not checked in this kind of run",
       "Correct the name in `require`. docs/cluster/invariants.md lists the invariants."},
      // run_journal.cpp
      {"journal-not-signed",
       "journal.json does not match the cluster's signature (identity.dsse.json)", kAltered},
      {"file-removed", "{file} was removed after the run", kIncomplete},
      {"file-changed", "{file} was changed after the run (its SHA-256 differs from journal.json)",
       kAltered},
      {"file-added", "{file} was added after the run", "Remove the file from the run folder."},
      {"older-verdict-worse",
       "the release that made this run judged it as {result}, under rules {rules}",
       "Read `reasons` in its verdict.json, and run the experiment again."},
      {"identity-missing",
       "identity.dsse.json, the cluster's own signature of these records, is missing", kIncomplete},
  };
  return kTable;
}

}  // namespace roulette::chaos::judge
