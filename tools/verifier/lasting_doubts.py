"""The doubts about one run of an exploration that later runs cannot make up for."""
from typing import Iterable, List, Optional

from .record_types import Record, StatedFinding, Verdict

# These say that a run tested too little. chaos/explore/doubts.cpp and the workloads have the same.
HARMLESS_DOUBTS = {
    "fault-did-not-happen", "fault-not-fired", "fault-not-proven", "floor-completed",
    "floor-faults", "floor-points", "hit-other-instance", "interrupted", "no-fault-injected",
    "no-fault-tested", "point-never-occurred", "point-too-rare", "required-not-exercised",
    "sender-unknown", "missed-while-stalled", "builds-not-mixed", "survey-only",
    # Payments:
    "floor-paid", "hold-missing", "mined-during-hold", "too-few-signatures", "watch-too-short",
    "no-order-outside-faults", "perhaps-paid-late",
    # Signing:
    "floor-signed", "last-slot-not-refused", "load-fell-behind", "member-still-waiting",
    "no-conflict-across-kill", "no-conflict-refused", "no-returned-member-needed",
    "nothing-fresh-reached-signer", "p99-unmeasured", "probe-shorter-than-signing",
    "slow-while-observed", "standby-did-not-refuse", "success-unmeasured",
    "request-crossed-takeover", "threshold-endpoint-unknown", "failback-untested",
    "member-did-not-refuse", "fault-hit-conflict"}
# A stop causes these even in a correct system, unless they were already overdue.
UNFINISHED_DOUBTS = {
    "cell-not-separated", "nothing-checked", "part-not-back", "return-not-shown",
    "nothing-after-procedure", "nothing-after-upgrade",
    # Payments:
    "never-answered", "no-order", "nothing-accepted", "nothing-paid", "nothing-paid-after-fault",
    "orders-still-open", "refused-after-no-answer", "status-never-final", "too-few-confirmations",
    "transactions-unmined", "unpaid-before-deadline", "unpaid-without-deadline",
    "nothing-paid-after-recovery", "balance-not-asked", "balance-order-open", "balance-read-early",
    "overdraft-not-raced",
    # Signing:
    "ended-during-outage", "nothing-signed", "nothing-signed-after-fault",
    "refusal-without-control", "return-not-watched"}
# Their causes decide.
SUMMARY_DOUBTS = {"probe-without-evidence", "required-inconclusive"}
# Journals before version 4 have only these sentences.
OPERATORS_STOPS = ("interrupted by a signal", "the plan has expired",
                   "the approved minutes of the exploration are used up")


def is_unfinished(doubt: StatedFinding) -> bool:
    return "overdue" not in doubt["arguments"] and (
        doubt["code"] in UNFINISHED_DOUBTS or "after_stop" in doubt["arguments"])


def first_lasting(doubts: Iterable[StatedFinding], stopped: bool) -> Optional[str]:
    for doubt in doubts:
        causes: List[StatedFinding] = doubt.get("causes", [])
        if doubt["code"] in SUMMARY_DOUBTS and causes:
            code = first_lasting(causes, stopped)
        elif doubt["code"] in HARMLESS_DOUBTS or stopped and is_unfinished(doubt):
            code = None
        else:
            code = doubt["code"]
        if code:
            return code
    return None


def lasting_doubt(verdict: Verdict, journal: Record, pays: bool) -> Optional[str]:
    """Also those that its journal and its verified counts show, should the verdict omit them."""
    stopped = journal["interrupted"] is True
    if stopped and "claims" not in verdict:
        return None  # its journal does not say what the stop caused
    excused = journal.get("problems_after_stop", []) if stopped else []
    if set(journal["problems"]) - set(excused) or journal["unasked_exits"]:
        return "run-problem"
    findings = verdict["findings"] + [one for claim in verdict.get("claims", [])
                                      for one in claim["findings"]]
    listed = first_lasting((one for one in findings if one["kind"] == "doubt"), stopped)
    unpaid = pays and not stopped and verdict["load"]["indeterminate"]
    return listed or ("an unpaid order" if unpaid else None)


def stopped_by_operator(journal: Record) -> bool:
    if journal["version"] >= 4:
        return journal["stopped_by"] in ("signal", "lever", "approval")
    why: str = journal["interruption"]
    return why in OPERATORS_STOPS or why.startswith("the lever was engaged: ")
