"""The units of docs/deploy and the daemons' real ends: what passes is tried for ever, with growing
pauses, what is wrong stops at once, and a kill costs nothing.

Shows it by the units' own shell lines and, as root, under a systemd of this test's own
(systemd_root.py). Invariant: no process and no file of this machine is touched; `sleep` writes down
how long it was to take instead of taking it.
"""
import configparser
import json
import os
import pathlib
import shutil
import socket
import subprocess
import time
import unittest

import clean_root
import run_tool
import systemd_root
from run_tool import ROOT, fresh_runs, roulette
from units_pauses import TRIES

UNITS = sorted((ROOT / "docs/deploy").glob("*.service"))
DAEMONS = ("signer", "ledger", "coordinator")
TRY_AGAIN, MISSING, WRONG = 75, 2, 64
PAUSES = [1, 3, 7, 15, 31, 60, 60]


def service(unit):
    """Its [Service] section: the last value of each key, lines joined as systemd does."""
    reader = configparser.RawConfigParser(strict=False, delimiters="=", comment_prefixes="#")
    reader.optionxform = str
    reader.read_string(unit.read_text().replace("\\\n", " "))
    assert reader["Unit"]["StartLimitIntervalSec"] == "0", unit
    return reader["Service"]


def deployed(runs):
    """Folders of processes that could all run on this machine, by name."""
    out = runs / "out"
    done = roulette("deploy", out, "--hosts", "127.0.0.1,127.0.0.2", "--state-dir", runs / "state")
    assert done.returncode == 0, done.stderr
    return {folder.name: folder for folder in (out / "hosts").glob("*/*")}


def change(folder, **changes):
    file = folder / "config.json"
    file.write_text(json.dumps({**json.loads(file.read_text()), **changes}))


def daemon(name):
    return pathlib.Path(run_tool.TOOL).resolve().parent / f"roulette-{name.rsplit('-', 1)[0]}"


class Units(unittest.TestCase):
    def shell_line(self, unit, key):
        """What systemd would run: `$$` is a dollar, and no other is there."""
        line = service(unit)[key]
        self.assertTrue(line.startswith("-/bin/sh -c '") and line.endswith("'"), line)
        line = line[len("-/bin/sh -c '"):-1]
        self.assertNotIn("$", line.replace("$$", ""))
        return line.replace("$$", "$")

    def test_pauses(self):
        """Each unit's own lines: pauses grow, and end with a kill from outside and with time."""
        runs = fresh_runs("units-pauses")
        slept = runs / "slept"
        (runs / "sleep").write_text(f'#!/bin/sh\necho "$1" >>"{slept}"\n')
        (runs / "sleep").chmod(0o755)
        for unit in UNITS:
            folder = runs / unit.name
            folder.mkdir()
            lines = {key: self.shell_line(unit, key) for key in ("ExecStartPre", "ExecStopPost")}

            def ends(status, lines=lines, folder=folder):
                slept.write_text("")
                for key, extra in (("ExecStopPost", {"EXIT_STATUS": status}), ("ExecStartPre", {})):
                    done = subprocess.run(["/bin/sh", "-c", lines[key]], capture_output=True,
                                          timeout=10, env={"PATH": f"{runs}:/usr/bin:/bin",
                                                           "RUNTIME_DIRECTORY": folder, **extra})
                    self.assertEqual((done.returncode, done.stderr), (0, b""), unit.name)
                return [int(line) for line in slept.read_text().split()]
            self.assertEqual([ends("75")[0] for _ in PAUSES], PAUSES, unit.name)
            for asked in ("KILL", "TERM", "0"):
                self.assertEqual(ends(asked), [], (unit.name, asked))
            self.assertEqual([ends("75"), ends("70"), ends("SEGV")], [[1], [3], [7]], unit.name)
            old = time.time() - 180
            os.utime(folder / "pause", (old, old))
            self.assertEqual(ends("75"), [1], unit.name)

    def test_statuses(self):
        """What each daemon really ends with is what its unit means."""
        folders = deployed(fresh_runs("units-statuses"))
        for role in DAEMONS:
            name = f"{role}-0"
            unit = service(ROOT / f"docs/deploy/roulette-{role}@.service")
            never = {int(code) for code in unit["RestartPreventExitStatus"].split()}
            self.assertEqual(unit["Restart"], "always")

            def ends(code, words, name=name, most_bytes="unlimited"):
                done = subprocess.run(["prlimit", f"--fsize={most_bytes}", daemon(name), "--config",
                                       folders[name] / "config.json"],
                                      text=True, capture_output=True, timeout=30,
                                      stdin=subprocess.DEVNULL)
                self.assertEqual(done.returncode, code, done.stderr)
                self.assertIn(words, done.stderr)
                self.assertEqual(code in never, code != TRY_AGAIN)
            with socket.create_server(("127.0.0.1", 0)) as taken:
                change(folders[name], listen=f"127.0.0.1:{taken.getsockname()[1]}")
                ends(TRY_AGAIN, "cannot listen on")
            config = json.loads((folders[name] / "config.json").read_text())
            shutil.rmtree(config["folder"], ignore_errors=True)
            ends(TRY_AGAIN, "File too large", most_bytes=0)  # as a full disk, without one
            (folders[name] / "cert.pem").rename(folders[name] / "cert.gone")
            ends(MISSING, "cert.pem")
            change(folders[name], no_such_key=1)
            ends(WRONG, "no_such_key: unknown key")

    # ---- under systemd, as the package installs them ----

    def boot(self, name, script, prepare=lambda inside: None):
        runs = fresh_runs(name)
        prepare(runs / "inside")
        return systemd_root.run_script(self, runs, clean_root.packed(), script)

    def test_systemd(self):
        def prepare(inside):
            inside.mkdir()
            folders = deployed(inside)
            change(folders["ledger-0"], no_such_key=1)
        seen = self.boot("units-systemd", "units_pauses.py", prepare)
        print(json.dumps(seen))
        killed, taken, wrong = seen["killed"], seen["taken"], seen["wrong"]
        self.assertEqual(killed["ActiveState"], "active", seen)
        self.assertEqual(killed["NRestarts"], "3", seen)
        self.assertEqual(seen["slept_by_killed"], [])
        self.assertGreaterEqual(int(taken["NRestarts"]), TRIES, seen)
        self.assertEqual(taken["ExecMainStatus"], str(TRY_AGAIN), seen)
        self.assertEqual(seen["slept"][:len(PAUSES)], PAUSES, seen)
        self.assertEqual(seen["freed"]["ActiveState"], "active", seen)
        self.assertEqual((wrong["ActiveState"], wrong["NRestarts"], wrong["ExecMainStatus"]),
                         ("failed", "0", str(WRONG)), seen)

    def test_killed_signer_signs(self):
        seen = self.boot("units-cluster", "units_cluster.py")
        self.assertGreaterEqual(seen["restarts"], 1, seen)
        self.assertGreaterEqual(seen["paid_after"], 5, seen)


if __name__ == "__main__":
    run_tool.main()
