"""The tutorials of the manual, followed block by block as a reader would.

Every `sh` block is run and must exit with 0. Every line of a `text` block must be in the output of
the command before it; words with a digit may differ, and `...` stands for any text. A comment on
the line above a block changes that:
  <!-- test: exit code N -->
  <!-- test: keeps running -->    it runs in a terminal of its own, and is ready at its `text` block
  <!-- test: file NAME -->        the block is saved as a file
  <!-- test: not run -->          only for `tools/run`, which builds what this test uses
"""
import os
import pathlib
import re
import subprocess
import unittest

from ports import free_ports
from run_tool import PATIENCE, ROOT, TOOL, fresh_runs, main, passes, wait_for

BLOCK = re.compile(r"^(?:<!-- test: ([^\n]*) -->\n)?```(\w*)\n(.*?)^```$", re.M | re.S)
PORTS = ("18443", "8080", "28443", "28500", "28080",
         "28101", "28102", "28103")  # replaced by free ones


def missing_lines(sample, output):
    """The lines of a page's sample that the real output does not have."""
    def pattern(line):
        words = [r"\S+" if re.search(r"\d", word) else re.escape(word)
                 for word in line.replace("+", " ").replace("...", " \0 ").split()]
        return r"^[ +]*" + " *".join(words).replace("\0", ".*") + " *$"
    return [line for line in sample.splitlines() if not re.search(pattern(line), output, re.M)]


class Reader:
    """One person with an empty checkout in which the tool has been built."""

    def __init__(self, test, name):
        self.test, self.folder = test, fresh_runs("tutorial-" + name)
        self.ports = dict(zip(PORTS, map(str, free_ports(len(PORTS)))))
        self.environment = dict(os.environ, XDG_CONFIG_HOME=str(self.folder / "config"))
        self.environment.pop("ROULETTE_RUNS", None)
        self.exports, self.output, self.terminal, self.busy = "", "", None, False
        (self.folder / "build/release").mkdir(parents=True)
        (self.folder / "build/release/bin").symlink_to(pathlib.Path(TOOL).resolve().parent)
        for examples in ("chaos/experiments/payout", "chaos/experiments/signing"):
            (self.folder / examples).mkdir(parents=True)
            for file in filter(pathlib.Path.is_file, (ROOT / examples).iterdir()):
                (self.folder / examples / file.name).write_text(self.with_ports(file.read_text()))

    def with_ports(self, text):
        text = text.replace("node: {}", "node: {port: 28443}")
        return re.sub(rf"\b({'|'.join(PORTS)})\b", lambda found: self.ports[found[0]], text)

    def follow(self, page):
        """Returns the number of command blocks that were run."""
        commands = 0
        for note, language, text in BLOCK.findall(self.with_ports(page.read_text())):
            if note == "not run":
                self.test.assertEqual(text, "tools/run\n")
            elif note.startswith("file "):
                (self.folder / note.removeprefix("file ")).write_text(text)
            elif language == "text":
                self.compare(text)
            elif language == "sh":
                commands += 1
                if note == "keeps running":
                    self.start(text, self.folder / f"terminal-{commands}.log")
                else:
                    self.run(text, int(note.removeprefix("exit code ") or 0))
        return commands

    def shell(self, text):
        done = subprocess.run(["bash", "-e", "-o", "pipefail", "-c", self.exports + text],
                              cwd=self.folder, env=self.environment, text=True,
                              capture_output=True, stdin=subprocess.DEVNULL,
                              timeout=200 * PATIENCE)
        self.exports += "".join(re.findall(r"^export .*\n", text, re.M))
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
            process = subprocess.Popen(["bash", "-c", f"{self.exports}exec {text}"],
                                       cwd=self.folder, env=self.environment, stdout=out,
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
        self.assertEqual(Reader(self, "cluster").follow(ROOT / "docs/GETTING_STARTED.md"), 8)

    def test_service(self):
        page = ROOT / "docs/GETTING_STARTED_SERVICE.md"
        self.assertEqual(Reader(self, "service").follow(page), 5)

    def test_signer(self):
        self.assertEqual(Reader(self, "signer").follow(ROOT / "docs/GETTING_STARTED_SIGNER.md"), 5)

    def test_failure(self):
        self.assertEqual(Reader(self, "failure").follow(ROOT / "docs/READING_A_FAILURE.md"), 3)

    def test_samples(self):
        output = "+  12.5 ms  pays 7 sat in ab12cd, block 9\nfail\n"
        self.assertEqual(missing_lines("+ 1.0 ms pays 3 sat in 9f..., block 2\nfail", output), [])
        for wrong in ("pass", "+ 1.0 ms pays 3 sat", "+ 1.0 ms sends 3 sat..."):
            self.assertEqual(missing_lines(wrong, output), [wrong])


if __name__ == "__main__":
    main()
