"""The time that the tool and its machine took from a run: `stalls` and `holds` of its phases."""
import bisect
import itertools
from typing import Iterable, List, NamedTuple, Tuple

from .record_fields import integer, text
from .record_types import Record, Span
from .scratch import first_of


class OwnDelay(NamedTuple):
    start: int
    end: int
    lost: int
    cause: str


def own_delays_in(phase: Record, name: str) -> List[OwnDelay]:
    return [OwnDelay(integer(one, "from_us"), integer(one, "to_us"), integer(one, "lost_us"),
                     text(one, "cause")) for one in phase.get(name) or []]


class DelayLog:
    def __init__(self, delays: Iterable[OwnDelay]) -> None:
        self.delays = sorted(delays, key=first_of)
        self.starts = [one.start for one in self.delays]
        self.ends = list(itertools.accumulate((one.end for one in self.delays), max))

    def touching(self, start: float, end: float) -> List[OwnDelay]:
        return self.delays[bisect.bisect_left(self.ends, start):
                           bisect.bisect_right(self.starts, end)]

    def at_most(self, start: float, end: float) -> float:
        """Stalls of different causes may overlap."""
        lost, covered, rest = 0.0, 0.0, start
        for one in self.touching(start, end):
            covered += max(0, min(one.end, end) - max(one.start, rest))
            rest = max(rest, one.end)
            lost += min(one.lost, max(0, min(one.end, end) - max(one.start, start)), covered - lost)
        return lost

    def at_least(self, cause: str, start: float, end: float) -> float:
        lost, rest = 0.0, start
        for one in self.touching(start, end):
            if one.cause == cause:
                free = max(0, one.end - one.start - one.lost)
                lost += max(0, min(one.end, end) - max(one.start, rest) - free)
                rest = max(rest, one.end)
        return lost


class DisjointSpans:
    """Spans of time, joined where they touch."""

    def __init__(self, spans: Iterable[Span]) -> None:
        self.spans: List[Tuple[float, float]] = []
        for start, end in sorted(spans):
            if self.spans and self.spans[-1][1] >= start:
                start, earlier_end = self.spans.pop()
                end = max(end, earlier_end)
            self.spans.append((start, end))
        self.starts, self.ends = [one[0] for one in self.spans], [one[1] for one in self.spans]

    def within(self, start: float, end: float) -> List[Span]:
        return [(max(since, start), min(until, end)) for since, until in
                self.spans[bisect.bisect_left(self.ends, start):
                           bisect.bisect_left(self.starts, end)]]
