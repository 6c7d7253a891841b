"""The chain faults against payout services that watch their transactions.

  chain_faults_test.py CASE                                          the test
  chain_faults_test.py careful|careless <payout_service.py's flags>  the service

Both services act when a transaction has left the node or has lost its confirmation. The careful
one broadcasts it again. The careless one pays again from other coins. The environment variable
WHEN_MISSING changes that: it reports the order as `failed`, `waits`, or `replaces` the transaction.
"""
import json
import os
import shutil
import signal
import subprocess
import sys
import threading
import time
from unittest import mock

if sys.argv[1] in ("careful", "careless"):
    import payout_service

    WHEN_MISSING = os.environ.get("WHEN_MISSING")

    class Watching(payout_service.Payouts):
        FINAL = 4  # confirmations

        def __init__(self, *given):
            super().__init__(*given)
            self.watched, self.failed = {}, set()
            threading.Thread(target=self.watch, daemon=True).start()

        def pay(self, payout, address, btc):
            txid = super().pay(payout, address, btc)
            self.watched.setdefault(txid, (address, btc, 0))
            return txid

        def replacement(self, raw):
            """From the same coins, with another lock time."""
            old = self.node.call("decoderawtransaction", raw)
            coins = [{"txid": one["txid"], "vout": one["vout"]} for one in old["vin"]]
            outputs = [{one["scriptPubKey"]["address"]: one["value"]} for one in old["vout"]]
            new = self.node.call("createrawtransaction", coins, outputs, 1)
            return self.node.call("signrawtransactionwithwallet", new)["hex"]

        def watch(self):
            while True:
                time.sleep(0.25)
                for txid in list(self.watched)[::-1]:
                    try:
                        self.check(txid)
                    except (OSError, RuntimeError) as error:
                        print(error, flush=True)

        def check(self, txid):
            address, btc, before = self.watched[txid]
            in_mempool = txid in self.node.call("getrawmempool")
            found = self.node.call("gettransaction", txid)
            now = found["confirmations"]
            self.watched[txid] = (address, btc, now)
            missing = now == 0 and (before > 0 or not in_mempool)
            is_void = now < 0 and WHEN_MISSING == "replaces"  # its parent's replacement is mined
            if missing and self.careful:
                self.send(found["hex"])
            elif missing and WHEN_MISSING == "failed":
                self.failed.add(txid)
            elif missing and WHEN_MISSING == "replaces":
                with self.lock:
                    self.send(self.replacement(found["hex"]))
            elif missing and not WHEN_MISSING or is_void:
                with self.lock:
                    self.send(self.signed(address, btc))
            if now >= self.FINAL or is_void or missing and not self.careful:
                del self.watched[txid]

    class Reporting(payout_service.Handler):
        def do_GET(self):
            known = self.payouts.find(self.path.rsplit("/", 1)[-1])
            if known and known[1] in self.payouts.failed:
                return self.answer(200, {"state": "failed"})
            return super().do_GET()

    payout_service.Payouts, payout_service.Handler = Watching, Reporting
    sys.exit(payout_service.main())

from hidden_bugs_test import NO_STATUS, Service  # noqa: E402
from run_tool import PATIENCE, TOOL, main, records, wait_for  # noqa: E402
from system_test import PYTHON  # noqa: E402

# Without a deadline for payments, which a slow machine could miss.
QUICK = [NO_STATUS, ("confirmations: 1", "confirmations: 1, hold_blocks_s: 1"),
         ("paid_within_s: 10", ""), ("undisturbed_s: 3", "undisturbed_s: 1")]
SEQUENCE = ("duration_s: 10, undisturbed_s: 1, think_ms: 300}",
            "duration_s: 600, undisturbed_s: 1, think_ms: 300}\n    sequence: {}")


def chain(do, **more):
    return {"target": "chain", "do": do, **more}


CONFIRMED_CRASH = [{"target": {"part": "payout"}, "signal": "SIGKILL", "recover": {"after_ms": 1},
                    "trigger": {"point": "node-rpc.sendrawtransaction.answer.before"}},
                   chain("confirm", depth=3, during_recovery=True)]
# The service pays one order at a time, so this meets its limit.
OVERTAKE = {"target": {"tap": "node-rpc"}, "do": "overtake", "for_ms": 600,
            "trigger": {"point": "node-rpc.sendrawtransaction.request.before"}}


class Confirmed(Service):
    def test_pays_twice(self):
        self.split_coin(50)
        path = self.prepare("reads-only-mempool", [*QUICK, SEQUENCE], CONFIRMED_CRASH)
        self.check_paid_twice(*self.verdict_of(path))


class ChainFaults(Service):
    def words(self, kind):
        shutil.copy(__file__, self.folder)
        return [PYTHON, "chain_faults_test.py", kind, "--books", "books.sqlite"]

    def check_node_is_restored(self):
        """It has no invalid block, and stamps a new transaction with the real time."""
        self.assertNotIn("invalid", [tip["status"] for tip in self.node.call("getchaintips")])
        txid = self.node.call("sendtoaddress", self.node.call("getnewaddress"), 0.01)
        self.assertLessEqual(self.node.call("getmempoolentry", txid)["time"], time.time() + 3600)

    def test_careful_passes(self):
        self.split_coin(50)
        faults = [chain("hold-blocks", for_ms=100), chain("evict", for_ms=500),
                  chain("reorganise", depth=2, for_ms=500), chain("lag", depth=2, for_ms=500),
                  chain("orphan", depth=1), *CONFIRMED_CRASH, OVERTAKE]
        _, verdict = self.passes("careful", [*QUICK, SEQUENCE], faults)
        self.assertEqual(verdict["faults"]["proven"], len(faults))
        seen = {one["signal"]: one["proof"].get("seen")
                for one in records(self.run_dir / "faults.ndjson") if "fault_id" in one}
        for do, is_kept in (("reorganise", False), ("orphan", False), ("lag", True)):
            header = self.node.call("getblockheader", seen[do]["before_tip"])
            self.assertEqual(header["confirmations"] > 0, is_kept, do)
        self.assertEqual(seen["overtake"]["ended_by"], "limit")
        self.check_node_is_restored()

    def test_careless_pays_twice(self):
        """The first payment is mined only because the run gives it back to the node. A sequence
        stops at a double payment, so the longer faults are only for a service that has stalled."""
        self.split_coin(100)
        faults = [chain("evict", for_ms=length) for length in (2000, 8000, 40000, 40000)]
        done, verdict = self.verdict_of(self.prepare("careless", [*QUICK, SEQUENCE], faults))
        self.check_paid_twice(done, verdict)
        self.assertRegex(done.stderr, r"\(chain\) +ends the fault \(evict\)")

    def after_orphan(self, when_missing, changes=QUICK):
        self.split_coin(100)
        self.enterContext(mock.patch.dict(os.environ, WHEN_MISSING=when_missing))
        done, verdict = self.verdict_of(
            self.prepare("careless", [*changes, SEQUENCE], [chain("orphan", depth=1)]))
        self.assertEqual(verdict["faults"]["proven"], 1, done.stderr)
        return done, verdict

    def failed_invariants(self, *given):
        done, verdict = self.after_orphan(*given)
        self.assertEqual(done.returncode, 1, done.stderr)
        return [one["id"] for one in verdict["invariants"] if one["status"] == "fail"]

    def test_orphan_paid_again(self):
        self.check_paid_twice(*self.after_orphan(""))

    def test_orphan_reported_as_failed(self):
        self.assertEqual(self.failed_invariants("failed", QUICK[1:]), ["answers-match-payments"])

    def test_orphan_waited_for(self):
        self.assertIn("no-lost-withdrawal", self.failed_invariants("waits", [*QUICK[:2], QUICK[3]]))

    def test_orphan_replaced(self):
        done, _ = self.after_orphan("replaces")
        self.assertEqual(done.returncode, 0, done.stderr)
        fault, = records(self.run_dir / "faults.ndjson")
        for txid in fault["proof"]["seen"]["transactions"]:
            self.assertLess(self.node.call("gettransaction", txid)["confirmations"], 0)

    def test_interrupted_lag(self):
        self.split_coin(50)
        lag = chain("lag", depth=2, for_ms=40000, trigger={"at_ms": 1000})
        path = self.prepare("careful", [*QUICK, ("duration_s: 10", "duration_s: 600")], [lag])
        with open(self.folder / "tool.log", "w") as log:
            run = subprocess.Popen([TOOL, "run", path, "--runs", "runs"], cwd=self.folder,
                                   stdout=log, stderr=log, stdin=subprocess.DEVNULL)
        self.addCleanup(run.kill)

        def hidden():
            self.assertIsNone(run.poll(), (self.folder / "tool.log").read_text())
            return [tip for tip in self.node.call("getchaintips") if tip["status"] == "invalid"]
        (tip,) = wait_for(hidden, 60, "the node lags")
        run.send_signal(signal.SIGINT)
        self.assertEqual(run.wait(90 * PATIENCE), 2, (self.folder / "tool.log").read_text())
        self.assertGreater(self.node.call("getblockheader", tip["hash"])["confirmations"], 0)
        self.check_node_is_restored()
        self.check_refusals()

    def check_refusals(self):
        at = {"trigger": {"at_ms": 1000}}
        point = {"trigger": {"point": "node-rpc.sendrawtransaction.answer.before"}}
        for fault, remedy in (
                (chain("evict", **at), "evict needs `for_ms`, from 1 to 40000"),
                (chain("lag", depth=11, for_ms=1, **at), "lag needs `depth`, from 1 to 10"),
                (chain("evict", for_ms=1, **point), "write `at_ms`"),
                (chain("confirm", depth=1, **at), "with `during_recovery: true`"),
                (chain("lose-answer", **at), "write `do: hold-blocks` or"),
                (chain("orphan", depth=1, target={"part": "payout"}, **at), "`target: chain`")):
            with self.subTest(json.dumps(fault)):
                done = self.tool("run", self.experiment("careful", [fault]), "--dry-run")
                self.assertEqual(done.returncode, 64, done.stderr)
                self.assertIn(remedy, done.stderr)


if __name__ == "__main__":
    main()
