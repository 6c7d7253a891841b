"""Every order and coin of a payout service is accounted for, in one run and across several.

Invariant: the service's own log shows that each flaw did damage, and that each twin used its
habits. Both verifiers check every result.
"""
import json
import shutil
import subprocess
import sys

import payment_client_test
from known_bugs_test import KINDS
from payment_client_test import COOKIE
from run_tool import ONE_CELL, PATIENCE, ROOT, main, run_folder

NAMED = {"wallet": {"name": "payouts"}, "max_fee_sat": 50_000}
LOAD = {"clients": 2, "rate_per_s": 0, "duration_s": 16, "undisturbed_s": 3, "think_ms": 300}


class Service(payment_client_test.Case):
    def serve(self, flaw, habits=(), **payment):
        self.flaw = flaw
        self.environment.update(XDG_CONFIG_HOME=str(self.folder),
                                PYTHONPATH=str(ROOT / "tests/known_bugs"))
        self.assertEqual(self.tool("key", "new").returncode, 0)
        self.system["chain"]["hold_blocks_s"] = 2
        self.system["parts"]["payout"] = {
            "command": [sys.executable, str(ROOT / "tests/live/accounts_service.py"),
                        "--flaw=" + flaw, "--habits=" + ",".join(habits), "--data=payout",
                        "--port=" + self.service.split(":")[1], "--cookie=" + COOKIE,
                        "--node-port=" + self.node.split(":")[1]],
            "ready": {"http": f"http://{self.service}/health"}}
        url = f"http://{self.service}/payouts"
        self.system["payment"] = {
            "request": {"url": url, "body": {"id": "{id}", "address": "{address}",
                                             "sat": "{amount_sat|number}"}},
            "accepted": [202], "refused": [{"status": 202, "body": {"/answer": "refused"}}],
            "status": {"url": url + "/{id}", "paid": {"/state": "paid"},
                       "failed": {"/state": "failed"}},
            "paid_within_s": 10, **payment}

    def crash(self, expected, part="payout"):
        """The verdict on a run in which that part is killed once."""
        kill = {"target": {"part": part}, "trigger": {"at_ms": 4000}, "signal": "SIGKILL"}
        verdict = self.run_it(expected, workload=LOAD, faults=[kill])
        self.bundle_verifies(run_folder(self.folder / "runs"))
        return verdict

    def verifiers_give(self, code, path):
        python = subprocess.run([sys.executable, "-B", ROOT / "tools/verify_bundle.py", path],
                                cwd=self.folder, text=True, capture_output=True,
                                timeout=100 * PATIENCE)
        for done in (self.tool("verify", path), python):
            self.assertEqual(done.returncode, code, done.stdout + done.stderr)
            self.assertEqual("PASS NOT CONFIRMED" in done.stdout, code == 2, done.stdout)

    def bundle_verifies(self, folder):
        done = self.tool("bundle", folder, "--out", "bundle.tar")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.verifiers_give(0, "bundle.tar")

    def logged(self, kind, name):
        """The first argument of each such line in the service's log."""
        lines = map(str.split, (self.folder / "payout/service.log").read_text().splitlines())
        return {words[2] for words in lines if words[:2] == [kind, name]}

    def finds(self, expected, code, argument=None):
        """With an argument, each such finding must name something that the service damaged."""
        verdict = self.crash(expected)
        found = [one["arguments"] for one in verdict["findings"] if one["code"] == code]
        self.assertTrue(found, verdict["reasons"])
        damaged = self.logged("damage", self.flaw)
        self.assertTrue(damaged)
        if argument:
            self.assertLessEqual({one[argument] for one in found}, damaged)
        return verdict


class Orders(Service):
    def test_refuses(self):
        self.serve("refuses")
        verdict = self.finds("inconclusive", "fewer-orders-paid")
        self.assertEqual(verdict["load"]["rejected"], len(self.logged("damage", "refuses")))
        explained = self.tool("explain", run_folder(self.folder / "runs"), "--json")
        self.assertRegex(json.loads(explained.stdout)["headline"],
                         rf"\d+ paid, {verdict['load']['rejected']} refused")

    def test_refuses_after_a_sequence(self):
        self.serve("refuses")
        verdict = self.run_it("inconclusive", workload=LOAD, sequence={},
                              faults=[{"target": {"part": "payout"}, "signal": "SIGKILL"}])
        self.assertIn("fewer-orders-paid", [one["code"] for one in verdict["findings"]])

    def test_gives_up(self):
        self.serve("gives-up", success_percent=90)
        self.finds("fail", "success-below-objective")

    def test_paid_then_failed(self):
        self.serve("paid-then-failed")
        self.finds("fail", "paid-then-told-failed", "order")

    def test_pays_late(self):
        self.serve("pays-late", paid_within_s=3)
        verdict = self.finds("fail", "paid-late", "order")
        self.assertNotIn("lost", [one["code"] for one in verdict["findings"]])

    def test_empty_wallet(self):
        self.serve("empty-wallet", paid_within_s=3)
        codes = [one["code"] for one in self.crash("inconclusive")["findings"]]
        self.assertIn("does-not-work-yet", codes)

    def test_refuses_in_outage(self):
        self.serve("none", ["refuses-in-outage"], success_percent=100)
        self.assertGreater(self.crash("pass", "node")["load"]["rejected"], 0)
        self.assertTrue(self.logged("habit", "refuses-in-outage"))


class Coins(Service):
    HABITS = ("batches", "consolidates", "bumps-fees", "shares-node")

    def test_extra_output(self):
        self.serve("extra-output", **NAMED)
        self.finds("fail", "output-to-stranger", "txid")

    def test_unordered_payment(self):
        self.serve("unordered-payment", ["consolidates", "shares-node"], **NAMED)
        self.finds("fail", "output-to-stranger", "txid")

    def test_loses_change(self):
        self.serve("loses-change", ["batches"])
        self.finds("inconclusive", "outputs-unexplained", "txid")

    def test_high_fee(self):
        self.serve("high-fee")
        self.finds("inconclusive", "fee-unexplained", "txid")

    def test_fee_above_bound(self):
        self.serve("high-fee", **NAMED)
        self.finds("fail", "fee-above-bound", "txid")

    def passes_with_habits(self, state, **payment):
        self.serve("none", self.HABITS, **payment)
        claims = {one["id"]: one["state"] for one in self.crash("pass")["claims"]}
        self.assertEqual([claims["outputs-accounted"], claims["fees-bounded"]], [state, state])
        for habit in self.HABITS:
            self.assertTrue(self.logged("habit", habit), habit)

    def test_twin(self):
        self.passes_with_habits("waived")

    def test_named_twin(self):
        self.passes_with_habits("shown", **NAMED)


class Runs(Service):
    def test_twin(self):
        self.serve("none", **NAMED)
        self.write()
        (self.folder / "runs").mkdir()
        for _ in range(2):
            done = self.tool("run", "e.yaml", "--runs", "runs", "--series", "series", "--json")
            self.assertEqual(done.returncode, 0, done.stderr)
        claims = {one["id"]: one["state"] for one in json.loads(done.stdout)["claims"]}
        self.assertEqual(claims["earlier-orders-settled"], "shown")

    def test_exploration(self):
        self.serve("pays-earlier-runs")
        self.write(workload=LOAD, explore={
            "parts": ["payout"], "skip": [kind for kind in KINDS if kind != "SIGKILL"],
            "absence_ms": 1000})
        for flags, code in ((["--observe"], 2), (ONE_CELL, 1)):
            done = self.tool("explore", "e.yaml", "--out", "out", "--copies", 0, *flags)
            self.assertEqual(done.returncode, code, done.stderr)
        explored = json.loads((self.folder / "out/explore.json").read_text())
        self.assertEqual({one["code"] for one in explored["findings"]}, {"earlier-order-paid"})
        self.assertTrue(self.logged("damage", self.flaw))
        self.bundle_verifies("out")

    def test_forgetful_canary(self):
        """Only a verifier still has the orders of the first segment."""
        self.serve("pays-earlier-runs")
        self.write()
        for code in (0, 2):
            done = self.tool("canary", "e.yaml", "--out", "out", "--pause", 0, "--segments", 1)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.verifiers_give(code, "out")
            for memory in ("out/series/orders", "out/orders"):
                shutil.rmtree(self.folder / memory)
        self.assertTrue(self.logged("damage", self.flaw))


if __name__ == "__main__":
    main()
