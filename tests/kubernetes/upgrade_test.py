"""Another image for a pod, without an agent."""
import json

from cluster import IMAGE, PYTHON, ClusterTest, main
from pods_test import IDLE, SIGNER, signing
from run_tool import records

NEW = "localhost/signer:2"
PORTS = {"signer-1": 28101, "signer-2": 28102}  # each signature needs both
# Each build keeps its journal in a folder of its own.
START = 'exec "$@" --data "$0/$(cat /build || echo old)"'


class UpgradeTest(ClusterTest):
    def load_new_image(self):
        root = self.shared / "image"
        (root / "bin").mkdir(parents=True)
        (root / "bin/sh").symlink_to("/usr/bin/dash")
        (root / "build").write_text("new")
        self.load_image(NEW, root)

    def start_signers(self):
        """Returns their addresses."""
        addresses = [self.service(name, port) for name, port in PORTS.items()]
        for n, (name, port) in enumerate(PORTS.items(), 1):
            hosts = [address.split(":")[0] for address in addresses] + ["127.0.0.1"]
            hosts[n - 1] = "$(POD_IP)"
            self.workload(name, self.pod_spec(
                ["sh", "-c", START.replace("$(", "$$("), self.shared, PYTHON, "-B", SIGNER,
                 "--member", n, "--scheme", "ed25519", "--hosts", *hosts], port,
                container={"resources": {"requests": {"cpu": "250m"}}}), wait=False)
        return addresses

    def states(self):
        return {pod["metadata"]["uid"]: (pod["spec"]["containers"][0]["image"],
                                         pod["status"]["containerStatuses"][0]["imageID"],
                                         pod["metadata"].get("annotations", {}))
                for app, count in (("signer-1", 1), ("signer-2", 1), ("idle", 2))
                for pod in self.wait_ready(app, count)}

    def test_the_new_image_signs_and_the_old_one_comes_back(self):
        self.load_new_image()
        addresses = self.start_signers()
        self.workload("idle", self.pod_spec(["sh", "-c", IDLE]), 2, wait=False)
        before = self.states()
        parts = {name: {"pods": {"namespace": self.namespace, "workload": f"deployment/{name}"}}
                 for name in (*PORTS, "idle")}
        for name, address in zip(PORTS, addresses):
            parts[name]["ready"] = {"http": f"http://{address}/health"}
        for name in ("signer-1", "idle"):
            parts[name]["upgrade"] = {"image": NEW}
        path = self.experiment(
            system={"kubernetes": self.kubernetes(agent=False, kubeconfig=self.as_tester()),
                    "signing": signing(list(PORTS), addresses), "parts": parts},
            workload={"rate_per_s": 2, "duration_s": 120, "undisturbed_s": 1}, sequence={},
            faults=[{"target": {"part": "signer-1"}, "do": "upgrade"},
                    {"target": {"part": "signer-1"}, "do": "downgrade"},
                    {"target": {"part": "idle"}, "do": "upgrade"}])  # the end takes this back
        refused = self.roulette("run", path, "--dry-run")
        self.assertEqual(refused.returncode, 2, refused.stderr)
        self.assertIn("may not patch pods", " ".join((refused.stdout + refused.stderr).split()))
        self.kubectl("create", "role", "upgrades", "--verb=patch", "--resource=pods")
        self.kubectl("create", "rolebinding", "upgrades", "--role=upgrades",
                     "--user", self.namespace)

        done, verdict, run = self.run_experiment(path)
        self.assertEqual(verdict["verdict"], "pass", done.stderr)
        self.assertEqual(self.states(), before)
        self.assertTrue((self.shared / "new/1/journal").read_text())
        (old,) = {"sha256:" + digest[-64:] for image, digest, _ in before.values()
                  if image == IMAGE}
        images = [(one["proof"]["seen"]["images_before"], one["proof"]["seen"]["images_after"])
                  for one in records(run / "faults.ndjson")]
        (new,) = images[0][1]
        self.assertNotEqual(new, old)
        self.assertEqual(images, [([old], [new]), ([new], [old]), ([old], [new])])
        self.assertIn(f"ran build {new[:19]} in place of {old[:19]}", json.dumps(verdict))
        self.assertEqual([pod["status"]["containerStatuses"][0]["restartCount"]
                          for pod in self.pods("idle")], [2, 2])
        self.verify_bundle(run, "pass")


if __name__ == "__main__":
    main()
