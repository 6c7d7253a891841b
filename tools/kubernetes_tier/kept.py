"""A cluster that stays up, so that several commands can use it one after another.

Invariant: `up` holds a lock on the record for as long as its cluster exists, so a record that a
killed one has left is never used.
"""
import fcntl
import json
import os
import pathlib
import signal
import sys
from typing import NoReturn

from . import machine, packages
from .layout import SELF, Cluster, Missing

RECORD = packages.FOLDER / "up.json"
OF_THE_CALLER = ("CI", "ROULETTE", "ROULETTE_TEST_RUNS", "ROULETTE_OWN_CORES")


def up() -> int:
    with open(RECORD, "a") as record:
        try:
            fcntl.flock(record, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError as error:
            raise Missing("a cluster is up already") from error
        record.truncate(0)

        def note(pid: int, folder: pathlib.Path) -> None:
            print(json.dumps({"pid": pid, "folder": str(folder)}), file=record, flush=True)
        return machine.run([*SELF, "--hold"], note)


def hold() -> None:
    """The command beside that cluster."""
    folder = pathlib.Path(os.environ["KUBECONFIG"]).parent
    (folder / "environment.json").write_text(json.dumps(dict(os.environ)))
    print("kubernetes: up; `test` and `run` now use it, until this command ends", file=sys.stderr)
    signal.pause()


def enter_if_up(command: list[str]) -> None:
    """Does not return if a cluster is up."""
    if not RECORD.exists():
        return
    with open(RECORD) as record:
        try:
            fcntl.flock(record, fcntl.LOCK_SH | fcntl.LOCK_NB)
            return
        except BlockingIOError:
            found = json.loads(record.read() or "{}")
    if not found:
        raise Missing("the cluster of `tools/kubernetes up` is still starting")
    os.execvp("nsenter", [
        "nsenter", "--target", str(found["pid"]), "--mount", "--net", "--uts", "--ipc",
        f"--pid=/proc/{found['pid']}/ns/pid_for_children", "--", *SELF, "--entered",
        found["folder"], os.getcwd(), *command])


def entered(cluster: Cluster, folder: str, command: list[str]) -> NoReturn:
    saved = cluster.folder / "environment.json"
    if not saved.exists():
        raise Missing("the cluster of `tools/kubernetes up` is still starting")
    own = {name: os.environ[name] for name in OF_THE_CALLER if name in os.environ}
    os.chdir(folder)
    os.execvpe(command[0], command, json.loads(saved.read_text()) | own)
