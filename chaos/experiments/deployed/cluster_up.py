#!/usr/bin/env python3
"""Runs a 2-of-3 cluster for renew.yaml, with a pid file for each process: cluster_up.py [FLAG...]

The flags go to `roulette up`: $ROULETTE, or `roulette` on PATH. When the cluster is ready, this
prints the command that runs the experiment. SIGINT or SIGTERM stops the cluster.
"""
import json
import os
import pathlib
import re
import shlex
import signal
import subprocess
import sys

TOOL = os.environ.get("ROULETTE") or "roulette"
HERE = pathlib.Path(__file__).resolve().parent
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
    values = {"roulette": TOOL, "driver": HERE / "cluster_driver.py", "cluster": up["run_dir"],
              **up["bitcoind"]}
    flags = [word for name, value in values.items() for word in ("--var", f"{name}={value}")]
    print(shlex.join([TOOL, "run", str(HERE / "renew.yaml"), *flags]), flush=True)
    return work


def main() -> int:
    words = [TOOL, "up", "--json", "--signers", "3", "--threshold", "2", *NO_MINING, *sys.argv[1:]]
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
