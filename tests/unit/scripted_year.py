"""A year of tests with a scripted clock: a signed audit log, authentic bundles and programme.yaml.

Invariant: `roulette bundle` makes every bundle from the records of small_bundle, so each verifies.
"""
import base64
import hashlib
import json
import re
import subprocess
import time

from verify_audit_test import Story, seed_of
from verify_bundle_test import Forger, auditor

DAY = 86400
PKCS8_START = bytes.fromhex("302e020100300506032b657004220420")


def digest(data):
    return hashlib.sha256(data).hexdigest()


def day_of(at):
    return time.strftime("%F", time.gmtime(at))


class Year:
    """It began 300 days ago. Ada tests the service that Alan operates, and Otto audits."""

    def __init__(self, roulette, samples, folder):
        self.roulette, self.samples, self.folder = roulette, samples, folder
        self.now = self.as_of = int(time.time())
        self.log = self.new_log(self.now - 301 * DAY)
        self.log.at += 2 * DAY
        (folder / "rules/stamps").mkdir(parents=True)
        for name in ("ada", "otto"):
            key = base64.b64encode(PKCS8_START + seed_of(name)).decode()
            (folder / name).touch(0o600)
            (folder / name).write_text("-----BEGIN {0}-----\n{1}\n-----END {0}-----\n".format(
                "PRIVATE KEY", key))
        self.governance = {"folder": "rules", "fingerprint": "SHA256:" + self.log.hash_of(1)}
        self.file = {
            "format": "roulette-programme", "version": 1, "title": "A year",
            "from": day_of(self.now - 300 * DAY), "to": day_of(self.now + 64 * DAY),
            "governance": [self.governance], "tests": [],
            "services": {"payouts": {"operated_by": "Alan Example", "recovery_objective_s": 60,
                                     "test_every_days": 366}}}

    def new_log(self, at):
        log = Story(Forger(self.samples / "governed.tar").files["audit.ndjson"])
        log.at, log.lines = at, log.lines[:1]
        log.add("ada", "founded", people=log.people)
        return log

    def tool(self, *words):
        return subprocess.run([self.roulette, *map(str, words)], cwd=self.folder, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=120)

    def log_text(self):
        return b"".join(line + b"\n" for line in self.log.lines)

    def plan(self, **facts):
        return self.log.plan("bob", "carol", **{"from": self.log.at, **facts})

    def begin(self, who="ada", plan=None, **facts):
        return self.log.add(who, "ran", **{**self.log.deed, "plan": plan or self.plan(), **facts})

    def end(self, run, verdict, who="ada"):
        """Of a run that gets no bundle."""
        self.log.add(who, "ended", run=run, history="", folder="lost", interruption="")
        if verdict:
            self.log.add(who, "judged", run=run, verdict=verdict, journal="0" * 64)

    def run(self, name, verdict="pass", who="ada", version="1", plan=None):
        """Runs, logs and lists a test. Without `who` it runs without governance."""
        sample = Forger(self.samples / {"pass": "system.tar", "fail": "twice.tar"}[verdict]).files
        self.log.at += 1
        journal = json.loads(sample["journal.json"])
        files = {record: sample[record] for record in journal["records"]}
        shift = (self.log.at - journal["start"]) * 10**6
        files["events.ndjson"] = re.sub(rb'(?<="wall_us":)[0-9]+',
                                        lambda at: b"%d" % (int(at[0]) + shift),
                                        files["events.ndjson"])
        software = {"payout": [{"kind": "version", "name": "a probe", "value": version}]}
        files["environment.json"] = auditor.pretty(
            {**json.loads(files["environment.json"]), "software": software}).encode()
        stated = json.loads(sample["verdict.json"])
        stated["strength"]["build"] = build = digest(b"payout version %s\n" % version.encode())
        stated["strength"]["text"] = stated["strength"]["text"].replace("not identified",
                                                                        build[:12] + "...")
        journal.update(start=self.log.at, end=self.log.at + 30)
        if who:
            run = self.begin(who, plan)
            self.log.add(who, "ended", run=run, history=digest(files["history.ndjson"]),
                         folder=name, interruption="")
            files["audit.ndjson"] = self.log_text()
        journal["records"] = {record: digest(text) for record, text in files.items()}
        files["journal.json"] = auditor.pretty(journal).encode()
        (self.folder / name / "state").mkdir(parents=True)
        files["verdict.json"] = (json.dumps(stated, indent=2) + "\n").encode()
        for record, text in files.items():
            (self.folder / name / record).write_bytes(text)
        if who:
            self.log.add(who, "judged", run=run, verdict=verdict,
                         journal=digest(files["journal.json"]))
        self.bundle(name)
        self.file["tests"].append({"bundle": name + ".tar", "service": "payouts",
                                   "tested_by": "Ada Example", "reason": "a test"})
        return self.file["tests"][-1]

    def bundle(self, name, *words, code=0):
        done = self.tool("bundle", name, "--key", "ada", "--web", "without-a-page", "--unmasked",
                         *words)
        assert done.returncode == code, done.stdout
        return done.stdout

    def edit_journal(self, name, change):
        path = self.folder / name / "journal.json"
        journal = json.loads(path.read_text())
        change(journal)
        path.write_text(auditor.pretty(journal))
        self.bundle(name)

    def stamp(self, authority):
        number = len(self.log.lines) - 1
        (self.folder / f"rules/stamps/{number}-{self.log.hash_of(number)}.tsr").write_bytes(
            authority.stamp(self.log.lines[-1]))

    def checkpoint(self):
        self.log.at = max(self.log.at, self.now)
        self.log.add("otto", "checkpoint")

    def write_log(self):
        (self.folder / "rules/audit.ndjson").write_bytes(self.log_text())

    def programme(self):
        self.write_log()
        (self.folder / "programme.yaml").write_text(json.dumps(self.file))
        return self.tool("programme", ".", "--as-of", day_of(self.as_of))
