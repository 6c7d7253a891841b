"""The live page's server under a governance folder: each role asks it for each act over HTTP,
signed as a browser signs.

Invariant: what a role may do is read from the answers, what was done from the run, the folder and
the audit log. Every refusal stands beside the same act by somebody who may.
"""
import json
import time
import unittest

import run_tool
from client_side import ed25519
from govern_test import People
from run_tool import PATIENCE, fresh_runs, records, wait_for
from serve_test import Server, nested


class Person:
    """Somebody's browser: a session opened by his key, and the key."""

    def __init__(self, server, people, name):
        self.server, self.name, self.file = server, name, people.key(name)
        listed = json.loads((people.folder / "rules/people.json").read_text())["people"]
        self.key = next(one["public_key"] for one in listed if one["name"] == name)
        self.origin = f"http://127.0.0.1:{server.port}"
        self.cookie = ""
        status, headers, _ = self.sign_in()
        assert status == 200, status
        self.cookie = headers["Set-Cookie"].split(";")[0]

    def sign(self, text):
        return ed25519(self.file, text.encode()).hex()

    def sign_in(self, origin=None, challenge=None):
        challenge = challenge or json.loads(self.ask("GET", "/v1/sign-in")[2])["challenge"]
        text = f"quorum-roulette/console\n{origin or self.origin}\n{challenge}"
        return self.ask("POST", "/v1/sign-in", {"challenge": challenge, "public_key": self.key,
                                                "signature": self.sign(text)})

    def ask(self, method, path, body=None):
        return self.server.ask(method, path, body, Origin=self.origin, Cookie=self.cookie)

    def draft(self, **wanted):
        status, _, text = self.ask("POST", "/v1/rules/drafts", wanted)
        return status, json.loads(text)

    def act(self, **wanted):
        """(status, what it answered) of the act's last step."""
        while True:
            status, draft = self.draft(**wanted)
            if status != 201:
                return status, draft
            status, _, text = self.ask("POST", "/v1/rules/entries", {
                "text": draft["text"], "signature": self.sign("quorum-roulette/audit\n" +
                                                              draft["text"])})
            # Another entry came between: as the page does, again.
            if status != 409 and not draft["then_again"]:
                return status, json.loads(text)


class GovernedPage(unittest.TestCase):
    def open(self, name):
        runs = fresh_runs(name)
        people = People(self, runs)
        server = Server(runs, "--govern", runs / "rules")
        self.addCleanup(server.__exit__, None, None, None)
        return server.__enter__(), people

    def test_who_comes_in(self):
        """By a key of the folder's people, once for each challenge, and from this page alone."""
        server, people = self.open("page-door")
        vera = Person(server, people, "vera")
        challenge = json.loads(vera.ask("GET", "/v1/sign-in")[2])["challenge"]
        self.assertEqual(vera.sign_in("https://evil.example.org", challenge)[0], 401)
        challenge = json.loads(vera.ask("GET", "/v1/sign-in")[2])["challenge"]
        self.assertEqual(vera.sign_in(None, challenge)[0], 200)
        self.assertEqual(vera.sign_in(None, challenge)[0], 401, "a challenge is good once")
        people.call(0, "key", "new", "--key", people.key("eve"))
        vera.file = people.key("eve")
        self.assertEqual(vera.sign_in()[0], 401, "another's key")

    def test_deep_bodies(self):
        """A body that is too deep counts as no JSON, and still engages the lever."""
        server, people = self.open("page-deep")
        ada = Person(server, people, "ada")
        order = {"act": "ordered", "experiment": "own/mine.yaml"}
        deepest = nested(130_000, order)
        self.assertEqual(ada.ask("POST", "/v1/sign-in", deepest)[0], 401)
        self.assertEqual(ada.ask("POST", "/v1/rules/drafts", deepest)[0], 400)
        self.assertTrue(server.json("POST", "/v1/rules/lever", deepest)["engaged"])

    def test_roles(self):
        """What each role sees and does, and the token alone: it looks, and has the lever."""
        server, people = self.open("page-roles")
        order = {"act": "ordered", "experiment": "own/mine.yaml"}
        ada, bob, vera = (Person(server, people, name) for name in ("ada", "bob", "vera"))
        for who in (ada, bob, vera):
            self.assertEqual(who.ask("GET", "/v1/runs")[0], 200)
        self.assertEqual([who.ask("GET", "/v1/rules/log")[0] for who in (ada, bob, vera)],
                         [200, 200, 403])
        self.assertEqual(server.ask("GET", "/v1/rules/log")[0], 403)
        for who in (bob, vera):
            self.assertIn("a role that may not log 'ordered'", who.draft(**order)[1]["detail"])
        # Unsigned, by the token or an operator's session, nothing begins.
        job = {"experiment": "own/mine.yaml"}
        self.assertEqual(server.ask("POST", "/v1/jobs", job)[0], 403)
        self.assertEqual(ada.ask("POST", "/v1/jobs", job)[0], 403)
        self.assertEqual(server.ask("POST", "/v1/rules/drafts", order)[0], 403)
        # Nor signed by another, or a text that was changed.
        _, draft = ada.draft(**order)
        entry = {"text": draft["text"],
                 "signature": vera.sign("quorum-roulette/audit\n" + draft["text"])}
        self.assertEqual(vera.ask("POST", "/v1/rules/entries", entry)[0], 409)
        self.assertEqual(ada.ask("POST", "/v1/rules/entries", entry)[0], 409)
        self.assertEqual([act["act"] for act in people.acts()], ["founded"])
        self.assertEqual(server.json("GET", "/v1/jobs"), {"jobs": []})
        # A plan of the page is approved on the page, by approvers.
        status, reply = ada.act(act="planned", experiment="own/mine.yaml")
        self.assertEqual(status, 201, reply)
        plan = reply["entry"]
        for who in (ada, vera):
            self.assertEqual(who.draft(act="approved", plan=plan)[0], 409)
        listed = server.json("GET", "/v1/rules")["plans"][0]
        self.assertEqual(listed["state"], "needs-approval")
        self.assertRegex(listed["sentence"], "^Run mine.yaml once, for 12 s with seed")
        shown = bob.draft(act="approved", plan=plan)[1]["shown"]
        self.assertTrue(shown.startswith(listed["sentence"]), shown)
        self.assertIn("SIGKILL", shown)
        self.assertEqual(bob.act(act="approved", plan=plan)[0], 201)
        self.assertIn("has approved plan", bob.draft(act="approved", plan=plan)[1]["detail"])
        self.assertEqual(Person(server, people, "carol").act(act="approved", plan=plan)[0], 201)
        self.assertEqual(server.json("GET", "/v1/rules")["plans"][0]["state"], "usable")

    def test_run_and_lever(self):
        """A run of ada's page is stopped by vera's lever within a second; another releases it."""
        server, people = self.open("page-lever")
        ada, alan, bob, vera = (Person(server, people, name)
                                for name in ("ada", "alan", "bob", "vera"))
        order = {"act": "ordered", "experiment": "own/mine.yaml"}
        status, reply = ada.act(**order)
        self.assertEqual(status, 201, reply)
        run = wait_for(lambda: server.json("GET", "/v1/jobs")["jobs"][0]["run"], 60, "it began")
        folder = server.runs / run
        self.assertIn("ada's run", alan.draft(act="stopped", run=run)[1]["detail"])
        wait_for(lambda: records(folder / "history.ndjson"), 90, "it pays")
        engaged = time.time()
        self.assertEqual(vera.ask("POST", "/v1/rules/lever", {"reason": "<b>fire</b>"})[0], 200)
        self.assertEqual(vera.act(act="lever-engaged", reason="<b>fire</b>")[0], 201)
        wait_for((folder / "verdict.json").exists, 90, "it wrote its verdict")
        self.assertEqual([who.ask("GET", f"/v1/runs/{run}/explanation")[0] for who in (bob, vera)],
                         [200, 403])
        self.assertEqual(vera.ask("GET", f"/v1/runs/{run}/first-screen")[0], 200)
        stopped = next(event["wall_us"] for event in records(folder / "events.ndjson")
                       if event["event"] == "phase" and event["name"] == "settle") / 1e6
        print(f"stopped {1000 * (stopped - engaged):.0f} ms after the button")
        self.assertLess(stopped - engaged, 1.0 * PATIENCE)
        status, reply = ada.draft(**order)
        self.assertEqual((status, "the lever is engaged" in reply.get("detail", "")), (409, True))
        self.assertEqual(vera.draft(act="lever-released", reason="it was me")[0], 409)
        self.assertEqual(bob.act(act="lever-released", reason="looked into")[0], 201)
        self.assertIsNone(server.json("GET", "/v1/rules")["lever"])
        acts = [(act["act"], act["who"]) for act in people.acts()]
        for one in (("ordered", "ada"), ("ran", "ada"), ("lever-engaged", "vera"),
                    ("stopped", "ada"), ("ended", "ada"), ("lever-released", "bob")):
            self.assertIn(one, acts)
        people.call(0, "govern", "log", "--govern", server.runs / "rules")
        wait_for(lambda: not list((server.runs / "serve").glob("*.pem")), 30,
                 "its run's key is gone")


if __name__ == "__main__":
    run_tool.main()
