"""Bugs of payout services that a short run on fast blocks does not see, and their correct twins.

Invariant: the services with a bug are tested with default settings.
"""
import json
import os
import re
import shutil
import subprocess
import sys
import threading

import system_test
from ports import free_ports
from run_tool import PATIENCE, ROOT, TOOL, main, records, run_folder, wait_for
from system_test import HERE, PYTHON, connects

NOBODY = "bcrt1qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqdku202"
SHORT = [("paid_within_s: 20", "paid_within_s: 10"),
         ("duration_s: 20, undisturbed_s: 5", "duration_s: 10, undisturbed_s: 3"),
         ("settled: 5", "settled: 3")]
SHORT_HOLD = ("confirmations: 1", "confirmations: 1, hold_blocks_s: 4")
NO_STATUS = ("        status: ", "        # status: ")


class Service(system_test.Payout):
    def fund(self):
        """One coin, and no other that matures during the run."""
        self.node.call("createwallet", "payouts")
        self.node.call("generatetoaddress", 1, self.node.call("getnewaddress"))
        self.node.call("generatetoaddress", 100, NOBODY)

    def split_coin(self, coins):
        self.node.call("sendmany", "", {self.node.call("getnewaddress"): 0.4 for _ in range(coins)})
        self.node.call("generatetoaddress", 1, NOBODY)

    def words(self, kind):
        shutil.copy(HERE / "wallet_services.py", self.folder)
        return [PYTHON, "wallet_services.py", kind, "--books", "books.sqlite"]

    def prepare(self, kind, changes=(), faults=None, behind_tap=None):
        place = f"127.0.0.1:{self.tap_port}"
        words = [*self.words(kind), "--port", str(self.port), "--node", place,
                 "--cookie", "node/regtest/.cookie", "--pid-file", "payout.pid"]
        path = self.experiment("careful", faults)
        text = re.sub(r"(?s)executable: .*?\]",
                      f"executable: {words[0]}\n          start: {json.dumps(words)}",
                      path.read_text(), count=1)
        for old, new in [*SHORT, *changes]:
            self.assertIn(old, text)
            text = text.replace(old, new)
        path.write_text(text)
        with open(self.folder / "tap.log", "w") as log:
            subprocess.Popen([TOOL, "tap", "serve", place,
                              f"127.0.0.1:{behind_tap or self.rpc_port}"],
                             stdout=log, stderr=log, start_new_session=True)
        wait_for(lambda: connects(self.tap_port), 20, "the tap stands")
        self.launch(words)
        wait_for(lambda: self.service() and connects(self.port), 30, "the service stands")
        return path

    def verdict_of(self, path):
        done = self.tool("run", path, "--runs", "runs", "--json", "--keep")
        self.assertTrue(done.stdout, done.stderr)
        self.run_dir = run_folder(self.folder / "runs")
        self.both_verifiers_agree()
        return done, json.loads(done.stdout)

    def both_verifiers_agree(self):
        environment = dict(os.environ, XDG_CONFIG_HOME=str(self.folder))
        for words in ([TOOL, "key", "new"], [TOOL, "bundle", self.run_dir, "--out", "run.tar"],
                      [TOOL, "verify", "run.tar"],
                      [sys.executable, ROOT / "tools/verify_bundle.py", "run.tar"]):
            done = subprocess.run(words, cwd=self.folder, env=environment, text=True,
                                  capture_output=True, timeout=60 * PATIENCE)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def passes(self, kind, changes=(), faults=None):
        done, verdict = self.verdict_of(self.prepare(kind, changes, faults))
        self.assertEqual((done.returncode, verdict["verdict"]), (0, "pass"), done.stderr)
        self.assertEqual(verdict["load"]["settled"], verdict["load"]["requested"])
        return done, verdict

    def is_inconclusive(self, path, code):
        done, verdict = self.verdict_of(path)
        self.assertEqual((done.returncode, verdict["verdict"]), (2, "inconclusive"), done.stderr)
        self.assertIn(code, [finding["code"] for finding in verdict["findings"]], done.stderr)
        return done, verdict

    def holds(self):
        return [one for one in records(self.run_dir / "state/blocks.ndjson")
                if one["record"] == "hold"]

    def service_log(self):
        return (self.run_dir / "work/payout.log").read_text()


class Unconfirmed(Service):
    def test_ignores_mempool(self):
        self.split_coin(50)
        self.check_paid_twice(*self.verdict_of(self.prepare("ignores-mempool")))

    def test_reads_mempool(self):
        self.split_coin(50)
        self.passes("reads-mempool", [SHORT_HOLD])

    def test_pays_stuck_again(self):
        self.split_coin(50)
        self.check_paid_twice(*self.verdict_of(self.prepare("pays-stuck-again")))

    def test_bumps_fees(self):
        self.split_coin(50)
        self.passes("bumps-fees")
        self.assertIn("replaced by", self.service_log())

    def test_confirmed_only(self):
        """The hold is longer than paid_within_s."""
        self.split_coin(2)
        self.passes("confirmed-only", [("paid_within_s: 10", "paid_within_s: 5")])
        self.assertIn("no confirmed coin", self.service_log())

    def test_single_coin(self):
        """More orders are due during a hold than may be chained unconfirmed, and the second fault
        comes only with the load after the first hold."""
        point = "node-rpc.sendrawtransaction.answer.before"
        kills = [{"target": {"part": "payout"}, "signal": "SIGKILL",
                  "trigger": {"point": point, "occurrence": n}} for n in (2, 16)]
        self.passes("plain", [SHORT_HOLD, ("rate_per_s: 0", "rate_per_s: 5"),
                              ("duration_s: 10", "duration_s: 14")], kills)
        first, second = self.holds()
        self.assertEqual(first["from_height"], first["until_height"])
        self.assertGreater(second["from_height"], first["until_height"])

    def test_rebroadcasts(self):
        """Of any three broadcasts, two are no new payment of the run."""
        self.split_coin(100)
        point = "node-rpc.sendrawtransaction.answer.before"
        kills = [{"target": {"part": "payout"}, "signal": "SIGKILL",
                  "trigger": {"point": point, "occurrence": n}} for n in (1, 8, 15)]
        slow = [SHORT_HOLD, ("duration_s: 10", "duration_s: 15")]
        done, verdict = self.verdict_of(self.prepare("rebroadcasts", slow, kills))
        self.assertEqual(verdict["verdict"], "fail", done.stderr)
        extra = sum(one["arguments"]["times"] - 1 for one in verdict["findings"]
                    if one["code"] == "paid-twice")
        self.assertEqual(extra, verdict["faults"]["proven"], done.stderr)

    def test_other_miner(self):
        self.split_coin(50)
        path = self.prepare("plain", [SHORT_HOLD])
        first, over = self.service(), threading.Event()

        def mine():
            """Not before the kill: a fault is not spent on a payment that is in a block."""
            while not over.wait(0.5):
                if self.service() != first:
                    self.node.call("generatetoaddress", 1, NOBODY)

        miner = threading.Thread(target=mine)
        miner.start()
        self.addCleanup(miner.join)
        self.addCleanup(over.set)
        self.is_inconclusive(path, "mined-during-hold")


class Open(Service):
    def test_never_closes(self):
        self.split_coin(50)
        wait = ("paid_within_s: 10", "wait_for_open_s: 3")
        self.is_inconclusive(self.prepare("never-closes", [SHORT_HOLD, wait]), "orders-still-open")

    def test_fails_for_a_while(self):
        self.split_coin(50)
        done, verdict = self.verdict_of(self.prepare("fails-for-a-while"))
        self.assertEqual({one["code"] for one in verdict["findings"] if one["kind"] == "violation"},
                         {"paid-but-told-failed"}, done.stderr)

    def test_without_status(self):
        self.split_coin(50)
        no_hold = ("confirmations: 1", "confirmations: 1, hold_blocks_s: 0")
        done, _ = self.passes("plain", [no_hold, NO_STATUS])
        self.assertRegex(done.stderr, "none was paid twice; .*; later retries were not observed")
        self.assertEqual(self.holds(), [])

    def test_nothing_works(self):
        """The run ends long before its load would."""
        path = self.prepare("plain", [("duration_s: 10", "duration_s: 3000"),
                                      ("accepted: [200, 202]", "accepted: [201]")])
        done, _ = self.is_inconclusive(path, "nothing-accepted")
        self.assertIn("stopped early: the service accepted no order in ", done.stderr)

    def test_point_never_occurs(self):
        self.split_coin(50)
        path = self.prepare("plain", [("sendrawtransaction", "sendtoaddress"), NO_STATUS])
        done, _ = self.is_inconclusive(path, "point-never-occurred")
        self.assertIn("node-rpc.sendrawtransaction.answer.before", done.stderr)


class JobQueue(Service):
    """BullMQ on Redis."""

    def words(self, kind):
        (port,) = free_ports(1)
        # Debian's redis-tools has the server's program under this name, and starts no service.
        redis = subprocess.Popen(["redis-server", "--port", str(port), "--bind", "127.0.0.1",
                                  "--save", ""], executable=shutil.which("redis-check-rdb"),
                                 cwd=self.folder, stdout=subprocess.DEVNULL)
        self.addCleanup(redis.wait)
        self.addCleanup(redis.kill)
        wait_for(lambda: connects(port), 20, "Redis listens")
        self.split_coin(50)
        node = subprocess.check_output(["node", "-p", "process.execPath"], text=True).strip()
        return [node, str(ROOT / "tests/npm/queue_service.mjs"), kind, "--redis", str(port)]

    def test_late_retry(self):
        self.check_paid_twice(*self.verdict_of(self.prepare("careless")))

    def test_stored_transaction(self):
        self.passes("careful")


if __name__ == "__main__":
    main()
