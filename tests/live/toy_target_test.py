"""The kind of target of tests/plugins/toy_target, from its file to its pages, in `roulette-toy`.

Invariant: the programs that lack this kind neither check its bundles nor call them forged.
"""
import json
import os
import shutil
import socket
import subprocess
import sys
import unittest
from unittest import mock

import run_tool
from ports import free_ports
from run_tool import ONE_CELL, PATIENCE, ROOT, TOOL, fresh_runs, run_folder, wait_for
from serve_test import Server

TOY = os.environ.get("ROULETTE_TOY", str(ROOT / "build/release/bin/roulette-toy"))
SOURCE = ROOT / "tests/plugins/toy_target"
PYTHON_VERIFIER = (sys.executable, "-B", "-I", ROOT / "tools/verify_bundle.py")


class Supervised(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs("toy-target-" + self.id().rsplit(".", 1)[-1])
        self.runs, self.status = self.folder / "runs", self.folder / "store.status"
        shutil.copy(SOURCE / "supervise.py", self.folder)
        shutil.copy(SOURCE.parent / "toy_workload/store.py", self.folder)
        self.port = free_ports(1)[0]
        self.file = (SOURCE / "supervised.yaml").read_text().replace("28302", str(self.port))
        (self.folder / "supervised.yaml").write_text(self.file)

    def supervise(self, bug="none"):
        """Returns the pid of the store, once that listens."""
        python = [sys.executable, "-B"]
        supervisor = subprocess.Popen([*python, "supervise.py", self.status.name, *python,
                                       "store.py", str(self.port), "values.ndjson", bug],
                                      cwd=self.folder, stdin=subprocess.DEVNULL)
        self.addCleanup(supervisor.wait)
        self.addCleanup(supervisor.terminate)
        wait_for(lambda: self.status.exists() and self.listens(), 20, "the store listens")
        return self.pid()

    def listens(self):
        with socket.socket() as client:
            return client.connect_ex(("127.0.0.1", self.port)) == 0

    def pid(self):
        return int(self.status.read_text().split()[0])

    def call(self, code, *words):
        """Returns all that it printed."""
        done = subprocess.run([*map(str, words)], cwd=self.folder, text=True, capture_output=True,
                              stdin=subprocess.DEVNULL, timeout=180 * PATIENCE)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def verify(self, folder):
        """Returns what `roulette-toy verify` says of its bundle, which the others must refuse."""
        trust = self.call(0, TOY, "key", "new", "--key", "operator.pem").split()[1]
        self.call(0, TOY, "bundle", folder, "--key", "operator.pem", "--out", "bundle.tar")
        for verifier in ((TOOL, "verify"), PYTHON_VERIFIER):
            said = self.call(2, *verifier, "bundle.tar", "--trust", trust)
            self.assertRegex(said, "not verified: .* not have the kind of target `status_file`")
            self.assertNotRegex(said, "AUTHENTIC|derived again")
        return self.call(0, TOY, "verify", "bundle.tar", "--trust", trust)

    def test_kill(self):
        first = self.supervise()
        self.call(0, TOY, "run", "supervised.yaml", "--runs", self.runs)
        run = run_folder(self.runs)
        verdict = json.loads((run / "verdict.json").read_text())
        self.assertEqual([(one["id"], one["status"]) for one in verdict["invariants"]],
                         [("writes-kept", "pass"), ("parts-return", "pass")])
        self.assertEqual(verdict["faults"]["proven"], 1)
        self.assertNotEqual(self.pid(), first)
        self.assertTrue(self.listens())  # the run did not start it, so it leaves it running
        environment = json.loads((run / "environment.json").read_text())
        self.assertEqual(environment["parts"]["store"]["pid"], first)
        self.assertEqual(environment["terms"]["part_kinds"], {"store": "status_file"})
        self.assertIn("executable", [one["kind"] for one in environment["software"]["store"]])
        self.assertIn("verdict, derived again from the records: pass", self.verify(run))
        self.call(0, TOY, "report", run)
        page = (run / "report.html").read_text()
        static = page[:page.index('<script type="application/json"')]
        self.assertIn("Every part that was killed was ready again in time.", static)
        self.assertNotRegex(static, "undefined|NaN")
        with mock.patch.object(run_tool, "TOOL", TOY), Server(self.runs) as server:
            shown = list(server.watch(run.name))[-1]
            served = server.json("GET", f"/v1/runs/{run.name}/verdict")
        self.assertEqual((shown["state"], served["verdict"]), ("finished", "pass"))
        self.assertIn(("store", 1), [(one["name"], one["absences"]) for one in shown["processes"]])

    def test_explore(self):
        self.supervise("buffers")
        out = self.folder / "explored"
        (self.folder / "supervised.yaml").write_text(
            self.file.replace("[SIGSTOP]", "[SIGSTOP, SIGTERM, duplicate, late-retry]"))
        explore = (TOY, "explore", "supervised.yaml", "--runs", self.runs, "--out", out)
        self.call(2, *explore, "--observe")
        self.call(1, *explore, *ONE_CELL)
        finding = json.loads((out / "explore.json").read_text())["findings"][0]
        self.assertEqual((finding["invariant"], finding["code"]), ("writes-kept", "write-lost"))
        self.verify(out)

    def test_refusals(self):
        dry_run = ("run", "supervised.yaml", "--dry-run", "--runs", self.runs)
        self.assertIn("store.status names no process", self.call(2, TOY, *dry_run))
        self.assertIn("unknown key 'st", self.call(64, TOOL, *dry_run))
        first = self.supervise()
        self.assertRegex(self.call(0, TOY, *dry_run),
                         f"part store: process {first} .*; restarted by the supervisor")
        key = "status_file: store.status"
        for old, new, error in (
                ("signal: SIGKILL", "signal: SIGSTOP", "cannot be paused: write `signal: SIGKILL`"),
                ("signal: SIGKILL", "signal: power-loss", "give store a `command`"),
                ("signal: SIGKILL", "do: evict-pod", "applies only to a part with `pods`"),
                (key, key + "\n          command: [sleep]", "or pods, or status_file"),
                (key, key + "\n          host: a", "cannot be on another host: remove `host`")):
            with self.subTest(error):
                (self.folder / "other.yaml").write_text(self.file.replace(old, new))
                self.assertIn(error, self.call(64, TOY, "run", "other.yaml", "--runs", self.runs))
        (self.folder / "other.yaml").write_text(self.file.replace(", skip: [SIGSTOP]", ""))
        self.assertIn("list SIGSTOP under `skip`",
                      self.call(64, TOY, "explore", "other.yaml", "--runs", self.runs))
        self.status.write_text(f"{first} 1\n")
        self.assertIn("store.status is stale", self.call(2, TOY, *dry_run))
        self.assertTrue(os.path.exists(f"/proc/{first}/exe"))


if __name__ == "__main__":
    run_tool.main()
