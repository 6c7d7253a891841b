"""`roulette serve`: a run is started, watched, stopped and looked back at over HTTP alone.

Invariant: the server is asked as a browser or a script would ask it; what it says of a run is held
against the run's own records.
"""
import contextlib
import http.client
import json
import os
import re
import shutil
import unittest
import urllib.parse
from unittest import mock

import run_tool
from run_tool import EXPERIMENT, Tool, fresh_runs, records, roulette, wait_for, wait_gone

PAGES = ["/", "/page.js", "/run.js", "/page.css", "/api.html", "/openapi.json", "/enter",
         "/evidence/web/terms.js"]


class Server(Tool):
    def __init__(self, runs, *arguments):
        self.runs = runs
        own = runs / "own"
        own.mkdir()
        shutil.copy(EXPERIMENT, own / "mine.yaml")
        super().__init__(runs, "serve", "--port", 0, "--runs", runs, "--experiments", own,
                         *arguments)
        self.link = wait_for(self.said_link, 20, "the link is printed")
        self.port = urllib.parse.urlsplit(self.link).port
        self.token = (runs / "serve.token").read_text().strip()

    def said_link(self):
        assert not self.ended(), self.errors()
        return self.out_path.read_text().strip()

    def ask(self, method, path, body=None, **headers):
        """(status, headers, body) with the token, unless another header is given."""
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        if not headers:
            headers = {"Authorization": f"Bearer {self.token}"}
        body = json.dumps(body) if isinstance(body, dict) else body
        with contextlib.closing(self.connection()) as connection:
            connection.request(method, path, body, headers)
            answer = connection.getresponse()
            return answer.status, answer.headers, answer.read()

    def connection(self):
        return http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)

    def json(self, method, path, body=None, status=200):
        got, _, text = self.ask(method, path, body)
        assert got == status, (got, text)
        return json.loads(text)

    def watch(self, run):
        """The messages of a run's stream, until it ends."""
        with contextlib.closing(self.connection()) as connection:
            connection.request("GET", f"/v1/runs/{urllib.parse.quote(run)}/events",
                               headers={"Authorization": f"Bearer {self.token}"})
            answer = connection.getresponse()
            assert answer.status == 200, answer.read()
            for line in answer:
                if line.startswith(b"data: "):
                    yield json.loads(line[6:])


def start(server, **wanted):
    server.json("GET", "/v1/experiments")
    server.json("POST", "/v1/jobs", {"experiment": "own/mine.yaml", **wanted}, 202)

    def begun():
        return server.json("GET", "/v1/jobs")["jobs"][0]["run"]
    return wait_for(begun, 30, "the run has a folder")


def nested(levels, members):
    """A JSON object with these members. One more, before them, makes it `levels` deep."""
    return '{"deep":' + "[" * (levels - 1) + "]" * (levels - 1) + "," + json.dumps(members)[1:]


class Serve(unittest.TestCase):
    def test_who_comes_in(self):
        with Server(fresh_runs("serve-door")) as server:
            own = f"http://127.0.0.1:{server.port}"
            for page in PAGES:
                status, headers, _ = server.ask("GET", page, Accept="*/*")
                self.assertEqual(status, 200, page)
                self.assertIn("script-src 'self'", headers["Content-Security-Policy"])
            for path in ("/v1/runs", "/v1/jobs", "/v1/runs/x/events"):
                self.assertEqual(server.ask("GET", path, Accept="*/*")[0], 401, path)
            self.assertEqual(server.ask("GET", "/", Host="evil.example.org")[0], 421)
            path = server.link.removeprefix(own)
            _, headers, _ = server.ask("GET", path, Accept="*/*")
            cookie = headers["Set-Cookie"].split(";")[0]
            self.assertEqual(server.ask("GET", path, Accept="*/*")[0], 401, "a link works once")
            self.assertEqual(server.ask("GET", "/v1/runs", Cookie=cookie)[0], 200)
            job = {"experiment": "own/mine.yaml"}
            self.assertEqual(server.ask("POST", "/v1/jobs", job, Cookie=cookie)[0], 403)
            self.assertEqual(server.ask("POST", "/v1/jobs", job, Cookie=cookie,
                                        Origin="http://127.0.0.1:1")[0], 403)
            status, headers, _ = server.ask("POST", "/enter", f"token={server.token}", Origin=own)
            self.assertEqual((status, "Set-Cookie" in headers), (200, True))
            for path in ("/..%2f..%2fetc%2fpasswd", "/v1/runs/..%2f..%2f", "/serve.token",
                         "/v1/runs/%2e%2e/verdict", "/v1/runs/own/verdict"):
                self.assertEqual(server.ask("GET", path)[0], 404, path)
            self.assertEqual(server.ask("PUT", "/v1/jobs")[0], 405)

    def test_wrong_orders(self):
        with Server(fresh_runs("serve-orders")) as server:
            for body, status in (("{", 400), ({"experiment": 5}, 400), ({"experiment": "no"}, 404),
                                 ({"experiment": "own/mine.yaml", "seed": "0x1"}, 400),
                                 ({"experiment": "own/mine.yaml", "duration_s": 0}, 400),
                                 ({"experiment": "own/mine.yaml", "runs": "/"}, 400)):
                self.assertEqual(server.ask("POST", "/v1/jobs", body)[0], status, body)
            for levels, status in ((64, 404), (65, 400), (130_000, 400)):
                body = nested(levels, {"experiment": "no"})
                self.assertEqual(server.ask("POST", "/v1/jobs", body)[0], status, levels)
            path = "/v1/experiments/own%2Fmine.yaml/preview"
            drawn = server.json("GET", path + "?seed=7")
            self.assertEqual(drawn["code"], 0, drawn)
            self.assertIn("schedule_hash", drawn["said"])
            self.assertNotEqual(drawn, server.json("GET", path + "?seed=8"))
            self.assertEqual(server.json("GET", "/v1/jobs"), {"jobs": []})

    def test_run(self):
        runs = fresh_runs("serve-run")
        self.enterContext(mock.patch.dict(os.environ, XDG_CONFIG_HOME=str(runs / "config")))
        with Server(runs) as server:
            run = start(server)
            server.json("POST", "/v1/jobs", {"experiment": "own/mine.yaml"}, 202)
            away, due, late, last = set(), set(), [], None
            for last in server.watch(run):
                if last["schedule"] and last["schedule"]["next"]:
                    due.add(last["schedule"]["next"]["due_ms"])
                if last["schedule"] and last["schedule"]["injected"]:
                    self.assertTrue(last["schedule"]["last"])
                if last["state"] == "live" and last["plan"]["clients"]:
                    self.assertEqual(last["first_screen"]["result"], "running")
                    self.assertNotIn("pass", json.dumps(last["first_screen"]))
                for one in last["processes"]:
                    known = (one["name"], one["since_ms"])
                    if last["state"] == "live" and one["standing"] == "away" and known not in away:
                        away.add(known)
                        late.append(last["now_ms"] - one["since_ms"])
            self.assertEqual(last["state"], "finished")
            self.assertGreater(len(away), 5, "deaths were seen while they lasted")
            print(f"a death was told after {sorted(late)} ms")
            self.assertGreater(len(due), 1, "the next fault moves on")
            self.assertGreater(len(last["planned_absences"]), 5)
            verdict = server.json("GET", f"/v1/runs/{run}/verdict")
            self.assertEqual(last["totals"]["asked"], verdict["load"]["requested"])
            self.assertEqual(last["totals"]["accepted"], verdict["load"]["acknowledged"])
            self.assertEqual(last["totals"]["confirmed"], verdict["load"]["settled"])
            again = [message for message in server.watch(run) if message["read"]["whole"]][-1]
            for name in ("phases", "totals", "absences", "processes"):
                self.assertEqual(again[name], last[name], f"{name}: live, and read after its end")
            # The next one began by itself; one that is stopped writes its records first.

            def next_run():
                jobs = server.json("GET", "/v1/jobs")["jobs"]
                return next((job["run"] for job in jobs
                             if job["state"] == "running" and job["run"] != run), None)
            other = wait_for(next_run, 30, "the next run began")
            wait_for(lambda: records(runs / other / "history.ndjson"), 60, "it pays")
            server.json("GET", f"/v1/runs/{other}/first-screen", status=409)
            server.json("POST", f"/v1/runs/{other}/stop")
            self.assertEqual(server.ask("POST", f"/v1/runs/{run}/stop")[0], 409)
            wait_for((runs / other / "verdict.json").exists, 60, "it wrote its verdict")
            self.assertEqual(server.json("GET", f"/v1/runs/{other}/verdict")["verdict"],
                             "inconclusive")
            # Last: on a slow machine these take longer than the next run lasts.
            explained = server.json("GET", f"/v1/runs/{run}/explanation")
            self.assertEqual(explained["verdict"], verdict["verdict"])
            self.assertIsNone(last["first_screen"])
            self.assertEqual(explained["first_screen"]["result"], verdict["verdict"])
            self.downloads(server, run)

    def downloads(self, server, run):
        status, _, text = server.ask("POST", f"/v1/runs/{run}/bundle")
        self.assertEqual(status, 424, text)
        self.assertIn("roulette key new", json.loads(text)["detail"])
        self.assertEqual(roulette("key", "new").returncode, 0)
        status, _, text = server.ask("POST", f"/v1/runs/{run}/bundle")
        self.assertEqual(status, 201, text)
        status, headers, bundle = server.ask("GET", f"/v1/runs/{run}/bundle")
        self.assertEqual((status, int(headers["Content-Length"])), (200, len(bundle)))
        self.assertTrue(re.search(r"attachment; filename\*=UTF-8''.*\.tar$",
                                  headers["Content-Disposition"]))

    def test_end(self):
        runs = fresh_runs("serve-end")
        with Server(runs) as server:
            run = runs / start(server)
            wait_for(lambda: records(run / "history.ndjson"), 60, "it pays")
            processes = run_tool.children_of(server.pid)
            server.process.send_signal(2)
            self.assertEqual(server.wait(), 0, server.errors())
            self.assertTrue((run / "verdict.json").exists(), "the run ended in order first")
            wait_gone(processes, "after the server's end")


if __name__ == "__main__":
    run_tool.main()
