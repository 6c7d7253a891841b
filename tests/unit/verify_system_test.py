#!/usr/bin/env python3
"""tools/verify_bundle.py on a run on somebody's own system: what it accepts, and what it names.

  verify_system_test.py SMALL_BUNDLE    (the program that writes system.tar and twice.tar)

Invariant: each rule of who was paid, and each check of what a verdict may say, is seen to bite by
one forgery after which everything else was made to fit.
"""
import json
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

    def terms(self, **changed):
        self.passed.json("environment.json", lambda stored: stored["terms"].update(changed))

    def verdict(self, change):
        """verdict.json as the tool spells it: in its own order."""
        stored = json.loads(self.passed.files["verdict.json"])
        change(stored)
        self.passed.files["verdict.json"] = (json.dumps(stored, indent=2) + "\n").encode()


class Accepts(Forgeries):
    def test_a_run_that_passed(self):
        code, out = verified(pathlib.Path(self.folder.name) / "system.tar")
        self.assertEqual(code, 0, out)
        self.assertIn("checked: payments of the system under test: 3\n", out)
        self.assertIn("not checked here: " + auditor.TERMS_UNCHECKED, out)
        self.assertIn("checked: faults with a proof: 1\n", out)
        self.assertNotIn("quorum", out)
        self.assertTrue(out.endswith("verdict stated: pass; money rules violated: 0\n"), out)

    def test_a_payment_that_was_made_twice(self):
        code, out = verified(pathlib.Path(self.folder.name) / "twice.tar")
        self.assertEqual(code, 0, out)
        self.assertIn("VIOLATION  paid-twice: %s\n" % SECOND, out)
        self.assertTrue(out.endswith("verdict stated: fail; money rules violated: 1\n"), out)

    def test_a_run_that_was_interrupted(self):
        self.passed.json("journal.json", lambda stored: stored.update(interrupted=True))
        doubt = {"kind": "doubt", "code": "interrupted", "arguments": {"why": ""}, "records": {}}
        self.verdict(lambda stored: stored.update(verdict="inconclusive", reasons=["interrupted"],
                                                  findings=[doubt]))
        self.refused("inconclusive, though its claims give pass")
        self.verdict(lambda stored: {one["id"]: one for one in stored["claims"]}["run-completed"]
                     .update(state="open", findings=[doubt]))
        code, out = self.judged(self.passed.remade().tar())
        self.assertEqual(code, 0, out)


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
        self.found(self.twice.remade().tar(), "paid-twice: %s, yet verdict.json does not" % SECOND)

    def test_less_was_asked_than_paid(self):
        self.key(amount_sat=MONEY // 2)
        self.refused("paid-twice: " + FIRST)
        self.key(amount_sat=MONEY - 1)
        self.refused("other-amount: " + FIRST)

    def test_more_was_asked_than_paid(self):
        self.key(amount_sat=MONEY + 1)
        self.refused("other-amount: " + FIRST)

    def test_a_request_that_is_not_its_orders(self):
        self.passed.edit("history.ndjson", lambda line: line.update(amount_sat=1), type="invoke")
        self.refused("the request does not match its order")

    def test_who_was_refused_was_paid(self):
        self.answer(0, status=409)
        self.refused("refused-and-paid: " + FIRST)

    def test_the_service_says_failed(self):
        self.passed.edit("state/statuses.ndjson", lambda line: line.update(told="failed"),
                         key=FIRST)
        self.refused("paid-but-told-failed: " + FIRST)

    def test_nothing_arrived(self):
        self.key(address=bech32m("bcrt1p" + "q" * 52))
        self.refused("lost: " + FIRST)
        self.terms(paid_within_us=None)
        self.refused("is not paid, and may still be")

    def test_too_few_confirmations(self):
        self.terms(confirmations=2)
        self.refused("has too few confirmations")

    def test_a_part_was_away_for_too_long(self):
        self.terms(returns_within_us={"payout": 1_000_000})
        self.refused("not-back-in-time: payout")

    def test_a_transaction_still_waits(self):
        lines = self.passed.lines("state/blocks.ndjson")
        lines[-2:-2] = [{"record": "unmined", "t_us": 1, "txid": "c" * 64}]
        lines[-1]["records"] += 1
        self.passed.put("state/blocks.ndjson", lines)
        self.refused("still waited for a block")

    def test_nobody_was_paid_after_the_last_fault(self):
        later = {"sent_us": 30_000_000, "reaped_us": 30_000_001}
        self.passed.edit("faults.ndjson", lambda line: line["proof"].update(later), fault_id=1)
        self.refused("nothing was paid after the last fault")


class Faults(Forgeries):
    def changed(self, said, **fields):
        self.setUp()
        proof = fields.pop("proof", {})
        self.passed.edit("faults.ndjson", lambda line: (line.update(fields),
                                                        line["proof"].update(proof)), fault_id=1)
        self.refused(said)

    def test_each_part_of_a_proof(self):
        self.changed("did not fire", fired=False)
        self.changed("no signal was sent", proof={"send_result": -3})
        self.changed("was not seen to exit", proof={"reaped_us": None})
        self.changed("was not seen to exit", proof={"reaped_us": 7_000_000})
        self.changed("does not show that it was sent", proof={"sent_us": 5_000_000})
        self.changed("does not show that it was restarted", restarted_us=9_000_000)
        self.changed("does not show that it was ready", ready_us=9_500_000)
        self.changed("no tap recorded the message", hit=None)
        self.changed("did not record it as proven", proven=False)

    def test_a_loss_may_be_logged_late_but_not_early(self):
        for reaped_us, said in ((7_050_000, "its tap has no record of the loss"),
                                (8_500_000, "does not show that it was reaped")):
            self.setUp()
            self.passed.edit("events.ndjson", lambda line: line.update(t_us=7_900_000),
                             moment="reaped")
            self.passed.edit("faults.ndjson", lambda line: (
                line.update(signal="lose-answer"), line["proof"].update(reaped_us=reaped_us)),
                fault_id=1)
            self.refused(said)

    def test_an_error_answer_needs_its_error_and_its_record(self):
        for seen, said in (({}, "did not answer with an error"),
                           ({"error": "HTTP 504"}, "its tap has no record of the loss")):
            self.setUp()
            self.passed.edit("faults.ndjson", lambda line: (
                line.update(signal="error-answer"), line["proof"].update(seen=seen)), fault_id=1)
            self.refused(said)

    def test_the_message_that_was_held(self):
        self.passed.edit("state/taps.ndjson", lambda line: line.update(fate="passed"), fate="held")
        self.refused("no tap recorded the message")


class Coverage(Forgeries):
    def hold(self, **changed):
        self.passed.edit("state/blocks.ndjson", lambda line: line.update(changed), record="hold")

    def test_a_hold_that_began_late_or_ended_early(self):
        for changed in ({"from_us": 8_000_000}, {"until_us": 17_000_000}):
            self.setUp()
            self.hold(**changed)
            self.refused("blocks were not held around fault 1")

    def test_a_block_during_a_hold(self):
        self.hold(until_height=102)
        self.refused("the chain grew during a hold")

    def test_a_watch_that_was_cut_short(self):
        self.terms(paid_within_us=45_000_000)
        self.refused("watched for less than paid_within_s")

    def test_an_order_that_stayed_open(self):
        self.terms(status=True)
        self.passed.edit("state/statuses.ndjson", lambda line: line.update(told="open"), key=FIRST)
        self.refused("order %s was still open" % FIRST)

    def test_a_port_that_was_open_before_the_service_worked(self):
        self.terms(returns_within_us={"payout": 2_000_000})
        self.refused("no order was accepted within the objective of payout")

    def test_a_kill_of_another_replica(self):
        for changed in ({"sender_relation": "other-instance"}, {"sender_relation": None},
                        {"sender": "payout-2"}, {"sender_relation": "other-instance-intended"}):
            self.setUp()
            self.passed.edit("faults.ndjson", lambda line, what=changed: line.update(what),
                             fault_id=1)
            self.refused("may have missed the instance that sent the message")

    def test_a_refusal_under_status_200(self):
        self.passed.edit("history.ndjson", lambda line: line.update(told="refused"), type="answer",
                         op=0)
        self.refused("refused-and-paid: " + FIRST)


class Verdicts(Forgeries):
    def wrong(self, said, change):
        self.setUp()
        self.verdict(change)
        self.refused(said)

    def test_what_a_verdict_may_say(self):
        self.wrong("is not a valid verdict", lambda stored: stored.update(verdict="green"))
        self.wrong("with 1 reasons", lambda stored: stored.update(reasons=["floor"]))
        self.wrong("does not list the invariants of its "
                   "workload", lambda stored: stored["invariants"].pop())
        self.wrong("compared 2 of 3", lambda stored: stored["invariants"][0].update(checked=2))
        self.wrong("pass, though no-duplicate-payment is inconclusive",
                   lambda stored: stored["invariants"][0].update(status="inconclusive"))
        self.wrong("counts payments and faults", lambda stored: stored["load"].update(settled=4))
        self.wrong("counts payments and faults", lambda stored: stored["faults"].update(proven=2))
        self.wrong("schedule_hash", lambda stored: stored.update(schedule_hash="0" * 64))
        self.wrong("no record shows it", lambda stored: stored["findings"].append(
            {"kind": "violation", "invariant": "no-duplicate-payment", "code": "paid-twice",
             "arguments": {"order": FIRST}, "records": {}}))

    def test_a_run_that_did_not_end_as_it_should(self):
        for changed in ({"interrupted": True}, {"problems": ["x"]}, {"unasked_exits": ["x"]}):
            self.setUp()
            self.passed.json("journal.json", lambda stored, what=changed: stored.update(what))
            self.refused("did not end normally")

    def test_records_of_another_kind_of_run(self):
        self.passed.files["state/signer-0.ndjson"] = b"{}\n"
        self.passed.json("journal.json", lambda stored: stored["records"].update(
            {"state/signer-0.ndjson": ""}))
        self.refused("is not a known record")
        self.setUp()
        self.passed.files["experiment.yaml"] = b"title: no such thing\n"
        self.refused("but experiment.yaml does not")
        self.setUp()
        self.passed.files[auditor.IDENTITY] = b"{}\n"
        self.found(self.passed.remade(identity=True).tar(), "only runs on the built-in cluster "
                   "have this file")


def bech32m(address):
    """With the checksum of BIP 350."""
    letters = "qpzry9x8gf2tvdw0s3jn54khce6mua7l"
    data = [letters.index(c) for c in address[5:]]
    human = [ord(c) >> 5 for c in "bcrt"] + [0] + [ord(c) & 31 for c in "bcrt"]
    check = 1
    for value in human + data + [0] * 6:
        top = check >> 25
        check = (check & 0x1ffffff) << 5 ^ value
        for i, generator in enumerate((0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3)):
            check ^= generator if top >> i & 1 else 0
    check ^= 0x2bc830a3
    return address + "".join(letters[check >> 5 * (5 - i) & 31] for i in range(6))


if __name__ == "__main__":
    verify_bundle_test.SMALL_BUNDLE = sys.argv.pop(1)
    unittest.main()
