"""Verifies the folder of a canary: the chain of its segments, and their bundles."""
import collections
import errno
import itertools
import os
import re
import stat
from typing import BinaryIO, Iterator, List, Optional

from .archive import from_json, sha256_at
from .ceremonies import require
from .compression import open_archive
from .ed25519 import ed25519_verify
from .findings import FirstFinding
from .formats import VERDICTS
from .hashes import sha256
from .manifest import PUBLIC_KEY
from .record_fields import Record, integer, text
from .report import LaterRules, Report, TooLarge
from .run_bundle import verify_run
from .scratch import Table
from .statement import fingerprint, key_of_pem, open_envelope, pre_authentication

SEGMENT_TYPE = "urn:quorum-roulette:segment:1"
MOST_LINK_BYTES = 64 << 10
SEGMENT_RESULTS = (*VERDICTS, "error", "interrupted")


def open_regular(path: str) -> BinaryIO:
    if not stat.S_ISREG(os.stat(path).st_mode):  # opening a pipe would wait for a writer
        raise OSError(errno.EINVAL, "not a regular file", path)
    return open(path, "rb")


def open_link(data: bytes, key: bytes) -> Record:
    """What a link that this key signed states about its segment."""
    require(len(data) <= MOST_LINK_BYTES, "larger than 64 KiB")
    opened = open_envelope(data)
    if isinstance(opened, str):
        raise ValueError(opened)
    payload, signatures = opened
    require([name for name, _ in signatures] == [fingerprint(key)] and
            ed25519_verify(key, pre_authentication(payload), signatures[0][1]),
            "not validly signed by " + PUBLIC_KEY)
    statement = from_json(payload)
    if text(statement, "predicateType") != SEGMENT_TYPE:
        raise LaterRules("a link is not of type %s: use a later verify_bundle.py" % SEGMENT_TYPE)
    stated, digest = statement["predicate"], text(statement["subject"][0]["digest"], "sha256")
    link: Record = {name: max(0, integer(stated, name)) for name in
                    ("segment", "started", "ended", "seed", "alarms", "pruned_through")}
    link.update((name, text(stated, name))
                for name in ("chain", "previous", "run", "result", "reason", "bundle"))
    due = {"_type": "https://in-toto.io/Statement/v1", "predicateType": SEGMENT_TYPE,
           "subject": [{"name": "experiment.yaml", "digest": {"sha256": digest}}],
           "predicate": link}
    require(statement == due and link["result"] in SEGMENT_RESULTS and
            link["pruned_through"] < link["segment"], "it has an unknown key or value")
    return {**link, "hash": sha256(data).hex(), "experiment": digest}


class Canary:
    """The folder of `roulette canary`: a chain of signed links, and the bundles that they name."""

    def __init__(self, folder: str, report: Report, governance: Optional[str],
                 min_rules: int) -> None:
        self.folder, self.report = folder, report
        self.governance, self.min_rules = governance, min_rules
        self.links: Table[int, Record] = Table()  # from 0 on
        self.signer, self.pruned = "", 0

    def read(self, name: str) -> bytes:
        with open_regular(os.path.join(self.folder, name)) as file:
            return file.read(MOST_LINK_BYTES + 1)

    def names(self, folder: str) -> List[str]:
        path = os.path.join(self.folder, folder)
        return sorted(os.listdir(path)) if os.path.exists(path) else []

    def verify(self, trusted: Optional[str], head: Optional[str]) -> None:
        report, bundles = self.report, self.names("bundles")  # first: the canary may be running
        key = key_of_pem(self.read(PUBLIC_KEY).decode("latin-1")) \
            if PUBLIC_KEY in self.names("") else None
        if key is None:
            return report.find(PUBLIC_KEY + ": missing, or not an Ed25519 public key")
        self.signer = fingerprint(key)
        if trusted and trusted != self.signer:
            report.find("chain: signed by %s, but the trusted key is %s" % (self.signer, trusted))
        self.load_links(key)
        if not self.links:
            return report.find("chain: it has no valid link")
        last = self.links[len(self.links) - 1]
        if head and not any(link["hash"] == head for link in self.links.values()):
            report.find("chain: no link has the hash of --head: it was shortened or replaced")
        for name in (one for one in bundles if one.endswith(".tar.gz")):
            if not re.match(r"(?!0{8})[0-9]{8}\.tar\.gz\Z", name):
                report.find("bundles/%s: not the name of a segment" % name)
            elif int(name[:8]) > last["segment"] + 1:
                report.find("bundles/%s: the links up to it are missing" % name)
            elif int(name[:8]) > last["segment"]:
                report.unverified.append("bundles/%s has no link: the canary has not finished it, "
                                         "or the link was removed" % name)
        for link in self.links.values():
            self.check_bundle(link, last["pruned_through"])
        report.count("links of the chain", len(self.links))
        if self.pruned:
            report.unchecked.append("passed segments whose bundles were pruned: %d" % self.pruned)
        report.unchecked.append("the times, reasons, alarm counts and experiment digests that the "
                                "links state")
        if not head:
            report.unchecked.append("that the newest segments were not removed (use --head)")
        results = collections.Counter(link["result"] for link in self.links.values())
        same = itertools.groupby(self.links.values(), lambda link: str(link["experiment"]))
        changes = ["segment %d: the experiment changed" % next(links)["segment"]
                   for _, links in same][1:]
        report.segments = ["head: " + last["hash"], *changes, "segments stated: " + ", ".join(
            "%d %s" % (results[one], one) for one in SEGMENT_RESULTS if results[one])]
        return None

    def load_links(self, key: bytes) -> None:
        for name in ("chain/" + one for one in self.names("chain") if one.endswith(".dsse.json")):
            with self.report.reading(name + ": not a valid link", str):
                link = open_link(self.read(name), key)
                for defect in self.link_defects(name, link):
                    self.report.find("%s: %s" % (name, defect))
                self.links[len(self.links)] = link

    def link_defects(self, name: str, link: Record) -> Iterator[str]:
        before = self.links.get(len(self.links) - 1, {"segment": 0, "hash": ""})
        if name != "chain/%08d.dsse.json" % link["segment"]:
            yield "it is the link of segment %d" % link["segment"]
        elif link["segment"] != before["segment"] + 1:
            yield "segment %d is missing before it" % (link["segment"] - 1)
        elif link["previous"] != before["hash"]:
            yield "it does not continue the link before it"
        if self.links and link["chain"] != self.links[0]["chain"]:
            yield "it belongs to another chain"
        if not link["ended"]:
            yield "it only marks the start of its segment"
        if link["result"] == "pass" and (not link["bundle"] or link["alarms"]):
            yield "it states a pass without a bundle, or despite an alarm"

    def check_bundle(self, link: Record, pruned_through: int) -> None:
        name, inner = "bundles/%08d.tar.gz" % link["segment"], Report(self.report.first)
        try:
            with open_regular(os.path.join(self.folder, name)) as file:
                self.check_run(link, file, inner)
        except FileNotFoundError:
            if link["result"] == "pass" and link["segment"] <= pruned_through:
                self.pruned += 1
            elif link["bundle"]:
                self.report.find(name + " is missing")
            return
        except (LaterRules, TooLarge) as error:
            self.report.unverified.append("%s: %s" % (name, error))
            return
        except FirstFinding:
            pass  # it is passed on below, with the name of the bundle
        for what in inner.findings:
            self.report.find("%s: %s" % (name, what))
        if inner.findings:
            return
        if self.report.contradicts_earlier_runs(name, inner, link["result"]) and \
                link["result"] == "pass":
            self.report.unconfirmed.append("PASS NOT CONFIRMED: %s contradicts an earlier segment"
                                           % name)
        self.report.include(name, inner)

    def check_run(self, link: Record, file: BinaryIO, report: Report) -> None:
        if sha256_at(file, 0, file.seek(0, os.SEEK_END)) != link["bundle"]:
            report.find("it does not match the SHA-256 in its link")
            return
        with open_archive(file, report) as archive:
            if not archive:
                return
            verdict, _ = verify_run(archive, self.signer, report, self.governance, self.min_rules)
        if report.findings:
            return
        if (archive.run, verdict.get("seed")) != (link["run"], link["seed"]):
            report.find("its link names another run or seed")
        if verdict["verdict"] != link["result"] and \
                (link["result"] in VERDICTS or verdict["verdict"] == "fail"):
            report.find("its verdict is %s, but its link states %s" % (verdict["verdict"],
                                                                       link["result"]))
