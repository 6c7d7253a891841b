"""How parts are found, probed and refused, by `roulette run` and by its dry run.

Invariant: the node, the container engine, `systemctl` and `docker` are stand-ins made here, never
this machine's. system_units.py and system_containers.py use the real systemd and Podman.
"""
import http.server
import json
import os
import pathlib
import re
import shutil
import socket
import socketserver
import subprocess
import sys
import threading
import unittest

from ports import free_ports
from run_tool import EXPERIMENT, PATIENCE, ROOT, TOOL, fresh_runs, main, stat_of, wait_for

SLEEP = os.path.realpath(shutil.which("sleep"))
PASSWORD = "Sesame99"


class Answers(http.server.BaseHTTPRequestHandler):
    """GET answers from the server's `pages`; POST as a node with an empty chain."""
    def answer(self, status, body):
        text = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def do_GET(self):
        self.answer(*self.server.pages.get(self.path, (404, {})))

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.answer(200, {"error": None, "result": {"chain": "regtest", "blocks": 1,
                                                    "bestblockhash": "11" * 32}})

    def log_message(self, *_):
        pass


class Stage(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs("parts-" + self.id().rsplit(".", 1)[-1])
        self.port, self.free, self.other = free_ports(3)
        self.web = self.serve(http.server.ThreadingHTTPServer(("127.0.0.1", self.port), Answers))
        (self.folder / "cookie").write_text("u:p")
        (self.folder / "bin").mkdir()
        self.script("systemctl", "exit 1")
        self.script("docker", 'touch docker-was-called; sleep 1000')
        self.sleeper = self.spawn(SLEEP, "1000")
        (self.folder / "pid").write_text(f"{self.sleeper.pid}\n")
        self.by_pid = {"pid_file": "pid", "executable": SLEEP}

    def serve(self, server):
        server.pages = {}
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def spawn(self, *words):
        process = subprocess.Popen(words, cwd=self.folder, start_new_session=True)
        self.addCleanup(process.wait)
        self.addCleanup(os.killpg, process.pid, 9)
        return process

    def script(self, name, text):
        path = self.folder / "bin" / name
        path.write_text(f"#!/bin/sh\n{text}\n")
        path.chmod(0o755)

    def tool(self, *words):
        environment = dict(os.environ, PATH=f"{self.folder}/bin:{os.environ['PATH']}")
        return subprocess.run([TOOL, *map(str, words)], cwd=self.folder, text=True, env=environment,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              stdin=subprocess.DEVNULL, timeout=12 * PATIENCE)

    def write(self, part, signal="SIGKILL", system=None, **more):
        url = f"http://127.0.0.1:{self.port}"
        fault = {"target": {"part": "web"}, "trigger": {"at_ms": 1500}, "signal": signal}
        payment = {"request": {"url": url + "/p", "body": {"to": "{address}"}}, "accepted": [200]}
        extension = {"name": "quorum-roulette", "version": 1, "faults": [fault] if signal else [],
                     "system": {"chain": {"rpc": url, "cookie": "cookie"}, "parts": {"web": part},
                                "payment": payment, **(system or {})},
                     "workload": {"duration_s": 3, "undisturbed_s": 1}, **more}
        (self.folder / "e.json").write_text(
            json.dumps({"title": "t", "description": "d", "extensions": [extension]}))
        return "e.json"

    def check(self, done, status, *said):
        self.assertEqual(done.returncode, status, done.stdout)
        self.assertNotIn(PASSWORD, done.stdout)
        for words in said:
            self.assertIn(words, done.stdout)

    def dry(self, part, status, *said, **more):
        with self.subTest(part=part, **more):
            self.check(self.tool("run", self.write(part, **more), "--dry-run"), status, *said)

    def refused(self, part, *said):
        """By the dry run and by the run."""
        self.dry(part, 2, *said)
        with self.subTest(part=part):
            self.check(self.tool("run", self.write(part)), 2, *said)
        self.assertIsNone(self.sleeper.poll())


class Unsafe(Stage):
    def test_containers(self):
        # A socket's path is short; that of the tests' folder need not be.
        folder = os.open(self.folder, os.O_RDONLY)
        self.addCleanup(os.close, folder)
        path = f"/proc/{os.getpid()}/fd/{folder}/engine"
        engine = self.serve(socketserver.UnixStreamServer(path, Answers))
        part = {"container": "pay", "engine": "unix://" + path}

        def container(remove=False, labels=None):
            group = pathlib.Path("/proc/self/cgroup").read_text().splitlines()[0]
            engine.pages["/containers/pay/json"] = 200, {
                "Id": group, "HostConfig": {"AutoRemove": remove}, "Config": {"Labels": labels},
                "State": {"Status": "running", "Pid": self.sleeper.pid, "StartedAt": "1"}}
        container()
        self.dry(part, 0, f"process {self.sleeper.pid} ")
        container(remove=True)
        self.refused(dict(part, engine=path), "started with --rm", "again without --rm")
        self.dry(part, 2, "--rm", signal="SIGTERM")
        self.dry(part, 0, signal=None)
        self.dry(dict(part, disposable=True), 0)
        container(labels={"com.docker.swarm.task.id": "x"})
        self.dry(part, 2, "Docker Swarm")
        self.dry(dict(part, engine=f"ssh://u:{PASSWORD}@far"), 64, "an engine on this machine")

    def test_commands(self):
        docker = ["docker", "run", "--name", "pay", "-e", f"PASSWORD={PASSWORD}", "image"]
        self.refused({"command": [*docker[:2], "--rm", *docker[2:]]}, "`docker run --rm`")
        self.refused({"command": docker}, "would not reach the service", "`container:`")
        self.refused(dict(self.by_pid, start=["sh", "-c", "docker rm -f pay; docker run -d x"]),
                     "its `start` has `docker rm`")
        self.assertFalse((self.folder / "docker-was-called").exists())
        self.dry({"command": docker}, 0, signal="SIGTERM")
        self.dry({"command": [*docker, "--rm"]}, 0, signal=None)
        # Inside a script it is seen once it runs.
        self.script("start", "docker run --rm image")
        wrapper = self.spawn("env", f"PATH={self.folder}/bin:/bin:/usr/bin", "start")
        wait_for((self.folder / "docker-was-called").exists, 10, "the script runs")
        (self.folder / "script.pid").write_text(str(wrapper.pid))
        self.refused({"pid_file": "script.pid", "executable": "sh"}, "`docker run --rm`")


class Commands(Stage):
    def test_detaches(self):
        self.script("start", "env -i setsid sleep 1000 & echo $! >child")
        for ready in ({}, {"ready": {"tcp": f"localhost:{self.free}"}}):
            done = self.tool("run", self.write({"command": ["start"], **ready}))
            child = int((self.folder / "child").read_text())
            self.check(done, 2, f"left process {child} in the background", "foreground")
            self.assertEqual((stat_of(child) or (0, "Z"))[1], "Z", "the child is ended")

    def test_exits(self):
        self.script("start", 'echo "no login as u with $2"; echo "at pg://u:Hunter22@db"; exit 3')
        waits = {"command": [SLEEP, "1000"], "ready": {"tcp": f"127.0.0.1:{self.free}"}}
        exits = {"command": ["start", "--password", PASSWORD]}
        done = self.tool("run", self.write(None, system={"parts": {"a": waits, "web": exits}}))
        self.check(done, 2, "part web: its command exited with status 3; its log ends: no login "
                   "as u with *** | at pg://***@db")
        self.assertRegex(done.stdout, r"\ncleanup: .*stopped a.*; left: nothing\n\Z")


class Input(Stage):
    def test_addresses(self):
        with socket.create_server(("::1", self.other), family=socket.AF_INET6):
            self.dry(dict(self.by_pid, ready={"tcp": f"[::1]:{self.other}"}), 0)
        self.dry(dict(self.by_pid, ready={"tcp": f"localhost:{self.port}"}), 0)
        self.dry(dict(self.by_pid, ready={"tcp": f"localhost:{self.free}"}), 2, "not ready")
        self.refused({"command": [SLEEP, "1"], "ready": {"tcp": f"localhost:{self.port}"}},
                     "already listens at localhost")
        for wrong in ("localhost", "localhost:0", "localhost:99999", "::1:80", "http://a:80"):
            self.dry(dict(self.by_pid, ready={"tcp": wrong}), 64, "write HOST:PORT")
        self.dry({"command": [SLEEP, 1000]}, 64, "put it in quotes")
        self.dry(None, 64, "lower-case letters, digits and hyphens",
                 system={"parts": {"web_api": self.by_pid}})

    def test_probes(self):
        self.web.pages = {"/up": (200, {"status": "UP"}), "/down": (200, {"status": "DOWN"}),
                          "/busy": (503, {"token": PASSWORD}), "/moved": (302, {})}
        url = f"http://localhost:{self.port}"
        up = {"body": {"/status": "UP"}}
        for path, more, status, said in (
                ("/up", up, 0, ""), ("/down", up, 2, '/status is not "UP"'),
                ("/up", {"body": {"/state": 1}}, 2, "the body has no /state"),
                ("/up", {"contains": "UP"}, 0, ""), ("/down", {"contains": "UP"}, 2, "lacks"),
                ("/busy", {}, 2, "HTTP status 503"), ("/moved", {}, 2, "HTTP status 302"),
                ("/busy", {"status": 503}, 0, ""), ("/up", {"status": [204, 401]}, 2, "200"),
                ("/up", {"tcp": f"localhost:{self.free}"}, 2, "nothing accepts connections"),
                ("/up", {"body": {"status": "UP"}}, 64, "JSON pointer"), ("/{id}", {}, 64, "URL")):
            self.dry(dict(self.by_pid, ready={"http": url + path, **more}), status, said)
        with socket.create_server(("127.0.0.1", self.other)):  # open, and nobody answers
            silent = {"http": f"http://127.0.0.1:{self.other}/", "timeout_ms": 50}
            self.dry(dict(self.by_pid, ready=silent), 2, "not ready")
            self.dry({"command": [SLEEP, "1"], "ready": silent}, 0)
        self.dry(dict(self.by_pid, ready={"http": f"http://u:{PASSWORD}@localhost/"}), 64, "curl")
        self.dry(dict(self.by_pid, ready={}), 64, "needs a probe")
        self.dry(dict(self.by_pid, ready={"command": ["true"], "status": 200}), 64, "`http`")
        self.refused({"command": [SLEEP, "1"], "ready": {"http": url + "/up"}},
                     "passes before its command was started")

    def test_unit_names(self):
        self.script("systemctl", r'printf "LoadState=loaded\nActiveState=active\nRestart=no\n"')
        self.dry({"systemd": "pay"}, 2, "pay.service, Restart=no", "no process now")
        self.dry({"systemd": "pay.socket"}, 64, "name the .service unit")
        self.dry({"systemd": "pay@"}, 64, "name an instance")

    def test_pid_files(self):
        pid = self.sleeper.pid
        gone = subprocess.Popen(["true"])
        gone.wait()
        for text, status, said in (
                (f"{pid}\n/var/lib/postgresql/15/main\n1798270000\n5432\n", 0, f"process {pid} "),
                (f"\ufeff   {pid}\r\n", 0, f"process {pid} "), ("\n", 2, "it is empty"),
                (f"{gone.pid}\n", 2, "stale pid file"), ("1\n", 2, "`container:`")):
            (self.folder / "pid").write_bytes(text.encode())
            self.dry(self.by_pid, status, said)


class DryRun(Stage):
    def test_system(self):
        self.refused({"command": ["./absent"]}, "./absent: No such file")
        self.refused(dict(self.by_pid, start=["absent"]), "absent: not found on PATH")
        self.dry(dict(self.by_pid, ready={"command": ["absent"]}), 2, "not found on PATH")
        self.dry({"command": ["sleep 5"]}, 2, "no shell is used")
        self.dry({"command": ["./cookie"]}, 2, "chmod +x")
        (self.folder / "bin/docker").write_bytes(b"#!/bin/sh\r\ntrue\r\n")
        self.dry({"command": ["bin/docker"]}, 2, "CRLF")
        here, free = f"127.0.0.1:{self.port}", f"127.0.0.1:{self.free}"
        self.dry(self.by_pid, 2, "tap a: ", system={"taps": {"a": {"listen": here, "to": free}}})
        nowhere = {"request": {"url": f"http://{free}/{{address}}"}, "accepted": [200]}
        self.dry(self.by_pid, 2, "payments: nothing accepts", system={"payment": nowhere})
        started = {"command": [SLEEP, "1"]}
        for part, url, status in ((self.by_pid, free, 2), (started, free, 0), (started, here, 2)):
            self.dry(part, status, "stop rule", stop=[{"http": f"http://{url}/", "for_ms": 0}])
        done = self.tool("run", self.write(started, stop=[
            {"http": f"http://u:{PASSWORD}@{free}/", "for_ms": 0}]), "--dry-run")
        self.assertIn(done.returncode, (2, 64), done.stdout)
        self.assertNotIn(PASSWORD, done.stdout)
        self.dry(started, 2, "stop rule: absent", stop=[{"command": ["absent"], "for_ms": 0}])
        self.dry(started, 2, "x: absent", preflight=[{"check": "x", "command": ["absent"]}])
        self.dry(started, 2, "MiB free", preflight=[{"check": "disk", "least_mb": 1 << 40}])

    def test_same_refusals_as_the_run(self):
        """A part that the run starts excuses none of these."""
        self.refused({"command": [sys.executable, "-B", "absent.py"]}, "absent.py")
        self.refused({"command": ["sh", "-c", "cd absent && exec ./serve"]}, "working folder")
        started = {"command": ["touch", "executed"]}
        url = f"http://127.0.0.1:{self.port}/{{address}}"
        token = {"url": url, "headers": {"X-Token": {"env": "PARTS_TEST_UNSET"}}}
        too_long = {"url": f"http://{'a' * 64}.invalid/{{address}}"}  # no resolver sends it
        for payment, said in (({"request": token, "accepted": [200]}, "PARTS_TEST_UNSET"),
                              ({"request": too_long, "accepted": [200]}, "has no address")):
            file = self.write(started, system={"payment": payment})
            for words in (("run", file, "--dry-run"), ("explore", file, "--dry-run"),
                          ("run", file)):
                with self.subTest(words=words, said=said):
                    self.check(self.tool(*words), 2, said)
        self.assertFalse((self.folder / "executed").exists())

    def test_a_script_that_a_part_may_write(self):
        driven = {"payment": {"driver": {"command": ["sh", "absent.sh"]}}}
        self.dry(self.by_pid, 2, "absent.sh", system=driven)
        self.check(self.tool("run", "e.json"), 2, "absent.sh")
        builds = {"command": ["touch", "absent.sh"], "ready": {"command": ["sh", "absent.sh"]}}
        self.dry(builds, 0, "warning: driver: ", "warning: part web: ", system=driven)

    def test_exploration(self):
        """The file has no fault, but the cells of an exploration kill the part."""
        removed = self.write({"command": ["docker", "run", "--rm", "image"]}, signal=None)
        self.check(self.tool("run", removed, "--dry-run"), 0)
        self.check(self.tool("explore", removed, "--dry-run"), 2, "`docker run --rm`")
        kept = self.write(self.by_pid, signal=None)
        self.check(self.tool("explore", kept, "--dry-run"), 0)
        self.check(self.tool("explore", kept, "--dry-run", "--copies", 2), 64, "cannot be copied")
        self.assertFalse((self.folder / "runs").exists())

    def test_executes_nothing(self):
        touch = ["touch", "executed"]
        part = {"command": touch, "ready": {"command": touch}}
        before = {*self.folder.iterdir(), self.folder / "e.json"}
        self.dry(part, 0, "was not executed", stop=[{"command": touch, "for_ms": 0}],
                 preflight=[{"check": "x", "command": touch}, {"check": "disk"}])
        self.assertEqual(set(self.folder.iterdir()), before)

    def test_cluster(self):
        def dry(*flags):
            return self.tool("run", EXPERIMENT, "--dry-run", *flags)
        self.check(dry(), 0, "schedule_hash")
        self.check(dry("--etcd", "./absent", "--runs", "cookie/runs"), 2, "etcd was not found",
                   "Not a directory")
        self.script("old-node", "echo Bitcoin Core version v0.20.1")
        self.check(dry("--bitcoind", "bin/old-node"), 2, "0.21.1 or later")
        self.assertNotEqual(dry("--baseline", "absent").returncode, 0)
        self.check(dry("--govern", "absent"), 2, "absent")
        self.check(self.tool("compare", EXPERIMENT.with_name("run_compare.yaml"), "--dry-run",
                             "--etcd", "./absent"), 2, "etcd was not found")
        self.assertFalse((self.folder / "runs").exists())

    def test_governance(self):
        people = []
        for name, role in (("ada", "operator"), ("bob", "approver"), ("eve", "approver")):
            made = self.tool("key", "new", "--key", f"{name}.key")
            self.check(made, 0)
            people += ["--person", f"{name}:{role}:{name}.key"]
        self.check(self.tool("govern", "init", "gov", "--key", "ada.key", *people), 0)
        log = (self.folder / "gov/audit.ndjson").read_bytes()
        words = ["run", self.write(self.by_pid), "--dry-run", "--govern", "gov"]
        self.check(self.tool(*words), 2, "it needs a plan with 2 approvals")
        self.check(self.tool("run", EXPERIMENT, *words[2:]), 0)
        (self.folder / "gov/lever").touch()
        self.check(self.tool(*words), 2, "the lever is engaged")
        self.assertEqual((self.folder / "gov/audit.ndjson").read_bytes(), log)


class Setup(Stage):
    def test_bitcoin_cli(self):
        """The command that `roulette node` prints, with the bitcoin-cli that setup fetched."""
        with open(self.folder / "node.log", "w") as log:
            node = subprocess.Popen([TOOL, "node", "my node", "--port", str(self.free)],
                                    cwd=self.folder, stdout=log, stderr=log)
        self.addCleanup(node.wait)
        self.addCleanup(node.terminate)

        def hint():
            text = (self.folder / "node.log").read_text()
            self.assertIsNone(node.poll(), text)
            return re.search("try: .*?bitcoin-cli'? (.*)\n", text)
        said = wait_for(hint, 60, "it serves")
        (self.folder / "bin/bitcoin-cli").symlink_to(ROOT / ".deps/bin/bitcoin-cli")
        done = subprocess.run(f"bin/bitcoin-cli {said[1]}", shell=True, cwd=self.folder,
                              text=True, capture_output=True, timeout=60 * PATIENCE)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertGreater(float(done.stdout), 0)

    def test_older_folder(self):
        """What an earlier release fetched gets its launchers without a download."""
        deps = self.folder / "deps"
        (deps / "usr/bin").mkdir(parents=True)
        (deps / "usr/bin/etcd").symlink_to(shutil.which("echo"))
        (deps / "manifest.json").write_text(json.dumps({
            "format": "roulette-deps", "version": 1, "programs": {"etcd": {"path": "usr/bin/etcd"}},
            "files": {"usr/bin/etcd": "-> " + shutil.which("echo")}}))

        def manifest(action):
            return subprocess.run([sys.executable, ROOT / "tools/deps_manifest.py", action, deps],
                                  timeout=60, check=False).returncode
        self.assertEqual([manifest(action) for action in ("check", "link", "check")], [0, 0, 0])
        self.assertEqual(subprocess.check_output([deps / "bin/etcd", "a  b"]), b"a  b\n")
        (deps / "bin/etcd").write_text("changed")
        self.assertEqual(manifest("check"), 1)


if __name__ == "__main__":
    main()
