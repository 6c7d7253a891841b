#!/usr/bin/env python3
"""What the tool and tools/verify_bundle.py say of a bundle whose audit log was doctored.

  verify_audit_test.py SMALL_BUNDLE ROULETTE

Invariant: the forger makes every other hash, list and signature of the bundle anew, so only the log
itself can tell; both verifiers then name the same lines in the same words.
"""
import copy
import hashlib
import json
import pathlib
import subprocess
import sys
import unittest

import verify_bundle_test
from verify_bundle_test import Bundles, Forger, auditor, sign, verified

ROULETTE = ""
LOG = "audit.ndjson"


class Story:
    """A rewritten log, each entry signed as it must be: only the rules can refuse it."""

    def __init__(self, log):
        self.lines = [log.splitlines()[0]]
        entries = [json.loads(line)["entry"] for line in log.splitlines()[1:]]
        self.at = entries[0]["at"]
        self.people, self.planned = entries[0]["facts"]["people"], entries[1]["facts"]
        self.deed = {name: value for name, value in entries[-2]["facts"].items() if name != "plan"}
        self.history = entries[-1]["facts"]["history"]
        self.add("ada", "founded", people=self.people)

    def add(self, who, act, signer=None, **facts):
        """Its number."""
        self.at += 1
        entry = {"act": act, "at": self.at, "facts": facts, "number": len(self.lines),
                 "previous": hashlib.sha256(self.lines[-1]).hexdigest(), "who": who}
        text = json.dumps(entry, separators=(",", ":"), sort_keys=True, ensure_ascii=False)
        _, signature = sign(seed_of(signer or who), b"quorum-roulette/audit\n" + text.encode())
        self.lines.append(f'{{"entry":{text},"signature":"{signature.hex()}"}}'.encode())
        return entry["number"]

    def hash_of(self, number):
        return hashlib.sha256(self.lines[number]).hexdigest()

    def plan(self, *approvers, **changed):
        number = self.add("ada", "planned", **{**self.planned, "until": self.at + 999, **changed})
        for who in approvers:
            self.add(who, "approved", plan=number, plan_hash=self.hash_of(number))
        return number

    def run(self, plan, signer=None, **changed):
        """To its end; the records lie beside it."""
        order = {name: value for name, value in changed.items() if name == "order"}
        run = self.add("ada", "ran", signer, **{**self.deed, "plan": plan, **changed})
        self.add("ada", "ended", signer, run=run, history=self.history, folder="", interruption="",
                 **order)

    def change(self, change, *signers):
        """The first proposes it, the others agree."""
        people = copy.deepcopy(self.people)
        change({person["name"]: person for person in people["people"]}, people["people"])
        number = self.add(signers[0], "people-proposed", people=people, reason="a key was lost")
        for who in signers[1:]:
            self.add(who, "people-agreed", proposal=number, proposal_hash=self.hash_of(number))


def seed_of(name):
    return hashlib.sha256(name.encode()).digest()


def new_key(who, key):
    def change(people, _):
        people[who]["public_key"] = sign(seed_of(key), b"")[0].hex()
    return change


class Audited(Bundles):
    def setUp(self):
        self.bundle = pathlib.Path(self.folder.name) / "governed.tar"
        self.forger = Forger(self.bundle)

    def tool(self, path, *words):
        done = subprocess.run([ROULETTE, "verify", path, *words], capture_output=True, text=True,
                              timeout=60, check=False)
        return done.returncode, done.stdout + done.stderr

    def both(self, path, *words, views=True):
        """Their findings on the log, which are the same; none: both call the bundle consistent.
        Without `views` those that name who approved are the old log's."""
        findings = []
        for code, out in (self.tool(path, *words), verified(path, *words)):
            findings.append([line for line in out.splitlines()
                             if line.startswith("NOT AUTHENTIC  " + LOG)])
            if views:
                self.assertEqual(code, 1 if findings[-1] else 0, out)
        self.assertEqual(*findings)
        return findings[0]

    def doctored(self, change, *words, views=True):
        lines = self.forger.files[LOG].splitlines(keepends=True)
        change(lines)
        self.forger.files[LOG] = b"".join(lines)
        path = pathlib.Path(self.folder.name) / "doctored.tar"
        path.write_bytes(self.forger.remade().tar())
        return self.both(path, *words, views=views)

    def test_untouched(self):
        self.assertEqual(self.both(self.bundle), [])
        for _, out in (self.tool(self.bundle), verified(self.bundle)):
            self.assertRegex(out, "allowed by: the audit log SHA256:[0-9a-f]{64}, run by ada, "
                                  "approved by bob, carol\n")

    def test_removed(self):
        for line in range(1, len(self.forger.files[LOG].splitlines()) - 1):
            self.setUp()
            found = self.doctored(lambda lines, at=line: lines.pop(at))
            self.assertIn(f"{LOG}:{line + 1}: entry {line} is missing", found[0])

    def test_cut_at_the_end(self):
        self.assertIn("entries are missing at its end", self.doctored(lambda lines: lines.pop())[0])

    def test_moved(self):
        def swap(lines):
            lines[2], lines[3] = lines[3], lines[2]
        self.assertIn(f"{LOG}:3: entry 2 is missing", self.doctored(swap)[0])

    def test_added(self):
        self.assertIn("it was moved or added", self.doctored(
            lambda lines: lines.insert(3, lines[2]))[0])

    def test_altered(self):
        def later(lines):
            entry = json.loads(lines[2])
            entry["entry"]["facts"]["until"] += 1
            lines[2] = json.dumps(entry, separators=(",", ":"), sort_keys=True).encode() + b"\n"
        self.assertIn(f"{LOG}:3: entry 2 has no valid signature by ada", self.doctored(later)[0])

    def judged(self, story):
        return self.doctored(lambda lines: lines.__setitem__(
            slice(None), [line + b"\n" for line in story.lines]), views=False)

    def refused(self, story, why):
        found = self.judged(story)
        self.assertEqual(len(found), 1, found)
        self.assertIn(why, found[0])
        self.setUp()

    def story(self):
        return Story(self.forger.files[LOG])

    def test_verdicts_and_checkpoints(self):
        """A run has one verdict, after its end and by its operator, who signs no checkpoint."""
        good = {"run": 5, "verdict": "fail", "journal": "a" * 64}
        for entries, why in (
                ([("ada", "judged", good), ("otto", "checkpoint", {})], None),
                ([("ada", "judged", good)] * 2, "already has a verdict"),
                ([("alan", "judged", good)], "no ended run of alan"),
                ([("ada", "judged", {**good, "run": 2})], "no ended run of ada"),
                ([("ada", "judged", {**good, "verdict": "fine"})], "a verdict and a digest"),
                ([("ada", "judged", {**good, "journal": ""})], "a verdict and a digest"),
                ([("ada", "checkpoint", {})], "may not log 'checkpoint'")):
            story = self.story()
            story.run(story.plan("bob", "carol"))
            for who, act, facts in entries:
                story.add(who, act, **facts)
            if why:
                self.refused(story, why)
                continue
            story.run(story.plan("bob", "carol"))
            self.assertEqual(self.judged(story), [])
            self.setUp()

    def test_people_change(self):
        """By who could allow a run together, but for those who are changed."""
        change = new_key("bob", "bob's new one")
        story = self.story()
        story.change(change, "ada", "carol", "dan")
        plan = story.plan("carol")
        story.add("bob", "approved", "bob's new one", plan=plan, plan_hash=story.hash_of(plan))
        story.run(plan)
        self.assertEqual(self.judged(story), [])
        self.setUp()
        for signers in (("ada", "carol"), ("ada", "carol", "bob"), ("carol", "dan", "vera"),
                        ("ada", "alan", "carol", "vera", "otto")):
            story = self.story()
            story.change(change, *signers)
            story.add("bob", "refused", "bob's new one")
            self.refused(story, "has no valid signature by bob")

    def test_one_is_left_out(self):
        """Whoever has to go takes his open approvals with him, and signs nothing more."""
        def without_bob(people, listed):
            listed.remove(people["bob"])
        story = self.story()
        plan = story.plan("bob", "carol")
        story.change(without_bob, "ada", "carol", "dan")
        story.run(plan)
        self.assertIn("has 1 of 2 approvals", self.judged(story)[0])
        self.setUp()
        story = self.story()
        story.change(without_bob, "ada", "carol", "dan")
        story.add("bob", "refused")
        self.assertIn("has no valid signature by bob", self.judged(story)[0])

    def test_ordered(self):
        """A run that was asked for in a browser signs with a key of its own, and nothing else."""
        def story():
            log = self.story()
            plan = log.plan("bob", "carol")
            key = sign(seed_of("tab"), b"")[0].hex()
            return log, plan, log.add("ada", "ordered", **log.deed, key=key)
        log, plan, order = story()
        log.run(plan, "tab", order=order)
        self.assertEqual(self.judged(log), [])
        self.setUp()
        log, plan, order = story()
        log.add("ada", "ran", "tab", **{**log.deed, "seed": 99}, order=order)
        self.refused(log, f"order {order} is for another seed")
        log, plan, order = story()
        log.run(plan, "tab", order=order)
        log.add("ada", "ran", "tab", **log.deed, plan=plan, order=order)
        self.refused(log, f"order {order} was already used or withdrawn")
        log, plan, order = story()
        log.add("ada", "stopped", withdrawn=order)
        log.add("ada", "ran", "tab", **log.deed, plan=plan, order=order)
        self.refused(log, f"order {order} was already used or withdrawn")
        log, plan, order = story()
        log.add("ada", "provisioned", "tab", order=order)
        self.refused(log, "an order's key may sign only its run")
        log, plan, order = story()
        log.add("alan", "refused", "tab", order=order)
        self.refused(log, f"there is no order {order} of alan")

    def test_search(self):
        """One approval for a search: its own steps, each seed once, nobody more at once."""
        def story(**changed):
            log = self.story()
            step = {"disturbance": "SIGTERM, 1 time, 1 at once",
                    "experiment": log.deed["experiment"]}
            seed = log.deed["seed"]
            return log, log.plan("bob", "carol", **{
                "search": [step], "experiment": 64 * "0", "seed": seed - 1, **changed})
        log, plan = story()
        log.run(plan, seed=log.deed["seed"] + 5)
        log.run(plan)
        self.assertEqual(self.judged(log), [])
        self.setUp()
        log.run(plan)
        self.refused(log, f"plan {plan} was run with this seed before")
        for changed, why in (
                ({"search": [{"experiment": 64 * "1"}]}, "has no such step"),
                ({"blast_radius": {"payout": 0}}, "allows fewer of payout to be down at once"),
                ({"seed": 0}, "allows only the 100 seeds above its own"),
                ({"duration_s": 1}, "is for another duration_s")):
            log, plan = story(**changed)
            log.add("ada", "ran", plan=plan, **{**log.deed, "seed": log.deed["seed"] + 200 * (
                "seed" in changed)})
            self.refused(log, f"plan {plan} {why}")

    def test_exploration(self):
        """One approval for many runs, each within its bounds, and all within its minutes."""
        load = {"clients": 2, "think_ms": 100, "rate_per_1000_s": 0, "duplicates_per_1000": 0,
                "max_amount_sat": 5000}
        bounds = {"basis": "b", "parts": ["payout"], "kinds": {"SIGKILL": 500}, "load": load}
        for changed, why in (
                ({"footprint": None}, "explores another file"),
                ({"footprint": {**bounds, "basis": "c"}}, "explores another file"),
                ({"place": "elsewhere:/"}, "is for another machine or folder"),
                ({"footprint": {**bounds, "parts": ["db"]}}, "does not allow faults in db"),
                ({"footprint": {**bounds, "kinds": {"wiped": 1}}}, "does not allow the fault"),
                ({"footprint": {**bounds, "kinds": {"SIGKILL": 501}}}, "allows SIGKILL for"),
                ({"footprint": {**bounds, "load": {**load, "clients": 3}}}, "allows no higher"),
                ({"footprint": {**bounds, "load": {**load, "think_ms": 99}}}, "allows no lower"),
                ({"blast_radius": {"payout": 2}}, "allows fewer of payout"),
                ({"duration_s": 40}, "has 39 s left")):
            self.setUp()
            log = self.story()
            plan = log.plan("bob", "carol", explore=bounds, schedule="", duration_s=60)
            log.run(plan, footprint=bounds)  # it takes 1 s
            allowed = {**log.deed, "plan": plan, "footprint": bounds, "duration_s": 20}
            log.add("ada", "ran", **allowed)  # it never ends
            log.add("ada", "ran", **{**allowed, **changed})
            self.refused(log, f"plan {plan} {why}")

    def test_another_run(self):
        """A log that is whole, beside records of a run that it does not know."""
        text = self.forger.files["history.ndjson"]
        self.forger.files["history.ndjson"] = text.replace(b'"attempt":1', b'"attempt":9')
        self.assertIn("does not match this run's history.ndjson",
                      self.doctored(lambda lines: None)[0])

    def test_left_out(self):
        """The same run without its log is authentic, so only whoever asks for the log misses it."""
        fingerprint = auditor.Governance(self.forger.files[auditor.AUDIT]).fingerprint()
        self.assertEqual(self.both(self.bundle, "--governance", fingerprint), [])
        self.assertIn("but --governance requires",
                      self.both(self.bundle, "--governance", "SHA256:" + 64 * "0")[0])
        path = pathlib.Path(self.folder.name) / "system.tar"
        self.assertEqual(self.both(path), [])
        self.assertIn("is missing: the run was not under governance",
                      self.both(path, "--governance", fingerprint)[0])


if __name__ == "__main__":
    verify_bundle_test.SMALL_BUNDLE = sys.argv.pop(1)
    ROULETTE = sys.argv.pop(1)
    # Only what stands here: the other file runs its own.
    unittest.main(defaultTest="Audited")
