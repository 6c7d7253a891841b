"""`roulette explore` on two replicas behind a sticky HAProxy, which fails over after 15 to 20 s.

The service is the benchmark's design `replicas`. Only pauses are tried.
"""
import json
import subprocess
import unittest

from exploration_bundle_test import ExplorationForger, verified, write_forgers_key
from ports import free_ports
from run_tool import PATIENCE, ROOT, TOOL, fresh_runs, main

DESIGN = ROOT / "tests/known_bugs/replicas"
PORTS = ("node_port", "node_tap_port", "api_port", "first_port", "second_port")
SKIPPED = ["SIGKILL", "SIGTERM", "black-hole", "confirm", "connection-reset", "delay", "duplicate",
           "error-answer", "evict", "hold-blocks", "inbound-partition", "lag", "late-retry",
           "lose-answer", "lose-request", "overtake", "partition", "reject-broadcast", "reorganise",
           "rolling-restart"]


class StickyReplicas(unittest.TestCase):
    def edited(self, name, replacements):
        text = (DESIGN / name).read_text()
        for old, new in replacements.items():
            self.assertIn(old, text)
            text = text.replace(old, new)
        (self.folder / name).write_text(text)

    def tool(self, *words):
        return subprocess.run([TOOL, *map(str, words)], cwd=self.folder, text=True,
                              capture_output=True, timeout=500 * PATIENCE, stdin=subprocess.DEVNULL)

    def explore(self, flaw, exit_code, more_keys=""):
        self.folder = fresh_runs("takeover-" + flaw)
        for name in ("tests", "build"):
            (self.folder / name).symlink_to(ROOT / name)
        self.edited("haproxy.cfg", {"roundrobin\n  option": "source\n  option",
                                    "inter 1s fastinter 300": "inter 5s fastinter 5s"})
        self.edited("experiment.yaml", {
            "tests/known_bugs/replicas/haproxy.cfg": "haproxy.cfg",
            "{copy: [runs/replicas]}": json.dumps({"skip": SKIPPED}) + more_keys})
        ports = [f"--var={name}={port}" for name, port in zip(PORTS, free_ports(len(PORTS)))]
        done = self.tool("explore", "experiment.yaml", "--out", "out", f"--var=flaw={flaw}", *ports)
        self.assertEqual(done.returncode, exit_code, done.stdout + done.stderr)
        return json.loads((self.folder / "out/explore.json").read_text())

    def test_expired_lock(self):
        findings = self.explore("lock-expires", 1)["findings"]
        self.assertEqual({finding["code"] for finding in findings}, {"paid-twice"})
        faults = {cell.split("/", 1)[1] for finding in findings for cell in finding["cells"]}
        self.assertEqual(faults, {"SIGSTOP/sender/65000ms"})

    def test_named(self):
        """With a stop rule no pause outlasts the failover, and a bundle cannot hide that."""
        stop = "\n    stop: [{metric: unsettled, above: 600, for_ms: 1000}]"
        stated = self.explore("none", 0, stop)
        self.assertIn("node-rpc.signrawtransactionwithwallet.answer.before",
                      stated["untried_takeovers"])
        done = self.tool("bundle", "out", "--key", write_forgers_key(self.folder))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        bundle = self.folder / "out.tar"
        done = self.tool("verify", bundle)
        words = f"a takeover at {len(stated['untried_takeovers'])} points not tested"
        for code, out in ((done.returncode, done.stdout), verified(bundle)):
            self.assertEqual((code, words in out), (0, True), out)
        forger = ExplorationForger(bundle)
        forger.stated["untried_takeovers"] = []
        bundle.write_bytes(forger.signed("pass"))
        done = self.tool("verify", bundle)
        self.assertEqual(done.returncode, 1)
        self.assertIn("`untried_takeovers` is not", done.stdout + done.stderr)


if __name__ == "__main__":
    main()
