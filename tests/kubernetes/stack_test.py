"""The payout stack of tests/compose as a Helm release, under Pod Security `restricted`.

Invariants: no pod is root, nothing is configured for the test, and the file has only names that
this machine cannot resolve. The tool has only the shipped Roles.
"""
import hmac
import json
import shutil

import cluster
from cluster import ROOT, until
from run_tool import NodeRpc

RELEASE, USER, PASSWORD = "shop", 1000, "not-a-secret"
IMAGE, DATABASE_IMAGE = "localhost/base:1", "localhost/database:1"
BROADCAST = "sendrawtransaction.answer.before"
RESTRICTED = {"runAsNonRoot": True, "runAsUser": USER, "runAsGroup": USER,
              "allowPrivilegeEscalation": False, "readOnlyRootFilesystem": True,
              "capabilities": {"drop": ["ALL"]}, "seccompProfile": {"type": "RuntimeDefault"}}
POSTGRES = "/usr/lib/postgresql/15/bin"
START_DATABASE = f"""
if [ ! -d /data/pg ]; then
  {POSTGRES}/initdb --no-sync --no-locale /data/pg
  echo host all all all trust >>/data/pg/pg_hba.conf
fi
rm -f /data/pg/postmaster.pid
exec {POSTGRES}/postgres -D /data/pg -c listen_addresses='*' -c unix_socket_directories=/tmp
"""
OTHER_KINDS = ["SIGTERM", "rolling-restart", "SIGSTOP", "lose-request", "lose-answer", "delay",
               "overtake", "error-answer", "partition", "connection-reset", "duplicate",
               "late-retry", "reject-broadcast", "inbound-partition", "black-hole", "hold-blocks",
               "evict", "reorganise", "lag", "confirm", "evict-pod"]


def probe(**how):
    return {"readinessProbe": {**how, "periodSeconds": 1, "timeoutSeconds": 5}}


class Stack(cluster.ClusterTest):
    def setUp(self):
        super().setUp()
        self.kubectl("label", "namespace", self.namespace,
                     "pod-security.kubernetes.io/enforce=restricted")
        self.load_images()
        self.programs = {"/usr": self.claim("usr", "/usr"), "/tmp": {"emptyDir": {}},
                         "/app": {"configMap": {"name": "shop"}}}
        self.kubectl("create", "configmap", "shop", "--from-file",
                     ROOT / "tests/compose/payout/shop.py")

    # ---- the stack ----
    def load_images(self):
        root = self.shared / "image"
        for name in ("bin", "etc"):
            (root / name).mkdir(parents=True)
        for name in ("lib", "lib64"):
            (root / name).symlink_to(f"usr/{name}")
        (root / "bin/sh").symlink_to("/usr/bin/dash")
        (root / "etc/passwd").write_text(f"app:x:{USER}:{USER}::/data:/bin/sh\n")
        self.load_image(IMAGE, root)
        self.load_image(DATABASE_IMAGE, root, "SIGINT")
        shutil.rmtree(root)

    def claim(self, name, path):
        """`restricted` allows no host path in a pod, but an administrator may offer one."""
        volume = f"{self.namespace}-{name}"
        both = {"accessModes": ["ReadWriteMany"], "storageClassName": ""}
        size = {"storage": "1Gi"}
        self.apply({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": volume},
                    "spec": {**both, "capacity": size, "hostPath": {"path": str(path)},
                             "claimRef": {"namespace": self.namespace, "name": name}}})
        self.addCleanup(self.kubectl, "delete", "persistentvolume", volume, "--wait=false")
        self.apply({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name},
                    "spec": {**both, "volumeName": volume, "resources": {"requests": size}}})
        return {"persistentVolumeClaim": {"claimName": name}}

    def data(self, name):
        (self.shared / name).mkdir()
        (self.shared / name).chmod(0o777)
        return {"/data": self.claim(name, self.shared / name)}

    def restricted(self, command, mounts=None, node=None, **container):
        mounts = self.programs | (mounts or {})
        settings = {"DATABASE_URL": f"postgresql://app@{RELEASE}-db/postgres",
                    "QUEUE_HOST": f"{RELEASE}-queue",
                    "NODE_URL": f"http://shop:{PASSWORD}@{RELEASE}-node:18443"}
        return self.pod_spec(command, programs=False, node=node, container={
            "image": IMAGE, "securityContext": RESTRICTED,
            "env": [{"name": name, "value": value} for name, value in settings.items()],
            "volumeMounts": [{"name": f"v{n}", "mountPath": path} for n, path in enumerate(mounts)],
            **container}, terminationGracePeriodSeconds=20,
            volumes=[{"name": f"v{n}", **source} for n, source in enumerate(mounts.values())])

    def install(self, name, spec, replicas=1, kind="Deployment"):
        self.workload(f"{RELEASE}-{name}", spec, replicas, kind, wait=False)
        self.kubectl("annotate", kind, f"{RELEASE}-{name}", f"meta.helm.sh/release-name={RELEASE}")

    def start_node(self):
        """It has a cookie that only its own user may read, and a password for the workers."""
        hashed = hmac.new(b"salt", PASSWORD.encode(), "sha256").hexdigest()
        mounts = self.data("node") | {"/opt/bitcoin": self.claim("bitcoin", ROOT / ".deps")}
        self.install("node", self.restricted(
            ["/opt/bitcoin/bin/bitcoind", "-regtest", "-datadir=/data", "-listen=0", "-txindex",
             "-fallbackfee=0.0001", "-rpcbind=0.0.0.0", "-rpcallowip=10.0.0.0/8",
             "-corepolicy", f"-rpcauth=shop:salt${hashed}"], mounts,
            **probe(tcpSocket={"port": 18443})), kind="StatefulSet")
        self.node = NodeRpc("http://" + self.service(f"{RELEASE}-node", 18443),
                            self.shared / "node/regtest/.cookie")

    def start_stack(self, variant, workers_on=None):
        shop = [cluster.PYTHON, "-B", "/app/shop.py"]
        self.start_node()
        self.install("db", self.restricted(
            ["/bin/sh", "-c", START_DATABASE], self.data("db"), image=DATABASE_IMAGE,
            **probe(exec={"command": [f"{POSTGRES}/pg_isready", "-q", "-h", "127.0.0.1"]})),
            kind="StatefulSet")
        self.service(f"{RELEASE}-db", 5432, clusterIP="None")
        self.install("queue", self.restricted(
            ["redis-server", "--protected-mode", "no", "--dir", "/data"],
            {"/data": {"emptyDir": {}}}, **probe(tcpSocket={"port": 6379})))
        self.service(f"{RELEASE}-queue", 6379)
        for name in ("node", "db", "queue"):
            self.wait_ready(f"{RELEASE}-{name}", seconds=60)
        self.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "migrate"},
                    "spec": self.restricted([*shop, "migrate"]) | {"restartPolicy": "OnFailure"}})
        until(lambda: self.get("pod", "migrate")["status"]["phase"] == "Succeeded", 60, "migrate")
        self.node.call("generatetoaddress", 110, self.node.call("getnewaddress"))
        self.install("api", self.restricted(
            [*shop, "api"], **probe(httpGet={"port": 8080, "path": "/health"})))
        self.service(f"{RELEASE}-api", 8080)
        self.install("worker", self.restricted([*shop, "worker", variant], node=workers_on), 2)
        self.workload("bystander", self.restricted(["sleep", "3600"]))  # not of the release
        self.wait_ready(f"{RELEASE}-api")
        self.wait_ready(f"{RELEASE}-worker", 2)

    # ---- the tool ----
    def file(self, **more):
        stateless = [f"deployment/{RELEASE}-{name}" for name in ("api", "worker")]
        kubernetes = self.kubernetes(kubeconfig=self.as_tester(), namespace=self.namespace,
                                     release=RELEASE, replaceable=stateless)
        kubernetes["agent"]["runtime_socket"] = "/run/containerd/containerd.sock"
        self.grant_agent_role()
        url = f"http://{RELEASE}-api.{self.namespace}.svc:8080/payouts"
        path = self.folder / "shop.yaml"
        path.write_text(json.dumps({"kubernetes": kubernetes, "payment": {
            "request": {"url": url, "idempotent": True,
                        "body": {"id": "{id}", "to": "{address}", "btc": "{amount_btc}"}},
            "accepted": [200], "paid_within_s": 30,
            "status": {"url": url + "/{id}", "paid": {"/state": "done"}}}, **more}, indent=1))
        return path

    def explore(self, minutes, **more):
        done = self.roulette("explore", self.file(**more), "--out", "out", "--minutes", minutes,
                             seconds=30 * minutes)
        self.assertTrue((self.folder / "out/explore.json").exists(), done.stderr)
        self.assert_agents_vanish()
        return done, json.loads((self.folder / "out/explore.json").read_text())

    def kills_at_broadcast(self, explored):
        return {cell["status"] for cell in explored["cells"]
                if cell["fault"] == "SIGKILL" and cell["point"].endswith(BROADCAST)}

    def paid_twice(self):
        return [address for address, amounts in self.node.payments().items()
                if len(amounts) == 2 and amounts[0] == amounts[1]]

    def check_one_agent_on_each_node(self):
        events = self.get("events", namespace=self.agent_namespace)["items"]
        started = {(one["source"]["host"], one["involvedObject"]["name"])
                   for one in events if one["reason"] == "Started"}
        self.assertTrue(started)
        self.assertEqual(len(started), len({node for node, _ in started}), started)

    def test_explore_finds_the_double_payment_of_the_careless_workers(self):
        self.start_stack("careless")
        done, explored = self.explore(8)
        self.assertEqual((done.returncode, explored["verdict"]), (1, "fail"), done.stderr)
        self.assertIn("violated", self.kills_at_broadcast(explored), done.stderr)
        self.assertTrue(self.paid_twice())
        self.assertEqual([cell["id"] for cell in explored["cells"]
                          if "a tap for" in cell["id"] or "the connections of" in cell["id"]], [])
        self.assertNotIn("bystander", json.dumps(explored))
        self.assertNotIn(PASSWORD, json.dumps(explored) + done.stdout + done.stderr)
        self.check_one_agent_on_each_node()

    def test_the_careful_workers_pass_every_kill_despite_the_usual_back_off(self):
        self.start_stack("careful", cluster.DISPOSABLE_NODE)
        done, explored = self.explore(40, explore={"parts": ["worker"], "skip": OTHER_KINDS,
                                                   "absence_ms": 5000})
        self.assertEqual((done.returncode, explored["verdict"]), (0, "pass"), done.stderr)
        self.assertEqual(self.kills_at_broadcast(explored), {"held"})
        self.assertEqual(self.paid_twice(), [])
        self.wait_ready(f"{RELEASE}-worker", 2, seconds=2)

    def test_a_second_server_on_a_tapped_port_is_reported_as_missing(self):
        self.start_stack("careful")
        other = self.service("other", 6379, selector={"app": f"{RELEASE}-queue"}).split(":")[0]
        idle = f"import socket, time; link = socket.create_connection(('{other}', 6379)); "
        self.install("idler", self.restricted([cluster.PYTHON, "-c", idle + "time.sleep(3600)"]))
        self.wait_ready(f"{RELEASE}-idler")
        taps = {"rpc": {"beside": "worker", "to": f"{RELEASE}-node.{self.namespace}.svc:18443"},
                "idle": {"beside": "idler", "to": f"{RELEASE}-queue:6379"}}
        waived = ["api:5432", "api:6379", "worker:5432", "worker:6379"]
        done = self.roulette("explore", self.file(taps=taps, explore={"untapped": waived}),
                             "--out", "observed", "--observe")
        self.assertEqual(done.returncode, 2, done.stderr)
        cells = json.loads((self.folder / "observed/explore.json").read_text())["cells"]
        self.assertEqual([cell["id"] for cell in cells if "a tap for" in cell["id"]],
                         ["(missing)/a tap for idler:6379"], done.stderr)

    def test_the_database_gets_the_stop_signal_of_its_image_and_the_queue_is_not_removed(self):
        self.start_stack("careful")
        stop = {"target": {"part": "db"}, "trigger": {"at_ms": 4000}, "signal": "SIGTERM"}
        cut = {"target": {"part": "api"}, "trigger": {"at_ms": 16000}, "do": "partition",
               "for_ms": 3000}
        path = self.file(faults=[stop, cut], taps={},
                         workload={"clients": 2, "rate_per_s": 0, "think_ms": 300,
                                   "undisturbed_s": 2, "duration_s": 25},
                         parts={"db": {"returns_within_ms": 60000}})
        done, verdict, run = self.run_experiment(path)
        self.assertEqual((verdict["verdict"], verdict["faults"]["proven"]), ("pass", 2),
                         done.stderr)
        # After SIGTERM it would wait for its clients, and be killed.
        self.assertIn("received fast shutdown request",
                      self.kubectl("logs", "--previous", f"{RELEASE}-db-0"))
        self.assertIn('"ready_by":"exec"', (run / "faults.ndjson").read_text())
        self.verify_bundle(run, "pass")
        evict = {"target": {"part": "queue"}, "trigger": {"at_ms": 4000}, "do": "evict-pod"}
        path.write_text(json.dumps(json.loads(path.read_text()) | {"faults": [evict]}))
        done = self.roulette("run", path, "--dry-run")
        self.assertEqual(done.returncode, 64, done.stderr)
        self.assertIn("replaceable", done.stderr)
        path.write_text(json.dumps(json.loads(path.read_text()) | {"faults": [stop]}))
        done = self.roulette("run", path, "--dry-run")
        self.assertEqual(done.returncode, 0, done.stderr)
        path.write_text(path.read_text().replace(f"{RELEASE}-api.", "absent."))
        done = self.roulette("run", path, "--dry-run")
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertIn("has no Service absent", done.stderr)


if __name__ == "__main__":
    cluster.main()
