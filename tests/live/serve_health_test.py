"""Processes of an `up` cluster are stopped from outside: the live page, the status line and the
metrics must all say so.

Invariant: the page's answers come from its own script, run by Node.js on the server's JSON. Only
children of the tool that this test started are signalled.
"""
import contextlib
import fcntl
import json
import os
import pty
import signal
import struct
import subprocess
import termios
import threading
import unittest
import urllib.request

from run_tool import (PATIENCE, ROOT, TOOL, children_of, fresh_runs, main, records, roulette,
                      wait_for)
from serve_test import Server

ANSWERS = f"""
import {{readFileSync}} from "node:fs";
import {{answersAt}} from "{(ROOT / 'chaos/view/serve/web/moment.js').as_uri()}";
const run = JSON.parse(readFileSync(0, "utf8"));
console.log(JSON.stringify(answersAt(run, run.now_ms, {{live: true}})));"""


class Health(unittest.TestCase):
    def setUp(self):
        runs = fresh_runs("serve-health")
        master, slave = pty.openpty()
        fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("4H", 24, 300, 0, 0))
        self.screen = bytearray()
        self.tool = subprocess.Popen([TOOL, "up", "--signers", "5", "--threshold", "3", "--runs",
                                      runs], stdin=slave, stdout=slave, stderr=slave, cwd=ROOT)
        os.close(slave)
        threading.Thread(target=self.read_terminal, args=(master,), daemon=True).start()
        self.addCleanup(self.tool.wait, 60 * PATIENCE)
        self.addCleanup(self.tool.terminate)
        self.work = wait_for(lambda: next(runs.glob("*/work/up.json"), None), 60, "it is up").parent
        self.server = Server(runs)
        self.addCleanup(self.server.__exit__)

    def read_terminal(self, master):
        with contextlib.suppress(OSError):  # the last writer has ended
            while data := os.read(master, 4096):
                self.screen.extend(data)
        os.close(master)

    def pid(self, name):
        pid = [event["pid"] for event in records(self.work / "tool-0.events.ndjson")
               if event["event"] == "spawned" and event["name"] == name][-1]
        self.assertIn(pid, children_of(self.tool.pid))
        return pid

    @contextlib.contextmanager
    def stopped(self, *names):
        with contextlib.ExitStack() as resume:
            for pid in map(self.pid, names):
                os.kill(pid, signal.SIGSTOP)
                resume.callback(os.kill, pid, signal.SIGCONT)
            yield

    def answers(self, *away, state):
        """The page's answers, once exactly these are away and the cluster is in this state."""
        def seen():
            run = self.server.json("GET", f"/v1/runs/{self.work.parent.name}")
            gone = {one["name"] for one in run["processes"] if one["standing"] != "up"}
            settled = run["read"]["whole"] and run["health"] and run["health"][-1]["state"] == state
            return run if settled and gone == set(away) else None
        run = wait_for(seen, 15, f"{state}, away: {away}")
        return json.loads(subprocess.run(["node", "--input-type=module", "-e", ANSWERS], text=True,
                                         input=json.dumps(run), capture_output=True,
                                         check=True).stdout)

    def status_line(self, text):
        self.screen.clear()
        wait_for(lambda: text.encode() in self.screen, 10, f"the status line says {text}")

    def metrics(self):
        targets = json.loads((self.work / "prometheus-targets.json").read_text())
        with urllib.request.urlopen(f"http://{targets[0]['targets'][0]}/metrics") as answer:
            return answer.read().decode()

    def test_stopped_from_outside(self):
        self.assertEqual(self.answers(state="ok")["go"]["level"], "good")
        four = [f"signer-{i}" for i in range(4)]
        with self.stopped(*four):
            answers = self.answers(*four, state="blocked")
            self.assertEqual((answers["down"]["level"], answers["go"]["level"]), ("bad", "bad"))
            self.assertIn("1 of 5 signers up, 3 needed", answers["down"]["detail"])
            self.assertIn("roulette_supervisor_can_pay 0\n", self.metrics())
            self.assertIn('roulette_supervisor_usable{process="signer-3"} 0\n', self.metrics())
            self.status_line("signers up 1/5 (quorum 3)  no coordinator can pay")
        for names, state, level in ((["ledger-1", "etcd-2", "coordinator-0"], "ok", "care"),
                                    (["bitcoind-0"], "blocked", "bad"),
                                    (["coordinator-0", "coordinator-1"], "unknown", "bad")):
            self.answers(state="ok")
            with self.subTest(names), self.stopped(*names):
                self.assertEqual(self.answers(*names, state=state)["go"]["level"], level)
        self.answers(state="ok")
        done = roulette("renew", self.work.parent, "--signers", 6, "--threshold", 4)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.status_line("signers up 6/6 (quorum 4)")
        renewed = "6 of 6 signers up, 4 needed"  # the server reads the records later than the tool
        wait_for(lambda: self.answers(state="ok")["down"]["detail"] == renewed, 15, renewed)
        self.assertIn("roulette_supervisor_can_pay 1\n", self.metrics())


if __name__ == "__main__":
    main()
