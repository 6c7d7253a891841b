"""The types of what the typed modules use from archive.py."""
from typing import Any, Dict, Iterator, Optional, Tuple

from .archive_limits import Readable
from .record_types import Record
from .report import Report

CUT_SHORT: str


class Archive:
    file: Readable
    run: str
    files: Dict[str, Tuple[int, int]]
    views: Optional[int]
    allowance: float
    whole: bool
    def __init__(self, file: Readable, report: Report, allowance: float = ...) -> None: ...
    def sha256(self, name: str) -> str: ...
    def read(self, name: str) -> bytes: ...
    def json(self, name: str) -> Any: ...

    def records(self, name: str, format_: str,
                version: int = ...) -> Iterator[Tuple[str, Record]]: ...


def from_json(text: bytes) -> Any: ...
def pretty(value: object) -> str: ...
