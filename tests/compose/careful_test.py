"""A whole exploration of the careful payout stack, with nothing but its own `x-roulette`."""
import unittest

import stack


class Careful(stack.StackTest):
    def test_every_cell_holds(self):
        self.variables["VARIANT"] = "careful"
        explored = self.explore(0, "--minutes", "75")
        self.check_plan_held(explored)
        self.assertLessEqual({"api-db", "api-queue", "worker-db", "worker-node"},
                             {cell["point"].partition(".")[0] for cell in explored["cells"]})
        self.check_nothing_is_left()
        (folder,) = self.folder.glob("runs/*-explore-*")
        self.call(0, "key", "new", "--key", "operator.pem")
        self.call(0, "bundle", str(folder), "--key", "operator.pem", "--out", "careful.tar")
        self.call(0, "verify", "careful.tar")


if __name__ == "__main__":
    unittest.main(verbosity=2)
