"""The suite's daemons with planted bugs cannot pass for released programs, and are not installed.

  planted_daemons_test.py BUILD_DIR DAEMON...
"""
import pathlib
import subprocess
import sys
import unittest

BUILD, *DAEMONS = map(pathlib.Path, sys.argv[1:])


def run(*words, **environment):
    return subprocess.run(words, env=environment, capture_output=True, text=True, timeout=60)


class PlantedDaemons(unittest.TestCase):
    def test_refuse_to_serve_without_a_bug(self):
        self.assertEqual(len(DAEMONS), 3)
        for daemon in DAEMONS:
            for environment in ({}, {"ROULETTE_MUTANT": ""}, {"ROULETTE_MUTANT": "no-such-bug"}):
                done = run(daemon, "--config", "none", **environment)
                self.assertEqual(done.returncode, 64, done.stderr)
                self.assertIn("runs only with the name of a planted bug", done.stderr)
            self.assertIn("not a release", run(daemon, "--version").stdout)

    def test_not_installed(self):
        rules = "".join(file.read_text() for file in BUILD.glob("**/cmake_install.cmake"))
        self.assertIn(str(BUILD / "bin" / DAEMONS[0].name), rules)
        self.assertNotIn(str(DAEMONS[0].parent), rules)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
