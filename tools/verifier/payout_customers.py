"""The balances of a payout service's customers, held against the orders that the blocks pay."""
import re
from typing import Callable, Dict, Iterable, Iterator, List, NamedTuple, Optional, Tuple

from .findings import Unreadable
from .record_fields import integer, text
from .record_types import Record

CUSTOMERS_RECORD = "state/customers.ndjson"  # only if the file has `customers`
BASIS_POINTS = 10000


class ChargedOrder(NamedTuple):
    key: str
    amount: int
    arrived: int  # at its address, by the blocks
    has_ended: bool
    ended: int  # since when its customer's balance could settle; 0 if it needs no time
    first: Optional[Tuple[int, int]]  # its first request, if that was accepted or refused


def stated_balance(record: Record, name: str) -> Optional[int]:
    if record.get(name) is None:
        return None
    if not re.fullmatch(r"0|-?[1-9][0-9]{0,99}", text(record, name)):
        raise ValueError("%s is not a balance" % name)
    return int(record[name])


class Customer:
    def __init__(self, record: Record) -> None:
        self.name = text(record, "customer")
        self.opening, self.left = stated_balance(record, "balance"), stated_balance(record, "left")
        self.held = stated_balance(record, "held") or 0
        self.listed, self.raced, self.unsettled = (
            record.get(name) is True for name in ("listed", "raced", "unsettled"))
        self.asked: Optional[int] = None  # for its closing balance
        self.closing: Optional[int] = None
        self.held_at_end = 0
        self.interim: List[Tuple[int, int]] = []  # when it was asked for, and the balance

    def watch(self, record: Record) -> None:
        asked, balance = integer(record, "asked_us"), stated_balance(record, "balance")
        if balance is None or self.interim and self.interim[-1][0] > asked:
            raise ValueError("an interim balance is missing, or out of order")
        self.interim.append((asked, balance))

    def close(self, record: Record) -> None:
        self.asked, self.closing = integer(record, "asked_us"), stated_balance(record, "balance")
        self.held_at_end = stated_balance(record, "held") or 0


def customers_in(records: Iterable[Tuple[str, Record]]) -> Dict[str, Customer]:
    found: Dict[str, Customer] = {}
    for where, record in records:
        known = found.get(text(record, "customer"))
        if record["record"] == "opening" and known is None:
            found[record["customer"]] = Customer(record)
        elif record["record"] == "closing" and known and known.asked is None:
            known.close(record)
        elif record["record"] == "interim" and known:
            known.watch(record)
        else:
            raise Unreadable(where + ": not a valid record of a customer")
    return found


class CustomerAccount:
    """Its findings are (whether it is a violation, what)."""

    def __init__(self, terms: Record, customer: Customer, orders: List[ChargedOrder]) -> None:
        self.terms, self.customer, self.orders = terms, customer, orders
        self.funds = max(0, customer.opening or 0)
        self.paid = [one for one in orders if one.arrived]
        self.declined = [one for one in orders if one.has_ended and not one.arrived]
        self.spent = sum(map(self.least, self.paid))

    def least(self, order: ChargedOrder) -> int:
        share = order.amount * integer(self.terms, "basis_points") // BASIS_POINTS
        return order.amount + int(self.terms["least_fee"]) + share

    def most(self, order: ChargedOrder) -> int:
        share = -(-order.amount * integer(self.terms, "basis_points") // BASIS_POINTS)
        return order.amount + int(self.terms["most_fee"]) + share

    def mismatches(self,
                   is_in_doubt: Callable[[int, int, int], bool]) -> Iterator[Tuple[bool, str]]:
        one, about = self.customer, "the balance of " + self.customer.name
        if one.opening is not None and one.left not in (None, one.opening):
            yield not one.listed, about + " changed after an earlier run"
        if one.left is not None and not one.listed and one.held:
            yield True, about + " has a hold that appeared after an earlier run"
        if one.opening is None or one.closing is None or one.asked is None:
            yield False, about + " was not read"
            return
        ended = max((order.ended for order in self.orders), default=0)
        spare = one.asked - ended - self.terms["settles_within_us"]
        debited, most = one.opening - one.closing, sum(map(self.most, self.paid))
        if any(not order.has_ended or order.arrived > order.amount for order in self.orders):
            yield False, about + " has an order that is neither paid once nor declined"
        elif ended and spare < 0:
            yield False, about + " was read too early"
        elif not self.spent <= debited <= most or one.held != one.held_at_end:
            excused = one.unsettled or bool(ended) and is_in_doubt(ended, one.asked, spare)
            yield not excused, "%s fell by %d and %d are held, but its payments cost %d" % (
                about, debited, one.held_at_end, self.spent)
        elif self.orders and most - self.spent >= min(map(self.least, self.orders)):
            yield False, about + " could hide an order in its fees"

    def interim_refunds(self, was_taken_back: Callable[[str], bool],
                        is_in_doubt: Callable[[int, int, int], bool]) -> Iterator[Tuple[bool, str]]:
        one, settle = self.customer, self.terms["settles_within_us"]
        if one.opening is None or one.unsettled:
            return
        waiting = sorted(((order.ended, self.least(order)) for order in self.paid
                          if not was_taken_back(order.key)), reverse=True)
        seen = spent = 0
        for asked, balance in one.interim:
            while waiting and waiting[-1][0] + settle <= asked:
                seen, charge = waiting.pop()
                spent += charge
            if spent and balance > one.opening - spent:
                yield not is_in_doubt(seen, asked, asked - seen - settle), \
                    "%s could spend %d after payments for %d" % (one.name, balance, spent)

    def overdrafts(self) -> Iterator[Tuple[bool, str]]:
        one = self.customer
        if one.opening is not None and not one.unsettled and self.spent > self.funds:
            yield True, "%s had %d, and was paid for %d" % (one.name, self.funds, self.spent)

    def was_raced(self) -> bool:
        requests = [one.first for one in self.orders if one.first and self.most(one) <= self.funds]
        return (self.customer.raced and len(self.orders) == len(requests) == 2 and
                len(self.paid) == len(self.declined) == 1 and
                sum(map(self.least, self.orders)) > self.funds and
                max(sent for sent, _ in requests) <= min(ended for _, ended in requests))

    def provoked(self) -> List[str]:
        """The orders that were declined because the run had left their customer too little."""
        if not self.customer.raced or self.customer.opening is None or not self.paid:
            return []
        return [one.key for one in self.declined if self.spent + self.most(one) > self.funds]
