"""A payout service, its slower build, and the careless one: held against a baseline, put into a
year, and written up as a post-mortem.

Invariant: nothing here depends on the speed of the machine: the slower build waits for longer than
any objective, and whether a build holds against itself is a matter of tests/unit.
"""
import json
import os
import re
import subprocess
import unittest

from ports import free_ports
from run_tool import PATIENCE, ROOT, TOOL, fresh_runs, main, run_folder

SHIPPED = ROOT / "chaos/experiments/payout"
PORTS = ("28443", "28500", "28080")  # the node's, the tap's, the service's


class Programme(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs("programme-" + self.id().rsplit(".", 1)[-1])
        self.environment = dict(os.environ, XDG_CONFIG_HOME=str(self.folder))
        self.ports = dict(zip(PORTS, map(str, free_ports(len(PORTS)))))

    def tool(self, *words):
        return subprocess.run([TOOL, *map(str, words)], cwd=self.folder, text=True,
                              capture_output=True, timeout=250 * PATIENCE,
                              stdin=subprocess.DEVNULL, env=self.environment)

    def experiment(self, name, changes=()):
        text = (SHIPPED / (name + ".yaml")).read_text()
        for old, new in changes:
            self.assertIn(old, text)
            text = text.replace(old, new)
        path = self.folder / (name + ".yaml")
        path.write_text(re.sub("|".join(PORTS), lambda m: self.ports[m[0]], text))
        return path

    def bundle(self, run, name):
        done = self.tool("bundle", run, "--out", self.folder / name)
        self.assertEqual(done.returncode, 0, done.stderr)
        return self.folder / name

    def held(self, path, runs, baseline):
        """(exit code, result, line by line) of a build against the baseline."""
        done = self.tool("run", path, "--runs", runs, "--baseline", baseline)
        report = json.loads((run_folder(self.folder / runs) / "baseline.json").read_text())
        return done.returncode, report["result"], {line["what"]: line for line in report["lines"]}

    def test_baseline(self):
        """A build that pays somebody twice is worse than its baseline, and one that was made slower
        on purpose never holds against it."""
        self.assertEqual(self.tool("key", "new").returncode, 0)
        good = self.experiment("careful")
        done = self.tool("run", good, "--runs", "good")
        self.assertEqual(done.returncode, 0, done.stderr)
        baseline = self.bundle(run_folder(self.folder / "good"), "baseline.tar")
        self.refusals(good, baseline)
        code, result, lines = self.held(self.experiment("careless"), "weak", baseline)
        self.assertEqual((code, result), (1, "worse"), lines)
        self.assertEqual(lines["invariants that hold"]["why"], "violated: no-duplicate-payment")
        slow = self.experiment("careful", [("$ROULETTE_EXPERIMENTS/payout/payout_service.py",
                                            str(ROOT / "tests/live/slow_payout.py"))])
        code, result, lines = self.held(slow, "slow", baseline)
        self.assertIn((code, result), ((1, "worse"), (2, "inconclusive")), lines)
        calm = lines["median before the first fault"]
        self.assertTrue(calm["now"] is None or calm["now"] > 1500, calm)

    def refusals(self, good, baseline):
        """What is no baseline is refused before anything starts."""
        def refused(code, words, *arguments):
            done = self.tool("run", good, "--runs", "none", *arguments)
            self.assertEqual(done.returncode, code, done.stderr)
            self.assertIn(words, done.stderr)
            self.assertFalse((self.folder / "none").exists())
        archive = bytearray(baseline.read_bytes())
        archive[len(archive) // 2] ^= 1
        forged = self.folder / "forged.tar"
        forged.write_bytes(archive)
        refused(2, "not authentic", "--baseline", forged)
        refused(64, "none.tar", "--baseline", self.folder / "none.tar")
        refused(2, "the trusted key is", "--baseline", baseline, "--trust", "SHA256:" + "0" * 64)
        refused(64, "--baseline", "--trust", "SHA256:" + "0" * 64)
        text = good.read_text()
        good.write_text(text.replace("occurrence: 2", "occurrence: 3"))
        refused(2, "a different test; it differs in its faults", "--baseline", baseline)
        good.write_text(text)

    def test_year(self):
        """A careless service fails, gets a post-mortem, and appears on the year's page until a
        later run with the same faults passes."""
        self.assertEqual(self.tool("key", "new").returncode, 0)
        done = self.tool("run", self.experiment("careless"), "--runs", "failed")
        self.assertEqual(done.returncode, 1, done.stderr)
        failed = run_folder(self.folder / "failed")
        done = self.tool("postmortem", failed)
        self.assertEqual(done.returncode, 0, done.stderr)
        postmortem, runbook = ((self.folder / name).read_text() for name in done.stdout.split())
        self.assertIn("PAID TWICE", postmortem)
        self.assertIn("### A payment was made twice", runbook)
        self.assertEqual(self.tool("postmortem", failed).returncode, 64, "it writes over drafts")
        self.bundle(failed, "march.tar")
        (self.folder / "programme.yaml").write_text(self.programme(""))
        done = self.tool("programme", ".")
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn("march.tar failed and no finding names it", done.stderr)
        (self.folder / "programme.yaml").write_text(self.programme(
            "findings:\n  - {id: F-1, service: payouts, found_in: march.tar, what: twice,"
            " owner: Ana, deadline: 2999-01-01}\n"))
        done = self.tool("programme", ".")
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn("F-1 is open until 2999-01-01 (Ana)", done.stderr)
        report = json.loads((self.folder / "programme.json").read_text())
        self.assertEqual(report["findings"][0]["state"], "open")
        self.assertGreater(report["services"][0]["worst_recovery_ms"], 0)
        self.assertIn("F-1", (self.folder / "programme.html").read_text())

    @staticmethod
    def programme(findings):
        return ("format: roulette-programme\nversion: 1\ntitle: a year\nfrom: 2020-01-01\n"
                "to: 2999-12-31\nservices:\n  payouts: {operated_by: Ana, "
                "recovery_objective_s: 3600}\ntests:\n"
                "  - {bundle: march.tar, service: payouts, tested_by: Ben, reason: a test}\n"
                + findings)


if __name__ == "__main__":
    main()
