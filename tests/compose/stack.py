"""The base class of the tests that need an engine (docs/internals/testing.md).

Invariant: a test uses only the engine that tools/compose has started, and is skipped without it.
Importing this module makes the modules of tests/live importable.
"""
import json
import os
import pathlib
import shutil
import subprocess
import sys
import time
import unittest
import urllib.request

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "live"))
from run_tool import PATIENCE, ROOT, TOOL, fresh_runs, wait_for  # noqa: E402

ENGINE = os.environ.get("ROULETTE_TEST_ENGINE", "")
IMAGE = "localhost/base:1"
IDLE = "trap 'exit 0' TERM; while :; do sleep 1 & wait; done"
# With these left out, an exploration has only kills and lost answers.
SLOW_KINDS = ["SIGSTOP", "rolling-restart", "lose-request", "delay", "overtake", "error-answer",
              "partition", "connection-reset", "duplicate", "late-retry"]
CHAIN_KINDS = ["reject-broadcast", "inbound-partition", "black-hole", "hold-blocks", "evict",
               "reorganise", "lag", "confirm"]


def output(*words, **more):
    done = subprocess.run(words, text=True, capture_output=True, timeout=60 * PATIENCE, **more)
    assert done.returncode == 0, f"{words}: {done.stderr}"
    return done.stdout


def containers():
    """What `inspect` says of each container of the engine, by name."""
    ids = output("podman", "ps", "--all", "--quiet").split()
    listed = json.loads(output("podman", "inspect", *ids)) if ids else []
    return {one["Name"]: one for one in listed}


def running():
    return output("podman", "ps", "--format={{.Names}}").split()


def start_other_container(*words):
    """One of the user's, called `theirs`."""
    output("podman", "create", "--name=theirs", *words)
    output("podman", "start", "theirs")


def is_stopped(pid):
    return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] == "T"


def remove_everything():
    subprocess.run([TOOL, "clean", "--yes", "--runs", "/nonexistent"], capture_output=True)
    output("podman", "rm", "--all", "--force", "--time=0")
    output("podman", "volume", "prune", "--force")
    output("podman", "network", "prune", "--force")
    shutil.rmtree(os.environ["XDG_STATE_HOME"], ignore_errors=True)


@unittest.skipUnless(ENGINE, "needs an engine: run tools/compose test")
class StackTest(unittest.TestCase):
    """`folder` has a copy of tests/compose/STACK, and `variables` are those of its Compose file."""
    STACK = "payout"

    def setUp(self):
        self.folder = fresh_runs("compose-" + "-".join(self.id().split(".")[-2:]))
        shutil.copytree(pathlib.Path(__file__).parent / self.STACK, self.folder, dirs_exist_ok=True)
        self.variables = {**os.environ, "BITCOIN": str((ROOT / ".deps").resolve()),
                          "SIGNER": str(ROOT / "chaos/experiments/signing")}
        self.addCleanup(remove_everything)

    def add_keys(self, **keys):
        """To `x-roulette`."""
        (self.folder / "compose.override.yaml").write_text(json.dumps({"x-roulette": keys}))

    def start(self, *words):
        with open(self.folder / "tool.log", "a") as log:
            tool = subprocess.Popen([TOOL, *words], cwd=self.folder, env=self.variables, text=True,
                                    stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=log)
        self.enterContext(tool)  # waits for it
        self.addCleanup(tool.kill)
        return tool

    def log(self):
        return (self.folder / "tool.log").read_text()[-8000:]

    def call(self, code, *words):
        """The standard output of a command that must exit with `code`."""
        tool = self.start(*words)
        printed = tool.communicate()[0]
        self.assertEqual(tool.returncode, code, printed[-2000:] + self.log())
        return printed

    def explore(self, code, *flags):
        return json.loads(self.call(code, "explore", "compose.yaml", "--json", *flags))

    def check_plan_held(self, explored):
        """A pass does not need the cells of the search."""
        self.assertEqual({cell["status"] for cell in explored["cells"] if cell["tier"] != "search"},
                         {"held"})

    def repeated_finding(self, explored):
        """Several copies can fail at once, and only one of their findings need be repeated."""
        repeated = [one for one in explored["findings"] if one["repeated_run"]]
        self.assertTrue(repeated, self.log())
        return repeated[0]

    def check_nothing_is_left(self, volumes=()):
        """Except these volumes of the user's."""
        self.assertEqual(list(containers()), [])
        self.assertCountEqual(output("podman", "volume", "ls", "--quiet").split(), volumes)
        self.assertNotIn("roulette", output("nft", "list", "tables"))
        self.assertEqual([*pathlib.Path("/dev/shm").glob("roulette-*"),
                          *pathlib.Path(os.environ["XDG_STATE_HOME"]).glob("*/projects/*")], [])
        self.assertEqual(output("podman", "network", "ls", "--quiet").split(), ["podman"])

    def start_own_project(self, name):
        """As a developer would. Without systemd, Podman has to be asked for health checks."""
        up = subprocess.Popen(["docker-compose", "--project-name", name, "--progress", "quiet",
                               "up", "--detach"], cwd=self.folder, env=self.variables)
        while up.poll() is None:
            ready = ["podman", "exec", f"{name}-db-1", "pg_isready", "-h", "127.0.0.1"]
            if subprocess.run(ready, capture_output=True).returncode == 0:
                subprocess.run(["podman", "healthcheck", "run", f"{name}-db-1"],
                               capture_output=True)
            time.sleep(0.5)
        self.assertEqual(up.returncode, 0)

    def check_own_project_pays(self, order):
        """Through its published port."""
        address = output("podman", "exec", "regtest-node", "/opt/bitcoin/bin/bitcoin-cli",
                         "-regtest", "-rpcuser=shop", "-rpcpassword=not-a-secret", "getnewaddress")
        body = json.dumps({"id": order, "to": address.strip(), "btc": "0.001"}).encode()

        def is_paid():
            try:
                urllib.request.urlopen("http://127.0.0.1:18080/payouts", body, 5).close()
                with urllib.request.urlopen(f"http://127.0.0.1:18080/payouts/{order}") as response:
                    return json.load(response)["state"] == "done"
            except OSError:
                return False
        wait_for(is_paid, 10, "the order is paid")
