"""Who is to blame for a missed deadline. A stall only ever turns a violation into a doubt."""
from typing import Dict, List

from .cluster_records import Run
from .formats import CLAIM_RULES
from .own_delays import DelayLog, OwnDelay, own_delays_in
from .record_fields import integer
from .scratch import remembered

COST_OF_STALL, BACKLOG_US = 4, 30000000  # see chaos/judge/deadlines.cpp
RECENT_SIGNING_US = 10000000


class Deadlines:
    def __init__(self, run: Run) -> None:
        self.phases: Dict[str, int] = {}
        stalls: List[OwnDelay] = []
        holds: List[OwnDelay] = []
        if run.rules >= CLAIM_RULES and not run.defects["events"]:
            for _, event in run.archive.records("events.ndjson", "roulette-events"):
                if event["event"] == "phase":
                    self.phases.setdefault(event["name"], integer(event, "t_us"))
                    stalls += own_delays_in(event, "stalls")
                    holds += own_delays_in(event, "holds")
        self.stalls, self.holds = DelayLog(stalls), DelayLog(holds)

    def stalled(self, start: float, end: float) -> float:
        start = max(start, self.phases.get("undisturbed", 0))
        return self.stalls.at_most(start, end) if start < end else 0

    def is_in_doubt(self, start: float, end: float, overrun: float) -> bool:
        cost = COST_OF_STALL * self.stalled(start, end) + self.stalled(start - BACKLOG_US, start)
        return cost > 0 and cost >= overrun

    def held(self, start: float, end: float) -> float:
        return max(self.holds.at_least(cause, start, end)
                   for cause in ("blocks", "message", "call"))


@remembered
def deadlines_of(run: Run) -> Deadlines:
    return Deadlines(run)


@remembered
def ended_with_backlog(run: Run) -> bool:
    """Whether unfinished withdrawals of the cluster may only have been waiting for their turn."""
    deadlines = deadlines_of(run)
    if not {"drain", "settle"} <= set(deadlines.phases):
        return False
    start, end = deadlines.phases["drain"], deadlines.phases["settle"]
    recently = max(start + RECENT_SIGNING_US, end - RECENT_SIGNING_US)
    return deadlines.is_in_doubt(start, end, end - start) or \
        run.by_time("aggregated").count_between(recently, end) > 0


def backlog_excuses(run: Run, doubts: List[str]) -> bool:
    """For an unfinished withdrawal. If so, the doubt takes the place of its violation."""
    doubt = "the run ended with withdrawals in the queue"
    if ended_with_backlog(run) and doubt not in doubts:
        doubts.append(doubt)
    return ended_with_backlog(run)
