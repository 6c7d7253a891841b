"""Copies of a tiny signer, whose nonces come from a counter in its data.

Its copies therefore repeat each other's nonces, and a copy that lost its data would repeat its own.
The signer does not start if it can reach a socket of the machine, or if it sees the wrong data.
"""
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import unittest
import uuid
from pathlib import Path

from exploration_bundle_test import ExplorationForger, experiment, verified, write_forgers_key
from ports import free_ports
from run_tool import (PATIENCE, ROOT, TOOL, Tool, children_of, fresh_runs, has_namespaces, main,
                      records, roulette, wait_for, wait_gone)

SIGNER = """
import hashlib, os, shutil, socket, sys, threading
sys.path.insert(0, sys.argv[1])
from json_server import serve
from toy_schemes import SCHEMES
os.chdir(os.path.dirname(__file__))
assert socket.socket(socket.AF_UNIX).connect_ex(sys.argv[3]) != 0, "a socket is shared"
open(sys.argv[4], "w").close()
if os.path.exists("old"):  # the first copy changes what the others must inherit
    os.remove("old")
    shutil.rmtree("replaced")
    os.mkdir("replaced")
else:
    assert os.path.getsize("data/counter") > 1, "the copy does not have the data of the first"
assert os.listdir("replaced") == [], "a deleted file is back"
os.rename("data/folder", "data/renamed")
os.rename("data/renamed", "data/folder")
counter, lock = os.open("data/counter", os.O_WRONLY | os.O_APPEND), threading.Lock()
def sign(request):
    with lock:
        os.write(counter, b"x")
        nonce = int(hashlib.sha256(b"%d" % os.fstat(counter).st_size).hexdigest()[:62], 16)
    signature = SCHEMES["bip340"].sign(1, nonce, bytes.fromhex(request["digest"])).hex()
    open("out/signed", "a").write(signature[::-1] + " ")
    return {"signature": signature}
serve(int(sys.argv[2]), {"/sign": sign, "/health": lambda _: {}})
"""
# The start time of a copy's first process tells it from the copy that it was made from.
ONE_START = """
mark = "started-" + open("/proc/1/stat").read().split()[21]
restarted = os.path.exists(mark)
open(mark, "w").close()
def sign(request):
    if restarted: raise ValueError()"""


def descendants_of(pid):
    found = children_of(pid)
    for child in list(found):
        found.update(descendants_of(child))
    return found


class Copied(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs("copies-" + self._testMethodName)
        self.path, self.out = self.folder / "e.yaml", self.folder / "out"
        (self.folder / "signer.py").write_text(SIGNER)
        for name in ("data/counter", "data/folder/file", "replaced/file", "old"):
            (self.folder / name).parent.mkdir(exist_ok=True)
            (self.folder / name).write_text("x")
        self.temporary = Path("/tmp/roulette-copies-test-" + uuid.uuid4().hex)
        self.port, = free_ports(1)
        self.file = experiment(self.port, "copied")
        self.keys = self.file["extensions"][0]
        self.keys["system"]["parts"]["signer"]["data"] = {"dir": str(self.folder / "data")}
        self.keys["system"]["parts"]["signer"]["command"] = [
            sys.executable, "-B", str(self.folder / "signer.py"),
            str(ROOT / "chaos/experiments/signing"), str(self.port), self.own_socket(),
            str(self.temporary)]

    def own_socket(self):
        """In a folder of its own, because the path of a socket must be short."""
        path = Path("/tmp/roulette-copies-test-" + uuid.uuid4().hex) / "socket"
        path.parent.mkdir()
        self.addCleanup(shutil.rmtree, path.parent)
        listener = socket.socket(socket.AF_UNIX)
        self.addCleanup(listener.close)
        listener.bind(str(path))
        listener.listen()
        return str(path)

    def command(self, *more, copies=2):
        self.path.write_text(json.dumps(self.file))
        return ["explore", self.path, "--out", self.out, "--copies", copies, *more]

    def expect(self, code, *words):
        done = roulette(*words, timeout=200)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def stated(self):
        return json.loads((self.out / "explore.json").read_text())


class Refusals(Copied):
    def test_what_cannot_be_copied_is_named(self):
        system = self.keys["system"]
        self.expect(64, *self.command(copies=33))
        with socket.create_server(("127.0.0.1", self.port)):
            self.assertIn("listens at 127.0.0.1:%d" % self.port, self.expect(64, *self.command()))
        with open(self.folder / "data/counter"):
            self.assertIn("process %d " % os.getpid(), self.expect(64, *self.command()))
        system["parts"]["other"] = {"pid_file": str(self.folder / "other.pid"),
                                    "executable": "/bin/sh"}
        self.assertIn("part other", self.expect(64, *self.command()))
        self.assertFalse(self.out.exists())


@unittest.skipUnless(has_namespaces(), "this machine does not allow the namespaces")
class Explorations(Copied):
    def await_two_runs(self, tool):
        """Returns the processes of both, once both have their load."""
        def both_run():
            self.assertFalse(tool.ended(), tool.errors())
            runs = [run for run in (self.out / "runs").glob("*")
                    if not (run / "verdict.json").exists()]
            return sum(any(event.get("name") == "undisturbed" for event in
                           records(run / "work/tool-0.events.ndjson")) for run in runs) == 2
        wait_for(both_run, 60, "two runs are in progress")
        return descendants_of(tool.pid)

    def check_original(self):
        self.assertEqual((self.folder / "data/counter").read_text(), "x")
        for name in ("old", "replaced/file"):
            self.assertTrue((self.folder / name).exists())
        self.assertFalse(self.temporary.exists())

    def test_kill(self):
        with Tool(self.folder, *self.command()) as tool:
            processes = self.await_two_runs(tool)
            self.assertGreaterEqual(len(processes), 8)
            tool.process.kill()
            wait_gone(processes, "the copies")
        self.check_original()
        self.assertEqual(
            len({run["copy"] for run in self.stated()["runs"] if run["verdict"] == "error"}), 2)

    def test_no_signature_under_another_key_is_kept(self):
        """The original would use its nonce again. The signer notes it backwards."""
        self.keys["system"]["signing"]["test_key"] = (
            "c6047f9441ed7d6d3045406e95c07cd85c778e4b8cef3ca7abac09b95c709ee5")
        said = self.expect(2, *self.command())
        self.assertIn("does not verify under `test_key`", said)
        self.assertFalse((self.out / "copies").exists())
        self.check_original()
        kept = said.encode() + b"".join(
            path.read_bytes() for path in self.out.rglob("*") if path.is_file())
        for backwards in (self.out / "signed").read_text().split():
            self.assertNotIn(backwards[::-1][64:].encode(), kept)

    def test_a_stop_rule_ends_the_call_although_its_run_has_failed(self):
        """After a restart, the signer rejects every request."""
        (self.folder / "signer.py").write_text(SIGNER.replace("def sign(request):", ONE_START))
        self.keys["system"]["signing"]["objectives"]["outage_ms"] = 1000
        self.keys["stop"] = [{"metric": "error_rate", "above": 0.05, "for_ms": 2500}]
        self.expect(1, *self.command(copies=1))
        self.assertIn("stop condition: error_rate", self.stated()["ending"])
        self.assertNotIn("repeat", [run["purpose"] for run in self.stated()["runs"]])

    def test_data_around_a_shared_folder_is_refused(self):
        self.out = self.folder / "data/out"
        self.assertIn("all copies write to", self.expect(64, *self.command()))
        self.assertTrue((self.out / "experiment.yaml").exists())
        self.check_original()

    def test_interrupt_at_start(self):
        """A run is announced before its process handles signals."""
        with Tool(self.folder, *self.command()) as tool:
            wait_for(lambda: "run 2: " in tool.errors(), 60, "the second run starts")
            tool.process.send_signal(signal.SIGINT)
            self.assertEqual(tool.wait(), 2, tool.errors())
        self.expect(0, *self.command())

    def test_interrupt_and_pass(self):
        with Tool(self.folder, *self.command()) as tool:
            processes = self.await_two_runs(tool)
            tool.process.send_signal(signal.SIGINT)
            self.assertEqual(tool.wait(), 2, tool.errors())
            wait_gone(processes, "the copies")
        self.assertNotIn("error", [run["verdict"] for run in self.stated()["runs"]])
        self.expect(0, *self.command())
        self.check_original()
        self.assertFalse((self.out / "copies").exists())
        runs = self.stated()["runs"]
        self.assertEqual(len({run["copy"] for run in runs}), len(runs), "a copy serves one run")
        self.assertEqual([run["purpose"] for run in runs if run["purpose"] != "cells"],
                         ["observe", "prepare"])
        self.expect(0, "bundle", self.out, "--key", write_forgers_key(self.folder))
        bundle = self.folder / "out.tar"
        self.expect(0, "verify", bundle)
        python_code, said = verified(bundle)
        self.assertEqual(python_code, 0, said)

        forger = ExplorationForger(bundle)
        forger.stated["runs"][1]["copy"] = 1
        self.check_forgery(forger, "explore-copy:1")
        forger.stated["runs"][1]["copy"] = 0
        self.check_forgery(forger, "runs[1].copy")

    def check_forgery(self, forger, words):
        (self.folder / "forged.tar").write_bytes(forger.signed("pass"))
        self.assertIn(words, self.expect(1, "verify", self.folder / "forged.tar"))

    def test_lever(self):
        rules, ada, bob = (self.folder / name for name in ("rules", "ada.pem", "bob.pem"))
        for key in (ada, bob):
            self.expect(0, "key", "new", "--key", key)
        self.expect(0, "govern", "init", rules, "--key", ada, "--approvals", 1,
                    "--person", f"ada:operator:{ada}", "--person", f"bob:approver:{bob}")
        as_ada = ["--govern", rules, "--key", ada]
        command = self.command(*as_ada)
        plan = roulette("govern", "plan", self.path, "--explore", "--minutes", 30, *as_ada)
        self.expect(0, "govern", "approve", plan.stdout.split()[-1], "--govern", rules,
                    "--key", bob)
        with Tool(self.folder, *command) as tool:
            processes = self.await_two_runs(tool)
            self.expect(0, "lever", "engage", "--reason", "enough", *as_ada)
            self.assertEqual(tool.wait(), 2, tool.errors())
            wait_gone(processes, "the copies")
        log = [line["entry"] for line in records(rules / "audit.ndjson")]
        runs = self.stated()["runs"]
        self.assertEqual([one["facts"]["tags"][2] for one in log if one["act"] == "ran"],
                         ["explore-copy:%d" % run["copy"] for run in runs])
        self.assertEqual(sum(one["act"] == "judged" for one in log), len(runs))
        self.assertEqual([run["verdict"] for run in runs[-2:]], ["inconclusive"] * 2)

    def test_twin(self):
        done = subprocess.run(
            [ROOT / "tools/known-bugs", "wallet/none", "--copies", "3", "--roulette", TOOL,
             "--out", self.out], text=True, capture_output=True, timeout=850 * PATIENCE)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


if __name__ == "__main__":
    main()
