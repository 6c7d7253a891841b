"""tools/verify_bundle.py is what the package tools/verifier gives, and the generator is strict.

Invariant: the generator runs in a tree of its own, so no test writes into the checkout.
"""
import ast
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PACKAGE = ROOT / "tools/verifier"
MOST_LINES = 4000  # what an auditor can read in an afternoon


def call(*words, folder=ROOT):
    done = subprocess.run([sys.executable, "-B", *words], cwd=folder, text=True,
                          capture_output=True, timeout=100)
    return done.returncode, done.stdout + done.stderr


def definitions(path):
    """The top-level names of a module, and its methods as CLASS.METHOD, with their nodes."""
    found = {}
    for node in ast.parse(path.read_text()).body:
        if isinstance(node, (ast.FunctionDef, ast.ClassDef)):
            found[node.name] = node
        for target in [node.target] if isinstance(node, ast.AnnAssign) else \
                getattr(node, "targets", []):
            found.update((one.id, node) for one in ast.walk(target) if isinstance(one, ast.Name))
        if isinstance(node, ast.ClassDef):
            found.update((f"{node.name}.{one.name}", one) for one in node.body
                         if isinstance(one, ast.FunctionDef))
    return found


class Checkout(unittest.TestCase):
    def test_the_committed_file_is_current(self):
        self.assertEqual(call("tools/generate-verifier", "--check"), (0, ""))

    def test_the_package_runs_by_itself(self):
        code, said = call("-m", "verifier", folder=ROOT / "tools")
        self.assertEqual((code, said), call("tools/verify_bundle.py"))
        self.assertEqual(code, 64, said)

    def test_the_package_stays_short(self):
        files = [path for path in PACKAGE.iterdir() if path.is_file()]
        self.assertLessEqual(sum(path.read_text().count("\n") for path in files), MOST_LINES)

    def test_the_auditor_s_page_names_functions_that_exist(self):
        page = (ROOT / "docs/audit/verifier.md").read_text()
        page = page.split("\n## Reading it\n")[1].split("\n## ")[0]
        rows = re.findall(r"^\| `(\w+\.py)` \| ([^|]+) \|", page, re.M)
        self.assertEqual(len(rows), len(re.findall(r"^\| (?!module )", page, re.M)))
        for module, names in rows:
            defined = definitions(PACKAGE / module)
            for name in names.replace("`", "").split(", "):
                self.assertIsInstance(defined.get(name), ast.FunctionDef, f"{module}: {name}")

    def test_the_file_has_valid_types_for_python_3_8(self):
        mypy = shutil.which("mypy", path="/usr/bin") or "mypy"
        with tempfile.TemporaryDirectory() as cache:
            done = subprocess.run(
                [mypy, "--strict", "--python-version=3.8", f"--cache-dir={cache}",
                 ROOT / "tools/verify_bundle.py"],
                text=True, capture_output=True, timeout=100)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


class Generator(unittest.TestCase):
    def setUp(self):
        self.tools = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copy(ROOT / "tools/generate-verifier", self.tools)
        (self.tools / "verifier").mkdir()
        (self.tools / "verifier/order.txt").write_text("first\nsecond\n")
        self.write("__init__", "")
        self.write("first", "import math\n\nONE = math.floor(1.5)  # a comment\n")
        self.write("second", "from .first import ONE\n\nprint(ONE + 1)\n")

    def write(self, name, code):
        (self.tools / "verifier" / f"{name}.py").write_text(f'"""About {name}."""\n{code}')

    def generate(self, *flags):
        return call(self.tools / "generate-verifier", *flags)

    def test_the_file_runs_without_the_package_and_keeps_comments(self):
        self.assertEqual(self.generate(), (0, ""))
        shutil.rmtree(self.tools / "verifier")
        self.assertEqual(call(self.tools / "verify_bundle.py"), (0, "2\n"))
        self.assertRegex((self.tools / "verify_bundle.py").read_text(),
                         r"# ---- verifier/first.py -+\n# About first.\nONE = .*  # a comment\n")

    def test_a_change_of_either_side_makes_the_file_stale(self):
        for changed in ("verifier/second.py", "verify_bundle.py"):
            self.generate()
            self.assertEqual(self.generate("--check"), (0, ""))
            with open(self.tools / changed, "a") as file:
                file.write("TWO = 2\n")
            code, said = self.generate("--check")
            self.assertEqual(code, 1)
            self.assertIn("stale", said)

    def test_what_would_change_its_meaning_in_one_file_is_refused(self):
        twice = "ONE is defined by both verifier/first.py and verifier/second.py"
        for source, why in (
                ("ONE = 2", twice), ("def ONE(): pass", twice), ("class ONE: pass", twice),
                ("for TWO, ONE in []: pass", twice),
                ("math = 1", "math is defined by both"), ("len = 1", "len is defined by both"),
                ("from .first import ONE as TWO", "without `as`"),
                ("from .first import *", "without `as` or `*`"),
                ("from . import first", "from the module that defines it"),
                ("from .first import math", "from the module that defines it"),
                ("import yaml", "standard library"),
                ("from __future__ import annotations", "standard library"),
                ("def late():\n    from .first import ONE", "move this import"),
                ("print(TWO := 2)", "Python 3.8")):
            with self.subTest(source):
                self.write("second", source + "\n")
                code, said = self.generate()
                self.assertEqual(code, 1)
                self.assertIn(why, said)
                self.assertFalse((self.tools / "verify_bundle.py").exists())

    def test_the_order_must_be_complete_and_follow_the_imports(self):
        for order, why in (("first", "each module once"), ("second first", "must list earlier")):
            (self.tools / "verifier/order.txt").write_text(order)
            code, said = self.generate()
            self.assertEqual(code, 1)
            self.assertIn(why, said)


if __name__ == "__main__":
    unittest.main()
