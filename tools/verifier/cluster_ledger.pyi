"""The types of what the typed modules use from cluster_ledger.py."""
from .cluster_check import Check
from .cluster_records import Run


def chain_matches_ledger(run: Run) -> Check: ...
def books_balance(run: Run) -> Check: ...
