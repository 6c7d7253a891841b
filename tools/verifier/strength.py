"""What a pass rests on: the parts, points and kinds of its faults, and the build."""
import collections
from typing import Dict, List, Optional, Set, cast

from .archive import Archive
from .fault_proofs import BUILD_SWITCHES, CUTS, ERROR_ANSWERS, POD_REMOVALS
from .hashes import sha256
from .record_types import Record, Verdict
from .report import Report

CLUSTER_ROLES = ("signer", "coordinator", "ledger", "etcd", "bitcoind")
FAULT_CLASSES = (("crash", ("SIGKILL", "power-loss")), ("power-loss", ("power-loss",)),
                 ("graceful-stop", ("SIGTERM", *POD_REMOVALS, *BUILD_SWITCHES)),
                 ("pause", ("SIGSTOP",)),
                 ("network-cut", CUTS),
                 ("message", ("lose-request", "lose-answer", "delay", "overtake",
                              *ERROR_ANSWERS)))


def build_of(environment: Record) -> Optional[str]:
    """SHA-256 of the sorted lines "PART KIND VALUE" of the tested software."""
    lines = {"%s executable sha256:%s" % (name, program["sha256"])
             for name, program in environment.get("programs", {}).items()
             if name != "roulette" and program and program.get("sha256")}
    lines |= {"%s %s %s" % (part, item["kind"], item["value"])
              for part, items in environment.get("software", {}).items()
              for item in items if item.get("value")}
    return sha256("".join(line + "\n" for line in sorted(lines)).encode()).hex() if lines else None


def derived_strength(archive: Archive, own_system: bool, involved: Set[str]) -> Record:
    """Only of a pass, in which every fault that fired is proven."""
    environment = archive.json("environment.json")
    parts = environment["parts"] if own_system else CLUSTER_ROLES
    hit: Set[str] = set()
    points: Set[str] = set()
    kinds: Dict[str, int] = collections.Counter()
    for _, fault in archive.records("faults.ndjson", "roulette-faults"):
        if fault["fired"] is not True:
            continue
        part = fault["victim" if own_system else "role"]
        if part in parts:
            hit.add(part)
        if part in parts and part not in involved:
            continue
        kinds[fault["signal"]] += 1
        if not fault["point"].endswith(".at_time"):
            points.add(fault["point"])
    return {"parts_hit": sorted(hit & involved), "other_parts_hit": sorted(hit - involved),
            "faults": dict(kinds), "points_tested": len(points), "build": build_of(environment),
            "not_tried": [name for name, members in FAULT_CLASSES
                          if not set(members) & set(kinds) and (own_system or name != "message")]}


def check_strength(archive: Archive, report: Report, verdict: Verdict) -> None:
    stated = verdict["strength"]
    involved = set(cast("List[str]", stated["parts"]))
    due = derived_strength(archive, report.own_system, involved)
    for name, value in due.items():
        if stated[name] != value:
            report.find("verdict.json: its strength has other `%s` than the records" % name)
    report.strength = "hit %d of %d part%s, at %d point%s; " % (
        len(due["parts_hit"]), len(involved), "" if len(involved) == 1 else "s",
        due["points_tested"], "" if due["points_tested"] == 1 else "s") + "; ".join(
            "%s: %s" % (label, ", ".join(names)) for label, names in (
                ("hit, but not shown to take part", due["other_parts_hit"]),
                ("faults", ["%d %s" % (n, kind) for kind, n in sorted(due["faults"].items())] or
                 ["none"]),
                ("not tried", due["not_tried"]),
                ("build", [due["build"] or "not identified"])) if names)
    report.unchecked.append("which parts take part in an operation, and the objectives in its "
                            "strength")
