#!/usr/bin/env python3
"""The verdict that the auditor's verifier derives from explore.json alone."""
import copy
import hashlib
import unittest

from verify_bundle_test import auditor

DIGEST = "0" * 64
FIRST = {"signal": "SIGKILL", "trigger": {"point": "node.pay.answer.before"}}
SECOND = {"signal": "SIGKILL", "during_recovery": True,
          "trigger": {"point": "node.find.answer.before"}}


def run(number, purpose, **more):
    return {"folder": "runs/%d" % number, "purpose": purpose, "verdict": "pass", "cells": [],
            **more}


def cell(name, status, *faults):
    return {"id": name, "status": status, "run": "runs/2", "faults": copy.deepcopy(list(faults))}


class Claims(unittest.TestCase):
    def setUp(self):
        half = "1" * 16
        bound = hashlib.sha256(("%s 3 %s" % (half, DIGEST)).encode()).hexdigest()[:16]
        self.files = {auditor.EXPLORATION: (0, 1)}
        self.stated = {
            "format": "roulette-exploration", "version": 3, "id": half + bound,
            "experiment_sha256": DIGEST, "verdict": "pass", "findings": [],
            "runs": [run(1, "observe"), run(2, "cells"), run(3, "close")],
            "cells": [cell("held", "held", FIRST, SECOND)],
            "observation": {"steps": [{"point": "node.pay.answer.before"}], "background": []}}

    def json(self, _name):
        return self.stated

    def sha256(self, _name):
        return DIGEST

    def accepts_pass(self):
        report = auditor.Report(False)
        auditor.Exploration(self, report).check_claims()
        return not report.findings

    def test_a_missed_call_is_excused_only_by_a_held_cell_with_the_same_last_fault(self):
        missed = cell("missed", "not-reached", FIRST, SECOND)
        self.stated["cells"].append(missed)
        self.assertTrue(self.accepts_pass())
        for change in ({"signal": "SIGTERM"}, {"during_recovery": False},
                       {"trigger": {"point": "node.other.answer.before"}}):
            missed["faults"][-1] = {**SECOND, **change}
            self.assertFalse(self.accepts_pass(), change)

    def test_only_a_cell_that_was_not_reached_is_excused(self):
        for status in ("not-tried", "not-proven"):
            self.stated["cells"][1:] = [cell("open", status, FIRST, SECOND)]
            self.assertFalse(self.accepts_pass(), status)

    def test_a_call_that_the_observation_has_is_never_excused(self):
        self.stated["cells"].append(cell("missed", "not-reached", FIRST, SECOND))
        for key in ("steps", "background"):
            self.stated["observation"] = {"steps": [], "background": [], key: [SECOND["trigger"]]}
            self.assertFalse(self.accepts_pass(), key)

    def test_a_usual_system_call_of_a_recovery_is_excused_from_version_6_on(self):
        trigger = {"point": "api.fsync(db.sqlite3).before"}
        faults = ({**FIRST, "recover": {"how": "restart"}}, {**SECOND, "trigger": trigger})
        missed = cell("missed", "not-reached", *faults)
        self.stated["cells"] = [cell("held", "held", *faults), missed]
        self.stated["observation"]["steps"] = [trigger]
        for version in (5, 6):
            self.stated["version"] = version
            self.assertEqual(auditor.is_excused(self.stated, missed), version == 6)
        del self.stated["cells"][0]["faults"][0]["recover"]  # as after a procedure
        self.assertFalse(auditor.is_excused(self.stated, missed))
        del missed["faults"][0]["recover"]
        self.assertFalse(auditor.is_excused(self.stated, missed))

    def test_each_copy_needs_its_own_closing_run(self):
        runs = self.stated["runs"] = [run(1, "observe", copy=1), run(2, "cells", copy=2),
                                      run(3, "close", copy=1), run(4, "close", copy=2)]
        self.assertTrue(self.accepts_pass())
        runs[-1]["copy"] = 1
        self.assertFalse(self.accepts_pass())
        runs[-1].update(copy=2, verdict="inconclusive")
        self.assertFalse(self.accepts_pass())

    def test_a_copy_that_cannot_exist_is_refused(self):
        for number in (0, 17):
            self.stated["runs"] = [run(1, "observe", copy=1), run(2, "close", copy=number)]
            with self.assertRaisesRegex(ValueError, "'copy'"):
                self.accepts_pass()


if __name__ == "__main__":
    unittest.main()
