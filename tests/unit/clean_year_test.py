"""Each way of making a year of tests look clean, and what `roulette programme` says about it.

  clean_year_test.py SMALL_BUNDLE ROULETTE

Invariant: every bundle verifies, so only the comparison that a test names can notice anything.
"""
import json
import os
import pathlib
import shutil
import sys
import tempfile
import unittest

import verify_bundle_test
from scripted_year import DAY, Year, day_of
from verify_bundle_test import Bundles, verified

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "live"))
from time_authority import TimeStampAuthority  # noqa: E402

ROULETTE = ""
FINDING = {"id": "F-1", "service": "payouts", "found_in": "bad.tar", "retested_in": "good.tar",
           "what": "paid twice", "owner": "Alan Example", "deadline": "2999-01-01"}


class Scripted(Bundles):
    def setUp(self):
        self.here = pathlib.Path(tempfile.mkdtemp(dir=self.folder.name))
        self.year = Year(ROULETTE, pathlib.Path(self.folder.name), self.here)

    def says(self, done, code, *sentences):
        self.assertEqual(done.returncode, code, done.stdout)
        for sentence in sentences:
            self.assertIn(sentence, done.stdout)

    def expect(self, code, *sentences, checkpoint=True):
        if checkpoint:
            self.year.checkpoint()
        self.says(self.year.programme(), code, *sentences)
        return json.loads((self.here / "programme.json").read_text())

    def recovery_control(self, report):
        return next(row for row in report["controls"]
                    if (row["framework"], row["reference"]) == ("DORA RTS", "Article 25"))


class Completeness(Scripted):
    def test_an_honest_year_shows_people_changes_and_controls(self):
        self.year.run("bad", "fail")
        del self.year.run("good", version="2")["tested_by"]
        control = self.recovery_control(self.expect(1, "no finding names it"))
        self.assertEqual(control["services"], [])
        self.year.file["findings"] = [FINDING]
        report = self.expect(0)
        good, control = report["tests"][1], self.recovery_control(report)
        self.assertEqual((good["tested_by"], good["approved_by"], good["earlier_attempts"]),
                         (["ada"], ["bob", "carol"], ["entry 5: fail"]))
        self.assertIn("payout: version changed from 1 to 2", report["findings"][0]["changes"])
        self.assertEqual(control["services"], ["payouts"])
        self.assertNotIn("bad.tar", control["evidence"])
        self.assertIn("bad.tar [retested]", control["against"][0])

    def test_the_last_line_counts_what_needs_action_or_evidence(self):
        test = self.year.run("good")
        self.expect(0, "1 verified test of 1 service: nothing needs action\n")
        self.assertIn("; no recorded finding.", (self.here / "programme.html").read_text())
        self.year.file["tests"].append({**test, "bundle": "absent.tar"})
        self.expect(2, "service: evidence is missing for 1 item\n")
        self.year.file["services"]["payouts"]["recovery_objective_s"] = 0.001
        self.expect(1, "service: 1 item needs action, and evidence is missing for 1 item\n")
        self.year.file["tests"].pop()
        self.expect(1, "service: 1 item needs action\n")

    def test_a_failed_run_is_left_out(self):
        self.year.end(self.year.begin(), "fail")
        self.year.run("good")
        found = ("missing run: the audit log has entry 5", "good.tar was repeated until it passed")
        self.assertEqual(self.recovery_control(self.expect(1, *found))["services"], [])
        self.year.governance["explained"] = [{"entry": 5, "reason": "a mistake"}]
        self.expect(1, *found)
        del self.year.file["governance"]
        self.expect(1, *found)

    def test_the_last_run_is_left_out(self):
        self.year.run("good")
        self.year.end(self.year.begin(), "pass")  # with a slow recovery, say
        self.year.governance["explained"] = [{"entry": 11, "reason": "not needed"}]
        self.expect(2, "missing run: the audit log has entry 11")

    def test_the_last_run_and_the_governance_folder_are_left_out(self):
        self.year.run("good")
        self.year.end(self.year.begin(), "fail")
        del self.year.file["governance"]
        report = self.expect(2, "not the runs after the last of them")
        self.assertEqual(self.recovery_control(report)["services"], [])

    def test_a_governed_year_of_an_earlier_release_needs_the_governance_key(self):
        del self.year.file["governance"], self.year.log.deed["logs_verdict"]
        self.year.run("good")
        self.expect(2, "not the runs after the last of them", "only up to the last bundle")

    def test_an_early_day_is_chosen_for_the_report(self):
        self.year.run("good")
        self.year.log.add("otto", "checkpoint")
        self.year.as_of = self.year.log.at
        del self.year.file["services"]["payouts"]["test_every_days"]
        self.expect(0, "because of --as-of", "payouts has no test interval", checkpoint=False)
        self.year.file["to"] = day_of(self.year.as_of)
        self.expect(2, "no checkpoint on or after", checkpoint=False)

    def test_a_slow_recovery_or_a_withheld_bundle_leaves_a_requirement_unsupported(self):
        test = self.year.run("good")
        self.year.file["tests"].append({**test, "bundle": "absent.tar"})
        self.assertEqual(self.recovery_control(self.expect(2))["services"], [])
        self.year.file["tests"].pop()
        self.year.file["services"]["payouts"]["recovery_objective_s"] = 0.001
        control = self.recovery_control(self.expect(1))
        self.assertEqual((control["services"], control["against"]),
                         ([], ["The recovery objective was missed (good.tar)"]))

    def test_an_open_finding_of_last_year_leaves_a_requirement_unsupported(self):
        self.year.run("bad", "fail")
        self.year.log.at += 2 * DAY
        self.year.file.update({"from": day_of(self.year.log.at), "findings": [FINDING]})
        self.year.run("good")
        self.assertEqual(self.recovery_control(self.expect(1, "F-1 is open"))["services"], [])

    def test_the_operator_is_listed_by_surname(self):
        self.year.run("good", who="alan")["tested_by"] = "Alan Turner"
        self.year.file["people"] = [{"name": "Alan Turner", "signs_as": "alan"}]
        self.year.file["services"]["payouts"]["operated_by"] = "Turner"
        self.expect(1, "who operates")

    def test_an_entry_of_a_later_release_is_not_skipped(self):
        self.year.run("good")
        self.year.log.add("ada", "annulled")
        self.expect(1, "does not know the act 'annulled'")

    def test_only_the_best_run_of_a_series_is_shown(self):
        deed = self.year.log.deed
        plan = self.year.plan(search=[{"experiment": deed["experiment"]}], seed=deed["seed"] - 1)
        self.year.run("good", plan=plan)
        for step, verdict in enumerate(("inconclusive", "fail"), 1):
            self.year.end(self.year.begin(plan=plan, seed=deed["seed"] + step), verdict)
        self.assertEqual([run["bundle"] for run in self.expect(1)["logged_runs"]],
                         ["good.tar", "", ""])

    def test_an_unchanged_system_is_retested_until_it_passes(self):
        self.year.run("bad", "fail")
        self.year.run("good")
        self.year.file["findings"] = [FINDING]
        self.expect(1, "repeated until it passed: good.tar shows no change")
        self.year.file["findings"] = [{**FINDING, "fix": "a unique index"}]
        self.expect(0, "no record shows the fix of F-1: a unique index")

    def test_a_run_is_killed_before_its_verdict(self):
        run = self.year.begin()
        self.year.run("good")
        self.expect(1, "never ended", "repeated until it passed")
        self.year.governance["explained"] = [{"entry": run, "reason": "power cut"}]
        self.expect(0, "has no verdict. The reason given: power cut", "only after 1 attempt")
        self.year.end(run, None)
        self.expect(1, "no verdict logged. Bundle lost")

    def test_an_ungoverned_run_is_the_retest(self):
        self.year.run("bad", "fail")
        self.year.run("good", who=None, version="2")
        self.year.file["findings"] = [FINDING]
        report = self.expect(1, "it is unapproved", "good.tar does not count as a test")
        self.assertEqual(report["services"][0]["last_test"], "bad.tar")
        self.assertEqual(self.recovery_control(report)["evidence"], "")
        del self.year.file["governance"]
        self.expect(1, "it is unapproved")

    def test_a_year_without_governance_claims_no_completeness(self):
        self.year.run("good", who=None)
        del self.year.file["governance"]
        self.expect(0, "completeness was not checked")
        self.assertNotIn("met its objective", (self.here / "programme.html").read_text())

    def test_a_run_is_approved_in_a_private_log(self):
        self.year.run("first")
        real, self.year.log = self.year.log, self.year.new_log(self.year.now - DAY)
        self.year.run("good")
        self.expect(1, "rules/audit.ndjson is not the audit log")
        self.year.log = real
        self.expect(1, "`governance` does not name its audit log")
        del self.year.file["governance"]
        self.expect(2, "different audit logs")

    def test_the_log_is_started_again(self):
        self.year.log = self.year.new_log(self.year.now - DAY)
        self.year.governance["fingerprint"] = "SHA256:" + self.year.log.hash_of(1)
        self.year.run("good")
        self.expect(2, "earlier runs cannot be seen")

    def test_the_log_is_cut_short_damaged_or_absent(self):
        self.year.run("good")
        self.expect(2, "no checkpoint on or after", checkpoint=False)
        self.year.log.lines.pop()
        self.expect(2, "lacks the verdict and digest")
        del self.year.log.lines[5:]
        self.expect(1, "ends at entry 4, but good.tar has entry 6", checkpoint=False)
        del self.year.log.lines[2]
        self.expect(1, "entry 2 is missing", checkpoint=False)
        self.year.governance["folder"] = "nowhere"
        self.expect(2, "is not a governance folder")

    def test_the_log_is_cut_back_to_an_old_checkpoint(self):
        self.year.run("good")
        self.year.log.add("otto", "checkpoint")
        self.expect(2, "no checkpoint on or after", checkpoint=False)

    def test_the_log_is_cut_back_to_an_approval(self):
        self.year.run("good")
        self.year.plan()
        self.expect(2, "entry 8 is an approved plan for payout.yaml without a run")
        self.year.governance["explained"] = [{"entry": 8, "reason": "postponed"}]
        self.expect(0, "The reason given: postponed")

    def test_the_log_is_forked_and_an_auditor_kept_a_copy(self):
        self.year.end(self.year.begin(), "fail")
        self.year.write_log()
        shutil.copytree(self.here / "rules", self.here / "copy")
        del self.year.log.lines[5:]
        self.year.run("good", plan=2)
        self.year.file["governance"].append({**self.year.governance, "folder": "copy"})
        self.expect(1, "the audit log was forked", "by ada): fail")

    def test_a_bundle_is_swapped_for_an_edited_one(self):
        self.year.run("good")
        self.year.edit_journal("good", lambda journal: journal.update(title="edited"))
        self.expect(1, "its records were changed after the run", "missing run")

    def test_a_bundle_passes_although_the_log_says_fail(self):
        self.year.run("good")
        facts = json.loads(self.year.log.lines.pop())["entry"]["facts"]
        self.year.log.add("ada", "judged", **{**facts, "verdict": "fail"})
        self.expect(1, "another digest or verdict")

    def test_one_run_is_shown_twice_with_a_new_name_and_date(self):
        del self.year.file["governance"]
        test = self.year.run("good", who=None)
        shutil.copytree(self.here / "good", self.here / "again")
        self.year.edit_journal("again", lambda journal: journal.update(start=self.year.now - DAY))
        self.year.file["tests"].append({**test, "bundle": "again.tar"})
        self.expect(2, "the same run as good.tar")

    def test_the_period_is_chosen_to_leave_a_failure_out(self):
        self.year.end(self.year.begin(), "fail")
        self.year.log.at += 2 * DAY
        self.year.file["from"] = day_of(self.year.log.at)
        self.year.run("good")
        self.expect(0, "1 logged run failed outside this period")

    def test_the_operator_tests_under_another_name(self):
        test = self.year.run("good", who="alan")
        self.expect(1, "signed by alan, but `tested_by` says Ada Example", "who operates")
        self.year.file["people"] = [{"name": "Ada Example", "signs_as": "alan"}]
        self.expect(1, "tested by Ada Example (alan), who operates")
        test["tested_by"] = self.year.file["people"][0]["name"] = "Alan Other"
        self.expect(0)

    def test_without_a_log_the_key_of_the_bundle_names_the_tester(self):
        del self.year.file["governance"], self.year.run("good", who=None)["tested_by"]
        key = self.expect(2, "has no known tester")["tests"][0]["signer"]
        self.year.file["people"] = [{"name": "Alan Example", "signs_as": key}]
        self.expect(1, "who operates")


class Time(Scripted):
    def setUp(self):
        super().setUp()
        self.authority = TimeStampAuthority(self.here / "tsa")
        self.url = self.authority.serve(self)

    def govern(self, *words):
        return self.year.tool("govern", *words, "--govern", "rules")

    def test_a_run_is_backdated_by_its_clock(self):
        self.year.run("good")
        self.year.stamp(self.authority)
        report = self.expect(1, "the clock disagrees with its time stamp: entry 7")
        self.assertFalse(report["tests"][0]["counts"])
        self.says(self.govern("log"), 1, "the clock disagrees")

    def test_a_run_is_backdated_and_only_stamped_months_later(self):
        self.year.run("good")
        self.year.checkpoint()
        self.year.stamp(self.authority)
        self.expect(1, "its date disagrees with its time stamp")

    def test_an_ungoverned_run_is_months_from_the_stamp_of_its_bundle(self):
        del self.year.file["governance"]
        self.year.run("good", who=None)
        self.year.bundle("good", "--tsa-url", self.url)
        self.expect(1, "its date disagrees with its time stamp")

    def test_a_run_is_given_a_new_date(self):
        del self.year.file["governance"]
        self.year.run("good")
        self.year.edit_journal("good", lambda it: it.update(start=self.year.now - DAY))
        self.expect(1, "but the audit log says")
        self.year.edit_journal("good", lambda it: it.update(start=self.year.now + 9 * DAY))
        self.expect(2, "which is in the future")

    def test_stamps_are_deleted_or_home_made(self):
        own = TimeStampAuthority(self.here / "own")
        self.year.file["tsa"], self.year.log.at = "tsa/tsa.pem", self.year.now - DAY
        self.year.run("good")
        self.year.bundle("good", "--tsa-url", own.serve(self))
        self.expect(2, "no time stamp of the authority", "no time-stamped checkpoint")
        trusted = self.year.file.pop("tsa")
        self.assertFalse(self.expect(0, checkpoint=False)["tests"][0]["date_confirmed"])
        self.year.file["tsa"] = trusted
        self.year.stamp(own)
        self.expect(1, "by the trusted authority", checkpoint=False)
        self.year.stamp(self.authority)
        self.assertEqual(self.expect(0, checkpoint=False)["limits"], [])

    def test_a_stamp_outlives_the_entries_that_were_cut_off(self):
        self.year.end(self.year.begin(), "fail")
        self.year.stamp(self.authority)
        del self.year.log.lines[5:]
        self.year.run("good", plan=2)
        self.expect(1, "the stamped entry is not in the log")
        self.says(self.govern("log"), 1, "the stamped entry is not in the log")

    def test_a_configured_authority_stamps_checkpoints_and_bundles(self):
        self.year.run("good")
        self.year.write_log()
        self.says(self.govern("authority", self.url, "--tsa", "tsa/tsa.pem"), 0)
        self.says(self.govern("checkpoint", "--key", "ada"), 2, "may not log")
        self.says(self.govern("checkpoint", "--key", "otto"), 0, "entry 8 was time-stamped")
        self.says(self.govern("log"), 0, "entry 8 was time-stamped")
        stamp, = self.here.glob("rules/stamps/*")
        self.authority.openssl("ts", "-verify", "-in", stamp, "-digest", stamp.stem[2:],
                               "-CAfile", self.authority.certificate)
        self.year.bundle("good", "--govern", "rules")
        self.says(self.year.tool("verify", "good.tar", "--tsa", "tsa/tsa.pem"), 0)
        code, out = verified(self.here / "good.tar")
        self.assertEqual(code, 0, out)
        self.authority.respond = lambda _: (503, b"")
        self.says(self.govern("checkpoint", "--key", "otto"), 2, "HTTP status 503")
        self.assertIn("without a time stamp", self.year.bundle("good", "--govern", "rules", code=2))

    def test_an_authority_that_does_not_work_is_refused(self):
        self.year.write_log()
        self.says(self.govern("authority", "tsa", "--tsa", "tsa/tsa.pem"), 64, "must start with")
        self.says(self.govern("authority", self.url, "--tsa", "tsa/key.pem"), 64, "certificate")
        other, replayed = TimeStampAuthority(self.here / "other"), self.authority.stamp(b"other")
        for respond in (other.respond, lambda _: (200, replayed), lambda _: (200, b"<html>")):
            self.authority.respond = respond
            self.says(self.govern("authority", self.url, "--tsa", "tsa/tsa.pem"), 2,
                      "gave no time stamp")
        self.assertFalse((self.here / "rules/time-authority.json").exists())


if __name__ == "__main__":
    verify_bundle_test.SMALL_BUNDLE, ROULETTE = sys.argv.pop(1), os.path.abspath(sys.argv.pop(1))
    unittest.main()
