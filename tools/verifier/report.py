"""What a verification found, counted and did not check."""
import collections
import contextlib
from typing import Callable, Dict, Iterable, Iterator, List, Optional, Tuple

from .earlier_orders import OrderBook, RunPayments
from .findings import MISREAD, MOST_LISTED, FirstFinding, Unreadable
from .formats import CURRENT_RULES
from .record_fields import Record
from .scratch import Table


class LaterRules(Exception):
    """The bundle has rules, a plug-in or an explore.json that this file does not know."""


class TooLarge(Exception):
    """The bundle exceeds a limit, so it is not verified."""


class Series:
    """What the runs so far have done, on one copy of a system."""

    def __init__(self) -> None:
        self.orders = OrderBook()
        self.first_signed: Table[object, Tuple[str, bytes]] = Table()  # the run, and the digest

    def signed_again(self, name: str, inner: "Report") -> Iterator[str]:
        for where, used, digest in inner.signed:
            run, first = self.first_signed.setdefault(used, (name, digest))
            if run != name and first != digest:
                yield "%s: the earlier run %s had its nonce or its slot" % (where, run)


class Report:
    def __init__(self, first: bool) -> None:
        self.first = first
        self.findings: List[str] = []
        self.violations: List[str] = []
        self.unchecked: List[str] = []
        self.is_safety_checked = False  # of one run
        self.counts: Dict[str, int] = {}
        self.other_views: Optional[int] = None  # their number, where it is later than ours
        self.rules = CURRENT_RULES  # that verdict.json names
        self.kind_of_rules = "money"  # that the last line counts violations of
        self.allowed = ""  # by whose rules
        self.audit_log: List[Record] = []  # the entries of --audit-log
        self.unconfirmed: List[str] = []  # why an authentic bundle does not show what it states
        self.key_history: List[str] = []  # the lines to print for a bundle of ceremonies
        self.segments: List[str] = []  # the lines to print for a canary's folder
        self.unverified: List[str] = []  # its bundles that could not be verified, and why
        self.payments: Optional[RunPayments] = None  # of a run on a payout service
        # Of a run on a signer: where, a nonce or a slot with its key, and the digest that had it.
        self.signed: Iterable[Tuple[str, object, bytes]] = ()
        # Of the runs that it includes, by their copy of the system; 0 is the original.
        self.series: Dict[int, Series] = collections.defaultdict(Series)

    def find(self, what: str) -> None:
        self.findings.append(what)
        if self.first:
            raise FirstFinding

    @contextlib.contextmanager
    def reading(self, prefix: str, show: Callable[[object], str] = repr) -> Iterator[None]:
        """Malformed input ends the block with a finding. Later rules hide no earlier finding."""
        try:
            yield
        except LaterRules:
            if not self.findings:
                raise
        except Unreadable as error:
            self.find(str(error))
        except MISREAD as error:
            self.find("%s: %s" % (prefix, show(error)))

    def count(self, what: str, more: int = 1) -> None:
        self.counts[what] = self.counts.get(what, 0) + more

    def contradicts_earlier_runs(self, name: str, inner: "Report", verdict: str,
                                 copy: int = 0) -> bool:
        """Takes the runs of a series in their order. One that failed anyway is only remembered."""
        series = self.series[copy]
        found = list(series.signed_again(name, inner))
        if inner.payments is not None:
            found += series.orders.take_run(name, inner.payments)
        if not found or verdict == "fail":
            return False
        self.violations += ["%s: %s" % (name, what) for what in found[:MOST_LISTED]]
        return True

    def include(self, name: str, inner: "Report") -> None:
        """Adds the report on one authentic run of several."""
        self.violations += ["%s: %s" % (name, what) for what in inner.violations]
        self.unchecked += [one for one in ["of each run: " + what for what in inner.unchecked]
                           if one not in self.unchecked]
        for what, count in [("runs", 1), *inner.counts.items()]:
            self.count(what, count)
        self.other_views = self.other_views or inner.other_views
        self.kind_of_rules = inner.kind_of_rules
        self.rules = min(self.rules, inner.rules)
        self.unconfirmed += ["%s (%s)" % (line, name) for line in inner.unconfirmed]
