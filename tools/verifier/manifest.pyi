"""The types of what the typed modules use from manifest.py."""
from typing import List, Set

from .archive import Archive
from .report import Report

MANIFEST: str
ENVELOPE: str
PUBLIC_KEY: str
TIME_STAMP: str
IDENTITY: str
AUDIT: str
TOP_RECORDS: List[str]
VIEWS: Set[str]
JOURNAL_SAYS: Set[str]
VERDICT_SAYS: Set[str]


def unlike_the_tools(archive: Archive, name: str, says: Set[str]) -> str: ...
def check_manifest(archive: Archive, report: Report, needed: List[str]) -> None: ...
def check_chains(archive: Archive, report: Report) -> None: ...
