"""What a pair's verdict and damage mean, and the exit code of a whole hunt.

Invariant: a pair that could not run, or showed no damage, is never a success.
"""
import dataclasses
import enum
import json

from .damage import Damage
from .pairs import Pair, Trial


class State(enum.Enum):
    """The values are the columns of the table."""
    FAILED = "flaw failed"
    DOUBTED = "flaw inconclusive"
    TWIN_PASSED = "twin passed"
    TWIN_STARVED = "starved twin inconclusive"
    NO_DAMAGE = "no damage"
    COULD_NOT_RUN = "could not run"
    NOT_REACHED = "not reached"
    FALSE_PASS = "FALSE PASS"
    FALSE_FAIL = "FALSE FAIL"
    TWIN_DOUBTED = "TWIN INCONCLUSIVE"


CAUGHT = {State.FAILED, State.DOUBTED}
RIGHT = CAUGHT | {State.TWIN_PASSED, State.TWIN_STARVED}
WRONG = {State.FALSE_PASS, State.FALSE_FAIL, State.TWIN_DOUBTED}


@dataclasses.dataclass(frozen=True)
class Outcome:
    state: State
    detail: str = ""
    records: str = ""  # the folder, if they were kept

    @property
    def needs_records(self) -> bool:
        return self.state in WRONG or self.state == State.COULD_NOT_RUN

    def text(self) -> str:
        return json.dumps([self.state.name, self.detail, self.records])

    @staticmethod
    def read(text: str) -> "Outcome":
        state, detail, records = json.loads(text)
        return Outcome(State[state], detail, records)


Results = list[tuple[Pair, Outcome]]


def judge(trial: Trial, verdict: str, reason: str, damage: list[Damage]) -> Outcome:
    if verdict == "pass" and damage:
        return Outcome(State.FALSE_PASS, damage[0].text)
    if trial.is_twin:
        doubted = State.TWIN_STARVED if trial.setup.cores else State.TWIN_DOUBTED
        return Outcome({"pass": State.TWIN_PASSED, "fail": State.FALSE_FAIL}.get(verdict, doubted),
                       reason)
    # A run that ends early leaves orders unpaid. That shows nothing about a flaw that pays twice.
    if not any(one.invariant in ("", *trial.invariants) for one in damage):
        return Outcome(State.NO_DAMAGE, f"{verdict}: {reason}" if reason else verdict)
    return Outcome(State.FAILED if verdict == "fail" else State.DOUBTED, reason)


def flaws_never_shown(results: Results) -> list[str]:
    """A disguise may cure a flaw. If every one does, the flaw or its fault does not work."""
    harmless = {pair.flaw_name for pair, outcome in results if outcome.state == State.NO_DAMAGE}
    others = {pair.flaw_name for pair, outcome in results if outcome.state != State.NO_DAMAGE}
    return sorted(harmless - others)


def exit_code(results: Results, may_leave_pairs: bool) -> int:
    states = {outcome.state for _, outcome in results}
    if states & WRONG:
        return 1
    unfinished = State.NOT_REACHED in states and not may_leave_pairs
    shows_too_little = flaws_never_shown(results) or not states & CAUGHT
    return 2 if unfinished or shows_too_little or State.COULD_NOT_RUN in states else 0
