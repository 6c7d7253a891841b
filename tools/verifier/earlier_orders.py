"""What the orders of earlier runs are still owed, and the payments that exceed it."""
from typing import Iterable, Iterator, List, NamedTuple, Optional, Tuple

from .scratch import Table

ChainPoint = Tuple[int, str]  # height and hash


class OwedOrder(NamedTuple):
    run: str
    key: str
    owed: int  # its amount less what it got; nothing once it was refused or reported as failed
    txids: List[str]  # that have paid it


class RunPayments(NamedTuple):
    """What a run on a payout service adds to its series."""
    start: ChainPoint
    tip: ChainPoint
    orders: Iterable[Tuple[bytes, str, int]]  # script, key, and what it was owed at first
    payees: Iterable[Tuple[str, bytes, int]]  # txid, script, and the sum paid to it


class OrderBook:
    def __init__(self) -> None:
        self.orders: Table[bytes, OwedOrder] = Table()  # by script
        self.tip: Optional[ChainPoint] = None

    def take_run(self, run: str, payments: RunPayments) -> Iterator[str]:
        """Yields its violations. If the chain was replaced, what the old one paid is gone."""
        if self.tip and payments.start[0] <= self.tip[0] and payments.start[1] != self.tip[1]:
            self.orders = Table()
        self.tip = payments.tip
        for script, key, owed in payments.orders:
            self.orders[script] = OwedOrder(run, key, owed, [])
        for txid, script, sat in payments.payees:
            order = self.orders.get(script)
            if order is None or txid in order.txids:
                continue
            if order.run != run and sat > order.owed:
                yield "%s pays %d sat for order %s of the earlier run %s, which was owed %d sat" % (
                    txid, sat, order.key, order.run, order.owed)
            self.orders[script] = order._replace(owed=max(0, order.owed - sat),
                                                 txids=order.txids + [txid])
