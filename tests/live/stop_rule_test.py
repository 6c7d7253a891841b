"""A run is broken off by a figure of its user's own, which his program prints.

Invariant: the figure is moved by the test alone; the cluster pays undisturbed all the while.
"""
import json
import signal
import time
import unittest

import run_tool
from run_tool import EXPERIMENT, PATIENCE, Tool, fresh_runs, records, run_folder, wait_for


class StopRule(unittest.TestCase):
    def test_kpi(self):
        folder = fresh_runs("stop-rule")
        figure = folder / "waiting"
        figure.write_text("3\n")
        rule = {"command": ["/bin/cat", str(figure)], "above": 100, "for_ms": 1000}
        text = EXPERIMENT.read_text().replace("duration_s: 12", "duration_s: 60").replace(
            "    expect: progress", f"    stop: [{json.dumps(rule)}]\n    expect: progress")
        (folder / "mine.yaml").write_text(text)
        with Tool(folder, "run", folder / "mine.yaml", "--runs", folder / "runs") as tool:
            history = wait_for(lambda: next(folder.glob("runs/*/history.ndjson"), None), 60,
                               "it began")
            wait_for(lambda: len(records(history)) > 20, 60, "it pays")
            self.assertFalse(tool.ended(), tool.errors())
            figure.write_text("500\n")
            crossed = time.time()
            wait_for(lambda: "above 100" in tool.errors(), 30, "the rule stops the run")
            tool.process.send_signal(signal.SIGINT)  # it must not hide the rule
            self.assertEqual(tool.wait(), 2, tool.errors())
        self.assertIn("interrupted by a signal", tool.errors())
        run = run_folder(folder / "runs")
        journal = json.loads((run / "journal.json").read_text())
        self.assertIn("above 100", journal["interruption"])
        self.assertEqual(journal["stopped_by"], "rule")
        stopped = next(event["wall_us"] for event in records(run / "events.ndjson")
                       if event["event"] == "phase" and event["name"] == "settle") / 1e6
        print(f"it struck no more {stopped - crossed:.1f} s after the figure was beyond its bound")
        self.assertLess(stopped - crossed, 5 * PATIENCE)


if __name__ == "__main__":
    run_tool.main()
