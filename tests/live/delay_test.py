"""The fault `delay` against a payout service that stops waiting for its node after a second.

  delay_test.py CASE                                         the test
  delay_test.py careful|careless <payout_service.py's flags>  the service
"""
import http.client
import json
import shutil
import sys

PLACE = "node-rpc.sendrawtransaction.%s.before"
DELAY_MS = 2500

if sys.argv[1] in ("careful", "careless"):
    import payout_service

    class Impatient(http.client.HTTPConnection):
        def request(self, method, url, body, headers):
            if "sendrawtransaction" in body:
                self.timeout = 1
            super().request(method, url, body, headers)

    http.client.HTTPConnection = Impatient
    sys.exit(payout_service.main())

from hidden_bugs_test import SHORT_HOLD, Service  # noqa: E402
from run_tool import main, records  # noqa: E402
from system_test import PYTHON  # noqa: E402


def delay(side, **more):
    return [{"target": {"tap": "node-rpc"}, "trigger": {"point": PLACE % side, "occurrence": 2},
             "do": "delay", "delay_ms": DELAY_MS, **more}]


class Delay(Service):
    def words(self, kind):
        shutil.copy(__file__, self.folder)
        return [PYTHON, "delay_test.py", kind, "--books", "books.sqlite"]

    def test_pays_twice(self):
        self.split_coin(50)
        path = self.prepare("careless", [SHORT_HOLD], delay("answer"))
        self.check_paid_twice(*self.verdict_of(path))

    def test_passes(self):
        self.split_coin(50)
        done, verdict = self.passes("careful", [SHORT_HOLD], delay("request"))
        self.assertIn("1 delayed message", done.stderr)
        (fault,) = [one for one in records(self.run_dir / "faults.ndjson") if "fault_id" in one]
        self.assertEqual(fault["parameters"], {"delay_ms": DELAY_MS})
        self.assertGreaterEqual(fault["ready_us"] - fault["proof"]["sent_us"], DELAY_MS * 1000)
        # The service felt it: it gave up on the node, and its client had to ask again.
        self.assertIn('"status":503', (self.run_dir / "history.ndjson").read_text())

    def test_refusals(self):
        without = delay("answer")
        del without[0]["delay_ms"]
        for faults, remedy in (
                (without, "delay needs `delay_ms`, from 1 to 50000"),
                (delay("answer", delay_ms=50001), "integer from 1 to 50000"),
                (delay("answer", do="lose-answer"), "lose-answer has no `delay_ms`"),
                (delay("answer", target={"part": "payout"}), "write `target: {tap: NAME}`"),
                (delay("answer", trigger={"at_ms": 4000}), "write point: node-rpc.METHOD"),
                (delay("answer", recover={"how": "restart"}), "leave `recover` out")):
            with self.subTest(json.dumps(faults)):
                done = self.tool("run", self.experiment("careful", faults), "--dry-run")
                self.assertEqual(done.returncode, 64, done.stderr)
                self.assertIn(remedy, done.stderr)


class ClosingNode(Delay):
    node_flags = ["-rpcservertimeout=3"]

    def test_request_never_arrives(self):
        """The late request would be a second payment; without it, the bug stays unseen."""
        self.split_coin(50)
        path = self.prepare("careless", [SHORT_HOLD], delay("request", delay_ms=5000))
        done, _ = self.is_inconclusive(path, "run-problem")
        self.assertIn("it never got the request", done.stderr)


if __name__ == "__main__":
    main()
