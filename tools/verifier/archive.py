"""Reads the files of a bundle from a canonical ustar archive, and refuses any other archive."""
import fnmatch
import hashlib
import json
import math
import os
import re
import stat
from typing import Any, BinaryIO, Dict, Iterator, Optional, Tuple

from .archive_limits import (EXPANDS_TOO_FAR, MOST_FILES, MOST_WHOLE_BYTES, READ_BYTES, Readable,
                             is_compressed)
from .findings import Unreadable
from .record_fields import Record, finite, no_number
from .report import Report, TooLarge

DECODER = json.JSONDecoder(parse_constant=no_number, parse_float=finite)
BLOCK = 512
MOST_LINE = 1 << 28
CUT_SHORT = " (cut short? copy the file again)"
# What people do to a file before they send it: its first bytes, and what undoes it.
PACKED = ((b"\x1f\x8b", "gzip", "gzip -d"), (b"BZh", "bzip2", "bzip2 -d"),
          (b"\xfd7zXZ\0", "xz", "xz -d"), (b"\x28\xb5\x2f\xfd", "zstd", "zstd -d"),
          (b"PK\x03\x04", "zip", "unzip"), (b"7z\xbc\xaf\x27\x1c", "7z", "7z x"))
# What desktops, editors, sync tools and network file systems leave in a run's folder.
DROPPINGS = (".ds_store", "._*", "thumbs.db", "ehthumbs.db", "desktop.ini", ".directory", "*~",
             ".*.sw*", "#*#", ".#*", ".nfs*", ".fuse_hidden*", ".syncthing.*", "~syncthing~*",
             ".stfolder*", ".stignore")
NAME = re.compile(r"[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*\Z")


def is_dropping(name: str) -> bool:
    last = name.rpartition("/")[2].lower()
    return any(fnmatch.fnmatchcase(last, pattern) for pattern in DROPPINGS)


def no_archive(file: BinaryIO) -> str:
    """Why there is nothing to verify yet, and what to do; empty where there is."""
    facts = os.fstat(file.fileno())
    if not stat.S_ISREG(facts.st_mode):
        return "not a regular file: save the bundle to a file first"
    if facts.st_size == 0:
        return "the file is empty: copy it again"
    if is_compressed(file):
        return ""
    begin = file.read(8)
    for magic, name, command in PACKED:
        if begin.startswith(magic):
            return "packed with %s: unpack it (%s), and verify the result" % (name, command)
    return ""


def header_of(name: str, size: int, link: str = "") -> bytes:
    fields = name.encode().ljust(100, b"\0") + b"0000644\0" + 2 * b"0000000\0"
    fields += b"%011o\0" % size + b"00000000000\0"
    rest = (b"1" + link.encode() if link else b"0").ljust(101, b"\0") + b"ustar\x0000"
    rest = rest.ljust(BLOCK - 156, b"\0")
    return fields + b"%06o\0 " % sum(fields + b" " * 8 + rest) + rest


def sha256_at(file: Readable, at: int, size: int) -> str:
    file.seek(at)
    digest = hashlib.sha256()
    for left in range(size, 0, -READ_BYTES):
        digest.update(file.read(min(left, READ_BYTES)))
    return digest.hexdigest()


class Archive:
    """The files of a canonical ustar by their place; contents are read as they are asked for."""

    def __init__(self, file: Readable, report: Report, allowance: float = math.inf) -> None:
        self.file, self.report = file, report
        self.size = file.seek(0, os.SEEK_END)
        self.allowance = allowance - self.size  # what hard links may add
        self.files: Dict[str, Tuple[int, int]] = {}  # the offset and the size of each
        self.read_whole: Dict[str, int] = {}
        self.digests: Dict[Tuple[int, int], str] = {}
        self.views: Optional[int] = None
        self.run = self.where = ""  # its folder; the file and line of the record that was read last
        self.whole = self.index()

    def wrong(self, at: int, what: str) -> bool:
        self.report.find("byte %d: %s: not a canonical archive" % (at, what))
        return False

    def add(self, name: str, place: Tuple[int, int], is_link: bool) -> None:
        self.files[name] = place
        self.allowance -= place[1] * is_link
        if self.allowance < 0:
            raise TooLarge(EXPANDS_TOO_FAR)
        if len(self.files) > MOST_FILES:
            raise TooLarge("it has more than %d files" % MOST_FILES)

    def index(self) -> bool:
        at, last, regular, place = 0, "", "", (0, 0)
        while True:
            self.file.seek(at)
            header = self.file.read(BLOCK)
            if len(header) < BLOCK or not any(header):
                break
            name = header[:100].split(b"\0")[0].decode("latin-1")
            if not NAME.match(name) or any(part in (".", "..") for part in name.split("/")):
                return self.wrong(at, "invalid file name")
            if name <= last:
                return self.wrong(at, name + " does not come after " + last)
            if not re.match(rb"[0-7]{11}\0", header[124:136]):
                return self.wrong(at, name + ": invalid header field: size")
            size = int(header[124:135], 8)
            is_link = header == header_of(name, 0, regular) and \
                all(one.startswith(self.run + "/state/") for one in (name, regular))
            if not is_link and header != header_of(name, size):
                return self.wrong(at, name + ": invalid header field")
            padded = -(-size // BLOCK) * BLOCK
            if at + BLOCK + padded > self.size:
                return self.wrong(at, name + ": the archive ends within it" + CUT_SHORT)
            self.file.seek(at + BLOCK + size)
            if any(self.file.read(padded - size)):
                return self.wrong(at + BLOCK + size, name + ": its padding is not zero")
            run, slash, inside = name.partition("/")
            self.run = self.run or run
            if not slash or run != self.run:
                self.report.find("%s: all files of a bundle must be in one folder, "
                                 "%s" % (name, self.run))
                return False
            if not is_link:
                regular, place = name, (at + BLOCK, size)
            self.add(inside, place, is_link)
            at, last = at + BLOCK + padded, name
        self.file.seek(at)
        if self.size != at + 2 * BLOCK or any(self.file.read()):
            return self.wrong(at, "the end is not two blocks of zeros" +
                              (CUT_SHORT if self.size < at + 2 * BLOCK else ""))
        if not self.files:
            self.report.find("the archive is empty")
        return bool(self.files)

    def sha256(self, name: str) -> str:
        place = self.files[name]
        if place not in self.digests:
            self.digests[place] = sha256_at(self.file, *place)
        return self.digests[place]

    def read(self, name: str) -> bytes:
        if name not in self.files:
            raise Unreadable(name + " is missing")
        at, size = self.files[name]
        self.read_whole[name] = size
        if sum(self.read_whole.values()) > MOST_WHOLE_BYTES:
            raise TooLarge("with %s, its files other than records and views exceed 256 MiB" % name)
        self.file.seek(at)
        return self.file.read(size)

    def json(self, name: str) -> Any:
        try:
            return from_json(self.read(name))
        except (ValueError, RecursionError) as error:
            raise Unreadable("%s: %s" % (name, error))

    def lines(self, name: str) -> Iterator[Tuple[int, bytes]]:
        """(number from 1, bytes without the line feed); the last one must have one."""
        if name not in self.files:
            raise Unreadable(name + " is missing")
        at, left = self.files[name]
        rest, number = 0, 0  # the bytes of a line that has not ended are counted, not kept
        while left:
            self.file.seek(at)
            part = self.file.read(min(left, READ_BYTES))
            *lines, last = part.split(b"\n")
            if lines and rest:
                self.file.seek(at - rest)
                lines[0], rest = self.file.read(rest + len(lines[0])), 0
            at, left, rest = at + len(part), left - len(part), rest + len(last)
            if rest > MOST_LINE:
                raise Unreadable("%s:%d: the line is too long" % (name, number + 1))
            for line in lines:
                number += 1
                yield number, line
        if rest or number == 0:
            raise Unreadable("%s:%d: does not end with a line feed" % (name, number + 1))

    def records(self, name: str, format_: str, version: int = 1,
                containing: bytes = b"") -> Iterator[Record]:
        """The lines that contain these bytes, as objects. The heading is checked and not given."""
        for number, line in self.lines(name):
            if number > 1 and containing not in line:
                continue
            where = self.where = "%s:%d" % (name, number)
            try:
                record = from_json(line)
            except (ValueError, RecursionError):
                raise Unreadable(where + ": not JSON")
            if not isinstance(record, dict):
                raise Unreadable(where + ": not an object")
            if number > 1:
                yield record
            elif record.get("format") != format_ or record.get("version") != version:
                raise Unreadable("%s: not %s of version %d" % (where, format_, version))


def from_json(text: bytes) -> Any:
    """RFC 8259, which has neither NaN nor numbers that no double holds."""
    if text.startswith(b'{"'):  # as below, without a new decoder
        return DECODER.decode(text.decode("utf-8", "surrogatepass"))
    return json.loads(text, parse_constant=no_number, parse_float=finite)


def pretty(value: object) -> str:
    return json.dumps(value, indent=2, sort_keys=True, ensure_ascii=False) + "\n"
