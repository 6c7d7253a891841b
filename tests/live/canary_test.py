"""Continuous mode on a toy signer and a payout service, and each way of falsifying its chain."""
import base64
import hashlib
import http.server
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import threading
import unittest
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ports import free_ports
from run_tool import FIXTURE, PATIENCE, ROOT, Tool, fresh_runs, main, roulette, wait_for

SHIPPED = ROOT / "chaos/experiments"
SECRET = "s3cr3t-of-the-hook"
os.environ["ROULETTE_WEB"] = os.devnull  # rendering report.html would take most of the time


def link_file(out: Path, segment: int) -> Path:
    return out / f"chain/{segment:08}.dsse.json"


def bundle_file(out: Path, segment: int) -> Path:
    return out / f"bundles/{segment:08}.tar.gz"


def sha256(file: Path) -> str:
    return hashlib.sha256(file.read_bytes()).hexdigest()


def statement(file: Path) -> Any:
    return json.loads(base64.b64decode(json.loads(file.read_text())["payload"]))


class Receiver(http.server.HTTPServer):
    """A webhook's other end."""

    def __init__(self) -> None:
        self.status, self.refused = 200, 0
        self.events: list[tuple[int, str]] = []
        receiver = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                status = receiver.status if self.headers["X-Token"] == SECRET else 401
                if "event" not in body:
                    status = 413
                elif status == 200:
                    assert body["experiment"] in body["text"], body
                    receiver.events.append((body["segment"], body["event"]))
                else:
                    receiver.refused += 1
                self.send_response(status)
                self.end_headers()

        super().__init__(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Canary(unittest.TestCase):
    def prepare(self, name: str, shipped: str, changes: dict[str, str]) -> None:
        self.folder = fresh_runs("canary-" + name)
        self.out, self.key = self.folder / "out", self.folder / "key.pem"
        self.expect(0, "key", "new", "--key", self.key)
        text = (SHIPPED / shipped).read_text()
        for old, new in changes.items():
            self.assertIn(old, text)
            text = text.replace(old, new)
        self.port, *spare = free_ports(4)
        ports = dict(zip(set(re.findall(r"\b28\d{3}\b", text)), spare))
        text = re.sub(r"\b28\d{3}\b", lambda found: str(ports[found[0]]), text)
        self.file = self.folder / "experiment.yaml"
        self.file.write_text(text.replace("runs/", f"{self.folder}/"))
        self.hook, self.hook_file = Receiver(), self.folder / "hook"
        self.addCleanup(self.hook.server_close)
        self.addCleanup(self.hook.shutdown)
        self.hook_file.write_text(f"\ufeffhttp://127.0.0.1:{self.hook.server_port}/{SECRET}\r\n"
                                  f"X-Token: {SECRET}\n\n", encoding="utf-8")
        self.command = ["canary", self.file, "--out", self.out, "--pause", 0,
                        "--webhook-file", self.hook_file, "--key", self.key]

    def prepare_signer(self, name: str) -> None:
        self.prepare(name, "signing/stale-digest.yaml", {
            "--member": "--data runs/toy --ports 28101 28102 28103 --member",
            "flaw: stale-digest}": "flaw: none}", "outage_ms: 5000": "outage_ms: 20000",
            "rate_per_s: 10, duration_s: 7": "rate_per_s: 4, duration_s: 4"})

    def expect(self, code: int, *words: object) -> str:
        done = roulette(*words)
        output = str(done.stdout + done.stderr)
        self.assertEqual(done.returncode, code, output)
        self.assertNotIn(SECRET, output)
        return output

    def linked(self, field: str) -> list[Any]:
        return [statement(file)["predicate"][field] for file in sorted(self.out.glob("chain/*"))]

    def metrics(self) -> dict[str, float]:
        with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/metrics", timeout=60) as page:
            found = re.findall(r"^roulette_canary_(\S+) (\S+)$", page.read().decode(), re.M)
        return {name: float(value) for name, value in found}

    def await_load(self, tool: Tool, segment: int) -> None:
        def began() -> bool:
            self.assertFalse(tool.ended(), tool.errors())
            logs = self.out.glob(f"segments/{segment:08}.d/*/work/tool-0.events.ndjson")
            return any("undisturbed" in log.read_text() for log in logs)
        wait_for(began, 60, "the load begins")

    def test_lifecycle(self) -> None:
        self.prepare_signer("lifecycle")
        self.command += ["--keep-passed", 1]
        endless = [*self.command, "--duration", 3000, "--metrics", f"127.0.0.1:{self.port}"]
        with Tool(self.folder, *endless, "--var", "flaw=stale-digest") as tool:
            wait_for(lambda: self.hook.events or tool.ended(), 60, "an alarm during the load")
            self.assertEqual(self.hook.events, [(1, "alarm")], tool.errors())
            self.assertGreater(self.metrics()["last_alarm_timestamp_seconds"], 0)
            self.assertIn("ALARM invalid-signature", tool.errors())
            self.assertIn(str(self.out), self.expect(2, *self.command), "a second canary")
        # Leaving the block was a kill -9, which must not hide the failure.
        with Tool(self.folder, *endless) as tool:
            self.await_load(tool, 2)
            metrics = self.metrics()
            self.assertEqual(metrics['segments_total{result="fail"}'], 1)
            self.assertEqual(
                metrics['invariant_status{invariant="signature-valid",status="fail"}'], 1)
            self.assertIn('findings_total{code="signature-does-not-verify"', " ".join(metrics))
            rules = (ROOT / "docs/deploy/canary-alerts.yaml").read_text()
            self.assertLessEqual(set(re.findall(r"roulette_canary_(\w+)", rules)),
                                 {name.split("{")[0] for name in metrics})
        self.expect(2, *self.command, "--segments", 1)
        with Tool(self.folder, *endless) as tool:
            self.await_load(tool, 4)
            self.assertEqual(self.metrics()['segments_total{result="fail"}'], 1)
            tool.process.send_signal(signal.SIGTERM)
            self.assertEqual(tool.wait(), 0, tool.errors())
        self.expect(0, *self.command, "--segments", 1)
        self.assertEqual(self.linked("result"),
                         ["fail", "interrupted", "pass", "interrupted", "pass"])
        self.assertEqual(len(set(self.linked("seed"))), 5)
        self.assertEqual(set(self.hook.events), {(1, "alarm"), (1, "fail"), (2, "interrupted")})
        for folder, kept in (("bundles", {1, 2, 4, 5}), ("segments", {1, 2, 4})):
            self.assertEqual({int(one.name[:8]) for one in (self.out / folder).iterdir()}, kept)
        for file in filter(Path.is_file, self.out.rglob("*")):
            self.assertNotIn(SECRET.encode(), file.read_bytes(), file)

    def test_refusals(self) -> None:
        self.prepare_signer("refusals")
        rules, other = self.folder / "rules", self.folder / "other.pem"
        self.expect(0, "key", "new", "--key", other)
        self.expect(0, "govern", "init", rules, "--key", self.key, "--approvals", 1,
                    "--person", f"ada:operator:{self.key}", "--person", f"bob:approver:{other}")
        governed = [*self.command, "--govern", rules]
        self.hook.status = 503
        self.assertIn("3 segments in a row", self.expect(2, *governed))
        self.assertEqual((self.linked("result"), self.linked("run")), (["error"] * 3, [""] * 3))
        self.assertGreaterEqual(self.hook.refused, 3)

        self.hook.status = 200
        plan = roulette("govern", "plan", self.file, "--explore", "--minutes", 60,
                        "--govern", rules, "--key", self.key)
        number = plan.stdout.split()[-1]
        self.expect(0, "govern", "approve", number, "--govern", rules, "--key", other)
        with Tool(self.folder, *governed, "--duration", 3000) as tool:
            self.await_load(tool, 4)
            self.expect(0, "lever", "engage", "--reason", "enough", "--govern", rules,
                        "--key", self.key)
            self.assertEqual(tool.wait(), 2, tool.errors())
        self.assertEqual(self.hook.events, [(1, "error"), (2, "error"), (3, "error"),
                                            (3, "stopped"), (4, "interrupted"), (4, "stopped")])

        (self.out / "segments/00000004.d/large").write_bytes(bytes(2 << 20))
        (self.out / "outbox/0.json").write_text('{"too": "large"}')
        self.hook.events.clear()
        self.assertIn("--max-disk", self.expect(2, *self.command, "--max-disk", 1))
        self.assertEqual(self.hook.events, [(4, "stopped")], "a rejected one blocks no other")
        self.assertIn("belongs to the key", self.expect(64, *self.command[:-1], other))
        self.expect(64, *self.command, "--metrics", "9464")
        self.assertEqual(len(self.linked("result")), 4)
        with Tool(self.folder, *self.command, "--duration", 3000) as tool:
            self.await_load(tool, 5)
            for name in ("journal.json", "verdict.json"):  # the run cannot write them
                (next(self.out.glob("segments/00000005.d/*/work")).parent / name).mkdir()
            tool.process.send_signal(signal.SIGTERM)
            self.assertEqual(tool.wait(), 2, "a stop without a verdict\n" + tool.errors())
        self.assertIn((5, "interrupted"), self.hook.events)
        link_file(self.out, 2).unlink()
        self.assertIn("cannot resume", self.expect(2, *self.command))
        url = f"http://127.0.0.1:{self.hook.server_port}/"
        for text in ("", SECRET, f"{url}\n{SECRET}", f"{url}\nA: b\rC: {SECRET}", f"{url}\n{url}"):
            self.hook_file.write_text(text)
            self.assertIn(f"{self.hook_file}:", self.expect(64, *self.command))

    def test_late_payment(self) -> None:
        self.prepare("late", "payout/careful.yaml", {
            "$ROULETTE_EXPERIMENTS/payout/payout_service.py": "runs/service.py",
            "think_ms: 300": "think_ms: 1000", "settled: 5": "settled: 2",
            "mine_every_ms: 500": "mine_every_ms: 500, hold_blocks_s: 1",
            "paid_within_s: 20": "paid_within_s: 10"})
        service = (SHIPPED / "payout/payout_service.py").read_text()
        (self.folder / "service.py").write_text(service)
        self.expect(0, *self.command, "--segments", 1)
        address = (self.out / "orders/00000001.txt").read_text().split()[0]
        (self.folder / "service.py").write_text(service.replace(
            "node.wait_for_coins()",
            f"node.wait_for_coins(); node.call('sendtoaddress', '{address}', '0.001')"))
        output = self.expect(1, *self.command, "--keep-passed", 1, "--stop-on-failure")
        self.assertIn(f"pays {address}, whose order was closed in segment 1", output)
        self.assertEqual(self.linked("result"), ["pass", "fail"])
        self.assertTrue((self.out / "segments/00000002.d/00000001.tar.gz").exists())

    def test_refused_orders(self) -> None:
        self.prepare("refused", "payout/careful.yaml", {
            "$ROULETTE_EXPERIMENTS/payout/payout_service.py": "runs/service.py",
            "accepted: [200]": "accepted: [200]\n        refused: [403]"})
        service = (SHIPPED / "payout/payout_service.py").read_text()
        paying = 'self.answer(200, {"txid": self.payouts.pay(body["id"], body["to"], body["btc"])})'
        self.assertIn(paying, service)
        (self.folder / "service.py").write_text(service.replace(paying, "self.answer(403, {})"))
        self.expect(2, *self.command, "--segments", 2)
        self.assertEqual(self.hook.events, [(1, "inconclusive"), (2, "inconclusive")])
        self.expect(0, "verify", self.out)

    def test_outage(self) -> None:
        self.prepare_signer("outage")
        working = self.file.read_text()
        refusing = working.replace('/sign"', '/closed"')
        self.file.write_text(refusing)
        self.assertIn("3 segments in a row", self.expect(2, *self.command), "it never worked")
        self.file.write_text(working)
        self.expect(0, *self.command, "--segments", 1)
        self.file.write_text(refusing)
        self.expect(2, *self.command, "--segments", 4)
        self.assertEqual(self.linked("result"), ["error"] * 3 + ["pass"] + ["error"] * 4)
        self.assertEqual([one for one in self.hook.events if "stopped" in one], [(3, "stopped")])


class Chain(unittest.TestCase):
    """Works on copies of what Canary.test_lifecycle left."""

    made = FIXTURE / "canary-lifecycle"

    def copy(self) -> None:
        self.out = fresh_runs("canary-chain") / "out"
        shutil.copytree(self.made / "out", self.out, ignore=shutil.ignore_patterns("segments"))

    def rewrite(self, segment: int, sign: bool = True, **changes: object) -> None:
        """As an operator who has the key would."""
        file = link_file(self.out, segment)
        envelope, changed = json.loads(file.read_text()), statement(file)
        changed["predicate"].update(changes)
        payload, kind = json.dumps(changed), envelope["payloadType"]
        envelope["payload"] = base64.b64encode(payload.encode()).decode()
        if sign:
            file.write_text(f"DSSEv1 {len(kind)} {kind} {len(payload)} {payload}")
            envelope["signatures"][0]["sig"] = base64.b64encode(subprocess.check_output(
                ["openssl", "pkeyutl", "-sign", "-rawin", "-inkey", self.made / "key.pem",
                 "-in", file])).decode()
        file.write_text(json.dumps(envelope, separators=(",", ":")) + "\n")

    def remove(self, pattern: str) -> None:
        for file in self.out.glob(pattern):
            file.unlink()

    def damage_bundle(self) -> None:
        file = bundle_file(self.out, 5)
        file.write_bytes(file.read_bytes()[:-100])
        self.rewrite(5, bundle=sha256(file))

    def verify(self, code: int, words: str, *flags: object) -> None:
        done = roulette("verify", self.out, *flags)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.assertIn(words, done.stdout)

    def test_intact(self) -> None:
        self.copy()
        head = sha256(link_file(self.out, 5))
        self.verify(0, "segment 1: fail", "--trust", self.made / "key.pem", "--head", head)
        self.verify(0, '"pruned": 1', "--json")
        self.verify(1, "not by the trusted key", "--trust", "SHA256:" + "0" * 64)
        self.remove("chain/*5.*")
        self.verify(2, "a bundle and no link")
        self.remove("bundles/*5.*")
        self.verify(1, "cut off", "--head", head)

    def second_verifier(self, code: int, words: str) -> None:
        done = subprocess.run([sys.executable, "-I", ROOT / "tools/verify_bundle.py", self.out],
                              capture_output=True, text=True, timeout=60 * PATIENCE)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.assertIn(words, done.stdout)

    def test_second_verifier(self) -> None:
        self.copy()
        for verify in (self.verify, self.second_verifier):
            verify(0, "segment 2: the experiment changed")
        self.rewrite(5, ended=0)
        self.second_verifier(1, "only marks the start")

    def test_falsified(self) -> None:
        cases: list[tuple[str, Callable[[], object]]] = [
            ("has a gap", lambda: self.remove("*/*1.*")),
            ("has no link", lambda: self.remove("*/0*")),
            ("was cut off", lambda: self.remove("chain/*[45].*")),
            ("out of order", lambda: shutil.copy(link_file(self.out, 3), link_file(self.out, 2))),
            ("not the name", lambda: (self.out / "chain/3.dsse.json").touch()),
            ("only marks the start", lambda: shutil.copy(
                self.made / "out/segments/00000001.d/started.dsse.json", link_file(self.out, 1))),
            ("forks", lambda: self.rewrite(2, reason="another")),
            ("another chain", lambda: self.rewrite(5, chain="0" * 32)),
            ("not signed by", lambda: self.rewrite(5, sign=False, reason="another")),
            ("not a valid link", lambda: self.rewrite(5, pruned_through=5)),
            ("claims a pass", lambda: self.rewrite(5, bundle="")),
            ("claims a pass", lambda: self.rewrite(5, alarms=1)),
            ("says pass, its records fail", lambda: self.rewrite(1, result="pass", alarms=0)),
            ("says error, its records fail", lambda: self.rewrite(1, result="error")),
            ("another signer, run or seed", lambda: self.rewrite(5, seed=1)),
            ("segment 1: its bundle is missing", lambda: self.remove("bundles/*1.*")),
            ("segment 5: its bundle is missing", lambda: self.remove("bundles/*5.*")),
            ("not the one that its link names",
             lambda: shutil.copy(bundle_file(self.out, 5), bundle_file(self.out, 1))),
            ("NOT AUTHENTIC  segment 5", self.damage_bundle),
        ]
        for words, falsify in cases:
            with self.subTest(words):
                self.copy()
                falsify()
                self.verify(1, words)


if __name__ == "__main__":
    main()
