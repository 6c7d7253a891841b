"""A busy machine does not excuse a lost order, and does not make a correct service fail."""
import json
import os
import subprocess
import sys
import unittest

from run_tool import PATIENCE, ROOT, TOOL, fresh_runs, main

LOOPS_FOR_EACH_CORE = 2
BUG = "raw/reorg-not-noticed"


class Busy(unittest.TestCase):
    def setUp(self):
        for _ in range(LOOPS_FOR_EACH_CORE * os.cpu_count()):
            loop = self.enterContext(subprocess.Popen([sys.executable, "-c", "while True: pass"]))
            self.addCleanup(loop.kill)

    def test_a_lost_order_fails_and_its_twin_does_not(self):
        out = fresh_runs("busy-machine")
        environment = dict(os.environ)
        environment.pop("ROULETTE_OWN_CORES", None)  # it would hide the run queue
        done = subprocess.run(
            [ROOT / "tools/known-bugs", BUG, "--self-check", "--jobs=2", f"--roulette={TOOL}",
             f"--out={out}"], env=environment, text=True, capture_output=True,
            timeout=380 * PATIENCE)
        verdicts = {file.parent.name: json.loads(file.read_text())
                    for file in out.rglob("stdout.json")}
        self.assertEqual(len(verdicts), 2, done.stdout + done.stderr)
        for name, verdict in verdicts.items():
            violated = [one["id"] for one in verdict["claims"] if one["state"] == "violated"]
            self.assertEqual(violated, [] if "none" in name else ["no-lost-withdrawal"], name)
            self.assertIn(verdict["verdict"], ["fail"] if violated else ["pass", "inconclusive"])
        for log in out.rglob("events.ndjson"):
            self.assertIn('"stalls"', log.read_text())


if __name__ == "__main__":
    main()
