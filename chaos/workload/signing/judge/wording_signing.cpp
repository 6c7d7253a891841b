// Templates for the findings about signatures and signers. See wording.h.
#include "chaos/judge/remedies.h"
#include "chaos/judge/wording.h"

namespace roulette::chaos::workload::signing {

std::span<const judge::Wording> signing_wording() {
  static constexpr judge::Wording kTable[] = {
      // ---- violations
      {"signature-does-not-verify",
       "the signature for digest {digest} does not verify under the test key[; it is the valid "
       "signature of another request ({other})]",
       "Verify each signature against the requested digest before returning it, and never take a "
       "stored result for another request."},
      {"signature-missing",
       "the signer reported success for digest {digest}, but returned no signature[: {text}]",
       "Report success only together with a signature. If this response means an error, say so "
       "with `accepted` or `unknown` in the experiment file."},
      {"message-without-digest",
       "the signed message that was returned for digest {digest} does not contain that digest[; "
       "its signature is that of another request ({other})]",
       "Make the driver put the request's digest into each message, and never return a stored "
       "message for another request."},
      {"message-without-slot",
       "the signed message that was returned for digest {digest} does not contain its slot {slot}",
       "Make the driver and the signer use the requested slot. Check also `slot` under "
       "`real_messages` in the experiment file."},
      {"message-with-too-few-keys",
       "the message for digest {digest} was reported as signed, but by fewer different keys than "
       "the threshold",
       "Report success only when enough members have signed, and count each key once."},
      {"signing-nonce-reused",
       "nonce {nonce} signed digest {digest}, and also digest {first_digest} ({first}). The two "
       "signatures reveal the private key",
       "Never restore nonces or the state of a random generator from disk. Keep nonces in memory "
       "only, or let a single signer derive each one from its key and the message."},
      {"commitment-reused",
       "the nonce commitment {nonce} was used for a signature of digest {digest}, and for a "
       "different signature of digest {first_digest} ({first}). This can reveal the member's share",
       "Keep secret nonces in memory only, delete each one before its share is released, and never "
       "restore them from disk."},
      {"signing-outage",
       "no new digest was signed for {outage_ms} ms although a quorum was up; the objective is "
       "{objective_ms} ms",
       "Do not wait for a member that has failed: start another round with other members after a "
       "short timeout, and reconnect to peers that restart."},
      {"signing-never-resumed",
       "signing stopped and never resumed: no new digest was signed in the last {outage_ms} ms "
       "although a quorum was up; the objective is {objective_ms} ms",
       "Reconnect to peers and relays that restart, and discard the sessions and nonces that you "
       "hold for a member's earlier process. Report ready only when signing works."},
      {"signed-below-threshold",
       "digest {digest} was requested and signed while {absent} could not run. Members left: "
       "{left}; threshold: {threshold}",
       "Make sure that no process holds more than its own share, and remove any fallback to a full "
       "key. Check also that `quorum` in the experiment file is correct."},
      {"member-did-not-rejoin",
       "nothing was signed for {waited_ms} ms when the quorum needed {members}, which had returned "
       "and reported ready[, because {absent} could not run]",
       "Make a restarted member reconnect and exchange new nonces, and make its peers discard what "
       "they hold for its earlier process. Report ready only after that."},
      {"removed-member-signed", "{member} signed a new digest at its own URL after its removal",
       "Make the remaining members refuse a removed one, and discard the shares that fit its own."},
      {"removed-member-not-asked",
       "{member} was not seen to sign at its own URL before its removal, and to refuse after it",
       "List the own URL of every member under `urls`, and let the load go on after the "
       "procedure."},
      {"slot-signed-twice",
       "slot {slot} was signed for digest {digest}, and also for digest {first_digest} ({first})",
       "Write the slot to disk and sync it before the signature is released, and refuse to sign "
       "when that record is missing or older than the last signature."},
      {"job-forgotten",
       "the signer accepted a job for digest {digest}, and {waited_ms} ms later did not know it, "
       "although a quorum was up and later jobs were signed",
       "Store each job durably before accepting it, and keep it until its result has been read."},
      {"job-never-ended",
       "the signer accepted a job for digest {digest}, and had neither signed nor failed it after "
       "{waited_ms} ms, although a quorum was up and later jobs were signed",
       "Give each running job a lease, and queue it again or fail it when the lease ends. If your "
       "lease is longer than this wait, raise `wait_for_open_s`."},
      {"p99-missed",
       "the 99th percentile of latency is {p99_ms} ms; the objective is {objective_ms} ms",
       "The report shows when requests were slow. A request that was never signed counts until the "
       "end of the run."},
      {"signature-high-s", "the signature has a high s, and `form` asks for a low one",
       "Replace s with its negative if it is above half of the curve's order, and flip the "
       "recovery id with it."},
      {"recovery-id-wrong", "the signature has the recovery id {given}, and its chain needs {due}",
       "Derive the id from the nonce point, and flip it whenever s is negated. Check also that "
       "`form.recovery_id` is the lower of the two ids that the chain takes."},
      {"success-missed",
       "after the recovery, {failed} of {of#first attempt} got no signature; the objective is "
       "{percent} % signed[: {causes}]",
       "Read the signer's log from its restart on. Discard the sessions, connections and nonces "
       "that belong to an earlier process."},
      {"nonce-of-earlier-run",
       "nonce {nonce} also signed another digest in the earlier run {run}[ ({first})]. That can "
       "reveal the key or a member's share",
       "Never derive nonces from a state that begins anew when the signer starts, or when its data "
       "is reset."},
      {"slot-of-earlier-run",
       "slot {slot} was also signed for another digest in the earlier run {run}[ ({first})]",
       "Keep the signed slots on disk across a stop. If you reset the signer's data, begin a new "
       "exploration or canary."},

      // ---- doubts
      {"nothing-signed", "no request returned a valid signature[: {causes}]",
       "Check the request and `test_key` with `roulette run --dry-run`."},
      {"floor-signed", "floor: {count} digests were signed, and at least {wanted} are required",
       "Use a longer load (`duration_s`, --duration) or a higher `rate_per_s`."},
      {"ended-during-outage",
       "the run ended during an outage: the digests of the last {outage_ms} ms were never signed",
       "Use a longer load (`duration_s`, --duration), or inject the last fault earlier."},
      {"nothing-signed-after-fault", "no digest that was requested after fault {fault} was signed",
       "Use a longer load (`duration_s`, --duration), or inject the last fault earlier."},
      {"quorum-unclear-in-cut",
       "during fault {fault}, too many members were down or partly cut off to tell whether a "
       "quorum could still reach each other",
       "Cut off at most n-t members at once, or cut off whole parts without `from`."},
      {"signed-while-cut-off",
       "digest {digest} was requested and signed while fault {fault} kept it from reaching a "
       "quorum. Either too few members can sign, or they have a path that was not cut",
       "Add `probe: threshold-enforced` to test the first. For the second, list every relay and "
       "proxy between the members under `parts`."},
      {"outage-in-tap-cut",
       "signing stopped for longer than `outage_ms` while fault {fault} cut the tap {tap}, and the "
       "file does not show whether a quorum was reachable without that tap",
       "If only one member uses the tap, the group has no failover for it. If signing cannot do "
       "without the tap, keep `for_ms` below `outage_ms`."},
      {"outage-cut-short",
       "signing had not resumed after fault {fault} when a later fault took the quorum, so the "
       "length of that outage is unknown",
       "Leave more than `outage_ms` between a fault's recovery and the next fault."},
      {"signing-waited-for-member",
       "nothing was signed while {member} was down, although a quorum was up. It returned within "
       "`outage_ms`, so the run cannot tell slow failover from none",
       "Keep the member down for longer than `outage_ms`, with `recover: {after_ms: N}`. If a "
       "supervisor restarts it, pause it instead."},
      {"many-unsigned",
       "{count} of {of#digest} never got a signature, although a quorum was up and signed others",
       "Read the errors in the report and the signer's log. If it is overloaded, lower "
       "`rate_per_s`. If it declines to repeat a request that a fault interrupted, list that "
       "response under `refused`. If a standby's answer is listed there, tell it from a refusal by "
       "its `body`."},
      {"outage-unclear",
       "an outage of {outage_ms} ms may be the tool's own, because the load generator or the "
       "machine "
       "was up to {late_ms} ms late",
       "Use a less busy machine or a lower `rate_per_s`."},
      {"slow-while-observed",
       "the signer missed an objective, but recording its system calls may have slowed it down",
       "Measure the objective in a run without `observe: true`."},
      {"p99-unclear",
       "the 99th percentile of latency is {p99_ms} ms and misses the objective, but the load "
       "generator or the machine was up to {late_ms} ms late",
       "Use a less busy machine or a lower `rate_per_s`."},
      {"p99-unmeasured", "there is no request to compare with the objective `p99_ms`",
       "Use a longer load (`duration_s`, --duration) or a higher `rate_per_s`."},
      {"load-fell-behind",
       "the load generator fell behind its schedule by up to {late_ms} ms (late requests: "
       "{turns}); "
       "the latencies include that delay",
       "Use a less busy machine or a lower `rate_per_s`."},
      {"probe-without-evidence", "the probe (fault {fault}) proved nothing: {causes}",
       judge::kMoreLoad},
      {"nothing-fresh-reached-signer",
       "no fresh digest reached a running member while there were too few of them",
       "List every member's endpoint under `urls`, so that a running member is asked, or raise the "
       "probe's `hold_ms`. With a threshold of 1, no member is left to ask: remove the probe."},
      {"no-returned-member-needed",
       "either no member that it needed had been restarted before, or no fresh digest reached the "
       "signer for long enough",
       "Kill and restart the member before the probe, list every member's endpoint under `urls`, "
       "and let the load last until the probe is over."},
      {"no-conflict-refused", "no conflicting request for a signed slot was refused",
       "List the signer's response to a conflict under `refused`, or lengthen the load."},
      {"no-conflict-across-kill",
       "no slot was requested before a member's kill and refused for another digest after it",
       "Use a longer load (`duration_s`, --duration), or inject the last fault earlier."},
      {"recovery-id-missing",
       "`form` asks for a recovery id, and none was found with {count#signature}",
       "If the response has it apart from the signature, name its place with "
       "`form.recovery_id_at`."},
      {"recovery-ids-unfit",
       "the recovery id of {count#signature} leads to another key than the test key",
       "Fix the id, and set `form.recovery_id`. If the chain ignores that value, write `form` "
       "without `recovery_id`."},
      {"signature-form-changed", "the signer returned a high s after 20 or more low ones in a row",
       "Normalise s in every member and on every path, and set `form.low_s`. If the chain takes "
       "both, write `form: {low_s: false}`."},
      {"signer-does-not-work-yet",
       "the signer does not work yet: it signed nothing of the load before any fault[: {causes}]",
       "Make a run without faults pass first. No recovery is to blame for this."},
      {"endpoint-stopped-signing",
       "the URL {endpoint}[ of {members}] signed before the first fault, and none of "
       "{count#request} after fault {fault}[: {causes}]",
       "Read that member's log from its restart on. Clients that retry at another URL hide this, "
       "and so does a probe that needs only its share."},
      {"fewer-signatures-after-recovery",
       "after the recovery, {failed} of {of#first attempt} got no signature; before the first "
       "fault, {failed_before} of {of_before}[: {causes}]",
       "Read the signer's log from its restart on. If so many errors are acceptable, say so with "
       "`objectives.success_percent`."},
      {"retries-fail-after-recovery",
       "after the recovery, {failed} of {of#repeated request} got an error, although first "
       "attempts were signed",
       "Read the signer's log from its restart on: it may keep a session that it cannot finish. If "
       "it rejects a repeated digest on purpose, list that response under `refused`."},
      {"signatures-fail-in-series",
       "after the recovery, {failed} of {of#first attempt} got no signature. Some failed before "
       "the first fault too, but an earlier run may have caused that[: {causes}]",
       "Read the signer's log from its restart on. If so many errors are acceptable, say so with "
       "`objectives.success_percent`."},
      {"success-unclear",
       "the objective `success_percent` was missed, but not clearly enough to fail: {causes}. The "
       "miss is small, or concerns only one recovery, the first `outage_ms` after a start or a "
       "recovery, a stall of the machine, or a URL that may be a standby",
       judge::kMoreLoad},
      {"success-unmeasured",
       "too few requests outside faults can be compared with the objective `success_percent`",
       "Let the load last for longer than `outage_ms` after its start or a recovery."},
      {"threshold-endpoint-unknown",
       "no request below the threshold is known to have reached a running member, so a gateway or "
       "a driver may have declined them all",
       "Give each member a tap. Or list each member's own address under `urls`; it must be that of "
       "its `ready`, to which you "
       "can add `tcp`. Or set `member_error` to a text that only a running member puts into its "
       "error."},
      {"probe-stalled",
       "the machine stalled, so the remaining member had too little time to give up on its peers",
       "Repeat the run on an idle machine, or raise the probe's `hold_ms`."},
      {"member-still-waiting",
       "the remaining member was still waiting for its peers when the probe or the request ended, "
       "and might have signed alone after that",
       "Make the probe's `hold_ms` and the request's `timeout_ms` longer than `outage_ms`, or than "
       "the member's timeouts for all of its peers together."},
      {"probe-shorter-than-signing",
       "no request waited at the remaining member for {needed_ms} ms, which is twice the median "
       "time of a signature in this run",
       "Make the probe's `hold_ms` and the request's `timeout_ms` longer than that. If the backlog "
       "after the probe has raised the median, let the load run for longer before it."},
      {"refusal-without-control",
       "the URL that declined was not seen to sign both just before the probe and after it, so it "
       "may decline everything",
       "Read that member's log. List only URLs that sign while a quorum is up. If only a leader "
       "signs, list a gateway that finds it, and set `member_error`."},
      {"member-did-not-refuse",
       "after an earlier run, {endpoint} signed without first refusing the highest slot for "
       "another digest, so a member may lead without knowing which slots are used",
       "Repeat the run: a member may have begun to lead just after it had failed a conflict. Let "
       "a gateway send requests only to members that sign."},
      {"more-slots-refused-after-recovery",
       "after the recovery, {failed} of {of#new slot} were not signed although they were sent well "
       "before the next one; before the first fault, {failed_before} of {of_before}",
       "Read the signer's log from its restart on. If it takes requests out of order, lower "
       "`rate_per_s`, or set `objectives.success_percent`."},
      {"endpoint-stopped-again",
       "the URL {endpoint}[ of {members}] signed after fault {fault}, and then none of its last "
       "{count#request}[: {causes}]",
       "Read that member's log from its restart on. It may have used up nonces or sessions that it "
       "does not renew."},
      {"success-missed-without-fault",
       "without any fault, {failed} of {of#first attempt} got no signature; the objective is "
       "{percent} % signed",
       "Read the signer's log to see why it fails them, or lower `objectives.success_percent`."},
      {"success-missed-after-loss",
       "while a part stayed down, {failed} of {of#first attempt} got no signature; the objective "
       "is {percent} % signed",
       "Make the remaining members and any gateway stop asking a part that is gone."},
      {"fewer-endpoints-in-series",
       "these URLs signed nothing: {endpoints}. An earlier run of the series began with {before} "
       "that did not sign",
       "Read the logs of those members from the start of this run. If you have added a standby, "
       "begin a new series."},
      {"endpoint-stopped-in-series",
       "the URL {endpoint} signed in an earlier run of the series. In this one it signed nothing, "
       "and did not answer as a standby did before",
       "Read that member's log from the start of this run. A former leader must answer with the "
       "same status as any other standby."},
      {"earlier-slot-not-refused",
       "the signer did not refuse the highest slot of the run before for another digest, so it may "
       "have forgotten every slot when it stopped",
       "The run asks for that slot for `outage_ms` plus 2 s. Raise `outage_ms`, or report ready "
       "only when requests are answered."},
      {"commitment-listed-twice",
       "one signature has the same nonce commitment twice, so two members may know each other's "
       "nonce",
       "Give each member its own source of randomness. If the driver repeats a commitment, make it "
       "list each once."},
      {"cosigners-share-nonce",
       "two signatures of one message have the same nonce[ ({first})], so one cosigner may be able "
       "to compute the other's key",
       "Let each cosigner derive its nonce from its own key and the message (RFC 6979). If the "
       "driver repeats a signature, make it list each once."},
      {"commitments-too-few",
       "the driver reported {count#commitment} for a signature of {threshold} members, so reuse by "
       "the others would not be seen",
       "Make the driver list the commitments of every member that signed. If it cannot, say how "
       "many it lists with `least_commitments`."},

      // ---- not exercised
      {"nonces-not-observable",
       "not observable[ in {protocol}]: a member's nonce reuse does not show in the signatures. "
       "Use a driver that reports `commitments`, or set `protocol` if the group is not FROST or "
       "MuSig2",
       "Use a driver that reports each member's `commitments`. If the group is not FROST or "
       "MuSig2, set `protocol`."},
      {"never-below-threshold",
       "the signer was never asked while too few members were running; add the fault "
       "`probe: threshold-enforced`",
       "Add the fault `probe: threshold-enforced`."},
      {"rejoin-not-probed",
       "no restarted member was needed for a signature; kill one, and then add the fault "
       "`probe: member-rejoins`",
       "After the fault that restarts a member, add the fault `probe: member-rejoins`."},
      {"slots-not-contested",
       "no conflicting requests were sent; use the `slot` placeholder and set "
       "`conflicting_slots: true`",
       "Use the `slot` placeholder in the request, and set `conflicting_slots: true`."},

      // ---- waivers and notes
      {"member-nonces-unseen",
       "only the combined nonce of each signature was compared, so reuse by a single member would "
       "not be seen",
       "Give each member a tap and set `quorum.nonce_field`, or use a driver that reports each "
       "member's `commitments`."},
      {"member-nonce-reused",
       "{member} used the same `{field}` in the sessions of digest {first_digest} ({first}) and of "
       "digest {digest}. This can reveal its share",
       "Keep secret nonces in memory only, and never derive them from a counter that a restart or "
       "a "
       "restore can set back."},
      {"nonce-field-not-seen", "no member sent a JSON member `{field}` in a session",
       "Give each member a tap that can read its messages, and check `quorum.nonce_field`."},
      {"member-nonces-missing", "no nonce was seen of: {members}",
       "Add `probe: threshold-enforced`, in which each member has to sign."},
      {"sessions-cut",
       "the taps reported only a sample of the later messages, so nonces are missing",
       "Use a lower `rate_per_s` or a shorter load."},
      {"sessions-seen",
       "the taps show who made {count#signature}: {members}. The rounds are: {rounds}",
       "Aim a fault at a round with `trigger: {round: NAME}`."},
      {"sessions-by-time",
       "the taps could read no digest, so only bytes and times are known. They show who was "
       "contacted while one request was in flight, for {count#signature}: {members}",
       "Put the taps behind the programs that encrypt, or turn encryption off for the test."},
      {"threshold-by-time",
       "the survivors are known to have been asked only from the times of unreadable messages",
       "Put the taps behind the programs that encrypt, or turn encryption off for the test."},
      {"signed-by-too-few",
       "an earlier digest was signed while too few members were up, and its session has fewer "
       "members than the threshold",
       "Check whether the signer falls back to a whole key when a member stops answering, and that "
       "every connection between members has a tap."},
      {"failover-never-silent",
       "failover was shown only for a dead member, and not for one that times out: {members}",
       "Add `probe: threshold-enforced`, or pause each of these members for longer than "
       "`outage_ms`."},
      {"failover-never-dead",
       "failover was shown only for a silent member, and not for a dead one: {members}",
       "Add `probe: threshold-enforced`, or kill each of these members and keep it down for longer "
       "than `outage_ms`."},
      {"messages-from-driver",
       "a driver built the signed messages (hash: {hash}); the judge verified them, but cannot "
       "check the driver's refusals or that it returned every signature"},
      {"commitments-trusted",
       "the members' nonces were compared as the driver reported them; the judge cannot check them "
       "against the signatures"},
      {"threshold-watched",
       "the signer was watched below its threshold for up to {watched_ms} ms, and a slower "
       "fallback would not be seen",
       "Make the probe last longer than the signer's slowest timeout or fallback."},
      {"threshold-members-untested", "not shown to refuse below the threshold: {members}",
       "Remove `each_member` and `target` from the probe, and give each member a tap or list its "
       "own address under `urls`."},
      {"threshold-peers-never-dead", "not shown to refuse when their peers are dead: {members}",
       "Add `probe: threshold-enforced` with `signal: SIGKILL`. The members must be commands, "
       "Compose services or pods."},
      {"threshold-peers-never-silent",
       "not shown to refuse when their peers are silent and time out: {members}. That needs a "
       "probe with `signal: SIGSTOP`",
       "Add `probe: threshold-enforced` with `signal: SIGSTOP`."},
      {"failover-not-shown",
       "failover was not shown, because nothing was signed without: {members}. Kill each, and "
       "keep it down for longer than `outage_ms`",
       "Kill each of these members, and keep it down for longer than `outage_ms`."},
      {"fault-met-request",
       "fault {fault} came at a point or with a request in flight, which may have covered the loss "
       "of a slot",
       "Add the same fault without a point, and apart from other faults: it then waits for the "
       "requests in flight, for up to a second."},
      {"last-slot-not-refused",
       "after fault {fault}, a URL was not seen to refuse the last slot for another digest and "
       "then sign a new one",
       "List the status of that refusal under `refused`, set `outage_ms` above the time of a "
       "takeover, and leave time for a signature before the next fault."},
      {"slot-memory-shared",
       "one member that remembers a slot can refuse it for the group. To test each member's "
       "storage, let all of them lose power at once",
       "Add a power loss of all members at once."},
      {"rejoin-not-shown",
       "{members} returned at least once without being shown to sign again; readiness does not "
       "prove that",
       "After the fault that restarts a member, add the fault `probe: member-rejoins`."},
      {"outage-excused",
       "the longest outage lasted {outage_ms} ms, with {parts} down; time without a quorum, or "
       "without a part that is not a member, does not count against `outage_ms`"},
      {"quorum-lost-for-good",
       "the faults left too few members for the rest of the run, so no recovery from that was "
       "tested",
       "Let enough members restart to reach the threshold before the load ends."},
      {"return-not-watched",
       "no digest was requested and signed after {part} returned from fault {fault}",
       judge::kMoreLoad},
      {"jobs-unfinished", "the run stopped following {count#job} before the signer ended them",
       "Raise `wait_for_open_s`, lower `rate_per_s`, or add the missing final state to `status`."},
      {"jobs-failed", "the signer reported {count#job} as failed",
       "Read the signer's log to see why it gave them up."},
      {"load-lowered",
       "the signer asked the run to slow down {count#time}; the load was lowered {change}",
       "To test at the full rate, raise the signer's rate limit."},
      {"digests-not-followed",
       "the run stopped asking for {count} of {of#digest}, which the signer may have signed later",
       "Replace the step that has `until` with `status`, which follows each job to its end."},
      {"digests-unsigned", "never signed: {count} of {of#digest}"},
      {"turns-skipped",
       "the load generator skipped {turns#request} as too late; each counts as unanswered",
       "The signer or the machine cannot keep up with the load: lower `rate_per_s`."},
      {"load-too-sparse",
       "nothing was requested for up to {idle_ms} ms, so an outage longer than the objective could "
       "have gone unseen",
       "Use a higher `rate_per_s`, so that requests are closer together than the objective."},
      {"signature-forms",
       "signatures with a low s: {low}, with a high s: {high}; with a right recovery id: {right}, "
       "with a wrong one: {wrong}, without one: {without}"},
      {"signature-form-unstated",
       "the file does not say whether its chain needs a low s or a recovery id",
       "Set `signing.form` to what the chain accepts, such as `low_s: true` for Bitcoin."},
      {"endpoint-outcomes",
       "{endpoint} failed {failed} of {of}, and before {failed_before} of {of_before}"},
  };
  return kTable;
}

}  // namespace roulette::chaos::workload::signing
