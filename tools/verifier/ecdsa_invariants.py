"""The invariants of threshold ECDSA. A recorded nonce is the signer's own point, then the sum R."""
from typing import Any, Iterable, Iterator, Optional, Tuple

from .bip340_ecdsa import der_numbers
from .cluster_check import Check
from .cluster_records import Run
from .curves import SECP256K1, decompress, jacobian_add, to_affine
from .record_types import Record
from .scratch import Table

INTERACTIVE_INVARIANTS = ["signature-nonce-unique", "session-id-unique", "seeds-not-reused"]
CHECKS_WITHOUT_SEEDS = ("request", "order", "seeds", "delivery", "seal", "session-id")
FailedChecks = Table[Tuple[str, Optional[str]], Tuple[Optional[str], int]]
# (signer, seed) -> boot, peer, seq
SeedsMade = Table[Tuple[str, str], Tuple[str, Optional[str], int]]


def second_rounds(run: Run) -> Iterator[Record]:
    return (event for event in run.events["round_computed"] if event["round"] == 2)


def sum_of_points(points: Iterable[str]) -> Optional[str]:
    """All compressed, in hex. None if one is not a point, or the sum is the point at infinity."""
    total = None
    try:
        for point in points:
            x, y = decompress(bytes.fromhex(point))
            total = jacobian_add(total, x, y, SECP256K1)
    except ValueError:
        return None
    if total is None:
        return None
    x, y = to_affine([total])[0]
    return "%02x%064x" % (2 + y % 2, x)


def check_nonce_points(run: Run, check: Check) -> None:
    uses: Table[str, Tuple[Tuple[Any, ...], str]] = Table()  # point -> its first use, and where
    members: Table[Tuple[str, int, str], Tuple[str, ...]] = Table()
    sums: Table[Tuple[str, int, str], Optional[str]] = Table()
    for event in second_rounds(run):
        for i, point in enumerate(event["nonces"]):
            check.checked += 1
            use = (event["process"], event["session_digest"], i, event["session_id"])
            members[use[1:]] = members.get(use[1:], ()) + (point,)
            first, where = uses.setdefault(point, (use, event["where"]))
            if first != use:
                check.violate(event["where"], "nonce %s.. of %s is used again (first at %s)" %
                              (point[:20], event["process"], where))

    def session_ids(signer: str, record: Record) -> Iterator[Tuple[int, str, str]]:
        """For each input whose own point was logged: its number, the session id, and R."""
        for i, nonce in enumerate(record["nonces"]):
            logged = uses.get(nonce[:66], ((), ""))[0]
            if logged[:3] == (signer, record["session_digest"], i):
                yield i, logged[3], nonce[66:]
            else:
                check.violate(record["where"], "its signer logged no matching round 2")
    for journal in run.journals.values():
        for record in journal.records:
            for i, session, total in session_ids(journal.signer, record):
                key = (record["session_digest"], i, session)
                if key not in sums:
                    sums[key] = sum_of_points(members[key])
                if sums[key] != total:
                    check.violate(record["where"], "R is not the sum of the logged points")
    for kind, signer in (("share_released", "process"), ("share_received", "signer")):
        for event in run.events[kind]:
            for i, session, total in session_ids(event[signer], event):
                if not event["shares"][i].startswith(session + total):
                    check.violate(event["where"], "the share has another session id or R")


def signature_nonce_unique(run: Run) -> Check:
    check = Check(run, "signature-nonce-unique", "events", "journals", "transactions")
    if check.open:
        return check
    uses: Table[str, Tuple[Tuple[str, int], str]] = Table()
    recorded: Table[str, None] = Table()

    def use(r: int, session: str, i: int, where: str) -> None:
        check.checked += 1
        first = uses.setdefault("%064x" % r, ((session, i), where))
        if first[0] != (session, i):
            check.violate(where, "r = %.20s.. is used again (first at %s)" %
                          ("%064x" % r, first[1]))
    for event in run.events["aggregated"]:
        for i, signature in enumerate(event["signatures"]):
            numbers = der_numbers(bytes.fromhex(signature))
            if numbers:
                use(numbers[0], event["session_digest"], i, event["where"])
    for journal in run.journals.values():
        for record in journal.records:
            for i, nonce in enumerate(record["nonces"]):
                use(int(nonce[68:], 16), record["session_digest"], i, record["where"])
                recorded.add(nonce[68:])
    for r, (_, where) in uses.items():
        if r not in recorded:
            check.violate(where, "r = %s.. is in no journal record" % r[:20])
    return check


def session_id_unique(run: Run) -> Check:
    check = Check(run, "session-id-unique", "events")
    if check.open:
        return check
    requests: Table[str, str] = Table()
    own: Table[Tuple[str, str], str] = Table()
    for event in second_rounds(run):
        check.checked += 1
        session, request = event["session_id"], event["session_digest"]
        again = (event["process"], session) in own
        own.setdefault((event["process"], session), request)
        if requests.setdefault(session, request) != request or again:
            check.violate(event["where"], "session id %s.. is used again" % session[:20])
    for event in run.events["share_released"]:
        for share in event["shares"]:
            if own.get((event["process"], share[:64])) != event["session_digest"]:
                check.violate(event["where"], "its signer logged no matching round 2")
    return check


def failed_checks(run: Run, check: Check) -> FailedChecks:
    """(boot, session) -> peer and seq of a failed check that concerns seeds."""
    logged: Table[Tuple[str, Optional[str]], None] = Table()
    failed: FailedChecks = Table()
    for event in run.events["check_failed"]:
        if not check.open:
            check.open.append("%s: a check failed, although no signer was made to cheat" %
                              event["where"])
        logged.add((event["process"], event.get("session_digest")))
        if event["check"] not in CHECKS_WITHOUT_SEEDS:
            failed.setdefault((event["boot"], event.get("session_digest")),
                              (event["peer"], event["seq"]))
    for event in run.events["signer_refused"]:
        if (event["signer"], event["session_digest"]) not in logged:
            check.violate(event["where"], "%s logged no failed check" % event["signer"])
    return failed


def check_rounds_fit(run: Run, check: Check, made: SeedsMade) -> None:
    """Rounds follow each other, and round 3 has the seeds that each peer had in round 2."""
    latest: Table[Tuple[str, str], int] = Table()
    used: Table[Tuple[Optional[str], Optional[str], str, str], None] = Table()
    for event in second_rounds(run):
        for seed in event["seeds"]:
            if (event["process"], seed) in made:
                used.add((event["process"], made[event["process"], seed][1], seed,
                          event["session_digest"]))
    for event in run.events["round_computed"]:
        signer, session, number = event["process"], event["session_digest"], event["round"]
        if number not in (1, latest.get((event["boot"], session), 0) + 1):
            check.violate(event["where"], "round %d is repeated or out of order" % number)
        latest[event["boot"], session] = number
        for seed in event["seeds"] if number == 3 else ():
            peer = made.get((signer, seed), ("", signer, 0))[1]
            if peer == signer or (peer, signer, seed, session) not in used:
                check.violate(event["where"], "no peer uses seeds %s.. in this session" % seed[:20])


def seeds_not_reused(run: Run) -> Check:
    check = Check(run, "seeds-not-reused", "events")
    if check.open:
        return check
    made: SeedsMade = Table()
    unsafe: Table[Tuple[str, str], int] = Table()
    logged: Table[Tuple[str, str, int], None] = Table()
    failed = failed_checks(run, check)
    for event in run.events["seeds_made"]:
        if (event["process"], event["seed"]) in made:
            check.violate(event["where"], "seeds %s.. were made before" % event["seed"][:20])
        made.setdefault((event["process"], event["seed"]),
                        (event["boot"], event["peer"], event["seq"]))
    for event in run.events["round_computed"]:
        blamed, seq = failed.get((event["boot"], event["session_digest"]), (None, 0))
        for seed in event["seeds"] if blamed is not None else ():
            if blamed in ("", made.get((event["process"], seed), ("", blamed, 0))[1]):
                unsafe[event["boot"], seed] = min(seq, unsafe.get((event["boot"], seed), seq))
    for event in run.events["round_computed"]:
        peers = set()
        for seed in event["seeds"]:
            check.checked += 1
            boot, peer, seq = made.get((event["process"], seed), ("", seed, 0))
            peers.add(peer)
            if boot != event["boot"] or seq > event["seq"]:
                check.violate(event["where"], "seeds %s.. are not of this start" % seed[:20])
            if unsafe.get((event["boot"], seed), event["seq"]) < event["seq"]:
                check.violate(event["where"], "seeds %s.. are used after a failed check" %
                              seed[:20])
        if len(peers) + 1 >= run.threshold:
            logged.add((event["boot"], event["session_digest"], event["round"]))
    for event in run.events["share_released"]:
        for number in (1, 2, 3):
            if (event["boot"], event["session_digest"], number) not in logged:
                check.violate(event["where"], "its signer logged no matching round %d" % number)
    check_rounds_fit(run, check, made)
    return check
