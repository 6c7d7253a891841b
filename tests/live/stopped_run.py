"""A run of e.yaml that a test stops during a fault, by SIGINT or by SIGKILL.

Invariant: only the tool is signalled here. Processes are found by their working directory, which is
the test's own folder, so those that the tool starts after the signal are found too.
"""
import contextlib
import json
import pathlib
import signal
import subprocess

from run_tool import GONE_WITHIN_S, PATIENCE, TOOL, records, run_folder, wait_for


class StoppedRun:
    def __init__(self, test):
        self.test, self.folder = test, test.folder.resolve()
        self.runs, self.log = self.folder / "stopped", self.folder / "stopped.log"
        with open(self.log, "w") as out:
            self.tool = subprocess.Popen([TOOL, "run", "e.yaml", "--runs", self.runs, "--keep"],
                                         stdout=out, stderr=out, stdin=subprocess.DEVNULL,
                                         cwd=self.folder)
        test.addCleanup(self.tool.kill)

    def has_event(self, **fields):
        return any(fields.items() <= one.items()
                   for file in self.runs.glob("*/work/tool-0.events.ndjson")
                   for one in records(file))

    def wait_until(self, condition, what):
        def holds():
            has_ended = self.tool.poll() is not None
            found = condition()
            self.test.assertTrue(found or not has_ended, self.log.read_text())
            return found
        wait_for(holds, 60, what)

    def wait_for_event(self, **fields):
        self.wait_until(lambda: self.has_event(**fields), f"the event {fields}")

    def processes(self, word=""):
        """The pids of those whose command line contains the word."""
        found = []
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):  # it has ended, or is another user's
                if (process / "cwd").readlink() == self.folder and \
                        word.encode() in (process / "cmdline").read_bytes():
                    found.append(int(process.name))
        return found

    def wait_until_nothing_runs(self):
        wait_for(lambda: not self.processes(), GONE_WITHIN_S, "the run's processes are gone")

    def interrupt(self, meanwhile=lambda: None):
        self.tool.send_signal(signal.SIGINT)
        meanwhile()
        self.test.assertEqual(self.tool.wait(90 * PATIENCE), 2, self.log.read_text())
        verdict = json.loads((run_folder(self.runs) / "verdict.json").read_text())
        self.test.assertEqual(verdict["verdict"], "inconclusive")
        self.test.assertIn("interrupted", [finding["code"] for finding in verdict["findings"]])

    def kill(self):
        self.tool.kill()
        self.tool.wait()
        run = run_folder(self.runs)
        self.test.assertFalse((run / "verdict.json").exists())
        self.test.assertNotEqual(self.call("judge", run).returncode, 0)

    def call(self, *words):
        return subprocess.run([TOOL, *words], cwd=self.folder, text=True, capture_output=True,
                              stdin=subprocess.DEVNULL, timeout=60 * PATIENCE)
