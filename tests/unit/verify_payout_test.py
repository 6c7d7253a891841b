#!/usr/bin/env python3
"""The accounts of a payout service in both verifiers: orders, coins and earlier runs.

  verify_payout_test.py SMALL_BUNDLE ROULETTE [TEST ...]

Invariant: where the tool judges changed records, Python accepts its verdict. The tool refuses a
pass in the place of any other, and Python does if a safety claim is violated.
"""
import json
import sys
import unittest

import verify_bundle_test
import verify_rules_test
from signing_run import sessions
from verify_bundle_test import auditor

PAYMENTS, SESSIONS = "state/payments.ndjson", "state/sessions.ndjson"
FIRST, LAST = "a" * 32, "c" * 32
SAFETY_FINDINGS = ("earlier-order-paid", "transaction-nonce-reused", "member-nonce-reused")
SECOND = 1_000_000


class Accounts(verify_rules_test.Verifiers):
    """In system.tar the service is killed at 7 s. It pays its last order at 12 s."""
    verdict_on = verify_rules_test.Payouts.verdict_on

    def setUp(self):
        self.run_of = self.made("system.tar")
        self.passed = self.run_of.files["verdict.json"]

    def gives(self, word, code=None):
        forger = self.run_of
        forger.files["verdict.json"] = self.verdict_on(forger)
        verdict = json.loads(forger.files["verdict.json"])
        self.assertEqual(verdict["verdict"], word, verdict["reasons"])
        self.assertEqual(self.judged(forger.remade().tar())[0], 0)
        if code:
            self.assertIn(code, [one["code"] for one in verdict["findings"]])
            forger.files["verdict.json"] = self.passed
            self.assertEqual(self.tool(forger.remade())[0], 1)
            self.assertEqual(self.judged(forger.tar())[0], int(code in SAFETY_FINDINGS))

    def set_key(self, line, **terms):
        files = self.run_of.files
        files["experiment.yaml"] = files["experiment.yaml"].replace(
            b"        paid_within_s", b"        %s\n        paid_within_s" % line.encode())
        self.run_of.json("environment.json", lambda stored: stored["terms"].update(terms))

    def change(self, changed, **wanted):
        lines = self.run_of.lines(PAYMENTS)
        for line in lines:
            if wanted.items() <= line.items():
                line.update(changed)
        self.run_of.put(PAYMENTS, lines)

    def change_last_transaction(self, **changed):
        self.change(changed, record="transaction", seen_us=12_100_000)

    def test_a_late_payment(self):
        self.change({"absent_us": 23 * SECOND, "seen_us": 23 * SECOND}, key=LAST)
        self.gives("pass")  # blocks were held until 19 s
        self.change({"seen_us": 40 * SECOND}, key=LAST)
        self.gives("inconclusive", "perhaps-paid-late")
        self.change({"absent_us": 39 * SECOND}, key=LAST)
        self.gives("fail", "paid-late")

    def test_a_payment_that_was_cancelled(self):
        lines = self.run_of.lines(PAYMENTS)
        lines.insert(-1, {"record": "lapse", "t_us": 0, "key": LAST, "gone_us": 38 * SECOND,
                          "absent_us": 39 * SECOND, "seen_us": 40 * SECOND})
        lines[-1]["records"] += 1
        self.run_of.put(PAYMENTS, lines)
        self.gives("pass")
        self.change({"gone_us": 13 * SECOND}, record="lapse")
        self.gives("fail", "paid-late")

    def test_a_fee(self):
        self.change_last_transaction(spent_sat=1_000_000)
        self.gives("inconclusive", "fee-unexplained")
        self.set_key("max_fee_sat: 1000", max_fee_sat=1000)
        self.gives("fail", "fee-above-bound")

    def test_a_fee_before_the_first_order_of_a_later_run(self):
        self.change_last_transaction(spent_sat=1_000_000, seen_us=SECOND)
        self.gives("pass")
        lines = self.run_of.lines(PAYMENTS)
        lines.insert(-1, {"record": "compared", "t_us": 0, "orders": 1})
        lines[-1]["records"] += 1
        self.run_of.put(PAYMENTS, lines)
        self.gives("inconclusive", "fee-unexplained")

    def test_coins_that_differ_from_the_first_run_of_the_series(self):
        self.change({"from_wallet": True, "own": [], "spent_sat": 1_000_000}, record="transaction")
        lines = self.run_of.lines(PAYMENTS)
        lines.insert(-1, {"record": "usual", "t_us": 0, "outputs": 1, "fee_rate": 10_000})
        lines[-1]["records"] += 1
        self.run_of.put(PAYMENTS, lines)
        self.gives("pass")
        self.change({"outputs": 0}, record="usual")
        self.gives("inconclusive", "outputs-unexplained")
        self.change({"outputs": 1, "fee_rate": 1}, record="usual")
        self.gives("inconclusive", "fee-unexplained")

    def test_a_stranger(self):
        self.change({"from_wallet": True, "own": [1]}, record="transaction")
        self.gives("pass")
        self.change_last_transaction(own=[])
        self.gives("inconclusive", "outputs-unexplained")
        self.set_key("wallet: {name: payouts}", wallet="named")
        self.gives("fail", "output-to-stranger")
        self.change_last_transaction(declared=[1])
        self.gives("pass")

    def test_an_order_of_an_earlier_run(self):
        key = next(one for one in self.run_of.lines("history.ndjson") if one.get("key") == FIRST)
        lines = self.run_of.lines(PAYMENTS)
        lines[-1:-1] = [{"record": "compared", "t_us": 0, "orders": 1},
                        {"record": "earlier", "t_us": 0, "run": "one", "key": "old",
                         "address": key["address"], "owed_sat": key["amount_sat"]}]
        lines[-1]["records"] += 2
        self.run_of.put(PAYMENTS, lines)
        self.gives("pass")
        self.change({"owed": ""}, record="earlier")
        self.gives("pass")
        self.change({"owed": 0}, record="earlier")
        self.gives("inconclusive")
        self.run_of.files["verdict.json"] = self.passed
        self.assertIn("owed is not a string", self.judged(self.run_of.remade().tar())[1])
        self.change({"owed": "", "owed_sat": 0}, record="earlier")
        self.gives("fail", "earlier-order-paid")

    def test_a_paid_order_that_the_service_has_forgotten_is_no_doubt(self):
        lines = self.run_of.lines(PAYMENTS)
        key = next(line["key"] for line in lines if line.get("record") == "arrival")
        lines.insert(-1, {"record": "forgotten", "t_us": 0, "key": key})
        lines[-1]["records"] += 1
        self.run_of.put(PAYMENTS, lines)
        self.gives("pass")

    def test_a_nonce_of_an_earlier_run(self):
        sent = verify_rules_test.transaction(witness=[b"\1" * 64])
        self.run_of.edit("state/taps.ndjson", lambda line: line.update(transactions=[sent]),
                         record="message")
        lines = self.run_of.lines(PAYMENTS)
        lines.insert(-1, {"record": "signature", "t_us": 0, "run": "one", "input": "a:0",
                          "r": "01" * 32, "s": "01" * 32})
        lines[-1]["records"] += 1
        self.run_of.put(PAYMENTS, lines)
        self.gives("pass")
        self.change({"s": "02" * 32}, record="signature")
        self.gives("fail", "transaction-nonce-reused")

    def test_a_member_s_nonce_in_the_sessions_of_two_orders(self):
        def use(*keys):
            lines = sessions(*(("payout", key, "aa") for key in keys))
            self.run_of.put(SESSIONS, [
                {"format": "roulette-sessions", "version": 1}, *lines,
                {"record": "end", "t_us": 0, "records": len(lines)}])
        self.set_key("quorum: {parts: [payout], threshold: 1, nonce_field: point}",
                     quorum={"members": ["payout"], "threshold": 1, "outage_ms": 10_000,
                             "nonce_field": "point"})
        self.run_of.json("journal.json", lambda journal: journal["records"].update({SESSIONS: ""}))
        use(FIRST, FIRST, "", "unknown")
        claims = json.loads(self.verdict_on(self.run_of))["claims"]
        self.assertIn(("member-nonces-unique", "shown"),
                      [(one["id"], one["state"]) for one in claims])
        self.gives("pass")
        use(FIRST, LAST)
        self.gives("fail", "member-nonce-reused")


class Series(unittest.TestCase):
    def setUp(self):
        self.report, self.height = auditor.Report(False), 0

    def contradicts(self, owed=None, txid=None, verdict="pass"):
        """One more run. It has the one order if that is `owed` something, and pays it in `txid`."""
        self.height += 1
        inner = auditor.Report(False)
        inner.payments = auditor.RunPayments(
            (self.height - 1, str(self.height - 1)), (self.height, str(self.height)),
            [] if owed is None else [(b"script", "order", owed)],
            [(txid, b"script", 100)] if txid else [])
        return self.report.contradicts_earlier_runs("run %d" % self.height, inner, verdict)

    def test_an_order_is_paid_once_whatever_the_verdict_of_its_run(self):
        self.assertFalse(self.contradicts(100, "first", "fail"))
        self.assertFalse(self.contradicts(txid="first"))
        self.assertTrue(self.contradicts(txid="second"))
        self.assertEqual(len(self.report.violations), 1)

    def test_an_open_order_may_be_paid_later_and_a_refused_one_not(self):
        self.assertFalse(self.contradicts(100))
        self.assertFalse(self.contradicts(txid="first"))
        self.assertFalse(self.contradicts(0))
        self.assertTrue(self.contradicts(txid="second"))

    def test_the_orders_of_a_replaced_chain_are_forgotten(self):
        self.assertFalse(self.contradicts(100, "first"))
        self.height = 0
        self.assertFalse(self.contradicts())
        self.assertFalse(self.contradicts(txid="second"))


if __name__ == "__main__":
    verify_bundle_test.SMALL_BUNDLE = sys.argv.pop(1)
    verify_rules_test.ROULETTE = sys.argv.pop(1)
    unittest.main()
