"""The bookkeeping of tools/hunt, with a stand-in for `roulette` that gives planned verdicts.

Invariant: no subject and no node runs. The proxy is tried on a server that the test starts.
"""
import contextlib
import http.client
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from unittest import mock

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path[:0] = [str(ROOT / "tools"), str(ROOT / "tests/live")]
from false_pass_hunt import capacity, damage, disguises, flaws, outcome, pairs  # noqa: E402
from false_pass_hunt import anvil_damage, schedule  # noqa: E402
from false_pass_hunt.outcome import Outcome, State  # noqa: E402
from ports import free_ports  # noqa: E402

# plan.json has the verdict and the subject's log of a flaw and of its twin, and the node's coins.
STAND_IN = """import http.server, json, pathlib, signal, sys, time
here = pathlib.Path(__file__).parent
plan = json.loads((here / "plan.json").read_text())
if sys.argv[1] == "run":
    role = "twin" if "--flaw=none" in pathlib.Path("experiment.yaml").read_text() else "flaw"
    verdict, log = plan[role]
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGINT])
    with open(here / "calls", "a") as calls:
        print(role, *sys.argv[6:], file=calls)
    if verdict == "hang":
        signal.sigtimedwait([signal.SIGINT], 50)
        verdict = "inconclusive"
    if verdict == "crash":
        sys.exit(70)
    if verdict == "rebuilt":
        pathlib.Path(__file__).write_text("")
        verdict = "fail"
    if verdict == "unstorable":
        while "twin" not in (here / "calls").read_text():
            time.sleep(0.02)
        (here / "out/outcomes").rmdir()
        verdict = "fail"
    work = pathlib.Path(sys.argv[5].removeprefix("--runs="), "id/work")
    work.mkdir(parents=True)
    (work / "part.log").write_text(log + "\\n")
    print(json.dumps({"verdict": verdict, "reasons": []}))
    sys.exit(["pass", "fail", "inconclusive"].index(verdict))
if sys.argv[1] == "node":
    class Node(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            call = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            first = next(iter(call["params"]), None)
            result = {"getmempoolinfo": {"loaded": True}, "getrawmempool": plan["mempool"],
                      "getrawtransaction": {"vout": [{"scriptPubKey": {"hex": first}}]},
                      "scantxoutset": {"unspents": [{"scriptPubKey": c} for c in plan["coins"]]},
                      "validateaddress": {"scriptPubKey": first}}[call["method"]]
            self.wfile.write(b"HTTP/1.0 200 OK\\r\\n\\r\\n" +
                             json.dumps({"result": result}).encode())
    pathlib.Path(sys.argv[2], "regtest").mkdir(parents=True)
    pathlib.Path(sys.argv[2], "regtest/.cookie").write_text("user:password")
    http.server.HTTPServer(("127.0.0.1", int(sys.argv[3][7:])), Node).serve_forever()
"""
SERVER = """import json_server, sys
def refuse(_):
    raise json_server.Failure(409, "taken")
json_server.serve(int(sys.argv[1]), {"/echo": dict, "/health": dict, "/refuse": refuse})"""
PAIR, HARM = "toy/high-s+none", "DAMAGE: it did harm"


def wait_for(condition):
    deadline = time.monotonic() + 40
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.02)


class WithStandIn(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.program = self.folder / "stand-in"
        self.program.write_text(f"#!{sys.executable} -S\n{STAND_IN}")
        self.program.chmod(0o755)
        (self.folder / "calls").touch()

    def start(self, *words, flaw=("fail", HARM), twin=("pass", ""), coins=(), mempool=()):
        (self.folder / "plan.json").write_text(
            json.dumps(dict(flaw=flaw, twin=twin, coins=coins, mempool=mempool)))
        return self.enterContext(subprocess.Popen(
            [sys.executable, ROOT / "tools/hunt", "--roulette", self.program, "--jobs=2", "--out",
             self.folder / "out", *words], text=True, stdout=subprocess.PIPE,
            stderr=subprocess.PIPE))

    def finish(self, hunt):
        self.said, errors = hunt.communicate(timeout=50)
        self.assertNotIn("Traceback", errors)
        return hunt.returncode

    def hunt(self, *words, **plan):
        return self.finish(self.start(*words, **plan))

    def calls(self):
        return sorted((self.folder / "calls").read_text().splitlines())

    def kept(self):
        return list(self.folder.glob("out/records/*"))


class FalsePasses(WithStandIn):
    def test_a_false_pass_keeps_its_records_and_is_not_tried_again(self):
        self.assertEqual(self.hunt(PAIR, flaw=("pass", HARM)), 1)
        self.assertEqual(self.hunt(PAIR), 1)
        (kept,) = self.kept()
        self.assertIn(f"FALSE PASS: {PAIR}: it did harm ({kept})", self.said)
        self.assertEqual(len(list(kept.glob("*/run-1/id/work/part.log"))), 1)

    def test_the_coins_of_the_node_show_a_double_payment(self):
        self.assertEqual(self.hunt("wallet/batch-repeated+none", coins=["a", "a", "b"],
                                   mempool=["a", "c"], flaw=("pass", "ORDER accepted 1 a"),
                                   twin=("pass", "ORDER accepted 2 b")), 1)
        self.assertIn("order 1 was paid 3 times", self.said)
        self.assertIn("1 twins right", self.said)


class Command(WithStandIn):
    def test_an_outcome_holds_for_one_program_and_seed(self):
        for words, runs in (([], 1), ([], 1), (["--seed=2"], 2)):
            self.assertEqual(self.hunt(PAIR, *words), 0, self.said)
            self.assertEqual(self.calls(), ["flaw"] * runs + ["twin"] * runs)
        self.assertEqual(self.kept(), [])
        self.program.write_text(self.program.read_text() + "\n")
        self.assertEqual(self.hunt(PAIR, twin=("fail", "")), 1)

    def test_a_pair_that_could_not_run_is_tried_again(self):
        self.assertEqual(self.hunt(PAIR, twin=("crash", "")), 2)
        self.assertIn("1 could not run", self.said)
        self.assertEqual(self.hunt(PAIR), 0)
        self.assertEqual((self.calls(), len(self.kept())), (["flaw", "twin", "twin"], 1))

    def test_the_last_line_names_a_flaw_that_never_did_damage(self):
        self.assertEqual(self.hunt(PAIR, flaw=("pass", "")), 2)
        self.assertIn("toy/high-s did no damage", self.said.splitlines()[-1])

    def test_an_interruption_loses_only_the_running_pairs(self):
        hunt = self.start(PAIR, "--sample", twin=("hang", ""))
        wait_for(lambda: len(self.calls()) == 2 and list(self.folder.glob("out/outcomes/*")))
        hunt.terminate()
        self.assertEqual((self.finish(hunt), self.kept()), (2, []))
        self.assertEqual(self.hunt(PAIR, "--minutes=1e-9"), 2)
        self.assertEqual(self.hunt(PAIR, "--minutes=1e-9", "--sample"), 0)
        self.assertIn("1 not reached", self.said)
        self.assertEqual(self.hunt(PAIR), 0)
        self.assertEqual(self.calls(), ["flaw", "twin", "twin"])

    def test_a_program_that_changes_meanwhile_leaves_no_outcome(self):
        self.assertEqual(self.hunt(PAIR, "--jobs=1", flaw=("rebuilt", HARM)), 2)
        self.assertEqual(list(self.folder.glob("out/outcomes/*")), [])

    def test_an_error_ends_the_running_pairs(self):
        self.assertEqual(self.hunt(PAIR, flaw=("unstorable", HARM), twin=("hang", "")), 2)
        self.assertEqual(self.kept(), [])

    def test_a_series_ends_at_its_damage(self):
        self.assertEqual(self.hunt("toy/same-nonces.series+none"), 0)
        self.assertEqual(self.calls(), ["flaw --series=series"] + ["twin --series=series"] * 2)

    def test_wrong_usage(self):
        for word in ("toy/absent", "--minutes=nan", "--jobs=0"):
            self.assertEqual((self.hunt(word), self.said), (64, ""), word)


class Rules(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.couples = list(pairs.product(flaws.all_flaws(), disguises.DISGUISES, 1))
        cls.pairs = {pair.name: pair for couple in cls.couples for pair in couple}

    def states(self, name, log="", mined=0, unmined=0):
        """After a pass, a fail and an inconclusive run."""
        paid = {"a": damage.Payments(mined, unmined)}
        found = [*damage.logged_damage(log), *damage.order_damage(log, paid)]
        return [outcome.judge(self.pairs[name].trial, verdict, "", found).state
                for verdict in ("pass", "fail", "inconclusive")]

    def test_a_flaw_counts_only_with_damage(self):
        signed = "SIGNED slot 1 " + "a" * 64 + "\nSIGNED slot 1 "
        for log in (HARM, signed + "b" * 64):
            self.assertEqual(self.states(PAIR, log),
                             [State.FALSE_PASS, State.FAILED, State.DOUBTED])
        self.assertEqual(self.states(PAIR, signed + "a" * 64), [State.NO_DAMAGE] * 3)

    def test_only_a_starved_twin_may_be_inconclusive(self):
        for disguise, doubted in (("none", State.TWIN_DOUBTED), ("starved", State.TWIN_STARVED)):
            self.assertEqual(self.states("toy/none-at-high-s+" + disguise),
                             [State.TWIN_PASSED, State.FALSE_FAIL, doubted])

    def test_damage_to_orders_must_be_that_of_the_flaw(self):
        name, accepted = "raw/lagging-node-believed+none", "ORDER accepted 1 a"
        failed = accepted + "\nORDER failed 1"
        self.assertEqual(self.states(name, failed, 1)[:2], [State.FALSE_PASS, State.FAILED])
        self.assertEqual(self.states(name, accepted, 0)[:2], [State.FALSE_PASS, State.NO_DAMAGE])
        for log, payments in ((failed, 0), (accepted, 1)):
            self.assertEqual(self.states(name, log, payments), [State.NO_DAMAGE] * 3)

    def test_an_unmined_payment_is_a_second_one_but_makes_up_for_no_lost_one(self):
        for flaw, mined in (("stuck-paid-again", 1), ("reorg-not-noticed", 0)):
            self.assertEqual(self.states(f"raw/{flaw}+none", "ORDER accepted 1 a", mined, 1),
                             [State.FALSE_PASS, State.FAILED, State.DOUBTED])

    def test_on_anvil_a_reverted_transaction_pays_nothing(self):
        results = {
            ("eth_getBlockByNumber", "0x0", True): {
                "transactions": [{"hash": "good", "to": "a"}, {"hash": "reverted", "to": "b"}]},
            ("eth_getTransactionReceipt", "good"): {"status": "0x1"},
            ("eth_getTransactionReceipt", "reverted"): {"status": "0x0"}}
        self.assertEqual(anvil_damage.payments_to(lambda *call: results[call], 0, ["a", "b"]),
                         {"a": damage.Payments(1), "b": damage.Payments(0)})

    def test_a_disguise_may_cure_a_flaw_but_not_every_one(self):
        caught = self.pairs[PAIR], Outcome(State.FAILED)
        for name, code in (("toy/high-s+starved", 0), ("toy/no-fsync+starved", 2)):
            cured = self.pairs[name], Outcome(State.NO_DAMAGE)
            self.assertEqual(outcome.exit_code([caught, cured], True), code)
        self.assertEqual(outcome.exit_code([(caught[0], Outcome(State.NOT_REACHED))], True), 2)

    def test_a_missing_program_is_named(self):
        flaw = pairs.Flaw("s", "f", None, None, [], ["build/absent"])
        self.assertIn("build/absent", schedule.why_it_cannot_run(pairs.Pair(flaw, "none", None)))

    def test_the_seed_decides_the_order(self):
        first, again, other = ([pair.name for pair in pairs.selected(self.couples, ["*"], seed)]
                               for seed in (1, 1, 2))
        self.assertEqual(first, again)
        self.assertNotEqual(first, other)
        self.assertCountEqual(other, self.pairs)

    def test_each_disguise_changes_what_is_run(self):
        self.assertEqual(len({pair.trial.text() for pair in self.pairs.values()}), len(self.pairs))
        self.assertEqual({pair.disguise for pair in self.pairs.values()},
                         {one.name for one in disguises.DISGUISES})

    def test_every_known_bug_is_hunted_and_a_slow_one_only_in_its_own_disguises(self):
        for path in flaws.DESIGNS.glob("*/bugs.json"):
            listed = json.loads(path.read_text())
            for bug in listed["bugs"]:
                for disguise in ("none", *listed.get("disguises", [])):
                    self.assertIn(f"{path.parent.name}/{bug['flaw']}+{disguise}", list(self.pairs))
        flawed, twin = pairs.selected(self.couples, ["gateway"], 1)
        self.assertEqual(twin.name, "gateway/none-at-queued-before-stored+none")
        self.assertIn("tests/known_bugs/postgres/database.sh", flawed.flaw.sources)

    def test_a_busy_machine_gets_one_pair(self):
        ticks = [(0, 0), (10, 100), (10, 100), (20, 200), (20, 200), (110, 300), (110, 300)]
        with mock.patch.object(capacity.Capacity, "ticks", side_effect=ticks), \
                mock.patch.multiple(capacity, WINDOW_S=0, MIN_FREE_KB=0):
            self.assertEqual(list(map(capacity.Capacity().admits, (0, 1, 1))), [True, False, True])


class Proxy(unittest.TestCase):
    def setUp(self):
        self.front, self.server, self.closed, self.gateway = free_ports(4)

    def start(self, port, *words):
        proxy = self.enterContext(subprocess.Popen(
            [*disguises.PROXY, f"--listen={port}", *words], cwd=ROOT, start_new_session=True,
            stdout=subprocess.DEVNULL,
            env=dict(os.environ, PYTHONPATH=str(ROOT / "chaos/experiments/signing"))))
        self.addCleanup(os.killpg, proxy.pid, signal.SIGKILL)
        wait_for(lambda: self.post(port, "/health") == (200, {}))

    def start_layer(self, *flags):
        self.start(self.front, f"--to={self.server}", *flags, "--", sys.executable, "-B", "-c",
                   SERVER, str(self.server))

    def post(self, port, path):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=40)) as link:
            with contextlib.suppress(ConnectionRefusedError):
                link.request("POST", path, b'{"method": "send"}' * (path == "/echo"))
                response = link.getresponse()
                return response.status, json.load(response)
        return None

    def test_a_layer_fails_once_and_moves_errors_under_200(self):
        self.start_layer("--first=failing", "--always-200")
        self.assertEqual(self.post(self.front, "/echo")[0], 503)
        self.assertEqual(self.post(self.front, "/echo"), (200, {"method": "send"}))
        self.assertEqual(self.post(self.front, "/refuse"), (200, {"error": "taken", "code": 409}))

    def test_a_gateway_retries_only_without_a_response(self):
        self.start_layer("--broadcast-ms=200")
        targets = f"--to={self.closed}", f"--to={self.server}", "--unreachable=502"
        self.start(self.gateway, *targets)
        self.assertEqual([self.post(self.gateway, "/refuse")[0] for _ in range(2)], [502, 409])
        (retrying,) = free_ports(1)
        self.start(retrying, *targets, "--tries=3")
        self.assertEqual([self.post(retrying, "/refuse")[0] for _ in range(2)], [409, 409])
        began = time.monotonic()
        self.assertEqual(self.post(self.front, "/echo")[0], 200)
        self.assertGreater(time.monotonic() - began, 0.2)


if __name__ == "__main__":
    unittest.main()
