"""What the compiler does not check of the unity build's units (tools/unity.cmake).

The compiler refuses two private types or constants of one name, but takes two functions for
overloads, and might then call the other source's. A private function that hides a public one is
not found here.

  unity_test.py SOURCE_FOLDER BUILD_FOLDER
"""
import collections
import json
import pathlib
import re
import sys
import unittest

SOURCE, BUILD = map(pathlib.Path, sys.argv[1:3])
FUNCTION = re.compile(r"(?!using |static_assert|struct |class )[A-Za-z\[][^=(]*[ *&](\w+)\(")


def private_functions(text):
    """(namespace, name) of the functions in unnamed namespaces, and of the static ones."""
    found, spaces = set(), []
    for line in text.splitlines():
        if opened := re.fullmatch(r"namespace ?(.*?) ?\{", line):
            spaces.append(opened[1])
        elif line.startswith("}  // namespace"):
            spaces.pop()
        elif (function := FUNCTION.match(line)) and ("" in spaces or line.startswith("static ")):
            found.add(("::".join(filter(None, spaces)), function[1]))
    return found


def shared_names(texts):
    counts = collections.Counter(name for text in texts for name in private_functions(text))
    return sorted(name for (_, name), count in counts.items() if count > 1)


class Units(unittest.TestCase):
    def setUp(self):
        self.commands = json.loads((BUILD / "compile_commands.json").read_text(encoding="utf-8"))
        files = [pathlib.Path(one["file"]) for one in self.commands]
        self.units = {file: list(map(pathlib.Path, re.findall(r'"(.*)"', file.read_text())))
                      for file in files if file.parent.name == "Unity"}
        self.assertGreater(len(self.units), 30)

    def test_private_functions_differ(self):
        for unit, sources in self.units.items():
            with self.subTest(unit=unit):
                self.assertEqual(shared_names(source.read_text() for source in sources), [])

    def test_an_overload_in_another_source_is_found(self):
        text = "namespace a {\nnamespace {\nint sum(%s x) {\n}\n}  // namespace\n}  // namespace a"
        self.assertEqual(shared_names([text % "int", text % "long"]), ["sum"])

    def test_code_that_reads_secrets_is_compiled_file_by_file(self):
        alone = {SOURCE / "signer" / name
                 for name in ("app/key_material.cpp", "token/module.cpp", "token/token.cpp")}
        self.assertLess(alone, {pathlib.Path(one["file"]) for one in self.commands})
        self.assertEqual([source for sources in self.units.values() for source in sources
                          if SOURCE / "common/crypto" in source.parents or source in alone], [])

    def test_daemons_read_only_their_own_includes(self):
        daemons = [one["command"] for one in self.commands
                   if re.search(r" -o (common|signer|coordinator|ledger)/", one["command"])]
        self.assertGreater(len(daemons), 50)
        for command in daemons:
            self.assertNotRegex(command, r" -(include|imacros)\b")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
