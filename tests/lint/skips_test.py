"""A Python test that skips exits with 0. Every such test of the suite must be reported as skipped.

  skips_test.py CTEST BUILD_FOLDER SKIP_PATTERN FAIL_PATTERN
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
class Empty(unittest.TestCase): pass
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
            for case, names in {"passes": "Sample.test_passes", "skips": "Sample.test_skips",
                                "fails": "Sample.test_fails Sample.test_skips",
                                "empty": "Empty"}.items():
                lines += [f'add_test({case} "{sys.executable}" sample.py {names})',
                          f"set_tests_properties({case} PROPERTIES SKIP_REGULAR_EXPRESSION "
                          f"[=[{SKIPS}]=] FAIL_REGULAR_EXPRESSION [=[{FAILS}]=])"]
            (folder / "CTestTestfile.cmake").write_text("\n".join(lines))
            subprocess.run([CTEST, "--output-junit", folder / "result.xml"], cwd=folder,
                           capture_output=True, check=False)
            said = subprocess.run([sys.executable, SUMMARY, folder / "result.xml", "0"], env={},
                                  capture_output=True, text=True, check=False).stdout
            self.assertEqual(said.splitlines()[-1], "1 passed, 2 failed, 1 skipped")


if __name__ == "__main__":
    CTEST, BUILD, SKIPS, FAILS = sys.argv[1:]
    unittest.main(argv=sys.argv[:1])
