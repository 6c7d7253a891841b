"""Every finding that the judge can make has a template, and the two name the same things.

Invariant: the sources are read as text, so findings that no test provokes are covered too.
"""
import collections
import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
FILES = sorted((ROOT / "chaos").rglob("*.cpp")) + [ROOT / "chaos/judge/checker.h"]
OWN_TABLE = re.compile(r"\bWording \w+\[\] = \{.*?\};", re.S)  # in the file of a kind of fault
TABLES = [table for path in FILES for table in (
    [path.read_text()] if path.match("wording_*.cpp") else OWN_TABLE.findall(path.read_text()))]
SOURCES = {path: OWN_TABLE.sub("", path.read_text()) for path in FILES
           if not path.match("wording_*.cpp")}
STRING = r'"(?:[^"\\]|\\.)*"'
# A literal code, where a Finding is constructed or where braces stand for one.
MADE = re.compile(r'(?:\bFinding(?: \w+)?\(|\{(?="[a-z]+-[^"]*",\s*\{\{")|'
                  r'(?:violation|inconclusive|not_exercised|note|doubt|fail|'
                  r'(?:inconclusive|fail|limits)\.push_back)\((?:[^;"{}]*,)?\s*\{)\s*"([^"]*)"')
FOR_ANY_FAULT = {"fault-too-short"}  # a new kind of fault must not change the judge
# Notes, waivers, and parts of a sentence that stand as the cause of a finding with a remedy.
NEED_NO_REMEDY = ROOT / "tests/lint/findings_without_remedy.txt"
MEMBERS = {"causes", "detail", "invariant", "at"}


def templates():
    found = collections.defaultdict(list)
    for table in TABLES:
        for code, text in re.findall(r'\{"([^"]+)",\s*((?:%s\s*)+)' % STRING, table):
            found[code].append(re.sub(r'"\s+"', "", text))
    return found


def without_remedy():
    """Of the findings that a user's own system can get."""
    cluster = (ROOT / "chaos/cluster/judge/wording_cluster.cpp").read_text()
    return {code for table in TABLES if table != cluster
            for code in re.findall(r'\{"([^"]+)",\s*(?:%s\s*)+\}' % STRING, table)}


def argument_names(text, start):
    """Of the finding whose code ends at `start`."""
    names, depth = set(), 0
    for token in re.finditer(r'\{"(\w+)",|%s|[(){}]' % STRING, text[start:]):
        if token[1] and depth == 1:
            names.add(token[1])
        depth += (token[0][0] in "({") - (token[0] in ")}")
        if depth < 0:
            break
    return names


def findings():
    for path, text in SOURCES.items():
        if "judge" in path.relative_to(ROOT).parts or "judge::Finding" in text:
            for made in MADE.finditer(text):
                yield path.name, made[1], argument_names(text, made.end())


class Wording(unittest.TestCase):
    def test_each_code_has_one_template(self):
        for code, texts in templates().items():
            self.assertRegex(code, r"\A[a-z0-9]+(-[a-z0-9]+)*\Z")
            self.assertEqual(len(texts), 1, code)

    def test_each_finding_fills_its_template(self):
        known, made = templates(), list(findings())
        self.assertGreater(len(made), 250)
        for file, code, names in made:
            with self.subTest(file=file, code=code):
                self.assertTrue(code in known, "no template")
                required = re.findall(r"\{(\w+)[}#]", re.sub(r"\[.*?\]", "", known[code][0]))
                self.assertEqual(set(required) - MEMBERS - names, set())

    def test_each_finding_has_a_remedy_or_needs_none(self):
        self.assertEqual(without_remedy(), set(NEED_NO_REMEDY.read_text().split()))

    def test_each_template_is_used(self):
        sources = "".join(SOURCES.values())
        unused = [code for code in templates() if '"%s"' % code not in sources]
        self.assertEqual(set(unused) - FOR_ANY_FAULT, set())


if __name__ == "__main__":
    unittest.main()
