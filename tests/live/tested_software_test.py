"""A run records the files and versions that its parts really run, and says what it could not."""
import hashlib
import json
import os
import pathlib
import signal
import subprocess
import sys
import unittest

from ports import free_ports
from run_tool import ROOT, TOOL, fresh_runs, main, report_in, roulette, run_folder, wait_for

PYTHON = str(pathlib.Path(sys.executable).resolve())
SIGNER = ROOT / "chaos/experiments/signing/toy_signer.py"
KEY = "60cf6573b53ff92c29e266711989ada3306afabfd413c3d407bc5a955ec06dbc"
# The first sleep outlasts a tick of the clocks that date processes and files.
IDLE = """import os, sys, time
time.sleep(0.1)
open(sys.argv[1], "w").write(str(os.getpid()))
time.sleep(600)
"""


def digest(path):
    return "sha256:" + hashlib.sha256(pathlib.Path(path).read_bytes()).hexdigest()


def recorded(run, part, kind):
    software = json.loads((run / "environment.json").read_text())["software"]
    return [item.get("value") or item["problem"] for item in software[part] if item["kind"] == kind]


def bundled_report(test, run):
    """report.json of the run's bundle, which both verifiers must accept."""
    key, bundle = run / "operator.pem", run / "bundle.tar"
    for words in ((TOOL, "key", "new", "--key", key),
                  (TOOL, "bundle", run, "--key", key, "--out", bundle), (TOOL, "verify", bundle),
                  (sys.executable, "-B", ROOT / "tools/verify_bundle.py", bundle)):
        done = subprocess.run(words, capture_output=True, text=True)
        test.assertEqual(done.returncode, 0, done.stdout + done.stderr)
    return report_in(bundle)


class TestedSoftware(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs("software-" + self._testMethodName)
        ports = [str(port) for port in free_ports(3)]
        self.urls = [f"http://127.0.0.1:{port}" for port in ports]
        self.parts = {f"signer-{n}": {
            "command": [PYTHON, "-B", str(SIGNER), "--member", str(n), "--scheme", "ed25519",
                        "--ports", *ports, "--data", str(self.folder / "data")],
            "ready": {"http": url + "/health"}} for n, url in enumerate(self.urls, 1)}

    def run_it(self, *flags, victim="signer-1"):
        path = self.folder / "experiment.yaml"
        path.write_text(json.dumps({"title": "Software", "description": "A kill.", "extensions": [{
            "name": "quorum-roulette", "version": 1, "seed": 1,
            "system": {"parts": self.parts, "signing": {
                "scheme": "ed25519", "test_key": KEY, "protocol": "single",
                "quorum": {"parts": list(self.parts)[:3], "threshold": 2},
                "request": {"urls": [url + "/sign" for url in self.urls],
                            "body": {"digest": "{digest_hex}"}, "signature": "/signature"},
                "objectives": {"outage_ms": 30000}}},
            "workload": {"rate_per_s": 4, "duration_s": 3, "undisturbed_s": 1},
            "faults": [{"target": {"part": victim}, "trigger": {"at_ms": 1100},
                        "signal": "SIGKILL"}]}]}))
        return roulette("run", path, "--runs", self.folder / "runs", *flags)

    def running_part(self, name, *words):
        pid = self.folder / (name + ".pid")
        process = subprocess.Popen([PYTHON, "-B", *words, pid], cwd=self.folder)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        wait_for(lambda: pid.exists() and pid.read_text(), 30, "its pid file")
        self.parts[name] = {"pid_file": str(pid), "executable": PYTHON}

    def test_files_and_versions(self):
        for name in ("idle", "edited", "next"):
            (self.folder / f"{name}.py").write_text(f"{IDLE}# {name}\n")
        link, edited = self.folder / "current.py", self.folder / "edited.py"
        link.symlink_to("idle.py")
        for name, *words in (("relative", "idle.py"), ("edited", edited), ("linked", link),
                             ("module", "-m", "idle"), ("inline", "-c", IDLE)):
            self.running_part(name, *words)
        edited.write_text(IDLE)
        link.unlink()
        link.symlink_to("next.py")
        self.parts["edited"]["start"] = [PYTHON, str(edited), self.parts["edited"]["pid_file"]]
        self.parts["edited"]["ready"] = {"command": ["true"], "timeout_ms": 60000}
        pid = self.folder / "edited.pid"
        self.addCleanup(lambda: os.kill(int(pid.read_text()), signal.SIGKILL))
        first, second, third = list(self.parts.values())[:3]
        first["command"][:0] = ["sh", "-c", '"$@" & wait', "sh"]
        first["version"] = "1.10"
        second["version"] = {"command": ["printf", r"\n v2 \r\nmore"], "timeout_ms": 60000}
        third["version"] = {"http": self.urls[2] + "/health", "field": "/key", "timeout_ms": 60000}
        done = self.run_it(victim="edited")
        self.assertIn("part edited ends the run with another script", done.stderr)
        run = run_folder(self.folder / "runs")
        for n, version in enumerate(("1.10", "v2", KEY), 1):
            self.assertEqual(recorded(run, f"signer-{n}", "version"), [version])
            self.assertEqual(recorded(run, f"signer-{n}", "script"), [digest(SIGNER)])
            self.assertIn(digest(PYTHON), recorded(run, f"signer-{n}", "executable"))
        stale = "the file changed after the process started"
        self.assertEqual(recorded(run, "relative", "script"), [digest(self.folder / "idle.py")])
        self.assertEqual(recorded(run, "edited", "script"), [stale, digest(edited)])
        self.assertEqual(recorded(run, "linked", "script"), [stale])
        self.assertEqual(recorded(run, "module", "script"), [digest(self.folder / "idle.py")])
        self.assertIn("names no file", recorded(run, "inline", "script")[0])
        shown = {(item["part"], item["value"], item["at_end"])
                 for item in bundled_report(self, run)["tested"]}
        self.assertLessEqual({("roulette (the tool)", digest(TOOL), False),
                              ("edited", digest(edited), True)}, shown)

    def test_invalid_versions(self):
        for version, code, words in (
                (1.10, 64, "string"), ("v" * 201, 64, "200"), ({}, 64, "exactly one of"),
                ({"http": "http://user:word@127.0.0.1:1"}, 64, "credentials"),
                ({"command": ["true"], "field": "v"}, 64, "not a valid JSON pointer"),
                ({"command": ["no-such-program"]}, 2, "no-such-program"),
                ({"command": ["true"], "timeout_ms": 60000}, 2, "the response is empty"),
                ({"http": self.urls[0] + "/health", "timeout_ms": 60000}, 2, "with `field`")):
            with self.subTest(words):
                self.parts["signer-1"]["version"] = version
                done = self.run_it()
                self.assertEqual(done.returncode, code, done.stderr)
                self.assertIn(words, done.stderr)


if __name__ == "__main__":
    main()
