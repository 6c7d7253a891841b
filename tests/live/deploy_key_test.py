"""`roulette deploy --keys dkg`: signers that were carried apart make their key, the books are
founded on it, and it pays.

Invariant: each step is one of the manual's, done by the commands that it names, as operators
would; the "machines" are loopback addresses. Money is judged as after any run of deployed.py.
"""
import contextlib
import json
import pathlib
import subprocess
import unittest

import run_tool
from deployed import BIN, SIGNERS, Cluster, die_with_parent
from ports import free_block
from run_tool import roulette

HOSTS = ["127.0.0.1", "127.0.0.2", "127.0.0.3"]
SECRETS = ("host.key", "share.key", "share.sealed")
PAYMENTS = 10


class Member:
    """A command on a deployed process' own files."""

    def __init__(self, process, log, members_hash):
        self.argv = [BIN / f"roulette-{process.role}", "ceremony", "--config",
                     process.folder / "config.json"]
        if process.role == "signer":
            self.argv += ["--members-hash", members_hash]
        self.log = log / f"{process.name}.ceremony.log"

    def start(self):
        with open(self.log, "a") as log:
            self.child = subprocess.Popen(self.argv, stdin=subprocess.DEVNULL, stdout=log,
                                          stderr=log, preexec_fn=die_with_parent)

    def kill(self):
        self.child.kill()
        self.child.wait(10)


class DeployKey(unittest.TestCase):
    def deploy(self, *words, code=0):
        done = roulette("deploy", self.cluster.deploy, *words)
        self.assertEqual(done.returncode, code, done.stderr)
        return done

    def host_keys(self):
        """Made on each machine; what is printed there comes back."""
        lines = []
        for process in self.cluster.of("signer"):
            done = subprocess.run([BIN / "roulette-signer", "make-host-key", "--config",
                                   process.folder / "config.json"], capture_output=True, text=True,
                                  timeout=60, stdin=subprocess.DEVNULL)
            self.assertEqual(done.returncode, 0, done.stderr)
            lines.append(done.stdout)
        return lines

    def ceremony(self, members_hash):
        """All but one begin; the carrier and a signer are killed and begin again."""
        processes = [*self.cluster.of("signer"), self.cluster.processes["coordinator-1"]]
        members = [Member(process, self.work / "logs", members_hash) for process in processes]
        last, first, carrier = members[0], members[1], members[-1]
        with contextlib.ExitStack() as running:
            for member in members[1:]:
                member.start()
                running.callback(lambda m=member: m.kill())
            run_tool.wait_for(lambda: "waiting for signer-0" in carrier.log.read_text(), 30,
                              "it says who is missing")
            for member in (carrier, first):
                member.kill()
                member.start()
            last.start()
            running.callback(last.kill)
            for member in members:
                self.assertEqual(member.child.wait(60), 0, member.log.read_text())
        return [member.log.read_text() for member in members]

    def check_secrets(self):
        """Each signer has its own, and they are nowhere else in what was deployed."""
        own = {file: file.read_bytes() for process in self.cluster.of("signer")
               for file in map(process.folder.joinpath, SECRETS)}
        self.assertEqual(len(set(own.values())), SIGNERS * len(SECRETS))
        others = [f for f in self.cluster.deploy.rglob("*") if f.is_file() and f not in own]
        for secret, value in own.items():
            for file in others:
                self.assertNotIn(value, file.read_bytes(), f"{secret} is in {file}")
                self.assertNotIn(value.hex().encode(), file.read_bytes(), f"{secret} is in {file}")

    def make_key(self):
        deploy = self.cluster.deploy
        self.assertEqual(list(deploy.rglob("share*")), [], "nobody dealt")
        ledger = self.cluster.processes["ledger-0"]
        self.assertNotIn("wallet_output_key", ledger.config()["genesis"])
        lines = self.host_keys()
        keys_file = self.work / "host-keys.ndjson"
        keys_file.write_text("".join(lines[1:]))
        self.assertIn("signer-0 is missing", self.deploy("--host-keys", keys_file, code=64).stderr)
        keys_file.write_text("".join(lines[1:]) + lines[1].replace("signer-1", "signer-0"))
        self.assertIn("the same host key", self.deploy("--host-keys", keys_file, code=64).stderr)
        # As PowerShell writes it.
        keys_file.write_text(" \n".join(lines), encoding="utf-16", newline="\r\n")
        members_hash = self.deploy("--host-keys", keys_file).stderr.split("hash ")[1].split(".")[0]

        said = self.ceremony(members_hash)
        for words in said[:-1]:
            self.assertIn(members_hash, words)
        state = self.cluster.processes["coordinator-1"].config()["folder"]
        proof = pathlib.Path(state) / "key-proof.json"
        self.refuses_half_a_proof(proof)
        address = self.deploy("--key-proof", proof).stdout.strip()
        self.assertTrue(address.startswith("bcrt1p"), address)
        self.assertEqual(self.deploy("--key-proof", proof).stdout.strip(), address)
        self.assertEqual(next(self.work.rglob("key/key-proof.json")).read_text(), proof.read_text())
        self.assertIn("already has its key", self.deploy("--host-keys", keys_file, code=64).stderr)
        self.check_secrets()

    def refuses_half_a_proof(self, proof):
        """One member's word is missing, or a set's signature: no address, no wallet."""
        whole = json.loads(proof.read_text())
        for key, why in (("words", "signer-4"), ("trials", "test signature")):
            half = self.work / "half.json"
            spoilt = whole[key][:-1] + [whole[key][0]]
            half.write_text(json.dumps({**whole, key: spoilt}))
            done = self.deploy("--key-proof", half, code=2)
            self.assertIn(why, done.stderr)
            self.assertEqual(done.stdout, "")
        ledger = self.cluster.processes["ledger-0"]
        self.assertNotIn("wallet_output_key", ledger.config()["genesis"])

    def test_key(self):
        with run_tool.kept_folder() as folder:
            self.work = pathlib.Path(folder)
            with Cluster(HOSTS, self.work, flags=["--first-port", free_block(HOSTS), "--keys",
                                                  "dkg"]) as self.cluster:
                self.make_key()
                self.cluster.up = json.loads(
                    (self.cluster.deploy / "client/client.json").read_text())
                self.cluster.start()
                self.cluster.begin_load()
                self.cluster.wait_paid(PAYMENTS)
                self.cluster.judge(self.cluster.end_load())


if __name__ == "__main__":
    run_tool.main()
