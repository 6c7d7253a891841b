#!/usr/bin/env python3
"""`roulette verify` on stored bundles that were changed, and then listed and signed again.

  verify_resealed_test.py ROULETTE [TEST ...]

Invariant: every hash and signature is valid unless the test says otherwise, so only the check that
the test is about can refuse the bundle.
"""
import base64
import json
import lzma
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest
from typing import Any, Callable, Dict, List

from verify_bundle_test import FORGER_SEED, Forger, auditor, verified

ROULETTE = ""
RELEASED = pathlib.Path(__file__).resolve().parents[1] / "released/9151b64a"
NOT_AUTHENTIC, IN_PART, NOT_CONFIRMED, NOT_BUNDLED = 1, 2, 2, 2
PKCS8_START = bytes.fromhex("302e020100300506032b657004220420")


def write_folder(folder: pathlib.Path, files: Dict[str, bytes]) -> None:
    if folder.exists():
        shutil.rmtree(folder)
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(text)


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


class ResealedExploration(Resealed):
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


class Explorations(ResealedExploration):
    def test_signing_again_changes_nothing(self) -> None:
        for verdict in ("pass", "fail"):
            self.gives(self.sealed(self.exploration("exploration-" + verdict)), 0,
                       "derived again from the records: " + verdict)

    def test_failed_runs_that_are_relabelled_do_not_confirm_a_pass(self) -> None:
        forger = self.exploration("exploration-fail")
        stated = json.loads(forger.files["explore.json"])
        for number, listed in enumerate(stated["runs"], 1):
            if listed["verdict"] == "fail":
                run = self.opened(forger.files["bundles/%05d.tar" % number])
                verdict = json.loads(run.files["verdict.json"]) | {"verdict": "inconclusive"}
                run.files["verdict.json"] = (json.dumps(verdict, indent=2) + "\n").encode()
                forger.files["bundles/%05d.tar" % number] = run.remade(views=self.views(run)).tar()
                listed["verdict"] = "inconclusive"
        for cell in stated["cells"]:
            cell["status"] = "held"
        stated["verdict"] = "pass"
        forger.files["explore.json"] = (json.dumps(stated, indent=2) + "\n").encode()
        self.path.write_bytes(self.sealed(forger).tar())
        code, out = verified(self.path)
        self.assertEqual(code, NOT_CONFIRMED, out)
        self.assertIn("has a violation", out)
        done = subprocess.run([ROULETTE, "verify", self.path], capture_output=True, check=False)
        self.assertIn(done.returncode, (NOT_AUTHENTIC, NOT_CONFIRMED), done.stdout)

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


class DoctoredExploration(ResealedExploration):
    """The stored exploration that passed, to be edited."""

    def setUp(self) -> None:
        super().setUp()
        self.forger = self.exploration()
        self.stated = json.loads(self.forger.files["explore.json"])
        self.cells = {cell["id"]: cell for cell in self.stated["cells"]}

    def doctored(self) -> Forger:
        self.forger.files["explore.json"] = (json.dumps(self.stated, indent=2) + "\n").encode()
        return self.forger

    def before_its_cells_were_tried(self) -> None:
        del self.forger.files["bundles/00002.tar"], self.stated["runs"][1]
        self.stated["verdict"] = "inconclusive"
        for cell in self.stated["cells"]:
            cell.update(status="not-tried", run="", rule=0)

    def change_file(self, section: str, **keys: object) -> None:
        file = json.loads(self.forger.files["experiment.yaml"])
        file["extensions"][0][section].update(keys)
        self.forger.files["experiment.yaml"] = json.dumps(file).encode()
        self.stated["experiment_sha256"] = self.forger.sha256("experiment.yaml")

    def relabel(self, cell: Dict[str, Any], **labels: str) -> None:
        old = cell["id"]
        cell.update(labels)
        cell["id"] = labels.get("id", "{point}/{fault}/{target}".format(**cell))
        for run in self.stated["runs"]:
            run["cells"] = [cell["id"] if name == old else name for name in run["cells"]]

    def call(self, code: int, *words: object) -> str:
        done = subprocess.run([ROULETTE, *map(str, words)], capture_output=True, text=True,
                              timeout=120, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def bundle(self, code: int) -> str:
        """Seals it with new views. `roulette bundle` refuses what `roulette verify` would."""
        folder, key = self.path.with_name("exploration"), self.path.with_name("key.pem")
        files = {name: self.doctored().files[name] for name in ("explore.json", "experiment.yaml")}
        for number, run in enumerate(self.stated["runs"], 1):
            if run["verdict"] == "error":
                continue
            records = self.opened(self.forger.files["bundles/%05d.tar" % number]).files
            files.update({run["folder"] + "/" + name: text for name, text in records.items()})
        write_folder(folder, files)
        key.write_text("-----BEGIN {0}-----\n{1}\n-----END {0}-----\n".format(
            "PRIVATE KEY", base64.b64encode(PKCS8_START + FORGER_SEED).decode()))
        key.chmod(0o600)
        return self.call(code, "bundle", folder, "--key", key, "--out", self.path, "--unmasked")

    def accepted(self, verdict: str, exit_code: int = 0) -> List[str]:
        """Returns the lines of `roulette verify`."""
        self.bundle(0)
        printed = self.call(exit_code, "verify", self.path)
        self.assertIn("derived again from the records: " + verdict, printed)
        return printed.splitlines()


class DoctoredCells(DoctoredExploration):
    """The operator edits explore.json or the explored file. The runs stay as they were."""
    KILL_BEFORE = "signer.send(28121).before/SIGKILL/sender"
    PAUSE_AFTER = "signer.send(28121).after/SIGSTOP/sender"

    def test_cells_in_another_order_and_rank_than_the_planner_gives(self) -> None:
        self.stated["cells"].reverse()
        self.stated["rows"].reverse()
        for rank, cell in enumerate(self.stated["cells"], 1):
            cell.update(danger=rank, cost_ms=rank)
        self.accepted("pass")

    def test_cells_that_the_planner_does_not_make(self) -> None:
        self.before_its_cells_were_tried()
        self.cells[self.KILL_BEFORE]["faults"][0]["recover"]["after_ms"] = 700
        added = json.loads(json.dumps(self.cells[self.PAUSE_AFTER]))
        added["faults"][0]["trigger"] = {"point": "signer.send(28121).before"}
        self.relabel(added, point="signer.send(28121).before")
        self.stated["cells"].append(added)
        self.accepted("inconclusive")

    def test_an_untried_cell_that_is_removed_is_not_checked_and_that_is_said(self) -> None:
        self.before_its_cells_were_tried()
        self.stated["cells"].remove(self.cells[self.KILL_BEFORE])
        self.assertIn("\nnot checked: whether the plan is complete",
                      "\n".join(self.accepted("inconclusive")))

    def test_a_scope_that_the_cells_contradict(self) -> None:
        self.change_file("explore", skip=["duplicate", "late-retry", "SIGSTOP"])
        self.refused(self.doctored(), "is not of the explored file: `explore.skip` lists SIGSTOP")

    def test_a_heavier_load_than_the_runs_had(self) -> None:
        self.change_file("workload", rate_per_s=3000)
        self.refused(self.doctored(), "the run has another `workload` than the explored file")

    def test_a_violated_cell_that_is_removed(self) -> None:
        self.forger = self.exploration("exploration-fail")
        self.stated = json.loads(self.forger.files["explore.json"])
        violated, = self.stated["findings"].pop()["cells"]
        self.stated["cells"] = [cell for cell in self.stated["cells"] if cell["id"] != violated]
        for run in self.stated["runs"]:
            run["cells"] = [name for name in run["cells"] if name != violated]
        self.refused(self.doctored(), "the run's faults are not those of its cells")

    def test_labels_that_claim_other_faults_than_the_run_injected(self) -> None:
        cell = self.cells[self.KILL_BEFORE]
        true = {label: cell[label] for label in ("id", "point", "fault", "target")}
        for label, claim, words in (("point", "signer.fsync.before", "are at another point"),
                                    ("fault", "power-loss", "are of another kind"),
                                    ("target", "receiver", "have another target"),
                                    ("id", true["id"] + "/twice", "is that of other faults")):
            self.relabel(cell, **{label: claim})
            self.refused(self.doctored(), words)
            self.relabel(cell, **true)

    def test_one_fault_that_holds_two_cells(self) -> None:
        held = self.cells[self.KILL_BEFORE]
        self.stated["cells"].append({**held, "point": held["point"] + " #2",
                                     "id": held["point"] + " #2/SIGKILL/sender"})
        self.stated["runs"][1]["cells"].append(self.stated["cells"][-1]["id"])
        self.refused(self.doctored(), "the run's faults are not those of its cells")

    def test_a_held_cell_of_an_earlier_release_that_names_another_fault(self) -> None:
        self.cells[self.KILL_BEFORE]["rule"] += 1
        self.gives(self.sealed(self.doctored()), NOT_CONFIRMED,
                   "is listed as held, but the run has other faults")

    def test_an_exploration_that_is_called_complete(self) -> None:
        self.before_its_cells_were_tried()
        self.stated.update(verdict="pass", ending="every cell was tried")
        self.gives(self.sealed(self.doctored()), NOT_CONFIRMED, "not every cell has held")
        self.stated["cells"] = []
        self.gives(self.sealed(self.doctored()), NOT_CONFIRMED, "not every cell has held")


class DoctoredRuns(DoctoredExploration):
    """Each run is judged again after a change, so its verdict is true of its records."""

    def change_run(self, number: int, change: Callable[[Forger], object], like: int = 0) -> None:
        run = self.opened(self.forger.files["bundles/%05d.tar" % (like or number)])
        run.files.pop("audit.ndjson", None)  # it names the records as they were
        run.json("journal.json", lambda journal: journal["records"].pop("audit.ndjson", None))
        change(run)
        folder = self.path.with_name("run")
        write_folder(folder, run.remade().files)
        if json.loads(run.files["journal.json"])["version"] > 3:
            (folder / "verdict.json").unlink()  # its rules are older than such a journal
        run.files["verdict.json"] = subprocess.run(
            [ROULETTE, "judge", folder, "--json"], capture_output=True, timeout=120,
            check=False).stdout
        self.forger.files["bundles/%05d.tar" % number] = run.remade().tar()

    def add_inconclusive_run(self, **facts: object) -> None:
        """The exploration still says pass: the cell that stands for the doubt is left out."""
        def change(run: Forger) -> None:
            run.files["experiment.yaml"] = run.files["experiment.yaml"].replace(b"explore-run:2",
                                                                                b"explore-run:3")
            run.json("journal.json", lambda journal: journal.update(facts))
        self.change_run(3, change, like=2)
        self.stated["runs"].append({**self.stated["runs"][1], "folder": "runs/third",
                                    "verdict": "inconclusive"})

    def test_a_pass_with_a_lasting_doubt(self) -> None:
        doubt = "says pass, but run 3 left a doubt that no other run can remove: run-problem"
        self.add_inconclusive_run(problems=["a part did not stop"])
        self.assertIn("PASS NOT CONFIRMED: explore.json " + doubt,
                      self.accepted("inconclusive", NOT_CONFIRMED))
        found = json.loads(self.call(NOT_CONFIRMED, "verify", self.path, "--json"))
        self.assertEqual((found["verdict"], len(found["exploration"]["against_pass"])),
                         ("pass", 1))

    def test_a_pass_although_a_stop_rule_was_broken(self) -> None:
        self.add_inconclusive_run(interrupted=True, interruption="stop condition: error_rate")
        self.assertIn("PASS NOT CONFIRMED: explore.json says pass, but run 3 was stopped for what "
                      "the system did: stop condition: error_rate",
                      self.accepted("inconclusive", NOT_CONFIRMED))

    def test_later_runs_make_up_for_one_that_the_operator_stopped(self) -> None:
        self.add_inconclusive_run(interrupted=True, interruption="interrupted by a signal")
        self.assertIn("not covered: the end of run 3, which was stopped: interrupted by a signal",
                      self.accepted("pass"))

    def test_the_operator_s_stop_excuses_only_the_problems_that_follow_it(self) -> None:
        def stopped_with(after_stop: List[str]) -> None:
            self.setUp()
            self.add_inconclusive_run(version=4, interrupted=True, stopped_by="signal",
                                      problems=["a stall"], problems_after_stop=after_stop)
        stopped_with(["a stall"])
        self.accepted("pass")
        stopped_with([])
        doubt = "run 3 left a doubt that no other run can remove: run-problem"
        self.assertIn("PASS NOT CONFIRMED: explore.json says pass, but " + doubt,
                      self.accepted("inconclusive", NOT_CONFIRMED))

    def test_a_pass_with_a_run_that_has_no_records(self) -> None:
        self.stated["runs"].append({**self.stated["runs"][1], "folder": "", "verdict": "error"})
        self.assertIn("PASS NOT CONFIRMED: explore.json says pass, but run 3 has no records, and "
                      "no audit log confirms that it ended with an error",
                      self.accepted("inconclusive", NOT_CONFIRMED))

    def test_a_run_with_a_floor_of_its_own(self) -> None:
        self.change_run(2, lambda run: run.json(
            "experiment.yaml", lambda file: file["extensions"][0].update(floor={"settled": 0})))
        self.assertIn("the run is not derived from the explored file", self.bundle(NOT_BUNDLED))


if __name__ == "__main__":
    ROULETTE = sys.argv.pop(1)
    unittest.main()
