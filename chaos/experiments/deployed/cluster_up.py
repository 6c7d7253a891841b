#!/usr/bin/env python3
"""Runs a 2-of-3 cluster for renew.yaml, with a pid file for each process.

When the cluster is ready, this prints the command that runs the experiment. SIGINT or SIGTERM stops
the cluster.
"""
import json
import pathlib
import re
import signal
import subprocess
import sys
import urllib.parse

CLUSTER = pathlib.Path("runs/cluster")  # a link to the folder of the cluster
NO_MINING = ["--block-interval-ms", "3600000"]  # the experiment mines, and holds blocks
RESTART = re.compile(r"([a-z]+-\d+) restarted, pid (\d+)")


def write_pid(work: pathlib.Path, name: str, pid: object) -> None:
    (work / "pid.new").write_text(f"{pid}\n")
    (work / "pid.new").replace(work / f"{name}.pid")


def announce(line: str) -> pathlib.Path:
    up = json.loads(line)
    work = pathlib.Path(up["run_dir"]) / "work"
    for name, pid in up["pids"].items():
        write_pid(work, name, pid)
    (work / "node.cookie").symlink_to(up["bitcoind"]["cookie"])
    (work / "signer").symlink_to(pathlib.Path(f"/proc/{up['pids']['signer-0']}/exe").resolve())
    CLUSTER.unlink(missing_ok=True)
    CLUSTER.symlink_to(work.parent.resolve())
    port = urllib.parse.urlsplit(up["bitcoind"]["rpc"]).port
    print(f"roulette run renew.yaml --var node_port={port}", flush=True)
    return work


def main() -> int:
    words = ["roulette", "up", "--json", "--signers", "3", "--threshold", "2", *NO_MINING]
    with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True) as cluster:
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, lambda *_: cluster.terminate())
        work = None
        for line in cluster.stdout or []:
            if work is None and line.startswith("{"):
                work = announce(line)
                continue
            sys.stderr.write(line)
            if work is not None and (restart := RESTART.search(line)):
                write_pid(work, restart[1], restart[2])
    return cluster.returncode


if __name__ == "__main__":
    sys.exit(main())
