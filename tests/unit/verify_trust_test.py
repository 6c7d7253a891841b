#!/usr/bin/env python3
"""Both verifiers, and `govern init`, on the file of `roulette key show` as people save it.

  verify_trust_test.py SMALL_BUNDLE ROULETTE [TEST ...]

Invariant: an accepted file must also give the right key, so each is tried with a stranger's too.
"""
import base64
import codecs
import pathlib
import subprocess
import sys
import unittest

import verify_bundle_test
from verify_bundle_test import Bundles, verified

ROULETTE = ""
SAVED_AS = {
    "unchanged": str.encode,
    "key alone": lambda text: text.partition("\n")[2].encode(),
    "CRLF": lambda text: text.replace("\n", "\r\n").encode(),
    "CR": lambda text: text.replace("\n", "\r").encode(),
    "UTF-8 with a byte order mark": lambda text: text.encode("utf-8-sig"),
    "PowerShell": lambda text: codecs.BOM_UTF16_LE + text.replace("\n", "\r\n").encode("utf-16-le"),
    "UTF-16, big-endian": lambda text: codecs.BOM_UTF16_BE + text.encode("utf-16-be"),
    "blank lines": lambda text: ("\n" + text + "\n \n\n").encode(),
    "no final line feed": lambda text: text.rstrip().encode(),
    "indented in a mail": lambda text: ("Grüße\n  " + text.replace("\n", " \n  ") + "Ada").encode(),
    "DER": lambda text: base64.b64decode(text.split("-----")[2]),
    "capital hex digits": lambda text: (text[:71].upper() + text[71:]).encode(),
}


def tool(*words):
    done = subprocess.run([ROULETTE, *map(str, words)], capture_output=True, text=True, timeout=60)
    return done.returncode, done.stdout + done.stderr


class KeyFiles(Bundles):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.file, cls.private = (pathlib.Path(cls.folder.name, name) for name in ("pub", "key"))
        tool("key", "new", "--key", cls.private)
        cls.stranger = tool("key", "show", "--key", cls.private)[1]

    def setUp(self):
        self.operator = self.trusted + "\n" + self.forger().files["operator.pub.pem"].decode()

    def both(self, trust, due, *said):
        for code, out in (verified(self.whole, "--trust", str(trust)),
                          tool("verify", self.whole, "--trust", trust)):
            self.assertEqual(code, due, out)
            for part in said:
                self.assertIn(part, out)

    def ambiguous_files(self):
        line, _, key = self.operator.partition("\n")
        other_line, _, other_key = self.stranger.partition("\n")
        for why, texts in (
                ("does not match its key", [
                    other_line + "\n" + key, line + "\n" + other_key, line[:-1] + "\n" + key,
                    line + "0\n" + key, self.operator + other_line.lower()]),
                ("more than one key", [
                    key + other_key, self.stranger + self.operator, key + self.private.read_text(),
                    key + other_key.partition("\n")[2]])):
            for text in texts:
                yield why, text.encode()
                yield why, SAVED_AS["PowerShell"](text)
        yield "save the file as UTF-8", self.operator.encode("utf-16-le")
        yield "save the file as UTF-8", self.operator.encode() + self.stranger.encode("utf-16-le")

    def test_each_way_of_saving_it_gives_its_key(self):
        for name, saved in SAVED_AS.items():
            with self.subTest(name):
                self.file.write_bytes(saved(self.operator))
                self.both(self.file, 0, "signed by the trusted key")
                self.file.write_bytes(saved(self.stranger))
                self.both(self.file, 1, "the trusted key is " + self.stranger.split()[0])

    def test_a_file_that_could_mean_two_keys_is_refused(self):
        for why, content in self.ambiguous_files():
            with self.subTest(content):
                self.file.write_bytes(content)
                self.both(self.file, 64, why)

    def test_a_file_without_a_complete_key_is_refused(self):
        for text in ("", self.trusted, self.operator[:-30], self.operator.replace("=\n", "\n"),
                     self.operator + " " * 4096):
            with self.subTest(text[:200]):
                self.file.write_text(text)
                self.both(self.file, 64)

    def test_a_fingerprint_may_have_capital_digits_but_not_fewer(self):
        self.both(self.trusted.upper(), 0, "signed by the trusted key")
        self.both(self.trusted[:-1], 64, "not a valid fingerprint")

    def private_file(self, content, mode=0o600):
        file = self.file.with_name("private")
        file.write_bytes(content)
        file.chmod(mode)
        return file

    def test_a_private_key_stands_for_its_public_key(self):
        for name, saved in SAVED_AS.items():
            if name in ("key alone", "capital hex digits"):
                continue
            with self.subTest(name):
                file = self.private_file(saved(self.private.read_text()))
                if name in ("CR", "indented in a mail", "DER"):
                    self.both(file, 64)
                else:
                    self.both(file, 1, "the trusted key is " + self.stranger.split()[0])

    def test_a_private_key_is_refused_if_others_can_read_it_or_it_is_cut(self):
        text = self.private.read_text()
        for content in (text.encode(), SAVED_AS["PowerShell"](text)):
            self.both(self.private_file(content, 0o640), 64, "chmod 600")
        self.both(self.private_file((text[:60] + text[64:]).encode()), 64,
                  "not an Ed25519 private key")

    def test_governance_reads_a_person_s_key_by_the_same_rules(self):
        def init(content):
            self.file.write_bytes(content)
            return tool("govern", "init", self.file.with_name("rules"), "--key", self.private,
                        "--approvals", 1, "--person", f"ada:operator:{self.private}",
                        "--person", f"bob:approver:{self.file}")
        for why, content in self.ambiguous_files():
            code, out = init(content)
            self.assertEqual(code, 64, out)
            self.assertIn(why, out)
        code, out = init(SAVED_AS["PowerShell"](self.operator))
        self.assertEqual(code, 0, out)


if __name__ == "__main__":
    verify_bundle_test.SMALL_BUNDLE, ROULETTE = sys.argv.pop(1), sys.argv.pop(1)
    unittest.main()
