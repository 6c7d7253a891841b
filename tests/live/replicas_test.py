"""Two replicas of a payout service behind HAProxy, and a tap that carries Redis.

Invariant: the replicas share their database, so a careless one pays twice only if the replica that
sent the payment is killed. No run of careless replicas passes.
"""
import json
import re
import subprocess
import sys
import unittest

from ports import free_ports
from run_tool import PATIENCE, ROOT, TOOL, fresh_runs, main, reasons_of, records, run_folder

SERVICE = str(ROOT / "chaos/experiments/payout/payout_service.py")
COOKIE = "node/regtest/.cookie"
HAPROXY = """global
  maxconn 100
defaults
  mode http
  timeout connect 60s
  timeout client 120s
  timeout server 120s
  retries 0
frontend in
  bind {front}
  use_backend payments if METH_POST
  default_backend status
backend payments
  balance roundrobin
  server one {payout-1}
  server two {payout-2} {standby}
backend status
  server one {payout-1}
"""
EGRESS = """global
  maxconn 100
listen out
  timeout connect 60s
  timeout client 120s
  timeout server 120s
  bind {egress}
  server tap {tap}
"""


def kill(target, point="rpc.sendrawtransaction.answer.before", **more):
    return {"target": target, "trigger": {"point": point}, "signal": "SIGKILL", **more}


class Replicas(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs("replicas-" + self.id().rsplit(".", 1)[-1])
        names = "node tap front payout-1 payout-2 egress redis redis-tap idle-tap".split()
        self.port = dict(zip(names, map(str, free_ports(len(names)))))
        self.at = {name: "127.0.0.1:" + port for name, port in self.port.items()}
        self.parts, self.taps = {}, {"rpc": {"listen": self.at["tap"], "to": self.at["node"]}}
        self.add("node", TOOL, "node", "node", "--port", self.port["node"])

    def add(self, name, *command):
        self.parts[name] = {"command": command, "ready": {"tcp": self.at[name]}}

    def add_haproxy(self, name, config, **more):
        (self.folder / f"{name}.cfg").write_text(config.format(**self.at, **more))
        self.add(name, str(ROOT / "build/haproxy/usr/sbin/haproxy"), "-db", "-f", f"{name}.cfg")

    def tool(self, *words):
        return subprocess.run([TOOL, *map(str, words)], cwd=self.folder, text=True,
                              capture_output=True, timeout=200 * PATIENCE,
                              stdin=subprocess.DEVNULL)

    def run_it(self, order, faults, standby=False, node="tap", seconds=12):
        """With `standby`, payout-2 gets no request."""
        self.add_haproxy("front", HAPROXY, standby="backup" if standby else "")
        for name in ("payout-1", "payout-2"):
            self.add(name, sys.executable, SERVICE, order, "--port", self.port[name], "--node",
                     self.at[node], "--cookie", COOKIE, "--books", "books.sqlite")
        url = f"http://{self.at['front']}/payouts"
        body = {"id": "{id}", "to": "{address}", "btc": "{amount_btc}"}
        system = {"chain": {"rpc": "http://" + self.at["node"], "cookie": COOKIE,
                            "hold_blocks_s": 4},
                  "parts": self.parts, "taps": self.taps,
                  "payment": {"request": {"url": url, "body": body}, "accepted": [200],
                              "status": {"url": url + "/{id}", "paid": {"/state": "done"}},
                              "paid_within_s": 10}}
        load = {"clients": 1, "rate_per_s": 0, "duration_s": seconds, "undisturbed_s": 1,
                "think_ms": 300}
        (self.folder / "e.yaml").write_text(json.dumps({
            "title": "Replicas", "description": "Two replicas behind HAProxy.",
            "extensions": [{"name": "quorum-roulette", "version": 1, "system": system,
                            "workload": load, "faults": faults}]}))
        self.done = self.tool("run", "e.yaml", "--runs", "runs", "--json")
        self.assertTrue(self.done.stdout, self.done.stderr)
        self.verdict = json.loads(self.done.stdout)
        self.run_dir = run_folder(self.folder / "runs")
        self.faults = records(self.run_dir / "faults.ndjson")
        self.senders = [line.get("sender") for line in records(self.run_dir / "state/taps.ndjson")
                        if line.get("fate") == "held"]
        return self.verdict["verdict"]

    def relations(self):
        return [(f["victim"], f["sender"], f["sender_relation"]) for f in self.faults]

    def test_idle_replica(self):
        verdict = self.run_it("careless", [kill({"part": "payout-2"})], standby=True)
        self.assertEqual((verdict, self.done.returncode), ("inconclusive", 2), self.done.stderr)
        self.assertFalse(self.faults[0]["fired"])
        judged = self.faults[0]["let_pass"]
        self.assertEqual(set(self.senders[:judged]), {"payout-1"})
        # The end of the load releases a message, whose sender may hang up before it is traced.
        self.assertIn(self.senders[judged:], ([], ["payout-1"], [""]))
        (cause,), = [one["causes"] for one in reasons_of(self.verdict)
                     if one["code"] == "fault-did-not-happen"]
        self.assertEqual(cause["code"], "reason-recorded")
        self.assertRegex(cause["arguments"]["why"], "from part payout-1.*`target: sender`")

    def test_named_replica(self):
        self.assertEqual(self.run_it("careless", [kill({"part": "payout-2"})]), "fail",
                         self.done.stderr)
        self.assertEqual(self.relations(), [("payout-2", "payout-2", "victim")])
        self.assertEqual(self.verdict["findings"][0]["code"], "paid-twice")

    def test_sender_behind_proxy(self):
        self.add_haproxy("egress", EGRESS)
        self.assertEqual(self.run_it("careless", [kill("sender")], standby=True, node="egress"),
                         "fail", self.done.stderr)
        self.assertEqual(self.relations(), [("payout-1", "payout-1", "victim")])
        planned = self.tool("run", "e.yaml", "--dry-run")
        self.assertEqual(planned.returncode, 0, planned.stderr)
        self.assertIn("(sender)", planned.stdout)

    def test_careful(self):
        """Also beside a tap that nothing uses."""
        self.taps["idle"] = {"listen": self.at["idle-tap"], "to": self.at["node"]}
        faults = [kill({"part": "payout-2"}), kill("sender")]
        self.assertEqual(self.run_it("careful", faults, seconds=30), "pass", self.done.stderr)
        named, chosen = self.relations()
        self.assertEqual(named, ("payout-2", "payout-2", "victim"))
        self.assertEqual(chosen, (self.senders[-1], self.senders[-1], "victim"))
        self.assertIn("tap idle saw no traffic", self.done.stderr)
        again = self.tool("judge", self.run_dir, "--json")
        self.assertEqual(json.loads(again.stdout), self.verdict, again.stderr)

    def test_intended(self):
        faults = [kill({"part": "payout-2"}, other_instance=True)]
        self.assertEqual(self.run_it("careful", faults, standby=True), "pass", self.done.stderr)
        self.assertEqual(self.relations(), [("payout-2", "payout-1", "other-instance-intended")])

    def test_redis(self):
        """A fault at a command that nobody sends says what was sent; the others are injected."""
        # Debian's redis-tools has the server's program under another name, and starts no service.
        self.add("redis", "bash", "-c", 'exec -a redis-server redis-check-rdb "$@"', "-",
                 "--bind", "127.0.0.1", "--port", self.port["redis"], "--save", "")
        self.taps["redis-tap"] = {"listen": self.at["redis-tap"], "to": self.at["redis"]}
        self.parts["counter"] = {"command": [
            "sh", "-c", f"while sleep 0.5; do redis-cli -p {self.port['redis-tap']} PING; "
                        "done >pings"]}
        faults = [kill({"part": "payout-1"}, "redis-tap.set.request.before"),
                  {"target": {"tap": "redis-tap"}, "do": "delay", "delay_ms": 50,
                   "trigger": {"point": "redis-tap.PING.answer.before"}},
                  kill({"part": "redis"})]
        self.assertEqual(self.run_it("careful", faults), "inconclusive", self.done.stderr)
        waiting, delay, database = sorted(self.faults, key=lambda fault: fault["rule"])
        self.assertEqual((waiting["fired"], delay["proven"]), (False, True))
        self.assertEqual((database["proven"], database["sender_relation"]), (True, "other-program"))
        self.assertIn("redis-tap.ping.request.before", " ".join(self.verdict["reasons"]))
        self.assertNotIn("saw no traffic", self.done.stderr)
        self.assertTrue(re.search("^PONG$", (self.folder / "pings").read_text(), re.MULTILINE))


if __name__ == "__main__":
    main()
