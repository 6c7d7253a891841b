#!/usr/bin/env python3
"""A damaged record never reads as a clean run to tools/verify_bundle.py.

  verify_damage_test.py SMALL_BUNDLE [SEED [NUMBER]]

Invariant: each record of orders and blocks is lost, emptied and damaged by line at its ends and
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
# The records whose end shows that they are complete. `roulette verify` checks the others.
COUNTED = {"history.ndjson", "state/chain.ndjson", "state/blocks.ndjson", "state/taps.ndjson",
           "state/statuses.ndjson", "state/payments.ndjson"}
SET = "a set: each line says of what and when it is, wherever it stands"
HARMLESS = {
    "state/taps.ndjson: swapped*": SET, "state/statuses.ndjson: swapped*": SET,
    "history.ndjson: swapped*": SET, "state/payments.ndjson: swapped*": SET,
    "state/blocks.ndjson: swapped, line 5:*": "the hold has its own times",
    'history.ndjson: *"client"*': "the client's key does not decide who was paid",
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
    names = sorted(name for name in files if name in COUNTED)
    yield from ((name, "missing", None) for name in names)
    yield from ((name, "emptied", b"") for name in names)
    while True:
        name, kind = draw.choice(names), draw.choice(sorted(KINDS))
        lines = files[name].splitlines(keepends=True)
        at = draw.choice((0, len(lines) - 1, draw.randrange(len(lines))))
        text = b"".join(KINDS[kind](lines, at, draw))
        if text != files[name]:
            yield name, "%s, line %d: %.300s" % (kind, at + 1, lines[at].decode().strip()), text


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
