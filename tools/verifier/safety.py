"""Looks for violations of the safety claims in a run's records, and compares its verdict."""
import re
from typing import Dict, Iterator, List

from .archive import Archive
from .cluster import check_identity, cluster_violations
from .findings import MISREAD, MOST_LISTED, Unreadable
from .formats import CURRENT_RULES
from .history import Violation, check_journal
from .manifest import IDENTITY
from .payout import payout_violations
from .record_fields import Record
from .report import LaterRules, Report
from .signing import signing_violations

BUILT_IN_FAULTS = """SIGKILL SIGTERM SIGSTOP power-loss lose-request lose-answer delay overtake
    token-removed token-session-lost token-refusing token-slow token-hangs hold-blocks evict
    reorganise lag orphan confirm duplicate late-retry overdraw evict-pod delete-pod partition
    outbound-partition inbound-partition connection-reset black-hole lose-node network-delay
    error-answer reject-broadcast procedure undo-procedure interrupt-procedure upgrade
    downgrade slow-cpu fill-disk""".split()
NAMED_FAULT = re.compile(r"""\b(?:signal|do)["']?\s*:\s*["']?([\w-]+)""", re.ASCII)
SYSTEM_KEY = re.compile(r"""(^ *(- +)?|[{,]\s*)["']?system["']? *:""", re.MULTILINE)


def refuse_plug_ins(archive: Archive, written: str, terms: Record) -> None:
    """A plug-in may change what the records mean. Built-in kinds are not named in the terms."""
    unknown = [("kind of target", kind) for kind in dict(terms.get("part_kinds", {})).values()]
    unknown += [("workload", terms["workload"])] if "workload" in terms else []
    named = set(NAMED_FAULT.findall(written)).difference(BUILT_IN_FAULTS)
    if named:  # this file reads no YAML, so a name counts only if the records have it too
        recorded = {one["signal"] for one in archive.records("faults.ndjson", "roulette-faults")}
        unknown[:0] = [("fault", name) for name in sorted(named & recorded)]
    if unknown:
        raise LaterRules("this file does not have the %s `%s`: use the program that made the run"
                         % unknown[0])


def violations_in(archive: Archive, terms: Record, report: Report) -> Iterator[Violation]:
    check_journal(archive)
    if "signing" in terms:
        return signing_violations(archive, terms["signing"], report)
    return payout_violations(archive, terms, report) if terms else \
        cluster_violations(archive, report)


def contradict(report: Report, verdict: Record, what: str) -> None:
    """An honest verdict of older rules may have missed it, so that is never called a forgery."""
    if report.rules == CURRENT_RULES:
        report.find("%s, yet verdict.json says %s" % (what, verdict["verdict"]))
    elif verdict["verdict"] == "pass":
        report.unconfirmed.append("PASS NOT CONFIRMED: verdict.json says pass, but " + what)


def check_unchanged(archive: Archive, report: Report, verdict: Record, states: Record) -> None:
    """A verdict must admit that records were changed. check_safety() does this for a pass."""
    try:
        check_journal(archive)
    except Unreadable as error:
        if verdict["verdict"] == "fail" and states.get("records-unchanged") != "open" or \
                verdict["verdict"] == "inconclusive" and states.get("records-unchanged") == "shown":
            report.find(str(error))


def check_safety(archive: Archive, report: Report, verdict: Record) -> None:
    terms = archive.json("environment.json").get("terms", {})
    written = archive.read("experiment.yaml").decode("utf-8", "replace")
    report.kind_of_rules = "signing" if "signing" in terms else "money"
    refuse_plug_ins(archive, written, terms)
    states = {claim["id"]: claim["state"] for claim in verdict.get("claims", [])}
    check_unchanged(archive, report, verdict, states)
    if archive.json("journal.json").get("stopped_by") == "machine":
        if verdict["verdict"] != "inconclusive":
            contradict(report, verdict, "the test machine failed")
        return report.unchecked.append("the safety claims, because the test machine failed")
    if not terms:
        check_identity(archive, report)
    elif not SYSTEM_KEY.search(written):
        report.find("environment.json describes a user's system, but experiment.yaml does not")
    elif IDENTITY in archive.files:
        report.find(IDENTITY + ": unexpected: only runs on the built-in cluster have this file")
    if verdict["verdict"] != "pass" and states.get("records-complete") == "open":
        return report.unchecked.append("the safety claims, because the verdict says that records "
                                       "are damaged")
    found: Dict[str, List[str]] = {}
    counts = dict(report.counts)
    try:
        for claim, what in violations_in(archive, terms, report):
            found[claim] = [*found.get(claim, []), what][:MOST_LISTED]
    except (Unreadable, *MISREAD) as error:  # a record that is missing could have said anything
        damage = str(error) if isinstance(error, Unreadable) else "%s: %r" % (archive.where, error)
        if verdict["verdict"] == "pass":
            contradict(report, verdict, damage)
        report.counts = counts
        return report.unchecked.append("the safety claims, because of " + damage)
    report.is_safety_checked = True
    for claim, lines in found.items():
        report.violations += lines
        if verdict["verdict"] != "fail":
            contradict(report, verdict, lines[0])
        elif states.get(claim) != "violated" and report.rules == CURRENT_RULES:
            report.find("%s, yet verdict.json does not say that it violates %s" % (lines[0], claim))
    return None
