"""A payout service on a chain that a driver has read. No hash of a block can be computed here, so
the driver's answers are compared with each other and with the taps."""
import collections
import re
from typing import Dict, Iterator, List, NamedTuple, Optional, Set, Tuple

from .archive import Archive
from .earlier_orders import OrderBook
from .findings import Unreadable
from .formats import CLAIM_RULES
from .history import big_amount
from .payout import System, check_system
from .payout_coins import Mined
from .record_fields import integer, text
from .record_types import Record, Verdict
from .report import Report
from .scratch import Spool, Table

UNUSUAL_FEE_FACTOR = 10


class Transfer(NamedTuple):
    sender: str
    to: str
    amount: int
    asset: str  # empty: the one in which orders are paid


class Listed(NamedTuple):
    txid: str
    height: int
    payer: str
    fee: int
    transfers: List[Transfer]


def listed_name(name: str) -> str:
    if not re.fullmatch(r"[A-Za-z0-9:._-]{1,128}", name):
        raise ValueError("not a valid address or name")
    return name


def listed_hash(record: Record, name: str) -> str:
    if not re.fullmatch(r"[0-9a-f]{64}", text(record, name)):
        raise ValueError("%s is not a hash" % name)
    return text(record, name)


def listed_transaction(record: Record, height: int) -> Listed:
    transfers = [Transfer(listed_name(one["from"]), listed_name(one["to"]),
                          big_amount(one, "amount"), one.get("asset") or "")
                 for one in record["transfers"]]
    return Listed(listed_hash(record, "txid"), height, listed_name(record["payer"]),
                  big_amount(record, "fee"), transfers)


class ListedSystem(System):
    BLOCK_LINES = {"driver", "listed", "balance", "dropped"}

    def __init__(self, archive: Archive, rules: int) -> None:
        self.script_of = lambda address: listed_name(address).encode()
        self.driver: Record = {}
        self.listed: Spool[Listed] = Spool()
        self.mined_txids: Table[str, None] = Table()
        self.balances: Spool[Tuple[str, int, int]] = Spool()  # address, before, after
        super().__init__(archive, rules)
        self.terms["fee_from_amount_sat"] = int(self.terms["chain_driver"]["fee_from_amount"])

    def take_block_line(self, where: str, record: Record, last: str) -> str:
        kind = record["record"]
        if bool(self.driver) == (kind == "driver"):
            raise Unreadable(where + ": the line of the driver must come first, and once")
        if kind == "driver":
            integer(record, "opened_height")
            for name in (record["network"], record["unit"], record["fee_unit"], *record["wallet"],
                         *record["destinations"]):
                listed_name(name)
            self.driver = record
        elif kind == "balance":
            self.balances.append((listed_name(record["address"]), big_amount(record, "before"),
                                  big_amount(record, "after")))
        elif kind == "dropped":
            listed_hash(record, "txid")
        else:
            if (record["parent"], integer(record, "height")) != (last, self.height + 1):
                raise Unreadable(where + ": not the next block")
            self.height, self.blocks = self.height + 1, self.blocks + 1
            for one in record["transactions"]:
                self.take_listed(where, listed_transaction(one, self.height))
            return listed_hash(record, "hash")
        return last

    def take_listed(self, where: str, tx: Listed) -> None:
        if tx.txid in self.mined_txids:
            raise Unreadable("%s: %s is listed twice" % (where, tx.txid))
        self.mined_txids.add(tx.txid)
        self.listed.append(tx)
        outputs = [(one.amount, one.to.encode()) for one in tx.transfers
                   if one.amount and not one.asset]
        self.transactions.append(Mined(tx.txid, tx.height, 1, [], outputs))
        self.take_outputs(outputs)

    def load_blocks(self) -> None:
        super().load_blocks()
        if not self.driver or min(self.rules, self.recorded_under) < CLAIM_RULES:
            raise Unreadable("state/blocks.ndjson: no chain driver has read it")
        orders = {key.address for key in self.keys.values()}
        for address in self.unbalanced(orders, self.start[0], True):
            raise Unreadable("the balance of %s is not the sum of its transfers" % address)

    def unbalanced(self, addresses: Set[str], height: int, were_empty: bool) -> List[str]:
        """Those without a balance, or with one that the blocks after `height` do not explain."""
        change: Dict[str, int] = collections.Counter()
        for tx in (tx for tx in self.listed if tx.height > height):
            change[tx.payer] -= tx.fee if self.driver["fee_unit"] == self.driver["unit"] else 0
            for one in (one for one in tx.transfers if not one.asset):
                change[one.sender] -= one.amount
                change[one.to] += one.amount
        wrong = {address for address, before, after in self.balances
                 if (0 if were_empty else before) + change[address] != after}
        return sorted(addresses & wrong | addresses - {one[0] for one in self.balances})

    def weigh_nonces(self) -> None:
        """A driver lists no signatures."""

    def payments_in(self, tx: Listed) -> List[Transfer]:
        return [one for one in tx.transfers
                if one.amount and not one.asset and one.to.encode() in self.ordered()]

    def weigh_coins(self) -> None:
        use = self.terms.get("wallet")
        wallet = set(self.driver["wallet"]) if use == "named" else {
            account for tx in self.listed for one in self.payments_in(tx)
            for account in (one.sender, tx.payer)}
        self.weigh_driver()
        if use != "shared":
            self.weigh_claim("outputs-accounted", self.strange_transfers(wallet, use == "named"))
        own = Spool(tx for tx in self.listed
                    if self.payments_in(tx) or use != "shared" and tx.payer in wallet)
        self.weigh_claim("fees-bounded", self.high_fees(own))

    def weigh_driver(self) -> None:
        """A transaction that a tap saw the node accept must be one that the driver has shown."""
        others: Table[str, None] = Table.of(
            record["txid"] for _, record in self.ended("state/blocks.ndjson", "roulette-blocks")
            if record["record"] in ("dropped", "unmined"))
        txids = (one.get("txid") for _, one in self.ended("state/taps.ndjson", "roulette-taps"))
        hidden = any(txid and txid not in others and txid not in self.mined_txids for txid in txids)
        files = self.driver["files"]
        has_hashes = bool(files) and all(one.get("sha256") for one in files)
        self.claim("chain-read", "shown" if has_hashes and self.blocks and not hidden else "open")

    def strange_transfers(self, wallet: Set[str], is_named: bool) -> Iterator[Tuple[bool, str]]:
        """Up to its first payment, a service may be paying the orders of an earlier run."""
        first = next((tx.height for tx in self.listed if self.payments_in(tx)), None)
        earlier = (self.node.earlier if self.node else OrderBook()).orders
        known = wallet | set(self.driver["destinations"])
        for tx in self.listed:
            if any(one.sender not in wallet for one in self.payments_in(tx)):
                yield False, "%s does not pay from the named wallet" % tx.txid
            for one in tx.transfers:
                is_order = one.to.encode() in self.ordered() or one.to.encode() in earlier
                if one.sender in wallet and one.amount and one.to not in known and \
                        (one.asset or not is_order):
                    yield is_named and first is not None and tx.height > first, \
                        "%s pays %d from the wallet to %s" % (tx.txid, one.amount, one.to)
        if is_named:
            for address in self.unbalanced(wallet, self.driver["opened_height"], False):
                yield False, "the blocks do not explain the balance of " + address

    def high_fees(self, own: Spool[Listed]) -> Iterator[Tuple[bool, str]]:
        most, fault = self.terms["chain_driver"].get("max_fee"), self.first_fault()
        usual: Optional[int] = None
        for tx in own:
            word = self.node.transactions.get(tx.txid) if self.node else None
            if word and (fault is None or word.seen < fault):
                usual = max(usual or 0, tx.fee)
        for tx in own:
            if most is not None and tx.fee > int(most):
                yield True, "%s pays a fee of %d" % (tx.txid, tx.fee)
            elif most is None and usual is not None and tx.fee // UNUSUAL_FEE_FACTOR > usual:
                yield False, "%s pays over ten times the usual fee" % tx.txid


def check_listed_system(archive: Archive, report: Report, verdict: Verdict) -> None:
    check_system(archive, report, verdict, ListedSystem)
    report.unchecked.append("that the chain driver's answers are true: only that they agree")
