"""Runs pairs side by side until none is left, the time is over, or the hunt is interrupted.

Invariant: an outcome is stored as soon as it is known, and kept records are never deleted.
"""
import collections
import dataclasses
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable

import core_quota

from .outcome import Outcome, Results, State
from .pairs import ROOT, Pair
from .store import Store
from .trial import CLEAN_UP_S, OUTCOME_FILE, RUN_TIMEOUT_S, TRIAL_FILE

POLL_S = 0.1
MAX_KEPT = 100  # in one call; the records of a pair take up to 100 MB


def why_it_cannot_run(pair: Pair) -> str:
    for need in pair.flaw.needs:
        if not ((ROOT / need).exists() if "/" in need else shutil.which(need)):
            return f"{need} is missing; run tools/setup --known-bugs"
    if pair.trial.setup.cores:
        try:
            core_quota.cpu_groups()
        except OSError as problem:
            return str(problem)
    return ""


class Attempt:
    """One pair that is running. Its folder has the log, and the records if they are kept."""

    def __init__(self, pair: Pair, store: Store, records: pathlib.Path) -> None:
        self.pair, self.key, self.interrupted = pair, store.key(pair), False
        self.folder = pathlib.Path(tempfile.mkdtemp("", pair.name.replace("/", ".") + ".", records))
        self.folder.chmod(0o755)  # PostgreSQL runs as another user
        (self.folder / TRIAL_FILE).write_text(pair.trial.text(), encoding="utf-8")
        timeout_s = pair.trial.setup.runs * (RUN_TIMEOUT_S + CLEAN_UP_S)
        with open(self.folder / "log", "wb") as log:
            # In a session of its own, Ctrl-C reaches it once. A second signal skips the cleanup.
            self.launcher = subprocess.Popen(
                [sys.executable, "-B", ROOT / "tests/harness/launch.py", self.folder,
                 f"--timeout={timeout_s}", "--", sys.executable, ROOT / "tools/hunt", "--trial",
                 store.program, self.folder],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)

    def interrupt(self) -> None:
        if not self.interrupted and self.launcher.poll() is None:
            os.killpg(self.launcher.pid, signal.SIGINT)
        self.interrupted = True

    def outcome(self) -> Outcome:
        path = self.folder / OUTCOME_FILE
        if not path.exists():
            return (Outcome(State.NOT_REACHED) if self.interrupted else
                    Outcome(State.COULD_NOT_RUN, "it ended without an outcome"))
        outcome = Outcome.read(path.read_text(encoding="utf-8"))
        if self.launcher.returncode != 0 and not outcome.needs_records:
            return Outcome(State.COULD_NOT_RUN, "it left a process behind")
        return outcome


class Hunt:
    def __init__(self, pairs: list[Pair], program: pathlib.Path, out: pathlib.Path) -> None:
        self.pairs, self.store = pairs, Store(out / "outcomes", program)
        self.records = out / "records"
        self.records.mkdir(exist_ok=True)
        self.outcomes = {pair.name: known for pair in pairs
                         if (known := self.store.get(self.store.key(pair)))}
        self.kept = 0
        self.stopped = ""  # why, if not by the time limit

    def interrupt(self, *_: object) -> None:
        self.stopped = "it was interrupted"

    def note(self, pair: Pair, outcome: Outcome) -> None:
        self.outcomes[pair.name] = outcome
        print(f"hunt: {len(self.outcomes)} of {len(self.pairs)}: {pair.name}: "
              f"{outcome.state.value}", file=sys.stderr, flush=True)

    def finish(self, attempt: Attempt) -> None:
        outcome = attempt.outcome()
        if not self.store.program.exists() or self.store.key(attempt.pair) != attempt.key:
            outcome = Outcome(State.COULD_NOT_RUN, "a program changed while it ran")
            self.stopped = "a program has changed"
        if outcome.needs_records:
            outcome = dataclasses.replace(outcome, records=str(attempt.folder))
            self.kept += 1
        else:
            shutil.rmtree(attempt.folder)
        if outcome.state not in (State.COULD_NOT_RUN, State.NOT_REACHED):
            self.store.put(attempt.key, outcome)
        self.note(attempt.pair, outcome)
        if self.kept >= MAX_KEPT:
            self.stopped = f"{MAX_KEPT} pairs went wrong"

    def run(self, minutes: float, admits: Callable[[int], bool]) -> Results:
        running: list[Attempt] = []
        try:
            self.run_waiting(time.monotonic() + 60 * minutes, admits, running)
        finally:  # only an error leaves any
            for attempt in running:
                attempt.interrupt()
            for attempt in running:
                attempt.launcher.wait()
                shutil.rmtree(attempt.folder)
        return [(pair, self.outcomes.get(pair.name, Outcome(State.NOT_REACHED)))
                for pair in self.pairs]

    def run_waiting(self, deadline: float, admits: Callable[[int], bool],
                    running: list[Attempt]) -> None:
        """A pair that has started gets its time, so that the limit hides no run that hangs."""
        waiting = collections.deque(pair for pair in self.pairs if pair.name not in self.outcomes)
        while waiting or running:
            if self.stopped or time.monotonic() > deadline:
                waiting.clear()
            if waiting and (problem := why_it_cannot_run(waiting[0])):
                self.note(waiting.popleft(), Outcome(State.COULD_NOT_RUN, problem))
                continue
            if waiting and admits(len(running)):
                running.append(Attempt(waiting.popleft(), self.store, self.records))
            time.sleep(POLL_S)
            for attempt in list(running):
                if attempt.launcher.poll() is not None:
                    running.remove(attempt)
                    self.finish(attempt)
                elif self.stopped:
                    attempt.interrupt()
