"""Every file in tests/released is read by a test that ctest runs."""
import importlib
import pathlib
import re
import unittest

import released_samples
import run_tool

HERE = pathlib.Path(__file__).parent


class Corpus(unittest.TestCase):
    def test_every_sample_is_read(self):
        commands = re.findall(r"^[^#\n]*COMMAND (released\w*_test)\.py([^)]*)\)",
                              (HERE / "released.cmake").read_text(), re.MULTILINE)
        for module, _ in commands:
            importlib.import_module(module)
        named = {word for _, words in commands for word in words.split()}
        run = {test for test in released_samples.readers if {test, test.split(".")[0]} & named}
        self.assertEqual(released_samples.unread(run), set(), "no test reads these files")
        self.assertEqual(set(released_samples.readers) - run, set(), "not in released.cmake")


if __name__ == "__main__":
    run_tool.main()
