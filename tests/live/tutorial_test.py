"""The tutorials of the manual, followed block by block as a reader would: with the installed
package, as an ordinary user, in an empty folder, and where no checkout is.

Every `sh` block is run and must exit with 0. Every line of a `text` block must be in the output of
the command before it; words with a digit may differ, and `...` stands for any text. A comment on
the line above a block changes that:
  <!-- test: exit code N -->
  <!-- test: keeps running -->    it runs in a terminal of its own, and is ready at its `text` block
  <!-- test: file NAME -->        the block is saved as a file
  <!-- test: not run -->          only for the installation, which this test does in its own way
"""
import os
import re
import shutil
import subprocess
import unittest

import clean_root
from ports import free_ports
from run_tool import PATIENCE, ROOT, fresh_runs, main, passes, wait_for

BLOCK = re.compile(r"^(?:<!-- test: ([^\n]*) -->\n)?```(\w*)\n(.*?)^```$", re.M | re.S)
PORTS = ("18443", "8080", "28443", "28500", "28080",
         "28101", "28102", "28103")  # replaced by free ones
USER = "4711:4711"  # without an account
# Keeps the root until its standard input ends.
INSTALLED = clean_root.MAKE_ROOT + r"""
mkdir -p root/home/user root/var/lib/roulette
mount --bind "$HOME_FOLDER" root/home/user
cp -r "$DEPS" root/var/lib/roulette/deps
mount --rbind /proc root/proc
mount --rbind /dev root/dev
mount -t tmpfs tmpfs root/tmp
chown -R "$OWNER" root/home/user
echo installed
exec cat
"""


def missing_lines(sample, output):
    """The lines of a page's sample that the real output does not have."""
    def pattern(line):
        words = [r"\S+" if re.search(r"\d", word) else re.escape(word)
                 for word in line.replace("+", " ").replace("...", " \0 ").split()]
        return r"^[ +]*" + " *".join(words).replace("\0", ".*") + " *$"
    return [line for line in sample.splitlines() if not re.search(pattern(line), output, re.M)]


def install(test, top, home):
    """Returns the words that run a command as the user, in home/empty."""
    environment = dict(os.environ, TOP=str(top), PACKAGE=str(clean_root.packed()), OWNER=USER,
                       HIDDEN=str(ROOT), HOME_FOLDER=str(home), DEPS=str(ROOT / ".deps"))
    holder = test.enterContext(subprocess.Popen(
        ["unshare", "--mount", "--propagation", "private", "sh", "-c", INSTALLED], cwd="/",
        env=environment, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
    test.assertIn("installed\n", holder.stdout)
    return ["nsenter", f"--target={holder.pid}", "--mount", "chroot", f"--userspec={USER}",
            "--groups=", top / "root", "env", "-i", "-C", "/home/user/empty", "HOME=/home/user",
            "PATH=/usr/bin:/bin"]


def unpack(top, home):
    """The same without root: below a prefix, as the user of this test, beside the checkout."""
    subprocess.run(["dpkg-deb", "-x", clean_root.packed(), top], check=True, timeout=60)
    shutil.copytree(ROOT / ".deps", home / ".local/share/quorum-roulette/deps", symlinks=True)
    return ["env", "-i", "-C", home / "empty", f"HOME={home}", f"PATH={top}/usr/bin:/usr/bin:/bin"]


class Reader:
    """One person who has installed the package and run `roulette setup`."""

    def __init__(self, test, name):
        self.test, self.logs = test, fresh_runs("tutorial-" + name)
        top, home = self.logs / "top", self.logs / "home"
        self.folder = home / "empty"
        self.folder.mkdir(parents=True)
        self.ports = dict(zip(PORTS, map(str, free_ports(len(PORTS)))))
        self.output, self.terminal, self.busy = "", None, False
        self.is_installed = clean_root.can_make_root()
        as_user = install(test, top, home) if self.is_installed else unpack(top, home)
        self.bash = [*as_user, "LANG=C.UTF-8",
                     f"ROULETTE_OWN_CORES={os.environ.get('ROULETTE_OWN_CORES', '')}",
                     "bash", "-e", "-o", "pipefail", "-c"]

    def with_ports(self, text):
        text = text.replace("node: {}", "node: {port: 28443}")
        return re.sub(rf"\b({'|'.join(PORTS)})\b", lambda found: self.ports[found[0]], text)

    def change_ports_of_examples(self):
        for examples in ("examples/payout", "examples/signing"):
            for file in (self.folder / examples).glob("*.*"):
                file.write_text(self.with_ports(file.read_text()))

    def follow(self, page, expected_commands):
        commands = 0
        for note, language, text in BLOCK.findall(self.with_ports(page.read_text())):
            if note == "not run":
                self.test.assertIn("\nroulette setup", text)
            elif note.startswith("file "):
                (self.folder / note.removeprefix("file ")).write_text(text)
            elif language == "text":
                self.compare(text)
            elif language == "sh":
                commands += 1
                if note == "keeps running":
                    self.start(text, self.logs / f"terminal-{commands}.log")
                else:
                    self.run(text, int(note.removeprefix("exit code ") or 0))
                if text == "roulette examples\n":
                    self.change_ports_of_examples()
        self.test.assertEqual(commands, expected_commands)
        if not self.is_installed:
            self.test.skipTest("it ran from a folder; installing the package needs root")

    def shell(self, text):
        done = subprocess.run([*self.bash, text], text=True, capture_output=True,
                              stdin=subprocess.DEVNULL, timeout=200 * PATIENCE)
        self.output, self.terminal = done.stdout + done.stderr, None
        return done

    def run(self, text, exit_code):
        done = self.shell(text)
        runs = sorted(self.folder.glob("runs/*/verdict.json"))
        if (done.returncode, exit_code) == (2, 0) and text.startswith("roulette run") and runs:
            self.busy = not passes(self.test, done, runs[-1].parent)
        else:
            self.test.assertEqual(done.returncode, exit_code, text + self.output)

    def start(self, text, log):
        with open(log, "w") as out:
            process = subprocess.Popen([*self.bash, f"exec {text}"], stdout=out,
                                       stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)
        self.test.addCleanup(process.wait, 60 * PATIENCE)
        self.test.addCleanup(process.terminate)
        self.terminal = process, log

    def compare(self, sample):
        if self.terminal:
            process, log = self.terminal
            wait_for(lambda: process.poll() is not None or
                     not missing_lines(sample, log.read_text()), 60, f"{sample} in {log}")
            self.output = log.read_text()
        if self.busy:  # see `passes`: the verdict is inconclusive, all other lines are the same
            sample = re.sub(r"^(.*: )?pass\n", "", sample, flags=re.M)
        self.test.assertEqual(missing_lines(sample, self.output), [], self.output)


class Tutorial(unittest.TestCase):
    def test_cluster(self):
        Reader(self, "cluster").follow(ROOT / "docs/start/built-in-cluster.md", 7)

    def test_service(self):
        Reader(self, "service").follow(ROOT / "docs/start/payout-service.md", 5)

    def test_signer(self):
        Reader(self, "signer").follow(ROOT / "docs/start/signer.md", 5)

    def test_failure(self):
        Reader(self, "failure").follow(ROOT / "docs/start/reading-a-failure.md", 4)

    def test_samples(self):
        output = "+  12.5 ms  pays 7 sat in ab12cd, block 9\nfail\n"
        self.assertEqual(missing_lines("+ 1.0 ms pays 3 sat in 9f..., block 2\nfail", output), [])
        for wrong in ("pass", "+ 1.0 ms pays 3 sat", "+ 1.0 ms sends 3 sat..."):
            self.assertEqual(missing_lines(wrong, output), [wrong])


if __name__ == "__main__":
    main()
