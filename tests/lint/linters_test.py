#!/usr/bin/env python3
"""Each of the usual linters reports what is planted in a new file, and lets older files be.

Invariant: in a tree of its own, with the project's rules for the linters.
"""
import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PLANTED = {
    "format": ("signer/planted.cpp", "int  planted;\n"),
    "tidy": ("signer/planted.cpp", "int planted(int x) { return sizeof(sizeof(x)); }\n"),
    "python": ("tools/planted", "#!/usr/bin/env python3\nimport os\n"),
    "javascript": ("tools/planted.mjs", "var planted = 1;\n"),
}
TYPES = ("tools/planted.py", "def planted(x):\n    return x\n")


class Linters(unittest.TestCase):
    def setUp(self):
        self.tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("tools/linters", "tools/tidy.py", ".clang-format", ".clang-tidy",
                     "tests/npm/eslint.config.mjs"):
            (self.tree / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, self.tree / name)
        (self.tree / "tests/npm/node_modules").symlink_to(ROOT / "tests/npm/node_modules")
        (self.tree / "tests/lint").mkdir()
        self.plant("tests/sanitizers/precompiled.h", "")
        self.older("tools/linters")
        build = self.tree / "build/release"
        build.mkdir(parents=True)
        (build / "compile_commands.json").write_text(json.dumps([
            {"directory": str(self.tree), "file": "signer/planted.cpp",
             "command": "c++ -std=c++20 -c signer/planted.cpp"}]))

    def older(self, *names):
        (self.tree / "tests/lint/older_sources.txt").write_text("\n".join(names))

    def lint(self, check):
        done = subprocess.run([sys.executable, self.tree / "tools/linters", check], text=True,
                              capture_output=True, timeout=100)
        return done.returncode, done.stdout + done.stderr

    def plant(self, name, text):
        path = self.tree / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def test_planted(self):
        for check, (name, text) in PLANTED.items():
            with self.subTest(check):
                code, said = self.lint(check)
                self.assertEqual(code, 0, said)
                self.plant(name, text)
                code, said = self.lint(check)
                self.assertEqual(code, 1, said)
                self.assertIn("planted", said)
                self.older("tools/linters", name)
                self.assertEqual(self.lint(check)[0], 0, "an older file is checked")
                self.older("tools/linters")
                (self.tree / name).unlink()

    def test_no_changed_file_escapes_the_record_of_clang_tidy(self):
        finding = PLANTED["tidy"][1]
        clean = {"signer/planted.cpp": '#include "signer/old.h"\n#include "signer/used.h"\n',
                 "signer/old.h": finding.replace("planted", "old"), "signer/used.h": "",
                 "signer/unused.h": "", "tests/some_test.cpp": ""}
        self.older("tools/linters", "signer/planted.cpp", "signer/old.h")
        for name, text in clean.items():
            self.plant(name, text)
        record = self.tree / "tests/lint/tidy_record.txt"
        record.touch()
        self.assertEqual(self.lint("tidy-record")[0], 0)
        recorded = record.read_text()
        shutil.rmtree(self.tree / "build/release/tidy")  # as in a fresh checkout
        self.assertEqual(self.lint("tidy-changed")[0], 0)
        self.assertFalse((self.tree / "build/release/tidy").exists(), "it read a recorded file")

        for name in ("signer/used.h", "signer/unused.h", "tests/some_test.cpp", "signer/new.cpp"):
            for text in (finding, "int __planted;\n", "does not compile\n"):
                self.plant(name, text)
                for check in ("tidy-changed", "tidy-record"):
                    code, said = self.lint(check)
                    self.assertEqual(code, 1, (name, text, said))
                    self.assertIn(f"{name}:1:", said)
            self.plant(name, "")
        self.assertEqual(record.read_text(), recorded)

        self.plant("signer/used.h", "inline int __planted = 1;\n")
        rules = (self.tree / ".clang-tidy").read_text()
        self.plant(".clang-tidy", "Checks: '-*,modernize-use-override'\n")
        self.assertEqual(self.lint("tidy-record")[0], 0)
        self.plant(".clang-tidy", rules)
        code, said = self.lint("tidy-changed")
        self.assertEqual(code, 1, "recorded under other rules")
        self.assertIn("signer/used.h:1:", said)

    def test_types(self):
        self.plant(*TYPES)
        code, said = self.lint("python")
        self.assertEqual(code, 1, said)
        self.assertIn("annotation", said)

    def test_types_of_two_programs_in_one_folder(self):
        for name in ("tools/first", "tools/second-one"):
            self.plant(name, "#!/usr/bin/env python3\n" + TYPES[1])
        code, said = self.lint("python")
        self.assertEqual(code, 1, said)
        self.assertEqual(said.count("missing a type annotation"), 2, said)

    def test_types_in_a_package_with_an_older_module(self):
        self.older("tools/linters", "tools/package/old.py")
        self.plant("tools/package/__init__.py", "")
        self.plant("tools/package/old.py", TYPES[1])
        self.plant("tools/package/old.pyi", "def planted(x: int) -> int: ...\n")
        self.plant("tools/package/new.py", "from .old import planted\n\nplanted(1)\n")
        code, said = self.lint("python")
        self.assertEqual(code, 0, said)
        self.plant("tools/package/unused.py", "from .old import planted\n\nplanted('1')\n")
        code, said = self.lint("python")
        self.assertEqual(code, 1, said)
        self.assertEqual(said.count("incompatible type"), 1, said)


if __name__ == "__main__":
    unittest.main()
