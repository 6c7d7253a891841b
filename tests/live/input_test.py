"""Input that every command shares: YAML, variables, flags, the environment, folders and terminals.

Invariant: nothing is started. An experiment is at most read by a dry run.
"""
import json
import lzma
import os
import pty
import subprocess
import sys
import unittest

import manual_test
from run_tool import PATIENCE, ROOT, TOOL, fresh_runs, main

SECRET = "Sesame99"
SYSTEM = """title: t
description: d
configuration: {port: 1, account: "007", seed: 6}
extensions:
  - name: quorum-roulette
    version: 1
    seed: "${seed}"
    workload: {clients: 1, duration_s: 20}
    system:
      chain: {rpc: "http://127.0.0.1:${port}", cookie: /nonexistent/cookie}
      parts: {a: {command: [sh, -c, 'exec "${SHELL}" ${anything}']}}
      payment:
        accepted: [200]
        request:
          url: "http://127.0.0.1:1/"
          body: {to: "{address}", btc: "{amount_btc}", id: "{id}"}
          headers: {Account: "${account}"}
"""


class Input(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs("input-" + self.id().rsplit(".", 1)[-1])

    def tool(self, *words, **variables):
        return subprocess.run([TOOL, *map(str, words)], cwd=self.folder, capture_output=True,
                              env=dict(os.environ, **variables), stdin=subprocess.DEVNULL,
                              text=True, errors="replace", timeout=60 * PATIENCE)

    def dry_run(self, text, *flags):
        (self.folder / "e.yaml").write_text(text)
        return self.tool("run", "e.yaml", "--dry-run", *flags)

    def refused(self, old, new, line):
        self.assertIn(old, SYSTEM)
        done = self.dry_run(SYSTEM.replace(old, new))
        self.assertEqual(done.returncode, 64, done.stdout + done.stderr)
        self.assertIn(f"e.yaml:{line}: ", done.stderr)
        return done.stderr

    def test_variables(self):
        """The file is valid, so the dry run gets as far as the node that is not there."""
        done = self.dry_run(SYSTEM + '# "${unknown}"\n', "--var", "port=2")
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertIn("http://127.0.0.1:2", done.stdout + done.stderr)
        self.assertIn('cannot be "007"', self.refused('"${seed}"', '"${account}"', 7))
        for old, new, line in (('"${account}"', '"Bearer ${TOKEN}"', 17),
                               ('"${account}"', "'${acount}'", 17),
                               ('id: "{id}"', 'id: "{id}", n: "x${N:-1}"', 16),
                               ("[sh, -c, ", "[payout, ", 11)):
            with self.subTest(new):
                self.assertIn("would be sent literally", self.refused(old, new, line))

    def test_utf16(self):
        """Each file is saved as PowerShell's `>` saves it, and gives the same result as before."""
        def same_in_utf16(name, text, result):
            found = []
            for encoding, newline in (("utf-8", "\n"), ("utf-16", "\r\n")):
                (self.folder / name).write_text(text, encoding=encoding, newline=newline)
                found.append(result())
            self.assertEqual(*found)

        def said(*words, code=0, **variables):
            done = self.tool(*words, **variables)
            self.assertEqual(done.returncode, code, done.stderr)
            return done.stdout

        def written(name, *words, code=0):
            (self.folder / name).unlink(missing_ok=True)
            said(*words, code=code)
            return (self.folder / name).read_text()

        def planned():
            plan = said("govern", "plan", "e.yaml", "--govern", "rules", "--key", "a.pem")
            return plan.partition(": ")[2].partition("The plan is valid")[0]

        for name in ("a.pem", "b.pem"):
            said("key", "new", "--key", name)
        said("govern", "init", "rules", "--person", "a:operator:a.pem", "--person",
             "b:approver:b.pem", "--approvals", "1", "--key", "a.pem")
        same_in_utf16("a.pem", (self.folder / "a.pem").read_text(),
                      lambda: said("key", "show", "--key", "a.pem"))
        same_in_utf16("e.yaml", SYSTEM, planned)
        same_in_utf16("governance.yaml", f"folder: {self.folder.resolve()}/rules\n",
                      lambda: said("govern", "status", ROULETTE_EXTRA_CONFIG=str(self.folder)))
        same_in_utf16("theirs", "docker kill payout\n",
                      lambda: written("ours.yaml", "import", "theirs", "--out", "ours.yaml"))
        year = (ROOT / "docs/examples/programme.yaml").read_text().partition("tests:")[0]
        same_in_utf16("programme.yaml", year.replace("Ana", "Zo\u00eb"), lambda: written(
            "programme.json", "programme", ".", "--as-of", "2026-12-31", code=2))

    def test_yaml(self):
        for old, new, line, words in (
                ('headers: {Account: "${account}"}', 'headers:\n            A: "b', 18, "quote"),
                ("[200]", "!include [200]", 13, "tag"),
                ("[sh, -c, ", "[sh, // the shell\n          -c, ", 11, "comment begins with #"),
                ("[200]", '["200" // fine\n          ]', 13, "comment begins with #"),
                ("[sh, -c, ", '[sh, "${port}", -c, ', 11, "item 2 of 'command'"),
                ("[sh, -c, ", '[sh, "${port}", -c, ', 11, "for ${port}, quote its value"),
                ("/nonexistent/cookie", r'"/a\0b"', 10, "NUL"),
                ("title: t", r'title: "\_"', 1, "escapes"),
                ("title: t", r'title: "\ud83c"', 1, "unicode")):
            with self.subTest(new):
                self.assertIn(words, self.refused(old, new, line))
        for old, new in (("description: d", "description: // not a comment"),
                         ("[sh, -c, ", "[sh, //host/a b, /*/a b, -c, ")):
            done = self.dry_run(SYSTEM.replace(old, new))
            self.assertEqual(done.returncode, 2, done.stderr)  # valid, but there is no node
        self.assertNotIn("comment", self.refused("[200]", '["a // b" "c"] # d // e', 13))
        pair = r"\ud83c\udfb2"
        self.assertIn("'\U0001f3b2'", self.refused("title: t", f'"{pair}": 1\ntitle: t', 1))
        self.assertIn(f"'{pair}'", self.refused("title: t", f"'{pair}': 1\ntitle: t", 1))
        for command in (["import"], ["compare"], ["escalate"]):
            done = self.tool(*command, ".")
            self.assertEqual(done.returncode, 64, done.stderr)
            self.assertIn("directory", done.stderr)

    def test_secrets(self):
        for old, new, line in (("http://127.0.0.1:${port}", f"ftp://me:{SECRET} @node", 10),
                               ("http://127.0.0.1:1/", f"//pay/?k={SECRET}", 15),
                               ('{Account: "${account}"}', f"Bearer {SECRET}", 17),
                               ('"${account}"', f"!{SECRET} ", 17),
                               ("accepted: [200]", f"accepted: [200]\n        'password:{SECRET}':",
                                14)):
            with self.subTest(new):
                self.assertNotIn(SECRET, self.refused(old, new, line))
        for flags in (["--var", f"port={SECRET}!"], ["--var", SECRET]):
            done = self.dry_run(SYSTEM, *flags)
            self.assertEqual(done.returncode, 64)
            self.assertNotIn(SECRET, done.stderr)
        done = self.tool("run", f"https://me:{SECRET}@example.org/e.yaml")
        self.assertIn("https://***@example.org/e.yaml", done.stderr)

    def test_flags(self):
        """`--help` ends a command after its flags were read, so nothing starts."""
        tried = 0
        for words in manual_test.all_commands():
            for flag, value, _ in manual_test.options_of(*words):
                if not value or flag == "--reason":
                    continue
                tried += 1
                done = self.tool(*words, flag, "", "--help")
                self.assertEqual(done.returncode, 64, (words, flag))
        self.assertGreater(tried, 100)
        for words in (["clean", "--yes="], ["clean", "--runs=", "x"], ["clean", "--runs", "--yes"]):
            done = self.tool(*words)
            self.assertEqual(done.returncode, 64, words)
            self.assertIn("is a variable not set?", done.stderr)

    def test_empty_variables(self):
        packed = (ROOT / "tests/released/ad7b0b8/bundle.tar.xz").read_bytes()
        (self.folder / "b.tar").write_bytes(lzma.decompress(packed))
        done = self.tool("verify", "b.tar", TMPDIR="", XDG_CONFIG_HOME="",
                         ROULETTE_GOVERN="", ROULETTE_RUNS="")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_desktop_files(self):
        self.assertEqual(self.tool("init", "a.yaml").returncode, 0)
        for name in ("._a.yaml", ".#a.yaml", "._a.tar", ".DS_Store"):
            (self.folder / name).write_bytes(b"\0\5\26\7")
        done = self.tool("run", ".", "--dry-run")
        self.assertEqual(done.returncode, 0, done.stderr)
        (self.folder / "programme.yaml").write_text(
            "{format: roulette-programme, version: 1, title: t, from: 2026-01-01, to: 2026-12-31,"
            " services: {a: {operated_by: Ana, recovery_objective_s: 1}}}")
        done = self.tool("programme", ".")
        self.assertTrue((self.folder / "programme.json").exists(), done.stderr)
        self.assertNotIn("._a.tar", done.stdout + done.stderr)

    def test_terminal(self):
        text = "a\x1b[2J\x07\x9b\u202e\r\x1b[K\u00e9z"
        shown = r"a\u001b[2J\u0007\u009b\u202e\u000d\u001b[K" + "\u00e9z"
        self.assertIn(shown, self.tool("init", text).stdout)
        self.assertIn(shown, self.tool("init", text).stderr)
        verifier = subprocess.run([sys.executable, ROOT / "tools/verify_bundle.py", text + "x"],
                                  cwd=self.folder, text=True, capture_output=True)
        self.assertIn(shown, verifier.stderr)
        done = self.tool("doctor", "--json", "--runs", text + "/inside")
        self.assertNotIn("\u202e", done.stdout)
        self.assertIn(json.dumps(text)[1:-1], json.dumps(json.loads(done.stdout)))
        ours, theirs = pty.openpty()
        subprocess.run([TOOL, "init", text], cwd=self.folder, stderr=theirs, timeout=60 * PATIENCE)
        self.assertIn(shown, os.read(ours, 4096).decode())
        os.close(ours)
        os.close(theirs)


if __name__ == "__main__":
    main()
