"""The built-in cluster pays each order once and in full, with valid signatures and unique nonces.

It signs only one transaction for a withdrawal or a coin.
"""
import contextlib
import itertools
import re
from typing import Iterator, Tuple

from .archive import Archive, from_json, pretty
from .bip340_ecdsa import Curve, taproot_output
from .bitcoin import REGTEST_GENESIS, Block, Transaction, parse_transaction, script_of_address
from .curves import decompress, window_for
from .findings import MISREAD
from .hashes import tagged_hash
from .history import Violation, history
from .manifest import IDENTITY
from .record_fields import Record, integer, text
from .report import Report
from .scratch import Table
from .statement import open_envelope, pre_authentication

EXPECTS_DUPLICATE = re.compile(rb"""(?m)^(?:[^#\n]*[{,])? *["']?expect["']?: *["']?duplicate\b""")
Coins = Table[str, Tuple[int, bytes]]  # the amount and the script, by outpoint


def scheme_of(archive: Archive) -> str:
    """As the first `cluster` of the experiment names it. This reads JSON, and a little of YAML."""
    written = archive.read("experiment.yaml")
    with contextlib.suppress(*MISREAD):
        return str(from_json(written)["extensions"][0]["cluster"].get("scheme"))
    cluster = re.search(rb"(?m)^( *)(- +)?cluster: *(\{[^}]*\}|(\n\1 +[^\n]*)+)",
                        re.sub(rb"(?m)(^|\s)#.*", b"", written))
    found = re.search(rb"""\bscheme: *["']?([\w-]+)""", cluster[3]) if cluster else None
    return found[1].decode() if found else "frost"


class Wallet:
    """The cluster's key, as the first signer's journal names it."""

    def __init__(self, archive: Archive) -> None:
        lines = archive.records("state/signer-0.ndjson", "roulette-signer-journal")
        key = bytes.fromhex([*itertools.islice(lines, 1)][0]["threshold_key"])
        self.ecdsa = scheme_of(archive) in ("hsm", "dkls")
        self.key = key if self.ecdsa else taproot_output(key)
        curve = Curve(decompress(key if self.ecdsa else b"\2" + self.key))
        self.verifies = curve.ecdsa if self.ecdsa else curve.bip340
        self.window = window_for(archive.files["history.ndjson"][1])

    def has_signed(self, tx: Transaction, listed: Record, coins: Coins) -> bool:
        """A coin that never reached the chain is taken as the record lists it."""
        spent = [coins.get(one[0], (given["amount_sat"], bytes.fromhex(given["script"])))
                 for one, given in zip(tx.inputs, listed["prevouts"])]
        hashes = tx.segwit_sighashes(spent) if self.ecdsa else tx.taproot_sighashes(spent)
        signatures = [one[0][:-1] for one in tx.witness if one[1:] == [self.key]] if self.ecdsa \
            else [one[0] for one in tx.witness if len(one) == 1]
        return len(hashes) == len(signatures) == len(tx.inputs) and all(
            self.verifies(*pair, self.window) for pair in zip(hashes, signatures))


def check_identity(archive: Archive, report: Report) -> None:
    """The cluster's own signature, under the key that its coins were spent with."""
    if IDENTITY not in archive.files:
        if scheme_of(archive) == "hsm":  # a token signs payments only
            return report.unchecked.append("the cluster's own signature: there is none")
        return report.find(IDENTITY + ": missing: the run was not signed with the cluster's own "
                           "key")
    wallet, opened = Wallet(archive), open_envelope(archive.read(IDENTITY))
    if isinstance(opened, str):
        return report.find("%s: %s" % (IDENTITY, opened))
    payload, signatures = opened
    due = {"_type": "https://in-toto.io/Statement/v1",
           "subject": [{"name": name, "digest": {"sha256": archive.sha256(name)}}
                       for name in ("journal.json", "verdict.json")],
           "predicateType": "urn:quorum-roulette:run-identity:v1",
           "predicate": {"claim": "these records are of the cluster that holds this key"}}
    if payload != pretty(due).encode():
        return report.find(IDENTITY + ": it was made for another journal.json or verdict.json")
    message = tagged_hash("quorum-roulette/run-identity", pre_authentication(payload))
    name = ("ECDSA:" if wallet.ecdsa else "BIP340:") + wallet.key.hex()
    if [one for one, _ in signatures] != [name] or \
            not wallet.verifies(message, signatures[0][1], wallet.window):
        return report.find(IDENTITY + ": not the signature of the key that the coins were spent "
                           "with")
    return report.count("signature of the cluster's own key over journal.json and verdict.json")


def mined_transactions(archive: Archive, report: Report) -> Iterator[Transaction]:
    """The blocks form one chain, from regtest's genesis block to the tip that the tool saw."""
    seen = [event["hash"] for event in
            archive.records("events.ndjson", "roulette-events", containing=b'"export"')
            if event["event"] == "node_height" and event.get("why") == "export"]
    tip = "00" * 32
    for height, line in enumerate(archive.records("state/chain.ndjson", "roulette-chain")):
        block = Block(bytes.fromhex(line["hex"]))
        if (block.hash, block.prev, height) != (line["hash"], tip, line["height"]):
            raise ValueError("the block does not continue the block before it")
        if height == 0 and block.hash != REGTEST_GENESIS:
            raise ValueError("block 0 is not the genesis block of regtest")
        if block.defect():
            raise ValueError("the block " + block.defect())
        report.count("blocks from the genesis block on")
        tip = block.hash
        yield from block.transactions
    if [tip] != seen[-1:]:
        raise ValueError("it does not end with the tip that the tool saw")


def no_duplicate_payment(archive: Archive, report: Report, coins: Coins) -> Iterator[str]:
    """Also fills `coins`. A client that gave up on a key replaces it, for the same order."""
    expects_duplicate = EXPECTS_DUPLICATE.search(archive.read("experiment.yaml"))
    orders: Table[str, str] = Table()  # by key
    asked: Table[bytes, Tuple[str, int]] = Table()  # the key and the amount, by script
    paid: Table[str, None] = Table()
    for line in (line for line in history(archive) if line["type"] == "key"):
        key, script = line["key"], script_of_address(text(line, "address"))
        if script in asked:
            raise ValueError("an address that was used before")
        orders[key] = key if expects_duplicate else orders.get(line.get("replaces", ""), key)
        asked[script] = (key, integer(line, "amount_sat"))
    for tx in mined_transactions(archive, report):
        for vout, (amount, script) in enumerate(tx.outputs):
            if script not in asked:
                coins["%s:%d" % (tx.txid, vout)] = (amount, script)
                continue
            key, due = asked[script]
            if not paid.add(orders[key]):
                yield "key %s is paid again by %s:%d" % (key, tx.txid, vout)
            if amount != due:
                yield "key %s is paid %d sat by %s, but asked for %d" % (key, amount, tx.txid, due)
    report.count("orders that the blocks pay", len(paid))


def signed_once(archive: Archive, report: Report) -> Iterator[Violation]:
    """By the signers' journals, with what faults took from them, and by the logged shares."""
    first: Table[Tuple[str, str], object] = Table()

    def bind(claim: str, what: str, name: str, value: object) -> Iterator[Violation]:
        if first.setdefault((what, name), value) != value:
            yield claim, "%s %s was used before in another way" % (what, name)
    interactive = scheme_of(archive) == "dkls"
    for file in (name for name in archive.files if name.startswith("state/signer-")):
        signer = file[len("state/"):].partition(".")[0]
        for line in archive.records(file, "roulette-signer-journal"):
            if line["kind"] != "signing_record":
                continue
            report.count("signing records in the journals")
            for what, name in [("withdrawal", line["withdrawal_id"]),
                               *(("outpoint", one["outpoint"]) for one in line["inputs"])]:
                yield from bind("no-conflicting-signature", what, name, line["txid"])
            for i, nonce in enumerate(line["nonces"]):
                use = (line["session_digest"], i)
                yield from bind("nonce-never-reused", "nonce", nonce, (signer, *use))
                if interactive:  # the signer's own point, then the sum R
                    yield from bind("signature-nonce-unique", "r", nonce[68:], use)
    for event in archive.records("events.ndjson", "roulette-events", containing=b'"share_re'):
        if event["event"] in ("share_released", "share_received"):
            signer = event["process" if event["event"] == "share_released" else "signer"]
            for i, (nonce, share) in enumerate(zip(event["nonces"], event["shares"])):
                yield from bind("nonce-never-reused", "nonce", nonce,
                                (signer, event["session_digest"], i))
                yield from bind("nonce-never-reused", "the share's nonce", nonce, share)


def signatures_valid(archive: Archive, report: Report, coins: Coins) -> Iterator[str]:
    wallet = Wallet(archive)
    for line in archive.records("state/transactions.ndjson", "roulette-transactions"):
        report.count("transactions in state/transactions.ndjson, for their signatures")
        try:
            tx = parse_transaction(line["hex"])
        except MISREAD:
            yield "the signed bytes do not parse"
            continue
        if not wallet.has_signed(tx, line, coins):
            yield "a signature of %s does not verify under the wallet's key" % tx.txid


def cluster_violations(archive: Archive, report: Report) -> Iterator[Violation]:
    coins: Coins = Table()
    for found in (
            (("no-duplicate-payment", one) for one in no_duplicate_payment(archive, report, coins)),
            (("signing-policy-respected", one) for one in signatures_valid(archive, report, coins)),
            signed_once(archive, report)):
        for claim, what in found:
            yield claim, "%s: %s: %s" % (claim, archive.where, what)
