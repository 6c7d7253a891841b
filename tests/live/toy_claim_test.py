"""The claim of tests/plugins/toy_claim.cpp, which `roulette-toy` makes about stored payout runs."""
import json
import os
import pathlib
import unittest

from released_samples import RELEASED, call, unpack
from run_tool import kept_folder


class OneTransferEach(unittest.TestCase):
    def judged(self, sample):
        with kept_folder() as folder:
            unpack(RELEASED / sample, folder)
            [run] = pathlib.Path(folder).iterdir()
            done = call(folder, os.environ["ROULETTE_TOY"], "judge", run, "--json")
        rows = json.loads(done.stdout)["invariants"]
        [row] = [one for one in rows if one["id"] == "one-transfer-each"]
        return row

    def test_it_holds(self):
        row = self.judged("9151b64a/payout-pass.tar.xz")
        self.assertEqual(row["status"], "pass")
        self.assertGreater(row["checked"], 0)

    def test_it_is_violated(self):
        row = self.judged("ec9e66f5/payout-fail.tar.xz")
        self.assertEqual(row["status"], "fail")
        self.assertIn("was paid in several transfers", row["violations"][0])


if __name__ == "__main__":
    unittest.main()
