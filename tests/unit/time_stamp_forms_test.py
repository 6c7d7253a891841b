"""Time stamps and certificates in the forms that authorities produce and auditors download.

  time_stamp_forms_test.py SMALL_BUNDLE ROULETTE
"""
import base64
import functools
import hashlib
import os
import pathlib
import subprocess
import sys
import tarfile
import tempfile
import time
import unittest

import verify_bundle_test
from scripted_year import Year
from verify_bundle_test import Bundles, Forger, auditor, verified

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "live"))
from time_authority import TimeStampAuthority  # noqa: E402

ROULETTE = ""
HASH_NUMBERS = {"sha256": 1, "sha384": 2, "sha512": 3, "sha224": 4, "sha3_256": 8}


def der(tag, *parts):
    body = b"".join(parts)
    size = len(body).to_bytes(2, "big").lstrip(b"\0")
    return bytes([tag, len(body)] if len(body) < 128 else [tag, 0x80 + len(size), *size]) + body


GRANTED = der(0x30, der(2, b"\0"))
REJECTED = der(0x30, der(0x30, der(2, b"\2"), der(0x30, der(12, b"quota used up\x1b[2J")),
                         der(3, b"\7\x80")))


@functools.cache
def rsa_key(folder_name):
    """Making one takes a third of a second. Authorities of the same test differ in their folder's
    name, and so in their key."""
    return subprocess.run(["openssl", "genrsa", "2048"], check=True, capture_output=True,
                          timeout=60).stdout


class CmsAuthority(TimeStampAuthority):
    """Has an RSA key under a root, and signs with `openssl cms`, which has more forms than `ts`."""

    def __init__(self, folder, usage="critical,timeStamping"):
        folder.mkdir()
        self.folder, self.flags = folder, ["-cades"]
        self.root, self.certificate = folder / "root.pem", folder / "tsa.pem"
        self.openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                     "-nodes", "-subj", "/CN=root", "-keyout", folder / "root.key",
                     "-out", self.root)
        (folder / "key.pem").write_bytes(rsa_key(folder.name))
        self.openssl("req", "-x509", "-key", folder / "key.pem", "-subj", "/CN=tsa",
                     "-CA", self.root, "-CAkey", folder / "root.key",
                     "-addext", "basicConstraints=CA:false", "-addext", f"extendedKeyUsage={usage}",
                     "-out", self.certificate)

    def token(self, digest, algorithm="sha256"):
        name = der(6, bytes.fromhex("6086480165030402"), bytes([HASH_NUMBERS[algorithm]]))
        now = time.strftime("%Y%m%d%H%M%S.25Z", time.gmtime(time.time() + 2)).encode()
        (self.folder / "facts").write_bytes(der(
            0x30, der(2, b"\1"), der(6, b"\x2a\3\4"), der(0x30, der(0x30, name), der(4, digest)),
            der(2, b"\7"), der(0x18, now)))
        self.openssl("cms", "-sign", "-binary", "-nodetach", "-outform", "DER",
                     "-econtent_type", "1.2.840.113549.1.9.16.1.4", "-in", self.folder / "facts",
                     "-out", self.folder / "token", "-signer", self.certificate,
                     "-inkey", self.folder / "key.pem", *self.flags)
        return (self.folder / "token").read_bytes()

    def reply(self, query):
        return der(0x30, GRANTED, self.token(query[24:56]))


class Forms(Bundles):
    def setUp(self):
        self.here = pathlib.Path(tempfile.mkdtemp(dir=self.folder.name))
        self.year = Year(ROULETTE, pathlib.Path(self.folder.name), self.here)
        self.year.run("good", who=None)
        self.authority = CmsAuthority(self.here / "tsa")
        self.url = self.authority.serve(self)

    def verify(self, certificate, code):
        done = self.year.tool("verify", "good.tar", "--tsa", certificate)
        self.assertEqual(done.returncode, code, done.stdout)

    def both_verifiers_give(self, code, forger, stamp):
        """The manifest does not list the stamp, so anybody can replace it."""
        forger.files[auditor.TIME_STAMP] = stamp
        (self.here / "other.tar").write_bytes(forger.tar())
        done = self.year.tool("verify", "other.tar")
        self.assertEqual(done.returncode, code, done.stdout)
        independent, out = verified(self.here / "other.tar")
        self.assertEqual(independent, code, out)
        self.assertIn("statement.tsr: not a time stamp of" if code else
                      "not checked here: statement.tsr", out)

    def stamp_by_hand(self, algorithm="sha256", saved=lambda token: token, code=0, named=None):
        with tarfile.open(self.here / "good.tar") as bundle:
            envelope = next(bundle.extractfile(one).read() for one in bundle
                            if one.name.endswith("/statement.dsse.json"))
        token = self.authority.token(hashlib.new(algorithm, envelope).digest(), named or algorithm)
        (self.here / "stamp").write_bytes(saved(token))
        self.year.bundle("good", "--time-stamp", "stamp", code=code)

    def test_each_way_of_signing_verifies_and_cannot_be_edited(self):
        for flags in (["-keyopt", "rsa_padding_mode:pss"], ["-keyid"], ["-stream"],
                      ["-md", "sha512"], ["-md", "sha1"], ["-certfile", self.authority.root]):
            with self.subTest(flags):
                self.authority.flags = ["-cades", *flags]
                self.year.bundle("good", "--tsa-url", self.url)
                self.verify(self.authority.root, 0)
                self.assertEqual(verified(self.here / "good.tar")[0], 0)
                self.stamp_by_hand(saved=lambda token: token.replace(b".25Z", b".26Z"), code=64)

    def test_each_way_of_saving_a_stamp_gives_a_bundle_for_both_verifiers(self):
        for algorithm, saved in (
                ("sha384", lambda token: token),
                ("sha512", lambda token: base64.encodebytes(der(0x30, GRANTED, token))),
                ("sha256", lambda token: b"\x30\x80" + GRANTED + token + b"\0\0"),
                ("sha256", lambda token: b"-----BEGIN CMS-----\r\n" + base64.encodebytes(token) +
                 b"-----END CMS-----")):
            self.stamp_by_hand(algorithm, saved)
            self.verify(self.authority.root, 0)
            code, out = verified(self.here / "good.tar")
            self.assertEqual(code, 0, out)
        self.stamp_by_hand("sha224", code=64)
        for saved in (lambda token: b"", lambda token: token[:-1], lambda token: REJECTED,
                      lambda token: der(0x30, GRANTED, token) + b"\0"):
            self.stamp_by_hand(saved=saved, code=64)

    def test_a_stamp_counts_only_for_the_hash_function_that_it_names(self):
        self.stamp_by_hand("sha256", named="sha3_256", code=64)
        self.stamp_by_hand("sha256", named="sha512", code=64)

    def test_both_verifiers_use_the_hash_function_that_the_stamp_names(self):
        forger = Forger(self.here / "good.tar")
        for used, named, code in (("sha256", "sha256", 0), ("sha384", "sha384", 0),
                                  ("sha512", "sha512", 0), ("sha256", "sha3_256", 1),
                                  ("sha256", "sha512", 1), ("sha512", "sha384", 1),
                                  ("sha224", "sha224", 1), ("sha3_256", "sha3_256", 1)):
            with self.subTest(used=used, named=named):
                digest = hashlib.new(used, forger.files[auditor.ENVELOPE]).digest()
                token = self.authority.token(digest, named)
                self.both_verifiers_give(code, forger, der(0x30, GRANTED, token))

    def test_both_verifiers_take_the_digest_only_from_a_granted_token(self):
        forger = Forger(self.here / "good.tar")
        digest = hashlib.sha256(forger.files[auditor.ENVELOPE]).digest()
        token, other = self.authority.token(digest), self.authority.token(bytes(32))
        stamp = der(0x30, GRANTED, token)
        self.both_verifiers_give(0, forger, der(0x30, der(0x30, der(2, b"\1")), token))
        for number, wrong in enumerate((
                der(4, digest), token, stamp[:-1], stamp + b"\0", b"\x30\x80" * 5000,
                der(0x30, der(0x30, der(2, b"\2")), token), der(0x30, GRANTED, other, token),
                der(0x30, GRANTED, other))):
            with self.subTest(number):
                self.both_verifiers_give(1, forger, wrong)

    def test_each_way_of_saving_a_certificate_names_the_authority(self):
        self.year.bundle("good", "--tsa-url", self.url)
        file, openssl = self.here / "saved", self.authority.openssl
        stranger = TimeStampAuthority(self.here / "stranger").certificate
        for source, code in ((self.authority.root, 0), (self.authority.certificate, 0),
                             (stranger, 1)):
            for words in (["x509", "-in", source, "-outform", "DER"],
                          ["x509", "-in", source, "-text", "-trustout"],
                          ["crl2pkcs7", "-nocrl", "-certfile", source],
                          ["crl2pkcs7", "-nocrl", "-certfile", source, "-outform", "DER"]):
                openssl(*words, "-out", file)
                self.verify(file, code)
            pem = source.read_text()
            for content in (pem.encode("utf-16"), pem.replace("\n", "\r\n  ").encode("utf-8-sig"),
                            pem.replace("\n", "\\n").encode(), pem.split("-----")[2].encode()):
                file.write_bytes(content)
                self.verify(file, code)

    def test_a_file_without_a_whole_certificate_does_not_accuse_the_bundle(self):
        self.year.bundle("good", "--tsa-url", self.url)
        root, file = self.authority.root.read_text(), self.here / "saved"
        stranger = TimeStampAuthority(self.here / "stranger").certificate.read_text()
        for text in ("", "<html>", root[:-40], stranger + root[:99] + root[107:],
                     (self.here / "tsa/key.pem").read_text()):
            file.write_text(text)
            self.verify(file, 64)

    def test_a_certificate_with_a_damaged_begin_line_is_refused_by_its_line(self):
        self.year.bundle("good", "--tsa-url", self.url)
        root, file = self.authority.root.read_text(), self.here / "saved"
        for begin in ("----BEGIN CERTIFICATE-----", "-----BEGIN CERTIFICAT-----",
                      "-----BEGIN CERTIFICATE----", ""):
            file.write_text(root + root.replace("-----BEGIN CERTIFICATE-----", begin))
            done = self.year.tool("verify", "good.tar", "--tsa", file)
            self.assertEqual(done.returncode, 64, done.stdout)
            self.assertIn(f"ends in line {2 * len(root.splitlines())} has no valid BEGIN line",
                          " ".join((done.stdout + (done.stderr or "")).split()))

    def test_only_a_stamp_that_names_a_time_stamping_certificate_is_trusted(self):
        self.authority.flags = []
        self.year.bundle("good", "--tsa-url", self.url)
        self.verify(self.authority.root, 1)
        server = CmsAuthority(self.here / "server", usage="serverAuth")
        self.year.bundle("good", "--tsa-url", server.serve(self))
        self.verify(server.root, 1)

    def test_the_authority_s_own_reason_is_shown(self):
        for status, body, reasons in (
                (200, REJECTED, ["rejected", "algorithm", "quota used up"]),
                (400, REJECTED, ["400", "quota used up"]),
                (402, b'{"message": "no credit"}', ["402", "no credit"]),
                (200, b"<p>Sign in first", ["Sign in first"])):
            self.authority.respond = lambda _, answer=(status, body): answer
            said = self.year.bundle("good", "--tsa-url", self.url, code=2)
            self.assertNotIn("\x1b", said)
            for reason in reasons:
                self.assertIn(reason, said)
        self.authority.respond = lambda query: (201, self.authority.reply(query))
        self.year.bundle("good", "--tsa-url", self.url)


if __name__ == "__main__":
    verify_bundle_test.SMALL_BUNDLE, ROULETTE = sys.argv.pop(1), os.path.abspath(sys.argv.pop(1))
    unittest.main()
