"""Network faults at a tap: on its connections through the control socket, and in whole runs.

Invariant: every tap, server and run here is this test's own, on loopback.
"""
import json
import os
import select
import socket
import subprocess
import threading
import time

import hidden_bugs_test
import tap_test
from run_tool import PATIENCE, TOOL, main, records, wait_for
from system_test import PYTHON

PARTITION, OUTBOUND, INBOUND, DELAY, RESET, BLACK_HOLE = range(6)
LONG_US = 600_000_000


def is_silent(*sockets):
    return not select.select(sockets, [], [], 0.15)[0]


def rest_of(connection):
    return b"".join(iter(lambda: connection.recv(1 << 16), b""))


class Connections(tap_test.Taps):
    # Only the fixture is inherited.
    test_localhost = test_many_connections = test_limit = test_dry_run = test_older_tap = None

    def setUp(self):
        super().setUp()
        socket.setdefaulttimeout(10 * PATIENCE)
        self.serve(f"127.0.0.1:{self.port}", f"127.0.0.1:{self.to}")
        self.listener = self.server()
        self.holder = self.enterContext(socket.socket(socket.AF_UNIX))
        self.holder.connect(self.control())
        self.lines = self.enterContext(self.holder.makefile())
        self.order(do="lease", key="k")
        self.stop_renewing = threading.Event()
        renewer = threading.Thread(target=self.renew)
        renewer.start()
        self.addCleanup(renewer.join)
        self.addCleanup(self.stop_renewing.set)
        self.near, self.far = self.client(), self.accept()

    def renew(self):
        while not self.stop_renewing.wait(0.1):
            self.order(do="lease")

    def client(self):
        return self.enterContext(socket.create_connection(("127.0.0.1", self.port)))

    def accept(self):
        return self.enterContext(self.listener.accept()[0])

    def order(self, **order):
        self.holder.sendall(json.dumps(order).encode() + b"\n")

    def next_report(self, *kinds):
        return next(line for line in map(json.loads, self.lines) if line["told"] in kinds)

    def begin(self, action, expected="begun", **more):
        self.order(**{"do": "begin-fault", "key": "k", "fault": 1, "action": action,
                      "length_us": LONG_US, "delay_us": 0, "jitter_us": 0, **more})
        self.assertEqual(self.next_report("begun", "refused")["told"], expected)

    def end(self):
        self.order(do="end-fault", fault=1)
        return self.next_report("healed")

    def test_partition_keeps_every_byte(self):
        self.begin(PARTITION)
        late = self.client()
        late.sendall(b"late")
        data = os.urandom(1 << 20)
        sender = threading.Thread(target=lambda: (self.near.sendall(data),
                                                  self.near.shutdown(socket.SHUT_WR)))
        sender.start()
        self.far.sendall(b"answer")
        wait_for(lambda: self.next_report("message")["answer"], 10, "the tap has read the answer")
        self.assertTrue(is_silent(self.near, self.far, self.listener))
        self.assertGreater(self.end()["affected"], 0)
        self.assertEqual(rest_of(self.far), data)
        sender.join()
        self.assertEqual((self.near.recv(9), self.accept().recv(9)), (b"answer", b"late"))

    def outage(self, server, clients=()):
        self.order(do="begin-outage", outage=1, server=server,
                   clients=["%s:%d" % one.getsockname() for one in clients])
        self.assertEqual(self.next_report("silent", "refused")["told"], "silent")

    def test_server_without_power(self):
        self.outage(True)
        self.far.close()
        self.near.sendall(b"anybody there?")
        late = self.client()
        self.assertTrue(is_silent(self.near, late, self.listener))
        self.order(do="end-outage", outage=1)
        self.assertRaises(ConnectionResetError, self.near.recv, 9)
        late.sendall(b"late")
        self.assertEqual(self.accept().recv(9), b"late")

    def test_client_without_power(self):
        other, its_far = self.client(), self.accept()
        self.outage(False, [self.near])
        self.near.close()
        other.close()
        self.assertEqual(its_far.recv(9), b"")
        self.assertTrue(is_silent(self.far))
        self.stop_renewing.set()  # the end of the lease ends the outage
        self.assertRaises(ConnectionResetError, self.far.recv, 9)

    def test_one_way(self):
        for action, blocked, free in ((OUTBOUND, self.near, self.far),
                                      (INBOUND, self.far, self.near)):
            self.begin(action)
            blocked.sendall(b"1")
            free.sendall(b"2")
            self.assertEqual(blocked.recv(9), b"2")
            self.assertTrue(is_silent(free))
            self.assertEqual(self.end()["affected"], 1)
            self.assertEqual(free.recv(9), b"1")

    def test_black_hole_opens_connections_and_hides_their_end(self):
        self.begin(BLACK_HOLE)
        self.client().close()
        far = self.accept()
        self.assertTrue(is_silent(far))
        self.assertEqual(self.end()["affected"], 0)
        self.assertEqual(far.recv(9), b"")

    def test_delay_keeps_the_order(self):
        self.begin(DELAY, delay_us=200_000, jitter_us=100_000)
        began = time.monotonic()
        for byte in range(40):
            self.near.sendall(bytes([byte]))
            time.sleep(0.002)
        self.near.shutdown(socket.SHUT_WR)
        self.assertEqual(rest_of(self.far), bytes(range(40)))
        self.assertGreaterEqual(time.monotonic() - began, 0.1)
        self.assertGreaterEqual(self.end()["least_delay_us"], 100_000)

    def test_reset(self):
        self.begin(RESET)
        for connect in (lambda: self.near, lambda: self.far, self.client):
            with self.assertRaises(ConnectionResetError):
                connect().recv(9)
        self.assertEqual(self.end()["affected"], 2)
        self.client().sendall(b"again")
        self.assertEqual(self.accept().recv(9), b"again")

    def test_heals_by_itself(self):
        self.begin(PARTITION, length_us=100_000)
        self.near.sendall(b"1")
        self.assertEqual(self.far.recv(9), b"1")
        self.begin(PARTITION, fault=2)
        self.near.sendall(b"2")
        self.stop_renewing.set()
        self.assertEqual(self.far.recv(9), b"2")
        self.next_report("lapsed")

    def test_refusals(self):
        self.begin(PARTITION, "refused", key="of another run")
        self.begin(6, "refused")
        self.begin(DELAY, "refused", delay_us=1, jitter_us=2)
        self.near.sendall(b"1")
        self.assertEqual(self.far.recv(9), b"1")


class Runs(hidden_bugs_test.Service):
    short = [hidden_bugs_test.SHORT_HOLD, ("duration_s: 10", "duration_s: 7")]

    def words(self, kind):
        return [PYTHON, self.program, kind, "--books", "books.sqlite"]

    def setUp(self):
        super().setUp()
        self.split_coin(50)

    @staticmethod
    def fault(kind, for_ms):
        return [{"target": {"tap": "node-rpc"}, "do": kind, "for_ms": for_ms,
                 "trigger": {"point": "node-rpc.sendrawtransaction.answer.before"}}]

    def test_partition_passes(self):
        _, verdict = self.passes("careful", self.short, self.fault("partition", 500))
        self.assertEqual(verdict["faults"]["proven"], 1)

    def test_tool_killed_during_a_cut(self):
        path = self.prepare("careful", [("duration_s: 10", "duration_s: 600")],
                            self.fault("partition", 500_000))
        run = subprocess.Popen([TOOL, "run", path, "--runs", "runs"], cwd=self.folder,
                               stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(run.wait)
        self.addCleanup(run.kill)
        wait_for(lambda: any(event.get("moment") == "sent"
                             for log in self.folder.glob("runs/*/work/tool-0.events.ndjson")
                             for event in records(log)), 30, "the partition has begun")
        with socket.create_connection(("127.0.0.1", self.tap_port), 10 * PATIENCE) as client:
            client.sendall(b"GET / HTTP/1.0\r\n\r\n")
            self.assertTrue(is_silent(client))
            run.kill()
            self.assertEqual(client.recv(5), b"HTTP/")


if __name__ == "__main__":
    main()
