"""Keeps a program running, and names its process in a status file: supervise.py FILE PROGRAM...

The file has the pid and the start time of the process, which together are never used again.
SIGTERM ends the supervisor and the program.
"""
import os
import pathlib
import signal
import subprocess
import sys
import time


def write_status(path: str, pid: int) -> None:
    stat = pathlib.Path(f"/proc/{pid}/stat").read_text()
    start_ticks = stat.rsplit(")", 1)[1].split()[19]  # proc(5): field 22
    pathlib.Path(path + ".new").write_text(f"{pid} {start_ticks}\n")
    os.replace(path + ".new", path)


def supervise(path: str, words: list[str]) -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    while True:
        with subprocess.Popen(words) as child:
            try:
                write_status(path, child.pid)
                child.wait()
            finally:
                child.kill()
        time.sleep(0.2)


if __name__ == "__main__":
    supervise(sys.argv[1], sys.argv[2:])
