"""Runs the files of tests/kubernetes or tests/compose, one after another, and counts the tests.

Invariant: the last line is `N passed, N failed, N skipped`, and the status is 0 only if a test
passed and none failed. With CI=true, a skipped test counts as failed.
"""
import os
import pathlib
import re
import subprocess
import sys

from .layout import ROOT, Missing

TESTS = ROOT / "tests/kubernetes"
FILE_LIMIT_S = 5400  # some files have a whole exploration
FILE_SKIPPED = 77
SUMMARY = re.compile(r"^Ran (\d+) tests? in .*\n\n(OK|FAILED)(.*)$", re.MULTILINE)


def commands(names: list[str], tests: pathlib.Path = TESTS) -> list[list[str]]:
    """For `agent.Agents`: the file agent_test.py, with the argument `Agents`."""
    known = sorted(path.stem.removesuffix("_test") for path in tests.glob("*_test.py"))
    chosen = []
    for name in names or known:
        file, _, case = name.partition(".")
        if file not in known:
            raise Missing(f"there is no test `{file}`: choose from {', '.join(known)}")
        chosen.append([str(tests / f"{file}_test.py"), *([case] if case else [])])
    return chosen


def count(status: int, report: str) -> tuple[int, int, int]:
    """(passed, failed, skipped) of one file. A file that ran no test, or broke off, has failed."""
    if status == FILE_SKIPPED:
        return 0, 0, 1
    ran, outcome, details = (SUMMARY.findall(report) or [("0", "FAILED", "")])[-1]
    numbers = {name: int(value) for name, value in re.findall(r"(\w[\w ]*)=(\d+)", details)}
    skipped = numbers.pop("skipped", 0)
    failed = sum(numbers.values())
    if status != 0 or outcome != "OK" or int(ran) + skipped == 0:
        failed = max(failed, 1)
    return max(int(ran) - failed - skipped, 0), failed, skipped


def run_file(command: list[str]) -> tuple[int, int, int]:
    print("==", os.path.relpath(command[0], ROOT), *command[1:], flush=True)
    report = ""
    with subprocess.Popen(
            ["timeout", "--foreground", str(FILE_LIMIT_S), sys.executable, *command], cwd=ROOT,
            stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, errors="replace") as test:
        for line in test.stderr or ():
            print(line, end="", flush=True)
            report += line
    return count(test.returncode, report)


def run(context: str, chosen: list[list[str]]) -> int:
    os.environ["ROULETTE_TEST_CONTEXT"] = context
    return run_all(chosen)


def run_all(chosen: list[list[str]]) -> int:
    tool = os.path.abspath(os.environ.get("ROULETTE", ROOT / "build/release/bin/roulette"))
    if not os.access(tool, os.X_OK):
        raise Missing(f"{tool} is not built: run tools/test, or set ROULETTE")
    os.environ.update(ROULETTE=tool, PYTHONDONTWRITEBYTECODE="1", PYTHON_COLORS="0")
    counts = [run_file(command) for command in chosen]
    passed, failed, skipped = (sum(one[column] for one in counts) for column in range(3))
    if os.environ.get("CI") == "true":
        failed, skipped = failed + skipped, 0
    print(f"{passed} passed, {failed} failed, {skipped} skipped")
    return 0 if passed > 0 and failed == 0 else 1
