"""Logs each `roulette` that a test starts, and its exit code, for tests/harness/exercised.py."""
import json
import os
import signal
import subprocess

STOPPED_BY_A_TEST = (signal.SIGINT, signal.SIGTERM, signal.SIGKILL)


def start(tool, log):
    """From now on, for every subprocess.Popen of this process."""
    def note(process, code):
        words = process.args
        if isinstance(words, (list, tuple)) and str(words[0]) == tool:
            entry = {"pid": process.pid, "code": code, "words": list(map(os.fsdecode, words[1:]))}
            with open(log, "a") as file:
                file.write(json.dumps(entry) + "\n")

    class Logged(subprocess.Popen):
        def __init__(self, *words, **options):
            super().__init__(*words, **options)
            note(self, None)

        def ended(self, code):
            if code is not None and -code not in STOPPED_BY_A_TEST:
                note(self, code)
            return code

        def wait(self, timeout=None):
            return self.ended(super().wait(timeout))

        def poll(self):
            return self.ended(super().poll())

    subprocess.Popen = Logged
