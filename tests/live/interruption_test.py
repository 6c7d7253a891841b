"""Ctrl-C while faults are in effect that would last much longer than the run's end may take."""
import json
import signal
import subprocess
import unittest
import urllib.request

import hidden_bugs_test
from run_tool import (PATIENCE, TOOL, alive, children_of, fresh_runs, main, records, run_folder,
                      wait_for)
from system_test import PYTHON

BROADCAST = {"point": "node-rpc.sendrawtransaction.answer.before"}
TAP = {"target": {"tap": "node-rpc"}, "trigger": BROADCAST}
FAULTS = {"delay": {**TAP, "do": "delay", "delay_ms": 50_000},
          "partition": {**TAP, "do": "partition", "for_ms": 500_000},
          "pause": {"target": {"part": "payout"}, "trigger": BROADCAST, "signal": "SIGSTOP",
                    "recover": {"how": "continue", "after_ms": 50_000}}}
CHANGES = [("duration_s: 10, undisturbed_s: 3", "duration_s: 600, undisturbed_s: 0"),
           ("      parts:\n", '      parts:\n        idle: {command: [sleep, "600"]}\n')]

CLUSTER = """title: Interrupted
description: The node is paused and the only token hangs.
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    cluster: {scheme: hsm, coordinators: 1, ledgers: 1, etcd: 1, log: etcd, chain: bitcoind}
    workload: {clients: 1, rate_per_s: 4, duration_s: 600, undisturbed_s: 1}
    blast_radius: {signers: 1, bitcoind: 1}
    faults:
      - {target: {role: signer}, trigger: {at_ms: 1500}, signal: token-hangs,
         recover: {how: continue, after_ms: 50000}}
      - {target: {role: bitcoind}, trigger: {at_ms: 2000}, signal: SIGSTOP,
         recover: {how: continue, after_ms: 50000}}
    expect: progress
"""


def interrupt(test, folder, path, moments):
    """Runs the file until it has logged those moments of faults. Returns the faults' records."""
    runs = folder / ("runs-" + path.stem)
    log = folder / (path.stem + ".log")
    with open(log, "w") as out:
        tool = subprocess.Popen([TOOL, "run", path, "--runs", runs], cwd=folder, stdout=out,
                                stderr=out, stdin=subprocess.DEVNULL)
    test.addCleanup(tool.kill)

    def in_effect():
        test.assertIsNone(tool.poll(), log.read_text())
        return moments <= {(one["name"], one["moment"])
                           for file in runs.glob("*/work/tool-0.events.ndjson")
                           for one in records(file) if one.get("event") == "fault"}
    wait_for(in_effect, 60, "the faults are in effect")
    processes = children_of(tool.pid)
    test.assertTrue(processes)
    tool.send_signal(signal.SIGINT)
    test.assertEqual(tool.wait(90 * PATIENCE), 2, log.read_text())
    test.assertEqual(alive(processes), [])
    verdict = json.loads((run_folder(runs) / "verdict.json").read_text())
    codes = {finding["code"] for finding in verdict["findings"]}
    test.assertIn("interrupted", codes)
    test.assertNotIn("run-problem", codes, log.read_text())  # no step of the end has timed out
    return [one for one in records(run_folder(runs) / "faults.ndjson") if "fault_id" in one]


def lasted_s(fault, until_us):
    return (until_us - fault["proof"]["sent_us"]) / 1e6


class System(hidden_bugs_test.Service):
    def words(self, kind):
        return [PYTHON, "payout_service.py", kind, "--books", "books.sqlite"]

    def test_interrupted(self):
        self.split_coin(50)
        first = self.prepare("careful", CHANGES, [])
        for name, fault in FAULTS.items():
            with self.subTest(name):
                path = first.with_stem(name)
                path.write_text(first.read_text().replace("faults: []",
                                                          "faults: " + json.dumps([fault])))
                moment = ("payout", "stopped") if name == "pause" else ("node-rpc", "sent")
                (record,) = interrupt(self, self.folder, path, {moment})
                if name == "delay":
                    self.assertLess(lasted_s(record, record["ready_us"]), 50)
                self.assertEqual(record["proven"], name == "pause")
                self.check_pays(name)

    def check_pays(self, order):
        """The service runs, and reaches its node through the tap."""
        address = self.node.call("getnewaddress")
        body = json.dumps({"id": order, "to": address, "btc": "0.001"}).encode()
        urllib.request.urlopen(f"http://127.0.0.1:{self.port}/payouts", body, 20 * PATIENCE).close()
        self.assertGreater(self.node.call("getreceivedbyaddress", address, 0), 0)


class Cluster(unittest.TestCase):
    def test_interrupted(self):
        folder = fresh_runs("interrupted-cluster")
        (folder / "cluster.yaml").write_text(CLUSTER)
        token, pause = interrupt(self, folder, folder / "cluster.yaml",
                                 {("signer-0", "sent"), ("bitcoind-0", "stopped")})
        self.assertLess(lasted_s(token, token["proof"]["token_back_us"]), 50)
        self.assertLess(lasted_s(pause, pause["ready_us"]), 50)


if __name__ == "__main__":
    main()
