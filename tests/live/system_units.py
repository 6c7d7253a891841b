"""Somebody's payout service as a unit, killed and terminated by experiments: a script for the
systemd of systemd_root.py, started by system_test.py.

Invariant: the unit is systemd's; the tool only strikes its process and sees who brings it back.
"""
import pathlib
import re
import subprocess
import sys
import unittest

import parts_test
import under_systemd
from run_tool import wait_for
from system_test import Payout

UNIT = pathlib.Path("/etc/systemd/system/payout.service")


class Kept(Payout):
    """A service that `supervisor` starts, as the experiment's file names it."""
    signal, supervisor = "SIGKILL", ""

    def experiment(self, order, faults=None):
        path = super().experiment(order, faults)
        text, found = re.subn(r"(?s)pid_file: .*?(?=\n +ready: )", self.supervisor,
                              path.read_text())
        self.assertEqual(found, 1)
        path.write_text(text.replace("signal: SIGKILL", f"signal: {self.signal}"))
        return path

    def why_it_stays_down(self, verdict):
        """The only reason against a pass must be that the service has not come back."""
        late, *others = verdict["findings"]
        # That follows from it, and is stated if some order from after the signal was paid.
        self.assertIn([(one["kind"], one["code"]) for one in others],
                      ([], [("doubt", "nothing-paid-after-recovery")]), verdict["reasons"])
        self.assertEqual((late["invariant"], late["code"], late["arguments"]["part"]),
                         ("parts-return", "not-back-in-time", "payout"))
        self.assertIn("away_ms", late["arguments"])
        return late["arguments"]["stays_away"]


class RealSupervisor(parts_test.Stage):
    """Targets that are refused, with this machine's systemctl: that of the test's own systemd."""
    def setUp(self):
        super().setUp()
        (self.folder / "bin/systemctl").unlink()

    def start_unit(self, name, unit="", service="ExecStart=/bin/sleep 1000"):
        UNIT.with_name(f"{name}.service").write_text(
            f"[Unit]\nDefaultDependencies=no\n{unit}\n[Service]\n{service}\n")
        under_systemd.systemctl("daemon-reload")
        under_systemd.systemctl("start", name)
        self.addCleanup(under_systemd.systemctl, "stop", name)
        return wait_for(lambda: int(under_systemd.facts(name)["MainPID"]), 20, f"{name} runs")


class UnsafeUnit(RealSupervisor):
    def test_refused(self):
        self.start_unit("plain")
        self.dry({"systemd": "plain"}, 0, "; plain.service, Restart=no")
        self.start_unit("reboots", "FailureAction=reboot")
        self.dry({"systemd": "reboots", "disposable": True}, 2, "FailureAction=reboot")
        pid = self.start_unit("cleans", service="ExecStart=/bin/sleep 1000\nExecStopPost=/bin/true"
                              "\nExecStopPost=-/absent/docker rm -v pay\nExecStopPost=/bin/true")
        self.refused({"systemd": "cleans"}, "cleans.service has `docker rm`")
        (self.folder / "pid").write_text(str(pid))
        self.refused(self.by_pid, "cleans.service has `docker rm`")
        for restart, status, said in (("no", 2, "transient"), ("always", 0, "Restart=always")):
            subprocess.run(["systemd-run", "--unit", restart, "-p", "DefaultDependencies=no", "-p",
                            f"Restart={restart}", "sleep", "1000"], check=True, timeout=120)
            self.dry({"systemd": restart}, status, said)


def run_tests(*cases):
    """The tests that the command line names. One that is skipped counts as wrong."""
    defined = [(case, name) for case in cases for name in vars(case) if name.startswith("test_")]
    tests = [case(name) for case, name in defined if name in sys.argv[1:]]
    result = unittest.TextTestRunner(verbosity=2).run(unittest.TestSuite(tests))
    wrong = result.failures + result.errors + result.skipped
    under_systemd.seen({"defined": len(defined), "ran": result.testsRun,
                        "wrong": [text for _, text in wrong]})


class Unit(Kept):
    policy, supervisor = "on-failure", f"systemd: {UNIT.name}"

    def launch(self, words):
        UNIT.write_text(f"""[Unit]
DefaultDependencies=no
StartLimitIntervalSec=60
StartLimitBurst=4
[Service]
WorkingDirectory={self.folder}
ExecStart={" ".join(words)}
Restart={self.policy}
RestartSec=100ms
""")
        under_systemd.systemctl("daemon-reload")
        under_systemd.systemctl("reset-failed", UNIT.name)
        under_systemd.systemctl("start", UNIT.name)

    def end_service(self):
        under_systemd.systemctl("stop", UNIT.name)

    def test_killed(self):
        done, verdict = self.run_it("careful")
        self.assertEqual((done.returncode, verdict["verdict"]), (0, "pass"), done.stderr)
        self.assertIn("; payout.service, Restart=on-failure after 100ms, at most 4 starts in 1min",
                      done.stderr)

    def test_sigterm(self):
        self.signal = "SIGTERM"
        done, verdict = self.run_it("careful")
        self.assertEqual((done.returncode, verdict["verdict"]), (1, "fail"), done.stderr)
        self.assertRegex(self.why_it_stays_down(verdict), ", and Restart=on-failure restarts it "
                         "only after a failure; write Restart=always$")
        self.assertEqual(under_systemd.facts(UNIT.name)["ActiveState"], "active")

    def test_sigterm_and_started_always(self):
        self.signal, self.policy = "SIGTERM", "always"
        done, verdict = self.run_it("careful")
        self.assertEqual((done.returncode, verdict["verdict"]), (0, "pass"), done.stderr)


if __name__ == "__main__":
    run_tests(UnsafeUnit, Unit)
