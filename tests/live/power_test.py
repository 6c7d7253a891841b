"""Everybody loses power, by the tool's own faults, and no payment is lost.

Invariant: the verdict is not enough: the records must show what each victim had not synced, and
that those who run on unsynced tails by design (replicas' tables, the node) did lose some.
"""
import ctypes
import pathlib
import platform
import subprocess
import unittest

from run_tool import (TOOL, fresh_runs, main, records, roulette, run_folder,
                      verify_by_both)

HERE = pathlib.Path(__file__).resolve().parent
SECCOMP_CALL = {"x86_64": 317, "aarch64": 277}[platform.machine()]


def without_seccomp():
    """This process and its children are refused filters of their own, as on a strict machine."""
    class Filter(ctypes.Structure):
        _fields_ = [("code", ctypes.c_uint16), ("if_so", ctypes.c_uint8),
                    ("if_not", ctypes.c_uint8), ("value", ctypes.c_uint32)]

    class Program(ctypes.Structure):
        _fields_ = [("length", ctypes.c_uint16), ("filters", ctypes.POINTER(Filter))]
    filters = (Filter * 4)(Filter(0x20, 0, 0, 0),                # load the call's number
                           Filter(0x15, 0, 1, SECCOMP_CALL),     # if it is seccomp
                           Filter(0x06, 0, 0, 0x00050000 | 1),   # answer EPERM
                           Filter(0x06, 0, 0, 0x7fff0000))       # else allow
    prctl = ctypes.CDLL(None).prctl
    assert prctl(38, 1, 0, 0, 0) == 0  # PR_SET_NO_NEW_PRIVS
    assert prctl(22, 2, ctypes.byref(Program(4, filters)), 0, 0) == 0  # PR_SET_SECCOMP


class Power(unittest.TestCase):
    def run_once(self, replicas_at_ms):
        """The run's folder and how many writes each role lost."""
        runs = fresh_runs("power")
        experiment = runs.with_suffix(".yaml")
        text = (HERE / "run_power.yaml").read_text()
        self.assertEqual(text.count("at_ms: 12000"), 1)
        experiment.write_text(text.replace("at_ms: 12000", f"at_ms: {replicas_at_ms}"))
        done = roulette("run", experiment, "--runs", runs, timeout=170)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        run = run_folder(runs)
        faults = records(run / "faults.ndjson")
        self.assertEqual({f["role"] for f in faults},
                         {"signer", "coordinator", "ledger", "bitcoind", "etcd"})
        lost = dict.fromkeys((f["role"] for f in faults), 0)
        ends = {(e["name"], e["signal"]): e for e in records(run / "events.ndjson")
                if e["event"] == "exited" and "dropped" in e}
        for fault in faults:
            proof = fault["proof"]
            self.assertTrue(fault["proven"], fault)
            self.assertEqual((fault["signal"], proof["wtermsig"], proof["doubt"]),
                             ("power-loss", 9, ""))
            self.assertGreater(proof["writes_seen"], 0)
            self.assertEqual(ends[fault["victim"], 9]["dropped"], proof["dropped"])
            lost[fault["role"]] += proof["dropped"]["writes"]
            if fault["role"] in ("signer", "etcd"):
                self.assertGreater(proof["syncs_seen"], 0)
        self.assertGreater(lost["bitcoind"], 0)
        self.assertEqual(lost["coordinator"], 0)  # it keeps nothing
        three = [f["proof"] for f in faults if f["role"] == "etcd"]
        self.assertEqual(len(three), 3)  # at one moment: none saw another one gone
        self.assertLess(max(p["sent_us"] for p in three), min(p["reaped_us"] for p in three))
        return run, lost

    def test_everybody(self):
        # Replicas sync their tables at every 64th entry: a loss right behind that takes nothing
        # from any of them and shows nothing, so it falls at another moment then.
        for replicas_at_ms in (12000, 11600, 12400, 11200, 12800):
            run, lost = self.run_once(replicas_at_ms)
            if lost["ledger"] > 0:
                return verify_by_both(self, run)
        self.fail("no replica ever lost what it had not synced")

    def test_refused(self):
        runs = fresh_runs("power-refused")
        done = subprocess.run([TOOL, "run", HERE / "run_power.yaml", "--runs", runs], text=True,
                              capture_output=True, timeout=60, stdin=subprocess.DEVNULL,
                              preexec_fn=without_seccomp)
        self.assertEqual(done.returncode, 2, done.stdout + done.stderr)
        self.assertIn("signal: power-loss does not work here", done.stderr)
        self.assertIn("seccomp", done.stderr)
        self.assertFalse(list(runs.rglob("stderr.log")), "something was started")


if __name__ == "__main__":
    main()
