"""Payments on anvil through the EVM chain driver: runs, their bundles, and drivers that lie.

Invariant: every node that the driver is given was started here, on a loopback port.
"""
import contextlib
import hashlib
import http.server
import json
import pathlib
import socket
import subprocess
import sys
import threading
import unittest

from ports import free_ports
from run_tool import (PATIENCE, ROOT, TOOL, fresh_runs, main, paid_twice, reasons_of, records,
                      run_folder, wait_for)

sys.path[:0] = [str(ROOT / one) for one in ("tools", "tests/unit", "chaos/experiments/payout")]
import evm_chain  # noqa: E402
from false_pass_hunt.flaws import read_yaml  # noqa: E402
from verify_bundle_test import Forger, verified  # noqa: E402

DRIVER = pathlib.Path(evm_chain.__file__)
BLOCKS = "state/blocks.ndjson"
WALLET = "0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266"
TOKEN, FORWARDER, PAYEE = ("0x" + digit * 40 for digit in "789")
LOST_ANSWER = {"target": {"tap": "node-rpc"}, "do": "lose-answer",
               "trigger": {"point": "node-rpc.eth_sendRawTransaction.answer.before"}}
LOST_REQUEST = {"target": {"tap": "node-rpc"}, "do": "lose-request",
                "trigger": {"point": "node-rpc.eth_sendRawTransaction.request.before"}}
# The balance of an account is in the storage slot with its address.
TOKEN_CODE = "".join([
    "5f3560e01c",                                  # the selector
    "8063a9059cbb14602d57",                        # transfer: jump to 0x2d
    "6370a0823114602157",                          # balanceOf: jump to 0x21
    "60065f5260205ff300",                          # anything else is `decimals`, which is 6
    "5b600435545f5260205ff300",                    # 0x21: return the balance
    "5b602435803354", "81811060785703", "3355",    # 0x2d: debit the caller, or jump to 0x78
    "80600435540160043555",                        # credit the recipient
    "5f5260043533", "7f" + evm_chain.TRANSFER_TOPIC[2:], "60205fa3",  # log Transfer
    "0000", "00" * 4, "5b5f5ffd"])                 # stop; 0x78: revert
# With k = 1, r is the x of the generator, whose y is even.
SIGNER_WITH_NONCE_ONE = """
const { Signature, toBeHex } = loadPackage("ethers");
const N = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n;
const R = 0x79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798n;
const wallet = new Wallet(TEST_KEY, node);
wallet.signingKey.sign = (digest) => {
  const s = (BigInt(digest) + R * BigInt(TEST_KEY)) % N, isHigh = s > N / 2n;
  const [r, low] = [R, isHigh ? N - s : s].map((one) => toBeHex(one, 32));
  return Signature.from({ r, s: low, yParity: +isHigh });
};
const signer = new NonceManager(wallet);"""
FORWARDER_CODE = "5f5f5f5f345f355af100"  # sends its ether on to the address in its input
GENESIS = {"config": {"chainId": 31337}, "gasLimit": "0x1c9c380", "difficulty": "0x0", "alloc": {
    FORWARDER: {"balance": "0x0", "code": "0x" + FORWARDER_CODE},
    TOKEN: {"balance": "0x0", "code": "0x" + TOKEN_CODE,
            "storage": {"0x" + WALLET[2:].zfill(64): "0x%064x" % 10**40}}}}


def chain_fault(kind, **more):
    return {"target": "chain", "do": kind, **more}


class Case(unittest.TestCase):
    """tests/known_bugs/evm, with short holds and deadlines."""

    def setUp(self):
        self.folder = fresh_runs("chains-" + self.id().rsplit(".", 1)[-1])
        for name in ("tests", "chaos"):
            (self.folder / name).symlink_to(ROOT / name)
        (self.folder / "genesis.json").write_text(json.dumps(GENESIS))
        self.file = read_yaml([ROOT / "tests/known_bugs/evm/experiment.yaml"])[0]
        self.experiment = self.file["extensions"][0]
        self.system = self.experiment["system"]
        self.file["configuration"].update(zip(["node_port", "node_tap_port", "api_port"],
                                              free_ports(3)))
        self.system["chain"].update(hold_blocks_s=1, mine_every_ms=250)
        self.system["payment"]["paid_within_s"] = 5
        self.experiment.update(clean_up=True, floor={"settled": 3, "kills": 0})
        self.experiment["workload"].update(duration_s=6, undisturbed_s=1, think_ms=400)
        self.count = 0

    def call(self, code, *words):
        done = subprocess.run([*map(str, words)], cwd=self.folder, text=True, capture_output=True,
                              stdin=subprocess.DEVNULL, timeout=120 * PATIENCE)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def start(self, code, flaw, faults, *flags):
        self.file["configuration"]["flaw"] = flaw
        self.experiment["faults"] = faults
        if "sequence" in self.experiment:  # it ends with its last fault, however slow the machine
            self.experiment["workload"]["duration_s"] = 100
        (self.folder / "e.yaml").write_text(json.dumps(self.file, indent=1))
        self.count += 1
        return self.call(code, TOOL, "run", "e.yaml", f"--runs=run-{self.count}", *flags)

    def judged(self, code, flaw, faults, *flags):
        """The verdict, which both verifiers must derive from the run's bundle."""
        self.start(code, flaw, faults, *flags)
        self.run_dir = run_folder(self.folder / f"run-{self.count}")
        key, self.bundle = f"--key={self.count}.pem", self.folder / f"{self.count}.tar"
        trust = self.call(0, TOOL, "key", "new", key).split()[1]
        self.call(0, TOOL, "bundle", self.run_dir, key, "--out", self.bundle)
        for verifier in ([TOOL, "verify"], [sys.executable, "-B", ROOT / "tools/verify_bundle.py"]):
            self.call(0, *verifier, self.bundle, "--trust", trust)
        return json.loads((self.run_dir / "verdict.json").read_text())

    def change_service(self, old, new):
        source = ROOT / "tests/known_bugs/evm/service.mjs"
        self.assertIn(old, source.read_text())
        (self.folder / "careless.mjs").write_text(
            source.read_text().replace(old, new).replace('"../', f'"{source.parent.as_uri()}/../'))
        self.system["parts"]["payout"]["command"][1] = "careless.mjs"

    def pay_in_token(self):
        self.system["parts"]["node"]["command"][-1] = "--init=genesis.json"
        for command in (self.system["parts"]["payout"], self.system["chain"]["driver"]):
            command["command"].append("--erc20=" + TOKEN)


def transactions_in(lines):
    return [tx for line in lines if line.get("record") == "listed" for tx in line["transactions"]]


class Runs(Case):
    def test_ether(self):
        self.experiment["sequence"] = {}
        verdict = self.judged(0, "none", [LOST_ANSWER, chain_fault("evict", for_ms=500),
                                          chain_fault("reorganise", depth=2, for_ms=500)])
        self.assertEqual(verdict["faults"]["proven"], 3)
        claims = {claim["id"]: claim for claim in verdict["claims"]}
        for name in ("chain-read", "outputs-accounted", "fees-bounded", "paid-in-time",
                     "nonce-unique"):
            self.assertEqual(claims[name]["state"], "shown", name)
        digest = hashlib.sha256(DRIVER.read_bytes()).hexdigest()
        self.assertEqual(claims["chain-read"]["findings"][0]["arguments"]["driver"],
                         [f"evm_chain.py (sha256:{digest})"])
        paid = transactions_in(records(self.run_dir / BLOCKS))
        self.assertGreater(min(int(tx["transfers"][0]["amount"]) for tx in paid), 2**64)
        self.check_forgeries()

    def check_forgeries(self):
        """Each changes the records and signs them again, but keeps the pass."""
        def line_of(lines, kind, number=0):
            return [line for line in lines if line.get("record") == kind][number]

        def pay_again(lines):
            first, last = transactions_in(lines)[0], line_of(lines, "listed", -1)
            last["transactions"].append(first | {"txid": "0" * 64})
            balance = next(line for line in lines
                           if line.get("address") == first["transfers"][0]["to"])
            balance["after"] = str(2 * int(balance["after"]))

        def pay_other_asset(lines):
            transfer = transactions_in(lines)[0]["transfers"][0]
            transfer["asset"] = TOKEN
            next(line for line in lines if line.get("address") == transfer["to"])["after"] = "0"

        def pay_stranger(lines):
            transactions_in(lines)[-1]["transfers"].append(
                {"from": WALLET, "to": PAYEE, "amount": "1", "asset": TOKEN})

        def reuse_nonce(lines):
            transactions_in(lines)[0]["signatures"] = [{"r": "1" * 64, "s": s * 64} for s in "23"]

        for number, (change, by_python) in enumerate([
                (pay_again, "paid-twice"), (reuse_nonce, "nonce-reused"), (pay_stranger, ""),
                (pay_other_asset, "other-asset"),
                (lambda lines: transactions_in(lines)[0].update(fee="9" * 30), ""),
                (lambda lines: transactions_in(lines)[0].update(txid="0" * 64), ""),
                (lambda lines: line_of(lines, "driver")["files"][0].pop("sha256"), ""),
                (lambda lines: line_of(lines, "balance").update(after="1"), ""),
                (lambda lines: line_of(lines, "balance", -1).update(after="1"), ""),
                (lambda lines: line_of(lines, "listed", 1).update(parent="0" * 64), "next block")]):
            with self.subTest(number):
                forger = Forger(self.bundle)
                lines = forger.lines(BLOCKS)
                change(lines)
                forger.put(BLOCKS, lines)
                forged = self.folder / "forged.tar"
                forged.write_bytes(forger.remade().tar())
                if by_python:
                    code, said = verified(forged)
                    self.assertEqual((code, by_python in said), (1, True), said)
                self.assertIn("verdict", self.call(1, TOOL, "verify", forged))

    def test_token(self):
        self.pay_in_token()
        self.experiment["sequence"] = {}
        kill = {"target": {"part": "payout"}, "signal": "SIGKILL",
                "trigger": LOST_ANSWER["trigger"]}
        verdict = self.judged(0, "none", [
            kill, chain_fault("confirm", depth=3, during_recovery=True),
            chain_fault("hold-blocks", for_ms=500), chain_fault("orphan", depth=1)])
        self.assertEqual(verdict["faults"]["proven"], 4)

    def test_orphan_paid_again(self):
        """Its second payment has a later nonce, so it waits for the one that was orphaned."""
        self.change_service("if (order.raw) await broadcast(order);",
                            'journal.store({ ...order, state: "new" });')
        self.experiment["sequence"] = {}
        paid_twice(self, self.judged(1, "none", [chain_fault("orphan", depth=1)]))

    def test_constant_ecdsa_nonce(self):
        self.change_service("const signer = new NonceManager(new Wallet(TEST_KEY, node));",
                            SIGNER_WITH_NONCE_ONE)
        verdict = self.judged(1, "none", [])
        self.assertEqual([one["id"] for one in verdict["claims"] if one["state"] == "violated"],
                         ["nonce-unique"])

    def test_token_paid_twice(self):
        self.pay_in_token()
        twice, _ = paid_twice(self, self.judged(1, "new-nonce-after-lost-answer", [LOST_ANSWER]))
        self.assertEqual((int(twice["paid"]), twice["unit"]),
                         (2 * int(twice["asked"]), "token-units"))

    def test_nonce_gap(self):
        verdict = self.judged(1, "nonce-gap", [LOST_REQUEST])
        self.assertEqual(verdict["findings"][0]["code"], "lost")
        self.assertIn("transactions-unmined", [one["code"] for one in reasons_of(verdict)])

    def test_a_later_run_pays_an_earlier_order(self):
        self.judged(0, "none", [], "--series=series")
        journal = self.folder / "runs/evm/payout/orders.ndjson"
        order = json.loads(journal.read_text().splitlines()[0])
        with journal.open("a") as file:
            print(json.dumps(order | {"id": "again"}), file=file)
        verdict = self.judged(1, "none", [], "--series=series")
        self.assertEqual(verdict["findings"][0]["code"], "earlier-order-paid")

    def test_a_killed_node_is_not_blamed_on_the_service(self):
        kill = {"target": {"part": "node"}, "signal": "SIGKILL", "trigger": {"at_ms": 3000}}
        self.assertIn("no longer shows a block", self.start(2, "none", [kill]))

    def test_refusals(self):
        lag = chain_fault("lag", depth=1, for_ms=500, trigger={"at_ms": 2000})
        self.assertIn("`lag` needs a Bitcoin node", self.start(64, "none", [lag]))
        self.system["parts"]["node"]["command"].append("--chain-id=1")
        self.assertIn("the chain id is 1, not 1337 or 31337", self.start(2, "none", []))
        self.assertEqual((self.folder / "runs/evm/payout/orders.ndjson").read_text(), "")


class Lies(Case):
    """The service pays an order twice, and the driver would rather not say so."""

    def lie(self, name, **limits):
        self.system["chain"]["driver"] = {
            "command": [sys.executable, "-B", "tests/live/lying_chain_driver.py", name],
            **limits}
        verdict = self.judged(2, "new-nonce-after-lost-answer", [LOST_ANSWER])
        return [one["code"] for one in reasons_of(verdict)], " ".join(verdict["reasons"])

    def test_hangs(self):
        self.assertIn("did not answer `block`", self.lie("hangs", timeout_ms=2000)[1])

    def test_skips_block(self):
        self.assertIn("is not the tip or the parent of the next one", self.lie("skips-block")[1])

    def test_malformed(self):
        self.assertIn("invalid result for `block`", self.lie("malformed")[1])

    def test_hides_payment(self):
        self.assertIn("order-balance-differs", self.lie("hides-payment")[0])

    def test_hides_payment_and_balance(self):
        self.assertEqual(self.lie("hides-payment-and-balance")[0], ["broadcast-not-listed"])


class OtherNode(http.server.BaseHTTPRequestHandler):
    """Answers as a node that is not anvil."""

    def do_POST(self):
        self.server.methods.append(
            json.loads(self.rfile.read(int(self.headers["Content-Length"])))["method"])
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b'{"id": 1, "error": {"code": -32601, "message": "no such method"}}')


class Driver(Case):
    """The driver alone."""

    def anvil(self, *flags):
        port = free_ports(1)[0]
        node = subprocess.Popen([ROOT / "tests/known_bugs/anvil.sh", f"--port={port}", *flags],
                                cwd=self.folder, stdin=subprocess.DEVNULL)
        self.addCleanup(node.wait)
        self.addCleanup(node.terminate)

        def listens():
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)):
                return True
        wait_for(listens, 10, "anvil")
        return f"http://127.0.0.1:{port}"

    def ask(self, op, **args):
        answer = evm_chain.answer_to(self.chain, {"op": op, "args": args, "timeout_ms": 20000})
        return answer.get("result", answer)

    def open(self, rpc, token=""):
        self.chain = evm_chain.Chain(token)
        return self.ask("open", chain_protocol=1, rpc=rpc, wallet=[], destinations=[])

    def check_refused(self, rpc, words, token=""):
        answer = self.open(rpc, token)
        self.assertEqual(answer["outcome"], "refused")
        self.assertIn(words, answer["error"])

    def send(self, to, **more):
        self.chain.ask("eth_sendTransaction", {"from": WALLET, "to": to, "gas": "0x30000", **more})

    def test_only_a_local_development_chain_is_opened(self):
        local = self.anvil()
        self.check_refused(self.anvil("--chain-id=1"), "the chain id is 1")
        self.assertEqual(self.ask("mine", count=1)["outcome"], "refused")
        self.check_refused(self.anvil("--fork-url=" + local, "--no-storage-caching"), "a fork")
        self.check_refused(local.replace("http:", "https:"), "http://127.0.0.1:PORT")
        self.check_refused(local, "not an ERC-20 token", TOKEN)
        self.assertEqual(self.open(local)["network"], "anvil-31337")
        self.chain.ask("evm_setAutomine", True)
        self.check_refused(local, "--no-mining")
        with http.server.HTTPServer(("127.0.0.1", 0), OtherNode) as other:
            other.methods = []
            threading.Thread(target=other.handle_request).start()
            self.check_refused(f"http://127.0.0.1:{other.server_port}", "not anvil")
        self.assertEqual(other.methods, ["anvil_nodeInfo"])
        self.assertEqual([evm_chain.is_loopback(host) for host in
                          ("127.0.0.1", "::1", "192.0.2.1", "127.0.0.1.example", "")],
                         [True, True, False, False, False])

    def test_transfers_of_contracts_and_failed_transactions(self):
        self.assertEqual(self.open(self.anvil("--init=genesis.json"), TOKEN)["decimals"], 6)
        payee = PAYEE[2:].zfill(64)
        self.send(FORWARDER, value="0x5", input="0x" + payee)
        for amount in (2**100, 10**41):  # the wallet has less than the second
            self.send(TOKEN, input="0xa9059cbb%s%064x" % (payee, amount))
        self.send(PAYEE, nonce="0x9")
        due = [[{"from": WALLET, "to": FORWARDER, "amount": "5", "asset": "wei"},
                {"from": FORWARDER, "to": PAYEE, "amount": "5", "asset": "wei"}],
               [{"from": WALLET, "to": PAYEE, "amount": str(2**100), "asset": ""}], []]
        self.assertEqual([(tx["transfers"], tx["blocked"])
                          for tx in self.ask("pending")["transactions"]],
                         [(one, False) for one in due] + [([], True)])
        self.ask("mine", count=1)
        self.assertEqual([tx["transfers"] for tx in self.ask("block", height=1)["transactions"]],
                         due)
        self.assertEqual(self.ask("balances", addresses=[PAYEE], height=1),
                         {"balances": [str(2**100)]})


if __name__ == "__main__":
    main()
