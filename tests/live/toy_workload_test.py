"""The workload of tests/plugins/toy_workload, from its file to its pages, in `roulette-toy`.

Invariant: the programs that lack this workload never say that they have checked its verdict.
"""
import json
import os
import shutil
import subprocess
import sys
import unittest
from unittest import mock

import run_tool
from ports import free_ports
from run_tool import ONE_CELL, PATIENCE, ROOT, TOOL, fresh_runs, reasons_of, records, run_folder
from serve_test import Server

TOY = os.environ.get("ROULETTE_TOY", str(ROOT / "build/release/bin/roulette-toy"))
SOURCE = ROOT / "tests/plugins/toy_workload"
PYTHON_VERIFIER = (sys.executable, "-B", "-I", ROOT / "tools/verify_bundle.py")
OTHER_WORKLOADS = r"(?i)payment|payout|bitcoin|regtest|withdrawal|settled|a block every|signer"


class StoreCase(unittest.TestCase):
    """A folder with the toy store and its experiment file."""

    unknown_to_others = "workload `store`"

    def setUp(self):
        self.folder = fresh_runs("toy-" + self.id().rsplit(".", 1)[-1])
        self.runs = self.folder / "runs"
        shutil.copy(SOURCE / "store.py", self.folder)
        self.file = (SOURCE / "store.yaml").read_text().replace("28301", str(free_ports(1)[0]))
        (self.folder / "store.yaml").write_text(self.file)

    def call(self, code, *words):
        """Returns all that it printed."""
        done = subprocess.run([*map(str, words)], cwd=self.folder, text=True, capture_output=True,
                              stdin=subprocess.DEVNULL, timeout=180 * PATIENCE)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def run_store(self, code, *flags):
        printed = self.call(code, TOY, "run", "store.yaml", "--runs", self.runs, *flags)
        self.assertNotRegex(printed.replace(str(ROOT), ""), OTHER_WORKLOADS)
        run = run_folder(self.runs)
        return run, json.loads((run / "verdict.json").read_text())

    def bundle(self, folder):
        """Returns the arguments with which it is verified."""
        trust = self.call(0, TOY, "key", "new", "--key", "operator.pem").split()[1]
        self.call(0, TOY, "bundle", folder, "--key", "operator.pem", "--out", "bundle.tar")
        return "bundle.tar", "--trust", trust

    def check_bundle(self, run, verdict):
        bundle = self.bundle(run)
        self.assertIn("verdict, derived again from the records: " + verdict,
                      self.call(0, TOY, "verify", *bundle))
        self.check_refused_by_others(bundle)

    def check_refused_by_others(self, bundle, unknown_to_python=None):
        for verifier, unknown in (((TOOL, "verify"), self.unknown_to_others),
                                  (PYTHON_VERIFIER, unknown_to_python or self.unknown_to_others)):
            self.assertRegex(self.call(2, *verifier, *bundle),
                             "not verified: .* does not have the " + unknown)

    def report_page(self, run):
        """The page without its data and scripts."""
        self.call(0, TOY, "report", run)
        page = (run / "report.html").read_text()
        static = page[:page.index('<script type="application/json"')]
        self.assertNotRegex(static, "undefined|NaN|(?i:payment|bitcoin|regtest|a block every)")
        return static


class Store(StoreCase):
    def test_correct(self):
        run, verdict = self.run_store(0)
        self.assertEqual([(one["id"], one["status"]) for one in verdict["invariants"]],
                         [("writes-kept", "pass"), ("parts-return", "pass")])
        self.assertEqual((verdict["faults"]["proven"], verdict["coverage"]["chain"]), (1, None))
        self.assertGreater(verdict["load"]["settled"], 20)
        self.assertGreater(verdict["invariants"][0]["checked"], verdict["load"]["settled"])
        page = self.report_page(run)
        self.assertIn("took effect, during %d writes" % verdict["load"]["requested"], page)
        self.assertIn("Every acknowledged write was read back.", page)
        self.check_bundle(run, "pass")
        with mock.patch.object(run_tool, "TOOL", TOY), Server(self.runs) as server:
            shown = list(server.watch(run.name))[-1]
            served = server.json("GET", f"/v1/runs/{run.name}/verdict")
        self.assertEqual(shown["plan"]["labels"], {"operation": "write", "operations": "writes"})
        self.assertEqual(shown["totals"]["asked"],
                         sum(one["type"] == "key" for one in records(run / "history.ndjson")))
        self.assertEqual((shown["state"], served["verdict"]), ("finished", "pass"))

    def test_bug(self):
        run, verdict = self.run_store(1, "--var", "bug=buffers")
        first = verdict["findings"][0]
        self.assertEqual((first["invariant"], first["code"]), ("writes-kept", "write-lost"))
        self.assertNotIn(first["arguments"]["name"], (self.folder / "values.ndjson").read_text())
        self.assertIn("Acknowledge a write only after it is on disk.",
                      self.call(0, TOY, "explain", run))
        self.assertIn("was acknowledged, but is not read back", self.report_page(run))
        self.check_bundle(run, "fail")

    def test_read_only(self):
        _, verdict = self.run_store(2, "--var", "bug=read-only")
        self.assertEqual([one["status"] for one in verdict["invariants"]], ["pass", "pass"])
        self.assertEqual([one["code"] for one in reasons_of(verdict)],
                         ["cell-not-separated", "fewer-successes-after-recovery"])

    def test_explore(self):
        out = self.folder / "explored"
        (self.folder / "store.yaml").write_text(self.file.replace(
            "explore: {", "explore: {skip: [SIGSTOP, SIGTERM, duplicate, late-retry], "))
        explore = (TOY, "explore", "store.yaml", "--var", "bug=buffers", "--runs", self.runs,
                   "--out", out, "--copies", "0")
        self.call(2, *explore, "--observe")
        self.call(1, *explore, *ONE_CELL)
        explored = json.loads((out / "explore.json").read_text())
        self.assertEqual([run["purpose"] for run in explored["runs"]],
                         ["observe", "cells", *["repeat"] * 3])
        finding = explored["findings"][0]
        self.assertEqual((finding["invariant"], finding["code"]), ("writes-kept", "write-lost"))
        bundle = self.bundle(out)
        self.call(0, TOY, "verify", *bundle)
        self.check_refused_by_others(bundle)

    def test_keys(self):
        dry_run = ("run", "store.yaml", "--dry-run", "--runs", self.runs)
        self.assertIn("store: POST http://127.0.0.1:", self.call(0, TOY, *dry_run))
        self.assertIn("unknown key 'store'", self.call(64, TOOL, *dry_run))
        kill = "{target: {part: store}, trigger: {at_ms: 1500}, signal: SIGKILL}"
        for old, new, error in (
                ("request:", "valu_at: /v\n        request:", "did you mean 'value_at'?"),
                ("clients: 0", "max_amount_sat: 5000", "a write has no amount"),
                ("parts:", "chain: {rpc: 'http://a', cookie: c}\n      parts:",
                 "a store experiment uses no Bitcoin node"),
                ("parts:", "payment: {}\n      parts:", "or `store` (a key-value store)"),
                (kill, "{target: chain, trigger: {at_ms: 1500}, do: evict, for_ms: 100}",
                 "a store experiment has no chain"),
                (kill, "{probe: member-rejoins, trigger: {at_ms: 1500}}",
                 "a probe tests a signing quorum")):
            with self.subTest(error):
                (self.folder / "store.yaml").write_text(self.file.replace(old, new))
                self.assertIn(error, self.call(64, TOY, *dry_run))


if __name__ == "__main__":
    run_tool.main()
