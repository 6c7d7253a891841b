#!/usr/bin/env python3
"""Every run that the checkers' tests plant a lie in, judged by tools/verify_bundle.py as well.

  verify_planted_test.py TEST_CHECK    (the test program of chaos/judge)

Invariant: it finds no violation that the checkers do not, unless they report damaged records.
"""
import hashlib
import os
import pathlib
import subprocess
import sys
import tempfile

from cached_verifier import auditor

LEAST_RUNS, LEAST_FAILS = 200, 20  # of what the test program plants: not an empty comparison


class Folder(auditor.Archive):
    """A run's folder in place of an archive."""

    def __init__(self, path):
        self.path, self.run = path, "run"
        self.files = {str(file.relative_to(path)): (0, file.stat().st_size)
                      for file in path.rglob("*") if file.is_file()}

    def read(self, name):
        if name not in self.files:
            raise auditor.Unreadable(name + " is missing")
        return (self.path / name).read_bytes()

    def sha256(self, name):
        return hashlib.sha256(self.read(name)).hexdigest()

    def lines(self, name):
        lines = self.read(name).split(b"\n")
        yield from enumerate(lines[:-1], 1)
        if lines[-1] or len(lines) == 1:
            raise auditor.Unreadable("%s:%d: does not end with a line feed" % (name, len(lines)))


def violated_claims(archive):
    try:
        return {claim for claim, _ in auditor.cluster_violations(archive, auditor.Report(False))}
    except (auditor.Unreadable, *auditor.MISREAD):
        return set()


def main(program):
    fails, out = 0, []
    with tempfile.TemporaryDirectory() as keep:
        subprocess.run([program], env=dict(os.environ, ROULETTE_KEEP_JUDGED=keep), check=True,
                       stdout=subprocess.DEVNULL)
        folders = sorted(pathlib.Path(keep).iterdir(), key=lambda path: int(path.name))
        for folder in folders:
            archive = Folder(folder)
            verdict = archive.json("verdict.json")
            states = {one["id"]: one["status"] for one in verdict["invariants"]}
            if any((one["id"], one["state"]) == ("records-complete", "open")
                   for one in verdict.get("claims", [])):
                continue
            found = violated_claims(archive)
            fails += len(found)
            out += ["%s: %s is %s there" % ((folder / "test").read_text(), claim, states[claim])
                    for claim in found if states[claim] != "fail"]
    if len(folders) < LEAST_RUNS or fails < LEAST_FAILS:
        out.append("too few runs or violations were compared")
    print(*out, "%d runs, %d violations" % (len(folders), fails), sep="\n")
    return 1 if out else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
