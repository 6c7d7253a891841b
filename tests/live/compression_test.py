"""Compressed run folders and bundles, a disk that refuses a write, and an interrupted verifier."""
import gzip
import io
import json
import os
import pathlib
import resource
import signal
import subprocess
import sys
import tarfile
import tempfile
import unittest

import run_tool
from released_samples import unpack
from run_tool import ROOT, TOOL

NO_PAGE = ("--web", "/nonexistent")


def small_disk() -> None:
    signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
    resource.setrlimit(resource.RLIMIT_FSIZE, (10_000, 10_000))


def header(name: str, size: int = 0, link: str = "") -> bytes:
    member = tarfile.TarInfo(name)
    member.size, member.linkname = size, link
    member.type = tarfile.LNKTYPE if link else tarfile.REGTYPE
    block = bytearray(member.tobuf(tarfile.USTAR_FORMAT))
    block[148:156], block[329:345] = b" " * 8, bytes(16)  # checksum, device
    block[148:155] = b"%06o\0" % sum(block)
    return bytes(block)


def members(archive: bytes) -> dict[str, bytes]:
    with tarfile.open(fileobj=io.BytesIO(archive)) as opened:
        return {member.name: opened.extractfile(member).read() for member in opened}


class Compression(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(run_tool.kept_folder()))
        self.scratch = self.folder / "scratch"
        self.scratch.mkdir()
        self.env = dict(os.environ, XDG_CONFIG_HOME=str(self.folder), TMPDIR=str(self.scratch))
        self.records = self.sample("cluster-pass")
        self.tool("key", "new")

    def sample(self, name: str) -> pathlib.Path:
        unpack(ROOT / f"tests/released/e49602c/{name}.tar.xz", self.folder / name)
        return run_tool.run_folder(self.folder / name)

    def tool(self, *words: object, code: int = 0, **more: object) -> str:
        done = subprocess.run([TOOL, *map(str, words)], capture_output=True, env=self.env,
                              check=False, **more)
        said = (done.stdout + done.stderr).decode()
        self.assertEqual(done.returncode, code, said)
        self.assertEqual(list(self.scratch.iterdir()), [])
        return said

    def bundle(self, *flags: str) -> bytes:
        self.tool("bundle", self.records, "--unmasked", *NO_PAGE, *flags)
        return self.records.with_suffix(".tar.gz" if flags else ".tar").read_bytes()

    def verify(self, content: bytes, code: int = 0) -> str:
        (self.folder / "given.tar.gz").write_bytes(content)
        return self.tool("verify", self.folder / "given.tar.gz", code=code)

    def files(self) -> dict[pathlib.Path, bytes]:
        return {path: path.read_bytes() for path in self.folder.rglob("*") if path.is_file()}

    def test_commands_print_the_same_for_a_compressed_folder(self) -> None:
        failed, own = self.sample("cluster-fail"), self.sample("system-pass")

        def outputs() -> list:
            drafts = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
            self.tool("postmortem", failed, "--out", drafts)
            return [self.tool("judge", self.records), self.tool("judge", own),
                    self.tool("explain", failed), {path.read_text() for path in drafts.iterdir()},
                    self.tool("trace", self.records), self.bundle()]
        before, events = outputs(), (own / "events.ndjson").read_bytes()
        self.tool("compress", self.records, failed, own)
        self.assertEqual(list(self.folder.rglob("*.ndjson")), [])
        self.assertEqual(gzip.decompress((own / "events.ndjson.gz").read_bytes()), events)
        self.assertTrue(outputs() == before)
        self.assertIn("nothing to compress", self.tool("compress", own))
        self.assertIn("not the folder of a finished run", self.tool("compress", own.parent, code=2))

    def test_a_damaged_record_gives_no_pass_and_no_bundle(self) -> None:
        plain = self.records / "events.ndjson"
        text, packed = plain.read_bytes(), self.records / "events.ndjson.gz"
        self.tool("compress", self.records)
        packed.write_bytes(packed.read_bytes()[:-1])
        self.assertIn("inconclusive", self.tool("judge", self.records, "--json", code=2))
        for command, *flags in (("bundle", "--unmasked"), ("trace",)):
            self.assertIn("events.ndjson.gz", self.tool(command, self.records, *flags, code=2))
        plain.write_bytes(text)
        self.tool("judge", self.records)
        self.tool("compress", self.records)
        self.assertEqual(gzip.decompress(packed.read_bytes()), text)
        plain.write_bytes(text[:100])  # as an interrupted `gzip -d` leaves it
        self.assertIn("differ", self.tool("compress", self.records, code=2))
        self.assertEqual(gzip.decompress(packed.read_bytes()), text)

    def test_a_compressed_bundle_has_the_same_files(self) -> None:
        plain, packed = self.bundle(), self.bundle("--compress")
        self.assertTrue(members(packed) == members(plain))
        self.assertLess(len(gzip.decompress(packed)), len(plain))
        self.assertLess(len(packed), 0.2 * len(plain))
        for content in (packed, gzip.decompress(packed), gzip.compress(plain, 1)):
            self.assertIn("from the records: pass", self.verify(content))
        self.tool("verify", "/dev/stdin", input=packed)

    def test_a_programme_reads_compressed_bundles(self) -> None:
        self.bundle("--compress")
        year = self.records.parent
        (year / "programme.yaml").write_text(json.dumps({
            "format": "roulette-programme", "version": 1, "title": "A year",
            "from": "2026-01-01", "to": "2026-12-31",
            "services": {"payouts": {"operated_by": "Ana Example", "test_every_days": 366,
                                     "recovery_objective_s": 60}},
            "tests": [{"bundle": self.records.name + ".tar.gz", "service": "payouts",
                       "tested_by": "Ben Example", "reason": "quarterly test"}]}))
        done = run_tool.roulette("programme", year, "--as-of", "2026-12-31")
        self.assertIn("1 verified test of", done.stderr)

    def test_a_damaged_bundle_is_not_authentic(self) -> None:
        good = self.bundle("--compress")
        for content in (good[:10], good[:len(good) // 2], good[:-1], good + b"\0",
                        good + gzip.compress(b""), good[:-8] + bytes(4) + good[-4:]):
            self.assertIn("NOT AUTHENTIC  the gzip data is damaged", self.verify(content, 1))

    def test_only_a_link_to_the_record_before_it_is_accepted(self) -> None:
        start = header("r/state/a.ndjson") + header("r/state/b.ndjson")
        for name, target in (("r/state/c.ndjson", "r/state/a.ndjson"),
                             ("r/state/c.ndjson", "../outside"),
                             ("r/verdict.json", "r/state/b.ndjson")):
            said = self.verify(start + header(name, link=target) + bytes(1024), 1)
            self.assertIn(f"{name}: invalid header field", said)

    def test_expansion_is_bounded(self) -> None:
        zeros = header("r/junit.xml", 80 << 20) + bytes(80 << 20)
        links = header("r/state/a", 1 << 20) + bytes(1 << 20) + b"".join(
            header(f"r/state/b{i:03}", link="r/state/a") for i in range(80))
        for archive in (zeros, links):
            said = self.verify(gzip.compress(archive + bytes(1024)), 2)
            self.assertIn("more than 100 times", said)

    def test_a_failed_write_changes_nothing(self) -> None:
        self.bundle()
        before = self.files()
        for words in (("bundle", self.records, "--unmasked", *NO_PAGE),
                      ("compress", self.records),
                      ("verify", self.records.with_suffix(".tar"))):
            self.assertIn("cannot write", self.tool(*words, code=2, preexec_fn=small_disk))
            self.assertTrue(self.files() == before)

    def test_a_terminated_verifier_removes_its_files(self) -> None:
        with subprocess.Popen([TOOL, "verify", "/dev/stdin"], stdin=subprocess.PIPE,
                              env=self.env) as child:
            child.stdin.write(self.bundle())  # returns when most of it has been read
            child.stdin.flush()
            self.assertTrue(list(self.scratch.glob("*/state/*.ndjson")))
            child.terminate()
            self.assertEqual(child.wait(), -signal.SIGTERM)
        self.assertEqual(list(self.scratch.iterdir()), [])

    def test_the_benchmark_leaves_the_run_unchanged(self) -> None:
        before = self.files()
        result = json.loads(subprocess.check_output(
            [sys.executable, ROOT / "tools/measure-evidence", self.records, "--binary", TOOL,
             "--json"], env=dict(self.env, ROULETTE_WEB=NO_PAGE[1])))
        self.assertLess({"judge", "bundle", "verify", "verify_bundle.py"}, set(result["commands"]))
        self.assertLess(result["compressed_over_plain"], 0.2)
        self.assertTrue(self.files() == before)


if __name__ == "__main__":
    run_tool.main()
