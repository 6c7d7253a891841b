"""Checks that a whole run of tools/test used every command, fault, target kind and workload.

  exercised.py RESULT.xml

A fault counts if a run of a passed test proved it, and a command if a passed test ran it to exit
code 0 or 1, or started one that runs until it is stopped. The manual lists both; target kinds
and workloads are listed here. IN_TOOLS_CHECK has the exceptions.
Exit: 1 if something is missing although no live test was skipped.
"""
import json
import re
import sys
import xml.etree.ElementTree as ElementTree
from pathlib import Path

DOCS = Path(__file__).resolve().parents[2] / "docs"
COMMAND_LOG = "commands.ndjson"  # see tests/live/command_log.py
PREFIX = "exercised: "
RUN_UNTIL_STOPPED = {"agent", "canary", "node", "serve", "tap serve", "up"}
# What tools/test cannot run, and the part of tools/check that does. These need a container engine
# with Compose, a Kubernetes cluster, or the build with planted bugs.
IN_TOOLS_CHECK = {
    "target compose": "compose",
    "target pods": "kubernetes",
    "fault fill-disk": "compose",
    "fault evict-pod": "kubernetes",
    "fault delete-pod": "kubernetes",
    "fault lose-node": "kubernetes",
    "command mutants": "mutants",
}
# Each of these counts if its test passed, because some run in namespaces that keep no records.
SHOWN_BY = {
    "command setup": "the package is installed and set up, and its removal leaves nothing",
    "the built-in cluster": "a short run under kills ends pass",
    "target command": "the shipped careless payout service fails by both its transactions",
    "target pid_file": "a payout service that records before it broadcasts passes",
    "target unit": "systemd brings a killed payout service back, and unsafe units are refused",
    "target container": "Podman brings a killed container back, and unsafe ones are refused",
    "target host": "parts on another host are killed and paused by a copied agent",
    "workload payments": "a payout service that records before it broadcasts passes",
    "workload signing": "a signer that forgets a slot at a power loss fails, and its twin passes",
}


def all_commands():
    """Without the groups, such as `govern`, that only hold other commands."""
    page = (DOCS / "reference/commands.md").read_text()
    names = re.findall(r"^## roulette (.+)$", page, re.MULTILINE)
    return [name for name in names if not any(other.startswith(name + " ") for other in names)]


def all_faults():
    table = (DOCS / "reference/fault-kinds.md").read_text()
    return re.findall(r"^\| `([\w-]+)` \|", table, re.MULTILINE)


def objects_in(path):
    """Tests damage records on purpose, so a line that is not JSON is no error here."""
    for line in path.read_bytes().splitlines():
        try:
            value = json.loads(line)
        except ValueError:
            continue
        if isinstance(value, dict):
            yield value


def proven_faults(folder, since):
    """Of the runs that were made since then, not of stored or unpacked ones."""
    for path in folder.glob("**/faults.ndjson"):
        is_bundle = path.with_name("manifest.json").exists()
        if path.is_file() and not is_bundle and path.stat().st_mtime >= since:
            yield from (one.get("signal") for one in objects_in(path) if one.get("proven") is True)


def commands_run(folder):
    log = folder / COMMAND_LOG
    last = {one["pid"]: one for one in objects_in(log)} if log.exists() else {}
    names = all_commands()
    for one in last.values():
        typed = " ".join(one["words"]) + " "
        if {"--help", "-h", "--dry-run"} & set(one["words"]):
            continue
        for name in (name for name in names if typed.startswith(name + " ")):
            if one["code"] in (0, 1) or (one["code"] is None and name in RUN_UNTIL_STOPPED):
                yield name


def line_for(records, temporary, since):
    """What the launcher prints for a test that passed."""
    faults = {*proven_faults(records, since), *proven_faults(temporary, since)}
    return PREFIX + ", ".join(sorted([*(f"fault {name}" for name in faults),
                                      *(f"command {name}" for name in set(commands_run(records)))]))


def missing(cases):
    passed = [case for case in cases if case.get("status") == "run"]
    seen = set(IN_TOOLS_CHECK)
    for case in passed:
        for line in (case.findtext("system-out") or "").splitlines():
            if line.startswith(PREFIX):
                seen.update(line.removeprefix(PREFIX).split(", "))
    names = {case.get("name") for case in passed}
    seen.update(kind for kind, test in SHOWN_BY.items() if "live: " + test in names)
    wanted = [*(f"command {name}" for name in all_commands()),
              *(f"fault {name}" for name in all_faults()), *SHOWN_BY]
    return [name for name in dict.fromkeys(wanted) if name not in seen]


def main(result):
    cases = list(ElementTree.parse(result).getroot().iter("testcase"))
    lacking = missing(cases)
    if lacking:
        print("not exercised by any test that passed: " + ", ".join(lacking))
    # Without root some live tests are skipped. The summary counts those, and refuses them in CI.
    skipped = any(case.get("name").startswith("live:") and case.find("skipped") is not None
                  for case in cases)
    return 1 if lacking and not skipped else 0


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    sys.exit(main(sys.argv[1]))
