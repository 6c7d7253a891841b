"""The shipped signing experiments, run as a reader would: the toy group with each planted flaw and
without it, a SoftHSM signer beside it, @frostr/bifrost, and the FROST group over NATS.

Invariant: only the ports differ from the shipped files.
"""
import json
import os
import re
import shutil
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from ports import free_ports
from run_tool import PATIENCE, ROOT, TOOL, fresh_runs, main, run_folder
from system_test import connects

SHIPPED = ROOT / "chaos/experiments/signing"
PORT = re.compile(r"\b28[123]\d\d\b")


class Copy:
    """A working folder with a copy of the shipped files, on free ports."""

    def __init__(self, test, name):
        self.test, self.folder = test, fresh_runs("signer-" + name)
        shutil.copytree(SHIPPED, self.folder, dirs_exist_ok=True,
                        ignore=shutil.ignore_patterns("node_modules", "runs", "__pycache__"))
        (self.folder / "node_modules").symlink_to(ROOT / "tests/npm/node_modules")
        self.ports, spare = {}, free_ports(24)

        def free(found):
            if found[0] not in self.ports:
                self.ports[found[0]] = str(spare.pop())
            return self.ports[found[0]]
        for file in self.folder.glob("**/*.yaml"):
            text = file.read_text().replace("--member", "--ports 28101 28102 28103 --member")
            file.write_text(PORT.sub(free, text))

    def call(self, *words, inside=".", timeout=100 * PATIENCE):
        return subprocess.run([*map(str, words)], cwd=self.folder / inside, text=True,
                              capture_output=True, stdin=subprocess.DEVNULL, timeout=timeout)

    def run(self, file, *flags, timeout=100 * PATIENCE):
        """Runs the file in its own folder; nothing may be left listening."""
        path = self.folder / file
        done = self.call(TOOL, "run", path.name, "--runs", self.folder / "results", "--keep",
                         *flags, inside=path.parent, timeout=timeout)
        tap = self.ports["28210"]
        if connects(int(tap)):  # a tap outlives its run
            self.call(TOOL, "tap", "stop", "127.0.0.1:" + tap)
        self.output = done.stdout + done.stderr
        self.test.assertEqual([port for port in self.ports.values() if connects(int(port))], [])
        self.test.assertIn(done.returncode, (0, 1, 2), self.output)
        self.results = run_folder(self.folder / "results")
        self.test.assertTrue((self.results / "verdict.json").exists(), self.output)
        self.exit_code = done.returncode
        self.verdict = json.loads((self.results / "verdict.json").read_text())
        return self

    def invariants(self, status):
        return [one["id"] for one in self.verdict["invariants"] if one["status"] == status]

    def expect(self, *failed):
        """Exactly these invariants fail; without any, the run passes."""
        expected = (1, "fail") if failed else (0, "pass")
        self.test.assertEqual((self.exit_code, self.verdict["verdict"]), expected, self.output)
        self.test.assertCountEqual(self.invariants("fail"), failed, self.output)
        self.expect_authentic_bundle()
        return self

    def expect_authentic_bundle(self):
        def output_of(*words):
            done = self.call(*words)
            self.test.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            return done.stdout
        trust = output_of(TOOL, "key", "new", "--key", "operator.pem").split()[1]
        output_of(TOOL, "bundle", self.results, "--key", "operator.pem", "--out", "bundle.tar")
        found = json.loads(output_of(TOOL, "verify", "bundle.tar", "--trust", trust, "--json"))
        self.test.assertEqual((found["consistent"], found["pinned"], found["verdict"]),
                              (True, True, self.verdict["verdict"]))
        self.python_says = output_of(sys.executable, "-B", "-I", ROOT / "tools/verify_bundle.py",
                                     "bundle.tar", "--trust", trust)

    def log(self, part):
        return (self.results / "work" / f"{part}.log").read_text()


def side_by_side(*jobs):
    """The runs mostly wait, so they share their time."""
    with ThreadPoolExecutor(len(jobs)) as pool:
        return list(pool.map(lambda job: job(), jobs))


class Toy(unittest.TestCase):
    def check_twins(self, flaw, invariant, alarm=None):
        flawed, correct = side_by_side(
            lambda: Copy(self, flaw).run(flaw + ".yaml"),
            lambda: Copy(self, flaw + "-twin").run(flaw + ".yaml", "--var", "flaw=none"))
        self.assertEqual("VIOLATION  " + invariant in flawed.expect(invariant).python_says,
                         invariant not in ("threshold-enforced", "member-rejoins"))
        self.assertNotIn("VIOLATION", correct.expect().python_says)
        self.assertIn(invariant, correct.invariants("pass"), correct.output)
        self.assertNotIn("ALARM", correct.output)
        if alarm:
            self.assertIn("ALARM " + alarm, flawed.output)

    def test_nonces_on_disk(self):
        self.check_twins("nonces-on-disk", "nonce-unique", "nonce-reused")

    def test_keeps_key(self):
        self.check_twins("keeps-key", "threshold-enforced")

    def test_never_rejoins(self):
        self.check_twins("never-rejoins", "member-rejoins")

    def test_no_fsync(self):
        self.check_twins("no-fsync", "one-signature-per-slot", "conflicting-signature")

    def test_stale_digest(self):
        self.check_twins("stale-digest", "signature-valid")


class SoftHsm(unittest.TestCase):
    def test_compare(self):
        copy = Copy(self, "compare")
        done = copy.call(TOOL, "compare", "compare-softhsm.yaml", "compare-group.yaml", "--json")
        self.assertEqual(done.returncode, 0, done.stderr)
        single, group = json.loads(done.stdout)["schemes"]
        self.assertEqual((single["name"], group["name"]), ("compare-softhsm", "compare-group"))
        self.assertGreaterEqual(single["longest_stall_ms"], 2000, "it was down for that long")
        self.assertLess(group["longest_stall_ms"], single["longest_stall_ms"])
        for variant in (single, group):
            folder = copy.folder / variant["repeats"][0]["folder"]
            stated, = json.loads((folder / "verdict.json").read_text())["outages"]
            self.assertEqual(variant["stall_by_blow"]["SIGKILL restart"]["ms"],
                             stated["service_outage_ms"])


class Bifrost(unittest.TestCase):
    """The shipped experiments on version 2.0.2."""

    def run_it(self, name, call="sign"):
        copy = Copy(self, f"bifrost-{name}-{call}")
        copy.run(f"bifrost/{name}.yaml", "--var", "call=" + call).expect_authentic_bundle()
        self.assertIn("signature-valid", copy.invariants("pass"), copy.output)
        self.assertIn("nonce-unique", copy.invariants("not-exercised"), copy.output)
        return copy

    def test_slow_round(self):
        """On a slow machine, the queue stops even before the fault."""
        queued, direct = side_by_side(lambda: self.run_it("delay-share"),
                                      lambda: self.run_it("delay-share", "sign_batch"))
        self.assertEqual(queued.invariants("fail"), ["quorum-continuity"], queued.output)
        self.assertEqual(direct.verdict["verdict"], "pass", direct.output)
        self.assertEqual(direct.verdict["faults"]["proven"], 1, direct.output)

    def test_kills(self):
        member, relay = side_by_side(lambda: self.run_it("kill-in-round"),
                                     lambda: self.run_it("kill-relay", "sign_batch"))
        for run in (member, relay):
            self.assertEqual(run.verdict["faults"]["proven"], 1, run.output)
        # Rounds with the dead peer hang. Whether enough of them follow each other is chance.
        self.assertGreater(member.verdict["load"]["indeterminate"], 0, member.output)
        self.assertIn(member.invariants("fail"), ([], ["quorum-continuity"]), member.output)
        self.assertEqual(relay.invariants("fail"), ["quorum-continuity"], relay.output)
        self.assertIn("socket is closed", relay.log("member-1"))

    def test_probes(self):
        rejoin, threshold = side_by_side(lambda: self.run_it("rejoin", "sign_batch"),
                                         lambda: self.run_it("threshold", "sign_batch"))
        self.assertIn("member-rejoins", rejoin.invariants("fail"), rejoin.output)
        self.assertIn("failed to derive secret from nonce code", rejoin.log("member-1"))
        self.assertIn("threshold-enforced", threshold.invariants("pass"), threshold.output)


class NatsFrost(unittest.TestCase):
    """One run at a time, because five members that start together need the processor."""

    def run_it(self, name, flaw):
        with mock.patch.dict(os.environ, PATH=f"{ROOT}/build/nats/usr/sbin:{os.environ['PATH']}"):
            return Copy(self, f"nats-frost-{name}-{flaw}").run(
                f"nats-frost/{name}.yaml", "--var", "flaw=" + flaw, timeout=300 * PATIENCE)

    def test_correct(self):
        run = self.run_it("experiment", "none").expect()
        for invariant in ("threshold-enforced", "member-rejoins", "quorum-continuity"):
            self.assertIn(invariant, run.invariants("pass"), run.output)

    def test_never_chosen_again(self):
        run = self.run_it("experiment", "never-chosen-again")
        self.assertEqual(run.verdict["verdict"], "fail", run.output)
        self.assertLessEqual(set(run.invariants("fail")), {"member-rejoins", "quorum-continuity"},
                             run.output)

    def test_whole_key(self):
        self.run_it("experiment", "whole-key").expect("threshold-enforced")

    def test_restore(self):
        correct = self.run_it("restore", "none").expect()
        self.assertIn("member-rejoins", correct.invariants("pass"), correct.output)
        self.run_it("restore", "nonces-on-disk").expect("nonce-unique")


if __name__ == "__main__":
    main()
