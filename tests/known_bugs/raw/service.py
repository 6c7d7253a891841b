"""A payout service that builds raw transactions and keeps its orders in SQLite.

An order goes through new, signed, sent, mined and final. Without a flaw, every transaction of an
order spends the same coin and is stored before it is broadcast, so at most one can be mined.
bugs.json describes the flaws.
"""
import json
import time

import payout_kit as kit

FLAWS = ["broadcast-before-record", "record-not-synced", "recovery-ignores-mempool",
         "stuck-paid-again", "evicted-paid-again", "reorg-not-noticed", "reorg-paid-again",
         "lagging-node-believed"]
STUCK_S = 2
SCHEMA = """
CREATE TABLE IF NOT EXISTS orders (id PRIMARY KEY, address, sat, state, coin, changed_at);
CREATE INDEX IF NOT EXISTS orders_by_state ON orders (state);
CREATE TABLE IF NOT EXISTS transactions (order_id, txid, hex);
CREATE TABLE IF NOT EXISTS reserved (outpoint PRIMARY KEY)"""


class Payouts:
    def __init__(self, options):
        self.flaw = options.flaw
        self.node = kit.Node(options.node_port, options.cookie)
        self.db = kit.Database(options.data / "payouts.sqlite", SCHEMA,
                               "NORMAL" if self.flaw == "record-not-synced" else "FULL")
        self.final = 1 if self.flaw == "reorg-not-noticed" else kit.FINAL_CONFIRMATIONS
        self.recovered = False

    def accept(self, key, address, sat):
        self.db.run("INSERT OR IGNORE INTO orders VALUES (?, ?, ?, 'new', NULL, ?)",
                    key, address, sat, time.time())

    def state(self, key):
        rows = self.db.run("SELECT state FROM orders WHERE id = ?", key)
        return rows[0]["state"] if rows else None

    def orders(self, *states):
        marks = ", ".join("?" * len(states))
        return self.db.run(f"SELECT * FROM orders WHERE state IN ({marks}) ORDER BY rowid", *states)

    def transactions(self, order):
        return self.db.run("SELECT * FROM transactions WHERE order_id = ? ORDER BY rowid DESC",
                           order["id"])

    def move(self, order, state):
        self.db.run("UPDATE orders SET state = ?, changed_at = ? WHERE id = ? AND state != ?",
                    state, time.time(), order["id"], state)

    def start_over(self, order):
        with self.db.transaction():
            self.db.run("DELETE FROM transactions WHERE order_id = ?", order["id"])
            self.move(order, "new")

    def is_reserved(self, outpoint):
        return self.db.run("SELECT 1 FROM reserved WHERE outpoint = ?", outpoint)

    def confirmations(self, order):
        return max(kit.confirmations(self.node, row["txid"]) for row in self.transactions(order))

    def pay(self, order, coin=None, fee_sat=kit.FEE_SAT):
        coin = coin or kit.free_coin(self.node, order["sat"], self.is_reserved)
        txid, signed = kit.signed_by_node(self.node, coin, order["address"], order["sat"], fee_sat)
        if self.flaw == "broadcast-before-record":
            self.node.call("sendrawtransaction", signed)
            self.record(order, coin, txid, signed, "sent")
            return
        self.record(order, coin, txid, signed, "signed")
        self.node.call("sendrawtransaction", signed)
        self.move(order, "sent")

    def record(self, order, coin, txid, signed, state):
        with self.db.transaction():
            self.db.run("INSERT OR IGNORE INTO reserved VALUES (?)", kit.outpoint(coin))
            self.db.run("INSERT INTO transactions VALUES (?, ?, ?)", order["id"], txid, signed)
            self.db.run("UPDATE orders SET coin = ? WHERE id = ?", json.dumps(coin), order["id"])
            self.move(order, state)

    def raise_fee(self, order):
        coin = None if self.flaw == "stuck-paid-again" else json.loads(order["coin"])
        self.pay(order, coin, 3 * kit.FEE_SAT)

    def follow_unconfirmed(self, order):
        if order["state"] == "mined" and self.flaw == "reorg-paid-again":
            self.start_over(order)
        elif order["state"] != "sent":
            self.move(order, "sent")
        elif time.time() - order["changed_at"] > STUCK_S and len(self.transactions(order)) == 1:
            self.raise_fee(order)

    def follow_missing(self, order):
        if order["state"] == "sent" and self.flaw == "evicted-paid-again":
            self.start_over(order)
        elif order["state"] == "mined" and self.flaw == "lagging-node-believed":
            self.move(order, "failed")
        else:
            self.node.call("sendrawtransaction", self.transactions(order)[0]["hex"])

    def follow(self, order, mempool):
        if any(row["txid"] in mempool for row in self.transactions(order)):
            self.follow_unconfirmed(order)
        elif depth := self.confirmations(order):
            self.move(order, "final" if depth >= self.final else "mined")
        else:
            self.follow_missing(order)

    def recover(self):
        if self.flaw == "recovery-ignores-mempool":
            for order in self.orders("signed"):
                if self.confirmations(order) == 0:
                    self.start_over(order)
        self.recovered = True

    def work(self):
        if not self.recovered:
            self.recover()
        if waiting := self.orders("signed", "sent", "mined"):
            mempool = set(self.node.call("getrawmempool"))
            kit.each(waiting, lambda order: self.follow(order, mempool))
        kit.each(self.orders("new"), self.pay)


if __name__ == "__main__":
    given = kit.options(FLAWS)
    payouts = Payouts(given)
    kit.every(kit.POLL_S, payouts.work)
    kit.serve(given.port, payouts.accept, payouts.state)
