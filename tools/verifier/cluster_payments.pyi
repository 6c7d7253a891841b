"""The types of what the typed modules use from cluster_payments.py."""
from .cluster_check import Check
from .cluster_records import Run


def no_duplicate_payment(run: Run) -> Check: ...
def no_lost_withdrawal(run: Run) -> Check: ...
