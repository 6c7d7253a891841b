#!/usr/bin/env python3
"""`roulette verify` on stored bundles that were changed, and then listed and signed again.

  verify_resealed_test.py ROULETTE [TEST ...]

Invariant: every hash and signature is valid unless the test says otherwise, so only the check that
the test is about can refuse the bundle.
"""
import json
import lzma
import pathlib
import subprocess
import sys
import tempfile
import unittest

from verify_bundle_test import Forger, auditor

ROULETTE = ""
RELEASED = pathlib.Path(__file__).resolve().parents[1] / "released/9151b64a"
NOT_AUTHENTIC, IN_PART = 1, 2


class Resealed(unittest.TestCase):
    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.path = pathlib.Path(scratch.name) / "bundle.tar"

    def opened(self, archive: bytes) -> Forger:
        self.path.write_bytes(archive)
        forger = Forger(self.path)
        forger.files.pop(auditor.TIME_STAMP, None)  # it is of the old signature
        return forger

    def released(self, name: str) -> Forger:
        return self.opened(lzma.decompress((RELEASED / (name + ".tar.xz")).read_bytes()))

    @staticmethod
    def views(forger: Forger) -> int:
        return int(json.loads(forger.files[auditor.MANIFEST])["views"])

    def gives(self, forger: Forger, code: int, words: str) -> None:
        self.path.write_bytes(forger.tar())
        done = subprocess.run([ROULETTE, "verify", self.path], capture_output=True, text=True,
                              timeout=120, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.assertIn(words, done.stdout + done.stderr)


class Runs(Resealed):
    def run_bundle(self, *without: str) -> Forger:
        forger = self.released("payout-pass")
        for name in without:
            del forger.files[name]
        return forger.remade(views=self.views(forger))

    def test_a_bundle_needs_its_manifest_and_its_signature(self) -> None:
        self.gives(self.run_bundle(), 0, "pass")
        for name in (auditor.MANIFEST, auditor.ENVELOPE):
            forger = self.run_bundle()
            del forger.files[name]
            self.gives(forger, NOT_AUTHENTIC, name + " is missing")

    def test_a_bundle_needs_its_views(self) -> None:
        self.gives(self.run_bundle("junit.xml"), NOT_AUTHENTIC, "junit.xml is missing")

    def test_a_time_stamp_is_checked_although_no_authority_is_required(self) -> None:
        forger = self.run_bundle()
        forger.files[auditor.TIME_STAMP] = b"any text"
        self.gives(forger.remade(views=self.views(forger)), NOT_AUTHENTIC, auditor.TIME_STAMP)

    def test_the_number_of_the_views_must_be_positive(self) -> None:
        for views in (0, -1):
            self.gives(self.run_bundle().remade(views=views), NOT_AUTHENTIC, "number of its views")


class Explorations(Resealed):
    def exploration(self, name: str = "exploration-pass") -> Forger:
        """Its runs are signed with the forger's key, since all must have one signer."""
        forger = self.released(name)
        for file in [file for file in forger.files if file.startswith("bundles/")]:
            run = self.opened(forger.files[file])
            forger.files[file] = run.remade(views=self.views(run)).tar()
        return forger

    def sealed(self, forger: Forger, views: int = 0) -> Forger:
        stated = json.loads(forger.files["explore.json"])
        tests = [{"id": cell["id"], "status": auditor.CELL_RESULTS[cell["status"]]}
                 for cell in stated["cells"]]
        forger.own_key()
        forger.list_files(views or self.views(forger))
        forger.seal(auditor.pretty(auditor.statement_of(
            forger, {"verdict": stated["verdict"], "invariants": tests})).encode())
        return forger

    def refused(self, forger: Forger, words: str) -> None:
        self.gives(self.sealed(forger), NOT_AUTHENTIC, words)

    def test_signing_again_changes_nothing(self) -> None:
        for verdict in ("pass", "fail"):
            self.gives(self.sealed(self.exploration("exploration-" + verdict)), 0,
                       "derived again from the records: " + verdict)

    def test_a_run_that_the_exploration_does_not_list(self) -> None:
        forger = self.exploration()
        forger.files["bundles/00003.tar"] = forger.files["bundles/00002.tar"]
        self.refused(forger, "bundles/00003.tar: explore.json lists no such run")

    def test_another_explored_file(self) -> None:
        forger = self.exploration()
        forger.files["experiment.yaml"] += b"\n# changed\n"
        self.refused(forger, "it names another explored file")

    def test_an_explored_file_that_is_not_an_experiment(self) -> None:
        forger = self.exploration()
        before = forger.sha256("experiment.yaml").encode()
        forger.files["experiment.yaml"] = b"title: Nothing else\n"
        forger.files["explore.json"] = forger.files["explore.json"].replace(
            before, forger.sha256("experiment.yaml").encode())
        self.refused(forger, "experiment.yaml:")

    def test_a_record_of_the_exploration_that_is_reformatted_or_invalid(self) -> None:
        for start, words in ((b"{ ", "not in the tool's canonical format"),
                             (b'{"note": 1,', "note")):
            forger = self.exploration()
            forger.files["explore.json"] = start + forger.files["explore.json"][1:]
            self.refused(forger, words)

    def test_a_reproduction_file_that_takes_the_name_of_a_view(self) -> None:
        forger = self.exploration("exploration-fail")
        forger.files["explore.json"] = forger.files["explore.json"].replace(b"reproduce-1.yaml",
                                                                            b"junit.xml")
        self.refused(forger, "junit.xml is not a valid name for a reproduction file")

    def test_views_that_are_missing_too_old_or_of_a_later_release(self) -> None:
        forger = self.exploration()
        self.gives(self.sealed(forger, 3), NOT_AUTHENTIC, "older than any exploration")
        self.gives(self.sealed(forger, auditor.VIEWS_NUMBER + 1), IN_PART, "report.html")
        forger = self.exploration()
        del forger.files["junit.xml"]
        self.refused(forger, "junit.xml is missing")


if __name__ == "__main__":
    ROULETTE = sys.argv.pop(1)
    unittest.main()
