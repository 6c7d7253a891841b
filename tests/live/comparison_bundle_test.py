"""A real comparison of two tiny signers, and its bundle.

Invariant: a forger has the operator's key and renews every hash and signature, so each forgery is
noticed only by the check that the test names.
"""
import json
import pathlib
import shutil
import subprocess
import tarfile
import unittest

import tiny_signers
from exploration_bundle_test import Forger, auditor, verified, write_forgers_key
from ports import free_ports
from run_tool import PATIENCE, TOOL, fresh_runs, main

RATE_PER_S, DURATION_S = 1, 8


class ComparisonForger(Forger):
    def signed(self):
        stated = json.loads(self.files["compare.json"])
        self.list_files(auditor.VIEWS_NUMBER)
        tests = [{"id": one["name"], "status": one["verdict"]} for one in stated["schemes"]]
        self.files["experiment.yaml"] = self.files["compare.json"]
        statement = auditor.statement_of(self, {"verdict": stated["verdict"], "invariants": tests})
        del self.files["experiment.yaml"]
        statement["predicate"]["configuration"][0]["name"] = self.run + "/compare.json"
        self.seal(auditor.pretty(statement).encode())
        return self.tar()


class Comparison(unittest.TestCase):
    @classmethod
    def expect(cls, code, *words):
        done = subprocess.run([TOOL, *words], cwd=cls.folder, text=True, capture_output=True,
                              stdin=subprocess.DEVNULL, timeout=50 * PATIENCE)
        assert done.returncode == code, done.stdout + done.stderr
        return done.stdout + done.stderr

    @classmethod
    def setUpClass(cls):
        cls.folder = fresh_runs("comparison-bundle")
        write_forgers_key(cls.folder)
        port, = free_ports(1)
        pause = {"target": "member", "trigger": {"at_ms": 1500}, "signal": "SIGSTOP",
                 "recover": {"how": "continue", "after_ms": 2000}}
        for name in ("old", "new"):
            tiny_signers.write_experiment(
                cls.folder / f"{name}.yaml", {"signer": tiny_signers.part(port)}, ["signer"], port,
                workload={"rate_per_s": RATE_PER_S, "duration_s": DURATION_S, "undisturbed_s": 1},
                faults=[pause])
        cls.expect(0, "compare", "old.yaml", "new.yaml", "--out", "out", "--runs", "runs")
        cls.expect(0, "bundle", "out", "--key", "operator.pem")
        cls.stated = json.loads((cls.folder / "out/compare.json").read_text())

    def refused(self, forger, words):
        (self.folder / "forged.tar").write_bytes(forger.signed())
        self.assertIn(words, self.expect(1, "verify", "forged.tar"))

    def forger(self):
        return ComparisonForger(self.folder / "out.tar")

    def test_only_the_load_counts_and_it_supports_no_p99_and_no_rank(self):
        old, new = self.stated["schemes"]
        run = pathlib.Path(old["repeats"][0]["folder"])
        all_requests = json.loads((run / "verdict.json").read_text())["load"]["settled"]
        self.assertAlmostEqual(old["settled"], RATE_PER_S * DURATION_S, delta=1)
        self.assertGreater(all_requests, old["settled"] + 2, "the run had heartbeats")
        self.assertEqual(old["p99_ms"], {"undisturbed": None, "disturbed": None})
        self.assertEqual(new["rank"], "not-ranked")

    def test_verify_derives_the_figures_again(self):
        (self.folder / "same.tar").write_bytes(self.forger().signed())
        self.assertEqual(json.loads(self.expect(0, "verify", "same.tar", "--json"))["comparison"],
                         self.stated)
        self.assertIn((self.folder / "out/compare.txt").read_text(),
                      self.expect(0, "verify", "out.tar"))

    def test_the_script_declines_it_and_verifies_its_runs(self):
        code, said = verified(self.folder / "out.tar")
        self.assertEqual((code, "verify each run in bundles/" in said), (2, True), said)
        with tarfile.open(self.folder / "out.tar") as archive:
            (self.folder / "1.tar").write_bytes(archive.extractfile("out/bundles/00001.tar").read())
        self.assertEqual(verified(self.folder / "1.tar")[0], 0)

    def test_a_changed_figure_or_view(self):
        for name, old, new in (("compare.json", b'"not-ranked"', b'"shorter"'),
                               ("report.html", b"are not ranked", b"are the same")):
            forger = self.forger()
            forger.files[name] = forger.files[name].replace(old, new)
            self.refused(forger, name + " does not follow from the records")

    def test_a_run_that_is_missing_added_repeated_or_of_the_other_variant(self):
        first, second = (self.forger().files[f"bundles/0000{i}.tar"] for i in (1, 2))
        for runs, words in (((first,), "bundles/00002.tar is missing"),
                            ((first, second, second), "bundles/00003.tar does not belong"),
                            ((first, first), "this run is listed twice"),
                            ((second, first), "compare.json does not follow from the records")):
            forger = self.forger()
            del forger.files["bundles/00002.tar"]
            forger.files.update({f"bundles/0000{i}.tar": run for i, run in enumerate(runs, 1)})
            self.refused(forger, words)

    def test_a_comparison_that_was_edited_is_not_bundled(self):
        edited = shutil.copytree(self.folder / "out", self.folder / "edited") / "compare.json"
        edited.write_text(edited.read_text().replace('"not-ranked"', '"shorter"'))
        self.assertIn("compare.json does not follow from the records of its runs",
                      self.expect(2, "bundle", "edited", "--key", "operator.pem"))
        self.assertFalse((self.folder / "edited.tar").exists())


if __name__ == "__main__":
    main()
