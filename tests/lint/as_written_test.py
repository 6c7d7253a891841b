"""Every source of the daemons and of common/ is compiled by itself, with no renaming macros.

  as_written_test.py SOURCE_FOLDER BUILD_FOLDER
"""
import json
import pathlib
import re
import sys
import unittest

SOURCE, BUILD = map(pathlib.Path, sys.argv[1:3])
FOLDERS = ("common", "signer", "coordinator", "ledger")


class AsWritten(unittest.TestCase):
    def test_sources(self):
        commands = json.loads((BUILD / "compile_commands.json").read_text(encoding="utf-8"))
        ours = [one for one in commands
                if re.search(r" -o (%s)/" % "|".join(FOLDERS), one["command"])]
        self.assertGreater(len(ours), 100)
        for one in ours:
            file = pathlib.Path(one["file"])
            with self.subTest(file=file):
                self.assertNotRegex(one["command"], r" -(include|imacros)\b")
                if not file.name.endswith(".pb.cc"):  # protoc's output
                    self.assertIn(file.relative_to(SOURCE).parts[0], FOLDERS)
                    self.assertNotRegex(file.read_text(encoding="utf-8"), r'#include ".*\.cpp"')


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
