"""A deployed cluster is upgraded under load, in the steps of docs/cluster/deploying.md#upgrade.

The old daemons are those in the folder ROULETTE_OLD_PROGRAMS. Without it they are today's, and
older_protocol.c makes them speak the previous major version.
"""
import json
import os
import pathlib
import socket
import subprocess
import unittest
import urllib.error
import urllib.request

import run_tool
from deployed import ORDER, PATIENCE_S, SIGNERS, THRESHOLD, Cluster
from ports import free_block
from run_tool import records, wait_for

HOSTS = ["127.0.0.1", "127.0.0.2", "127.0.0.3"]
OLD_PROGRAMS = os.environ.get("ROULETTE_OLD_PROGRAMS")


def readiness(process):
    try:
        answer = urllib.request.urlopen(f"http://{process.config()['http']}/readyz", timeout=5)
    except urllib.error.HTTPError as not_ready:
        answer = not_ready
    except OSError:
        return {}
    with answer:
        return json.load(answer)


class Upgrade(unittest.TestCase):
    def events(self, process, name):
        path = self.work / "state" / process.name / "events.ndjson"
        return [event for event in records(path) if event.get("event") == name]

    def install_old_release(self):
        self.new_argv = {p.name: p.argv for p in self.cluster.of(*ORDER)}
        shim = self.work / "older_protocol.so"
        subprocess.run(["cc", "-O2", "-shared", "-fPIC", "-o", shim,
                        pathlib.Path(__file__).with_name("older_protocol.c"), "-ldl"],
                       check=True, timeout=60)
        for process in self.cluster.of(*ORDER):
            process.argv = ([f"{OLD_PROGRAMS}/roulette-{process.role}", *process.argv[1:]]
                            if OLD_PROGRAMS else ["env", f"LD_PRELOAD={shim}", *process.argv])

    def upgrade(self, *processes):
        for process in processes:
            if process.running():
                process.stop()
            process.argv = self.new_argv[process.name]
            process.start()

    def upgrade_in_turn(self, processes):
        for process in processes:
            self.upgrade(process)
            wait_for(process.ready, PATIENCE_S, f"{process.name} is ready")

    def wait_refuses(self, process, peers):
        names = {peer.name for peer in peers}
        wait_for(lambda: set(readiness(process).get("incompatible", ())) == names, PATIENCE_S,
                 f"{process.name} refuses {sorted(names)}")

    def kill_inside_a_session(self, signer):
        """Its record is durable, and its share never leaves."""
        signer.stop()
        ours, theirs = socket.socketpair()
        with ours, theirs, ours.makefile() as lines:
            ours.settimeout(PATIENCE_S)
            ours.sendall(b"arm 1 signer.persist.signing_record.after 1\n")
            signer.start(control_fd=theirs.fileno())
            next(line for line in lines if line.startswith("hit 1 "))
            signer.kill()

    def follow_the_manual(self):
        ledger, *old_ledgers = self.cluster.of("ledger")
        coordinator, *old_coordinators = self.cluster.of("coordinator")
        signers, spare = self.cluster.of("signer"), SIGNERS - THRESHOLD

        self.upgrade_in_turn([ledger])
        self.upgrade(coordinator)
        self.wait_refuses(coordinator, [*old_ledgers, *old_coordinators, *signers])
        wait_for(lambda: readiness(coordinator).get("reasons") == ["quorum-lost"], PATIENCE_S,
                 "the new coordinator has no signers")
        self.cluster.wait_paid(3)

        self.upgrade_in_turn(signers[:spare])
        self.wait_refuses(signers[0], old_coordinators)
        self.cluster.wait_paid(3)

        self.kill_inside_a_session(signers[spare])
        self.upgrade(*signers[spare:THRESHOLD])
        wait_for(coordinator.ready, PATIENCE_S, "the new coordinator has a quorum")
        self.cluster.wait_paid(3)

        self.upgrade_in_turn([*old_coordinators, *old_ledgers, *signers[THRESHOLD:]])
        for process in self.cluster.of(*ORDER):
            self.wait_refuses(process, [])
        self.cluster.wait_paid(3)
        for refuser, refused in ((coordinator, signers[-1]), (signers[0], old_coordinators[0])):
            self.assertIn(f"refusing {refused.name}: it speaks protocol 1.",
                          refuser.log.read_text())

    def test_under_load(self):
        with run_tool.kept_folder() as folder:
            self.work = pathlib.Path(folder)
            flags = ["--first-port", free_block(HOSTS)]
            with Cluster(HOSTS, self.work, flags=flags) as self.cluster:
                self.install_old_release()
                self.cluster.start()
                self.cluster.begin_load()
                self.cluster.wait_paid(3)
                self.follow_the_manual()
                self.cluster.judge(self.cluster.end_load())
            for coordinator in self.cluster.of("coordinator"):
                self.assertEqual(self.events(coordinator, "blamed"), [])
            nonces = [nonce for signer in self.cluster.of("signer") for record in signer.export()
                      if record["kind"] == "signing_record" for nonce in record["nonces"]]
            self.assertGreater(len(nonces), 0)
            self.assertEqual(len(set(nonces)), len(nonces))


if __name__ == "__main__":
    run_tool.main()
