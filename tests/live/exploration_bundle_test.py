"""The bundles of two real explorations of a tiny signer, in both verifiers.

Invariant: a forger has the operator's key and renews every hash and signature, so each forgery is
noticed only by the comparison that the test names.
"""
import base64
import copy
import json
import shutil
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

from ports import free_ports
from run_tool import PATIENCE, ROOT, TOOL, fresh_runs, main, run_folder

sys.path.insert(0, str(ROOT / "tests/unit"))
from verify_bundle_test import FORGER_SEED, Forger, auditor, verified  # noqa: E402

SIGNER = """
import os, signal, sys
sys.path.insert(0, sys.argv[1])
from json_server import serve
from toy_schemes import SCHEMES
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGCONT])  # so that it stays pending
def sign(request):
    is_confused = sys.argv[3] == "flawed" and signal.SIGCONT in signal.sigpending()
    digest = os.urandom(32) if is_confused else bytes.fromhex(request["digest"])
    return {"signature": SCHEMES["bip340"].sign(1, int(os.urandom(31).hex(), 16), digest).hex()}
serve(int(sys.argv[2]), {"/sign": sign, "/health": lambda _: {}})
"""
KILL = "(any time)/SIGKILL/signer"
ROLLBACK = "(any time)/rolled-back/signer"
NEVER_POINT = "signer.rename(never).before"
NEVER = NEVER_POINT + "/SIGKILL/signer"
PKCS8_START = bytes.fromhex("302e020100300506032b657004220420")


def experiment(port, flaw):
    url = "http://127.0.0.1:%d/" % port
    command = [sys.executable, "-B", "signer.py", str(ROOT / "chaos/experiments/signing"),
               str(port), flaw]
    signing = {"scheme": "bip340", "test_key": "%064x" % auditor.SECP256K1.g[0],
               "quorum": {"parts": ["signer"], "threshold": 1},
               "request": {"url": url + "sign", "body": {"digest": "{digest_hex}"},
                           "signature": "/signature"},
               "objectives": {"outage_ms": 30000}}
    return {"title": "A signer", "description": "It is " + flaw, "extensions": [{
        "name": "quorum-roulette", "version": 1, "workload": {"rate_per_s": 3, "duration_s": 20},
        "system": {"parts": {"signer": {"command": command, "ready": {"http": url + "health"}}},
                   "signing": signing},
        "explore": {"absence_ms": 1000, "pause_ms": 500,
                    "skip": ["SIGTERM", "rolling-restart", "overtake", "error-answer",
                             "reject-broadcast", "duplicate", "late-retry", "power-loss"]}}]}


def write_forgers_key(folder):
    key = folder / "operator.pem"
    key.write_text("-----BEGIN {0}-----\n{1}\n-----END {0}-----\n".format(
        "PRIVATE KEY", base64.b64encode(PKCS8_START + FORGER_SEED).decode()))
    key.chmod(0o600)
    return key


class ExplorationForger(Forger):
    def __init__(self, path):
        super().__init__(path)
        self.stated = json.loads(self.files["explore.json"])
        self.cells = {cell["id"]: cell for cell in self.stated["cells"]}

    def drop_cell(self, name):
        self.stated["cells"].remove(self.cells[name])
        for run in self.stated["runs"]:
            run["cells"] = [one for one in run["cells"] if one != name]

    def signed(self, verdict, views=auditor.VIEWS_NUMBER):
        self.stated["verdict"] = verdict
        # Left as it is when nothing changed: Python writes some fractions a digit shorter.
        if self.stated != json.loads(self.files["explore.json"]):
            self.files["explore.json"] = (json.dumps(self.stated, indent=2) + "\n").encode()
        self.list_files(views)
        tests = [{"id": cell["id"], "status": auditor.CELL_RESULTS[cell["status"]]}
                 for cell in self.stated["cells"]]
        statement = auditor.statement_of(self, {"verdict": verdict, "invariants": tests})
        self.seal(auditor.pretty(statement).encode())
        return self.tar()


class Explorations(unittest.TestCase):
    @classmethod
    def tool(cls, *words):
        return subprocess.run([TOOL, *map(str, words)], cwd=cls.folder, text=True,
                              capture_output=True, stdin=subprocess.DEVNULL, timeout=120 * PATIENCE)

    @classmethod
    def expect(cls, code, *words):
        done = cls.tool(*words)
        assert done.returncode == code, done.stdout + done.stderr
        return done.stdout + done.stderr

    @classmethod
    def bundle(cls, name, code=0):
        return cls.expect(code, "bundle", name, "--key", "operator.pem")

    @classmethod
    def explore(cls, name, port, code):
        file = experiment(port, name)
        if name == "correct":  # a rollback pauses the signer first, which the flawed one notices
            (cls.folder / "data").mkdir()
            (cls.folder / "data/share").write_text("It never changes.")
            file["extensions"][0]["system"]["parts"]["signer"]["data"] = {
                "dir": "data", "disposable": True}
        (cls.folder / (name + ".yaml")).write_text(json.dumps(file))
        cls.expect(code, "explore", name + ".yaml", "--out", name, "--minutes", 30)
        cls.bundle(name)

    @classmethod
    def add_unreached_cell(cls):
        """A copy of the correct exploration, with one more run in which a fault is not injected."""
        folder = shutil.copytree(cls.folder / "correct", cls.folder / "unreached")
        stated = json.loads((folder / "explore.json").read_text())
        kill, = [cell for cell in stated["cells"] if cell["id"] == KILL]
        file = json.loads((folder / kill["run"] / "secrets/experiment.yaml").read_text())
        never = {**kill["faults"][0], "trigger": {"point": NEVER_POINT}}
        file["tags"][1] = "explore-run:%d" % (len(stated["runs"]) + 1)
        closing = [cell for cell in stated["cells"] if cell["tier"] == "closing"]
        file["extensions"][0]["faults"] = [*kill["faults"], never,
                                           *(cell["faults"][0] for cell in closing)]
        file["extensions"][0]["sequence"]["wait_ms"] = 1000
        (cls.folder / "extra.yaml").write_text(json.dumps(file))
        cls.expect(0, "run", "extra.yaml", "--runs", "extra")
        shutil.move(run_folder(cls.folder / "extra"), folder / "runs/extra")
        like, = [run for run in stated["runs"] if run["folder"] == kill["run"]]
        stated["runs"].append({**like, "folder": "runs/extra", "verdict": "pass",
                               "cells": [KILL, NEVER, *(cell["id"] for cell in closing)]})
        stated["cells"].append({**kill, "id": NEVER, "point": NEVER_POINT, "faults": [never],
                                "run": "runs/extra", "rule": 1, "status": "not-reached"})
        (folder / "explore.json").write_text(json.dumps({**stated, "verdict": "inconclusive"}))
        cls.bundle("unreached")

    @classmethod
    def setUpClass(cls):
        cls.folder, ports = fresh_runs("exploration-bundle"), free_ports(2)
        (cls.folder / "signer.py").write_text(SIGNER)
        write_forgers_key(cls.folder)
        with ThreadPoolExecutor(1) as pool:
            flawed = pool.submit(cls.explore, "flawed", ports[0], 1)
            cls.explore("correct", ports[1], 0)
            cls.add_unreached_cell()
            flawed.result()

    def forger(self, name):
        return ExplorationForger(self.folder / (name + ".tar"))

    def both(self, name, *flags):
        done = self.tool("verify", name, *flags)
        return [(done.returncode, done.stdout + done.stderr), verified(self.folder / name, *flags)]

    def refused(self, archive, *words, python=False):
        (self.folder / "forged.tar").write_bytes(archive)
        for code, out in self.both("forged.tar")[:1 + python]:
            self.assertEqual(code, 1, out)
            for text in words:
                self.assertIn(text, out)

    def test_true_bundles_are_authentic_whatever_their_verdict(self):
        for name, verdict in (("correct", "pass"), ("flawed", "fail"),
                              ("unreached", "inconclusive")):
            (code, out), (python_code, python_out) = self.both(name + ".tar")
            self.assertEqual((code, python_code), (0, 0), out + python_out)
            self.assertIn("derived again from the records: " + verdict, out)
            self.assertIn("not checked: whether the plan is complete", out)
            self.assertIn("verdict stated: " + verdict, python_out)
        masked, own = (self.forger("flawed").files["reproduce-1.yaml"],
                       (self.folder / "flawed/reproduce-1.yaml").read_bytes())
        self.assertEqual((b"***" in masked, b"***" in own), (True, False))
        self.assertEqual(masked.partition(b"\n    workload:")[2], own.split(b"\n    workload:")[1])
        self.assertEqual(self.forger("correct").signed("pass"),
                         (self.folder / "correct.tar").read_bytes(), "the forger changes nothing")

    def test_the_folder_shows_the_strength_that_verify_derives(self):
        folder = self.folder / "correct"
        strength = (folder / "strength.txt").read_text().strip()
        self.assertRegex(strength, "^hit 1 of 1 part .*SIGKILL.*SIGSTOP.*outage_ms 30000; build: ")
        self.assertIn("strength: " + strength, self.expect(0, "verify", "correct.tar"))
        self.assertIn("strength: " + strength,
                      " ".join(self.expect(0, "explain", "correct").split()))
        self.assertIn("strength: " + strength, (folder / "junit.xml").read_text())
        self.assertIn("All runs together: hit 1 of 1 part", (folder / "report.html").read_text())

    def test_the_flags_apply(self):
        other = "SHA256:" + "0" * 64
        for flags, words in ((("--trust", other), "but the trusted key is"),
                             (("--governance", other), "00001.tar: audit.ndjson is missing"),
                             (("--min-rules", "6"), "00001.tar: verdict.json: judged under")):
            for code, out in self.both("correct.tar", *flags):
                self.assertEqual((code, words in out), (1, True), out)

    def test_older_views_than_those_of_its_runs(self):
        self.refused(self.forger("correct").signed("pass", views=4), "older than those of")

    def test_a_dropped_run(self):
        forger = self.forger("correct")
        del forger.files["bundles/00002.tar"]
        self.refused(forger.signed("pass"), "bundles/00002.tar is missing", python=True)
        forger.files["bundles/00002.tar"] = forger.files["bundles/00001.tar"]
        self.refused(forger.signed("pass"), "does not have the tags")
        forger.files["bundles/00002.tar"] = b""
        self.refused(forger.signed("pass"), "bundles/00002.tar")

    def test_a_cell_that_is_moved_to_another_tier(self):
        forger = self.forger("correct")
        next(cell for cell in forger.stated["cells"] if cell["tier"] == "closing")["tier"] = "wear"
        self.refused(forger.signed("pass"), "its run does not end with the closing cells")
        forger = self.forger("unreached")
        forger.cells[NEVER]["tier"] = "search"
        self.refused(forger.signed("pass"), "a pass needs it, so it cannot belong to the search")

    def test_a_rollback_is_waived_only_by_a_run_that_had_nothing_to_roll_back(self):
        forger = self.forger("correct")
        sentence = "a rollback of signer: its data did not change in the first seconds of load"
        self.assertIn(sentence, forger.stated["not_planned"])
        self.assertIn(sentence, " ".join(self.expect(0, "verify", "correct.tar").split()))
        forger.cells[ROLLBACK]["run"] = forger.stated["runs"][0]["folder"]
        forger.stated["runs"][0]["cells"] = [ROLLBACK]
        self.refused(forger.signed("pass"), "does not show that cell %s had nothing" % ROLLBACK)

    def test_a_pass_with_a_planned_cell_that_has_not_held(self):
        (self.folder / "forged.tar").write_bytes(self.forger("unreached").signed("pass"))
        (code, out), (python_code, python_out) = self.both("forged.tar")
        self.assertEqual((code, python_code), (1, 2), out + python_out)
        self.assertIn("verdict must be inconclusive", out)
        self.assertIn("not every cell has held that a pass needs", python_out)

    def test_a_waiver_that_no_run_has(self):
        forger = self.forger("correct")
        forger.stated["waivers"] = ["all-earlier-runs-compared"]
        self.refused(forger.signed("pass"), "`waivers` are not those of its runs")

    def test_a_dropped_cell(self):
        forger = self.forger("unreached")
        forger.drop_cell(NEVER)
        self.refused(forger.signed("pass"), "the run's faults are not those of its cells")

    def test_a_file_or_a_version_that_was_changed_afterwards(self):
        forger = self.forger("correct")
        forger.files["experiment.yaml"] += b"\n"
        forger.stated["experiment_sha256"] = forger.sha256("experiment.yaml")
        self.refused(forger.signed("pass"), "made for another explored file or version")
        forger = self.forger("correct")
        forger.stated["version"] -= 1
        self.refused(forger.signed("pass"), "made for another explored file or version")

    def test_a_changed_status(self):
        forger = self.forger("unreached")
        forger.cells[NEVER]["status"] = "held"
        self.refused(forger.signed("pass"), "does not prove each of its faults")
        forger.cells[NEVER]["rule"] = 0
        self.refused(forger.signed("pass"), "but the run has other faults")
        forger.cells[NEVER]["status"] = "violated"
        self.refused(forger.signed("fail"), "does not name a run with the verdict fail")

    def test_a_hidden_failure(self):
        forger = self.forger("flawed")
        forger.stated["findings"][0]["code"] = "signing-outage"
        self.refused(forger.signed("fail"), "does not show the finding signing-outage")
        forger.stated["findings"] = []
        for run in forger.stated["runs"]:
            run["verdict"] = "pass"
            for name in run["cells"]:
                forger.cells[name].update(status="held", run=run["folder"])
        self.refused(forger.signed("pass"), "is listed as pass, but its records give fail")

    def test_a_run_of_another_service(self):
        forger = self.forger("flawed")
        forger.files["bundles/00002.tar"] = self.forger("correct").files["bundles/00002.tar"]
        self.refused(forger.signed("fail"), "the run is not derived from the explored file")

    def test_a_changed_view_or_byte(self):
        forger = self.forger("flawed")
        forger.files["report.html"] = self.forger("correct").files["report.html"]
        self.refused(forger.signed("fail"), "report.html does not match")
        forger = self.forger("correct")
        forger.files["explore.json"] = forger.files["explore.json"].replace(b"signer", b"Signer", 1)
        self.refused(forger.tar(), "explore.json does not match its SHA-256", python=True)

    def test_a_later_release_is_not_called_a_forgery(self):
        forger = self.forger("correct")
        forger.stated["version"] = auditor.NEWEST_EXPLORATION_VERSION + 1
        (self.folder / "later.tar").write_bytes(forger.signed("pass"))
        for code, out in self.both("later.tar"):
            self.assertEqual((code, "later release" in out), (2, True), out)

    def test_a_folder_that_hides_a_failure_is_not_bundled(self):
        folder = shutil.copytree(self.folder / "flawed", self.folder / "hidden")
        stated = json.loads((folder / "explore.json").read_text())
        changed = copy.deepcopy(stated)
        changed["runs"][0]["verdict"] = "fail"
        next(run for run in stated["runs"] if run["verdict"] == "fail")["verdict"] = "error"
        for text, words in ((changed, "is listed as fail"), (stated, "explore.json does not say")):
            (folder / "explore.json").write_text(json.dumps(text))
            self.assertIn(words, self.bundle("hidden", 2))
            self.assertEqual(list(self.folder.glob("hidden.tar*")), [])

    def test_a_programme_counts_it_as_one_test_and_its_runs_once(self):
        year = self.folder / "year"
        year.mkdir()
        for name in ("correct.tar", "flawed.tar"):
            shutil.copy(self.folder / name, year)
        (year / "part.tar").write_bytes(Forger(year / "flawed.tar").files["bundles/00001.tar"])
        (year / "programme.yaml").write_text(json.dumps({
            "format": "roulette-programme", "version": 1, "title": "A year", "from": "2020-01-01",
            "to": "2999-12-31",
            "services": {"signer": {"operated_by": "Ana", "recovery_objective_s": 3600}},
            "tests": [{"bundle": name, "service": "signer", "tested_by": "Ben", "reason": "a test"}
                      for name in ("correct.tar", "flawed.tar", "part.tar")]}))
        out = self.expect(1, "programme", year)
        self.assertIn("flawed.tar failed and no finding names it", out)
        self.assertIn("part.tar left out: the same run as flawed.tar", out)
        self.assertIn("2 verified tests", out)
        controls = json.loads((year / "programme.json").read_text())["controls"]
        self.assertEqual({"flawed.tar" in row["evidence"] for row in controls if row["against"]},
                         {False})

    def test_a_reader_of_single_runs_refuses_it_by_name(self):
        out = self.expect(64, "run", "extra.yaml", "--baseline", "correct.tar")
        self.assertIn("the bundle of an exploration", out)


if __name__ == "__main__":
    main()
