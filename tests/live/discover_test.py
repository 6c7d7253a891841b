"""`roulette discover` keeps secrets out of its file, and reads a node's settings as bitcoind does.

Invariant: it looks at a /proc that is made here, never at this machine's.
"""
import os
import re
import subprocess
import unittest

from ports import free_ports
from run_tool import PATIENCE, TOOL, fresh_runs, main

SECRET = "Sesame99"
GENERATOR = "79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798"  # a public key


class Discover(unittest.TestCase):
    def discover(self, words, port, files=(), executable=None):
        """The written file and all output, for one process that listens on `port`."""
        folder = self.folder = fresh_runs("discover-" + self.id().rsplit(".", 1)[-1])
        made = {"proc/net/tcp": f"names\n0: 0100007F:{port:04X} 00000000:0000 0A 0 0 0 0 0 7\n",
                "proc/42/cmdline": "".join(word + "\0" for word in words),
                "proc/42/environ": f"TOKEN={SECRET}\0HOME={folder}/home\0",
                "bin/systemctl": "#!/bin/sh\nexit 1\n", **dict(files)}
        for name, text in made.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(text.replace("HERE", str(folder)))
        (folder / "bin/systemctl").chmod(0o755)
        (folder / "proc/42/fd").mkdir()
        (folder / "proc/42/fd/3").symlink_to("socket:[7]")
        (folder / "proc/42/cwd").symlink_to(folder)
        if executable != "":
            (folder / "proc/42/exe").symlink_to(executable or words[0])
        done = subprocess.run(
            [TOOL, "discover", "ours.yaml", "--proc", "proc", "--engine", "none"], cwd=folder,
            env=dict(os.environ, PATH=f"{folder}/bin:{os.environ['PATH']}"), text=True,
            capture_output=True, timeout=30 * PATIENCE)
        self.assertEqual(done.returncode, 0, done.stderr)
        return (folder / "ours.yaml").read_text() + done.stdout + done.stderr

    def test_secrets(self):
        for words in ([f"--rpcpassword={SECRET}"], ["--password", SECRET], [f"-p{SECRET}"],
                      ["-a", SECRET], [SECRET], [f"-p{SECRET.lower()[:6]}"], ["--pin", "8080"],
                      [f"--host=me:{SECRET}@db"], [f"https://node.example/{SECRET}"],
                      [f"--config=user=me password={SECRET}"], [f"-Ddb.password={SECRET}"],
                      ["--token", "--" + SECRET.lower()[:6]], [f"KEY={SECRET}"]):
            with self.subTest(words):
                text = self.discover(["/usr/bin/payout", "--all", *words], 8080)
                self.assertNotIn(SECRET.lower()[:6], text.lower())
                self.assertNotIn('"8080"', text)
                self.assertIn('# start: ["/usr/bin/payout", "--all", ', text)
        self.assertNotIn(SECRET, self.discover([f"payout --password {SECRET}"], 8080, (), ""))
        text = self.discover(["/usr/bin/node", "server", "-p", "8080", "--config=/etc/p.toml"],
                             8080, {"server": ""})
        self.assertIn('  start: ["/usr/bin/node", "server", "-p", "8080", "--config=/etc/p.toml"]',
                      text)

    def test_bitcoin_conf(self):
        usual = "d/regtest/.cookie"
        for arguments, files, port, cookie in (
                ("", {"home/.bitcoin/bitcoin.conf": "chain=regtest"}, 18443,
                 "home/.bitcoin/regtest/.cookie"),
                ("-datadir=d", "regtest=1\nregtest.rpcport=20001\nmain.rpcport=1", 20001, usual),
                ("-datadir=d", "regtest = 1 # yes\r\n[regtest]\r\nrpcport=20001\r\nrpcport=2",
                 20001, usual),
                ("-datadir=x --datadir=d -regtest -rpcport=2 -rpcport=20001",
                 "rpcport=3\n[regtest]\nrpcport=4", 20001, usual),
                ("-datadir=d", "regtest=0\nregtest=1\nrpccookiefile=my cookie", 18443,
                 "d/regtest/my cookie"),
                ("-datadir=d", {"d/bitcoin.conf": "includeconf=more.conf\n[main]\nrpcport=2",
                                "d/more.conf": "regtest=1\n[regtest]\nrpcport=20001"},
                 20001, usual),
                ("-datadir=d -regtest -noincludeconf", "includeconf=gone.conf", 18443, usual),
                ("-datadir=d -regtest -noconf", "regtest.rpcport=2", 18443, usual),
                ("", {"home/.bitcoin/bitcoin.conf": "regtest=1\ndatadir=HERE/d"}, 18443, usual),
                ("-datadir=d -regtest", "rpcallowip=127.0.0.1\nregtest.rpcbind=127.0.0.1:20001",
                 20001, usual),
                ("-datadir=d -regtest", {"d/regtest/settings.json": '{"rpcport": 20001}'},
                 20001, usual),
                ("-datadir=d -regtest", f"rpcuser=me\nrpcpassword={SECRET}", 18443, None),
                ("-datadir=d -regtest -norpccookiefile", f"rpcauth=me:{SECRET}", 18443, None)):
            with self.subTest(arguments=arguments, files=files):
                text = self.node(arguments, files, port)
                self.assertIn("# found: process 42", text)
                self.assertIn(f'rpc: "http://127.0.0.1:{port}"', text)
                path = self.folder / cookie if cookie else "rpc-credentials"
                self.assertIn(f'cookie: "{path}"', text)
                self.assertNotIn(SECRET, text)
        for arguments, files, why in (("-datadir=d", "[regtest]\nregtest=1", "another network"),
                                      ("-datadir=d -regtest=true", "", "another network"),
                                      ("-datadir=d -regtest=0", "regtest=1", "another network"),
                                      ("-regtest -conf=/nonexistent", "", "cannot be read"),
                                      ("-regtest -rpcport=20001", "", "does not listen")):
            with self.subTest(arguments=arguments, files=files):
                text = self.node(arguments, files, 18443)
                self.assertNotIn("# found: process", text)
                self.assertIn(why, text)
        self.assertIn("0 Bitcoin nodes", self.discover(["payout", "--backend", "bitcoind"], 8080))

    def node(self, arguments, files, port):
        return self.discover(["/usr/bin/bitcoind", *arguments.split()], port,
                             files if isinstance(files, dict) else {"d/bitcoin.conf": files})


class Guesses(unittest.TestCase):
    def discover(self, *processes):
        """(parts, request's port) for processes that are each a command, a port and its servers."""
        folder = fresh_runs("guesses-" + self.id().rsplit(".", 1)[-1])
        (folder / "proc/net").mkdir(parents=True)
        (folder / "systemctl").write_text("#!/bin/sh\nexit 1\n")
        (folder / "systemctl").chmod(0o755)
        rows = ["names"]
        for pid, (command, port, *servers) in enumerate(processes, 40):
            own = folder / f"proc/{pid}"
            (own / "fd").mkdir(parents=True)
            (own / "exe").symlink_to(command.split()[0])
            (own / "cmdline").write_text(command.replace(" ", "\0") + "\0")
            ends = [f"0100007F:{port:04X} 00000000:0000 0A"] if port else []
            for end in ends + [f"0100007F:9C40 0100007F:{one:04X} 01" for one in servers]:
                (own / f"fd/{len(rows)}").symlink_to(f"socket:[{len(rows)}]")
                rows.append(f"0: {end} 0 0 0 0 0 {len(rows)}")
        (folder / "proc/net/tcp").write_text("\n".join(rows) + "\n")
        done = subprocess.run(
            [TOOL, "discover", "ours.yaml", "--proc", "proc", "--engine", "none"], cwd=folder,
            env=dict(os.environ, PATH=f"{folder}:{os.environ['PATH']}"), text=True,
            capture_output=True, timeout=30 * PATIENCE)
        self.assertEqual(done.returncode, 0, done.stderr)
        text = (folder / "ours.yaml").read_text()
        guessed = re.findall(r"(?m)^guess: (\S+) is .*, because ", done.stderr)
        self.assertEqual(re.findall(r"(?m)^ +# guess: (\S+) is .*, because ", text), guessed)
        return guessed, int(re.search(r'url: "http://127.0.0.1:(\d+)/payouts"', text)[1])

    def test_infrastructure_is_never_the_service(self):
        known = [("/usr/sbin/mariadbd", 3307), ("/usr/bin/redis-server", 7000),
                 ("/usr/bin/java kafka.Kafka", 9092), ("/usr/sbin/haproxy", 9000, 18443),
                 ("/usr/bin/bitcoin-cli", 0, 18443)]
        self.assertEqual(self.discover(*known), ([], 8080))
        self.assertEqual(self.discover(*known, ("/srv/shop", 8001)), (["shop"], 8001))
        self.assertEqual(self.discover(("/srv/blog", 8001), ("/srv/shop", 8002))[0], [])

    def test_connections_decide(self):
        others = [("/usr/sbin/mariadbd", 3307), ("/usr/sbin/haproxy", 9000, 18443),
                  ("/srv/blog", 8001)]
        self.assertEqual(self.discover(*others, ("/srv/shop", 8002, 9000)), (["shop"], 8002))
        self.assertEqual(self.discover(*others, ("/srv/api", 8002, 3307),
                                       ("/srv/sender", 0, 3307, 18443)), (["api", "sender"], 8002))


class Signers(unittest.TestCase):
    """`discover --signing` and `init --signing`."""

    def setUp(self):
        self.folder = fresh_runs("draft-" + self.id().rsplit(".", 1)[-1])
        (self.folder / "systemctl").write_text("#!/bin/sh\nexit 1\n")
        (self.folder / "systemctl").chmod(0o755)

    def call(self, *words, status=0):
        done = subprocess.run([TOOL, *words], cwd=self.folder, text=True, capture_output=True,
                              env=dict(os.environ, PATH=f"{self.folder}:{os.environ['PATH']}"),
                              timeout=30 * PATIENCE)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def discover(self, *processes):
        """The file for processes that are each a port and a command line."""
        (self.folder / "proc/net").mkdir(parents=True)
        sockets = "names\n"
        for pid, (port, command) in enumerate(processes, 40):
            sockets += f"0: 0100007F:{port:04X} 00000000:0000 0A 0 0 0 0 0 {pid}\n"
            own = self.folder / f"proc/{pid}"
            (own / "fd").mkdir(parents=True)
            (own / "fd/3").symlink_to(f"socket:[{pid}]")
            (own / "cwd").symlink_to(self.folder)
            (own / "exe").symlink_to(command.split()[0])
            (own / "cmdline").write_text(command.replace(" ", "\0") + "\0")
        (self.folder / "proc/net/tcp").write_text(sockets)
        self.call("discover", "ours.yaml", "--signing", "--proc", "proc", "--engine", "none")
        return (self.folder / "ours.yaml").read_text()

    def dry_run_with_key(self):
        """The file is refused as it is, and valid once it declares a test key."""
        self.assertIn("test_key", self.call("run", "ours.yaml", "--dry-run", status=64))
        file = self.folder / "ours.yaml"
        ports = iter(free_ports(8))
        text = re.sub(r"127.0.0.1:\d+", lambda _: f"127.0.0.1:{next(ports)}",
                      re.sub(r"(?m)^ *#(?! test_key).*\n", "", file.read_text()))
        file.write_text(re.sub("# test_key: .*", f'test_key: "{GENERATOR}"', text))
        return self.call("run", "ours.yaml", "--dry-run", status=2)

    def test_init(self):
        self.call("init", "--signing", "--system", "ours.yaml", status=64)
        self.call("init", "--signing", "ours.yaml")
        output = self.dry_run_with_key()
        for expected in ("member-rejoins", "threshold-enforced", "part signer-3: "):
            self.assertIn(expected, output)
        victims = re.findall(r"probe threshold-enforced: \w+ (.*) \(SIGSTOP", output)
        self.assertEqual(len(set(victims)), 3, output)
        self.assertIn("blast_radius: {signers: 2}", (self.folder / "ours.yaml").read_text())

    def test_pair(self):
        """Every signature needs both, so the file has no probe of a rejoin."""
        self.discover(*((7001 + i, "/usr/bin/cosigner") for i in range(2)))
        self.assertIn("threshold-enforced", self.dry_run_with_key())

    def test_group(self):
        text = self.discover(*((8000 + i, "/usr/bin/python3 web.py") for i in range(4)),
                             *((7001 + i, f"/usr/bin/python3 cosigner.py --pin {SECRET}")
                               for i in range(3)))
        self.assertIn("parts: [signer-1, signer-2, signer-3]\n          threshold: 2 ", text)
        self.assertEqual(re.findall(r'- "http://127.0.0.1:(\d+)/sign"', text),
                         ["7001", "7002", "7003"])
        self.assertNotIn(SECRET, text)
        self.assertIn("threshold-enforced", self.dry_run_with_key())

    def test_single_signer(self):
        text = self.discover((7001, "/usr/bin/keyd"))
        self.assertIn("parts: [signer-1]\n          threshold: 1 ", text)
        self.assertIn("part signer-1: /run/signer-1.pid", self.dry_run_with_key())


if __name__ == "__main__":
    main()
