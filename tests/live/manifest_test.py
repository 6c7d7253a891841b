"""`roulette deploy --kubernetes`: what the manifests promise, checked without a cluster.

Invariant: the objects are compared with each other and with the configurations in the Secrets, not
with the code. tests/kubernetes/built_in_test.py runs them.
"""
import base64
import json
import re
import unittest

import run_tool
from run_tool import fresh_runs, roulette

FLAGS = ["--kubernetes", "--image", "registry.example/qr:1", "--service-address", "10.96.0.100"]
COUNTS = {"signer": 5, "ledger": 3, "coordinator": 3, "etcd": 3, "bitcoind": 2}
QUORUMS = {"signer": 3, "ledger": 2, "coordinator": 1, "etcd": 2, "bitcoind": 1}
OWN = ("key.pem", "share.key", "share.sealed", "etcd-key.pem")  # of one process alone
ROLE = "app.kubernetes.io/component"
FIREWALL = {  # docs/cluster/deploying.md: from, to, the lowest port
    ("coordinator", "signer", 7100), ("coordinator", "ledger", 7110), ("ledger", "ledger", 7110),
    ("coordinator", "coordinator", 7116), ("ledger", "etcd", 7122), ("etcd", "etcd", 7125),
    ("coordinator", "bitcoind", 7128), ("bitcoind", "bitcoind", 7130)}


class Deployment:
    def __init__(self, name, *flags):
        self.out = fresh_runs(name) / "out"
        self.done = roulette("deploy", self.out, *FLAGS, *flags)
        assert self.done.returncode == 0, self.done.stderr
        self.objects = [item for file in sorted((self.out / "manifests").iterdir())
                        for item in json.loads(file.read_text())["items"]]
        self.pods = {name: s["spec"]["template"] for name, s in self.of("StatefulSet").items()}
        self.files = {}
        for file in (self.out / "secrets").iterdir():
            secret = json.loads(file.read_text())
            self.files[secret["metadata"]["name"]] = {
                key: base64.b64decode(value) for key, value in secret["data"].items()}

    def of(self, kind):
        return {o["metadata"]["name"]: o for o in self.objects if o["kind"] == kind}

    def ports(self, process):
        (container,) = self.pods[process]["spec"]["containers"]
        return {port["name"]: port["containerPort"] for port in container["ports"]}

    def selected(self, labels):
        return [name for name, pod in self.pods.items()
                if labels.items() <= pod["metadata"]["labels"].items()]

    def routes(self):
        """{"ADDRESS:PORT": [(process, its port)]}, as kube-proxy reads the Services."""
        return {f"{spec['clusterIP']}:{port['port']}": [
            (name, self.ports(name)[port["targetPort"]]) for name in self.selected(spec["selector"])
            if port["targetPort"] in self.ports(name)]
            for spec in (service["spec"] for service in self.of("Service").values())
            if "clusterIP" in spec for port in spec["ports"]}

    def flows(self, direction, side):
        """(the policy's role, the peer, the name of the port)"""
        for role, policy in self.of("NetworkPolicy").items():
            for rule in policy["spec"].get(direction, []):
                (peer,), (port,) = rule[side], rule["ports"]
                pods = peer.get("podSelector")
                yield role, pods["matchLabels"][ROLE] if pods else json.dumps(peer), port["port"]


class Manifests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.made = Deployment("manifests", "--operator", "192.0.2.7")

    def test_each_pod_has_its_own_secrets_only(self):
        made = self.made
        self.assertEqual({f.name for f in made.out.iterdir()},
                         {"manifests", "secrets", "authority", "client", "experiment.yaml"})
        self.assertEqual(set(made.pods), {f"{r}-{i}" for r, n in COUNTS.items() for i in range(n)})
        for name, pod in made.pods.items():
            self.assertEqual([v["secret"]["secretName"] for v in pod["spec"]["volumes"]
                              if "emptyDir" not in v], [name])
            self.assertIs(pod["spec"]["automountServiceAccountToken"], False)
            self.assertEqual((made.out / f"secrets/{name}.json").stat().st_mode & 0o077, 0)
        own = [text for files in made.files.values() for key, text in files.items() if key in OWN]
        self.assertEqual((len(own), len(set(own))), (27, 27))
        everything = [text for files in made.files.values() for text in files.values()]
        for kept in ("authority/ca.key", "authority/etcd/ca.key", "client/client.pem"):
            self.assertNotIn((made.out / kept).read_bytes(), everything)
        self.assertEqual(made.of("Secret"), {})

    def test_every_address_leads_to_the_process_that_listens_there(self):
        for made in (self.made, Deployment("manifests-other", "--signers", 7, "--threshold", 4,
                                           "--coordinators", 2, "--first-port", 9000)):
            routes = made.routes()
            for place, ((name, port),) in routes.items():
                text = b"".join(made.files[name].get(f, b"") for f in ("config.json", "command"))
                self.assertRegex(text.decode(), rf"(0\.0\.0\.0:|-rpcport=){port}\b", place)
            for name, files in made.files.items():
                text = (files.get("config.json") or files["command"]).decode()
                self.assertLessEqual(set(re.findall(r"10\.96\.0\.\d+:\d+", text)), set(routes))
                config = json.loads(files.get("config.json", "{}"))
                for key in ("signers", "ledgers", "coordinators", "peers"):
                    for peer in config.get(key, []):
                        self.assertEqual(routes[peer["address"]][0][0], peer["name"], name)

    def test_budgets_and_placement_keep_each_quorum(self):
        for role, budget in self.made.of("PodDisruptionBudget").items():
            self.assertEqual(budget["spec"]["minAvailable"], QUORUMS[role])
            members = self.made.selected(budget["spec"]["selector"]["matchLabels"])
            self.assertEqual(len(members), COUNTS[role])
            for name in members:
                (hard,) = (c for c in self.made.pods[name]["spec"]["topologySpreadConstraints"]
                           if c["whenUnsatisfiable"] == "DoNotSchedule")
                self.assertEqual(hard["maxSkew"], COUNTS[role] - QUORUMS[role])
                self.assertGreater(hard["minDomains"], COUNTS[role])
                self.assertEqual(self.made.selected(hard["labelSelector"]["matchLabels"]), members)
        self.assertEqual(set(self.made.of("PodDisruptionBudget")), set(COUNTS))
        self.assertIn("3 or more nodes", self.made.done.stderr)
        self.assertNotIn("note:", self.made.done.stderr)
        unanimous = Deployment("manifests-musig2", "--scheme", "musig2")
        self.assertIn("payments stop without signer-0", unanimous.done.stderr)

    def test_policies_allow_the_firewall_table_and_no_more(self):
        made = self.made
        self.assertEqual(made.of("NetworkPolicy")["deny-by-default"]["spec"],
                         {"podSelector": {}, "policyTypes": ["Ingress", "Egress"]})
        inward = {(peer, role, made.ports(role + "-0")[port])
                  for role, peer, port in made.flows("ingress", "from")}
        self.assertEqual({flow for flow in inward if flow[0] in COUNTS}, FIREWALL)
        self.assertEqual({(role, peer, made.ports(peer + "-0")[port])
                          for role, peer, port in made.flows("egress", "to")}, FIREWALL)
        outside = {(re.search("client|monitoring|192.0.2.7/32", peer).group(), port)
                   for peer, _, port in inward - FIREWALL}
        self.assertEqual(outside, {
            ("client", 7119), ("192.0.2.7/32", 7119), ("192.0.2.7/32", 7128),
            *(("monitoring", port) for port in (7105, 7113, 7119, 2381))})

    def test_pods_are_restricted_and_probed(self):
        labels = self.made.of("Namespace")["roulette"]["metadata"]["labels"]
        self.assertEqual(labels["pod-security.kubernetes.io/enforce"], "restricted")
        for name, pod in self.made.pods.items():
            (container,) = pod["spec"]["containers"]
            self.assertIs(pod["spec"]["securityContext"]["runAsNonRoot"], True)
            self.assertEqual(container["securityContext"]["capabilities"], {"drop": ["ALL"]})
            for kind in ("readinessProbe", "livenessProbe"):
                probe = container[kind].get("httpGet") or container[kind]["tcpSocket"]
                self.assertIn(probe["port"], self.made.ports(name))

    def test_a_round_trip_lengthens_the_timeouts(self):
        def timeouts(made):
            election = re.search(rb'--election-timeout"\D*(\d+)', made.files["etcd-0"]["command"])
            ledger = json.loads(made.files["ledger-0"]["config.json"])
            coordinator = json.loads(made.files["coordinator-0"]["config.json"])
            self.assertEqual(coordinator.get("round_trip_ms"), ledger.get("round_trip_ms"))
            return int(election.group(1)), ledger.get("round_trip_ms", 0)
        self.assertEqual(timeouts(self.made), (300, 0))
        self.assertEqual(timeouts(Deployment("manifests-far", "--round-trip-ms", 80)), (500, 80))

    def test_refusals(self):
        out = fresh_runs("manifests-refused") / "out"
        for flags, words in [
                (FLAGS[:3], "needs --service-address"),
                (FLAGS[:1] + FLAGS[3:], "--image"),
                (FLAGS[:4] + ["member.example"], "member.example"),
                (FLAGS[:4] + ["10.96.0.251"], "5 addresses"),
                (FLAGS[1:], "--kubernetes"),
                (FLAGS + ["--hosts", "10.0.0.1,10.0.0.2"], "--hosts"),
                (FLAGS + ["--namespace", "kube-system"], "is shared"),
                (FLAGS + ["--namespace", "default"], "is shared"),
                (FLAGS + ["--namespace", "Pay"], "lower-case"),
                (FLAGS + ["--storage-class", "a b"], "--storage-class"),
                (FLAGS + ["--keys", "dkg"], "--keys dealt"),
                (FLAGS + ["--scheme", "hsm"], "token"),
                (FLAGS + ["--signers", 6, "--threshold", 3], "2t > n")]:
            done = roulette("deploy", out, *flags)
            self.assertEqual(done.returncode, 64, (flags, done.stderr))
            self.assertIn(words, done.stderr)
            self.assertFalse(out.exists())
        done = roulette("deploy", self.made.out, *FLAGS)
        self.assertEqual(done.returncode, 64)
        self.assertIn("is never overwritten", done.stderr)


if __name__ == "__main__":
    run_tool.main()
