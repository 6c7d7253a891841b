"""The manual's experiment files have only keys and values of the schemas, every key of a schema
has a description, and the reference pages are those that the schemas give.

Invariant: a block may be an excerpt, so a key that it lacks is no mistake.
"""
import json
import pathlib
import re
import subprocess
import sys
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
BLOCK = re.compile(r"^(<!-- test: not an experiment -->\n)?```yaml\n(.*?)^```$", re.M | re.S)
SYSTEM, CLUSTER = (json.loads((ROOT / f"docs/schemas/{name}.schema.json").read_text())
                   for name in ("system", "experiment"))
# PyYAML is a package of Debian's own Python.
TO_JSON = ("import json, sys, yaml; "
           "print(json.dumps([yaml.safe_load(text) for text in json.load(sys.stdin)]))")


def resolved(schema, node):
    while reference := node.get("allOf", [node])[0].get("$ref"):
        node = schema
        for step in reference.split("/")[1:]:
            node = node[step]
    return node


def mistakes(schema, node, value, path=""):
    node = resolved(schema, node)
    if isinstance(value, list):
        for item in value:
            yield from mistakes(schema, node.get("items", {}), item, path)
    elif isinstance(value, dict):
        named = next(iter(node.get("patternProperties", {}).values()), None)
        for key, inner in value.items():
            if known := node.get("properties", {}).get(key, named):
                yield from mistakes(schema, known, inner, f"{path}/{key}")
            elif node.get("additionalProperties") is False:
                yield f"{path}/{key}"
    elif "enum" in node and value not in node["enum"]:
        yield f"{path}={value}"


def fewest_mistakes(excerpt):
    """Of the places in a file that an excerpt may be from."""
    system = SYSTEM["definitions"]["system"]["properties"]
    places = [(SYSTEM, SYSTEM["else"]), (SYSTEM, system["payment"]), (SYSTEM, system["signing"]),
              (CLUSTER, CLUSTER["definitions"]["roulette"])]
    return min((list(mistakes(*place, excerpt.get("x-roulette", excerpt))) for place in places),
               key=len)


def undescribed(node, path=""):
    if not isinstance(node, (dict, list)):
        return
    for key, inner in node.items() if isinstance(node, dict) else enumerate(node):
        if path.endswith("/properties") and not inner.get("description"):
            yield f"{path}/{key}"
        if path or key not in ("then", "else"):  # they only refer to the other keys
            yield from undescribed(inner, f"{path}/{key}")


class Keys(unittest.TestCase):
    def test_examples(self):
        blocks = [(page.name, text) for page in [ROOT / "README.md", *ROOT.glob("docs/**/*.md")]
                  for other, text in BLOCK.findall(page.read_text()) if not other]
        self.assertGreater(len(blocks), 30)
        done = subprocess.run(["/usr/bin/python3", "-c", TO_JSON], text=True, capture_output=True,
                              input=json.dumps([text for _, text in blocks]))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual([f"{name}: {mistake}"
                          for (name, _), excerpt in zip(blocks, json.loads(done.stdout))
                          for mistake in fewest_mistakes(excerpt)], [])

    def test_descriptions(self):
        self.assertEqual([*undescribed(SYSTEM), *undescribed(CLUSTER)], [])

    def test_reference_is_current(self):
        done = subprocess.run([sys.executable, ROOT / "tools/generate-reference", "--check"],
                              text=True, capture_output=True)
        self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_planted_mistakes_are_found(self):
        self.assertEqual(fewest_mistakes({"parts": {"a": {"redy": {}}},
                                          "faults": [{"signal": "KILL", "do": "delay"}]}),
                         ["/parts/a/redy", "/faults/signal=KILL"])
        self.assertEqual(list(undescribed({"items": {"properties": {"a": {"type": "string"}}}})),
                         ["/items/properties/a"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
