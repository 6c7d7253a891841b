"""A signer group of three services, with nothing but its own `x-roulette`."""
import unittest

import stack


class Signers(stack.StackTest):
    STACK = "signers"

    def test_a_member_that_resumes_its_last_request_fails_at_a_restart(self):
        self.variables["FLAW"] = "stale-digest"
        explored = self.explore(1, "--minutes", "8")
        finding = explored["findings"][-1]
        faults = {cell["fault"] for cell in explored["cells"] if cell["id"] in finding["cells"]}
        self.assertTrue(faults & {"SIGKILL", "SIGTERM", "rolling-restart"}, finding)
        self.check_nothing_is_left()

    def test_the_correct_group_passes(self):
        explored = self.explore(0, "--minutes", "30")
        self.assertEqual({cell["status"] for cell in explored["cells"]}, {"held"})
        self.assertTrue([cell for cell in explored["cells"] if cell["point"].startswith("signer-")])
        self.check_nothing_is_left()


if __name__ == "__main__":
    unittest.main(verbosity=2)
