"""What earlier releases wrote is read as it was, and what was written for them still works.

tests/released/COMMIT holds what the build of that commit left: a run's folder and its bundle, the
state of a cluster that had paid 24 withdrawals (signers' journals, the ledger's log and tables,
group, clients and token files, the node's chain), and the flags and routes that it took. A
release has only what changed since the one before it. Other bundles: released_bundles_test.py.

Invariant: nothing in those folders is ever made anew. Certificates in them have run out, so the
daemons live at the time when they were made (wall_clock.c).
"""
import json
import os
import pathlib
import re
import shutil
import struct
import subprocess
import sys
import tarfile
import tempfile
import time
import unittest

import manual_test
import run_tool
from ports import free_ports
from run_tool import ROOT, TOOL, NodeRpc, api_request, roulette, wait_for

RELEASES = sorted(path for path in (ROOT / "tests/released").iterdir() if path.is_dir())
DAEMONS = ("signer-0", "signer-1", "signer-2", "ledger-0", "coordinator-0")
PATIENCE_S = 60


class Restored:
    """The cluster of an earlier release under today's daemons, on ports of its own."""

    def __init__(self, release, folder):
        self.folder, self.children = folder, []
        unpack(release / "cluster.tar.xz", folder)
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


def releases_with(name):
    found = [release for release in RELEASES if (release / name).exists()]
    assert found, name
    return found


def unpack(archive, folder):
    with tarfile.open(archive) as tar:
        tar.extractall(folder, filter="data") if hasattr(tarfile, "data_filter") \
            else tar.extractall(folder)


def answers(rpc):
    try:
        return rpc.call("getblockcount") > 0
    except OSError:
        return False


class Released(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="released-"))
        self.addCleanup(shutil.rmtree, self.folder)
        self.assertGreater(len(RELEASES), 0)

    def test_records(self):
        for release in releases_with("run.tar.xz"):
            with self.subTest(release=release.name):
                unpack(release / "run.tar.xz", self.folder)
                stated = json.loads((self.folder / "run/verdict.json").read_text())
                judged = roulette("judge", self.folder / "run", "--json")
                self.assertEqual(judged.returncode, 0, judged.stdout + judged.stderr)
                again = json.loads(judged.stdout)
                self.assertEqual(again["verdict"], stated["verdict"])
                for one in again["invariants"] + stated["invariants"]:
                    one["note"] = re.findall(r"\d+", one.get("note", ""))  # the wording may change
                for key in ("invariants", "faults", "load"):
                    self.assertEqual(again[key], stated[key], key)
                (self.folder / "run/identity.dsse.json").unlink()
                unsigned = roulette("judge", self.folder / "run")
                self.assertEqual(unsigned.returncode, 2, unsigned.stderr)
                self.assertIn("signature of these records, is missing", unsigned.stderr)
                bundle = self.folder / "bundle.tar"
                with open(bundle, "wb") as out:
                    subprocess.run(["xz", "-dc", release / "bundle.tar.xz"], stdout=out, check=True,
                                   timeout=20)
                self.assertEqual(roulette("verify", bundle).returncode, 0)
                alone = subprocess.run([sys.executable, "-B", ROOT / "tools/verify_bundle.py",
                                        bundle], capture_output=True, text=True, timeout=100)
                self.assertEqual(alone.returncode, 0, alone.stdout + alone.stderr)

    def test_cluster(self):
        for release in releases_with("cluster.tar.xz"):
            with self.subTest(release=release.name), Restored(release, self.folder) as cluster:
                self.pay(cluster, cluster.start())

    def pay(self, cluster, rpc):
        up, blocks = cluster.up(), rpc.call("getblockcount")

        def ready():
            try:
                return api_request(up, "/readyz")[0] == 200
            except OSError:
                return False
        wait_for(ready, PATIENCE_S, "the cluster is ready")
        old = cluster.payments[0]
        asked = {key: old[key] for key in ("account", "address", "amount_sat")}
        self.assertEqual(api_request(up, "/v1/withdrawals", asked, old["key"])[1]["txid"],
                         old["txid"])
        new = dict(asked, amount_sat=54_321)
        _, answer = api_request(up, "/v1/withdrawals", new, "after-the-upgrade", timeout=20)

        def settled():
            rpc.call("generatetodescriptor", 1, "raw(51)")
            state = api_request(up, f"/v1/withdrawals/{answer['id']}")[1]["state"]
            return state == "settled"
        wait_for(settled, PATIENCE_S, "a new payment settles on the old books")
        self.assertGreater(rpc.call("getblockcount"), blocks)
        paid = rpc.payments()
        self.assertEqual(sorted(paid[old["address"]]), [old["amount_sat"], 54_321])
        for payment in cluster.payments[1:]:
            self.assertEqual(paid[payment["address"]], [payment["amount_sat"]], payment["key"])

    def test_flags_and_routes(self):
        now = {" ".join(words): flags for words, flags in manual_test.all_commands().items()}
        routes = json.loads((ROOT / "docs/openapi.json").read_text())["paths"]
        for release in releases_with("flags.json"):
            for command, flags in json.loads((release / "flags.json").read_text()).items():
                self.assertEqual(set(flags) - now.get(command, set()), set(), command)
        for release in releases_with("routes.json"):
            for path, methods in json.loads((release / "routes.json").read_text()).items():
                self.assertEqual(set(methods) - set(routes.get(path, {})), set(), path)


if __name__ == "__main__":
    run_tool.main()
