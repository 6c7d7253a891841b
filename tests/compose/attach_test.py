"""A project that runs already, named in an experiment file of its own."""
import json
import unittest
from pathlib import Path

import stack
from run_tool import wait_for

URL = "http://localhost:18080/payouts"


class Attach(stack.StackTest):
    def setUp(self):
        super().setUp()
        self.variables.update(VARIANT="careful", RESTART="no")
        self.start_own_project("shop")

    def write_experiment(self, faults, project="shop"):
        (self.folder / "attach.yaml").write_text(json.dumps({
            "compose": {"project": project}, "chain": {"fund": True, "hold_blocks_s": 3},
            "payment": {"request": {"url": URL, "idempotent": True, "body": {
                            "id": "{id}", "to": "{address}", "btc": "{amount_btc}"}},
                        "accepted": [200], "paid_within_s": 30,
                        "status": {"url": URL + "/{id}", "paid": {"/state": "done"}}},
            "faults": faults}))

    def works_as_before(self):
        services = [one["State"] for name, one in stack.containers().items()
                    if "migrate" not in name]
        return len(services) == 6 and all(
            state["Running"] and not stack.is_stopped(state["Pid"]) and "roulette_" not in
            stack.output("nsenter", "--net", "--target", str(state["Pid"]), "nft", "list", "tables")
            for state in services)

    def test_it_is_tested_and_keeps_running(self):
        ids = {one["Id"] for one in stack.containers().values()}
        self.write_experiment([{"target": "sender", "signal": "SIGKILL", "trigger": {
            "point": "worker-node.sendrawtransaction.answer.before"}}])
        self.call(0, "run", "attach.yaml")
        self.call(0, "clean", "--yes")
        self.assertEqual({one["Id"] for one in stack.containers().values()}, ids)
        self.assertTrue(self.works_as_before())
        self.check_own_project_pays("afterwards")

    def test_after_kill_9_it_works_as_before(self):
        self.write_experiment([
            {"target": {"part": "db"}, "trigger": {"at_ms": 6000}, "signal": "SIGSTOP",
             "recover": {"after_ms": 20000}},
            {"target": {"part": "worker"}, "trigger": {"at_ms": 6000}, "do": "partition",
             "for_ms": 20000},
            {"target": {"part": "queue"}, "trigger": {"at_ms": 6000}, "signal": "SIGKILL",
             "recover": {"after_ms": 20000}}])
        database, queue = (stack.containers()[f"shop-{name}-1"]["State"]["Pid"]
                           for name in ("db", "queue"))
        monitor = stack.containers()["shop-queue-1"]["State"]["ConmonPid"]
        tool = self.start("run", "attach.yaml")
        wait_for(lambda: stack.is_stopped(database), 60, "the database is paused")
        wait_for(lambda: stack.is_stopped(monitor), 10, "the queue is kept down")
        wait_for(lambda: not Path(f"/proc/{queue}/exe").exists(), 10, "the queue is killed")
        tool.kill()
        wait_for(lambda: stack.containers()["shop-queue-1"]["State"]["Pid"] != queue, 15,
                 "the engine sees the end of the queue")
        wait_for(self.works_as_before, 15, "every container runs, without a rule of ours")
        self.check_own_project_pays("afterwards")

    def test_only_the_named_project_is_used(self):
        self.write_experiment([], project="sho")
        self.call(2, "run", "attach.yaml")
        self.write_experiment([])
        self.call(2, "run", "attach.yaml", "--dry-run")  # it would have to send operations
        self.assertTrue(self.works_as_before())


if __name__ == "__main__":
    unittest.main(verbosity=2)
