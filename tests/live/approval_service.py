"""The shipped payout service with ids of its own: an order is created, and paid when approved.

  approval_service.py PORT NODE COOKIE DATABASE CERT KEY CA

It requires a client certificate. Several instances can share one database. It does not recognise a
repeated creation, so a client that starts again from the first step makes it pay twice.
"""
import fcntl
import http.client
import http.server
import json
import secrets
import sys

from envelope_service import payout_service, tls_context

PORT, NODE, COOKIE, DATABASE = sys.argv[1:5]


class Handler(payout_service.Handler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        with open(DATABASE + ".lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if self.path == "/payouts":
                return self.create(json.loads(body))
            self.approve(self.path.split("/")[2])

    def create(self, order) -> None:
        payout = "po_" + secrets.token_hex(8)
        self.payouts.books.execute("INSERT INTO drafts VALUES (?, ?, ?)",
                                   (payout, order["to"], order["btc"]))
        self.answer(201, {"payout": payout})

    def approve(self, payout: str) -> None:
        draft = self.payouts.books.execute("SELECT * FROM drafts WHERE id = ?", (payout,))
        try:
            self.answer(200, {"txid": self.payouts.pay(*draft.fetchall()[0])})
        except (OSError, RuntimeError, http.client.HTTPException) as error:
            self.answer(503, {"error": str(error)})


node = payout_service.Node(NODE, COOKIE)
node.wait_for_coins()
Handler.payouts = payout_service.Payouts(True, node, DATABASE)
Handler.payouts.books.execute("CREATE TABLE IF NOT EXISTS drafts (id PRIMARY KEY, address, btc)")
server = http.server.ThreadingHTTPServer(("127.0.0.1", int(PORT)), Handler)
server.socket = tls_context(*sys.argv[5:8]).wrap_socket(server.socket, server_side=True)
server.serve_forever()
