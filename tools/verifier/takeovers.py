"""Whether a standby that takes over knew which slots were used (docs/audit/signer-checks.md)."""
import collections
from typing import (Callable, Deque, Dict, Iterable, Iterator, List, Mapping, Optional, Sequence,
                    Set, Tuple)

from .fault_proofs import keeps_running, ready_at
from .own_system import FOREVER
from .record_types import Fault
from .signing_records import SignRequest

SHORTEST_TIMEOUT_US = 1_000_000  # a quicker error is taken as final
NO_REFUSAL = "a standby signed before it had refused the last slot"
SentIn = Callable[[float, float], Iterator[SignRequest]]


def may_be_queued(request: SignRequest, signalled: float, gone: float) -> bool:
    """It failed by a timeout, and not just with the victims of a fault."""
    since = request.invoked if request.ended < signalled else max(request.invoked, gone)
    return not (request.valid or request.not_sent or request.told == "refused") and \
        (request.status == 504 or request.ended - since >= SHORTEST_TIMEOUT_US)


def handovers(hit: Iterable[Tuple[str, Fault]]) -> Iterator[Tuple[float, float, Set[str]]]:
    """From each moment at which a fault of members was sent or they were gone, until the next one,
    with the members that are down."""
    sent: Dict[int, int] = {}  # by fault
    gone: Dict[int, int] = {}
    for _, one in hit:
        key, proof = one["fault_id"], one["proof"]
        sent[key] = min(sent.get(key, proof["sent_us"]), proof["sent_us"])
        gone[key] = max(gone.get(key, 0), 0 if keeps_running(one) else proof.get("reaped_us") or 0)
    times: List[float] = sorted({*sent.values(), *(max(sent[key], gone[key]) for key in sent)})
    waiting: Deque[Tuple[int, float, str]] = collections.deque(
        sorted((sent[one["fault_id"]], ready_at(one), member) for member, one in hit))
    lasting: List[Tuple[int, float, str]] = []
    for start, end in zip(times, [*times[1:], FOREVER]):
        while waiting and waiting[0][0] <= start:
            lasting.append(waiting.popleft())
        lasting = [one for one in lasting if one[1] >= start]
        yield start, end, {member for _, _, member in lasting}


def reached_points(fired: Iterable[Fault]) -> Iterator[float]:
    for fault in fired:
        if fault.get("hit"):
            reached = fault["hit"].get("reached_us")
            yield fault["proof"]["sent_us"] if reached is None else reached


class SlotSweep:
    """What the clients knew at a time, which must not decrease."""

    def __init__(self, sent_in: SentIn) -> None:
        self.sent_in = sent_in
        self.now: float = 0
        self.last_slot: Optional[int] = None  # the highest that was signed
        self.open: List[SignRequest] = []  # in flight or queued, for that slot or a later one

    def advance(self, now: float) -> None:
        for one in self.sent_in(self.now, now):
            if one.valid and one.ended < now and one.slot is not None:
                self.note_signed(one.slot)
            elif (one.valid or not (one.not_sent or one.told == "refused" or one.is_conflict)) and \
                    (one.ended >= now or may_be_queued(one, now, now)):
                self.open.append(one)
        for one in self.open:
            if one.valid and one.ended < now and one.slot is not None:
                self.note_signed(one.slot)
        self.now, self.open = now, [
            one for one in self.open if (one.ended >= now or may_be_queued(one, now, now)) and
            (self.last_slot is None or one.slot is not None and one.slot >= self.last_slot)]

    def note_signed(self, slot: int) -> None:
        self.last_slot = slot if self.last_slot is None else max(self.last_slot, slot)


class Takeovers:
    """A standby is a URL that answered between two faults, and signed nothing. The only URL, a
    gateway's, and that of a member which forwards may lead to one after each fault."""

    def __init__(self, sent_in: SentIn, fault_starts: Iterable[float], spare: int,
                 endpoint_members: Mapping[str, Sequence[str]]) -> None:
        self.sent_in, self.spare, self.endpoint_members = sent_in, spare, endpoint_members
        self.times: List[float] = [0, *fault_starts, FOREVER]
        self.urls = {one.coordinator for one in sent_in(0, FOREVER)}
        self.signing_urls = {one.coordinator for one in sent_in(0, FOREVER) if one.valid}

    def doubts(self, hit: Iterable[Tuple[str, Fault]]) -> Iterator[str]:
        """`hit` has the faults of members, each with its member. It is read twice."""
        sweep, begun = SlotSweep(self.sent_in), 0
        standbys: Set[str] = set()
        for start, end, down in handovers(hit):
            while self.times[begun + 1] <= start:
                standbys, begun = self.standbys_in(*self.times[begun:begun + 2]), begun + 1
            sweep.advance(start)
            if sweep.last_slot is None or len(down) > self.spare:
                continue
            for name in self.signing_urls:
                own = self.endpoint_members.get(name) if len(self.urls) > 1 else None
                if own is not None and (name in standbys or not down.isdisjoint(own)):
                    continue
                if self.refuses_first(name, start, end, sweep.last_slot, True) is False:
                    yield NO_REFUSAL
                if any(one.coordinator == name for one in sweep.open):
                    yield "a standby may have signed a request that was open at the fault"
        if len(self.urls) > 1 and not self.each_standby_refuses():
            yield NO_REFUSAL

    def has_hit_conflict(self, reached: Iterable[float]) -> bool:
        """Conflicts go ahead of all requests, so one of them may reach a fault's point first."""
        since: float = 0
        open_until: float = 0  # of the conflicts so far
        is_conflict = False  # the last request
        for time in sorted(reached):
            for one in (one for one in self.sent_in(since, time) if not one.not_sent):
                is_conflict = one.is_conflict
                if is_conflict:
                    open_until = max(open_until, one.ended)
            if is_conflict or open_until >= time:
                return True
            since = time
        return False

    def each_standby_refuses(self) -> bool:
        """At its own URL, if it takes over. Once is enough."""
        sweep = SlotSweep(self.sent_in)
        has_refused: Dict[str, bool] = {}
        for since, start, end in zip(self.times, self.times[1:], self.times[2:]):
            sweep.advance(start)
            if sweep.last_slot is None:
                continue
            for name in self.standbys_in(since, start):
                refused = self.refuses_first(name, start, end, sweep.last_slot, False)
                if refused is not None:
                    has_refused[name] = refused or has_refused.get(name, False)
        return all(has_refused.values())

    def standbys_in(self, start: float, end: float) -> Set[str]:
        return {one.coordinator for one in self.sent_in(start, end)
                if one.told in ("accepted", "refused", "unknown")} - \
            {one.coordinator for one in self.sent_in(start, end) if one.valid}

    def refuses_first(self, endpoint: str, start: float, end: float, slot: int,
                      shares_member: bool) -> Optional[bool]:
        """None if it signs nothing. A standby may refuse everything, so a refusal of a new slot
        cancels the earlier ones, unless it shares a member with a URL that has got that far."""
        refused: float = FOREVER
        used = slot
        for one in self.sent_in(start, end):
            if one.coordinator != endpoint:
                if shares_member and one.valid and one.slot is not None:
                    used = max(used, one.slot)
                continue
            if one.valid:
                return refused <= one.invoked
            if one.told != "refused" or one.slot is None:
                continue
            if one.is_conflict and one.slot >= slot:
                refused = min(refused, one.ended)
            elif not one.is_conflict and one.slot > used:
                refused = FOREVER
        return None
