"""Connections that leave a test project, to servers that this test starts."""
import json
import pathlib
import socket
import subprocess
import sys
import unittest

import stack

FAR, NEAR = "10.201.0.2", "10.201.0.1"  # a namespace of this test, and this end of its link
# Prints the port of each connection.
SERVER = """
import select, socket, sys
servers = [socket.create_server(("", int(port))) for port in sys.argv[1:]]
print("listening", flush=True)
while True:
    for server in select.select(servers, [], [])[0]:
        print(server.getsockname()[1], flush=True)
        server.accept()[0].close()
"""
# Each is the first thing that its container does.
CALLS = {"host": "host.containers.internal 7101", "host-listed": "host.containers.internal 7102",
         "far": f"{FAR} 7103", "far-listed": "staging 7104", "published": f"{NEAR} 7105"}


class Outside(stack.StackTest):
    STACK = "signers"

    def serve(self, *words):
        server = self.enterContext(subprocess.Popen(words, stdout=subprocess.PIPE, text=True))
        self.addCleanup(server.kill)
        self.assertEqual(server.stdout.readline(), "listening\n")
        return server

    def setUp(self):
        super().setUp()
        python = (sys.executable, "-c", SERVER)
        self.servers = [self.serve(*python, "7101", "7102"),
                        self.serve("unshare", "--net", *python, "7103", "7104")]
        far = str(self.servers[1].pid)
        stack.output("ip", "link", "add", "near", "up", "type", "veth", "peer", "far", "netns", far)
        stack.output("ip", "address", "add", f"{NEAR}/24", "dev", "near")
        stack.output("nsenter", "--net", "--target", far, "sh", "-ec",
                     f"ip address add {FAR}/24 dev far; ip link set far up; "
                     f"ip route add default via {NEAR}")
        pathlib.Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
        stack.output("podman", "network", "create", "company")
        stack.start_other_container("--network=company", "--publish=7105:80", stack.IMAGE, "nc",
                                    "-ll", "-p", "80", "-e", "sh", "-c", "echo 7105 >>/tmp/calls")
        with socket.create_connection((NEAR, 7105), 10) as control:  # so it can be reached
            control.recv(1)

    def ports_reached(self, *flags, **compose):
        services = {name: {"image": stack.IMAGE, "extra_hosts": [f"staging:{FAR}"],
                           "command": ["nc", "-w", "2", *call.split()]}
                    for name, call in CALLS.items()}
        services["host"]["network_mode"] = "bridge"
        services["far"]["networks"] = ["company"]
        awaited = {name: {"condition": "service_started"} for name in CALLS}
        (self.folder / "compose.override.yaml").write_text(json.dumps({
            "services": {**services, "signer-1": {"depends_on": awaited}},
            "networks": {"company": {"external": True}},
            "x-roulette": {"compose": {"ignore": list(CALLS), **compose}, "taps": {}, "faults": [],
                           "workload": {"rate_per_s": 4, "duration_s": 3, "undisturbed_s": 1}}}))
        self.start("run", "compose.yaml", *flags).communicate()
        ports = stack.output("podman", "exec", "theirs", "cat", "/tmp/calls").split()[1:]
        stack.output("ip", "link", "delete", "near")  # the end of its namespace does so only later
        for server in self.servers:
            server.kill()
            ports += server.stdout.read().split()
        return sorted(map(int, ports))

    def test_a_dry_run_reaches_nothing_and_names_each_connection(self):
        self.assertEqual(self.ports_reached("--dry-run"), [])
        for entry in ("host.docker.internal:7101", "host.docker.internal:7102", f"{FAR}:7103",
                      f"{FAR}:7104", "host.docker.internal:7105"):
            self.assertEqual(self.log().count(f'list "{entry}" under `compose.allow`'), 1,
                             self.log())

    def test_a_run_reaches_only_what_is_listed(self):
        allowed = ["host.docker.internal:7102", "staging:7104", "10.201.0.0/24:7105"]
        self.assertEqual(self.ports_reached(allow=allowed), [7102, 7104, 7105], self.log())
        self.assertEqual(self.log().count("blocked a connection"), 2, self.log())
        self.assertNotIn("roulette", stack.output("nft", "list", "tables"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
