"""Compares every file with the manifest, and the events with their hash chains."""
from typing import Dict, List, Optional, Tuple

from .archive import Archive, from_json, pretty
from .findings import Unreadable
from .hashes import sha256
from .report import Report

MANIFEST, ENVELOPE, PUBLIC_KEY = "manifest.json", "statement.dsse.json", "operator.pub.pem"
VIEWS = {"junit.xml", "operations.csv", "report.json", "report.html", "chaos-toolkit/journal.json",
         "oscal/assessment-plan.json", "oscal/assessment-results.json", "attached/matrix.json",
         "attached/mutants.json", "attached/compare.json"}
TIME_STAMP = "statement.tsr"  # beside the manifest, as the envelope that it is of
IDENTITY = "identity.dsse.json"
TOP_RECORDS = ["environment.json", "events.ndjson", "experiment.yaml", "faults.ndjson",
               "history.ndjson", "journal.json", "verdict.json", "chains.json"]
AUDIT = "audit.ndjson"  # where a governance folder was in force


def views_of(manifest: bytes) -> Optional[int]:
    """How the views of a bundle are spelled, by number; None where no manifest says it."""
    try:
        given = from_json(manifest)
        views = given["views"]
        if given["format"] != "roulette-manifest" or given["version"] != 2:
            return None
    except (ValueError, KeyError, TypeError, RecursionError):
        return None
    return views if type(views) is int and 0 < views < 2**63 else None


def check_manifest(archive: Archive, report: Report, needed: List[str]) -> None:
    if MANIFEST not in archive.files:
        return report.find(MANIFEST + " is missing")
    for name in needed + [ENVELOPE, PUBLIC_KEY]:
        if name not in archive.files:
            report.find(name + " is missing")
    present = {name: {"name": name, "size": size, "sha256": archive.sha256(name)}
               for name, (_, size) in archive.files.items()
               if name not in (MANIFEST, ENVELOPE, TIME_STAMP)}
    report.count("files by SHA-256", len(present))
    text = archive.read(MANIFEST)
    given = views_of(text)
    if given is None:
        return report.find(MANIFEST + " cannot be read: not roulette-manifest of version 2 with "
                           "the number of its views")
    archive.views = given
    made = pretty({"format": "roulette-manifest", "version": 2, "run": archive.run, "views": given,
                   "files": [present[name] for name in sorted(present)]}).encode()
    if text == made:
        return None
    before = len(report.findings)
    try:
        listed = {file["name"]: file["sha256"] for file in from_json(text)["files"]}
    except (ValueError, KeyError, TypeError):
        return report.find(MANIFEST + " cannot be read")
    for name, file in sorted(present.items()):
        if name not in listed:
            report.find(name + " is not in the manifest")
        elif listed[name] != file["sha256"]:
            report.find(name + " does not match its SHA-256 in the manifest")
    for name in sorted(set(listed) - set(present)):
        report.find(name + " is in the manifest, but missing from the bundle")
    if len(report.findings) == before:
        report.find(MANIFEST + " is not in the tool's canonical format")
    return None


class MerkleTree:
    """RFC 6962, 2.1, of leaves as they come."""

    def __init__(self) -> None:
        self.peaks: List[Tuple[int, bytes]] = []
        self.leaves = 0

    def add(self, leaf: bytes) -> None:
        node, height = sha256(b"\0" + leaf), 0
        while self.peaks and self.peaks[-1][0] == height:
            node, height = sha256(b"\1" + self.peaks.pop()[1] + node), height + 1
        self.peaks.append((height, node))
        self.leaves += 1

    def root(self) -> bytes:
        if not self.peaks:
            return sha256(b"")
        node = self.peaks[-1][1]
        for _, left in reversed(self.peaks[:-1]):
            node = sha256(b"\1" + left + node)
        return node


def check_chains(archive: Archive, report: Report) -> None:
    tree = MerkleTree()
    chains: Dict[str, bytes] = {}
    events: Dict[str, int] = {}
    for number, line in archive.lines("events.ndjson"):
        tree.add(line)
        if number == 1:
            continue
        try:
            name = from_json(line)["process"]
            head = chains.get(name) or sha256(b"roulette-chain" + name.encode())
        except (ValueError, KeyError, TypeError, AttributeError):
            raise Unreadable("events.ndjson:%d: not an object with a process" % number)
        chains[name] = sha256(head + line)
        events[name] = events.get(name, 0) + 1
    processes = {name: {"events": events[name], "head": chains[name].hex()} for name in chains}
    made = {"format": "roulette-chains", "version": 1, "file": "events.ndjson",
            "lines": tree.leaves, "merkle_root": tree.root().hex(), "processes": processes}
    report.count("events in chains and under the Merkle root", tree.leaves - 1)
    report.count("processes", len(chains))
    text = archive.read("chains.json")
    if text == pretty(made).encode():
        return
    before = len(report.findings)
    try:
        given = from_json(text)
        old, root = dict(given["processes"]), given["merkle_root"]
    except (ValueError, KeyError, TypeError):
        return report.find("chains.json cannot be read")
    for name in sorted(set(old) | set(processes)):
        if name not in processes:
            report.find("events.ndjson: the events of %s are missing" % name)
        elif name not in old:
            report.find("events.ndjson: the events of %s have no hash chain" % name)
        elif old[name] != processes[name]:
            report.find("events.ndjson: the events of %s do not match their hash chain" % name)
    if root != made["merkle_root"]:
        report.find("events.ndjson: its lines do not match the Merkle root of chains.json")
    if len(report.findings) == before:
        report.find("chains.json does not match the events")
