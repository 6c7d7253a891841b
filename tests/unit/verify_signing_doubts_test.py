#!/usr/bin/env python3
"""Signing runs whose records contradict themselves, or that show too little to pass.

  verify_signing_doubts_test.py ROULETTE [TEST ...]

Invariant: as in verify_signing_test.py, the judge and tools/verify_bundle.py must agree on each.
"""
import json
import sys
import unittest
from typing import Any, Callable, Optional

import verify_signing_test
from signing_run import SigningRun, digest_of, fault
from verify_signing_test import Judged, killed, slots

Edit = Callable[[dict[str, str]], None]


def changed(kind: str, **changes: Any) -> Edit:
    """Changes the last line of this type in history.ndjson."""
    def edit(files: dict[str, str]) -> None:
        lines = [json.loads(line) for line in files["history.ndjson"].splitlines()]
        [line for line in lines if line.get("type") == kind][-1].update(changes)
        files["history.ndjson"] = "".join(json.dumps(line) + "\n" for line in lines)
    return edit


def behind(at_ms: int, late_ms: int) -> dict[str, Any]:
    return {"type": "behind", "t_us": at_ms * 1000, "turns": 3, "longest_us": late_ms * 1000,
            "cause": "generator"}


class UpgradeRun(SigningRun):
    """The container of m1 gets another image. Then m2 is paused, so that m1 has to sign."""

    def __init__(self, images: dict[str, Any]) -> None:
        super().__init__([fault("m1", 3000, signal="upgrade") | {"proof": {"seen": images}},
                          fault("m2", 5000, 2000, "SIGSTOP")], supervised=True)

    def rule(self, one: dict[str, Any]) -> dict[str, Any]:
        rule: dict[str, Any] = super().rule(one)
        if one["signal"] == "upgrade":
            rule["do"] = rule.pop("signal")
        return rule

    def experiment(self) -> str:
        file = json.loads(super().experiment())
        system = file["extensions"][0]["system"]
        system["compose"] = {"project": "group"}
        system["parts"]["m1"] = {"service": "m1", "ready": system["parts"]["m1"]["ready"],
                                 "upgrade": {"image": "signer:2"}}
        return json.dumps(file, indent=1)

    def environment(self) -> dict[str, Any]:
        out: dict[str, Any] = super().environment()
        out["parts"]["m1"] = {"found": "container group-m1-1"}
        out["terms"]["maintenance"] = {"procedures": {}, "started_by_run": []}
        return out


class Records(Judged):
    def is_invalid(self, run: SigningRun, words: str, edit: Optional[Edit] = None) -> None:
        """A reader's complaints have one code between them, so their words tell them apart."""
        self.is_open(run, "record-invalid", edit)
        self.assertIn(words, " ".join(self.screen.split()))

    def is_waived_by(self, flag: str, code: str) -> None:
        def with_flag(files: dict[str, str]) -> None:
            lines = [json.loads(line) for line in files["events.ndjson"].splitlines()]
            next(line for line in lines if line.get("event") == "phase")[flag] = True
            files["events.ndjson"] = "".join(json.dumps(line) + "\n" for line in lines)
        self.passes(killed())
        self.assertNotIn(code, self.limits)
        self.assertEqual(self.judge(killed(), with_flag), "pass", self.screen)
        self.assertIn(code, self.limits)

    def test_a_run_that_ignored_the_run_queue_says_so(self) -> None:
        self.is_waived_by("own_cores", "run-queue-ignored")

    def test_a_run_of_a_full_series_says_so(self) -> None:
        self.is_waived_by("series_full", "series-full")

    def test_a_part_that_died_and_was_restarted_is_in_the_verdict(self) -> None:
        run = killed()
        self.passes(run)
        self.assertNotIn("parts-died", self.limits)
        run.part_records = [{"record": "died", "part": "m2", "t_us": 7_000_000}]
        self.passes(run)
        self.assertIn("parts-died", self.limits)

    def test_a_stored_signature_does_not_pass_for_a_new_one(self) -> None:
        run = killed()
        again = run.ask(6000)
        self.passes(run)
        old = run.requests[4]
        again.update(key={"digest": digest_of(old["digest"]).hex(),
                          "preimage": "run:%d" % old["digest"]},
                     result={"signature": run.signature(old)})
        self.is_invalid(run, "the digest was used before")

    def test_a_line_that_contradicts_the_others_prevents_a_pass(self) -> None:
        run = killed()
        self.assertEqual(self.judge(run, changed("key")), "pass", self.screen)
        for words, edit in (("unknown purpose", changed("key", purpose="warm-up")),
                            ("replaces an unknown key", changed("key", replaces="k0")),
                            ("another digest or slot", changed("invoke", digest="11" * 32)),
                            ("another digest or slot", changed("invoke", slot=7)),
                            ("not in the order of time", changed("invoke", t_us=10_000_000)),
                            ("field 'told'", changed("answer", told="signed")),
                            ("precedes its request", changed("answer", t_us=10_000_000))):
            with self.subTest(words):
                self.is_invalid(run, words, edit)

    def test_skipped_turns_are_bounded_and_in_order(self) -> None:
        run = killed()
        skipped = {"type": "skipped", "t_us": 7_000_000, "turns": 2,
                   "first_intended_us": 6_000_000, "last_intended_us": 6_100_000}
        run.more_lines = [skipped]
        self.is_open(run, "turns-skipped")
        run.more_lines = [{**skipped, "first_intended_us": 3_000_000,
                           "last_intended_us": 3_100_000}]
        self.passes(run)  # they waited for the fault
        for change in ({"turns": 20_000_001}, {"last_intended_us": 5_999_999}):
            run.more_lines = [{**skipped, **change}]
            self.is_invalid(run, "too many skipped turns")

    def test_a_wipe_needs_a_known_record_about_its_own_victim(self) -> None:
        run = SigningRun([fault("m1", 3000, recover="wiped")])
        wiped = {"record": "wiped", "part": "m1", "t_us": 3_400_000, "fault_id": 1, "files": 1}
        run.part_records = [wiped]
        self.passes(run)
        run.part_records = [{**wiped, "part": "m2"}]
        self.is_open(run, "data-not-changed")
        run.part_records = [wiped, {**wiped, "record": "restored"}]
        self.is_invalid(run, "unknown record 'restored'")

    def test_an_upgrade_of_a_container_needs_two_different_images(self) -> None:
        old, new = "sha256:" + "1" * 64, "sha256:" + "2" * 64
        self.passes(UpgradeRun({"images_before": [old], "images_after": [new]}))
        for before, after in (([old], [old]), ([old], [old, new]), ([old], []), ([], [new]),
                              ([old], new)):
            run = UpgradeRun({"images_before": before, "images_after": after})
            self.assertEqual(self.judge(run), "inconclusive", self.screen)


class Evidence(Judged):
    def test_nonces_are_compared_only_if_two_digests_were_signed(self) -> None:
        run = SigningRun()
        del run.requests[2:]
        self.passes(run, "nonce-unique")
        del run.requests[1:]
        self.is_open(run, "too-few-signatures")

    def test_a_run_without_any_signature_says_so(self) -> None:
        run = SigningRun()
        del run.requests[2:]
        run.between(0, result="error")
        self.is_open(run, "nothing-signed")
        self.assertIn("answers-with-status", self.found("doubt"))

    def test_commitments_that_are_not_points_are_compared_as_they_are(self) -> None:
        run = killed(protocol="frost", least_commitments=1)
        for one in run.requests:
            one["answer"] = {"commitments": "%064x" % one["nonce"]}
        self.passes(run, "nonce-unique")
        run.requests[20]["answer"] = run.requests[2]["answer"]
        self.fails(run, "commitment-reused")

    def test_a_refusal_for_a_slot_that_was_never_signed_is_no_refused_conflict(self) -> None:
        run, conflict = slots()
        self.passes(run, "one-signature-per-slot")
        conflict["key"]["slot"] = 8
        self.is_open(run, "no-conflict-refused")

    def test_a_member_that_was_never_ready_again_prevents_a_pass(self) -> None:
        run = killed()
        self.passes(run, "parts-return")
        run.faults[0]["line"] = {"ready_us": None}
        self.is_open(run, "part-not-back")

    def test_a_replaced_digest_is_not_held_against_the_signer_but_its_successor_is(self) -> None:
        run = killed(p99_ms=100)
        overtaken = run.ask(6000, result="refused")
        successor = run.ask(6025, key={"replaces": "k%d" % overtaken["digest"]})
        self.passes(run)
        successor["result"] = "refused"
        self.fails(run, "p99-missed")
        self.assertIn("many-unsigned", self.found("doubt"))

    def test_a_quorum_that_is_lost_for_good_excuses_only_the_time_after_it(self) -> None:
        run = SigningRun([fault("m1", 3000, recover="none"), fault("m2", 8000, recover="none")])
        self.passes(run)
        self.assertIn("quorum-lost-for-good", self.limits)
        run.between(6000, 8000, result="error")
        self.fails(run, "signing-outage")


class Objectives(Judged):
    def test_a_latency_objective_needs_requests_of_the_load(self) -> None:
        run = killed(p99_ms=100)
        self.passes(run)
        run.between(0, key={"purpose": "heartbeat"})
        self.is_open(run, "p99-unmeasured")

    def test_a_missed_latency_that_the_machine_or_the_tool_may_explain_is_unclear(self) -> None:
        run = killed(p99_ms=100)
        run.between(6000, 6100, end=6200)  # 150 ms
        for run.pauses, run.more_lines in (([(6100, 6149)], []), ([], [behind(6300, 49)])):
            self.fails(run, "p99-missed")
        for run.pauses, run.more_lines in (([(6100, 6150)], []), ([], [behind(6300, 50)])):
            self.is_open(run, "p99-unclear")

    def test_a_load_that_was_late_for_longer_than_an_outage_may_last_prevents_a_pass(self) -> None:
        run = killed()
        run.more_lines = [behind(7000, 1000)]
        self.passes(run)
        self.assertIn("load-fell-behind", self.limits)
        run.more_lines = [behind(7000, 1001)]
        self.is_open(run, "load-fell-behind")

    def test_a_delay_of_the_tool_long_after_an_outage_does_not_excuse_it(self) -> None:
        run = killed()
        run.between(4000, 5200, end=5200)
        run.more_lines = [behind(10_200, 900)]
        self.is_open(run, "outage-unclear")
        run.more_lines = [behind(10_201, 900)]
        self.fails(run, "signing-outage")


if __name__ == "__main__":
    verify_signing_test.ROULETTE = sys.argv.pop(1)
    unittest.main()
