"""The benchmark of known bugs: one bug and one twin are explored, and its command's rules are
checked with a stand-in for `roulette` that reports a given exploration."""
import json
import re
import subprocess
import sys
import unittest

from ports import free_ports
from run_tool import PATIENCE, ROOT, TOOL, few_copies, fresh_runs, main

KINDS = ["SIGKILL", "SIGSTOP", "power-loss", "lose-request", "lose-answer", "delay", "duplicate",
         "late-retry", "hold-blocks", "evict", "reorganise", "lag", "partition",
         "inbound-partition", "black-hole", "connection-reset", "SIGTERM", "error-answer",
         "reject-broadcast", "confirm", "rolling-restart", "overtake"]
STAND_IN = """#!/bin/sh
[ "$1" = explore ] || exit 0
echo call >>{folder}/calls
echo "$@" >{folder}/arguments
mkdir -p exploration && cp {folder}/given.json exploration/explore.json && echo {{}}
exit {code}
"""


class Explored(unittest.TestCase):
    def roulette(self, *words):
        return subprocess.run([TOOL, *words], cwd=self.folder, text=True, capture_output=True,
                              timeout=280 * PATIENCE, stdin=subprocess.DEVNULL)

    def explore(self, flaw, kinds, hold_s=4):
        self.folder = fresh_runs(f"known-bugs-{flaw}-{hold_s}")
        (self.folder / "tests").symlink_to(ROOT / "tests")
        scope = {"parts": ["payout"], "skip": [kind for kind in KINDS if kind not in kinds],
                 "absence_ms": 1000}
        text = (ROOT / "tests/known_bugs/wallet/experiment.yaml").read_text()
        text = re.sub(r"hold_blocks_s: .*", f"hold_blocks_s: {hold_s}", text)
        (self.folder / "e.yaml").write_text(f"{text}    explore: {json.dumps(scope)}\n")
        values = dict(zip(["api_port", "node_port", "node_tap_port"], free_ports(3)), flaw=flaw,
                      timeout_s=60)  # on a busy machine, a message can be held for seconds
        done = self.roulette("explore", "e.yaml", "--out", "out", "--minutes", "15", *few_copies(),
                             *(f"--var={name}={value}" for name, value in values.items()))
        self.assertTrue((self.folder / "out/explore.json").exists(), done.stderr)
        return done, json.loads((self.folder / "out/explore.json").read_text())

    def repeated_finding(self, done, explored):
        """Two copies can fail at once, and then only one of their findings need be repeated."""
        self.assertEqual({one["code"] for one in explored["findings"]}, {"paid-twice"})
        repeated = [one for one in explored["findings"] if one["repeated_run"]]
        self.assertTrue(repeated, done.stderr)
        return repeated[0]

    def test_bug(self):
        done, explored = self.explore("batch-repeated", ["SIGKILL"])
        self.assertEqual((done.returncode, explored["verdict"]), (1, "fail"), done.stderr)
        finding = self.repeated_finding(done, explored)
        self.assertEqual([(cell["fault"], cell["victims"]) for cell in explored["cells"]
                          if cell["id"] in finding["cells"]], [("SIGKILL", ["payout"])])
        tried = [run["cells"] for run in explored["runs"]]
        self.assertGreaterEqual(tried.count(finding["cells"]), 3)
        again = self.roulette("run", f"out/{finding['reproduction']}", "--json")
        self.assertEqual(again.returncode, 1, again.stderr)
        self.assertIn("paid-twice", [one["code"] for one in json.loads(again.stdout)["findings"]])

    def test_twin(self):
        done, explored = self.explore("none", ["lose-answer", "connection-reset"])
        self.assertEqual((done.returncode, explored["verdict"]), (0, "pass"), done.stderr)
        self.assertEqual({cell["status"] for cell in explored["cells"] if cell["tier"] != "search"},
                         {"held"})
        self.assertIn("node-rpc.send.answer.before", [cell["point"] for cell in explored["cells"]])
        self.assertIn("connection-reset", [cell["fault"] for cell in explored["cells"]])
        self.check_bundle()

    def check_bundle(self):
        self.assertEqual(self.roulette("key", "new", "--key", "key.pem").returncode, 0)
        self.assertEqual(self.roulette("bundle", "out", "--key", "key.pem").returncode, 0)
        bundle = self.folder / "out.tar"
        for verifier in ([TOOL, "verify"], [sys.executable, ROOT / "tools/verify_bundle.py"]):
            checked = subprocess.run([*verifier, bundle], text=True, capture_output=True,
                                     timeout=120 * PATIENCE)
            self.assertEqual(checked.returncode, 0, checked.stdout + checked.stderr)

    def test_bug_under_long_holds(self):
        done, explored = self.explore("retry-after-lost-answer", ["lose-answer"], hold_s=11)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertRegex(self.repeated_finding(done, explored)["cells"][0],
                         r"\.sendmany\.answer\.")
        self.check_bundle()


class Command(unittest.TestCase):
    FOUND = {"invariant": "no-duplicate-payment", "cells": ["c"], "repeated_run": "runs/2",
             "after_s": 90}

    def setUp(self):
        self.folder = fresh_runs("known-bugs-command")

    def benchmark(self, code, findings, *words, runs=(), tool=ROOT / "tools/known-bugs"):
        cell = {"id": "c", "sentence": "Kill it", "status": "not-tried"}
        (self.folder / "given.json").write_text(
            json.dumps({"used_s": 120, "cells": [cell], "findings": findings, "runs": runs,
                        "verdict": "fail" if findings else "inconclusive"}))
        stand_in = self.folder / "stand-in"
        stand_in.write_text(STAND_IN.format(folder='"$(dirname "$0")"', code=code))
        stand_in.chmod(0o755)
        done = subprocess.run([sys.executable, tool, "--roulette", stand_in, "--out",
                               self.folder / "out", *words], text=True, capture_output=True,
                              timeout=30 * PATIENCE)
        return done.returncode, done.stdout

    def test_only_the_expected_finding_counts(self):
        code, table = self.benchmark(1, [self.FOUND], "wallet/keys-expire")
        self.assertEqual(code, 0)
        self.assertIn("| Kill it | 1.5 |", table)
        for findings in ([], [self.FOUND | {"invariant": "exact-amounts"}],
                         [self.FOUND | {"repeated_run": ""}], [self.FOUND | {"after_s": 301}]):
            code, table = self.benchmark(1, findings, "wallet/keys-expire", "--fresh")
            self.assertEqual(code, 1, findings)
            self.assertIn("0 of 1 bugs were found", table)

    def test_a_finding_without_an_invariant_is_named_by_its_code(self):
        other = self.FOUND | {"invariant": "", "code": "procedure-hangs"}
        self.assertIn("`procedure-hangs` instead",
                      self.benchmark(1, [other], "wallet/keys-expire")[1])

    def test_a_twin_needs_a_pass(self):
        self.assertEqual([self.benchmark(code, [], "wallet/none", "--fresh")[0]
                          for code in (0, 1, 2)], [0, 1, 1])

    def test_a_result_is_kept_and_an_error_is_not(self):
        self.assertEqual(self.benchmark(2, [], "wallet/none", runs=[{"verdict": "error"}])[0], 2)
        self.assertEqual([self.benchmark(code, [], "wallet/none")[0] for code in (70, 0, 1)],
                         [2, 0, 0])
        self.assertEqual((self.folder / "calls").read_text(), "call\n" * 3)

    def test_other_minutes_keep_what_is_still_valid(self):
        def twin(code, minutes):
            """The exit code, and whether `roulette` was called. An exploration takes 2 minutes."""
            (self.folder / "calls").unlink(missing_ok=True)
            done = self.benchmark(code, [], "wallet/none", "--twin-minutes", str(minutes))
            return done[0], (self.folder / "calls").exists()
        self.assertEqual(twin(2, 3), (1, True))
        kept = self.folder / "out/seed-1/wallet.none/exploration/kept"
        kept.touch()
        self.assertEqual([twin(0, minutes) for minutes in (1, 3)], [(1, False)] * 2)
        self.assertEqual([twin(64, 5), twin(0, 5)], [(1, True), (1, False)])  # it is complete
        self.assertEqual(twin(0, 10), (0, True))
        self.assertEqual([twin(2, minutes) for minutes in (20, 2)], [(0, False)] * 2)
        self.assertTrue(kept.exists())
        self.assertEqual(twin(2, 1), (1, True))
        self.assertFalse(kept.exists())

    def test_a_late_finding_counts_once_there_are_more_minutes(self):
        late = [self.FOUND | {"after_s": 301}]
        self.assertEqual(self.benchmark(1, late, "wallet/keys-expire")[0], 1)
        self.assertEqual(self.benchmark(64, late, "wallet/keys-expire", "--minutes", "6")[0], 0)

    def test_a_missing_program_is_a_skip(self):
        design = self.folder / "copy/tests/known_bugs/other"
        design.mkdir(parents=True)
        (design / "bugs.json").write_text(json.dumps({"needs": ["build/absent"], "bugs": []}))
        tool = self.folder / "copy/tools/known-bugs"
        tool.parent.mkdir()
        tool.write_text((ROOT / "tools/known-bugs").read_text())
        code, table = self.benchmark(0, [], tool=tool)
        self.assertEqual(code, 2)
        self.assertIn("**skipped**: build/absent is missing", table)

    def test_the_number_of_copies_is_passed_on_only_if_it_is_given(self):
        for flags in ([], ["--copies=0"], ["--copies=3"]):
            self.assertEqual(self.benchmark(0, [], "wallet/none", *flags)[0], 0)
            given = (self.folder / "arguments").read_text().split()
            self.assertEqual([word for word in given if word.startswith("--copies")], flags)
        for flags in (["--copies=-1"], ["--copies=0", "--self-check"]):
            self.assertEqual(self.benchmark(0, [], "wallet/none", *flags), (64, ""))

    def test_an_unknown_name_is_refused(self):
        self.assertEqual(self.benchmark(0, [], "wallet/absent"), (64, ""))


if __name__ == "__main__":
    main()
