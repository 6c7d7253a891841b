"""The launcher, the check of what was exercised, and the table of weights."""
import json
import os
import re
import runpy
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import exercised
import weights

HERE = Path(__file__).resolve().parent
PLACES = "$ROULETTE_TEST_RUNS $TMPDIR $XDG_RUNTIME_DIR $XDG_CONFIG_HOME"


class InFolder(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def launch(self, *command, flags=()):
        environment = dict(os.environ, TMPDIR=str(self.folder), ROULETTE_TEST_GRACE_S="0.2")
        done = subprocess.run([sys.executable, "-B", HERE / "launch.py", self.folder / "records",
                               "--timeout=50", *flags, "--", *command], env=environment, text=True,
                              capture_output=True, timeout=60)
        self.assertEqual(done.stderr, "")
        done.first = Path(re.match("records: (.*)", done.stdout)[1])
        done.records = self.folder / "records" / done.first.name
        return done

    def shell(self, script, *flags):
        return self.launch("sh", "-c", script, flags=flags)

    def result(self, *cases):
        """A result file of (name, status, seconds, output), as ctest writes it."""
        path = self.folder / "result.xml"
        path.write_text("<testsuite>" + "".join(
            f'<testcase name="{name}" status="{status}" time="{seconds}">'
            f'{"<skipped/>" if status == "notrun" else ""}<system-out>{output}</system-out>'
            "</testcase>" for name, status, seconds, output in cases) + "</testsuite>")
        return path


class Launcher(InFolder):
    def test_two_tests_share_no_folder_and_leave_none(self):
        runs = [self.shell(f"ls -d {PLACES}") for _ in range(2)]
        self.assertEqual([done.returncode for done in runs], [0, 0])
        places = {line for done in runs for line in done.stdout.splitlines() if line[0] == "/"}
        self.assertEqual(len(places), 8)
        self.assertEqual([place for place in places if Path(place).exists()], [])

    def test_records_of_a_failure_outlive_a_later_pass(self):
        for flags in ([], ["--setup=made"]):
            failed = self.shell("cd $ROULETTE_TEST_RUNS; : >run; mkfifo tmp/pipe; exit 3", *flags)
            self.assertEqual(failed.returncode, 3)
            self.assertTrue(failed.stdout.endswith(f" {failed.records}\n"), failed.stdout)
            self.assertEqual(self.shell("true", *flags).returncode, 0)
            self.assertTrue((failed.records / "run").exists())
            self.assertTrue((failed.records / "tmp/pipe").exists())
        self.assertEqual(failed.first, failed.records)

    def test_death_by_a_signal_is_a_failure(self):
        self.assertEqual(self.shell("kill -9 $$").returncode, 137)

    def test_a_timeout_ends_every_process_and_keeps_the_records(self):
        done = self.shell("sleep 50 & echo $! >$ROULETTE_TEST_RUNS/pid; wait", "--timeout=3")
        self.assertEqual(done.returncode, 137)
        self.assertFalse(Path("/proc", (done.records / "pid").read_text().strip()).exists())

    def test_a_test_has_its_own_session_and_is_interrupted_when_its_caller_ends(self):
        script = ("import os, time\ntry:\n    print(os.getsid(0), flush=True); time.sleep(50)\n"
                  "except KeyboardInterrupt:\n    print('interrupted')")
        with subprocess.Popen(["sh", "-c", '"$@"; :', "sh", sys.executable, "-B",
                               HERE / "launch.py", self.folder / "records", "--timeout=60", "--",
                               sys.executable, "-c", script],
                              stdout=subprocess.PIPE, text=True) as caller:
            caller.stdout.readline()  # where the records are
            session = int(caller.stdout.readline())
            caller.kill()
            self.assertIn("interrupted", caller.stdout.read())
        self.assertNotEqual(session, os.getsid(0))

    def test_a_missing_program_is_a_failure(self):
        self.assertEqual(self.launch(self.folder / "missing").returncode, 127)

    def test_a_process_left_behind_fails_the_test_and_is_killed(self):
        done = self.shell("setsid sh -c 'sleep 50 & echo pid $!; wait' &\nsleep 0.2")
        self.assertEqual(done.returncode, 1)
        self.assertFalse(Path("/proc", re.search(r"^pid (\d+)", done.stdout, re.M)[1]).exists())

    def test_a_fixture_is_that_of_the_last_setup_and_is_kept_with_a_failure(self):
        write = "echo %s >$ROULETTE_TEST_RUNS/run"
        first = self.shell(write % "first", "--setup=made")
        failed = self.shell("exit 1", "--needs=made")
        self.shell(write % "second", "--setup=made")
        reader = self.shell("grep -qx second $ROULETTE_TEST_FIXTURE/run", "--needs=made")
        self.assertEqual(reader.returncode, 0)
        self.assertFalse(first.records.exists())
        self.assertEqual((failed.records / "fixture/run").read_text(), "first\n")


class Exercised(InFolder):
    def test_only_proven_faults_of_real_runs_count(self):
        for run, fault, proven in (("a", "SIGKILL", True), ("b", "delay", False),
                                   ("bundle", "lag", True), ("stored", "evict", True)):
            (self.folder / run).mkdir()
            (self.folder / run / "faults.ndjson").write_text(
                json.dumps({"signal": fault, "proven": proven}) + "\n")
        (self.folder / "bundle/manifest.json").touch()
        os.utime(self.folder / "stored/faults.ndjson", (1, 1))
        self.assertEqual(exercised.line_for(self.folder, self.folder, since=2),
                         "exercised: fault SIGKILL")

    def test_help_and_refusals_do_not_count_as_a_command(self):
        script = (f"import sys; sys.path.insert(0, '{HERE.parent / 'live'}')\n"
                  "from run_tool import roulette\n"
                  "roulette('version'); roulette('judge', '--no-such-flag'); roulette('up', '-h')")
        done = self.launch(sys.executable, "-c", script)
        self.assertEqual(done.stdout.splitlines()[-1], "exercised: command version")

    def check(self, *cases):
        done = subprocess.run([sys.executable, "-B", HERE / "exercised.py", self.result(*cases)],
                              capture_output=True, text=True, timeout=60)
        return done.returncode, done.stdout.partition(": ")[2].strip()

    def test_what_is_missing_is_named(self):
        names = [*("command " + name for name in exercised.all_commands()),
                 *("fault " + name for name in exercised.all_faults())]
        self.assertLessEqual({"command govern plan", "command run", "fault black-hole"}, set(names))
        kinds = [("live: " + name, "run", 1, "") for name in exercised.SHOWN_BY.values()]
        others = ("live: a", "run", 1,
                  "exercised: " + ", ".join(name for name in names if name != "fault lag"))
        lag = ("live: b", "run", 1, "exercised: fault lag")
        self.assertEqual(self.check(*kinds, others, lag), (0, ""))
        self.assertEqual(self.check(*kinds, others), (1, "fault lag"))
        self.assertEqual(self.check(*kinds[:-1], others, lag), (1, "workload signing"))
        self.assertEqual(self.check(*kinds, others, ("live: b", "notrun", 1, "")), (0, "fault lag"))

    def test_each_registered_target_has_a_test_or_a_part_of_tools_check(self):
        root = HERE.parents[1]
        registered = re.findall(r"targets::\w+::register_\w+",
                                (root / "chaos/registry.cpp").read_text())
        known = [name for name in (*exercised.SHOWN_BY, *exercised.IN_TOOLS_CHECK)
                 if name.startswith("target ")]
        self.assertEqual(len(known), len(registered), (known, registered))
        parts = runpy.run_path(str(root / "tools/check"))["all_parts"](1)
        self.assertLessEqual(set(exercised.IN_TOOLS_CHECK.values()), {one.name for one in parts})


class Weights(InFolder):
    def test_ctest_has_the_table(self):
        tests = weights.listed_tests(os.environ["BUILD"])
        slots = {test["name"]: {one["name"]: one["value"] for one in test["properties"]}
                 .get("PROCESSORS", 1) for test in tests}
        table = {name: weight for name, (weight, _) in weights.read_table().items()}
        self.assertEqual({name: slots.get(name) for name in table}, table)
        unit_cases = {test["name"] for test in tests if test["name"].startswith("unit:")
                      and "NoAssertions" in test.get("command", [])}  # a flag of Catch2
        self.assertEqual({slots[name] for name in unit_cases - table.keys()}, {6})
        self.assertEqual([name for name in slots.keys() - table - unit_cases
                          if slots[name] < weights.ONE_CORE], [])

    def test_a_run_updates_the_rows_of_the_tests_that_passed(self):
        table = self.folder / "weights.txt"
        table.write_text(weights.HEADER +
                         " 7  70 failed\n 7  70 now short\n 7  70 waits\n 3  70 by hand\n")
        with mock.patch.object(weights, "TABLE", table), \
                mock.patch.object(weights, "slow_tests", return_value={"slow", "capped"}):
            weights.main(self.result(("waits", "run", 20.2, "used: 5.2 s of CPU in 20.0 s\n"),
                                     ("idles", "run", 20, "used: 4.8 s of CPU in 20.0 s\n"),
                                     ("slow", "run", 20, "used: 4.8 s of CPU in 20.0 s\n"),
                                     ("capped", "run", 20, "used: 16 s of CPU in 20.0 s\n"),
                                     ("computes", "run", 5, ""), ("now short", "run", 0.1, ""),
                                     ("failed", "fail", 1, ""), ("by hand", "run", 4, "")))
            self.assertEqual(weights.read_table(),
                             {"waits": (3, 20), "idles": (2, 20), "computes": (10, 5),
                              "failed": (7, 70), "by hand": (3, 4), "slow": (3, 20),
                              "capped": (10, 20)})

    def test_a_live_test_that_is_busy_for_long_gets_a_core(self):
        used = {"live: busy": (30, 12), "live: light": (30, 9), "live: short": (10, 4),
                "unit: busy": (30, 12), "live: slow": (30, 9)}
        result = self.result(*((name, "run", wall, f"used: {cpu} s of CPU in {wall} s\n")
                               for name, (wall, cpu) in used.items()))
        with mock.patch.object(weights, "slow_tests", return_value={"live: slow"}):
            self.assertEqual([weight for _, weight, _ in weights.measured(result)],
                             [11, 3, 4, 4, 11])


if __name__ == "__main__":
    unittest.main(verbosity=2)
