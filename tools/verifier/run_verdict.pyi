"""The types of what the typed modules use from run_verdict.py."""
from typing import List

from .archive import Archive
from .record_types import Verdict
from .report import Report

ELSEWHERE: List[str]


def check_run(archive: Archive, report: Report, verdict: Verdict) -> None: ...
