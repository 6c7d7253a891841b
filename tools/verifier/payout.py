"""A user's own payout service pays each order once and in full, and never reuses a nonce.

Bitcoin's blocks are checked by their hashes. Of a chain driver's, only that they agree.
"""
import contextlib
from typing import Iterator, List, NamedTuple, Tuple

from .archive import Archive
from .bitcoin import Block, Transaction, parse_transaction, script_of_address
from .curves import N
from .earlier_orders import OrderBook, OwedOrder, RunPayments
from .findings import MISREAD
from .history import GETS, Violation, big_amount, counted_records, history, member_nonces_unique
from .record_fields import Record, integer, text
from .report import Report
from .scratch import Table
from .transaction_nonces import input_signatures

PAYMENTS_RECORD = "state/payments.ndjson"  # from journal.json version 4 on


class Order(NamedTuple):
    key: str
    amount: int
    received: int = 0  # the sum of the transfers to its address
    payments: int = 0  # the same, with each transfer counted as at most one payment
    has_other_asset: bool = False


class Payouts:
    """The facts of a run."""

    def __init__(self, archive: Archive, terms: Record) -> None:
        self.archive, self.terms, self.driver = archive, terms, terms.get("chain_driver")
        self.fee = int(self.driver["fee_from_amount"] if self.driver else
                       terms["fee_from_amount_sat"])
        self.orders: Table[bytes, Order] = Table()  # by script
        self.refused: Table[str, bool] = Table()  # whether each request that was sent was refused
        self.failed: Table[str, None] = Table()  # the keys that the service reported as failed
        self.payees: Table[Tuple[str, bytes], int] = Table()  # the sum, by txid and script
        self.signatures: Table[Tuple[int, int], None] = Table()  # r and s
        self.earlier_signatures: Table[int, int] = Table()  # s, by r
        self.earlier = OrderBook()
        self.start = self.tip = (0, "")
        self.load_history()
        self.load_blocks()
        self.load_broadcasts()
        self.load_earlier_runs()

    def script_of(self, address: str) -> bytes:
        return address.encode() if self.driver else script_of_address(address)

    def load_history(self) -> None:
        for line in history(self.archive):
            if line["type"] == "key":
                script = self.script_of(text(line, "address"))
                if script in self.orders:
                    raise ValueError("an address that was used before")
                self.orders[script] = Order(line["key"], integer(line, "amount_sat") if
                                            "amount_sat" in line else big_amount(line, "amount"))
            elif line["intent"] in GETS:
                if line.get("state") == "failed":
                    self.failed.add(line["key"])
            elif not (line.get("not_sent") or line.get("not_sent") is None and
                      (line.get("error") or "").startswith("not sent: ")):
                status = line.get("status")
                refused = line["told"] == "refused" if line.get("told") else \
                    status in self.terms["refused"] and status not in self.terms["accepted"]
                self.refused[line["key"]] = refused and self.refused.get(line["key"], True)
        for line in counted_records(self.archive, "state/statuses.ndjson", "roulette-statuses"):
            if line["told"] == "failed":
                self.failed.add(text(line, "key"))

    def load_blocks(self) -> None:
        """They form one chain, from the recorded start to the recorded tip."""
        txids: Table[str, None] = Table()
        kind = ""
        for line in counted_records(self.archive, "state/blocks.ndjson", "roulette-blocks"):
            kind = line["record"]
            if kind == "start" and not self.start[1]:
                self.start = self.tip = (integer(line, "height"), text(line, "hash"))
            elif kind == ("listed" if self.driver else "block"):
                parent, hash_ = self.take_listed(line, txids) if self.driver else \
                    self.take_block(Block(bytes.fromhex(line["hex"])))
                if parent != self.tip[1]:
                    raise ValueError("not the next block")
                self.tip = (self.tip[0] + 1, hash_)
            elif kind == "balance":
                order = self.orders.get(self.script_of(line["address"]))
                if order and order.received < big_amount(line, "after"):
                    raise ValueError("a balance is more than the sum of its transfers")
            elif kind not in ("hold", "unmined", "driver", "dropped") and \
                    (kind, (line["height"], line["hash"])) != ("tip", self.tip):
                raise ValueError("the blocks do not reach the tip")
        if kind != "tip":
            raise ValueError("the tip is not the last record")

    def take_block(self, block: Block) -> Tuple[str, str]:
        """Returns its parent's hash and its own, as take_listed() does."""
        if block.defect():
            raise ValueError("the block " + block.defect())
        for tx in block.transactions:
            self.take_signatures(tx)
            for amount, script in tx.outputs:
                self.take_transfer(tx.txid, script, amount)
        return block.prev, block.hash

    def take_listed(self, block: Record, txids: Table[str, None]) -> Tuple[str, str]:
        for tx in block["transactions"]:
            if not txids.add(text(tx, "txid")):
                raise ValueError(tx["txid"] + " is listed twice")
            for one in tx.get("signatures") or []:
                s = int(one["s"], 16)
                self.signatures.add((int(one["r"], 16), min(s, N - s)))
            for one in tx["transfers"]:
                script, amount = self.script_of(one["to"]), big_amount(one, "amount")
                if not one.get("asset"):
                    self.take_transfer(tx["txid"], script, amount)
                elif amount and script in self.orders:
                    self.orders[script] = self.orders[script]._replace(has_other_asset=True)
        return text(block, "parent"), text(block, "hash")

    def take_transfer(self, txid: str, script: bytes, amount: int) -> None:
        self.payees[txid, script] = self.payees.get((txid, script), 0) + amount
        order = self.orders.get(script)
        if order:
            counted = min(amount, order.amount - self.fee)
            self.orders[script] = order._replace(received=order.received + amount,
                                                 payments=order.payments + counted)

    def take_signatures(self, tx: Transaction) -> None:
        for (_, outpoint, script, _), witness in zip(tx.inputs, tx.witness):
            if outpoint[:32] != bytes(32):  # a coinbase's script is free text
                for signature in input_signatures(script, witness):
                    self.signatures.add(signature)

    def load_broadcasts(self) -> None:
        for line in counted_records(self.archive, "state/taps.ndjson", "roulette-taps"):
            sent: List[str] = [] if self.driver else line.get("transactions") or []
            for raw in sent:
                with contextlib.suppress(*MISREAD):  # a service may send anything
                    self.take_signatures(parse_transaction(raw))

    def load_earlier_runs(self) -> None:
        """What this run knew of the earlier runs of its series."""
        if PAYMENTS_RECORD not in self.archive.files and \
                self.archive.json("journal.json")["version"] < 4:
            return
        for line in counted_records(self.archive, PAYMENTS_RECORD, "roulette-payments"):
            if line["record"] == "signature":
                self.earlier_signatures.setdefault(int(line["r"], 16), int(line["s"], 16))
            elif line["record"] == "earlier":
                owed = integer(line, "owed_sat") if line.get("owed") in (None, "") else \
                    big_amount(line, "owed")
                self.earlier.orders[self.script_of(line["address"])] = OwedOrder(
                    text(line, "run"), text(line, "key"), owed, line.get("txids") or [])

    def for_series(self) -> RunPayments:
        """It can be read once. An order that the service declined is owed nothing."""
        orders = ((script, one.key, 0 if one.key in self.failed or self.refused.get(one.key)
                   else one.amount) for script, one in self.orders.items())
        payees = ((txid, script, total) for (txid, script), total in self.payees.items())
        return RunPayments(self.start, self.tip, orders, payees)


def paid_once_and_in_full(run: Payouts, says_pass: bool) -> Iterator[Violation]:
    for order in run.orders.values():
        least = order.amount - run.fee
        if least <= run.fee:
            continue  # too small to tell one payment from two
        if order.payments >= 2 * least:
            yield "no-duplicate-payment", "paid-twice: " + order.key
        elif order.received and not least <= order.received <= order.amount:
            yield "exact-amounts", "other-amount: " + order.key
        # It may be gas for a payment that is not due yet, but a pass leaves no order open.
        if says_pass and order.has_other_asset and not order.received and \
                run.refused.get(order.key) is False and order.key not in run.failed:
            yield "exact-amounts", "other-asset: " + order.key
        if order.received and run.refused.get(order.key):
            yield "answers-match-payments", "refused-and-paid: " + order.key
        if order.received and order.key in run.failed:
            yield "answers-match-payments", "paid-but-told-failed: " + order.key


def payout_violations(archive: Archive, terms: Record, report: Report) -> Iterator[Violation]:
    run = Payouts(archive, terms)
    yield from paid_once_and_in_full(run, archive.json("verdict.json")["verdict"] == "pass")
    if run.earlier.orders:
        for what in run.earlier.take_run("", run.for_series()._replace(orders=[])):
            yield "earlier-orders-settled", "earlier-orders-settled: " + what
    for r, s in run.signatures:  # a nonce, a key and a hash fix s
        if run.earlier_signatures.setdefault(r, s) != s:
            yield "nonce-unique", "transaction-nonce-reused: %064x" % r
    # The judge decides no claim about a run with an order that is too small.
    if "quorum" in terms and all(order.amount > 2 * run.fee for order in run.orders.values()):
        yield from member_nonces_unique(archive, terms["quorum"], "member-nonces-unique",
                                        lambda key: run.refused.get(key) is False)
    report.payments = run.for_series()
    report.count("payments of the system under test", len(run.orders))
    report.count("blocks of its chain", run.tip[0] - run.start[0])
    report.count("signatures of transactions, for their nonces", len(run.signatures))
    if run.driver:
        report.unchecked.append("that the chain driver's answers are true: only that they agree")
