#!/usr/bin/env python3
"""An example payout service on a real node, in two versions: careless and careful.

  payout_service.py careless|careful --port P --node 127.0.0.1:P --cookie FILE --books FILE
                    [--pid-file FILE] [--listen ADDRESS]

POST /payouts {"id", "to", "btc"} pays once for each id; GET /payouts/ID returns its state. The
careless version broadcasts and then writes to its database: killed between the two, it pays the
retry again. The careful one stores the signed transaction first and only rebroadcasts that.

Invariant: the two differ in that order alone.
"""
import argparse
import base64
import http.client
import http.server
import json
import os
import sqlite3
import threading
import time
from typing import Any

MIGHT_BE_THERE = {-27, -25}  # in a block already; its coins are spent, perhaps by itself


class Node:
    def __init__(self, address: str, cookie: str) -> None:
        self.address, self.cookie = address, cookie

    def wait_for_coins(self) -> None:
        """The node may still be starting, and its wallet have nothing to pay with."""
        while True:
            try:
                if self.call("getbalance") > 0:
                    return
            except (OSError, RuntimeError, ValueError, http.client.HTTPException):
                pass
            time.sleep(0.1)

    def call(self, method: str, *params: object) -> Any:
        with open(self.cookie, encoding="ascii") as file:
            secret = base64.b64encode(file.read().strip().encode()).decode()
        connection = http.client.HTTPConnection(self.address, timeout=60)
        try:
            connection.request("POST", "/", json.dumps(
                {"jsonrpc": "1.0", "id": 1, "method": method, "params": params}),
                {"Authorization": "Basic " + secret, "Content-Type": "application/json"})
            answer = json.loads(connection.getresponse().read())
        finally:
            connection.close()
        if answer["error"]:
            raise RuntimeError(answer["error"]["code"], answer["error"]["message"])
        return answer["result"]


class Payouts:
    def __init__(self, careful: bool, node: Node, books: str) -> None:
        self.careful, self.node, self.lock = careful, node, threading.Lock()
        # From Python 3.12 on, threads that share a cached statement get each other's rows.
        self.books = sqlite3.connect(books, check_same_thread=False, isolation_level=None,
                                     cached_statements=0)
        self.books.execute("PRAGMA synchronous=FULL")
        self.books.execute("CREATE TABLE IF NOT EXISTS payouts (id PRIMARY KEY, tx, txid)")

    def find(self, payout: str) -> Any:
        return self.books.execute("SELECT tx, txid FROM payouts WHERE id = ?",
                                  (payout,)).fetchone()

    def signed(self, address: str, btc: str) -> str:
        empty = self.node.call("createrawtransaction", [], {address: btc})
        funded = self.node.call("fundrawtransaction", empty)["hex"]
        coins = [{"txid": coin["txid"], "vout": coin["vout"]}
                 for coin in self.node.call("decoderawtransaction", funded)["vin"]]
        # No other payment takes them, even if the node dies before it hears of this one.
        self.node.call("lockunspent", False, coins, True)
        return str(self.node.call("signrawtransactionwithwallet", funded)["hex"])

    def send(self, tx: str) -> str:
        try:
            return str(self.node.call("sendrawtransaction", tx))
        except RuntimeError as error:
            if error.args[0] not in MIGHT_BE_THERE:
                raise
            txid = str(self.node.call("decoderawtransaction", tx)["txid"])
            if self.node.call("gettransaction", txid)["confirmations"] < 0:
                raise  # another payment has its coins
            return txid

    def pay(self, payout: str, address: str, btc: str) -> str:
        with self.lock:
            known = self.find(payout)
            if known and known[1]:
                return str(known[1])
            tx = known[0] if known else self.signed(address, btc)
            if self.careful and not known:
                self.books.execute("INSERT INTO payouts VALUES (?, ?, NULL)", (payout, tx))
            txid = self.send(tx)
            self.books.execute("INSERT OR REPLACE INTO payouts VALUES (?, ?, ?)",
                               (payout, tx, txid))
            return txid


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    payouts: Payouts

    def answer(self, status: int, body: dict[str, str]) -> None:
        text = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        try:
            self.answer(200, {"txid": self.payouts.pay(body["id"], body["to"], body["btc"])})
        except (OSError, RuntimeError, http.client.HTTPException) as error:
            self.answer(503, {"error": str(error)})

    def do_GET(self) -> None:
        known = self.payouts.find(self.path.rsplit("/", 1)[-1])
        self.answer(200 if known else 404, {"state": "done" if known and known[1] else "open"})

    def log_message(self, *words: object) -> None:
        pass


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("order", choices=["careless", "careful"])
    parser.add_argument("--port", type=int, required=True)
    for name in ("--node", "--cookie", "--books"):
        parser.add_argument(name, required=True)
    parser.add_argument("--pid-file")
    parser.add_argument("--listen", default="127.0.0.1")
    given = parser.parse_args()
    node = Node(given.node, given.cookie)
    node.wait_for_coins()
    os.makedirs(os.path.dirname(given.books) or ".", exist_ok=True)
    Handler.payouts = Payouts(given.order == "careful", node, given.books)
    server = http.server.ThreadingHTTPServer((given.listen, given.port), Handler)
    if given.pid_file:
        with open(given.pid_file + ".new", "w", encoding="ascii") as file:
            file.write(f"{os.getpid()}\n")
        os.replace(given.pid_file + ".new", given.pid_file)
    server.serve_forever()


if __name__ == "__main__":
    main()
