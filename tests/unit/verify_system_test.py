#!/usr/bin/env python3
"""tools/verify_bundle.py on a run on somebody's own system: what it accepts, and what it names.

  verify_system_test.py SMALL_BUNDLE    (the program that writes system.tar and twice.tar)

Invariant: each rule of who was paid is shown by one forgery in which everything else fits.
"""
import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
import verify_bundle_test  # noqa: E402
from verify_bundle_test import Bundles, Forger, auditor, verified  # noqa: E402

FIRST, SECOND = "a" * 32, "b" * 32
MONEY = 20_000


class Forgeries(Bundles):
    def setUp(self):
        self.passed = Forger(pathlib.Path(self.folder.name) / "system.tar")
        self.twice = Forger(pathlib.Path(self.folder.name) / "twice.tar")

    def refused(self, *said):
        self.found(self.passed.remade().tar(), *said)


class Accepts(Forgeries):
    def test_a_run_that_passed(self):
        code, out = verified(pathlib.Path(self.folder.name) / "system.tar")
        self.assertEqual(code, 0, out)
        self.assertIn("checked: payments of the system under test: 3\n", out)
        self.assertNotIn("quorum", out)
        self.assertTrue(out.endswith("verdict stated: pass; money rules violated: 0\n"), out)

    def test_a_payment_that_was_made_twice(self):
        code, out = verified(pathlib.Path(self.folder.name) / "twice.tar")
        self.assertEqual(code, 0, out)
        self.assertIn("VIOLATION  paid-twice: %s\n" % SECOND, out)
        self.assertTrue(out.endswith("verdict stated: fail; money rules violated: 1\n"), out)


class WhoWasPaid(Forgeries):
    """Blocks cannot be forged here, so the records around them are."""
    def key(self, **changed):
        """Of the first payment, as it is asked for, too."""
        for kind in ("key", "invoke"):
            self.passed.edit("history.ndjson", lambda line: line.update(changed), type=kind,
                             key=FIRST)

    def answer(self, op, **changed):
        self.passed.edit("history.ndjson", lambda line: line.update(changed), type="answer", op=op)

    def test_a_verdict_that_hides_a_second_payment(self):
        self.twice.files["verdict.json"] = self.passed.files["verdict.json"]
        self.found(self.twice.remade().tar(), "paid-twice: %s, yet verdict.json says" % SECOND)

    def test_less_was_asked_than_paid(self):
        for asked in (MONEY - 1, MONEY // 2, MONEY // 10):
            self.key(amount_sat=asked)
            self.refused("other-amount: " + FIRST)

    def test_more_was_asked_than_paid(self):
        self.key(amount_sat=MONEY + 1)
        self.refused("other-amount: " + FIRST)

    def test_who_was_refused_was_paid(self):
        self.answer(0, status=409)
        self.refused("refused-and-paid: " + FIRST)

    def test_the_service_says_failed(self):
        self.passed.edit("state/statuses.ndjson", lambda line: line.update(told="failed"),
                         key=FIRST)
        self.refused("paid-but-told-failed: " + FIRST)

    def test_a_refusal_under_status_200(self):
        self.passed.edit("history.ndjson", lambda line: line.update(told="refused"), type="answer",
                         op=0)
        self.refused("refused-and-paid: " + FIRST)


class Verdicts(Forgeries):
    def test_records_of_another_kind_of_run(self):
        self.passed.files["experiment.yaml"] = b"title: no such thing\n"
        self.refused("but experiment.yaml does not")
        self.setUp()
        self.passed.files[auditor.IDENTITY] = b"{}\n"
        self.found(self.passed.remade(identity=True).tar(), "only runs on the built-in cluster "
                   "have this file")


if __name__ == "__main__":
    verify_bundle_test.SMALL_BUNDLE = sys.argv.pop(1)
    unittest.main()
