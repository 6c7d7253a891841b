"""Writes weights.txt, by which ctest decides what runs side by side, from the last run of tests.

  weights.py RESULT.xml      in the build folder: build/release/ctest.xml, after tools/test --all

A test's weight is the CPU that it used, in tenths of a core. A slow variant gets half as much
again, up to one core. A live test that takes at least 20 s, and whose weight is then at least 4,
gets a whole core. Rows of tests that did not pass in that run stay as they are. A Catch2 case
without the launcher does not report its CPU: it gets a whole core, and keeps a weight that was
lowered by hand. Delete the row of a test that no longer exists.
"""
import json
import math
import os
import re
import subprocess
import sys
import tempfile
import xml.etree.ElementTree as ElementTree
from pathlib import Path

import machine

TABLE = Path(__file__).with_name("weights.txt")
HEADER = "# Written by weights.py: tenths of a core, seconds, name of the test.\n"
USED = re.compile(r"^used: ([\d.]+) s of CPU in ([\d.]+) s$", re.MULTILINE)
ONE_CORE = 10
LEAST_WEIGHT = 2  # a test that mostly waits is still busy while it starts its processes
LEAST_LISTED_S = 2  # a shorter test has the default weight of tests/CMakeLists.txt
# The slow variants start first and together, and their means hide that they start whole systems.
SLOW_MARGIN = 1.5
# Linux does not know these weights, and gives every test the same share of a busy machine. Beside
# light tests that is about 0.2 cores, so a test that needs twice as much misses its deadlines.
BUSY_WEIGHT, LONG_S = 2 * LEAST_WEIGHT, 20
# These restore keys and restart several signers within a deadline. Their mean hides that burst.
WHOLE_CORE = ("live: a signer that lost everything signs again in a drill",
              "live: every share is lost at once and comes back from backups")


def read_table():
    rows = (line.split(maxsplit=2) for line in TABLE.read_text().splitlines()[1:])
    return {name: (int(weight), int(seconds)) for weight, seconds, name in rows}


def listed_tests(build, *selection):
    """From another folder, because ctest would overwrite the log of the last run."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "CTestTestfile.cmake").write_text(f'subdirs("{Path(build).resolve()}")\n')
        listed = subprocess.check_output(
            [os.environ.get("CTEST", "ctest"), "--show-only=json-v1", *selection], cwd=folder)
    return json.loads(listed)["tests"]


def slow_tests(build):
    if not (tests := listed_tests(build, "-L", "^slow$")):
        sys.exit(f"{build} has no slow tests: name the result file in the build folder")
    return {test["name"] for test in tests}


def with_margin(weight):
    return max(weight, min(ONE_CORE, math.ceil(SLOW_MARGIN * weight)))


def is_busy_for_long(weight, seconds):
    return weight >= BUSY_WEIGHT and seconds >= LONG_S


def measured(result):
    """(name, weight or None, seconds) of each test that passed."""
    slow = slow_tests(Path(result).parent)
    for case in ElementTree.parse(result).getroot().iter("testcase"):
        if case.get("status") != "run":
            continue
        seconds, weight = float(case.get("time")), None
        if used := USED.findall(case.findtext("system-out") or ""):
            cpu_s, wall_s = map(float, used[-1])
            weight = max(LEAST_WEIGHT, round(ONE_CORE * cpu_s / max(wall_s, 0.1)))
            if case.get("name") in slow:
                weight = with_margin(weight)
            if case.get("name").startswith("live:") and is_busy_for_long(weight, seconds):
                weight = max(weight, machine.SLOTS_PER_CORE)
        if case.get("name").startswith(WHOLE_CORE):
            weight = max(weight or 0, machine.SLOTS_PER_CORE)
        yield case.get("name"), weight, seconds


def main(result):
    rows = read_table()
    for name, weight, seconds in measured(result):
        earlier_weight, _ = rows.pop(name, (ONE_CORE, 0))
        if seconds >= LEAST_LISTED_S:
            rows[name] = weight or earlier_weight, round(seconds)
    TABLE.write_text(HEADER + "".join(f"{weight:2} {seconds:3} {name}\n"
                                      for name, (weight, seconds) in sorted(rows.items())))


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(sys.argv[1])
