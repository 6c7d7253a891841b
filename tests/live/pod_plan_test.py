"""What an experiment file may say about pods. A stand-in for kubectl records every call."""
import json
import os
import subprocess
import unittest

from run_tool import PATIENCE, TOOL, fresh_runs, main

KEY = "60cf6573b53ff92c29e266711989ada3306afabfd413c3d407bc5a955ec06dbc"
KUBECTL = '#!/bin/sh\necho "$@" >> "$0.calls"\necho "error: no such context" >&2\nexit 1\n'


class PodPlan(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs("pod-plan-" + self.id().rsplit(".", 1)[-1])
        (self.folder / "kubectl").write_text(KUBECTL)
        (self.folder / "kubectl").chmod(0o755)
        self.calls = self.folder / "kubectl.calls"

    def dry_run(self, pods, part="web", kubernetes=True, **more):
        parts = {"signer": {"pods": {"namespace": "keys", "pod": "signer-0"}},
                 part: {"pods": {"namespace": "pay", **pods}}}
        system = {"parts": parts, "signing": {
            "scheme": "ed25519", "test_key": KEY, "protocol": "single",
            "quorum": {"parts": ["signer"], "threshold": 1},
            "request": {"url": "http://127.0.0.1:1/sign", "body": {"digest": "{digest_hex}"},
                        "signature": "/signature"}}}
        if kubernetes:
            system["kubernetes"] = {"context": "staging"}
        (self.folder / "pods.yaml").write_text(json.dumps({
            "title": "Pods", "description": "Pods are evicted.", "extensions": [{
                "name": "quorum-roulette", "version": 1, "system": system,
                "workload": {"rate_per_s": 2, "duration_s": 10},
                "faults": [{"target": {"part": part}, "trigger": {"at_ms": 1000},
                            "do": "evict-pod"}],
                **more}]}))
        return subprocess.run(
            [TOOL, "run", "pods.yaml", "--dry-run"], cwd=self.folder, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=30 * PATIENCE,
            env=dict(os.environ, PATH=str(self.folder)))

    def refused(self, reason, pods, **more):
        with self.subTest(pods=pods):
            done = self.dry_run(pods, **more)
            self.assertEqual(done.returncode, 64, done.stdout)
            self.assertIn(reason, done.stdout)
            self.assertFalse(self.calls.exists())

    def test_pods_are_named_in_exactly_one_way(self):
        for pods in ({}, {"selector": ""}, {"selector": "app=web", "pod": "web-0"}):
            self.refused("exactly one of `selector`, `workload` and `pod`", pods)
        for workload in ("web", "job/web", "deployment/", "deployment/..", "deployment/a/b"):
            self.refused("write deployment/NAME", {"workload": workload})

    def test_a_selector_needs_a_label_with_its_value(self):
        for selector in (" ", ",", "app", "!app", "app!=db", "app notin (db, in)", "a!=b,!c"):
            self.refused("too broad", {"selector": selector})
        self.refused("not a label selector", {"selector": "app=web&watch=1"})

    def test_system_namespaces_are_refused(self):
        for name in ("kube-system", "kube-public", "openshift", "openshift-etcd", "istio-system",
                     "gatekeeper-system"):
            self.refused("is a system namespace", {"namespace": name, "selector": "app=web"})

    def test_victims_stay_within_the_blast_radius(self):
        two, radius = {"selector": "app=web", "victims": 2}, {"pods": 2}
        self.refused("`blast_radius.pods` allows 1", two)
        self.refused("a quorum member is exactly one pod", two, part="signer", blast_radius=radius)
        self.refused("cannot have that many", {"pod": "web-0", "victims": 2}, blast_radius=radius)

    def test_a_fault_that_would_miss_its_aim_is_refused(self):
        web, rule = {"selector": "app=web"}, {"target": {"part": "web"}}
        for kind in ("evict-pod", "delete-pod"):
            self.refused("long after the message has passed", web, faults=[
                {**rule, "do": kind, "trigger": {"point": "sql.commit.answer.before"}}])
        self.refused("under the address of a node or an Ingress", web, faults=[
            {**rule, "do": "partition", "for_ms": 1000, "from": ["clients", "signer"],
             "trigger": {"at_ms": 1000}}])

    def test_a_pod_that_is_not_replaceable_is_not_evicted(self):
        self.refused("`replaceable: false`", {"selector": "app=web", "replaceable": False})

    def test_the_file_must_name_the_context(self):
        self.refused("name the cluster", {"selector": "app=web"}, kubernetes=False)

    def test_a_safe_choice_reaches_kubectl_with_the_context_of_the_file(self):
        for pods in ({"selector": "app in (web, api),tier!=db"}, {"workload": "daemonset/web"},
                     {"namespace": "kubernetes-demo", "selector": "app=web", "victims": 2}):
            done = self.dry_run(pods, blast_radius={"pods": 2})
            self.assertEqual(done.returncode, 2, done.stdout)
            self.assertIn("no such context", done.stdout)
        self.assertEqual({line.split()[0] for line in self.calls.read_text().splitlines()},
                         {"--context=staging"})

    def test_the_proxy_keeps_the_path_of_the_server(self):
        for server, has_path in (("https://127.0.0.1:1/k8s/clusters/a", True),
                                 ("127.0.0.1:1/a/", True), ("https://127.0.0.1:1/", False)):
            (self.folder / "kubectl").write_text(KUBECTL.replace(
                "\n", f'\n[ "$2" = config ] && printf %s {server} && exit\n', 1))
            done = self.dry_run({"selector": "app=web"})
            self.assertEqual(done.returncode, 2, done.stdout)
            words = self.calls.read_text().splitlines()[-1].split()
            self.assertEqual((words[1], "--append-server-path" in words), ("proxy", has_path))


if __name__ == "__main__":
    main()
