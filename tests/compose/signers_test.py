"""A signer group of three services, with nothing but its own `x-roulette`."""
import json
import unittest

import stack
from run_tool import records, run_folder


class Signers(stack.StackTest):
    STACK = "signers"

    def test_a_member_that_resumes_its_last_request_fails_at_a_restart(self):
        self.variables["FLAW"] = "stale-digest"
        explored = self.explore(1, "--minutes", "8")
        finding = self.repeated_finding(explored)
        faults = {cell["fault"] for cell in explored["cells"] if cell["id"] in finding["cells"]}
        self.assertTrue(faults & {"SIGKILL", "SIGTERM", "rolling-restart"}, finding)
        self.check_nothing_is_left()

    def proven_fault(self, mounts, part, fault):
        """Runs one fault on signer-1, whatever the verdict."""
        (self.folder / "compose.override.yaml").write_text(json.dumps({
            "services": {"signer-1": {"user": "0", **mounts}},
            "x-roulette": {"parts": {"signer-1": {"disposable": True, **part}}, "faults": [
                {"target": {"part": "signer-1"}, "trigger": {"at_ms": 6000}, **fault}]}}))
        self.start("run", "compose.yaml", "--runs", "runs").communicate()
        (line,) = records(run_folder(self.folder / "runs") / "faults.ndjson")
        self.assertTrue(line["proven"], self.log())
        self.check_nothing_is_left()
        return json.dumps(line)

    def test_volumes_are_replaced_while_the_member_is_kept_down(self):
        line = self.proven_fault({"volumes": ["/data"]}, {}, {
            "signal": "SIGKILL", "recover": {"how": "rolled-back", "after_ms": 1000}})
        self.assertIn("down_until_us", line)

    def test_a_member_is_slowed(self):
        self.proven_fault({}, {}, {"do": "slow-cpu", "cpu_percent": 20, "for_ms": 2000})

    def test_a_file_system_of_its_own_is_filled(self):
        self.proven_fault({"tmpfs": ["/data:size=4m"]}, {"data": {"dir": "/data"}},
                          {"do": "fill-disk", "for_ms": 1000})

    def test_taps_that_share_a_port_do_not_cover_another_server_on_it(self):
        """signer-1 asks signer-2, and has taps only to two other servers on that port."""
        taps = {f"to-{name}": {"beside": "signer-1", "to": f"{name}:7000"}
                for name in ("signer-3", "spare")}
        (self.folder / "compose.override.yaml").write_text(json.dumps({
            "services": {"spare": {"image": "localhost/base:1", "command": ["sleep", "600"]}},
            "x-roulette": {"taps": taps}}))
        explored = self.explore(2, "--observe")
        self.assertIn("(missing)/a tap for signer-1:7000",
                      [cell["id"] for cell in explored["cells"]])

    def test_the_correct_group_passes(self):
        explored = self.explore(0, "--minutes", "30")
        self.check_plan_held(explored)
        self.assertTrue([cell for cell in explored["cells"] if cell["point"].startswith("signer-")])
        self.assertIn("the quorum did not use them", json.dumps(explored))
        self.check_nothing_is_left()


if __name__ == "__main__":
    unittest.main(verbosity=2)
