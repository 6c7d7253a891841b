"""The types of what the typed modules use from cluster_check.py."""
from typing import List

from .cluster_records import Run


class Check:
    checked: int
    open: List[str]
    def __init__(self, run: Run, name: str, *sources: str) -> None: ...
    def violate(self, where: str, what: str) -> None: ...
