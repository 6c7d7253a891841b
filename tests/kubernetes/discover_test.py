"""`discover` and `import` write files that select the pods of a real cluster."""
import json
import os
from unittest import mock

from cluster import CONTEXT, ClusterTest, main

SECRET = "Sesame99"
IDLE = ["sh", "-c", "trap exit TERM; sleep 600 & wait", SECRET]


class Discover(ClusterTest):
    def check_file(self, name, pods):
        """`--dry-run` finds the pods. It ends at the example's node, which does not exist."""
        path = self.folder / name
        path.write_text(path.read_text().replace("127.0.0.1:18443", "127.0.0.1:1"))
        done = self.roulette("run", name, "--dry-run")
        for pod in pods:
            self.assertIn(pod["metadata"]["name"], done.stdout + done.stderr)

    def test_drafts_select_the_pods_and_have_no_secret(self):
        spec = self.pod_spec(IDLE, programs=False,
                             container={"env": [{"name": "TOKEN", "value": SECRET}]})
        self.workload("signer", spec, kind="StatefulSet", wait=False)
        self.workload("retired", spec, replicas=0, wait=False)
        payout = self.workload("payout", spec, replicas=2)
        signer = self.wait_ready("signer")
        where = ("--context", CONTEXT, "--namespace", self.namespace)

        with mock.patch.dict(os.environ, KUBECONFIG=self.as_tester()):  # the shipped Role suffices
            done = self.roulette("discover", "found.yaml", *where)
        self.assertNotIn("cannot be listed", done.stderr)
        self.assertEqual(done.returncode, 0, done.stderr)
        text = (self.folder / "found.yaml").read_text()
        self.assertNotIn(SECRET, text + done.stdout + done.stderr)
        self.assertIn("deployment/retired is left out", done.stderr)
        self.assertIn("{target: {part: payout}", text)
        self.check_file("found.yaml", payout + signer)

        done = self.roulette("discover", "signers.yaml", "--signing", *where)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn('pod: "signer-0"', (self.folder / "signers.yaml").read_text())

        (self.folder / "theirs.json").write_text(json.dumps({"kind": "PodChaos", "spec": {
            "action": "pod-kill", "mode": "all",
            "selector": {"labelSelectors": {"app": "payout"}}}}))
        done = self.roulette("import", "theirs.json", "--out", "ours.yaml", "--replicas", 2, *where)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.check_file("ours.yaml", payout)
        self.assertEqual({pod["metadata"]["uid"] for pod in self.pods()},
                         {pod["metadata"]["uid"] for pod in payout + signer})


if __name__ == "__main__":
    main()
