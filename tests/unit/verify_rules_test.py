#!/usr/bin/env python3
"""Versions of the verdict rules in both verifiers, and lines appended to record files.

  verify_rules_test.py SMALL_BUNDLE ROULETTE [TEST ...]

Invariant: every forgery is made by somebody who has the operator's key, so only the rules of the
verifiers can find it.
"""
import hashlib
import json
import lzma
import pathlib
import shutil
import subprocess
import sys
import unittest
import unittest.mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
import verify_bundle_test  # noqa: E402
from verify_bundle_test import Bundles, Forger, auditor, sign, verified  # noqa: E402
from verify_signing_test import der, transaction  # noqa: E402

RELEASED = pathlib.Path(__file__).resolve().parents[1] / "released/e49602c"
ROULETTE = ""
LEFT_TO_THE_TOOL = ("faults.", "state/ledger-", "state/token-")  # Python reads only their hashes


def edit_verdict(forger, change):
    stored = json.loads(forger.files["verdict.json"])
    change(stored)
    forger.files["verdict.json"] = (json.dumps(stored, indent=2) + "\n").encode()
    return forger


class Verifiers(Bundles):
    def made(self, name):
        return Forger(pathlib.Path(self.folder.name) / name)

    def released(self, name):
        path = pathlib.Path(self.folder.name) / "released.tar"
        path.write_bytes(lzma.decompress((RELEASED / (name + ".tar.xz")).read_bytes()))
        return Forger(path)

    def tool(self, forger, *words):
        path = pathlib.Path(self.folder.name) / "for-the-tool.tar"
        path.write_bytes(forger.tar())
        done = subprocess.run([ROULETTE, "verify", path, *words], capture_output=True, text=True,
                              errors="replace", timeout=120, check=False)
        return done.returncode, done.stdout + done.stderr

    def both(self, forger, due, said="", words=(), python=True):
        answers = [self.tool(forger, *words)]
        for code, out in answers + ([self.judged(forger.tar(), *words)] if python else []):
            self.assertEqual(code, due, out)
            self.assertIn(said, out)
            self.assertEqual("NOT AUTHENTIC" in out, due == 1, out)

    def tool_gives(self, forger, due, said=""):
        """For what Python leaves to `roulette verify`."""
        self.both(forger, due, said, python=False)


class Payouts(Verifiers):
    """Changed records of system.tar, judged again by the tool. Python must accept its verdict."""

    def never_back(self, in_file, in_record):
        forger = self.made("system.tar")
        forger.files["experiment.yaml"] = forger.files["experiment.yaml"].replace(
            b"SIGKILL\n", b"SIGKILL\n        recover: {how: %s}\n" % in_file.encode()).replace(
            b"pid_file: a, executable: b", b"command: [b]")
        forger.edit("faults.ndjson", fault_id=1, change=lambda line: line.update(
            recover=in_record, restarted_us=None, ready_us=None))
        forger.json("journal.json", lambda journal: journal.update(schedule_hash=""))
        drawn = json.loads(self.verdict_on(forger))["schedule_hash"]
        forger.json("journal.json", lambda journal: journal.update(schedule_hash=drawn))
        return self.statuses(forger)

    def statuses(self, forger):
        forger.files["verdict.json"] = self.verdict_on(forger)
        code, out = self.judged(forger.remade().tar())
        self.assertEqual(code, 0, out)
        verdict = json.loads(forger.files["verdict.json"])
        return verdict["verdict"], {one["id"]: one["status"] for one in verdict["invariants"]}

    def verdict_on(self, forger):
        folder = pathlib.Path(self.folder.name) / "records" / forger.run
        shutil.rmtree(folder, ignore_errors=True)  # an earlier test may have had more files
        for name, data in forger.remade().files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_bytes(data)
        done = subprocess.run([ROULETTE, "judge", folder, "--json"], capture_output=True,
                              timeout=120, check=False)
        self.assertTrue(done.stdout, done.stderr)
        return done.stdout

    def test_only_a_part_that_the_file_leaves_down_need_not_return(self):
        word, status = self.never_back("none", "none")
        self.assertEqual((word, status["parts-return"]), ("pass", "not-exercised"))
        word, status = self.never_back("restart", "restart")
        self.assertEqual((word, status["parts-return"]), ("fail", "fail"))
        self.assertEqual(self.never_back("restart", "none")[0], "inconclusive")

    def test_only_signatures_that_pay_an_order_make_nonces_pass(self):
        key = next(line for line in self.made("system.tar").lines("history.ndjson")
                   if line.get("type") == "key")
        order, stranger = auditor.script_of_address(key["address"]), b"\x51"
        first, other, reused, negated = der(b"a", 5), der(b"b", 6), der(b"b", 5), der(b"a", -5)
        for script, second, due in ((order, other, "pass"), (stranger, other, "not-exercised"),
                                    (order, reused, "fail"), (order, negated, "not-exercised")):
            sent = [transaction(witness=[signature, b"\2" * 33], pays=script)
                    for signature in (first, second)]
            forger = self.made("system.tar").edit(
                "state/taps.ndjson", lambda line, sent=sent: line.update(transactions=sent),
                record="message")
            self.assertEqual(self.statuses(forger)[1]["nonce-unique"], due)


class Rules(Verifiers):
    def test_a_verdict_names_its_rules(self):
        self.both(self.made("system.tar"), 0, "rules: 5\n", ("--min-rules", "5"))
        self.both(self.made("system.tar"), 1, "--min-rules asks for 6", ("--min-rules", "6"))

    def test_min_rules_refuses_older_rules(self):
        self.both(self.released("system-pass"), 0, "rules: 1\n", ("--min-rules", "1"))
        self.both(self.released("system-pass"), 1, "judged under rules 1", ("--min-rules", "2"))
        for bad in ("0", "-1", "two", "", "2.0"):
            self.assertEqual(self.tool(self.made("system.tar"), "--min-rules", bad)[0], 64, bad)
            self.assertEqual(verified(self.whole, "--min-rules", bad)[0], 64, bad)

    def test_a_double_payment_that_is_relabelled_as_an_older_pass_is_not_confirmed(self):
        passed = self.made("system.tar").files["verdict.json"]
        for rules, wording in ((1, 1), (3, 2), (4, 6)):
            forger = self.made("twice.tar")
            forger.files["verdict.json"] = passed
            edit_verdict(forger, lambda stored: stored.update(rules=rules, wording=wording))
            self.both(forger.remade(views=wording), 2, "PASS NOT CONFIRMED")
        forger.files["verdict.json"] = passed
        self.both(forger.remade(), 1)

    def test_a_stored_failure_that_is_restated_as_a_pass_is_not_confirmed(self):
        forger = self.released("system-fail")
        forger.files["verdict.json"] = self.released("system-pass").files["verdict.json"]
        self.both(forger.remade(views=1), 2, "PASS NOT CONFIRMED")

    def test_a_record_that_was_changed_behind_a_stored_failure_is_not_authentic(self):
        forger = self.released("cluster-fail")
        forger.files["history.ndjson"] += forger.files["history.ndjson"].splitlines(True)[-1]
        forger.own_key()
        forger.list_files(1)
        verdict = json.loads(forger.files["verdict.json"])
        forger.seal(auditor.pretty(auditor.statement_of(forger, verdict)).encode())
        self.both(forger, 1, "history.ndjson was changed")

    def test_what_is_no_version_is_not_authentic(self):
        for rules in (0, -2, "2", 2.0, None, True):
            forger = edit_verdict(self.made("system.tar"),
                                  lambda stored: stored.update(rules=rules))
            self.both(forger.remade(), 1)

    def test_later_rules_are_refused_and_hide_no_damage(self):
        forger = edit_verdict(self.made("system.tar"),
                              lambda stored: stored.update(rules=99)).remade()
        self.both(forger, 2, "not verified: its verdict names rules 99")
        forger.files["history.ndjson"] += b"\n"
        self.both(forger, 1, "history.ndjson does not match its SHA-256")

    def test_older_views_cannot_be_claimed_for_a_new_verdict(self):
        forger = self.made("twice.tar")
        forger.files["junit.xml"] = self.made("system.tar").files["junit.xml"]
        self.both(forger.remade(views=1), 1, "older than its verdict.json")
        for older in (1, 5):
            edit_verdict(forger, lambda stored, older=older: stored.update(wording=older))
            self.both(forger.remade(views=older), 1, "wording")

    def test_old_wording_is_covered_by_the_signature_only_and_never_repeated(self):
        forger = edit_verdict(self.released("system-fail"),
                              lambda stored: stored.update(reasons=["a harmless glitch"]))
        forger.files["junit.xml"] += b"\n"
        self.tool_gives(forger.remade(views=1), 0, "covered by the signature only")
        self.assertNotIn("harmless", self.tool(forger)[1])
        forger.files["summary.txt"] = b"all is well\n"
        self.both(forger.remade(views=1), 1, "summary.txt does not belong in a bundle")

    def test_a_doctored_result_status_or_count_is_not_authentic(self):
        changes = (lambda stored: stored.update(verdict="pass", reasons=[]),
                   lambda stored: stored.update(verdict="inconclusive"),
                   lambda stored: stored["invariants"][0].update(status="pass", violations=[]),
                   lambda stored: stored["invariants"][1].update(checked=1000),
                   lambda stored: stored["load"].update(settled=1000),
                   lambda stored: stored["faults"].update(proven=9))
        for change in changes:
            self.both(edit_verdict(self.made("twice.tar"), change).remade(), 1,
                      python=change in changes[:2])

    def test_a_doctored_finding_or_coverage_is_not_authentic(self):
        for change in (lambda stored: stored.update(findings=[]),
                       lambda stored: stored["findings"][0].update(code="lost"),
                       lambda stored: stored["findings"][0].update(kind="note"),
                       lambda stored: stored["findings"][0]["arguments"].update(order="another"),
                       lambda stored: stored.update(violation_counts={}),
                       lambda stored: stored["coverage"]["points_tested"].update(everywhere=5),
                       lambda stored: stored.pop("coverage")):
            forger = edit_verdict(self.made("twice.tar"), change)
            self.tool_gives(forger.remade(), 1, "verdict.json")

    def test_a_doctored_claim_is_not_authentic(self):
        def changed(name, **members):
            return lambda stored: next(one for one in stored["claims"] if one["id"] == name).update(
                members)

        def without(name):
            return lambda stored: stored.update(claims=[one for one in stored["claims"]
                                                        if one["id"] != name])
        shown = {"state": "shown", "checked": 1, "findings": []}
        for bundle, change in (("twice.tar", changed("no-duplicate-payment", state="shown")),
                               ("twice.tar", changed("no-duplicate-payment", **shown)),
                               ("twice.tar", without("no-duplicate-payment")),
                               ("system.tar", changed("open-orders-observed", **shown)),
                               ("system.tar", changed("readiness-proven", waived_by="")),
                               ("system.tar", without("faults-proven")),
                               ("system.tar", lambda stored: stored.pop("claims"))):
            self.tool_gives(edit_verdict(self.made(bundle), change).remade(), 1, "verdict.json")

    def test_a_journal_that_does_not_say_how_its_run_ended(self):
        for key in ("problems_after_stop", "stopped_by"):
            forger = self.made("system.tar")
            forger.json("journal.json", lambda journal, key=key: journal.pop(key))
            self.tool_gives(forger.remade(), 1)

    def test_a_doctored_strength_is_not_authentic(self):
        self.tool_gives(self.made("system.tar"), 0, "strength: hit 1 of 1 part")
        for members in ({"not_tried": []}, {"points_tested": 2}, {"faults": {"power-loss": 1}},
                        {"parts_hit": ["db", "payout"]}, {"build": "0" * 64}):
            forger = edit_verdict(
                self.made("system.tar"),
                lambda stored, members=members: stored["strength"].update(members))
            self.tool_gives(forger.remade(), 1, "strength")

    def test_a_broadcast_that_cannot_be_read_is_open(self):
        forger = self.released("system-pass").edit(
            "state/taps.ndjson", lambda line: line.update(transactions=["00"]), answer=False)
        self.tool_gives(forger.remade(views=1), 0, "rules 5: inconclusive")

    def test_other_sentences_are_no_forgery_and_no_full_check(self):
        forger = self.made("twice.tar")
        for name in ("verdict.json", "junit.xml", "report.json"):
            self.assertIn(b"was paid", forger.files[name])
            forger.files[name] = forger.files[name].replace(b"was paid", b"got its money")
        code, out = self.tool(forger.remade())
        self.assertEqual(code, 2, out)
        self.assertRegex(out, "CHECKED IN PART: the sentences .* verdict.json junit.xml")
        code, out = self.judged(forger.tar())
        self.assertEqual(code, 0, out)
        self.assertIn("not checked here: the rest of the verdict", out)


class AppendedLines(Verifiers):
    """Each reader must name the line: no other check may stand in for it."""
    JUNK = (b'{"type": "cut\n', b"\n", b"no line feed")

    def check(self, bundle, names):
        whole = self.made(bundle)
        files = dict(whole.files)
        names = [name for name in files if names(name)]
        self.assertTrue(names)
        for name in names:
            for junk in self.JUNK:
                whole.files = dict(files, **{name: files[name] + junk})
                line = files[name].count(b"\n") + 1
                forger = whole.remade(damaged=name)
                with self.subTest(name=name, junk=junk):
                    self.both(forger, 1, "%s:%d" % (name, line),
                              python=not name.startswith(LEFT_TO_THE_TOOL))

    def test_of_a_cluster(self):
        self.check("pass.tar", lambda name: name.endswith(".ndjson"))
        self.check("token.tar", lambda name: name.startswith("state/token-"))
        self.check("taken.tar", lambda name: ".before-" in name)

    def test_of_a_users_system(self):
        self.check("system.tar", lambda name: name.endswith(".ndjson"))

    def test_of_the_audit_log(self):
        forger = self.made("governed.tar")
        forger.files["audit.ndjson"] += self.JUNK[0]
        self.both(forger.remade(), 1, "audit.ndjson:%d" % forger.files["audit.ndjson"].count(b"\n"))

    def test_of_the_json_files(self):
        for bundle in ("pass.tar", "system.tar"):
            for name in ("environment.json", "journal.json", "verdict.json"):
                forger = self.made(bundle)
                forger.files[name] += self.JUNK[0]
                self.both(forger.remade(damaged=name), 1, name)


class Ed25519(unittest.TestCase):
    IDENTITY = (1).to_bytes(32, "little")
    # All eight points of small order are multiples of this one.
    OF_ORDER_8 = bytes.fromhex("26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05")

    def small_order_encodings(self):
        generator = point = auditor.ed_decode(self.OF_ORDER_8)
        out = set()
        for _ in range(8):
            out.add(auditor.ed_encode(point))
            point = auditor.ed_add(point, generator)
        self.assertEqual(len(out), 8)
        self.assertIn(self.IDENTITY, out)
        # y = 0 and y = 1 written as y + p, and x = 0 written with a sign.
        others = [auditor.ED_P + y + (top << 255) for y in (0, 1) for top in (0, 1)]
        others += [1 + (1 << 255), auditor.ED_P - 1 + (1 << 255)]
        return sorted(out) + [y.to_bytes(32, "little") for y in others]

    def test_no_signature_verifies_under_a_key_of_small_order(self):
        signature = auditor.ED_BASE + (1).to_bytes(32, "little")  # fits whenever k A is 0
        for key in self.small_order_encodings():
            for message in range(40):
                self.assertFalse(auditor.ed25519_verify(key, bytes([message]), signature), key)

    def test_a_signature_whose_r_has_small_order_does_not_verify(self):
        key = auditor.ed_encode(auditor.ed_times(7, auditor.ED_BASE))
        k = int.from_bytes(hashlib.sha512(self.IDENTITY + key + b"m").digest(), "little")
        signature = self.IDENTITY + (7 * k % auditor.ED_L).to_bytes(32, "little")
        self.assertFalse(auditor.ed25519_verify(key, b"m", signature))

    def test_s_must_be_reduced(self):
        key, signature = sign(bytes(32), b"m")
        self.assertTrue(auditor.ed25519_verify(key, b"m", signature))
        s = int.from_bytes(signature[32:], "little") + auditor.ED_L
        unreduced = signature[:32] + s.to_bytes(32, "little")
        self.assertFalse(auditor.ed25519_verify(key, b"m", unreduced))


class KeyOfNobody(Verifiers):
    def test_a_bundle_signed_under_the_neutral_element_is_not_authentic(self):
        signature = auditor.ED_BASE + (1).to_bytes(32, "little")
        with unittest.mock.patch.object(verify_bundle_test, "sign",
                                        lambda *_: (Ed25519.IDENTITY, signature)):
            forger = self.made("system.tar").remade()
        self.both(forger, 1, "not validly signed by operator.pub.pem")


if __name__ == "__main__":
    verify_bundle_test.SMALL_BUNDLE, ROULETTE = sys.argv.pop(1), sys.argv.pop(1)
    unittest.main()
