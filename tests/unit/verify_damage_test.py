#!/usr/bin/env python3
"""A damaged record never reads as a clean run to tools/verify_bundle.py.

  verify_damage_test.py SMALL_BUNDLE [SEED [NUMBER]]

Invariant: of whatever files a bundle has, each is lost, emptied and damaged by line at its ends and
at drawn places; then everything is made to fit, with every key: journal, chains, manifest and both
signatures. What passes all the same stands in HARMLESS with its reason. The checkers are asked the
same by evidence_damage_test.cpp, with damages of its own.
"""
import fnmatch
import pathlib
import random
import subprocess
import sys
import tempfile
import unittest.mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
from verify_bundle_test import Forger, auditor, verified  # noqa: E402

BUNDLES = ("pass.tar", "token.tar", "taken.tar", "system.tar")
DRAWN = 80  # damages of each bundle, some 50 ms each; by hand: another SEED, and more
# What a bundle's own making gives anew, and so cannot be damaged by who makes everything fit.
MADE = {auditor.MANIFEST, auditor.ENVELOPE, auditor.PUBLIC_KEY, auditor.IDENTITY, "chains.json"}
UNREAD = auditor.VIEWS  # known by their names and hashes, which the program says
SET = "a set: each line says of what and when it is, wherever it stands"
HARMLESS = {
    "experiment.yaml: *": "this program reads no YAML but a few words; signatures keep the file",
    "state/transactions.ndjson: swapped*": SET, "state/ledger-*: swapped*": SET,
    "state/taps.ndjson: swapped*": SET, "state/statuses.ndjson: swapped*": SET,
    "history.ndjson: swapped*": SET, "state/token-*: swapped*": SET, "faults.ndjson: swapped*": SET,
    "state/payments.ndjson: swapped*": SET,
    "state/blocks.ndjson: swapped, line 5:*": "the hold has its own times",
    "events.ndjson: swapped*": "two of the same microsecond",
    "verdict.json: lost*": "counts and latencies, of which the program says that it checks none",
    "verdict.json: swapped*": "what it says stays the same",
    "events.ndjson: lost*": "the last phase begins behind all that is judged",
}


def half(draw, line):
    return line[:draw.randrange(1, max(2, len(line) - 1))]


KINDS = {
    "lost": lambda lines, at, draw: lines[:at] + lines[at + 1:],
    "twice": lambda lines, at, draw: lines[:at + 1] + lines[at:],
    "swapped": lambda lines, at, draw: lines[:at] + lines[at:at + 2][::-1] + lines[at + 2:],
    "half": lambda lines, at, draw: lines[:at] + [half(draw, lines[at]) + b"\n"] + lines[at + 1:],
    "torn": lambda lines, at, draw: lines[:at] + [half(draw, lines[at])],
    "cut behind": lambda lines, at, draw: lines[:at + 1],
    "glued": lambda lines, at, draw: lines[:at] + [lines[at][:-1]] + lines[at + 1:],
}


def damages(files, draw):
    """(file, what was done, its text or None) of one damage after the other, without an end."""
    names = sorted(name for name in files if name not in MADE)
    yield from ((name, "missing", None) for name in names)
    names = [name for name in names if name not in UNREAD]
    yield from ((name, "emptied", b"") for name in names)
    while True:
        name, kind = draw.choice(names), draw.choice(sorted(KINDS))
        lines = files[name].splitlines(keepends=True)
        at = draw.choice((0, len(lines) - 1, draw.randrange(len(lines))))
        text = b"".join(KINDS[kind](lines, at, draw))
        if text != files[name]:
            yield name, "%s, line %d: %.50s" % (kind, at + 1, lines[at].decode().strip()), text


def judged(forger, name, path):
    """The exit code for a bundle in which everything was made to fit around the damaged file."""
    try:
        forger.remade(damaged=name)
    except KeyError:  # without the file there is no statement about it: the old one stays
        if name in forger.files:
            raise
    path.write_bytes(forger.tar())
    return verified(path, "--first")[0]


def main(program, seed=1, drawn=DRAWN):
    draw, passed, count = random.Random(seed), [], 0
    with tempfile.TemporaryDirectory() as folder, \
            unittest.mock.patch.object(auditor, "check_identity"):
        subprocess.run([program, folder], check=True, timeout=60, stdout=subprocess.DEVNULL)
        path = pathlib.Path(folder) / "damaged.tar"
        for bundle in BUNDLES:
            whole = Forger(pathlib.Path(folder) / bundle)
            files = dict(whole.files)
            if judged(whole, "", path) != 0:
                passed.append("%s does not verify as it stands" % bundle)
            for i, (name, what, text) in enumerate(damages(files, draw)):
                if i == drawn:
                    break
                count += 1
                whole.files = dict(files)
                if text is None:
                    del whole.files[name]
                else:
                    whole.files[name] = text
                what = "%s: %s" % (name, what)
                if judged(whole, name, path) == 0 and not any(
                        fnmatch.fnmatchcase(what, known) for known in HARMLESS):
                    passed.append("%s: %s" % (bundle, what))
    print("\n".join(passed))
    print("seed %d: %d damages, %d passed" % (seed, count, len(passed)))
    return 1 if passed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], *map(int, sys.argv[2:])))
