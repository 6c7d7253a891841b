"""What is left after a run on somebody's own system: every command that takes its folder, its
bundle by two verifiers, its report.

Invariant: reads the folders that the runs of system_test.py left, and fails where they are missing;
no node and no service is there any more.
"""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import unittest

from run_tool import FIXTURE, ROOT, kept_folder, main, paid_twice, records, roulette, run_folder

# Who holds one of these can spend the node's coins; the service sent both at every call.
SECRETS = (b"__cookie__", b"X19jb29raWVfXz", b"Basic ")


def left_by(order):
    return run_folder(FIXTURE / f"system-test_{order}/runs")


class Evidence(unittest.TestCase):
    def setUp(self):
        self.run_dir = left_by("careless")
        self.home = pathlib.Path(self.enterContext(kept_folder()))
        self.copy = self.home / self.run_dir.name
        shutil.copytree(self.run_dir, self.copy)

    def tool(self, *words, code=0):
        done = roulette(*words)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done

    def wrong(self):
        """(order, its two txids) of the payment that was made twice."""
        order, outputs = paid_twice(self, json.loads((self.run_dir / "verdict.json").read_text()))
        return order["order"], [output["txid"] for output in outputs]

    def test_story(self):
        """Asked, sent, killed there, asked again, paid in two transactions; then what to change."""
        order, in_chain = self.wrong()
        # After a hold both are in one block, in either order.
        (first,) = [one["txid"] for one in records(self.run_dir / "state/taps.ndjson")
                    if one.get("fate") == "held" and one.get("txid") in in_chain]
        (second,) = set(in_chain) - {first}
        steps = ("client +requests .* sat to bcrt1", f"transaction {first[:12]}.* is held",
                 "payout +is killed .SIGKILL. at node-rpc.sendrawtransaction.answer.before",
                 "client +retries with the same order id",
                 f"transaction {second[:12]}.* forwarded", "client +receives HTTP 200 .accepted.",
                 *(f"chain +pays .* in {txid}" for txid in in_chain),
                 "To fix it: .* before you broadcast it")
        for text in (self.tool("judge", self.copy, code=1).stderr,
                     self.tool("explain", self.copy).stdout):
            self.assertRegex(text, "(?s)" + ".*".join((order, *steps)))
            self.assertRegex(text, "payout +is ready again")  # before or after the retry

    def test_commands(self):
        """What has no meaning for such a run is refused by name, with what to do instead."""
        for words, said in ((("trace", self.copy), "`roulette explain`"),
                            (("sim", "--from-run", self.copy), "which cannot be simulated"),
                            (("compare", self.copy / "experiment.yaml"), "`roulette run`")):
            done = self.tool(*words, code=64)
            self.assertIn(said, done.stderr)
            self.assertEqual(done.stdout, "")
        done = self.tool("clean", "--runs", self.home, "--keep", "0", "--failed", "--yes")
        self.assertIn(f"deleted  {self.copy}  fail, ", done.stdout)
        self.assertFalse(self.copy.exists())

    def test_bundle(self):
        key, bundle = self.home / "operator.pem", self.home / "bundle.tar"
        trust = self.tool("key", "new", "--key", key).stdout.split()[1]
        self.tool("bundle", self.copy, "--key", key, "--out", bundle)
        found = json.loads(self.tool("verify", bundle, "--trust", trust, "--json").stdout)
        self.assertEqual((found["consistent"], found["pinned"], found["verdict"]),
                         (True, True, "fail"))
        done = subprocess.run([sys.executable, "-B", "-I", ROOT / "tools/verify_bundle.py", bundle,
                               "--trust", trust], text=True, capture_output=True, timeout=200)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn(f"VIOLATION  paid-twice: {self.wrong()[0]}\n", done.stdout)
        archive = bundle.read_bytes()
        for secret in SECRETS:
            self.assertNotIn(secret, archive)
        for record in ("blocks", "statuses", "taps"):
            self.assertIn(f"/state/{record}.ndjson\0".encode(), archive)

    def test_report(self):
        self.tool("report", self.copy)
        page = (self.copy / "report.html").read_text()
        static = page[:page.index('<script type="application/json"')]
        order, txids = self.wrong()
        self.assertRegex(static, f'>Paid more than once: [^<]*<code title="{order}">')
        for txid in txids:
            self.assertRegex(static, f'sat in <code title="{txid}:[0-9]+">{txid[:12]}…:[0-9]+<')
        self.assertRegex(static, "What to do next</dt><dd>.*before you broadcast it")
        self.assertRegex(static, r"<dd>1 of [0-9]+ payments was made twice\.")
        self.assertEqual(static.count("<svg"), 4)
        model = json.loads(re.search('id="report-data">(.*?)</script>', page).group(1))
        self.assertEqual([lane["process"] for lane in model["lanes"]],
                         ["clients", "payout", "node-rpc"])
        fault, = records(self.copy / "faults.ndjson")
        away, = model["lanes"][1]["away"]
        self.assertAlmostEqual(away[1] - away[0],
                               (fault["ready_us"] - fault["proof"]["sent_us"]) / 1000, places=2)
        for word in ("undefined", "NaN", "signer", "quorum"):
            self.assertNotIn(word, re.sub("quorum-roulette", "", static))


class Doctored(unittest.TestCase):
    def test_doctored(self):
        done = subprocess.run([ROOT / "tools/check-evidence", left_by("careful"), "--tool",
                               os.environ["ROULETTE"]], text=True, capture_output=True, timeout=440)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex(done.stdout, "[0-9]{2} changes: ")


if __name__ == "__main__":
    main()
