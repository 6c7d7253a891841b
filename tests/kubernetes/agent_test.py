"""Agent pods crash and pause a real container, and leave nothing behind.

Invariant: what happened to the container is read from Kubernetes and from the container itself,
not from the run's records.
"""
import json
import subprocess

from cluster import CONTEXT, PAYOUT_SERVICE, TOOL, ClusterTest, main, python_service, until

# The service is a child of the container's first process, which records a SIGTERM.
SUPERVISOR = 'trap \'echo >"$0"; exit 0\' TERM; "$@" & wait'
KILL = {"signal": "SIGKILL"}


def pause(length_ms):
    return {"signal": "SIGSTOP", "recover": {"how": "continue", "after_ms": length_ms}}


class WithService(ClusterTest):
    def setUp(self):
        super().setUp()
        self.start_service()

    def start_service(self):
        node, self.sigterm = self.bitcoind(), self.shared / "sigterm"
        service = python_service(PAYOUT_SERVICE, "careful", "--port", 8080, "--node", node.address,
                                 "--cookie", node.cookie, "--books", self.shared / "books.sqlite")
        (pod,) = self.workload(
            "payout", self.pod_spec(["sh", "-c", SUPERVISOR, self.sigterm, *service], 8080))
        self.pod, self.chain = pod["metadata"]["name"], node.chain
        self.url = f"http://{pod['status']['podIP']}:8080/payouts"

    def file(self, kubernetes, *faults, duration_s=10):
        payment = {
            "request": {"url": self.url,
                        "body": {"id": "{id}", "to": "{address}", "btc": "{amount_btc}"}},
            "status": {"url": self.url + "/{id}", "paid": {"/state": "done"}},
            "accepted": [200], "paid_within_s": 10}
        part = {"pods": {"namespace": self.namespace, "workload": "deployment/payout"},
                "returns_within_ms": 60000}
        return self.experiment(
            system={"kubernetes": kubernetes, "chain": self.chain, "payment": payment,
                    "parts": {"payout": part}},
            workload={"clients": 1, "rate_per_s": 0, "think_ms": 400, "undisturbed_s": 2,
                      "duration_s": duration_s},
            faults=[{"target": {"part": "payout"}, "trigger": {"at_ms": 3000}, **fault}
                    for fault in faults],
            floor={"settled": 3, "kills": 0})

    def container(self):
        return self.get("pod", self.pod)["status"]["containerStatuses"][0]

    def states(self):
        """Of the supervisor and the service; T is stopped."""
        lines = self.kubectl("exec", self.pod, "--", "ps", "-o", "stat,args").splitlines()
        return [line[0] for line in lines[1:] if "stat,args" not in line]

    def dry_run(self, kubernetes, fault):
        done = self.roulette("run", "--dry-run", self.file(kubernetes, fault))
        return done.returncode, done.stdout + done.stderr


class Signals(WithService):
    def run_faults(self, kubernetes, *faults):
        done, verdict, run = self.run_experiment(self.file(kubernetes, *faults))
        self.assertEqual((verdict["verdict"], verdict["faults"]["proven"]), ("pass", len(faults)),
                         done.stderr)
        self.assert_agents_vanish()
        return run

    def test_with_the_shipped_role_sigkill_is_a_crash_without_sigterm(self):
        kubernetes = self.kubernetes(kubeconfig=self.as_tester())
        status, said = self.dry_run(kubernetes, KILL)
        self.assertEqual(status, 2, said)
        self.assertIn(f"context {CONTEXT} may not create jobs", said)
        self.grant_agent_role()
        status, said = self.dry_run(kubernetes, KILL)
        self.assertEqual((status, self.agent_objects()), (0, []), said)

        run = self.run_faults(kubernetes, KILL)
        container = self.container()
        self.assertEqual(container["restartCount"], 1)
        self.assertEqual(container["lastState"]["terminated"]["exitCode"], 137)
        self.assertFalse(self.sigterm.exists())
        self.verify_bundle(run, "pass")

    def test_a_container_is_slowed_and_then_kept_down(self):
        run = self.run_faults(self.kubernetes(),
                              {"do": "slow-cpu", "cpu_percent": 30, "for_ms": 1500},
                              {**KILL, "trigger": {"at_ms": 6000}, "recover": {"after_ms": 1000}})
        self.assertIn("down_until_us", (run / "faults.ndjson").read_text())

    def test_a_paused_container_continues_and_then_handles_sigterm(self):
        self.run_faults(self.kubernetes(), pause(500),
                        {"signal": "SIGTERM", "trigger": {"at_ms": 5000}})
        container = self.container()
        self.assertEqual(container["restartCount"], 1)
        self.assertEqual(container["lastState"]["terminated"]["exitCode"], 0)
        self.assertTrue(self.sigterm.exists())


class Abandoned(WithService):
    def while_paused(self, act):
        """Calls `act(tool, agent's pod)` during a long pause, which must then end by itself."""
        path = self.file(self.kubernetes(), pause(60000), duration_s=120)
        with self.start_experiment(path) as tool:
            until(lambda: tool.ended() or self.states() == ["T", "T"], 30, "both are paused")
            self.assertFalse(tool.ended(), tool.errors())
            (agent,) = self.pods(namespace=self.agent_namespace)
            self.assertEqual(agent["spec"]["containers"][0]["securityContext"]["capabilities"],
                             {"drop": ["ALL"], "add": ["KILL"]})
            self.assertFalse(agent["spec"].get("hostNetwork"))
            self.assertEqual(agent["metadata"]["labels"]["sidecar.istio.io/inject"], "false")
            act(tool, agent["metadata"]["name"])
            until(lambda: "T" not in self.states(), 5, "both continue")
        self.assert_agents_vanish()
        self.assertEqual(self.container()["restartCount"], 0)

    def test_sigkill_of_the_tool_leaves_nothing(self):
        self.while_paused(lambda tool, _: tool.process.kill())

    def test_sigkill_of_the_agent_leaves_nothing(self):
        self.while_paused(lambda _, pod: self.kubectl(
            "exec", pod, "--", "sh", "-c", "kill -9 $(cat /tmp/roulette-agent.pid)",
            namespace=self.agent_namespace))

    def test_deleting_the_agent_pod_leaves_nothing(self):
        self.while_paused(lambda _, pod: self.kubectl(
            "delete", "pod", pod, "--wait=false", namespace=self.agent_namespace))


class DryRun(WithService):
    def test_pod_security_baseline_is_refused_only_if_an_agent_is_needed(self):
        baseline = {"pod-security.kubernetes.io/enforce": "baseline"}
        kubernetes = self.kubernetes(agent_labels=baseline)
        status, said = self.dry_run(kubernetes, KILL)
        self.assertEqual(status, 2, said)
        self.assertIn("hostPID", said)
        self.assertIn("pod-security.kubernetes.io/enforce=privileged", said)
        status, said = self.dry_run(kubernetes, {"do": "delete-pod"})
        self.assertEqual(status, 0, said)
        status, said = self.dry_run(self.kubernetes(agent=False), KILL)
        self.assertNotEqual(status, 0, said)
        self.assertIn("agent", said)


class NodeNetwork(WithService):
    def start_service(self):
        (self.facts,) = self.workload("payout", self.pod_spec(
            ["sleep", "600"], programs=False, node="node-1", hostNetwork=True))
        self.url, self.chain = "http://127.0.0.1:9/payouts", self.bitcoind(1).chain

    def ask_agent(self, service, operation, **arguments):
        """The reply of an agent on the pod's node, without the run and its own checks."""
        hello = {"hello": 1, "folder": str(self.shared / "roulette-agent.test"), "nft": []}
        request = {"id": 1, "service": service, "operation": operation, "arguments": arguments}
        with subprocess.Popen(["on-node", "1", TOOL, "agent"], text=True, stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE) as agent:
            print(json.dumps(hello), json.dumps(request), sep="\n", file=agent.stdin, flush=True)
            return next(json.loads(line) for line in agent.stdout if '"id":' in line)

    def test_a_pod_with_host_network_and_a_partial_container_id_are_refused(self):
        status, said = self.dry_run(self.kubernetes(), {"do": "partition", "for_ms": 1000})
        self.assertEqual(status, 2, said)
        self.assertIn("(hostNetwork)", said)
        reply = self.ask_agent("network", "prepare", pod_uid=self.facts["metadata"]["uid"])
        self.assertIn("(hostNetwork)", reply.get("error", ""))
        partial = self.facts["status"]["containerStatuses"][0]["containerID"][:-8]
        reply = self.ask_agent("container", "signal", id=partial, number=9)
        self.assertIn("not a valid container id", reply.get("error", ""))


if __name__ == "__main__":
    main()
