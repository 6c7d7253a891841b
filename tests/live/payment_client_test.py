"""Services that report errors under HTTP 200, send 1xx responses or need TLS, on a real node.

Invariant: each service with a defect has a correct twin that passes.
"""
import http.server
import json
import os
import ssl
import subprocess
import sys
import threading
import unittest

from ports import free_ports
from run_tool import PATIENCE, ROOT, TOOL, fresh_runs, main, records, run_folder, unmasked
from tls_etcd import Authority

COOKIE = "node/regtest/.cookie"
TOKEN = "Sesame99Sesame99"


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs("payment-client-" + self.id().rsplit(".", 1)[-1])
        self.node, self.tap, self.service = (f"127.0.0.1:{port}" for port in free_ports(3))
        self.environment = dict(os.environ, CLIENT_TOKEN=TOKEN, PYTHONDONTWRITEBYTECODE="1")
        node = f'exec "$ROULETTE" node node --port {self.node.split(":")[1]}'
        self.system = {"chain": {"rpc": f"http://{self.node}", "cookie": COOKIE,
                                 "hold_blocks_s": 4},
                       "parts": {"node": {"command": ["sh", "-c", node],
                                          "ready": {"tcp": self.node}}}}

    def write(self, **more):
        extension = {"name": "quorum-roulette", "version": 1, "seed": 1, "system": self.system,
                     "workload": {"clients": 2, "rate_per_s": 0, "duration_s": 4,
                                  "undisturbed_s": 1, "think_ms": 300, "duplicate_share": 0},
                     "floor": {"settled": 1, "kills": 0}, **more}
        (self.folder / "e.yaml").write_text(json.dumps(
            {"title": "A trial", "description": "A trial.", "extensions": [extension]}, indent=1))

    def tool(self, *words):
        return subprocess.run([TOOL, *map(str, words)], cwd=self.folder, text=True,
                              capture_output=True, timeout=200 * PATIENCE, env=self.environment,
                              stdin=subprocess.DEVNULL)

    def run_it(self, expected, **more):
        self.write(**more)
        (self.folder / "runs").mkdir()
        done = self.tool("run", "e.yaml", "--runs", "runs", "--json")
        self.assertTrue(done.stdout, done.stderr)
        verdict = json.loads(done.stdout)
        self.assertEqual(verdict["verdict"], expected, done.stderr)
        return verdict

    def problems(self):
        run = run_folder(self.folder / "runs")
        return {unmasked(line["problem"], run) for line in records(run / "history.ndjson")
                if line.get("problem")}


class Wallet(Case):
    """Bitcoin Core's own wallet, asked in JSON-RPC 2.0."""

    def ask_for(self, amount):
        body = {"jsonrpc": "2.0", "id": "{id}", "method": "sendtoaddress",
                "params": ["{address}", amount]}
        self.system["payment"] = {
            "request": {"url": f"http://{self.node}/", "body": body,
                        "headers": {"Authorization": {"basic": COOKIE}}},
            "accepted": [200], "paid_within_s": 10}

    def test_without_funds(self):
        self.ask_for(20_000_000)
        verdict = self.run_it("inconclusive")
        self.assertEqual(verdict["load"]["acknowledged"], 0)
        self.assertIn("Insufficient funds (-6)", self.problems())

    def test_with_funds(self):
        self.ask_for("{amount_btc}")
        self.assertGreater(self.run_it("pass")["load"]["settled"], 0)


class Envelope(Case):
    """The node's answer to a broadcast is lost, and the service says so under HTTP 200."""

    def serve(self, order, scheme):
        self.system["parts"]["payout"] = {
            "command": [sys.executable, str(ROOT / "tests/live/envelope_service.py"), order,
                        "--port", self.service.split(":")[1], "--node", self.tap,
                        "--cookie", COOKIE, "--books", "books.sqlite"],
            "ready": {"tcp": self.service}}
        self.system["taps"] = {"rpc": {"listen": self.tap, "to": self.node}}
        url = f"{scheme}://{self.service}/payouts"
        self.system["payment"] = {
            "request": {"url": url, "headers": {"X-Client": {"env": "CLIENT_TOKEN"}},
                        "body": {"id": "{id}", "to": "{address}", "btc": "{amount_btc}"}},
            "status": {"url": url + "/{id}", "paid": {"/state": "done"}},
            "accepted": [200], "paid_within_s": 10}

    def lose_an_answer(self, expected):
        verdict = self.run_it(
            expected,
            workload={"clients": 2, "rate_per_s": 0, "duration_s": 12, "undisturbed_s": 1,
                      "think_ms": 500},
            faults=[{"target": {"tap": "rpc"}, "do": "lose-answer",
                     "trigger": {"point": "rpc.sendrawtransaction.answer.before"}}])
        self.assertTrue(self.problems())
        for file in run_folder(self.folder / "runs").rglob("*"):
            self.assertFalse(file.is_file() and TOKEN.encode() in file.read_bytes(), file)
        return verdict

    def test_careless(self):
        self.serve("careless", "http")
        self.assertEqual(self.lose_an_answer("fail")["findings"][0]["code"], "paid-twice")

    def test_careful_with_tls_and_1xx(self):
        authority = Authority(self.folder, "ca")
        cert, key = map(str, authority.issue("both", "IP:127.0.0.1"))
        self.environment["STRICT"] = f"{cert}:{key}:{authority.ca}"
        self.serve("careful", "https")
        payment = self.system["payment"]
        payment["request"]["tls"] = {"ca": str(authority.ca), "cert": cert, "key": key}
        payment["refused"] = [{"status": 200, "body": {"/error": "declined"}}]
        payment["success_percent"] = 10  # it declines by chance
        load = self.lose_an_answer("pass")["load"]
        self.assertGreater(load["rejected"], 0)
        self.assertEqual(load["settled"] + load["rejected"], load["requested"])
        self.assertIn("declined: for ***", self.problems())


class Node(http.server.BaseHTTPRequestHandler):
    """Answers the one call of a dry run, and keeps the passwords that it is sent."""

    def handle(self):
        if self.server.context:
            return super().handle()
        self.server.received.append(self.request.recv(65536))

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.server.received.append(self.headers["Authorization"])
        info = {"chain": "regtest", "blocks": 1, "bestblockhash": "11" * 32}
        body = json.dumps({"result": info, "error": None, "id": 1}).encode()
        self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))


class DryRun(Case):
    def ask_node(self, certificate, tls):
        """(the dry run, what the node received); without a certificate it has no TLS."""
        with http.server.HTTPServer(("127.0.0.1", 0), Node) as server:
            server.received, server.context = [], None
            if certificate:
                server.context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
                server.context.load_cert_chain(*certificate)
                server.socket = server.context.wrap_socket(server.socket, server_side=True)
            threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
            (self.folder / "cookie").write_text("u:p")
            self.system["chain"] = {"rpc": f"https://127.0.0.1:{server.server_port}",
                                    "cookie": "cookie", **({"tls": tls} if tls else {})}
            self.system["payment"] = {
                "request": {"url": f"http://{self.service}/{{id}}/{{address}}"}, "accepted": [200]}
            self.write()
            done = self.tool("run", "e.yaml", "--dry-run")
            server.shutdown()
            return done, server.received

    def test_node_behind_tls(self):
        done, received = self.ask_node(None, None)
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertEqual([data[:2] for data in received], [b"\x16\x03"], "a TLS handshake only")
        ours, other = Authority(self.folder, "ours"), Authority(self.folder, "other")
        right, misnamed = ours.issue("right", "IP:127.0.0.1"), ours.issue("misnamed", "DNS:other")
        for certificate, tls in ((right, None), (right, {"ca": str(other.ca)}),
                                 (misnamed, {"ca": str(ours.ca)})):
            done, received = self.ask_node(certificate, tls)
            self.assertEqual((done.returncode, received), (2, []), done.stderr)
            self.assertIn("certificate", done.stderr)
        done, received = self.ask_node(right, {"ca": str(ours.ca)})
        self.assertEqual((done.returncode, received), (0, ["Basic dTpw"]), done.stderr)

    def test_secret_in_the_file(self):
        self.system["payment"] = {
            "request": {"url": f"http://{self.service}/{{id}}/{{address}}?api_key={TOKEN}"},
            "accepted": [200]}
        self.write()
        done = self.tool("run", "e.yaml", "--dry-run")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertNotIn(TOKEN, done.stdout + done.stderr)


if __name__ == "__main__":
    main()
