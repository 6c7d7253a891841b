"""`roulette explore` on two replicas behind a sticky HAProxy, which fails over after 15 to 30 s.

The payout service is the benchmark's design `replicas`. The signer is its `sign-remote-validator`,
with other sentries. Only pauses are tried. The signer's retries use up HAProxy's `maxconn`, so its
failover also waits for `timeout server`.
"""
import json
import subprocess
import sys
import unittest

from exploration_bundle_test import verified, write_forgers_key
from ports import free_ports
from run_tool import PATIENCE, ROOT, TOOL, few_copies, fresh_runs, main

DESIGN = ROOT / "tests/known_bugs/replicas"
PORTS = ("node_port", "node_tap_port", "api_port", "first_port", "second_port")
SKIPPED = ["SIGKILL", "SIGTERM", "black-hole", "confirm", "connection-reset", "delay", "duplicate",
           "error-answer", "evict", "hold-blocks", "inbound-partition", "lag", "late-retry",
           "lose-answer", "lose-request", "overtake", "partition", "reject-broadcast", "reorganise",
           "rolling-restart"]
SKIPPED_OF_SIGNER = ["SIGKILL", "SIGTERM", "connection-reset", "delay", "duplicate", "error-answer",
                     "late-retry", "lose-answer", "lose-request", "overtake", "partition",
                     "rolling-restart"]


class BehindBalancer(unittest.TestCase):
    def set_up(self, name):
        self.folder = fresh_runs(name)
        for linked in ("tests", "build"):
            (self.folder / linked).symlink_to(ROOT / linked)
        self.edited("haproxy.cfg", {"roundrobin\n  option": "source\n  option",
                                    "inter 1s fastinter 300": "inter 5s fastinter 5s"})

    def edited(self, name, replacements):
        text = (DESIGN / name).read_text()
        for old, new in replacements.items():
            self.assertIn(old, text)
            text = text.replace(old, new)
        (self.folder / name).write_text(text)

    def tool(self, *words):
        return subprocess.run([TOOL, *map(str, words)], cwd=self.folder, text=True,
                              capture_output=True, timeout=580 * PATIENCE, stdin=subprocess.DEVNULL)

    def explored(self, exit_code, *options):
        done = self.tool("explore", "experiment.yaml", "--out", "out", *few_copies(), *options)
        self.assertEqual(done.returncode, exit_code, done.stdout + done.stderr)
        return json.loads((self.folder / "out/explore.json").read_text())

    def bundle(self):
        done = self.tool("bundle", "out", "--key", write_forgers_key(self.folder))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return self.folder / "out.tar"


def faults_of(stated):
    """The signal and the length of each fault that a repeated finding needs."""
    needed = {name for finding in stated["findings"] if finding["repeated_run"]
              for name in finding["cells"]}
    return {(rule["signal"], rule["recover"]["after_ms"])
            for cell in stated["cells"] if cell["id"] in needed for rule in cell["faults"]}


def codes_of(stated):
    return {finding["code"] for finding in stated["findings"]}


class StickySentries(BehindBalancer):
    def explore(self, flaw, exit_code, **keys):
        self.set_up("takeover-sentries-" + flaw)
        signer, tap, first, second, front = free_ports(5)

        def part(port, path, *command):
            return {"command": list(map(str, command)),
                    "ready": {"http": f"http://127.0.0.1:{port}/{path}"}}

        def sentry(port):
            return part(port, "health", sys.executable, "tests/live/leased_sentry.py", flaw, port,
                        tap, "owner")

        parts = {"signer": part(signer, "key", "node",
                                "tests/known_bugs/sign-remote-validator/signer.mjs", "none", signer,
                                "signer"),
                 "sentry-1": sentry(first), "sentry-2": sentry(second),
                 "haproxy": part(front, "health", "env", f"PORT={front}", f"FIRST_PORT={first}",
                                 f"SECOND_PORT={second}", "build/haproxy/usr/sbin/haproxy", "-db",
                                 "-f", "haproxy.cfg")}
        signing = {"scheme": "ed25519", "protocol": "single", "refused": [409],
                   "test_key": {"url": f"http://127.0.0.1:{signer}/key", "field": "/key"},
                   "quorum": {"parts": ["signer"], "threshold": 1},
                   "request": {"url": f"http://127.0.0.1:{front}/sign", "timeout_ms": 2000,
                               "body": {"slot": "{slot|number}", "digest": "{digest_hex}"}},
                   "objectives": {"outage_ms": 15000}}
        taps = {"votes": {"listen": f"127.0.0.1:{tap}", "to": f"127.0.0.1:{signer}"}}
        (self.folder / "experiment.yaml").write_text(json.dumps({
            "title": "Two sentries behind a sticky load balancer", "description": "One is idle.",
            "extensions": [{
                "name": "quorum-roulette", "version": 1, "seed": 1,
                "system": {"parts": parts, "taps": taps, "signing": signing},
                "workload": {"rate_per_s": 2, "duration_s": 20, "undisturbed_s": 2},
                "explore": {"parts": ["sentry-1", "sentry-2"], "skip": SKIPPED_OF_SIGNER,
                            "pause_ms": 4000, **keys}}]}, indent=1))
        return self.explored(exit_code)

    def test_stale_write(self):
        stated = self.explore("stale-write", 1, absence_ms=40000)
        self.assertEqual(codes_of(stated), {"signing-never-resumed"})
        self.assertEqual(faults_of(stated), {("SIGSTOP", 40000)})

    def test_correct(self):
        stated = self.explore("none", 0)
        pause, = [cell for cell in stated["cells"] if cell["status"] == "held"
                  and cell["point"] == "votes.POST /sign.answer.before"]
        verdict = json.loads((self.folder / "out" / pause["run"] / "verdict.json").read_text())
        outage, = [one for one in verdict["outages"] if one["fault_id"] == pause["fault_id"]]
        self.assertEqual(pause["faults"][0]["recover"]["after_ms"], 35000)
        self.assertLess(outage["service_outage_ms"], 35000, "the failover came within the pause")
        done = self.tool("verify", self.bundle())
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


class StickyReplicas(BehindBalancer):
    def explore(self, flaw, exit_code, **keys):
        self.set_up("takeover-" + flaw)
        stop = "\n    stop: [{metric: unsettled, above: 600, for_ms: 1000}]"
        self.edited("experiment.yaml", {
            "tests/known_bugs/replicas/haproxy.cfg": "haproxy.cfg",
            "    workload:": f"    explore: {json.dumps({'skip': SKIPPED, **keys})}\n    workload:",
            "think_ms: 600}": "think_ms: 600}" + stop})
        ports = [f"--var={name}={port}" for name, port in zip(PORTS, free_ports(len(PORTS)))]
        return self.explored(exit_code, f"--var=flaw={flaw}", *ports)

    def test_expired_lock(self):
        stated = self.explore("lock-expires", 1)
        self.assertEqual(codes_of(stated), {"paid-twice"})
        self.assertEqual(faults_of(stated), {("SIGSTOP", 35000)})

    def test_named(self):
        """No pause outlasts the failover, and its bundle says so."""
        self.explore("none", 0, absence_ms=4000)
        bundle = self.bundle()
        done = self.tool("verify", bundle)
        words = "absences of more than 4000 ms not tested"
        self.assertEqual((done.returncode, words in done.stdout), (0, True), done.stdout)
        code, said = verified(bundle)
        self.assertEqual(code, 0, said)


if __name__ == "__main__":
    main()
