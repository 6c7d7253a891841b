"""Network faults of pods, and the loss of a node (docs/guides/network-faults.md).

The toy 2-of-3 signer group runs with one member on each node. The members and the clients reach
each other through Services. Only cluster.DISPOSABLE_NODE is ever listed as disposable.
"""
import json
import socket

import cluster
import run_tool
import spread_signer
from cluster import DISPOSABLE_NODE
from spread_signer import NAMES, PORTS

CONTROL_PLANE = "node-role.kubernetes.io/control-plane"


def fault(kind, at_ms=1000, for_ms=2000, **more):
    return {"target": {"part": "signer-3"}, "trigger": {"at_ms": at_ms}, "do": kind,
            "for_ms": for_ms, **more}


class Network(cluster.ClusterTest):
    def start_group(self, nodes=("node-1", "node-2", DISPOSABLE_NODE)):
        self.addresses = [self.service(name, port).partition(":")[0]
                          for name, port in zip(NAMES, PORTS)]
        for n, (name, port, node) in enumerate(zip(NAMES, PORTS, nodes), 1):
            command = spread_signer.command(cluster.PYTHON, n, self.addresses, "/tmp/data")
            share = {"resources": {"requests": {"cpu": "200m"}}}  # or a busy machine starves it
            spec = self.pod_spec(command, port, node=node, container=share)
            self.workload(name, spec, wait=False)
        for name, address, port in zip(NAMES, self.addresses, PORTS):
            self.wait_ready(name)
            cluster.until(lambda: self.accepts(address, port), 20, f"the Service of {name}")

    @staticmethod
    def accepts(address, port):
        with socket.socket() as probe:
            probe.settimeout(0.5)
            return probe.connect_ex((address, port)) == 0

    def file(self, faults, duration_s=3, outage_ms=30_000, others=(), **kubernetes):
        parts = {name: {"pods": {"namespace": self.namespace, "workload": f"deployment/{name}"}}
                 for name in (*NAMES, *others)}
        # This tells the judge whose URL it is, so that a request to a lost member is excused.
        for name, address, port in zip(NAMES, self.addresses, PORTS):
            parts[name]["ready"] = {"tcp": f"{address}:{port}"}
        return self.experiment(
            system={"kubernetes": self.kubernetes(**kubernetes), "parts": parts,
                    "signing": spread_signer.signing(self.addresses, outage_ms)},
            workload={"rate_per_s": 3, "duration_s": duration_s, "undisturbed_s": 1}, faults=faults)

    def proven(self, run):
        """What was seen of each fault, all of which met traffic."""
        seen = [one["proof"]["seen"] for one in run_tool.records(run / "faults.ndjson")]
        for one in seen:
            self.assertNotIn("problem", one)
            self.assertGreater(one["affected"], 0, one)
        return seen

    def test_a_signer_group_survives_the_loss_of_a_node(self):
        self.start_group()
        done, verdict, run = self.run_experiment(self.file(
            [fault("lose-node", for_ms=12_000)], 15, outage_ms=9000,
            disposable_nodes=[DISPOSABLE_NODE]))
        self.assertEqual(verdict["verdict"], "pass", done.stderr)
        (seen,) = self.proven(run)
        self.assertEqual((seen["node"], seen["parts_on_node"]), (DISPOSABLE_NODE, ["signer-3"]))
        self.assertRegex(seen["probe_during"][0], ": 0 of 3 ")
        self.assertRegex(seen["probe_after"][0], ": 3 of 3 ")
        self.verify_bundle(run, "pass")

    def test_with_the_shipped_roles_a_node_is_lost_until_its_pod_is_replaced(self):
        self.start_group()
        spec = self.pod_spec(["sleep", "600"], programs=False, tolerations=[{
            "key": "node.kubernetes.io/unreachable", "effect": "NoExecute",
            "tolerationSeconds": 1}])
        spec["affinity"] = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [{
            "topologyKey": "kubernetes.io/hostname",
            "labelSelector": {"matchLabels": {"app": "web"}}}]}}
        before = {pod["metadata"]["uid"] for pod in self.workload("web", spec, 3)}
        # The pause is due while the lost node has taken a member with it.
        faults = [fault("lose-node", for_ms=70_000, target={"part": "web"}),
                  {"target": {"part": "signer-2"}, "trigger": {"at_ms": 5000}, "signal": "SIGSTOP",
                   "recover": {"after_ms": 6000}}]
        path = self.file(faults, 110, others=["web"], disposable_nodes=[DISPOSABLE_NODE],
                         kubeconfig=self.as_tester())
        self.grant_agent_role()
        done, verdict, run = self.run_experiment(path)
        self.assertEqual(verdict["verdict"], "pass", done.stderr)
        loss, pause = (one["proof"] for one in run_tool.records(run / "faults.ndjson"))
        self.assertGreater(pause["sent_us"] - loss["sent_us"], 70e6)
        self.assertEqual([pod["spec"]["nodeName"] for pod in self.wait_ready("web", 3)
                          if pod["metadata"]["uid"] not in before], [DISPOSABLE_NODE])

    def test_sigkill_of_the_tool_heals_a_node_and_a_pod(self):
        self.start_group()
        (web,) = self.workload("web", self.pod_spec(["httpd", "-f"], 80, programs=False))
        ends = ((self.addresses[2], PORTS[2]), (web["status"]["podIP"], 80))
        path = self.file([fault("lose-node", for_ms=200_000),
                          fault("partition", for_ms=200_000, target={"part": "web"})],
                         220, others=["web"], disposable_nodes=[DISPOSABLE_NODE])
        with self.start_experiment(path) as tool:
            cluster.until(lambda: tool.ended() or not any(self.accepts(*end) for end in ends),
                          30, "both are cut off")
            self.assertFalse(tool.ended(), tool.errors())
            tool.process.kill()
            cluster.until(lambda: all(self.accepts(*end) for end in ends), 5, "both are reachable")
        self.assert_agents_vanish()

    def test_a_pod_is_cut_off_and_delayed_while_its_kubelet_reaches_it(self):
        self.start_group(("node-1", "node-2", "node-2"))
        (before,) = self.pods("signer-3")
        faults = [fault("partition", for_ms=6000),
                  fault("network-delay", 8000, 1500, delay_ms=40),
                  fault("partition", 10500, 2000, **{"from": ["signer-1"]})]
        done, verdict, run = self.run_experiment(self.file(faults, 14))
        self.assertEqual(verdict["verdict"], "pass", done.stderr)
        everything, delay, one_peer = self.proven(run)
        self.assertRegex(everything["probe_during"][0], ": 0 of 3 ")
        self.assertGreaterEqual(delay["least_delay_us"], 40_000)
        self.assertEqual(len(one_peer["rules"]), 2, json.dumps(one_peer))
        # Without the kubelet's probes, the pod would have stopped being ready for a while.
        (after,) = self.pods("signer-3")
        self.assertEqual(after["status"]["conditions"], before["status"]["conditions"])

    def test_a_node_is_lost_only_if_that_is_safe(self):
        self.start_group(("node-1", DISPOSABLE_NODE, DISPOSABLE_NODE))

        def refused(why, flags=("--dry-run",), **kubernetes):
            done = self.roulette("run", self.file([fault("lose-node")], **kubernetes),
                                 "--runs", self.runs, *flags)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(why, " ".join((done.stdout + done.stderr).split()))
        refused("not listed in `kubernetes.disposable_nodes`", disposable_nodes=["another"])
        refused("exceeds the blast radius of 1", disposable_nodes=[DISPOSABLE_NODE])
        refused("exceeds the blast radius of 1", (), disposable_nodes=[DISPOSABLE_NODE])
        self.kubectl("label", "node", DISPOSABLE_NODE, CONTROL_PLANE + "=")
        self.addCleanup(self.kubectl, "label", "node", DISPOSABLE_NODE, CONTROL_PLANE + "-")
        refused("is a control-plane node", disposable_nodes=[DISPOSABLE_NODE])


if __name__ == "__main__":
    cluster.main()
