"""An open port is not recovery: a payout service whose port is held for it, as systemd's socket
activation and docker-proxy do, is back when it answers.

Invariant: the late service and its quick twin differ only in the delay. The twin's objective is
long and the late one's is shorter than its delay, so no verdict depends on this machine's speed.
"""
import json
import os
import re
import shutil
import socket
import subprocess
import threading

import system_test
from run_tool import main

LATE_S = 4


class HeldPort(system_test.Payout):
    late_s, ready, objective_ms = 0, None, 60_000

    def launch(self, words):
        """Holds the port and starts the service whenever it has ended."""
        shutil.copy(system_test.HERE / "late_payout.py", self.folder)
        words = [words[0], "late_payout.py", str(self.late_s), *words[2:]]
        port = socket.create_server(("127.0.0.1", self.port))
        over, running = threading.Event(), []

        def supervise():
            with open(self.folder / "service.log", "w") as log:
                while not over.wait(0.02):
                    if not running or running[-1].poll() is not None:
                        running.append(subprocess.Popen(
                            words, cwd=self.folder, stdout=log, stderr=log,
                            pass_fds=[port.fileno()],
                            env=dict(os.environ, LISTEN_FD=str(port.fileno()))))
            running[-1].kill()
            running[-1].wait()
        supervisor = threading.Thread(target=supervise)
        supervisor.start()
        for cleanup in (port.close, supervisor.join, over.set):
            self.addCleanup(cleanup)

    def experiment(self, order, faults=None):
        path = super().experiment(order, faults)
        text, found = re.subn(
            r"(?s)start: .*?returns_within_ms: \d+",
            f"ready: {json.dumps(self.ready)}\n          returns_within_ms: {self.objective_ms}",
            path.read_text())
        self.assertEqual(found, 1)
        for long, short in (("duration_s: 20", "duration_s: 12"), ("within_s: 20", "within_s: 10"),
                            ("undisturbed_s: 5", "undisturbed_s: 1")):
            text = text.replace(long, short)
        path.write_text(text)
        return path

    def http_probe(self):
        return {"http": f"http://localhost:{self.port}/ready", "body": {"/status": "UP"}}

    def check_late(self, ready):
        self.late_s, self.ready, self.objective_ms = LATE_S, ready, LATE_S * 1000 - 1000
        done, verdict = self.run_it("careful")
        self.assertEqual((done.returncode, verdict["verdict"]), (1, "fail"), done.stderr)
        self.assertEqual(verdict["findings"][0]["code"], "not-back-in-time")

    def test_late_by_http(self):
        self.check_late(self.http_probe())

    def test_late_by_command(self):
        """The probe hangs for longer than a tap's lease."""
        self.check_late({"command": ["curl", "-fsS", "--noproxy", "*",
                                     f"http://127.0.0.1:{self.port}/ready"], "timeout_ms": 30_000})

    def test_quick_twin(self):
        self.ready = self.http_probe()
        done, verdict = self.run_it("careful")
        self.assertEqual((done.returncode, verdict["verdict"]), (0, "pass"), done.stderr)
        environment, = (self.folder / "runs").glob("*/environment.json")
        self.assertEqual(json.loads(environment.read_text())["terms"]["proven_ready"], ["payout"])
        self.assertTrue(json.loads(environment.read_text())["parts"]["payout"]["owns_ready_port"])


if __name__ == "__main__":
    main()
