"""Runs the checks of the built-in cluster."""
from typing import List, Optional, Tuple, cast

from .cluster_check import Check
from .cluster_ledger import books_balance, chain_matches_ledger
from .cluster_payments import no_duplicate_payment, no_lost_withdrawal
from .cluster_records import Run
from .cluster_shares import ShareRecords, nonce_never_reused
from .cluster_transactions import Conflicts, Idempotency, PartialTransactions, Policy
from .ecdsa_invariants import seeds_not_reused, session_id_unique, signature_nonce_unique
from .ed25519 import ed25519_verify
from .findings import MISREAD
from .scratch import Table
from .signature_batch import SignatureBatch


def judgements(run: Run) -> List[Check]:
    """The signatures are collected first, and verified while the other invariants are checked."""
    def verifies(by: str, message: bytes, signature: bytes, window: int) -> bool:
        if by == "client":
            client = cast("Tuple[str, str, bytes]", run.client)  # Policy asks only if there is one
            return ed25519_verify(client[2], message, signature, window)
        return (run.curve.ecdsa if run.ecdsa else run.curve.bip340)(message, signature, window)
    first = Policy(run)
    try:
        policy: Optional[Check] = first.judge()
    except MISREAD:
        policy = None  # it is raised again below, after the errors of the invariants before it
    assumed = first.assumed
    del first  # frees its tables
    with SignatureBatch(verifies, assumed) as batch:
        checks = [no_duplicate_payment(run), no_lost_withdrawal(run),
                  PartialTransactions(run).judge(), Idempotency(run).judge(),
                  Conflicts(run).judge(), ShareRecords(run).judge(), nonce_never_reused(run)]
        if run.interactive:
            checks += [signature_nonce_unique(run), session_id_unique(run), seeds_not_reused(run)]
        if policy is None or not all(batch.results()):
            policy = Policy(run, Table(zip(assumed, batch.results()))).judge()
    return checks + [policy, books_balance(run), chain_matches_ledger(run)]
