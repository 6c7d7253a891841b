"""With `--context`, `roulette import` maps pods to pods, and names or refuses every difference.

No cluster is needed: the written file is only read. `import` itself checks that it loads.
"""
import json
import re
import subprocess
import unittest

from import_test import ONCE, SECRET, litmus, mesh
from run_tool import PATIENCE, TOOL, fresh_runs, main

PAYOUT = {"namespaces": ["pay"], "labelSelectors": {"tier": "api", "app": "payout"}}
STORE = {"mode": "all", "selector": {"namespaces": ["data"], "labelSelectors": {"app": "db"}}}
SELECTED = 'namespace: "pay", selector: "app=payout,tier=api"'


def network(**spec):
    return mesh(**{"selector": PAYOUT, "duration": "8s", **spec}).replace("Pod", "Network", 1)


class ImportPods(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs("import-pods-" + self.id().rsplit(".", 1)[-1])
        self.ours = self.folder / "ours.yaml"

    def call(self, text, *flags):
        (self.folder / "theirs").write_text(text)
        self.ours.unlink(missing_ok=True)
        return subprocess.run([TOOL, "import", "theirs", "--out", self.ours, *flags], text=True,
                              cwd=self.folder, capture_output=True, timeout=30 * PATIENCE)

    def imported(self, text, pods, faults, *flags, says=""):
        """`faults`: the keys of each after its trigger. Returns the file."""
        done = self.call(text, "--context", "staging", *flags)
        self.assertEqual(done.returncode, 0, done.stderr)
        written = self.ours.read_text()
        self.assertIn('context: "staging"', written)
        self.assertEqual(re.findall(r"^ +pods: \{(.*)\}$", written, re.M), pods)
        self.assertEqual(re.findall(r"at_ms: \d+\}, (.*)\}  # line", written), faults)
        self.assertIn(says, written)
        self.assertNotIn(SECRET, written + done.stderr)
        return written

    def refused(self, text, why, *flags):
        done = self.call(text, "--context", "staging", *flags)
        self.assertEqual((done.returncode, self.ours.exists()), (64, False), done.stderr)
        self.assertIn(why, done.stderr)
        self.assertNotIn(SECRET, done.stderr)

    def test_pod_chaos(self):
        written = self.imported(mesh(selector=PAYOUT), [SELECTED], ["do: delete-pod"],
                                says="its own grace period")
        self.assertIn("# agent:", written)
        self.imported(mesh(selector=PAYOUT, mode="fixed", value="2"), [SELECTED + ", victims: 2"],
                      ["do: delete-pod"], says="blast_radius: {pods: 2}")
        half = mesh(selector=PAYOUT, mode="fixed-percent", value="50")
        self.imported(half, [SELECTED + ", victims: 2, at_most: 4"], ["do: delete-pod"],
                      "--replicas", "4")
        self.imported(mesh(selector={"pods": {"pay": ["db-0"]}}, action="container-kill",
                           containerNames=["db"]),
                      ['namespace: "pay", pod: "db-0", container: "db"'], ["signal: SIGKILL"],
                      says="\n        agent:")
        self.imported(mesh(selector=PAYOUT, action="pod-failure", duration="9s"), [SELECTED],
                      ["signal: SIGSTOP, recover: {how: continue, after_ms: 9000}"],
                      says="paused for that long, not stopped")
        self.refused(half, "pass --replicas")
        self.refused(half, "not a whole number", "--replicas", "3")
        self.refused(mesh(selector=PAYOUT, mode="random-max-percent", value="50"), "mode:")
        self.refused(mesh(selector={"namespaces": ["pay"]}), "every pod of the namespace")
        self.refused(mesh(selector={**PAYOUT, "namespaces": ["kube-system"]}), "system namespace")
        self.refused(mesh(selector={"labelSelectors": {"app": "a"}}), "pass --namespace")
        self.refused(mesh(selector={**PAYOUT, "labelSelectors": {"app": "a,b"}}), "plain words")
        self.refused(mesh(selector={**PAYOUT, "nodes": ["n1"]}), "nodes:")

    def test_network_chaos(self):
        both = [SELECTED, 'namespace: "data", selector: "app=db"']
        for direction, kind in (("to", "outbound-"), ("from", "inbound-"), ("both", "")):
            self.imported(network(action="partition", direction=direction, target=STORE), both,
                          [f"do: {kind}partition, for_ms: 8000, from: [db]"])
        self.imported(network(action="loss", loss={"loss": "100"}), [SELECTED],
                      ["do: outbound-partition, for_ms: 8000"])
        self.imported(network(action="partition", mode="fixed", value=2),
                      [SELECTED + ", victims: 2"], ["do: outbound-partition, for_ms: 8000"],
                      says="the victims still reach each other")
        delay = {"action": "delay", "delay": {"latency": "80ms", "jitter": "10ms"}, "target": STORE}
        self.imported(network(**delay, direction="both"), both,
                      ["do: network-delay, for_ms: 8000, delay_ms: 80, jitter_ms: 10, from: [db]"])
        self.imported(network(**delay), both,
                      ["do: network-delay, for_ms: 8000, delay_ms: 40, jitter_ms: 5, from: [db]"],
                      says="half of it")
        scheduled = {"kind": "Schedule", "spec": {
            "type": "NetworkChaos", "schedule": "@every 20s",
            "networkChaos": {"action": "partition", "selector": PAYOUT, "duration": "1s"}}}
        self.imported(json.dumps(scheduled), [SELECTED],
                      ["do: outbound-partition, for_ms: 1000"] * 3)
        self.refused(network(action="loss", loss={"loss": "25"}), "only 100")
        self.refused(network(action="bandwidth"), "only partition, delay and loss")
        self.refused(network(action="partition", duration=""), "duration:")
        self.refused(network(action="partition", target={**STORE, "mode": "one"}), "a choice")
        self.refused(network(action="partition", externalTargets=["10.0.0.1"]), "externalTargets")
        self.refused(network(action="partition", target={"mode": "all", "selector": PAYOUT}),
                     "selects the victims too")

    def test_litmus(self):
        pods, space = 'namespace: "pay", selector: "app=payout"', ("--namespace", "pay")
        self.imported(litmus(("pod-delete", {"TOTAL_CHAOS_DURATION": 20})), [pods],
                      ["do: delete-pod"] * 2, *space)
        # Each deletion can take a grace period, and the next one waits for that.
        self.imported(litmus(("pod-delete", {"TOTAL_CHAOS_DURATION": 60})), [pods],
                      ["do: delete-pod"] * 6, *space, says="duration_s: 270,")
        every = litmus(("pod-delete", {**ONCE, "PODS_AFFECTED_PERC": 100}))
        self.imported(every, [pods + ", victims: 3, at_most: 3"], ["do: delete-pod"], *space,
                      "--replicas", "3", says="FORCE: the pod is deleted with its own grace")
        self.refused(every, "pass --replicas", *space)
        self.refused(litmus(("pod-delete", ONCE), ("pod-delete", {"PODS_AFFECTED_PERC": 100})),
                     "another container or number of victims", *space, "--replicas", "3")

    def test_kubectl(self):
        script = ("kubectl -n pay delete pod --selector app=payout --force\nsleep 9\n"
                  f"kubectl exec -n pay sts/db -c db -- pkill -9 -f {SECRET}\n"
                  "kubectl exec queue-0 -- pkill redis\nkubectl delete pod/relay-1\n")
        written = self.imported(
            script, ['namespace: "pay", selector: "app=payout", victims: 2, at_most: 2',
                     'namespace: "pay", workload: "statefulset/db", container: "db"',
                     'namespace: "other", pod: "queue-0"', 'namespace: "other", pod: "relay-1"'],
            ["do: delete-pod", "signal: SIGKILL", "signal: SIGTERM", "do: delete-pod"],
            "--replicas", "2", "--namespace", "other", says="the pattern is not used")
        self.assertEqual(re.findall(r"at_ms: (\d+)", written), ["5000"] + ["14000"] * 3)
        for line, why in (("delete pod --all", "--all"), ("delete deployment db", "only pods"),
                          ("delete pod -l 'app!=db'", "KEY=VALUE"),
                          ("delete pod -l app=db", "pass --replicas"),
                          ("--context live delete pod db-0", "--context"),
                          (f"--token {SECRET} delete pod db-0", "--token"),
                          ("exec db-0 -- pkill -HUP db", "only SIGKILL"),
                          (f"exec db-0 -- login {SECRET}", "only `POD -- pkill")):
            self.refused(f"kubectl -n pay {line}\n", why)

    def test_without_context(self):
        for text in ("kubectl -n pay delete pod db-0\n", network(action="partition")):
            done = self.call(text)
            self.assertEqual(done.returncode, 64)
            self.assertIn("--context NAME", done.stderr)
        self.assertIn("add --context", self.call("docker kill db\n", "--replicas", "2").stderr)
        self.assertEqual(self.call(mesh(selector={"labelSelectors": {"app": "db"}})).returncode, 0)
        self.assertNotIn("kubernetes", self.ours.read_text())

    def test_discover_guards(self):
        for flags, why in ((("--context", "staging"), "give both"),
                           (("--namespace", "pay"), "give both"),
                           (("--context", "staging", "--namespace", "kube-system"), "system"),
                           (("--context", "staging", "--namespace", "../secrets"), "lower-case")):
            done = subprocess.run([TOOL, "discover", self.ours, *flags], text=True,
                                  capture_output=True, timeout=30 * PATIENCE)
            self.assertEqual((done.returncode, self.ours.exists()), (64, False), done.stderr)
            self.assertIn(why, done.stderr)


if __name__ == "__main__":
    main()
