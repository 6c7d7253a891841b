"""Taps beside a payout service on another host, over a real sshd. It needs no Kubernetes.

Invariant: all traffic stays inside the namespaces of ssh_hosts.
"""
import json
import unittest

from cluster import ON_ALL_ADDRESSES  # makes the others importable
import hidden_bugs_test
import ssh_hosts
from run_tool import records, wait_for
from system_test import PYTHON, SERVICE

ANSWER = {"point": "node-rpc.sendrawtransaction.answer.before", "occurrence": 2}
KILL_SENDER = {"target": "sender", "trigger": ANSWER, "signal": "SIGKILL"}


class OnHost(hidden_bugs_test.Service):
    node_flags = ["-rpcbind=0.0.0.0", "-rpcallowip=10.77.0.0/24"]

    def setUp(self):
        self.hosts = self.enterContext(ssh_hosts.Hosts(["a"]))
        self.host = self.hosts["a"]
        super().setUp()
        self.split_coin(50)
        self.ready_port = self.port
        self.server = f"{ssh_hosts.GATEWAY}:{self.rpc_port}"

    def service_words(self, order, node):
        return [PYTHON, "-c", ON_ALL_ADDRESSES, str(SERVICE), order, "--port", str(self.port),
                "--node", node, "--cookie", str(self.node.cookie),
                "--books", str(self.folder / "books.sqlite")]

    def run_with(self, command, tap, faults, **more):
        url = f"http://{self.host.address}:{self.port}/payouts"
        system = {
            "hosts": self.hosts.plan(),
            "chain": {"rpc": self.node.url, "cookie": str(self.node.cookie), "mine_every_ms": 500,
                      "confirmations": 1, "hold_blocks_s": 4},
            "parts": {"payout": {"host": "a", "command": command, "returns_within_ms": 60000,
                                 "ready": {"tcp": f"127.0.0.1:{self.ready_port}"}}},
            "taps": {"node-rpc": {"beside": "payout", "to": self.server, **tap}},
            "payment": {
                "request": {"url": url,
                            "body": {"id": "{id}", "to": "{address}", "btc": "{amount_btc}"}},
                "accepted": [200], "status": {"url": url + "/{id}", "paid": {"/state": "done"}},
                "paid_within_s": 30}}
        path = self.folder / "experiment.yaml"
        path.write_text(json.dumps({"title": "t", "description": "d", "extensions": [{
            "name": "quorum-roulette", "version": 1, "seed": 1, "system": system, "faults": faults,
            "workload": {"clients": 1, "rate_per_s": 0, "duration_s": 8, "undisturbed_s": 2,
                         "think_ms": 300}, "floor": {"settled": 3, "kills": 0}, **more}]}))
        done, verdict = self.verdict_of(path)
        self.assertEqual(self.host.run(["nft", "list", "tables"]), "")
        return done, verdict

    def test_configured_service_pays_twice(self):
        listen = f"127.0.0.1:{self.tap_port}"
        done, verdict = self.run_with(self.service_words("careless", listen), {"listen": listen},
                                      [KILL_SENDER], observe=True)
        self.assertEqual((verdict["verdict"], verdict["faults"]["proven"]), ("fail", 1),
                         done.stderr)
        answers = [one["fate"] for one in records(self.run_dir / "state/taps.ndjson")
                   if one.get("answer") and "sendrawtransaction" in one["method"]]
        self.assertEqual(answers.count("held"), 1)
        senders = {one["sender"] for one in records(self.run_dir / "state/observed.ndjson")
                   if one["record"] == "message"}
        self.assertEqual(senders, {"payout"})

    def test_redirected_service_meets_faults(self):
        """A bystander's connection from before the run cannot bypass the tap."""
        bystander = self.host.start([PYTHON, "-c", f"""
import socket, time
old = socket.create_connection(({ssh_hosts.GATEWAY!r}, {self.rpc_port}))
old.sendall(b"POST /")
open({str(self.folder / "connected")!r}, "w")
try:
    while not time.sleep(0.2): old.sendall(b"x")
except ConnectionError: exit(7)"""])
        wait_for((self.folder / "connected").exists, 10, "the bystander has connected")
        at_tap = {"target": {"tap": "node-rpc"}, "trigger": ANSWER}
        done, verdict = self.run_with(self.service_words("careful", self.server), {}, [
            at_tap | {"do": "lose-answer"},
            at_tap | {"do": "partition", "for_ms": 400, "trigger": ANSWER | {"occurrence": 3}}])
        self.assertEqual((verdict["verdict"], verdict["faults"]["proven"]), ("pass", 2),
                         done.stderr)
        self.assertEqual(bystander.poll(), 7)

    def test_another_program_of_the_host_is_not_the_sender(self):
        """The part is an idle bystander. Killing it at the service's message proves nothing."""
        self.host.start(self.service_words("careless", self.server))
        self.ready_port = self.tap_port
        idle = [PYTHON, "-m", "http.server", "-b", "127.0.0.1", str(self.ready_port)]
        done, verdict = self.run_with(idle, {}, [KILL_SENDER | {"target": {"part": "payout"}}])
        self.assertEqual((verdict["verdict"], verdict["faults"]["proven"]), ("inconclusive", 0))
        self.assertIn("could not be traced to a part", done.stderr)


def load_tests(*_):
    """Only the fixture is inherited. The base class's tests are in the suite."""
    return unittest.TestSuite(OnHost(name) for name in vars(OnHost) if name.startswith("test_"))


if __name__ == "__main__":
    ssh_hosts.main()
