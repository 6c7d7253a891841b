"""The types of what the typed modules use from cluster_shares.py."""
from .cluster_check import Check
from .cluster_records import Run


class ShareRecords:
    def __init__(self, run: Run) -> None: ...
    def judge(self) -> Check: ...


def nonce_never_reused(run: Run) -> Check: ...
