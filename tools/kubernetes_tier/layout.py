"""The addresses and files of the test cluster, and how its stages start programs.

The addresses exist only in the cluster's own network namespaces.
"""
import os
import pathlib
import subprocess
import sys
import time
from collections.abc import Callable

ROOT = pathlib.Path(__file__).resolve().parents[2]
SELF = [sys.executable, str(ROOT / "tools/kubernetes")]
CONTEXT = "roulette-test"
NODES = (1, 2, 3)
API_ADDRESS = "10.99.0.254"  # also of the name server
DOMAIN = "cluster.local"
SERVICE_RANGE, API_SERVICE = "10.97.0.0/24", "10.97.0.1"
ALL_PODS, PODS_SERVICES_AND_NODES = "10.98.0.0/16", "10.96.0.0/14"
START_LIMIT_S = 180
LOG_TAIL_LINES = 6


class Missing(Exception):
    """This machine lacks something, or the cluster did not start."""


def node_address(number: int) -> str:
    return f"10.99.0.{number}"


def pod_range(number: int) -> str:
    return f"10.98.{number}.0/24"


def call(*words: object) -> str:
    """The output of a program that must succeed."""
    line = [str(word) for word in words]
    done = subprocess.run(line, stdin=subprocess.DEVNULL, text=True, capture_output=True)
    if done.returncode != 0:
        raise Missing(f"`{' '.join(line)}` failed: {done.stderr.strip()[-2000:]}")
    return done.stdout


def flags(**values: object) -> list[str]:
    return [f"--{name.replace('_', '-')}={value}" for name, value in values.items()]


class Cluster:
    """Its folder: a tmpfs that only the cluster's namespaces see."""

    def __init__(self, folder: str) -> None:
        self.folder = pathlib.Path(folder)
        self.logs = self.folder / "log"
        self.api_ready = self.folder / "api-ready"
        self.failed = self.folder / "failed"
        self.daemons: dict[str, subprocess.Popen[bytes]] = {}  # of this stage, by their logs

    def node(self, number: int) -> pathlib.Path:
        return self.folder / f"node-{number}"

    def runtime_socket(self, number: int) -> pathlib.Path:
        return self.node(number) / "run/containerd/containerd.sock"

    def kubeconfig(self, user: str) -> pathlib.Path:
        return self.folder / f"{user}.kubeconfig"

    def start(self, log: str, *words: object, **variables: str) -> None:
        """A daemon, which ends with the pid namespace."""
        with open(self.logs / log, "ab") as out:
            self.daemons[log] = subprocess.Popen(
                [str(word) for word in words], stdin=subprocess.DEVNULL, stdout=out, stderr=out,
                env={"PATH": os.environ["PATH"], **variables}, start_new_session=True)

    def ended_daemons(self) -> list[str]:
        return [name for name, daemon in self.daemons.items() if daemon.poll() is not None]

    def wait(self, what: str, condition: Callable[[], object]) -> None:
        deadline = time.monotonic() + START_LIMIT_S
        while True:
            try:
                if condition():
                    return
            except Missing:
                pass
            if time.monotonic() > deadline or self.failed.exists() or self.ended_daemons():
                raise Missing(f"{what} did not start; the logs end:\n{self.log_tails()}")
            time.sleep(0.3)

    def log_tails(self) -> str:
        return "\n".join(f"{log.name}: {line}" for log in sorted(self.logs.iterdir()) for line in
                         log.read_text(errors="replace").splitlines()[-LOG_TAIL_LINES:])
