"""Duplicate requests and late retries, against a payout service and against a signer.

  client_faults_test.py serve KIND NODE_PORT PORT...     runs the payout service

Invariant: the kinds of service differ only in how they remember an id, whose repetition they answer
with 409. `careful` stores it at once and for good, `racy` stores it only after a pause, and
`forgetful` keeps it for a second.
"""
import collections
import http.server
import json
import math
import sys
import threading
import time
import unittest

from ports import free_ports
from run_tool import TOOL, NodeRpc, main, records
from signer_examples_test import SHIPPED, Copy
from signer_targets_test import KEY, MEMBERS

COOKIE = "node/regtest/.cookie"
RACE_WINDOW_S, FORGETS_AFTER_S = 0.1, 1
DUPLICATE = {"target": "client", "do": "duplicate"}
LATE_RETRY = {"target": "client", "do": "late-retry", "for_ms": 2000}


def serve(kind, node_port, *ports):
    node, seen, lock = NodeRpc("http://127.0.0.1:" + node_port, COOKIE), {}, threading.Lock()

    def is_new(key):
        with lock:
            if time.monotonic() < seen.get(key, 0):
                return False
            if kind != "racy":
                seen[key] = time.monotonic() + FORGETS_AFTER_S if kind == "forgetful" else math.inf
                return True
        time.sleep(RACE_WINDOW_S)
        seen[key] = math.inf
        return True

    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_POST(self):
            order = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            new = is_new(order["id"])
            with lock:
                print(order["id"], self.client_address[1], self.server.server_port, flush=True)
            if new:
                node.call("sendtoaddress", order["to"], order["btc"])
            self.send_response(200 if new else 409)
            self.send_header("Content-Length", "0")
            self.end_headers()

        def log_message(self, *_):
            pass

    while True:
        try:
            if node.call("getbalance") > 0:
                break
        except OSError:
            pass
        time.sleep(0.1)
    servers = [http.server.ThreadingHTTPServer(("127.0.0.1", int(p)), Handler) for p in ports]
    for server in servers:
        threading.Thread(target=server.serve_forever).start()
    threading.Event().wait()


class ClientFaults(unittest.TestCase):
    def setUp(self):
        self.copy = Copy(self, "client-" + self.id().rpartition(".")[2])

    def run_faults(self, system, faults, **load):
        (self.copy.folder / "client.yaml").write_text(json.dumps({
            "title": "Client faults", "description": "Duplicates and late retries.",
            "extensions": [{"name": "quorum-roulette", "version": 1, "system": system,
                            "workload": {"duration_s": 120, "undisturbed_s": 1, **load},
                            "sequence": {}, "faults": faults}]}))
        self.copy.run("client.yaml")
        self.assertEqual(self.copy.verdict["faults"]["proven"], len(faults), self.copy.output)
        self.keys = records(self.copy.results / "faults.ndjson")[0]["proof"]["seen"]["keys"]
        return self.copy

    def run_payouts(self, kind, *faults):
        node, *ports = map(str, free_ports(3))
        payout = [sys.executable, "-B", __file__, "serve", kind, node, *ports]
        parts = {"node": {"command": [TOOL, "node", "node", "--port", node],
                          "ready": {"tcp": "127.0.0.1:" + node}},
                 "payout": {"command": payout, "ready": {"tcp": "127.0.0.1:" + ports[-1]}}}
        request = {"urls": [f"http://127.0.0.1:{port}/" for port in ports], "timeout_ms": 60000,
                   "body": {"id": "{id}", "to": "{address}", "btc": "{amount_btc}"}}
        return self.run_faults(
            {"chain": {"rpc": "http://127.0.0.1:" + node, "cookie": COOKIE, "hold_blocks_s": 1},
             "parts": parts, "payment": {"request": request, "accepted": [200], "refused": [409]}},
            faults, clients=1, rate_per_s=0, think_ms=500)

    def expect_paid_twice(self, run, remedy):
        self.assertEqual((run.exit_code, run.invariants("fail")), (1, ["no-duplicate-payment"]),
                         run.output)
        self.assertRegex(run.verdict["findings"][0]["arguments"]["order"], "|".join(self.keys))
        self.assertIn(remedy, run.output)

    def test_racy(self):
        self.expect_paid_twice(self.run_payouts("racy", DUPLICATE), "in one atomic step")

    def test_forgetful(self):
        self.expect_paid_twice(self.run_payouts("forgetful", LATE_RETRY), "Keep each order's id")

    def test_careful(self):
        run = self.run_payouts("careful", DUPLICATE, LATE_RETRY)
        run.expect()
        arrivals = collections.defaultdict(list)
        for key, connection, port in (line.split() for line in run.log("payout").splitlines()):
            arrivals[key].append((connection, port))
        self.assertTrue(self.keys)
        for key in self.keys:
            copies = arrivals[key][:4]  # a late copy may reuse the connection of an answered one
            self.assertEqual((len(copies), len({port for _, port in copies})), (4, 2))

    def test_signer(self):
        ports = [self.copy.ports["2810" + name[-1]] for name in MEMBERS]
        toy = [sys.executable, "-B", str(SHIPPED / "toy_signer.py"), "--scheme", "ed25519"]
        parts = {name: {"command": [*toy, "--member", name[-1], "--ports", *ports],
                        "ready": {"http": f"http://127.0.0.1:{port}/health"}}
                 for name, port in zip(MEMBERS, ports)}
        signing = {"scheme": "ed25519", "test_key": KEY, "protocol": "single",
                   "quorum": {"parts": MEMBERS, "threshold": 2}, "objectives": {"outage_ms": 60000},
                   "request": {"urls": [f"http://127.0.0.1:{port}/sign" for port in ports],
                               "body": {"digest": "{digest_hex}"}, "signature": "/signature"}}
        self.run_faults({"parts": parts, "signing": signing}, [DUPLICATE, LATE_RETRY],
                        rate_per_s=3).expect()


if __name__ == "__main__":
    serve(*sys.argv[2:]) if sys.argv[1:2] == ["serve"] else main()
