"""Whole runs on flawed_signer.py: each flaw with the fault that shows it, and its correct twin.

Invariant: every signer and gateway is started by the run, on a free port of loopback.
"""
import json
import subprocess
import sys
import unittest

from flawed_signer import MEMBER_ERROR, TEST_KEY
from ports import free_ports
from run_tool import PATIENCE, ROOT, TOOL, fresh_runs, main
from signer_examples_test import side_by_side

KILL = {"target": {"part": "m1"}, "trigger": {"at_ms": 2000}, "signal": "SIGKILL"}


def threshold_probe(**keys):
    return {"probe": "threshold-enforced", "trigger": {"at_ms": 1500}, **keys}


def codes(findings):
    return [code for one in findings for code in [one["code"], *codes(one.get("causes", []))]]


class Signer:
    """Its members are m1, m2, ..., one for each of `flaws`."""

    def __init__(self, test, name, *flaws, disguise="none", **signing):
        self.test, self.more = test, {}
        self.folder = fresh_runs("-".join(["signer", test.id().rsplit(".", 1)[-1], name]))
        *self.ports, self.spare_port = free_ports(len(flaws) + 1)
        self.parts = {f"m{i}": self.part(self.ports[i - 1], "flawed_signer.py", "--member", i,
                                         "--data", self.folder / "data", "--flaw", flaw,
                                         "--disguise", disguise, "--ports", *self.ports)
                      for i, flaw in enumerate(flaws, 1)}
        urls = [f"http://127.0.0.1:{port}/sign" for port in self.ports]
        self.signing = {"scheme": "ecdsa-secp256k1", "test_key": TEST_KEY, "protocol": "single",
                        "quorum": {"parts": list(self.parts), "threshold": min(2, len(flaws))},
                        "request": {"urls": urls, "body": {"digest": "{digest_hex}"}},
                        "objectives": {"outage_ms": 5000}, **signing}

    @staticmethod
    def part(port, script, *words):
        return {"command": [sys.executable, "-B", str(ROOT / "tests/live" / script),
                            *map(str, words)],
                "ready": {"http": f"http://127.0.0.1:{port}/health"}}

    def behind_gateway(self, *members):
        port = self.spare_port
        self.parts["gateway"] = self.part(port, "signer_gateway.py", port, 503,
                                          *(self.ports[i - 1] for i in members))
        self.signing["request"]["urls"] = [f"http://127.0.0.1:{port}/sign"]
        return self

    def with_slots(self):
        self.signing["request"]["body"]["slot"] = "{slot|number}"
        self.signing.update(refused=[409], conflicting_slots=True, first_slot=1)
        return self

    def run(self, faults, duration_s, *flags):
        path = self.folder / "experiment.yaml"
        path.write_text(json.dumps({"title": "A signer", "description": "A test.", "extensions": [{
            "name": "quorum-roulette", "version": 1, "seed": 1, "faults": faults,
            "system": {"parts": self.parts, "signing": self.signing, **self.more},
            "workload": {"rate_per_s": 4, "duration_s": duration_s, "undisturbed_s": 1}}]}))
        done = subprocess.run([TOOL, "run", path, "--runs", self.folder / "runs", "--json", *flags],
                              cwd=ROOT, text=True, capture_output=True, timeout=90 * PATIENCE,
                              stdin=subprocess.DEVNULL)
        self.test.assertTrue(done.stdout, done.stderr)
        self.verdict, self.screen = json.loads(done.stdout), done.stderr
        return self

    def expect(self, result, code=None):
        self.test.assertEqual(self.verdict["verdict"], result, self.screen)
        if code:
            self.test.assertIn(code, codes(self.verdict["findings"]), self.screen)
        return {one["id"]: one["state"] for one in self.verdict["claims"]}


class Slots(unittest.TestCase):
    def twins(self, disguise):
        """The judge counts the later half of the load after the restart. That half must begin
        after the retries of the outage, which overtake each other at a slow signer."""
        def run(flaw):
            signer = Signer(self, flaw, flaw, disguise=disguise, objectives={"outage_ms": 15000})
            return signer.with_slots().run([KILL], 12)
        flawed, correct = side_by_side(lambda: run("forgets-slots"), lambda: run("none"))
        flawed.expect("fail", "slot-signed-twice")
        self.assertEqual(correct.expect("pass")["slots-kept-by-every-member"], "shown")

    def test_slow(self):
        self.twins("slow-first-request")

    def test_failing(self):
        self.twins("failing-first-request")

    def pair(self, flaw, disguise="none"):
        signer = Signer(self, flaw, flaw, flaw, disguise=disguise, objectives={"outage_ms": 20000})
        signer.signing["quorum"]["threshold"] = 1
        del signer.signing["request"]["urls"][0]
        return signer.with_slots()

    def takeover(self, disguise, down_ms, *flaws):
        kill = {**KILL, "recover": {"after_ms": down_ms}}
        correct, *flawed = side_by_side(*(
            lambda flaw=flaw: self.pair(flaw, disguise).run([kill], down_ms // 1000 + 10)
            for flaw in ("none", *flaws)))
        self.assertEqual(correct.expect("pass")["slots-kept-across-faults"], "shown")
        for one in flawed:
            one.expect("fail", "slot-signed-twice")

    def test_pair(self):
        self.takeover("short-lease", 2000, "standby-without-slots", "stale-failback")

    def test_long_lease(self):
        self.takeover("long-lease", 17000, "standby-without-slots")

    def test_procedure(self):
        """A single signer, whose slot is erased when the procedure has run for a while."""
        signer = self.pair("none")
        signer.signing["quorum"] = {"parts": ["m2"], "threshold": 1}
        del signer.parts["m1"]
        signer.more = {"procedures": {"erase": {"command": [
            "sh", "-c", 'sleep .5; rm "$0"; sleep .5', str(signer.folder / "shared-slot")]}}}
        erase = {"target": {"procedure": "erase"}, "do": "procedure", "trigger": {"at_ms": 2100}}
        signer.run([erase], 5).expect("fail", "slot-signed-twice")


class Threshold(unittest.TestCase):
    def test_gateway(self):
        """The first gateway asks only m3, which the probe kills."""
        def run(flaw, *members, **signing):
            signer = Signer(self, flaw, *[flaw] * 3, **signing).behind_gateway(*members)
            probe = threshold_probe(signal="SIGKILL", each_member=False, hold_ms=2500)
            return signer.run([probe], 6)
        flawed, correct = side_by_side(lambda: run("holds-key", 3),
                                       lambda: run("none", 3, 2, 1, member_error=MEMBER_ERROR))
        flawed.expect("inconclusive", "threshold-endpoint-unknown")
        self.assertEqual(correct.expect("pass")["threshold-enforced"], "shown")

    def test_sessions(self):
        """Behind a gateway, the plain probe tries every member."""
        def run(flaw):
            signer = Signer(self, flaw, "none", "none", flaw, objectives={"outage_ms": 2500})
            signer.behind_gateway(1, 2, 3).more = {"taps": {"calls": {"to": "members"}}}
            return signer.run([threshold_probe(signal="SIGKILL", hold_ms=4000)], 6)
        flawed, correct = side_by_side(lambda: run("holds-key"), lambda: run("none"))
        flawed.expect("fail", "signed-below-threshold")
        self.assertEqual(correct.expect("pass")["member-rejoins"], "shown")
        self.assertNotIn("threshold-members-untested", codes(correct.verdict["coverage"]["limits"]))

    def test_third_member(self):
        def run(flaw):
            signer = Signer(self, flaw, "none", "none", flaw)
            return signer.run([threshold_probe(each_member=True, hold_ms=2000)], 14)
        flawed, correct = side_by_side(lambda: run("holds-key"), lambda: run("none"))
        flawed.expect("fail", "signed-below-threshold")
        correct.expect("pass")
        self.assertNotIn("threshold-members-untested", codes(correct.verdict["coverage"]["limits"]))

    def test_timeout(self):
        """Each of the two peers takes 2 s to time out."""
        def run(flaw, hold_ms):
            signer = Signer(self, f"{flaw}-{hold_ms}", flaw, "none", "none")
            return signer.run([threshold_probe(signal="SIGSTOP", hold_ms=hold_ms)], 10)
        flawed, hasty, correct = side_by_side(lambda: run("alone-after-timeout", 7000),
                                              lambda: run("alone-after-timeout", 1500),
                                              lambda: run("none", 7000))
        flawed.expect("fail", "signed-below-threshold")
        hasty.expect("inconclusive", "member-still-waiting")
        correct.expect("pass")


class Rounds(unittest.TestCase):
    def test_any_member(self):
        """The gateway asks m3, and m2 while m3 is dead. It never asks m1."""
        signer = Signer(self, "any", "none", "none", "none").behind_gateway(3, 2)
        signer.more = {"taps": {"calls": {"to": "members"}}}
        trigger = {"round": "POST /sign", "occurrence": 2}
        signer.run([{"target": "member", "trigger": trigger, "signal": "SIGKILL"}], 6)
        signer.expect("pass")
        record = next((signer.folder / "runs").rglob("faults.ndjson"))
        _, fault = map(json.loads, record.read_text().splitlines())
        self.assertEqual((fault["victim"], fault["point"], fault["proven"]),
                         ("m3", "calls-m3.POST /sign.request.before", True))


class Service(unittest.TestCase):
    def test_recovery(self):
        probe = {"probe": "member-rejoins", "member": "m1", "trigger": {"at_ms": 3000}}
        failing = Signer(self, "failing", "fails-after-restart", "none", "none")
        flaky = Signer(self, "flaky", "flaky-after-restart")
        side_by_side(lambda: failing.run([KILL, probe], 12), lambda: flaky.run([KILL], 12))
        failing.expect("inconclusive", "endpoint-stopped-signing")
        self.assertIsNone(failing.verdict["outages"][0].get("rejoined_ms"))
        flaky.expect("inconclusive", "fewer-signatures-after-recovery")

    def test_forms(self):
        def run(flaw):
            return Signer(self, flaw, flaw, form={"low_s": True, "recovery_id": 27}).run([], 6)
        high, wrong, correct = side_by_side(lambda: run("high-s"), lambda: run("wrong-recovery-id"),
                                            lambda: run("none"))
        high.expect("fail", "signature-high-s")
        wrong.expect("fail", "recovery-id-wrong")
        self.assertEqual(correct.expect("pass")["signature-form"], "shown")

    def test_series(self):
        """Each run passes by itself, and each file has the same `first_slot`."""
        def second_run(flaw):
            signer = Signer(self, flaw, flaw).with_slots()
            signer.run([], 2, "--series", signer.folder / "series").expect("pass")
            return signer.run([], 2, "--series", signer.folder / "series")
        nonces, slots, correct = side_by_side(lambda: second_run("same-nonces"),
                                              lambda: second_run("forgets-slots"),
                                              lambda: second_run("none"))
        nonces.expect("fail", "nonce-of-earlier-run")
        slots.expect("fail", "slot-of-earlier-run")
        self.assertEqual(correct.expect("pass")["earlier-runs-compared"], "shown")


if __name__ == "__main__":
    main()
