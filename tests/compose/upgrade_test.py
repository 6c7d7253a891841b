"""Another image for the services of a project."""
import json
import os
import signal
import sys
import time
import unittest

import stack
from run_tool import ROOT, records, wait_for

OLD, NEW = "localhost/base:1", "localhost/base:2"
KEY = "024c3f6cb1580594fa9e2670afa5ac4795f33f79fed5fdedba14c647f5e96a74"
MEMBERS = ["signer-1", "signer-2", "signer-3"]
# Each build keeps its journal in a folder of its own.
SIGNER = ("cat /proc/1/stat >>/data/starts; "
          "exec python3 -B /app/toy_signer.py --data /data/$$(cat /build || echo old) "
          "--hosts signer-1 signer-2 signer-3 --ports 7000 7000 7000 --member 1")
SERVICES = {"signer-1": {"entrypoint": ["sh", "-c", SIGNER], "volumes": ["/data"]},
            "idle": {"image": OLD, "command": ["sh", "-c", stack.IDLE], "deploy": {"replicas": 2}}}
LOAD = {"workload": {"rate_per_s": 4, "duration_s": 120, "undisturbed_s": 1}, "sequence": {}}
UPGRADE = {"target": {"part": "signer-1"}, "do": "upgrade"}
REJOINS = {"probe": "member-rejoins", "member": "signer-1"}
# An upgrade may end within the 2 s that the others wait for a member, and then shows no failover.
PAUSE = {"target": {"part": "signer-1"}, "signal": "SIGSTOP", "recover": {"after_ms": 4000}}


def image_id(image):
    return "sha256:" + stack.output("podman", "inspect", "--format={{.Id}}", image).strip()


def states():
    return {name: (one["Id"], one["State"]["Running"]) for name, one in stack.containers().items()}


def idle_pids():
    return {one["State"]["Pid"] for name, one in stack.containers().items() if "idle" in name}


def signer_starts_us():
    """As the kernel has told each first process of signer-1: field 22 in proc_pid_stat(5)."""
    lines = stack.output("podman", "exec", "group-signer-1-1", "cat", "/data/starts").splitlines()
    suspended_s = time.clock_gettime(time.CLOCK_BOOTTIME) - time.monotonic()
    return [(int(line.split()[21]) / os.sysconf("SC_CLK_TCK") - suspended_s) * 1e6
            for line in lines]


class WithNewImage(stack.StackTest):
    STACK = "signers"

    def setUp(self):
        super().setUp()
        (self.folder / "build").write_text("new")
        stack.output("podman", "create", "--name=draft", OLD, "true")
        stack.output("podman", "cp", self.folder / "build", "draft:/build")
        stack.output("podman", "commit", "--quiet", "draft", NEW)
        stack.output("podman", "rm", "draft")


class OwnProject(WithNewImage):
    def test_an_upgrade_under_x_roulette_is_added_to_the_part_that_was_found(self):
        (self.folder / "compose.override.yaml").write_text(json.dumps({
            "services": {"signer-1": SERVICES["signer-1"]},
            "x-roulette": {"parts": {"signer-1": {"upgrade": {"image": NEW}}}, **LOAD,
                           "faults": [UPGRADE, REJOINS, PAUSE]}}))
        verdict = self.call(0, "run", "compose.yaml", "--json")
        self.assertIn(f"ran build {image_id(NEW)[:19]} in place of {image_id(OLD)[:19]}", verdict)
        self.check_nothing_is_left()


class RunningProject(WithNewImage):
    def setUp(self):
        super().setUp()
        (self.folder / "compose.override.yaml").write_text(json.dumps({"services": SERVICES}))
        stack.output("docker-compose", "--project-name=group", "up", "--detach", cwd=self.folder,
                     env=self.variables)
        self.before = states()

    def write_experiment(self, *faults, image=NEW):
        (self.folder / "upgrade.yaml").write_text(json.dumps({
            "compose": {"project": "group"},
            "parts": {name: {"upgrade": {"image": image}} for name in ("signer-1", "idle")},
            "taps": {"peers": {"beside": "signer-1", "to": "signer-2:7000"}},
            "signing": {"scheme": "bip340", "test_key": KEY,
                        "quorum": {"parts": MEMBERS, "threshold": 2},
                        "request": {"urls": [f"http://{name}:7000/sign" for name in MEMBERS],
                                    "body": {"digest": "{digest_hex}"}, "signature": "/signature"}},
            **LOAD, "faults": faults}))

    def test_the_new_image_signs_and_the_old_one_comes_back(self):
        self.write_experiment(
            UPGRADE, REJOINS, UPGRADE | {"do": "downgrade"},
            {"target": {"part": "signer-1"}, "signal": "SIGKILL"}, PAUSE,
            {"target": {"part": "idle"}, "do": "upgrade"})  # the end of the run takes this back
        verdict = json.loads(self.call(0, "run", "upgrade.yaml", "--json"))
        self.assertEqual(states(), self.before)
        self.assertTrue(stack.output("podman", "exec", "group-signer-1-1",
                                     "cat", "/data/new/1/journal"))
        old, new = image_id(OLD), image_id(NEW)
        (claim,) = (one for one in verdict["claims"] if one["id"] == "builds-work-together")
        self.assertEqual(claim["state"], "shown")
        self.assertIn(f"ran build {new[:19]} in place of {old[:19]}", json.dumps(verdict))
        (run,) = {path.parent.resolve() for path in self.folder.glob("runs/*/faults.ndjson")}
        switches = [one for one in records(run / "faults.ndjson") if "grade" in one["signal"]]
        self.assertEqual([(one["proof"]["seen"]["images_before"],
                           one["proof"]["seen"]["images_after"]) for one in switches],
                         [([old], [new]), ([new], [old]), ([old], [new])])
        (kill,) = (one for one in records(run / "faults.ndjson") if one["rule"] == 3)
        # A stall of the agent leaves a fault without that time.
        timed = [one["proof"] for one in (*switches[:2], kill)
                 if "down_until_us" in one["proof"]["seen"]]
        self.assertTrue(timed, "no fault of signer-1 says until when it was down")
        for proof in timed:
            start_us = min(at_us for at_us in signer_starts_us() if at_us > proof["sent_us"])
            self.assertLess(proof["reaped_us"], proof["seen"]["down_until_us"])
            self.assertLessEqual(proof["seen"]["down_until_us"], start_us)
        self.assertNotIn("down_until_us", switches[2]["proof"]["seen"], "its other replica ran")
        since, until = switches[0]["ready_us"], switches[1]["proof"]["sent_us"]
        self.assertTrue([one for one in records(run / "state/taps.ndjson")
                         if one["record"] == "message" and since < one["t_us"] < until])
        trust = self.call(0, "key", "new", "--key", "operator.pem").split()[1]
        self.call(0, "bundle", str(run), "--key", "operator.pem", "--out", "upgrade.tar")
        self.call(0, "verify", "upgrade.tar", "--trust", trust)
        stack.output(sys.executable, "-B", ROOT / "tools/verify_bundle.py", "upgrade.tar",
                     "--trust", trust, cwd=self.folder)

    def test_ctrl_c_upgrades_no_further_replica_and_the_old_image_is_back(self):
        self.write_experiment(UPGRADE, {"target": {"part": "idle"}, "do": "upgrade",
                                        "recover": {"after_ms": 60000}})
        idle = idle_pids()
        tool = self.start("run", "upgrade.yaml", "--json")
        wait_for(lambda: "group-idle-1-upgrade" in states(), 60, "a replica is between its images")
        self.assertTrue(states()["group-signer-1-1-upgrade"][1])
        tool.send_signal(signal.SIGINT)
        verdict = json.loads(tool.communicate()[0])
        self.assertEqual(tool.returncode, 2, self.log())
        self.assertIn("interrupted", [finding["code"] for finding in verdict["findings"]])
        self.assertEqual(states(), self.before)
        self.assertEqual(len(idle & idle_pids()), 1)
        self.assertNotIn("may still have its upgrade", " ".join(self.log().split()))

    def test_after_kill_9_the_old_image_is_back(self):
        self.write_experiment(UPGRADE, {"target": {"part": "idle"}, "signal": "SIGSTOP",
                                        "recover": {"after_ms": 60000}})
        idle = idle_pids()
        tool = self.start("run", "upgrade.yaml")
        wait_for(lambda: any(map(stack.is_stopped, idle)), 60, "the upgrade is over")
        self.assertTrue(states()["group-signer-1-1-upgrade"][1])
        original = stack.containers()["group-signer-1-1"]["State"]
        self.assertFalse(original["Running"])
        tool.kill()
        runs = ("podman", "inspect", "--format={{.State.Running}}", "group-signer-1-1")
        wait_for(lambda: stack.output(*runs).strip() == "true", 30, "the original runs")
        self.assertEqual(states(), self.before)

    def test_a_dry_run_refuses_an_image_that_is_missing_or_the_same(self):
        for image, reason in (("localhost/base:3", "pull or build"), (OLD, "already")):
            self.write_experiment({"target": {"part": "idle"}, "do": "upgrade"}, image=image)
            self.call(2, "run", "upgrade.yaml", "--dry-run")
            self.assertIn(reason, " ".join(self.log().split()))
        self.assertEqual(states(), self.before)


if __name__ == "__main__":
    unittest.main(verbosity=2)
