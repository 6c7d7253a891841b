"""The built-in cluster on Kubernetes, as docs/cluster/deploying.md deploys it, under faults.

Invariant: the manifests are applied as `roulette deploy` wrote them, and run the image that
tools/image built. The package is $ROULETTE_TEST_PACKAGE, or else is packed here from the programs
under test. One deployment serves all steps, because it is heavy.
"""
import collections
import ipaddress
import json
import os
import pathlib
import shutil
import subprocess
import sys

import cluster
from cluster import CONTEXT, DISPOSABLE_NODE, ROOT, TOOL, ClusterTest, is_ready, until
from run_tool import NodeRpc, records

PROCESSES = 16
MOST_ON_A_NODE = {"signer": 2, "coordinator": 2, "ledger": 1, "etcd": 1, "bitcoind": 1}
VOLUMES_ON_A_NODE = 6
ROUND_TRIP_MS = 300  # three nodes on one busy machine answer as late as distant ones
FIRST_SERVICE = 10  # Kubernetes leaves the first addresses of its range for fixed use


def call(*words):
    done = subprocess.run([*map(str, words)], text=True, capture_output=True, timeout=600,
                          stdin=subprocess.DEVNULL)
    assert done.returncode == 0, f"{words}: {done.stdout}{done.stderr}"
    return done.stdout


def package_of_programs(folder):
    root = folder / "package"
    for inner in ("DEBIAN", "usr/bin", "usr/lib/roulette"):
        (root / inner).mkdir(parents=True)
    for program in ("roulette", "roulette-signer", "roulette-coordinator", "roulette-ledger"):
        call("strip", "-o", root / "usr/lib/roulette" / program,
             pathlib.Path(TOOL).resolve().with_name(program))
    (root / "usr/bin/roulette").symlink_to("../lib/roulette/roulette")
    (root / "DEBIAN").chmod(0o755)
    (root / "DEBIAN/control").write_text(
        f"Package: quorum-roulette\nVersion: 0\nMaintainer: nobody\nDescription: under test\n"
        f"Architecture: {call('dpkg', '--print-architecture')}")
    call("dpkg-deb", "-Znone", "--build", root, folder / "package.deb")
    shutil.rmtree(root)
    return folder / "package.deb"


class BuiltIn(ClusterTest):
    def test_pays_once_under_crashes_and_the_loss_of_a_node(self):
        if not shutil.which("on-node"):
            self.skipTest("needs the cluster of tools/kubernetes, for an image and local volumes")
        os.environ["ROULETTE"] = TOOL  # for the driver
        self.deploy()
        self.check_placement()
        call(sys.executable, self.out / "client/cluster_driver.py",
             self.out / "client/client.json", "fund")
        with self.subTest("crashes"):
            self.survives_crashes()
        with self.subTest("the loss of a node"):
            self.survives_a_lost_node()
        self.check_chain()

    def deploy(self):
        self.nodes = [node["metadata"]["name"] for node in self.get("nodes")["items"]]
        self.out, self.image = self.folder / "out", f"localhost/{self.namespace}:1"
        self.import_image()
        self.add_volumes()
        services = ipaddress.ip_network(self.get("servicecidr/kubernetes")["spec"]["cidrs"][0])
        call(TOOL, "deploy", self.out, "--kubernetes", "--image", self.image, "--namespace",
             self.namespace, "--service-address", services[FIRST_SERVICE], "--storage-class",
             self.namespace, "--context", CONTEXT, "--round-trip-ms", ROUND_TRIP_MS)
        self.kubectl("apply", "-f", self.out / "manifests")
        self.kubectl("create", "-f", self.out / "secrets")
        self.kubectl("create", "namespace", self.namespace + "-agent")
        self.addCleanup(self.kubectl, "delete", "namespace", self.namespace + "-agent",
                        "--wait=false")
        self.wait_all_ready()

    def on_nodes(self, *words):
        for node in self.nodes:
            call("on-node", node.removeprefix("node-"), *words)

    def import_image(self):
        package = os.environ.get("ROULETTE_TEST_PACKAGE") or package_of_programs(self.folder)
        archive = self.folder / "image.tar"
        call(ROOT / "tools/image", package, archive, "--name", self.image)
        self.on_nodes("ctr", "--namespace", "k8s.io", "images", "import", archive)
        self.addCleanup(self.on_nodes, "ctr", "--namespace", "k8s.io", "images", "rm", self.image)
        archive.unlink()

    def add_volumes(self):
        """More than are claimed, so that the scheduler places the pods. Only the Bitcoin nodes are
        kept off the node that is cut off: the run reads the chain from one of them."""
        name, labels = self.namespace, {"roulette-test": self.namespace}
        paths = [f"/var/lib/{name}/{n}" for n in range(VOLUMES_ON_A_NODE + 1)]
        self.on_nodes("mkdir", "-p", *paths)

        def volume(node, path, **more):
            on_node = {"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}
            return {"apiVersion": "v1", "kind": "PersistentVolume",
                    "metadata": {"name": f"{name}-{node}-{paths.index(path)}", "labels": labels},
                    "spec": {"storageClassName": name, "capacity": {"storage": "8Gi"},
                             "accessModes": ["ReadWriteOnce"], "local": {"path": path}, **more,
                             "nodeAffinity": {"required": {"nodeSelectorTerms": [
                                 {"matchExpressions": [on_node]}]}}}}
        staying = [node for node in self.nodes if node != DISPOSABLE_NODE]
        self.apply(
            {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass",
             "metadata": {"name": name, "labels": labels},
             "provisioner": "kubernetes.io/no-provisioner",
             "volumeBindingMode": "WaitForFirstConsumer"},
            *(volume(node, path) for node in self.nodes for path in paths[1:]),
            *(volume(node, paths[0], claimRef={"namespace": name, "name": f"state-bitcoind-{n}-0"})
              for n, node in enumerate(staying)))
        self.addCleanup(self.kubectl, "delete", "persistentvolumes,storageclasses", "-l",
                        f"roulette-test={name}", "--wait=false")

    def wait_all_ready(self):
        try:
            until(lambda: sum(map(is_ready, self.pods())) == PROCESSES, 60, "all pods are ready")
        except AssertionError as error:
            self.fail(f"{error}\n" + self.kubectl("get", "pods", "-o", "wide") + self.kubectl(
                "logs", "-l", "app.kubernetes.io/name", "--prefix", "--tail=5", check=False))

    def check_placement(self):
        held = collections.Counter(
            (pod["metadata"]["labels"]["app.kubernetes.io/component"], pod["spec"]["nodeName"])
            for pod in self.pods())
        for (role, node), count in held.items():
            self.assertLessEqual(count, MOST_ON_A_NODE[role], f"{role} on {node}")
        self.assertIn(("etcd", DISPOSABLE_NODE), held)

        def allowed():
            return {budget["metadata"]["name"]: budget["status"]["disruptionsAllowed"]
                    for budget in self.get("poddisruptionbudgets")["items"]}
        until(lambda: allowed() == MOST_ON_A_NODE, 20, "the budgets allow what each quorum spares")

    def passes(self, experiment):
        done, verdict, run = self.run_experiment(experiment)
        self.assertEqual(done.returncode, 0, done.stderr + json.dumps(verdict, indent=1))
        self.verify_bundle(run, "pass")
        self.wait_all_ready()
        return verdict

    def survives_crashes(self):
        verdict = self.passes(self.out / "experiment.yaml")
        self.assertEqual(verdict["faults"]["proven"], 4)
        restarted = {status["name"] for pod in self.pods()
                     for status in pod["status"]["containerStatuses"] if status["restartCount"]}
        self.assertEqual(restarted, {"signer", "coordinator", "ledger", "etcd"})

    def survives_a_lost_node(self):
        client = json.loads((self.out / "client/client.json").read_text())
        (etcd,) = (pod["metadata"]["name"] for pod in self.pods()
                   if pod["spec"]["nodeName"] == DISPOSABLE_NODE
                   and pod["metadata"]["name"].startswith("etcd-"))
        driver = [sys.executable, str(self.out / "client/cluster_driver.py"),
                  str(self.out / "client/client.json")]
        self.passes(self.experiment(
            system={
                "kubernetes": {"context": CONTEXT, "disposable_nodes": [DISPOSABLE_NODE], "agent": {
                    "image": self.image, "namespace": self.namespace + "-agent"}},
                "chain": {**client["nodes"][0], "mine_every_ms": 1000},
                "parts": {"etcd": {"pods": {"namespace": self.namespace, "pod": etcd},
                                   "returns_within_ms": 120_000}},
                "payment": {"driver": {"command": driver, "idempotent": True, "status": True},
                            "paid_within_s": 45}},
            workload={"clients": 2, "rate_per_s": 2, "duration_s": 20},
            faults=[{"target": {"part": "etcd"}, "trigger": {"at_ms": 4000}, "do": "lose-node",
                     "for_ms": 10_000}],
            floor={"settled": 10}))

    def check_chain(self):
        """Apart from the verdicts: the other node has one output for each order."""
        client = json.loads((self.out / "client/client.json").read_text())
        node = NodeRpc(client["nodes"][1]["rpc"], client["nodes"][1]["cookie"])
        orders = {line["address"]: [line["amount_sat"]]
                  for history in self.runs.glob("*/history.ndjson")
                  for line in records(history) if line["type"] == "key"}
        self.assertGreaterEqual(len(orders), 20)
        paid = node.payments()
        self.assertEqual({address: paid.get(address) for address in orders}, orders)


if __name__ == "__main__":
    cluster.main()
