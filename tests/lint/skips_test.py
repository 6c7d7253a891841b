"""A Python test that skips exits with 0. Every such test of the suite must be reported as skipped.

  skips_test.py CTEST BUILD_FOLDER PATTERN
"""
import json
import pathlib
import subprocess
import sys
import tempfile
import unittest

SUMMARY = pathlib.Path(__file__).resolve().parents[2] / "tools/test_summary.py"
SAMPLE = """import unittest
class Sample(unittest.TestCase):
    def test_passes(self): pass
    def test_skips(self): self.skipTest("no root")
    def test_fails(self): self.fail()
unittest.main()
"""


def is_python_test(test):
    scripts = [pathlib.Path(word) for word in test.get("command", []) if word.endswith(".py")]
    return bool(scripts) and scripts[-1].name.endswith("_test.py")


class Skips(unittest.TestCase):
    def test_counted(self):
        with tempfile.TemporaryDirectory() as name:
            folder = pathlib.Path(name)
            # From a folder of its own: ctest writes its log where it is started.
            (folder / "CTestTestfile.cmake").write_text(f'subdirs("{BUILD}")\n')
            listed = subprocess.check_output([CTEST, "--show-only=json-v1"], cwd=folder)
            python = [test for test in json.loads(listed)["tests"] if is_python_test(test)]
            self.assertGreater(len(python), 100)
            lacking = [test["name"] for test in python
                       if "SKIP_REGULAR_EXPRESSION" not in {p["name"] for p in test["properties"]}]
            self.assertEqual(lacking, [])

            (folder / "sample.py").write_text(SAMPLE)
            lines = []
            for case in ("passes", "skips", "fails"):
                names = f"Sample.test_{case}" + (" Sample.test_skips" if case == "fails" else "")
                lines += [f'add_test({case} "{sys.executable}" sample.py {names})',
                          f"set_tests_properties({case} PROPERTIES SKIP_REGULAR_EXPRESSION "
                          f"[=[{PATTERN}]=])"]
            (folder / "CTestTestfile.cmake").write_text("\n".join(lines))
            subprocess.run([CTEST, "--output-junit", folder / "result.xml"], cwd=folder,
                           capture_output=True, check=False)
            said = subprocess.run([sys.executable, SUMMARY, folder / "result.xml", "0"], env={},
                                  capture_output=True, text=True, check=False).stdout
            self.assertEqual(said.splitlines()[-1], "1 passed, 1 failed, 1 skipped")


if __name__ == "__main__":
    CTEST, BUILD, PATTERN = sys.argv[1:]
    unittest.main(argv=sys.argv[:1])
