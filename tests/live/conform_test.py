"""`roulette conform signer`: ours keeps every rule, and one that only seems to is caught.

Invariant: who breaks a rule is our signer under a library that breaks it: all else is kept.
"""
import json
import pathlib
import shlex
import subprocess
import unittest

import run_tool
from ports import free_ports

HERE = pathlib.Path(__file__).resolve().parent
SIGNER = pathlib.Path(run_tool.TOOL).resolve().parent / "roulette-signer"
TRIED_ONLY_BY_WHO_STARTS_IT = {"record-before-share", "bindings-survive", "new-epoch", "drains",
                               "stops-without-journal"}


def conform(*words):
    done = run_tool.roulette("conform", "signer", "--json", *words)
    return done, json.loads(done.stdout) if done.stdout else None


class Conform(unittest.TestCase):
    def outcomes(self, report):
        return {row["rule"]: row["outcome"] for row in report["rules"]}

    def test_ours(self):
        self.keeps_every_rule()

    def test_javascript(self):
        main = shlex.quote(str(HERE.parent / "npm/signer/signer.mjs"))
        self.keeps_every_rule("--scheme", "frost-tr", "--command", f"node {main}")

    def keeps_every_rule(self, *words):
        done, report = conform(*words)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(set(self.outcomes(report).values()), {"holds"})
        self.assertGreaterEqual(len(report["rules"]), 21)

    def test_one_rule_is_no_pass(self):
        done, report = conform("--rule", "own-group")
        self.assertEqual(done.returncode, 2, done.stderr)
        tried = {rule: outcome for rule, outcome in self.outcomes(report).items()
                 if outcome != "not tried"}
        self.assertEqual(tried, {"own-group": "holds"})

    def test_unsynced(self):
        with run_tool.kept_folder() as folder:
            shim = pathlib.Path(folder) / "no_sync.so"
            subprocess.run(["cc", "-O2", "-shared", "-fPIC", "-o", shim, HERE / "no_sync.c"],
                           check=True, timeout=60)
            done, report = conform("--sealed", "--command", f"env LD_PRELOAD={shim} '{SIGNER}'")
        self.assertEqual(done.returncode, 1, done.stderr)
        broken = {rule for rule, outcome in self.outcomes(report).items() if outcome == "BROKEN"}
        self.assertEqual(broken, {"record-before-share"}, done.stderr)

    def test_started_by_hand(self):
        """Files are made for one that somebody starts; what needs its death is not tried."""
        with run_tool.kept_folder() as folder:
            address = f"127.0.0.1:{free_ports(1)[0]}"
            files = pathlib.Path(folder) / "files"
            done, _ = conform(address, "--files", files, "--sealed")
            self.assertEqual(done.returncode, 2, done.stderr)
            self.assertIn("start your signer with it", done.stderr)
            config = json.loads((files / "own.json").read_text())
            self.assertEqual(config["listen"], address)
            signer = subprocess.Popen([SIGNER, "--config", files / "own.json"],
                                      stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            try:
                done, report = conform(address, "--files", files)
            finally:
                signer.terminate()
                signer.wait(30)
            self.assertEqual(done.returncode, 2, done.stderr)
            untried = {r for r, outcome in self.outcomes(report).items() if outcome == "not tried"}
            self.assertEqual(untried, TRIED_ONLY_BY_WHO_STARTS_IT)
            self.assertEqual(self.outcomes(report)["fresh-nonces"], "inconclusive")
            self.assertEqual(report["broken"], 0)

    def test_refused(self):
        for words, code, why in ((["127.0.0.1:1"], 64, "--files"),
                                 (["nowhere", "--files", "x"], 64, "ADDRESS:PORT"),
                                 (["--scheme", "single"], 64, "supports 2-of-3 signing"),
                                 (["--rule", "greting"], 64, "the rules are greeting, "),
                                 (["--command", "echo no disk"], 2, "its log: no disk")):
            done, _ = conform(*words)
            self.assertEqual(done.returncode, code, (words, done.stderr))
            self.assertIn(why, done.stderr)


if __name__ == "__main__":
    unittest.main()
