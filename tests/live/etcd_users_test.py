"""An etcd with users, set up with etcdctl as the manual says; and old versions of etcd.

Invariant: permissions are those of the real etcd. Only its version is simulated, by a proxy on
loopback that passes everything else on.
"""
import contextlib
import http.server
import json
import os
import pathlib
import signal
import subprocess
import threading
import unittest
import urllib.request

import run_tool
from deployed import BIN
from remote_etcd_test import PlainEtcd
from run_tool import Tool, fresh_runs, records, roulette
from signers_by_hand import Config
from tls_etcd import TlsEtcd

STALE = "can serve stale reads"
DENIED = b'{"error":"etcdserver: permission denied","code":7}'


def etcdctl(etcd, *words, check=True):
    """As root, whose certificate names it."""
    if not hasattr(etcd, "root"):
        etcd.root = etcd.authority.issue("root", "DNS:root", "clientAuth")
    program = pathlib.Path(run_tool.program("etcd")[0]).with_name("etcdctl")
    done = subprocess.run([program, "--endpoints", etcd.urls, "--cacert", etcd.authority.ca,
                           "--cert", etcd.root[0], "--key", etcd.root[1], "--command-timeout",
                           "60s", "--dial-timeout", "60s", *words],
                          capture_output=True, text=True, timeout=120, stdin=subprocess.DEVNULL)
    assert done.returncode == 0 or not check, (words, done.stderr)
    return done


def enable_users(etcd):
    for line in ("user add root --no-password", "role add root", "user grant-role root root",
                 "role add roulette", "role grant-permission roulette --prefix=true readwrite run-",
                 "user add client --no-password", "user grant-role client roulette",
                 "role add reading", "role grant-permission reading --prefix=true read run-",
                 "user add reader --no-password", "user grant-role reader reading", "auth enable"):
        etcdctl(etcd, *line.split())


def doctor(runs, *flags):
    """Its findings about etcd: [(ok, needed, detail)]."""
    found = json.loads(roulette("doctor", "--json", "--runs", runs, *flags).stdout)["findings"]
    return [(f["ok"], f["needed"], f["detail"]) for f in found if f["what"].startswith("etcd")]


@contextlib.contextmanager
def ledger(config, log):
    with open(log, "w") as errors, subprocess.Popen(
            [BIN / "roulette-ledger", "--config", config.file], stdin=subprocess.DEVNULL,
            stderr=errors) as process:
        try:
            yield
        finally:
            process.kill()


class OtherVersion(http.server.BaseHTTPRequestHandler):
    """etcd's gateway, with the server's `version`; with `root_only`, Status is refused."""
    protocol_version = default_request_version = "HTTP/1.1"

    def answer(self, status, body):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        known = self.path == "/version" and self.server.version
        self.answer(200 if known else 404,
                    json.dumps({"etcdserver": known}).encode() if known else b"not found")

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        status = self.path == "/v3/maintenance/status"
        if self.path == "/v3/watch" or (status and self.server.root_only):
            return self.answer(403, DENIED)
        with urllib.request.urlopen(self.server.etcd + self.path, body, timeout=30) as real:
            answer = json.load(real)
        if status:
            answer["version"] = self.server.version
        self.answer(200, json.dumps(answer).encode())

    def log_message(self, *_):
        pass


class EtcdUsers(unittest.TestCase):
    def refused(self, runs, flags, *words):
        done = roulette("up", "--runs", runs / "refused", *flags)
        self.assertEqual(done.returncode, 2, done.stderr)
        for word in words:
            self.assertIn(word, done.stderr)
        self.assertFalse((runs / "refused").exists(), "refused before anything is made")

    def test_users(self):
        runs = fresh_runs("etcd-users")
        with TlsEtcd(runs) as etcd:
            enable_users(etcd)
            with Tool(runs, "up", "--json", "--signers", 3, "--threshold", 2,
                      "--block-interval-ms", 50, "--snapshot-interval", 64, "--runs", runs,
                      *etcd.flags()) as tool:
                run_tool.wait_for(lambda: tool.ended() or tool.out_path.read_text().endswith("\n"),
                                  90, "one line when ready")
                self.assertFalse(tool.ended(), tool.errors())
                up = json.loads(tool.out_path.read_text())
                run = pathlib.Path(up["run_dir"])
                paid = roulette("pay", "--run", run, "--json")
                self.assertEqual(paid.returncode, 0, paid.stderr)
                self.compacts(etcd, run, up["pids"])
                tool.process.terminate()
                self.assertEqual(tool.wait(60), 0, tool.errors())
            self.assertEqual(etcdctl(etcd, "get", "--prefix", "run-", "--keys-only").stdout, "")

    def test_faults(self):
        """What Status would report is found although this user may not ask for it."""
        runs = fresh_runs("etcd-users-faults")
        with TlsEtcd(runs) as etcd:
            member = etcd.call("maintenance/status", {})["header"]["member_id"]
            etcd.call("maintenance/alarm",
                      {"action": "ACTIVATE", "alarm": "NOSPACE", "memberID": member})
            enable_users(etcd)
            self.refused(runs, etcd.flags(), "`etcdctl alarm disarm`")
            etcdctl(etcd, "alarm", "disarm")
            self.assertTrue(doctor(runs, *etcd.flags())[0][0])
            for name, remedy in (("reader", "grant-permission"), ("nobody", "NAME ROLE")):
                client = etcd.authority.issue(name, "DNS:x", "clientAuth")
                self.refused(runs, etcd.flags(client=client), remedy)
            self.assertEqual(etcdctl(etcd, "get", "--prefix", "", "--keys-only").stdout, "")
            etcd.kill(1)
            etcd.kill(2)
            self.refused(runs, etcd.flags(), "start a majority")

    def compacts(self, etcd, run, pids):
        """Replicas with own_etcd: they say once that they may not compact, and do when they may."""
        homes = [run / f"work/ledger-{i}" for i in range(3)]

        def trims():
            return sum(e.get("event") == "log_trimmed"
                       for home in homes for e in records(home / "events.ndjson"))

        def logs():
            return [(home / "stderr.log").read_text() for home in homes]

        def compacted():
            return "compacted" in etcdctl(etcd, "get", "a", "--rev", "1", check=False).stderr
        for home in homes:
            Config(home / "config.json").change(own_etcd=True)
            os.kill(pids[home.name], signal.SIGTERM)  # `up` starts it again
        run_tool.wait_for(lambda: any("refuses compaction" in log for log in logs()), 90,
                          "a replica says that it may not compact")
        before = trims()
        run_tool.wait_for(lambda: trims() >= before + len(homes), 90, "the log is still trimmed")
        for log in logs():
            self.assertLessEqual(log.count("--auto-compaction-retention"), 1, log)
            self.assertNotIn("grant-permission", log, "that remedy would not help")
        self.assertFalse(compacted())
        etcdctl(etcd, "user", "grant-role", "client", "root")
        run_tool.wait_for(compacted, 90, "with the root role it compacts")
        etcdctl(etcd, "user", "revoke-role", "client", "root")

    def test_versions(self):
        runs = fresh_runs("etcd-versions")
        program = runs / "etcd"
        for version, stale in (("3.3.27", True), ("3.4.41", True), ("3.4.42", False),
                               ("3.5.9", True), ("3.5.27", True), ("3.5.28", False),
                               ("3.6.0-rc.1", True), ("3.6.8", True), ("3.6.9", False),
                               ("3.6.10", False), ("3.7.0", False), ("unknown", True)):
            program.write_text(f"#!/bin/sh\necho 'etcd Version: {version}'\n")
            program.chmod(0o755)
            (ok, needed, detail), = doctor(runs, "--etcd", program)
            self.assertEqual((ok, needed, STALE in detail), (not stale, not stale, stale), version)

        done = roulette("deploy", runs / "out", "--hosts", "127.0.0.1,127.0.0.2", "--state-dir",
                        runs / "state")
        self.assertIn(STALE, done.stderr)
        with PlainEtcd(runs / "real") as etcd, http.server.ThreadingHTTPServer(
                ("127.0.0.1", 0), OtherVersion) as proxy:
            proxy.etcd = f"http://127.0.0.1:{etcd.port}"
            threading.Thread(target=proxy.serve_forever, daemon=True).start()
            etcd.callback(proxy.shutdown)
            self.members_warn(runs, proxy)

    def members_warn(self, runs, proxy):
        url = f"http://127.0.0.1:{proxy.server_port}"
        config = Config(runs / "out/hosts/127.0.0.1/ledger-0/config.json").change(
            etcd=[url], etcd_ca=None, etcd_cert=None, etcd_key=None, own_etcd=None, replicas=1,
            peers=[], listen="127.0.0.1:0", http="127.0.0.1:0")
        for proxy.version, proxy.root_only, words in (
                ("3.5.27", False, "version 3.5.27 " + STALE),
                ("3.6.8", True, "version 3.6.8 " + STALE),
                (None, True, "its version cannot be determined"), ("3.6.9", True, None)):
            usable, *warnings = doctor(runs, "--etcd", url)
            self.assertTrue(usable[0], usable)
            self.assertEqual([(ok, needed, words in detail) for ok, needed, detail in warnings],
                             [(False, False, True)] if words else [])
            if words:
                log = runs / "ledger.err"
                with ledger(config, log):
                    run_tool.wait_for(lambda: f"warning: etcd {url}: {words}" in log.read_text(),
                                      30, words)


if __name__ == "__main__":
    run_tool.main()
