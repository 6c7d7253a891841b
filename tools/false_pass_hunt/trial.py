"""Runs one pair, as a test under tests/harness/launch.py, which keeps the records if it exits 1.

Invariant: an interrupted pair has no outcome. Only processes that were started here are signalled.
"""
import contextlib
import json
import os
import pathlib
import re
import runpy
import signal
import string
import subprocess
import threading
import time
from collections.abc import Callable, Iterator

import core_quota

from . import anvil_damage, damage
from .outcome import Outcome, State, judge
from .pairs import ROOT, Trial

TRIAL_FILE, OUTCOME_FILE = "trial.json", "outcome.json"
VERDICTS = {0: "pass", 1: "fail", 2: "inconclusive"}  # by exit code
RUN_TIMEOUT_S, CLEAN_UP_S, POLL_S = 300, 60, 0.1


class Runner:
    """Works in the current folder."""

    def __init__(self, roulette: str, trial: Trial, interrupted: threading.Event) -> None:
        self.roulette, self.trial, self.interrupted = roulette, trial, interrupted
        text = json.dumps({"title": "A pair of the hunt", "description": "See tools/hunt.",
                           "extensions": [trial.setup.experiment]}, indent=1)
        names = sorted(set(re.findall(r"\$\{(\w+_port)\}", text)))
        self.port_claims = runpy.run_path(str(ROOT / "tests/live/ports.py"))
        self.ports: dict[str, int] = dict(zip(names, self.port_claims["free_ports"](len(names))))
        pathlib.Path("experiment.yaml").write_text(self.with_ports(text), encoding="utf-8")
        for name in ("build", "chaos", "tests", "tools"):  # the experiments name programs by these
            pathlib.Path(name).symlink_to(ROOT / name)

    def with_ports(self, text: str) -> str:
        return string.Template(text).safe_substitute(self.ports)

    @contextlib.contextmanager
    def starvation(self, runs: pathlib.Path) -> Iterator[Callable[[], None]]:
        """Yields what to call while a run lasts. The parts start at full speed."""
        cores = self.trial.setup.cores
        if not cores:
            yield lambda: None
            return
        with core_quota.cores_shared(len(os.sched_getaffinity(0)), [os.getpid()]) as allow:
            starving = False

            def starve_under_load() -> None:
                nonlocal starving
                if not starving and any(b'"invoke"' in history.read_bytes()
                                        for history in runs.glob("*/history.ndjson")):
                    allow(cores)
                    starving = True
            yield starve_under_load

    def wait(self, run: subprocess.Popen[bytes], meanwhile: Callable[[], None]) -> int:
        deadline = time.monotonic() + RUN_TIMEOUT_S
        try:
            while run.poll() is None:
                if time.monotonic() > deadline:
                    raise TimeoutError(f"the run did not end within {RUN_TIMEOUT_S} s")
                meanwhile()
                time.sleep(POLL_S)
        finally:
            run.terminate()
        return run.returncode

    def run_once(self, number: int) -> tuple[str, str]:
        """The verdict and its first reason."""
        runs, output = pathlib.Path(f"run-{number}"), pathlib.Path(f"verdict-{number}.json")
        runs.mkdir()
        command = [self.roulette, "run", "experiment.yaml", "--json", "--keep", f"--runs={runs}",
                   *(["--series=series"] if self.trial.setup.runs > 1 else [])]
        with open(output, "wb") as out, self.starvation(runs) as meanwhile:
            with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out) as run:
                code = self.wait(run, meanwhile)
        try:
            verdict = json.loads(output.read_bytes())
        except ValueError:
            raise OSError(f"roulette exited with {code} and no verdict") from None
        if verdict["verdict"] != VERDICTS.get(code):
            raise OSError(f"roulette exited with {code} after the verdict {verdict['verdict']}")
        return verdict["verdict"], "".join(verdict["reasons"][:1])

    def damage_so_far(self) -> list[damage.Damage]:
        log = "\n".join(path.read_text(encoding="utf-8", errors="replace")
                        for path in sorted(pathlib.Path().glob("run-*/*/work/*.log")))
        found = list(damage.logged_damage(log))
        node, state = self.trial.setup.audited_node, self.trial.setup.anvil_state
        if node or state:
            addresses, port = list(damage.accepted_orders(log).values()), self.ports["node_port"]
            if not addresses:
                raise OSError("the service has logged no accepted order")
            found += damage.order_damage(
                log, anvil_damage.count_payments(state, port, addresses) if state else
                damage.count_payments(self.roulette, pathlib.Path(node), port, addresses))
        return found

    def stop_taps(self) -> None:
        """A run leaves its taps running, except the node's: there, `tap stop` finds nothing."""
        for tap in self.trial.setup.system.get("taps", {}).values():
            if "listen" not in tap:  # it ends with its run
                continue
            subprocess.run([self.roulette, "tap", "stop", self.with_ports(tap["listen"])],
                           stdin=subprocess.DEVNULL, capture_output=True, check=False)

    def outcome(self) -> Outcome:
        """A series ends at its first damage, or at its first verdict that is not a pass."""
        for number in range(1, self.trial.setup.runs + 1):
            if self.interrupted.is_set():
                raise InterruptedError()
            try:
                verdict, reason = self.run_once(number)
            finally:
                self.stop_taps()
            found = self.damage_so_far()
            if found or verdict != "pass":
                break
        return judge(self.trial, verdict, reason, found)


def run_trial(roulette: str, attempt: pathlib.Path) -> int:
    """Reads TRIAL_FILE in `attempt`, and writes OUTCOME_FILE there."""
    interrupted = threading.Event()
    signal.signal(signal.SIGINT, lambda *_: interrupted.set())  # the run gets it too, and cleans up
    trial = Trial.read((attempt / TRIAL_FILE).read_text(encoding="utf-8"))
    os.chdir(os.environ["ROULETTE_TEST_RUNS"])
    try:
        outcome = Runner(roulette, trial, interrupted).outcome()
    except OSError as problem:
        outcome = Outcome(State.COULD_NOT_RUN, str(problem))
    if interrupted.is_set():
        return 0
    (attempt / OUTCOME_FILE).write_text(outcome.text(), encoding="utf-8")
    return int(outcome.needs_records)
