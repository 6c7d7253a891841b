"""A payout service on a real node is killed between its broadcast and its books: the careless one
pays somebody twice and is found out by both transactions, the careful one passes.

Invariant: the tool knows nothing of the two but the experiment file; what it says of a payment is
compared with the node's own chain.
"""
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import unittest
import urllib.request

import systemd_root
from ports import free_ports
from run_tool import (PATIENCE, TOOL, NodeRpc, alive, fresh_runs, main, paid_twice, program,
                      records, run_folder, stat_of, unmasked, wait_for)

HERE = pathlib.Path(__file__).resolve().parent
SERVICE = HERE.parents[1] / "chaos/experiments/payout/payout_service.py"
PYTHON = os.path.realpath(sys.executable)
COINS = 100
SHORTER = (("confirmations: 1}", "confirmations: 1, hold_blocks_s: 4}"),
           ("duration_s: 20, undisturbed_s: 5", "duration_s: 14, undisturbed_s: 2"),
           ("paid_within_s: 20", "paid_within_s: 10"))
PODMAN = "podman crun conmon"


def connects(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def lost(what):
    return {"target": {"tap": "node-rpc"}, "do": f"lose-{what}",
            "trigger": {"point": f"node-rpc.sendrawtransaction.{what}.before"}}


class Payout(unittest.TestCase):
    program = "payout_service.py"

    def setUp(self):
        self.folder = fresh_runs("system-" + self.id().rsplit(".", 1)[-1])
        self.rpc_port, self.tap_port, self.port = free_ports(3)
        shutil.copy(SERVICE, self.folder)
        (self.folder / "node").mkdir()
        with open(self.folder / "node.log", "w") as log:
            self.node_process = subprocess.Popen(
                [*program("bitcoind"), "-regtest", f"-datadir={self.folder / 'node'}", "-listen=0",
                 f"-rpcport={self.rpc_port}", "-fallbackfee=0.0001", "-printtoconsole=1",
                 "-keypool=1",  # deriving the default 8,000 keys is half of the node's start
                 # Knots refuses a lock time of 21, which its wallet may draw up to height 120.
                 "-corepolicy",
                 *getattr(self, "node_flags", [])], stdout=log, stderr=log)
        self.addCleanup(self.end_node)
        self.node = NodeRpc(f"http://127.0.0.1:{self.rpc_port}",
                            self.folder / "node/regtest/.cookie")
        wait_for(self.node_answers, 30, "the node answers")
        self.fund()
        self.addCleanup(self.end_service)
        self.addCleanup(self.tool, "tap", "stop", f"127.0.0.1:{self.tap_port}")

    def node_answers(self):
        try:
            return self.node.call("getblockcount") is not None
        except OSError:
            return False

    def fund(self):
        self.node.call("createwallet", "payouts")
        mine = self.node.call("getnewaddress")
        self.node.call("generatetoaddress", 101, mine)
        coins = {self.node.call("getnewaddress"): 0.4 for _ in range(COINS)}
        self.node.call("sendmany", "", coins)
        self.node.call("generatetoaddress", 1, mine)

    def end_node(self):
        self.node_process.terminate()
        self.node_process.wait(60 * PATIENCE)

    def service(self):
        """{pid: start time} of the service, whoever started it last."""
        try:
            pid = int((self.folder / "payout.pid").read_text())
        except (FileNotFoundError, ValueError):
            return {}
        stat = stat_of(pid)
        return {pid: stat[2]} if stat else {}

    def end_service(self):
        for pid in alive(self.service()):
            if str(self.folder) == os.readlink(f"/proc/{pid}/cwd"):
                os.kill(pid, 9)

    def experiment(self, order, faults=None):
        """The shipped file with this test's places, and perhaps faults, in it."""
        ours = {"18443": self.rpc_port, "18500": self.tap_port, "8080": self.port,
                "/usr/bin/python3": PYTHON, "[python3,": f"[{PYTHON},", "careless,": order + ","}
        text = (HERE / "payout.yaml").read_text()
        for old in ours:
            self.assertIn(old, text)
        path = self.folder / "payout.yaml"
        text = re.sub("|".join(map(re.escape, ours)), lambda m: str(ours[m[0]]), text)
        if faults is not None:
            text, found = re.subn(r"(?m)^    faults:\n      - .*$",
                                  "    faults: " + json.dumps(faults), text)
            self.assertEqual(found, 1)
        path.write_text(text)
        return path

    def tool(self, *words):
        return subprocess.run([TOOL, *map(str, words)], cwd=self.folder, text=True,
                              capture_output=True, timeout=150 * PATIENCE,
                              stdin=subprocess.DEVNULL)

    def start_service(self, order):
        """As its owner does; the tool finds it by its pid file. It talks to the node by the tap."""
        place = f"127.0.0.1:{self.tap_port}"
        with open(self.folder / "tap.log", "w") as log:
            self.tap = subprocess.Popen([TOOL, "tap", "serve", place, f"127.0.0.1:{self.rpc_port}"],
                                        stdout=log, stderr=log, start_new_session=True)
        wait_for(lambda: connects(self.tap_port), 20, "the tap stands")
        self.launch([PYTHON, self.program, order, "--port", str(self.port), "--node", place,
                     "--cookie", "node/regtest/.cookie", "--books", "books.sqlite", "--pid-file",
                     "payout.pid"])
        wait_for(lambda: self.service() and connects(self.port), 20, "the service stands")

    def launch(self, words):
        with open(self.folder / "service.log", "w") as log:
            subprocess.Popen(words, cwd=self.folder, stdout=log, stderr=log, start_new_session=True)

    def run_it(self, order, faults=None, short=True, changes=()):
        """Of `faults`, in place of the file's own, none ends the service."""
        path = self.experiment(order, faults)
        for old, new in (*(SHORTER if short else ()), *changes):
            path.write_text(path.read_text().replace(old, new))
        self.start_service(order)
        before = self.service()
        (self.folder / "runs").mkdir()
        done = self.tool("run", path, "--runs", "runs", "--json")
        self.assertNotIn(done.returncode, (64, 70), done.stderr)
        self.assertTrue(done.stdout, done.stderr)
        verdict = json.loads(done.stdout)
        self.assertEqual(verdict["faults"]["proven"], len(faults or [1]), done.stderr)
        self.assertEqual(self.service() == before, bool(faults))
        self.assertEqual(len(alive(self.service())), 1, "the service is left running")
        run = run_folder(self.folder / "runs")
        again = self.tool("judge", run, "--json")
        self.assertEqual(json.loads(again.stdout), verdict, again.stderr)
        self.assertEqual(again.returncode, done.returncode)
        return done, verdict

    def test_careful(self):
        done, verdict = self.run_it("careful", short=False)
        self.assertEqual((done.returncode, verdict["verdict"]), (0, "pass"), done.stderr)
        self.assertEqual(verdict["load"]["settled"], verdict["load"]["requested"])

    def test_lost_messages(self):
        done, verdict = self.run_it("careful", [lost("request"), lost("answer")])
        self.assertEqual((done.returncode, verdict["verdict"]), (0, "pass"), done.stderr)
        self.assertEqual(verdict["load"]["settled"], verdict["load"]["requested"])

    def test_paused(self):
        """It says yes before it pays, and gives some payments up: only those are not made."""
        self.program = "later_service.py"
        shutil.copy(HERE / self.program, self.folder)
        pause = {"target": {"part": "payout"}, "signal": "SIGSTOP",
                 "trigger": {"point": "node-rpc.sendrawtransaction.answer.before"},
                 "recover": {"how": "continue", "after_ms": 2000}}
        by_chance = ("refused: [409]", "refused: [409]\n        success_percent: 10")
        done, verdict = self.run_it("careful", [pause], changes=[by_chance])
        self.assertEqual((done.returncode, verdict["verdict"]), (0, "pass"), done.stderr)
        load = verdict["load"]
        self.assertGreater(load["rejected"], 0)
        self.assertEqual(load["settled"] + load["rejected"], load["requested"])
        self.assertIn(f", {load['rejected']} given up by the service;", done.stderr)

    def test_careless(self):
        self.check_paid_twice(*self.run_it("careless", short=False))

    def test_careless_lost_answer(self):
        self.check_paid_twice(*self.run_it("careless", [lost("answer")]))

    def check_paid_twice(self, done, verdict):
        self.assertEqual((done.returncode, verdict["verdict"]), (1, "fail"), done.stderr)
        order, outputs = paid_twice(self, verdict)
        self.assertRegex(order["order"], "^[0-9a-f]{32}$")
        self.assertEqual((order["times"], len(self.node.payments()[order["address"]])), (2, 2))
        for output in outputs:
            block = self.node.call("getblock", self.node.call("getblockhash", output["height"]))
            self.assertIn(output["txid"], block["tx"])

    def test_killed_tool(self):
        path = self.experiment("careful", [])
        self.start_service("careful")
        before, runs = self.service(), self.folder / "runs"
        runs.mkdir()
        with open(self.folder / "tool.log", "w") as log:
            run = subprocess.Popen([TOOL, "run", path, "--runs", runs], cwd=self.folder, stdout=log,
                                   stderr=log, stdin=subprocess.DEVNULL)

        def paid():
            self.assertIsNone(run.poll(), (self.folder / "tool.log").read_text())
            return [r for file in runs.glob("*/history.ndjson") for r in records(file)
                    if r["type"] == "answer" and r["status"] == 200]

        def held():  # other tests have taps of their own
            return any(str(self.tap_port) in line and ", held by a run" in line
                       for line in self.tool("tap", "list").stdout.splitlines())
        try:
            wait_for(paid, 60, "somebody is paid")
            self.assertTrue(held())
        finally:
            run.kill()
            run.wait()
        wait_for(lambda: not held(), 20, "the tap is free")
        body = {"id": "after", "to": self.node.call("getnewaddress"), "btc": "0.001"}
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}/payouts",
                                         json.dumps(body).encode(), method="POST")
        with urllib.request.urlopen(request, timeout=60 * PATIENCE) as answer:
            self.assertEqual(answer.status, 200)
        self.assertEqual(self.service(), before)
        place = f"127.0.0.1:{self.tap_port}"
        self.assertIn(f"tap: {place} forwards to 127.0.0.1:{self.rpc_port}; stop it when "
                      f"unused: roulette tap stop {place}\n", self.tool("doctor").stdout)

    def start_endless_run(self):
        """Returns once the service has answered an order."""
        path = self.experiment("careful")
        path.write_text(path.read_text().replace("duration_s: 20", "duration_s: 3000")
                        .replace("undisturbed_s: 5", "undisturbed_s: 2000"))
        self.start_service("careful")
        with open(self.folder / "tool.out", "w") as out, open(self.folder / "tool.log", "w") as log:
            run = subprocess.Popen([TOOL, "run", path, "--runs", "runs", "--json"], cwd=self.folder,
                                   stdout=out, stderr=log, stdin=subprocess.DEVNULL)
        self.addCleanup(run.wait)
        self.addCleanup(run.kill)
        wait_for(lambda: [r for file in self.folder.glob("runs/*/history.ndjson")
                          for r in records(file) if r["type"] == "answer"], 60, "an answer")
        return run

    def test_lost_tap(self):
        """The run stops at once, does not fail, and says that the tap is gone."""
        run = self.start_endless_run()
        before = self.service()
        self.tap.kill()
        self.tap.wait()
        self.assertEqual(run.wait(60 * PATIENCE), 2, (self.folder / "tool.log").read_text())
        journal = json.loads((run_folder(self.folder / "runs") / "journal.json").read_text())
        self.assertTrue(journal["interrupted"])
        self.assertRegex((self.folder / "tool.log").read_text(),
                         r"\ncleanup: .*; left: .*tap node-rpc")
        self.assertEqual(self.service(), before)

    def test_dies_by_itself(self):
        """The run ends long before its load would, and starts the service again."""
        run = self.start_endless_run()
        (pid,) = self.service()
        with open(self.folder / "service.log", "a") as log:
            log.write("out of memory\n")
        os.kill(pid, 9)
        self.assertIn(run.wait(120 * PATIENCE), (1, 2), (self.folder / "tool.log").read_text())
        folder = run_folder(self.folder / "runs")
        journal = json.loads((folder / "journal.json").read_text())
        self.assertIn("out of memory", unmasked(journal["problems"][0], folder))
        self.assertRegex((self.folder / "tool.log").read_text(), r"\ncleanup: .*restarted payout")
        self.assertEqual(len(alive(self.service())), 1)

    def test_dry_run(self):
        path = self.experiment("careful")
        missing = self.tool("run", path, "--dry-run")
        self.assertEqual(missing.returncode, 2, missing.stdout)
        self.assertIn("part payout: ", missing.stderr)
        self.assertNotIn("found no problem", missing.stderr)
        self.start_service("careful")
        before, blocks = self.service(), self.node.call("getblockcount")
        done = self.tool("run", path, "--dry-run")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(done.stderr.splitlines()[-1], "the dry run found no problem")
        (pid,) = before
        self.assertIn(f"part payout: process {pid} of user {os.getuid()}, {PYTHON}\n", done.stdout)
        self.assertIn(f"regtest at http://127.0.0.1:{self.rpc_port}, block {blocks}", done.stdout)
        self.assertEqual(self.service(), before)
        self.assertEqual(self.node.call("getblockcount"), blocks)
        self.assertFalse((self.folder / "runs").exists())


class Supervisors(unittest.TestCase):
    """The same service where others start it: scripts in a systemd of this test's own."""
    def run_script(self, name, tests, debian=""):
        seen = systemd_root.run_script(self, fresh_runs(name.replace("_", "-")), None,
                                       f"{name}.py {' '.join(tests)}", debian)
        self.assertEqual(seen, {"defined": 4, "ran": len(tests), "wrong": []},
                         "\n".join(seen["wrong"]))

    def test_systemd(self):
        self.run_script("system_units", ["test_refused", "test_killed"])

    def test_systemd_sigterm(self):
        self.run_script("system_units", ["test_sigterm", "test_sigterm_and_started_always"])

    def test_podman(self):
        self.run_script("system_containers", ["test_refused", "test_back_by_its_policy"], PODMAN)

    def test_podman_stays_down(self):
        self.run_script("system_containers", ["test_back_by_the_run", "test_sigterm"], PODMAN)


if __name__ == "__main__":
    main()
