"""Taps between real clients and servers, and a payout service that is killed at its COMMIT.

Invariant: every server here is this test's own, on loopback.
"""
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import unittest

from ports import free_ports
from run_tool import (PATIENCE, ROOT, TOOL, fresh_runs, kept_folder, main, records, run_folder,
                      wait_for)

COOKIE = "node/regtest/.cookie"
MYSQL = ROOT / "build/mysql/bin"


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Protocols(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs("tap-" + self.id().rsplit(".", 1)[-1])
        self.scratch = pathlib.Path(self.enterContext(kept_folder()))
        self.environment = dict(os.environ, XDG_RUNTIME_DIR=str(self.scratch),
                                XDG_CONFIG_HOME=str(self.scratch))

    def call(self, *words, **more):
        return subprocess.run([*map(str, words)], env=self.environment, text=True,
                              capture_output=True, timeout=60 * PATIENCE,
                              **{"cwd": self.folder, "stdin": subprocess.DEVNULL, **more})

    def succeeds(self, *words, **more):
        done = self.call(*words, **more)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def start(self, log, *words, stop=signal.SIGINT, **more):
        with open(self.folder / log, "w") as output:
            process = subprocess.Popen([*map(str, words)], env=self.environment, stdout=output,
                                       stderr=output, **{"cwd": self.folder, **more})
        self.addCleanup(process.wait)
        self.addCleanup(process.send_signal, stop)

    def start_postgres(self, port):
        programs = ROOT / "build/postgresql/bin"
        data = self.enterContext(kept_folder())
        owner = {"cwd": data}
        if os.geteuid() == 0:  # PostgreSQL refuses to run as root
            shutil.chown(data, "nobody")
            owner.update(user="nobody", group="nogroup", extra_groups=[])
            # That user cannot enter a private checkout, such as one in /root.
            copy = self.enterContext(kept_folder())
            shutil.copytree(programs.parent, copy, symlinks=True, dirs_exist_ok=True,
                            ignore=shutil.ignore_patterns("bitcode", "doc", "locale", "man"))
            subprocess.run(["chown", "-R", "nobody", copy], check=True)
            programs = pathlib.Path(copy) / "bin"
        self.succeeds(programs / "initdb", "-D", data, "-A", "trust", "-U", "test", "--no-sync",
                      "--locale=C", **owner)
        self.start("postgres.log", programs / "postgres", "-D", data, "-k", "", "-h", "127.0.0.1",
                   "-p", port, "-c", "jit=off", "-c", "fsync=off", **owner)
        wait_for(lambda: "ready to accept" in (self.folder / "postgres.log").read_text(), 30,
                 "PostgreSQL starts")

    def start_mariadb(self, port):
        programs = ROOT / "build/mariadb-server/usr"
        data = self.enterContext(kept_folder())
        server = [programs / "sbin/mariadbd", "--no-defaults", f"--datadir={data}",
                  f"--tmpdir={data}", f"--lc-messages-dir={programs}/share/mysql",
                  "--innodb-log-file-size=4M", "--innodb-use-native-aio=0",
                  *(["--user=root"] if os.geteuid() == 0 else [])]
        script = ["CREATE DATABASE mysql;", "USE mysql;",
                  (programs / "share/mysql/mysql_system_tables.sql").read_text(),
                  "FLUSH PRIVILEGES;", "CREATE DATABASE shop;",
                  "CREATE USER test IDENTIFIED BY 'sesame';",
                  "CREATE USER loader IDENTIFIED VIA mysql_native_password USING PASSWORD('old') "
                  "OR mysql_native_password USING PASSWORD('sesame');",
                  "GRANT ALL ON shop.* TO test, loader;", ""]
        self.succeeds(*server, "--bootstrap", stdin=None, input="\n".join(script))
        self.start("mariadb.log", *server, "--bind-address=127.0.0.1", f"--port={port}",
                   "--socket=", "--skip-name-resolve", "--max-allowed-packet=64M",
                   f"--ssl-cert={self.folder}/cert", f"--ssl-key={self.folder}/key",
                   stop=signal.SIGTERM)
        wait_for(lambda: listens(port), 30, "MariaDB starts")

    def start_mysql(self, port):
        data = self.enterContext(kept_folder())
        server = [MYSQL / "mysqld", "--no-defaults", f"--datadir={data}",
                  f"--tmpdir={self.scratch}", "--innodb-redo-log-capacity=8M",
                  "--innodb-use-native-aio=0", "--skip-log-bin",
                  *(["--user=root"] if os.geteuid() == 0 else [])]
        script = self.folder / "init.sql"
        script.write_text("DROP USER root@localhost;\n"
                          "INSTALL COMPONENT 'file://component_query_attributes';\n"
                          "CREATE DATABASE shop;\n"
                          "CREATE USER test IDENTIFIED BY 'sesame';\n"
                          "CREATE USER loader IDENTIFIED BY 'sesame';\n"
                          "GRANT ALL ON shop.* TO test, loader;\n")
        self.succeeds(*server, "--initialize-insecure")  # also creates its certificate and RSA key
        self.start("mysql.log", *server, f"--init-file={script}", "--bind-address=127.0.0.1",
                   f"--port={port}", "--socket=", "--mysqlx=OFF", "--skip-name-resolve",
                   "--local-infile", stop=signal.SIGTERM)
        wait_for(lambda: "ready for connections" in (self.folder / "mysql.log").read_text(), 30,
                 "MySQL starts")

    def make_certificate(self):
        self.succeeds("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-keyout", "key",
                      "-out", "cert", "-subj", "/CN=localhost")

    def check_peers(self, taps):
        for name, tap in taps.items():
            listen = f"127.0.0.1:{tap['port']}"
            self.start(name + "-tap.log", TOOL, "tap", "serve", listen, f"127.0.0.1:{tap['to']}")
            wait_for(lambda: (self.folder / f"{name}-tap.log").read_text(), 20, "the tap starts")
            tap["control"] = str(next(self.scratch.rglob(listen + "@*")))
        self.succeeds("node", ROOT / "tests/npm/tap_peers.mjs", json.dumps(taps), "cert", "key")

    def test_mariadb(self):
        port, to = free_ports(2)
        self.make_certificate()
        self.start_mariadb(to)
        client = str(ROOT / "build/mariadb-client/usr/bin/mariadb")
        self.check_peers({"mariadb": {"port": port, "to": to, "client": client}})

    @unittest.skipUnless(MYSQL.exists(), "MySQL is missing; run tools/setup --slow")
    def test_mysql(self):
        port, to = free_ports(2)
        self.make_certificate()
        self.start_mysql(to)
        self.check_peers({"mysql": {"port": port, "to": to, "client": str(MYSQL / "mysql")}})

    def test_peers(self):
        names = ["postgres", "redis", "websocket", "grpc", "http2", "tls"]
        ports = iter(free_ports(2 * len(names)))
        taps = {name: {"port": next(ports), "to": next(ports)} for name in names}
        self.start_postgres(taps["postgres"]["to"])
        # Debian's redis-tools has the server's program under another name.
        self.start("redis.log", "redis-server", "--bind", "127.0.0.1", "--port",
                   taps["redis"]["to"], "--save", "", executable="redis-check-rdb")
        wait_for(lambda: listens(taps["redis"]["to"]), 20, "Redis starts")
        self.make_certificate()
        self.check_peers(taps)

    def run_payouts(self, order):
        node, service, database, tap = free_ports(4)
        self.start_postgres(database)
        self.addCleanup(self.call, TOOL, "tap", "stop", f"127.0.0.1:{tap}")
        node_url = f"http://127.0.0.1:{node}"
        commands = {"node": (node, [TOOL, "node", "node", "--port", node]),
                    "payout": (service, ["node", ROOT / "tests/npm/postgres_payouts.mjs", order,
                                         service, tap, node_url, COOKIE])}
        system = {
            "chain": {"rpc": node_url, "cookie": COOKIE, "mine_every_ms": 300, "hold_blocks_s": 4},
            "parts": {name: {"command": [*map(str, words)], "ready": {"tcp": f"127.0.0.1:{port}"}}
                      for name, (port, words) in commands.items()},
            "taps": {"db": {"listen": f"127.0.0.1:{tap}", "to": f"127.0.0.1:{database}",
                            "points": {"queued": {"of": "COMMIT", "max_bytes": 100}}}},
            "payment": {"request": {"url": f"http://127.0.0.1:{service}/payouts",
                                    "body": {"id": "{id}", "to": "{address}",
                                             "btc": "{amount_btc}"}},
                        "accepted": [200], "paid_within_s": 10}}
        point = {"careless": "db.COMMIT.answer.before", "careful": "db.queued.answer.before"}[order]
        (self.folder / "e.yaml").write_text(json.dumps({
            "title": "Payouts in PostgreSQL", "description": "Killed before the answer to COMMIT.",
            "extensions": [{
                "name": "quorum-roulette", "version": 1, "system": system,
                "workload": {"clients": 1, "rate_per_s": 0, "duration_s": 8, "undisturbed_s": 1,
                             "think_ms": 300},
                "faults": [{"target": "sender", "trigger": {"point": point},
                            "signal": "SIGKILL"}]}]}))
        done = self.call(TOOL, "run", "e.yaml", "--runs", "runs", "--json")
        self.assertTrue(done.stdout, done.stderr)
        self.run_dir = run_folder(self.folder / "runs")
        faults = records(self.run_dir / "faults.ndjson")
        self.assertEqual([(f["victim"], f["proven"]) for f in faults], [("payout", True)],
                         done.stderr)
        return json.loads(done.stdout)

    def test_careless(self):
        verdict = self.run_payouts("careless")
        self.assertEqual(verdict["verdict"], "fail", verdict["reasons"])
        self.assertEqual(verdict["findings"][0]["code"], "paid-twice")

    def test_careful(self):
        verdict = self.run_payouts("careful")
        self.assertEqual(verdict["verdict"], "pass", verdict["reasons"])
        held = [line["method"] for line in records(self.run_dir / "state/taps.ndjson")
                if line.get("fate") == "held"]
        self.assertEqual(held, ["commit,queued"])


if __name__ == "__main__":
    main()
