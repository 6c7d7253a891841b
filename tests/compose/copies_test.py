"""Two copies of the payout stack, beside the developer's own."""
import json
import unittest

import stack


class Copies(stack.StackTest):
    def test_two_copies_pass_and_leave_the_developers_stack_alone(self):
        self.variables["VARIANT"] = "careful"
        self.start_own_project("shop")
        before = {name: one["State"]["Pid"] for name, one in stack.containers().items()}
        skipped = stack.SLOW_KINDS + stack.CHAIN_KINDS + ["lose-answer"]
        (self.folder / "compose.override.yaml").write_text(json.dumps({
            "volumes": {"db": {"name": "real-orders"}},
            "x-roulette": {"chain": {"hold_blocks_s": 3}, "explore": {"skip": skipped}}}))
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


if __name__ == "__main__":
    unittest.main(verbosity=2)
