"""The folder of an exploration in `roulette report`, `roulette explain` and the live page.

The folder is written here, around the failed run of an earlier release, so no system is started.
The live page's first screen of a run is compared with the report in a stored bundle.
"""
import html
import json
import os
import re
import shutil
import tarfile
import unittest

import run_tool
from run_tool import ROOT, fresh_runs, roulette
from serve_test import Server

RUN = "20260101T000000Z-explore-0a1b"


def record(ending):
    cell = {"id": "kill", "point": "node.send.answer.before", "fault": "SIGKILL",
            "target": "sender", "sentence": "Kill <payout>", "status": "violated", "reason": "",
            "run": f"runs/{RUN}", "rule": 0, "fault_id": 1, "victims": ["payout"],
            "took_ms": 0,
            "faults": [{"signal": "SIGKILL", "target": "sender",
                        "trigger": {"point": "node.send.answer.before"}}],
            "changes_disk": False, "danger": 1, "cost_ms": 1, "attempts": 1}
    return {
        "format": "roulette-exploration", "version": 1, "verdict": "fail", "id": "01",
        "title": "payout", "experiment_sha256": "", "programs_sha256": "", "seed": 1, "used_s": 9,
        "ending": ending, "rows": [], "cells": [cell], "not_planned": [],
        "findings": [{"invariant": "no-duplicate-payment", "code": "c", "text": "Paid twice",
                      "remedy": "Record it first.", "cells": ["kill"], "first_run": cell["run"],
                      "repeated_run": cell["run"], "reproduction": "reproduce-1.yaml",
                      "after_s": 9}],
        "runs": [{"folder": cell["run"], "purpose": "cells", "cells": ["kill"], "verdict": "fail",
                  "summary": "Paid twice", "started_s": 1, "took_s": 9}],
        "observation": {"operations": 0, "operation_ms": 0, "accepted_ms": 0, "steps": [],
                        "background": [], "longest_gap_ms": 0, "rare": [], "blind_spots": [],
                        "not_intercepted": []}}


def make_exploration(runs, ending):
    folder = runs / "explore-payout"
    with tarfile.open(ROOT / "tests/released/e49602c/system-fail.tar.xz") as archive:
        archive.extractall(runs / "unpacked")
    (folder / "runs").mkdir(parents=True)
    shutil.move(next((runs / "unpacked").rglob("verdict.json")).parent, folder / "runs" / RUN)
    (folder / "explore.json").write_text(json.dumps(record(ending)))
    return folder


def unpack_released(name, runs):
    with tarfile.open(ROOT / f"tests/released/b17fcfc2/{name}.tar.xz") as archive:
        archive.extractall(runs)
        return runs / archive.getnames()[0].split("/")[0]


class ExploreViews(unittest.TestCase):
    def test_report_and_explain(self):
        folder = make_exploration(fresh_runs("explore-views"), "a violation was found")
        done = roulette("report", folder)
        self.assertEqual((done.returncode, done.stdout), (0, f"{folder}/report.html\n"))
        self.assertIn("Kill &lt;payout&gt;", (folder / "report.html").read_text())
        done = roulette("explain", folder)
        self.assertEqual(done.returncode, 0, done.stderr)
        for words in ("F  node.send.answer.before", "reproduce-1.yaml", "\nTimeline of"):
            self.assertIn(words, done.stdout)
        explained = json.loads(roulette("explain", folder, "--json").stdout)
        self.assertEqual((explained["verdict"], explained["reasons"][0]["remedy"]),
                         ("fail", "Record it first."))
        (folder / "explore.json").write_text(json.dumps({**record("over"), "verdict": "pass"}))
        for command in ("report", "explain"):
            done = roulette(command, folder)
            self.assertEqual(done.returncode, 2)
            self.assertIn("explore.json: verdict must be fail", done.stderr)

    def test_live_page(self):
        runs = fresh_runs("explore-serve")
        with Server(runs) as server:
            self.assertEqual(server.json("GET", "/v1/explorations")["explorations"], [])
            folder = make_exploration(runs, "")
            file, path = folder / "explore.json", "/v1/explorations/explore-payout"
            self.assertEqual(server.json("GET", f"/v1/runs/{RUN}/verdict")["verdict"], "fail")
            named_like_a_run = runs / "20260101T000000Z-explore-payout-1a2b"
            named_like_a_run.mkdir()
            shutil.copy(file, named_like_a_run)
            self.assertEqual(server.json("GET", "/v1/runs")["runs"], [])
            shutil.rmtree(named_like_a_run)
            for changed_s, state in ((2 ** 31 - 1, "live"), (1, "broken")):
                os.utime(file, (changed_s, changed_s))
                page = server.json("GET", path)
                self.assertEqual((page["state"], page["first_screen"]["result"]), (state, "fail"))
            file.write_text(json.dumps(record("a violation was found")))
            page = server.json("GET", path)
            self.assertEqual((page["state"], page["verdict"], page["findings"][0]["run"]),
                             ("finished", "fail", RUN))
            self.assertEqual(page["rows"][0]["squares"],
                             [{"column": "SIGKILL sender", "status": "violated",
                               "status_id": "failed", "count": "1", "cells": [0]}])
            self.assertEqual((page["parts"]["columns"], page["parts"]["rows"][0]["name"]),
                             (["killed"], "payout"))
            self.assertEqual(page["runs"][0]["cell_indexes"], [0])
            self.assertEqual(page["cells"][0]["status_id"], "failed")
            self.assertEqual([row["status_id"] for row in page["legend"]],
                             ["exercised", "not-run", "unreachable", "unproven", "suspected",
                              "failed"])
            self.assertIn(b"Kill &lt;payout&gt;", server.ask("GET", f"{path}/report")[2])
            self.assertEqual(server.ask("GET", path, Accept="*/*")[0], 401)
            server.json("GET", "/v1/explorations/unpacked", status=404)
            file.write_text("{")
            [row] = server.json("GET", "/v1/explorations")["explorations"]
            self.assertEqual((row["state"], "verdict" in row), ("unreadable", False))
            server.json("GET", f"{path}/report", status=409)

    def test_first_screen_of_a_run(self):
        runs = fresh_runs("first-screen-run")
        folders = [unpack_released(name, runs) for name in ("signer-pass", "balances-fail")]
        with Server(runs) as server:
            for folder in folders:
                stored = json.loads((folder / "report.json").read_text())
                due = {"result": stored["verdict"]["verdict"], **stored["first_screen"]}
                for _ in ("judged", "kept"):
                    self.assertEqual(server.json("GET", f"/v1/runs/{folder.name}/first-screen"),
                                     {"first_screen": due})

    def test_first_screen_of_a_changed_run(self):
        runs = fresh_runs("first-screen-changed")
        folder = unpack_released("signer-pass", runs)
        file, path = folder / "environment.json", f"/v1/runs/{folder.name}/first-screen"
        original, before = file.read_bytes(), file.stat()
        with Server(runs) as server:
            for content, due in ((original, "pass"), (original[:-1] + b" ", "inconclusive"),
                                 (original, "pass")):
                file.write_bytes(content)  # with the same size and time
                os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))
                self.assertEqual(server.json("GET", path)["first_screen"]["result"], due)
            (folder / "journal.json").unlink()
            server.json("GET", path, status=424)

    def test_runs_of_a_resumed_exploration(self):
        runs = fresh_runs("resumed-exploration")
        file = make_exploration(runs, "") / "explore.json"
        resumed = record("")
        resumed["runs"] += [{**resumed["runs"][0], "folder": "", "verdict": "error",
                             "took_s": 0}] * 2
        resumed["cells"].append({**resumed["cells"][0], "id": "(missing)/run 2", "faults": [],
                                 "status": "not-proven", "run": ""})
        file.write_text(json.dumps(resumed))
        with Server(runs) as server:
            for changed_s, last in ((2 ** 31 - 1, "live"), (1, "broken")):
                os.utime(file, (changed_s, changed_s))
                page = server.json("GET", "/v1/explorations/explore-payout")
                self.assertEqual([run["state"] for run in page["runs"]],
                                 ["finished", "broken", last])

    def test_first_screen_of_an_exploration(self):
        runs = fresh_runs("first-screen-exploration")
        folder = unpack_released("exploration-pass", runs)
        file, path = folder / "explore.json", f"/v1/explorations/{folder.name}"
        self.assertEqual(roulette("report", folder).returncode, 0)
        reported = [html.unescape(re.sub("</?code>", "`", text)) for text in
                    re.findall("<dd>(.*?)</dd>", (folder / "report.html").read_text())]
        with Server(runs) as server:
            first = server.json("GET", path)["first_screen"]
            self.assertEqual([first[key] for key in ("result", "happened", "strength", "next")],
                             ["pass", *reported])
            (folder / "strength.txt").write_text("hit 1 of 1 part\n")
            self.assertEqual(server.json("GET", path)["strength"], "hit 1 of 1 part")
            # Every cell has held, but the call has not ended.
            file.write_text(json.dumps({**json.loads(file.read_text()), "ending": ""}))
            for changed_s, result in ((2 ** 31 - 1, "running"), (1, "stopped")):
                os.utime(file, (changed_s, changed_s))
                first = server.json("GET", path)["first_screen"]
                self.assertEqual(first["result"], result)
                self.assertNotRegex(json.dumps(first), "(?i)pass|held|survived|no violation")


if __name__ == "__main__":
    run_tool.main()
