"""A signer that lost everything signs again in a run that pays, and its records show it; one that
does not is no pass.
"""
import json
import pathlib
import unittest

import run_tool
from run_tool import fresh_runs, records, roulette, run_folder, verify_by_both

DRILL = run_tool.ROOT / "chaos/experiments/restore-drill.yaml"
# The books are no part of it: one replica, which costs a third.
LIGHTER = {"ledgers: 3, log: etcd": "ledgers: 1, log: sqlite",
           "ledgers: 1, etcd: 1, bitcoind": "ledgers: 0, etcd: 0, bitcoind"}


def lighter(drill, runs):
    """A copy of the experiment that costs less."""
    text = drill.read_text()
    for heavy, light in LIGHTER.items():
        text = text.replace(heavy, light)
    assert "log: sqlite" in text, text
    copy = runs / drill.name
    copy.write_text(text)
    return copy


class RestoreDrill(unittest.TestCase):
    def test_drill(self):
        runs = fresh_runs("restore-drill")
        done = roulette("run", lighter(DRILL, runs), "--runs", runs)
        run = run_folder(runs)
        verdict = json.loads((run / "verdict.json").read_text())
        self.assertEqual((done.returncode, verdict["reasons"]), (0, []), done.stderr)
        self.assertRegex(done.stderr, r"signer-1 lost everything and signed \d+ payments since")
        steps = [e for e in records(run / "events.ndjson") if e["event"] == "renewal"]
        over = [e["name"] for e in steps if e["moment"] == "goes_over"]
        self.assertEqual(over[-1], "signer-1", "the lost one comes last")
        self.assertEqual(len(set(over)), 7, "all signers and coordinators")
        kinds = [r["kind"] for r in records(run / "state/signer-1.ndjson")]
        self.assertEqual(kinds[:2], ["reprovisioned", "imported_binding"])
        self.assertIn("signing_record", kinds)
        verify_by_both(self, run)
        self.judged_without(run)

    def judged_without(self, run):
        """The same records, had the signer come back with the journal that it lost."""
        state = pathlib.Path(run, "state")
        (before,) = state.glob("signer-1.before-*.ndjson")
        (state / "signer-1.ndjson").write_bytes(before.read_bytes())
        done = roulette("judge", run)
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertIn("a journal that was not rebuilt from those of other signers",
                      done.stdout + done.stderr)


if __name__ == "__main__":
    unittest.main()
