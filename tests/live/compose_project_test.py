"""What the tool starts and removes for a Compose file, with stand-ins for Compose and the engine.

Invariant: PATH has no other Compose, and the engine's socket is this test's.
"""
import hashlib
import http.server
import json
import os
import shutil
import socketserver
import subprocess
import sys
import tempfile
import threading
import unittest

from run_tool import PATIENCE, TOOL, fresh_runs, main

LABEL = "com.docker.compose.project"
# `build` kills the tool, or fails.
COMPOSE = f"""#!{sys.executable} -S
import os, sys
if "--help" in sys.argv:
    print("--format")
elif "config" in sys.argv:
    print(open("model.json").read().replace("PROJECT", sys.argv[2]))
else:
    open("started", "w").write(sys.argv[2])
    if os.path.exists("kill"):
        os.kill(os.getppid(), 9)
    sys.exit("no such image")
"""
MODEL = {
    "services": {"db": {"image": "db", "volumes": [
        {"type": "volume", "source": name, "target": f"/{name}"} for name in ("own", "real")]}},
    "volumes": {"own": {"name": "PROJECT_own"}, "real": {"name": "PROJECT_orders"}},
    "x-roulette": {"payment": {"request": {"url": "http://db:80/", "body": {"to": "{address}"}}}}}


class Engine(http.server.BaseHTTPRequestHandler):
    """It ignores filters, so the tool has to compare the labels."""

    def listed(self):
        started = self.server.folder / "started"
        project = started.read_text() if started.exists() else "none"
        ours, theirs = {"Labels": {LABEL: project}}, {"Labels": {LABEL: "shop"}}
        containers = self.server.running + [{"Id": "a", **ours}, {"Id": "b", **theirs}]
        return {"/containers/json": containers,
                "/networks": [{"Name": f"{project}_default", **ours}, {"Name": "shop", **theirs}],
                "/volumes": {"Volumes": [{"Name": f"{project}_own", **ours},
                                         {"Name": f"{project}_orders", **ours},
                                         {"Name": "orders", **ours}]},
                "/version": {"Version": "1"}, "/info": {}}.get(self.path.partition("?")[0])

    def do_GET(self):
        body = self.listed()
        self.send_response(404 if body is None else 200)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def do_DELETE(self):
        self.server.deleted.append(self.path.partition("?")[0])
        self.send_response(204)
        self.end_headers()

    def log_message(self, *words):
        pass


class ComposeProject(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs("compose-project-" + self.id().rsplit(".", 1)[-1])
        (self.folder / "compose.yaml").write_text("services: {}\nx-roulette: {}\n")
        (self.folder / "docker-compose").write_text(COMPOSE)
        (self.folder / "docker-compose").chmod(0o755)
        (self.folder / "env").symlink_to(shutil.which("env"))
        self.socket = self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")) + "/engine"
        self.engine = self.enterContext(socketserver.UnixStreamServer(self.socket, Engine))
        self.engine.folder, self.engine.running, self.engine.deleted = self.folder, [], []
        threading.Thread(target=self.engine.serve_forever, args=(0.01,)).start()
        self.addCleanup(self.engine.shutdown)

    def call(self, code, *words, model=MODEL, **variables):
        (self.folder / "model.json").write_text(json.dumps(model))
        done = subprocess.run(
            [TOOL, *words], cwd=self.folder, text=True, capture_output=True, timeout=30 * PATIENCE,
            env={**os.environ, "PATH": str(self.folder), "DOCKER_HOST": f"unix://{self.socket}",
                 "XDG_STATE_HOME": str(self.folder / "state"), **variables})
        self.assertEqual(done.returncode, code, done.stderr)
        return done

    def check_only_its_own_was_removed(self):
        project = (self.folder / "started").read_text()
        self.assertEqual(self.engine.deleted, ["/containers/a", f"/networks/{project}_default",
                                               f"/volumes/{project}_own"])
        self.assertEqual(list(self.folder.glob("state/roulette/projects/*")), [])

    def test_a_stack_that_fails_to_start_is_removed(self):
        self.assertIn("no such image", self.call(2, "explore", "compose.yaml").stderr)
        self.check_only_its_own_was_removed()

    def test_clean_removes_the_stack_of_a_killed_tool(self):
        (self.folder / "kill").touch()
        self.call(-9, "run", "compose.yaml")
        self.call(0, "clean")
        self.assertEqual(self.engine.deleted, [])
        self.call(0, "clean", "--yes")
        self.check_only_its_own_was_removed()

    def test_nothing_starts_for_a_wrong_file_or_on_data_that_is_in_use(self):
        self.call(64, "explore", "compose.yaml", model={**MODEL, "x-roulette": None})
        wrong = self.call(64, "explore", "compose.yaml", model={**MODEL, "x-roulette": {"pay": 1}})
        self.assertIn("compose.yaml:2: ", wrong.stderr)
        self.engine.running = [{"Names": ["/shop-db-1"],
                                "Mounts": [{"Name": "orders", "RW": True}]}]
        shared = {**MODEL, "volumes": {**MODEL["volumes"], "real": {"name": "orders"}}}
        self.assertIn("shop-db-1", self.call(2, "explore", "compose.yaml", model=shared).stderr)
        self.assertFalse((self.folder / "started").exists())
        self.assertEqual(self.engine.deleted, [])

    def test_the_engine_is_that_of_the_docker_context(self):
        for name, host in (("ours", f"unix://{self.socket}"), ("remote", "ssh://build")):
            folder = self.folder / "contexts/meta" / hashlib.sha256(name.encode()).hexdigest()
            folder.mkdir(parents=True)
            (folder / "meta.json").write_text(json.dumps({"Endpoints": {"docker": {"Host": host}}}))
        (self.folder / "config.json").write_text('{"currentContext": "remote"}')
        for variables, said in (({"DOCKER_HOST": ""}, "the Docker context remote is set"),
                                ({"DOCKER_HOST": "", "DOCKER_CONTEXT": "gone"}, "gone is not in"),
                                ({"DOCKER_HOST": "", "DOCKER_CONTEXT": "ours"}, "no such image"),
                                ({"DOCKER_CONTEXT": "remote"}, "no such image")):
            done = self.call(2, "run", "compose.yaml", **{
                "DOCKER_CONFIG": str(self.folder), "DOCKER_CONTEXT": "", **variables})
            self.assertIn(said, " ".join(done.stderr.split()))

    def test_a_file_that_is_too_large_for_an_approval_to_bind_is_refused(self):
        with open(self.folder / "compose.yaml", "a") as file:
            file.write("# a comment\n" * 700_000)
        (self.folder / "stack.yaml").write_text(json.dumps(
            {"compose": {"file": "compose.yaml"}, **MODEL["x-roulette"]}))
        self.assertIn("compose.yaml: larger than 8 MiB", self.call(64, "run", "stack.yaml").stderr)
        self.assertFalse((self.folder / "started").exists())

    def govern(self):
        people = {"ada": "operator", "bob": "approver", "carol": "approver"}
        for name in people:
            self.call(0, "key", "new", "--key", f"{name}.pem")
        self.call(0, "govern", "init", "rules", "--key", "ada.pem",
                  *(f"--person={name}:{role}:{name}.pem" for name, role in people.items()))
        return "--govern", "rules", "--key", "ada.pem"

    def test_a_stack_is_planned_from_its_files_and_starts_after_the_approvals(self):
        governed = self.govern()
        request = {"url": "http://localhost:8080/", "body": ["{id}", "{address}", "{amount_btc}"]}
        fault = {"target": {"part": "api"}, "signal": "SIGKILL", "trigger": {"at_ms": 15000}}
        own = {"payment": {"request": request}, "faults": [fault], "taps": {}}
        model = {"x-roulette": own, "services": {
            "api": {"image": "api", "deploy": {"replicas": 2},
                    "ports": [{"published": "8080", "target": 80}],
                    "healthcheck": {"test": ["CMD", "true"]},
                    "depends_on": {"migrate": {"condition": "service_completed_successfully"}}},
            "migrate": {"image": "api"}, "keys": {"image": "api", "restart": "no"},
            "node": {"image": "node", "command": ["bitcoind", "-regtest"]}}}
        self.call(0, "govern", "plan", "compose.yaml", *governed, model=model)
        planned = next(self.folder.glob("rules/plans/*.yaml")).read_text()
        for found in ("http://api:80/", "http://node:18443", "replicas", "health_check"):
            self.assertIn(found, planned)
        for job in ("migrate", "keys"):
            self.assertNotIn(job, planned)

        def run_says(words):
            said = self.call(2, "run", "compose.yaml", *governed, model=model).stderr
            self.assertIn(words, " ".join(said.split()))

        run_says("has 0 of 2 approvals")
        for name in ("bob", "carol"):
            self.call(0, "govern", "approve", "2", "--govern", "rules", "--key", f"{name}.pem")
        file = self.folder / "compose.yaml"
        approved = file.read_text()
        file.write_text(approved + "# changed\n")
        run_says("any change needs a new plan")
        file.write_text(approved)
        fault["signal"] = "SIGTERM"
        run_says("any change needs a new plan")
        fault["signal"] = "SIGKILL"
        self.assertFalse((self.folder / "started").exists())
        run_says("no such image")
        self.assertTrue((self.folder / "started").exists())

    def test_under_governance_nothing_starts_without_an_approval(self):
        governed = self.govern()
        payment = {"request": {"url": "http://db:80/",
                               "body": ["{id}", "{address}", "{amount_btc}"]}}
        (self.folder / "whole.yaml").write_text(json.dumps({
            "compose": {"file": "compose.yaml"}, "parts": {"db": {"service": "db"}},
            "chain": {"rpc": "http://db:1", "cookie": "(found)"}, "payment": payment}))
        for file in ("compose.yaml", "whole.yaml"):
            for command in (["run"], ["explore"], ["run", "--dry-run"], ["explore", "--dry-run"]):
                self.call(2, *command, file, *governed)
        self.call(2, "govern", "plan", "compose.yaml", *governed)
        self.call(0, "govern", "plan", "whole.yaml", *governed)
        self.call(2, "run", "compose.yaml", model={
            **MODEL, "x-roulette": {"payment": payment, "governance": "required"}})
        self.assertFalse((self.folder / "started").exists())
        self.call(2, "run", "whole.yaml")
        self.assertTrue((self.folder / "started").exists())


if __name__ == "__main__":
    main()
