"""The shipped example of somebody's own system, as a newcomer runs it: one command, two verdicts.

Invariant: only ports differ from what is shipped, so that tests can stand beside one another.
"""
import json
import re
import subprocess
import sys
import unittest

from ports import free_ports
from run_tool import PATIENCE, ROOT, TOOL, fresh_runs, main, paid_twice
from system_test import connects

SHIPPED = ROOT / "chaos/experiments/payout"
PORTS = ("28443", "28500", "28080")  # the node's, the tap's, the service's
TARDY = [('"$ROULETTE" node runs/payout/node --port 28443',
          f'"{sys.executable}" "{ROOT}/tests/live/tardy_node.py" runs/payout/node 28443 28080'),
         ("clients: 2", "clients: 1"), ("paid_within_s: 20", "paid_within_s: 10")]


class Example(unittest.TestCase):
    def run_it(self, name, folder, changes=()):
        given = dict(zip(PORTS, map(str, free_ports(len(PORTS)))))
        text = (SHIPPED / (name + ".yaml")).read_text()
        for port in PORTS[:2]:
            self.assertIn(port, text)
        for old, new in changes:
            self.assertIn(old, text)
            text = text.replace(old, new)
        path = folder / (name + ".yaml")
        path.write_text(re.sub("|".join(PORTS), lambda m: given[m[0]], text))
        done = subprocess.run([TOOL, "run", path, "--json"], cwd=folder, text=True,
                              capture_output=True, timeout=200 * PATIENCE,
                              stdin=subprocess.DEVNULL)
        self.assertTrue(done.stdout, done.stderr)
        for port in given.values():
            self.assertFalse(connects(int(port)), f"{port} is left: {done.stderr}")
        verdict = json.loads(done.stdout)
        self.assertEqual(verdict["faults"]["proven"], 1, done.stderr)
        return done, verdict

    def test_careless(self):
        done, verdict = self.run_it("careless", fresh_runs("payout-example-careless"))
        self.assertEqual((done.returncode, verdict["verdict"]), (1, "fail"), done.stderr)
        self.assertIn("ALARM wrong-payment", done.stderr)
        paid_twice(self, verdict)

    def test_careful(self):
        """Also when its books hold every payment of an earlier run, and the node dies before it has
        heard of what was signed."""
        folder = fresh_runs("payout-example-careful")
        node = [("{part: payout}", "{part: node}"), ("transaction.answer", "transaction.request")]
        for changes in ([], node):
            done, verdict = self.run_it("careful", folder, changes)
            self.assertEqual((done.returncode, verdict["verdict"]), (0, "pass"), done.stderr)
            self.assertNotIn("ALARM", done.stderr)

    def wallet_pays_twice(self, folder, changes=()):
        done, verdict = self.run_it("bitcoin-wallet", fresh_runs(folder), changes)
        self.assertEqual((done.returncode, verdict["verdict"]), (1, "fail"), done.stderr)
        paid_twice(self, verdict)
        failed = [one["id"] for one in verdict["invariants"] if one["status"] == "fail"]
        self.assertEqual(failed, ["no-duplicate-payment"], done.stderr)

    def test_bitcoin_wallet(self):
        """Nobody here wrote that one."""
        self.wallet_pays_twice("payout-example-wallet")

    def test_payment_behind_the_last_look(self):
        """Only the wallet knows the first of the two; a run that misses it would pass."""
        spelling = ('rpc: "http://127.0.0.1:28443"', 'rpc: "http://localhost:28443/"')
        self.wallet_pays_twice("payout-example-tardy", [*TARDY, spelling])

    def test_node_not_known(self):
        via_the_proxy = (' "127.0.0.1:28443"}', ' "127.0.0.1:28080"}')  # `ready` and `to`
        done, verdict = self.run_it("bitcoin-wallet", fresh_runs("payout-example-unknown"),
                                    [*TARDY, via_the_proxy])
        self.assertNotEqual(verdict["verdict"], "pass", done.stderr)
        self.assertIn("the node forgot blocks", done.stderr)

    def test_one_word_apart(self):
        """What is run differs in the order of two steps, and in nothing else."""
        careless, careful = ((SHIPPED / f"{name}.yaml").read_text().partition("extensions:")[2]
                             for name in ("careless", "careful"))
        self.assertNotEqual(careless, careful)
        self.assertEqual(careless.replace("careless", "careful"), careful)


if __name__ == "__main__":
    main()
