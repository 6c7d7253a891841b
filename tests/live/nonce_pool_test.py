"""Whole runs on a signer whose nonces are in a file (nonce_pool_signer.py).

Invariant: the data directory is made here, below the test's own folder.
"""
import json
import os
import subprocess
import sys
import unittest

from ports import free_ports
from run_tool import PATIENCE, ROOT, TOOL, fresh_runs, main, records, run_folder

KEY = "79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798"


class NoncePool(unittest.TestCase):
    def verdict_of(self, words, faults, workload, nonces=2000):
        folder = fresh_runs("nonce-pool-" + self.id().rsplit(".", 1)[-1])
        (port,), data = free_ports(1), folder / "data"
        data.mkdir(parents=True)
        (data / "pool").write_bytes(os.urandom(31 * nonces))
        url = f"http://127.0.0.1:{port}/"
        part = {"command": [sys.executable, "-B", str(ROOT / "tests/live/nonce_pool_signer.py"),
                            str(data), str(port), *words],
                "ready": {"http": url + "health"}, "data": {"dir": str(data), "disposable": True}}
        signing = {"scheme": "bip340", "test_key": KEY, "protocol": "single",
                   "quorum": {"parts": ["signer"], "threshold": 1},
                   "request": {"url": url + "sign", "body": {"digest": "{digest_hex}"}},
                   "objectives": {"outage_ms": 8000}}
        path = folder / "experiment.yaml"
        path.write_text(json.dumps({"title": "Nonces", "description": "A test.", "extensions": [
            {"name": "quorum-roulette", "version": 1, "seed": 1, "faults": faults,
             "system": {"parts": {"signer": part}, "signing": signing}, "workload": workload}]}))
        done = subprocess.run([TOOL, "run", path, "--runs", folder / "runs", "--json"], cwd=ROOT,
                              text=True, capture_output=True, timeout=90 * PATIENCE,
                              stdin=subprocess.DEVNULL)
        self.assertTrue(done.stdout, done.stderr)
        self.run_dir, self.errors = run_folder(folder / "runs"), done.stderr
        verdict = json.loads(done.stdout)
        self.assertEqual(verdict["faults"]["proven"], len(faults), done.stderr)
        return verdict


class PowerLoss(NoncePool):
    def after_power_loss(self, *words):
        return self.verdict_of(
            words, [{"target": {"part": "signer"}, "trigger": {"at_ms": 2000},
                     "signal": "power-loss"}],
            {"rate_per_s": 3, "duration_s": 5, "undisturbed_s": 1})

    def reuses_a_nonce(self, how):
        verdict = self.after_power_loss(how, "unsynced")
        self.assertEqual(verdict["verdict"], "fail", self.errors)
        self.assertIn("signing-nonce-reused", [one["code"] for one in verdict["findings"]])
        (fault,) = records(self.run_dir / "faults.ndjson")
        self.assertEqual(fault["proof"]["dropped"]["files"], 1)

    def test_truncates(self):
        self.reuses_a_nonce("truncate")

    def test_rewrites(self):
        self.reuses_a_nonce("rewrite")

    def test_syncs(self):
        self.assertEqual(self.after_power_loss("truncate", "synced")["verdict"], "pass",
                         self.errors)


class SlowSigner(NoncePool):
    def test_has_enough_nonces(self):
        """It is asked for about 10 signatures, and has 40 nonces."""
        verdict = self.verdict_of(
            ["overwrite", "synced", "0.6"],
            [{"target": {"part": "signer"}, "trigger": {"at_ms": 4000}, "signal": "SIGKILL"}],
            {"rate_per_s": 1, "duration_s": 10, "undisturbed_s": 2}, nonces=40)
        self.assertEqual(verdict["verdict"], "pass", self.errors)
        history = records(self.run_dir / "history.ndjson")
        keys = [one for one in history if one.get("type") == "key"]
        heartbeats = [one for one in keys if one.get("purpose") == "heartbeat"]
        self.assertLessEqual(len(heartbeats), len(keys) - len(heartbeats))


if __name__ == "__main__":
    main()
