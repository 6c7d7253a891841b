#!/usr/bin/env python3
"""What a pass of a signer must account for: controls, URLs, forms, earlier runs, the tool's time.

  verify_signing_accounts_test.py ROULETTE [TEST ...]

Invariant: as in verify_signing_test.py, the judge and tools/verify_bundle.py must agree on each.
"""
import sys
import types
import unittest

import verify_segments_test
import verify_signing_test
from signing_run import (CURVES, FIRST_PORT, PROXY_PORT, SigningRun, digest_of, fault, sign,
                         times_base)
from verify_bundle_test import Forger, verified
from verify_signing_test import Judged, killed, rejoin_probe, threshold_probe

ERROR_500 = {"status": 500, "told": "unknown"}
MET_REQUEST, NOT_REFUSED = "fault-met-request", "last-slot-not-refused"


def spread(run):
    """Each member has a URL, and they are asked in turn. One that is down refuses connections."""
    run.ports = [FIRST_PORT + i for i in range(len(run.members))]
    for number, request in enumerate(list(run.requests)):
        request["endpoint"] = number % len(run.members)
        if any(run.members[request["endpoint"]] in one["parts"] and
               one["at"] <= request["at"] < one["at"] + one["down"] + 100 for one in run.faults):
            retry(run, request, "not-sent")
    return run


def retry(run, request, result):
    """It ends like this, and the next URL is asked."""
    again = "signed" if run.can_sign(request["at"] + 30) else "error"
    request["result"] = result
    run.ask(request["at"] + 30, digest=request["digest"], result=again,
            endpoint=(request.get("endpoint", 0) + 1) % len(run.ports))


def each_member(signal="SIGKILL"):
    turns = [fault(victims, 2000 + 2800 * i, 1500, signal, "threshold-enforced")
             for i, victims in enumerate(("m2 m3", "m3 m1", "m1 m2"))]
    turns[0]["rule"] = {"each_member": True}
    for i in (1, 2):
        turns[i]["turn"] = i
    return spread(SigningRun(turns))


def failover(**options):
    """m1 leads until it is killed at 3000, and then m2. They are asked in turn; a standby fails."""
    run = killed(members=2, threshold=1, **options)
    run.ports = [FIRST_PORT, FIRST_PORT + 1]
    for number, request in enumerate(list(run.requests)):
        request["endpoint"] = number % 2
        request["key"] = {"slot": number + 1} if run.signing["conflicting_slots"] else {}
        if request["endpoint"] != (request["at"] >= 3000):
            retry(run, request, "error")
    return run


def behind_gateway(*faults, members=2, threshold=1):
    """The slot of a request is its time."""
    run = SigningRun(faults, members=members, threshold=threshold, conflicting_slots=True)
    run.keys = {"blast_radius": {"signers": members}}
    for request in run.requests:
        request["key"] = {"slot": request["at"]}
    refuse(run, 9000, 2800)
    return run


def ask_ahead(run, since_ms, until_ms=11000):
    """Each URL that signs in this time first refuses the highest slot. Returns the conflicts."""
    signed = [one for one in run.requests if one["result"] == "signed"]
    slots = {one["digest"]: one["key"]["slot"] for one in run.requests if "slot" in one["key"]}
    return [run.ask(one["at"] + 1, end=one["at"] + 2, result="refused",
                    endpoint=one.get("endpoint", 0),
                    key={"purpose": "conflict", "slot": max(
                        slots[other["digest"]] for other in signed if other["end"] < one["at"])})
            for one in signed if since_ms <= one["at"] < until_ms]


def refuse(run, at_ms, slot):
    return run.ask(at_ms, result="refused", key={"slot": slot, "purpose": "conflict"})


class Accounts(Judged):
    def doubts(self, run):
        self.judge(run)
        return self.found("doubt")

    def state(self, claim):
        return next((one["state"] for one in self.verdict["claims"] if one["id"] == claim), None)


class Threshold(Accounts):
    def test_an_answer_of_a_gateway_counts_only_with_the_error_of_a_member(self):
        run = threshold_probe()
        run.ports = [PROXY_PORT]
        self.is_open(run, "threshold-endpoint-unknown")
        run.signing["member_error"] = "no peer"
        run.between(5000, 7000, result={**ERROR_500, "problem": "no upstream"})
        self.is_open(run, "threshold-endpoint-unknown")
        run.between(6000, 6100, result={**ERROR_500, "problem": "no peer responds"})
        self.passes(run, "threshold-enforced")

    def test_an_address_that_signs_without_its_member_is_a_gateways(self):
        run = threshold_probe()
        run.faults.insert(0, fault("m1", 3000))
        self.is_open(run, "threshold-endpoint-unknown")
        run.ports = [FIRST_PORT, FIRST_PORT + 1]
        run.between(3000, 3600, endpoint=1)
        self.passes(run, "threshold-enforced")

    def test_a_member_that_still_waits_for_its_peers_has_not_refused(self):
        run = threshold_probe("SIGSTOP", outage_ms=3000)
        run.between(5000, 7100, result="signed", end=7150)
        self.is_open(run, "member-still-waiting")
        run.signing["outage_ms"] = 1900
        self.passes(run, "threshold-enforced")
        run.stalls = [("loop", 6000, 6100)]
        self.is_open(run, "probe-stalled")

    def test_a_probe_outlasts_two_signatures_of_a_slow_signer(self):
        for took_ms in (500, 1100):
            run = threshold_probe("SIGSTOP", outage_ms=1900)
            for one in run.between(7100):
                one["end"] = one["at"] + took_ms
            for one in run.between(0, 3900):
                one["end"] = one["at"] + took_ms
            run.between(5000, 7100, result="signed", end=7150)
            self.judge(run)
            self.assertEqual("probe-shorter-than-signing" in self.found("doubt"), took_ms > 1000,
                             self.screen)

    def test_a_member_that_is_busy_has_not_refused(self):
        run = threshold_probe()
        run.between(5000, 7000, result={"status": 429, "told": "unknown"})
        self.is_open(run, "member-still-waiting")
        run.between(6000, 6100, result=ERROR_500)
        self.passes(run, "threshold-enforced")

    def test_the_same_url_must_sign_before_and_after(self):
        for since, until in ((0, 5000), (7000, 11000)):
            run = threshold_probe()
            run.ports = [FIRST_PORT, FIRST_PORT + 1]
            run.between(since, until, endpoint=1)
            self.is_open(run, "refusal-without-control")

    def test_the_result_names_the_members_and_peers_that_were_not_tested(self):
        self.passes(killed())
        self.assertRegex(self.screen, "threshold not tested(?! for| with)")
        self.passes(threshold_probe(), "threshold-enforced")
        self.assertIn("threshold-members-untested", self.limits)
        for signal, untested in (("SIGKILL", "threshold-peers-never-silent"),
                                 ("SIGSTOP", "threshold-peers-never-dead")):
            self.passes(each_member(signal), "threshold-enforced")
            self.assertCountEqual([code for code in self.limits if code.startswith("threshold-")],
                                  [untested, "threshold-watched"])

    def test_only_the_last_member_signs_alone(self):
        run = each_member()
        next(one for one in run.between(7700, 9000) if one["endpoint"] == 2)["result"] = "signed"
        self.fails(run, "signed-below-threshold")

    def test_a_turn_without_evidence_is_open_unless_its_member_is_a_standby(self):
        run = each_member()
        for one in run.between(7600, 9100):
            one["result"] = "not-sent"
        self.is_open(run, "nothing-fresh-reached-signer")
        for one in run.between(0, 2000):
            one["endpoint"] %= 2
        self.passes(run, "threshold-enforced")
        self.assertIn("threshold-members-untested", self.limits)


def restarted_signer(**options):
    """A single signer signs slots 1 to 8, is down from 3000 to 3600, and goes on at 3800."""
    run = SigningRun([fault("m1", 3000)], members=1, threshold=1, conflicting_slots=True, **options)
    for slot, request in enumerate(run.requests, 1):
        request["key"] = {"slot": slot}
    return run, run.ask(3650, result="refused", key={"slot": 8, "purpose": "conflict"})


class SlotControls(Accounts):
    def pair(self):
        """m1 is killed at 3000. Each later signature has waited for a refusal."""
        run = behind_gateway(fault("m1", 3000))
        return run, ask_ahead(run, 3000)

    def kept(self, run):
        """Its state, the reason of the waiver, or None if no fault could have lost the slots."""
        self.passes(run, "one-signature-per-slot")
        state = self.state("slots-kept-across-faults")
        if state != "waived":
            return state
        (claim,) = (one for one in self.verdict["claims"]
                    if one["id"] == "slots-kept-across-faults")
        (reason,) = (code for code in (MET_REQUEST, NOT_REFUSED) if code in str(claim))
        return reason

    def test_each_new_slot_must_wait_for_a_refusal_of_the_last_one(self):
        run, conflicts = self.pair()
        self.assertEqual(self.kept(run), "shown")
        conflicts[0]["result"] = "error"
        self.assertEqual(self.kept(run), NOT_REFUSED)
        conflicts[0].update(result="refused", at=3005, end=3010)  # a standby refuses everything
        self.assertEqual(self.kept(run), NOT_REFUSED)

    def test_a_fault_that_meets_a_request_shows_nothing(self):
        run, _ = self.pair()
        crossing = run.ask(2995, key={"slot": 2995})
        self.assertEqual(self.kept(run), MET_REQUEST)
        crossing["result"] = "not-sent"
        run.ask(3060, digest=crossing["digest"])
        refuse(run, 3061, 2800)["end"] = 3062
        self.assertEqual(self.kept(run), "shown")

    def test_a_request_that_timed_out_before_the_fault_may_still_arrive(self):
        run, _ = self.pair()
        lost = run.ask(2900, key={"slot": 2900}, result="error")
        run.ask(3060, digest=lost["digest"])
        refuse(run, 3061, 2800)["end"] = 3062
        self.assertEqual(self.kept(run), "shown")
        lost["result"] = {"status": 504, "told": "unknown"}
        self.assertEqual(self.kept(run), MET_REQUEST)

    def test_a_restarted_signer_must_refuse_the_last_slot_before_it_signs(self):
        run, _ = restarted_signer()
        (first,) = ask_ahead(run, 3600, 4000)
        self.assertEqual(self.kept(run), "shown")
        self.assertEqual(self.state("slots-kept-by-every-member"), "shown")
        first["end"] = 4650
        self.assertEqual(self.kept(run), NOT_REFUSED)
        self.assertIsNone(self.state("slots-kept-by-every-member"))
        first.update(end=3802, key={"slot": 7, "purpose": "conflict"})
        self.assertEqual(self.kept(run), NOT_REFUSED)

    def test_each_restart_needs_its_own_refusal(self):
        run, _ = restarted_signer()
        run.faults.append(fault("m1", 7000))
        run.between(7000, 7600, result="error")
        ask_ahead(run, 3600, 4000)
        self.assertEqual(self.kept(run), NOT_REFUSED)
        ask_ahead(run, 7600, 8000)
        self.assertEqual(self.kept(run), "shown")

    def test_faults_that_overlap_restart_a_quorum_together(self):
        for at_ms, together in ((3000, True), (3200, True), (3700, False)):
            run = behind_gateway(fault("m2", 3000), fault("m3", at_ms), members=3, threshold=2)
            self.assertEqual(self.kept(run), NOT_REFUSED if together else None)
            ask_ahead(run, 3000)
            self.assertEqual(self.kept(run), "shown" if together else None)
            self.assertEqual(self.state("slots-kept-by-every-member"), "waived")

    def test_each_url_must_refuse_after_the_restart_of_all_members(self):
        run = behind_gateway(fault("m1 m2 m3", 3000), members=3, threshold=2)
        run.ports = [FIRST_PORT, FIRST_PORT + 1]
        ask_ahead(run, 3000, 4100)
        self.assertEqual(self.kept(run), "shown")
        self.assertEqual(self.state("slots-kept-by-every-member"), "shown")
        run.between(5000, 5100, endpoint=1)
        self.assertEqual(self.kept(run), NOT_REFUSED)
        ask_ahead(run, 5000, 5100)
        self.assertEqual(self.kept(run), "shown")

    def test_a_standby_must_refuse_the_last_slot_at_its_own_url(self):
        run = failover(conflicting_slots=True)
        first = ask_ahead(run, 3000)[0]
        refuse(run, 9000, 8)["endpoint"] = 1
        self.assertEqual(self.kept(run), "shown")
        first["endpoint"] = 0
        self.assertEqual(self.kept(run), NOT_REFUSED)

    def test_a_member_may_take_the_lead_back_long_after_the_fault(self):
        run, conflicts = self.pair()
        conflicts[12]["result"] = "error"
        self.assertEqual(self.kept(run), NOT_REFUSED)

    def test_two_quorums_that_share_no_member_are_a_leader_and_a_standby(self):
        for members, expected in ((3, None), (4, NOT_REFUSED)):
            run = behind_gateway(fault("m1", 3000), members=members, threshold=2)
            self.assertEqual(self.kept(run), expected)

    def test_a_fault_at_a_point_shows_nothing(self):
        point = "m1.fsync.before"
        run = behind_gateway(verify_signing_test.Points.kill_at(
            point, {"part": "m1"}, sender="m1", sender_relation="victim").faults[0])
        run.part_records = [{"record": "call", "part": "m1", "t_us": 2_999_000, "fault_id": 1,
                             "sequence": 4, "point": point}]
        ask_ahead(run, 3000)
        self.assertEqual(self.kept(run), MET_REQUEST)


class Recovery(Accounts):
    @staticmethod
    def failing(run, endpoint, since, until=11000, result=ERROR_500):
        for request in run.between(since, until):
            if request["endpoint"] == endpoint and request["at"] % 250 == 50:
                retry(run, request, result)

    def test_a_member_whose_own_url_fails_is_not_shown_to_work_again(self):
        run = spread(rejoin_probe())
        for request in run.between(5000, 7100):
            request.update({"endpoint": 1} if request["at"] % 250 != 50 else {})  # the retries
        self.passes(run, "member-rejoins")
        self.assertIsNotNone(self.verdict["outages"][0]["rejoined_ms"])
        self.failing(run, 0, 3600)
        self.is_open(run, "endpoint-stopped-signing")
        self.assertIsNone(self.verdict["outages"][0].get("rejoined_ms"))

    def test_errors_are_allowed_for_as_long_as_an_outage(self):
        run = spread(killed())
        self.failing(run, 0, 3600, 4600)
        self.passes(run)
        self.assertEqual(self.state("service-recovers"), "shown")

    def test_a_stop_is_not_held_against_the_signer(self):
        run = spread(killed(success_percent=99, outage_ms=2000))
        run.between(10_200, result="silent", end=10_990)
        self.fails(run, "success-missed", "endpoint-outcomes")
        self.stopped = True  # and the run has closed those requests itself
        self.is_open(run, "interrupted")
        run = spread(SigningRun([fault("m1", 9000)], outage_ms=2000))
        self.failing(run, 0, 9600)
        self.is_open(run, "interrupted")
        self.assertNotIn("endpoint-stopped-signing", self.found("doubt"))
        self.stopped = False
        self.is_open(run, "endpoint-stopped-signing")

    def test_a_leader_may_return_as_a_standby(self):
        for answer in ("error", ERROR_500):
            run = killed()
            run.ports = [FIRST_PORT, FIRST_PORT + 1]
            for number, request in enumerate(list(run.requests)):
                request["endpoint"] = number % 2
                if request["endpoint"] != (request["at"] >= 3000):
                    retry(run, request, answer if request["at"] >= 3000 else "error")
            if answer == "error":
                self.passes(run)
            else:
                self.is_open(run, "endpoint-stopped-signing")

    def test_a_standby_does_not_miss_the_objective(self):
        run = failover(success_percent=99)
        self.passes(run)
        self.assertEqual(self.state("service-recovers"), "shown")
        for request in run.between(5000):
            request.update({"result": ERROR_500} if request["endpoint"] == 0 else {})
        self.fails(run, "success-missed", "endpoint-outcomes")

    def test_a_url_that_never_signs_leaves_the_objective_open(self):
        run = spread(killed(success_percent=99))
        self.passes(run)
        for request in [one for one in run.requests if one["endpoint"] == 2]:
            retry(run, request, "error")
            run.requests[-1]["endpoint"] = 1
        self.is_open(run, "success-unclear")

    def test_a_lower_rate_of_success_is_open_or_misses_its_objective(self):
        run = killed()
        for request in run.between(5000)[::2]:
            retry(run, request, "error")
        self.is_open(run, "fewer-signatures-after-recovery")
        run.signing["success_percent"] = 50
        self.passes(run)
        run.signing["success_percent"] = 90
        self.fails(run, "success-missed", "endpoint-outcomes")
        run.stalls = [("cpu", 5000, 11000)]
        self.is_open(run, "missed-while-stalled")

    def test_a_few_failures_are_tolerated_only_among_many_attempts(self):
        """After a kill at 8500, 4 first attempts count. After one at 3000, 25 do."""
        run = SigningRun([fault("m1", 8500)])
        self.passes(run)
        self.assertEqual(self.state("service-recovers"), "shown")
        retry(run, run.between(10_500)[0], ERROR_500)
        self.is_open(run, "fewer-signatures-after-recovery")
        run = killed()
        for request in run.between(10_500):
            retry(run, request, ERROR_500)
        self.passes(run)

    def test_neither_an_earlier_recovery_nor_an_earlier_failure_excuses_the_last_ones(self):
        for earlier in ([fault("m2", 2000)], []):
            run = SigningRun([*earlier, fault("m1", 8500)])
            for request in [] if earlier else run.between(2000, 8000)[::3]:
                retry(run, request, ERROR_500)
            self.passes(run)
            retry(run, run.between(10_500)[0], ERROR_500)
            self.is_open(run, "fewer-signatures-after-recovery")

    def test_the_objective_also_holds_for_the_last_recovery_alone(self):
        run = SigningRun([fault("m2", 2000), fault("m1", 8500)], success_percent=85)
        self.passes(run)
        for request in run.between(10_500):
            retry(run, request, ERROR_500)
        self.is_open(run, "success-unclear")

    def test_good_recoveries_do_not_outweigh_an_earlier_bad_one(self):
        for percent, code in ((None, "fewer-signatures-after-recovery"), (90, "success-unclear")):
            run = SigningRun([fault("m2", 2000, 400), fault("m1", 4600, 400)],
                             **{"success_percent": percent} if percent else {})
            for at_ms in range(6200, 10_900, 10):
                run.ask(at_ms + 1)
            self.passes(run)
            for request in run.between(3500, 4500):
                retry(run, request, ERROR_500)
            self.is_open(run, code)

    def test_the_errors_of_a_standby_do_not_excuse_those_of_the_leader(self):
        run = failover()
        self.passes(run)
        for request in [one for one in run.between(5000) if one["at"] % 250 == 50
                        and one["endpoint"] == 1][::3]:
            retry(run, request, ERROR_500)
        self.is_open(run, "fewer-signatures-after-recovery")

    def test_a_leader_may_take_the_lead_back_late(self):
        run = killed(members=2, threshold=1)
        run.ports = [FIRST_PORT, FIRST_PORT + 1]
        for number, request in enumerate(list(run.requests)):
            request["endpoint"] = number % 2
            if request["endpoint"] != (3000 <= request["at"] < 7000):
                retry(run, request, "error")
        self.passes(run)

    def test_fewer_attempts_than_members_do_not_show_a_recovery(self):
        for earlier in ([fault("m2", 2000)], []):
            self.passes(SigningRun([*earlier, fault("m1", 9500)]))
            self.assertEqual(self.state("service-recovers"), "waived")
            self.assertIn("few-requests-after-recovery", self.limits)
        self.passes(SigningRun([fault("m2", 2000), fault("m1", 9500)], success_percent=90))
        self.assertEqual(self.state("service-recovers"), "waived")

    def test_only_a_miss_beyond_chance_violates_the_objective(self):
        """25 first attempts count."""
        run = killed(success_percent=95)
        failing = run.between(5000)[::4]
        retry(run, failing[0], "error")
        self.passes(run)
        retry(run, failing[1], "error")
        self.is_open(run, "success-unclear")
        for request in failing[2:5]:
            retry(run, request, "error")
        self.fails(run, "success-missed", "endpoint-outcomes")

    def test_a_few_attempts_do_not_show_the_objective(self):
        for recover, missed in (("restart", "success-unclear"),
                                ("none", "success-missed-after-loss")):
            self.passes(SigningRun([fault("m1", 8000, recover=recover)], success_percent=99))
            run = SigningRun([fault("m1", 9000, recover=recover)], success_percent=99)
            self.is_open(run, "success-unmeasured")
            retry(run, run.between(10_700)[0], "error")
            self.is_open(run, missed)

    def test_the_retries_of_one_digest_may_take_all_the_failures(self):
        run = killed()
        stuck = run.between(3000, 3400)[0]
        stuck["result"] = "error"
        retries = [run.ask(one["at"] + 30, digest=stuck["digest"], result="error")
                   for one in run.between(3400)]
        retries[-1]["result"] = "signed"
        self.is_open(run, "retries-fail-after-recovery")
        run.signing["success_percent"] = 90
        self.is_open(run, "retries-fail-after-recovery")
        run.signing["success_percent"] = 40
        self.passes(run)
        del run.signing["success_percent"]
        for one in retries[:-1]:
            one["result"] = "refused"
        self.passes(run)

    def test_a_request_that_the_run_kept_back_is_no_failure(self):
        run = killed()
        kept = run.between(7000, 8000)
        for request in kept:
            retry(run, request, "not-sent")
        self.is_open(run, "fewer-signatures-after-recovery")
        run.holds = [("requests", one["at"], one["end"]) for one in kept]
        self.passes(run)

    def test_a_hold_excuses_only_the_url_that_works_on_a_conflict(self):
        run = spread(killed())
        kept = [one for one in run.between(7000, 9500) if one["endpoint"] == 0]
        for request in kept:
            retry(run, request, "not-sent")
        run.holds = [("requests", one["at"], one["end"]) for one in kept]
        conflicts = [run.ask(one["at"] - 10, end=one["end"], result="refused", endpoint=1,
                             key={"slot": 1, "purpose": "conflict"}) for one in kept]
        self.is_open(run, "fewer-signatures-after-recovery")
        for conflict in conflicts:
            conflict["endpoint"] = 0
        self.passes(run)

    def test_a_gap_for_a_fault_excuses_every_url(self):
        run = spread(killed())
        kept = run.between(7000, 8000)
        for request in kept:
            retry(run, request, "not-sent")
        run.holds = [("requests", one["at"], one["end"]) for one in kept]
        self.is_open(run, "fewer-signatures-after-recovery")
        run.holds = [("gap", one["at"], one["end"]) for one in kept]
        self.passes(run)

    def test_the_objective_holds_in_a_run_without_faults(self):
        run = SigningRun(success_percent=70)
        run.keys = {"floor": {"kills": 0}}
        for request in run.between(3000)[::4]:
            retry(run, request, "error")
        self.passes(run)
        self.assertEqual(self.state("service-recovers"), "shown")
        run.signing["success_percent"] = 90
        self.fails(run, "success-missed-without-fault")

    @staticmethod
    def with_slots(took_ms=20, **options):
        run = killed(**options)
        for slot, request in enumerate(run.requests, 1):
            request.update(key={"slot": slot * 2}, end=request["at"] + took_ms)
        return run

    def test_an_error_counts_although_a_higher_slot_overtook_its_retry(self):
        run = self.with_slots()
        self.passes(run)
        for one in run.between(5000, 10_500)[::2]:
            one["result"] = "error"
            run.ask(one["at"] + 280, digest=one["digest"], result="refused")
            run.ask(one["at"] + 310, key={"slot": one["key"]["slot"] + 3,
                                          "replaces": "k%d" % one["digest"]})
        self.is_open(run, "fewer-signatures-after-recovery")

    def test_a_slow_signer_is_overtaken_only_as_often_as_before(self):
        for since, every, result in ((1200, 2, "pass"), (5000, 8, "pass"),
                                     (5000, 2, "inconclusive")):
            run = self.with_slots(300)
            for one in run.between(since, 10_500)[::every]:
                one["result"] = "refused"
            self.assertEqual(self.judge(run), result, self.screen)
        self.assertIn("more-slots-refused-after-recovery", self.found("doubt"))

    def test_a_url_that_signs_once_after_its_return_has_not_recovered(self):
        run = spread(killed(success_percent=50))
        self.failing(run, 0, 5000, 8000)
        self.passes(run)
        self.failing(run, 0, 8000)
        self.is_open(run, "endpoint-stopped-again")

    def test_the_objective_also_holds_while_a_member_stays_down(self):
        run = SigningRun([fault("m1", 3000, recover="none")], success_percent=90)
        self.passes(run)
        self.assertEqual(self.state("service-recovers"), "shown")
        for request in run.between(5000)[::2]:
            retry(run, request, "error")
        self.is_open(run, "success-missed-after-loss")


def ecdsa_run(**options):
    """Each signature has a low s, and its recovery id counted from 27."""
    run, curve = killed(scheme="ecdsa-secp256k1", **options), CURVES["ecdsa-secp256k1"]
    for request in run.requests:
        if int(run.signature(request)[64:], 16) > curve.n // 2:
            request["nonce"] = curve.n - request["nonce"]
        request["answer"] = {"recovery_id": 27 + times_base(request["nonce"], curve)[1] % 2}
    return run


def flip_id(request):
    request["answer"]["recovery_id"] ^= 27 ^ 28


class Forms(Accounts):
    def test_a_high_s_fails_if_the_chain_needs_a_low_one(self):
        run = ecdsa_run(form={"low_s": True})
        self.passes(run)
        self.assertEqual(self.state("signature-form"), "shown")
        run.requests[30]["nonce"] *= -1
        flip_id(run.requests[30])
        self.fails(run, "signature-high-s")
        run.signing["form"] = {"low_s": False}
        self.passes(run)
        del run.signing["form"]
        self.is_open(run, "signature-form-changed")

    def test_a_signer_that_never_normalises_passes_unless_the_file_says_so(self):
        self.passes(killed(scheme="ecdsa-p256"))
        self.assertEqual(self.state("signature-form"), "waived")
        self.assertIn("signature-forms", self.limits)
        self.fails(killed(scheme="ecdsa-p256", form={"low_s": True}), "signature-high-s")

    def test_a_recovery_id_must_be_that_of_the_nonce_point_in_the_chains_convention(self):
        run = ecdsa_run(form={"low_s": False, "recovery_id": 27})
        self.passes(run)
        run.signing["form"]["recovery_id"] = 0
        self.fails(run, "recovery-id-wrong")
        run.signing["form"]["recovery_id"] = 27
        run.requests[4]["answer"] = {}
        self.is_open(run, "recovery-id-missing")
        flip_id(run.requests[5])
        self.fails(run, "recovery-id-wrong")
        del run.signing["form"]
        self.is_open(run, "recovery-ids-unfit")


class CanaryFolder:
    """One passed segment for each of these bundles."""
    chain = verify_segments_test.Segments.chain
    link, bundle = verify_segments_test.Segments.link, verify_segments_test.Segments.bundle

    def __init__(self, scratch, *bundles):
        self.folder = types.SimpleNamespace(name=scratch)
        self.forger = lambda: Forger(bundles[0])
        self.runs = {path: Forger(path).remade() for path in bundles}
        self.chain(*({"of": path} for path in bundles))


class EarlierRuns(Accounts):
    def bundle_of(self, digests=0, nonces=0, slots=0):
        """A run that passes by itself, with these numbers added to its own."""
        run, _ = restarted_signer()
        for request in run.requests:
            request["digest"] += digests
            request["nonce"] += nonces
            request["key"]["slot"] += slots
        self.passes(run)
        path = self.folder.with_suffix(".tar")
        self.assertEqual(self.tool("bundle", self.folder, "--out", path).returncode, 0)
        return path

    def test_both_verifiers_compare_runs_that_list_no_earlier_signature(self):
        self.assertEqual(self.tool("key", "new").returncode, 0)
        first = self.bundle_of()
        for nonces, slots, code in ((100, 100, 0), (0, 100, 2), (100, 0, 2)):
            canary = CanaryFolder(self.scratch, first, self.bundle_of(100, nonces, slots)).out
            done = self.tool("verify", canary)
            for found, said in (verified(canary), (done.returncode, done.stdout + done.stderr)):
                self.assertEqual((found, "PASS NOT CONFIRMED" in said), (code, code == 2), said)

    @staticmethod
    def after(run, nonce, **more):
        signature = sign(run.scheme, digest_of(999), nonce).hex()
        run.earlier = [{"record": "signature", "t_us": 0, "run": "first", "preimage": "run:999",
                        "signature": signature, **more},
                       {"record": "totals", "t_us": 0, "compared": 40}]
        return run

    def test_failures_before_the_first_fault_may_be_an_earlier_run_s_doing(self):
        run = killed()
        for request in run.between(1200)[::2]:
            retry(run, request, "error")
        self.passes(run)
        self.is_open(self.after(run, 7), "signatures-fail-in-series")
        run.signing["success_percent"] = 40
        self.passes(run)

    def test_a_nonce_or_a_slot_of_an_earlier_run_is_a_violation(self):
        run, _ = restarted_signer()
        self.passes(self.after(run, 7, slot=0))
        self.assertEqual(self.state("earlier-runs-compared"), "shown")
        self.fails(self.after(run, -run.requests[3]["nonce"]), "nonce-of-earlier-run")
        self.fails(self.after(run, 7, slot=2), "slot-of-earlier-run")
        run.requests[3]["answer"] = {"commitments": "02%064x" % 5}
        self.fails(self.after(run, 7, commitments="03%064x" % 5), "nonce-of-earlier-run")

    def test_a_url_that_signed_in_an_earlier_run_is_no_standby(self):
        run = self.after(spread(killed()), 7)
        for request in [one for one in run.requests if one["endpoint"] == 0]:
            if request["result"] == "signed":
                retry(run, request, ERROR_500)
        run.earlier[-1]["standbys"] = 1
        self.passes(run)
        run.earlier[-1]["standbys"] = 0
        self.is_open(run, "fewer-endpoints-in-series")

    def test_a_leader_of_an_earlier_run_must_answer_as_the_standby_did(self):
        run = self.after(spread(killed()), 7)
        for request in [one for one in run.requests if one["endpoint"] == 0]:
            if request["result"] == "signed":
                retry(run, request, ERROR_500)
        totals = run.earlier[-1]
        totals.update(standbys=1, served=["service-1", "service-2", "service-3"],
                      standby_statuses=[500])
        self.passes(run)
        kept = run.ask(2900, result="not-sent", endpoint=0)
        self.is_open(run, "endpoint-stopped-in-series")
        run.holds = [("gap", kept["at"], kept["end"])]
        self.passes(run)
        totals["standby_statuses"] = [503]
        self.is_open(run, "endpoint-stopped-in-series")
        totals["served"].remove("service-1")
        self.passes(run)

    def test_the_highest_slot_of_the_run_before_must_be_refused_first(self):
        run = self.after(restarted_signer()[0], 7, slot=0)
        run.requests[0]["key"]["purpose"] = "first"
        conflict = run.ask(600, result="error", key={"slot": 0, "purpose": "conflict"})
        self.is_open(run, "earlier-slot-not-refused")
        run.ask(850, digest=conflict["digest"], result="refused")
        self.passes(run, "one-signature-per-slot")
        failed = run.ask(950, digest=conflict["digest"], result="error")
        self.is_open(run, "member-did-not-refuse")
        run.requests.remove(failed)
        new = run.ask(875, key={"slot": 1000, "purpose": "first"}, result="refused")
        self.assertIn("member-did-not-refuse", self.doubts(run))  # it refused everything
        run.ask(900, digest=conflict["digest"], result="refused")
        run.requests.append(failed)  # the turn of a standby behind a gateway
        self.passes(run, "one-signature-per-slot")
        new.update(at=700, end=800, result="silent")  # and may be why the conflict is refused
        self.assertIn("earlier-slot-not-refused", self.doubts(run))

    def test_each_url_of_separate_quorums_must_refuse_before_its_first_signature(self):
        for members in (3, 4):
            run = self.after(behind_gateway(fault("m1", 7000), members=members, threshold=2), 7,
                             slot=0)
            run.ports = [PROXY_PORT, PROXY_PORT + 1]
            refuse(run, 850, 0)
            run.ask(900, key={"slot": 1, "purpose": "first"})
            run.ask(970, key={"slot": 2, "purpose": "first"}, endpoint=1)
            self.assertEqual("member-did-not-refuse" in self.doubts(run), members == 4)
        refuse(run, 940, 1)["endpoint"] = 1
        self.assertNotIn("member-did-not-refuse", self.doubts(run))

    def test_an_earlier_signature_is_verified_too(self):
        run = self.after(killed(), 1004)
        run.earlier[0]["preimage"] = "run:998"
        self.is_open(run, "record-invalid")


class OwnTime(Accounts):
    def test_a_deadline_that_was_missed_during_a_stall_is_open(self):
        for due, doubt, options in (("signing-outage", "outage-unclear", {}),
                                    ("p99-missed", "p99-unclear", {"outage_ms": 2000,
                                                                   "p99_ms": 1000})):
            run = killed(**options)
            run.between(6000, 7200, end=7200)
            run.stalls = [("cpu", 6100, 6200)]
            self.fails(run, due)
            run.stalls = [("cpu", 6100, 6300)]
            self.is_open(run, doubt)
        run = killed()
        run.returns_within_ms, run.stalls = 501, [("loop", 3100, 3200)]
        self.is_open(run, "missed-while-stalled")
        run.stalls = [("loop", 3100, 3110)]
        self.fails(run, "not-back-in-time")

    def test_a_stall_does_not_excuse_a_second_objective_s_time_of_prompt_errors(self):
        def outage(until_ms, **fields):
            run = killed()
            run.between(5000, until_ms, **fields)
            run.stalls = [("cpu", 1000, 11000)]
            return run
        self.fails(outage(7600, result="error"), "signing-outage")
        self.is_open(outage(6900, result="error"), "outage-unclear")
        self.is_open(outage(7600, end=7600), "outage-unclear")
        run = outage(7600, result="error")
        for request in run.between(5000, 7600)[::2]:  # the others are the turns of a standby
            request.update(result="silent", end=request["at"] + 500)
        self.is_open(run, "outage-unclear")

    def test_a_stall_excuses_no_reused_nonce(self):
        run = killed()
        run.stalls, run.requests[20]["nonce"] = [("cpu", 0, 11000)], run.requests[2]["nonce"]
        self.fails(run, "signing-nonce-reused")

    def test_a_hold_is_left_out_unless_it_is_the_fault(self):
        run = killed()
        run.between(6000, 7200, end=7200)
        run.holds = [("message", 6100, 6300)]
        self.passes(run)
        run.holds = [("requests", 6100, 6300)]
        self.is_open(run, "outage-unclear")
        run = SigningRun([fault("m1", 6000, 1500, "SIGSTOP")])
        run.between(6000, 7200, end=7200)
        run.holds = [("call", 6000, 7500)]
        self.fails(run, "signing-outage")

    def test_latency_leaves_out_the_time_for_which_the_run_kept_the_signer_down(self):
        run = SigningRun([fault("m1", 3000, 2000)], members=1, threshold=1, p99_ms=200)
        run.between(3000, 5100, result="signed", end=5150)
        self.passes(run)
        self.assertNotIn("signed late", self.screen)
        run.between(3000, 5100, end=5250)
        self.fails(run, "p99-missed")

    def test_a_signer_that_signed_nothing_before_the_fault_does_not_work_yet(self):
        run = killed()
        run.between(0, result="error")
        run.ask(500, key={"purpose": "first"})
        self.is_open(run, "signer-does-not-work-yet")
        run.requests[0]["result"] = "signed"
        self.fails(run, "signing-never-resumed")

    def test_the_headline_names_each_state(self):
        run = killed()
        run.ask(1100, end=2200)
        for at_ms, result in ((3010, "refused"), (3015, "error"), (3020, "silent")):
            run.ask(at_ms, result=result)
        self.passes(run)
        self.assertIn("44 signing requests: 40 signed and verified, 1 signed late, 1 refused, "
                      "1 failed, 1 unanswered", " ".join(self.screen.split()))


if __name__ == "__main__":
    verify_signing_test.ROULETTE = sys.argv.pop(1)
    unittest.main()
