"""The programs of compose.yaml: `migrate`, `api`, and `worker careless` or `worker careful`.

The API stores an order and wakes a worker through Redis. A worker locks the order's row and pays it
from the node's wallet. The careful one commits the signed transaction before it broadcasts it.
"""
import base64
import contextlib
import http.client
import http.server
import json
import os
import signal
import sys
import threading
import time
import urllib.parse

import psycopg2
import redis

ERRORS = (OSError, ValueError, http.client.HTTPException, psycopg2.Error, redis.RedisError)
WALLET_LOCK = 1  # one worker at a time chooses coins
ALREADY_IN_CHAIN = -27


class NodeError(OSError):
    pass


def node(method, *params):
    url = urllib.parse.urlsplit(os.environ["NODE_URL"])
    secret = base64.b64encode(f"{url.username}:{url.password}".encode()).decode()
    with contextlib.closing(http.client.HTTPConnection(url.hostname, url.port, timeout=5)) as link:
        link.request("POST", "/", json.dumps({"id": 1, "method": method, "params": params}),
                     {"Authorization": f"Basic {secret}"})
        answer = json.load(link.getresponse())
    if answer["error"]:
        raise NodeError(answer["error"]["code"], answer["error"]["message"])
    return answer["result"]


class Database:
    """One connection, which is kept. As in most pools, its loss fails the next statement."""

    def __init__(self):
        self.link = None

    @contextlib.contextmanager
    def transaction(self):
        try:
            self.link = self.link or psycopg2.connect(
                os.environ["DATABASE_URL"], connect_timeout=3, sslmode="disable",
                gssencmode="disable", tcp_user_timeout=5000)
            with self.link, self.link.cursor() as cursor:
                yield cursor
        except psycopg2.Error:
            self.close()
            raise

    def close(self):
        if self.link:
            self.link.close()
        self.link = None


def queue():
    return redis.Redis(os.environ["QUEUE_HOST"], socket_timeout=2, socket_connect_timeout=2)


def migrate():
    for _ in range(120):
        try:
            with Database().transaction() as sql:
                sql.execute("CREATE TABLE IF NOT EXISTS payouts (id text PRIMARY KEY, address text,"
                            " btc text, state text DEFAULT 'new', raw text, n serial)")
            if not node("listwallets"):
                node("createwallet", "shop", False, False, "", False, True, True)
            return
        except ERRORS:
            time.sleep(0.5)
    sys.exit("the database or the node does not answer")


def api():
    database, lock, wake = Database(), threading.Lock(), queue()

    class Handler(http.server.BaseHTTPRequestHandler):
        def respond(self, work):
            try:
                status, body = work()
            except ERRORS as error:
                status, body = 503, {"error": str(error)}
            text = json.dumps(body).encode()
            self.send_response(status)
            self.send_header("Content-Length", str(len(text)))
            self.end_headers()
            self.wfile.write(text)

        def accept(self):
            order = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            with lock, database.transaction() as sql:
                sql.execute("INSERT INTO payouts (id, address, btc) VALUES (%s, %s, %s) ON CONFLICT"
                            " DO NOTHING", (order["id"], order["to"], order["btc"]))
            with contextlib.suppress(redis.RedisError):  # the workers also look by themselves
                wake.lpush("payouts", order["id"])
            return 200, {"id": order["id"]}

        def state(self):
            if self.path == "/health":
                return 200, {}
            with lock, database.transaction() as sql:
                sql.execute("SELECT state FROM payouts WHERE id = %s", (self.path.split("/")[-1],))
                row = sql.fetchone()
            return (200, {"state": row[0]}) if row else (404, {})

        def do_POST(self):
            self.respond(self.accept)

        def do_GET(self):
            self.respond(self.state)

        def log_message(self, *words):
            pass

    with database.transaction():  # so that it has a connection from before any tap
        pass
    http.server.ThreadingHTTPServer(("", 8080), Handler).serve_forever()


def signed_payment(address, btc):
    funded = node("fundrawtransaction", node("createrawtransaction", [], {address: btc}))
    return node("signrawtransactionwithwallet", funded["hex"])["hex"]


def broadcast(raw):
    try:
        node("sendrawtransaction", raw)
    except NodeError as error:
        if error.errno != ALREADY_IN_CHAIN:
            raise


def pay_next(database, careful):
    """Whether there was work. A stored transaction is broadcast before another one gets coins."""
    with database.transaction() as sql:
        sql.execute("SELECT pg_advisory_xact_lock(%s)", (WALLET_LOCK,))
        sql.execute("SELECT id, address, btc, raw FROM payouts WHERE state <> 'done'"
                    " ORDER BY raw IS NULL, n LIMIT 1")
        row = sql.fetchone()
        if not row:
            return False
        order, address, btc, raw = row
        if careful and not raw:
            sql.execute("UPDATE payouts SET raw = %s WHERE id = %s",
                        (signed_payment(address, btc), order))
            return True
        broadcast(raw or signed_payment(address, btc))
        sql.execute("UPDATE payouts SET state = 'done' WHERE id = %s", (order,))
    return True


def worker(variant):
    database, wake = Database(), queue()
    while True:
        try:
            while pay_next(database, variant == "careful"):
                pass
            wake.brpop("payouts", 1)
        except ERRORS as error:
            print(error, flush=True)
            time.sleep(0.3)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
    {"migrate": migrate, "api": api, "worker": worker}[sys.argv[1]](*sys.argv[2:])
