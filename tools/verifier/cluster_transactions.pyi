"""The types of what the typed modules use from cluster_transactions.py."""
from typing import Optional, Tuple

from .cluster_check import Check
from .cluster_records import Run
from .scratch import Spool, Table

_Signed = Tuple[str, bytes, bytes]  # by whom, message, signature


class PartialTransactions:
    def __init__(self, run: Run) -> None: ...
    def judge(self) -> Check: ...


class Policy:
    assumed: Spool[_Signed]
    def __init__(self, run: Run, results: Optional[Table[_Signed, bool]] = ...) -> None: ...
    def judge(self) -> Check: ...


class Idempotency:
    def __init__(self, run: Run) -> None: ...
    def judge(self) -> Check: ...


class Conflicts:
    def __init__(self, run: Run) -> None: ...
    def judge(self) -> Check: ...
