"""Short files on local commands: the run starts their node and taps, and removes them.

Invariant: no test starts a node or a tap itself, and no part is given another address.
"""
import fcntl
import json
import sys
import unittest

from run_tool import ROOT, TOOL, Tool, main, wait_for
from signer_examples_test import SHIPPED, Copy
from system_test import connects

SERVICE = ROOT / "chaos/experiments/payout/payout_service.py"


class OwnNode(unittest.TestCase):
    def setUp(self):
        self.copy = Copy(self, "own-node-" + self._testMethodName)
        self.folder = self.copy.folder
        self.api, self.rpc, self.node = (self.copy.ports[f"2810{n}"] for n in (1, 2, 3))
        (self.folder / "login.cookie").write_text("payouts:Sesame99")
        (self.folder / "secret").write_text("Sesame99\n")
        url = f"http://127.0.0.1:{self.api}/payouts"
        node = {"folder": str(self.folder / "chain"), "port": int(self.node), "wallet": "hot",
                "user": "payouts", "password": {"file": str(self.folder / "secret")}}
        self.file = self.folder / "short.yaml"
        self.file.write_text(json.dumps({
            "configuration": {"variant": "careful"},
            "chain": {"rpc": f"http://127.0.0.1:{self.rpc}", "node": node, "hold_blocks_s": 3},
            "parts": {"payout": {
                "command": [sys.executable, "-B", str(SERVICE), "${variant}", "--port", self.api,
                            "--node", f"127.0.0.1:{self.rpc}",
                            "--books", str(self.folder / "${variant}.sqlite"),
                            "--cookie", str(self.folder / "login.cookie")],
                "ready": {"http": url + "/unknown", "status": 404}}},
            "payment": {
                "request": {"url": url,
                            "body": {"id": "{id}", "to": "{address}", "btc": "{amount_btc}"}},
                "status": {"url": "/payouts/{id}", "paid": {"/state": "done"}},
                "paid_within_s": 20, "address_type": "p2sh"},
            "workload": {"clients": 2, "rate_per_s": 0, "duration_s": 15, "undisturbed_s": 4,
                         "think_ms": 300},
            "faults": [{"target": {"part": "payout"}, "signal": "SIGKILL", "trigger": {
                "point": "node-rpc.sendrawtransaction.answer.before"}}]}, indent=1))

    def listening(self):
        return [port for port in (self.api, self.rpc, self.node) if connects(int(port))]

    def dry_run(self):
        return self.copy.call(TOOL, "run", self.file, "--dry-run").returncode

    def test_data_of_others(self):
        chain = self.folder / "chain"
        chain.mkdir()
        (chain / "bitcoin.conf").write_text("txindex=1\n")
        self.assertEqual(self.dry_run(), 0)
        (chain / "regtest/wallets/hot").mkdir(parents=True)
        self.assertEqual(self.dry_run(), 2)
        refused = self.copy.call(TOOL, "run", self.file, "--runs", self.folder / "results")
        self.assertEqual(refused.returncode, 2, refused.stderr)
        self.assertEqual({path.name for path in chain.iterdir()}, {"bitcoin.conf", "regtest"})

        (chain / "funded").touch()
        with open(chain / "regtest/.lock", "w") as lock:
            fcntl.lockf(lock, fcntl.LOCK_EX)
            self.assertEqual(self.dry_run(), 2)
        file = json.loads(self.file.read_text())
        file["chain"]["cookie"] = str(self.folder / "their.cookie")
        self.file.write_text(json.dumps(file))
        self.assertEqual(self.dry_run(), 0)
        (self.folder / "their.cookie").symlink_to("of-a-stopped-node")
        self.assertEqual(self.dry_run(), 2)

    def test_node_lifecycle(self):
        self.assertEqual(self.dry_run(), 0)
        self.assertFalse((self.folder / "chain").exists())
        mark = self.folder / "chain.used"
        with Tool(self.folder, "run", self.file, "--runs", self.folder / "results") as tool:
            # The service serves only once it has seen coins, with its own password.
            wait_for(lambda: mark.exists() or tool.ended(), 30, "the system is up")
            self.assertEqual(len(self.listening()), 3, tool.errors())
        wait_for(lambda: not self.listening(), 10, "all has ended with the killed tool")
        wait_for(lambda: self.dry_run() == 0, 10, "the node has released its folder")

        (self.folder / "chain/funded").unlink()
        self.assertEqual(self.dry_run(), 2)
        refused = self.copy.call(TOOL, "run", self.file, "--runs", self.folder / "results")
        self.assertEqual(refused.returncode, 2, refused.stderr)
        self.assertIn(str(mark), refused.stderr)
        mark.unlink()
        self.assertEqual(self.dry_run(), 0)

    def test_twins(self):
        self.copy.run("short.yaml", "--var", "variant=careless").expect("no-duplicate-payment")
        for name in ("results", "operator.pem", "bundle.tar"):
            (self.folder / name).rename(self.folder / ("careless-" + name))
        self.copy.run("short.yaml").expect()


class Signer(unittest.TestCase):
    def test_at_tap(self):
        self.kill_at("peer.post.answer.before")

    def test_at_send(self):
        self.kill_at("signer-1.send(PORT).before")

    def kill_at(self, point):
        copy = Copy(self, "short-" + self._testMethodName)
        ports = [copy.ports[f"2810{n}"] for n in (1, 2, 3)]
        parts = {f"signer-{n}": {
            "command": [sys.executable, "-B", str(SHIPPED / "toy_signer.py"), "--member", str(n),
                        "--scheme", "ed25519", "--ports", *ports],
            "ready": {"http": f"http://127.0.0.1:{ports[n - 1]}/health"}} for n in (1, 2, 3)}
        parts["signer-1"].update(after=["signer-2"],
                                 after_start=[{"command": ["sh", "-c", "echo >>starts"]}])
        (copy.folder / "short.yaml").write_text(json.dumps({
            "parts": parts, "taps": {"peer": {"to": "127.0.0.1:" + ports[1], "from": ["signer-1"]}},
            "signing": {
                "scheme": "ed25519", "protocol": "single",
                "test_key": {"url": f"http://127.0.0.1:{ports[2]}/health", "field": "/key"},
                "quorum": {"parts": list(parts), "threshold": 2},
                "request": {"urls": [f"http://127.0.0.1:{port}/sign" for port in ports],
                            "body": {"digest": "{digest_hex}"}}},
            "workload": {"rate_per_s": 10, "duration_s": 6, "undisturbed_s": 1},
            "faults": [{"target": "sender", "signal": "SIGKILL",
                        "trigger": {"point": point.replace("PORT", ports[1])}}]}, indent=1))
        copy.run("short.yaml").expect()
        fault = json.loads((copy.results / "faults.ndjson").read_text().splitlines()[1])
        self.assertEqual(fault["victim"], "signer-1")
        self.assertEqual((copy.folder / "starts").read_text(), "\n\n")
        self.assertIn("extensions:", (copy.results / "experiment.yaml").read_text())


if __name__ == "__main__":
    main()
