"""Faults on a payout service whose node answers a broadcast later than the next block comes."""
import http.client
import http.server
import threading
import time

from hidden_bugs_test import SHORT_HOLD, Service
from run_tool import main, records

ANSWER_S = 1.5


class SlowAnswers(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        asked = self.rfile.read(int(self.headers["Content-Length"]))
        node = http.client.HTTPConnection("127.0.0.1", self.server.node_port)
        node.request("POST", self.path, asked, {"Authorization": self.headers["Authorization"]})
        answer = node.getresponse()
        body = answer.read()
        node.close()
        if b"sendrawtransaction" in asked:
            time.sleep(ANSWER_S)
        self.send_response(answer.status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *words):
        pass


class SlowNode(Service):
    def verdict_behind_slow_node(self, kind, faults=None):
        self.split_coin(50)
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), SlowAnswers)
        server.node_port, port = self.rpc_port, server.server_address[1]
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        changes = [SHORT_HOLD, ("duration_s: 10", "duration_s: 15"),
                   (f'to: "127.0.0.1:{self.rpc_port}"', f'to: "127.0.0.1:{port}"')]
        done, verdict = self.verdict_of(self.prepare(kind, changes, faults, port))
        self.assertEqual(verdict["faults"]["proven"], 1, done.stderr)
        return done, verdict

    def test_pays_twice(self):
        self.check_paid_twice(*self.verdict_behind_slow_node("ignores-mempool"))

    def test_passes(self):
        done, verdict = self.verdict_behind_slow_node("reads-mempool")
        self.assertEqual(verdict["verdict"], "pass", done.stderr)
        (fault,) = records(self.run_dir / "faults.ndjson")
        around_kill = {hold["cause"] for event in records(self.run_dir / "events.ndjson")
                       for hold in event.get("holds", [])
                       if hold["from_us"] <= fault["proof"]["reaped_us"] + 500_000 and
                       hold["to_us"] >= fault["proof"]["sent_us"]}
        self.assertEqual(around_kill, {"blocks", "message"})

    def test_early_fault(self):
        done, verdict = self.verdict_behind_slow_node(
            "reads-mempool",
            [{"target": {"part": "payout"}, "trigger": {"at_ms": 100}, "signal": "SIGKILL"}])
        self.assertEqual(verdict["verdict"], "pass", done.stderr)
        (fault,) = records(self.run_dir / "faults.ndjson")
        (began,) = [one["t_us"] for one in records(self.run_dir / "events.ndjson")
                    if one["event"] == "phase" and one["name"] == "undisturbed"]
        self.assertGreater(fault["proof"]["sent_us"] - began, ANSWER_S * 1e6)


if __name__ == "__main__":
    main()
