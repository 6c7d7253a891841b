"""The types of what the typed modules use from statement.py."""
from typing import List, Optional, Tuple, Union

from .archive import Archive
from .record_types import Results
from .report import Report

PEM_START: str
PEM_END: str


def key_of_pem(text: str) -> Optional[bytes]: ...
def fingerprint(key: bytes) -> str: ...
def open_envelope(text: bytes) -> Union[Tuple[bytes, List[Tuple[str, bytes]]], str]: ...
def pre_authentication(payload: bytes) -> bytes: ...
def check_time_stamp(archive: Archive, report: Report) -> None: ...


def check_envelope(archive: Archive, report: Report, verdict: Results,
                   trusted: Optional[str]) -> Optional[str]: ...
