"""The doubts about one run of an exploration that later runs cannot make up for."""
from typing import Iterable, List, Optional

from .record_types import Record, StatedFinding, Verdict

# These say that a run tested too little. chaos/explore/doubts.cpp and the workloads have the same.
HARMLESS_DOUBTS = {
    "fault-did-not-happen", "fault-not-fired", "fault-not-proven", "floor-completed",
    "floor-faults", "floor-points", "hit-other-instance", "interrupted", "no-fault-injected",
    "no-fault-tested", "point-never-occurred", "point-too-rare", "required-not-exercised",
    "sender-unknown",
    # Payments:
    "floor-paid", "hold-missing", "mined-during-hold", "too-few-signatures", "watch-too-short",
    # Signing:
    "floor-signed", "last-slot-not-refused", "load-fell-behind", "no-conflict-across-kill",
    "no-conflict-refused", "no-returned-member-needed", "nothing-fresh-reached-signer",
    "p99-unmeasured", "slow-while-observed"}
# Journals before version 4 have only these sentences.
OPERATORS_STOPS = ("interrupted by a signal", "the plan has expired",
                   "the approved minutes of the exploration are used up")


def first_lasting(doubts: Iterable[StatedFinding]) -> Optional[str]:
    for doubt in doubts:
        causes: List[StatedFinding] = doubt.get("causes", [])
        if doubt["code"] == "required-inconclusive" and causes:
            code = first_lasting(causes)
        else:
            code = None if doubt["code"] in HARMLESS_DOUBTS else doubt["code"]
        if code:
            return code
    return None


def lasting_doubt(verdict: Verdict, journal: Record, pays: bool) -> Optional[str]:
    """Also those that its journal and its verified counts show, should the verdict omit them."""
    if journal["problems"] or journal["unasked_exits"]:
        return "run-problem"
    listed = first_lasting(one for one in verdict["findings"] if one["kind"] == "doubt")
    return listed or ("an unpaid order" if pays and verdict["load"]["indeterminate"] else None)


def stopped_by_operator(journal: Record) -> bool:
    if journal["version"] >= 4:
        return journal["stopped_by"] in ("signal", "lever", "approval")
    why: str = journal["interruption"]
    return why in OPERATORS_STOPS or why.startswith("the lever was engaged: ")
