"""Whether a payout service paid in time, and as often after its faults as before them."""
import bisect
import itertools
import math
from typing import Callable, Iterable, Iterator, List, NamedTuple, Optional, Tuple

from .deadlines import Deadlines
from .record_types import Span
from .scratch import Sorted, Spool, latest_end

# chaos/workload/payments/judge/after_faults.cpp explains these.
LEAST_GRACE_US, MOST_GRACE_US, FEWEST_ORDERS = 1000000, 5000000, 5


class PaymentClock:
    """The time that counts towards paid_within_s. It starts anew after each outage."""

    def __init__(self, outages: Iterable[Span], holds: List[Span], deadlines: Deadlines) -> None:
        self.holds, self.deadlines = holds, deadlines
        self.totals = list(itertools.accumulate(until - since for since, until in holds))
        self.fault_free: List[Span] = []
        since: float = 0
        for gone, back in sorted(outages):
            if gone > since:
                self.fault_free.append((since, gone))
            since = max(since, back)
        self.fault_free.append((since, math.inf))
        self.ends = [until for _, until in self.fault_free]

    def held(self, start: float, until: float) -> float:
        def before(at: float) -> float:
            last = bisect.bisect_left(self.holds, (at,)) - 1
            return 0 if last < 0 else self.totals[last] - max(0, self.holds[last][1] - at)
        return max(0, before(until) - before(start))

    def counted(self, start: float, until: float) -> float:
        return until - start - max(self.held(start, until), self.deadlines.held(start, until))

    def deadline(self, start: int, until: int, allowed: int) -> int:
        """When so much time was counted, or else `until`."""
        low = start
        while low < until:
            middle = (low + until) // 2
            if self.counted(start, middle) < allowed:
                low = middle + 1
            else:
                until = middle
        return until

    def overruns(self, start: float, until: float, allowed: int) -> Iterator[bool]:
        """For each wait between two outages that was too long: whether no stall explains it."""
        for index in range(bisect.bisect_left(self.ends, start), len(self.ends)):
            since, to = max(self.fault_free[index][0], start), min(self.ends[index], until)
            if since > to:
                return
            overrun = self.counted(since, to) - allowed
            if overrun > 0:
                yield not self.deadlines.is_in_doubt(since, to, overrun)


class SettledOrder(NamedTuple):
    """An order that was paid once, or that was refused, failed or never delivered."""
    sent: int
    settled: int
    paid: bool


class Share(NamedTuple):
    orders: int
    unpaid: int


def share_of(orders: Iterable[SettledOrder]) -> Share:
    count = unpaid = 0
    for one in orders:
        count, unpaid = count + 1, unpaid + (not one.paid)
    return Share(count, unpaid)


def ends_unpaid(orders: Spool[SettledOrder]) -> bool:
    return max((one.sent for one in orders if not one.paid), default=-1) > \
        max((one.sent for one in orders if one.paid), default=-1)


def is_shortfall(before: Share, after: Share) -> bool:
    """If some were unpaid before too: the one-sided z-test of two proportions at 5%."""
    if before.unpaid == 0:
        return after.unpaid > 0
    excess = float(after.unpaid * before.orders - before.unpaid * after.orders)
    orders, unpaid = before.orders + after.orders, before.unpaid + after.unpaid
    return excess > 0 and excess * excess * float(10 * orders) > \
        float(27 * before.orders * after.orders) * float(unpaid * (orders - unpaid))


def is_below_beyond_chance(share: Share, percent: int) -> bool:
    """The one-sided z-test of a proportion at 5%, less half an order for continuity."""
    excess = float(100 * share.unpaid - (100 - percent) * share.orders - 50)
    return excess > 0 and \
        excess * excess * 10 > float(27 * share.orders * percent * (100 - percent))


def touches_none(spans: Iterable[Span]) -> Callable[[SettledOrder], bool]:
    end = latest_end(spans)
    return lambda order: end(order.settled) < order.sent


def with_grace(outages: Iterable[Span], paid_sent: Sorted[int]) -> Iterator[Span]:
    """A service may refuse until it pays its first new order, within bounds."""
    for gone, back in outages:
        first = paid_sent.count_below(back)
        grace = paid_sent[first] - back - 1 if first < len(paid_sent) else 0
        yield gone, back + min(max(grace, LEAST_GRACE_US), MOST_GRACE_US)


def whole_run_share(orders: Spool[SettledOrder], faults: Iterable[Span],
                    holds: List[Span]) -> Tuple[Share, int]:
    """Outside `faults` and holds, and since when: the start has the grace of a recovery."""
    warm = min((one.sent + (0 if one.paid else MOST_GRACE_US) for one in orders), default=0)
    outside = touches_none(itertools.chain(
        faults, ((since, until + LEAST_GRACE_US) for since, until in holds)))
    return share_of(one for one in orders if one.sent >= warm and outside(one)), warm


def shares_of(orders: Spool[SettledOrder], first_fault: Optional[int], faults: Iterable[Span],
              holds: List[Span]) -> Tuple[Share, Share, bool]:
    """Before the first fault; since then, outside `faults`; whether that is outside holds too."""
    fault = first_fault or 0
    baseline = max((one.sent for one in orders if one.paid and one.settled < fault), default=-1)
    outside = touches_none(faults)
    later = Spool(one for one in orders if one.sent >= fault and outside(one))
    calm = share_of(filter(touches_none((since, until + LEAST_GRACE_US) for since, until in holds),
                           later))
    is_calm = calm.orders >= FEWEST_ORDERS
    first_paid = min((one.sent for one in orders if one.paid), default=0)
    return (share_of(one for one in orders if first_paid <= one.sent <= baseline),
            calm if is_calm else share_of(later), is_calm)
