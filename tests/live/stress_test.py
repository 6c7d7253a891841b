"""The tool under stress: a signer with the wrong key, a closed terminal, a second run, a full disk,
and input that is too large.

Invariant: every signer, tap and file system here is this test's own.
"""
import contextlib
import json
import os
import pathlib
import pty
import resource
import signal
import subprocess
import sys
import tarfile
import unittest
import urllib.request

from height_signer import SCHEME
from ports import free_ports
from run_tool import (PATIENCE, ROOT, TOOL, fresh_runs, main, reasons_of, records, stat_of,
                      wait_for)
from system_test import connects

TEST_KEY, OTHER_KEY = 7, 8
LIMIT_S = 30 * PATIENCE


def in_one_gib():
    # A sanitizer reserves terabytes of address space.
    if "ASAN_OPTIONS" not in os.environ:
        resource.setrlimit(resource.RLIMIT_AS, (1 << 30, 1 << 30))


class Stage(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs("stress-" + self._testMethodName)
        self.runs, self.height = self.folder / "runs", self.folder / "height"
        self.height.write_text("0")
        self.port, self.tap = free_ports(2)

    def experiment(self, key=TEST_KEY, duration_s=2):
        url = f"http://127.0.0.1:{self.port}"
        command = [sys.executable, "-B", str(ROOT / "tests/live/height_signer.py"),
                   str(self.port), str(key)]
        (self.folder / "e.yaml").write_text(json.dumps({
            "parts": {"signer": {"command": command, "ready": {"http": url + "/health"}}},
            "signing": {"scheme": "ecdsa-p256", "test_key": SCHEME.public_key(TEST_KEY).hex(),
                        "quorum": {"parts": ["signer"], "threshold": 1}, "refused": [409],
                        "request": {"url": url + "/sign",
                                    "body": {"digest": "{digest_hex}", "slot": "{slot|number}"}}},
            "workload": {"rate_per_s": 5, "duration_s": duration_s, "undisturbed_s": 1},
            "faults": [], "floor": {"kills": 0, "points": 0}}))
        return "e.yaml"

    def start(self, *words, **how):
        how = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, **how}
        process = self.enterContext(subprocess.Popen(
            [*map(str, words)], cwd=self.folder, text=True, stdin=subprocess.DEVNULL, **how))
        self.addCleanup(process.terminate)
        return process

    def ends(self, process, *codes):
        output = process.communicate(timeout=LIMIT_S)[0]
        self.assertIn(process.returncode, codes, output)
        return output

    def await_load(self):
        wait_for(lambda: any(len(records(one)) > 4 for one in self.runs.glob("*/history.ndjson")),
                 LIMIT_S, "the load")

    def reply(self, body):
        (self.folder / "draft").write_text(json.dumps(body))
        (self.folder / "draft").rename(self.folder / "reply")

    def verdict(self):
        [file] = self.runs.glob("*/verdict.json")
        return json.loads(file.read_text())


class Slots(Stage):
    def test_wrong_key(self):
        for flags in (["--dry-run"], ["--repeat", 2], ["--series", "series"]):
            self.height.write_text("100")
            said = self.ends(self.start(TOOL, "run", self.experiment(OTHER_KEY), *flags), 2)
            self.assertIn("set `first_slot`", said)
            self.assertEqual(self.height.read_text(), "100")

    def test_wrong_key_at_second_url(self):
        plan = json.loads((self.folder / self.experiment(duration_s=600)).read_text())
        other = self.folder / "other"
        other.mkdir()
        (other / "height").write_text("8")
        self.start("env", "-C", other, *plan["parts"]["signer"]["command"][:-2], self.tap,
                   OTHER_KEY, stdout=subprocess.DEVNULL)
        wait_for(lambda: connects(self.tap), LIMIT_S, "the other signer")
        request = plan["signing"]["request"]
        request["urls"] = [request.pop("url"), f"http://127.0.0.1:{self.tap}/sign"]
        (self.folder / "e.yaml").write_text(json.dumps(plan))
        self.assertIn("URL 2 of `urls`", self.ends(self.start(TOOL, "run", "e.yaml"), 1))
        self.assertLess(int((other / "height").read_text()), 1000)

    def test_right_key(self):
        self.ends(self.start(TOOL, "run", self.experiment(), "--dry-run"), 0)
        self.assertEqual(self.height.read_text(), "1")
        self.ends(self.start(TOOL, "run", "e.yaml", "--repeat", 2), 0)
        self.assertLess(int(self.height.read_text()), 1000)
        plan = json.loads((self.folder / "e.yaml").read_text())
        plan["signing"]["first_slot"] = 5000
        (self.folder / "e.yaml").write_text(json.dumps(plan))
        self.ends(self.start(TOOL, "run", "e.yaml", "--repeat", 2), 0)
        self.assertIn(int(self.height.read_text()), range(5000, 6000))

    def test_series_after_a_crash(self):
        words = [TOOL, "run", self.experiment(), "--series", "series"]
        run = self.start(*words, "--duration", 600)
        self.await_load()
        [file] = self.folder.glob("series/signatures-*/*.ndjson")
        run.terminate()
        self.ends(run, 2)
        # As if the tool had died with its last requests in flight.
        lines = file.read_text().splitlines(keepends=True)
        file.write_text("".join([lines[0], *(one for one in lines[1:-2] if "totals" in one)]))
        self.ends(self.start(*words), 0)


class HangUp(Stage):
    def expect_cleanup(self):
        self.assertIn("interrupted", [one["code"] for one in reasons_of(self.verdict())])
        self.assertFalse(connects(self.port))

    def test_closed_terminal(self):
        ours, theirs = pty.openpty()
        run = self.start("env", "--default-signal=HUP", TOOL, "run",
                         self.experiment(duration_s=600), "--repeat", 2,
                         stdout=theirs, stderr=theirs)
        os.close(theirs)
        self.await_load()
        os.close(ours)
        wait_for(lambda: run.send_signal(signal.SIGHUP) or run.poll() is not None, LIMIT_S,
                 "the end")  # no SIGHUP counts as a second signal
        self.assertEqual(run.returncode, 2)
        self.expect_cleanup()

    def test_closed_pipe(self):
        run = self.start("env", "--default-signal=HUP", TOOL, "run",
                         self.experiment(duration_s=600))
        self.await_load()
        run.stdout.close()
        self.assertEqual(run.wait(LIMIT_S), 2)
        self.expect_cleanup()

    def test_nohup(self):
        run = self.start("nohup", TOOL, "run", self.experiment(duration_s=3))
        self.await_load()
        run.stdout.close()
        run.send_signal(signal.SIGHUP)
        run.wait(LIMIT_S)
        self.assertEqual(self.verdict()["verdict"], "pass")


class Locks(Stage):
    def test_two_runs(self):
        words = [TOOL, "run", self.experiment(), "--repeat", 2]
        both = [self.start(*words) for _ in range(2)]
        said = {run.communicate(timeout=LIMIT_S)[0]: run.returncode for run in both}
        self.assertCountEqual(said.values(), [0, 2], said)
        self.assertIn(f"another run is using 127.0.0.1:{self.port}", max(said, key=said.get))

    @unittest.skipUnless(os.geteuid() == 0, "it needs root")
    def test_taps_in_two_namespaces(self):
        listen = f"127.0.0.1:{self.tap}"
        words = [TOOL, "tap", "serve", listen, f"127.0.0.1:{self.port}"]
        apart = self.start("unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh",
                           *words)
        self.assertIn("leads to", apart.stdout.readline())
        self.assertNotIn(listen, self.ends(self.start(TOOL, "tap", "list"), 0))
        here = self.start(*words)
        self.assertIn("leads to", here.stdout.readline())
        self.ends(self.start(TOOL, "tap", "stop", listen), 0)
        self.ends(here, 0)
        self.assertIsNone(apart.poll())


@unittest.skipUnless(os.geteuid() == 0, "it needs root")
class FullDisk(Stage):
    def start_on_own_disk(self, experiment):
        self.runs.mkdir()
        holder = self.start("unshare", "--mount", "sh", "-c", "mount -t tmpfs -o size=1200m none "
                            "runs && echo mounted && exec sleep 600")
        self.assertEqual(holder.stdout.readline(), "mounted\n")
        self.inside = ["nsenter", f"--target={holder.pid}", "--mount", "--wd"]
        self.runs = pathlib.Path(f"/proc/{holder.pid}/cwd/runs")
        run = self.start(*self.inside, TOOL, "run", experiment, "--duration", 600)
        self.await_load()
        return run

    def fill(self, run, await_damage, result="inconclusive"):
        """The disk stays full until the tool has ended."""
        inside = self.inside
        # Stopped, the tool cannot end the run before the processes have met the full disk.
        run.send_signal(signal.SIGSTOP)
        self.addCleanup(run.send_signal, signal.SIGCONT)
        disk = os.statvfs(self.runs)
        size = (disk.f_blocks - disk.f_bfree) * disk.f_frsize + (1 << 20)
        self.ends(self.start(*inside, "mount", "-o", f"remount,size={size}", "runs"), 0)
        with contextlib.suppress(OSError):
            (self.runs / "ballast").write_bytes(bytes(4 << 20))
        await_damage()
        run.send_signal(signal.SIGCONT)
        self.assertIn("the disk is full", self.ends(run, 1 if result == "fail" else 2))
        verdict = self.verdict()
        self.assertEqual(verdict["verdict"], result)
        reasons = verdict["reasons"]
        self.assertIn("the disk is full", " ".join(reasons) if result == "fail" else reasons[0])
        self.ends(self.start(*inside, "mount", "-o", "remount,size=1200m", "runs"), 0)
        [folder] = self.runs.glob("2*")
        made = self.start(TOOL, "key", "new", "--key", "k.pem", stderr=None)
        trust = self.ends(made, 0).split()[1]
        self.ends(self.start(*inside, TOOL, "bundle", f"runs/{folder.name}", "--key", "k.pem",
                             "--out", "b.tar"), 0)
        for verifier in ([TOOL, "verify"], [sys.executable, "-B", ROOT / "tools/verify_bundle.py"]):
            self.ends(self.start(*verifier, "b.tar", "--trust", trust), 0)

    def test_own_system(self):
        def kill_signer():
            with contextlib.suppress(OSError):
                urllib.request.urlopen(f"http://127.0.0.1:{self.port}/sign", b"{}", LIMIT_S)
            wait_for(lambda: not connects(self.port), LIMIT_S, "the signer's exit")
        self.fill(self.start_on_own_disk(self.experiment()), kill_signer)

    def test_earlier_violation(self):
        run = self.start_on_own_disk(self.experiment())
        self.reply({"signature": "11" * 64})
        wait_for(lambda: any(self.runs.glob("*/logs/alarms.ndjson")), LIMIT_S, "the alarm")
        self.fill(run, lambda: None, "fail")

    def test_cluster(self):
        def await_exit():
            logs = self.runs.glob("*/work/tool-0.events.ndjson")
            pids = [one["pid"] for one in records(next(logs)) if one["event"] == "spawned"]
            wait_for(lambda: any((stat_of(pid) or "ZZ")[1] == "Z" for pid in pids), LIMIT_S,
                     "an exit")
        self.fill(self.start_on_own_disk(ROOT / "tests/live/run_sqlite.yaml"), await_exit)


class Memory(Stage):
    def test_response_beyond_a_limit(self):
        run = self.start(TOOL, "run", self.experiment(duration_s=600), preexec_fn=in_one_gib)
        self.await_load()
        self.reply([0] * 1_000_001)
        self.ends(run, 2)
        self.assertIn("exceeds 1000000 JSON values", " ".join(self.verdict()["reasons"]))

    def refuses(self, why, *words):
        self.assertIn(why, self.ends(self.start(TOOL, *words, preexec_fn=in_one_gib), 2))

    def test_large_files(self):
        member = tarfile.TarInfo("run/experiment.yaml")
        member.size = (256 << 20) + 1
        (self.folder / "header.tar").write_bytes(member.tobuf(tarfile.USTAR_FORMAT))
        self.refuses("exceed 256 MiB", "verify", "header.tar")

        values = b"[" + b"[]," * 2_000_000 + b"0]"
        member.name, member.size = "run/journal.json", len(values)
        (self.folder / "values.tar").write_bytes(member.tobuf(tarfile.USTAR_FORMAT) + values)
        self.refuses("4,000,000 JSON values", "verify", "values.tar")

        self.ends(self.start(TOOL, "key", "new", "--key", "k.pem"), 0)
        self.runs.mkdir()
        (self.runs / "events.ndjson").touch()
        (self.runs / "environment.json").touch()
        for name, why in (("events.ndjson", "exceeds 8 GiB"), ("environment.json", "256 MiB")):
            os.truncate(self.runs / name, 1 << 40)  # without blocks; reading it would take hours
            self.refuses(why, "bundle", "runs", "--key", "k.pem", "--out", "b.tar")
            os.truncate(self.runs / name, 0)


if __name__ == "__main__":
    main()
