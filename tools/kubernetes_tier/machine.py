"""The stage of `tools/kubernetes run` that is outside the cluster's namespaces.

Invariant: every process of the cluster is in one pid namespace, which ends with this process, even
after SIGKILL. The machine gets only an empty folder and control groups, and both are removed.
"""
import contextlib
import os
import pathlib
import secrets
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable

from . import cgroups, packages
from .layout import SELF, Missing

OTHER_WAY = "or name a test cluster with `tools/test --kubernetes --context NAME`"


def check() -> None:
    if os.geteuid() != 0:
        raise Missing(f"booting a cluster needs root: run as root, {OTHER_WAY}")
    if not (cgroups.MOUNTS / "memory/tasks").exists():
        raise Missing(f"booting a cluster needs cgroup v1: use a machine that has it, {OTHER_WAY}")
    for program in ("openssl", "unshare", "nsenter", "setpriv", "mount"):
        if not shutil.which(program):
            raise Missing(f"{program} is not installed")
    if not packages.are_fetched():
        raise Missing("Kubernetes is not downloaded: run tools/kubernetes setup")


def run(command: list[str],
        started: Callable[[int, pathlib.Path], None] = lambda pid, folder: None) -> int:
    """`started` gets the process that has the cluster's namespaces, and the cluster's folder."""
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    cgroups.remove_abandoned()
    folder = pathlib.Path(tempfile.gettempdir(),
                          f"{cgroups.PREFIX}{secrets.token_hex(2)}-{os.getpid()}")
    with contextlib.ExitStack() as undo:
        folder.mkdir(mode=0o700)
        undo.callback(folder.rmdir)
        for group in cgroups.of_cluster(folder):
            undo.callback(cgroups.remove, group)
            cgroups.create(group)
        child = subprocess.Popen(
            ["setpriv", "--pdeathsig=KILL", "unshare", "--pid", "--kill-child", "--mount-proc",
             "--propagation=private", "--net", "--uts", "--ipc", *SELF, "--control", str(folder),
             *command])
        undo.callback(child.wait)
        undo.callback(child.kill)
        started(child.pid, folder)
        status = child.wait()
    return status
