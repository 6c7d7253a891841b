"""Help, the man page, the shell completion and the reference describe the same commands.

Invariant: --help is the measure; bash, and groff where there is one, read what was made of the same
commands.
"""
import re
import shlex
import subprocess
import unittest

import run_tool

FLAG = re.compile(r"(?<![\w-])--?[a-z][a-z0-9-]*")
NUMBERS = {"N", "SECONDS", "MINUTES", "MS", "SAT", "PORT", "FD", "PERCENT"}  # names of values


def options_of(*command):
    """[(flag, name of its value or "", text)] by --help."""
    text = run_tool.roulette(*command, "--help").stdout
    options = text.partition("\nOptions:\n")[2].partition("\n\n")[0]
    rows = re.findall(r"^  (--[a-z0-9-]+)(?: ([A-Z:=]+))?(.*(?:\n   .*)*)", options, re.MULTILINE)
    return [(flag, value, " ".join(words.split())) for flag, value, words in rows]


def help_of(*command):
    """(names of subcommands, flags) by --help; flags only from the column of names."""
    above, _, below = run_tool.roulette(*command, "--help").stdout.partition("\nOptions:\n")
    flags = set()
    for term in re.findall(r"^  (-\S+(?: --\S+)?)", below, re.MULTILINE):
        flags |= set(FLAG.findall(term))
    return re.findall(r"^  ([a-z][a-z-]*)", above, re.MULTILINE), flags


def all_commands():
    """{words: flags}"""
    names, flags = help_of()
    found = {(): flags}
    for name in names:
        inner, found[name,] = help_of(name)
        for word in inner:
            found[name, word] = help_of(name, word)[1]
    return found


class Manual(unittest.TestCase):
    def complete(self, script, *words):
        line = " ".join(f"'{w}'" for w in ("roulette",) + words)
        program = f"{script}\nCOMP_WORDS=({line}); COMP_CWORD={len(words)}; _roulette\n" \
                  'printf "%s\\n" "${COMPREPLY[@]}"'
        done = subprocess.run(["bash", "-c", program], text=True, capture_output=True, timeout=10)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        return set(done.stdout.split())

    def test_manual(self):
        commands = all_commands()
        self.assertGreater(len(commands), 15)
        self.assertIn(("key", "new"), commands)
        self.assertIn("--seed", commands["run",])
        script = run_tool.roulette("completion", "bash").stdout
        page = run_tool.roulette("man").stdout
        made = subprocess.run(["groff", "-man", "-Tascii", "-ww"], input=page, text=True,
                              capture_output=True, timeout=20)
        self.assertEqual((made.returncode, made.stderr), (0, ""))
        for words, flags in commands.items():
            head = r"\n\.SS roulette " + r" ".join(words).replace("-", r"\\-") + r"\n"
            section = re.split(head if words else r"\n\.SH OPTIONS\n", page)
            self.assertEqual(len(section), 2, words)
            section = re.split(r"\n\.S[SH] ", section[1])[0].replace("\\-", "-")
            shown = {flag for line in section.splitlines() if line.startswith(".B -")
                     for flag in FLAG.findall(line)}
            self.assertEqual(shown, flags, words)
            self.assertEqual(self.complete(script, *words, "-"), flags, words)
            inner = {w[-1] for w in commands if w and w[:-1] == words}
            if inner:
                self.assertEqual(self.complete(script, *words, ""), inner)

    def test_reference_page(self):
        self.assertEqual((run_tool.ROOT / "docs/reference/commands.md").read_text(),
                         run_tool.roulette("man", "--markdown").stdout,
                         "run: roulette man --markdown > docs/reference/commands.md")

    def test_findings_page(self):
        self.assertEqual((run_tool.ROOT / "docs/reference/findings.md").read_text(),
                         run_tool.roulette("explain", "--findings").stdout,
                         "run: roulette explain --findings > docs/reference/findings.md")

    def test_examples(self):
        """`--help` ends a command after its values were read, so nothing starts."""
        commands = all_commands()
        for words in commands:
            with self.subTest(words):
                text = run_tool.roulette(*words, "--help").stdout
                self.assertRegex(text, r"\A[A-Z][a-z]+")
                example = re.search(r"\nExample:\n.*?roulette ([^|)\n]*)", text)[1]
                typed = shlex.split(example)
                self.assertEqual(tuple(typed[:len(words)]), words)
                inner = max((w for w in commands if tuple(typed[:len(w)]) == w), key=len)
                self.assertLessEqual(set(FLAG.findall(example)), commands[inner])
                self.assertEqual(run_tool.roulette(*typed, "--help").returncode, 0)
                for word in typed:
                    self.assertNotRegex(word, "^(chaos|docs|tests|tools)/", "needs a checkout")
                for page in re.findall(r"docs/[\w/-]+\.md", text):
                    self.assertTrue((run_tool.ROOT / page).exists(), page)

    def test_examples_pass_their_own_dry_run(self):
        tried, folder = set(), run_tool.fresh_runs("example-files")
        self.assertEqual(run_tool.roulette("examples", folder / "examples").returncode, 0)
        for words, flags in all_commands().items():
            text = run_tool.roulette(*words, "--help").stdout
            typed = shlex.split(re.search(r"\nExample:\n.*?roulette ([^|)\n]*)", text)[1])
            if "--dry-run" not in flags or not any(one.startswith("examples/") for one in typed):
                continue
            typed = [folder / word if word.startswith("examples/") else word for word in typed]
            done = run_tool.roulette(*typed, "--dry-run", "--runs", run_tool.fresh_runs("example"))
            # Another test may have an example's port. Any other refusal is a mistake in it.
            is_busy = done.returncode == 2 and re.search("already (in use|listens)", done.stderr)
            self.assertTrue(done.returncode == 0 or is_busy, done.stdout + done.stderr)
            tried.add(words[0])
        self.assertLessEqual({"run", "explore", "compare", "escalate"}, tried)

    def test_first_commands(self):
        first = ["demo", "init", "explore", "run", "report"]
        names = help_of()[0]
        self.assertEqual((names[:5], len(names)), (first, len(set(names))))
        done = run_tool.roulette()
        self.assertEqual((done.returncode, re.findall(r"^  (\w+)", done.stderr, re.M)), (64, first))

    def test_defaults(self):
        self.assertIn(("--keep", "N", "Keep this many of the newest runs (default: 10)"),
                      options_of("clean"))
        for words in all_commands():
            for flag, value, text in options_of(*words):
                # A flag that takes a value refuses to go without one.
                done = run_tool.roulette(*words, "--help", flag)
                self.assertEqual(done.returncode, 64 if value else 0, (words, flag))
                if value:
                    self.assertRegex(text, r"\((required|default: \S)", (words, flag))


if __name__ == "__main__":
    run_tool.main()
