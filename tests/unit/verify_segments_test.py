#!/usr/bin/env python3
"""tools/verify_bundle.py on compressed bundles, and on the chain of a canary's segments.

  verify_segments_test.py SMALL_BUNDLE
"""
import gzip
import json
import os
import pathlib
import sys
import tempfile
import tracemalloc
import unittest
from typing import Any
from unittest import mock

import verify_bundle_test
from verify_bundle_test import Bundles, Forger, auditor, verified


def compress(data: bytes) -> bytes:
    return auditor.OUR_GZIP + gzip.compress(data, 1)[10:]


def tar(run: str, files: dict[str, Any]) -> bytes:
    """A text in place of a file's bytes is the target of a hard link."""
    return b"".join(
        auditor.header_of(f"{run}/{name}", 0, f"{run}/{data}") if isinstance(data, str) else
        auditor.header_of(f"{run}/{name}", len(data)) + data + bytes(-len(data) % 512)
        for name, data in sorted(files.items())) + bytes(1024)


class Compressed(Bundles):
    def refused(self, data: bytes, why: str) -> None:
        code, out = self.judged(data)
        self.assertEqual(code, 2, out)
        self.assertRegex(out, "not verified: .*" + why)

    def test_gzip_and_hard_links_do_not_change_the_output(self) -> None:
        forger = self.forger()
        linked = tar(forger.run, {**forger.files, "state/ledger-1.ndjson": "state/ledger-0.ndjson"})
        for data in (linked, compress(linked)):
            self.assertEqual(self.judged(data), verified(self.whole))

    def test_anything_but_one_intact_gzip_member_is_not_authentic(self) -> None:
        plain = self.whole.read_bytes()
        data = compress(plain)
        for size in (10, len(data) // 2, -8, -1):
            self.found(data[:size], "cut short")
        for more in (data + b"\0", data + compress(b""), compress(plain[:9]) + compress(plain[9:])):
            self.found(more, "bytes after the end")
        for at in (-6, -3):  # the checksum and the length
            self.found(data[:at] + bytes([data[at] ^ 1]) + data[at + 1:], "gzip data is damaged")
        for content in (b"", data, plain + bytes(512)):
            self.found(compress(content), "not a canonical archive")

    def test_a_link_may_only_repeat_the_state_file_before_it(self) -> None:
        for files in ({"state/a": b"x", "state/b": b"y", "state/c": "state/a"},
                      {"state/a": b"x", "state/b": "state/a", "state/c": "state/b"},
                      {"state/a": "state/b", "state/b": b"x"}, {"state/a": "state/a"},
                      {"a": b"x", "state/b": "a"}, {"state/a": b"x", "z": "state/a"}):
            self.found(tar("run", files), "invalid header field")

    def test_expansion_is_bounded(self) -> None:
        self.refused(auditor.OUR_GZIP + gzip.compress(bytes(75 << 20))[10:], "expands to more")
        links = {"state/a": bytes(1 << 20), **{"state/b%d" % i: "state/a" for i in range(200)}}
        self.refused(tar("run", links), "expands to more")

    def test_the_files_and_the_bytes_in_memory_are_limited(self) -> None:
        for limit, why in (("MOST_FILES", "more than 9 files"), ("MOST_WHOLE_BYTES", "exceed")):
            with mock.patch.object(auditor, limit, 9):
                self.refused(self.whole.read_bytes(), why)

    def test_a_line_without_an_end_is_not_kept_in_memory(self) -> None:
        forger = self.forger()
        forger.files["events.ndjson"] += bytes(24 << 20)
        data = compress(tar(forger.run, forger.files))
        tracemalloc.start()
        self.addCleanup(tracemalloc.stop)
        self.found(data, "does not end with a line feed")
        with mock.patch.object(auditor, "MOST_LINE", 20 << 20):
            self.found(data, "the line is too long")
        self.assertLess(tracemalloc.get_traced_memory()[1], 12 << 20)


class Segments(Bundles):
    def setUp(self) -> None:
        self.runs = {word: Forger(path).remade(identity=True)
                     for word, path in (("pass", self.whole), ("fail", self.failed))}
        self.chain({}, {"of": "fail"}, {})

    def link(self, number: int) -> pathlib.Path:
        return self.out / ("chain/%08d.dsse.json" % number)

    def bundle(self, number: int) -> pathlib.Path:
        return self.out / ("bundles/%08d.tar.gz" % number)

    def chain(self, *changes: dict[str, Any], kind: str = auditor.SEGMENT_TYPE) -> None:
        """A new folder with one segment for each change to a truthful link."""
        self.out, self.head = pathlib.Path(tempfile.mkdtemp(dir=self.folder.name)), ""
        signer = self.forger()
        signer.own_key()
        (self.out / auditor.PUBLIC_KEY).write_bytes(signer.files[auditor.PUBLIC_KEY])
        for name in ("chain", "bundles"):
            (self.out / name).mkdir()
        for number, change in enumerate(changes, 1):
            run = self.runs[change.pop("of", "pass")]
            data, verdict = compress(run.tar()), json.loads(run.files["verdict.json"])
            self.bundle(number).write_bytes(data)
            signer.seal(auditor.pretty({
                "_type": "https://in-toto.io/Statement/v1", "predicateType": kind,
                "subject": [{"name": "experiment.yaml",
                             "digest": {"sha256": run.sha256("experiment.yaml")}}],
                "predicate": {"chain": "c" * 32, "segment": number, "previous": self.head,
                              "started": number, "ended": number, "seed": verdict["seed"],
                              "run": run.run, "result": verdict["verdict"], "reason": "",
                              "alarms": 0, "bundle": auditor.sha256(data).hex(),
                              "pruned_through": 0, **change}}).encode())
            self.link(number).write_bytes(signer.files[auditor.ENVELOPE])
            self.head = signer.sha256(auditor.ENVELOPE)

    def gives(self, code: int, text: str, *words: str) -> None:
        found, out = verified(self.out, *words)
        self.assertEqual(found, code, out)
        self.assertIn(text, out)

    def test_an_intact_chain_lists_its_results(self) -> None:
        self.gives(0, "segments stated: 2 pass, 1 fail\n", "--head", self.head)
        self.gives(0, "not checked here: that the newest segments were not removed")
        self.gives(0, "not checked here: the times, reasons")
        self.gives(0, "VIOLATION  bundles/00000002.tar.gz: no-duplicate-payment")
        self.gives(1, "but the trusted key is", "--trust", self.trusted)
        self.gives(1, "00000001.tar.gz: verdict.json: judged under", "--min-rules", "9", "--first")
        self.assertEqual(verified(self.whole, "--head", self.head)[0], 64)

    def test_a_gap_and_another_order(self) -> None:
        for number in (1, 2):
            self.link(number).rename(self.out / "aside")
            self.gives(1, "segment %d is missing" % number)
            (self.out / "aside").rename(self.link(number))
        self.link(3).rename(self.link(2))
        self.gives(1, "it is the link of segment 3")

    def test_a_fork_that_replaces_a_failure(self) -> None:
        third = self.link(3).read_bytes()
        self.chain({}, {}, {})
        self.link(3).write_bytes(third)
        self.gives(1, "00000003.dsse.json: it does not continue")

    def test_a_chain_without_its_end(self) -> None:
        self.link(3).unlink()
        self.gives(2, "CHECKED IN PART: bundles/00000003.tar.gz has no link")
        self.gives(1, "no link has the hash of --head", "--head", self.head)
        self.link(2).unlink()
        self.gives(1, "00000003.tar.gz: the links up to it are missing")
        self.link(1).unlink()
        self.gives(1, "no valid link")

    def test_links_that_are_signed_but_false(self) -> None:
        self.runs["foreign"] = self.forger()
        for change, why in (({"chain": "d" * 32}, "another chain"), ({"alarms": 1}, "an alarm"),
                            ({"bundle": ""}, "without a bundle"), ({"run": "x"}, "another run"),
                            ({"seed": 999}, "another run or seed"), ({"result": "ok"}, "value"),
                            ({"result": "error", "bundle": ""}, "SHA-256"), ({"x": 1}, "unknown"),
                            ({"pruned_through": 2}, "value"), ({"segment": "2"}, "an integer"),
                            ({"bundle": "0" * 64}, "does not match the SHA-256"),
                            ({"of": "foreign"}, "but the trusted key is"),
                            ({"of": "fail", "result": "pass"}, "its verdict is fail"),
                            ({"of": "fail", "result": "error"}, "its verdict is fail")):
            self.chain({"result": "error", "bundle": ""}, change)
            self.bundle(1).unlink()
            self.gives(1, why)

    def test_only_passed_segments_may_be_pruned(self) -> None:
        for number, code, text in ((1, 0, "pruned: 1"), (2, 1, "is missing"), (3, 1, "is missing")):
            self.chain({}, {"of": "fail"}, {"pruned_through": 2})
            self.bundle(number).unlink()
            self.gives(code, text)

    def test_damaged_and_unknown_links(self) -> None:
        first, last = (json.loads(self.link(number).read_text()) for number in (1, 3))
        resigned = self.link(3).read_text().replace(*(one["signatures"][0]["sig"]
                                                      for one in (last, first)))
        for text, why in ((resigned, "not validly signed"), ("", "not a DSSE envelope"),
                          (" " * 70000, "larger than 64 KiB")):
            self.link(3).write_text(text)
            self.gives(1, why, "--first")
        self.link(3).unlink()
        os.mkfifo(self.link(3))
        self.gives(2, "00000003.dsse.json: not a regular file")
        self.chain({}, kind="urn:quorum-roulette:segment:2")
        self.gives(2, "use a later verify_bundle.py")


if __name__ == "__main__":
    verify_bundle_test.SMALL_BUNDLE = sys.argv.pop(1)
    unittest.main()
