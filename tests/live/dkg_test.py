"""A key that nobody dealt: a cluster makes it and pays, and processes killed while they make it end
with one key.

Invariant: only processes started here are killed, by their handles; a signer's files are judged by
what the signers do with them.
"""
import contextlib
import json
import pathlib
import random
import shutil
import subprocess
import time
import unittest

import run_tool
from run_tool import Tool, fresh_runs, roulette, run_folder

BIN = pathlib.Path(run_tool.TOOL).resolve().parent
SIGNERS = 5
KILLS = 25
OTHERS_WAIT_S = 5


class Ceremony(contextlib.ExitStack):
    """The signers' and the coordinator's commands on the files of a cluster that has ended.
    `configs`: of others than its first key's making."""

    def __init__(self, work, signers=SIGNERS, configs=None):
        super().__init__()
        self.work, self.running, self.kills = work, {}, 0
        configs = configs or {f"signer-{i}": work / f"signer-{i}/config.json"
                              for i in range(signers)} | {
                                  "coordinator-0": work / "coordinator-0/ceremony.json"}
        self.commands = {name: [BIN / f"roulette-{name.split('-')[0]}", "ceremony", "--config",
                                config] for name, config in configs.items()}
        shown = subprocess.run([BIN / "roulette-signer", "members", "--config",
                                configs["signer-0"]], capture_output=True, check=True, timeout=60)
        for name in (name for name in configs if name.startswith("signer-")):
            self.commands[name] += ["--members-hash", json.loads(shown.stdout)["members_hash"]]

    def start(self, name, control=None):
        """`control`: a socket of the process' own end (docs/reference/records.md)."""
        command, passed = self.commands[name], []
        if control:
            passed = [control.fileno()]
            command = [*command, "--control-fd", str(passed[0])]
        with open(self.work / name / "ceremony.log", "a") as log:
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                       pass_fds=passed)
        self.callback(lambda: (process.kill(), process.wait(10)))
        self.running[name] = process

    def kill(self, name):
        self.running[name].kill()
        self.running[name].wait(10)
        self.kills += 1

    def finish(self):
        """Everybody, until all have left in order; who left is started again for those that still
        wait a while later, as an operator would."""
        since = [time.monotonic()]

        def done():
            codes = {name: process.poll() for name, process in self.running.items()}
            assert not any(codes.values()), (codes, self.words())
            if None not in codes.values():
                return True
            if 0 in codes.values() and time.monotonic() - since[0] > OTHERS_WAIT_S:
                for name in (n for n, code in codes.items() if code is not None):
                    self.start(name)
            if 0 not in codes.values() or time.monotonic() - since[0] > OTHERS_WAIT_S:
                since[0] = time.monotonic()
            return False
        run_tool.wait_for(done, 60, "every member has the key")

    def words(self):
        return {name: (self.work / name / "ceremony.log").read_text()[-600:]
                for name in self.commands}


class Dkg(unittest.TestCase):
    def up(self, runs):
        """A cluster whose signers made its key, after one payment; its folder when it has ended."""
        with Tool(runs, "up", "--json", "--keys", "dkg", "--signers", SIGNERS, "--threshold", 3,
                  "--runs", runs) as tool:
            def ready():
                self.assertFalse(tool.ended(), tool.errors())
                return tool.out_path.read_text().endswith("\n")
            run_tool.wait_for(ready, 90, "one line when ready")
            run = run_folder(runs)
            paid = roulette("pay", "--run", run, "--json")
            self.assertEqual(paid.returncode, 0, paid.stderr)
            self.restore(run / "work", 0, 2, "another process is using this folder: stop it first")
            tool.process.terminate()
            self.assertEqual(tool.wait(60), 0, tool.errors())
        return run

    def recovery(self, work):
        return {(work / f"signer-{i}/recovery.bin").read_bytes() for i in range(SIGNERS)}

    def restore(self, work, signer, code, words, *flags):
        done = subprocess.run([BIN / "roulette-signer", "restore", "--config",
                               work / f"signer-{signer}/config.json", *flags],
                              capture_output=True, text=True, timeout=60)
        self.assertEqual(done.returncode, code, done.stderr)
        self.assertIn(words, done.stdout + done.stderr)

    def comes_back_alone(self, work):
        """By host key and recovery data alone; nothing that is there is written over."""
        home, secrets = work / "signer-1", work.parent / "secrets"
        share, journal, group = (home / name for name in ("share.sealed", "journal.sqlite",
                                                          "group.json"))
        kept = {path: path.read_bytes() for path in (share, group)}
        self.restore(work, 1, 0, '"was_there":true')
        share.write_bytes((work / "signer-2/share.sealed").read_bytes())
        self.restore(work, 1, 2, "a share already exists and cannot be decrypted")
        share.unlink()
        stored = json.loads(group.read_text())
        group.write_text(json.dumps({**stored, "scheme": stored["scheme"][:-1]}))
        self.restore(work, 1, 2, "is not a valid group file")
        for path in (group, home / "recovery.bin", secrets / "signer-1.share-key"):
            path.unlink()
        self.restore(work, 1, 2, "copy it from another member")
        other = ("--recovery", work / "signer-2/recovery.bin")
        journal.rename(home / "kept.sqlite")
        self.restore(work, 1, 2, "could sign a conflicting transaction", *other)
        self.assertFalse(share.exists())
        (home / "kept.sqlite").rename(journal)
        self.restore(work, 1, 0, '"was_there":false', *other)
        self.assertEqual(group.read_bytes(), kept[group])
        self.assertNotEqual(share.read_bytes(), kept[share], "sealed under a new key")
        now = share.read_bytes()
        self.restore(work, 1, 0, '"was_there":true', *other)
        self.assertEqual(share.read_bytes(), now)
        shutil.copy(work / "signer-2/recovery.bin", home)

    def test_key(self):
        runs = fresh_runs("dkg")
        work = self.up(runs) / "work"
        self.assertEqual(len(self.recovery(work)), 1, "all hold the data of one key")
        first = json.loads((work / "group.json").read_text())
        self.comes_back_alone(work)

        # The same signers make another key, killed all the while.
        for i in range(SIGNERS):
            for name in ("share.sealed", "recovery.bin", "group.json"):
                (work / f"signer-{i}" / name).unlink()
        (work / "group.json").unlink()
        chance = random.Random(7)
        with Ceremony(work) as ceremony:
            for name in ceremony.commands:
                ceremony.start(name)
            while ceremony.kills < KILLS:
                time.sleep(chance.random() * 0.12)
                name = chance.choice(sorted(ceremony.commands))
                if ceremony.running[name].poll() is None:
                    ceremony.kill(name)
                ceremony.start(name)
            ceremony.finish()
            said = ceremony.words()["coordinator-0"]
        self.assertEqual(len(self.recovery(work)), 1, "one key, whatever died")
        second = json.loads((work / "group.json").read_text())
        self.assertNotEqual(first["threshold_key"], second["threshold_key"])
        self.assertIn(second["threshold_key"], said)

        # A signer that lost share and data has them again from the others, by its host key.
        for name in ("share.sealed", "recovery.bin", "group.json"):
            (work / "signer-2" / name).unlink()
        with Ceremony(work) as ceremony:
            for name in ceremony.commands:
                ceremony.start(name)
            ceremony.finish()
        self.assertEqual(len(self.recovery(work)), 1)
        self.assertTrue((work / "signer-2/share.sealed").exists())
        self.assertEqual(second, json.loads((work / "group.json").read_text()))

        # A coordinator that knows another key, or other members, stands still and says why.
        self.refuses(work, "has a key that no member holds", forget=True)
        settings = work / "coordinator-0/ceremony.json"
        stored = json.loads(settings.read_text())
        members = json.loads((settings.parent / stored["members"]).read_text())
        other = work / "other-members.json"
        other.write_text(json.dumps({**members, "threshold": 4}))
        settings.write_text(json.dumps({**stored, "members": str(other)}))
        self.refuses(work, "its members file differs from the coordinator's")

    def refuses(self, work, words, forget=False):
        kept = self.recovery(work)
        if forget:
            for i in range(SIGNERS):
                for name in ("share.sealed", "recovery.bin", "group.json"):
                    (work / f"signer-{i}" / name).rename(work / f"signer-{i}" / f"{name}.kept")
        with Ceremony(work) as ceremony:
            for name in ceremony.commands:
                ceremony.start(name)
            self.assertEqual(ceremony.running["coordinator-0"].wait(30), 2, ceremony.words())
            self.assertIn(words, ceremony.words()["coordinator-0"])
        if forget:
            self.assertEqual(list(work.glob("signer-*/recovery.bin")), [], "another key was made")
            for path in work.glob("signer-*/*.kept"):
                path.rename(path.with_suffix(""))
        self.assertEqual(self.recovery(work), kept)

    def test_refused(self):
        """What does not go together is named."""
        runs = fresh_runs("dkg-refused")
        for flags, word in ((["--keys", "dkg", "--scheme", "musig2"], "requires scheme frost"),
                            (["--keys", "dkg", "--scheme", "dkls"], "requires scheme frost"),
                            (["--keys", "dkg", "--vault", "token"], "set vault to file"),
                            (["--keys", "mine"], "dealt or dkg")):
            done = roulette("up", "--runs", runs, *flags)
            self.assertEqual(done.returncode, 64, done.stderr)
            self.assertIn(word, done.stderr)


if __name__ == "__main__":
    run_tool.main()
