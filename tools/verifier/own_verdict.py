"""The checks of a verdict that every workload on a user's own system shares."""
import collections
import itertools
from typing import List

from .manifest import JOURNAL_SAYS, VERDICT_SAYS, unlike_the_tools
from .own_system import OwnSystem
from .record_types import Verdict
from .report import Report


def check_ending(system: OwnSystem, report: Report, verdict: Verdict) -> None:
    """What a verdict may say at all, given its own invariants and the run's end."""
    word = verdict["verdict"]
    if word not in ("pass", "fail", "inconclusive"):
        report.find("verdict.json: %r is not a valid verdict" % word)
    for one in verdict["invariants"]:
        if one["status"] == "fail" and (word != "fail" or not one["violations"]):
            report.find("verdict.json: %s, though %s failed" % (word, one["id"]))
        elif one["status"] != "fail" and one["violations"]:
            report.find("verdict.json: %s lists violations and did not fail" % one["id"])
    if (word == "pass") == bool(verdict["reasons"]):
        report.find("verdict.json: %s, with %d reasons" % (word, len(verdict["reasons"])))
    if not system.defects["journal.json"]:
        journal = system.journal
        if verdict["schedule_hash"] != journal["schedule_hash"]:
            report.find("verdict.json: its schedule_hash differs from journal.json")
        if word == "pass" and (journal["interrupted"] is not False or journal["problems"] or
                               journal["unasked_exits"]):
            report.find("verdict.json: pass, but the run did not end normally (journal.json)")


def check_counts(system: OwnSystem, report: Report, verdict: Verdict, operations: str,
                 due: List[int]) -> None:
    load, faults = verdict["load"], verdict["faults"]
    stated = [load[name] for name in ("requested", "acknowledged", "settled", "rejected",
                                      "indeterminate")]
    stated += [faults["requested"], faults["fired"], faults["proven"]]
    due = due + [len(system.faults), sum(fault["fired"] is True for fault in system.faults),
                 system.proven]
    points = collections.Counter(fault["point"] for fault in system.faults
                                 if not system.unproven(fault))
    if stated != due or faults["by_point"] != points:
        report.find("verdict.json: it counts %s and faults as %s, the records as %s" %
                    (operations, stated, due))


def check_result(system: OwnSystem, report: Report, verdict: Verdict,
                 violations: List[str]) -> None:
    """A failure needs a violation, and a pass needs records without a doubt."""
    report.claims.update(system.claims)
    violations = violations + ["the claim %s is violated" % name
                               for name, state in sorted(system.claims.items())
                               if state == "violated"]
    if (verdict["verdict"] == "fail") != bool(violations):
        report.find("verdict.json says %s; violations found here: %d" %
                    (verdict["verdict"], len(violations)))
    doubts = [unlike_the_tools(system.archive, name, says) for name, says in (
        ("environment.json", system.ENVIRONMENT), ("journal.json", JOURNAL_SAYS),
        ("verdict.json", VERDICT_SAYS))]
    doubts += [name + " is not a known record" for name in system.archive.files if
               name.startswith("state/") and name not in system.RECORDS]
    for doubt in itertools.chain(system.doubts, doubts):
        if doubt and verdict["verdict"] == "pass":
            report.find(doubt + ", yet verdict.json says pass")
    report.violations += violations
    report.count("faults with a proof", system.proven)
    if verdict["verdict"] == "pass":
        report.proven_rules = {fault["rule"] for fault in system.faults} - \
            {fault["rule"] for fault in system.faults if system.unproven(fault)}
