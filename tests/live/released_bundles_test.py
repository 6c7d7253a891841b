"""The bundles of earlier releases stay authentic, and nobody gains by their older rules.

tests/released/COMMIT/bundles.json names each bundle that the build of that commit made, with its
verdict and with the result under today's rules. Unpacked, a run's bundle is also its folder.

Invariant: the bundles are never made again, so the readers must keep reading their records.
"""
import json
import lzma
import shutil
import sys
import time
import unittest

import run_tool
from released_samples import call, reads_bundles, unpack
from run_tool import ROOT, TOOL

sys.path.append(str(ROOT / "tests/unit"))
from verify_bundle_test import verified  # noqa: E402

RESULTS = ("pass", "inconclusive", "fail")  # the worst last
EXIT_CODES = {"pass": 0, "fail": 1, "inconclusive": 2}
OLD_WORDING = 6  # up to this one, only the signature covers a bundle's sentences


def plain(packed, folder):
    (folder / "old.tar").write_bytes(lzma.decompress(packed.read_bytes()))
    return folder / "old.tar"


def by_both_verifiers(path, *flags):
    """The exit code and the output of each. The Python verifier runs in this process, because
    compiling it and building its tables takes longer than verifying most of these bundles."""
    done = call(path.parent, TOOL, "verify", path, *flags)
    return (done.returncode, done.said), verified(path, *flags)


class Sample:
    def __init__(self, packed, folder, expected):
        self.verdict, self.today = expected["verdict"], expected["today"]
        self.worse = max(self.verdict, self.today, key=RESULTS.index)
        self.shows_recovery = self.worse == "pass" and expected.get("shows_recovery", True)
        self.folder, self.bundle = folder, plain(packed, folder)
        unpack(self.bundle, folder / "runs")
        self.run = run_tool.run_folder(folder / "runs")
        self.stated = json.loads((self.run / "verdict.json").read_text())
        self.has_old_wording = self.stated.get("wording", 1) <= OLD_WORDING

    def call(self, *words):
        return call(self.folder, *words)


class ReleasedRuns(unittest.TestCase):
    def names_both_results(self, sample, said):
        if sample.verdict == sample.today:
            self.assertNotIn("under today's rules", said)
        else:
            self.assertRegex(said, f"judged the run: {sample.verdict}; under today.{{1,6}}s "
                             f"rules [0-9]+: {sample.today}")

    def verifies(self, sample, bundle, *flags):
        (code, said), (python_code, python_said) = by_both_verifiers(bundle, *flags)
        self.assertEqual((code, python_code), (0, 0), said + python_said)
        self.assertIn(f"verdict stated: {sample.verdict};", python_said)
        self.assertNotIn("not checked here: the safety claims", python_said)
        self.assertIn(f"verdict, derived again from the records: {sample.today}", said)
        if bundle == sample.bundle and sample.has_old_wording:
            self.assertRegex(said, f"stated and signed under rules [0-9]+: {sample.verdict}")
            self.assertIn("covered by the signature only", said)
        self.names_both_results(sample, said)

    @reads_bundles("run")
    def test_verify(self, packed, folder, expected):
        sample = Sample(packed, folder, expected)
        self.verifies(sample, sample.bundle, *expected.get("flags", []))

    @reads_bundles("run")
    def test_judge(self, *stored):
        sample = Sample(*stored)
        done = sample.call(TOOL, "judge", sample.run, "--json")
        self.assertEqual(done.returncode, EXIT_CODES[sample.worse], done.said)
        self.assertNotIn("differs from this verdict", done.stderr)
        self.names_both_results(sample, done.stderr)
        judged = json.loads(done.stdout)
        self.assertEqual(judged["verdict"], sample.worse)
        self.assertEqual(set(sample.stated) - set(judged), set())
        self.assertIn("points_tested", judged["coverage"])

    @reads_bundles("run")
    def test_bundle_again(self, *stored):
        sample = Sample(*stored)
        if sample.has_old_wording:
            (sample.run / "report.html").write_text("the page of an earlier release\n")
        again = sample.folder / "again.tar"
        self.assertEqual(sample.call(TOOL, "key", "new").returncode, 0)
        words = (TOOL, "bundle", sample.run, "--out", again, "--web", "/nonexistent")
        if "masked" not in json.loads((sample.run / "journal.json").read_text()):
            self.assertIn("--unmasked", sample.call(*words).said)
            self.assertFalse(again.exists())
        done = sample.call(*words, "--unmasked")
        self.assertEqual(done.returncode, 0, done.said)
        self.assertNotIn(b"the page of an earlier release", again.read_bytes())
        self.verifies(sample, again)
        continuity, = (one for one in run_tool.report_in(again)["controls"]["entries"]
                       if one["reference"] == "500.16")
        self.assertEqual((bool(continuity["evidence"]), bool(continuity["against"])),
                         (sample.shows_recovery, sample.worse == "fail"), continuity)

    @reads_bundles("run")
    def test_worse_counts(self, *stored):
        sample = Sample(*stored)
        year = sample.folder / "year"
        year.mkdir()
        journal = json.loads((sample.run / "journal.json").read_text())
        ran_in = time.gmtime(journal["end"]).tm_year
        last_day = f"{ran_in}-12-31"
        shutil.copy(sample.bundle, year)
        (year / "programme.yaml").write_text(json.dumps({
            "format": "roulette-programme", "version": 1, "title": "Earlier releases",
            "from": f"{ran_in}-01-01", "to": last_day,
            "services": {"payouts": {"operated_by": "Ana Example", "test_every_days": 366,
                                     "recovery_objective_s": 60}},
            "tests": [{"bundle": "old.tar", "service": "payouts", "tested_by": "Ben Example",
                       "reason": "quarterly test"}]}))
        done = sample.call(TOOL, "programme", year, "--as-of", last_day)
        self.assertIn("1 verified test of", done.said)
        tests = json.loads((year / "programme.json").read_text())["tests"]
        self.assertEqual([test["verdict"] for test in tests], [sample.worse])
        if sample.worse != "pass":
            done = sample.call(TOOL, "run", sample.run / "experiment.yaml", "--runs",
                               sample.folder / "new", "--baseline", sample.bundle)
            self.assertIn(f"cannot be a baseline: its verdict is {sample.worse}", done.said)
            self.names_both_results(sample, done.said)


class ReleasedOthers(unittest.TestCase):
    def verifies(self, path, expected, *patterns):
        for code, said in by_both_verifiers(path, *expected["flags"]):
            self.assertEqual(code, 0, said)
            for pattern in patterns:
                self.assertRegex(said, pattern)
            self.assertNotIn("under today's rules", said)

    @reads_bundles("exploration")
    def test_explorations(self, packed, folder, expected):
        self.verifies(plain(packed, folder), expected,
                      f"verdict(, derived.*| stated): {expected['verdict']}")

    @reads_bundles("ceremony")
    def test_ceremonies(self, packed, folder, expected):
        self.verifies(plain(packed, folder), expected,
                      f"without a ceremony: {expected['missing']}\\b")

    @reads_bundles("canary")
    def test_canaries(self, packed, folder, expected):
        unpack(packed, folder)
        self.verifies(folder / packed.name.split(".")[0], expected,
                      *(f"(?m)^({result}: {count}$|segments stated:.* {count} {result})"
                        for result, count in expected["segments"].items()))


if __name__ == "__main__":
    run_tool.main()
