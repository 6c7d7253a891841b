"""A payout service with a queue, which can harm orders and coins without paying anyone twice.

  accounts_service.py --flaw FLAW --habits HABIT,... --data FOLDER --port P --node-port P --cookie F

Any flaw goes with any habits, which are correct. Unless their entries say otherwise, both begin at
the second start, so nothing before a crash shows them. Each use adds a line to FOLDER/service.log:
`damage FLAW ...` or `habit HABIT ...`. Damage is also printed, after DAMAGE. Replicas on other
ports may share FOLDER; each pays the orders that it accepted.
Invariant: a transaction is stored before it is broadcast, so without a flaw no crash does harm.
"""
import itertools
import os
import sys
import time

import payout_kit as kit

FLAWS = {
    "refuses": "refuses six of seven orders",
    "gives-up": "accepts six of seven orders, and then reports them as failed",
    "paid-then-failed": "the same, but first reports them as paid",
    "pays-late": "pays each order LATE_S after it was accepted",
    "extra-output": "adds an output to a stranger to each payment",
    "loses-change": "sends its change to a stranger",
    "unordered-payment": "pays a stranger once, in a transaction of its own",
    "high-fee": "pays 2,000 sat/vB",
    "pays-earlier-runs": "at any start, pays an order from before the node's start again",
    "empty-wallet": "has no coins, from its first start on",
}
HABITS = {
    "batches": "pays all waiting orders in one transaction",
    "consolidates": "merges three coins every two seconds",
    "bumps-fees": "replaces each payment with one that has a higher fee",
    "refuses-in-outage": "refuses orders while the node does not answer, from its first start on",
    "shares-node": "pays strangers from another wallet of the node, at 2,000 sat/vB",
}
STRANGER = "bcrt1qw508d6qejxtdg4y5r3zarvary0c5xw7kygt080"  # the example of BIP 173
STRAY_SAT, HIGH_FEE_RATE, LATE_S = 100_000_000, 2000, 15
ALREADY_MINED = (-27, -25)
SCHEMA = """
CREATE TABLE IF NOT EXISTS orders (key PRIMARY KEY, address, sat, state, due_at, txid, port);
CREATE TABLE IF NOT EXISTS unsent (txid PRIMARY KEY, hex, port)"""


class Payouts:
    def __init__(self, options):
        self.options, self.log = options, options.data / "service.log"
        self.port = options.port
        self.restarted = self.log.exists() and f"start {self.port}\n" in self.log.read_text()
        self.flaw, self.habits = options.flaw, set(filter(None, options.habits.split(",")))
        if not self.habits <= set(HABITS):
            raise SystemExit("the habits are " + ", ".join(HABITS))
        self.db = kit.Database(options.data / "payouts.sqlite", SCHEMA)
        self.note("start", self.port)
        self.numbers, self.next_chore_at = itertools.count(), 0
        self.node = self.wallet("payouts")
        while not self.node_answers():
            time.sleep(0.1)
        self.prepare()

    def wallet(self, name):
        return kit.Node(self.options.node_port, self.options.cookie, "/wallet/" + name, 60)

    def node_answers(self):
        try:
            return self.node.call("getbalance") > 0
        except (kit.NoAnswer, kit.RpcError):
            return False

    def note(self, *words):
        with open(self.log, "a", encoding="utf-8") as file:
            print(*words, file=file)

    def has(self, switch):
        return self.restarted and switch in (self.flaw, *self.habits)

    def harm(self, *what):
        self.note("damage", self.flaw, *what)
        os.write(sys.stdout.fileno(), f"DAMAGE: {self.flaw} {what[0]}\n".encode())

    def prepare(self):
        if "shares-node" in self.habits and not self.restarted:
            self.node.call("createwallet", wallet_name="others", load_on_startup=True)
            self.node.call("sendtoaddress", self.wallet("others").call("getnewaddress"), 40)
            self.node.call("generatetoaddress", 1, STRANGER)
        if self.flaw == "empty-wallet":
            name = "empty-" + self.port
            self.node.call("createwallet", name)
            self.node = self.wallet(name)
            self.harm(name)
        if self.has("unordered-payment"):
            self.harm(self.node.call("sendtoaddress", STRANGER, kit.btc(STRAY_SAT)), STRAY_SAT)
        if self.has("pays-earlier-runs"):
            for order in self.db.run("SELECT * FROM orders WHERE state = 'paid' AND due_at < ? "
                                     "LIMIT 1", time.time() - self.node.call("uptime") - 1):
                self.node.call("sendtoaddress", order["address"], kit.btc(order["sat"]))
                self.harm(order["key"], order["sat"])

    # ---- orders ----
    def first_state(self, key, sat):
        if "refuses-in-outage" in self.habits and not self.node_answers():
            self.note("habit refuses-in-outage", key)
            return "refused"
        states = {"refuses": "refused", "gives-up": "failed", "paid-then-failed": "claimed"}
        if self.restarted and self.flaw in states and next(self.numbers) % 7:
            self.harm(key, sat)
            return states[self.flaw]
        if self.has("pays-late"):
            self.harm(key, sat)
        return "queued"

    def stored_state(self, key):
        rows = self.db.run("SELECT state FROM orders WHERE key = ?", key)
        return rows[0]["state"] if rows else None

    def accept(self, key, address, sat):
        with self.db.lock:
            if self.stored_state(key) is None:
                self.db.run("INSERT INTO orders VALUES (?, ?, ?, ?, ?, NULL, ?)", key, address, sat,
                            self.first_state(key, sat),
                            time.time() + (LATE_S if self.has("pays-late") else 0), self.port)
        return {"answer": "refused" if self.stored_state(key) == "refused" else "accepted"}

    def state(self, key):
        state = self.stored_state(key)
        if state == "claimed":
            self.db.run("UPDATE orders SET state = 'failed' WHERE key = ?", key)
        return {"claimed": "paid", "refused": "failed"}.get(state, state)

    # ---- transactions ----
    def store_payment(self, orders):
        outputs = {order["address"]: kit.btc(order["sat"]) for order in orders}
        options = {"lockUnspents": True, "replaceable": True}
        if self.has("extra-output"):
            outputs[STRANGER] = kit.btc(STRAY_SAT)
        if self.has("loses-change"):
            options["changeAddress"] = STRANGER
        if self.has("high-fee"):
            options["fee_rate"] = HIGH_FEE_RATE
        funded = self.node.call("fundrawtransaction",
                                self.node.call("createrawtransaction", [], outputs), options)
        signed = self.node.call("signrawtransactionwithwallet", funded["hex"])["hex"]
        txid = self.node.call("decoderawtransaction", signed)["txid"]
        with self.db.transaction():
            self.db.run("INSERT INTO unsent VALUES (?, ?, ?)", txid, signed, self.port)
            for order in orders:
                self.db.run("UPDATE orders SET state = 'signed', txid = ? WHERE key = ?", txid,
                            order["key"])
        if any(map(self.has, ("extra-output", "loses-change", "high-fee"))):
            self.harm(txid)
        if len(orders) > 1:
            self.note("habit batches", txid, len(orders))

    def broadcast(self):
        for txid, signed in self.db.run("SELECT txid, hex FROM unsent WHERE port = ? "
                                        "ORDER BY rowid", self.port):
            try:
                self.node.call("sendrawtransaction", signed)
            except kit.RpcError as error:
                if error.code not in ALREADY_MINED or not kit.confirmations(self.node, txid):
                    raise
            with self.db.transaction():
                self.db.run("DELETE FROM unsent WHERE txid = ?", txid)
                self.db.run("UPDATE orders SET state = 'paid' WHERE txid = ?", txid)
            if self.has("bumps-fees"):  # the node declines if it is mined, or its change is spent
                kit.each([txid], lambda old: self.note("habit bumps-fees", old,
                                                       self.node.call("bumpfee", old)["txid"]))

    def consolidate(self):
        coins = self.node.call("listunspent", 1, None, None, False, {"maximumCount": 3})
        inputs = [{"txid": coin["txid"], "vout": coin["vout"]} for coin in coins]
        sent = self.node.call("sendall", recipients=[self.node.call("getnewaddress")],
                              options={"inputs": inputs})
        self.note("habit consolidates", sent["txid"])

    def do_chores(self):
        self.next_chore_at = time.time() + 2
        if self.has("consolidates"):
            self.consolidate()
        if self.has("shares-node"):
            self.note("habit shares-node", self.wallet("others").call(
                "sendtoaddress", address=STRANGER, amount=1, fee_rate=HIGH_FEE_RATE))

    def work(self):
        self.broadcast()
        due = self.db.run("SELECT * FROM orders WHERE state = 'queued' AND due_at <= ? "
                          "AND port = ?", time.time(), self.port)
        for orders in [due] if due and self.has("batches") else ([order] for order in due):
            self.store_payment(orders)
            self.broadcast()
        if time.time() >= self.next_chore_at:
            self.do_chores()


if __name__ == "__main__":
    given = kit.options(FLAWS, "--habits")
    payouts = Payouts(given)
    kit.every(1 if payouts.has("batches") else 0.1, payouts.work)
    kit.serve(given.port, payouts.accept, payouts.state)
