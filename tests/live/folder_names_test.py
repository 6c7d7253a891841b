"""A cluster whose runs lie in a folder with every kind of name that people give one.

Invariant: what the cluster makes is inside that folder, its tokens as well; money is judged by the
node's blocks. A name that cannot work is refused before anything is there.
"""
import json
import os
import pathlib
import secrets
import subprocess
import unittest

import run_tool
from client_side import fresh_address
from run_tool import NodeRpc, Tool, fresh_runs

ODD = "build#2 a=b; 50% 'it' \"is\" \u00e9\nfile:x?mode=ro " + 180 * "x"


class FolderNames(unittest.TestCase):
    def test_hsm(self):
        """The key's token, the ledgers' etcd and the node, each by its own reader of names."""
        runs = fresh_runs("folder-names")
        with Tool(runs, "up", "--json", "--scheme", "hsm", "--block-interval-ms", 300, "--runs",
                  runs / ODD) as tool:
            run_tool.wait_for(lambda: tool.ended() or tool.out_path.read_text().endswith("\n"), 60,
                              "one line when ready")
            self.assertFalse(tool.ended(), tool.errors())
            up = json.loads(tool.out_path.read_text())
            run = pathlib.Path(up["run_dir"])
            self.assertEqual(run.parent, runs / ODD)
            self.assertTrue(list((run / "secrets").rglob("*.object")), "the token is in the run")
            rpc = NodeRpc(up["bitcoind"]["rpc"], up["bitcoind"]["cookie"])
            address = fresh_address()
            key, payment = secrets.token_hex(16), {"account": up["accounts"][0],
                                                   "address": address, "amount_sat": 20_000}
            self.assertEqual(run_tool.api_request(up, "/v1/withdrawals", payment, key)[0], 202)
            run_tool.wait_for(lambda: rpc.payments().get(address) == [20_000], 40, "it is paid")
            tool.process.terminate()
            self.assertEqual(tool.wait(60), 0, tool.errors())
        self.assertEqual({f.name for f in runs.iterdir()}, {ODD, "tool.out", "tool.err"})

    def test_no_text(self):
        """JSON holds no bytes that are no text, and every configuration is JSON."""
        runs = os.fsencode(fresh_runs("folder-names-refused")) + b"/caf\xe9"
        done = subprocess.run([run_tool.TOOL, "up", "--runs", runs], capture_output=True,
                              timeout=60, stdin=subprocess.DEVNULL)
        self.assertEqual(done.returncode, 64, done.stderr)
        self.assertIn(b"--runs: " + runs + b": the name must be valid UTF-8", done.stderr)
        self.assertFalse(os.path.exists(runs))


if __name__ == "__main__":
    run_tool.main()
