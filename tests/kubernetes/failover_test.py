"""`roulette explore` on HAProxy pods in front of a signer group. Only their pauses are tried.

The file is the same in each test, so only the run can tell how many pods there are.
"""
import json

from cluster import PYTHON, ROOT, ClusterTest, main
from explore_takeover_test import SKIPPED_OF_SIGNER
from pods_test import SIGNER, signing

PORT, OUTAGE_MS, ABSENCE_MS = 8080, 12000, 30000
SKIPPED = [*SKIPPED_OF_SIGNER, "delete-pod", "evict-pod"]
CONFIGURATION = """
global
  nbthread 1
  maxconn 500
defaults
  mode http
  option httpclose
  timeout connect 5s
  timeout client 30s
  timeout server 30s
listen signer
  bind :%d
  monitor-uri /health
  server signer %s
"""


def longest_held_pause_ms(explored):
    return max(rule["recover"]["after_ms"] for cell in explored["cells"] for rule in cell["faults"]
               if cell["status"] == "held" and rule.get("signal") == "SIGSTOP")


class Proxies(ClusterTest):
    def start_signers(self):
        """Returns the address of the first."""
        ports = {f"signer-{n}": 28100 + n for n in (1, 2, 3)}
        addresses = [self.service(name, port) for name, port in ports.items()]
        for n, (name, port) in enumerate(ports.items(), 1):
            hosts = [address.split(":")[0] for address in addresses]
            hosts[n - 1] = "$(POD_IP)"
            self.workload(name, self.pod_spec(
                [PYTHON, "-B", SIGNER, "--member", n, "--scheme", "ed25519", "--hosts", *hosts,
                 "--data", self.shared / name], port), kind="StatefulSet", wait=False)
        for name in ports:
            self.wait_ready(name)
        self.members = list(ports)
        return addresses[0]

    def explore(self, pods, selector, exit_code, **container):
        """The client calls the Service with this selector."""
        signer = self.start_signers()
        (self.shared / "haproxy.cfg").write_text(CONFIGURATION % (PORT, signer))
        command = [ROOT / "build/haproxy/usr/sbin/haproxy", "-db", "-f",
                   self.shared / "haproxy.cfg"]
        self.workload("proxy", self.pod_spec(command, PORT, container=container), pods,
                      kind="StatefulSet")
        workload = signing(self.members, [self.service("proxy", PORT, selector=selector)])
        workload["request"]["timeout_ms"] = 1500
        workload["objectives"]["outage_ms"] = OUTAGE_MS
        parts = {name: {"pods": {"namespace": self.namespace, "pod": f"{name}-0"}}
                 for name in self.members}
        parts["proxy"] = {"pods": {"namespace": self.namespace, "selector": "app=proxy"}}
        path = self.experiment(
            system={"kubernetes": self.kubernetes(), "parts": parts, "signing": workload,
                    "taps": {"signer": {"beside": "proxy", "to": signer}}},
            workload={"rate_per_s": 2, "duration_s": 20, "undisturbed_s": 2},
            explore={"parts": ["proxy"], "skip": SKIPPED, "pause_ms": 3000,
                     "absence_ms": ABSENCE_MS})
        done = self.roulette("explore", path, "--out", "out", seconds=600)
        self.assertEqual(done.returncode, exit_code, done.stdout + done.stderr)
        return json.loads((self.folder / "out/explore.json").read_text())

    def test_a_second_pod_that_never_takes_over_fails(self):
        """The Service leads only to proxy-1, so proxy-0 is idle."""
        explored = self.explore(2, {"statefulset.kubernetes.io/pod-name": "proxy-1"}, 1)
        self.assertEqual(explored["observation"]["with_spare_instance"], ["proxy"])
        self.assertEqual({finding["code"] for finding in explored["findings"]}, {"signing-outage"})

    def test_two_pods_behind_one_service_pass(self):
        """With a TCP probe, the paused pod would stay in the Service and get half the requests."""
        probe = {"httpGet": {"port": PORT, "path": "/health"}, "periodSeconds": 1}
        explored = self.explore(2, {"app": "proxy"}, 0, readinessProbe=probe)
        self.assertEqual(longest_held_pause_ms(explored), ABSENCE_MS)
        self.verify_bundle(self.folder / "out", "pass")

    def test_the_pauses_of_a_single_pod_end_before_the_allowed_outage(self):
        explored = self.explore(1, {"app": "proxy"}, 0)
        self.assertEqual(explored["observation"]["with_spare_instance"], [])
        self.assertLess(longest_held_pause_ms(explored), OUTAGE_MS)


if __name__ == "__main__":
    main()
