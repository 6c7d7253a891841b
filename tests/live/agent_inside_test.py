"""`roulette agent` looks into a container: its names, its connections, and a tap to a name.

Invariant: all of it happens in network namespaces of the test's own, which have no way out.
"""
import base64
import json
import os
import pathlib
import socket
import struct
import subprocess
import sys
import threading
import unittest

import ssh_hosts
from run_tool import TOOL, fresh_runs, wait_for

FIRST, SECOND = "10.66.0.1", "10.66.0.2"
LASTING = "10.66.1.1"  # the other two end with the container's link
# It sees the folder as its root, and evaluates each line of its input.
CONTAINER = """
import encodings.idna, os, socket, sys
def call(address, port):
    with socket.create_connection((address, port), 20) as link:
        link.sendall(b"hello")
        return link.recv(99).decode()
os.chroot(sys.argv[1])
print(flush=True)
for line in sys.stdin:
    print(eval(line), flush=True)
"""


def in_background(work):
    threading.Thread(target=work, daemon=True).start()


class Inside(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs("agent-inside")
        self.names, self.events = {"db.pay.test": [FIRST]}, []
        self.start_container()
        self.serve_names()
        self.port = self.serve_own_address()
        self.start_agent()

    def start_container(self):
        etc = self.folder / "root/etc"
        etc.mkdir(parents=True)
        (etc / "hosts").write_text("10.66.0.9 listed\n")
        (etc / "real").write_text(f"nameserver {FIRST}\nsearch pay.test corp.test\n")
        (etc / "resolv.conf").symlink_to("/etc/real")
        self.container = self.start("unshare", "--net", sys.executable, "-c", CONTAINER, etc.parent)
        pid = self.container.pid
        self.container.stdout.readline()
        ticks = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[19]
        self.where = f"{pid}@{ticks}"
        subprocess.run(["ip", "-batch", "-"], check=True, text=True, input=(
            f"link set lo up\nlink add outer up type veth peer name inner netns {pid}\n"
            f"address add {FIRST}/24 dev outer\naddress add {SECOND}/24 dev outer\n"
            f"address add {LASTING}/32 dev lo\n"))
        subprocess.run(["nsenter", f"--net=/proc/{pid}/ns/net", "ip", "-batch", "-"], check=True,
                       text=True, input="link set lo up\nlink set inner up\n"
                       "address add 10.66.0.3/24 dev inner\n")

    def start(self, *words):
        process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def serve_names(self):
        server = socket.socket(type=socket.SOCK_DGRAM)
        server.bind((FIRST, 53))

        def serve():
            while True:
                query, client = server.recvfrom(512)
                end = query.index(b"\0", 12)
                name = "".join(chr(c) if c > 32 else "." for c in query[13:end])
                found = self.names.get(name, []) if query[end + 2] == 1 else []
                flags = 0x8180 if name in self.names else 0x8183
                server.sendto(
                    query[:2] + struct.pack(">5H", flags, 1, len(found), 0, 0) + query[12:end + 5]
                    + b"".join(b"\xc0\x0c" + struct.pack(">HHIH", 1, 1, 0, 4) + socket.inet_aton(a)
                               for a in found), client)
        in_background(serve)

    def serve_own_address(self):
        """A server that responds with the address at which it was called."""
        server = socket.create_server(("", 0))

        def serve():
            while True:
                with server.accept()[0] as link:
                    link.recv(99)
                    link.sendall(link.getsockname()[0].encode())
        in_background(serve)
        return server.getsockname()[1]

    def start_agent(self):
        (self.folder / "roulette-agent.test").mkdir()
        self.agent = self.start(TOOL, "agent")
        self.agent.stdout.readline()
        # A socket's path is short, so the folder is named by a descriptor.
        self.send({"hello": 1, "nft": [],
                   "folder": f"/proc/{os.getpid()}/fd/{os.open(self.folder, os.O_RDONLY)}"
                             "/roulette-agent.test"})

    def send(self, message):
        print(json.dumps(message), file=self.agent.stdin, flush=True)

    def ask(self, service, operation, **arguments):
        self.send({"id": 1, "service": service, "operation": operation, "arguments": arguments})
        while "id" not in (line := json.loads(self.agent.stdout.readline())):
            self.events.append(line.get("event", {}))
        return line

    def event(self, key, **fields):
        def found():
            self.ask("carry", "ping")
            return [one for one in self.events if key in one and fields.items() <= one.items()]
        wait_for(found, 10, f"an event with {key} and {fields}")
        return found()[-1]

    def resolve(self, host, full_name=""):
        return self.ask("carry", "resolve", pod_uid=self.where, host=host, full_name=full_name)

    def call(self, address):
        print(f"call({address!r}, {self.port})", file=self.container.stdin, flush=True)
        return self.container.stdout.readline().strip()

    def tables(self):
        return subprocess.run(["nsenter", f"--net=/proc/{self.container.pid}/ns/net", "nft", "list",
                               "ruleset"], check=True, text=True, capture_output=True).stdout

    def check_names(self):
        self.assertEqual(self.resolve("db")["result"],
                         {"addresses": [FIRST], "full_name": "db.pay.test"})
        self.assertEqual(self.resolve("listed")["result"]["addresses"], ["10.66.0.9"])
        self.names["gone.corp.test"] = [SECOND]
        self.assertEqual(self.resolve("gone")["result"]["addresses"], [SECOND])
        self.assertEqual(self.resolve("gone", "gone.pay.test")["result"]["addresses"], [])
        self.assertIn("error", self.ask("carry", "resolve", pod_uid=self.where + "0", host="db",
                                        full_name=""))

    def check_short_connection_is_seen(self):
        self.assertIn("result", self.ask("carry", "watch", pod_uid=self.where))
        self.assertEqual(self.call(SECOND), SECOND)
        self.assertEqual(self.ask("carry", "seen", pod_uid=self.where)["result"]["servers"],
                         [{"address": SECOND, "port": self.port, "used": True}])
        self.assertEqual(self.tables(), "")

    def check_server_learns_of_a_reset(self):
        with socket.create_server((FIRST, 0)) as server:
            address = server.getsockname()
            print(f"(older := socket.create_connection({address})) and 1",
                  file=self.container.stdin, flush=True)
            self.container.stdout.readline()
            with server.accept()[0] as older:
                self.assertIn("result", self.ask("tap", "open", id="older", pod_uid=self.where,
                                                 listen="", to="%s:%d" % address))
                older.settimeout(20)
                self.assertRaises(ConnectionResetError, older.recv, 1)

    def check_tap_follows_its_name(self):
        self.assertIn("result", self.ask("tap", "open", id="db", pod_uid=self.where, listen="",
                                         to=f"db:{self.port}"))
        self.assertNotIn(SECOND, self.tables())
        self.names["db.pay.test"] = [FIRST, SECOND]
        wait_for(lambda: self.ask("carry", "ping") and SECOND in self.tables(), 10, "the new rule")
        self.ask("tap", "order", id="db", order={"do": "lease"})
        self.assertEqual([self.call(SECOND), self.call(FIRST)], [SECOND, FIRST])
        self.event("method", told="message")
        self.assertIn("result", self.ask("session", "undo"))
        self.assertEqual(self.tables(), "")

    def check_waiting_client_learns_of_the_end(self):
        with socket.create_server((FIRST, 0)) as server:
            port = server.getsockname()[1]
            self.assertIn("result", self.ask("tap", "open", id="last", pod_uid=self.where,
                                             listen="", to=f"{FIRST}:{port}"))
            print(f"call({FIRST!r}, {port}) or 'closed'", file=self.container.stdin, flush=True)
            with server.accept()[0] as link:
                self.assertEqual(link.recv(99), b"hello")
                self.assertIn("result", self.ask("session", "undo"))
                self.assertEqual(self.container.stdout.readline().strip(), "closed")

    def check_connections_outlive_the_container(self):
        self.ask("carry", "connect", stream=1, address=LASTING, port=self.port)
        self.assertEqual(self.event("error", stream=1)["error"], 0)
        self.container.kill()
        self.container.wait()
        self.ask("carry", "stream", stream=1, data=base64.b64encode(b"hello").decode())
        self.assertEqual(base64.b64decode(self.event("data", stream=1)["data"]).decode(), LASTING)
        self.ask("carry", "connect", stream=2, address="127.0.0.1", port=self.port)
        self.assertNotEqual(self.event("error", stream=2)["error"], 0)

    def test_one_agent_resolves_watches_taps_and_carries(self):
        self.check_names()
        self.check_short_connection_is_seen()
        self.check_server_learns_of_a_reset()
        self.check_tap_follows_its_name()
        self.check_waiting_client_learns_of_the_end()
        self.check_connections_outlive_the_container()


if __name__ == "__main__":
    ssh_hosts.main()
