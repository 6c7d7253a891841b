"""A payout service that pays batches of orders from bitcoind's own wallet.

`sendmany` has no idempotency key, so no retry of it is safe. Without a flaw, the service stores one
coin for each batch and makes the wallet spend that coin with `send`. However often the call is
repeated, at most one of its transactions can be mined. bugs.json describes the flaws.
"""
import json
import time

import payout_kit as kit

FLAWS = ["retry-after-lost-answer", "lookup-before-late-request", "batch-repeated", "keys-expire"]
RETRY_S = 2
KEY_LIFETIME_S = 3
SCHEMA = """
CREATE TABLE IF NOT EXISTS request_keys (key PRIMARY KEY, seen_at);
CREATE TABLE IF NOT EXISTS orders (key, address, sat, batch);
CREATE INDEX IF NOT EXISTS orders_by_batch ON orders (batch);
CREATE TABLE IF NOT EXISTS batches (id INTEGER PRIMARY KEY AUTOINCREMENT, state, outpoint UNIQUE,
                                    coin, txid, tried_at, mined_at)"""


class Payouts:
    def __init__(self, options):
        self.flaw = options.flaw
        self.node = kit.Node(options.node_port, options.cookie, timeout_s=int(options.timeout_s))
        self.db = kit.Database(options.data / "payouts.sqlite", SCHEMA)
        self.wallet_selects = self.flaw in ("retry-after-lost-answer", "lookup-before-late-request")
        if self.flaw == "batch-repeated":
            self.dissolve_unfinished_batches()

    def accept(self, key, address, sat):
        with self.db.transaction():
            if self.flaw == "keys-expire":
                self.db.run("DELETE FROM request_keys WHERE seen_at < ?",
                            time.time() - KEY_LIFETIME_S)
            if not self.db.run("SELECT 1 FROM request_keys WHERE key = ?", key):
                self.db.run("INSERT INTO request_keys VALUES (?, ?)", key, time.time())
                self.db.run("INSERT INTO orders VALUES (?, ?, ?, NULL)", key, address, sat)

    def state(self, key):
        rows = self.db.run("SELECT state FROM orders LEFT JOIN batches ON batch = id WHERE key = ? "
                           "ORDER BY orders.rowid DESC", key)
        return (rows[0]["state"] or "queued") if rows else None

    def dissolve_unfinished_batches(self):
        unfinished = "SELECT id FROM batches WHERE state = 'open' AND txid IS NULL"
        with self.db.transaction():
            self.db.run(f"UPDATE orders SET batch = NULL WHERE batch IN ({unfinished})")
            self.db.run(f"UPDATE batches SET state = 'dissolved' WHERE id IN ({unfinished})")

    def is_reserved(self, outpoint):
        return self.db.run("SELECT 1 FROM batches WHERE outpoint = ?", outpoint)

    def make_batch(self):
        orders = self.db.run("SELECT min(rowid) AS row, sat FROM orders WHERE batch IS NULL "
                             "GROUP BY address")  # a transaction names each address once
        if not orders:
            return None
        coin = None if self.wallet_selects else kit.free_coin(
            self.node, sum(order["sat"] for order in orders), self.is_reserved)
        with self.db.transaction():
            batch = self.db.run("INSERT INTO batches (state, outpoint, coin, tried_at) VALUES "
                                "('open', ?, ?, 0) RETURNING *",
                                coin and kit.outpoint(coin), json.dumps(coin))[0]
            for order in orders:
                self.db.run("UPDATE orders SET batch = ? WHERE rowid = ?",
                            batch["id"], order["row"])
        return batch

    def update(self, batch, column, value):
        if batch[column] != value:
            self.db.run(f"UPDATE batches SET {column} = ? WHERE id = ?", value, batch["id"])

    def send(self, batch, coin):
        amounts = {order["address"]: kit.btc(order["sat"]) for order in
                   self.db.run("SELECT * FROM orders WHERE batch = ?", batch["id"])}
        self.update(batch, "tried_at", time.time())
        if coin:
            inputs = [{"txid": coin["txid"], "vout": coin["vout"]}]
            txid = self.node.call("send", outputs=amounts,
                                  options={"inputs": inputs, "add_inputs": False})["txid"]
        else:
            txid = self.node.call("sendmany", amounts=amounts, comment=f"batch {batch['id']}")
        self.update(batch, "txid", txid)

    def is_spent(self, coin, in_mempool):
        return self.node.call("gettxout", coin["txid"], coin["vout"], in_mempool) is None

    def follow_coin(self, batch):
        coin = json.loads(batch["coin"])
        if batch["tried_at"] and self.is_spent(coin, in_mempool=False):
            height = self.node.call("getblockcount")
            self.update(batch, "mined_at", batch["mined_at"] or height)
            if height - (batch["mined_at"] or height) + 1 >= kit.FINAL_CONFIRMATIONS:
                self.update(batch, "state", "paid")
            return
        self.update(batch, "mined_at", None)
        if not batch["tried_at"] or (time.time() - batch["tried_at"] > RETRY_S and
                                     not self.is_spent(coin, in_mempool=True)):
            self.send(batch, coin)

    def look_up(self, batch):
        sent = self.node.call("listtransactions", "*", 200)
        return next((row["txid"] for row in sent if row.get("comment") == f"batch {batch['id']}"),
                    None)

    def follow_txid(self, batch):
        if batch["txid"]:
            if kit.confirmations(self.node, batch["txid"]) >= kit.FINAL_CONFIRMATIONS:
                self.update(batch, "state", "paid")
        elif time.time() - batch["tried_at"] > RETRY_S:
            looks_first = batch["tried_at"] and self.flaw == "lookup-before-late-request"
            if looks_first and (txid := self.look_up(batch)):
                self.update(batch, "txid", txid)
            else:
                self.send(batch, None)

    def work(self):
        kit.each(self.db.run("SELECT * FROM batches WHERE state = 'open'"),
                 self.follow_txid if self.wallet_selects else self.follow_coin)
        if batch := self.make_batch():
            self.send(batch, json.loads(batch["coin"]))


if __name__ == "__main__":
    given = kit.options(FLAWS, "--timeout-s")
    payouts = Payouts(given)
    kit.every(kit.POLL_S, payouts.work)
    kit.serve(given.port, payouts.accept, payouts.state)
