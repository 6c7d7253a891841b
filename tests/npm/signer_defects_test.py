#!/usr/bin/env python3
"""Runs `roulette conform signer` on defective copies of the JavaScript signer.

  signer_defects_test.py [--one-variant] [NAME[:VARIANT]]...     all defects when none is named

Invariant: a copy counts as caught only when its own rule has the expected outcome. A copy that
does not start, or that crashes, is not caught. Exit 0: all were caught; 1: not.
"""
import argparse
import json
import pathlib
import re
import shlex
import shutil
import subprocess
import sys

from signer_defects import ANSWERS, DEFECTS, MAIN

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path.insert(0, str(ROOT / "tests/live"))
from run_tool import TOOL, kept_folder  # noqa: E402

EXIT_CODES = {"BROKEN": 1, "inconclusive": 2}
CRASH = r"^    at |^signer: (?!the journal cannot be written: EIO)"  # in the signer's output
HOOKS = [(MAIN, "import { randomBytes }", "import '../signer_defect.mjs';\nimport { randomBytes }"),
         (ANSWERS, "let digest =",
          "globalThis.inputsAsked = request.signers[0].nonces.length; let digest =")]


def edited_files(defect):
    texts = {}
    for name, old, new in [*HOOKS, *defect.edits]:
        text = texts.get(name) or (HERE / "signer" / name).read_text()
        if text.count(old) != 1:
            sys.exit(f"{defect.name}: {name} has {old!r} {text.count(old)} times, not once")
        texts[name] = text.replace(old, new)
    return texts


def copy_with(defect, top):
    """The signer's main file, in a tree in which it finds its packages and the protocol."""
    npm = top / "tests/npm"
    shutil.copytree(HERE / "signer", npm / "signer")
    shutil.copy(HERE / "signer_defect.mjs", npm)
    (npm / "node_modules").symlink_to(HERE / "node_modules")
    (top / "common").symlink_to(ROOT / "common")
    for name, text in edited_files(defect).items():
        (npm / "signer" / name).write_text(text)
    return npm / "signer" / MAIN


def caught(defect, variant):
    with kept_folder() as folder:
        top = pathlib.Path(folder)
        command = f"env SIGNER_DEFECT={variant} node {shlex.quote(str(copy_with(defect, top)))}"
        done = subprocess.run([TOOL, "conform", "signer", "--json", "--scheme", "frost-tr",
                               "--files", top / "files", "--rule", defect.rule,
                               "--command", command],
                              capture_output=True, text=True, timeout=600, stdin=subprocess.DEVNULL)
        log = top / "files/signer.log"
        said = log.read_text() if log.exists() else ""
    rows = json.loads(done.stdout)["rules"] if done.stdout else []
    row = next((row for row in rows if row["rule"] == defect.rule), {"why": done.stderr})
    crashed = re.search(CRASH, said, re.MULTILINE)
    good = (row.get("outcome") == defect.outcome and not crashed and
            done.returncode == EXIT_CODES[defect.outcome])
    print(f"{'caught' if good else 'MISSED'}  {defect.name}:{variant}  "
          f"{row.get('outcome')} {defect.rule}: {row['why']}{said if crashed else ''}", flush=True)
    return good


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("names", nargs="*", metavar="NAME[:VARIANT]")
    parser.add_argument("--one-variant", action="store_true", help="take the variants in turn")
    arguments = parser.parse_args()
    for defect in DEFECTS:
        edited_files(defect)  # also of those that are not run
    known = {defect.name: defect for defect in DEFECTS}
    cases = []
    for turn, word in enumerate(arguments.names or known):
        name, _, variant = word.partition(":")
        if name not in known or variant not in ["", *known[name].variants]:
            parser.error(f"{word}: signer_defects.py has no such defect or variant")
        variants = [variant] if variant else known[name].variants
        if arguments.one_variant:
            variants = [variants[turn % len(variants)]]
        cases += [(known[name], one) for one in variants]
    count = sum(caught(*case) for case in cases)
    print(f"{count} of {len(cases)} defective signers were caught")
    return 0 if count == len(cases) else 1


if __name__ == "__main__":
    sys.exit(main())
