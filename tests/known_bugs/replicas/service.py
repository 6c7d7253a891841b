"""One of two replicas of a payout service, which share a database and pay during the request.

Without a flaw, a primary key lets only one replica store a transaction for an order, and each
replica broadcasts only the stored one. bugs.json describes the flaws.
"""
import contextlib
import threading
import time

import payout_kit as kit

FLAWS = ["no-lock", "lock-expires"]
LOCK_S = 2
REBROADCAST_S = 2
SCHEMA = """
CREATE TABLE IF NOT EXISTS payouts (id PRIMARY KEY, txid, hex, state, stored_at);
CREATE INDEX IF NOT EXISTS payouts_by_state ON payouts (state);
CREATE TABLE IF NOT EXISTS reserved (outpoint PRIMARY KEY);
CREATE TABLE IF NOT EXISTS locks (id PRIMARY KEY, expires_at)"""


class Payouts:
    def __init__(self, options):
        self.flaw = options.flaw
        self.node = kit.Node(options.node_port, options.cookie)
        self.db = kit.Database(options.data / "payouts.sqlite", SCHEMA)
        self.mutex = threading.Lock()

    def stored(self, key):
        rows = self.db.run("SELECT * FROM payouts WHERE id = ?", key)
        return rows[0] if rows else None

    def state(self, key):
        payout = self.stored(key)
        return payout and payout["state"]

    def is_reserved(self, outpoint):
        return self.db.run("SELECT 1 FROM reserved WHERE outpoint = ?", outpoint)

    def lock(self, key):
        with self.db.transaction():
            if self.db.run("SELECT 1 FROM locks WHERE id = ? AND expires_at > ?", key, time.time()):
                raise TimeoutError("another replica is paying this order")
            self.db.run("REPLACE INTO locks VALUES (?, ?)", key, time.time() + LOCK_S)

    def accept(self, key, address, sat):
        with self.mutex:
            if self.flaw == "lock-expires":
                self.lock(key)
            if self.stored(key):
                return
            coin = kit.free_coin(self.node, sat, self.is_reserved)
            txid, signed = kit.signed_by_node(self.node, coin, address, sat)
            # If the other replica has stored this order or taken this coin, an INSERT fails, and
            # the client's retry finds what it stored.
            verb = "INSERT" if self.flaw == "none" else "REPLACE"
            with self.db.transaction():
                self.db.run("INSERT INTO reserved VALUES (?)", kit.outpoint(coin))
                self.db.run(f"{verb} INTO payouts VALUES (?, ?, ?, 'sent', ?)",
                            key, txid, signed, time.time())
        with contextlib.suppress(kit.RpcError, kit.NoAnswer):  # follow() broadcasts it again
            self.node.call("sendrawtransaction", signed)

    def follow(self, payout):
        depth = kit.confirmations(self.node, payout["txid"])
        if depth >= kit.FINAL_CONFIRMATIONS:
            self.db.run("UPDATE payouts SET state = 'paid' WHERE id = ?", payout["id"])
        elif depth == 0:
            self.node.call("sendrawtransaction", payout["hex"])

    def work(self):
        kit.each(self.db.run("SELECT * FROM payouts WHERE state = 'sent' AND stored_at < ?",
                             time.time() - REBROADCAST_S), self.follow)


if __name__ == "__main__":
    given = kit.options(FLAWS)
    payouts = Payouts(given)
    kit.every(REBROADCAST_S / 2, payouts.work)
    kit.serve(given.port, payouts.accept, payouts.state)
