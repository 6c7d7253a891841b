"""`roulette explore --observe` on the example payout service and on the toy signer group.

Invariant: only steps that do not depend on timing are asserted.
"""
import json
import pathlib
import re
import sys
import unittest

from ports import free_ports
from run_tool import PATIENCE, ROOT, TOOL, few_copies, fresh_runs, main, roulette

EXAMPLES = ROOT / "chaos/experiments"
KEY = "024d7ad2d8d0ed68798db26d855e2fe2b272cbe4e07fe7f62c9d6e8faff626c040"


class Observe(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs("observe-" + self.id().rsplit(".", 1)[-1])

    def observe(self, system):
        path, out = self.folder / "experiment.yaml", self.folder / "exploration"
        path.write_text(json.dumps({"title": "Observed", "description": "A test.", "extensions": [
            {"name": "quorum-roulette", "version": 1, "system": system,
             "workload": {"clients": 1, "rate_per_s": 0, "duration_s": 20}}]}))
        done = roulette("explore", str(path), "--observe", "--out", str(out), "--runs",
                        str(self.folder / "runs"), *few_copies(), timeout=70 * PATIENCE)
        self.assertEqual(done.returncode, 2, done.stderr)  # no cell was tried
        explored = json.loads((out / "explore.json").read_text())
        self.assertEqual([run["verdict"] for run in explored["runs"]], ["pass"], done.stderr)
        return explored["observation"], done.stdout + done.stderr

    def test_payment(self):
        node, tap, api = (f"127.0.0.1:{port}" for port in free_ports(3))
        port = api.split(":")[1]
        cookie = str(self.folder / "node/regtest/.cookie")
        seen, printed = self.observe({
            "chain": {"rpc": "http://" + node, "cookie": cookie},
            "parts": {
                "node": {"command": [TOOL, "node", str(self.folder / "node"), "--port",
                                     node.split(":")[1]], "ready": {"tcp": node}},
                "payout": {"command": [sys.executable, "-B",
                                       str(EXAMPLES / "payout/payout_service.py"), "careful",
                                       "--port", port, "--node", tap, "--cookie", cookie,
                                       "--books", str(self.folder / "books.sqlite")],
                           "ready": {"tcp": api}}},
            "taps": {"rpc": {"listen": tap, "to": node}},
            "payment": {"request": {"url": f"http://{api}/payouts", "body": {
                            "id": "{id}", "to": "{address}", "btc": "{amount_btc}"}},
                        "status": {"url": f"http://{api}/payouts/{{id}}",
                                   "paid": {"/state": "done"}}}})
        steps = seen["steps"]
        points = [step["point"] for step in steps]
        broadcast = ["rpc.sendrawtransaction.request.before",
                     "rpc.sendrawtransaction.answer.before"]
        self.assertEqual([step["point"] for step in steps if step["irreversible"]], broadcast)
        at = points.index(broadcast[1])
        self.assertEqual((steps[at]["senders"], steps[at]["receivers"]), (["payout"], ["node"]))
        self.assertTrue(steps[at]["carries"])
        self.assertIn("payout.fsync(books.sqlite).after", points[:at])
        later = steps[points.index("payout.fsync(books.sqlite).before", at)]
        self.assertTrue(later["follows_write"])
        self.assertEqual((later["after"], later["occurrence"]), (broadcast[1], 1))
        self.assertEqual({step["point"] for step in steps if ".send(" in step["point"]},
                         {f"payout.send({port}).before", f"payout.send({port}).after"})
        self.assertIn("rpc.sendrawtransaction.answer IRREVERSIBLE", printed)

    def test_not_intercepted(self):
        ports = free_ports(3)
        filters = re.search(r"Seccomp_filters:.*", pathlib.Path("/proc/self/status").read_text())
        parts = {f"signer-{member}": {
            "command": [sys.executable, "-B", str(EXAMPLES / "signing/toy_signer.py"), "--member",
                        str(member), "--scheme", "ecdsa-p256", "--data", str(self.folder / "data"),
                        "--ports", *map(str, ports)],
            "ready": {"http": f"http://127.0.0.1:{ports[member - 1]}/health"}}
            for member in (1, 2, 3)}
        # Like `sudo`, it refuses to run under a further filter.
        parts["signer-3"]["command"][:0] = [
            "sh", "-c", 'grep -qx "$0" /proc/self/status && exec "$@"', filters.group()]
        seen, _ = self.observe({"parts": parts, "signing": {
            "scheme": "ecdsa-p256", "test_key": KEY, "protocol": "single",
            "quorum": {"parts": list(parts), "threshold": 2},
            "request": {"url": f"http://127.0.0.1:{ports[0]}/sign",
                        "body": {"digest": "{digest_hex}"}, "signature": "/signature"},
            "objectives": {"outage_ms": 30_000}}})
        self.assertEqual(seen["not_intercepted"], ["signer-3"])
        self.assertIn("the system calls of signer-3 were not observed", seen["blind_spots"][0])
        response = [step for step in seen["steps"] if step["client"]]
        self.assertEqual({step["via"] for step in response}, {"signer-1"})
        self.assertTrue(response[-1]["irreversible"])


if __name__ == "__main__":
    main()
