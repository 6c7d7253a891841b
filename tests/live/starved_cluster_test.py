"""A correct cluster on a starved machine may be inconclusive, but does not fail and loses nothing.

Invariant: the run must have recorded its starvation. It starts and ends at full speed.
"""
import contextlib
import json
import os
import subprocess
import sys
import unittest
from unittest import mock

from run_tool import ROOT, Tool, fresh_runs, main, records, roulette

sys.path.insert(0, str(ROOT / "tools"))
import core_quota  # noqa: E402

STARVED_CORES = 0.2  # an idle cluster takes 0.08
STARVED_S = 30  # from the first response, into the wait for the last payments


class Starved(unittest.TestCase):
    def setUp(self):
        self.cores = len(os.sched_getaffinity(0))
        try:
            self.allow = self.enterContext(core_quota.cores_shared(self.cores, [os.getpid()]))
        except OSError as problem:
            self.skipTest(str(problem))
        self.enterContext(mock.patch.dict(os.environ))
        os.environ.pop("ROULETTE_OWN_CORES", None)  # it would hide the run queue
        self.runs = fresh_runs("starved")

    def expect_no_fail(self, *arguments):
        with Tool(self.runs, "run", *arguments, "--runs", self.runs) as tool:
            run = tool.wait_load(self.runs, answers=1)
            self.allow(STARVED_CORES)
            with contextlib.suppress(subprocess.TimeoutExpired):
                tool.process.wait(STARVED_S)
            self.allow(self.cores)
            code = tool.wait(60)
        said = tool.out_path.read_text() + tool.errors()
        verdict = json.loads((run / "verdict.json").read_text())
        self.assertIn((code, verdict["verdict"]), [(0, "pass"), (2, "inconclusive")], said)
        self.assertNotIn("LOST", said)
        self.assertNotIn("ALARM", said)
        self.assertGreater(verdict["load"]["acknowledged"], 0, said)
        under_load = [event for event in records(run / "events.ndjson")
                      if event["event"] == "phase" and event["name"] in ("disturbed", "drain")]
        self.assertTrue(any(phase.get("stalls") for phase in under_load), under_load)

    def test_tutorial(self):
        experiment = self.runs / "mine.yaml"
        written = roulette("init", experiment)
        self.assertEqual(written.returncode, 0, written.stderr)
        self.expect_no_fail(experiment, "--duration", 20)

    def test_dkls(self):
        self.expect_no_fail(ROOT / "tests/live/run_dkls.yaml")


if __name__ == "__main__":
    main()
