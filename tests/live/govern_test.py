"""A payout service is struck under a governance folder's rules: who may begin that, who stops it,
and what an auditor sees.

Invariant: each person acts by the command line and a key of his own; what the tool did is read from
the service, from the run's records and from the audit log.
"""
import hashlib
import json
import os
import re
import subprocess
import sys
import time
import unittest

from run_tool import (EXPERIMENT, PATIENCE, ROOT, TOOL, alive, fresh_runs, main, records,
                      run_folder, stat_of, wait_for)
from system_test import SHORTER, Payout
from time_authority import TimeStampAuthority

ROLES = {"ada": "operator", "alan": "operator", "bob": "approver", "carol": "approver",
         "dan": "approver", "vera": "viewer"}
PAUSE = {"target": {"part": "payout"}, "signal": "SIGSTOP", "trigger": {"at_ms": 6000},
         "recover": {"how": "continue", "after_ms": 8000}}


class People:
    """A governance folder in `folder`, and those who act there."""

    def __init__(self, test, folder):
        self.test, self.folder = test, folder
        for name in ROLES:
            self.call(0, "key", "new", "--key", self.key(name))
        people = [word for name, role in ROLES.items()
                  for word in ("--person", f"{name}:{role}:{self.key(name)}")]
        self.fingerprint = self.call(0, "govern", "init", folder / "rules", *people, "--key",
                                     self.key("ada")).stdout.strip()
        test.assertRegex(self.fingerprint, "^SHA256:[0-9a-f]{64}$")

    def key(self, name):
        return self.folder / f"{name}.pem"

    def flags_of(self, name):
        return "--govern", self.folder / "rules", "--key", self.key(name)

    def call(self, code, *words, **environment):
        done = subprocess.run([TOOL, *map(str, words)], cwd=self.folder, text=True,
                              env={**os.environ, **environment},
                              capture_output=True, timeout=150 * PATIENCE,
                              stdin=subprocess.DEVNULL)
        self.test.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done

    def act(self, name, code, *words):
        return self.call(code, *words, *self.flags_of(name))

    def plan(self, *words):
        said = self.act("ada", 0, "govern", "plan", *words).stdout
        return re.search("^plan ([0-9]+): ", said).group(1)

    def allow(self, *words):
        number = self.plan(*words)
        for name in ("bob", "carol"):
            self.act(name, 0, "govern", "approve", number)

    def acts(self):
        return [line["entry"] for line in records(self.folder / "rules/audit.ndjson")]


class Acts(unittest.TestCase):
    def test_wrong_folder(self):
        """Whoever mistypes the folder's name makes none, and hears that his lever stops nobody."""
        folder = fresh_runs("govern-wrong-folder")
        people = People(self, folder)
        wrong = folder / "rulez"
        said = people.call(2, "govern", "plan", EXPERIMENT, "--govern", wrong, "--key",
                           people.key("ada")).stderr
        self.assertIn("is not a governance folder", said)
        self.assertFalse(wrong.exists())
        wrong.mkdir()
        engage = ("lever", "engage", "--reason", "fire", "--govern")
        self.assertIn("runs that use another governance folder continue",
                      people.call(0, *engage, wrong).stderr)
        self.assertNotIn("another governance", people.call(0, *engage, folder / "rules").stderr)

    def test_people_change(self):
        """Bob's key is replaced by those who could allow a run, and his new one counts at once."""
        folder = fresh_runs("govern-people")
        people = People(self, folder)
        people.call(0, "key", "new", "--key", people.key("new"))
        said = people.act("vera", 0, "govern", "change", "--person",
                          f"bob:approver:{people.key('new')}", "--reason", "it was lost").stdout
        number = re.search("^proposal ([0-9]+): ", said).group(1)
        for name, expected in (("ada", "1, approvers: 0"), ("carol", "1, approvers: 1"),
                               ("dan", "in force")):
            self.assertIn(expected, people.act(name, 0, "govern", "agree", number).stdout)
        self.assertIn("your key is not registered",
                      people.act("bob", 2, "govern", "agree", 99).stderr)
        self.assertIn("no open proposal", people.act("new", 2, "govern", "agree", number).stderr)
        self.assertIn("nobody has this name",
                      people.act("ada", 2, "govern", "change", "--remove", "eve").stderr)

    def test_note(self):
        folder = fresh_runs("govern-note")
        people = People(self, folder)
        tokens = folder / "tokens.txt"
        tokens.write_text("a secret token\n")
        before = people.acts()
        people.act("vera", 2, "govern", "note", "tokens-changed", tokens)
        people.act("ada", 64, "govern", "note", "approved", tokens)
        self.assertEqual(people.acts(), before)
        people.act("ada", 0, "govern", "note", "tokens-changed", tokens, "--reason", "rotated")
        noted, = people.acts()[len(before):]
        self.assertEqual(noted["act"], "tokens-changed")
        self.assertIn(hashlib.sha256(tokens.read_bytes()).hexdigest(), noted["facts"].values())
        self.assertNotIn("a secret token", (folder / "rules/audit.ndjson").read_text())
        people.call(0, "govern", "log", "--govern", folder / "rules")

    def test_provisioning(self):
        """Begins when the log says so, and the log says how it ended."""
        folder = fresh_runs("govern-provision")
        people = People(self, folder)
        environment = {"ROULETTE_GOVERN": str(folder / "rules"), "XDG_CONFIG_HOME": str(folder)}
        deploy = ("deploy", "cluster", "--hosts", "10.0.0.1,10.0.0.2,10.0.0.3")
        self.assertIn("roulette key new", people.call(2, *deploy, **environment).stderr)
        (folder / "quorum-roulette").mkdir()
        (folder / "quorum-roulette/operator.pem").symlink_to(people.key("vera"))
        self.assertIn("a role that may not log", people.call(2, *deploy, **environment).stderr)
        self.assertFalse((folder / "cluster").exists(), "nothing was made")
        (folder / "quorum-roulette/operator.pem").unlink()
        (folder / "quorum-roulette/operator.pem").symlink_to(people.key("ada"))
        people.call(0, *deploy, **environment)
        begun, ended = people.acts()[-2:]
        self.assertEqual((begun["act"], begun["facts"]["command"]), ("provisioned", "deploy"))
        self.assertEqual((ended["facts"]["begun"], ended["facts"]["exit_code"]),
                         (begun["number"], 0))
        people.call(2, "renew", "nowhere", **environment)
        self.assertEqual(people.acts()[-1]["facts"]["exit_code"], 2)


class Governed(Payout):
    def test_allowed(self):
        """Refused until two others approved; then once. Both verifiers name them."""
        people, path = People(self, self.folder), self.experiment("careful")
        for old, new in SHORTER:
            path.write_text(path.read_text().replace(old, new))
        self.start_service("careful")
        authority = TimeStampAuthority(self.folder / "tsa")
        people.call(0, "govern", "authority", authority.serve(self), "--tsa",
                    authority.certificate, "--govern", "rules")
        run = ("run", path, "--runs", "runs")
        self.assertIn("needs a plan with 2 approvals", people.act("ada", 2, *run).stderr)
        number = people.plan(path)
        self.assertIn("into payout (", people.act("bob", 0, "govern", "approve", number).stdout)
        self.assertIn("1 of 2 approvals", people.act("ada", 2, *run).stderr)
        self.assertIn("a role that may not log",
                      people.act("ada", 2, "govern", "approve", number).stderr)
        people.act("carol", 0, "govern", "approve", number)
        text = path.read_text()
        path.write_text(text + "\n")
        self.assertIn("another experiment file", people.act("ada", 2, *run).stderr)
        path.write_text(text)
        self.assertFalse((self.folder / "runs").exists(), "nothing was begun")
        self.assertIn("approved by bob, carol", people.act("ada", 0, *run).stderr)
        self.assertIn("was used by run", people.act("ada", 2, *run).stderr)
        bundle = self.folder / "run.tar"
        people.call(0, "bundle", run_folder(self.folder / "runs"), "--key", people.key("ada"),
                    "--out", bundle)
        asked = (bundle, "--governance", people.fingerprint)
        words = (f"allowed by: the audit log {people.fingerprint}, run by ada, "
                 "approved by bob, carol")
        self.assertIn(words, people.call(0, "verify", *asked).stdout)
        done = subprocess.run([sys.executable, "-B", "-I", ROOT / "tools/verify_bundle.py", *asked],
                              capture_output=True, text=True, timeout=100 * PATIENCE, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn(words, done.stdout)
        self.check_programme(people)

    def check_programme(self, people):
        """The run logged its verdict and had it stamped, so a programme of it has no limits."""
        judged, = [act["facts"] for act in people.acts() if act["act"] == "judged"]
        journal = (run_folder(self.folder / "runs") / "journal.json").read_bytes()
        self.assertEqual((judged["verdict"], judged["journal"]),
                         ("pass", hashlib.sha256(journal).hexdigest()))
        self.assertEqual(len(list(self.folder.glob("rules/stamps/*.tsr"))), 1)
        people.act("bob", 0, "govern", "checkpoint")
        day = time.strftime("%F", time.gmtime(people.acts()[0]["at"]))
        (self.folder / "programme.yaml").write_text(json.dumps({
            "format": "roulette-programme", "version": 1, "title": "A year", "from": day,
            "to": "2999-12-31", "tsa": "tsa/tsa.pem",
            "governance": [{"folder": "rules", "fingerprint": people.fingerprint}],
            "services": {"payouts": {"operated_by": "Olga", "recovery_objective_s": 3600,
                                     "test_every_days": 366}},
            "tests": [{"bundle": "run.tar", "service": "payouts", "reason": "a test"}]}))
        people.call(0, "programme", ".", "--as-of", day)
        report = json.loads((self.folder / "programme.json").read_text())
        test, = report["tests"]
        self.assertEqual((test["tested_by"], test["approved_by"], test["date_confirmed"]),
                         (["ada"], ["bob", "carol"], True))
        self.assertEqual(report["limits"], [])

    def test_lever(self):
        """Engaged by a viewer while the service is paused: it goes on, and the run reports."""
        people, path = People(self, self.folder), self.experiment("careful", [PAUSE])
        self.start_service("careful")
        (pid,) = self.service()
        people.allow(path)
        with open(self.folder / "tool.log", "w") as log:
            run = subprocess.Popen([TOOL, "run", path, "--runs", "runs", "--json",
                                    *people.flags_of("ada")], cwd=self.folder, stdout=log,
                                   stderr=log, stdin=subprocess.DEVNULL)
        self.addCleanup(run.wait)
        self.addCleanup(run.kill)
        wait_for(lambda: stat_of(pid)[1] == "T" or run.poll() is not None, 60, "it is paused")
        self.assertIsNone(run.poll(), (self.folder / "tool.log").read_text())
        people.act("vera", 0, "lever", "engage", "--reason", "customers call")
        engaged = os.stat(self.folder / "rules/lever").st_mtime
        self.assertEqual(run.wait(90 * PATIENCE), 2, (self.folder / "tool.log").read_text())
        self.assertEqual((len(alive(self.service())), stat_of(pid)[1] != "T"), (1, True))
        folder = run_folder(self.folder / "runs")
        journal = json.loads((folder / "journal.json").read_text())
        self.assertEqual(journal["interruption"], "the lever was engaged: customers call")
        stopped = next(event["wall_us"] for event in records(folder / "events.ndjson")
                       if event["event"] == "phase" and event["name"] == "settle") / 1e6
        self.assertLess(stopped - engaged, 1.0 * PATIENCE)
        acts = [(act["act"], act["who"]) for act in people.acts()[-5:]]
        self.assertEqual(sorted(acts), sorted([("ran", "ada"), ("lever-engaged", "vera"),
                                               ("stopped", "ada"), ("ended", "ada"),
                                               ("judged", "ada")]))


class Cluster(unittest.TestCase):
    """Of the tool's own: it needs no approval, and obeys the lever before, while and after it runs.
    """
    def test_lever(self):
        folder = fresh_runs("govern-cluster")
        people = People(self, folder)
        run = ("run", EXPERIMENT, "--runs", folder / "runs")
        (folder / "rules/lever").touch()  # by hand, no program of ours alive
        self.assertIn("the lever is engaged", people.act("ada", 2, *run).stderr)
        self.assertFalse((folder / "runs").exists())
        people.act("ada", 2, "lever", "release")
        people.act("bob", 0, "lever", "release", "--reason", "a false alarm")
        with open(folder / "tool.log", "w") as log:
            process = subprocess.Popen([TOOL, *map(str, run), *people.flags_of("ada")], cwd=folder,
                                       stdout=log, stderr=log, stdin=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        wait_for(lambda: any("disturbed" in file.read_text() for file in
                             folder.glob("runs/*/work/tool-0.events.ndjson")) or
                 process.poll() is not None, 60, "it strikes")
        self.assertIsNone(process.poll(), (folder / "tool.log").read_text())
        (folder / "rules/lever").touch()
        began = time.monotonic()
        self.assertEqual(process.wait(60 * PATIENCE), 2, (folder / "tool.log").read_text())
        print(f"the run ended {time.monotonic() - began:.1f} s after the lever")
        self.assertIn("the lever was engaged", (folder / "tool.log").read_text())
        self.assertIn("the lever is engaged", people.act("ada", 2, *run).stderr)
        people.act("carol", 0, "lever", "release")
        self.assertEqual(people.act("ada", 0, "lever", "status").stdout, "released\n")


if __name__ == "__main__":
    main()
