"""Disk faults and points at system calls in whole runs, on the correct toy signer group.

Invariant: every data directory is made here, below the test's own folder.
"""
import contextlib
import json
import os
import signal
import subprocess
import sys
import unittest
import urllib.request

from ports import free_ports
from power_test import without_seccomp
from run_tool import (PATIENCE, ROOT, TOOL, Tool, alive, children_of, fresh_runs, main, records,
                      run_folder, stat_of, wait_for, wait_gone)

SIGNER = ROOT / "chaos/experiments/signing/toy_signer.py"
KEY = "024d7ad2d8d0ed68798db26d855e2fe2b272cbe4e07fe7f62c9d6e8faff626c040"


class Group(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs("power-parts-" + self.id().rsplit(".", 1)[-1])
        self.runs, self.data = self.folder / "runs", self.folder / "data"
        self.ports = free_ports(3)

    def url(self, member, path):
        return f"http://127.0.0.1:{self.ports[member - 1]}/{path}"

    def part(self, member):
        return {"command": [sys.executable, "-B", str(SIGNER), "--member", str(member), "--scheme",
                            "ecdsa-p256", "--data", str(self.data), "--ports",
                            *map(str, self.ports)],
                "ready": {"http": self.url(member, "health")},
                "data": {"dir": str(self.data / str(member)), "disposable": True}}

    def arguments(self, faults, seconds=8, **first_part):
        parts = {f"signer-{member}": self.part(member) for member in (1, 2, 3)}
        parts["signer-1"].update(first_part)
        signing = {"scheme": "ecdsa-p256", "test_key": KEY, "protocol": "single",
                   "quorum": {"parts": list(parts), "threshold": 2},
                   "request": {"urls": [self.url(member, "sign") for member in (1, 2, 3)],
                               "body": {"digest": "{digest_hex}"}, "signature": "/signature"},
                   "objectives": {"outage_ms": 2000}}
        path = self.folder / "experiment.yaml"
        path.write_text(json.dumps({"title": "Disk", "description": "A test.", "extensions": [
            {"name": "quorum-roulette", "version": 1, "seed": 1,
             "system": {"parts": parts, "signing": signing}, "faults": faults,
             "workload": {"rate_per_s": 5, "duration_s": seconds, "undisturbed_s": 1}}]}))
        return ["run", str(path), "--runs", str(self.runs)]

    def run_tool(self, arguments, **options):
        return subprocess.run([TOOL, *arguments], text=True, capture_output=True, cwd=ROOT,
                              timeout=60 * PATIENCE, stdin=subprocess.DEVNULL, **options)

    def test_proven(self):
        point = "signer-1.fsync(journal).before"
        done = self.run_tool(self.arguments([
            {"target": "sender", "trigger": {"point": point, "occurrence": 2},
             "signal": "power-loss", "stall_syncs_ms": 200,
             "recover": {"how": "rolled-back", "after_ms": 100}}], 5))
        run = run_folder(self.runs)
        (fault,) = records(run / "faults.ndjson")
        self.assertEqual((fault["victim"], fault["proven"]), ("signer-1", True), done.stderr)
        self.assertGreater(fault["proof"]["dropped"]["writes"], 0)
        lines = records(run / "state/parts.ndjson")
        self.assertEqual([line["record"] for line in lines],
                         ["copied", "call", "rolled-back", "end"])
        self.assertEqual(lines[1]["subject"], str((self.data / "1/journal").resolve()))
        verdict = json.loads((run / "verdict.json").read_text())
        self.assertEqual(verdict["faults"]["proven"], 1, done.stderr)

    def test_slowed(self):
        done = self.run_tool(self.arguments([
            {"target": {"part": "signer-1"}, "trigger": {"at_ms": 1500}, "do": "slow-cpu",
             "cpu_percent": 20, "for_ms": 1500}], 5))
        (fault,) = records(run_folder(self.runs) / "faults.ndjson")
        self.assertEqual((fault["victim"], fault["proven"]), ("signer-1", True), done.stderr)

    def test_a_shared_file_system_is_not_filled(self):
        (self.data / "1").mkdir(parents=True)
        done = self.run_tool(self.arguments([
            {"target": {"part": "signer-1"}, "trigger": {"at_ms": 1500}, "do": "fill-disk",
             "for_ms": 500}], 5))
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertRegex(done.stderr, "a disk fault may not change|a file system of its own")

    def test_tool_dies(self):
        pause = {"target": "sender", "trigger": {"point": f"signer-1.send({self.ports[1]}).before"},
                 "signal": "SIGSTOP", "recover": {"how": "continue", "after_ms": 60_000}}
        children = {}
        self.addCleanup(lambda: [os.kill(pid, signal.SIGKILL) for pid in alive(children)])
        with Tool(self.folder, *self.arguments([pause], 120)) as tool:
            def is_paused():
                self.assertFalse(tool.ended(), tool.errors())
                children.update(children_of(tool.pid))
                return any((stat_of(pid) or "  ")[1] == "T" for pid in children)
            wait_for(is_paused, 30, "signer-1 is paused")
            children.update(children_of(tool.pid))
        request = urllib.request.Request(self.url(1, "sign"),
                                         json.dumps({"digest": "11" * 32}).encode())
        with urllib.request.urlopen(request, timeout=10 * PATIENCE) as response:
            self.assertIn("signature", json.load(response))
        for pid in alive(children):
            # A standby can end at any moment, because its part was killed earlier in this loop.
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                if os.path.samefile(f"/proc/{pid}/exe", sys.executable):
                    os.kill(pid, signal.SIGKILL)
        wait_gone(children, "the standby ends with its part")

    def test_refused(self):
        wipe = {"target": {"part": "signer-1"}, "trigger": {"at_ms": 2000}, "signal": "power-loss",
                "recover": {"how": "wiped"}}
        for data, code, why in (({"dir": str(self.data / "1")}, 64, "disposable: true"),
                                ({"dir": str(self.folder), "disposable": True}, 2,
                                 "contains the experiment file")):
            for flags in ([], ["--dry-run"]):
                done = self.run_tool(self.arguments([wipe], data=data) + flags)
                self.assertEqual(done.returncode, code, done.stderr)
                self.assertIn(why, done.stderr)
        done = self.run_tool(self.arguments([wipe]), preexec_fn=without_seccomp)
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertIn("needs to intercept system calls", done.stderr)
        self.assertFalse(self.data.exists(), "a part was started")


if __name__ == "__main__":
    main()
