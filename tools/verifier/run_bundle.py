"""Verifies the bundle of one run."""
import json
from typing import List, Optional, Tuple

from .archive import Archive
from .findings import Unreadable
from .formats import CURRENT_RULES, FIRST_RULES, VERDICTS, VIEWS_NUMBER
from .governance import check_governance
from .manifest import (AUDIT, ENVELOPE, IDENTITY, MANIFEST, PUBLIC_KEY, TIME_STAMP, TOP_RECORDS,
                       VIEWS, check_chains, check_manifest)
from .record_fields import Record
from .report import LaterRules, Report
from .safety import check_safety
from .statement import check_envelope, check_time_stamp


def check_verdict(archive: Archive, report: Report, verdict: Record, min_rules: int) -> None:
    """It has one reading, and names rules that this file and its user accept."""
    def check_keys(pairs: List[Tuple[str, object]]) -> None:
        if len(dict(pairs)) != len(pairs):
            report.find("verdict.json: it has a key twice")
    json.loads(archive.read("verdict.json"), object_pairs_hook=check_keys)
    rules, wording = verdict.get("rules", FIRST_RULES), verdict.get("wording", 1)
    if type(rules) is not int or rules < FIRST_RULES:
        raise Unreadable("verdict.json: %s is not a valid version of the rules" % json.dumps(rules))
    if rules < min_rules:
        report.find("verdict.json: judged under rules %d, and --min-rules asks for %d or later" %
                    (rules, min_rules))
    if rules > CURRENT_RULES:
        raise LaterRules("its verdict names rules %d, and this file knows rules up to %d: use the "
                         "verify_bundle.py of a later release" % (rules, CURRENT_RULES))
    report.rules = rules
    if verdict["verdict"] not in VERDICTS:
        report.find("verdict.json: %r is not a valid verdict" % verdict["verdict"])
    if rules == CURRENT_RULES and wording < VIEWS_NUMBER:
        report.find("verdict.json: %s is not a valid wording version for its rules" % wording)
    if archive.views is not None and archive.views < wording:
        report.find("%s: it claims views of number %d, which are older than its verdict.json" %
                    (MANIFEST, archive.views))


def check_views(archive: Archive, report: Report) -> None:
    """Only their names."""
    known = {*TOP_RECORDS, MANIFEST, ENVELOPE, PUBLIC_KEY, IDENTITY, TIME_STAMP, AUDIT}
    views = {name for name in archive.files if name not in known and not name.startswith("state/")}
    report.unchecked.append("what these files say (views of number %s): %s" %
                            (archive.views, ", ".join(sorted(views)) or "none"))
    if archive.views is None or archive.views > VIEWS_NUMBER:
        report.other_views = archive.views
        return
    for name in sorted(VIEWS - views):
        if name != "report.html" and not name.startswith("attached/"):
            report.find(name + " is missing")
    for name in sorted(views - VIEWS):
        report.find(name + " does not belong in a bundle")


def verify_run(archive: Archive, trusted: Optional[str], report: Report, governance: Optional[str],
               min_rules: int) -> Tuple[Record, Optional[str]]:
    """The verdict as stated, and the fingerprint of the signer. Both are valid without findings."""
    check_manifest(archive, report, TOP_RECORDS)
    verdict, signer = {}, None
    with report.reading("the bundle cannot be read to its end"):
        verdict = archive.json("verdict.json")
        signer = check_envelope(archive, report, verdict, trusted)
        check_time_stamp(archive, report)
        check_chains(archive, report)
        check_governance(archive, report, governance)
        check_verdict(archive, report, verdict, min_rules)
        check_safety(archive, report, verdict)
    check_views(archive, report)
    return verdict, signer
