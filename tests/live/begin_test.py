"""Files to begin with, on a system of one's own: written anew, out of what runs here, or out of
another tool's.

Invariant: what is written is a valid file, and a dry run says what of it is not there. `discover`
looks at a /proc, an engine and a systemctl that are made here, never at this machine's.
"""
import http.server
import json
import os
import re
import socketserver
import subprocess
import threading
import unittest

from run_tool import PATIENCE, TOOL, fresh_runs, main

FAULT = re.compile(
    r"- \{target: \{part: (\S+)\}, trigger: \{at_ms: (\d+)\}, signal: (SIG\w+)")

POD_CHAOS = """apiVersion: chaos-mesh.org/v1alpha1
kind: PodChaos
metadata: {name: kill-payout, namespace: chaos}
spec:
  action: pod-kill
  mode: one
  gracePeriod: 0
  selector:
    namespaces: [default]
    labelSelectors: {app: payout}
"""
SCHEDULE = """kind: Schedule
metadata: {name: again}
spec:
  schedule: "@every 20s"
  type: PodChaos
  podChaos:
    action: container-kill
    mode: all
    containerNames: [payout-db]
    selector: {labelSelectors: {app: payout, tier: db}}
"""
CHAOS_ENGINE = """apiVersion: litmuschaos.io/v1alpha1
kind: ChaosEngine
metadata: {name: payout-chaos}
spec:
  engineState: active
  appinfo: {appns: default, applabel: app=payout, appkind: deployment}
  experiments:
    - name: pod-delete
      spec:
        components:
          env:
            - {name: TOTAL_CHAOS_DURATION, value: "30"}
            - {name: CHAOS_INTERVAL, value: "10"}
            - {name: FORCE, value: "true"}
            - {name: PODS_AFFECTED_PERC, value: ""}
"""
TOOLKIT = {"title": "Payouts survive their database", "description": "x", "method": [
    {"type": "action", "name": "one", "pauses": {"after": 10},
     "provider": {"type": "process", "path": "docker", "arguments": ["kill", "payout-db"]}},
    {"type": "action", "name": "two", "provider": {
        "type": "process", "path": "systemctl", "arguments": "kill -s KILL payout"}}]}


class Begin(unittest.TestCase):
    def call(self, *words, folder, status=0, **more):
        done = subprocess.run([TOOL, *map(str, words)], cwd=folder, text=True, capture_output=True,
                              stdin=subprocess.DEVNULL, timeout=60 * PATIENCE, **more)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done

    def missing_of(self, folder, name):
        """What a dry run of a valid file says, a line each; of no engine or systemd but these."""
        path = folder / ("dry-" + name)
        path.write_text(re.sub('^( +)container: .*', r'\g<0>\n\1engine: /nonexistent/engine',
                               (folder / name).read_text(), flags=re.MULTILINE))
        environment = self.with_systemctl(folder, "exit 1")
        return self.call("run", path, "--dry-run", folder=folder, status=2,
                         env=environment).stdout.splitlines()

    def with_systemctl(self, folder, script):
        """An environment in which this is what answers by that name."""
        (folder / "bin").mkdir(exist_ok=True)
        (folder / "bin/systemctl").write_text(f"#!/bin/sh\n{script}\n")
        (folder / "bin/systemctl").chmod(0o755)
        return dict(os.environ, PATH=f"{folder}/bin:{os.environ['PATH']}")

    def test_init(self):
        folder = fresh_runs("init-system")
        self.call("init", "--system", "mine.yaml", folder=folder)
        lines = self.missing_of(folder, "mine.yaml")
        for start in ("part payout: /run/payout.pid: ", "chain: the node at http://127.0.0.1:"):
            self.assertEqual(len([line for line in lines if line.startswith(start)]), 1, lines)
        self.call("init", "--system", "mine.yaml", folder=folder, status=64)
        self.call("init", "--short", "short.yaml", folder=folder, status=64)
        self.call("init", "--system", "--short", "short.yaml", folder=folder)
        self.assertIn("\nextensions:\n", (folder / "mine.yaml").read_text())
        self.assertIn("\nparts:\n", (folder / "short.yaml").read_text())
        self.assertEqual(len(self.missing_of(folder, "short.yaml")), len(lines))

    # ---- import ----

    def imported(self, folder, text, *flags):
        """[(part, at_ms)], of those asked to end [(part, at_ms, "SIGTERM")], and the new text."""
        (folder / "theirs").write_text(text)
        (folder / "ours.yaml").unlink(missing_ok=True)
        self.call("import", "theirs", "--out", "ours.yaml", *flags, folder=folder)
        ours = (folder / "ours.yaml").read_text()
        self.missing_of(folder, "ours.yaml")
        return [(part, int(at)) if signal == "SIGKILL" else (part, int(at), signal)
                for part, at, signal in FAULT.findall(ours)], ours

    def test_import(self):
        folder = fresh_runs("import")
        for text, faults, part in (
                ("pumba kill payout", [("payout", 5000)], 'container: "payout"'),
                ("#!/bin/sh\n# weekly\nsleep 5\nsudo pumba --interval 30s --random kill \\\n"
                 "  --signal SIGKILL 're2:^payout_db$'\n",
                 [("payout-db", 10000), ("payout-db", 40000), ("payout-db", 70000)],
                 'container: "payout_db"'),
                ("docker run --rm -v /var/run/docker.sock:/var/run/docker.sock gaiaadm/pumba kill a"
                 " b", [("a", 5000), ("b", 5000)], 'container: "b"'),
                ("\ufeff" + POD_CHAOS, [("payout", 5000)], 'container: "payout"'),
                (POD_CHAOS + "---\n" + SCHEDULE, [("payout", 5000), ("payout-db", 25000),
                                                  ("payout-db", 45000), ("payout-db", 65000)],
                 'container: "payout-db"'),
                (POD_CHAOS.replace("gracePeriod: 0", "gracePeriod: 30"),
                 [("payout", 5000, "SIGTERM")], 'container: "payout"'),
                ("pumba pause --duration 5s a", [("a", 5000, "SIGSTOP")], "after_ms: 5000}"),
                ("systemctl kill a.service", [("a", 5000, "SIGTERM")], 'systemd: "a.service"'),
                (CHAOS_ENGINE, [("payout", 5000), ("payout", 15000), ("payout", 25000)],
                 'container: "payout"'),
                (json.dumps(TOOLKIT), [("payout-db", 5000), ("payout", 15000)],
                 'systemd: "payout.service"')):
            with self.subTest(text):
                found, ours = self.imported(folder, text)
                self.assertEqual(found, faults)
                self.assertIn(part, ours)

    def test_refused(self):
        """Each field that would change who is struck, when or how is refused by its line."""
        folder = fresh_runs("import-refused")
        probes = dict(TOOLKIT, **{"steady-state-hypothesis": {"title": "up", "probes": []}})
        for text, line, named in (
                ("pumba kill x\npumba kill --signal SIGHUP payout", 2, "HUP"),
                ("pumba kill x\npumba kill 'Beë'", 2, "not a valid name"),
                ("pumba kill x\npumba kill 're2:^pay'", 2, "re2:^pay"),
                ("pumba kill x\npumba --random kill a b", 2, "--random"),
                ("pumba kill x\npumba netem --duration 5m delay x", 2, "netem"),
                ("pumba kill x\npumba --frobnicate kill x", 2, "--frobnicate"),
                ("pumba kill x\npumba kill $NAME", 2, "shell"),
                ("pumba kill x\nsystemctl kill payout.socket", 2, "payout.socket"),
                ("pumba kill x\npkill payout", 2, "pkill"),
                (POD_CHAOS.replace("pod-kill", "pod-failure"), 5, "pod-failure"),
                (POD_CHAOS.replace("mode: one", "mode: fixed\n  value: '2'"), 6, "mode"),
                (POD_CHAOS + "    nodes: [far]\n", 11, "nodes"),
                (POD_CHAOS + "  surprise: 1\n", 11, "surprise"),
                (POD_CHAOS + "---\n" + SCHEDULE.replace("@every 20s", "0 5 * * 1"), 15, "@every"),
                (CHAOS_ENGINE + "            - {name: NODE_LABEL, value: x}\n", 16, "NODE_LABEL"),
                (json.dumps(probes, indent=1), json.dumps(probes, indent=1).split("\n").index(
                    ' "steady-state-hypothesis": {') + 1, "probes"),
                (json.dumps(TOOLKIT).replace("docker", "rm"), 1, "'rm'")):
            with self.subTest(text):
                (folder / "theirs").write_text(text)
                done = self.call("import", "theirs", "--out", "ours.yaml", folder=folder, status=64)
                refused = [one for one in done.stderr.splitlines() if one.startswith("refused ")]
                self.assertEqual(len(refused), 1, done.stderr)
                self.assertIn(f" theirs:{line}: ", refused[0])
                self.assertIn(named, refused[0])
                self.assertFalse((folder / "ours.yaml").exists())
        found, ours = self.imported(folder, "pumba kill x\npumba rm y", "--partly")
        self.assertEqual(found, [("x", 5000)])
        self.assertIn("# REFUSED: theirs:2: ", ours)
        (folder / "theirs").write_text("kind: Deployment\n")
        done = self.call("import", "theirs", folder=folder, status=64)
        self.assertIn("theirs:1: ", done.stderr)

    # ---- discover ----

    def process(self, proc, pid, words, inodes, cgroup):
        folder = proc / str(pid)
        (folder / "fd").mkdir(parents=True)
        for number, inode in enumerate(inodes):
            (folder / "fd" / str(number)).symlink_to(f"socket:[{inode}]")
        (folder / "exe").symlink_to(words[0])
        (folder / "cwd").symlink_to(proc.parent)
        (folder / "cmdline").write_text("".join(word + "\0" for word in words))
        (folder / "cgroup").write_text(f"0::{cgroup}\n")

    def machine(self, folder):
        """A node, a payout service that talks to it, its database in a container, and sshd."""
        proc = folder / "proc"
        (proc / "net").mkdir(parents=True)
        rows = [("0100007F:480B", "00000000:0000", "0A", 11),  # 18443
                ("00000000:1F90", "00000000:0000", "0A", 12),  # 8080
                ("0100007F:9C40", "0100007F:480B", "01", 13),
                ("00000000:1538", "00000000:0000", "0A", 14),  # 5432
                ("00000000:0016", "00000000:0000", "0A", 15)]
        (proc / "net/tcp").write_text("  sl  local rem st\n" + "".join(
            f"   {n}: {near} {far} {state} 00000000:00000000 00:00000000 00000000     0        0 "
            f"{inode} 1\n" for n, (near, far, state, inode) in enumerate(rows)))
        data = folder / "node"
        data.mkdir()
        (data / "bitcoin.conf").write_text("regtest=1\n[regtest]\nrpcport=18443\n")
        self.process(proc, 100, ["/usr/bin/bitcoind", "-datadir=node"], [11],
                     "/system.slice/bitcoind.service")
        self.process(proc, 200, ["/usr/bin/payout", "--all"], [12, 13],
                     "/system.slice/payout.service")
        self.process(proc, 300, ["/usr/bin/postgres"], [14], f"/docker/{'ab' * 32}")
        return proc

    def engine(self, path):
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                assert self.path == "/containers/json", self.path
                body = json.dumps([{"Id": "ab" * 32, "Names": ["/payout-db"]}]).encode()
                self.send_response(200)
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_):
                pass

            def address_string(self):
                return "local"
        server = socketserver.UnixStreamServer(str(path), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)

    def test_discover(self):
        folder = fresh_runs("discover")
        self.machine(folder)
        self.engine(folder / "engine")
        environment = self.with_systemctl(
            folder, "echo 'payout.service loaded active running Pays'")
        done = self.call("discover", "mine.yaml", "--proc", "proc", "--engine", "engine",
                         folder=folder, env=environment)
        self.assertIn("3 listening programs, 1 Bitcoin node, 1 container;", done.stdout)
        text = (folder / "mine.yaml").read_text()
        for said in ('rpc: "http://127.0.0.1:18443"', f'cookie: "{folder}/node/regtest/.cookie"',
                     "        payout:\n          systemd: \"payout.service\"\n",
                     'url: "http://127.0.0.1:8080/payouts"', "container payout-db",
                     "127.0.0.1:22  belong to other users", "#   payout.service\n"):
            self.assertIn(said, text)
        self.assertNotIn("postgres:\n", text, "who does not talk to the node is a comment")


if __name__ == "__main__":
    main()
