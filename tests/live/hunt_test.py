"""A few pairs of tools/hunt: each flaw does damage and is caught, and its twin passes."""
import subprocess
import sys
import unittest

from run_tool import PATIENCE, ROOT, TOOL, fresh_runs, main


class Pairs(unittest.TestCase):
    def hunt(self, pair):
        done = subprocess.run([sys.executable, ROOT / "tools/hunt", "--roulette", TOOL, "--jobs=2",
                               "--out", fresh_runs("hunt"), pair], text=True, capture_output=True,
                              timeout=100 * PATIENCE, stdin=subprocess.DEVNULL)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("1 flaws caught, 1 twins right", done.stdout)

    def test_known_bug(self):
        self.hunt("raw/broadcast-before-record+errors-under-200")

    def test_account(self):
        self.hunt("accounts/refuses+second-replica")

    def test_signer(self):
        self.hunt("toy/nonces-on-disk+gateway-503")


if __name__ == "__main__":
    main()
