// Templates for the findings about a user's own system, whatever its workload. See wording.h.
#include "chaos/judge/remedies.h"
#include "chaos/judge/wording.h"

namespace roulette::chaos::judge {

std::span<const Wording> own_system_wording() {
  static constexpr Wording kTable[] = {
      // ---- the load
      {"answers-with-status", "HTTP {status}, {count#time}[: \"{error}\"]"},
      {"no-answers", "no response, {count#time}[: {error}]"},
      {"answers-of-driver", "the driver answered {count#time}[: \"{error}\"]"},
      {"floor-completed", "floor: {count#completed operation}, at least {wanted} required",
       "Use a longer load (`duration_s`, --duration) or a higher `rate_per_s`."},
      {"fewer-successes-after-recovery",
       "after a recovery, {failed} of {of#first attempt} failed; before the first fault, "
       "{failed_before} of {of_before}",
       "Read the service's log from its restart on."},
      {"few-requests-after-recovery",
       "too few requests followed a recovery to show that they succeed as often as before",
       "Use a longer load (`duration_s`, --duration) or a higher `rate_per_s`."},

      // ---- faults
      {"point-never-occurred", "{point} never occurred[; these points did: {observed}]",
       "Use one of the points that occurred, or point the service at the tap's `listen` address."},
      {"point-too-rare",
       "{point} occurred {count#time} in the run; fault {fault} waited for occurrence "
       "{occurrence}, counted from its start",
       "Use a longer `duration_s` or a smaller `occurrence`."},
      {"cell-not-separated",
       "no new operation succeeded between the end of fault {fault} and the next fault or the end "
       "of the run",
       "Read the service's log to see why it did not work after that fault."},
      {"survey-only", "it was a survey, in which one cell can hide another",
       "Remove `sequence.survey` for a run that can pass."},
      {"victim-not-gone", "its target was not seen to exit",
       "Check that the part names the process or container that does the work, and that the run "
       "may stop it."},
      {"victim-gone-before", "its target exited before the signal was sent",
       "Check in the target's log whether it had already exited, and that the run may signal it."},
      {"moment-not-logged", "the tool's log does not show that it was {moment} at that time",
       kAltered},
      {"loss-not-recorded", "its tap has no record of the loss", kAltered},
      {"message-not-recorded", "no tap recorded the message that triggered it", kAltered},
      {"fault-too-late", "it was sent {late_ms} ms after its point, and {limit_ms} ms are allowed",
       "Use a less busy machine."},
      {"hit-other-instance",
       "the message came from another instance of the same program[, {sender}], which was not hit",
       "Write `target: sender`, or `other_instance: true` if this is intended."},
      {"sender-unknown", "it is not known whether the target sent the message",
       "List every instance of the service under `parts`, and write `target: sender`."},
      {"probe-differs", "its record and the experiment file disagree on whether it is a probe",
       kOtherExperiment},
      {"call-not-recorded",
       "state/parts.ndjson does not show the system call that it was injected at", kAltered},
      {"victim-not-down", "the victim of the fault before it was not down for all of its time",
       "Keep the earlier fault's target down for longer, or make this fault shorter."},
      {"data-not-changed",
       "state/parts.ndjson does not show that any file of the part was {recover}",
       "Check `data.dir`, and inject the fault after the part has written to it."},
      {"nothing-to-roll-back", "the files of the part had not changed since they were copied",
       "Check `data.dir`, and inject the fault after the part has written to it. If the part "
       "writes nothing while it works, use `wiped`."},

      // ---- the return of parts
      {"not-back-in-time",
       "not-back-in-time: {part}[ recovered after {back_ms} ms][ had not recovered after {away_ms} "
       "ms][; its objective is {objective_ms} ms][; {stays_away}]",
       "Restart it automatically (systemd: Restart=always; a container: --restart always), read "
       "its log to see what delays its start, or set a longer returns_within_ms."},
      {"part-not-back", "the fault on {part} was not over after {away_ms} ms",
       "A part did not recover, or a message was still delayed when the run ended. Read the part's "
       "log; set returns_within_ms to make a slow recovery a failure."},
      {"return-not-shown",
       "{part} has no `http` or `command` readiness probe, and no request succeeded within its "
       "objective of {objective_ms} ms[; the first one succeeded after {accepted_ms} ms]",
       "Give the part `ready: {http: URL}` or `ready: {command: [...]}`."},
      {"no-part-restarted", "no fault took a part down that was meant to return",
       "Add a fault that kills a part and lets it restart."},

      // ---- the run
      {"run-not-ended", "events.ndjson ends before the run did", kIncomplete},
      {"schedule-not-recorded", "no record says which schedule was followed", kIncomplete},
      {"terms-differ", "the terms in {file} do not match the experiment", kOtherExperiment},
      {"part-not-described", "{file} does not identify the process of {part}", kAltered},
      {"tap-not-described", "{file} lacks the addresses of the tap {tap}", kAltered},

      // ---- what was not tested
      {"faults-not-injected", "these optional faults were not injected: {faults}",
       "`why_not` in faults.ndjson has the reason for each."},
      {"connections-not-affected",
       "a network fault did not affect its victims' connections with {addresses}, because no "
       "part runs there",
       "Declare what runs at each address as a part, if the fault should affect it."},
      {"run-queue-ignored",
       "the machine's run queue was ignored, so a silent member may only have lacked a core",
       "Unset ROULETTE_OWN_CORES for a run that is to be evidence of the threshold."},
      {"parts-died", "these parts ended although no fault hit them: {parts}",
       "Read their logs, and check that each exit was intended."},
      {"series-full",
       "the series has outgrown its limit, so this run was not compared with its oldest runs",
       "Begin a new series with a new test key or wallet."},
      {"only-bystanders-hit",
       "no fault hit a part that is shown to take part in an operation, only {parts}",
       "Give each part that serves requests its `ready` address, inject the fault at a message "
       "with `target: sender`, or use `roulette explore`."},
      {"crash-not-tested",
       "the pods of {parts} were stopped gracefully and never crashed: use `signal: SIGKILL` to "
       "test a crash",
       "Add a fault with `signal: SIGKILL` for each of these parts."},
      {"turns-not-sent",
       "the load generator skipped {turns#request} as too late; the latencies do not include them",
       "The system or the machine cannot keep up with the load: lower `rate_per_s`."},
      {"too-few-signatures", "fewer than two messages were signed, so no nonces could be compared",
       kMoreLoad},
  };
  return kTable;
}

}  // namespace roulette::chaos::judge
