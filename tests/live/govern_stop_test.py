"""The emergency stop always engages, is always logged, and only an entry releases it.

Invariant: the state is read by `lever status`, from the audit log and from whether a run starts.
"""
import contextlib
import fcntl
import json
import os
import resource
import socket
import subprocess
import unittest

from govern_test import People
from run_tool import EXPERIMENT, PATIENCE, TOOL, Tool, fresh_runs, main, records, wait_for
from serve_test import Server

# As given, and as kept.
REASONS = [(b"ALERT stuck\r\nsince 10:02\n", "ALERT stuck since 10:02"),
           (b"", "no reason given"), (b" \t\n", "no reason given"),
           (b"caf\xe9 \xed\xa0\x80", "caf\ufffd \ufffd\ufffd\ufffd"),
           (b"\x1b[2Jfire\x07\xc2\x9b!", "[2Jfire !"), (b"-5% paid", "-5% paid"),
           ("ü".encode() * 50_000, "ü" * 998 + "...")]


class Stop(unittest.TestCase):
    def open(self, name):
        self.folder = fresh_runs(name)
        self.people, self.rules = People(self, self.folder), self.folder / "rules"

    def status(self, code):
        return self.people.call(code, "lever", "status", "--govern", self.rules).stdout

    def pull_without_key(self, reason):
        self.people.call(0, "lever", "engage", "--govern", self.rules, "--reason", reason,
                         XDG_CONFIG_HOME=str(self.folder))

    def release(self):
        self.people.act("bob", 0, "lever", "release")
        self.assertEqual(self.status(0), "released\n")

    def test_any_reason(self):
        self.open("stop-reasons")
        for given, kept in REASONS:
            self.people.act("vera", 0, "lever", "engage", "--reason", os.fsdecode(given))
            self.assertEqual(self.status(1), f"engaged by vera: {kept}\n")
            self.assertEqual(self.people.acts()[-1]["facts"], {"reason": kept})
            self.release()
        self.people.act("vera", 0, "lever", "engage", "--reason", "not", "quoted")
        self.assertEqual(self.status(1), "engaged by vera: not quoted\n")
        self.people.call(0, "govern", "log", "--govern", self.rules)

    def test_obstacles(self):
        self.open("stop-obstacles")
        engage = [TOOL, "lever", "engage", "--govern", self.rules, "--key"]
        with self.subTest("no byte can be written"):
            subprocess.run([*engage, self.people.key("vera")], check=True, capture_output=True,
                           restore_signals=False,  # a write fails, as on a full disk
                           preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (0, 0)))
            self.status(1)
            self.release()
        with self.subTest("the key never comes"):
            os.mkfifo(self.folder / "slow.pem")
            with Tool(self.folder, *engage[1:], self.folder / "slow.pem"):
                wait_for((self.rules / "lever").exists, 5, "it is engaged")
            self.release()
        with self.subTest("a lever that is a pipe or a directory"):
            for make in (os.mkfifo, os.mkdir):
                make(self.rules / "lever")
                self.status(1)
                self.release()
        with self.subTest("a damaged log"):
            log = self.rules / "audit.ndjson"
            intact = log.read_bytes()
            log.write_bytes(intact + b"damage\n")
            self.people.act("vera", 0, "lever", "engage", "--reason", "fire")
            (self.rules / "lever").unlink()
            log.write_bytes(intact)
            self.assertEqual(self.status(1), "engaged: fire\n")

    def test_page(self):
        self.open("stop-page")
        with Server(self.folder, "--govern", self.rules) as server, \
                contextlib.ExitStack() as held:
            for _ in range(600):  # more than the server has places
                held.enter_context(socket.create_connection(("127.0.0.1", server.port)))
            bodies = [(json.dumps({"reason": given.decode(errors="replace")},
                                  ensure_ascii=False).encode(), kept) for given, kept in REASONS]
            for odd in (b"", b'{"reason": 7}', b'{"reason": "\xff"}'):
                bodies.append((odd, "no reason given"))
            for body, kept in bodies:
                with open(self.rules / "lock") as lock:
                    fcntl.flock(lock, fcntl.LOCK_EX)
                    self.assertEqual(server.ask("POST", "/v1/rules/lever", body)[0], 200)
                (self.rules / "lever").unlink()
                self.assertEqual(server.json("GET", "/v1/rules")["lever"]["reason"], kept)
                self.release()

    def test_between_runs(self):
        """Created by hand and deleted at once, while the tool waits for a preflight command."""
        self.open("stop-between")
        script = (f"touch {self.rules}/lever; rm {self.rules}/lever; for i in $(seq 100); do "
                  f"test -e {self.rules}/stop-latch && break; sleep 0.1; done")
        check = json.dumps([{"check": "pull", "command": ["/bin/sh", "-c", script]}])
        path = self.folder / "pulls.yaml"
        path.write_text(EXPERIMENT.read_text() + f"    preflight: {check}\n")
        said = self.people.act("ada", 2, "run", path, "--repeat", 2, "--runs", "runs").stderr
        self.assertEqual(said.count("the lever is engaged"), 2, said)
        self.assertEqual([act["act"] for act in self.people.acts()],
                         ["founded", "lever-found", "refused", "refused"])

    def test_without_key_during_run(self):
        self.open("stop-keyless")
        run = ("run", EXPERIMENT, "--runs", self.folder / "runs")
        with Tool(self.folder, *run, *self.people.flags_of("ada")) as tool:
            wait_for(lambda: any(map(records, self.folder.glob("runs/*/history.ndjson"))) or
                     tool.ended(), 60, "it pays")
            self.assertFalse(tool.ended(), tool.errors())
            self.pull_without_key("customers call")
            (self.rules / "lever").unlink()
            self.assertEqual(tool.process.wait(60 * PATIENCE), 2, tool.errors())
        acts = self.people.acts()
        self.assertEqual([act["act"] for act in acts],
                         ["founded", "ran", "stopped", "lever-found", "ended", "judged"])
        self.assertEqual(acts[3]["facts"], {"reason": "customers call"})
        (self.rules / "stop-latch").unlink()
        self.assertIn("the lever is engaged", self.people.act("ada", 2, *run).stderr)
        self.people.act("alan", 2, "lever", "release")
        self.release()


if __name__ == "__main__":
    main()
