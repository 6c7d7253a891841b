"""The tool's words without a cluster: lists, refusals, exit codes, schedules.

Invariant: nothing here starts a process but the tool itself; a refusal names what is wrong, a
wrong file also the line.
"""
import fcntl
import json
import os
import pathlib
import re
import shutil
import subprocess
import unittest
from xml.etree import ElementTree

import manual_test
import run_tool
from run_tool import EXPERIMENT, fresh_runs, roulette

TEXT = EXPERIMENT.read_text()
ADDRESS = "bcrt1qf4yz762gds4wuw73cxf943u30xln26am5zf9tr"


def next_words(done):
    """What a command says to type next."""
    return re.search("^next: (.*)$", done.stdout, re.MULTILINE).group(1)


class Cli(unittest.TestCase):
    def test_killpoints(self):
        done = roulette("killpoints", "--json")
        self.assertEqual(done.returncode, 0)
        points = json.loads(done.stdout)
        self.assertIsInstance(points, list)
        self.assertGreaterEqual(len(points), 40)
        self.assertEqual(len({p["point"] for p in points}), len(points), "each once")
        for point in points:
            self.assertEqual(set(point), {"point", "role", "effect", "subject", "when"})
            parts = [point["role"], point["effect"], point["subject"], point["when"]]
            self.assertEqual(point["point"], ".".join(part for part in parts if part))
        self.assertEqual(roulette("killpoints").stdout.split(), [p["point"] for p in points])

    def test_provisioning_wants_the_ledger(self):
        """A source whose journal went back shows in a replica's export only."""
        signer = pathlib.Path(run_tool.TOOL).parent / "roulette-signer"
        told = [signer, "reprovision", "--config", "none.json", "--previous-epoch", "1",
                "--from", "none.ndjson"]
        for more in ([], ["--ledger", "none.ndjson", "--without-ledger"]):
            done = subprocess.run(told + more, capture_output=True, text=True, timeout=20)
            self.assertEqual(done.returncode, 64, done.stderr)
            self.assertIn("--without-ledger", done.stderr)
        done = subprocess.run(told + ["--without-ledger"], capture_output=True, text=True,
                              timeout=20)
        self.assertNotIn("--without-ledger", done.stderr, "then its file is missing")
        self.assertNotEqual(done.returncode, 0)

    def refused(self, folder, name, old, new, words, after=""):
        """The file with `old` replaced is refused with 64, the line of the change and the words."""
        self.assertEqual(TEXT.count(old), 1, old)
        path = folder / f"{name}.yaml"
        path.write_text(TEXT.replace(old, new))
        marked = after or new
        line = next(i for i, text in enumerate(path.read_text().splitlines(), 1) if marked in text)
        done = roulette("run", path, "--runs", folder / "runs")
        self.assertEqual(done.returncode, 64, f"{name}: {done.stderr}")
        self.assertIn(f"{path}:{line}: ", done.stderr, name)
        self.assertIn(words, done.stderr, name)
        self.assertFalse((folder / "runs").exists(), f"{name}: a run folder was made")
        self.assertEqual(done.stdout, "")

    def test_wrong_files(self):
        folder = fresh_runs("wrong-files")
        self.refused(folder, "unknown key", "seed: 3", "sede: 3", "sede")
        self.refused(folder, "t > n", "threshold: 2", "threshold: 4", "threshold")
        self.refused(folder, "2t <= n", "signers: 3, threshold: 2", "signers: 4, threshold: 2",
                     "2t > n")
        self.refused(folder, "victims", "{role: ledger}, trigger: {at_ms: 6500}",
                         "{role: ledger, mode: fixed, value: 4}, trigger: {at_ms: 6500}",
                     "4 victims")
        self.refused(folder, "point", "signer.persist.signing_record.after",
                     "signer.persist.signing_record.afterwards", "unknown point")
        self.refused(folder, "invariant", "require: [no-duplicate-payment",
                     "require: [no-such-invariant", "no-such-invariant")
        self.refused(folder, "twice", "    seed: 3\n", "    seed: 3\n    seed: 4\n", "seed",
                     after="seed: 4")
        self.refused(folder, "type", "signers: 3", "signers: three", "three")
        missing = roulette("run", folder / "none.yaml", "--runs", folder / "runs")
        self.assertEqual(missing.returncode, 64)
        self.assertIn("none.yaml", missing.stderr)

    def test_suites(self):
        """A folder is a suite: checked whole before its first run, one row each at its end."""
        folder = fresh_runs("suite")
        (folder / "compare-schemes.yaml").write_text("for roulette compare")
        for name in ("first", "second"):
            (folder / f"{name}.yaml").write_text(TEXT)
        nothing = ["run", folder, "--etcd", "/nonexistent", "--runs", folder / "runs"]
        done = roulette(*nothing, "--junit", folder / "runs.xml")
        cases = ElementTree.parse(folder / "runs.xml").findall(".//testcase")
        self.assertEqual([case[0].tag for case in cases], ["error"] * 3)  # the command, each run
        self.assertEqual(done.returncode, 2, done.stderr)
        *table, last = done.stderr[done.stderr.index("\nexperiment "):].splitlines()[2:]
        self.assertRegex(last, "^cleanup: .*left: nothing$")
        rows = [line.split()[:2] for line in table if line]
        self.assertEqual(rows, [["first.yaml", "none"], ["second.yaml", "none"]])
        (folder / "third.yaml").write_text(TEXT.replace("seed: 3", "sede: 3"))
        done = roulette(*nothing)
        self.assertEqual(done.returncode, 64, done.stderr)
        self.assertIn("sede", done.stderr)
        self.assertNotIn("/nonexistent", done.stderr, "the first one was tried all the same")
        shipped = run_tool.ROOT / "chaos" / "experiments"
        done = roulette("run", "--dry-run", shipped)
        self.assertEqual(done.returncode, 0, done.stderr)
        files = [f for f in shipped.glob("*.yaml") if not f.name.startswith("compare-")]
        self.assertEqual(done.stdout.count("schedule_hash "), len(files))

    def test_wrong_flags(self):
        for arguments in (["run"], ["run", EXPERIMENT, "--sede", 1], ["run", EXPERIMENT, "--seed",
                          "x"], ["spin"], [], ["killpoints", "--xml"], ["up", "--signers", "x"],
                          ["run", EXPERIMENT, "--duration", 3], ["run", EXPERIMENT, "--duration",
                          0], ["up", "--signers", 4, "--threshold", 2], ["up", "--signers", 2],
                          ["up", "--coordinators", 0], ["up", "--block-interval-ms", 0]):
            done = roulette(*arguments, timeout=20)
            self.assertEqual(done.returncode, 64, f"{arguments}: {done.stderr}")
            self.assertNotEqual(done.stderr, "", arguments)
            self.assertEqual(done.stdout, "", arguments)
        self.assertEqual(roulette("--help").returncode, 0)
        self.assertEqual(roulette("run", "--help").returncode, 0)
        self.assertEqual(roulette("version").returncode, 0)
        self.assertIn("roulette", json.loads(roulette("version", "--json").stdout))

    def test_every_number(self):
        """`--help` ends a command behind its flags: a number is read, and nothing starts."""
        tried = 0
        for words in manual_test.all_commands():
            for flag, value, _ in manual_test.options_of(*words):
                if value not in manual_test.NUMBERS:
                    continue
                tried += 1
                hexadecimal = roulette(*words, flag, "0x10", "--help")
                self.assertEqual(hexadecimal.returncode, 64, (words, flag))
                self.assertIn(f"{flag}: '0x10' is not", hexadecimal.stderr, words)
                eight = roulette(*words, flag, "008", "--help")  # in octal there is no 8
                bounds = re.search("'008' is not a whole number from ([0-9]+) to ([0-9]+)",
                                   eight.stderr)
                if bounds:
                    self.assertFalse(int(bounds[1]) <= 8 <= int(bounds[2]), eight.stderr)
                else:
                    self.assertEqual(eight.returncode, 0, (words, flag, eight.stderr))
        self.assertGreater(tried, 35)

    def sign(self, folder, amount, address=ADDRESS):
        done = roulette("client-signature", "--key-file", folder / "client.pem", "--cluster",
                        "ab" * 16, "--idempotency-key", "K", "--account", "alice", "--address",
                        address, "--amount-sat", amount)
        return done.returncode, done.stdout, done.stderr

    def test_amounts_and_addresses(self):
        """What is signed is what was typed: 0050000 is no 20480, a URI is its address."""
        folder = fresh_runs("client-signature")
        self.assertEqual(roulette("key", "new", "--key", folder / "client.pem").returncode, 0)
        code, signed, errors = self.sign(folder, "50000")
        self.assertEqual(code, 0, errors)
        self.assertEqual(self.sign(folder, "0050000")[:2], (0, signed))
        self.assertNotEqual(self.sign(folder, "20480")[1], signed)
        for uri in (f"bitcoin:{ADDRESS}", f"bitcoin:{ADDRESS}?amount=0.0005&label=x",
                    f"BITCOIN:{ADDRESS.upper()}?AMOUNT=0.0005"):
            self.assertEqual(self.sign(folder, "50000", uri)[:2], (0, signed), uri)
        for amount, address, named in (
                ("50000", f"bitcoin:{ADDRESS}?amount=0.005", "500000"),
                ("50000", f"bitcoin:{ADDRESS}?req-x=1", "req-x"), ("0", ADDRESS, "'0'"),
                ("2100000000000001", ADDRESS, "2100000000000000"), ("5e4", ADDRESS, "'5e4'"),
                ("50,000", ADDRESS, "'50,000'"), ("50000", ADDRESS[:-1], "--address")):
            code, signed, errors = self.sign(folder, amount, address)
            self.assertEqual((code, signed), (64, ""), (amount, address))
            self.assertIn(named, errors)

    def test_unknown_words(self):
        for words, named, meant in (
                (["spin"], "'spin'", ""), (["bundel", "runs/x"], "'bundel'", "bundle"),
                (["client"], "'client'", "client-signature"), (["key", "nwe"], "'nwe'", "new"),
                (["run", EXPERIMENT, "--sede", 1], "'--sede'", "--seed"),
                (["run", "--sede=1"], "'--sede'", "--seed"), (["--verison"], "'--verison'",
                                                               "--version"),
                (["judge", "runs/a", "runs/b"], "'runs/b'", "")):
            done = roulette(*words, timeout=20)
            self.assertEqual(done.returncode, 64, done.stderr)
            self.assertIn(named, done.stderr)
            self.assertIn("--help`", done.stderr)
            self.assertEqual(re.findall("did you mean ([^?]+)", done.stderr), [meant] * bool(meant),
                             done.stderr)

    def test_flags_that_go_together(self):
        for words, said in ((["compare", "none.yaml", "--csv", "--json"], "excludes"),
                            (["matrix"], "--live or --sim"),
                            (["deploy", "out", "--passphrase-fd", 0], "requires --hosts"),
                            (["bench", "step"], "'step' is not one of steps, signing, service"),
                            (["clean", "--keep", 1, "--keep", 2], "--keep"),
                            (["key"], "roulette key --help")):
            done = roulette(*words, timeout=20)
            self.assertEqual((done.returncode, done.stdout), (64, ""), words)
            self.assertIn(said, done.stderr)

    def test_init(self):
        file = fresh_runs("init") / "mine.yaml"
        done = roulette("init", file)
        self.assertEqual(done.returncode, 0, done.stderr)
        dry = roulette("run", file, "--dry-run")
        self.assertEqual(dry.returncode, 0, dry.stderr)
        file.write_text("mine")
        self.assertEqual(roulette("init", file).returncode, 64)
        self.assertEqual(file.read_text(), "mine")
        nowhere = roulette("init", file.parent / "no-folder" / "mine.yaml")
        self.assertEqual(nowhere.returncode, 2)
        self.assertIn("No such file", nowhere.stderr)
        said = subprocess.run(next_words(done), shell=True, capture_output=True, timeout=60)
        self.assertEqual(said.returncode, 64, "it is to run the file, which is spoilt by now")
        self.assertIn(str(file).encode(), said.stderr)

    def test_clean(self):
        runs = fresh_runs("clean")

        def run(number, verdict="pass", work=False):
            folder = runs / f"2026112{number}T000000Z-story-00a{number}"
            folder.mkdir()
            (folder / "events.ndjson").write_text("{}\n")
            (folder / "verdict.json").write_text(json.dumps({"verdict": verdict}))
            if work:
                (folder / "work").mkdir()
            return folder
        old, failed, used, newest = run(1), run(2, "fail"), run(3, work=True), run(4)
        other, empty = runs / "notes", runs / "20261121T000000Z-story-ffff"
        other.mkdir(), empty.mkdir()
        outside = fresh_runs("clean-outside")
        link = runs / "20261120T000000Z-story-0001"
        (outside / "events.ndjson").write_text("{}\n")
        link.symlink_to(outside)
        with open(used / "work/lock", "w", encoding="utf-8") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            said = roulette("clean", "--runs", runs, "--keep", 1)
            self.assertEqual(said.returncode, 0, said.stderr)
            self.assertIn("1 of 4 run folders", said.stdout)
            self.assertIn("nothing was deleted", said.stdout)
            self.assertTrue(old.exists())
            done = roulette("clean", "--runs", runs, "--keep", 1, "--yes")
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual([f.exists() for f in (old, failed, used, newest)],
                             [False, True, True, True], done.stdout)
            self.assertIn("in use", done.stdout)
        done = roulette("clean", "--runs", runs, "--keep", 0, "--failed", "--yes")
        self.assertEqual([f.exists() for f in (failed, used, newest)], [False] * 3, done.stdout)
        self.assertTrue(other.exists() and empty.exists() and link.is_symlink())
        self.assertTrue((outside / "events.ndjson").exists())
        self.assertEqual(roulette("clean", "--runs", runs / "none").returncode, 2)

    def test_preflight(self):
        folder = fresh_runs("preflight")
        plain = folder / "plain-file"
        plain.write_text("")
        nowhere = pathlib.Path("/nonexistent")
        for command in (["run", EXPERIMENT], ["up"]):
            for flags, words in ((["--etcd", nowhere], "etcd"), (["--bitcoind", nowhere],
                                 "bitcoind"), (["--etcd", plain], "etcd")):
                runs = folder / "runs"
                done = roulette(*command, *flags, "--runs", runs)
                self.assertEqual(done.returncode, 2, done.stderr)
                self.assertIn(words, done.stderr)
                self.assertIn(str(flags[1]), done.stderr)
                self.assertFalse(runs.exists(), "a run folder was made before the pre-flight")
            for runs, named in ((plain / "inside", plain), ("/proc/nothing-here",) * 2):
                done = roulette(*command, "--runs", runs)
                self.assertEqual(done.returncode, 2, done.stderr)
                self.assertIn(str(named), done.stderr)
        for command in (["run", EXPERIMENT], ["up"]):
            done = roulette(*command, "--runs", "")
            self.assertEqual(done.returncode, 64, done.stderr)
            self.assertIn("--runs", done.stderr)
        self.assertEqual(roulette("judge", folder / "no-run").returncode, 2)
        self.assertEqual(roulette("doctor", "--runs", folder, "--etcd", nowhere).returncode, 2)
        done = roulette("doctor", "--runs", folder, "--json")
        self.assertEqual((done.returncode, json.loads(done.stdout)["ready"]), (0, True))

    def test_help_builds_nothing(self):
        """In a tree whose set-up would be seen."""
        tree = fresh_runs("help")
        shutil.copytree(run_tool.ROOT / "tools", tree / "tools")
        setup = tree / "tools/setup"
        setup.write_text("#!/bin/sh\necho set up >&2\nexit 2\n")
        for words in (["tools/run"], ["tools/report"], ["tools/test-report"]):
            for flag in ("--help", "-h"):
                done = subprocess.run([tree / words[0], flag], text=True, capture_output=True,
                                      timeout=20, stdin=subprocess.DEVNULL)
                self.assertEqual((done.returncode, done.stderr), (0, ""), words)
                self.assertIn(f"{words[0]} ", done.stdout)
        self.assertEqual([f.name for f in tree.iterdir()], ["tools"])

    def test_mirror_of_debian(self):
        """`apt-get` is a stand-in that knows only the mirror in $KNOWN, as on Ubuntu."""
        folder = fresh_runs("mirror")
        for name, text in {
                "package/DEBIAN/control": "Package: debootstrap\nVersion: 1\nArchitecture: all\n"
                                          "Maintainer: none\nDescription: none\n",
                "package/usr/sbin/debootstrap": 'DEF_MIRROR="file:/default"\n',
                "apt-get": '#!/bin/sh\n[ "$1" != indextargets ] || exec printf %s "$KNOWN"\n'
                           f'exec dpkg-deb --build "{folder}/package" debootstrap_1_all.deb\n'
        }.items():
            (folder / name).parent.mkdir(mode=0o755, parents=True, exist_ok=True)
            (folder / name).write_text(text)
            (folder / name).chmod(0o755)
        for known, expected in (("file:/own", "file:/own\n"), ("", "file:/default\n")):
            found = subprocess.check_output(
                ["bash", "-c", ". tools/debian_suite.sh; debian_mirror"], cwd=run_tool.ROOT,
                env={"PATH": f"{folder}:{os.environ['PATH']}", "KNOWN": known}, text=True)
            self.assertEqual(found, expected)

    def test_run_script(self):
        """In a new checkout it builds once, runs the default file, and returns its exit code."""
        tree = fresh_runs("checkout")
        (tree / "tools").mkdir()
        for name in ("run", "usage.sh"):
            shutil.copy(run_tool.ROOT / "tools" / name, tree / "tools")
        (tree / "tools/setup").write_text("#!/bin/sh\n")
        (tree / "tools/setup").chmod(0o755)
        (tree / "tools/build.sh").write_text(
            'release_build() {\n  echo "built $*" >&2\n  mkdir -p build/release/bin\n'
            f'  for one; do ln -s "{pathlib.Path(run_tool.TOOL).parent}/$one" '
            'build/release/bin/; done\n}\n')
        experiment = tree / "chaos/experiments/mid-round-kills.yaml"
        experiment.parent.mkdir(parents=True)
        experiment.write_text("nothing: 1\n")
        done = subprocess.run([tree / "tools/run"], text=True, capture_output=True, timeout=60,
                              stdin=subprocess.DEVNULL)
        self.assertEqual(done.returncode, 64, done.stderr)
        told = [line for line in done.stderr.splitlines() if "built" in line or "error" in line]
        self.assertEqual(len(told), 2, done.stderr)
        self.assertEqual(told[0], "built roulette roulette-signer roulette-coordinator "
                                  "roulette-ledger faulty_token")
        self.assertIn("mid-round-kills.yaml", told[1])

    def test_programs_from_elsewhere(self):
        """--bitcoind takes a node of any set-up, by path or by name; a wrong one is named."""
        folder = fresh_runs("elsewhere")
        *loader, path = run_tool.program("bitcoind")
        plain = folder / "bin" / "my-node"  # one that needs no loader of ours
        plain.parent.mkdir()
        words = " ".join(f"'{word}'" for word in [*loader, path])
        plain.write_text(f"#!/bin/sh\nexec {words} \"$@\"\n")
        plain.chmod(0o755)

        def doctor(*flags):
            done = subprocess.run([run_tool.TOOL, "doctor", "--runs", folder, "--json", *flags],
                                  text=True, capture_output=True, timeout=60,
                                  env=dict(os.environ, PATH=f"{plain.parent}:{os.environ['PATH']}"))
            return done.returncode, json.loads(done.stdout)["findings"]
        for given in (plain, "my-node", path, os.path.relpath(path)):
            code, findings = doctor("--bitcoind", given)
            self.assertEqual(code, 0, (given, findings))
            node, = [f["detail"] for f in findings if f["what"] == "bitcoind"]
            self.assertIn("Bitcoin", node)
        cli = run_tool.program("bitcoin-cli")[-1]
        for flag, wrong, says in (("--bitcoind", "/bin/true", "GNU coreutils"),
                                  ("--bitcoind", cli, "is not a working bitcoind"),
                                  ("--bitcoind", "no-such-node", "not an executable file"),
                                  ("--etcd", plain, "is not a working etcd")):
            code, findings = doctor(flag, wrong)
            missing, = [f["detail"] for f in findings if not f["ok"] and f["needed"]]
            self.assertEqual(code, 2)
            self.assertIn(str(wrong), missing)
            self.assertIn(says, missing)

        # What is too old for one node, and for two.
        for version, ready, ok in (("0.20.1", 2, False), ("0.21.0.0", 2, False),
                                   ("0.21.1.0", 0, False), ("27.2.0", 0, False),
                                   ("28.0.0", 0, True), ("30.99.0-1f2e3d", 0, True)):
            plain.write_text(f"#!/bin/sh\necho 'Bitcoin Core daemon version v{version}'\n")
            code, findings = doctor("--bitcoind", plain)
            node, = [f for f in findings if f["what"] == "bitcoind"]
            self.assertEqual((code, node["ok"]), (ready, ok), node)

    def test_apart(self):
        """Programs copied out of their build folder: what is not beside them is named as such."""
        folder = fresh_runs("apart")
        shutil.copytree(pathlib.Path(run_tool.TOOL).parent, folder / "a/b/bin")
        tool = folder / "a/b/bin/roulette"
        done = subprocess.run([tool, "report", folder], text=True, capture_output=True, timeout=60)
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertIn("--web", done.stderr)
        self.assertNotIn("node_modules", done.stderr)

    def test_schedules(self):
        shipped = run_tool.ROOT / "chaos/experiments/mid-round-kills.yaml"

        def schedule(*flags):
            done = roulette("run", shipped, "--dry-run", *flags)
            self.assertEqual(done.returncode, 0, done.stderr)
            return done.stdout
        first = schedule()
        self.assertEqual(first, schedule())
        self.assertEqual(first, schedule("--seed", 7))
        digest = first.splitlines()[-1]
        self.assertRegex(digest, "^schedule_hash [0-9a-f]{64}$")
        self.assertEqual(len({schedule("--seed", n).splitlines()[-1] for n in range(1, 9)}), 8)


if __name__ == "__main__":
    run_tool.main()
