"""A payout service that keeps its customers' balances, and charges a fee for each payout.

An order holds its charge until its transaction is final, and is then debited. Without a flaw, the
balance is checked in the transaction that takes the hold, and nothing is refunded once a signed
transaction is stored. bugs.json describes the flaws.
"""
import payout_kit as kit

FLAWS = ["refund-after-timeout", "refund-corrected-later", "check-then-debit"]
CUSTOMER_FEE_SAT = 500
SCHEMA = """
CREATE TABLE IF NOT EXISTS customers (id PRIMARY KEY, available, held);
CREATE TABLE IF NOT EXISTS orders (id PRIMARY KEY, customer, address, sat, hold, state,
                                   outpoint UNIQUE, txid, hex);
CREATE INDEX IF NOT EXISTS orders_by_state ON orders (state)"""


class Payouts:
    def __init__(self, options):
        self.flaw = options.flaw
        self.node = kit.Node(options.node_port, options.cookie, timeout_s=2)
        self.db = kit.Database(options.data / "payouts.sqlite", SCHEMA)

    def create(self, name, sat):
        self.db.run("INSERT OR IGNORE INTO customers VALUES (?, ?, 0)", name, sat)
        return {"id": name}

    def balance(self, name):
        rows = self.db.run("SELECT * FROM customers WHERE id = ?", name)
        return {one: "-" * (rows[0][one] < 0) + kit.btc(abs(rows[0][one]))
                for one in ("available", "held")} if rows else None

    def state(self, key):
        rows = self.db.run("SELECT state FROM orders WHERE id = ?", key)
        return rows[0]["state"] if rows else None

    def covers(self, customer, charge):
        return self.db.run("SELECT 1 FROM customers WHERE id = ? AND available >= ?",
                           customer, charge)

    def accept(self, key, address, sat, customer):
        charge = sat + CUSTOMER_FEE_SAT
        checks_early = self.flaw == "check-then-debit"
        covered_before = checks_early and self.covers(customer, charge)
        if not self.node.call("validateaddress", address)["isvalid"]:
            raise kit.Refused("not a valid address")
        with self.db.transaction():
            if self.state(key):
                return
            covered = self.covers(customer, charge)
            if not (covered_before if checks_early else covered):
                raise kit.Refused("insufficient funds")
            self.db.run("UPDATE customers SET available = available - ?1, held = held + ?1 "
                        "WHERE id = ?2", charge, customer)
            self.db.run("INSERT INTO orders (id, customer, address, sat, hold, state) "
                        "VALUES (?, ?, ?, ?, ?, 'new')", key, customer, address, sat, charge)
        if not covered:
            kit.note_order("overdrew", key)

    def end_hold(self, order, state, refund):
        with self.db.transaction():
            if self.flaw == "refund-corrected-later" and state == "paid" and not order["hold"]:
                self.db.run("UPDATE customers SET available = available - ? WHERE id = ?",
                            order["sat"] + CUSTOMER_FEE_SAT, order["customer"])
            self.db.run("UPDATE customers SET available = available + ?, held = held - ? "
                        "WHERE id = ?", order["hold"] * refund, order["hold"], order["customer"])
            self.db.run("UPDATE orders SET hold = 0, state = ? WHERE id = ?", state, order["id"])

    def is_reserved(self, outpoint):
        return self.db.run("SELECT 1 FROM orders WHERE outpoint = ?", outpoint)

    def broadcast(self, order, signed):
        try:
            self.node.call("sendrawtransaction", signed)
        except kit.NoAnswer:
            if self.flaw.startswith("refund-"):
                self.end_hold(order, "signed", refund=True)
                kit.note_order("refunded", order["id"])
            raise

    def pay(self, order):
        coin = kit.free_coin(self.node, order["sat"], self.is_reserved)
        txid, signed = kit.signed_by_node(self.node, coin, order["address"], order["sat"])
        self.db.run("UPDATE orders SET state = 'signed', outpoint = ?, txid = ?, hex = ? "
                    "WHERE id = ?", kit.outpoint(coin), txid, signed, order["id"])
        self.broadcast(order, signed)

    def follow(self, order, mempool):
        if order["txid"] in mempool:
            return
        depth = kit.confirmations(self.node, order["txid"])
        if depth >= kit.FINAL_CONFIRMATIONS:
            self.end_hold(order, "paid", refund=False)
        elif depth == 0:
            self.broadcast(order, order["hex"])

    def orders(self, state):
        return self.db.run("SELECT * FROM orders WHERE state = ? ORDER BY rowid", state)

    def work(self):
        if waiting := self.orders("signed"):
            mempool = set(self.node.call("getrawmempool"))
            kit.each(waiting, lambda order: self.follow(order, mempool))
        kit.each(self.orders("new"), self.pay)


if __name__ == "__main__":
    given = kit.options(FLAWS)
    payouts = Payouts(given)
    kit.every(kit.POLL_S, payouts.work)
    kit.serve(given.port, payouts.accept, payouts.state, customers=payouts)
