"""A careless payout service on another host does the work, and the file names an idle local one.

Invariant: a kill of the idle service at the other's message is never a pass, however the two hosts
are connected.
"""
import json
import shlex
import shutil
import subprocess
import sys
import unittest

import ssh_hosts
from run_tool import PATIENCE, ROOT, TOOL, fresh_runs, records, run_folder

SERVICE = str(ROOT / "chaos/experiments/payout/payout_service.py")
COOKIE = "node/regtest/.cookie"
NODE, TAP, API, IDLE, RELAY = 18443, 18500, 18081, 18082, 18600
# The hosts share their process table. On a real host the run could not see the service's program.
UNSEEN = [sys.executable, "-c", f"import runpy; runpy.run_path({SERVICE!r}, run_name='__main__')"]
# A relay that the tool does not know by name: HOST PORT TARGET_HOST TARGET_PORT.
FORWARDER = """
import asyncio, sys
from contextlib import closing
async def copy(reader, writer):
    with closing(writer):
        while data := await reader.read(65536):
            writer.write(data)
async def serve(reader, writer):
    with closing(writer):  # also if the target refuses, or its client would wait for a timeout
        answers, requests = await asyncio.open_connection(*sys.argv[3:])
        await asyncio.gather(copy(reader, requests), copy(answers, writer))
async def main():
    await (await asyncio.start_server(serve, *sys.argv[1:3])).serve_forever()
asyncio.run(main())
"""
GATEWAY = """global
  maxconn 20
listen in
  mode http
  timeout connect 60s
  timeout client 60s
  timeout server 60s
  option http-server-close
  bind {}
  server far {}
"""


def local(port):
    return f"127.0.0.1:{port}"


class Tunnels(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs("tunnels-" + self.id().rsplit(".", 1)[-1])
        self.hosts = self.enterContext(ssh_hosts.Hosts(["far"]))
        self.far = self.hosts["far"]
        self.parts = {
            "node": {"command": [TOOL, "node", "node", "--port", str(NODE)],
                     "ready": {"tcp": local(NODE)}},
            "idle": {"command": [sys.executable, SERVICE, *self.flags(IDLE, local(NODE))],
                     "ready": {"tcp": local(IDLE)}}}
        self.taps = {"rpc": {"listen": local(TAP), "to": local(NODE)}}
        self.addCleanup(subprocess.run, [TOOL, "tap", "stop", local(TAP)], capture_output=True)
        self.point = "rpc.sendrawtransaction.answer.before"

    def flags(self, port, node):
        return ["careless", "--port", str(port), "--node", node, "--cookie",
                str(self.folder / COOKIE), "--books", str(self.folder / "books.sqlite")]

    def start_far(self, node):
        """It listens only once the node runs, so a part waits for it."""
        self.far.start([*UNSEEN, *self.flags(API, node), "--listen", "0.0.0.0"],
                       stdout=subprocess.DEVNULL)
        self.parts["wait"] = {"command": ["sleep", "600"], "ready": {"command": [
            "bash", "-c", f": </dev/tcp/{self.far.address}/{API}"]}}

    def ssh(self, *forwards):
        return ["ssh", "-N", "-F", "/dev/null", "-i", str(self.hosts.identity), "-o",
                f"UserKnownHostsFile={self.hosts.known_hosts}", *forwards,
                f"{ssh_hosts.USER}@{self.far.address}"]

    def forwarder(self, *addresses):
        (self.folder / "forward.py").write_text(FORWARDER)
        return [sys.executable, str(self.folder / "forward.py"), *map(str, addresses)]

    def start_unlisted(self, command):
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

    def tap_in_front(self, when):
        """The far service reaches the node through a tunnel without a tap."""
        self.start_unlisted(self.ssh("-R", f"{NODE}:{local(NODE)}", "-L", f"{API}:{local(API)}"))
        self.start_far(local(NODE))
        self.taps = {"front": {"listen": local(TAP), "to": local(RELAY)}}
        self.point = f"front.post:/payouts.{when}.before"

    def forward_api(self):
        self.start_unlisted(self.forwarder("127.0.0.1", API, self.far.address, API))

    def check_not_passed(self, api=API):
        url = f"http://{local(api)}/payouts"
        body = {"id": "{id}", "to": "{address}", "btc": "{amount_btc}"}
        system = {"chain": {"rpc": f"http://{local(NODE)}", "cookie": COOKIE, "hold_blocks_s": 2},
                  "parts": self.parts, "taps": self.taps,
                  "payment": {"request": {"url": url, "body": body}, "accepted": [200],
                              "status": {"url": url + "/{id}", "paid": {"/state": "done"}},
                              "paid_within_s": 10}}
        load = {"clients": 1, "rate_per_s": 0, "duration_s": 10, "undisturbed_s": 1,
                "think_ms": 400}
        fault = {"target": {"part": "idle"}, "trigger": {"point": self.point}, "signal": "SIGKILL"}
        (self.folder / "e.yaml").write_text(json.dumps({
            "title": "Tunnel", "description": "The service that pays is on another host.",
            "extensions": [{"name": "quorum-roulette", "version": 1, "system": system,
                            "workload": load, "faults": [fault]}]}))
        done = subprocess.run([TOOL, "run", "e.yaml", "--runs", "runs", "--json"], cwd=self.folder,
                              text=True, capture_output=True, timeout=150 * PATIENCE,
                              stdin=subprocess.DEVNULL)
        self.assertTrue(done.stdout, done.stderr)
        self.assertEqual((json.loads(done.stdout)["verdict"], done.returncode),
                         ("inconclusive", 2), done.stderr)
        line, = records(run_folder(self.folder / "runs") / "faults.ndjson")
        self.assertFalse(line.get("proven"), line)
        self.assertGreater(line["let_pass"], 0, line)
        self.assertIn("`other_instance: true`", line["why_not"])

    def test_reverse_tunnel(self):
        self.start_unlisted(self.ssh("-R", f"{TAP}:{local(TAP)}"))
        self.start_far(local(TAP))
        self.forward_api()
        self.check_not_passed()

    def test_tunnel_that_also_carries_the_load(self):
        self.start_unlisted(self.ssh("-R", f"{TAP}:{local(TAP)}", "-L", f"{API}:{local(API)}"))
        self.start_far(local(TAP))
        self.check_not_passed()

    def test_relay_that_is_a_part(self):
        relay = self.forwarder(ssh_hosts.GATEWAY, RELAY, "127.0.0.1", TAP)
        self.parts["relay"] = {"command": relay}
        self.start_far(f"{ssh_hosts.GATEWAY}:{RELAY}")
        self.forward_api()
        self.check_not_passed()

    def test_relay_behind_a_tunnel(self):
        self.parts["relay"] = {"command": self.forwarder("127.0.0.1", RELAY, "127.0.0.1", TAP)}
        self.start_unlisted(self.ssh("-R", f"{TAP}:{local(RELAY)}"))
        self.start_far(local(TAP))
        self.forward_api()
        self.check_not_passed()

    def test_unknown_tunnel_that_is_a_part(self):
        renamed = shutil.copy(shutil.which("ssh"), self.folder / "dialer")
        arguments = self.ssh("-R", f"{TAP}:{local(TAP)}")[1:]
        self.parts["tunnel"] = {"command": [str(renamed), *arguments]}
        self.start_far(local(TAP))
        self.forward_api()
        self.check_not_passed()

    def test_tunnel_that_the_idle_service_starts(self):
        self.parts["relay"] = {"command": self.forwarder("127.0.0.1", RELAY, "127.0.0.1", TAP)}
        tunnel, idle = self.ssh("-R", f"{TAP}:{local(RELAY)}"), self.parts["idle"]
        idle["command"] = ["sh", "-c", f"{shlex.join(tunnel)} & exec {shlex.join(idle['command'])}"]
        self.start_far(local(TAP))
        self.forward_api()
        self.check_not_passed()

    def test_tap_before_a_relay_and_a_tunnel(self):
        self.tap_in_front("answer")
        self.parts["relay"] = {"command": self.forwarder("127.0.0.1", RELAY, "127.0.0.1", API)}
        self.check_not_passed(api=TAP)

    def test_tap_between_a_gateway_and_a_tunnel(self):
        self.tap_in_front("answer")
        self.taps["front"]["to"] = local(API)
        self.parts["gateway"] = {"command": self.forwarder("127.0.0.1", RELAY, "127.0.0.1", TAP)}
        self.check_not_passed(api=RELAY)

    def test_tap_before_a_gateway_that_has_not_connected(self):
        self.tap_in_front("request")
        config = self.folder / "gateway.cfg"
        config.write_text(GATEWAY.format(local(RELAY), f"{self.far.address}:{API}"))
        self.start_unlisted([ROOT / "build/haproxy/usr/sbin/haproxy", "-db", "-f", config])
        self.check_not_passed(api=TAP)


if __name__ == "__main__":
    ssh_hosts.main()
