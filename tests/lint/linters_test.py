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
        for name in ("tools/linters", ".clang-format", ".clang-tidy",
                     "tests/npm/eslint.config.mjs"):
            (self.tree / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, self.tree / name)
        (self.tree / "tests/npm/node_modules").symlink_to(ROOT / "tests/npm/node_modules")
        (self.tree / "tests/lint").mkdir()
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
        path.parent.mkdir(exist_ok=True)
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

    def test_types(self):
        self.plant(*TYPES)
        code, said = self.lint("python")
        self.assertEqual(code, 1, said)
        self.assertIn("annotation", said)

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
