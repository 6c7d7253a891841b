"""`roulette compare` on signers whose outages are known without the tool."""
import json
import signal
import subprocess
import sys
import time
import unittest

import tiny_signers
from exploration_bundle_test import write_forgers_key
from ports import free_ports
from run_tool import TOOL, fresh_runs, main

STALL_S, LEASE_S = 4, 2.5


class Benchmark(unittest.TestCase):
    def compare(self, *words):
        tool = subprocess.Popen([TOOL, "compare", *words, "--out", "out", "--runs", "runs"],
                                cwd=self.folder, text=True, stdout=subprocess.DEVNULL,
                                stderr=self.enterContext(open(self.folder / "stderr", "w")))
        self.addCleanup(tool.wait)
        self.addCleanup(tool.terminate)
        return tool

    def result(self, tool):
        self.assertEqual(tool.wait(), 0, (self.folder / "stderr").read_text()[-3000:])
        return json.loads((self.folder / "out/compare.json").read_text())

    def test_a_stall_from_outside(self):
        self.folder = fresh_runs("compare-stall")
        port, = free_ports(1)
        signer = subprocess.Popen(tiny_signers.command(port))
        self.addCleanup(signer.wait)
        self.addCleanup(signer.kill)
        (self.folder / "pid").write_text(f"{signer.pid}\n")
        part = {"pid_file": "pid", "executable": sys.executable,
                "ready": tiny_signers.part(port)["ready"]}
        pause = {"target": "member", "trigger": {"at_ms": 10500}, "signal": "SIGSTOP",
                 "recover": {"how": "continue", "after_ms": 200}}
        for name in ("stalled", "calm"):
            tiny_signers.write_experiment(
                self.folder / f"{name}.yaml", {"signer": part}, ["signer"], port, faults=[pause],
                workload={"rate_per_s": 20, "duration_s": 14, "undisturbed_s": 10})
        tool = self.compare("stalled.yaml", "calm.yaml")
        while tool.poll() is None and not any(
                path.read_text().count("\n") > 20
                for path in self.folder.glob("runs/*/history.ndjson")):
            time.sleep(0.1)
        signer.send_signal(signal.SIGSTOP)
        began = time.monotonic()
        time.sleep(STALL_S)
        signer.send_signal(signal.SIGCONT)
        stall_ms = 1000 * (time.monotonic() - began)
        stalled, calm = self.result(tool)["schemes"]
        measured = (stalled["longest_stall_ms"], stalled["latency_ms"]["undisturbed"]["max"])
        print(f"a stall of {stall_ms:.0f} ms was measured as {measured}", file=sys.stderr)
        for ms in measured:
            self.assertAlmostEqual(ms, stall_ms, delta=0.05 * stall_ms)
        self.assertLess(calm["longest_stall_ms"], stall_ms / 4)

    def test_a_rate_limit(self):
        self.folder = fresh_runs("compare-limit")
        port, = free_ports(1)
        for name, pause_s in (("limited", 0.2), ("free", 0)):
            tiny_signers.write_experiment(
                self.folder / f"{name}.yaml", {"m": tiny_signers.part(port, pause_s)}, ["m"], port,
                workload={"rate_per_s": 10, "duration_s": 8, "undisturbed_s": 3},
                faults=[{"target": "member", "trigger": {"at_ms": 3500}, "signal": "SIGKILL"}])
        self.compare("limited.yaml", "free.yaml").wait()
        limited, free = json.loads((self.folder / "out/compare.json").read_text())["schemes"]
        self.assertEqual(limited["overloaded"], "it asked for a lower rate")
        self.assertNotIn("overloaded", free)

    def test_a_slow_failover(self):
        self.folder = fresh_runs("compare-failover")
        gateway, *ports = free_ports(4)
        members = {f"m{i}": tiny_signers.part(port) for i, port in enumerate(ports)}
        parts = {**members, "gateway": tiny_signers.part(gateway, LEASE_S, *ports)}
        tiny_signers.write_experiment(self.folder / "group.yaml", parts, [*members], gateway)
        tiny_signers.write_experiment(self.folder / "hsm.yaml", {"m0": members["m0"]}, ["m0"],
                                      ports[0])
        result = self.result(self.compare("hsm.yaml", "group.yaml", "--benchmark"))
        print((self.folder / "out/compare.txt").read_text(), file=sys.stderr)
        hsm, group = result["schemes"]
        self.assertEqual(group["rank"], "longer", result["conclusion"])
        self.assertTrue(result["conclusion"].startswith("group is worse than hsm"))
        self.assertEqual((hsm["outage_ms"]["n"], group["outage_ms"]["n"]), (30, 30))
        self.assertEqual(group["repeats"][0]["rate_per_s"], result["sustained_per_s"] / 2)
        self.assertAlmostEqual(hsm["outage_ms"]["restart"], 1000, delta=150)
        self.assertGreater(group["outage_ms"]["max"], 1000 * LEASE_S)
        key = write_forgers_key(self.folder)
        subprocess.run([TOOL, "bundle", "out", "--key", key], cwd=self.folder, check=True)
        subprocess.run([TOOL, "verify", "out.tar"], cwd=self.folder, check=True)


if __name__ == "__main__":
    main()
