"""The types of what the typed modules use from governance.py."""
from typing import List, Optional

from .archive import Archive
from .record_types import Record
from .report import Report


class Governance:
    findings: List[str]
    entries: List[Record]

    def __init__(self, archive: object) -> None: ...


def check_governance(archive: Archive, report: Report, asked: Optional[str]) -> None: ...
