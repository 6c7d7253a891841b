"""`roulette escalate` on the shipped payout service: its steps, what opens a level of the ladder,
and a search to the end of its budget.

Invariant: the search's objective is one that any machine meets; where a service breaks is a matter
of tests/unit.

  escalate_test.py SMALL_BUNDLE Ladder.TEST
"""
import json
import os
import re
import subprocess
import sys
import unittest

import run_tool
from ports import free_ports
from run_tool import PATIENCE, ROOT, TOOL, fresh_runs

SHIPPED = ROOT / "chaos/experiments/payout/careful.yaml"
POINT = "{point: node-rpc.sendrawtransaction.answer.before, occurrence: 2}"
PORTS = ("28443", "28500", "28080")  # the node's, the tap's, the service's


class Ladder(unittest.TestCase):
    small_bundle = ""
    rules = {}

    def setUp(self):
        self.folder = fresh_runs("escalate-" + self.id().rsplit(".", 1)[-1])
        self.file = self.folder / "service.yaml"
        self.file.write_text(SHIPPED.read_text().replace(POINT, "{at_ms: 8000}"))

    def escalate(self, *words):
        return self.tool("escalate", self.file, "--runs", "none", *words)

    def tool(self, *words):
        return subprocess.run([TOOL, *map(str, words)], cwd=self.folder, text=True,
                              capture_output=True, timeout=250 * PATIENCE, stdin=subprocess.DEVNULL,
                              env=dict(os.environ, XDG_CONFIG_HOME=str(self.folder), **self.rules))

    def refused(self, words, *arguments, code=2):
        done = self.escalate(*arguments)
        self.assertEqual(done.returncode, code, done.stderr)
        self.assertIn(words, done.stderr)
        self.assertFalse((self.folder / "none").exists(), "something was run")

    def test_ladder(self):
        done = self.escalate("--dry-run")
        self.assertEqual(done.stdout.splitlines(),
                         ["SIGTERM, 1 time, 1 at once", "SIGKILL, 1 time, 1 at once"], done.stderr)
        self.refused("roulette key new")
        self.refused("needs a verified run one level below", "--from", "SIGKILL")
        self.refused("has no fault that severe", "--from", "loss", code=64)
        subprocess.run([self.small_bundle, self.folder], check=True, capture_output=True,
                       timeout=60)
        below = ["--from", "SIGKILL", "--below"]
        self.refused("is a run of a different system", *below, self.folder / "pass.tar")
        self.refused("has the verdict fail", *below, self.folder / "twice.tar")
        archive = bytearray((self.folder / "system.tar").read_bytes())
        archive[len(archive) // 2] ^= 1
        (self.folder / "forged.tar").write_bytes(archive)
        self.refused("not authentic", *below, self.folder / "forged.tar")
        self.refused("none.tar", *below, self.folder / "none.tar")

    def test_search(self):
        """Asked to stop, then killed, each again under another seed; the second level is opened by
        a bundle that the search made of the first. One approved plan covers just that."""
        given = dict(zip(PORTS, map(str, free_ports(len(PORTS)))))
        text = self.file.read_text().replace("at_ms: 8000", "at_ms: 4000")
        text = text.replace("duration_s: 15", "duration_s: 12")
        text = text.replace("mine_every_ms: 500", "mine_every_ms: 500, hold_blocks_s: 4")
        text = text.replace("paid_within_s: 20", "paid_within_s: 10")
        self.file.write_text(re.sub("|".join(PORTS), lambda m: given[m[0]], text))
        self.assertEqual(self.tool("key", "new").returncode, 0)
        search = ("escalate", self.file, "--availability", 1, "--json")
        self.govern()
        self.assertIn("needs a plan with 1 approvals", self.tool(*search).stderr)
        plan = self.tool("govern", "plan", self.file, "--search")
        self.assertEqual(plan.returncode, 0, plan.stderr)
        shown = self.tool("govern", "approve", plan.stdout.split()[1][:-1], "--key", "bob.pem")
        self.assertIn("SIGKILL, 1 time, 1 at once", shown.stdout, shown.stderr)
        self.assertIn("has no such step", self.tool("run", self.file, "--seed", 99999).stderr)
        done = self.tool(*search)
        self.assertEqual(done.returncode, 0, done.stderr)
        report = json.loads(done.stdout)
        self.assertEqual(report["breaking_point"], "SIGKILL, 1 time, 1 at once")
        self.assertTrue(report["confirmed"] and report["held_to_the_end_of_the_budget"])
        self.assertEqual([trial["step"] for trial in report["trials"]], [0, 1, 1])
        self.assertEqual(self.tool("verify", report["trials"][0]["run"] + ".tar").returncode, 0)

    def govern(self):
        self.assertEqual(self.tool("key", "new", "--key", "bob.pem").returncode, 0)
        founded = self.tool("govern", "init", "rules", "--approvals", 1, "--person",
                            "ada:operator:quorum-roulette/operator.pem", "--person",
                            "bob:approver:bob.pem")
        self.assertEqual(founded.returncode, 0, founded.stderr)
        self.rules = {"ROULETTE_GOVERN": str(self.folder / "rules")}

    def test_no_budget(self):
        """What strikes at a point says nothing of how often may be struck."""
        self.file.write_text(SHIPPED.read_text())
        self.refused("give this fault a time", "--json", code=64)


if __name__ == "__main__":
    Ladder.small_bundle = sys.argv.pop(1)
    run_tool.main()
