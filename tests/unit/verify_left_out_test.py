#!/usr/bin/env python3
"""Both verifiers on stored bundles, beside an audit log from outside and under today's rules.

  verify_left_out_test.py SMALL_BUNDLE ROULETTE
"""
import json
import lzma
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

import verify_bundle_test
import verify_segments_test
from verify_audit_test import Story
from verify_bundle_test import Bundles, Forger, auditor, verified

RELEASED = pathlib.Path(__file__).resolve().parents[1] / "released"
ROULETTE = ""


class Stored(Bundles):
    def setUp(self):
        self.here = pathlib.Path(tempfile.mkdtemp(dir=self.folder.name))
        governed = Forger(pathlib.Path(self.folder.name) / "governed.tar")
        self.log = Story(governed.files[auditor.AUDIT])

    def released(self, name):
        path = self.here / "stored.tar"
        path.write_bytes(lzma.decompress((RELEASED / (name + ".tar.xz")).read_bytes()))
        return path

    def both(self, path, code, *words):
        done = subprocess.run([ROULETTE, "verify", path, *words], capture_output=True, text=True,
                              timeout=120, check=False,
                              env={**os.environ, "ROULETTE_GOVERN": str(self.here)})
        answers = [(done.returncode, done.stdout + done.stderr), verified(path, *words)]
        for found, said in answers:
            self.assertEqual(found, code, said)
        return [said for _, said in answers]

    def with_log(self, path, left_out):
        (self.here / auditor.AUDIT).write_bytes(b"".join(line + b"\n" for line in self.log.lines))
        for said in self.both(path, 2 if left_out else 0, "--audit-log", str(self.here)):
            self.assertEqual("LEFT OUT" in said, left_out, said)


class AuditLog(Stored):
    def renew(self, folder, exit_code=0):
        begun = self.log.add("ada", "provisioned", command="renew", folder=folder)
        self.log.add("ada", "provisioned", command="renew", begun=begun, exit_code=exit_code)

    def test_a_renewal_that_the_bundle_lacks(self):
        path = self.released("9151b64a/ceremony-complete")
        folder = "/srv/" + Forger(path).run
        self.renew(folder)
        self.renew(folder, exit_code=2)
        self.renew("/srv/another")
        self.with_log(path, left_out=False)
        self.renew(folder + "/")
        self.with_log(path, left_out=True)
        self.both(path, 0)  # the variable alone does not name a log

    def test_a_folder_whose_name_no_archive_can_have(self):
        forger = Forger(self.released("9151b64a/ceremony-complete"))
        results = auditor.KeyHistory(json.loads(forger.files[auditor.CEREMONIES])).results
        forger.run = "Z_rich_" + "k" * 65 + "_" + "k" * 5
        forger.files.pop(auditor.TIME_STAMP, None)
        forger.own_key()
        forger.list_files()
        forger.seal(auditor.pretty(auditor.statement_of(forger, results)).encode())
        (self.here / "renamed.tar").write_bytes(forger.tar())
        for left_out in (False, True):
            self.renew("/srv/Zürich " + "k" * 90)
            self.with_log(self.here / "renamed.tar", left_out)

    def test_a_run_that_was_cut_from_the_end_of_an_exploration(self):
        path = self.released("9151b64a/exploration-fail")
        stated = json.loads(Forger(path).files[auditor.EXPLORATION])
        for name, left_out in (("another", False), (stated["id"], True)):
            self.log.run(self.log.plan("bob", "carol"),
                         tags=["explore:" + name, "explore-run:%d" % (len(stated["runs"]) + 1)])
            self.with_log(path, left_out)

    def test_a_damaged_log_does_not_accuse_the_bundle(self):
        (self.here / auditor.AUDIT).write_bytes(b"\n".join([*self.log.lines, b"{}", b""]))
        for said in self.both(self.released("e49602c/system-pass"), 2, "--audit-log",
                              str(self.here)):
            self.assertNotIn("NOT AUTHENTIC", said)


class Canary(Stored):
    chain = verify_segments_test.Segments.chain
    link, bundle = verify_segments_test.Segments.link, verify_segments_test.Segments.bundle

    def test_a_segment_that_today_s_rules_do_not_pass(self):
        self.runs = {name: Forger(self.released("e49602c/system-" + name)).remade(views=1)
                     for name in ("pass", "open-order")}
        self.chain({})
        for said in self.both(self.out, 0):
            self.assertNotIn("under today's rules", said)
        self.chain({}, {"of": "open-order"})
        self.assertRegex(self.both(self.out, 0)[0], r"under today's rules.*2\b.*: inconclusive")


if __name__ == "__main__":
    verify_bundle_test.SMALL_BUNDLE, ROULETTE = sys.argv.pop(1), os.path.abspath(sys.argv.pop(1))
    unittest.main()
