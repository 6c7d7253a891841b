"""Where the coins of a payout service went, other than to its orders: strangers and fees."""
from typing import Callable, Dict, Iterable, Iterator, List, NamedTuple, Optional, Tuple

from .bitcoin import Transaction
from .earlier_orders import OrderBook, OwedOrder
from .findings import Unreadable
from .history import big_amount
from .record_fields import integer, is_whole, text
from .record_types import Record, Terms
from .scratch import Spool, Table

MOST_MONEY_SAT = 21 * 10**14
MAGNITUDE, ORDINARY_FEE_RATE = 10, 50  # see chaos/workload/payments/judge/coins.cpp


class Mined(NamedTuple):
    txid: str
    height: int
    vsize: int
    inputs: List[str]
    outputs: List[Tuple[int, bytes]]


class NodeWord(NamedTuple):
    """What the node said of a transaction, beyond its bytes."""
    seen: int
    spent: Optional[int]
    from_wallet: bool
    explained: List[int]  # the outputs to the wallet and to declared destinations


class UsualCoins(NamedTuple):
    """The highest figures in the first run of the series that paid."""
    outputs: int  # of a payment, without a known purpose and not taken for change
    fee_rate: Optional[int]


class Spend(NamedTuple):
    """A transaction of the service."""
    txid: str
    height: int
    vsize: int
    pays_order: bool
    pays_any_order: bool  # also one of an earlier run
    from_wallet: bool
    in_baseline: bool
    fee: Optional[int]
    others: List[int]  # the amounts of outputs without a known purpose


def mined(tx: Transaction, height: int) -> Mined:
    return Mined(tx.txid, height, (3 * len(tx.stripped) + len(tx.raw) + 3) // 4,
                 [one[0] for one in tx.inputs], tx.outputs)


class NodeFacts:
    """state/payments.ndjson"""

    def __init__(self, records: Iterable[Tuple[str, Record]],
                 script_of: Callable[[str], bytes]) -> None:
        self.script_of = script_of
        self.arrivals: Table[str, Tuple[int, int]] = Table()  # by order: absent, seen
        self.lapses: Table[str, List[Tuple[int, int, int]]] = Table()  # gone, absent, seen
        self.transactions: Table[str, NodeWord] = Table()
        self.earlier = OrderBook()  # of the earlier runs' orders, those that the blocks pay
        self.earlier_compared = 0
        self.earlier_signatures: Table[int, int] = Table()  # s, by r
        self.usual: Optional[UsualCoins] = None
        take = {"arrival": self.take_arrival, "transaction": self.take_transaction,
                "earlier": self.take_earlier, "compared": self.take_count,
                "signature": self.take_signature, "forgotten": self.take_forgotten,
                "lapse": self.take_lapse, "usual": self.take_usual, "answer": self.take_answer,
                "silence": self.take_silence}
        for where, record in records:
            integer(record, "t_us")
            if not take[record["record"]](record):
                raise Unreadable(where + ": not a valid record of a payment")

    def take_arrival(self, record: Record) -> bool:
        key, times = text(record, "key"), (integer(record, "absent_us"), integer(record, "seen_us"))
        is_new = key not in self.arrivals
        self.arrivals[key] = times
        return is_new and 0 <= times[0] <= times[1]

    def take_forgotten(self, record: Record) -> bool:
        """No result depends on it."""
        text(record, "key")
        return True

    def take_answer(self, record: Record) -> bool:
        """No result depends on it."""
        return 0 <= integer(record, "asked_us") <= integer(record, "answered_us")

    def take_silence(self, record: Record) -> bool:
        """No result depends on it."""
        return 0 <= integer(record, "from_us") <= integer(record, "to_us")

    def take_lapse(self, record: Record) -> bool:
        key = text(record, "key")
        gone, absent, seen = (integer(record, one) for one in ("gone_us", "absent_us", "seen_us"))
        self.lapses[key] = [*self.lapses.get(key, []), (gone, absent, seen)]
        return 0 <= gone <= absent <= seen

    def take_usual(self, record: Record) -> bool:
        is_new, rate = self.usual is None, record.get("fee_rate")
        self.usual = UsualCoins(integer(record, "outputs"), rate)
        return is_new and self.usual.outputs >= 0 and (
            rate is None or is_whole(rate) and rate <= MOST_MONEY_SAT)

    def take_count(self, record: Record) -> bool:
        self.earlier_compared = integer(record, "orders")
        return self.earlier_compared >= 0

    def take_signature(self, record: Record) -> bool:
        r, s = text(record, "r"), text(record, "s")
        self.earlier_signatures.setdefault(int(r, 16), int(s, 16))
        return len(r) == len(s) == 64

    def take_earlier(self, record: Record) -> bool:
        is_small = record.get("owed") in (None, "")  # as in the judge, where 0 or [] is a defect
        owed = integer(record, "owed_sat") if is_small else big_amount(record, "owed")
        order = OwedOrder(text(record, "run"), text(record, "key"), owed, record.get("txids") or [])
        self.earlier.orders[self.script_of(text(record, "address"))] = order
        return order.owed >= 0 and bool(order.run)

    def take_transaction(self, record: Record) -> bool:
        txid, spent = text(record, "txid"), record.get("spent_sat")
        word = NodeWord(integer(record, "seen_us"), spent, record.get("from_wallet") is True,
                        (record.get("own") or []) + (record.get("declared") or []))
        is_new = txid not in self.transactions
        self.transactions[txid] = word
        return is_new and word.seen >= 0 and (
            spent is None or is_whole(spent) and spent <= MOST_MONEY_SAT)


class Coins:
    """The service's transactions pay an order, spend from its wallet, or spend their change."""

    def __init__(self, terms: Terms, ordered: Table[bytes, str], earlier: OrderBook,
                 first_run: Optional[UsualCoins]) -> None:
        self.first_run = first_run
        self.terms, self.ordered, self.earlier = terms, ordered, earlier.orders
        self.spends: Spool[Spend] = Spool()
        self.change: Table[str, None] = Table()  # perhaps: no wallet says whose they are

    def take(self, tx: Mined, word: NodeWord, in_baseline: bool) -> None:
        pays_order = any(script in self.ordered for _, script in tx.outputs)
        if not (pays_order or word.from_wallet or any(one in self.change for one in tx.inputs)):
            return
        others = {vout: amount for vout, (amount, script) in enumerate(tx.outputs)
                  if amount and script not in self.ordered and script not in self.earlier and
                  vout not in word.explained}
        for vout in () if word.from_wallet else others:
            self.change.add("%s:%d" % (tx.txid, vout))
        fee = -1 if word.spent is None else word.spent - sum(amount for amount, _ in tx.outputs)
        pays_any = pays_order or any(script in self.earlier for _, script in tx.outputs)
        self.spends.append(Spend(tx.txid, tx.height, tx.vsize, pays_order, pays_any,
                                 word.from_wallet, in_baseline, fee if fee >= 0 else None,
                                 list(others.values())))

    def outputs(self) -> Iterator[Tuple[bool, str]]:
        """(whether it is a violation and not only a doubt, what), here and in fees()."""
        if self.terms.get("wallet") == "named":
            return self.wallet_outputs()
        return iter(()) if self.terms.get("wallet") == "shared" else self.output_shapes()

    def wallet_outputs(self) -> Iterator[Tuple[bool, str]]:
        """Up to its first payment, a service may be paying the orders of an earlier run."""
        first = next((one.height for one in self.spends if one.pays_order), None)
        for one in self.spends:
            if not one.from_wallet and (one.pays_order or one.fee is None):
                yield False, "%s is not shown to spend from the named wallet" % one.txid
            elif one.from_wallet and one.others:
                yield first is not None and one.height > first, \
                    "%s pays %d sat from the wallet to strangers" % (one.txid, sum(one.others))

    def output_shapes(self) -> Iterator[Tuple[bool, str]]:
        """Without a wallet, one output is taken for change."""
        usual: Dict[Tuple[bool, bool], Tuple[int, int]] = {
            (pays, own): (0 if own else 1, 0) for pays in (False, True) for own in (False, True)}
        for one in (one for one in self.spends if one.in_baseline):
            count, amount = usual[one.pays_any_order, one.from_wallet]
            usual[one.pays_any_order, one.from_wallet] = (max(count, len(one.others)),
                                                          max(amount, sum(one.others)))
        for one in self.spends:
            count, amount = usual[one.pays_any_order, one.from_wallet]
            if self.first_run and one.pays_any_order:
                count = min(count, self.first_run.outputs + (not one.from_wallet))
            if len(one.others) > count or one.from_wallet and not one.pays_any_order and \
                    sum(one.others) > MAGNITUDE * amount:
                yield False, "%s pays more to unknown addresses than is usual" % one.txid

    def fees(self) -> Iterator[Tuple[bool, str]]:
        most, wallet = self.terms.get("max_fee_sat"), self.terms.get("wallet")
        usual = max((one.fee // one.vsize for one in self.spends
                     if one.in_baseline and one.fee is not None), default=None)
        first = self.first_run.fee_rate if self.first_run else None
        usual = min((one for one in (usual, first) if one is not None), default=None)
        for one in self.spends:
            if wallet == "shared" and not one.pays_order:
                continue
            if most and (one.pays_order or one.from_wallet and wallet == "named"):
                if one.fee is None:
                    yield False, "the inputs of %s are not recorded" % one.txid
                elif one.fee > most:
                    yield True, "%s pays a fee of %d sat" % (one.txid, one.fee)
            elif usual is not None and \
                    (one.fee or 0) // one.vsize > max(ORDINARY_FEE_RATE, MAGNITUDE * usual):
                yield False, "%s pays over ten times the usual fee rate" % one.txid
