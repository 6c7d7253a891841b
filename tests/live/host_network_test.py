"""Network faults of parts on hosts, over a real sshd (docs/guides/network-faults.md).

To look at a fault with traffic of its own, a test drives the agent directly, so that the fault
lasts until it has looked.
"""
import contextlib
import json
import os
import re
import signal
import socket
import subprocess
import sys
import threading
import time
import unittest

import run_tool
import spread_signer
import ssh_hosts
from ssh_hosts import wait_for

ECHO_PORT, SILENCE_S, BULK_BYTES = 7007, 0.2, 100_000
OWN_V6, VICTIM_V6 = "fd77::fe", "fd77::3"
# Echoes TCP and UDP. It prints each datagram, and sends one back every 50 ms once it had one.
ECHO = f"""
import socket, threading, time
def start(work, *given): threading.Thread(target=work, args=given).start()
def echo(peer):
    while data := peer.recv(65536): peer.sendall(data)
def beat(to):
    while not time.sleep(0.05):
        try: udp.sendto(b"beat", to)
        except OSError: pass
def note():
    data, to = udp.recvfrom(99); start(beat, to)
    while True: print(udp.recv(99).decode(), flush=True)
udp = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM); udp.bind(("::", {ECHO_PORT})); start(note)
tcp = socket.create_server(("::", {ECHO_PORT}), family=socket.AF_INET6, dualstack_ipv6=True)
while True: start(echo, tcp.accept()[0])
"""
# Keeps a connection to the echo server at its argument, and uses it every 20 ms.
TALKER = f"""
import os, socket, sys, time
line = socket.create_connection((sys.argv[1], {ECHO_PORT}))
if os.fork(): os.execv(sys.argv[2], sys.argv[2:])
while not time.sleep(0.02): line.send(b"x"); line.recv(1)
"""
# Sends a datagram to its argument every 20 ms. Both scripts then become the rest of their words.
BEACON = f"""
import os, socket, sys, time
udp = socket.socket(type=socket.SOCK_DGRAM); udp.bind(("", {ECHO_PORT}))
if os.fork(): os.execv(sys.argv[2], sys.argv[2:])
while not time.sleep(0.02):
    try: udp.sendto(b"x", (sys.argv[1], {ECHO_PORT}))
    except OSError: pass
"""
KINDS = ("partition", "outbound-partition", "inbound-partition", "network-delay",
         "connection-reset", "black-hole")  # in the order of NetworkAction


def exchange(connection, limit_s, data=b"x"):
    try:
        connection.settimeout(limit_s)
        connection.sendall(data)
        with connection.makefile("rb") as stream:
            return "echo" if stream.read(len(data)) == data else "damaged"
    except TimeoutError:
        return "no data"
    except ConnectionError:
        return "reset"


def attempt(address, open_s=SILENCE_S, data_s=SILENCE_S, data=b"x"):
    try:
        with socket.create_connection((address, ECHO_PORT), open_s) as connection:
            return exchange(connection, data_s, data)
    except TimeoutError:
        return "no connection"
    except ConnectionError:
        return "reset"


def tables(host):
    return re.findall(r"roulette_\w+", host.run(["nft", "list", "tables"]))


def fault(kind, at_ms=1000, for_ms=2000, **more):
    return {"target": {"host": "c"}, "trigger": {"at_ms": at_ms}, "do": kind, "for_ms": for_ms,
            **more}


class NetworkTest(unittest.TestCase):
    def setUp(self):
        self.folder = run_tool.fresh_runs("host-network-" + self.id().rsplit(".", 1)[-1])
        self.runs = self.folder / "runs"

    def group(self, plan, addresses):
        parts = {name: {"host": host, "ready": {"http": f"http://127.0.0.1:{port}/health"},
                        "command": spread_signer.command(sys.executable, n, addresses, self.folder)}
                 for n, (name, host, port)
                 in enumerate(zip(spread_signer.NAMES, "abc", spread_signer.PORTS), 1)}
        return {"hosts": plan, "parts": parts, "signing": spread_signer.signing(addresses)}

    def file(self, faults, duration_s=3, **more):
        path = self.folder / "experiment.yaml"
        path.write_text(json.dumps({
            "title": "Network faults on hosts", "description": "The group continues to sign.",
            "extensions": [{"name": "quorum-roulette", "version": 1, "seed": 1, **more,
                            "system": self.system, "faults": faults, "workload": {
                                "rate_per_s": 5, "duration_s": duration_s, "undisturbed_s": 1}}]},
            indent=1))
        return path


class OnHosts(NetworkTest):
    def setUp(self):
        super().setUp()
        self.hosts = self.enterContext(ssh_hosts.Hosts(["a", "b", "c"]))
        self.victim = self.hosts["c"]
        self.system = self.group(self.hosts.plan(), [host.address for host in self.hosts])

    def start(self, faults, duration_s=3, **more):
        path = self.file(faults, duration_s, **more)
        self.tool = self.enterContext(
            run_tool.Tool(self.folder, "run", path, "--runs", self.runs, "--json"))

    def start_in_turn(self, faults):
        for one in faults:
            del one["trigger"]
        self.start(faults, 300, sequence={})

    def give_child(self, part, script, address):
        self.system["parts"][part]["command"][:0] = [sys.executable, "-c", script, address]

    def finish(self):
        """(the verdict, what was seen of each fault)"""
        self.tool.process.wait(60 * run_tool.PATIENCE)
        self.assertEqual([tables(host) for host in self.hosts], [[], [], []])
        self.assertTrue(self.tool.out_path.read_text(), self.tool.errors())
        self.run_folder = next(f for f in self.runs.iterdir() if f.is_dir() and not f.is_symlink())
        return (json.loads(self.tool.out_path.read_text()),
                [one["proof"]["seen"]
                 for one in run_tool.records(self.run_folder / "faults.ndjson")])

    def wait_for_rules(self):
        def found():
            self.assertIsNone(self.tool.process.poll(), self.tool.errors())
            rules = self.victim.run(["nft", "list", "ruleset"])
            return re.search(f"{ssh_hosts.GATEWAY}(?! tcp)", rules)
        wait_for(found, "the rules of a fault")

    def start_echo(self, host=None):
        host = host or self.victim
        self.heard = self.folder / "heard"
        with open(self.heard, "w") as heard:
            host.start([sys.executable, "-c", ECHO], stdout=heard, stderr=subprocess.DEVNULL)
        wait_for(lambda: attempt(host.address) == "echo", "the echo server")


class Agent:
    """`roulette agent` on a host, with a lease that is renewed until it is closed."""

    def __init__(self, host):
        self.process = host.start([run_tool.TOOL, "agent"], stdin=subprocess.PIPE,
                                  stdout=subprocess.PIPE, text=True)
        self.process.stdout.readline()
        self.send({"hello": 1, "folder": str(host.temporary / "roulette-agent.test"), "nft": []})
        self.closed = threading.Event()
        self.renewer = threading.Thread(target=self.renew)
        self.renewer.start()

    def send(self, message):
        os.write(self.process.stdin.fileno(), json.dumps(message).encode() + b"\n")

    def renew(self):
        while not self.closed.wait(0.5):
            self.send({"renew": 0})

    def ask(self, operation, **arguments):
        self.send({"id": 1, "service": "network", "operation": operation,
                   "arguments": {"key": "test", **arguments}})
        return next(one for one in map(json.loads, self.process.stdout) if "id" in one)

    def apply(self, kind, length_s):
        """Against the test's own addresses."""
        return self.ask("apply", side={
            "action": KINDS.index(kind), "addresses": [ssh_hosts.GATEWAY, OWN_V6],
            "length_us": length_s * 10**6, "delay_us": 80_000, "jitter_us": 20_000, "seed": 1,
            "counts_all": False, "ports": [ECHO_PORT], "all_but": False, "pod_uid": "",
            "kubelet_port": 0, **dict.fromkeys(("kubelet", "ssh", "uplinks", "pods"), [])})

    def close(self):
        self.closed.set()
        self.renewer.join()
        self.process.kill()
        self.process.communicate()


class Kinds(OnHosts):
    def datagrams(self, word, inbound_s, outbound_s):
        """Whether one reaches the victim, and whether one comes from it, within these times."""
        self.udp.setblocking(False)
        try:
            while self.udp.recv(99):
                pass
        except BlockingIOError:
            self.udp.send(word.encode())
        self.udp.settimeout(outbound_s)
        try:
            came = bool(self.udp.recv(99))
        except TimeoutError:
            came = False
        end = time.monotonic() + inbound_s
        while not (arrived := word in self.heard.read_text()) and time.monotonic() < end:
            time.sleep(0.02)
        return arrived, came

    def is_delayed(self, address):
        began = time.monotonic()
        result = attempt(address, 10, 10, os.urandom(BULK_BYTES))
        return result, time.monotonic() - began >= 2 * (0.080 - 0.020)  # handshake and data

    def test_each_kind_takes_effect_and_heals(self):
        ssh_hosts.ip(f"address add {OWN_V6}/64 dev switch nodad")
        ssh_hosts.ip(f"address add {VICTIM_V6}/64 dev eth0 nodad", prefix=self.victim.command([]))
        self.start_echo()
        both = (self.victim.address, VICTIM_V6)
        self.udp = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        self.udp.connect((both[0], ECHO_PORT))
        self.udp.send(b"first")
        self.udp.settimeout(60)
        self.udp.recv(99)
        old = self.enterContext(socket.create_connection((both[0], ECHO_PORT)))
        looks = {
            "partition": (lambda: [attempt(a) for a in both], ["no connection"] * 2),
            "outbound-partition": (lambda: self.datagrams("one", 5, SILENCE_S), (True, False)),
            "inbound-partition": (lambda: self.datagrams("two", SILENCE_S, 5), (False, True)),
            "connection-reset": (lambda: [exchange(old, 5), *(attempt(a, 5) for a in both)],
                                 ["reset"] * 3),
            "black-hole": (lambda: [attempt(a, 5) for a in both], ["no data"] * 2),
            "network-delay": (lambda: [self.is_delayed(a) for a in both], [("echo", True)] * 2)}
        agent = self.enterContext(contextlib.closing(Agent(self.victim)))
        for kind, (look, expected) in looks.items():
            self.assertIn("result", agent.apply(kind, 600))
            self.assertEqual(look(), expected, kind)
            if kind == "outbound-partition":
                wait_for(lambda: re.search("packets [1-9]", self.victim.run(
                    ["nft", "list", "counters"])), "the victim to send")
            self.assertGreater(agent.ask("remove")["result"]["packets"], 0, kind)
            self.assertEqual([attempt(a, 10, 10) for a in both], ["echo"] * 2)

    def test_a_run_proves_each_kind_by_the_datagrams_of_a_child(self):
        del self.system["signing"]["request"]["urls"][1:]
        self.give_child("signer-1", BEACON, self.victim.address)
        self.give_child("signer-3", BEACON, self.hosts["a"].address)
        faults = {kind: fault(kind, for_ms=1500) for kind in KINDS}
        faults["network-delay"].update(delay_ms=40, jitter_ms=10)
        self.start_in_turn(list(faults.values()))
        verdict, seen = self.finish()
        self.assertEqual(verdict["faults"]["proven"], len(KINDS), self.tool.errors())
        for kind, one in zip(KINDS, seen):
            self.assertRegex(one["probe_after"][0], r"host c: ([34]) of \1 addresses answered")
            if kind == "network-delay":
                self.assertGreaterEqual(one["least_delay_us"], 30_000)
            else:
                self.assertIn("host c: 0 of", one["probe_during"][0])


class Verdicts(OnHosts):
    def test_a_group_at_three_sites_survives_a_partition(self):
        self.system["sites"] = {site: [name] for site, name
                                in zip(("east", "north", "west"), spread_signer.NAMES)}
        self.system["round_trip_ms"] = 80
        self.system["signing"]["objectives"]["outage_ms"] = 5000  # less than the partition lasts
        self.start([fault("partition", for_ms=6000, target={"site": "west"})], 8)
        verdict, (seen,) = self.finish()
        self.assertEqual(verdict["verdict"], "pass", self.tool.errors())
        self.assertGreater(seen["affected"], 0)
        sites = json.loads((self.run_folder / "environment.json").read_text())["sites"]
        self.assertEqual([one["measured_us"] >= 80_000 for one in sites], [True] * 3)
        self.verify_bundle()

    def verify_bundle(self):
        def call(*words):
            done = subprocess.run([*map(str, words)], text=True, capture_output=True, cwd=self.runs,
                                  env=dict(os.environ, XDG_CONFIG_HOME=self.folder))
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            return done.stdout
        call(run_tool.TOOL, "key", "new")
        call(run_tool.TOOL, "bundle", self.run_folder, "--out", "bundle.tar")
        trust = re.search("SHA256:[0-9a-f]{64}", call(run_tool.TOOL, "key", "show")).group()
        call(run_tool.TOOL, "verify", "bundle.tar", "--trust", trust)
        self.assertIn("verdict stated: pass;", call(
            sys.executable, "-B", "-I", run_tool.ROOT / "tools/verify_bundle.py", "bundle.tar",
            "--trust", trust))


class Doubts(OnHosts):
    def not_proven(self, code):
        """(the verdict, what was seen of each fault, the arguments of the causes with this code)"""
        verdict, seen = self.finish()
        self.assertEqual(verdict["verdict"], "inconclusive", self.tool.errors())
        causes = [cause["arguments"] for one in run_tool.reasons_of(verdict)
                  if one["code"] == "fault-not-proven"
                  for cause in one["causes"] if cause["code"] == code]
        self.assertTrue(causes, verdict["reasons"])
        return verdict, seen, causes

    def test_traffic_of_other_programs_proves_no_fault_and_no_distance(self):
        # Nobody knows the address of signer-3. Pings and ssh do not count either.
        addresses = [self.hosts["a"].address, self.hosts["b"].address, "127.0.0.1"]
        self.system = self.group(self.hosts.plan(), addresses)
        self.system["parts"]["signer-3"]["command"] = spread_signer.command(
            sys.executable, 3, ["127.0.0.1"] * 3, self.folder)
        del self.system["signing"]["request"]["urls"][1:]
        self.system.update(sites={"east": ["signer-1"], "west": ["signer-3"]}, round_trip_ms=10)
        self.hosts["a"].start([sys.executable, "-c", BEACON, self.victim.address, "/bin/true"])
        self.start_in_turn([fault("partition", for_ms=1000)])
        verdict, (seen,), _ = self.not_proven("no-traffic-affected")
        self.assertEqual(seen["affected"], 0)
        problems = [one["arguments"]["problem"] for one in run_tool.reasons_of(verdict)
                    if one["code"] == "run-problem"]
        self.assertIn("`round_trip_ms` had no effect", " ".join(problems), verdict["reasons"])

    def test_a_server_that_is_not_a_part_leaves_the_victim_connected(self):
        other = self.enterContext(ssh_hosts.Hosts(["other"]))["other"]
        self.start_echo(other)
        self.give_child("signer-3", TALKER, other.address)
        self.start_in_turn([fault("partition", for_ms=300, **{"from": ["a", "b"]}),
                            fault("partition", for_ms=300)])
        verdict, seen, (cause,) = self.not_proven("network-fault-failed")
        self.assertIn(f"the connections from host c to {other.address}", cause["doubt"])
        self.assertEqual([("problem" in one, one["not_affected"]) for one in seen],
                         [(False, [other.address]), (True, [other.address])])
        self.assertIn("connections-not-affected", json.dumps(verdict["coverage"]))


class Safety(OnHosts):
    def check_healing_after(self, number, at_ms=1000):
        self.start_echo()
        self.start([fault("partition", at_ms, 500_000)], 600)
        self.wait_for_rules()
        self.assertEqual(attempt(self.victim.address), "no connection")
        self.tool.process.send_signal(number)
        wait_for(lambda: not any(map(tables, self.hosts)), "the rules to be removed")
        self.assertEqual(attempt(self.victim.address, 10, 10), "echo")

    def test_a_partition_heals_when_the_tool_is_killed(self):
        self.check_healing_after(signal.SIGKILL)

    def test_a_partition_heals_when_the_run_is_interrupted(self):
        # The run's last check of signer-3 passes only if the partition has ended before it.
        self.system["parts"]["signer-3"]["ready"] = {
            "http": f"http://{self.hosts['a'].address}:{spread_signer.PORTS[0]}/health"}
        self.check_healing_after(signal.SIGINT, 4000)  # when the check at the start is out of date
        self.assertEqual(self.tool.process.wait(60 * run_tool.PATIENCE), 2, self.tool.errors())
        self.assertNotIn("signer-3 is down", self.tool.out_path.read_text())
        self.assertIn("fault-too-short", self.tool.out_path.read_text())

    def test_the_kernel_ends_a_partition_whose_agent_hangs_or_dies(self):
        self.start_echo()
        with contextlib.closing(Agent(self.victim)) as agent:
            self.assertIn("result", agent.apply("partition", 1))
            agent.process.send_signal(signal.SIGSTOP)
            self.assertEqual(attempt(self.victim.address), "no connection")
            wait_for(lambda: attempt(self.victim.address) == "echo", "the rules to expire")
            self.assertEqual(len(tables(self.victim)), 1)
        wait_for(lambda: not tables(self.victim), "the table to be removed")

    def test_a_partition_of_a_jump_host_spares_the_agent_behind_it(self):
        config = self.folder / "ssh_config"
        config.write_text(
            f"IdentityFile {self.hosts.identity}\nUserKnownHostsFile {self.hosts.known_hosts}\n"
            f"Host {self.hosts['a'].address}\nProxyJump {ssh_hosts.USER}@{self.victim.address}\n")
        self.system["hosts"]["a"]["config"] = str(config)
        self.give_child("signer-1", BEACON, self.victim.address)
        del self.system["signing"]["request"]["urls"][1:]
        self.start_in_turn([fault("partition", for_ms=1500)])
        self.assertEqual(self.finish()[0]["faults"]["proven"], 1, self.tool.errors())

    def test_two_names_for_one_host_are_refused(self):
        self.system["hosts"]["b"] = self.system["hosts"]["c"]
        self.start([fault("partition")])
        self.assertNotEqual(self.tool.process.wait(60 * run_tool.PATIENCE), 0)
        self.assertIn("host c and host b are one network namespace", self.tool.errors())


class Refusals(NetworkTest):
    def setUp(self):
        super().setUp()
        addresses = [f"10.77.0.{n}" for n in (1, 2, 3)]
        self.system = self.group({h: {"ssh": a} for h, a in zip("abc", addresses)}, addresses)
        self.system["parts"]["db"] = {"host": "b", "command": ["sleep", "60"]}
        self.system["parts"]["local"] = {"command": ["sleep", "60"]}

    def refused(self, faults, remedy):
        done = run_tool.roulette("run", self.file(faults), "--runs", self.runs)
        self.assertEqual(done.returncode, 64, done.stdout + done.stderr)
        self.assertIn(remedy, " ".join((done.stdout + done.stderr).split()))

    def test_the_parts_of_one_machine_are_not_separated(self):
        self.refused([fault("partition", target={"part": "signer-2"})], "`target: {host: b}`")
        self.refused([fault("partition", **{"from": ["db"]})], "`from: [b]`")
        self.refused([fault("partition", **{"from": ["clients"]})], "add `local`")
        self.refused([fault("partition", **{"from": ["local"]})], "add `clients`")

    def test_the_network_of_this_machine_is_never_changed(self):
        self.refused([fault("partition", target={"part": "local"})], "`target: {tap: NAME}`")
        self.system.update(sites={"east": ["local"], "west": ["signer-1"]}, round_trip_ms=80)
        self.refused([fault("partition")], "`target: {tap: NAME}`")

    def test_a_host_is_at_one_site(self):
        self.system.update(sites={"east": ["db"], "west": ["signer-2"]}, round_trip_ms=80)
        self.refused([fault("partition")], "put both at one site")

    def test_only_a_pod_can_lose_its_node(self):
        self.refused([fault("lose-node")], "has no node to lose")


if __name__ == "__main__":
    ssh_hosts.main()
