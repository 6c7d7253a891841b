"""Error answers at the node's tap, against the example payout service."""
from hidden_bugs_test import Service
from run_tool import main, records
from sequence_test import SEQUENCE
from system_test import PYTHON


def error(kind, side):
    return {"target": {"tap": "node-rpc"}, "do": kind,
            "trigger": {"point": f"node-rpc.sendrawtransaction.{side}.before"}}


class ErrorAnswers(Service):
    def words(self, kind):
        return [PYTHON, str(self.program), kind, "--books", "books.sqlite"]

    def test_careful_passes(self):
        self.passes("careful", SEQUENCE, [error("reject-broadcast", "request"),
                                          error("error-answer", "request"),
                                          error("error-answer", "answer")])
        faults = [one for one in records(self.run_dir / "faults.ndjson") if "fault_id" in one]
        errors = ["RPC -26", "RPC -28", "HTTP 504"]
        self.assertEqual([(one["proven"], one["proof"]["seen"]["error"]) for one in faults],
                         [(True, name) for name in errors])
        self.assertEqual([one["error"] for one in records(self.run_dir / "state/taps.ndjson")
                          if one.get("fate") == "replaced"], errors)

    def test_careless_pays_twice(self):
        self.split_coin(50)
        path = self.prepare("careless", SEQUENCE, [error("error-answer", "answer")])
        done, verdict = self.verdict_of(path)
        self.assertEqual((done.returncode, verdict["findings"][0]["code"]), (1, "paid-twice"))


if __name__ == "__main__":
    main()
