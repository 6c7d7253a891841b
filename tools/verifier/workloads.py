"""Selects the workload of a run on a user's own system."""
import re

from .archive import Archive
from .manifest import IDENTITY
from .payout import check_system
from .record_types import Verdict
from .report import Report
from .signing_verdict import check_signer


def check_own_system(archive: Archive, report: Report, verdict: Verdict) -> None:
    written = archive.read("experiment.yaml").decode("utf-8")
    if not re.search(r"(^ *(- +)?|[{,]\s*)[\"']?system[\"']? *:", written, flags=re.M):
        return report.find("environment.json describes a user's system, but experiment.yaml does "
                           "not")
    if IDENTITY in archive.files:
        report.find(IDENTITY + ": unexpected: only runs on the built-in cluster have this file")
    signs = "signing" in archive.json("environment.json")["terms"]
    return (check_signer if signs else check_system)(archive, report, verdict)
