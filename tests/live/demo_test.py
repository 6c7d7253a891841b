"""The first commands of a new user: `demo`, `examples` and what `doctor` says about the kernel."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import unittest

from run_tool import PATIENCE, ROOT, TOOL, fresh_runs, main, paid_twice


def call(folder, *words, **environment):
    inherited = {name: value for name, value in os.environ.items() if name != "ROULETTE_RUNS"}
    return subprocess.run([*map(str, words)], cwd=folder, env=inherited | environment, text=True,
                          capture_output=True, stdin=subprocess.DEVNULL, timeout=120 * PATIENCE)


class Demo(unittest.TestCase):
    def test_demo(self):
        """The launcher fails this test if a process is left."""
        folder, scratch = fresh_runs("my demo"), fresh_runs("demo-scratch")
        done = call(folder, TOOL, "demo", TMPDIR=str(scratch))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        reports = [pathlib.Path(path) for path in re.findall(r"report: (.*)", done.stdout)]
        careless, careful = (json.loads(report.with_name("verdict.json").read_text())
                             for report in reports)
        paid_twice(self, careless)
        self.assertEqual(careful["verdict"], "pass")
        for report in reports:
            self.assertEqual(report.parents[1], folder.resolve() / "runs")
            self.assertGreater(report.stat().st_size, 0)
        self.assertEqual(os.listdir(folder), ["runs"])
        self.assertEqual(list(scratch.glob("roulette-demo*")), [])

    def test_failed_download(self):
        """An installation without bitcoind, whose download script fails as it does offline."""
        prefix = fresh_runs("demo-offline")
        for inner in ("bin", "lib/roulette", "share/roulette/experiments"):
            (prefix / inner).mkdir(parents=True)
        tool = shutil.copy(TOOL, prefix / "lib/roulette")
        for name, text in {"bin/python3": "", "lib/roulette/bitcoind": "echo version v0.20.0",
                           "share/roulette/fetch-deps": "echo no network >&2; exit 2"}.items():
            (prefix / name).write_text(f"#!/bin/sh\n{text}\n")
            (prefix / name).chmod(0o755)
        done = call(prefix, tool, "demo", PATH=str(prefix / "bin"), HOME=str(prefix))
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertIn("no network\n", done.stderr)
        self.assertEqual(list(prefix.glob("runs/*")), [])

    def test_examples(self):
        folder = fresh_runs("examples")
        self.assertEqual(call(folder, TOOL, "examples").returncode, 0)
        copy = folder / "examples/payout/payout_service.py"
        self.assertEqual(copy.read_text(),
                         (ROOT / "chaos/experiments/payout/payout_service.py").read_text())
        copy.write_text("edited")
        for existing in ("examples", copy):
            self.assertEqual(call(folder, TOOL, "examples", existing).returncode, 64)
        self.assertEqual(copy.read_text(), "edited")
        self.assertEqual(call(folder, TOOL, "examples", "no/parent").returncode, 2)

    def test_library_in_working_folder(self):
        """Somebody else may have filled the folder in which an auditor verifies a bundle."""
        folder = fresh_runs("library")
        (folder / "libstdc++.so.6").write_text("The loader would refuse this file.\n" * 100)
        for suffix in ("", "-signer", "-coordinator", "-ledger"):
            done = call(folder, f"{TOOL}{suffix}", "--version")
            self.assertEqual(done.returncode, 0, done.stderr)

    def test_kernel(self):
        """`setarch` makes the kernel report version 2.6."""
        folder = fresh_runs("kernel")
        page = (ROOT / "docs/start/installing.md").read_text()
        manual = re.findall(r"^\| (\d\.\d+) \|", page, re.M)
        running = tuple(map(int, re.match(r"(\d+)\.(\d+)", os.uname().release).groups()))
        for prefix, version in (((), running), (("setarch", "--uname-2.6"), (2, 6))):
            report = json.loads(call(folder, *prefix, TOOL, "doctor", "--json").stdout)
            found = {one["what"]: (one["ok"], one["needed"]) for one in report["findings"]
                     if one["what"].startswith("Linux ")}
            self.assertGreater(len(found), 5)
            self.assertEqual(found, {
                f"Linux {needed}": (version >= tuple(map(int, needed.split("."))), False)
                for needed in manual})


if __name__ == "__main__":
    main()
