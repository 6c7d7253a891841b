"""All shares of a paying cluster are lost at once and come back from backups, its records show it,
and records that do not are no pass.
"""
import json
import unittest

import run_tool
from restore_drill_test import lighter
from run_tool import fresh_runs, records, roulette, run_folder, verify_by_both

DRILL = run_tool.ROOT / "chaos/experiments/backup-drill.yaml"


class BackupDrill(unittest.TestCase):
    def test_drill(self):
        runs = fresh_runs("backup-drill")
        done = roulette("run", lighter(DRILL, runs), "--runs", runs)
        run = run_folder(runs)
        verdict = json.loads((run / "verdict.json").read_text())
        self.assertEqual((done.returncode, verdict["reasons"]), (0, []), done.stderr)
        self.assertIn("5 signers lost their shares at once and sign again", done.stderr)
        moments = [e.get("moment") for e in records(run / "events.ndjson") if e["event"] == "fault"]
        self.assertEqual([moment for moment in moments if str(moment).startswith("share_")],
                         ["share_gone"] * 5 + ["share_restored"] * 5)
        storage, = (one for one in verify_by_both(self, run)["controls"]["entries"]
                    if one["reference"] == "1.03")
        self.assertIn("restored from backups and signed again (faults: 5 ", storage["evidence"][0])
        self.judged_without(run)

    def judged_without(self, run):
        """The same records, had one share never been gone."""
        events = run / "events.ndjson"
        events.write_text(events.read_text().replace('"moment":"share_gone"', '"moment":"sent"', 1))
        done = roulette("judge", run)
        self.assertEqual(done.returncode, 2, done.stdout + done.stderr)
        self.assertIn("does not show that its share was gone", done.stdout + done.stderr)


if __name__ == "__main__":
    unittest.main()
