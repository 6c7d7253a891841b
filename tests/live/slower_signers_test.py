"""A signing cluster's build held against its baseline: the same, and one that was made slower.

Invariant: nothing here depends on the speed of the machine. So few payments are made that only the
signers' returns are measured; the slower build's take four times as long as the baseline's longest,
which is more than any bound; and the disk, whose mood excuses a build, is taken out.
"""
import json
import os
import pathlib
import shutil
import subprocess
import unittest

from run_tool import PATIENCE, ROOT, TOOL, fresh_runs, main, run_folder

HERE = ROOT / "tests/live"
EXPERIMENT = HERE / "run_returns.yaml"
LINE = "recovery of signer"
PROGRAMS = ("roulette", "roulette-coordinator", "roulette-ledger")
# Whoever finds a journal takes his time to read it.
SLOWER = """#!/bin/sh
[ "$1" != --config ] || [ ! -e journal.sqlite ] || sleep {seconds:.1f}
exec '{signer}' "$@"
"""


class SlowerSigners(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs("slower-signers")
        no_sync = self.folder / "no_sync.so"
        subprocess.run(["cc", "-O2", "-shared", "-fPIC", "-o", no_sync, HERE / "no_sync.c"],
                       check=True, timeout=60)
        # The tool's own writes only: a cluster's processes get no variables of ours.
        self.environment = dict(os.environ, XDG_CONFIG_HOME=str(self.folder),
                                LD_PRELOAD=str(no_sync))

    def call(self, tool, *words):
        return subprocess.run([tool, *map(str, words)], cwd=ROOT, text=True, capture_output=True,
                              timeout=100 * PATIENCE, stdin=subprocess.DEVNULL,
                              env=self.environment)

    def held(self, tool, runs, baseline):
        """(exit code, result, line by line) of a build against the baseline."""
        done = self.call(tool, "run", EXPERIMENT, "--runs", self.folder / runs, "--baseline",
                         baseline)
        path = run_folder(self.folder / runs) / "baseline.json"
        self.assertTrue(path.exists(), done.stderr)
        report = json.loads(path.read_text())
        print(done.stderr[done.stderr.index("against the baseline"):])
        return done.returncode, report["result"], {one["what"]: one for one in report["lines"]}

    def same_build(self, baseline):
        """A machine that became twice as slow looks like a slower build, so the result that is due
        follows from the two runs' own verdicts. Too few payments are made for `holds`."""
        code, result, lines = self.held(TOOL, "same", baseline)
        line = lines.pop(LINE)
        before, now = self.recovery_ms("good")["p50"], self.recovery_ms("same")["p50"]
        self.assertEqual((line["baseline"], line["now"]), (before, now))
        self.assertGreaterEqual(line["bound"], max(2 * before, before + 250))
        self.assertEqual(line["result"] == "holds", now <= line["bound"], line)
        self.assertNotIn("worse", [other["result"] for other in lines.values()], lines)
        self.assertEqual((code, result),
                         (1, "worse") if line["result"] == "worse" else (2, "inconclusive"), line)

    def recovery_ms(self, runs):
        verdict = json.loads((run_folder(self.folder / runs) / "verdict.json").read_text())
        return verdict["recovery_ms"]["signer"]

    def slower_build(self, seconds):
        """The same programs, and a signer that starts later where it has been before."""
        built = pathlib.Path(TOOL).parent
        build = self.folder / "build"
        build.mkdir()
        for name in PROGRAMS:
            shutil.copy2(built / name, build / name)
        signer = build / "roulette-signer"
        signer.write_text(SLOWER.format(seconds=seconds, signer=built / "roulette-signer"))
        signer.chmod(0o755)
        return build / "roulette"

    def test_baseline(self):
        self.assertEqual(self.call(TOOL, "key", "new").returncode, 0)
        done = self.call(TOOL, "run", EXPERIMENT, "--runs", self.folder / "good")
        self.assertEqual(done.returncode, 0, done.stderr)
        good = run_folder(self.folder / "good")
        baseline = self.folder / "baseline.tar"
        done = self.call(TOOL, "bundle", good, "--out", baseline)
        self.assertEqual(done.returncode, 0, done.stderr)

        self.same_build(baseline)

        slower = self.slower_build(4 * self.recovery_ms("good")["max"] / 1000 + 1)
        code, result, lines = self.held(slower, "slower", baseline)
        self.assertEqual((code, result, lines[LINE]["result"]), (1, "worse", "worse"), lines)


if __name__ == "__main__":
    main()
