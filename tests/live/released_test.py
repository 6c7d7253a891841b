"""The run folders and clusters of earlier releases work under today's programs.

Invariant: nothing in tests/released is ever made anew. The certificates in cluster.tar.xz have run
out, so its daemons live at the time when they were made (wall_clock.c).
"""
import contextlib
import json
import os
import pathlib
import re
import shutil
import struct
import subprocess
import time
import unittest

import deployed
import run_tool
import ssh_hosts
from ports import free_ports
from released_samples import reads, unpack
from run_tool import TOOL, NodeRpc, api_request, roulette, wait_for

DAEMONS = ("signer-0", "signer-1", "signer-2", "ledger-0", "coordinator-0")
PATIENCE_S = 60


class Restored:
    """The cluster of an earlier release under today's daemons, on ports of its own."""

    def __init__(self, archive, folder):
        self.folder, self.children = folder, []
        unpack(archive, folder)
        self.root = folder / "cluster"
        configs = {name: (self.root / name / "config.json").read_text() for name in DAEMONS}
        released = set(re.findall(r"127\.0\.0\.1:(\d+)", "".join(configs.values())))
        ports = dict(zip(released, map(str, free_ports(len(released)))))
        for name, text in configs.items():
            text = text.replace("ROOT/", f"{self.root}/")
            text = re.sub(r"(127\.0\.0\.1:)(\d+)", lambda m: m[1] + ports[m[2]], text)
            (self.root / name / "config.json").write_text(text)
        self.node = json.loads((self.root / "coordinator-0/config.json").read_text())["node"]
        self.http = json.loads((self.root / "coordinator-0/config.json").read_text())["http"]
        made = json.loads((self.root / "payments.json").read_text())
        self.made_at_s, self.payments = made["made_at_s"], made["payments"]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for child in reversed(self.children):
            child.terminate()
        for child in reversed(self.children):
            try:
                child.wait(20)
            except subprocess.TimeoutExpired:
                child.kill()
                child.wait()

    def spawn(self, name, argv, **more):
        with open(self.folder / f"{name}.log", "w", encoding="utf-8") as log:
            self.children.append(subprocess.Popen([*map(str, argv)], stdout=log, stderr=log,
                                                  stdin=subprocess.DEVNULL, **more))

    def start(self):
        cookie = pathlib.Path(self.node["cookie"])
        port = self.node["rpc"].split(":")[1]
        self.spawn("bitcoind", [*run_tool.program("bitcoind"), "-regtest", "-listen=0",
                                "-dnsseed=0", "-fixedseeds=0", "-disablewallet", "-txindex=1",
                                "-rpcbind=127.0.0.1", "-rpcallowip=127.0.0.1/32",
                                f"-rpcport={port}", f"-datadir={cookie.parents[1]}"])
        rpc = NodeRpc(f"http://{self.node['rpc']}", cookie)
        wait_for(lambda: answers(rpc), PATIENCE_S, "the node answers")
        shim, clock = self.folder / "wall_clock.so", self.folder / "clock"
        subprocess.run(["cc", "-O2", "-shared", "-fPIC", "-o", shim,
                        pathlib.Path(__file__).with_name("wall_clock.c")], check=True, timeout=60)
        clock.write_bytes(struct.pack("=q", int(self.made_at_s - time.time())))
        environment = dict(os.environ, LD_PRELOAD=str(shim), ROULETTE_CLOCK=str(clock))
        for name in DAEMONS:
            program = pathlib.Path(TOOL).parent / f"roulette-{name.split('-')[0]}"
            self.spawn(name, [program, "--config", self.root / name / "config.json"],
                       env=environment)
        return rpc

    def up(self):
        """What `up --json` would say of it, as far as clients need that."""
        config = json.loads((self.root / "coordinator-0/config.json").read_text())
        return {"coordinators": [f"http://{self.http}"],
                "token_file": str(self.root / "secrets/token"),
                "client": {"key_file": str(self.root / "secrets/client.pem"), "name": "roulette",
                           "cluster_id": config["cluster_id"]}}


def answers(rpc):
    try:
        return rpc.call("getblockcount") > 0
    except OSError:
        return False


def pay(test, up, rpc, payments):
    """An old payment is remembered, a new one settles, and the chain has each of them once."""
    blocks = rpc.call("getblockcount")

    def ready():
        try:
            return api_request(up, "/readyz")[0] == 200
        except OSError:
            return False
    wait_for(ready, PATIENCE_S, "the cluster is ready")
    old = payments[0]
    asked = {key: old[key] for key in ("account", "address", "amount_sat")}
    test.assertEqual(api_request(up, "/v1/withdrawals", asked, old["key"], timeout=20)[1]["txid"],
                     old["txid"])
    new = dict(asked, amount_sat=54_321)
    _, answer = api_request(up, "/v1/withdrawals", new, "after-the-upgrade", timeout=20)

    def settled():
        rpc.call("generatetodescriptor", 1, "raw(51)")
        state = api_request(up, f"/v1/withdrawals/{answer['id']}")[1]["state"]
        return state == "settled"
    wait_for(settled, PATIENCE_S, "a new payment settles on the old books")
    test.assertGreater(rpc.call("getblockcount"), blocks)
    paid = rpc.payments()
    test.assertEqual(sorted(paid[old["address"]]), [old["amount_sat"], 54_321])
    for payment in payments[1:]:
        test.assertEqual(paid[payment["address"]], [payment["amount_sat"]], payment["key"])


class Released(unittest.TestCase):
    @reads("run.tar.xz")
    def test_records(self, archive, folder):
        unpack(archive, folder)
        stated = json.loads((folder / "run/verdict.json").read_text())
        judged = roulette("judge", folder / "run", "--json")
        self.assertEqual(judged.returncode, 0, judged.stdout + judged.stderr)
        again = json.loads(judged.stdout)
        self.assertEqual(again["verdict"], stated["verdict"])
        for one in again["invariants"] + stated["invariants"]:
            one["note"] = re.findall(r"\d+", one.get("note", ""))  # the wording may change
        for key in ("invariants", "faults", "load"):
            self.assertEqual(again[key], stated[key], key)
        (folder / "run/identity.dsse.json").unlink()
        unsigned = roulette("judge", folder / "run")
        self.assertEqual(unsigned.returncode, 2, unsigned.stderr)
        self.assertIn("signature of these records, is missing", unsigned.stderr)

    @reads("cluster.tar.xz")
    def test_cluster(self, archive, folder):
        with Restored(archive, folder) as cluster:
            pay(self, cluster.up(), cluster.start(), cluster.payments)


class Deployment(ssh_hosts.HostTest):
    """In a network namespace, because the state of etcd's members contains their ports."""

    @reads("deployment.tar.xz")
    def test_deployment(self, archive, folder):
        ssh_hosts.ip("link set lo up")
        unpack(archive, folder)
        root = folder / "deployment"
        made = json.loads((root / "payments.json").read_text())
        for pattern in ("client/client.json", "hosts/*/*/config.json", "hosts/*/*/command"):
            for file in (root / "deploy").glob(pattern):
                file.write_text(file.read_text().replace(made["made_in"], str(root)))
        shutil.rmtree(root / "state/ledger-2")  # so that it replays the release's log
        up = json.loads((root / "deploy/client/client.json").read_text())
        rpc = NodeRpc(up["nodes"][0]["rpc"], up["nodes"][0]["cookie"])
        processes = [deployed.Process(lambda host: [], one, folder)
                     for one in sorted(root.glob("deploy/hosts/*/*"))]
        daemons = [process for process in processes if process.role in deployed.ORDER]
        with contextlib.ExitStack() as running:
            def start(some):
                for process in some:
                    process.start()
                    running.callback(process.kill)
            start(process for process in processes if process not in daemons)
            wait_for(lambda: answers(rpc), PATIENCE_S, "the node answers")
            start(daemons)
            wait_for(lambda: all([one.ready() for one in daemons]), PATIENCE_S, "all are ready")
            pay(self, up, rpc, made["payments"])


if __name__ == "__main__":
    run_tool.main()
