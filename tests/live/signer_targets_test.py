"""Faults on a signer whose victims the run finds itself, and a probe on members that it does not
start.

Invariant: the signer is the correct toy group, so each run must pass, and both verifiers must
accept its bundle.
"""
import json
import os
import re
import subprocess
import sys
import time
import unittest

from run_tool import PATIENCE, main
from signer_examples_test import SHIPPED, Copy
from system_test import connects

KEY = "60cf6573b53ff92c29e266711989ada3306afabfd413c3d407bc5a955ec06dbc"  # of the toy, in Ed25519
MEMBERS = ("signer-1", "signer-2", "signer-3")


class Targets(unittest.TestCase):
    def setUp(self):
        self.copy = Copy(self, self.id().rpartition(".")[2])
        self.ports = {name: self.copy.ports["2810" + name[-1]] for name in MEMBERS}

    def command(self, name):
        return [sys.executable, "-B", str(SHIPPED / "toy_signer.py"), "--member", name[-1],
                "--scheme", "ed25519", "--ports", *self.ports.values()]

    def write(self, parts, ports, duration_s, faults, rate_per_s=10, **system):
        for name, part in parts.items():
            part["ready"] = {"http": f"http://127.0.0.1:{self.ports[name]}/health"}
        signing = {"scheme": "ed25519", "test_key": KEY, "protocol": "single",
                   "quorum": {"parts": MEMBERS, "threshold": 2},
                   "request": {"urls": [f"http://127.0.0.1:{port}/sign" for port in ports],
                               "body": {"digest": "{digest_hex}"}, "signature": "/signature"}}
        (self.copy.folder / "targets.yaml").write_text(json.dumps({
            "title": "Targets", "description": "A correct signer.", "extensions": [{
                "name": "quorum-roulette", "version": 1, "seed": 1, "faults": faults,
                "system": {"parts": parts, "signing": signing, **system},
                "workload": {"rate_per_s": rate_per_s, "duration_s": duration_s,
                             "undisturbed_s": 1}}]},
            indent=1))

    def faults(self):
        lines = (self.copy.results / "faults.ndjson").read_text().splitlines()[1:]
        return sorted(map(json.loads, lines), key=lambda one: (one["rule"], one["victim"]))

    def test_late_victims(self):
        tap = self.copy.ports["28210"]
        # Pauses: on a slow machine, a restart would use up the blast radius of the next fault.
        stop = {"signal": "SIGSTOP", "recover": {"how": "continue", "after_ms": 100}}
        self.write({name: {"command": self.command(name)} for name in MEMBERS},
                   [tap, self.ports["signer-2"], self.ports["signer-3"]], 8,
                   [{"target": "receiver", "trigger": {"point": "api.post.request.before"}, **stop},
                    {"target": "leader", "trigger": {"at_ms": 2000}, **stop},
                    {"target": "follower", "among": ["signer-2", "signer-3"],
                     "trigger": {"at_ms": 3000}, **stop},
                    {"target": "member", "trigger": {"every_ms": 2200}, **stop}],
                   leader={"command": ["echo", "2"], "names": {"2": "signer-2", "3": "signer-3"}},
                   taps={"api": {"listen": "127.0.0.1:" + tap,
                                 "to": "127.0.0.1:" + self.ports["signer-1"]}})
        self.copy.run("targets.yaml").expect()
        receiver, leader, follower, *drawn = self.faults()
        self.assertEqual((receiver["victim"], leader["victim"], follower["victim"]),
                         ("signer-1", "signer-2", "signer-3"))
        self.assertGreaterEqual(len(drawn), 2)
        self.assertEqual(self.copy.verdict["faults"]["proven"], 3 + len(drawn))
        environment = json.loads((self.copy.results / "environment.json").read_text())
        self.assertEqual(environment["terms"]["endpoint_members"],
                         {"service-" + name[-1]: [name] for name in MEMBERS})

    def start(self, name):
        member = subprocess.Popen(self.command(name), cwd=self.copy.folder,
                                  stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(member.wait)
        self.addCleanup(member.kill)
        deadline = time.monotonic() + 10 * PATIENCE
        while not connects(int(self.ports[name])):
            self.assertLess(time.monotonic(), deadline, name + " did not start")
            time.sleep(0.05)
        (self.copy.folder / f"{name}.pid").write_text(f"{member.pid}\n")
        return member

    def test_probe_without_a_tap(self):
        members = [self.start(name) for name in MEMBERS]
        self.write({name: {"pid_file": name + ".pid", "executable": sys.executable}
                    for name in MEMBERS}, self.ports.values(), 9,
                   [{"probe": "threshold-enforced", "trigger": {"at_ms": 1500}, "hold_ms": 7000,
                     "each_member": False}],
                   rate_per_s=4)  # the members must work off the hold's backlog within `outage_ms`
        for name in MEMBERS:  # these are still listening after the run
            del self.copy.ports["2810" + name[-1]]
        self.copy.run("targets.yaml").expect()
        self.assertIn("threshold-enforced", self.copy.invariants("pass"))
        self.assertNotIn("threshold-peers-never-silent", json.dumps(self.copy.verdict["coverage"]))
        self.assertEqual([(one["victim"], one["signal"]) for one in self.faults()],
                         [("signer-2", "SIGSTOP"), ("signer-3", "SIGSTOP")])
        for member in members:
            with open(f"/proc/{member.pid}/stat") as stat:
                self.assertIn(stat.read().rpartition(")")[2].split()[0], "RS")
        # Another test may have the guard's port by now. A tap removes its control socket last.
        guard = re.match(r"(127\.0\.0\.1:\d+) ", self.copy.log("pause_guard"))
        sockets = f"{os.environ.get('XDG_RUNTIME_DIR', '/tmp')}/roulette-taps-{os.getuid()}"
        name = f"{guard[1]}@{os.stat('/proc/self/ns/net').st_ino}"
        self.assertNotIn(name, os.listdir(sockets), "the guard tap is still running")


if __name__ == "__main__":
    main()
