#!/usr/bin/env python3
"""The judge and tools/verify_bundle.py on signing runs that were made by hand (signing_run.py).

  verify_signing_test.py ROULETTE [TEST ...]

Invariant: each run is judged by both, and they must find the same safety violations. Each
test expects exactly its own reasons against a pass, and no others.
"""
import json
import lzma
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
from signing_run import (DRAIN_MS, SETTLE_MS, SigningRun, auditor, fault, sessions,  # noqa: E402
                         sign, write)
from verify_bundle_test import Forger, verified  # noqa: E402

ROULETTE = ""
SCHEMES = ("bip340", "ecdsa-secp256k1", "ecdsa-p256", "ed25519")
RELEASED = pathlib.Path(__file__).resolve().parents[1] / "released/e49602c/system-pass.tar.xz"
SAFETY = ("signature-valid", "nonce-unique", "one-signature-per-slot")
SCHEDULES = {}  # the hash of each experiment's schedule


def killed(**options):
    return SigningRun([fault("m1", 3000)], **options)


def rejoin_probe(**options):
    return SigningRun([fault("m1", 3000), fault("m3", 5000, 2000, probe="member-rejoins")],
                      **options)


def threshold_probe(signal="SIGKILL", **options):
    run = SigningRun([fault("m2 m3", 5000, 2000, signal, "threshold-enforced")], **options)
    run.ports = [7000]  # m1, which keeps running
    return run


def slots():
    """Slot 7 is signed before a kill, and refused for another digest after it."""
    run = killed(conflicting_slots=True)
    run.between(2500, 2600, key={"slot": 7})
    return run, run.ask(4000, result="refused", key={"slot": 7, "purpose": "conflict"})


def codes(findings):
    return [code for one in findings for code in [one["code"], *codes(one.get("causes", []))]]


class Judged(unittest.TestCase):
    stopped = False  # by Ctrl-C

    def setUp(self):
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.scratch, self.runs = pathlib.Path(scratch.name), 0

    def tool(self, *words):
        """Bundles get no report.html: no test here reads it, and it takes most of their time."""
        return subprocess.run([ROULETTE, *map(str, words)], capture_output=True, text=True,
                              timeout=120, check=False,
                              env={**os.environ, "XDG_CONFIG_HOME": str(self.scratch),
                                   "ROULETTE_WEB": os.devnull})

    def by_tool(self, files, schedule):
        self.runs += 1
        self.folder = self.scratch / ("run-%d" % self.runs)
        write(self.folder, files, schedule, self.stopped)
        done = self.tool("judge", self.folder, "--json")
        self.assertTrue(done.stdout, done.stderr)
        (self.folder / "verdict.json").write_text(done.stdout)
        self.screen = done.stderr
        return json.loads(done.stdout)

    def objections(self, verdict):
        """What verify_bundle.py has against this verdict on the last run."""
        tar, report = b"", auditor.Report(False)
        for path in sorted(path for path in self.folder.rglob("*") if path.is_file()):
            data = path.read_bytes()
            tar += auditor.header_of(str(path.relative_to(self.scratch)), len(data))
            tar += data + bytes(-len(data) % 512)
        with open(self.scratch / "records.tar", "w+b") as file:
            file.write(tar + bytes(1024))
            file.seek(0)
            auditor.check_safety(auditor.Archive(file, report), report, verdict)
        self.violated = {line.partition(":")[0] for line in report.violations}
        return report.findings

    def judge(self, run, edit=None):
        files = run.files()
        if edit:
            edit(files)
        faults = json.dumps([run.rule(one) for one in run.faults])
        if faults not in SCHEDULES:
            SCHEDULES[faults] = self.by_tool(files, "")["schedule_hash"]
        self.verdict = self.by_tool(files, SCHEDULES[faults])
        self.assertEqual(self.objections(self.verdict), [], self.screen)
        self.status = {one["id"]: one["status"] for one in self.verdict["invariants"]}
        self.assertEqual(self.violated, {name for name in SAFETY if self.status[name] == "fail"})
        self.limits = codes(self.verdict["coverage"]["limits"])
        return self.verdict["verdict"]

    def found(self, kind):
        return codes(one for one in self.verdict["findings"] if one["kind"] == kind)

    def passes(self, run, *held):
        self.assertEqual(self.judge(run), "pass", self.screen)
        for name in ("signature-valid", "quorum-continuity", *held):
            self.assertEqual(self.status[name], "pass", self.screen)

    def fails(self, run, *due):
        self.assertEqual(self.judge(run), "fail", self.screen)
        self.assertEqual(set(self.found("violation")), set(due), self.screen)

    def is_open(self, run, due, edit=None):
        self.assertEqual(self.judge(run, edit), "inconclusive", self.screen)
        self.assertIn(due, self.found("doubt"), self.screen)


class Signatures(Judged):
    def test_each_scheme_passes_and_fails_for_a_signature_of_another_digest(self):
        for scheme in SCHEMES:
            run = killed(scheme=scheme)
            self.passes(run, "nonce-unique", "parts-return")
            run.requests[5]["result"] = {"signature": run.signature(run.requests[4])}
            self.fails(run, "signature-does-not-verify")
        self.assertIn("the valid signature of another request", self.screen)

    def test_a_success_needs_a_signature_and_an_error_inside_a_200_does_not(self):
        run = killed()
        run.requests[5]["result"] = {"undecodable": "null"}
        self.fails(run, "signature-missing")
        run.requests[5]["result"] = {"told": "unknown", "problem": "busy"}
        run.ask(2400, digest=run.requests[5]["digest"])
        self.passes(run)

    def test_a_digest_must_be_the_hash_of_its_preimage(self):
        def edit(files):
            files["history.ndjson"] = files["history.ndjson"].replace('"run:5"', '"run:x"')
        self.is_open(killed(), "record-invalid", edit)

    def test_a_nonce_or_its_negative_must_not_sign_two_digests(self):
        for scheme in SCHEMES:
            run = killed(scheme=scheme, protocol="frost" if scheme == "ed25519" else "single")
            run.requests[20]["nonce"] = -run.requests[2]["nonce"]
            self.fails(run, "signing-nonce-reused")

    def test_a_retry_may_return_the_same_signature_also_with_a_negated_s(self):
        run = killed(scheme="ecdsa-p256")
        first = run.requests[2]
        run.ask(6000, digest=first["digest"], nonce=first["nonce"])
        run.ask(6100, digest=first["digest"], nonce=-first["nonce"])
        self.passes(run, "nonce-unique")

    def test_nonces_of_a_group_are_not_observable_without_commitments(self):
        for protocol in ("frost", ""):
            self.passes(killed(protocol=protocol))
            self.assertEqual(self.status["nonce-unique"], "not-exercised")
            self.assertIn("not observable", self.screen)

    def test_fewer_commitments_than_the_threshold_are_open_unless_the_file_says_so(self):
        run = killed(protocol="frost")
        for one in run.requests:
            one["answer"] = {"commitments": "02%064x,03%064x" % (one["digest"], one["nonce"])}
        self.passes(run, "nonce-unique")
        self.assertNotIn("commitments-too-few", self.limits)
        run.ask(6000, digest=run.requests[0]["digest"])  # a retry, answered without them
        self.passes(run)
        self.assertEqual(self.status["nonce-unique"], "not-exercised")
        run.requests[20]["answer"] = {"commitments": "02%064x" % 777}
        self.is_open(run, "commitments-too-few")
        run.signing["least_commitments"] = 1
        self.passes(run)
        self.assertIn("commitments-too-few", self.limits)
        del run.requests[20]["answer"]
        self.is_open(run, "commitments-too-few")

    def test_commitments_show_the_nonces_of_members(self):
        run = killed(protocol="frost", least_commitments=1)
        for one in run.requests:
            one["answer"] = {"commitments": "02%064x03%064x" % (one["digest"], one["nonce"])}
        self.passes(run, "nonce-unique")
        for twice in ("02%064x,03%064x", "02%064x02%064x"):
            run.requests[20]["answer"] = {"commitments": twice % (777, 777)}
            self.is_open(run, "commitment-listed-twice")
        run.requests[20]["answer"] = {"commitments": "02%064x" % run.requests[2]["nonce"]}
        self.fails(run, "commitment-reused")


class Continuity(Judged):
    def test_a_group_that_is_ready_and_never_signs_again_has_not_recovered(self):
        run = killed()
        run.between(3000, result="silent", end=SETTLE_MS)
        self.fails(run, "signing-never-resumed")
        self.assertIn("was not seen in use again", self.screen)
        self.assertEqual(self.verdict["outages"][0]["service_outage_ms"], SETTLE_MS - 3050)
        self.assertEqual(self.verdict["unanswered"]["withdrawal"]["disturbed"], 32)
        self.assertEqual(self.verdict["latency_ms"]["withdrawal"]["disturbed"]["p99"], 8450)

    def test_fast_refusals_are_an_outage(self):
        run = killed()
        run.between(3000, 4500, result="refused")
        self.fails(run, "signing-outage")

    def test_an_outage_may_last_exactly_as_long_as_the_objective(self):
        run = SigningRun([fault("m1", 3000, 2000)])
        run.between(3000, 4000, end=4050)
        self.passes(run)
        run.between(3000, 4000, end=4051)
        self.fails(run, "signing-outage")

    def test_a_late_answer_to_an_old_request_does_not_split_an_outage(self):
        run = killed()
        run.between(3000, 4700, end=4700)
        run.between(2800, 2900, end=3790)
        self.fails(run, "signing-outage")

    def test_a_run_that_ends_during_a_short_outage_is_inconclusive(self):
        run = killed()
        run.between(DRAIN_MS - 500, result="error")
        self.is_open(run, "ended-during-outage")
        run.between(DRAIN_MS - 500, key={"purpose": "heartbeat"})  # which are not retried
        run.ask(1, end=1040, key={"purpose": "first"})
        self.passes(run)

    def test_a_part_that_is_left_down_is_taken_to_be_redundant(self):
        self.fails(SigningRun([fault("relay", 3000, recover="none")]), "signing-never-resumed")

    def test_something_must_be_signed_after_the_last_fault(self):
        self.is_open(SigningRun([fault("m1", 10900, 100)]), "nothing-signed-after-fault")

    def test_a_member_that_stays_down_or_is_paused_excuses_nothing(self):
        for one in (fault("m1", 3000, recover="none"), fault("m1", 3000, 3000, "SIGSTOP"),
                    fault("m1", 3000, signal="SIGSTOP", recover="none")):
            run = SigningRun([one])
            self.passes(run)
            run.between(3000, 4500, result="error")
            self.fails(run, "signing-outage")

    def test_the_time_without_a_relay_or_a_single_signer_is_reported_and_does_not_count(self):
        for run in (SigningRun([fault("relay", 3000, 2000)]),
                    SigningRun([fault("m1", 3000, 2000)], members=1, threshold=1)):
            self.passes(run)
            self.assertIn("outage-excused", self.limits)
            self.assertEqual(self.verdict["outages"][0]["service_outage_ms"], 5070 - 3050)
            self.assertEqual(self.verdict["by_signal"]["SIGKILL"]["rejoin_ms"]["max"], 2320)
            run.between(5000, 6700, result="not-sent")
            self.fails(run, "signing-outage")

    def test_the_tools_own_delay_is_not_held_against_the_signer(self):
        run = killed()
        run.between(6000, 7200, end=7200)
        run.more_lines = [{"type": "behind", "t_us": 7_300_000, "turns": 3, "longest_us": 900_000,
                           "cause": "generator"}]
        self.is_open(run, "outage-unclear")
        run.more_lines[0]["cause"] = "in-flight"
        self.fails(run, "signing-outage")
        run.pauses = [(6100, 7100)]
        self.passes(run)

    def test_an_outage_while_every_call_is_recorded_is_not_held_against_the_signer(self):
        def observed(files):
            files["experiment.yaml"] = files["experiment.yaml"].replace(
                '"version": 1,', '"version": 1, "observe": true,')
            files["state/observed.ndjson"] = files["state/taps.ndjson"].replace("taps", "observed")
        run = killed(p99_ms=100)
        run.between(6000, 7200, end=7200)
        self.is_open(run, "slow-while-observed", observed)

    def test_a_later_fault_must_not_hide_a_group_that_hung(self):
        run = SigningRun([fault("m1", 3000), fault("relay", 3900)])
        self.passes(run)
        run.between(3000, 3900, result="error")
        self.is_open(run, "outage-cut-short")

    def test_a_quick_restart_must_not_hide_a_group_without_failover(self):
        run = killed()
        self.passes(run)
        self.assertIn("nothing was signed without: m2, m3.", self.screen)
        run.between(3000, 3600, result="error")
        self.is_open(run, "signing-waited-for-member")

    def test_a_pod_may_have_signed_long_before_it_is_reported_as_ready(self):
        crash = {**fault("m1", 3000, 2000), "proof": {"seen": {"container_id": "containerd://1"}}}
        run = SigningRun([crash], supervised=True)
        self.passes(run)
        self.assertIn("nothing was signed without: m1, m2, m3.", self.screen)
        run.between(3000, 3600, result="error")
        self.is_open(run, "signing-waited-for-member")
        run = SigningRun([crash, fault("m1", 7000, 1500, "SIGSTOP")], supervised=True)
        run.between(3000, 3600, result="error")
        self.passes(run)

    def test_a_signature_before_the_next_container_exists_shows_failover(self):
        def waiting(down_until_ms):
            """Nothing is signed for 770 ms after m1's crash."""
            seen = {"container_id": "1", "down_until_us": down_until_ms * 1000}
            run = SigningRun([{**fault("m1", 3000, 2000), "proof": {"seen": seen}}],
                             supervised=True)
            run.between(3000, 3600, result="error")
            return run
        doubt = "signing-waited-for-member"
        self.passes(waiting(4000))
        self.assertIn("nothing was signed without: m2, m3.", self.screen)
        self.is_open(waiting(3700), doubt)

    def test_only_an_exploration_may_show_a_member_s_failover_in_another_run(self):
        crash = {**fault("m1", 3000, 2000), "proof": {"seen": {"container_id": "containerd://1"}}}
        for run in (killed(), SigningRun([crash], supervised=True)):
            run.keys = {"sequence": {}}
            self.passes(run)
            run.between(3000, 3600, result="error")
            self.is_open(run, "signing-waited-for-member")
            run.tags = ["explore:1", "explore-run:2"]
            self.passes(run)

    def test_a_signer_that_serves_only_some_requests_does_not_pass(self):
        for result in ("error", "refused"):
            run = killed()
            run.between(6000, 6100, result=result)
            self.is_open(run, "many-unsigned")

    def test_heartbeats_that_hang_while_others_are_signed_prevent_a_pass(self):
        run = SigningRun([fault("m1", 3000, 1000), fault("m2", 4700, 1000)])
        run.between(3000, key={"purpose": "heartbeat"})
        run.between(3500, 3600, result="silent", end=6500)
        self.passes(run)
        run.between(5000, 5100, result="silent", end=8000)
        self.is_open(run, "many-unsigned")

    def test_a_long_sequence_of_faults_excuses_only_the_digests_that_it_met(self):
        run = SigningRun([fault("m%d" % (i % 3 + 1), 2060 + i * 1000, 600) for i in range(8)])
        run.ports = [7100, 7001]
        for at_ms in range(2000, 10000, 1000):
            request, = run.between(at_ms, at_ms + 100, result="silent")  # in flight at the kill
            run.ask(at_ms + 400, digest=request["digest"], result="refused")
            run.ask(at_ms + 900, result="error", key={"purpose": "heartbeat"})
        run.ask(3500, endpoint=1, result="silent", end=6000)  # m2 is down
        self.passes(run)
        self.assertIn("digests-unsigned", self.limits)
        request = run.ask(4500, result="error")
        self.passes(run)
        run.ask(5900, digest=request["digest"], result="error")
        self.is_open(run, "many-unsigned")

    def test_a_digest_whose_slot_was_overtaken_may_be_refused(self):
        run = killed()
        for one in run.requests:
            one["key"] = {"slot": one["at"]}
        request, _, _ = [run.ask(at, result="refused", key={"slot": at, "purpose": "heartbeat"})
                         for at in (6040, 7040, 8000)]
        self.passes(run)
        request["end"] = 6045
        self.is_open(run, "many-unsigned")

    def test_a_part_must_be_back_in_time(self):
        run = killed()
        run.returns_within_ms = 599
        self.fails(run, "not-back-in-time")

    def test_the_latency_counts_from_the_intended_start_and_includes_skipped_turns(self):
        run = killed(p99_ms=100)
        self.passes(run)
        run.between(6000, 6100, due=5900)
        self.fails(run, "p99-missed")
        run.between(6000, 6100, due=6050)
        run.more_lines = [{"type": "skipped", "t_us": 7_000_000, "turns": 2,
                           "first_intended_us": 6_000_000, "last_intended_us": 6_100_000}]
        self.fails(run, "p99-missed")


class Probes(Judged):
    def test_without_probes_the_two_invariants_name_their_probe(self):
        self.passes(killed())
        for name in ("threshold-enforced", "member-rejoins"):
            self.assertEqual(self.status[name], "not-exercised")
            self.assertIn("`probe: %s`" % name, self.screen)
        self.assertIn("rejoin-not-shown", self.limits)
        self.assertIsNone(self.verdict["outages"][0]["rejoined_ms"])

    def test_nothing_may_be_signed_below_the_threshold(self):
        for run in (threshold_probe(p99_ms=100), threshold_probe("SIGSTOP", supervised=True)):
            self.passes(run, "threshold-enforced")
            run.between(6000, 6100, result="signed")
            self.fails(run, "signed-below-threshold")

    def test_a_digest_from_before_the_deaths_or_an_answer_after_a_restart_is_no_violation(self):
        run = threshold_probe()
        run.ask(5004, end=5500)
        run.ask(6990, end=7000)
        self.passes(run, "threshold-enforced")

    def test_a_member_that_a_supervisor_may_have_restarted_is_not_proven_dead(self):
        run = SigningRun([fault("m2", 5000, 2000), fault("m3", 5100, 2000)], supervised=True)
        run.between(5000, result="signed")
        self.passes(run)
        self.assertEqual(self.status["threshold-enforced"], "not-exercised")

    def test_a_probe_in_which_nothing_fresh_reached_the_signer_is_inconclusive(self):
        for run in (threshold_probe(), rejoin_probe(outage_ms=400)):
            run.requests = [one for one in run.requests if not 5000 <= one["at"] < 7100]
            run.ask(5500, digest=run.requests[0]["digest"], result="error")
            self.is_open(run, "probe-without-evidence")
        run = threshold_probe()
        for result in ("not-sent", *({"told": "unknown", "status": code} for code in (0, 502))):
            run.between(5000, 7100, result=result)
            self.is_open(run, "probe-without-evidence")

    def test_a_request_to_an_absent_members_own_address_shows_nothing(self):
        run = threshold_probe("SIGSTOP")
        run.ports = [7000, 7001, 7100]  # m1, which keeps running; m2; a proxy
        for result in ("silent", "error"):
            run.between(5000, 7000, endpoint=1, result=result, end=6999)
            self.is_open(run, "probe-without-evidence")
        run.ask(1500, endpoint=1)
        run.ask(8000, endpoint=1)
        self.is_open(run, "nothing-fresh-reached-signer")
        run.between(6000, 6100, endpoint=2)
        self.is_open(run, "threshold-endpoint-unknown")
        run.between(6000, 6100, endpoint=0)
        self.passes(run, "threshold-enforced")

    def test_a_signer_without_its_relay_shows_nothing_about_its_threshold(self):
        run = SigningRun([fault("relay", 4900, 2200), fault("m2", 5000, 2000),
                          fault("m3", 5100, 1900)])
        self.passes(run)
        self.assertEqual(self.status["threshold-enforced"], "not-exercised")

    def test_a_returned_member_is_not_blamed_for_requests_to_the_absent_one(self):
        run = SigningRun([fault("m1", 3000), fault("m3", 5000, 2000, "SIGSTOP", "member-rejoins")])
        run.ports = [7002]
        run.between(5000, 7100, result="silent", end=7100)
        self.fails(run, "signing-outage")

    def test_a_restarted_member_must_sign_when_it_is_needed(self):
        run = rejoin_probe(outage_ms=400)
        self.passes(run, "member-rejoins")
        first = self.verdict["outages"][0]
        self.assertEqual(first["rejoined_ms"], 2070)
        self.assertLess(first["returned_ms"], 2070, "it was ready before its first use")
        self.assertEqual(self.verdict["recovery_ms"][first["part"]]["max"], first["returned_ms"])
        run.between(5000, 7100, result="error")
        run.ask(5004, end=5100)  # the probe's victim may have helped with this one
        self.fails(run, "member-did-not-rejoin")
        run = rejoin_probe(outage_ms=1000)
        run.between(5000, 7000, result="error")
        run.more_lines = [{"type": "behind", "t_us": 7_100_000, "turns": 3, "longest_us": 950_000,
                           "cause": "generator"}]
        self.is_open(run, "outage-unclear")

    def test_a_rejoin_probe_without_an_earlier_restart_is_inconclusive(self):
        run = SigningRun([fault("m3", 5000, 2000, probe="member-rejoins")], outage_ms=400)
        self.is_open(run, "no-returned-member-needed")
        run.faults.insert(0, fault("m1", 3000, signal="SIGSTOP"))
        self.is_open(run, "no-returned-member-needed")

    def test_in_a_sequence_a_rejoin_probe_tests_the_pause_before_it(self):
        run = SigningRun([fault("m1", 2500, signal="SIGSTOP"),
                          fault("m3", 3500, 1000, probe="member-rejoins"),
                          fault("m2", 5000, 2000, probe="member-rejoins")], outage_ms=400)
        self.is_open(run, "no-returned-member-needed")
        run.keys = {"sequence": {}}
        self.passes(run)
        run.between(3500, 4600, result="error")
        self.fails(run, "member-did-not-rejoin")


class Slots(Judged):
    def test_a_slot_is_signed_once_across_a_kill(self):
        run, conflict = slots()
        self.passes(run, "one-signature-per-slot")
        conflict["result"] = "signed"
        self.fails(run, "slot-signed-twice")

    def test_a_conflict_that_was_not_refused_after_the_kill_shows_nothing(self):
        run, conflict = slots()
        conflict["result"] = "error"
        self.is_open(run, "no-conflict-refused")
        conflict.update(result="refused", at=2700, end=2720)
        self.is_open(run, "no-conflict-across-kill")


class Points(Judged):
    @staticmethod
    def kill_at(point, target, at_ms=3000, **line):
        """A run in which m1 is killed at this point."""
        run = SigningRun([fault("m1", at_ms)])
        run.faults[0]["rule"] = {"target": target, "trigger": {"point": point}}
        run.faults[0]["line"] = {"point": point, "trigger_process": point.split(".")[0],
                                 "hit": {"t_us": 2_999_000, "sequence": 4, "occurrence": 1}, **line}
        return run

    def is_unproven(self, run, due):
        self.is_open(run, due)
        self.assertEqual(self.verdict["faults"]["proven"], 0)

    def test_a_kill_at_a_system_call_needs_the_record_of_that_call(self):
        run = self.kill_at("m1.fsync.before", {"part": "m1"}, sender="m1", sender_relation="victim")
        call = {"record": "call", "part": "m1", "t_us": 2_999_000, "fault_id": 1, "sequence": 4,
                "point": "m1.fsync.before"}
        run.part_records = [call]
        self.passes(run)
        for change in ({"sequence": 5}, {"fault_id": 2}, {"point": "m1.fsync.after"},
                       {"t_us": 3_000_001}):
            run.part_records = [{**call, **change}]
            self.is_unproven(run, "call-not-recorded")

    def test_a_kill_that_came_more_than_four_seconds_after_its_point_is_not_proven(self):
        held = {"record": "message", "tap": "link", "method": "post", "fate": "held",
                "answer": False, "status": 0, "bytes": 9}
        for held_ms, reached_ms, in_time in ((2000, 2000, True), (5999, 1999, False),
                                             (1999, None, False)):
            hit = {"t_us": 5_999_000, "sequence": 4, "occurrence": 1}
            hit.update({"reached_us": reached_ms * 1000} if reached_ms else {})
            run = self.kill_at("link.post.request.before", {"part": "m1"}, 6000, hit=hit,
                               sender="m1", sender_relation="victim")
            run.tap_records = [{**held, "t_us": held_ms * 1000}]
            if in_time:
                self.passes(run)
            else:
                self.is_unproven(run, "fault-too-late")

    def test_a_receiver_or_a_leader_need_not_be_the_sender_but_the_message_must_be_held(self):
        held = {"record": "message", "t_us": 2_999_000, "tap": "link", "method": "post",
                "fate": "held", "answer": False, "status": 0, "bytes": 9}
        for target in ("receiver", "leader", "sender"):
            run = self.kill_at("link.post.request.before", target, role="(%s)" % target,
                               sender="m2", sender_relation="other-instance-intended")
            run.tap_records = [held]
            if target == "sender":
                self.is_unproven(run, "hit-other-instance")
                continue
            self.passes(run)
            run.tap_records = [{**held, "fate": "passed"}]
            self.is_unproven(run, "message-not-recorded")

    def test_a_leader_that_is_killed_by_the_clock_counts_as_that_member(self):
        run = SigningRun([fault("m1", 3000), fault("m3", 5000, 2000, probe="member-rejoins")])
        run.faults[0].update(rule={"target": "leader"},
                             line={"role": "(leader)", "point": "(leader).process.at_time"})
        self.passes(run, "member-rejoins", "parts-return")


class DiskFaults(Judged):
    def test_a_rollback_needs_the_copy_and_changed_files(self):
        run = SigningRun([fault("m1", 3000, recover="rolled-back")])
        copied = {"record": "copied", "part": "m1", "t_us": 900_000, "files": 1}
        rolled = {"record": "rolled-back", "part": "m1", "t_us": 3_400_000, "fault_id": 1,
                  "files": 1}
        run.part_records = [copied, rolled]
        self.passes(run)
        unchanged = {**rolled, "files": 0}
        for run.part_records in ([rolled], [copied], [copied, {**rolled, "t_us": 3_600_000}],
                                 [unchanged], [{**copied, "files": 0}, unchanged],
                                 [copied, {**unchanged, "t_us": 3_600_000}]):
            self.is_open(run, "data-not-changed")
        run.part_records = [copied, unchanged]
        self.is_open(run, "nothing-to-roll-back")

    def test_a_power_loss_needs_watched_writes(self):
        run = SigningRun([fault("m1", 3000, signal="power-loss")])
        run.faults[0]["proof"] = {"dropped": {"files": 1, "writes": 1, "bytes": 9},
                                  "writes_seen": 1, "syncs_seen": 0, "doubt": ""}
        self.passes(run)
        run.faults[0]["proof"]["writes_seen"] = 0
        self.is_open(run, "power-loss-unwatched")


class Bundles(Judged):
    def bundle(self):
        path = self.folder.with_suffix(".tar")
        done = self.tool("bundle", self.folder, "--out", path)
        self.assertEqual(done.returncode, 0, done.stderr)
        return path

    def both(self, path, authentic):
        done = self.tool("verify", path)
        for code, out in (verified(path), (done.returncode, done.stdout + done.stderr)):
            self.assertEqual((code, "NOT AUTHENTIC" in out), (int(not authentic), not authentic),
                             out)

    def forged(self, forger):
        path = self.scratch / "forged.tar"
        path.write_bytes(forger.remade().tar())
        return path

    def test_both_verifiers_accept_true_bundles_and_refuse_forged_ones(self):
        self.assertEqual(self.tool("key", "new").returncode, 0)
        run = rejoin_probe(outage_ms=400)
        self.passes(run)
        passed = self.bundle()
        run.requests[20]["nonce"] = run.requests[2]["nonce"]
        self.fails(run, "signing-nonce-reused")
        failed = self.bundle()
        self.both(passed, True)
        self.both(failed, True)
        self.assertIn("VIOLATION  nonce-unique", verified(failed)[1])
        self.both(self.forged(Forger(passed)), True)  # the forger alone changes nothing
        hidden = Forger(failed)
        hidden.files["verdict.json"] = Forger(passed).files["verdict.json"]
        self.both(self.forged(hidden), False)
        flipped = Forger(passed).edit("history.ndjson", type="answer",
                                      change=lambda line: line.update(signature="11" * 64))
        self.both(self.forged(flipped), False)
        faster = Forger(passed)
        faster.files["verdict.json"] = faster.files["verdict.json"].replace(b'"p99": 20.0',
                                                                            b'"p99": 2.0')
        self.assertEqual(self.tool("verify", self.forged(faster)).returncode, 1)

    def test_a_missed_objective_that_is_relabelled_as_an_older_pass_is_not_confirmed(self):
        self.assertEqual(self.tool("key", "new").returncode, 0)
        run = killed(p99_ms=100)
        self.passes(run)
        older = json.dumps({**self.verdict, "rules": 4, "wording": 6}, indent=2) + "\n"
        run.between(6000, 6100, due=5900)
        self.fails(run, "p99-missed")
        forger = Forger(self.bundle())
        forger.files["verdict.json"] = older.encode()
        path = self.scratch / "forged.tar"
        path.write_bytes(forger.remade(views=6).tar())
        done = self.tool("verify", path)
        self.assertEqual((done.returncode, "PASS NOT CONFIRMED" in done.stdout), (2, True),
                         done.stdout + done.stderr)

    def test_no_pass_hides_a_member_s_nonce_in_the_sessions_of_two_digests(self):
        self.assertEqual(self.tool("key", "new").returncode, 0)
        run = killed(protocol="frost", nonce_field="commitment")
        run.sessions = sessions(("m1", "k1", "aa"), ("m1", "k1", "aa"), ("m1", "", "aa"),
                                ("m1", "unknown", "aa"), ("m2", "k2", "bb"))
        run.sessions.append({"record": "limit", "t_us": 0})
        self.passes(run, "nonce-unique")
        passed = self.verdict
        run.sessions[4]["nonces"].append("aa")
        self.fails(run, "member-nonce-reused")
        failed = self.bundle()
        self.both(failed, True)
        for rules, wording, due, said in ((4, 6, 2, "PASS NOT CONFIRMED"),
                                          (passed["rules"], passed["wording"], 1, "NOT AUTHENTIC")):
            forger, path = Forger(failed), self.scratch / "forged.tar"
            stated = {**passed, "rules": rules, "wording": wording}
            forger.files["verdict.json"] = (json.dumps(stated, indent=2) + "\n").encode()
            path.write_bytes(forger.remade(views=wording).tar())
            done = self.tool("verify", path)
            for code, out in (verified(path), (done.returncode, done.stdout + done.stderr)):
                self.assertEqual((code, said in out), (due, True), out)
        del run.signing["nonce_field"]
        self.passes(run)

    def test_a_fault_that_the_verifiers_lack_is_refused_by_name(self):
        self.assertEqual(self.tool("key", "new").returncode, 0)
        self.passes(killed())
        forger = Forger(self.bundle())
        for name in ("experiment.yaml", "faults.ndjson"):
            forger.files[name] = forger.files[name].replace(b"SIGKILL", b"melt")
        path = self.forged(forger)
        done = self.tool("verify", path)
        for code, said in (verified(path), (done.returncode, done.stderr)):
            self.assertEqual(code, 2, said)
            self.assertRegex(said, "not verified: .* does not have the fault `melt`")


def transaction(script=b"", witness=(), pays=b"\x51"):
    """In hex: one input, with this script or witness, and one output to the script `pays`."""
    def counted(data):
        return bytes([len(data)]) + data
    body = b"\1" + b"\7" * 36 + counted(script) + b"\xff" * 4 + b"\1" + bytes(8) + counted(pays)
    if witness:
        body = b"\0\1" + body + bytes([len(witness)]) + b"".join(map(counted, witness))
    return (b"\2\0\0\0" + body + bytes(4)).hex()


def der(message, nonce):
    """An ECDSA signature with the hash type SIGHASH_ALL."""
    signature, body = sign("ecdsa-secp256k1", message * 32, nonce), b""
    for half in (signature[:32], signature[32:]):
        number = int.from_bytes(half, "big")
        size = number.bit_length() // 8 + 1
        body += bytes([2, size]) + number.to_bytes(size, "big")
    return bytes([0x30, len(body)]) + body + b"\1"


class NoncesOfPayments(Judged):
    """A passed run of an older release, whose tap is made to have seen more transactions. Its own
    rules did not look at nonces, so it stays authentic, and its pass is not confirmed."""
    KEY = b"\2" * 33

    def reuse_is_found(self, *transactions):
        path = self.scratch / "released.tar"
        path.write_bytes(lzma.decompress(RELEASED.read_bytes()))
        forger = Forger(path).edit("state/taps.ndjson", answer=False,
                                   change=lambda line: line.update(transactions=transactions))
        path.write_bytes(forger.remade(views=1).tar())
        done, (code, out) = self.tool("verify", path), verified(path)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr + out)
        self.assertEqual(code, 2 if "PASS NOT CONFIRMED" in out else 0, out)
        return code == 2

    def test_one_r_with_two_hashes_is_found_in_witnesses_and_scripts(self):
        first, again = der(b"a", 5), der(b"b", -5)
        self.assertTrue(self.reuse_is_found(transaction(witness=[first, self.KEY]),
                                            transaction(bytes([len(again)]) + again)))

    def test_one_bip340_nonce_with_two_hashes_is_found_on_both_spending_paths(self):
        first, again = sign("bip340", b"a" * 32, 5), sign("bip340", b"b" * 32, 5)
        self.assertTrue(self.reuse_is_found(
            transaction(witness=[first]),
            transaction(witness=[again + b"\1", b"\xac", b"\xc0" + bytes(32), b"\x50"])))

    def test_a_retry_a_negated_s_and_garbage_are_no_reuse(self):
        signatures = (der(b"a", 5), der(b"a", 5), der(b"a", -5), der(b"b", 6))
        self.assertFalse(self.reuse_is_found(
            "00", *(transaction(witness=[one, self.KEY]) for one in signatures)))


if __name__ == "__main__":
    ROULETTE = sys.argv.pop(1)
    unittest.main()
