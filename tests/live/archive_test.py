"""Settled withdrawals leave the books of a cluster that pays, and their keys are answered as ever.

Invariant: what a key is answered with is compared with what its client received when it paid, and
what was paid with the nodes' chains, after kills and after every replica's folder is gone.
"""
import json
import pathlib
import shutil
import unittest
import urllib.error
import urllib.request

import run_tool
from deployed import ORDER, Cluster
from membership_test import HOSTS
from ports import free_block
from run_tool import records

AFTER_BLOCKS = 4  # the settle depth is 3
PAGE = 256        # withdrawals leave by so many
SNAPSHOT_EVERY = 64
PATIENCE_S = 240


class Archive(unittest.TestCase):
    def archived(self, process):
        with urllib.request.urlopen(f"http://{process.config()['http']}/metrics",
                                    timeout=5) as answer:
            lines = answer.read().decode().splitlines()
        name = "roulette_ledger_archived_withdrawals "
        return next(float(line[len(name):]) for line in lines if line.startswith(name))

    def ask_again(self, when):
        """The oldest payment of each client, at each coordinator."""
        for number in range(len(self.cluster.up["coordinators"])):
            for client in self.cluster.clients:
                key, payment = client.made[0]
                first_answer = client.answers[key]
                status, answer = run_tool.api_request(self.cluster.up, "/v1/withdrawals", payment,
                                                      key, number, timeout=30)
                self.assertEqual((status, answer["id"], answer["state"]),
                                 (202, first_answer["id"], "settled"), when)
                self.assertEqual(answer["txid"], self.txids.setdefault(key, answer["txid"]), when)
                by_key = run_tool.api_request(self.cluster.up,
                                              f"/v1/withdrawals?idempotency_key={key}",
                                              coordinator=number, timeout=30)[1]
                self.assertEqual([by_key[name] for name in ("id", "state", "txid")],
                                 [answer[name] for name in ("id", "state", "txid")], when)
                other = dict(payment, amount_sat=payment["amount_sat"] + 1)
                with self.assertRaises(urllib.error.HTTPError) as refused:
                    run_tool.api_request(self.cluster.up, "/v1/withdrawals", other, key, number,
                                         timeout=30)
                self.assertEqual(refused.exception.code, 422, when)

    def kill_and_start(self, processes):
        for process in processes:
            process.kill()
        for process in processes:
            process.start()
        self.cluster.wait_ready()

    def wait_archived(self):
        def enough():
            for client in self.cluster.clients:
                self.assertIsNone(client.error)
            return all(self.archived(p) >= PAGE for p in self.ledgers)
        run_tool.wait_for(enough, PATIENCE_S, "withdrawals are in every replica's archive")

    def test_keys(self):
        self.txids = {}
        with run_tool.kept_folder() as folder:
            work = pathlib.Path(folder)
            with Cluster(HOSTS, work, flags=["--first-port", free_block(HOSTS)]) as self.cluster:
                self.ledgers = self.cluster.of("ledger")
                for process in self.ledgers:
                    process.reconfigure(snapshot_interval=SNAPSHOT_EVERY)
                self.cluster.start()
                self.cluster.begin_load()
                self.cluster.wait_paid(5)
                for process in self.ledgers:
                    process.reconfigure(archive_after_blocks=AFTER_BLOCKS)
                self.cluster.rolling("there is an archive from now on", ["ledger"])
                self.wait_archived()
                self.ask_again("in the archive")
                self.kill_and_start(self.ledgers[:1])
                self.ask_again("after a kill")
                self.kill_and_start(self.ledgers)
                self.cluster.wait_paid(5)
                self.ask_again("after all were killed")
                states = self.cluster.end_load()
                for key, txid in self.txids.items():
                    self.assertEqual(states[key]["txid"], txid)
                self.cluster.judge(states)  # every payment once, those in the archive too
                self.wiped()

    def wiped(self):
        """No replica has anything left: snapshot and archive come from the log's store."""
        paid = self.cluster.nodes[0].payments()
        for process in self.ledgers:
            shutil.rmtree(process.config()["folder"])
        for process in self.cluster.of(*ORDER):
            process.start()
        self.cluster.wait_ready()
        for process in self.ledgers:
            log = pathlib.Path(process.config()["folder"]) / "events.ndjson"
            self.assertIn("snapshot_loaded", [e["event"] for e in records(log)], process.name)
            self.assertGreaterEqual(self.archived(process), PAGE)
        self.ask_again("after every folder was lost")
        self.cluster.nodes[0].call("generatetodescriptor", 1, "raw(51)")
        self.assertEqual(json.dumps(self.cluster.nodes[0].payments()), json.dumps(paid))


if __name__ == "__main__":
    run_tool.main()
