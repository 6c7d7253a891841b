"""Selects the workload of a run on a user's own system."""
import re

from .archive import Archive
from .manifest import IDENTITY
from .payout import check_system
from .payout_listed import check_listed_system
from .record_types import Verdict
from .report import LaterRules, Report
from .signing_verdict import check_signer


def check_own_system(archive: Archive, report: Report, verdict: Verdict) -> None:
    written = archive.read("experiment.yaml").decode("utf-8")
    if not re.search(r"(^ *(- +)?|[{,]\s*)[\"']?system[\"']? *:", written, flags=re.M):
        return report.find("environment.json describes a user's system, but experiment.yaml does "
                           "not")
    if IDENTITY in archive.files:
        report.find(IDENTITY + ": unexpected: only runs on the built-in cluster have this file")
    terms = archive.json("environment.json")["terms"]
    for kind in dict(terms.get("part_kinds", {})).values():  # the built-in kinds are not named
        raise LaterRules("this file does not have the kind of target `%s`: use the program that "
                         "made the run" % kind)
    if "workload" in terms:  # the terms of payments and of signing have no name
        raise LaterRules("this file does not have the workload `%s`: use the program that made the "
                         "run" % terms["workload"])
    if "signing" in terms:
        return check_signer(archive, report, verdict)
    if "chain_driver" in terms:
        return check_listed_system(archive, report, verdict)
    return check_system(archive, report, verdict)
