"""Procedures and upgrades on the group of tests/known_bugs/resharing, and on the built-in cluster.

Invariant: each verdict is also derived by both verifiers from the run's bundle.
"""
import json
import os
import shlex
import shutil
import signal
import string
import subprocess
import sys
import unittest
from unittest import mock

import run_tool
from ports import free_ports
from run_tool import PATIENCE, ROOT, TOOL, few_copies, fresh_runs, records, run_folder
from stopped_run import StoppedRun

sys.path.append(str(ROOT / "tools"))
from false_pass_hunt.flaws import read_yaml  # noqa: E402

DESIGN = ROOT / "tests/known_bugs/resharing"
VERIFIERS = ((TOOL, "verify"), (sys.executable, "-B", "-I", ROOT / "tools/verify_bundle.py"))
REFRESH = {"target": {"procedure": "refresh"}, "do": "procedure"}
STORING = "member-2.rename(shares.json).before"
AWAY = {"recover": {"after_ms": 2000}}
ENDLESS_PROCEDURE = """import os, pathlib, sys, time
if "fork" in sys.argv:
    os.fork()
pathlib.Path("began").touch()
time.sleep(600)
"""


def during(point, **fault):
    return {"during_recovery": True, "trigger": {"point": point}, **fault}


class ProcedureCase(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs("procedure-" + self.id().rsplit(".", 1)[-1])
        (self.folder / "tests").symlink_to(ROOT / "tests")

    def call(self, code, *words, timeout=120):
        done = subprocess.run([*map(str, words)], cwd=self.folder, text=True, capture_output=True,
                              stdin=subprocess.DEVNULL, timeout=timeout * PATIENCE)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def verify(self, folder):
        trust = self.call(0, TOOL, "key", "new", "--key", "operator.pem").split()[1]
        self.call(0, TOOL, "bundle", folder, "--key", "operator.pem", "--out", "bundle.tar")
        for verifier in VERIFIERS:
            self.call(0, *verifier, "bundle.tar", "--trust", trust)

    def judged(self, code, *words):
        """Returns the state of each claim."""
        self.printed = self.call(code, *words, "--runs", self.folder / "out")
        run = run_folder(self.folder / "out")
        self.verify(run)
        self.faults = records(run / "faults.ndjson")
        self.verdict = json.loads((run / "verdict.json").read_text())
        return {claim["id"]: claim["state"] for claim in self.verdict["claims"]}


class Group(ProcedureCase):
    def load(self, flaw):
        file, = read_yaml([DESIGN / "experiment.yaml"])
        *self.ports, self.spare_port = map(str, free_ports(4))
        names = [name for name in file.pop("configuration") if name.endswith("_port")]
        self.file = json.loads(string.Template(json.dumps(file)).substitute(
            dict(zip(names, self.ports)), flaw=flaw))
        self.experiment = self.file["extensions"][0]
        self.system = self.experiment["system"]
        self.refresh = self.system["procedures"]["refresh"]

    def write(self):
        (self.folder / "e.yaml").write_text(json.dumps(self.file))

    def run_sequence(self, code, *faults):
        self.experiment.update(sequence={}, faults=faults)
        self.experiment["workload"]["duration_s"] = 100
        self.write()
        return self.judged(code, TOOL, "run", "e.yaml")

    def steps(self, fault):
        seen = self.faults[fault]["proof"]["seen"]
        return list(zip(seen["steps"], seen["results"]))

    def test_correct(self):
        self.load("none")
        self.refresh.update(undo=["true"], on_failure="undo")
        one = {"target": {"part": "member-1"}, **AWAY}
        claims = self.run_sequence(
            0, REFRESH,
            during(STORING, **REFRESH | {"do": "interrupt-procedure"}),
            REFRESH | {"do": "undo-procedure"}, one | {"do": "upgrade"},
            {"probe": "member-rejoins", "member": "member-1", "hold_ms": 2000},
            one | {"do": "downgrade"})
        self.assertEqual(self.steps(0), [("command", "killed"), ("undo", "ok"), ("command", "ok"),
                                         ("check", "ok")])
        self.assertEqual((claims["procedures-complete"], claims["builds-work-together"]),
                         ("shown", "shown"))
        self.assertRegex(self.printed, r"member-1 ran build (\w{12}) in place of (?!\1)\w{12}")

    def test_timed_rollout(self):
        self.load("none")
        self.experiment["faults"] = [{"target": {"parts": list(self.system["parts"])}, **AWAY,
                                      "do": "upgrade", "trigger": {"at_ms": 1500}}]
        self.write()
        self.assertEqual(self.judged(0, TOOL, "run", "e.yaml")["builds-work-together"], "shown")
        for earlier, later in zip(self.faults, self.faults[1:]):
            self.assertLess(earlier["ready_us"], later["proof"]["sent_us"])

    def test_lost_share(self):
        self.load("old-share-deleted-first")
        claims = self.run_sequence(1, REFRESH,
                                   during(STORING, target="sender", signal="SIGKILL", **AWAY))
        self.assertEqual(claims["procedures-complete"], "violated")
        self.assertIn("the members have no epoch in common", self.printed)

    def test_point_after_the_procedure(self):
        self.load("none")
        self.refresh.update(command=["true"])
        self.run_sequence(2, REFRESH, during("member-2.rename.before", target="sender",
                                             signal="SIGKILL"))
        self.assertIn("not reached during the procedure", self.faults[1]["why_not"])

    def remove_fourth_member(self, flaw, code):
        self.load(flaw)
        parts = self.system["parts"]
        parts["member-4"] = json.loads(json.dumps(parts["member-3"]).replace('"3"', '"4"').replace(
            "resharing/3", "resharing/4").replace(":" + self.ports[2], ":" + self.spare_port))
        for part in parts.values():
            part["command"].append(self.spare_port)
        self.refresh["removes"] = ["member-4"]
        return self.run_sequence(code, REFRESH, {"probe": "threshold-enforced"})

    def test_removed_member(self):
        self.assertEqual(self.remove_fourth_member("none", 0)["removed-members-excluded"], "shown")

    def test_removed_member_helps(self):
        claims = self.remove_fourth_member("old-shares-kept", 1)
        self.assertEqual((claims["threshold-enforced"], claims["removed-members-excluded"]),
                         ("violated", "violated"))

    def start_sequence(self, *faults):
        self.experiment.update(sequence={}, faults=faults)
        self.experiment["workload"]["duration_s"] = 300
        self.write()
        return StoppedRun(self)

    def run_into_procedure(self, *words):
        self.load("none")
        (self.folder / "endless.py").write_text(ENDLESS_PROCEDURE)
        self.refresh.update(command=["python3", "endless.py", *words], timeout_ms=120_000)
        self.experiment["clean_up"] = True
        run = self.start_sequence(REFRESH)
        run.wait_until((self.folder / "began").exists, "the procedure runs")
        return run

    def test_interrupted_procedure(self):
        run = self.run_into_procedure("fork")
        self.assertEqual(len(run.processes("endless.py")), 2)
        run.interrupt()
        run.wait_until_nothing_runs()
        self.faults = records(run_folder(run.runs) / "faults.ndjson")
        self.assertEqual(self.steps(0), [("command", "killed")])

    def test_killed_during_procedure(self):
        run = self.run_into_procedure()
        self.assertEqual(len(run.processes("endless.py")), 1)
        run.kill()
        run.wait_until_nothing_runs()

    def run_into_upgrade(self):
        """member-1 then runs the new build, and member-2 is between its two builds."""
        self.load("none")
        del self.system["taps"]  # a part whose connections are redirected depends on the tool
        run = self.start_sequence(
            {"target": {"part": "member-1"}, "do": "upgrade", **AWAY},
            {"target": {"part": "member-2"}, "do": "upgrade", "recover": {"after_ms": 50_000}})
        run.wait_for_event(event="fault", name="member-2", moment="reaped")
        self.assertEqual(len(run.processes("member_v2.py")), 1)
        return run

    def test_interrupted_upgrade(self):
        run = self.run_into_upgrade()
        run.interrupt()
        run.wait_until_nothing_runs()

    def test_killed_during_upgrade(self):
        """Without `clean_up` the parts outlive the tool, and `doctor` says how to stop them."""
        run = self.run_into_upgrade()
        (upgraded,), (old,) = run.processes("member_v2.py"), run.processes("member.py")
        run.kill()
        advice = run.call("doctor").stdout
        for name, pid in (("member-1", upgraded), ("member-3", old)):
            self.assertRegex(advice, rf"part {name} .* stop it: kill {pid}\b")
            os.kill(pid, signal.SIGTERM)
        run.wait_until_nothing_runs()

    def test_explored(self):
        self.load("stale-peer-session")
        self.experiment["explore"]["absence_ms"] = 2000
        self.write()
        self.call(1, TOOL, "explore", "e.yaml", "--out", "out", "--minutes", "8", *few_copies(),
                  timeout=600)
        findings = json.loads((self.folder / "out/explore.json").read_text())["findings"]
        self.assertEqual({one["code"] for one in findings if one["reproduction"]},
                         {"procedure-hangs"})
        self.verify("out")


class BuiltInCluster(ProcedureCase):
    def test_renewal(self):
        shutil.copytree(ROOT / "chaos/experiments/deployed", self.folder, dirs_exist_ok=True)
        path = os.path.dirname(os.path.abspath(TOOL)) + os.pathsep + os.environ["PATH"]
        self.enterContext(mock.patch.dict(os.environ, PATH=path))
        with subprocess.Popen([sys.executable, "-B", "cluster_up.py"], cwd=self.folder, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as cluster:
            try:
                claims = self.judged(0, *shlex.split(cluster.stdout.readline()))
            finally:
                cluster.terminate()
        self.assertEqual(claims["procedures-complete"], "shown")
        renewal, kill = self.faults
        self.assertLess(renewal["proof"]["seen"]["step_1_from_us"], kill["proof"]["sent_us"])
        self.assertLess(kill["proof"]["sent_us"], renewal["proof"]["seen"]["step_1_to_us"])


if __name__ == "__main__":
    run_tool.main()
