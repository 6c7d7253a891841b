"""Every command, flag, route, file key and kill point of an earlier release still exists.

    released_names_test.py --write FOLDER    writes this build's lists, for a release

Invariant: each list is {subject: [names]}. Today's list may have more, and lacks only
what is in RETIRED, for which the changelog has an upgrade step.
"""
import functools
import json
import pathlib
import re
import sys
import tempfile
import unittest
import urllib.parse
import urllib.request

import manual_test
import run_tool
from released_samples import call, reads
from run_tool import PATIENCE, ROOT, TOOL, Tool, roulette, wait_for

METHODS = {"get", "put", "post", "delete", "patch"}
RETIRED = ("/sequence/survey", "/explore/copy", "/explore/takeover_pause_ms",
           "/explore/untested_repairs")


def flags():
    return {" ".join(words): found for words, found in manual_test.all_commands().items()}


def other_programs():
    """The flags and subcommands in the usage text of the daemons and of the Python verifier."""
    programs = {name: [pathlib.Path(TOOL).with_name(name)] for name in
                ("roulette-signer", "roulette-ledger", "roulette-coordinator")}
    programs["verify_bundle.py"] = [sys.executable, "-B", ROOT / "tools/verify_bundle.py"]
    found = {}
    for name, command in programs.items():
        usage = call(ROOT, *command).said.partition("usage: ")[2]
        listed = ", ".join(re.findall(r"COMMAND \.\.\.: (.*)", usage))
        found[name] = {*re.findall(r"--[a-z-]+", usage), *re.findall(r"[a-z-]+", listed),
                       *re.findall(name + r" ([a-z]+)", usage)}
    return found


def routes_in(document):
    return {path: METHODS & set(item) for path, item in document["paths"].items()}


def routes():
    return routes_in(json.loads((ROOT / "docs/openapi.json").read_text()))


def page_routes():
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        with Tool(folder, "serve", "--port", 0, "--runs", folder, "--experiments", folder) as tool:
            wait_for(lambda: tool.ended() or tool.out_path.read_text(), 20, "the link is printed")
            assert not tool.ended(), tool.errors()
            link = tool.out_path.read_text().strip()
            request = urllib.request.Request(urllib.parse.urljoin(link, "/openapi.json"), headers={
                "Authorization": "Bearer " + (folder / "serve.token").read_text().strip()})
            with urllib.request.urlopen(request, timeout=20 * PATIENCE) as response:
                return routes_in(json.load(response))


def keys_in(schema, root, path=""):
    """Yields each key as a path, and each value of an enumeration as PATH=VALUE."""
    if not isinstance(schema, dict):
        return
    if "$ref" in schema:
        yield from keys_in(root["definitions"][schema["$ref"].split("/")[-1]], root, path)
    for name, inner in schema.get("properties", {}).items():
        yield f"{path}/{name}"
        yield from keys_in(inner, root, f"{path}/{name}")
    for inner in (schema.get("items"), schema.get("additionalProperties"),
                  *schema.get("patternProperties", {}).values()):
        yield from keys_in(inner, root, f"{path}/*")
    for inner in schema.get("anyOf", []) + schema.get("oneOf", []) + schema.get("allOf", []):
        yield from keys_in(inner, root, path)
    yield from (f"{path}={value}" for value in schema.get("enum", []))


def keys():
    schemas = {file.name: json.loads(file.read_text()) for file in ROOT.glob("docs/schemas/*.json")}
    return {name: set(keys_in(schema, schema)) for name, schema in schemas.items()}


def kill_points():
    return {flag: roulette("killpoints", *flag.split()).stdout.split()
            for flag in ("--scheme frost", "--scheme dkls", "--ceremony")}


LISTS = {"flags.json": flags, "programs.json": other_programs, "routes.json": routes,
         "page-routes.json": page_routes, "keys.json": keys, "kill-points.json": kill_points}


@functools.cache
def today(name):
    return LISTS[name]()


class ReleasedNames(unittest.TestCase):
    @reads(*LISTS)
    def test_names(self, file, _):
        for subject, names in json.loads(file.read_text()).items():
            kept = {name for name in names if not name.endswith(RETIRED)}
            self.assertEqual(kept - set(today(file.name).get(subject, ())), set(), subject)


def write(folder):
    for name in LISTS:
        rows = [f" {json.dumps(subject)}: {json.dumps(sorted(names))}"
                for subject, names in sorted(today(name).items())]
        (folder / name).write_text("{\n" + ",\n".join(rows) + "\n}\n")


if __name__ == "__main__":
    if sys.argv[1:2] == ["--write"]:
        write(pathlib.Path(sys.argv[2]))
    else:
        run_tool.main()
