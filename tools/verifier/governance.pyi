"""The types of what the typed modules use from governance.py."""
from typing import Optional

from .archive import Archive
from .report import Report


def check_governance(archive: Archive, report: Report, asked: Optional[str]) -> None: ...
