#!/usr/bin/env python3
"""How tools/verify_bundle.py handles large runs: temporary files and memory.

  verify_large_test.py SMALL_BUNDLE

Its buffers are made tiny here, so that small runs take the paths of large ones.
"""
import gc
import gzip
import json
import os
import pathlib
import random
import re
import signal
import subprocess
import sys
import tempfile
import tracemalloc
import unittest
from typing import Any, Callable
from unittest import mock

import verify_bundle_test
from signing_run import SigningRun, fault
from verify_bundle_test import Bundles, Forger, auditor, verified


def small_buffers(size: int = 100) -> Any:
    return mock.patch.multiple(auditor, TABLE_BYTES=size, READ_BYTES=size, FILTER_BITS=1024,
                               BATCH_ROWS=6)


@small_buffers(500)
class Collections(unittest.TestCase):
    def test_a_table_behaves_like_a_dict(self) -> None:
        keys = [-1, -2, 1, 1.0, True, None, "\ud800", b"a", "a", ("a", 1), *range(2, 100)]
        self.assertEqual(hash(-1), hash(-2))
        draw, table, model = random.Random(1), auditor.Table(), {}
        for step in range(2000):
            key, method = draw.choice(keys), draw.choice(["get", "setdefault", "__setitem__"])
            self.assertEqual(getattr(table, method)(key, step), getattr(model, method)(key, step))
        self.assertEqual(list(table.items()), list(model.items()))
        self.assertTrue(table.table)


class Signatures(unittest.TestCase):
    def test_wide_tables_give_the_same_points(self) -> None:
        def points(scalar: int, window: int) -> Any:
            return (auditor.ed_encode(auditor.ed_times(scalar, auditor.ED_BASE, window)),
                    auditor.to_affine([auditor.Curve(auditor.G).sum(scalar, scalar, window)]))
        for scalar in (1, 511, 512, 3**161, 2**256 - 1):
            self.assertEqual(points(scalar, auditor.WIDE_WINDOW), points(scalar, auditor.WINDOW))


class OnDisk(Bundles):
    def test_every_kind_of_bundle_gives_the_same_output(self) -> None:
        forger, folder = self.forger(), pathlib.Path(self.folder.name)
        forger.edit("state/transactions.ndjson", idempotency_key="key-2", change=lambda line:
                    line.update(hex=line["hex"][:-20] + "00" + line["hex"][-18:]))
        self.found(forger.remade().tar(), "does not verify under the wallet's key")
        for path in folder.glob("*.tar"):  # the forged one too
            expected = verified(path)
            with small_buffers():
                self.assertEqual(verified(path), expected, path.name)

    def limited(self, path: pathlib.Path, setup: str) -> subprocess.CompletedProcess[str]:
        script = ("import os, resource, sys, verify_bundle as v\n"
                  "v.TABLE_BYTES = v.DATABASE_CACHE_KIB = 1\n"
                  f"{setup}\nsys.exit(v.run(sys.argv[1:]))")
        with tempfile.TemporaryDirectory() as scratch:
            done = subprocess.run([sys.executable, "-B", "-c", script, path], text=True,
                                  cwd=os.path.dirname(auditor.__file__), capture_output=True,
                                  env={**os.environ, "TMPDIR": scratch}, check=False)
            self.assertEqual(os.listdir(scratch), [])
        return done

    def compressed(self) -> pathlib.Path:
        path = self.whole.with_suffix(".tar.gz")
        path.write_bytes(gzip.compress(self.whole.read_bytes()))
        return path

    def test_a_failed_write_is_an_error_and_no_verdict(self) -> None:
        for path in (self.whole, self.compressed()):
            done = self.limited(path, "resource.setrlimit(resource.RLIMIT_FSIZE, (5000, 5000))")
            self.assertEqual((done.returncode, done.stdout), (70, ""), done.stderr)
            self.assertRegex(done.stderr, r"\A.*cannot use a temporary file.*set TMPDIR.*\n\Z")

    def test_sigkill_leaves_no_file(self) -> None:
        done = self.limited(self.compressed(), "v.check_views = lambda *_: "
                            "os.system('ls -l /proc/$PPID/fd | grep -c $TMPDIR; kill -9 $PPID')")
        self.assertEqual((done.returncode, done.stdout), (-signal.SIGKILL, "2\n"))


def address(number: int) -> str:
    raw = b"\x6f" + number.to_bytes(20, "big")
    value = int.from_bytes(raw + auditor.sha256d(raw)[:4], "big")
    return "".join(auditor.BASE58[value // 58**i % 58] for i in reversed(range(34)))


def copies(lines: list[Any], times: int) -> list[Any]:
    """Each with its own keys, hashes and operation numbers."""
    out = []
    for i in range(times):
        text = re.sub(r'"[0-9a-f]{4}(?=[0-9a-f]{28})', '"%04x' % i, json.dumps(lines))
        text = re.sub(r'("key": "|"op": )', r"\g<1>%d" % (1000 + i), text)
        out += json.loads(text)
    return out


def multiply_history(forger: Forger, times: int) -> None:
    *lines, end = forger.lines("history.ndjson")
    more = copies([line for line in lines if "key" in line or "op" in line], times)
    for i, line in enumerate(more):
        line["address"] = address(i)
    end.update(keys=end["keys"] * (times + 1), ops=end["ops"] * (times + 1))
    forger.put("history.ndjson", [*lines, *more, end])


def multiply_cluster(forger: Forger, times: int) -> None:
    for name in (name for name in forger.files if name.endswith(".ndjson")):
        lines = forger.lines(name)
        more = copies([one for one in lines if "withdrawal_id" in one or "debit" in one], times)
        for i, line in enumerate(more):
            if name == "events.ndjson":
                line.update(process="tool-0", boot="copy", seq=i + 1, t_us=lines[-1]["t_us"])
            lines.append(line)
        forger.put(name, lines)


class Memory(Bundles):
    """Python's heap only; SQLite's cache has a fixed size. Keeping the records in memory would take
    several times their size."""

    @mock.patch.object(auditor.Curve, "bip340", lambda *_: True)  # slow while memory is traced
    @mock.patch.object(auditor, "ed25519_verify", lambda *_: True)
    def stays_flat(self, make: Callable[[int], Forger], counted: str) -> None:
        def judge(archive: Any) -> int:
            report, terms = auditor.Report(False), archive.json("environment.json").get("terms", {})
            with mock.patch.object(auditor, "check_journal"):
                sum(1 for _ in auditor.violations_in(archive, terms, report))
            return report.counts[counted]
        peaks, sizes = [], []
        for scale in (1, 3):
            with tempfile.TemporaryFile() as file, small_buffers(3000):
                sizes.append(file.write(make(scale).tar()))
                archive = auditor.Archive(file, auditor.Report(False))
                if scale == 1:
                    judge(archive)  # builds the tables of the curves
                gc.collect()
                tracemalloc.start()
                self.assertTrue(judge(archive))
                peaks.append(tracemalloc.get_traced_memory()[1])
                tracemalloc.stop()
        print("bytes of records:", sizes, "peak of the heap:", peaks)
        self.assertLess(peaks[1] - peaks[0], (sizes[1] - sizes[0]) / 3)

    def test_of_the_cluster(self) -> None:
        def make(scale: int) -> Forger:
            forger = self.forger()
            multiply_history(forger, 8 * scale)
            multiply_cluster(forger, 8 * scale)
            return forger
        self.stays_flat(make, "signing records in the journals")

    def test_of_a_payout_service(self) -> None:
        def make(scale: int) -> Forger:
            forger = Forger(self.whole.with_name("system.tar"))
            multiply_history(forger, 60 * scale)
            return forger
        self.stays_flat(make, "payments of the system under test")

    def test_of_a_signer(self) -> None:
        def make(scale: int) -> Forger:
            run, forger = SigningRun([fault("m1", 4000)]), self.forger()
            for i in range(250 * scale):
                run.ask(2000 + i, result={"signature": "%064x" % i * 2})
            forger.files.update({name: text.encode() for name, text in run.files().items()})
            return forger
        self.stays_flat(make, "signatures that verify under the test key")


if __name__ == "__main__":
    verify_bundle_test.SMALL_BUNDLE = sys.argv.pop(1)
    unittest.main()
