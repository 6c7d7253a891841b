"""Runs one test in folders of its own, and keeps them if it fails.

  launch.py RECORDS_ROOT --timeout SECONDS [--setup FIXTURE] [--needs FIXTURE] -- COMMAND...

The test gets new folders as ROULETTE_TEST_RUNS, TMPDIR, XDG_RUNTIME_DIR and XDG_CONFIG_HOME. They
are in memory if the machine has room there, because on a shared disk each test's fsync delays all
others. After a failure they are moved to RECORDS_ROOT. What a --setup test leaves is always on
disk, and is ROULETTE_TEST_FIXTURE to the tests that need it. A test that leaves a process behind
fails, and the process is killed.

Invariant: only a test that passed has its folders deleted, so neither a timeout nor a later run
loses the records of a failure. Only descendants of this process are signalled.
"""
import argparse
import ctypes
import os
import re
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import exercised
from machine import MEMORY, memory_is_usable

PR_SET_PDEATHSIG, PR_SET_CHILD_SUBREAPER = 1, 36
LAST_PROCESS_ENDS_S = 20


class Folders:
    def __init__(self, root, command, in_memory):
        script = next((word for word in command if word.endswith(".py")), command[-1])
        prefix = re.sub(r"[^a-z_]+", "_", Path(script).stem)[:24] + "-"
        root.mkdir(parents=True, exist_ok=True)
        self.root = root
        self.records = Path(tempfile.mkdtemp(prefix=prefix, dir=MEMORY if in_memory else root))
        # Apart from the records, because the path of a Unix socket has at most 107 bytes.
        self.temporary = Path(tempfile.mkdtemp(prefix="rt-", dir=MEMORY if in_memory else None))
        (self.records / "tmp").symlink_to(self.temporary)
        self.made_at = self.records.stat().st_mtime
        self.records.chmod(0o755)  # some tests start programs as another user
        self.temporary.chmod(0o1777)

    def keep(self, fixture):
        """Returns where everything is now. Unlike shutil, `mv` moves sockets and pipes too."""
        kept = self.root / self.records.name
        (self.records / "tmp").unlink()
        subprocess.run(["mv", self.temporary, self.records / "tmp"], check=True)
        if kept != self.records:
            subprocess.run(["mv", self.records, kept], check=True)
        if fixture and fixture.exists():
            subprocess.run(["cp", "-al", fixture, kept / "fixture"], check=True)
        return kept

    def environment(self):
        for name in ("run", "config"):
            (self.temporary / name).mkdir(mode=0o700)
        return dict(os.environ, ROULETTE_TEST_RUNS=str(self.records), TMPDIR=str(self.temporary),
                    XDG_RUNTIME_DIR=str(self.temporary / "run"),
                    XDG_CONFIG_HOME=str(self.temporary / "config"),
                    ROULETTE_TEST_KEEPS="1", PYTHONDONTWRITEBYTECODE="1")


def children():
    found = []
    for entry in filter(str.isdigit, os.listdir("/proc")):
        try:
            stat = Path(f"/proc/{entry}/stat").read_bytes()
        except (FileNotFoundError, ProcessLookupError):
            continue
        if int(stat.rpartition(b")")[2].split()[1]) == os.getpid():
            found.append(int(entry))
    return found


def wait_for_test(pid):
    """Its exit code. Orphans are children of this process, and are reaped as init would."""
    while True:
        ended, status = os.wait()
        if ended == pid:
            code = os.waitstatus_to_exitcode(status)
            return code if code >= 0 else 128 - code


def end_orphans(within_s):
    """Waits for what the test left. Kills what is still there then, and returns its commands."""
    deadline, killed = time.monotonic() + within_s, {}
    while True:
        try:
            if os.waitpid(-1, os.WNOHANG)[0]:
                continue
        except ChildProcessError:
            return list(killed.values())
        if time.monotonic() >= deadline:
            for pid in children():  # a child's number stays its own until it is reaped
                words = Path(f"/proc/{pid}/cmdline").read_text(errors="replace")
                killed.setdefault(pid, words.replace("\0", " ").strip())
                os.kill(pid, signal.SIGKILL)
        time.sleep(0.02)


def delete(records):
    shutil.rmtree((records / "tmp").resolve(), ignore_errors=True)
    shutil.rmtree(records, ignore_errors=True)


def replace_fixture(link, records):
    if link.is_symlink():
        delete(link.resolve())
        link.unlink()
    link.symlink_to(records.name)


def time_out(pid, seconds):
    os.kill(pid, signal.SIGKILL)
    print(f"timeout: the test was killed after {seconds} s")  # no flush: the reader may be gone


def prctl(option, value):
    if ctypes.CDLL(None, use_errno=True).prctl(option, value, 0, 0, 0) != 0:
        raise OSError(ctypes.get_errno(), f"prctl({option})")


def enter_own_session():
    """Linux shares the CPU among sessions first (sched(7), "The autogroup feature"). In one session
    for all tests, each would wait behind the daemons that the others start.

    The terminal's Ctrl-C then reaches only the caller, so the caller's end interrupts the test.
    A job of an interactive shell leads its process group, and stays with its terminal.
    """
    if os.getpgrp() == os.getpid():
        return
    os.setsid()
    signal.signal(signal.SIGHUP, lambda *_: os.killpg(os.getpid(), signal.SIGINT))
    prctl(PR_SET_PDEATHSIG, signal.SIGHUP)


def run(command, environment, timeout_s):
    prctl(PR_SET_CHILD_SUBREAPER, 1)
    signal.signal(signal.SIGINT, lambda *_: None)  # it is sent to the test as well
    caller = os.getppid()
    enter_own_session()
    began = time.monotonic()
    try:
        test = subprocess.Popen(command, env=environment)
    except OSError as error:
        print(f"the test cannot be started: {error}")
        return 127
    if os.getppid() != caller:  # it ended before there was a test to interrupt
        os.kill(test.pid, signal.SIGINT)
    signal.signal(signal.SIGALRM, lambda *_: time_out(test.pid, timeout_s))
    signal.alarm(timeout_s)
    code = test.returncode = wait_for_test(test.pid)
    signal.alarm(0)
    grace_s = float(os.environ.get("ROULETTE_TEST_GRACE_S", LAST_PROCESS_ENDS_S))
    left = end_orphans(grace_s if code == 0 else 0)
    for words in left:
        print(f"left running, and killed: {words}")
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    print(f"used: {used.ru_utime + used.ru_stime:.1f} s of CPU in {time.monotonic() - began:.1f} s")
    return code or (1 if left else 0)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("root", type=lambda path: Path(path).resolve())
    parser.add_argument("--setup")
    parser.add_argument("--needs")
    parser.add_argument("--timeout", type=int, required=True)
    separator = sys.argv.index("--")
    given, command = parser.parse_args(sys.argv[1:separator]), sys.argv[separator + 1:]
    if command[-1].startswith("--list-"):  # CMake asks a Catch2 program for its tests
        os.execv(command[0], command)

    sys.stdout.reconfigure(write_through=False)  # a reader that is gone must not stop the cleanup
    in_memory = not given.setup and memory_is_usable()
    folders = Folders(given.root, command, in_memory)
    environment = folders.environment()
    fixture = (given.root / given.needs).resolve() if given.needs else None
    if fixture:
        environment["ROULETTE_TEST_FIXTURE"] = str(fixture)
    print(f"records: {folders.records}", flush=True)
    code = run(command, environment, given.timeout)
    if code != 0:
        print(f"the records of this failure are kept in {folders.keep(fixture)}")
        return code
    print(exercised.line_for(folders.records, folders.temporary, folders.made_at))
    if given.setup:
        replace_fixture(given.root / given.setup, folders.records)
    else:
        delete(folders.records)
    return 0


if __name__ == "__main__":
    sys.exit(main())
