"""What the benchmark's payout services share: RPC, coin selection, SQLite and the HTTP API.

Invariant: nothing here has a planted bug, and nothing here knows about the explorer.
"""
import argparse
import base64
import contextlib
import http.client
import http.server
import json
import os
import pathlib
import random
import sqlite3
import sys
import threading
import time
import traceback

FINAL_CONFIRMATIONS = 4
FEE_SAT = 2000
POLL_S = 0.3


class RpcError(Exception):
    """The server answered with an error, so the outcome of the call is known."""

    def __init__(self, code, message):
        super().__init__(f"{code}: {message}")
        self.code, self.message = code, message


class NoAnswer(Exception):
    """The call may or may not have been carried out."""


class Refused(Exception):
    """The service declines an order for good."""


class Node:
    """A JSON-RPC server on loopback. `cookie` has user:password, and changes at each restart."""

    def __init__(self, port, cookie, path="/", timeout_s=3):
        self.port, self.cookie, self.path = int(port), pathlib.Path(cookie), path
        self.timeout_s = timeout_s

    def call(self, method, *params, **named):
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": named or params})
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=self.timeout_s)
        try:
            secret = base64.b64encode(self.cookie.read_bytes().strip()).decode()
            connection.request("POST", self.path, body.encode(),
                               {"Authorization": "Basic " + secret,
                                "Content-Type": "application/json"})
            answer = json.loads(connection.getresponse().read())
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise NoAnswer(f"{method}: {error!r}") from error
        finally:
            connection.close()
        if answer.get("error"):
            raise RpcError(answer["error"]["code"], answer["error"]["message"])
        return answer["result"]


def btc(sat):
    return f"{sat // 10**8}.{sat % 10**8:08d}"


def free_coin(node, sat, is_reserved):
    """A confirmed coin that covers `sat` and any fee, or else an RpcError."""
    coins = node.call("listunspent", FINAL_CONFIRMATIONS, None, None, False,
                      {"minimumAmount": btc(sat + 100 * FEE_SAT), "maximumCount": 20})
    free = [{"txid": coin["txid"], "vout": coin["vout"], "address": coin["address"],
             "sat": round(coin["amount"] * 10**8)}
            for coin in coins if not is_reserved(outpoint(coin))]
    if not free:
        raise RpcError(-6, "no free coin")
    return random.choice(free)


def outpoint(coin):
    return f"{coin['txid']}:{coin['vout']}"


def inputs_and_outputs(coin, address, sat, fee_sat=FEE_SAT):
    """The arguments of createrawtransaction or createpsbt. The change returns to its address."""
    return ([{"txid": coin["txid"], "vout": coin["vout"]}],
            [{address: btc(sat)}, {coin["address"]: btc(coin["sat"] - sat - fee_sat)}])


def signed_by_node(node, *payment):
    """(txid, hex) of a transaction that has not been broadcast."""
    unsigned = node.call("createrawtransaction", *inputs_and_outputs(*payment))
    signed = node.call("signrawtransactionwithwallet", unsigned)
    if not signed["complete"]:
        raise RpcError(-4, f"not signed: {signed['errors']}")
    return node.call("decoderawtransaction", signed["hex"])["txid"], signed["hex"]


def confirmations(node, txid):
    try:
        return max(0, node.call("gettransaction", txid)["confirmations"])
    except RpcError as error:
        if error.code != -5:  # the wallet has never seen it
            raise
        return 0


class Database:
    """SQLite in WAL mode, for several threads and processes."""

    def __init__(self, path, schema, synchronous="FULL"):
        path.parent.mkdir(parents=True, exist_ok=True)
        self.lock = threading.RLock()
        self.connection = sqlite3.connect(path, timeout=2, isolation_level=None,
                                          check_same_thread=False)
        self.connection.row_factory = sqlite3.Row
        # The checkpoint syncs a commit that a killed process wrote and did not sync.
        script = (f"PRAGMA journal_mode=WAL; PRAGMA synchronous={synchronous}; {schema};"
                  "PRAGMA wal_checkpoint")
        for tries_left in reversed(range(100)):
            try:
                self.connection.executescript(script)
                return
            except sqlite3.OperationalError:  # locked by another replica
                if not tries_left:
                    raise
                time.sleep(0.1)

    def run(self, statement, *values):
        with self.lock:
            return self.connection.execute(statement, values).fetchall()

    @contextlib.contextmanager
    def transaction(self):
        with self.lock, self.connection:
            self.run("BEGIN IMMEDIATE")
            yield


def options(flaws, *more):
    """The command line of a service. `more` names further flags."""
    parser = argparse.ArgumentParser()
    parser.add_argument("--flaw", choices=["none", *flaws], required=True)
    parser.add_argument("--data", type=pathlib.Path, required=True)
    for flag in ("--port", "--node-port", "--cookie", *more):
        parser.add_argument(flag, required=True)
    return parser.parse_args()


def each(items, work):
    """Calls `work` for each item. An error that the node reports for one does not stop the rest."""
    for item in items:
        try:
            work(item)
        except RpcError as error:
            log(error)


def log(*words):
    print(f"{time.time():.3f}", *words, file=sys.stderr, flush=True)


def note_order(*words):
    """tools/hunt compares these lines with the node's coins. One write keeps threads apart."""
    os.write(sys.stdout.fileno(), (" ".join(["ORDER", *words]) + "\n").encode())


def every(seconds, step):
    """Calls `step` in a thread, with this pause between two calls, whatever it raises."""
    def loop():
        while True:
            try:
                step()
            except (RpcError, NoAnswer) as error:
                log(error)
            except Exception:
                traceback.print_exc()
            time.sleep(seconds)
    threading.Thread(target=loop, daemon=True).start()


def serve(port, accept, state, healthy=lambda: True, customers=None):
    """Serves until the process ends. An error of a function is answered with status 503.

    POST /payouts {id, address, sat}   202 once accept(id, address, sat) has returned
    GET /payouts/ID                    {"state": state(id)}, or 404 if that is None
    GET /health                        200 if healthy()

    With `customers`, accept() also gets the order's `customer`, and Refused is answered with 402.
    POST /customers {id, sat}          201 once customers.create(id, sat) has returned
    GET /customers/ID                  customers.balance(id), or 404 if that is None
    """
    class Handler(http.server.BaseHTTPRequestHandler):
        wbufsize = -1  # one write for each response

        def do_POST(self):
            order = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            self.respond(lambda: self.submit(order))

        def submit(self, order):
            if customers and self.path == "/customers":
                return 201, customers.create(order["id"], order["sat"])
            payer = [order["customer"]] if customers else []
            try:
                answer = accept(order["id"], order["address"], order["sat"], *payer) or {}
            except Refused as refusal:
                return 402, {"error": str(refusal)}
            note_order("accepted", order["id"], order["address"])
            return 202, answer

        def do_GET(self):
            self.respond(self.query)

        def query(self):
            if self.path == "/health":
                return 200 if healthy() else 503, {}
            key = self.path.rsplit("/", 1)[-1]
            if customers and self.path.startswith("/customers/"):
                balance = customers.balance(key)
                return 200 if balance else 404, balance or {}
            found = state(key)
            if found == "failed":
                note_order("failed", key)
            return 200 if found else 404, {"state": found}

        def respond(self, work):
            try:
                status, answer = work()
            except Exception as error:
                log(self.command, self.path, repr(error))
                status, answer = 503, {"error": str(error)}
            body = json.dumps(answer).encode()
            self.send_response(status)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    class Server(http.server.ThreadingHTTPServer):
        request_queue_size = 128

    Server(("127.0.0.1", int(port)), Handler).serve_forever()
