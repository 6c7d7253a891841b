"""Copies of a stack: beside the developer's own, and with images that the tool has built."""
import json
import signal
import unittest

import stack
from run_tool import wait_for


class Copies(stack.StackTest):
    def test_two_copies_pass_and_leave_the_developers_stack_alone(self):
        self.variables["VARIANT"] = "careful"
        self.start_own_project("shop")
        before = {name: one["State"]["Pid"] for name, one in stack.containers().items()}
        skipped = stack.SLOW_KINDS + stack.CHAIN_KINDS + ["lose-answer"]
        (self.folder / "compose.override.yaml").write_text(json.dumps({
            "volumes": {"db": {"name": "real-orders"}},
            "x-roulette": {"chain": {"hold_blocks_s": 3},
                           "explore": {"skip": skipped, "absence_ms": 1000}}}))
        explored = self.explore(0, "--copies", "2", "--minutes", "25")
        self.assertLessEqual({1, 2}, {run["copy"] for run in explored["runs"]})
        self.assertEqual({name: one["State"]["Pid"] for name, one in stack.containers().items()},
                         before)
        self.assertEqual(stack.output("podman", "exec", "shop-db-1", "psql", "-At", "-h", "/tmp",
                                      "postgres", "-c", "SELECT count(*) FROM payouts"), "0\n")

    def test_copies_that_would_share_a_volume_are_refused(self):
        (self.folder / "compose.override.yaml").write_text(json.dumps({
            "volumes": {"db": {"name": "real-orders"}},
            "x-roulette": {"compose": {"share": ["db"]}}}))
        self.call(64, "explore", "compose.yaml", "--copies", "2")
        self.assertEqual(list(stack.containers()), [])
        self.assertEqual(stack.output("podman", "volume", "ls", "--quiet").split(), ["real-orders"])


class BuiltCopies(stack.StackTest):
    STACK = "signers"

    def test_copies_share_one_built_image_and_all_are_removed(self):
        before = stack.output("podman", "images", "--format={{.Repository}} {{.Id}}")
        (self.folder / "Dockerfile").write_text(f"FROM {stack.IMAGE}\nENV BUILT=1\n")
        (self.folder / "compose.override.yaml").write_text(json.dumps({
            "services": {"signer-1": {"image": "localhost/built:1", "build": "."}},
            "x-roulette": {"taps": {}}}))
        tool = self.start("explore", "compose.yaml", "--copies", "2")
        wait_for(lambda: len(list(self.folder.glob("runs/*/runs/*/history.ndjson"))) > 2
                 or tool.poll(), 120, "the second copy has a run")
        built = [one["ImageName"] for name, one in stack.containers().items() if "signer-1" in name]
        self.assertEqual((len(built), len(set(built))), (2, 1), self.log())
        tool.send_signal(signal.SIGINT)
        tool.communicate()
        self.assertEqual(" ".join(self.log().split()).count("removed Compose project"), 2)
        self.check_nothing_is_left()
        self.assertEqual(stack.output("podman", "images", "--format={{.Repository}} {{.Id}}"),
                         before)


if __name__ == "__main__":
    unittest.main(verbosity=2)
