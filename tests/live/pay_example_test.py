"""The documents' example client and curl line, as they stand there, against a running cluster.

Invariant: an answer that is lost and a 503 lead to another try with the same key, and the node's
blocks hold one payment all the same. Nothing of the examples is imported or changed.
"""
import contextlib
import http.client
import http.server
import json
import os
import pathlib
import re
import secrets
import subprocess
import sys
import threading
import unittest

import run_tool
from run_tool import ROOT, NodeRpc, Tool, fresh_runs

EXAMPLE = ROOT / "docs/examples/pay.py"


class Unreliable(http.server.BaseHTTPRequestHandler):
    """In front of a coordinator: asks it, loses the first answer, then says 503 for ever."""
    protocol_version = "HTTP/1.1"
    behind, asked = "", []

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.asked.append(self.headers["Idempotency-Key"])
        self.close_connection = True
        if len(self.asked) > 1:
            self.send_error(503)
            return
        coordinator = http.client.HTTPConnection(self.behind.removeprefix("http://"), timeout=20)
        with contextlib.closing(coordinator):
            coordinator.request("POST", self.path, body, dict(self.headers))
            assert coordinator.getresponse().status == 202

    def log_message(self, *_):
        pass


class Examples(unittest.TestCase):
    def setUp(self):
        runs = fresh_runs(f"examples-{self._testMethodName}")
        self.tool = self.enterContext(
            Tool(runs, "up", "--json", "--signers", 3, "--threshold", 2, "--block-interval-ms", 500,
                 "--runs", runs))
        run_tool.wait_for(
            lambda: self.tool.ended() or self.tool.out_path.read_text().endswith("\n"), 60, "up")
        self.assertFalse(self.tool.ended(), self.tool.errors())
        self.up = json.loads(self.tool.out_path.read_text())
        self.rpc = NodeRpc(self.up["bitcoind"]["rpc"], self.up["bitcoind"]["cookie"])
        self.folder = pathlib.Path(self.enterContext(run_tool.kept_folder()))

    def address(self, script):
        return self.rpc.call("decodescript", script)["address"]

    def pay(self, up, *words):
        (self.folder / "up.json").write_text(json.dumps(up))
        return subprocess.run([sys.executable, "-B", EXAMPLE, self.folder / "up.json",
                               *map(str, words)], capture_output=True, text=True,
                              timeout=100 * run_tool.PATIENCE)

    def settled(self, withdrawal):
        path = f"/v1/withdrawals/{withdrawal['id']}"
        run_tool.wait_for(lambda: run_tool.api_request(self.up, path)[1]["state"] == "settled", 60,
                          "the payment settles")

    def test_client(self):
        """The P2WPKH, P2WSH and P2TR forms of an address, each paid once whatever got lost."""
        account = self.up["accounts"][0]
        front = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Unreliable)
        self.addCleanup(front.server_close)
        threading.Thread(target=front.serve_forever, daemon=True).start()
        self.addCleanup(front.shutdown)
        Unreliable.behind = self.up["coordinators"][0]
        lossy = dict(self.up, coordinators=[f"http://127.0.0.1:{front.server_port}",
                                            self.up["coordinators"][1]])
        only_lossy = dict(lossy, coordinators=lossy["coordinators"][:1] * 2 +
                          lossy["coordinators"][1:])
        addresses = [self.address("0014" + secrets.token_hex(20)),
                     self.address("0020" + secrets.token_hex(32)),
                     self.address("5120" + self.up_key())]
        paid = []
        for number, address in enumerate(addresses):
            done = self.pay(only_lossy if number == 0 else self.up, account, address, 30_000,
                            f"invoice-{number}")
            self.assertEqual(done.returncode, 0, done.stderr)
            paid.append(json.loads(done.stdout))
            again = self.pay(self.up, account, address, 30_000, f"invoice-{number}")
            self.assertEqual(json.loads(again.stdout)["id"], paid[-1]["id"])
        self.assertGreaterEqual(len(Unreliable.asked), 2, "an answer was lost, and then a 503 came")
        self.assertEqual(set(Unreliable.asked), {'"invoice-0"'})
        other = self.pay(self.up, account, addresses[0], 30_001, "invoice-0")
        self.assertEqual((other.returncode, json.loads(other.stderr)["type"]),
                         (1, "idempotency-key-reused"))
        typo = self.pay(self.up, account, addresses[0][:-1] + "b", 30_000, "invoice-9")
        self.assertEqual(typo.returncode, 1)
        self.assertIn("address", json.loads(typo.stderr)["detail"])
        for withdrawal in paid:
            self.settled(withdrawal)
        chain = self.rpc.payments()
        self.assertEqual([chain.get(address) for address in addresses], [[30_000]] * 3)

    @staticmethod
    def up_key():
        """The x coordinate of secp256k1's generator: a key that P2TR may pay to."""
        return "79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798"

    def test_curl(self):
        """The shell lines of docs/cluster/api.md, run as they are beside an up.json."""
        page = (ROOT / "docs/cluster/api.md").read_text()
        block = re.search(r"```sh\n(.*?curl.*?)```", page, re.S)[1]
        (self.folder / "up.json").write_text(self.tool.out_path.read_text())
        path = f"{pathlib.Path(run_tool.TOOL).parent}:{os.environ['PATH']}"
        for _ in range(2):  # the second time is a retry
            done = subprocess.run(["bash", "-euc", block], cwd=self.folder, capture_output=True,
                                  text=True, timeout=60 * run_tool.PATIENCE,
                                  env=dict(os.environ, PATH=path))
            self.assertEqual(done.returncode, 0, done.stderr)
            withdrawal = json.loads(done.stdout)
        self.settled(withdrawal)
        self.assertEqual(self.rpc.payments()[withdrawal["address"]], [withdrawal["amount_sat"]])


if __name__ == "__main__":
    run_tool.main()
