"""Whole runs on a signer with a queue, a rate limit and child keys (queue_signer.py)."""
import json
import subprocess
import sys
import unittest

from ports import free_ports
from queue_signer import XPUB
from run_tool import PATIENCE, ROOT, TOOL, fresh_runs, main


class Queue(unittest.TestCase):
    def check(self, scheme, mode, expected, said):
        folder, (port,) = fresh_runs("queue-" + mode), free_ports(1)
        folder.mkdir(parents=True, exist_ok=True)
        url = f"http://127.0.0.1:{port}/"
        part = {"command": [sys.executable, "-B", str(ROOT / "tests/live/queue_signer.py"),
                            str(port), scheme, mode], "ready": {"http": url + "health"}}
        signing = {"scheme": scheme, "test_key": XPUB, "protocol": "single", "wait_for_open_s": 5,
                   "quorum": {"parts": ["signer"], "threshold": 1},
                   "request": {"url": url + "jobs", "save": {"job": "/job"},
                               "body": {"id": "{id}", "digest": "{digest_hex}", "path": "{path}"}},
                   "status": {"url": "/status", "body": {"job": "{job}"},
                              "signed": {"/state": "signed"}}}
        path = folder / "experiment.yaml"
        path.write_text(json.dumps({"title": "Queue", "description": "A test.", "extensions": [
            {"name": "quorum-roulette", "version": 1, "seed": 1, "faults": [],
             "system": {"parts": {"signer": part}, "signing": signing},
             "workload": {"rate_per_s": 8, "duration_s": 4, "undisturbed_s": 1}}]}))
        done = subprocess.run([TOOL, "run", path, "--runs", folder / "runs", "--json"], cwd=ROOT,
                              text=True, capture_output=True, timeout=90 * PATIENCE,
                              stdin=subprocess.DEVNULL)
        self.assertTrue(done.stdout, done.stderr)
        self.assertEqual(json.loads(done.stdout)["verdict"], expected, done.stderr)
        self.assertIn(said, done.stdout)

    def test_correct(self):
        self.check("bip340", "correct", "pass", "no-lost-job")

    def test_drops(self):
        self.check("ecdsa-secp256k1", "drops", "fail", "job-never-ended")

    def test_limited(self):
        self.check("ecdsa-secp256k1", "limited", "pass", "load-lowered")

    def test_repeats(self):
        self.check("ecdsa-secp256k1", "repeats", "fail", "signing-nonce-reused")


if __name__ == "__main__":
    main()
