"""The fault of tests/plugins/toy_fault.cpp, from its rule to its pages, in `roulette-toy`.

Invariant: the programs that lack this fault never say that they have checked its proof.
"""
import hashlib
import json
import signal
import subprocess
from unittest import mock

import run_tool
from run_tool import ONE_CELL, PATIENCE, reasons_of, records, report_in, run_folder, wait_for
from serve_test import Server
from toy_workload_test import TOY, StoreCase

STUTTER = "do: stutter, for_ms: 900, pauses: 3"


class Stutter(StoreCase):
    unknown_to_others = "fault `stutter`"

    def write(self, fault=STUTTER, explore=""):
        text = self.file
        for old, new in (("signal: SIGKILL", fault), ("duration_s: 8", "duration_s: 4"),
                         ("explore: {", "explore: {" + explore)):
            self.assertIn(old, text)
            text = text.replace(old, new)
        (self.folder / "store.yaml").write_text(text)

    def check_not_proven(self, verdict, pauses):
        self.assertEqual((verdict["verdict"], verdict["faults"]["proven"]), ("inconclusive", 0))
        doubt, = [one for one in reasons_of(verdict) if one["code"] == "fault-not-proven"]
        self.assertEqual([one["code"] for one in doubt["causes"]], ["stutter-incomplete"])
        # The sentence comes from the plug-in's own wording table.
        self.assertIn("the records show %s pauses" % pauses, " ".join(verdict["reasons"]))

    def test_proven(self):
        self.write()
        run, verdict = self.run_store(0)
        self.assertEqual(verdict["faults"]["proven"], 1)
        times = records(run / "faults.ndjson")[0]["proof"]["seen"]
        self.assertEqual(len(times), 6)
        self.check_store_stood_still(run, times)
        self.report_page(run)
        self.assertRegex((run / "report.html").read_text(), r'"signal": ?"stutter"')
        self.check_bundle(run, "pass")
        self.assertEqual([(one["signal"], one["victim"], one["proven"])
                          for one in report_in(self.folder / "bundle.tar")["faults"]],
                         [("stutter", "store", True)])
        with mock.patch.object(run_tool, "TOOL", TOY), Server(self.runs) as server:
            shown = list(server.watch(run.name))
        self.assertIn(("store", "fault injected"),
                      [(one[1], one[5]) for message in shown for one in message["absences"]])
        self.check_short_pause_is_no_proof(run, times)

    def check_store_stood_still(self, run, times):
        """No request was both sent and answered within a pause."""
        history = records(run / "history.ndjson")
        sent = {one["op"]: one["t_us"] for one in history if one["type"] == "invoke"}
        answered = {one["op"]: one["t_us"] for one in history if one["type"] == "answer"}
        self.assertGreater(len(answered), 20)
        for pause in (1, 2, 3):
            begin, end = times["stopped_%d_us" % pause], times["resumed_%d_us" % pause]
            self.assertEqual([op for op in answered if begin < sent[op] and answered[op] < end], [])

    def check_short_pause_is_no_proof(self, run, times):
        """The record still says `proven`, and the journal has its new hash."""
        old = (run / "faults.ndjson").read_bytes()
        new = old.replace(b'"resumed_3_us":%d' % times["resumed_3_us"],
                          b'"resumed_3_us":%d' % (times["stopped_3_us"] + 1))
        (run / "faults.ndjson").write_bytes(new)
        (run / "journal.json").write_text((run / "journal.json").read_text().replace(
            hashlib.sha256(old).hexdigest(), hashlib.sha256(new).hexdigest()))
        done = subprocess.run([TOY, "judge", run, "--json"], text=True, capture_output=True,
                              timeout=60 * PATIENCE, check=False)
        self.assertEqual(done.returncode, 2, done.stderr)
        verdict = json.loads(done.stdout)
        self.assertNotIn("file-changed", [one["code"] for one in reasons_of(verdict)])
        self.check_not_proven(verdict, "2 of 3")

    def test_cut_short(self):
        self.write("do: stutter, for_ms: 40000, pauses: 2")

        def is_injected():
            return any(one.get("moment") == "sent" for file in
                       self.runs.glob("*/work/tool-0.events.ndjson") for one in records(file))
        with subprocess.Popen([TOY, "run", "store.yaml", "--runs", self.runs], cwd=self.folder,
                              stdin=subprocess.DEVNULL) as tool:
            try:
                wait_for(is_injected, 30, "the fault is injected")
            finally:
                tool.send_signal(signal.SIGINT)
            self.assertEqual(tool.wait(30 * PATIENCE), 2)
        verdict = json.loads((run_folder(self.runs) / "verdict.json").read_text())
        self.check_not_proven(verdict, "0 of 2")
        self.assertNotIn("run-problem", [one["code"] for one in verdict["findings"]])

    def test_explored(self):
        self.write(explore="also: [stutter], "
                           "skip: [SIGKILL, SIGTERM, SIGSTOP, rolling-restart, overtake, "
                           "error-answer, reject-broadcast, duplicate, late-retry], ")
        out = self.folder / "explored"
        explore = (TOY, "explore", "store.yaml", "--runs", self.runs, "--out", out,
                   *run_tool.few_copies())
        self.call(2, *explore, "--observe")
        printed = self.call(0, *explore, *ONE_CELL)
        cell, = [one for one in json.loads((out / "explore.json").read_text())["cells"]
                 if one["faults"]]
        self.assertEqual((cell["id"], cell["status"], cell["sentence"]),
                         ("(any time)/stutter/store", "held",
                          "Repeatedly pause store (stutter for_ms=500 pauses=3)"), printed)
        bundle = self.bundle(out)
        self.call(0, TOY, "verify", *bundle)
        # Python stops at the first run, which has the workload and no fault.
        self.check_refused_by_others(bundle, unknown_to_python="workload `store`")

    def test_parameters(self):
        dry_run = (TOY, "run", "store.yaml", "--dry-run", "--runs", self.runs)
        self.write()
        self.assertIn("1 rule 0 stutter for_ms=900 pauses=3 store at ", self.call(0, *dry_run))
        self.assertIn("Pause the process `pauses` times", self.call(0, TOY, "run", "--help"))
        for fault, error in (
                ("do: stutter, for_ms: 900", "stutter needs `pauses`, from 2 to 20"),
                ("do: stutter, for_ms: 900, pauses: 21", "expected integer from 2 to 20"),
                ("do: stutter, for_ms: 900, pause: 3", "did you mean 'pauses'?"),
                ("do: stuter, for_ms: 900, pauses: 3", "did you mean 'stutter'?"),
                ("do: stutter, for_ms: 50, pauses: 3", "each pause would be shorter than 10 ms"),
                ("signal: SIGKILL, pauses: 3", "SIGKILL has no `pauses`")):
            with self.subTest(error):
                self.write(fault)
                self.assertIn(error, self.call(64, *dry_run))


if __name__ == "__main__":
    run_tool.main()
