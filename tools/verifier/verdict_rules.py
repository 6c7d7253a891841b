"""Which version of the rules a verdict may name, and whether its findings fit its result."""
import collections
import json

from .archive import Archive
from .findings import MOST_LISTED
from .formats import (CLAIM_RULES, CURRENT_RULES, FIRST_RULES, OLDEST_WORDING, SINCE_CLAIM_RULES,
                      SINCE_RULES_2, VIEWS_NUMBER)
from .manifest import MANIFEST
from .record_access import recorded_under
from .record_types import Verdict
from .report import LaterRules, Report


def check_rules(archive: Archive, report: Report, verdict: Verdict, least: int) -> None:
    """Which rules the verdict names, and whether it may."""
    rules = verdict.get("rules", FIRST_RULES)
    if type(rules) is not int or rules < FIRST_RULES:
        return report.find("verdict.json: %s is not a valid version of the "
                           "rules" % json.dumps(rules))
    if rules < least:
        report.find("verdict.json: judged under rules %d, and --min-rules asks for %d or later" %
                    (rules, least))
    if rules > CURRENT_RULES:
        raise LaterRules("its verdict names rules %d, and this file knows rules up to %d: use the "
                         "verify_bundle.py of a later release" % (rules, CURRENT_RULES))
    report.rules = rules
    if rules < recorded_under(archive):
        report.find("verdict.json names rules %d, but its records were written for rules %d or "
                    "later" % (rules, recorded_under(archive)))
    due = (SINCE_RULES_2 if rules > FIRST_RULES else set()) | \
        (SINCE_CLAIM_RULES if rules >= CLAIM_RULES else set())
    if (SINCE_RULES_2 | SINCE_CLAIM_RULES) & set(verdict) != due:
        return report.find("verdict.json: its keys do not match rules %d" % rules)
    wording = verdict.get("wording", 1)
    if type(wording) is not int or wording < OLDEST_WORDING[rules]:
        return report.find("verdict.json: %s is not a valid wording version for its "
                           "rules" % json.dumps(wording))
    report.older_wording = wording < VIEWS_NUMBER
    if archive.views is not None and archive.views < wording:
        report.find("%s: it claims views of number %d, which are older than its verdict.json" %
                    (MANIFEST, archive.views))
    return None


def check_findings(report: Report, verdict: Verdict) -> None:
    """From rules 2 on: the findings and the coverage fit the result, statuses and counts."""
    kinds = collections.Counter(one["kind"] for one in verdict["findings"])
    due = "fail" if kinds["violation"] else "inconclusive" if kinds["doubt"] else "pass"
    if verdict["verdict"] != due:
        report.find("verdict.json: %s, though its findings give %s" % (verdict["verdict"], due))
    listed = collections.Counter(one.get("invariant") for one in verdict["findings"]
                                 if one["kind"] == "violation")
    for one in verdict["invariants"]:
        count = verdict["violation_counts"].get(one["id"], 0)
        if (one["status"] == "fail") != (count > 0) or listed[one["id"]] != min(count, MOST_LISTED):
            report.find("verdict.json: the findings of %s do not match its status and its count" %
                        one["id"])
    if verdict["coverage"]["points_tested"] != verdict["faults"]["by_point"]:
        report.find("verdict.json: the points in its coverage do not match its proven faults")


def admits_change(verdict: Verdict, rules: int, record: str) -> bool:
    """Whether the verdict itself says that this record is not the one of the run's end."""
    if verdict["verdict"] != "inconclusive":
        return False
    if rules == FIRST_RULES:  # which had sentences only, and those releases no longer change
        return any(reason.startswith(record + " ") for reason in verdict["reasons"])
    return any(one["arguments"].get("file") == record for one in verdict["findings"])
