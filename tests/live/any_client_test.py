"""Services behind gRPC, mutual TLS, HTTP/2 and JWTs, and with ids of their own, in whole runs.

Invariant: the drivers are the shipped examples, unchanged.
"""
import json
import os
import sys

from payment_client_test import COOKIE, TOKEN, Case
from ports import free_ports
from run_tool import ROOT, main, records, run_folder, unmasked
from tls_etcd import Authority

DRIVERS = ROOT / "docs/examples/drivers"
CUSTODY = ["node", str(ROOT / "tests/live/custody_service.mjs")]
PUBLIC_KEY = "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a"
BROADCAST = {"point": "rpc.sendrawtransaction.answer.before"}


class Client(Case):
    def setUp(self):
        super().setUp()
        self.environment["NODE_PATH"] = str(ROOT / "tests/npm/node_modules")
        self.grpc_driver = {"command": ["node", str(DRIVERS / "grpc_driver.mjs"), self.service]}

    def history(self, kind):
        lines = records(run_folder(self.folder / "runs") / "history.ndjson")
        return [line for line in lines if line.get("type") == kind]

    def assert_not_recorded(self, secret):
        for file in run_folder(self.folder / "runs").rglob("*"):
            if file.is_file() and file.name not in ("driver.stderr", "masked.txt"):
                self.assertNotIn(secret.encode(), file.read_bytes(), file)


class Payments(Client):
    def kill_at_broadcast(self, expected, target):
        self.system["chain"].update(hold_blocks_s=1, mine_every_ms=200)
        self.system["taps"] = {"rpc": {"listen": self.tap, "to": self.node}}
        verdict = self.run_it(
            expected,
            workload={"clients": 2, "rate_per_s": 0, "duration_s": 8, "undisturbed_s": 1,
                      "think_ms": 700},
            faults=[{"target": target, "signal": "SIGKILL", "trigger": BROADCAST}])
        self.assertEqual(verdict["faults"]["proven"], 1)
        return verdict

    def through_grpc(self, order, expected):
        self.system["parts"]["payout"] = {
            "command": [*CUSTODY, "grpc", self.service, order, self.tap, COOKIE],
            "ready": {"tcp": self.service}}
        self.system["payment"] = {
            "driver": {**self.grpc_driver, "idempotent": True, "status": True}}
        return self.kill_at_broadcast(expected, {"part": "payout"})

    def test_grpc_careless(self):
        self.assertEqual(self.through_grpc("careless", "fail")["findings"][0]["code"], "paid-twice")

    def test_grpc_careful(self):
        load = self.through_grpc("careful", "pass")["load"]
        self.assertEqual(load["settled"], load["requested"])

    def test_approval_fails_over(self):
        """The instance that broadcast dies before it answers, and the other one is asked."""
        authority = Authority(self.folder, "ca")
        cert, key = map(str, authority.issue("both", "IP:127.0.0.1"))
        ports = free_ports(2)
        for name, port in zip("ab", ports):
            self.system["parts"][name] = {
                "command": [sys.executable, str(ROOT / "tests/live/approval_service.py"), str(port),
                            self.tap, COOKIE, "payouts.sqlite", cert, key, str(authority.ca)],
                "ready": {"tcp": f"127.0.0.1:{port}"}}
        self.system["payment"] = {
            "request": {"urls": [f"https://127.0.0.1:{port}/payouts" for port in ports],
                        "tls": {"ca": str(authority.ca), "cert": cert, "key": key},
                        "body": {"to": "{address}", "btc": "{amount_btc}"}, "idempotent": True,
                        "save": {"payout": "/payout"},
                        "then": [{"url": "/payouts/{payout}/approve"}]},
            "status": {"url": "/payouts/{payout}", "paid": {"/state": "done"}}}
        load = self.kill_at_broadcast("pass", "sender")["load"]
        self.assertEqual(load["settled"], load["requested"])
        invokes = {line["op"]: line for line in self.history("invoke")}
        lost = next(invokes[line["op"]] for line in self.history("no_answer")
                    if line["error"].startswith("step 2: "))
        answer = next(line for line in self.history("answer") if line["told"] == "accepted"
                      and invokes[line["op"]]["key"] == lost["key"])
        self.assertNotEqual(invokes[answer["op"]]["coordinator"], lost["coordinator"])
        self.assertRegex(unmasked(answer["id"], run_folder(self.folder / "runs")), "^po_")

    def test_driver_prints_garbage(self):
        """Its only order is refused, and then it leaks its token on both streams."""
        script = """echo '{"protocol": "roulette-driver", "version": 1}'; read order
            echo '{"id": 1, "outcome": "refused", "error": "bad '$CLIENT_TOKEN'"}'
            echo $CLIENT_TOKEN >&2; echo $CLIENT_TOKEN; sleep 600"""
        (self.folder / "driver.sh").write_text("echo $$ >driver.pid; " + script)
        self.system["payment"] = {"driver": {"command": ["sh", "driver.sh"]}}
        self.write()
        self.assertIn("would start the driver sh driver.sh",
                      self.tool("run", "e.yaml", "--dry-run").stdout)
        self.assertFalse((self.folder / "driver.pid").exists())
        self.assertIn("the driver broke the protocol", json.dumps(self.run_it("inconclusive")))
        self.assert_not_recorded(TOKEN)
        pid = int((self.folder / "driver.pid").read_text())
        self.assertFalse(os.path.exists(f"/proc/{pid}"))


class Signatures(Client):
    def sign(self, service, ready=None, **client):
        self.system = {
            "parts": {"signer": {"command": [*CUSTODY, *service],
                                 "ready": ready or {"tcp": self.service}}},
            "signing": {"scheme": "ed25519", "test_key": PUBLIC_KEY, "protocol": "single",
                        "quorum": {"parts": ["signer"], "threshold": 1}, **client}}
        self.write(workload={"rate_per_s": 20, "duration_s": 1, "undisturbed_s": 0})
        (self.folder / "runs").mkdir()
        return self.tool("run", "e.yaml", "--runs", "runs", "--json")

    def assert_all_signed(self, done):
        self.assertTrue(done.stdout, done.stderr)
        statuses = {one["id"]: one["status"] for one in json.loads(done.stdout)["invariants"]}
        self.assertEqual(statuses["signature-valid"], "pass", done.stderr)
        self.assertEqual(self.history("no_answer"), [])
        self.assertEqual({line["told"] for line in self.history("answer")}, {"accepted"})
        self.assertGreater(len(self.history("answer")), 1)

    def test_grpc(self):
        self.assert_all_signed(self.sign(["grpc", self.service], driver=self.grpc_driver))

    def with_jwt(self, secret):
        (self.folder / "server.secret").write_text(TOKEN)
        (self.folder / "driver.secret").write_text(secret)
        return self.sign(["jwt", self.service.split(":")[1], "server.secret"], driver={"command": [
            sys.executable, str(DRIVERS / "jwt_driver.py"), f"http://{self.service}",
            "driver.secret"]})

    def test_jwt(self):
        self.assert_all_signed(self.with_jwt(TOKEN))
        self.assert_not_recorded(TOKEN)

    def polled(self, origin, **more):
        return {"url": origin + "/jobs", "http2": True, "body": {"digest": "{digest_hex}"},
                "headers": {"Content-Type": "application/x-www-form-urlencoded"},
                "save": {"job": "/job"}, "signature": "/signature",
                "then": [{"url": "/jobs/{job}", "until": {"/state": "done"}}], **more}

    def test_http2_with_tls(self):
        authority = Authority(self.folder, "ca")
        files = map(str, authority.issue("server", "IP:127.0.0.1"))
        request = self.polled(f"https://{self.service}", tls={"ca": str(authority.ca)})
        self.assert_all_signed(
            self.sign(["http2", self.service.split(":")[1], *files], request=request))

    def test_tls_with_an_authority_in_der(self):
        authority = Authority(self.folder, "ca")
        files = map(str, authority.issue("server", "IP:127.0.0.1"))
        authority.openssl("x509", "-in", authority.ca, "-outform", "DER",
                          "-out", self.folder / "ca.cer")
        request = self.polled(f"https://{self.service}", tls={"ca": "ca.cer"})
        self.assert_all_signed(
            self.sign(["http2", self.service.split(":")[1], *files], request=request))

    def test_http2_on_a_unix_socket(self):
        request = self.polled("http://signer.invalid", unix_socket="signer.sock")
        self.assert_all_signed(self.sign(["http2", "signer.sock"], request=request,
                                         ready={"command": ["test", "-S", "signer.sock"]}))


if __name__ == "__main__":
    main()
