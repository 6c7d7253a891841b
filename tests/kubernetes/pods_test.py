"""Parts that are pods: faults with their proofs, refusals, and the Role."""
import contextlib
import json
import os
import pathlib
import shutil
import signal

from cluster import CONTEXT, DISPOSABLE_NODE, PYTHON, ClusterTest, main, until
from ports import free_ports
from run_tool import ROOT, children_of, records, wait_gone
from tested_software_test import recorded

SIGNER = ROOT / "chaos/experiments/signing/toy_signer.py"
KEY = "60cf6573b53ff92c29e266711989ada3306afabfd413c3d407bc5a955ec06dbc"
IDLE = "trap 'exit 0' TERM; while :; do sleep 1 & wait; done"
STARTUP_S = 3


def signing(members, addresses):
    return {"scheme": "ed25519", "test_key": KEY, "protocol": "single",
            "quorum": {"parts": members, "threshold": 2},
            "request": {"urls": [f"http://{address}/sign" for address in addresses],
                        "body": {"digest": "{digest_hex}"}, "signature": "/signature"},
            "objectives": {"outage_ms": 15000}}


def fault(target, what, at_ms=1500, **more):
    key = "signal" if what.startswith("SIG") else "do"
    return {"target": {"part": target}, "trigger": {"at_ms": at_ms}, key: what, **more}


def container_id(pod):
    return pod["status"]["containerStatuses"][0]["containerID"]


class PodsTest(ClusterTest):
    def idle(self, script=IDLE, **more):
        return self.pod_spec(["sh", "-c", script], programs=False, **more)

    def part(self, **pods):
        return {"pods": {"namespace": self.namespace, **pods}}

    def beside_signers(self, parts, faults, seconds=6, kubernetes=None, system=None, **more):
        """An experiment whose load goes to a signer group on this machine."""
        ports = [str(port) for port in free_ports(3)]
        members = {f"signer-{n}": {
            "command": [PYTHON, "-B", str(SIGNER), "--member", str(n), "--scheme", "ed25519",
                        "--ports", *ports, "--data", str(self.folder / "data")],
            "ready": {"http": f"http://127.0.0.1:{port}/health"}}
            for n, port in enumerate(ports, 1)}
        return self.experiment(
            system={"kubernetes": kubernetes or self.kubernetes(agent=False),
                    "parts": members | parts, **(system or {}),
                    "signing": signing(list(members), [f"127.0.0.1:{port}" for port in ports])},
            workload={"rate_per_s": 2, "duration_s": seconds, "undisturbed_s": 1},
            faults=faults, **more)

    def dry_run(self, parts, what="evict-pod", **more):
        length = {"for_ms": 1000} if what == "partition" else {}
        path = self.beside_signers(parts, [fault(next(iter(parts)), what, **length)], **more)
        done = self.roulette("run", path, "--dry-run")
        return done.returncode, " ".join((done.stdout + done.stderr).split())

    def refused(self, reason, parts, what="evict-pod", **more):
        with self.subTest(reason):
            code, text = self.dry_run(parts, what, **more)
            self.assertEqual(code, 2, text)
            self.assertIn(reason, text)

    def budget(self, app, available):
        self.apply({"apiVersion": "policy/v1", "kind": "PodDisruptionBudget",
                    "metadata": {"name": app},
                    "spec": {"minAvailable": available, "selector": {"matchLabels": {"app": app}}}})

    def account(self):
        """`system.kubernetes` for a ServiceAccount that is bound to the Role `roulette`."""
        self.kubectl("create", "serviceaccount", "tester")
        self.kubectl("create", "rolebinding", "roulette", "--role=roulette",
                     f"--serviceaccount={self.namespace}:tester")
        view = json.loads(self.kubectl("config", "view", "--minify", "--flatten", "-o", "json"))
        view["users"][0]["user"] = {"token": self.kubectl("create", "token", "tester").strip()}
        del view["current-context"]
        (self.folder / "kubeconfig").write_text(json.dumps(view))
        return {"context": CONTEXT, "kubeconfig": str(self.folder / "kubeconfig")}

    def faults_of(self, run):
        return [record | record["proof"] | record["proof"].get("seen", {})
                for record in records(run / "faults.ndjson")]

    def wait_for_load(self, tool):
        until(lambda: tool.ended() or any(map(records, self.runs.glob("*/history.ndjson"))),
              60, "the load has begun")
        self.assertFalse(tool.ended(), tool.errors())

    def test_the_role_suffices_and_a_surviving_replica_is_not_the_return(self):
        probe = {"readinessProbe": {"exec": {"command": ["test", "-e", "/ready"]},
                                    "periodSeconds": 1, "timeoutSeconds": 10}}
        before = self.workload(
            "web", self.idle(f"sleep {STARTUP_S}; touch /ready; {IDLE}", container=probe), 2)
        self.kubectl("apply", "-f", ROOT / "docs/deploy/kubernetes-role.yaml")
        done, verdict, run = self.run_experiment(self.beside_signers(
            {"web": self.part(workload="deployment/web")},
            [fault("web", "evict-pod"), fault("web", "delete-pod", 2000)], 14, self.account()))
        self.assertEqual(verdict["verdict"], "pass", done.stderr)
        self.assertNotIn("were not read", done.stderr)
        image = before[0]["status"]["containerStatuses"][0]["imageID"]
        self.assertEqual(recorded(run, "web", "image"), ["sha256:" + image[-64:]])
        faults = self.faults_of(run)
        self.assertEqual(
            [(f["pod"], f["container_id"], f["node"]) for f in faults],
            [(f"{self.namespace}/{pod['metadata']['name']}", container_id(pod),
              pod["spec"]["nodeName"]) for pod in before])
        for one in faults:
            self.assertGreater(one["ready_us"] - one["sent_us"], STARTUP_S * 1e6)

    def test_each_permission_of_the_role_is_needed(self):
        self.workload("web", self.idle(), wait=False)
        self.kubectl("apply", "-f", ROOT / "docs/deploy/kubernetes-role.yaml")
        rules, account = self.get("role", "roulette")["rules"], self.account()
        needed = [(verb, rule["resources"][0]) for rule in rules[:4] for verb in rule["verbs"]]
        self.assertEqual(len(needed), 5)
        for verb, resource in needed:
            fewer = [{**rule, "verbs": [v for v in rule["verbs"] if v != verb] or ["none"]}
                     for rule in rules]
            self.kubectl("patch", "role", "roulette", "-p", json.dumps({"rules": fewer}))
            self.refused(f"may not {verb} {resource}",
                         {"web": self.part(workload="deployment/web")},
                         "delete-pod" if verb == "delete" else "evict-pod", kubernetes=account)

    def test_unsafe_pods_are_refused(self):
        # No node has this name, so no container is started.
        spec = self.idle(node="nowhere")
        two = {**spec, "containers": [{**spec["containers"][0], "name": n} for n in "ab"]}
        self.workload("web", spec, 2, wait=False)
        self.workload("two", two, kind="StatefulSet", wait=False)
        self.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "bare"},
                    "spec": {**spec, "restartPolicy": "Never"}})
        until(lambda: len(self.pods()) == 4, 30, "the pods exist")
        web, name = self.part(selector="app=web"), self.pods("web")[0]["metadata"]["name"]
        for reason, pods in {
                "found no pods of app=none": {"selector": "app=none"},
                '"none" not found': {"workload": "deployment/none"},
                "owners (deployment/web, statefulset/two)": {"selector": "app in (web,two)"},
                "`at_most` is 1": {"selector": "app=web", "at_most": 1},
                "has the containers a, b": {"workload": "statefulset/two"},
                "has the containers app": {"selector": "app=web", "container": "b"},
                "has no controller": {"pod": "bare"},
                "would have another name": {"pod": name}}.items():
            self.refused(reason, {"web": self.part(**pods)})
        self.refused("also belongs to part one", {"web": web, "one": self.part(pod=name)})
        both = {n: self.part(pod="two-0", container=n) for n in "ab"}
        for what in ("evict-pod", "partition"):
            self.refused("also belongs to part b", both, what, kubernetes=self.kubernetes())
        self.refused("would count as recovered", {"web": web | {"returns_within_ms": 9000}})
        self.refused("a quorum member is exactly one pod", {"signer-1": web})
        self.refused("add `agent:", {"web": web}, "SIGKILL")
        self.refused("restartPolicy Never", {"web": self.part(pod="bare")}, "SIGKILL",
                     kubernetes=self.kubernetes())
        self.refused("get-contexts", {"web": web}, kubernetes={"context": "no-such-context"})

    def test_a_disruption_budget_stops_an_eviction_but_not_a_deletion(self):
        self.budget("web", 3)
        before = self.workload("web", self.idle(), 3)
        pod, running = before[0], set(map(container_id, before))
        parts = {"web": self.part(selector="app=web")}
        code, text = self.dry_run(parts)
        self.assertEqual(code, 0, text)
        for expected in (f"{pod['metadata']['name']} on {pod['spec']['nodeName']}",
                         "disruption budget web allows 0 evictions", "no readiness probe"):
            self.assertIn(expected, text)
        done, verdict, _ = self.run_experiment(
            self.beside_signers(parts, [fault("web", "evict-pod")], 4))
        self.assertEqual(verdict["verdict"], "inconclusive", done.stderr)
        self.assertIn("disruption budget", done.stdout)
        self.assertEqual(set(map(container_id, self.wait_ready("web", 3))), running)
        done, verdict, run = self.run_experiment(self.beside_signers(
            {"web": self.part(selector="app=web", victims=2)}, [fault("web", "delete-pod")],
            blast_radius={"pods": 2}))
        self.assertEqual(verdict["verdict"], "pass", done.stderr)
        ended = running - set(map(container_id, self.wait_ready("web", 3)))
        self.assertEqual(len(ended), 2)
        self.assertCountEqual(self.faults_of(run)[0]["container_id"].split(","), ended)

    def test_a_vanished_pod_is_no_proof_and_an_end_without_a_fault_is_reported(self):
        self.workload("other", self.idle(), wait=False)
        self.workload("web", self.idle("sleep 600", terminationGracePeriodSeconds=5))
        path = self.beside_signers({n: self.part(workload=f"deployment/{n}")
                                    for n in ("web", "other")}, [fault("web", "delete-pod")], 4)
        with self.start_experiment(path) as tool:
            (name,) = until(lambda: [p["metadata"]["name"] for p in self.pods("web")
                                     if "deletionTimestamp" in p["metadata"]], 60, "the deletion")
            self.kubectl("delete", "pod", name, "--force", "--grace-period=0")
            self.kubectl("delete", "pod", "-l", "app=other", "--wait=false")
            self.assertEqual(tool.wait(120), 2, tool.errors())
            self.assertIn("not reported as terminated", tool.errors())
            self.assertRegex(tool.errors(), r"part other: [^;]* although no fault hit it")

    def test_a_sidecar_can_be_killed_and_a_deleted_pod_ends_with_its_last_container(self):
        spec = self.idle(terminationGracePeriodSeconds=6, node="node-1")
        (app,) = spec["containers"]
        spec["containers"].append({**app, "name": "worker", "command": ["sleep", "600"]})
        self.workload("web", spec, wait=False)
        proxy = {**app, "name": "proxy", "restartPolicy": "Always"}
        self.workload("meshed", self.idle(node="node-1", initContainers=[proxy]))
        done, verdict, run = self.run_experiment(self.beside_signers(
            {"web": self.part(selector="app=web", container="app"),
             "proxy": self.part(selector="app=meshed", container="proxy")},
            [fault("web", "delete-pod"), fault("proxy", "SIGKILL")], 4, self.kubernetes()))
        self.assertEqual(verdict["verdict"], "pass", done.stderr)
        deletion = self.faults_of(run)[0]
        self.assertGreater(deletion["reaped_us"] - deletion["sent_us"], 5e6)
        status = self.pods("meshed")[0]["status"]
        self.assertEqual((status["initContainerStatuses"][0]["restartCount"],
                          status["containerStatuses"][0]["restartCount"]), (1, 0))

    def test_any_pod_of_its_part_is_not_the_leader(self):
        self.workload("web", self.idle(), 2)
        done, verdict, _ = self.run_experiment(self.beside_signers(
            {"web": self.part(selector="app=web")},
            [fault("web", "delete-pod") | {"target": "leader", "among": ["web"]}], 3,
            system={"leader": {"command": ["echo", "web"]}}))
        self.assertEqual(verdict["verdict"], "inconclusive", done.stderr)
        self.assertIn("one of several pods of web", done.stdout)

    def test_partitions_take_the_pods_in_rotation(self):
        calls = f"for n in $(seq 900); do nc -w 1 {self.own_address()} 9; sleep 0.2; done"
        pods = self.workload("web", self.idle(calls, node="node-1"), 2)
        done, verdict, run = self.run_experiment(self.beside_signers(
            {"web": self.part(selector="app=web")},
            [fault("web", "partition", at_ms, for_ms=2500) for at_ms in (1000, 4000)], 8,
            self.kubernetes()))
        self.assertEqual(verdict["verdict"], "pass", done.stderr)
        self.assertEqual([one["rules"][0].split(":")[0] for one in self.faults_of(run)],
                         [f"pod {self.namespace}/{pod['metadata']['name']}" for pod in pods])

    def test_a_crash_waits_for_the_agent_on_a_new_node(self):
        (pod,) = self.workload("web", self.idle())
        self.kubectl("cordon", pod["spec"]["nodeName"])
        self.addCleanup(self.kubectl, "uncordon", pod["spec"]["nodeName"])
        done, verdict, run = self.run_experiment(self.beside_signers(
            {"web": self.part(selector="app=web")},
            [fault("web", "evict-pod"), fault("web", "SIGKILL", 2000)], 25, self.kubernetes()))
        self.assertEqual(verdict["verdict"], "pass", done.stderr)
        self.assertEqual(len({one["node"] for one in self.faults_of(run)}), 2)

    def test_a_replaceable_pod_is_spared_the_back_off_of_its_second_kill(self):
        (pod,) = self.workload("web", self.idle(node=DISPOSABLE_NODE))
        done, verdict, run = self.run_experiment(self.beside_signers(
            {"web": self.part(selector="app=web", replaceable=True)},
            [fault("web", "SIGKILL", at_ms) for at_ms in (1500, 2000)], 20, self.kubernetes()))
        self.assertEqual((verdict["verdict"], verdict["faults"]["proven"]), ("pass", 2),
                         done.stderr)
        (successor,) = self.wait_ready("web")
        self.assertNotEqual(successor["metadata"]["uid"], pod["metadata"]["uid"])
        self.assertIn('"back-off"', (run / "events.ndjson").read_text())

    def test_a_liveness_probe_that_ends_a_paused_container_prevents_a_pass(self):
        probe = {"livenessProbe": {"httpGet": {"port": 80, "path": "/index"}, "periodSeconds": 1,
                                   "timeoutSeconds": 2, "failureThreshold": 2}}
        self.workload("web", self.idle("mkdir /www; touch /www/index; exec httpd -f -h /www",
                                       port=80, container=probe))
        done, verdict, _ = self.run_experiment(self.beside_signers(
            {"web": self.part(selector="app=web")},
            [fault("web", "SIGSTOP", recover={"how": "continue", "after_ms": 10000})], 13,
            self.kubernetes()))
        self.assertEqual(verdict["verdict"], "inconclusive", done.stderr)
        for expected in ("liveness probe can turn a pause", "only opens a TCP connection",
                         "during or after a pause"):
            self.assertIn(expected, done.stderr)

    def test_the_proxy_dies_with_the_tool(self):
        self.workload("web", self.idle())
        path = self.beside_signers({"web": self.part(selector="app=web")},
                                   [fault("web", "evict-pod", 50000)], 60)
        with self.start_experiment(path) as tool:
            self.wait_for_load(tool)
            proxies = {pid: start for pid, start in children_of(tool.pid).items()
                       if b"--unix-socket" in pathlib.Path(f"/proc/{pid}/cmdline").read_bytes()}
            self.assertEqual(len(proxies), 1)
            (socket,) = (word.split("=", 1)[1] for pid in proxies for word in pathlib.Path(
                f"/proc/{pid}/cmdline").read_text().split("\0") if "--unix-socket" in word)
            folder = pathlib.Path(socket).parent
            self.addCleanup(shutil.rmtree, folder)
            self.assertEqual(folder.stat().st_mode & 0o777, 0o700)
            signers = children_of(tool.pid).keys() - proxies.keys()  # they outlive the tool
            tool.process.kill()
            for pid in signers:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            wait_gone(proxies, "the proxy")

    def test_a_signer_group_survives_eviction_deletion_a_crash_and_a_pause(self):
        ports = {f"signer-{n}": 28100 + n for n in (1, 2, 3)}
        addresses = [self.service(name, port) for name, port in ports.items()]
        for n, (name, port) in enumerate(ports.items(), 1):
            hosts = [address.split(":")[0] for address in addresses]
            hosts[n - 1] = "$(POD_IP)"
            self.workload(name, self.pod_spec(
                [PYTHON, "-B", SIGNER, "--member", n, "--scheme", "ed25519", "--hosts", *hosts,
                 "--data", self.shared / name], port,
                container={"resources": {"requests": {"cpu": "250m"}}}),
                kind="StatefulSet", wait=False)
        before = [container_id(self.wait_ready(name)[0]) for name in ports]
        done, verdict, run = self.run_experiment(self.experiment(
            system={"kubernetes": self.kubernetes(), "signing": signing(list(ports), addresses),
                    "parts": {name: self.part(pod=f"{name}-0") | {"ready": {"tcp": address}}
                              for name, address in zip(ports, addresses)}},
            workload={"rate_per_s": 2, "duration_s": 45, "undisturbed_s": 1},
            faults=[fault("signer-3", "SIGKILL"), fault("signer-3", "evict-pod", 4000),
                    fault("signer-3", "delete-pod", 7000), fault("signer-3", "SIGTERM", 10000),
                    fault("signer-3", "SIGSTOP", 13000,
                          recover={"how": "continue", "after_ms": 6000})]))
        self.assertEqual(verdict["verdict"], "pass", done.stderr)
        self.assertIn("CrashLoopBackOff", done.stderr)
        ended = {f["container_id"]: f for f in self.faults_of(run) if "container_id" in f}
        self.assertEqual(len(ended), 4)
        self.assertEqual(ended[before[2]]["exit_code"], "137")
        self.verify_bundle(run, "pass")


if __name__ == "__main__":
    main()
