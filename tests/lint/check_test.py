"""tools/check resumes, and never counts as a pass what did not run or left a sanitizer report.

Invariant: in a git tree of its own, with parts that are shell commands.
"""
import dataclasses
import os
import pathlib
import runpy
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from unittest import mock

ROOT = pathlib.Path(__file__).resolve().parents[2]
DRIVER = """import runpy, sys
tool = runpy.run_path("tools/check")
sys.exit(tool["check"]([tool["Part"](*part) for part in {parts!r}]))"""
REPORT = "echo 'SUMMARY: a race' > build/tsan/sanitizer-reports/report.$$"


def counted(name, then="true"):
    return name, f"echo {name} >> build/ran; {then}"


class Check(unittest.TestCase):
    def setUp(self):
        self.tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.tree / "tools").mkdir()
        shutil.copy(ROOT / "tools/check", self.tree / "tools/check")
        (self.tree / ".gitignore").write_text("/build/\n")
        (self.tree / "source").write_text("one")
        subprocess.run("git init -q && git add .", shell=True, cwd=self.tree, check=True,
                       capture_output=True)

    def start(self, *parts):
        return self.enterContext(subprocess.Popen(
            [sys.executable, "-c", DRIVER.format(parts=parts)], cwd=self.tree, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.PIPE))

    def finish(self, tool):
        """The exit code, and the state of each part."""
        self.said, errors = tool.communicate(timeout=100)
        self.assertNotIn("Traceback", errors)
        return tool.returncode, [line[12:20].strip() for line in self.said.splitlines()]

    def check(self, *parts):
        return self.finish(self.start(*parts))

    def ran(self):
        return (self.tree / "build/ran").read_text().split()

    def sanitizer(self, script):
        program = self.tree / "build/tsan/tests/planted-errors"
        program.parent.mkdir(parents=True)
        program.write_text(f"#!/bin/sh\n{script}\n")
        program.chmod(0o755)

    def test_only_a_pass_is_remembered(self):
        parts = counted("a", "exit 1"), counted("b", "echo no root; exit 2"), counted("c")
        for _ in range(2):
            self.assertEqual(self.check(*parts), (1, ["failed", "not run", "passed"]))
        self.assertEqual(self.ran(), list("abcab"))
        self.assertEqual(self.check(*parts[1:]), (2, ["not run", "passed"]))
        self.assertIn("no root (build/check/b.log)", self.said)
        self.assertEqual(self.check(parts[2]), (0, ["passed"]))

    def test_any_change_of_the_tree_or_the_command_runs_a_part_again(self):
        self.check(counted("a"))
        changes = "echo two > source", "chmod +x source", "touch new", "mv new other", "rm source"
        for runs, change in enumerate(changes, 2):
            subprocess.run(change, shell=True, cwd=self.tree, check=True)
            self.assertEqual(self.check(counted("a")), (0, ["passed"]))
            self.assertEqual(len(self.ran()), runs, change)
        self.assertEqual(self.check(counted("a", "false")), (1, ["failed"]))

    def test_a_change_during_a_part_is_no_pass(self):
        self.assertEqual(self.check(("a", "echo two > source")), (2, ["not run"]))

    def test_the_environment_cannot_select_another_build(self):
        with mock.patch.dict(os.environ, ROULETTE="a", ROULETTE_BUILD="b", ASAN_OPTIONS="c"):
            self.assertEqual(self.check(("a", '[ -z "$ROULETTE$ROULETTE_BUILD$ASAN_OPTIONS" ]')),
                             (0, ["passed"]))

    def test_a_failed_preparation_is_no_pass(self):
        self.assertEqual(self.check(("a", "true", "false"), ("b", "true", "exit 2")),
                         (1, ["failed", "not run"]))

    def test_an_interruption_loses_only_the_running_part(self):
        parts = (counted("a"), counted("b", "[ -e build/go ] || { touch build/go; sleep 200; }"),
                 counted("c"))
        tool = self.start(*parts)
        while not (self.tree / "build/go").exists() and tool.poll() is None:
            time.sleep(0.02)
        self.assertEqual(self.check(counted("d")), (2, []), "a second check beside the first")
        tool.terminate()
        self.assertEqual(self.finish(tool), (2, ["passed", "not run", "not run"]))
        self.assertEqual(self.check(*parts), (0, ["passed"] * 3))
        self.assertEqual(self.ran(), list("abbc"))

    def test_a_report_fails_a_part_whose_command_succeeded(self):
        self.sanitizer(REPORT)
        self.assertEqual(self.check(("a", REPORT, "", "tsan"), ("b", "true", "", "tsan")),
                         (1, ["failed", "passed"]))
        self.assertIn("\nSUMMARY: a race", (self.tree / "build/check/a.log").read_text())

    def test_a_build_that_misses_a_planted_error_fails(self):
        self.sanitizer("exit 1")
        (self.tree / "build/tsan/sanitizer-reports").mkdir()  # an older report is no proof
        self.assertEqual(self.check(("a", "true", REPORT, "tsan")), (1, ["failed"]))
        self.assertIn("data-race", self.said)

    def test_every_shipped_experiment_must_run_and_pass(self):
        parts = runpy.run_path(str(ROOT / "tools/check"))["all_parts"](1)
        part, = (dataclasses.astuple(one) for one in parts if one.name == "experiments")
        files = ["chaos/experiments/compare-two.yaml", "chaos/experiments/one.yaml"]
        (self.tree / "chaos/experiments").mkdir(parents=True)
        for file in files:
            (self.tree / file).touch()
        for dry_run, run, expected in ((2, 0, (2, ["not run"])), (0, 2, (1, ["failed"])),
                                       (0, 1, (1, ["failed"])), (0, 0, (0, ["passed"]))):
            (self.tree / "tools/run").write_text(
                f'#!/bin/sh\ncase "$*" in *--dry-run*) exit {dry_run};; esac\n'
                f'echo "$@" > build/ran; exit {run}\n')
            (self.tree / "tools/run").chmod(0o755)
            self.assertEqual(self.check(part), expected)
        self.assertEqual(self.ran(), [*files, "--runs", "build/check/experiments"])
        self.assertIn("all 2 passed", self.said)

    def test_wrong_arguments(self):
        for words in (["asan-units"], ["--fuzz-seconds", "0"], ["--other"]):
            done = subprocess.run([self.tree / "tools/check", *words], capture_output=True)
            self.assertEqual(done.returncode, 64, words)


if __name__ == "__main__":
    unittest.main()
