"""Whole runs on signers of real messages, with the shipped drivers and with lying ones.

Invariant: every signer is started by the run, on a free port of loopback.
"""
import json
import os
import shutil
import sys
import unittest

from ports import free_ports
from run_tool import ROOT, TOOL, few_copies, fresh_runs, main
from signer_accounts_test import codes
from signer_examples_test import Copy, side_by_side

ETHEREUM_KEY = "024bc2a31265153f07e70e0bab08724e6b85e217f8cd628ceb62974247bb493382"
ADDRESS = "0x9d8a62f656a8d1615c1294fd71e9cfb3e4855a4f"
# The first of anvil's public development accounts.
ANVIL_KEY = "038318535b54105d4a7aae60c08fc45f9687181b4fdfc625bd1a753fa7397fed75"
ANVIL_ADDRESS = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266"
KILL = {"target": {"part": "signer"}, "trigger": {"at_ms": 1500}, "signal": "SIGKILL"}
SHIPPED_DRIVER = ["docs/examples/drivers/ethereum_driver.py"]
PREFIXED = {"form": {"low_s": True, "recovery_id": 27},
            "real_messages": {"worthless": True, "hash": "keccak256"}}
TRANSACTIONS = {"form": {"low_s": True, "recovery_id": 0}, "conflicting_slots": True,
                "real_messages": {"worthless": True, "hash": "keccak256",
                                  "slot": {"after_hex": "827a69", "encoding": "rlp"}}}
MULTISIG = ROOT / "chaos/experiments/signing/multisig"


class Checkout(Copy):
    """A working folder in which the paths of the checkout work."""

    def __init__(self, test, name):
        self.test, self.folder = test, fresh_runs("messages-" + name)
        for folder in ("chaos", "docs", "tests"):
            (self.folder / folder).symlink_to(ROOT / folder)

    def run(self, file, *flags):
        done = self.call(TOOL, "run", file, "--runs", "results", "--json", *flags)
        self.exit_code, self.output = done.returncode, done.stderr
        self.verdict = json.loads(done.stdout or "{}")
        self.results = max(self.folder.glob("results/*/journal.json"), default=self.folder).parent
        return self

    def ethereum(self, signing, driver=SHIPPED_DRIVER, flags=(), faults=(), encoding="utf-8"):
        port, = free_ports(1)
        url = f"http://127.0.0.1:{port}/"
        command = [sys.executable, "-B", *driver, url, ADDRESS, "--refused=already used", *flags]
        signer = {"command": ["node", "tests/live/ethereum_signer.mjs", str(port)],
                  "ready": {"http": url}}
        return self.run_signer(signer, command, {"test_key": ETHEREUM_KEY, **signing}, faults,
                               encoding)

    def killed_anvil(self, signing, *flags):
        port, = free_ports(1)
        command = [sys.executable, "-B", *SHIPPED_DRIVER, f"http://127.0.0.1:{port}/",
                   ANVIL_ADDRESS, *flags]
        signer = {"command": ["tests/known_bugs/anvil.sh", f"--port={port}"],
                  "ready": {"tcp": f"127.0.0.1:{port}"}}
        return self.run_signer(signer, command, {"test_key": ANVIL_KEY, **signing}, [KILL])

    def run_signer(self, signer, command, signing, faults, encoding="utf-8"):
        system = {
            "parts": {"signer": signer},
            "signing": {"scheme": "ecdsa-secp256k1",
                        "quorum": {"parts": ["signer"], "threshold": 1},
                        "driver": {"command": command, "timeout_ms": 2000}, **signing}}
        (self.folder / "e.yaml").write_text(json.dumps({
            "title": "An Ethereum signer", "description": "A test.", "extensions": [{
                "name": "quorum-roulette", "version": 1, "seed": 1, "system": system,
                "faults": list(faults),
                "workload": {"rate_per_s": 5, "duration_s": 4, "undisturbed_s": 1}}]}),
            encoding=encoding)
        return self.run("e.yaml")

    def explore(self, file, **values):
        """Its absences end soon after the `outage_ms` of these files."""
        text = (self.folder / file).read_text()
        text = text.replace("explore: {", "explore: {absence_ms: 5000, ")
        text = text.replace("explore:\n", "explore:\n      absence_ms: 5000\n")
        self.test.assertIn("absence_ms", text)
        (self.folder / "e.yaml").write_text(text)
        done = self.call(TOOL, "explore", "e.yaml", "--out", "out", "--minutes", "12",
                         *few_copies(),
                         *(f"--var={name}={value}" for name, value in values.items()),
                         timeout=880)  # its budget, and the run that has begun by then
        self.test.assertTrue((self.folder / "out/explore.json").exists(), done.stderr)
        self.output = done.stderr
        return json.loads((self.folder / "out/explore.json").read_text())


class Ethereum(unittest.TestCase):
    def test_shipped_driver(self):
        prefixed, transactions, killed = side_by_side(
            lambda: Checkout(self, "prefixed").ethereum(PREFIXED, flags=["--personal"]),
            lambda: Checkout(self, "transactions").ethereum(TRANSACTIONS, encoding="utf-16"),
            lambda: Checkout(self, "killed").ethereum(TRANSACTIONS, faults=[KILL]))
        prefixed.expect()
        self.assertIn("one-signature-per-slot", transactions.expect().invariants("pass"))
        self.assertIn("VIOLATION", killed.expect("one-signature-per-slot").python_says)

    def test_anvil(self):
        in_slots = {**TRANSACTIONS, "conflicting_slots": False, "first_slot": 120}
        prefixed, transactions, conflicting = side_by_side(
            lambda: Checkout(self, "anvil-prefixed").killed_anvil(PREFIXED, "--personal"),
            lambda: Checkout(self, "anvil-transactions").killed_anvil(in_slots),
            lambda: Checkout(self, "anvil-conflicting").killed_anvil(TRANSACTIONS))
        for run in (prefixed, transactions):
            self.assertIn("signature-valid", run.expect().invariants("pass"))
        conflicting.expect("one-signature-per-slot")  # anvil signs any nonce again

    def test_first_request(self):
        wrong_hash = {"real_messages": {"worthless": True, "hash": "sha256"}}
        for name, signing, advice in (("no-opt-in", {}, "this driver needs `real_messages`"),
                                      ("wrong-hash", wrong_hash, "Check `test_key`, `hash`")):
            run = Checkout(self, name).ethereum(signing)
            self.assertEqual(run.exit_code, 2, run.output)
            self.assertIn(advice, " ".join(run.output.split()))

    def test_lying_driver(self):
        def lying(lie):
            return lambda: Checkout(self, lie).ethereum(TRANSACTIONS,
                                                        ["tests/live/lying_driver.py", lie])
        replays, other_slot, hangs = side_by_side(*map(lying, ("replays", "other-slot", "hangs")))
        for run, code in ((replays, "message-without-digest"),
                          (other_slot, "message-without-slot")):
            self.assertEqual(run.exit_code, 1, run.output)
            self.assertIn(code, codes(run.verdict["findings"]), run.output)
            run.expect_authentic_bundle()
        self.assertNotEqual(hangs.exit_code, 0, hangs.output)
        self.assertIn("the driver stopped answering", " ".join(hangs.output.split()))


class Explored(unittest.TestCase):
    def votes(self, flaw):
        self.copy = Checkout(self, "votes-" + flaw)
        return self.copy.explore("tests/known_bugs/votes/experiment.yaml", flaw=flaw,
                                 voter_port=free_ports(1)[0])

    def test_votes(self):
        found = self.votes("saved-at-checkpoints")["findings"]
        self.assertEqual({one["invariant"] for one in found}, {"one-signature-per-slot"},
                         self.copy.output)
        self.assertEqual(self.votes("none")["verdict"], "pass", self.copy.output)


class Multisig(unittest.TestCase):
    def setUp(self):
        os.environ["PATH"] = f"{ROOT / '.deps/bin'}:{os.environ['PATH']}"
        self.copy = Checkout(self, self.id())
        shutil.copytree(MULTISIG, self.copy.folder, dirs_exist_ok=True,
                        ignore=shutil.ignore_patterns("runs"))
        self.ports = dict(zip(("port_1", "port_2", "port_3"), free_ports(3)))

    def test_explored(self):
        self.assertEqual(self.copy.explore("explore.yaml", **self.ports)["verdict"], "pass",
                         self.copy.output)

    def test_wallets_with_every_key(self):
        (self.copy.folder / "wallet.sh").write_text((MULTISIG / "wallet.sh").read_text().replace(
            "keys[index]=${private[index]}", 'keys=("${private[@]}")'))
        (self.copy.folder / "e.yaml").write_text(
            (MULTISIG / "explore.yaml").read_text() +
            "    faults: [{probe: threshold-enforced, trigger: {at_ms: 3000}}]\n")
        self.copy.run("e.yaml", *(f"--var={name}={port}" for name, port in self.ports.items()))
        self.copy.expect("threshold-enforced")


if __name__ == "__main__":
    main()
