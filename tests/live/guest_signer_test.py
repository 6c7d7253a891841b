"""A signer that is not ours, in an experiment: tests/npm/signer, which shares no code with ours.

Invariant: the run's own verdict is not enough: shares of this signer must be in signatures that
stand on the chain. The same program, spoiled in a copy that a test makes for itself, never passes.
"""
import json
import shlex
import shutil
import unittest

from run_tool import ROOT, fresh_runs, records, roulette, run_folder, verify_by_both
from tested_software_test import digest, recorded

GUEST = "signer-2"
HERE = ROOT / "tests/live"
PEERS = ROOT / "tests/npm"

# {file: [(what stands there, what stands in the copy)]}
# The newest four records are never written, however late a busy machine kills the signer.
ANSWERS_FIRST = {"journal.mjs": [
    ("if (!this.#writing) this.#write()",
     "this.durable = this.length; if (!this.#writing) this.#write()"),
    ("while (this.#waiting.length > 0)", "while (this.#waiting.length > 4)"),
    ("this.#waiting.splice(0)", "this.#waiting.splice(0, this.#waiting.length - 4)"),
    ("this.durable += records.length;", "")]}
ONE_NONCE = {"nonce_pool.mjs": [
    ("const { bytes, secret } = this.#key.makeNonce();",
     "const { bytes, secret: only } = (this.only ??= this.#key.makeNonce());"
     "const secret = { hiding: only.hiding.slice(), binding: only.binding.slice() };")]}


def command(program):
    return "node " + shlex.quote(str(program / "signer/signer.mjs"))


def spoiled(runs, changes):
    """A copy of the program that lies, with what it needs around it."""
    copy = runs / "liar/tests/npm"
    shutil.copytree(PEERS / "signer", copy / "signer")
    (copy / "node_modules").symlink_to(PEERS / "node_modules")
    (runs / "liar/common").symlink_to(ROOT / "common")
    for name, edits in changes.items():
        file = copy / "signer" / name
        text = file.read_text()
        for old, new in edits:
            assert text.count(old) == 1, f"{name}: {old}"
            text = text.replace(old, new)
        file.write_text(text)
    return copy


class GuestSigner(unittest.TestCase):
    def test_killed_twenty_times(self):
        runs = fresh_runs("guest")
        done = roulette("run", HERE / "run_guest.yaml", "--runs", runs, "--signer", command(PEERS),
                        timeout=170)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        run = run_folder(runs)
        self.assertEqual(recorded(run, "guest-signer", "script"),
                         [digest(PEERS / "signer/signer.mjs")])
        killed = [f for f in records(run / "faults.ndjson")
                  if f["victim"] == GUEST and f["signal"] == "SIGKILL" and f["proven"]]
        self.assertGreaterEqual(len(killed), 20)
        events = records(run / "events.ndjson")
        released = {e["session_digest"] for e in events
                    if e["event"] == "share_released" and e["process"] == GUEST}
        chain = "".join(block["hex"] for block in records(run / "state/chain.ndjson"))
        paid = [e for e in events if e["event"] == "aggregated" and e["session_digest"] in released
                and all(signature in chain for signature in e["signatures"])]
        self.assertTrue(paid, "no signature with a share of it stands on the chain")
        verify_by_both(self, run)

    def killed_behind_a_share(self, name, changes):
        """The exit, the verdict, and the invariants that do not hold."""
        runs = fresh_runs(f"guest-{name}")
        program = spoiled(runs, changes)
        done = roulette("run", HERE / "run_guest_killed.yaml", "--runs", runs / "made", "--signer",
                        command(program))
        verdict = json.loads((run_folder(runs / "made") / "verdict.json").read_text())
        return (done.returncode, verdict["verdict"],
                [one["id"] for one in verdict["invariants"] if one["status"] == "fail"])

    def test_killed_behind_a_share(self):
        self.assertEqual(self.killed_behind_a_share("honest", {}), (0, "pass", []))
        runs = fresh_runs("guest-journal")
        text = (HERE / "run_guest_killed.yaml").read_text()
        for how in ("wiped", "rolled-back"):
            for target, code in [("index: [2]", 64), ("index: [1]", 0), ("value: 1", 0)]:
                file = runs / "journal.yaml"
                file.write_text(text.replace("how: restart", f"how: {how}")
                                .replace("index: [2]", target))
                done = roulette("run", file, "--dry-run", "--signer", command(PEERS))
                self.assertEqual((done.returncode, f"{GUEST} cannot recover as" in done.stderr),
                                 (code, code == 64), done.stderr)

    # A liar may cost a quorum its time as well.
    def assertFails(self, broken, name, changes):
        code, verdict, failing = self.killed_behind_a_share(name, changes)
        self.assertEqual((code, verdict), (1, "fail"))
        self.assertIn(broken, failing)

    def test_answers_before_its_record(self):
        self.assertFails("share-has-its-record", "forgetful", ANSWERS_FIRST)

    def test_reuses_a_nonce(self):
        self.assertFails("nonce-never-reused", "repeating", ONE_NONCE)


if __name__ == "__main__":
    unittest.main(verbosity=2)
