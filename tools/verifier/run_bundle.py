"""Verifies the bundle of one run, and lists what is not checked."""
from typing import Optional, Tuple

from .archive import Archive
from .claims import check_claims
from .findings import MISREAD, Unreadable
from .formats import CLAIM_RULES, FIRST_RULES, VIEWS_NUMBER
from .governance import check_governance
from .known_faults import check_faults_are_known
from .manifest import (AUDIT, ENVELOPE, IDENTITY, MANIFEST, PUBLIC_KEY, TIME_STAMP, TOP_RECORDS,
                       VIEWS, check_chains, check_manifest)
from .record_types import Verdict
from .report import LaterRules, Report
from .run_verdict import ELSEWHERE, check_run
from .statement import check_envelope, check_time_stamp
from .strength import check_strength
from .verdict_rules import check_findings, check_rules

TERMS_UNCHECKED = "that the objectives and keys in environment.json are those of experiment.yaml"


def verify_run(archive: Archive, trusted: Optional[str], report: Report, governance: Optional[str],
               min_rules: int) -> Tuple[Optional[Verdict], Optional[str]]:
    check_manifest(archive, report, TOP_RECORDS + ["chains.json"])
    verdict = signer = None
    try:
        verdict = archive.json("verdict.json")
        signer = check_envelope(archive, report, verdict, trusted)
        check_time_stamp(archive, report)
        check_chains(archive, report)
        check_governance(archive, report, governance)
        check_rules(archive, report, verdict, min_rules)
        check_faults_are_known(archive)
        check_run(archive, report, verdict)
        if report.rules > FIRST_RULES:
            check_findings(report, verdict)
        if report.rules >= CLAIM_RULES:
            check_claims(report, verdict)
            if verdict["verdict"] == "pass" and not report.findings:
                check_strength(archive, report, verdict)
    except LaterRules:
        if not report.findings:
            raise
    except Unreadable as error:
        report.find(str(error))
    except MISREAD as error:
        report.find("the bundle cannot be read to its end: %r" % error)
    known_views = archive.views is not None and archive.views <= VIEWS_NUMBER
    if known_views:
        for name in sorted(name for name in VIEWS if name != "report.html" and
                           not name.startswith("attached/") and name not in archive.files):
            report.find(name + " is missing")
    known = set(TOP_RECORDS + ["chains.json", MANIFEST, ENVELOPE, PUBLIC_KEY, IDENTITY,
                               TIME_STAMP, AUDIT])
    views = [name for name in archive.files if name not in known and not name.startswith("state/")]
    for name in views:
        if known_views and name not in VIEWS:
            report.find(name + " does not belong in a bundle")
    if not known_views:
        report.other_views = archive.views
    report.unchecked += ([TERMS_UNCHECKED] if report.own_system else ELSEWHERE) + [
        "that the programs and the machine in environment.json are those that ran",
        "the schedule against its seed, floors, the steady state and " +
        ("the figures of each fault" if report.kind_of_rules == "signing" else "latencies"),
        "the sentences in verdict.json, the arguments of its findings, and its coverage figures",
        "what these files say (views of number %s): %s"
        % (archive.views, ", ".join(sorted(views) or ["none"]))]
    return verdict, signer
