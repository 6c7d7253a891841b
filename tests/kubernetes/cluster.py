"""The base class of the tests that need Kubernetes (docs/internals/testing.md).

Invariants: a test uses only the context that ROULETTE_TEST_CONTEXT names, and is skipped without
it. It works in namespaces of its own, which are deleted when it ends. Importing this module makes
the modules of tests/live importable.
"""
import json
import os
import pathlib
import re
import secrets
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "live"))
from ports import free_ports  # noqa: E402
from run_tool import PATIENCE, ROOT, TOOL, NodeRpc, Tool, fresh_runs, program  # noqa: E402

CONTEXT = os.environ.get("ROULETTE_TEST_CONTEXT", "")
IMAGE = os.environ.get("ROULETTE_TEST_IMAGE", "localhost/busybox:1")
# A folder that this machine and all nodes can write. Only a cluster on this machine has one.
SHARED = os.environ.get("ROULETTE_TEST_SHARED", "")
DISPOSABLE_NODE = "node-3"  # pod_spec() keeps off it, so that a test may cut it off
PYTHON, NODE = "/usr/bin/python3", "/usr/bin/node"  # in a pod with `programs`
PAYOUT_SERVICE = ROOT / "chaos/experiments/payout/payout_service.py"

ON_ALL_ADDRESSES = """
import os, runpy, socket, sys
bind = socket.socket.bind
socket.socket.bind = lambda s, a: bind(s, ("", a[1]) if a[0] == "127.0.0.1" else a)
del sys.argv[0]
sys.path.insert(0, os.path.dirname(sys.argv[0]))
runpy.run_path(sys.argv[0], run_name="__main__")
"""


def python_service(script, *arguments):
    """The command that runs an example service in a pod, on the pod's address too."""
    return [PYTHON, "-B", "-u", "-c", ON_ALL_ADDRESSES, str(script), *map(str, arguments)]


def until(condition, seconds, what):
    """Like run_tool.wait_for, but slow enough for conditions that start kubectl."""
    deadline = time.monotonic() + seconds * PATIENCE
    while not (value := condition()):
        assert time.monotonic() < deadline, f"not within {seconds * PATIENCE} s: {what}"
        time.sleep(0.5)
    return value


def is_ready(pod):
    return "deletionTimestamp" not in pod["metadata"] and any(
        (c["type"], c["status"]) == ("Ready", "True") for c in pod["status"].get("conditions", []))


@unittest.skipUnless(CONTEXT, "needs Kubernetes: run tools/test --kubernetes")
class ClusterTest(unittest.TestCase):
    """`namespace` is the test's own, and `folder` holds its files and runs on this machine."""

    def setUp(self):
        self.folder = fresh_runs("kubernetes-" + "-".join(self.id().split(".")[-2:]))
        self.runs = self.folder / "runs"
        self.runs.mkdir()
        self.agent_namespace = self._shared = None
        self.namespace = self.new_namespace()

    # ---- objects ----
    def kubectl(self, *words, namespace=None, stdin="", check=True):
        """Its standard output."""
        done = subprocess.run(
            ["kubectl", "--context", CONTEXT, "--namespace", namespace or self.namespace,
             *map(str, words)], input=stdin, text=True, capture_output=True, timeout=60 * PATIENCE)
        self.assertFalse(check and done.returncode, f"kubectl {words}: {done.stderr}")
        return done.stdout

    def get(self, *words, namespace=None):
        return json.loads(self.kubectl("get", *words, "-o", "json", namespace=namespace))

    def apply(self, *objects, namespace=None):
        self.kubectl("apply", "-f", "-", namespace=namespace,
                     stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))

    def new_namespace(self, labels=None):
        name = "roulette-test-" + secrets.token_hex(4)
        self.apply({"apiVersion": "v1", "kind": "Namespace",
                    "metadata": {"name": name, "labels": labels or {}}}, namespace=name)
        self.addCleanup(self.kubectl, "delete", "namespace", name, "--wait=false", namespace=name)
        until(lambda: self.kubectl("get", "serviceaccount/default", namespace=name, check=False),
              20, "the namespace has its service account")
        return name

    def pods(self, app=None, namespace=None):
        selector = ["-l", f"app={app}"] if app else []
        return self.get("pods", *selector, namespace=namespace)["items"]

    def wait_ready(self, app, count=1, seconds=30):
        """The ready pods with the label app=APP, once there are `count` of them."""
        def ready():
            found = [pod for pod in self.pods(app) if is_ready(pod)]
            return found if len(found) >= count else None
        try:
            return until(ready, seconds, f"{count} pods of {app} are ready")
        except AssertionError as error:
            self.fail(f"{error}\n" + self.kubectl("events", check=False)[-2000:]
                      + self.kubectl("logs", "-l", f"app={app}", check=False))

    # ---- workloads ----
    @property
    def shared(self):
        """A folder of this test that has the same path here and in pods with `programs`."""
        if not SHARED:
            self.skipTest("needs nodes that share this machine's files")
        if not self._shared:
            self._shared = pathlib.Path(tempfile.mkdtemp(prefix="test-", dir=SHARED))
            self._shared.chmod(0o777)
            self.addCleanup(shutil.rmtree, self._shared, ignore_errors=True)
        return self._shared

    def pod_spec(self, command, port=None, programs=True, node=None, container=None, **more):
        """One container `app`, ready when `port` is open, with POD_NAME and POD_IP set. With
        `programs` it has this machine's /usr, this repository and `shared`. `container` and `more`
        add keys to the container and to the pod."""
        app = {"name": "app", "image": IMAGE, "command": [*map(str, command)], "env": [
            {"name": name, "valueFrom": {"fieldRef": {"fieldPath": path}}}
            for name, path in (("POD_NAME", "metadata.name"), ("POD_IP", "status.podIP"))]}
        app["resources"] = {"requests": {"cpu": "100m"}}  # without it, a busy machine starves it
        spec = {"containers": [app], "terminationGracePeriodSeconds": 2}
        if port:
            app["readinessProbe"] = {"tcpSocket": {"port": port}, "periodSeconds": 1}
        if programs:
            paths = {"/usr": "/usr", "/lib": "/usr/lib", "/lib64": "/usr/lib64",
                     str(ROOT): str(ROOT), str(self.shared): str(self.shared)}
            spec["volumes"] = [{"name": f"v{n}", "hostPath": {"path": path}}
                               for n, path in enumerate(paths.values())]
            app["volumeMounts"] = [
                {"name": f"v{n}", "mountPath": path, "readOnly": path != str(self.shared)}
                for n, path in enumerate(paths)]
        place = {"key": "metadata.name", "operator": "In" if node else "NotIn",
                 "values": [node or DISPOSABLE_NODE]}
        spec["affinity"] = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {
            "nodeSelectorTerms": [{"matchFields": [place]}]}}}
        app.update(container or {})
        return spec | more

    def workload(self, app, spec, replicas=1, kind="Deployment", wait=True):
        """Applies a Deployment or StatefulSet with the label app=APP; returns its ready pods."""
        labels = {"app": app}
        own = {"serviceName": app, "podManagementPolicy": "Parallel"}
        self.apply({"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": app}, "spec": {
            "replicas": replicas, "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": spec},
            **(own if kind == "StatefulSet" else {})}})
        return self.wait_ready(app, replicas) if wait else None

    def service(self, app, port, **more):
        """Applies a Service for the pods with the label app=APP; returns "ADDRESS:PORT"."""
        self.apply({"apiVersion": "v1", "kind": "Service", "metadata": {"name": app},
                    "spec": {"selector": {"app": app}, "ports": [{"port": port}], **more}})
        return f"{self.get('service', app)['spec']['clusterIP']}:{port}"

    def load_image(self, name, folder, *stop_signal):
        """Makes an image ("localhost/NAME:TAG") of a folder, on every node."""
        if not shutil.which("load-image"):
            self.skipTest("needs the cluster of tools/kubernetes, to load an image")
        subprocess.run(["load-image", name, str(folder), *stop_signal], check=True,
                       timeout=120 * PATIENCE)

    # ---- the chain ----
    def own_address(self):
        """This machine's address as pods reach it, inside the test cluster's own network."""
        if not SHARED:
            self.skipTest("needs nodes that run on this machine")
        addresses = self.get("nodes")["items"][0]["status"]["addresses"]
        with socket.socket(type=socket.SOCK_DGRAM) as route:  # sends nothing
            route.connect((next(a["address"] for a in addresses if a["type"] == "InternalIP"), 9))
            return route.getsockname()[0]

    def bitcoind(self, coins=60):
        """A regtest node with a funded wallet, as a NodeRpc. `url` is on loopback, `address`
        ("HOST:PORT") is for pods, `cookie` is in `shared`, and `chain` is `system.chain`."""
        host, (port,), data = self.own_address(), free_ports(1), self.shared / "bitcoind"
        data.mkdir()
        with open(self.folder / "bitcoind.log", "w") as log:
            process = subprocess.Popen(
                [*program("bitcoind"), "-regtest", f"-datadir={data}", "-listen=0",
                 f"-rpcport={port}", "-rpcbind=127.0.0.1", f"-rpcbind={host}",
                 "-rpcallowip=10.0.0.0/8", "-fallbackfee=0.0001",
                 "-corepolicy"],  # or Knots refuses a lock time of 21
                stdout=log, stderr=log)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        node = NodeRpc(f"http://127.0.0.1:{port}", data / "regtest/.cookie")
        node.address = f"{host}:{port}"
        node.chain = {"rpc": node.url, "cookie": str(node.cookie), "mine_every_ms": 500,
                      "confirmations": 1}

        def answers():
            try:
                return node.call("getblockcount") is not None
            except OSError:
                return False
        until(answers, 30, "bitcoind answers")
        node.call("createwallet", "payouts")
        mine = node.call("getnewaddress")
        node.call("generatetoaddress", 101, mine)
        node.call("sendmany", "", {node.call("getnewaddress"): 0.4 for _ in range(coins)})
        node.call("generatetoaddress", 1, mine)
        return node

    # ---- the tool ----
    def kubernetes(self, agent=True, agent_labels=None, **more):
        """`system.kubernetes`. Its agents get a namespace of their own, `agent_namespace`."""
        out = {"context": CONTEXT, **more}
        if agent:
            self.agent_namespace = self.agent_namespace or self.new_namespace(agent_labels)
            out["agent"] = {"image": IMAGE, "namespace": self.agent_namespace}
        return out

    def as_tester(self):
        """The path of a kubeconfig whose user has only the shipped Role, in `namespace`."""
        config = json.loads(self.kubectl("config", "view", "--minify", "--flatten", "-o", "json"))
        config["users"][0]["user"]["as"] = self.namespace
        path = self.shared / "kubeconfig"
        path.touch(0o600)
        path.write_text(json.dumps(config))
        self.kubectl("apply", "-f", ROOT / "docs/deploy/kubernetes-role.yaml")
        self.kubectl("create", "rolebinding", "tester", "--role=roulette", "--user", self.namespace)
        return str(path)

    def grant_agent_role(self):
        """To the user of as_tester()."""
        text = (ROOT / "docs/deploy/kubernetes-agent-role.yaml").read_text()
        text = text.replace("roulette-agents", self.agent_namespace)
        self.kubectl("apply", "-f", "-", namespace=self.agent_namespace,
                     stdin=text.replace("chaos-tester", self.namespace))
        self.addCleanup(self.kubectl, "delete", "clusterrole,clusterrolebinding",
                        self.agent_namespace)

    def agent_objects(self):
        return self.get("jobs,pods", namespace=self.agent_namespace)["items"]

    def assert_agents_vanish(self):
        until(lambda: not self.agent_objects(), 15, "the agents' Jobs and pods are gone")

    def experiment(self, **extension):
        """Writes a file with these keys (system, workload, faults, floor); returns its path."""
        path = self.folder / "experiment.yaml"
        path.write_text(json.dumps({
            "title": self.id().rsplit(".", 1)[-1].replace("_", " "),
            "description": "Hypothesis: the system keeps its promises under these faults.",
            "extensions": [{"name": "quorum-roulette", "version": 1, "seed": 1, **extension}]},
            indent=1))
        return path

    def roulette(self, *words, seconds=150):
        return subprocess.run([TOOL, *map(str, words)], cwd=self.folder, text=True,
                              capture_output=True, timeout=seconds * PATIENCE,
                              stdin=subprocess.DEVNULL)

    def run_experiment(self, path, *flags):
        """(the finished process, the verdict, the run's folder) of `roulette run`."""
        before = set(self.runs.iterdir())
        done = self.roulette("run", path, "--runs", self.runs, "--json", *flags)
        self.assertIn(done.returncode, (0, 1, 2), done.stderr)
        self.assertTrue(done.stdout, done.stderr)
        (run,) = (f for f in set(self.runs.iterdir()) - before if f.is_dir() and not f.is_symlink())
        return done, json.loads(done.stdout), run

    def start_experiment(self, path, *flags):
        """`roulette run` in the background, as a run_tool.Tool for a `with` block."""
        return Tool(self.folder, "run", path, "--runs", self.runs, "--json", *flags)

    def verify_bundle(self, run, verdict):
        """Both verifiers accept the run's bundle, which states this verdict."""
        with tempfile.TemporaryDirectory() as folder:
            def call(*words):
                done = subprocess.run([*map(str, words)], text=True, capture_output=True,
                                      timeout=100 * PATIENCE, cwd=folder,
                                      env=dict(os.environ, XDG_CONFIG_HOME=folder))
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
                return done.stdout
            call(TOOL, "key", "new")
            call(TOOL, "bundle", run, "--out", "bundle.tar")
            trust = re.search("SHA256:[0-9a-f]{64}", call(TOOL, "key", "show")).group()
            call(TOOL, "verify", "bundle.tar", "--trust", trust)
            self.assertIn(f"verdict stated: {verdict};", call(
                sys.executable, "-B", "-I", ROOT / "tools/verify_bundle.py", "bundle.tar",
                "--trust", trust))


def main():
    unittest.main(verbosity=2)
