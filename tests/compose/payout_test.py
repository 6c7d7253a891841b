"""The payout stack, started by the tool: an API, two workers, PostgreSQL, Redis and a node."""
import json
import unittest

import stack
from run_tool import records, wait_for

BROADCAST = "worker-node.sendrawtransaction.answer.before"
KILL_SENDER = {"target": "sender", "trigger": {"point": BROADCAST}, "signal": "SIGKILL"}
KILL_DATABASE = {"target": "receiver", "trigger": {"point": "worker-db.update.answer.before"},
                 "signal": "SIGKILL"}


class Payout(stack.StackTest):
    def test_careless_workers_fail_at_the_broadcast(self):
        explored = self.explore(1, "--minutes", "15")
        finding = self.repeated_finding(explored)
        self.assertEqual(finding["code"], "paid-twice")
        cells = [cell for cell in explored["cells"] if cell["id"] in finding["cells"]]
        # Between the broadcast and the commit that records it.
        self.assertRegex(cells[0]["point"],
                         r"^worker-(node\.sendrawtransaction|db\.(update|commit))")
        self.check_nothing_is_left()
        (reproduction,) = self.folder.glob("runs/*/reproduce-1.yaml")
        again = json.loads(self.call(1, "run", str(reproduction), "--json"))
        self.assertIn("paid-twice", [one["code"] for one in again["findings"]])
        self.check_nothing_is_left()

    def run_faults(self, code, variant, restart):
        self.variables.update(VARIANT=variant, RESTART=restart)
        load = {"clients": 1, "rate_per_s": 0, "think_ms": 300, "duration_s": 180}
        self.add_keys(sequence={}, chain={"hold_blocks_s": 3}, workload=load, faults=[
            KILL_SENDER, KILL_DATABASE, KILL_SENDER,
            {"target": {"part": "api"}, "signal": "SIGTERM"},
            {"target": {"part": "node"}, "signal": "SIGKILL"},
            {"target": {"part": "worker"}, "do": "partition", "for_ms": 2000}, KILL_SENDER])
        return json.loads(self.call(code, "run", "compose.yaml", "--json"))

    def test_careful_workers_pass_when_the_run_restarts_them(self):
        """Each start then has a new network and a new address."""
        self.assertEqual(self.run_faults(0, "careful", "no")["faults"]["proven"], 7)
        (faults,) = self.folder.glob("runs/*/faults.ndjson")
        self.assertEqual(
            [(one["sender"], one["victim"]) for one in records(faults) if one.get("sender")],
            [("worker", victim) for victim in ("worker", "db", "worker", "worker")])
        self.check_nothing_is_left()

    def test_careless_workers_fail_when_their_policy_restarts_them(self):
        verdict = self.run_faults(1, "careless", "always")
        self.assertEqual(verdict["findings"][0]["code"], "paid-twice")

    def test_a_connection_without_a_tap_is_missing_or_waived(self):
        """The API makes this one only at its start, so no operation shows it."""
        api = {"command": ["sh", "-c", "nc -w 1 queue 9; exec python3 /app/shop.py api"]}
        for untapped, missing, waivers in (([], ["(missing)/a tap for api:9"], []),
                                           (["api:9"], [], ["all-connections-tapped"])):
            (self.folder / "compose.override.yaml").write_text(json.dumps({
                "services": {"api": api}, "x-roulette": {"explore": {"untapped": untapped}}}))
            explored = self.explore(2, "--observe")
            self.assertEqual([cell["id"] for cell in explored["cells"] if not cell["faults"]],
                             missing)
            self.assertEqual(explored["waivers"], waivers)

    def test_clean_removes_the_project_of_a_killed_tool(self):
        tool = self.start("explore", "compose.yaml")
        wait_for(lambda: list(self.folder.glob("runs/*/runs/*/history.ndjson")), 60, "it observes")
        self.call(0, "clean", "--yes")
        self.assertTrue(stack.containers())
        tool.kill()
        tool.wait()
        self.call(0, "clean", "--yes")
        self.check_nothing_is_left()


if __name__ == "__main__":
    unittest.main(verbosity=2)
