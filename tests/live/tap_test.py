"""`roulette tap` by itself: its addresses, its limit of connections, and what a dry run finds.

Invariant: every tap and server here is this test's own, on loopback.
"""
import contextlib
import json
import os
import resource
import socket
import subprocess
import threading
import unittest

from ports import free_ports
from run_tool import PATIENCE, TOOL, fresh_runs, kept_folder, main, wait_for


class Taps(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs("tap-" + self.id().rsplit(".", 1)[-1])
        self.sockets = self.enterContext(kept_folder())  # a short path
        self.environment = dict(os.environ, XDG_RUNTIME_DIR=self.sockets)
        self.port, self.to = free_ports(2)

    def tool(self, *words):
        return subprocess.run([TOOL, *words], cwd=self.folder, env=self.environment, text=True,
                              capture_output=True, timeout=30 * PATIENCE)

    def serve(self, listen, to, files=None):
        def limit():
            if files:
                resource.setrlimit(resource.RLIMIT_NOFILE, files)
        with open(self.folder / "said", "w") as said:
            tap = subprocess.Popen([TOOL, "tap", "serve", listen, to], env=self.environment,
                                   stderr=said, preexec_fn=limit)
        self.addCleanup(tap.wait)
        self.addCleanup(tap.terminate)
        wait_for(lambda: "\n" in self.said(), 20, "the tap starts")
        self.assertIn("leads to", self.said())

    def said(self):
        return (self.folder / "said").read_text()

    def server(self, host="127.0.0.1", family=socket.AF_INET):
        server = self.enterContext(socket.create_server((host, self.to), family=family))
        server.settimeout(20 * PATIENCE)
        return server

    def connect(self, server, host="127.0.0.1"):
        self.enterContext(socket.create_connection((host, self.port)))
        self.enterContext(server.accept()[0])

    def control(self):
        found = [os.path.join(folder, name) for folder, _, names in os.walk(self.sockets)
                 for name in names]
        self.assertEqual(len(found), 1)
        return found[0]

    def dry_run(self, listen, to):
        system = {"chain": {"rpc": f"http://127.0.0.1:{self.to}", "cookie": "c"},
                  "parts": {"node": {"command": ["true"],
                                     "ready": {"tcp": f"127.0.0.1:{self.to}"}}},
                  "taps": {"t": {"listen": listen, "to": to}},
                  "payment": {"request": {"url": f"http://127.0.0.1:{self.to}/{{address}}"},
                              "accepted": [200]}}
        (self.folder / "e.yaml").write_text(json.dumps({
            "title": "t", "description": "d", "extensions": [{
                "name": "quorum-roulette", "version": 1, "system": system,
                "workload": {"duration_s": 20}}]}))
        return self.tool("run", "e.yaml", "--dry-run")

    def test_localhost(self):
        try:
            server = self.server("::1", socket.AF_INET6)
        except OSError:
            self.skipTest("this machine has no IPv6 loopback")
        self.serve(f"localhost:{self.port}", f"localhost:{self.to}")
        self.connect(server)
        self.connect(server, "::1")
        self.assertEqual(self.tool("tap", "stop", f"127.0.0.1:{self.port}").returncode, 0)

    def test_many_connections(self):
        server = self.server()
        hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        self.serve(f"127.0.0.1:{self.port}", f"127.0.0.1:{self.to}", (256, hard))
        for _ in range(300):
            self.connect(server)

    def test_limit(self):
        server = self.server()
        self.serve(f"127.0.0.1:{self.port}", f"127.0.0.1:{self.to}", (40, 40))
        for _ in range(10):
            self.connect(server)
        wait_for(lambda: "limit of 10 open connections" in self.said(), 20, "it is reported")
        holder = self.enterContext(socket.socket(socket.AF_UNIX))
        holder.settimeout(20 * PATIENCE)
        holder.connect(self.control())
        holder.send(b'{"do":"lease"}\n')
        self.assertEqual(json.loads(holder.recv(4096))["told"], "interfered")

    def test_memory_limit(self):
        """Unfinished bodies on many connections add up, and closing those frees the memory."""
        server = self.server()
        self.serve(f"127.0.0.1:{self.port}", f"127.0.0.1:{self.to}")

        def upload(connections, mebibytes):
            client = connections.enter_context(socket.create_connection(("127.0.0.1", self.port)))
            peer = connections.enter_context(server.accept()[0])
            head = b"POST / HTTP/1.1\r\nContent-Length: 99999999\r\n\r\n"
            for piece in [head] + [bytes(1 << 16)] * (16 * mebibytes):
                client.sendall(piece)
                self.assertEqual(peer.recv(len(piece), socket.MSG_WAITALL), piece)
        for uploads, reported in ((10, False), (80, False), (90, True)):  # the limit is 256 MiB
            with contextlib.ExitStack() as connections:
                for _ in range(uploads):
                    upload(connections, 3)
                self.assertEqual("keeps in memory" in self.said(), reported)
            wait_for(lambda: " 0 connections" in self.tool("tap", "list").stdout, 20, "they close")

    def test_dry_run(self):
        listen, to = f"127.0.0.1:{self.port}", f"127.0.0.1:{self.to}"

        def refused(why, *tap):
            done = self.dry_run(*tap)
            self.assertNotEqual(done.returncode, 0, done.stdout)
            self.assertIn(why, done.stderr)
        refused("not a loopback address", f"0.0.0.0:{self.port}", to)
        refused("connect to itself", f"localhost:{self.to}", to)
        with socket.create_server(("127.0.0.1", self.port)):
            refused("cannot listen", listen, to)
        self.serve(listen, to)
        refused("end it first", listen, f"127.0.0.2:{self.to}")
        same = self.dry_run(f"localhost:{self.port}", f"localhost:{self.to}")
        self.assertEqual(same.returncode, 0, same.stderr)

    def test_older_tap(self):
        """The control socket answers as that of the previous release does."""
        listen, to = f"127.0.0.1:{self.port}", f"127.0.0.1:{self.to}"
        self.serve(listen, to)
        path = self.control()
        self.assertNotIn("older version", self.tool("tap", "list").stdout)
        self.assertEqual(self.tool("tap", "stop", listen).returncode, 0)
        wait_for(lambda: not os.path.exists(path), 20, "the tap has ended")
        control = self.enterContext(socket.create_server(path, family=socket.AF_UNIX))
        status = {"told": "status", "listen": listen, "to": to, "pid": 2, "links": 0, "held": False}

        def answer():
            for _ in range(3):  # a dry run may ask twice
                with control.accept()[0] as asking:
                    asking.recv(4096)
                    asking.send(json.dumps(status).encode() + b"\n")
        threading.Thread(target=answer, daemon=True).start()
        self.assertIn("older version", self.tool("tap", "list").stdout)
        refused = self.dry_run(listen, to)
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("older version", refused.stdout + refused.stderr)


if __name__ == "__main__":
    main()
