"""`roulette pay` against a coordinator that this test plays: lost answers, refusals, wrong words.

Invariant: whatever is lost, every attempt carries one key and one payload, and what is not known to
be paid is never said to be. No cluster runs; up_test.py pays a real one.
"""
import contextlib
import fcntl
import http.server
import json
import re
import select
import shlex
import signal
import socket
import subprocess
import threading
import unittest

import run_tool
from run_tool import fresh_runs, roulette

ADDRESS = "bcrt1qf4yz762gds4wuw73cxf943u30xln26am5zf9tr"
TXID = "ab" * 32


def withdrawal(state):
    return 202, {"id": "cd" * 16, "state": state, "txid": TXID,
                 "height": 107 if state == "confirmed" else None}


LOST = None  # read, and no answer
REJECTED = 422, {"type": "urn:problem:withdrawal-rejected", "detail": "insufficient-funds"}
REUSED = 422, {"type": "urn:problem:idempotency-key-reused", "detail": "another amount"}
UNAUTHORIZED = 401, {"type": "urn:problem:unauthorized", "title": "Unauthorized"}
UNAVAILABLE = 503, {"type": "urn:problem:ledger-unavailable"}


class Coordinator(http.server.BaseHTTPRequestHandler):
    """Gives the answers of its server one after the other, the last one for ever."""

    def answer(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.command == "POST":
            self.server.asked.append((self.headers["Idempotency-Key"], json.loads(body)))
            answers = self.server.answers
            reply = answers.pop(0) if len(answers) > 1 else answers[0]
        else:
            self.server.looks += 1
            late = self.server.looks <= self.server.looks_until_confirmed
            reply = 200, withdrawal("planned" if late else "confirmed")[1]
        self.close_connection = True
        if self.server.behind:  # not before somebody has called there
            select.select([self.server.behind], [], [], 60)
        if reply is LOST:
            return
        text = json.dumps(reply[1]).encode()
        self.send_response(reply[0])
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST = answer

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def cluster(runs, *answers, name="20261127T000000Z-up-0001", earlier_ports=(), later_ports=()):
    """A run folder as `up` leaves it while it runs, with one coordinator that is played here."""
    work = runs / name / "work"
    work.mkdir(parents=True, exist_ok=True)
    (work / "token").write_text("a token\n")
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Coordinator)
    server.answers, server.asked = list(answers), []
    server.looks = server.looks_until_confirmed = 0
    server.behind = None
    thread = threading.Thread(target=server.serve_forever)
    thread.start()
    (work / "up.json").write_text(json.dumps({
        "coordinators": [f"http://127.0.0.1:{port}"
                         for port in (*earlier_ports, server.server_port, *later_ports)],
        "accounts": ["alice", "bob"],
        "withdrawal_fee_sat": 10_000, "token_file": str(work / "token"), "client": None}))
    with open(work / "lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        try:
            yield server
        finally:
            server.shutdown()
            thread.join()
            server.server_close()


class Pay(unittest.TestCase):
    def test_lost_answers(self):
        runs = fresh_runs("pay-lost")
        with cluster(runs, LOST, UNAVAILABLE, LOST, withdrawal("planned")) as server:
            done = roulette("pay", "--runs", runs, "--json")
            self.assertEqual(done.returncode, 0, done.stderr)
            paid = json.loads(done.stdout)
            self.assertEqual(len(server.asked), 4)
            self.assertEqual(len({json.dumps(request) for request in server.asked}), 1)
            key, payload = server.asked[0]
            self.assertEqual(key, f'"{paid["idempotency_key"]}"')
            self.assertIn(paid["idempotency_key"], done.stderr)
            self.assertEqual(payload, {name: paid[name] for name in ("account", "address",
                                                                     "amount_sat")})
            self.assertEqual((paid["state"], paid["txid"], paid["height"]),
                             ("confirmed", TXID, 107))
            self.assertEqual(paid["account_paid_sat"], paid["amount_sat"] + 10_000)
            again = roulette("pay", "--runs", runs, "--idempotency-key", paid["idempotency_key"])
            self.assertEqual(again.returncode, 0, again.stderr)
            self.assertEqual(server.asked[-1], server.asked[0], "the same key, the same payment")
            self.assertIn(f"{payload['amount_sat']} and the flat fee of 10000", again.stdout)

    def test_paused_coordinator(self):
        """Its kernel takes calls and it says nothing: who answers is asked from then on."""
        runs = fresh_runs("pay-paused")
        with socket.create_server(("127.0.0.1", 0)) as paused, \
                cluster(runs, withdrawal("planned"),
                        earlier_ports=[paused.getsockname()[1]]) as server:
            server.looks_until_confirmed = 10
            done = roulette("pay", "--runs", runs, "--json", "--seconds", 40)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual(json.loads(done.stdout)["state"], "confirmed")
            paused.setblocking(False)
            calls = 0
            with contextlib.suppress(BlockingIOError):
                while calls < 100:
                    paused.accept()[0].close()
                    calls += 1
            self.assertIn(calls, range(1, 6), "by turns it would be one for each look")

    def test_slow_coordinator(self):
        """Its answer counts though another was asked meanwhile, who may have made the payment."""
        runs = fresh_runs("pay-slow")
        for answer, code, words in ((withdrawal("confirmed"), 0, "confirmed"),
                                    (REJECTED, 1, "nothing was paid"),
                                    (UNAUTHORIZED, 2, "outcome of the payment is unknown")):
            with socket.create_server(("127.0.0.1", 0)) as paused, \
                    cluster(runs, answer, later_ports=[paused.getsockname()[1]]) as server:
                server.behind = paused
                done = roulette("pay", "--runs", runs, "--seconds", 8 if code == 2 else 40)
                self.assertEqual(done.returncode, code, done.stderr)
                self.assertIn(words, done.stderr)
                self.assertEqual(len({json.dumps(request) for request in server.asked}), 1)

    def test_nobody_answers(self):
        """What is not known is said, with the command that asks for the same payment again."""
        runs = fresh_runs("pay it's unknown")
        with cluster(runs, LOST) as server:
            done = roulette("pay", "--runs", runs, "--seconds", 1, "--amount-sat", "0070000")
            self.assertEqual((done.returncode, done.stdout), (2, ""), done.stderr)
            self.assertIn("outcome of the payment is unknown", done.stderr)
            command = done.stderr.strip().splitlines()[-1]
            server.answers[:] = [withdrawal("confirmed")]
            again = subprocess.run(command, shell=True, cwd=run_tool.ROOT, text=True, timeout=20,
                                   capture_output=True, stdin=subprocess.DEVNULL)
            self.assertEqual(again.returncode, 0, again.stderr)
            self.assertGreater(len(server.asked), 2)
            self.assertEqual(len({json.dumps(request) for request in server.asked}), 1)
            self.assertEqual(server.asked[0][1]["amount_sat"], 70_000)

    def test_interrupted(self):
        """Ctrl-C while nobody answers: the last line asks for the same payment, from anywhere."""
        runs = fresh_runs("pay-interrupted")
        with cluster(runs, LOST) as server, \
                run_tool.Tool(runs, "pay", "--runs", runs, "--seconds", 60) as pay:
            run_tool.wait_for(lambda: server.asked, 20, "the first request")
            pay.process.send_signal(signal.SIGINT)
            self.assertEqual(pay.wait(20), 2, pay.errors())
            command = pay.errors().strip().splitlines()[-1]
            server.answers[:] = [withdrawal("confirmed")]
            again = subprocess.run(command, shell=True, cwd="/", text=True, timeout=60,
                                   capture_output=True, stdin=subprocess.DEVNULL)
            self.assertEqual(again.returncode, 0, again.stderr)
            self.assertEqual(len({json.dumps(request) for request in server.asked}), 1)

    def test_unset_variables(self):
        """An empty value is no default: who types it twice would pay twice."""
        runs = fresh_runs("pay-empty")
        with cluster(runs, withdrawal("confirmed")) as server:
            for flag in ("--idempotency-key", "--to", "--account", "--run", "--amount-sat"):
                done = roulette("pay", "--runs", runs, flag, "")
                self.assertEqual(done.returncode, 64, flag + done.stderr)
                self.assertIn(flag, done.stderr)
            self.assertEqual(server.asked, [])

    def test_refusals(self):
        runs = fresh_runs("pay-refused")
        for answers, code, words in (
                ([REJECTED], 1, "nothing was paid: HTTP 422: insufficient-funds"),
                ([REUSED], 64, "another amount"), ([UNAUTHORIZED], 64, "401: Unauthorized"),
                ([LOST, UNAUTHORIZED], 2, "outcome of the payment is unknown")):
            with cluster(runs, *answers):
                done = roulette("pay", "--runs", runs, "--seconds", 5)
            self.assertEqual((done.returncode, done.stdout), (code, ""), done.stderr)
            self.assertIn(words, done.stderr)

    def test_who_is_paid(self):
        runs = fresh_runs("pay-whom")
        with cluster(runs, withdrawal("confirmed")) as server:
            for to, amount, wanted in (
                    (ADDRESS, 20_000, 20_000), (f"bitcoin:{ADDRESS}?amount=0.0003", None, 30_000),
                    (f"bitcoin:{ADDRESS}?label=a&amp;amount=0.0003", None, 30_000),
                    (f"BITCOIN:{ADDRESS.upper()}?AMOUNT=0.0003&label=x", 30_000, 30_000)):
                flags = [] if amount is None else ["--amount-sat", amount]
                done = roulette("pay", "--runs", runs, "--to", to, *flags)
                self.assertEqual(done.returncode, 0, done.stderr)
                payload = server.asked[-1][1]
                self.assertEqual((payload["address"].lower(), payload["amount_sat"]),
                                 (ADDRESS, wanted))
            asked = len(server.asked)
            for flags, words in ((["--to", f"bitcoin:{ADDRESS}?amount=0.0003", "--amount-sat", 1],
                                  "30000"),
                                 (["--to", f"bitcoin:{ADDRESS}?req-x=1"], "req-x"),
                                 (["--to", f"bitcoin:{ADDRESS}?label=a;amount=1"], "--amount-sat"),
                                 (["--to", "bc1qw508d6qejxtdg4y5r3zarvary0c5xw7kv8f3t4"], "main"),
                                 (["--account", "carol"], "alice, bob"),
                                 (["--idempotency-key", "a b"], "--idempotency-key")):
                done = roulette("pay", "--runs", runs, *flags)
                self.assertEqual(done.returncode, 64, done.stderr)
                self.assertIn(words, done.stderr)
            self.assertEqual(len(server.asked), asked, "nothing wrong was asked for")

    def test_which_cluster(self):
        runs = fresh_runs("pay-which")
        none = roulette("pay", "--runs", runs)
        self.assertEqual(none.returncode, 2)
        self.assertIn("start one with `roulette up`", none.stderr)
        with cluster(runs, withdrawal("confirmed")):
            with cluster(runs, withdrawal("confirmed"), name="20261127T000000Z-up-0002"):
                both = roulette("pay", "--runs", runs)
                self.assertEqual(both.returncode, 64)
                flags = re.findall("^  (--run .*)$", both.stderr, re.M)
                self.assertEqual(len(flags), 2)
                self.assertEqual(roulette("pay", *shlex.split(flags[1])).returncode, 0)
            self.assertEqual(roulette("pay", "--runs", runs).returncode, 0, "the other one ended")
        ended = roulette("pay", "--run", runs / "20261127T000000Z-up-0001")
        self.assertEqual(ended.returncode, 2, ended.stderr)


if __name__ == "__main__":
    run_tool.main()
