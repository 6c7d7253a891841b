"""Customers' balances against the chain: runs on Bitcoin and on anvil, and their bundles."""
import contextlib
import json
import sqlite3
import sys

from other_chains_test import Case, Forger, read_yaml
from run_tool import ROOT, TOOL, main, records
from stopped_run import StoppedRun

CUSTOMERS = "state/customers.ndjson"
OVERDRAW = {"target": "customers", "do": "overdraw"}
LOST_ANSWER = {"target": {"tap": "node-rpc"}, "do": "lose-answer",
               "trigger": {"point": "node-rpc.sendrawtransaction.answer.before"}}


def claims_of(verdict):
    """The state and the codes of the two claims about customers."""
    claims = {one["id"]: [one["state"], *{finding["code"] for finding in one["findings"]}]
              for one in verdict["claims"]}
    return [" ".join(claims[name]) for name in ("balances-match", "no-overdraft")]


class Bitcoin(Case):
    def setUp(self):
        super().setUp()
        file = read_yaml([ROOT / "tests/known_bugs/balances/experiment.yaml"])[0]
        (self.folder / "build").symlink_to(ROOT / "build")
        self.system = self.experiment["system"] = file["extensions"][0]["system"]
        self.system["chain"].update(hold_blocks_s=1, mine_every_ms=250)
        self.system["payment"].update(paid_within_s=5, success_percent=100)
        self.customers = self.system["payment"]["customers"]
        self.experiment["sequence"] = {}

    def change_database(self, statement):
        path = self.folder / "runs/balances/payout/payouts.sqlite"
        with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as database:
            return database.execute(statement).fetchall()

    def test_twin(self):
        verdict = self.judged(0, "none", [OVERDRAW, LOST_ANSWER])
        self.assertEqual(claims_of(verdict), ["shown", "shown"])
        self.assertEqual(verdict["load"]["rejected"], 3)

        def last(lines, kind):
            return [line for line in lines if line.get("record") == kind][-1]

        def starve(lines):
            last(lines, "opening")["balance"] = "1"

        for number, change in enumerate([
                lambda lines: last(lines, "closing").update(balance="1"),
                lambda lines: last(lines, "closing").update(held="1"),
                lambda lines: last(lines, "closing").pop("balance"),
                lambda lines: last(lines, "closing").update(asked_us=1),
                lambda lines: last(lines, "opening").update(left="1"), starve]):
            with self.subTest(number):
                forger = Forger(self.bundle)
                lines = forger.lines(CUSTOMERS)
                change(lines)
                forger.put(CUSTOMERS, lines)
                forged = self.folder / "forged.tar"
                forged.write_bytes(forger.remade().tar())
                self.assertIn("verdict", self.call(1, TOOL, "verify", forged))

    def test_refund(self):
        self.assertEqual(claims_of(self.judged(1, "refund-after-timeout", [LOST_ANSWER])),
                         ["violated balance-too-high", "waived overdraft-not-tried"])

    def test_corrected_refund(self):
        self.system["chain"]["hold_blocks_s"] = 3
        verdict = self.judged(1, "refund-corrected-later", [LOST_ANSWER])
        self.assertEqual(claims_of(verdict)[0], "violated balance-high-meanwhile")

    def test_overdraft(self):
        verdict = self.judged(1, "check-then-debit", [OVERDRAW])
        self.assertEqual(claims_of(verdict)[1], "violated overdrawn")

    def run_into_overdraft(self):
        words = self.system["parts"]["payout"]["command"]
        words[words.index("tests/known_bugs/balances/service.py")] = \
            "tests/live/holding_balances_service.py"
        self.system["payment"]["paid_within_s"] = 30  # the held orders must not become overdue
        self.experiment["workload"]["duration_s"] = 100
        self.experiment["faults"] = [OVERDRAW]
        self.file["configuration"]["flaw"] = "none"
        (self.folder / "e.yaml").write_text(json.dumps(self.file, indent=1))
        run = StoppedRun(self)
        run.wait_until((self.folder / "holding").exists, "the service holds an order")
        return run

    def test_interrupted_overdraft(self):
        run = self.run_into_overdraft()

        def release_orders():
            run.wait_for_event(event="phase", name="settle")
            (self.folder / "released").touch()
        run.interrupt(release_orders)
        run.wait_until_nothing_runs()

    def test_killed_during_overdraft(self):
        run = self.run_into_overdraft()
        run.kill()
        run.wait_until_nothing_runs()

    def test_series(self):
        del self.experiment["sequence"]
        self.experiment["workload"]["duration_s"] = 3
        self.judged(0, "none", [], "--series=series")
        name = next(line["customer"] for line in records(self.run_dir / CUSTOMERS)
                    if line.get("record") == "opening")
        self.change_database(f"UPDATE customers SET available = available + 1 WHERE id = '{name}'")
        verdict = self.judged(1, "none", [], "--series=series")
        self.assertEqual(claims_of(verdict)[0], "violated balance-changed-later")
        del self.customers["create"]
        self.customers["ids"] = [name]
        self.assertEqual(claims_of(self.judged(0, "none", [], "--series=series"))[0], "shown")
        self.assertIn("needs new customers",
                      self.start(64, "none", [OVERDRAW | {"trigger": {"at_ms": 1500}}]))

    def test_wrong_unit(self):
        self.customers["balance"]["decimals"] = 9
        self.assertIn("`balance.decimals`", self.start(2, "none", [OVERDRAW]))


class Drivers(Case):
    def judged_with(self, code, flaw):
        payment = self.system["payment"]
        for key in ("request", "accepted", "status"):
            del payment[key]
        payment["driver"] = {"idempotent": True, "status": True, "command": [
            sys.executable, "tests/live/balances_driver.py", "http://127.0.0.1:${api_port}",
            flaw]}
        payment["customers"] = {"create": {"count": 2}, "balance": {"decimals": 18},
                                "fee": {"basis_points": 25}, "settles_within_s": 1}
        self.experiment["sequence"] = {}
        return claims_of(self.judged(code, "none", [OVERDRAW]))

    def test_twin(self):
        self.assertEqual(self.judged_with(0, "none"), ["shown", "shown"])

    def test_free_payment(self):
        self.assertEqual(self.judged_with(1, "free-payment")[0], "violated balance-too-high")

    def test_unreadable(self):
        self.assertEqual(self.judged_with(2, "goes-blind")[0], "open balance-unreadable")


if __name__ == "__main__":
    main()
