"""Derives the verdict on a user's own payout service again."""
import collections
import itertools
import re
from typing import Any, Callable, Dict, Iterable, Iterator, List, Optional, Set, Tuple, cast

from .archive import Archive
from .bitcoin import Block, Transaction, parse_transaction
from .cluster_records import Key
from .deadlines import deadlines_of
from .earlier_orders import OrderBook, RunPayments
from .fault_proofs import (CHAIN_FAULTS, NEAR_US, PROCEDURES, TAKES_PAYMENTS_BACK, blocks_added,
                           gone_at, stays_down, takes_nothing_down)
from .findings import MISREAD, MOST_LISTED, Unreadable
from .formats import CLAIM_RULES, CURRENT_RULES, FIRST_RULES, NONCE_RULES
from .history import Operation, Request
from .own_system import OwnSystem
from .own_verdict import check_counts, check_ending, check_result
from .payout_coins import Coins, Mined, NodeFacts, NodeWord, mined
from .payout_customers import (CUSTOMERS_RECORD, ChargedOrder, Customer, CustomerAccount,
                               customers_in)
from .payout_time import (FEWEST_ORDERS, PaymentClock, SettledOrder, ends_unpaid,
                          is_below_beyond_chance, is_shortfall, shares_of, whole_run_share,
                          with_grace)
from .procedures import weigh_maintenance
from .record_fields import GETS, integer, text
from .record_types import Fault, Record, Span, Verdict
from .report import Report
from .scratch import Groups, Sorted, Spool, Table, earliest_end, latest_end, remembered
from .transaction_nonces import input_signatures

BROKEN = {"paid-twice": "no-duplicate-payment", "lost": "no-lost-withdrawal",
          "refused-and-paid": "answers-match-payments",
          "paid-but-told-failed": "answers-match-payments", "other-amount": "exact-amounts",
          "not-back-in-time": "parts-return", "transaction-nonce-reused": "nonce-unique",
          "paid-then-told-failed": "answers-match-payments"}
PAYMENTS_RECORD = "state/payments.ndjson"  # from journal.json version 4 on
DEFAULT_HOLD_BLOCKS_S = 10
Answer = Tuple[int, Optional[int], bool]  # sent, accepted at, refused


class System(OwnSystem):
    """Who was paid, by the blocks: each order's answers held against what reached its address.
    `found` has (rule, order or part or nonce)."""
    RECORDS = OwnSystem.RECORDS | {"state/blocks.ndjson", "state/statuses.ndjson", PAYMENTS_RECORD,
                                   CUSTOMERS_RECORD}
    ENVIRONMENT = OwnSystem.ENVIRONMENT | {"chain"}
    BLOCK_LINES = {"block"}
    keys: Table[str, Key]
    operations: Table[int, Operation]
    found: Set[Tuple[str, str]]
    last_status: Table[str, Tuple[int, str]]  # order -> when its status was last heard, and which
    arrived: Table[bytes, Tuple[int, int]]  # script -> the sum paid to it, and the last height
    holds: List[Tuple[int, int, int]]
    open: Spool[str]
    paid_requested: Spool[int]
    ever_failed: Table[str, int]  # order -> when that was first heard
    ever_paid: Table[str, int]  # likewise
    transactions: Spool[Mined]  # without coinbases
    node: Optional[NodeFacts]
    settled: Spool[SettledOrder]
    breaches: List[str]  # the first violations of claims that are not invariants
    signatures: Table[Tuple[int, int, bool], None]
    own_nonces: Table[int, None]

    def __init__(self, archive: Archive, rules: int = CURRENT_RULES) -> None:
        super().__init__(archive, rules)
        self.clients_sign, self.uses_keys = False, True
        self.found, self.last_status, self.arrived = set(), Table(), Table()
        self.height = self.blocks = 0
        self.paid = self.paid_after = self.refused = self.unresolved = 0
        self.paid_requested = Spool()  # when each paid order was first sent
        self.status_speaks, self.ever_failed = False, Table()
        self.holds, self.open = [], Spool()  # (from, until, blocks that came meanwhile); orders
        self.signatures = Table()  # of all transactions, as input_signatures() gives them
        self.own_nonces = Table()  # of those that pay an order; any other may be a stranger's
        self.ever_paid, self.transactions, self.node = Table(), Spool(), None
        self.start = self.tip = (0, "")
        self.settled, self.breaches, self.first_held_height = Spool(), [], 0
        self.customers: Dict[str, Customer] = {}
        self.provoked: Set[str] = set()  # orders whose refusal the run has caused
        self.load_all(("history", self.load_history), ("blocks", self.load_blocks),
                      ("statuses", self.load_statuses), ("payments", self.load_node_facts),
                      ("customers", self.load_customers))

    def judge(self) -> "System":
        if not self.begin_judging():
            return self
        for operation in self.operations.values():
            if operation.intent in GETS and operation.state in ("paid", "failed", "open"):
                self.hear(operation.key, operation.state, operation.ended)
            elif operation.intent in GETS and operation.state:
                self.doubts.append(operation.answer_where + ": not a valid payment state")
            order = self.keys[operation.key]
            if operation.payload and operation.payload[1:] != (order.address, order.amount):
                self.doubts.append(operation.where + ": the request does not match its order")
        for fault in self.faults:
            self.weigh_fault(fault)
        self.doubts += [part + " was late during a stall" for part in self.late_by_stalls]
        self.found |= {("not-back-in-time", part) for part in self.overdue}
        self.doubts += [part + " did not recover" for part in self.not_back]
        if self.customers and self.keys:
            self.weigh_customers()
        for key in self.keys.values():
            self.weigh(key, self.arrived.get(key.script))
        if self.paid == 0:
            self.doubts.append("no payment reached this chain")
        elif self.terms["status"] and not self.status_speaks:
            self.doubts.append("status said neither paid nor failed of any payment")
        first_paid = earliest_end((sent, sent) for sent in self.paid_requested)
        self.weigh_sequence(first_paid)
        weigh_maintenance(self, first_paid)
        if self.faults and self.paid_after == 0:
            self.doubts.append("nothing was paid after the last fault")
        if self.rules > FIRST_RULES:
            self.weigh_coverage()
        if self.rules >= NONCE_RULES:
            self.weigh_nonces()
        if self.rules >= CLAIM_RULES and self.keys:
            self.weigh_success()
            self.weigh_coins()
            self.weigh_earlier_orders()
        return self

    def take_signatures(self, tx: Transaction) -> None:
        pays_order = any(script in self.ordered() for _, script in tx.outputs)
        for (_, outpoint, script, _), witness in zip(tx.inputs, tx.witness):
            if outpoint[:32] != bytes(32):  # a coinbase's script is free text
                for one in input_signatures(script, witness):
                    self.signatures.add(one)
                    if pays_order:
                        self.own_nonces.add(one[0])

    def weigh_nonces(self) -> None:
        """A nonce, a key and a hash fix s, so one r with two values of s is a reused nonce."""
        for raw in self.broadcasts:
            try:
                self.take_signatures(parse_transaction(raw))
            except MISREAD:
                self.unread_broadcasts += 1
        if self.unread_broadcasts:
            self.claim("broadcasts-read", "open")
        first: Table[int, int] = Table()
        self.found |= {("transaction-nonce-reused", "%064x" % r) for r, s, _ in self.signatures
                       if first.setdefault(r, s) != s}
        if self.node and self.rules >= CLAIM_RULES:
            self.found |= {("transaction-nonce-reused", "%064x" % r) for r, s, _ in self.signatures
                           if self.node.earlier_signatures.get(r, s) != s}

    def nonce_status(self) -> str:
        if any(rule == "transaction-nonce-reused" for rule, _ in self.found):
            return "fail"
        observable = len(self.own_nonces) >= 2 and not any(one[2] for one in self.signatures)
        return "pass" if observable else "not-exercised"

    def load_blocks(self) -> None:
        last, tips = None, 0
        for where, record in self.ended("state/blocks.ndjson", "roulette-blocks"):
            at = integer(record, "t_us")
            if tips:
                raise Unreadable(where + ": a record follows the tip")
            if record["record"] == "start" and last is None:
                last, self.height = text(record, "hash"), integer(record, "height")
                self.start = (self.height, last)
            elif record["record"] in self.BLOCK_LINES and last is not None:
                last = self.take_block_line(where, record, last)
            elif record["record"] == "unmined":
                self.doubts.append("transaction %s still waited for a block" % record["txid"])
            elif record["record"] == "hold" and self.recorded_under > FIRST_RULES:
                start, until = integer(record, "from_us"), integer(record, "until_us")
                if not (self.holds[-1][1] if self.holds else 0) <= start <= until:
                    raise Unreadable(where + ": holds are not in the order of time")
                if not self.holds:
                    self.first_held_height = integer(record, "from_height")
                self.holds.append((start, until, integer(record, "until_height") -
                                   integer(record, "from_height")))
            elif record["record"] == "tip" and \
                    (last, self.height) == (record["hash"], record["height"]):
                self.end, self.tip, tips = at, (self.height, record["hash"]), tips + 1
            else:
                raise Unreadable(where + ": the blocks do not reach the tip")
        if tips != 1:
            raise Unreadable("state/blocks.ndjson: not one start and tip")

    def take_block_line(self, where: str, record: Record, last: str) -> str:
        """Returns the hash of the last block."""
        block = Block(bytes.fromhex(record["hex"]))
        if block.prev != last or block.defect():
            raise Unreadable("%s: not the next block: %s" % (where, block.defect()))
        self.height, self.blocks = self.height + 1, self.blocks + 1
        self.transactions += (mined(tx, self.height) for tx in block.transactions[1:])
        for tx in block.transactions:
            self.take_signatures(tx)
            self.take_outputs(tx.outputs)
        return block.hash

    def take_outputs(self, outputs: List[Tuple[int, bytes]]) -> None:
        for amount, script in outputs:
            total, _ = self.arrived.get(script, (0, 0))
            self.arrived[script] = (total + amount, self.height)

    def load_statuses(self) -> None:
        for where, record in self.ended("state/statuses.ndjson", "roulette-statuses"):
            if record["record"] != "status" or record["key"] not in self.keys or \
                    record["told"] not in ("paid", "failed", "open"):
                raise Unreadable(where + ": not a valid payment state")
            self.hear(record["key"], record["told"], integer(record, "t_us"))

    def load_node_facts(self) -> None:
        if self.recorded_under >= CLAIM_RULES or PAYMENTS_RECORD in self.archive.files:
            self.node = NodeFacts(self.ended(PAYMENTS_RECORD, "roulette-payments"), self.script_of)
            if any(key not in self.keys
                   for key in itertools.chain(self.node.arrivals, self.node.lapses)):
                raise Unreadable(PAYMENTS_RECORD + ": an arrival or a lapse is of no order")

    def load_customers(self) -> None:
        if "customers" not in self.terms and CUSTOMERS_RECORD not in self.archive.files:
            return
        if "customers" not in self.terms or min(self.rules, self.recorded_under) < CLAIM_RULES:
            raise Unreadable(CUSTOMERS_RECORD + ": this run does not check balances")
        self.customers = customers_in(self.ended(CUSTOMERS_RECORD, "roulette-customers"))
        if any(key.account not in self.customers for key in self.keys.values()):
            raise Unreadable(CUSTOMERS_RECORD + ": the customer of an order is missing")

    def hear(self, key: str, state: str, at: int) -> None:
        if state == "failed":
            self.ever_failed[key] = min(at, self.ever_failed.get(key, at))
        elif state == "paid":
            self.ever_paid[key] = min(at, self.ever_paid.get(key, at))
        if at >= self.last_status.get(key, (0, ""))[0]:
            self.last_status[key] = (at, state)

    # ---- the accounts, from rules 4 on ----
    def weigh_claim(self, name: str, found: Iterable[Tuple[bool, str]]) -> None:
        """Only a violation fixes the claim's state: verdict.json may know of more doubts."""
        for violated, what in found:
            if not violated:
                self.doubts.append(what)
                continue
            self.claim(name, "violated")
            if len(self.breaches) < MOST_LISTED:
                self.breaches.append("%s: %s" % (name, what))

    @remembered
    def first_fault(self) -> Optional[int]:
        return min((fault["proof"]["sent_us"] for fault in self.fired()), default=None)

    def outage(self, fault: Fault) -> Span:
        gone, back = fault["proof"]["sent_us"], fault["ready_us"]
        return gone, gone if stays_down(fault) else self.end if back is None else back

    @remembered
    def clock(self) -> PaymentClock:
        return PaymentClock(map(self.outage, self.fired()), [one[:2] for one in self.holds],
                            deadlines_of(self))

    @remembered
    def taken_back(self) -> Table[str, int]:
        """order -> the last time that a fault took its payment from the node."""
        found: Table[str, int] = Table()
        for fault in self.fired():
            if fault["signal"] in TAKES_PAYMENTS_BACK:
                for key in (fault["proof"].get("seen") or {}).get("orders") or []:
                    found[key] = max(fault["proof"]["sent_us"], found.get(key, 0))
        return found

    def weigh_time(self, key: str, promised: Optional[int]) -> bool:
        """Whether the payment is in time, as far as the file and the records ask."""
        within = self.terms["paid_within_us"]
        if self.rules < CLAIM_RULES or self.node is None or not within or promised is None:
            return True
        absent, seen = self.node.arrivals.get(key, (0, self.end))
        if self.taken_back().get(key, seen) < seen:
            promised = max(promised, self.taken_back()[key])
        waits = [(max(promised, gone), absent, seen) for gone, absent, seen in
                 [(promised, absent, seen), *self.node.lapses.get(key, [])]]
        if not any(list(self.clock().overruns(since, seen, within)) for since, _, seen in waits):
            return True
        late = any(any(self.clock().overruns(since, absent, within)) for since, absent, _ in waits)
        self.weigh_claim("paid-in-time", [
            (late, "order %s %s paid late" % (key, "was" if late else "may have been"))])
        return False

    def settle(self, key: str, at: Optional[int], paid: bool) -> None:
        sent = min((one.invoked for one in self.by_key()[key]), default=None)
        if sent is not None and key not in self.provoked:
            self.settled.append(SettledOrder(sent, max(sent, at or sent), paid))

    def weigh_success(self) -> None:
        fault, percent = self.first_fault(), self.terms.get("success_percent")
        outages, paid_sent = [self.outage(one) for one in self.fired()], Sorted(self.paid_requested)
        if self.paid_after and outages and \
                paid_sent.count_below(max(back for _, back in outages)) == len(paid_sent):
            self.doubts.append("no order was requested and paid after the last recovery")
        before, after, is_calm = shares_of(self.settled, fault, with_grace(outages, paid_sent),
                                           self.clock().holds)
        what = "of %d orders outside faults, %d were refused or failed" % after
        if percent and not after.orders:
            self.doubts.append("no order can be compared with success_percent")
        elif not after.orders and fault is not None and ends_unpaid(self.settled):
            self.doubts.append("the last order was not paid, and none was outside faults")
        elif percent and (after.orders - after.unpaid) * 100 < percent * after.orders:
            stalled = deadlines_of(self).is_in_doubt(fault or 0, self.end, self.end - (fault or 0))
            self.weigh_claim("orders-succeed", [
                (is_calm and not stalled and is_below_beyond_chance(after, percent), what)])
        elif not percent and fault is not None and is_shortfall(before, after):
            self.doubts.append(what + ", which is more than before the first fault")
        elif not percent and fault is not None and after.unpaid and self.follows_runs():
            self.doubts.append(what + ", and earlier runs may have spoilt the baseline")
        self.weigh_whole_run(with_grace(outages, paid_sent))

    def weigh_whole_run(self, faults: Iterable[Span]) -> None:
        share, since = whole_run_share(self.settled, faults, self.clock().holds)
        percent = self.terms.get("success_percent")
        what = "of %d orders in the whole run, %d were refused or failed" % share
        if percent and share.orders >= FEWEST_ORDERS and \
                (share.orders - share.unpaid) * 100 < percent * share.orders:
            stalled = deadlines_of(self).is_in_doubt(since, self.end, self.end - since)
            self.weigh_claim("orders-succeed", [
                (not stalled and is_below_beyond_chance(share, percent), what)])
        elif not percent and self.first_fault() is None and share.unpaid and self.follows_runs():
            self.doubts.append(what + ", which an earlier run may have caused")

    def follows_runs(self) -> bool:
        return bool(self.node and self.node.earlier_compared)

    def weigh_coins(self) -> None:
        earlier = self.node.earlier if self.node else OrderBook()
        coins = Coins(self.terms, self.ordered(), earlier, self.node.usual if self.node else None)
        fault = self.first_fault()
        unknown, begins = NodeWord(0, None, False, []), 0
        if self.follows_runs():  # before that lie the faults of other runs
            begins = min((one.invoked for one in self.operations.values()), default=0)
        for tx in self.transactions:
            if self.node is None:  # only the first hold shows which blocks came before the fault
                coins.take(tx, unknown,
                           fault is None or not self.holds or tx.height <= self.first_held_height)
                continue
            if tx.txid not in self.node.transactions:
                self.doubts.append("%s does not list %s" % (PAYMENTS_RECORD, tx.txid))
            word = self.node.transactions.get(tx.txid, unknown)
            coins.take(tx, word, begins <= word.seen and (fault is None or word.seen < fault))
        self.weigh_claim("outputs-accounted", coins.outputs())
        self.weigh_claim("fees-bounded", coins.fees())

    def charged(self, key: Key) -> ChargedOrder:
        sent = [one for one in self.by_key()[key.key] if not one.not_sent]
        outcomes = [self.outcome(one) for one in sent]
        status = self.last_status.get(key.key, (0, ""))[1]
        first = (sent[0].invoked, sent[0].ended) if sent and outcomes[0] != "unknown" else None
        arrived = self.arrived.get(key.script, (0, 0))[0]
        if arrived:
            seen = self.node.arrivals.get(key.key) if self.node else None
            return ChargedOrder(key.key, key.amount, arrived,
                                not self.last_status or status in ("paid", "failed"),
                                seen[1] if seen else self.end, first)
        return ChargedOrder(key.key, key.amount, 0,
                            status == "failed" if status else set(outcomes) <= {"refused"},
                            self.ever_failed.get(key.key, 0) if "accepted" in outcomes else 0,
                            first)

    def was_taken_back(self, key: str) -> bool:
        return key in self.taken_back() or bool(self.node and key in self.node.lapses)

    def weigh_customers(self) -> None:
        orders = Groups((key.account, self.charged(key)) for key in self.keys.values())
        was_tried = was_raced = False
        for name, customer in self.customers.items():
            account = CustomerAccount(self.terms["customers"], customer, list(orders[name]))
            self.weigh_claim("balances-match", account.mismatches(deadlines_of(self).is_in_doubt))
            self.weigh_claim("balances-match", account.interim_refunds(
                self.was_taken_back, deadlines_of(self).is_in_doubt))
            self.weigh_claim("no-overdraft", account.overdrafts())
            self.provoked.update(account.provoked())
            was_tried |= customer.raced and bool(account.orders)
            was_raced |= account.was_raced()
        if not self.doubts:  # otherwise the tool may not have judged the orders at all
            self.claim("balances-match", self.claims.get("balances-match", "shown"))
            self.claim("no-overdraft", self.claims.get(
                "no-overdraft", "shown" if was_raced else "open" if was_tried else "waived"))

    def weigh_earlier_orders(self) -> None:
        earlier = self.node.earlier if self.node else OrderBook()
        paid = earlier.take_run("", self.for_series()._replace(orders=[])) if earlier.orders else []
        self.weigh_claim("earlier-orders-settled", ((True, what) for what in paid))

    def payees(self) -> Iterator[Tuple[str, bytes, int]]:
        for tx in self.transactions:
            sums: Dict[bytes, int] = collections.Counter()
            for amount, script in tx.outputs:
                sums[script] += amount
            yield from ((tx.txid, script, sat) for script, sat in sums.items())

    def is_declined(self, key: str) -> bool:
        return key in self.ever_failed or {no for _, _, no in self.answers(key)} == {True}

    def for_series(self) -> RunPayments:
        """It can be read once."""
        orders = ((key.script, key.key, 0 if self.is_declined(key.key) else key.amount)
                  for key in self.keys.values())
        return RunPayments(self.start, self.tip, orders, self.payees())

    # ---- what a pass has to have covered, from rules 2 on ----
    def weigh_coverage(self) -> None:
        self.doubts += ["order %s was still open by its status" % key for key in self.open[:1]]
        added = Sorted(fault["proof"]["sent_us"] for fault in self.faults
                       if fault["signal"] in CHAIN_FAULTS and not self.unproven(fault)
                       for _ in range(blocks_added(fault)))
        if any(grew != added.count_between(start, until) for start, until, grew in self.holds):
            self.doubts.append("the chain grew during a hold")
        fired, held_until = self.fired(), latest_end(one[:2] for one in self.holds)
        recovered: Spool[Tuple[Fault, int]] = Spool((fault, fault["ready_us"]) for fault in fired
                                                    if fault["ready_us"] is not None)
        hold = self.terms.get("hold_blocks_s", DEFAULT_HOLD_BLOCKS_S) * 1000000
        confirmed = Sorted(one["proof"]["sent_us"] for one in fired if one["signal"] == "confirm")
        for fault, ready in iter(recovered) if hold and self.recorded_under > FIRST_RULES else []:
            start = ready if fault["signal"] in PROCEDURES else fault["proof"]["sent_us"]
            if held_until(start + NEAR_US) < ready + hold - NEAR_US or \
                    confirmed.count_between(ready + 1, ready + hold - NEAR_US - 1):
                self.doubts.append("blocks were not held around fault %d" % fault["fault_id"])
        over = [ready for _, ready in recovered] + \
            [fault["proof"]["sent_us"] for fault in fired if stays_down(fault)]
        if over and self.terms["paid_within_us"]:
            last = max(over)
            watched = self.end - last - self.clock().held(last, self.end)
            if watched + NEAR_US < self.terms["paid_within_us"]:
                self.doubts.append("the run watched for less than paid_within_s")
        for fault in fired:
            self.weigh_return(fault)
        if not self.terms["status"]:
            self.claim("open-orders-observed", "waived")
        if self.recorded_under == FIRST_RULES and any(
                fault.get("hit") and not takes_nothing_down(fault) for fault in fired):
            self.claim("sender-known", "open" if len(self.parts) > 1 else "waived")

    @remembered
    def next_acceptance(self) -> Callable[[float], float]:
        return earliest_end((one.invoked, one.ended) for one in self.operations.values()
                            if self.outcome(one) == "accepted")

    def weigh_return(self, fault: Fault) -> None:
        within, sent = self.unproven_return(fault), fault["proof"]["sent_us"]
        if within is None:
            return
        if self.next_acceptance()(gone_at(fault)) - sent > within:
            self.doubts.append("no order was accepted within the objective of " + fault["victim"])

    # ---- payments ----
    def outcome(self, one: Request) -> str:
        """Of a request for a payment. No body is recorded, only what the client made of it."""
        if one.intent in GETS or one.status is None:
            return "unknown"
        if one.told:
            return one.told
        if one.status in self.terms["accepted"]:
            return "accepted"
        return "refused" if one.status in self.terms["refused"] else "unknown"

    def answers(self, key: str) -> Iterator[Answer]:
        """(sent, accepted at or None, refused) of each request that may have left."""
        for one in self.by_key()[key]:
            if one.not_sent:
                continue
            outcome = self.outcome(one)
            yield (one.invoked, one.ended if outcome == "accepted" else None, outcome == "refused")

    def weigh(self, key: Key, arrivals: Optional[Tuple[int, int]]) -> None:
        answers = list(self.answers(key.key))
        refused = bool(answers) and all(no for _, _, no in answers)
        status_at, status = self.last_status.get(key.key, (0, ""))
        fee = self.terms["fee_from_amount_sat"]
        if key.amount <= 2 * fee:
            self.doubts.append("order %s is too small to distinguish one payment from "
                               "two" % key.key)
            return
        promised = min((at for _, at, _ in answers if at is not None),
                       default=status_at if status == "paid" else None)
        if self.rules >= CLAIM_RULES and promised is not None:
            promised = min(promised, self.ever_paid.get(key.key, promised))
        if arrivals:
            self.weigh_paid(key, arrivals, answers, promised, status)
        elif not answers:
            self.settle(key.key, None, False)
        elif status == "failed" or refused and promised is None:
            self.weigh_declined(key.key, status, refused)
        elif promised is not None and self.is_lost(max(promised, self.last_return)):
            self.found.add(("lost", key.key))
        else:
            self.unresolved += 1
            self.doubts.append("order %s is not paid, and may still be" % key.key)

    def weigh_declined(self, key: str, status: str, refused: bool) -> None:
        self.refused += 1
        self.open += [key] * (status == "open")
        if status != "failed" or refused and key not in self.ever_paid:
            self.settle(key, min(one.ended for one in self.by_key()[key]
                                 if self.outcome(one) == "refused"), False)
        elif self.rules >= CLAIM_RULES and key in self.ever_paid and key not in self.taken_back():
            self.found.add(("paid-then-told-failed", key))
        else:
            self.settle(key, self.given_up(key), False)

    def given_up(self, key: str) -> int:
        """A fault that comes after an order's deadline does not excuse its failure."""
        accepted = min((at for _, at, _ in self.answers(key) if at is not None), default=None)
        within = self.terms["paid_within_us"]
        if not within or accepted is None or key in self.taken_back():
            return self.ever_failed[key]
        return self.clock().deadline(accepted, self.ever_failed[key], within)

    @remembered
    def has_worked(self) -> bool:
        """Faults wait for a payment, even if one of them takes it back."""
        return bool(self.fired()) or any(script in self.arrived for script in self.ordered())

    def is_lost(self, since: int) -> bool:
        if not self.terms["paid_within_us"]:
            return False
        overrun = self.clock().counted(since, self.end) - self.terms["paid_within_us"]
        return overrun >= 0 and (self.rules < CLAIM_RULES or self.has_worked() and
                                 not deadlines_of(self).is_in_doubt(since, self.end, overrun))

    def weigh_paid(self, key: Key, arrivals: Tuple[int, int], answers: List[Answer],
                   promised: Optional[int], status: str) -> None:
        refused, found = bool(answers) and all(no for _, _, no in answers), len(self.found)
        total, last_height = arrivals
        least = key.amount - self.terms["fee_from_amount_sat"]
        if total // least >= 2:
            self.found.add(("paid-twice", key.key))
        elif not least <= total <= key.amount:
            self.found.add(("other-amount", key.key))
        if refused:
            self.found.add(("refused-and-paid", key.key))
        if key.key in self.ever_failed:
            self.found.add(("paid-but-told-failed", key.key))
        if not refused and any(no for _, _, no in answers) and status != "paid" and \
                all(at is None for _, at, _ in answers):
            self.doubts.append("order %s was paid, but its only response was a rejection" % key.key)
        if not answers:
            self.doubts.append("order %s was paid, and no request is recorded" % key.key)
        if self.terms["status"] and status not in ("paid", "failed"):
            self.open.append(key.key)
        is_deep = self.height - last_height + 1 >= self.terms["confirmations"]
        if found == len(self.found) and (not self.weigh_time(key.key, promised) or is_deep):
            seen = self.node.arrivals.get(key.key) if self.node else None
            accepted = min((at for _, at, _ in answers if at is not None), default=None)
            self.settle(key.key, seen[1] if seen else accepted, True)
        if not is_deep:
            self.doubts.append("order %s has too few confirmations" % key.key)
            return
        self.paid += 1
        self.status_speaks |= self.last_status.get(key.key, (0, ""))[1] in ("paid", "failed")
        self.paid_requested += sorted(one[0] for one in answers)[:1]
        self.paid_after += bool(answers) and min(one[0] for one in answers) > self.last_fault


def check_system_weights(system: System, report: Report, verdict: Verdict) -> None:
    """The statuses and counts of a verdict on payments."""
    word, stated = verdict["verdict"], {one["id"]: one for one in verdict["invariants"]}
    listed = set(BROKEN.values()) - ({"nonce-unique"} if system.rules < NONCE_RULES else set())
    if sorted(one["id"] for one in verdict["invariants"]) != sorted(listed):
        return report.find("verdict.json: it does not list the invariants of its workload")
    check_ending(system, report, verdict)
    nonces = stated.pop("nonce-unique", None)
    to_return = sum(fault["fired"] is not True or not stays_down(fault) for fault in system.faults)
    for name, one in sorted(stated.items()):
        due = to_return if name == "parts-return" else len(system.keys)
        if system.whole and one["checked"] != due:
            report.find("verdict.json: %s compared %s of %d" % (name, one["checked"], due))
        elif word == "pass" and one["status"] != ("pass" if due else "not-exercised"):
            report.find("verdict.json: pass, though %s is %s" % (name, one["status"]))
    if not system.whole:
        return None
    may_be = {system.nonce_status()} | (set() if word == "pass" else {"inconclusive"})
    if nonces and nonces["status"] not in may_be:
        report.find("verdict.json: nonce-unique is %s, but the records give %s" %
                    (nonces["status"], system.nonce_status()))
    accepted: Table[str, None] = Table.of(one.key for one in system.operations.values()
                                          if system.outcome(one) == "accepted")
    check_counts(system, report, verdict, "payments", [len(system.keys), len(accepted), system.paid,
                                                       system.refused, system.unresolved])
    return None


def stated_violations(verdict: Verdict, rules: int) -> Set[Tuple[str, Any]]:
    """(rule, order or part) of each violation that the verdict lists."""
    if rules > FIRST_RULES:
        return {(one["code"], next(filter(None, map(one["arguments"].get,
                                                    ("order", "part", "nonce"))), None))
                for one in verdict["findings"] if one["kind"] == "violation" and
                BROKEN.get(one["code"]) == one.get("invariant", "")}
    stated = set()
    for invariant in verdict["invariants"]:
        for violation in invariant["violations"]:
            match = re.match(r"([a-z-]+): (?:order (?=[^ ]+, ))?([^ ,]+)", violation)
            if match and BROKEN.get(match.group(1)) == invariant["id"]:
                stated.add(cast("Tuple[str, str]", match.groups()))
    return stated


def result_of(system: System) -> Tuple[str, List[str]]:
    """(result, why) by the rules that this file checks."""
    violated = ["%s: %s" % one for one in sorted(system.found)] + system.breaches
    if violated:
        return "fail", violated
    return "inconclusive" if system.doubts else "pass", list(system.doubts[:MOST_LISTED])


def check_system(archive: Archive, report: Report, verdict: Verdict,
                 kind: Callable[[Archive, int], System] = System) -> None:
    """The verdict on a user's own payout service, derived again."""
    system = kind(archive, report.rules).judge()
    if report.rules < CURRENT_RULES:
        today = result_of(kind(archive, CURRENT_RULES).judge())
        if today[0] not in (result_of(system)[0], verdict["verdict"]):
            report.today = today
    check_system_weights(system, report, verdict)
    report.payments = system.for_series() if system.whole else None
    stated = stated_violations(verdict, report.rules)
    for rule, whom in sorted(stated - system.found):
        report.find("verdict.json says %s of %s, and no record shows it" % (rule, whom))
    unsaid = sorted(system.found - stated)
    if unsaid and len(stated) < MOST_LISTED and \
            max(verdict.get("violation_counts", {}).values(), default=0) <= MOST_LISTED:
        report.find("%s: %s, yet verdict.json does not say so" % unsaid[0])
    check_result(system, report, verdict,
                 ["%s: %s" % one for one in sorted(system.found)] + system.breaches)
    report.count("payments of the system under test", len(system.keys))
    report.count("blocks of its chain", system.blocks)
    report.unchecked.append("that each endpoint served again, and refusals after a single recovery "
                            "or in a series of runs")
    return None
