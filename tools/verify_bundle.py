#!/usr/bin/env python3
"""Verifies a bundle of `roulette bundle` with Python's standard library and nothing of ours.

  verify_bundle.py BUNDLE.tar[.gz] [--trust SHA256:...|PUBLIC-KEY.pem] [--governance SHA256:...]
                   [--min-rules N] [--first]
  verify_bundle.py CANARY-FOLDER [--head SHA256] [the same options]

Every hash, curve, parser and invariant below is implemented in this file, from docs/EVIDENCE.md,
docs/RECORDS.md and docs/INVARIANTS.md, so it shares no code with the tool that it checks. --first
stops at the first finding. --min-rules refuses a verdict under an older version of the rules.
Large bundles need temporary space in $TMPDIR or /var/tmp.

Invariant: exit 0 only when every check below was made and found nothing. Each finding is a line
`NOT AUTHENTIC  <what and where>` and gives exit 1; what is not checked here is listed. Exit 2: the
file cannot be read, has rules or views of a later release, or Python is older than 3.8; 64: usage;
70: this program failed or could not print, which says nothing about the bundle. A failed run also
has an authentic bundle: its violations are lines `VIOLATION  ...`, followed by the verdict.
"""
import array
import base64
import bisect
import collections
import contextlib
import copy
import errno
import fnmatch
import functools
import gc
import hashlib
import heapq
import itertools
import json
import marshal
import math
import mmap
import operator
import os
import pickle
import re
import stat
import sys
import tempfile
import time
import traceback
import zlib
from typing import Any, Callable, Dict, Iterable, Iterator, List, Optional, Set, Tuple

if sys.version_info < (3, 8):  # pow() with a negative exponent
    sys.stderr.write("verify_bundle.py needs Python 3.8 or later\n")
    sys.exit(2)


def sha256(data):
    return hashlib.sha256(data).digest()


def sha256d(data):
    return hashlib.sha256(hashlib.sha256(data).digest()).digest()


# ---- collections that move to disk as they grow --------------------------------------------------
# They store copies: a changed item must be stored again. Small ones never touch the disk.
PAGE_BYTES = 16 << 10  # that a Spool keeps in memory
TABLE_BYTES = 256 << 10  # that a Table keeps in memory
SORT_BYTES = 4 << 20  # that are sorted at a time
MERGE_WAYS = 32  # sorted runs of equal size that become one
ITEM_BYTES = 64  # what an item counts beyond its encoding
BATCH_ROWS = 32  # of a Table that are read together
FILTER_BITS = 1 << 22
DATABASE_CACHE_KIB = 16 << 10
ABSENT = object()
first_of = operator.itemgetter(0)


class ScratchError(Exception):
    """A temporary file cannot be used. This says nothing about the bundle."""


class Scratch:
    """A temporary database. SQLite unlinks its file on opening it, so no exit leaves it behind."""

    def __init__(self) -> None:
        self.cursor: Any = None
        self.numbers = itertools.count()
        self.unused: List[str] = []  # the tables of collections that no longer exist

    def open(self) -> None:
        try:
            import sqlite3  # an optional part of Python, which small bundles do not need
        except ImportError as error:
            raise ScratchError("this Python has no sqlite3 module") from error
        self.errors, self.cursor = sqlite3.Error, sqlite3.connect(":memory:").cursor()
        for setting in ("temp_store = FILE", "temp.journal_mode = OFF", "temp.secure_delete = OFF",
                        "temp.cache_size = -%d" % DATABASE_CACHE_KIB):
            self.query("PRAGMA " + setting)

    def new_table(self) -> str:
        if self.cursor is None:
            self.open()
        while self.unused:
            self.query("DROP TABLE " + self.unused.pop())
        name = "t%d" % next(self.numbers)
        self.query("CREATE TEMP TABLE %s (place INTEGER PRIMARY KEY, hash, data)" % name)
        return name

    def query(self, statement: str, *values: Any) -> List[Any]:
        try:
            return self.cursor.execute(statement, values).fetchall()
        except self.errors as error:
            raise ScratchError(error) from error

    def write(self, table: str, rows: Iterable[Tuple[int, int, bytes]]) -> None:
        try:
            self.cursor.executemany("REPLACE INTO %s VALUES (?, ?, ?)" % table, rows)
        except self.errors as error:
            raise ScratchError(error) from error


def freeze(value: Any) -> bytes:
    try:
        return marshal.dumps(value)  # faster, but only for built-in types
    except ValueError:
        return pickle.dumps(value)


def thaw(data: bytes) -> Any:
    """Only for what freeze() returned, never for a bundle's own bytes."""
    return pickle.loads(data) if data[0] == 0x80 else marshal.loads(data)


class Stored:
    scratch, table, length, held_bytes = Scratch(), "", 0, 0

    def __len__(self) -> int:
        return self.length

    def __del__(self) -> None:
        if self.table:
            self.scratch.unused.append(self.table)


class Spool(Stored):
    """A list. A slice of it is an iterator."""

    def __init__(self, items: Iterable[Any] = ()) -> None:
        self.starts = array.array("q", [0])  # the index of each page's first item
        self.last_page: List[bytes] = []
        self.recent: Dict[int, List[bytes]] = {}
        self.extend(items)

    def extend(self, items: Iterable[Any]) -> "Spool":
        for item in items:
            self.append(item)
        return self

    __iadd__ = extend

    def append(self, item: Any) -> None:
        self.append_frozen(freeze(item))

    def append_frozen(self, data: bytes) -> None:
        if self.held_bytes > PAGE_BYTES and self.last_page:
            self.table = self.table or self.scratch.new_table()
            self.scratch.write(self.table, [(len(self.starts) - 1, 0, freeze(self.last_page))])
            self.starts.append(self.length)
            self.last_page, self.held_bytes = [], 0
        self.last_page.append(data)
        self.held_bytes += len(data) + ITEM_BYTES
        self.length += 1

    def drop_last(self) -> None:
        if not self.last_page:
            self.last_page, self.recent = self.page(len(self.starts) - 2), {}
            self.held_bytes = sum(len(data) + ITEM_BYTES for data in self.last_page)
            self.starts.pop()
        self.held_bytes -= len(self.last_page.pop()) + ITEM_BYTES
        self.length -= 1

    def page(self, number: int) -> List[bytes]:
        if number == len(self.starts) - 1:
            return self.last_page
        if number not in self.recent:
            if len(self.recent) > 1:
                del self.recent[next(iter(self.recent))]
            self.recent[number] = thaw(self.scratch.query(
                "SELECT data FROM %s WHERE place = ?" % self.table, number)[0][0])
        return self.recent[number]

    def part(self, start: int, stop: int) -> Iterator[Any]:
        while start < stop:
            number = bisect.bisect_right(self.starts, start) - 1
            items = self.page(number)[start - self.starts[number]:stop - self.starts[number]]
            yield from map(thaw, items)
            start += len(items)

    def __iter__(self) -> Iterator[Any]:
        return self.part(0, self.length)

    def __getitem__(self, index: Any) -> Any:
        index = range(self.length)[index]
        if isinstance(index, range):
            return self.part(index.start, index.stop)
        number = bisect.bisect_right(self.starts, index) - 1
        return thaw(self.page(number)[index - self.starts[number]])


class Sorted(Spool):
    """What sorted() returns, by an external merge sort, with searches by key."""

    def __init__(self, items: Iterable[Any], key: Callable[[Any], Any] = lambda one: one) -> None:
        super().__init__()
        self.keys, runs, levels, run, size = Spool(), [], [], [], 0
        for item in items:
            run.append((key(item), freeze(item)))
            size += len(run[-1][1]) + 2 * ITEM_BYTES
            if size > SORT_BYTES:
                runs.append(Spool(sorted(run, key=first_of)))
                run, size, levels = [], 0, levels + [0]
                while levels.count(levels[-1]) == MERGE_WAYS:
                    runs[-MERGE_WAYS:] = [Spool(heapq.merge(*runs[-MERGE_WAYS:], key=first_of))]
                    levels[-MERGE_WAYS:] = [levels[-1] + 1]
        for value, data in heapq.merge(*runs, sorted(run, key=first_of), key=first_of):
            self.keys.append(value)
            self.append_frozen(data)
        self.marks = [self.keys[start] for start in self.keys.starts[1:]]

    def count_below(self, value: Any, search: Callable[..., int] = bisect.bisect_left) -> int:
        page, starts = search(self.marks, value), self.keys.starts
        return search(self.keys, value, starts[page], starts[page] + len(self.keys.page(page)))

    def count_up_to(self, value: Any) -> int:
        return self.count_below(value, bisect.bisect_right)

    def count_between(self, least: Any, most: Any) -> int:
        return max(0, self.count_up_to(most) - self.count_below(least))

    def between(self, least: Any, most: Any) -> Iterator[Any]:
        return self.part(self.count_below(least), self.count_up_to(most))


class Table(Stored):
    """A dict in the order of insertion, or a set. Keys are compared in full, not by their hash."""

    def __init__(self, items: Iterable[Tuple[Any, Any]] = ()) -> None:
        self.recent: Dict[Any, Tuple[int, Any]] = {}  # key -> place, value
        self.unwritten: Dict[int, Tuple[int, int, bytes]] = {}  # by place
        self.reads: Dict[int, int] = {}  # recent reads of single rows, by batch
        for key, value in items:
            self[key] = value

    @classmethod
    def of(cls, keys: Iterable[Any]) -> "Table":
        return cls((key, None) for key in keys)

    def flush(self) -> None:
        if not self.table:
            self.table = self.scratch.new_table()
            self.scratch.query("CREATE INDEX {0}_hash ON {0} (hash)".format(self.table))
            self.select = "SELECT place, data FROM %s WHERE hash = ?" % self.table
            self.written = bytearray(FILTER_BITS // 8)  # saves most searches for an absent key
        for _, hash_, _ in self.unwritten.values():
            self.written[hash_ % FILTER_BITS >> 3] |= 1 << (hash_ & 7)
        self.scratch.write(self.table, self.unwritten.values())
        self.recent, self.unwritten, self.reads, self.held_bytes = {}, {}, {}, 0

    def find(self, key: Any) -> Tuple[int, Any]:
        """Its place and value; for a new key, the next free place and ABSENT."""
        if self.held_bytes > TABLE_BYTES:
            self.flush()
        found = self.recent.get(key)
        if found:
            return found
        hash_ = hash(key)
        if self.table and self.written[hash_ % FILTER_BITS >> 3] >> (hash_ & 7) & 1:
            for place, data in self.scratch.query(self.select, hash_):
                other, value = thaw(data)
                if other == key:
                    self.held_bytes += len(data) + ITEM_BYTES
                    self.recent[key] = (place, value)
                    self.read_ahead(place - place % BATCH_ROWS)
                    return place, value
        return self.length, ABSENT

    def batch(self, start: int) -> List[Tuple[int, bytes]]:
        return self.scratch.query("SELECT place, data FROM %s WHERE place >= ? ORDER BY place "
                                  "LIMIT ?" % self.table, start, BATCH_ROWS)

    def read_ahead(self, start: int) -> None:
        """Most records are in the order of time, so keys are often needed in their stored order."""
        if len(self.reads) > 16:  # scattered reads do not add up
            self.reads = {}
        reads = self.reads[start] = self.reads.get(start, 0) + 1
        if reads == 3:
            for place, data in self.batch(start):
                key, value = thaw(data)
                self.recent.setdefault(key, (place, value))  # a changed value stays
                self.held_bytes += len(data) + ITEM_BYTES

    def put(self, place: int, key: Any, value: Any) -> None:
        data = freeze((key, value))
        self.recent[key], self.unwritten[place] = (place, value), (place, hash(key), data)
        self.held_bytes += len(data) + ITEM_BYTES
        self.length += place == self.length

    def __setitem__(self, key: Any, value: Any) -> None:
        self.put(self.find(key)[0], key, value)

    def setdefault(self, key: Any, default: Any) -> Any:
        place, value = self.find(key)
        if value is not ABSENT:
            return value
        self.put(place, key, default)
        return default

    def add(self, key: Any) -> bool:
        """Whether it is new."""
        place, value = self.find(key)
        if value is ABSENT:
            self.put(place, key, None)
        return value is ABSENT

    def get(self, key: Any, default: Any = None) -> Any:
        value = self.find(key)[1]
        return default if value is ABSENT else value

    def __getitem__(self, key: Any) -> Any:
        value = self.find(key)[1]
        if value is ABSENT:
            raise KeyError(key)
        return value

    def __contains__(self, key: Any) -> bool:
        return self.find(key)[1] is not ABSENT

    def items(self) -> Iterator[Tuple[Any, Any]]:
        if not self.table:
            yield from (thaw(data) for _, _, data in self.unwritten.values())
            return
        self.flush()
        for start in range(0, self.length, BATCH_ROWS):
            for _, data in self.batch(start):
                yield thaw(data)

    def values(self) -> Iterator[Any]:
        return map(operator.itemgetter(1), self.items())

    def __iter__(self) -> Iterator[Any]:
        return map(first_of, self.items())


class Groups:
    """The values of each key, in their order. An unknown key has none."""

    def __init__(self, items: Iterable[Tuple[Any, Any]]) -> None:
        self.firsts, self.others = Table(), Table()
        for key, value in items:
            count, first = self.firsts.get(key, (0, value))
            self.firsts[key] = (count + 1, first)
            if count:
                self.others[key, count] = value

    def group(self, key: Any, count: int, first: Any) -> List[Any]:
        return [self.others[key, i] if i else first for i in range(count)]

    def __getitem__(self, key: Any) -> List[Any]:
        return self.group(key, *self.firsts.get(key, (0, None)))

    def items(self) -> Iterator[Tuple[Any, List[Any]]]:
        return ((key, self.group(key, *found)) for key, found in self.firsts.items())


def as_key(value: Any) -> Any:
    """Any JSON value as the key of an index. Compare what the index returns with the value."""
    return None if isinstance(value, (list, dict)) else value


def remembered(method: Callable[..., Any]) -> Callable[..., Any]:
    """Calls a method once for each object and arguments. The results end with the object."""
    def recall(self: Any, *arguments: Any) -> Any:
        results = vars(self).setdefault("results", {})
        if (method, arguments) not in results:
            results[method, arguments] = method(self, *arguments)
        return results[method, arguments]
    return recall


def latest_end(spans: Iterable[Tuple[float, float]]) -> Callable[[float], float]:
    """A function of a time: the latest end of the spans that have started by then."""
    ordered = Sorted(spans, first_of)
    ends = Spool(itertools.accumulate((end for _, end in ordered), max, initial=-math.inf))
    return lambda at: ends[ordered.count_up_to(at)]


def earliest_end(spans: Iterable[Tuple[float, float]]) -> Callable[[float], float]:
    """A function of a time: the earliest end of the spans that start then or later."""
    mirrored = latest_end((-start, -end) for start, end in spans)
    return lambda at: -mirrored(-at)


def scratch_file(parts: Iterable[bytes]) -> Any:
    """A file without a name that holds these parts, open for reading, in SQLite's folder."""
    def checked(call: Callable[..., Any], *arguments: Any, **options: Any) -> Any:
        try:
            return call(*arguments, **options)
        except OSError as error:
            raise ScratchError(error.strerror) from error
    folder = next((one for one in (os.environ.get("TMPDIR", ""), "/var/tmp")
                   if os.path.isdir(one) and os.access(one, os.W_OK | os.X_OK)), None)
    with checked(tempfile.TemporaryFile, buffering=0, dir=folder) as file:
        for part in parts:
            while part:
                part = part[checked(file.write, part):]
        file.seek(0)
        return open(os.dup(file.fileno()), "rb")


# ---- many signatures, on two cores ---------------------------------------------------------------
WINDOW = 6  # bits; a table of 43 * 63 points makes one product 43 additions and no doubling
WIDE_WINDOW = 9  # 29 additions, for a table of five times the size
MANY_SIGNATURES = 2000  # from here on, the larger tables and a second process save time
PENDING, VALID, INVALID = range(3)


class SignatureBatch:
    """Calls `verifies(*item, window)` for each item. Within `with`, a child process works forwards
    from the first item. results() works backwards until the two meet, so it is complete even if
    the child fails or never starts."""

    def __init__(self, verifies: Callable[..., bool], items: Spool) -> None:
        self.verifies, self.items, self.child = verifies, items, 0
        self.window = WIDE_WINDOW if len(items) >= MANY_SIGNATURES else WINDOW
        self.states = mmap.mmap(-1, len(items) + 1)  # shared; the last byte stops the child

    def __enter__(self) -> "SignatureBatch":
        if len(self.items) >= MANY_SIGNATURES and hasattr(os, "fork"):
            with scratch_file(map(pickle.dumps, self.items)) as file:  # SQLite cannot cross a fork
                self.start_child(file)
        return self

    def start_child(self, file: Any) -> None:
        parent = os.getpid()
        try:
            self.child = os.fork()
        except OSError:
            return
        if self.child:
            return
        try:
            for i in range(len(self.items)):
                if self.states[i] != PENDING or self.states[-1] or os.getppid() != parent:
                    break
                self.settle(i, pickle.load(file))
        finally:
            os._exit(0)

    def __exit__(self, *_: Any) -> None:
        self.states[-1] = 1
        if self.child:
            with contextlib.suppress(ChildProcessError):  # if SIGCHLD is ignored
                os.waitpid(self.child, 0)

    def settle(self, i: int, item: Any) -> None:
        self.states[i] = VALID if self.verifies(*item, self.window) else INVALID

    def results(self) -> Iterator[bool]:
        for i in reversed(range(len(self.items))):
            if self.states[i] == PENDING:
                self.settle(i, self.items[i])
        return (self.states[i] == VALID for i in range(len(self.items)))


# ---- Ed25519 (RFC 8032, 5.1) ---------------------------------------------------------------------
ED_P = 2**255 - 19
ED_L = 2**252 + 27742317777372353535851937790883648493
ED_D = -121665 * pow(121666, -1, ED_P) % ED_P
ED_ROOT_OF_MINUS_1 = pow(2, (ED_P - 1) // 4, ED_P)


def ed_decode(text):
    """A point as extended coordinates (X, Y, Z, T); None for what encodes none."""
    y = int.from_bytes(text, "little")
    sign, y = y >> 255, y & (2**255 - 1)
    if y >= ED_P:
        return None
    u, v = (y * y - 1) % ED_P, (ED_D * y * y + 1) % ED_P
    x = u * v**3 * pow(u * v**7, (ED_P - 5) // 8, ED_P) % ED_P
    if v * x * x % ED_P == -u % ED_P:
        x = x * ED_ROOT_OF_MINUS_1 % ED_P
    elif v * x * x % ED_P != u:
        return None
    if x == 0 and sign:
        return None
    if x & 1 != sign:
        x = ED_P - x
    return (x, y, 1, x * y % ED_P)


def ed_encode(point):
    x, y, z, _ = point
    inverse = pow(z, -1, ED_P)
    x, y = x * inverse % ED_P, y * inverse % ED_P
    return (y | (x & 1) << 255).to_bytes(32, "little")


def ed_add(p, q):
    a = (p[1] - p[0]) * (q[1] - q[0]) % ED_P
    b = (p[1] + p[0]) * (q[1] + q[0]) % ED_P
    c = 2 * p[3] * q[3] * ED_D % ED_P
    d = 2 * p[2] * q[2] % ED_P
    e, f, g, h = b - a, d - c, d + c, b + a
    return (e * f % ED_P, g * h % ED_P, f * g % ED_P, e * h % ED_P)


@functools.lru_cache(maxsize=8)
def ed_multiples(key, window):
    """Of an encoded point: each digit's multiples, as the factors that ed_add() takes from q."""
    point, rows = ed_decode(key), []
    for _ in range(0, 258, window):
        row = list(itertools.accumulate([point] * 2**window, ed_add))
        point = row.pop()
        rows.append([((y - x) * by % ED_P, (y + x) * by % ED_P, 2 * ED_D * t * by % ED_P) for
                     (x, y, _, t), by in zip(row, inverses([one[2] for one in row], ED_P))])
    return rows


def ed_times(scalar, key, window=WINDOW, plus=(0, 1, 1, 0)):
    (x, y, z, t), p, mask = plus, ED_P, 2**window - 1
    for row in ed_multiples(key, window):
        if scalar & mask:
            a, b, c = row[(scalar & mask) - 1]
            a, b, c, d = (y - x) * a % p, (y + x) * b % p, t * c % p, 2 * z
            e, f, g, h = b - a, d - c, d + c, b + a
            x, y, z, t = e * f % p, g * h % p, f * g % p, e * h % p
        scalar >>= window
    return x, y, z, t


ED_BASE = (4 * pow(5, -1, ED_P) % ED_P).to_bytes(32, "little")


@functools.lru_cache(maxsize=8)
def ed_is_usable(text):
    """A canonical encoding of a point that is not of small order. With a key of small order one
    signature fits many messages, and nobody needs a secret to make it."""
    point = ed_decode(text)
    return point is not None and ed_has_large_order(point)


def ed_has_large_order(point: Tuple[int, ...]) -> bool:
    for _ in range(3):  # times the cofactor, 8
        point = ed_add(point, point)
    return point[0] != 0


def ed25519_verify(key, message, signature, window=WINDOW):
    """S B = R + k A, compared as encodings; accepts what libsodium accepts."""
    if len(key) != 32 or len(signature) != 64:
        return False
    if not ed_is_usable(bytes(key)):
        return False
    s = int.from_bytes(signature[32:], "little")
    if s >= ED_L:
        return False
    k = int.from_bytes(hashlib.sha512(signature[:32] + key + message).digest(), "little") % ED_L
    x, y, z, t = ed_times(k, bytes(key), window)
    r = ed_times(s, ED_BASE, window, plus=(ED_P - x, y, z, ED_P - t))
    return ed_encode(r) == signature[:32] and ed_has_large_order(r)  # so R is usable as well


# ---- secp256k1 and P-256: BIP 340 and ECDSA ------------------------------------------------------
P = 2**256 - 2**32 - 977
N = 0xFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFEBAAEDCE6AF48A03BBFD25E8CD0364141
G = (0x79BE667EF9DCBBAC55A06295CE870B07029BFCDB2DCE28D959F2815B16F81798,
     0x483ADA7726A3C4655DA4FBFC0E1108A8FD17B448A68554199C47D08FFB10D4B8)
# y^2 = x^3 + a x + b modulo p, with the base point g of order n (SEC 2, 2.4.1 and 2.4.2).
Domain = collections.namedtuple("Domain", "p a b g n")
SECP256K1 = Domain(P, 0, 7, G, N)
P256 = Domain(2**256 - 2**224 + 2**192 + 2**96 - 1, -3,
              0x5AC635D8AA3A93E7B3EBBD55769886BC651D06B0CC53B0F63BCE3C3E27D2604B,
              (0x6B17D1F2E12C4247F8BCE6E563A440F277037D812DEB33A0F4A13945D898C296,
               0x4FE342E2FE1A7F9B8EE7EB4A7C0F9E162BCE33576B315ECECBB6406837BF51F5),
              0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551)


def jacobian_double(point, curve):
    (x, y, z), p = point, curve.p
    yy = y * y % p
    s, m = 4 * x * yy % p, 3 * x * x + curve.a * z**4
    x3 = (m * m - 2 * s) % p
    return (x3, (m * (s - x3) - 8 * yy * yy) % p, 2 * y * z % p)


def jacobian_add(point, x2, y2, curve):
    """A Jacobian point (None: infinity) and an affine one."""
    if point is None:
        return (x2, y2, 1)
    (x1, y1, z1), p = point, curve.p
    zz = z1 * z1 % p
    h = (x2 * zz - x1) % p
    r = (y2 * zz * z1 - y1) % p
    if h == 0:
        return jacobian_double(point, curve) if r == 0 else None
    hh = h * h % p
    hhh = h * hh % p
    v = x1 * hh % p
    x3 = (r * r - hhh - 2 * v) % p
    return (x3, (r * (v - x3) - y1 * hhh) % p, z1 * h % p)


def inverses(numbers: List[int], p: int) -> List[int]:
    """Many at once by one inversion (Montgomery); none may be zero."""
    products, product = [], 1
    for number in numbers:
        products.append(product)
        product = product * number % p
    inverse, out = pow(product, -1, p), []
    for number, before in zip(reversed(numbers), reversed(products)):
        out.append(inverse * before % p)
        inverse = inverse * number % p
    out.reverse()
    return out


def to_affine(points, p=P):
    """None may be infinity."""
    return [(x * by**2 % p, y * by**3 % p)
            for (x, y, _), by in zip(points, inverses([z for _, _, z in points], p))]


class Multiples:
    """Every digit's multiple of a point: times() adds and never doubles."""

    def __init__(self, point, curve, window):
        self.rows, self.curve, self.window, base = [], curve, window, point
        for _ in range(0, 256, window):
            row, at = [], None
            for _ in range(2**window - 1):
                at = jacobian_add(at, *base, curve)
                row.append(at)
            row.append(jacobian_add(at, *base, curve))
            row = to_affine(row, curve.p)
            base = row.pop()  # 2^window times the base
            self.rows.append(row)

    def add_times(self, scalar, out):
        mask = 2**self.window - 1
        for row in self.rows:
            digit = scalar & mask
            scalar >>= self.window
            if digit:
                x, y = row[digit - 1]
                out = jacobian_add(out, x, y, self.curve)
        return out


@functools.lru_cache(maxsize=8)
def multiples_of(point, curve=SECP256K1, window=WINDOW):
    return Multiples(point, curve, window)


def lift_x(x, curve=SECP256K1):
    """The point with this x and an even y; None."""
    p = curve.p
    if x >= p:
        return None
    c = (pow(x, 3, p) + curve.a * x + curve.b) % p
    y = pow(c, (p + 1) // 4, p)
    return (x, y if y % 2 == 0 else p - y) if y * y % p == c else None


def tagged_hash(tag, data):
    prefix = sha256(tag.encode())
    return sha256(prefix + prefix + data)


class Curve:
    """Verification under a key."""

    def __init__(self, point, curve=SECP256K1):
        self.point, self.curve = point, curve

    def sum(self, of_base, of_key, window=WINDOW):
        return multiples_of(self.point, self.curve, window).add_times(
            of_key, multiples_of(self.curve.g, self.curve, window).add_times(of_base, None))

    def bip340(self, message, signature, window=WINDOW):
        """The key is the x of the point, whose y is even."""
        if len(signature) != 64:
            return False
        r, s = int.from_bytes(signature[:32], "big"), int.from_bytes(signature[32:], "big")
        if r >= P or s >= N:
            return False
        key = self.point[0].to_bytes(32, "big")
        e = int.from_bytes(tagged_hash("BIP0340/challenge", signature[:32] + key + message), "big")
        found = self.sum(s, (N - e) % N, window)
        if found is None:
            return False
        (x, y), = to_affine([found])
        return x == r and y % 2 == 0

    def ecdsa(self, digest, der, window=WINDOW):
        """Strict DER (BIP 66), low S (BIP 146)."""
        numbers = der_numbers(der)
        return numbers is not None and numbers[1] <= N // 2 and \
            self.ecdsa_numbers(digest, *numbers, window)

    def ecdsa_numbers(self, digest, r, s, window=WINDOW):
        n = self.curve.n
        if not 0 < r < n or not 0 < s < n:
            return False
        inverse = pow(s, -1, n)
        z = int.from_bytes(digest, "big")
        found = self.sum(z * inverse % n, r * inverse % n, window)
        if found is None:
            return False
        (x, _), = to_affine([found], self.curve.p)
        return x % n == r


def der_numbers(der):
    if len(der) < 8 or len(der) > 72 or der[0] != 0x30 or der[1] != len(der) - 2:
        return None
    out, at = [], 2
    for _ in range(2):
        if at + 2 > len(der) or der[at] != 0x02:
            return None
        size = der[at + 1]
        number = der[at + 2:at + 2 + size]
        if size == 0 or len(number) != size or number[0] & 0x80:
            return None
        if size > 1 and number[0] == 0 and not number[1] & 0x80:
            return None
        out.append(int.from_bytes(number, "big"))
        at += 2 + size
    return out if at == len(der) else None


def taproot_output(threshold_key):
    """BIP 86: the key-path output of an x-only key without scripts."""
    inner = threshold_key[1:]
    point, tweak = lift_x(int.from_bytes(inner, "big")), tagged_hash("TapTweak", inner)
    if point is None or int.from_bytes(tweak, "big") >= N:
        raise ValueError("no taproot key")
    out = Curve(point).sum(int.from_bytes(tweak, "big"), 1)
    (x, _), = to_affine([out])
    return x.to_bytes(32, "big")


def decompress(key, curve=SECP256K1):
    compressed = len(key) == 33 and key[0] in (2, 3)
    point = lift_x(int.from_bytes(key[1:], "big"), curve) if compressed else None
    if point is None:
        raise ValueError("no compressed key")
    return (point[0], point[1] if key[0] == 2 else curve.p - point[1])


# ---- RIPEMD-160: OpenSSL 3 may not offer it ------------------------------------------------------
RMD_LEFT = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15,
            7, 4, 13, 1, 10, 6, 15, 3, 12, 0, 9, 5, 2, 14, 11, 8,
            3, 10, 14, 4, 9, 15, 8, 1, 2, 7, 0, 6, 13, 11, 5, 12,
            1, 9, 11, 10, 0, 8, 12, 4, 13, 3, 7, 15, 14, 5, 6, 2,
            4, 0, 5, 9, 7, 12, 2, 10, 14, 1, 3, 8, 11, 6, 15, 13]
RMD_RIGHT = [5, 14, 7, 0, 9, 2, 11, 4, 13, 6, 15, 8, 1, 10, 3, 12,
             6, 11, 3, 7, 0, 13, 5, 10, 14, 15, 8, 12, 4, 9, 1, 2,
             15, 5, 1, 3, 7, 14, 6, 9, 11, 8, 12, 2, 10, 0, 4, 13,
             8, 6, 4, 1, 3, 11, 15, 0, 5, 12, 2, 13, 9, 7, 10, 14,
             12, 15, 10, 4, 1, 5, 8, 7, 6, 2, 13, 14, 0, 3, 9, 11]
RMD_LEFT_TURN = [11, 14, 15, 12, 5, 8, 7, 9, 11, 13, 14, 15, 6, 7, 9, 8,
                 7, 6, 8, 13, 11, 9, 7, 15, 7, 12, 15, 9, 11, 7, 13, 12,
                 11, 13, 6, 7, 14, 9, 13, 15, 14, 8, 13, 6, 5, 12, 7, 5,
                 11, 12, 14, 15, 14, 15, 9, 8, 9, 14, 5, 6, 8, 6, 5, 12,
                 9, 15, 5, 11, 6, 8, 13, 12, 5, 12, 13, 14, 11, 8, 5, 6]
RMD_RIGHT_TURN = [8, 9, 9, 11, 13, 15, 15, 5, 7, 7, 8, 11, 14, 14, 12, 6,
                  9, 13, 15, 7, 12, 8, 9, 11, 7, 7, 12, 7, 6, 15, 13, 11,
                  9, 7, 15, 11, 8, 6, 6, 14, 12, 13, 5, 14, 13, 13, 7, 5,
                  15, 5, 8, 11, 14, 14, 6, 14, 6, 9, 12, 9, 12, 5, 15, 8,
                  8, 5, 12, 9, 12, 5, 14, 6, 8, 13, 6, 5, 15, 13, 11, 11]
RMD_LEFT_ADD = [0, 0x5A827999, 0x6ED9EBA1, 0x8F1BBCDC, 0xA953FD4E]
RMD_RIGHT_ADD = [0x50A28BE6, 0x5C4DD124, 0x6D703EF3, 0x7A6D76E9, 0]


def ripemd160(data):
    def mix(round_, x, y, z):
        return ((x ^ y ^ z), (x & y) | (~x & z), (x | ~y) ^ z, (x & z) | (y & ~z),
                x ^ (y | ~z))[round_]

    def lane(state, words, order, turns, adds, first):
        a, b, c, d, e = state
        for i in range(80):
            round_ = i // 16
            t = a + mix(abs(first - round_), b, c, d) + words[order[i]] + adds[round_]
            t &= 0xFFFFFFFF
            t = (t << turns[i] | t >> (32 - turns[i])) + e
            a, e, d, c, b = e, d, (c << 10 | c >> 22) & 0xFFFFFFFF, b, t & 0xFFFFFFFF
        return a, b, c, d, e

    state = [0x67452301, 0xEFCDAB89, 0x98BADCFE, 0x10325476, 0xC3D2E1F0]
    data += b"\x80" + bytes(-(len(data) + 9) % 64) + (8 * len(data)).to_bytes(8, "little")
    for at in range(0, len(data), 64):
        words = [int.from_bytes(data[at + 4 * i:at + 4 * i + 4], "little") for i in range(16)]
        left = lane(state, words, RMD_LEFT, RMD_LEFT_TURN, RMD_LEFT_ADD, 0)
        right = lane(state, words, RMD_RIGHT, RMD_RIGHT_TURN, RMD_RIGHT_ADD, 4)
        state = [(state[(i + 1) % 5] + left[(i + 2) % 5] + right[(i + 3) % 5]) & 0xFFFFFFFF
                 for i in range(5)]
    return b"".join(word.to_bytes(4, "little") for word in state)


def hash160(data):
    return ripemd160(sha256(data))


# ---- Bitcoin: addresses, transactions, blocks ----------------------------------------------------
REGTEST_GENESIS = "0f9188f13cb7b2c71f2a335e3a4fc328bf5beb436012afca590b1a11466e2206"
BECH32 = "qpzry9x8gf2tvdw0s3jn54khce6mua7l"
BECH32_GENERATORS = (0x3B6A57B2, 0x26508E6D, 0x1EA119FA, 0x3D4233DD, 0x2A1462B3)
BECH32_STEPS = [functools.reduce(operator.xor, (one * (top >> i & 1) for i, one in
                                                enumerate(BECH32_GENERATORS))) for top in range(32)]
BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"


def script_of_address(address):
    """Regtest's: bcrt1 (BIP 173, BIP 350), or base58 with versions 111 and 196."""
    if address.startswith("bcrt1"):
        return segwit_script(address)
    number = 0
    for character in address:
        number = number * 58 + BASE58.index(character)
    raw = number.to_bytes(25, "big")
    if sha256d(raw[:21])[:4] != raw[21:]:
        raise ValueError("address " + address)
    if raw[0] == 111:
        return b"\x76\xa9\x14" + raw[1:21] + b"\x88\xac"
    if raw[0] == 196:
        return b"\xa9\x14" + raw[1:21] + b"\x87"
    raise ValueError("address " + address)


def segwit_script(address):
    hrp, data = "bcrt", [BECH32.index(character) for character in address[5:]]
    check = 1
    for value in [ord(c) >> 5 for c in hrp] + [0] + [ord(c) & 31 for c in hrp] + data:
        check = (check & 0x1FFFFFF) << 5 ^ value ^ BECH32_STEPS[check >> 25]
    version, program, bits, value = data[0], bytearray(), 0, 0
    if check != (1 if version == 0 else 0x2BC830A3) or version > 16:
        raise ValueError("address " + address)
    for five in data[1:-6]:
        value, bits = (value << 5 | five) & 0xFFF, bits + 5
        if bits >= 8:
            bits -= 8
            program.append(value >> bits & 0xFF)
    if bits >= 5 or value & ((1 << bits) - 1) or not 2 <= len(program) <= 40 or \
            (version == 0 and len(program) not in (20, 32)):
        raise ValueError("address " + address)
    return bytes([0x50 + version if version else 0, len(program)]) + bytes(program)


class Reader:
    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, size):
        start = self.at
        end = self.at = start + size
        if end > len(self.data):
            raise ValueError("the data is truncated")
        return self.data[start:end]

    def number(self, size):
        return int.from_bytes(self.take(size), "little")

    def compact(self):
        first = self.take(1)[0]
        if first < 253:
            return first
        size = {253: 2, 254: 4, 255: 8}[first]
        value = self.number(size)
        if value < {2: 253, 4: 2**16, 8: 2**32}[size]:
            raise ValueError("a length is not minimally encoded")
        return value

    def counted(self):
        return self.take(self.compact())


def compact(value):
    if value < 253:
        return bytes([value])
    for mark, size in ((253, 2), (254, 4), (255, 8)):
        if value < 256**size:
            return bytes([mark]) + value.to_bytes(size, "little")
    raise ValueError("too long")


class Transaction:
    """Inputs are (outpoint text, 36 bytes, script, sequence); outputs (amount, script)."""

    def __init__(self, reader):
        start = reader.at
        self.version = reader.take(4)
        count = reader.compact()
        witness = count == 0
        if witness:
            if reader.number(1) != 1:
                raise ValueError("unknown transaction flag")
            count = reader.compact()
        body = reader.at - len(compact(count))
        self.inputs = [self.read_input(reader) for _ in range(count)]
        self.outputs = [(reader.number(8), reader.counted()) for _ in range(reader.compact())]
        body = reader.data[body:reader.at]
        self.witness = [[reader.counted() for _ in range(reader.compact())]
                        for _ in range(count)] if witness else [[] for _ in range(count)]
        if witness and not any(self.witness):
            raise ValueError("a witness marker without a witness")
        self.lock_time = reader.take(4)
        self.raw = reader.data[start:reader.at]
        self.stripped = self.version + body + self.lock_time
        self.hash = sha256d(self.stripped)
        self.txid = self.hash[::-1].hex()

    @staticmethod
    def read_input(reader):
        raw = reader.take(36)
        outpoint = "%s:%d" % (raw[31::-1].hex(), int.from_bytes(raw[32:], "little"))
        return outpoint, raw, reader.counted(), reader.take(4)

    def outputs_hash(self, hash_):
        return hash_(b"".join(amount.to_bytes(8, "little") + compact(len(script)) + script
                              for amount, script in self.outputs))

    def taproot_sighashes(self, prevouts):
        """BIP 341, key path, SIGHASH_DEFAULT, no annex; one a input."""
        common = b"\0\0" + self.version + self.lock_time
        common += sha256(b"".join(raw for _, raw, _, _ in self.inputs))
        common += sha256(b"".join(amount.to_bytes(8, "little") for amount, _ in prevouts))
        common += sha256(b"".join(compact(len(script)) + script for _, script in prevouts))
        common += sha256(b"".join(sequence for _, _, _, sequence in self.inputs))
        common += self.outputs_hash(sha256) + b"\0"
        return [tagged_hash("TapSighash", common + i.to_bytes(4, "little"))
                for i in range(len(self.inputs))]

    def segwit_sighashes(self, prevouts):
        """BIP 143, P2WPKH, SIGHASH_ALL."""
        start = self.version + sha256d(b"".join(raw for _, raw, _, _ in self.inputs))
        start += sha256d(b"".join(sequence for _, _, _, sequence in self.inputs))
        end = self.outputs_hash(sha256d) + self.lock_time + b"\x01\0\0\0"
        return [sha256d(start + raw + b"\x19\x76\xa9\x14" + script[2:] + b"\x88\xac" +
                        amount.to_bytes(8, "little") + sequence + end)
                for (_, raw, _, sequence), (amount, script) in zip(self.inputs, prevouts)]


def parse_transaction(text):
    reader = Reader(bytes.fromhex(text))
    transaction = Transaction(reader)
    if reader.at != len(reader.data):
        raise ValueError("extra bytes after the transaction")
    return transaction


def bitcoin_merkle(hashes):
    while len(hashes) > 1:
        if len(hashes) % 2:
            hashes = hashes + hashes[-1:]
        # Two equal neighbours: another list with the same root (CVE-2012-2459).
        hashes = [sha256d(a + b) for a, b in zip(hashes[::2], hashes[1::2])]
    return hashes[0]


class Block:
    def __init__(self, data):
        reader = Reader(data)
        header = reader.take(80)
        self.hash = sha256d(header)[::-1].hex()
        self.prev = header[35:3:-1].hex()
        self.root = header[36:68]
        bits = int.from_bytes(header[72:76], "little")
        target = (bits & 0x7FFFFF) << 8 * max(0, (bits >> 24) - 3)
        self.worked = int(self.hash, 16) <= target
        self.transactions = [Transaction(reader) for _ in range(reader.compact())]
        if reader.at != len(data) or not self.transactions:
            raise ValueError("the block is empty or has extra bytes")

    def defect(self):
        txids = [tx.hash for tx in self.transactions]
        if len(set(txids)) != len(txids):
            return "holds a transaction twice"
        if bitcoin_merkle(txids) != self.root:
            return "has transactions that its header's Merkle root does not commit to"
        if not self.worked:
            return "has a hash above its target"
        return self.witness_defect()

    def witness_defect(self):
        """BIP 141: the coinbase commits to the witnesses, which no txid does."""
        if not any(any(tx.witness) for tx in self.transactions):
            return ""
        marked = [script[6:38] for _, script in self.transactions[0].outputs
                  if script[:6] == b"\x6a\x24\xaa\x21\xa9\xed" and len(script) >= 38]
        reserved = self.transactions[0].witness[0]
        root = bitcoin_merkle([bytes(32)] + [sha256d(tx.raw) for tx in self.transactions[1:]])
        if not marked or len(reserved) != 1 or sha256d(root + reserved[0]) != marked[-1]:
            return "has witnesses that its coinbase does not commit to"
        return ""


# ---- findings ------------------------------------------------------------------------------------
MOST_LISTED = 20  # of one invariant; the others are counted


class FirstFinding(Exception):
    pass


class Unreadable(Exception):
    """A record that is not what docs/RECORDS.md says: file:line and why."""


class LaterRules(Exception):
    """The bundle has rules, or an explore.json, of a version that this file does not know."""


class TooLarge(Exception):
    """The bundle exceeds a limit, so it is not verified."""


# docs/EVIDENCE.md lists what each version changed. A verdict.json of the first names none.
FIRST_RULES, NONCE_RULES, CURRENT_RULES = 1, 3, 3
RECORDED_UNDER = {2: 1, 3: 2}  # version of journal.json -> the oldest rules that may judge it


class Report:
    def __init__(self, first):
        self.first = first
        self.findings, self.violations, self.unchecked = [], [], []
        self.counts = collections.OrderedDict()
        self.other_views = None  # their number, where it is later than ours
        self.rules = CURRENT_RULES  # that verdict.json names
        self.older_wording = False
        self.today = None  # (result, why) under today's rules, where that is another
        self.kind_of_rules = "money"  # that the last line counts violations of
        self.own_system = False  # its user's, which has other invariants
        self.allowed = ""  # by whose rules
        self.proven_rules = set()  # of an own system's `faults`, by index: each fault is proven
        self.key_history = []  # the lines to print for a bundle of ceremonies
        self.segments = []  # the lines to print for a canary's folder
        self.unverified = []  # its bundles that could not be verified, and why

    def find(self, what):
        self.findings.append(what)
        if self.first:
            raise FirstFinding

    def count(self, what, more=1):
        self.counts[what] = self.counts.get(what, 0) + more

    def include(self, name: str, inner: "Report") -> None:
        """Adds the report on one authentic run of several."""
        self.violations += ["%s: %s" % (name, what) for what in inner.violations]
        self.unchecked += [one for one in ["of each run: " + what for what in inner.unchecked]
                           if one not in self.unchecked]
        for what, count in [("runs", 1), *inner.counts.items()]:
            self.count(what, count)
        self.other_views = self.other_views or inner.other_views
        self.kind_of_rules = inner.kind_of_rules


# ---- the archive ---------------------------------------------------------------------------------
BLOCK = 512
READ_BYTES = 1 << 20
MOST_LINE = 1 << 28
MOST_FILES = 100_000
MOST_WHOLE_BYTES = 256 << 20  # of all files that are read in one piece
OUR_GZIP = bytes.fromhex("1f8b0800000000000003")
EXPANDS_TOO_FAR = "it expands to more than 100 times its size plus 64 MiB"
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


def is_dropping(name):
    last = name.rpartition("/")[2].lower()
    return any(fnmatch.fnmatchcase(last, pattern) for pattern in DROPPINGS)


def most_expanded(stored: int) -> int:
    return (64 << 20) + 100 * stored


def is_compressed(file: Any) -> bool:
    file.seek(0)
    begin = file.read(len(OUR_GZIP))
    file.seek(0)
    return begin == OUR_GZIP or \
        begin[:2] == OUR_GZIP[:2] and str(getattr(file, "name", "")).endswith((".gz", ".tgz"))


def expand(file: Any, allowance: int) -> Iterator[bytes]:
    """The content of a file that is exactly one gzip member (RFC 1952)."""
    stream = zlib.decompressobj(16 + zlib.MAX_WBITS)
    file.seek(0)
    while not stream.eof:
        data = stream.unconsumed_tail or file.read(1 << 17)
        try:
            part = stream.decompress(data, READ_BYTES)
        except zlib.error as error:
            raise Unreadable("the gzip data is damaged: " + str(error).rpartition(": ")[2])
        if not data and not part and not stream.eof:
            raise Unreadable("the gzip data ends too early" + CUT_SHORT)
        allowance -= len(part)
        if allowance < 0:
            raise TooLarge(EXPANDS_TOO_FAR)
        yield part
    if stream.unused_data or file.read(1):
        raise Unreadable("there are bytes after the end of the gzip data")


@contextlib.contextmanager
def open_archive(file: Any, report: Report) -> Iterator[Optional["Archive"]]:
    """The archive in a plain or compressed file; None after a finding."""
    allowance = most_expanded(file.seek(0, os.SEEK_END))
    with contextlib.ExitStack() as stack:
        try:
            if is_compressed(file):
                file = stack.enter_context(scratch_file(expand(file, allowance)))
            archive = Archive(file, report, allowance)
        except Unreadable as error:
            archive = report.find(str(error))
        yield archive if archive and archive.whole else None


def no_archive(file):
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


def header_of(name, size, link=""):
    fields = name.encode().ljust(100, b"\0") + b"0000644\0" + 2 * b"0000000\0"
    fields += b"%011o\0" % size + b"00000000000\0"
    rest = (b"1" + link.encode() if link else b"0").ljust(101, b"\0") + b"ustar\x0000"
    rest = rest.ljust(BLOCK - 156, b"\0")
    return fields + b"%06o\0 " % sum(fields + b" " * 8 + rest) + rest


class Archive:
    """The files of a canonical ustar by their place; contents are read as they are asked for."""

    def __init__(self, file, report, allowance=math.inf):
        self.file, self.report = file, report
        self.size = file.seek(0, os.SEEK_END)
        self.allowance, self.read_whole = allowance - self.size, {}  # what hard links may add
        self.run, self.files, self.views = "", {}, None
        self.whole = self.index()

    def wrong(self, at, what):
        self.report.find("byte %d: %s: not a canonical archive" % (at, what))
        return False

    def add(self, name: str, place: Tuple[int, int], is_link: bool) -> None:
        self.files[name] = place
        self.allowance -= place[1] * is_link
        if self.allowance < 0:
            raise TooLarge(EXPANDS_TOO_FAR)
        if len(self.files) > MOST_FILES:
            raise TooLarge("it has more than %d files" % MOST_FILES)

    def index(self):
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

    def sha256(self, name):
        return self.sha256_at(*self.files[name])

    @remembered
    def sha256_at(self, at: int, left: int) -> str:
        self.file.seek(at)
        digest = hashlib.sha256()
        while left:
            part = self.file.read(min(left, READ_BYTES))
            digest.update(part)
            left -= len(part)
        return digest.hexdigest()

    def read(self, name):
        if name not in self.files:
            raise Unreadable(name + " is missing")
        at, size = self.files[name]
        self.read_whole[name] = size
        if sum(self.read_whole.values()) > MOST_WHOLE_BYTES:
            raise TooLarge("with %s, its files other than records and views exceed 256 MiB" % name)
        self.file.seek(at)
        return self.file.read(size)

    def json(self, name):
        try:
            return from_json(self.read(name))
        except (ValueError, RecursionError) as error:
            raise Unreadable("%s: %s" % (name, error))

    def lines(self, name):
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

    def records(self, name, format_, version=1):
        """(file:line, object); the heading is checked and not given."""
        for number, line in self.lines(name):
            where = "%s:%d" % (name, number)
            try:
                record = from_json(line)
            except (ValueError, RecursionError):
                raise Unreadable(where + ": not JSON")
            if not isinstance(record, dict):
                raise Unreadable(where + ": not an object")
            if number > 1:
                yield where, record
            elif record.get("format") != format_ or record.get("version") != version:
                raise Unreadable("%s: not %s of version %d" % (where, format_, version))


# ---- manifest, chains, statement -----------------------------------------------------------------
MANIFEST, ENVELOPE, PUBLIC_KEY = "manifest.json", "statement.dsse.json", "operator.pub.pem"
VIEWS = {"junit.xml", "operations.csv", "report.json", "report.html", "chaos-toolkit/journal.json",
         "oscal/assessment-plan.json", "oscal/assessment-results.json", "attached/matrix.json",
         "attached/mutants.json", "attached/compare.json"}
VIEWS_NUMBER = 5  # those are the names of this number and of all before it
TIME_STAMP = "statement.tsr"  # beside the manifest, as the envelope that it is of
IDENTITY = "identity.dsse.json"
TOP_RECORDS = ["environment.json", "events.ndjson", "experiment.yaml", "faults.ndjson",
               "history.ndjson", "journal.json", "verdict.json"]
PEM_START = "-----BEGIN PUBLIC KEY-----\n"
PEM_END = "\n-----END PUBLIC KEY-----\n"
ED25519_INFO = bytes.fromhex("302a300506032b6570032100")  # RFC 8410, SubjectPublicKeyInfo
PAYLOAD_TYPE = "application/vnd.in-toto+json"


ENVIRONMENT_SAYS = {"cores", "fdatasync_p50_us", "format", "kernel", "machine", "planted_bug",
                    "programs", "scheme", "version"}
JOURNAL_SAYS = {"duration_s", "end", "format", "interrupted", "interruption", "memory_mb",
                "problems", "records", "schedule_hash", "seed", "start", "status", "title",
                "unasked_exits", "version"}
PROGRAMS = {"bitcoind", "etcd", "roulette", "roulette-coordinator", "roulette-ledger",
            "roulette-signer"}
VERDICT_SAYS = {"verdict", "reasons", "seed", "schedule_hash", "invariants", "faults", "load",
                "latency_ms", "recovery_ms", "availability", "memory_mb"}
SINCE_RULES_2 = {"rules", "wording", "findings", "violation_counts", "coverage", "outages",
                 "unanswered"}


def no_number(word):
    raise ValueError("%s is not a valid JSON number" % word)


def finite(word):
    number = float(word)
    return number if math.isfinite(number) else no_number(word)


DECODER = json.JSONDecoder(parse_constant=no_number, parse_float=finite)


def from_json(text):
    """RFC 8259, which has neither NaN nor numbers that no double holds."""
    if isinstance(text, bytes) and text.startswith(b'{"'):  # as below, without a new decoder
        return DECODER.decode(text.decode("utf-8", "surrogatepass"))
    return json.loads(text, parse_constant=no_number, parse_float=finite)


def pretty(value):
    return json.dumps(value, indent=2, sort_keys=True, ensure_ascii=False) + "\n"


FRACTION = re.compile(rb"(?m)(?<= )-?(\d+(?:\.\d*[1-9])?)(?:e[-+]\d\d+)?(?=,?$)")


def with_shortest_fractions(written: bytes) -> bytes:
    """Indented JSON of the tool, with its fractions as Python writes them.

    The tool writes at most 17 digits that read back as the same number, but not always the fewest.
    """
    def shortest(found: "re.Match[bytes]") -> bytes:
        is_integer = found[0].lstrip(b"-").isdigit()
        if is_integer or len(found[1].replace(b".", b"").lstrip(b"0")) > 17:
            return found[0]
        return repr(float(found[0])).encode()
    return FRACTION.sub(shortest, written)


def unlike_the_tools(archive, name, says):
    """Why a JSON file is not one that the tool wrote; empty when it is. Lines that were lost, moved
    or doubled show in the spelling, or in what it no longer says."""
    written = archive.read(name)
    try:
        told = from_json(written)
    except (ValueError, RecursionError):
        return name + " cannot be read"
    in_order = says is not VERDICT_SAYS  # which is written as a person reads it
    spelling = json.dumps(told, indent=2, sort_keys=in_order, ensure_ascii=False) + "\n"
    if not isinstance(told, dict) or spelling.encode() != with_shortest_fractions(written):
        return name + " is not in the tool's canonical format"
    missing = sorted(says - set(told))
    return "%s lacks the key '%s'" % (name, missing[0]) if missing else ""


def views_of(manifest):
    """How the views of a bundle are spelled, by number; None where no manifest says it."""
    try:
        told = from_json(manifest)
        views = told["views"]
        if told["format"] != "roulette-manifest" or told["version"] != 2:
            return None
    except (ValueError, KeyError, TypeError, RecursionError):
        return None
    return views if type(views) is int and 0 < views < 2**63 else None


def check_manifest(archive, report, needed):
    if MANIFEST not in archive.files:
        return report.find(MANIFEST + " is missing")
    for name in needed + [ENVELOPE, PUBLIC_KEY]:
        if name not in archive.files:
            report.find(name + " is missing")
    present = {name: {"name": name, "size": size, "sha256": archive.sha256(name)}
               for name, (_, size) in archive.files.items()
               if name not in (MANIFEST, ENVELOPE, TIME_STAMP)}
    report.count("files by SHA-256", len(present))
    text = archive.read(MANIFEST)
    told = views_of(text)
    if told is None:
        return report.find(MANIFEST + " cannot be read: not roulette-manifest of version 2 with "
                           "the number of its views")
    archive.views = told
    made = pretty({"format": "roulette-manifest", "version": 2, "run": archive.run, "views": told,
                   "files": [present[name] for name in sorted(present)]}).encode()
    if text == made:
        return None
    before = len(report.findings)
    try:
        listed = {file["name"]: file["sha256"] for file in from_json(text)["files"]}
    except (ValueError, KeyError, TypeError):
        return report.find(MANIFEST + " cannot be read")
    for name, file in sorted(present.items()):
        if name not in listed:
            report.find(name + " is not in the manifest")
        elif listed[name] != file["sha256"]:
            report.find(name + " does not match its SHA-256 in the manifest")
    for name in sorted(set(listed) - set(present)):
        report.find(name + " is in the manifest, but missing from the bundle")
    if len(report.findings) == before:
        report.find(MANIFEST + " is not in the tool's canonical format")
    return None


class MerkleTree:
    """RFC 6962, 2.1, of leaves as they come."""

    def __init__(self):
        self.peaks, self.leaves = [], 0

    def add(self, leaf):
        node, height = sha256(b"\0" + leaf), 0
        while self.peaks and self.peaks[-1][0] == height:
            node, height = sha256(b"\1" + self.peaks.pop()[1] + node), height + 1
        self.peaks.append((height, node))
        self.leaves += 1

    def root(self):
        if not self.peaks:
            return sha256(b"")
        node = self.peaks[-1][1]
        for _, left in reversed(self.peaks[:-1]):
            node = sha256(b"\1" + left + node)
        return node


def check_chains(archive, report):
    tree, chains, events = MerkleTree(), {}, {}
    for number, line in archive.lines("events.ndjson"):
        tree.add(line)
        if number == 1:
            continue
        try:
            name = from_json(line)["process"]
            head = chains.get(name) or sha256(b"roulette-chain" + name.encode())
        except (ValueError, KeyError, TypeError, AttributeError):
            raise Unreadable("events.ndjson:%d: not an object with a process" % number)
        chains[name] = sha256(head + line)
        events[name] = events.get(name, 0) + 1
    made = {"format": "roulette-chains", "version": 1, "file": "events.ndjson",
            "lines": tree.leaves, "merkle_root": tree.root().hex(),
            "processes": {name: {"events": events[name], "head": chains[name].hex()}
                          for name in chains}}
    report.count("events in chains and under the Merkle root", tree.leaves - 1)
    report.count("processes", len(chains))
    text = archive.read("chains.json")
    if text == pretty(made).encode():
        return
    before = len(report.findings)
    try:
        told = from_json(text)
        old, root = dict(told["processes"]), told["merkle_root"]
    except (ValueError, KeyError, TypeError):
        return report.find("chains.json cannot be read")
    for name in sorted(set(old) | set(made["processes"])):
        if name not in made["processes"]:
            report.find("events.ndjson: the events of %s are missing" % name)
        elif name not in old:
            report.find("events.ndjson: the events of %s have no hash chain" % name)
        elif old[name] != made["processes"][name]:
            report.find("events.ndjson: the events of %s do not match their hash chain" % name)
    if root != made["merkle_root"]:
        report.find("events.ndjson: its lines do not match the Merkle root of chains.json")
    if len(report.findings) == before:
        report.find("chains.json does not match the events")


def key_of_pem(text):
    """The 32 bytes of an Ed25519 public key in the one spelling that OpenSSL gives it; None."""
    if not text.startswith(PEM_START) or not text.endswith(PEM_END):
        return None
    inside = text[len(PEM_START):-len(PEM_END)]
    try:
        der = base64.b64decode(inside, validate=True)
    except ValueError:
        return None
    if der[:12] != ED25519_INFO or len(der) != 44 or base64.b64encode(der).decode() != inside:
        return None
    return der[12:]


def fingerprint(key):
    return "SHA256:" + sha256(key).hex()


def statement_of(archive, verdict):
    """What has to be stated about this manifest and these results."""
    def named(*statuses):
        return [one["id"] for one in verdict["invariants"] if one["status"] in statuses]
    words = {"pass": "PASSED", "fail": "FAILED", "inconclusive": "WARNED"}
    tested = CEREMONIES if CEREMONIES in archive.files else "experiment.yaml"
    return {"_type": "https://in-toto.io/Statement/v1",
            "subject": [{"name": archive.run + "/" + MANIFEST,
                         "digest": {"sha256": archive.sha256(MANIFEST)}}],
            "predicateType": "https://in-toto.io/attestation/test-result/v0.1",
            "predicate": {"result": words[verdict["verdict"]],
                          "configuration": [{"name": archive.run + "/" + tested, "digest": {
                              "sha256": archive.sha256(tested)}}],
                          "passedTests": named("pass"),
                          "warnedTests": named("not-exercised", "inconclusive"),
                          "failedTests": named("fail")}}


def check_statement(archive, report, payload, verdict):
    try:
        told, due = from_json(payload), statement_of(archive, verdict)
        for what, told_part, due_part in (
                ("another manifest", told["subject"], due["subject"]),
                ("another experiment", told["predicate"]["configuration"],
                 due["predicate"]["configuration"]),
                ("other results than verdict.json", told["predicate"], due["predicate"])):
            if told_part != due_part:
                return report.find("%s: it states %s" % (ENVELOPE, what))
        if payload != pretty(due).encode():
            report.find(ENVELOPE + ": its statement is not in the tool's canonical format")
    except (ValueError, KeyError, TypeError):
        report.find(ENVELOPE + ": its statement or verdict.json cannot be read")
    return None


def open_envelope(text):
    """(payload, [(key id, signature)]) of the one spelling of an envelope; else what is wrong."""
    try:
        told = from_json(text)
        payload = base64.b64decode(told["payload"], validate=True)
        signatures = [(one["keyid"], base64.b64decode(one["sig"], validate=True))
                      for one in told["signatures"]]
        made = {"payload": base64.b64encode(payload).decode(), "payloadType": PAYLOAD_TYPE,
                "signatures": [{"keyid": keyid, "sig": base64.b64encode(raw).decode()}
                               for keyid, raw in signatures]}
        spelling = json.dumps(made, separators=(",", ":"), sort_keys=True).encode() + b"\n"
    except (ValueError, KeyError, TypeError, RecursionError):
        return "not a DSSE envelope"
    if text != spelling:
        return "not a DSSE envelope in canonical form"
    return payload, signatures


def pre_authentication(payload):
    return b"DSSEv1 %d %s %d %s" % (len(PAYLOAD_TYPE), PAYLOAD_TYPE.encode(), len(payload), payload)


def check_envelope(archive, report, verdict, trusted):
    """The fingerprint of the key that signed; None."""
    opened = open_envelope(archive.read(ENVELOPE))
    if isinstance(opened, str):
        return report.find("%s: %s" % (ENVELOPE, opened))
    payload, signatures = opened
    check_statement(archive, report, payload, verdict)
    key = key_of_pem(archive.read(PUBLIC_KEY).decode("latin-1"))
    if key is None:
        return report.find(PUBLIC_KEY + ": not an Ed25519 public key in OpenSSL's PEM format")
    if len(signatures) != 1 or signatures[0][0] != fingerprint(key) or \
            not ed25519_verify(key, pre_authentication(payload), signatures[0][1]):
        return report.find("%s: not validly signed by %s" % (ENVELOPE, PUBLIC_KEY))
    if trusted and trusted != fingerprint(key):
        report.find("%s: signed by %s, but the trusted key is "
                    "%s" % (ENVELOPE, fingerprint(key), trusted))
    return fingerprint(key)


# ---- the records ---------------------------------------------------------------------------------
EVENTS_KEPT = {"share_released", "share_received", "session_opened", "aggregated", "broadcast",
               "broadcast_result", "signed_applied", "answered", "signer_quarantined",
               "node_height", "fault", "exited", "up", "seeds_made", "round_computed",
               "check_failed", "signer_refused"}
INTERACTIVE_EVENTS = {"seeds_made", "round_computed", "check_failed", "setup_started",
                      "session_cancelled"}
EVENTS = EVENTS_KEPT | INTERACTIVE_EVENTS | {
    "started", "ready", "not_ready", "shutdown_started", "stopped", "refused", "journal_opened",
    "journal_checked", "request_received", "blamed", "took_over", "quorum", "cell",
    "signing_given_up", "node_chosen", "tokens_changed", "tokens_refused",
    "restart_failed", "control_line_not_sent", "health",
    "control_line_not_understood", "limits", "checkpoint", "block_applied", "end_of_run_applied",
    "snapshot_ordered", "trim_ordered", "snapshot_stored", "log_trimmed", "snapshot_loaded",
    "snapshot_failed", "diverged", "spawned", "down", "traffic", "usage", "phase", "renewal"}
# Or whoever is judged could say of itself that it was dead.
TOOLS_OWN = {"up", "down", "spawned", "exited", "traffic", "phase", "fault", "node_height", "usage",
             "cell", "renewal"}
COMMANDS_KEPT = {"genesis", "withdraw", "signed", "block_connected", "block_disconnected",
                 "end_of_run"}
STATES = ["requested", "planned", "signed", "broadcast", "confirmed", "settled"]
ONE_SIGNER = {"single", "hsm", "vault-token"}
GETS = {"poll", "resolve"}
MISREAD = (KeyError, TypeError, ValueError, IndexError, AttributeError, OverflowError,
           RecursionError)

Key = collections.namedtuple("Key", "key script amount account address where replaces")
Paid = collections.namedtuple("Paid", "txid vout amount height where")


def integer(record, name):
    value = record[name]
    if type(value) is not int:
        raise ValueError("%s is not an integer" % name)
    return value


def text(record, name):
    value = record[name]
    if not isinstance(value, str):
        raise ValueError("%s is not a string" % name)
    return value


def only(record: Dict[str, Any], *names: str) -> Dict[str, Any]:
    return {name: record[name] for name in names if name in record}


def cluster_of_yaml(written):
    """The words of the first `cluster:`, in braces or as lines below it; not all of YAML."""
    written = re.sub(r"(^|\s)#.*", "", written, flags=re.M)
    found = re.search(r"^( *)(- +)?cluster: *(\{[^}]*\}|(\n\1 +[^\n]*)+)", written, flags=re.M)
    words = re.findall(r"(\w+): *[\"']?([\w-]+)", found.group(3)) if found else []
    return dict(words)


def says(written, name, value):
    """Whether it has such an entry, on a line of its own or in braces, not amid words."""
    written = re.sub(r"(^|\s)#.*", "", written, flags=re.M)
    entry = r"(^ *|[{,] *)[\"']?%s[\"']?: *[\"']?%s\b" % (name, value)
    return re.search(entry, written, flags=re.M) is not None


def recorded_under(archive):
    """The oldest rules that may judge these records: older records lack what later rules read."""
    try:
        return RECORDED_UNDER[archive.json("journal.json")["version"]]
    except (Unreadable, *MISREAD):
        return CURRENT_RULES


class Request:
    """A line `invoke` of the history, and its outcome."""

    def __init__(self, where, record):
        self.where, self.number = where, integer(record, "op")
        self.invoked, self.key = integer(record, "t_us"), text(record, "key")
        self.coordinator, self.intent = text(record, "coordinator"), text(record, "intent")
        if self.intent not in GETS | {"new", "retry", "duplicate", "conflict"}:
            raise ValueError("unknown intent " + self.intent)
        self.ended = self.status = None
        self.id = self.state = self.txid = self.problem = self.told = ""
        self.not_sent = False
        self.answer_where = ""

    def end(self, where, record):
        if self.ended is not None:
            raise ValueError("op %d was answered before" % self.number)
        self.answer_where, self.ended = where, integer(record, "t_us")
        if record["type"] == "answer":
            self.status = integer(record, "status")
            self.id, self.state = record.get("id") or "", record.get("state") or ""
            self.txid, self.problem = record.get("txid") or "", record.get("problem") or ""
            self.told = record.get("told") or ""
        elif record.get("not_sent") is None:  # then a fixed prefix marks it
            self.not_sent = (record.get("error") or "").startswith("not sent: ")
        else:
            self.not_sent = record["not_sent"] is True

    @property
    def ok(self):
        return self.status is not None and 200 <= self.status < 300


class Operation(Request):
    def __init__(self, where, record):
        super().__init__(where, record)
        self.payload = None
        if self.intent not in GETS:
            self.payload = (text(record, "account"), text(record, "address"),
                            integer(record, "amount_sat"))


class Journal:
    """A signer's records and heads, joined with what a fault took from it."""

    def __init__(self, signer):
        self.signer, self.records, self.heads, self.threshold_key = signer, Spool(), Spool(), ""
        self.founded = False  # on the journals of others, in place of one that was lost
        self.length, self.taken = 0, Table()  # (length, head) -> restarted_us, whether renewed

    def read(self, archive, name):
        head = bytes(32)
        for where, record in archive.records(name, "roulette-signer-journal"):
            try:
                if integer(record, "sequence") != len(self.heads) + 1:
                    raise ValueError("sequence %d" % record["sequence"])
                head = sha256(b"roulette/journal" + head + self.encoded(record))
                if record["head"] != head.hex():
                    raise ValueError("head does not match the preceding records")
                if record["kind"] == "signing_record":
                    record["where"] = where
                    self.records.append(record)
            except MISREAD as error:
                raise Unreadable("%s: %r" % (where, error))
            self.heads.append(record["head"])
        self.length = len(self.heads)

    def encoded(self, record):
        """The canonical encoding: big-endian, lists and texts with their length of four bytes."""
        kind, big = record["kind"], lambda value, size: value.to_bytes(size, "big")

        def inputs():
            out = big(len(record["inputs"]), 4)
            for one in record["inputs"]:
                txid, vout = one["outpoint"].split(":")
                script = bytes.fromhex(one["script"])
                out += bytes.fromhex(txid)[::-1] + big(int(vout), 4)
                out += big(integer(one, "amount_sat"), 8) + big(len(script), 4) + script
            return out

        def bound():
            return bytes.fromhex(record["withdrawal_id"] + record["payload_digest"]) + \
                bytes.fromhex(record["txid"])[::-1] + inputs()

        if kind == "signing_record":
            nonces = [bytes.fromhex(nonce) for nonce in record["nonces"]]
            return b"\x02" + bytes.fromhex(record["session_digest"]) + big(len(nonces), 4) + \
                b"".join(nonces) + bound()
        if kind == "imported_binding":
            return b"\x04" + bound()
        if kind not in ("provisioned", "reprovisioned"):
            raise ValueError("unknown kind " + kind)
        if record["signer"] != self.signer:
            raise ValueError("this is the journal of " + record["signer"])
        self.threshold_key, cluster = record["threshold_key"], record["cluster_id"].encode()
        out = b"\x01" if kind == "provisioned" else b"\x03"
        out += big(int(self.signer.split("-")[1]), 2) + big(len(cluster), 4) + cluster
        out += big(record["share_epoch"], 4) + bytes.fromhex(self.threshold_key)
        if kind == "reprovisioned":
            out += bytes.fromhex(record["group"]) + big(record["previous_epoch"], 4)
            self.founded = self.founded or bool(record["sources"])
            out += big(len(record["sources"]), 4)
            for one in record["sources"]:
                out += big(int(one["signer"].split("-")[1]), 2) + big(one["share_epoch"], 4)
                out += big(one["length"], 8) + bytes.fromhex(one["head"])
            out += big(record["imported"], 4)
        return out

    def join(self, before, restarted, renewed):
        """A record that both have (the same head at its sequence) counts once."""
        for record in before.records:
            head = (record["sequence"], record["head"])
            if not self.holds(*head) and head not in self.taken:
                self.records.append(record)
        self.length = max(self.length, before.length)
        for head in enumerate(before.heads, 1):
            self.taken.setdefault(head, (restarted, renewed))

    def holds(self, length: int, head: str) -> bool:
        return 0 < length <= len(self.heads) and self.heads[length - 1] == head


class SameLines:
    """The records of one file, as those of another file with the same bytes."""

    def __init__(self, records: Spool, file: str) -> None:
        self.records, self.file = records, file

    def __len__(self) -> int:
        return len(self.records)

    def __getitem__(self, index: int) -> Dict[str, Any]:
        record = self.records[index]
        return {**record, "where": "%s:%s" % (self.file, record["where"].rpartition(":")[2])}


class Replica:
    def __init__(self, name):
        self.name, self.base, self.first, self.last = name, 0, None, None
        self.commands, self.rows, self.reservations = Spool(), Spool(), Spool()
        self.postings, self.balances, self.state = Spool(), Spool(), None
        self.heads, self.tables = [], []
        self.closed = self.whole = False
        self.original = name  # the first replica whose file has the same bytes

    def twin(self, file: str) -> "Replica":
        """The replica whose file has the same bytes as this one's."""
        twin = copy.copy(self)
        twin.name = file[6:-7]
        for name in ("commands", "rows", "reservations", "postings", "balances"):
            setattr(twin, name, SameLines(getattr(self, name), file))
        return twin

    def read(self, run, file):
        take = {"entry": self.take_entry, "withdrawal": self.take_row,
                "reservation": lambda _, record: self.reservations.append(record),
                "posting": lambda _, record: self.postings.append(record),
                "balance": lambda _, record: self.balances.append(record),
                "journal_head": lambda _, record: self.heads.append(record),
                "tables": lambda _, record: self.tables.append(record),
                "state": self.take_state, "base": self.take_base}
        for where, record in run.archive.records(file, "roulette-ledger", 4):
            try:
                record["where"] = where
                take[record["type"]](run, record)
            except MISREAD as error:
                raise Unreadable("%s: %r" % (where, error))
        if self.state is None:
            raise Unreadable(file + ": it has no `state` line")
        self.whole = True

    def take_base(self, _, record):
        if self.base or self.last is not None:
            raise ValueError("a `base` that is not the first line")
        self.base = integer(record, "index")

    def take_state(self, _, record):
        if self.state is not None:
            raise ValueError("a second `state`")
        self.state, self.closed = record, record["closed"] is True

    def take_entry(self, _, record):
        index = integer(record, "index")
        if index != (self.base if self.last is None else self.last) + 1:
            raise ValueError("index %d" % index)
        self.first, self.last = self.first or index, index
        for command in record["commands"]:
            if command["command"] in COMMANDS_KEPT:
                if command["command"] == "signed":
                    for told in command["journals"]:
                        text(told, "signer"), integer(told, "length"), text(told, "head")
                if command["command"] == "block_connected":
                    command = {name: command[name] for name in
                               ("command", "outcome", "hash", "prev", "height")}
                command["index"], command["where"] = index, record["where"]
                self.commands.append(command)

    def take_row(self, _, record):
        text(record, "withdrawal_id"), text(record, "key"), text(record, "state")
        integer(record, "amount_sat")
        record["txid"] = record.get("txid") or ""
        for name in ("unsigned_tx", "signed_tx", "script"):
            record[name] = record.get(name) or ""
            hash(record[name])  # refuses a list or an object
        record.pop("prevouts", None)  # they are taken from the chain
        self.rows.append(record)

    def loose_ends(self):
        """What no money rule reads: a reservation told twice, the tables' digest, and the journal
        heads that the state keeps: the longest that applied signatures told of each signer."""
        if len(Table.of(one["outpoint"] for one in self.reservations)) != len(self.reservations):
            yield "state/%s.ndjson: an outpoint is reserved twice" % self.name
        if [(one["index"], one["digest"]) for one in self.tables] != \
                [(self.state["index"], self.state["digest"])]:
            yield "state/%s.ndjson: its tables do not match its state" % self.name
        longest = {}
        for command in self.commands:
            if command["command"] == "signed" and command["outcome"] == "applied":
                for told in command["journals"]:
                    told = (told.get("share_epoch") or 0, told["length"], told["signer"],
                            told["head"])
                    longest[told[2]] = max(longest.get(told[2], told), told)
        kept = sorted((one.get("share_epoch") or 0, one["length"], one["signer"], one["head"])
                      for one in self.heads)
        if kept != sorted(longest.values()):
            yield "state/%s.ndjson: its journal heads do not match its entries" % \
                self.name

    def borrow(self, donor):
        """What came before its base, from a replica that saw it."""
        def earlier(records):
            return Spool(one for one in records if one["index"] <= self.base)
        self.commands = earlier(donor.commands).extend(self.commands)
        self.postings = earlier(donor.postings).extend(self.postings)
        self.first = 1

    def chain(self):
        """Block hashes that it followed, and the height of the first: by its own entries."""
        followed, anchor = [], 0
        for command in self.commands:
            if command["outcome"] != "applied":
                continue
            if command["command"] == "block_connected":
                if not followed:
                    followed, anchor = [command["prev"]], command["height"] - 1
                if command["prev"] == followed[-1] and \
                        command["height"] == anchor + len(followed):
                    followed.append(command["hash"])
            elif command["command"] == "block_disconnected":
                if len(followed) > 1 and followed[-1] == command["hash"]:
                    followed.pop()
        return followed, anchor


class Chain:
    """The recorded blocks; of their transactions what is compared, bytes only of the wallet's."""

    def __init__(self):
        self.hashes, self.order = Spool(), Spool()
        self.transactions, self.outputs = Table(), Table()  # outputs by txid; one by its outpoint

    def take(self, where, record):
        block, height = Block(bytes.fromhex(record["hex"])), integer(record, "height")
        if block.hash != record["hash"]:
            raise ValueError("the bytes of this block do not hash to " + record["hash"])
        if height != len(self.hashes):
            raise ValueError("height %d where %d was next" % (height, len(self.hashes)))
        if block.prev != (self.hashes[-1] if self.hashes else "00" * 32):
            raise ValueError("block %s does not continue the block before it" % block.hash)
        if height == 0 and block.hash != REGTEST_GENESIS:
            raise ValueError("block 0 is not the genesis block of regtest")
        if block.defect():
            raise ValueError("block %s %s" % (block.hash, block.defect()))
        self.hashes.append(block.hash)
        for i, tx in enumerate(block.transactions):
            tx.height, tx.where, tx.coinbase = height, where, i == 0
            if tx.txid not in self.transactions:
                self.transactions[tx.txid] = tx.outputs
                for vout, output in enumerate(tx.outputs):
                    self.outputs["%s:%d" % (tx.txid, vout)] = output
                self.order.append(tx)

    def output(self, outpoint):
        """(amount, script) or None."""
        return self.outputs.get(outpoint)


class Run:
    """All records, or for each source why it cannot be used."""

    def __init__(self, archive, rules=CURRENT_RULES):
        self.archive, self.defects = archive, collections.defaultdict(list)
        self.rules, self.recorded_under = rules, recorded_under(archive)
        self.spawned, self.coordinators = set(), set()
        self.client, self.keys, self.operations, self.faults = None, Table(), Table(), Spool()
        self.events = collections.defaultdict(Spool)
        self.journals, self.replicas, self.chain, self.transactions = {}, [], Chain(), Spool()
        self.interrupted = False
        self.shape()
        self.load(("history", self.load_history), ("faults", self.load_faults),
                  ("events", self.load_events), ("journals", self.load_journals),
                  ("chain", self.load_chain), ("replicas", self.load_replicas),
                  ("transactions", self.load_transactions),
                  ("journal.json", self.load_journal_json))
        self.reference = next((r for r in self.replicas if r.closed and r.whole and not r.base),
                              next((r for r in self.replicas if r.closed and r.whole), None))
        if self.reference is None:
            self.defects["replicas"].append("no intact replica applied EndOfRun")

    def load(self, *sources):
        for source, load in sources:
            try:
                load()
            except Unreadable as error:
                self.defects[source].append(str(error))
            except MISREAD as error:
                self.defects[source].append("%s cannot be read: %r" % (source, error))

    def witnesses(self):
        """Who must have written events."""
        return {"tool-0"} | {"signer-%d" % i for i in range(self.signers)} | self.coordinators | {
            name[6:-7] for name in self.archive.files if name.startswith("state/ledger-")}

    def shape(self):
        """Scheme and threshold as the experiment says them; signers are those that were seen."""
        written = self.archive.read("experiment.yaml").decode("utf-8")
        try:
            said = from_json(written)["extensions"][0]["cluster"]
        except MISREAD:
            said = cluster_of_yaml(written)
        self.scheme = str(said.get("scheme") or "frost")
        self.interactive = self.scheme == "dkls"
        self.ecdsa = self.scheme == "hsm" or self.interactive
        seen = [int(name[13:-7]) for name in self.archive.files
                if re.match(r"state/signer-\d+\.ndjson\Z", name)]
        self.signers = max(seen, default=-1) + 1
        self.expects_duplicate = says(written, "expect", "duplicate")
        self.uses_keys = not says(written, "idempotency", "off")
        self.clients_sign = said.get("client_signatures") not in (False, "false")
        all_sign = self.scheme == "musig2" or self.scheme in ONE_SIGNER
        self.patience_us = 1000 * int(said.get("token_patience_ms") or 5000)
        self.threshold = int(said.get("threshold") or (self.signers if all_sign else 3))

    @staticmethod
    @functools.lru_cache(maxsize=16)
    def parse(hex_):
        try:
            return parse_transaction(hex_)
        except MISREAD as error:
            return "does not parse: %s" % error

    def end_operation(self, where: str, record: Dict[str, Any]) -> None:
        operation = self.operations[record["op"]]
        operation.end(where, record)
        self.operations[operation.number] = operation

    def load_history(self):
        ended, addresses = None, Table()
        for where, record in self.archive.records("history.ndjson", "roulette-history", 2):
            try:
                kind = record["type"]
                if ended:
                    raise ValueError("a line after the end record")
                if kind == "client":
                    if self.keys or self.client:
                        raise ValueError("a client line that is not the first record")
                    self.client = (text(record, "name"), text(record, "cluster_id"),
                                   bytes.fromhex(text(record, "public_key")))
                elif kind == "key":
                    key = Key(text(record, "key"), script_of_address(record["address"]),
                              integer(record, "amount_sat"), text(record, "account"),
                              record["address"], where, record.get("replaces", ""))
                    if key.key in self.keys or key.address in addresses:
                        raise ValueError("a key or address that was used before")
                    old = self.keys.get(key.replaces)
                    if key.replaces and (self.uses_keys or old is None or
                                         old[2:4] != key[2:4]):  # amount and account
                        raise ValueError("it replaces a key that no client gave up")
                    addresses.add(key.address)
                    self.keys[key.key] = key
                elif kind == "invoke":
                    operation = Operation(where, record)
                    if operation.key not in self.keys or operation.number in self.operations:
                        raise ValueError("op %d" % operation.number)
                    self.operations[operation.number] = operation
                    self.coordinators.add(operation.coordinator)
                elif kind in ("answer", "no_answer"):
                    self.end_operation(where, record)
                elif kind == "end":
                    ended = (record["keys"], record["ops"])
                else:
                    raise ValueError("unknown type " + kind)
            except MISREAD as error:
                raise Unreadable("%s: %r" % (where, error))
        if self.clients_sign != (self.client is not None):
            raise Unreadable("history.ndjson: %s client's key, and the experiment's clients %s" % (
                "a" if self.client else "no", "sign" if self.clients_sign else "need not sign"))
        self.check_history_end(ended)

    def check_history_end(self, ended):
        if ended != (len(self.keys), len(self.operations)):
            raise Unreadable("history.ndjson: the counts in its end record do not match its "
                             "contents")
        for operation in self.operations.values():
            if operation.ended is None:
                raise Unreadable("%s: op %d has no outcome" % (operation.where, operation.number))

    def load_faults(self):
        for where, record in self.archive.records("faults.ndjson", "roulette-faults"):
            record["where"] = where
            for name in ("role", "point", "victim", "signal", "recover"):
                text(record, name)
            integer(record, "fault_id")
            self.faults.append(record)

    def load_events(self):
        """A defect of one line leaves the others readable; what needs events stays open."""
        numbers, started, last, self.chain_end = {}, set(), 0, None
        for where, event in self.archive.records("events.ndjson", "roulette-events"):
            try:
                life, kind = (event["process"], event["boot"]), event["event"]
                defect = ""
                if integer(event, "seq") != numbers.get(life, 0) + 1:
                    defect = "seq %d of %s: an event was lost or moved" % (event["seq"], life[0])
                elif integer(event, "t_us") < last:
                    defect = "it is not in chronological order"
                elif kind not in EVENTS:
                    defect = "unknown event %s" % kind
                elif kind in TOOLS_OWN and not life[0].startswith("tool-"):
                    defect = "%s may not be logged by %s" % (kind, life[0])
                numbers[life], last = event["seq"], event["t_us"]
                if kind == "started":
                    started.add(life)
                self.keep(where, kind, event)
            except MISREAD as error:
                raise Unreadable("%s: %r" % (where, error))
            if defect:
                self.defects["events"].append("%s: %s" % (where, defect))
        for life in sorted(set(numbers) - started):
            if life[0] != "tool-0":
                self.defects["events"].append("events.ndjson: %s wrote events, but never `started`"
                                              % life[0])
        for name in sorted(self.witnesses() - {life[0] for life in numbers}):
            self.defects["events"].append("events.ndjson: %s wrote no event" % name)

    def keep(self, where, kind, event):
        if kind == "spawned":
            self.spawned.add(event["name"])
            if re.match(r"signer-\d+\Z", event["name"]):
                self.signers = max(self.signers, int(event["name"][7:]) + 1)
        if kind in INTERACTIVE_EVENTS and not self.interactive:
            raise ValueError("%s in a run of scheme %s" % (kind, self.scheme))
        if self.interactive:
            kind = as_failed_check(kind, event)
        if kind not in EVENTS_KEPT or kind == "signer_refused" and \
                event.get("reason") != "check-failed":
            return
        if kind == "round_computed":
            validate_round(event)
        event.pop("wall_us", None)
        event["where"] = where
        if kind == "node_height" and event.get("why") == "export":
            self.chain_end = event["hash"]
        if kind == "broadcast":
            hash(event["hex"])  # refuses a list or an object
        self.events[kind].append(event)

    def load_journals(self):
        key = None
        for i in range(self.signers):
            journal = self.journals["signer-%d" % i] = Journal("signer-%d" % i)
            journal.read(self.archive, "state/signer-%d.ndjson" % i)
            if not journal.threshold_key or key not in (None, journal.threshold_key):
                raise Unreadable("state/signer-%d.ndjson: its threshold key is missing or differs "
                                 "from that of the other journals" % i)
            key = journal.threshold_key
            for fault in self.faults:
                if fault["recover"] in ("wiped", "rolled-back", "renewed") and \
                        fault["victim"] == journal.signer and \
                        fault.get("restarted_us") is not None:
                    before = Journal(journal.signer)
                    before.read(self.archive, "state/signer-%d.before-%d.ndjson" %
                                (i, fault["fault_id"]))
                    journal.join(before, fault["restarted_us"], fault["recover"] == "renewed")
        raw = bytes.fromhex(key)
        if self.ecdsa:
            self.wallet_key, self.curve = raw, Curve(decompress(raw))
            self.wallet = b"\x00\x14" + hash160(raw)
        else:
            self.wallet_key = taproot_output(raw)
            self.curve = Curve(lift_x(int.from_bytes(self.wallet_key, "big")))
            self.wallet = b"\x51\x20" + self.wallet_key

    def load_chain(self):
        for where, record in self.archive.records("state/chain.ndjson", "roulette-chain"):
            try:
                self.chain.take(where, record)
            except MISREAD as error:
                raise Unreadable("%s: %s" % (where, error))
        if not self.chain.hashes or self.chain.hashes[-1] != self.chain_end:
            raise Unreadable("state/chain.ndjson: it does not end with the tip that the tool saw")

    def load_replicas(self):
        names = sorted(name for name in self.archive.files
                       if re.match(r"state/ledger-\d+\.ndjson\Z", name))
        lost = {fault["victim"] for fault in self.faults
                if fault.get("fired") and fault["recover"] == "none"}
        for name in sorted(name for name in self.spawned - lost if name.startswith("ledger-")):
            if "state/%s.ndjson" % name not in names:
                self.defects["replicas"].append("state/%s.ndjson is missing" % name)
        originals = {}
        for name in names:
            digest = self.archive.sha256(name)
            if digest in originals:
                self.replicas.append(originals[digest].twin(name))
                continue
            replica = Replica(name[6:-7])
            self.replicas.append(replica)
            try:
                replica.read(self, name)
                if not replica.base:
                    originals[digest] = replica
            except Unreadable as error:
                if replica.name not in lost:
                    self.defects["replicas"].append(str(error))
        for replica in sorted((r for r in self.replicas if r.base), key=lambda r: r.base):
            donor = next((r for r in self.replicas if r is not replica and r.whole and
                          r.first == 1 and r.last >= replica.base), None)
            if donor is None:
                replica.whole = False
                raise Unreadable("state/%s.ndjson: no record holds what came before its base" %
                                 replica.name)
            replica.borrow(donor)

    def load_transactions(self):
        for where, record in self.archive.records("state/transactions.ndjson",
                                                  "roulette-transactions"):
            record["where"] = where
            for name in ("withdrawal_id", "idempotency_key", "address", "txid", "hex"):
                text(record, name)
            integer(record, "amount_sat")
            self.transactions.append(record)

    def load_journal_json(self):
        self.journal = self.archive.json("journal.json")
        if self.journal["format"] != "roulette-run" or \
                self.journal["version"] not in RECORDED_UNDER:
            raise Unreadable("journal.json: not roulette-run of version 2 or 3")
        self.interrupted = self.journal["interrupted"] is True
        for name, digest in self.journal["records"].items():
            if is_dropping(name):
                continue
            if name not in self.archive.files:
                raise Unreadable("journal.json: it lists %s, which is missing" % name)
            if self.archive.sha256(name) != digest:
                raise Unreadable("journal.json: %s was changed after the run" % name)
        for name in self.archive.files:
            if (name.startswith("state/") or name in ("environment.json", AUDIT)) and \
                    name not in self.journal["records"]:
                raise Unreadable("journal.json: %s was added after the run" % name)

    # ---- what several checks need ----
    @remembered
    def settle_depth(self):
        for replica in self.replicas:
            if replica.commands and replica.commands[0]["command"] == "genesis":
                return max(1, replica.commands[0].get("settle_depth", 3))
        return 3

    @remembered
    def ordered(self) -> Table:
        """script -> key, once the history is loaded."""
        return Table((key.script, key.key) for key in self.keys.values())

    @remembered
    def payments(self):
        """key -> outputs of the chain to its script, whoever pays them."""
        asked = self.ordered()
        return Groups((asked[script], Paid(tx.txid, vout, amount, tx.height, tx.where))
                      for tx in self.chain.order for vout, (amount, script) in enumerate(tx.outputs)
                      if script in asked)

    @remembered
    def wallet_spends(self) -> Spool:
        return Spool(filter(self.spends_wallet, self.chain.order))

    @remembered
    def by_time(self, kind: str) -> Sorted:
        return Sorted(self.events[kind], operator.itemgetter("t_us"))

    @remembered
    def by_fault(self) -> Groups:
        return Groups((as_key(event.get("fault_id")), event) for event in self.events["fault"])

    def moments(self, fault: Dict[str, Any], moment: str) -> List[int]:
        """When the tool logged this moment of a fault."""
        return [event["t_us"] for event in self.by_fault()[fault["fault_id"]]
                if event.get("name") == fault["victim"] and event.get("moment") == moment]

    def depth(self, height):
        return len(self.chain.hashes) - height

    def spends_wallet(self, tx):
        if tx.coinbase:
            return False
        outputs = [self.chain.output(outpoint) for outpoint, _, _, _ in tx.inputs]
        return any(output is not None and output[1] == self.wallet for output in outputs)

    @remembered
    def lasting_loss(self):
        gone = {fault["victim"] for fault in self.faults if fault.get("fired") and (
            fault["recover"] == "none" or
            fault["role"] == "signer" and fault["recover"] in ("wiped", "rolled-back"))}
        gone = [name for name in gone if name.startswith("signer-")]
        return len(gone) + self.threshold > self.signers

    def signed_commands(self, replica):
        return (c for c in replica.commands
                if c["command"] == "signed" and c["outcome"] == "applied")


# ---- the invariants, from the records ------------------------------------------------------------
class Check:
    def __init__(self, run, name, *sources):
        self.run, self.name, self.checked = run, name, 0
        self.violations, self.more = [], 0
        self.open = [text for source in sources for text in run.defects[source]]

    def violate(self, where, what):
        if len(self.violations) < MOST_LISTED:
            self.violations.append("%s: %s: %s" % (self.name, where, what))
        else:
            self.more += 1

    def distinct(self, replicas: Iterable[Replica], recount: bool = True) -> Iterator[Replica]:
        """Leaves out a replica with the same bytes as one in which the caller's loop found nothing.
        With `recount`, the comparisons of that one count for both."""
        clean: Dict[str, int] = {}
        for replica in replicas:
            if replica.original in clean:
                self.checked += clean[replica.original] * recount
                continue
            checked, found = self.checked, (len(self.violations), self.more, len(self.open))
            yield replica
            if found == (len(self.violations), self.more, len(self.open)):
                clean[replica.original] = self.checked - checked


@remembered
def what_was_told(run):
    """key -> where the first acceptance is, and where the first final refusal."""
    accepted, refused = Table(), Table()
    for op in run.operations.values():
        if op.status is None or op.intent == "conflict":
            continue
        if op.ok and op.state != "rejected":
            accepted.setdefault(op.key, op.answer_where)
        elif op.ok or (op.intent not in GETS and 400 <= op.status < 500 and op.status != 429):
            refused.setdefault(op.key, op.answer_where)
    return accepted, refused


def no_duplicate_payment(run):
    check = Check(run, "no-duplicate-payment", "history", "chain", "journals")
    if check.open:
        return check
    accepted, refused = what_was_told(run)
    for name, paid in run.payments().items():
        key = run.keys[name]
        for again in paid[1:]:
            check.violate(again.where, "key %s is paid again by %s:%d (first at %s)" %
                          (name, again.txid, again.vout, paid[0].where))
        for one in paid:
            check.checked += 1
            if one.amount != key.amount:
                check.violate(one.where, "key %s is paid %d sat by %s, but asked for %d (%s)" %
                              (name, one.amount, one.txid, key.amount, key.where))
            if name in refused and name not in accepted:
                check.violate(one.where, "key %s was refused (%s), yet %s pays it" %
                              (name, refused[name], one.txid))
    orders, payments = Table(), run.payments()
    for name, key in run.keys.items():
        orders[name] = orders.get(key.replaces, name)
    paid_orders = Groups((order, paid.where) for name, order in orders.items()
                         for paid in payments[name][:1])
    twice = Table((order, paid) for order, paid in paid_orders.items() if len(paid) > 1)
    for order, paid in twice.items():
        if not run.expects_duplicate:
            check.violate(paid[-1], "the order of key %s is paid %d times" % (order, len(paid)))
    if run.expects_duplicate and not twice:
        check.open.append("expect: duplicate, but no order was paid twice")
    for tx in run.wallet_spends():
        for vout, (amount, script) in enumerate(tx.outputs):
            if script != run.wallet and script not in run.ordered():
                check.violate(tx.where, "%s:%d pays %d sat to a script that no client asked for" %
                              (tx.txid, vout, amount))
    return check


def no_lost_withdrawal(run):
    check = Check(run, "no-lost-withdrawal", "history", "chain", "faults", "replicas")
    if check.open:
        return check
    if run.interrupted:
        check.open.append("the run was interrupted")
    rows, payments, (accepted, _) = Table(), run.payments(), what_was_told(run)
    for replica in check.distinct(sorted(run.replicas, key=lambda replica: not replica.closed)):
        for row in replica.rows:
            rows.setdefault(row["key"], only(row, "state", "where"))
    for name, key in run.keys.items():
        row, answer = rows.get(name), accepted.get(name)
        known = row is not None and row["state"] != "rejected"
        if answer is None and not known:
            continue
        check.checked += 1
        where = answer or row["where"]
        if answer and row is None:
            check.violate(where, "key %s was acknowledged, but no replica knows it" % name)
        elif answer and not known:
            check.violate(where, "key %s was acknowledged, but the ledger rejected it" % name)
        elif not any(paid.amount == key.amount and run.depth(paid.height) >= run.settle_depth()
                     for paid in payments[name]):
            if not run.lasting_loss() and not run.interrupted:
                check.violate(where, "key %s was accepted, but no output of %d sat pays it at "
                              "settle depth" % (name, key.amount))
    return check


class PartialTransactions:
    """Bytes on the chain = bytes in every replica = bytes handed out = bytes sent."""

    def __init__(self, run):
        self.run, self.bytes, self.in_ledger = run, Table(), Table()
        self.check = Check(run, "no-partial-transaction", "history", "events", "faults", "chain",
                           "transactions", "replicas")

    def judge(self):
        run, check = self.run, self.check
        if check.open:
            return check
        if run.interrupted:
            check.open.append("the run was interrupted")
        for replica in check.distinct(run.replicas):
            self.reservations(replica)
            for row in replica.rows:
                self.row(replica, row)
        for record in run.transactions:
            self.equal(record["txid"], record["hex"], record["where"], "transactions.ndjson")
        self.handed_out()
        sent = Table()
        for event in run.events["broadcast"]:
            sent.add(event["txid"])
            self.equal(event["txid"], event["hex"], event["where"], event["process"] + " sent")
        for tx in run.chain.order:
            if tx.txid in self.in_ledger or any(to in run.ordered() for _, to in tx.outputs):
                self.equal(tx.txid, tx.raw.hex(), tx.where, "the chain")
            if tx.txid in self.in_ledger and tx.txid not in sent:
                check.violate(tx.where, "no coordinator logged that it sent " + tx.txid)
        return check

    def equal(self, txid, hex_, where, who):
        self.check.checked += 1
        known = self.bytes.setdefault(txid, (hex_, where))
        if txid not in self.in_ledger:
            self.check.violate(where, "%s: transaction %s, of which the ledger holds no bytes" %
                               (who, txid))
        if known[0] != hex_:
            self.check.violate(where, "%s: the bytes of %s differ from %s" % (who, txid, known[1]))

    def reservations(self, replica):
        spent = Table()
        for row in replica.rows:
            if row["unsigned_tx"]:
                tx = self.run.parse(row["unsigned_tx"])
                if isinstance(tx, str):
                    self.check.violate(row["where"], "the template " + tx)
                else:
                    spent[row["withdrawal_id"]] = {outpoint for outpoint, _, _, _ in tx.inputs}
        reserved = Table()
        for one in replica.reservations:
            self.check.checked += 1
            reserved.add((one["withdrawal_id"], one["outpoint"]))
            if one["outpoint"] not in spent.get(one["withdrawal_id"], ()):
                self.check.violate(one["where"], "%s is reserved for %s, which does not spend it"
                                   % (one["outpoint"], one["withdrawal_id"]))
        for name, outpoints in spent.items():
            for outpoint in sorted(one for one in outpoints if (name, one) not in reserved):
                self.check.violate("state/%s.ndjson" % replica.name, "withdrawal %s spends %s, "
                                   "which is not reserved for it" % (name, outpoint))

    def row(self, replica, row):
        run, check = self.run, self.check
        check.checked += 1
        if replica.closed and row["state"] not in ("settled", "rejected") and \
                not run.lasting_loss() and not run.interrupted:
            check.violate(row["where"], "withdrawal %s is stuck in state %s" %
                          (row["withdrawal_id"], row["state"]))
        if not row["signed_tx"]:
            if row["state"] in STATES[2:]:
                check.violate(row["where"], "withdrawal %s is %s without signed bytes" %
                              (row["withdrawal_id"], row["state"]))
            return
        tx = run.parse(row["signed_tx"])
        if isinstance(tx, str):
            return check.violate(row["where"], "the signed bytes " + tx)
        if tx.stripped.hex() != row["unsigned_tx"] or tx.txid != row["txid"]:
            check.violate(row["where"], "withdrawal %s has a signed transaction that differs from "
                          "its template" % row["withdrawal_id"])
        self.in_ledger.add(row["txid"])
        self.equal(row["txid"], row["signed_tx"], row["where"], replica.name)

    def handed_out(self):
        run, seen = self.run, Table()
        rows = Table((row["withdrawal_id"], row) for row in run.reference.rows)
        for record in run.transactions:
            row = rows.get(record["withdrawal_id"])
            if row is None or record["withdrawal_id"] in seen:
                self.check.violate(record["where"], "withdrawal %s is in no replica, or is listed "
                                   "twice" % record["withdrawal_id"])
                continue
            seen.add(record["withdrawal_id"])
            same = (record["idempotency_key"], record["amount_sat"], record["txid"],
                    record["hex"]) == (row["key"], row["amount_sat"], row["txid"],
                                       row["signed_tx"])
            try:
                same = same and script_of_address(record["address"]).hex() == row["script"]
            except MISREAD:
                same = False
            if not same:
                self.check.violate(record["where"], "withdrawal %s differs from %s" %
                                   (record["withdrawal_id"], row["where"]))
            self.prevouts(record)
        for row in rows.values():
            if row["signed_tx"] and row["withdrawal_id"] not in seen:
                self.check.violate(row["where"], "withdrawal %s is signed, but is missing from "
                                   "transactions.ndjson" % row["withdrawal_id"])

    def prevouts(self, record):
        tx, told = self.run.parse(record["hex"]), record["prevouts"]
        same = not isinstance(tx, str) and len(tx.inputs) == len(told)
        for i in range(len(told) if same else 0):
            outpoint = "%s:%d" % (told[i]["txid"], told[i]["vout"])
            same = same and outpoint == tx.inputs[i][0]
            real = self.run.chain.output(outpoint) if same else None
            if real:
                same = real == (told[i]["amount_sat"], bytes.fromhex(told[i]["script"]))
        if not same:
            self.check.violate(record["where"], "withdrawal %s lists prevouts that its transaction "
                               "does not spend" % record["withdrawal_id"])


def canonical(*parts):
    """Byte strings as the project's canonical encoding has them: each behind its length."""
    return b"".join(len(part).to_bytes(4, "big") + part for part in parts)


class Policy:
    """What was signed is what was planned and asked for; and every signature that anybody showed
    verifies under the wallet's key for the true prevouts.

    Without `results` it only collects the signatures in `assumed`, and takes each for valid."""

    def __init__(self, run, results=None):
        self.run, self.good, self.seen, self.known = run, Table(), Table(), Table()
        self.requests, self.hashes, self.most_fee = Table(), Table(), 10_000
        self.results, self.assumed, self.clean_records = results, Spool(), Table()
        self.check = Check(run, "signing-policy-respected", "history", "events", "faults", "chain",
                           "transactions", "journals", "replicas")

    def judge(self):
        run, check = self.run, self.check
        if check.open:
            return check
        form = "ecdsa" if run.ecdsa else "bip340"
        for replica in run.replicas:
            genesis = replica.commands[0] if replica.commands else {}
            told = (genesis.get("signature_form"), genesis.get("wallet_output_key"),
                    genesis.get("wallet_script"))
            if told[:2] != (form, run.wallet_key.hex()) or \
                    told[2] not in (None, run.wallet.hex()):
                check.violate("state/%s.ndjson" % replica.name, "the key or signature form of its "
                              "genesis differs from the signers' journals")
            self.most_fee = genesis.get("withdrawal_fee_sat", self.most_fee)
            for row in replica.rows if replica.original == replica.name else ():
                if row["unsigned_tx"]:
                    self.known.setdefault(row["txid"], row)
        for journal in run.journals.values():
            for record in journal.records:
                self.record_once(record, "%s signed %s" % (journal.signer, record["txid"]))
        self.signed_again()
        for replica in check.distinct(run.replicas, recount=False):
            for row in replica.rows:
                self.transaction(row["txid"], row["signed_tx"], row["where"])
            for command in run.signed_commands(replica):
                self.listed(command["txid"], command["signatures"], command["where"])
        for record in run.transactions:
            self.transaction(record["txid"], record["hex"], record["where"])
        for event in run.events["broadcast"]:
            self.transaction(event["txid"], event["hex"], event["where"])
        for event in run.events["aggregated"]:
            self.listed(event["txid"], event["signatures"], event["where"])
        if run.scheme in ONE_SIGNER:  # in one round a share is the signature, used or not
            for event in itertools.chain(run.events["share_released"],
                                         run.events["share_received"]):
                self.listed(event["txid"], [self.signature(one) for one in event["shares"]],
                            event["where"])
        for tx in run.wallet_spends():
            self.transaction(tx.txid, tx.raw.hex(), tx.where)
        return check

    def is_signed(self, by: str, message: bytes, signature: bytes) -> bool:
        if self.results is not None:
            return self.results[by, message, signature]
        self.assumed.append((by, message, signature))
        return True

    def template(self, txid: str) -> Any:
        row = self.known.get(txid)
        return row and self.run.parse(row["unsigned_tx"])

    def record_once(self, record: Dict[str, Any], name: str) -> None:
        """Several signers record the same facts. Only a violation has to name each of them."""
        facts = (record["txid"], record["withdrawal_id"], record["payload_digest"],
                 len(record["nonces"]), *((one["outpoint"], one["amount_sat"], one["script"])
                                          for one in record["inputs"]))
        check = self.check
        check.checked += 1
        if facts not in self.clean_records:
            before = len(check.violations) + check.more
            self.record(record, name)
            if len(check.violations) + check.more == before:
                self.clean_records.add(facts)

    def signature(self, share):
        """A token's share is r || s; the network takes the same two numbers as strict DER."""
        if not self.run.ecdsa or len(share) != 128:
            return share
        r, s = int(share[:64], 16), int(share[64:], 16)
        body = b""
        for number in (r, s):
            if not 0 < number < N:
                return share
            digits = number.to_bytes(number.bit_length() // 8 + 1, "big")
            body += bytes([2, len(digits)]) + digits
        return (bytes([0x30, len(body)]) + body).hex()

    def record(self, record, name):
        check, where, tx = self.check, record["where"], self.template(record["txid"])
        if not isinstance(tx, Transaction) or tx.txid != record["txid"]:
            return check.violate(where, name + ", which no replica planned")
        row = self.known[record["txid"]]
        if (row["withdrawal_id"], row["payload_digest"]) != \
                (record["withdrawal_id"], record["payload_digest"]):
            check.violate(where, name + " for another withdrawal or payload than the ledger's")
        prevouts = [self.output(outpoint) for outpoint, _, _, _ in tx.inputs]
        told = [(one["outpoint"], (one["amount_sat"], bytes.fromhex(one["script"])))
                for one in record["inputs"]]
        if None in prevouts:
            return check.violate(where, name + ", which spends what no transaction created")
        if told != [(one[0], out) for one, out in zip(tx.inputs, prevouts)]:
            check.violate(where, name + " with recorded inputs, amounts or scripts that differ "
                          "from those it spends")
        if len(record["nonces"]) != (0 if self.run.scheme in ONE_SIGNER else len(told)):
            check.violate(where, name + " with %d nonces" % len(record["nonces"]))
        return self.money(record, name, tx, row, prevouts)

    def asked(self, record, name, row, key):
        """The client's word, under the key that its own record names."""
        if self.run.client is None:
            return
        client, cluster, _ = self.run.client
        if key.key not in self.requests:
            said = canonical(b"roulette/payment-request/1", cluster.encode(), client.encode(),
                             key.key.encode(), key.account.encode(), key.script) + \
                key.amount.to_bytes(8, "big", signed=True)
            self.requests[key.key] = row.get("client") == client and self.is_signed(
                "client", said, bytes.fromhex(row.get("client_signature") or ""))
        if not self.requests[key.key]:
            self.check.violate(record["where"], name + " for a request that bears no signature of "
                               "client '%s'" % client)
        tagged = canonical(b"roulette/withdrawal-id", key.key.encode())
        if record["withdrawal_id"] != sha256(tagged).hex()[:32]:
            self.check.violate(record["where"], name + " for a withdrawal that does not belong to "
                               "its key")

    def money(self, record, name, tx, row, prevouts):
        """One output to the client, the rest back to the wallet, a fee within bounds."""
        check, where, key = self.check, record["where"], self.run.keys.get(row["key"])
        if key is None:
            return check.violate(where, name + " for a key that no client made")
        self.asked(record, name, row, key)
        change = [amount for amount, script in tx.outputs if script == self.run.wallet]
        paid = [amount for amount, script in tx.outputs if script == key.script]
        if paid != [key.amount] or len(change) > 1 or len(paid + change) != len(tx.outputs):
            check.violate(where, "%s with other outputs than %d sat to its client and change" %
                          (name, key.amount))
        fee = sum(amount for amount, _ in prevouts) - sum(amount for amount, _ in tx.outputs)
        # BIP 141: four times the bytes, and the marker, the flag and the widest witness once.
        witness = 1 + 74 + 34 if self.run.ecdsa else 1 + 65
        least = -(-(4 * len(tx.stripped) + 2 + len(tx.inputs) * witness) // 4)
        if not least <= fee <= self.most_fee or fee != row.get("fee_sat"):
            check.violate(where, "%s with a fee of %d sat, outside %d..%d or not %s as its row says"
                          % (name, fee, least, self.most_fee, row.get("fee_sat")))
        if any(script != self.run.wallet for _, script in prevouts):
            check.violate(where, name + " spending a coin that is not the wallet's")
        return None

    def signed_again(self):
        """Who has the bytes sends them and signs no more."""
        had = Table()
        for kind in ("signed_applied", "broadcast"):
            for event in self.run.events[kind]:
                session = (event["boot"], event["withdrawal_id"])
                had[session] = min(event["t_us"], had.get(session, event["t_us"]))
        for event in self.run.events["session_opened"]:
            if event["t_us"] > had.get((event["boot"], event["withdrawal_id"]), event["t_us"]):
                self.check.violate(event["where"], "%s opened a session for withdrawal %s, which "
                                   "it knew to be "
                                   "signed" % (event["process"], event["withdrawal_id"]))

    def output(self, outpoint):
        """From the chain; from another template only where that one never came into the chain."""
        found, (txid, vout) = self.run.chain.output(outpoint), outpoint.split(":")
        if found is None and txid not in self.run.chain.transactions:
            template = self.template(txid)
            if isinstance(template, Transaction) and int(vout) < len(template.outputs):
                found = template.outputs[int(vout)]
        return found

    def sighashes(self, tx):
        prevouts = [self.output(outpoint) for outpoint, _, _, _ in tx.inputs]
        if not all(out is not None and out[1] == self.run.wallet for out in prevouts):
            return None
        return tx.segwit_sighashes(prevouts) if self.run.ecdsa else tx.taproot_sighashes(prevouts)

    def transaction(self, txid, hex_, where):
        if not hex_ or not self.seen.add(hex_):
            return None
        tx = self.run.parse(hex_)
        if isinstance(tx, str):
            return self.check.violate(where, "signed bytes: " + tx)
        if tx.txid != txid:
            return self.check.violate(where, "these bytes are transaction %s, not %s" %
                                      (tx.txid, txid))
        signatures = []
        for (_, _, script_sig, _), witness in zip(tx.inputs, tx.witness):
            if self.run.ecdsa:
                right = len(witness) == 2 and witness[1] == self.run.wallet_key and \
                    witness[0][-1:] == b"\x01"
                witness = [witness[0][:-1]] if right else witness
            else:
                right = len(witness) == 1 and len(witness[0]) == 64
            if not right or script_sig:
                return self.check.violate(where, txid + " has a witness that is not the wallet's")
            signatures.append(witness[0].hex())
        self.known.setdefault(txid, {"unsigned_tx": hex_})
        return self.listed(txid, signatures, where)

    def listed(self, txid, signatures, where):
        if txid not in self.hashes:
            tx = self.template(txid)
            if not isinstance(tx, Transaction):
                return self.check.violate(where, "%s is signed, but no replica planned it" % txid)
            self.hashes[txid] = self.sighashes(tx)
        hashes = self.hashes[txid]
        if hashes is None:
            return self.check.violate(where, txid + " spends a coin that is not the wallet's, or "
                                      "that does not exist")
        if len(hashes) != len(signatures):
            return self.check.violate(where, "%s has %d inputs, but %d signatures" %
                                      (txid, len(hashes), len(signatures)))
        for i, (hash_, signature) in enumerate(zip(hashes, signatures)):
            if not self.good.add((txid, i, signature)):
                continue
            self.check.checked += 1
            try:
                right = self.is_signed("wallet", hash_, bytes.fromhex(signature))
            except ValueError:
                right = False
            if not right:
                self.check.violate(where, "the signature of input %d of %s does not verify under "
                                   "the wallet's key" % (i, txid))
        return None


class Idempotency:
    """A key is one payload, one withdrawal, one transaction, whoever is asked and how often."""

    def __init__(self, run):
        self.run, self.known = run, Table()
        self.check = Check(run, "idempotency-key-respected", "history", "events", "faults",
                           "replicas")

    def judge(self):
        run = self.run
        if self.check.open:
            return self.check
        asked = Table()
        for op in run.operations.values():
            if op.status is not None and op.status < 500:
                self.answer(op)
                self.check.checked += op.ok and op.intent != "conflict" and not asked.add(op.key)
        for replica in self.check.distinct(run.replicas):
            self.rows(replica)
            self.commands(replica)
        self.answers_told()
        return self.check

    def agree(self, what, key, value, where):
        if value:
            known = self.known.setdefault((what, key), (value, where))
            if known[0] != value:
                self.check.violate(where, "key %s has %s %s here, but %s at %s" %
                                   (key, what, value, known[0], known[1]))

    def answer(self, op):
        check, key, where = self.check, self.run.keys[op.key], op.answer_where
        if op.intent == "conflict":
            check.checked += 1
            if op.status != 422:
                check.violate(where, "key %s was sent with another payload and answered with %d, "
                              "not 422" % (op.key, op.status))
            return
        if op.intent not in GETS:
            if op.payload != (key.account, key.address, key.amount):
                check.violate(op.where, "key %s: the client itself sent another payload" % op.key)
            if op.status == 422 and "withdrawal-rejected" not in op.problem:
                check.violate(where, "key %s was sent again and refused with 422" % op.key)
            elif op.ok and op.status != 202:
                check.violate(where, "key %s is answered with %d, not 202" % (op.key, op.status))
            elif op.status != 429:
                self.agree("status", op.key, str(op.status), where)
        if op.ok:
            if not op.id:
                check.violate(where, "key %s: an acceptance without an id" % op.key)
            self.agree("id", op.key, op.id, where)
            self.agree("txid", op.key, op.txid, where)

    def rows(self, replica):
        seen = Table()
        for row in replica.rows:
            name, key = row["key"], self.run.keys.get(row["key"])
            if seen.setdefault(name, row["where"]) != row["where"]:
                self.check.violate(row["where"], "key %s has a second withdrawal" % name)
            self.agree("id", name, row["withdrawal_id"], row["where"])
            self.agree("txid", name, row["txid"], row["where"])
            if key is None:
                self.check.violate(row["where"], "key %s was made by no client" % name)
                continue
            payload = len(key.account.encode()).to_bytes(4, "big") + key.account.encode()
            payload += len(key.script).to_bytes(4, "big") + key.script
            digest = sha256(payload + key.amount.to_bytes(8, "big")).hex()
            if (row["account"], row["amount_sat"], row["script"], row["payload_digest"]) != \
                    (key.account, key.amount, key.script.hex(), digest):
                self.check.violate(row["where"], "key %s has a payload that differs from the "
                                   "client's (%s)" % (name, key.where))

    def commands(self, replica):
        firsts = Table()
        for command in replica.commands:
            if command["command"] != "withdraw":
                continue
            name, outcome = command["key"], command["outcome"]
            if name in firsts:
                same = firsts[name] == command["payload_digest"]
                due = {"duplicate"} if same else {"key-conflict"}
            else:
                due = {"applied", "rejected", "closed", "invalid", "ignored"}
                if outcome in ("applied", "rejected"):
                    firsts[name] = command["payload_digest"]
            if outcome not in due:
                self.check.violate(command["where"], "key %s was %s where only %s can be" %
                                   (name, outcome, " or ".join(sorted(due))))

    def answers_told(self):
        """Each answer that the client got stands in its coordinator's log, once."""
        def words(event):
            return (event["process"], *(event.get(name) or "" for name in ("id", "state", "txid")))
        events = Sorted(((event["t_us"], words(event), only(event, "status"))
                         for event in self.run.events["answered"]), first_of)
        used = bytearray(len(events))
        answered = (op for op in self.run.operations.values() if op.status is not None)
        for op in Sorted(answered, key=lambda op: op.ended):
            stop = events.count_up_to(op.ended)
            at = used.find(0, events.count_below(op.invoked), stop)
            while at >= 0:
                _, told, event = events[at]
                if told[0] == op.coordinator and event["status"] == op.status and \
                        told[1:] == (op.id, op.state, op.txid):
                    used[at] = 1
                    break
                at = used.find(0, at + 1, stop)
            else:
                self.check.violate(op.answer_where, "op %d was answered with %d, but %s logged no "
                                   "such response" % (op.number, op.status, op.coordinator))


class Conflicts:
    """Outpoint -> transaction and withdrawal -> transaction are functions over all records."""

    def __init__(self, run):
        self.run, self.bound = run, Table()
        self.check = Check(run, "no-conflicting-signature", "events", "chain", "transactions",
                           "faults", "journals", "replicas")

    def judge(self):
        run, check = self.run, self.check
        if check.open:
            return check
        if not any(journal.records for journal in run.journals.values()):
            check.open.append("no signer's journal holds a signing record")
            return check
        for journal in run.journals.values():
            for record in journal.records:
                self.bind("withdrawal", record["withdrawal_id"], record["txid"], record["where"])
                for one in record["inputs"]:
                    self.bind("outpoint", one["outpoint"], record["txid"], record["where"])
        for replica in check.distinct(run.replicas):
            self.replica(replica)
        for record in run.transactions:
            self.bind("withdrawal", record["withdrawal_id"], record["txid"], record["where"])
            self.bytes(record["hex"], record["txid"], record["where"])
        planned = Table((row["withdrawal_id"], row["txid"]) for row in run.reference.rows)
        for kind in ("session_opened", "share_released", "share_received", "aggregated",
                     "broadcast", "signed_applied", "broadcast_result"):
            for event in run.events[kind]:
                self.bind("withdrawal", event["withdrawal_id"], event["txid"], event["where"])
                if planned.get(event["withdrawal_id"]) != event["txid"]:
                    check.violate(event["where"], "%s logged %s for withdrawal %s with transaction "
                                  "%s, which the ledger did not plan" %
                                  (event["process"], kind, event["withdrawal_id"], event["txid"]))
                if kind == "broadcast":
                    self.bytes(event["hex"], event["txid"], event["where"])
        for tx in run.chain.order:
            for outpoint, _, _, _ in tx.inputs if not tx.coinbase else ():
                output = run.chain.output(outpoint)
                if output is not None and output[1] == run.wallet:
                    self.bind("outpoint", outpoint, tx.txid, tx.where)
        return check

    def bind(self, what, thing, txid, where):
        if thing and txid:
            self.check.checked += 1
            known = self.bound.setdefault((what, thing), (txid, where))
            if known[0] != txid:
                self.check.violate(where, "%s %s goes to %s here, but to %s at %s" %
                                   (what, thing, txid, known[0], known[1]))

    def bytes(self, hex_, claimed, where):
        if not hex_:
            return
        tx = self.run.parse(hex_)
        if isinstance(tx, str) or tx.txid != claimed:
            return self.check.violate(where, "these bytes are not transaction %s" % claimed)
        for outpoint, _, _, _ in tx.inputs:
            self.bind("outpoint", outpoint, tx.txid, where)

    def replica(self, replica):
        txids = Table((row["withdrawal_id"], row["txid"]) for row in replica.rows)
        for row in replica.rows:
            self.bind("withdrawal", row["withdrawal_id"], row["txid"], row["where"])
            self.bytes(row["unsigned_tx"], row["txid"], row["where"])
            self.bytes(row["signed_tx"], row["txid"], row["where"])
        for one in replica.reservations:
            self.bind("outpoint", one["outpoint"], txids.get(one["withdrawal_id"]), one["where"])
        for command in self.run.signed_commands(replica):
            self.bind("withdrawal", command["withdrawal_id"], command["txid"], command["where"])


class ShareRecords:
    """Who released or received a share has a durable record of it, and wrote down what it did."""

    def __init__(self, run):
        self.run = run
        self.check = Check(run, "share-has-its-record", "events", "faults", "journals", "replicas")

    def judge(self):
        run, check = self.run, self.check
        if check.open:
            return check
        self.records = Groups(((journal.signer, record["session_digest"]),
                               only(record, "nonces", "txid", "withdrawal_id", "sequence", "where"))
                              for journal in run.journals.values() for record in journal.records)
        released = Table()
        for share in run.events["share_released"]:
            signer = share["process"]
            record = self.share(share, signer)
            released.add((signer, "".join(share["nonces"] + share["shares"])))
            length = run.journals[signer].length if signer in run.journals else 0
            if record is not None and share["journal_length"] < record["sequence"]:
                check.violate(share["where"], "the share of %s was sent before its record was "
                              "durable (%s)" %
                              (signer, record["where"]))
            if share["journal_length"] > length:
                check.violate(share["where"], "%s had %d records here, its journal ends at %d" %
                              (signer, share["journal_length"], length))
        for share in run.events["share_received"]:
            self.share(share, share["signer"])
            if (share["signer"], "".join(share["nonces"] + share["shares"])) not in released:
                check.violate(share["where"], "a share of %s was received that it never released"
                              % share["signer"])
        self.heads()
        self.untold()
        return check

    def share(self, share, signer):
        self.check.checked += 1
        nonces = 0 if self.run.scheme in ONE_SIGNER else len(share["shares"])
        if not share["shares"] or len(share["nonces"]) != nonces:
            self.check.violate(share["where"], "%d nonces for %d shares" %
                               (len(share["nonces"]), len(share["shares"])))
        for record in self.records[signer, share["session_digest"]]:
            if (record["nonces"], record["txid"], record["withdrawal_id"]) == \
                    (share["nonces"], share["txid"], share["withdrawal_id"]):
                return record
        return self.check.violate(share["where"], "a share of %s for session %s, of which its "
                                  "journal has no record" % (signer, share["session_digest"]))

    def heads(self):
        """What shares told about journals, against what is left of these."""
        lost = {}
        for command in self.run.signed_commands(self.run.reference):
            for told in command["journals"]:
                self.check.checked += 1
                journal = self.run.journals.get(told["signer"])
                if journal and journal.holds(told["length"], told["head"]):
                    continue
                taken = journal.taken.get((told["length"], told["head"])) if journal else None
                if taken is None:
                    self.check.violate(command["where"], "%s reported a journal of %d records with "
                                       "a head that its journal "
                                       "lacks" % (told["signer"], told["length"]))
                elif not taken[1]:
                    lost[told["signer"], taken[0]] = True
                elif not journal.founded:
                    self.check.violate("state/%s.ndjson" % told["signer"], "its journal was lost, "
                                       "and this one was not rebuilt from those of other signers")
        last_share = {share["process"]: share["t_us"]
                      for share in (self.run.events["share_released"] if lost else ())}
        for signer, back in lost:
            self.check.checked += 1
            if not any(event["signer"] == signer and event["t_us"] >= back
                       for event in self.run.events["signer_quarantined"]):
                self.check.violate("events.ndjson", "%s came back without records whose head the "
                                   "ledger keeps, and no coordinator quarantined it" % signer)
            shares = self.run.by_time("share_released")
            for share in shares.between(back, last_share.get(signer, -math.inf)):
                if share["process"] == signer:
                    self.check.violate(share["where"], "%s released a share after it came back "
                                       "without records whose head the ledger keeps" % signer)

    def untold(self):
        """Signatures were made by somebody who told so, of t shares, each of a journal."""
        run, check = self.run, self.check
        opened, received, made = Table(), Table(), Table()
        for event in run.events["session_opened"]:
            opened[event["boot"], event["session_digest"]] = only(event, "signers", "withdrawal_id")
        for event in run.events["share_received"]:
            session = (event["boot"], event["session_digest"])
            received[session] = {*received.get(session, ()), event["signer"]}
            check.checked += 1
            if session not in opened or event["signer"] not in opened[session]["signers"] or \
                    opened[session]["withdrawal_id"] != event["withdrawal_id"]:
                check.violate(event["where"], "a share for a session that was not opened with %s"
                              % event["signer"])
        for event in run.events["aggregated"]:
            session = (event["boot"], event["session_digest"])
            check.checked += 1
            made.add((event["txid"], tuple(event["signatures"])))
            if session not in opened or \
                    opened[session]["withdrawal_id"] != event["withdrawal_id"]:
                check.violate(event["where"], "a session was aggregated that was not opened with "
                              "these parameters")
            known = sum(bool(self.records[signer, event["session_digest"]])
                        for signer in run.journals)
            logged = len(received.get(session, ()))
            if min(logged, known) < run.threshold:
                check.violate(event["where"], "a session was aggregated of which %d shares were "
                              "logged and %d journals have a record" % (logged, known))
        for command in run.signed_commands(run.reference):
            check.checked += 1
            if (command["txid"], tuple(command["signatures"])) not in made:
                check.violate(command["where"], "signatures of %s were applied that no coordinator "
                              "logged" % command["txid"])


def nonce_never_reused(run):
    check = Check(run, "nonce-never-reused", "events", "journals")
    if check.open:
        return check
    uses, shares = Table(), Table()

    def use(nonce, signer, session, i, share, where):
        check.checked += 1
        known = uses.setdefault(nonce, ((signer, session, i), where))
        if known[0] != (signer, session, i):
            check.violate(where, "nonce %s.. of %s is used again (first at %s)" %
                          (nonce[:20], signer, known[1]))
        elif share is not None and shares.setdefault(nonce, (share, where))[0] != share:
            check.violate(where, "nonce %s.. of %s has another share than at %s" %
                          (nonce[:20], signer, shares[nonce][1]))
    for journal in run.journals.values():
        for record in journal.records:
            for i, nonce in enumerate(record["nonces"]):
                use(nonce, journal.signer, record["session_digest"], i, None, record["where"])
    for kind, signer in (("share_released", "process"), ("share_received", "signer")):
        for event in run.events[kind]:
            for i, nonce in enumerate(event["nonces"]):
                share = event["shares"][i] if i < len(event["shares"]) else None
                use(nonce, event[signer], event["session_digest"], i, share, event["where"])
    if run.interactive:
        check_nonce_points(run, check)
    return check


# ---- threshold ECDSA: a recorded nonce is the signer's own point, and then the sum R -------------
CHECKS_WITHOUT_SEEDS = ("request", "order", "seeds", "delivery", "seal", "session-id")


def second_rounds(run: Run) -> Iterator[Dict[str, Any]]:
    return (event for event in run.events["round_computed"] if event["round"] == 2)


def validate_round(event: Dict[str, Any]) -> None:
    fields = [(seed, 32) for seed in event["seeds"] + [event["session_digest"]]]
    if event["round"] == 2:
        fields += [(event["session_id"], 32)] + [(point, 33) for point in event["nonces"]]
    if repr(event["round"]) not in ("1", "2", "3") or \
            not all(re.match(r"[0-9a-f]{%d}\Z" % (2 * size), text) for text, size in fields):
        raise ValueError("a malformed round")


def as_failed_check(kind: str, event: Dict[str, Any]) -> str:
    """Two more events report a failed check. Returns the kind under which the event is kept."""
    if kind == "session_cancelled" and \
            event["why"] not in ("member-lost", "refused", "timeout", "not-needed"):
        event.update(check=event["why"], peer="")
        return "check_failed"
    if kind == "refused":
        event["signer"] = event["process"]
        return "signer_refused"
    return kind


def sum_of_points(points: Iterable[str]) -> Optional[str]:
    """All compressed, in hex. None if one is not a point, or the sum is the point at infinity."""
    total = None
    try:
        for point in points:
            x, y = decompress(bytes.fromhex(point))
            total = jacobian_add(total, x, y, SECP256K1)
    except ValueError:
        return None
    if total is None:
        return None
    x, y = to_affine([total])[0]
    return "%02x%064x" % (2 + y % 2, x)


def check_nonce_points(run: Run, check: Check) -> None:
    uses, members, sums = Table(), Table(), Table()
    for event in second_rounds(run):
        for i, point in enumerate(event["nonces"]):
            check.checked += 1
            use = (event["process"], event["session_digest"], i, event["session_id"])
            members[use[1:]] = members.get(use[1:], ()) + (point,)
            first, where = uses.setdefault(point, (use, event["where"]))
            if first != use:
                check.violate(event["where"], "nonce %s.. of %s is used again (first at %s)" %
                              (point[:20], event["process"], where))

    def session_ids(signer: str, record: Dict[str, Any]) -> Iterator[Tuple[int, str, str]]:
        """For each input whose own point was logged: its number, the session id, and R."""
        for i, nonce in enumerate(record["nonces"]):
            logged = uses.get(nonce[:66], ((), ""))[0]
            if logged[:3] == (signer, record["session_digest"], i):
                yield i, logged[3], nonce[66:]
            else:
                check.violate(record["where"], "its signer logged no matching round 2")
    for journal in run.journals.values():
        for record in journal.records:
            for i, session, total in session_ids(journal.signer, record):
                key = (record["session_digest"], i, session)
                if key not in sums:
                    sums[key] = sum_of_points(members[key])
                if sums[key] != total:
                    check.violate(record["where"], "R is not the sum of the logged points")
    for kind, signer in (("share_released", "process"), ("share_received", "signer")):
        for event in run.events[kind]:
            for i, session, total in session_ids(event[signer], event):
                if not event["shares"][i].startswith(session + total):
                    check.violate(event["where"], "the share has another session id or R")


def signature_nonce_unique(run: Run) -> Check:
    check = Check(run, "signature-nonce-unique", "events", "journals", "transactions")
    if check.open:
        return check
    uses, recorded = Table(), Table()

    def use(r: int, session: str, i: int, where: str) -> None:
        check.checked += 1
        first = uses.setdefault("%064x" % r, ((session, i), where))
        if first[0] != (session, i):
            check.violate(where, "r = %.20s.. is used again (first at %s)" %
                          ("%064x" % r, first[1]))
    for event in run.events["aggregated"]:
        for i, signature in enumerate(event["signatures"]):
            numbers = der_numbers(bytes.fromhex(signature))
            if numbers:
                use(numbers[0], event["session_digest"], i, event["where"])
    for journal in run.journals.values():
        for record in journal.records:
            for i, nonce in enumerate(record["nonces"]):
                use(int(nonce[68:], 16), record["session_digest"], i, record["where"])
                recorded.add(nonce[68:])
    for r, (_, where) in uses.items():
        if r not in recorded:
            check.violate(where, "r = %s.. is in no journal record" % r[:20])
    return check


def session_id_unique(run: Run) -> Check:
    check = Check(run, "session-id-unique", "events")
    if check.open:
        return check
    requests, own = Table(), Table()
    for event in second_rounds(run):
        check.checked += 1
        session, request = event["session_id"], event["session_digest"]
        again = (event["process"], session) in own
        own.setdefault((event["process"], session), request)
        if requests.setdefault(session, request) != request or again:
            check.violate(event["where"], "session id %s.. is used again" % session[:20])
    for event in run.events["share_released"]:
        for share in event["shares"]:
            if own.get((event["process"], share[:64])) != event["session_digest"]:
                check.violate(event["where"], "its signer logged no matching round 2")
    return check


def failed_checks(run: Run, check: Check) -> Table:
    """(boot, session) -> peer and seq of a failed check that concerns seeds."""
    logged, failed = Table(), Table()
    for event in run.events["check_failed"]:
        if not check.open:
            check.open.append("%s: a check failed, although no signer was made to cheat" %
                              event["where"])
        logged.add((event["process"], event.get("session_digest")))
        if event["check"] not in CHECKS_WITHOUT_SEEDS:
            failed.setdefault((event["boot"], event.get("session_digest")),
                              (event["peer"], event["seq"]))
    for event in run.events["signer_refused"]:
        if (event["signer"], event["session_digest"]) not in logged:
            check.violate(event["where"], "%s logged no failed check" % event["signer"])
    return failed


def check_rounds_fit(run: Run, check: Check, made: Table) -> None:
    """Rounds follow each other, and round 3 has the seeds that each peer had in round 2."""
    latest, used = Table(), Table()
    for event in second_rounds(run):
        for seed in event["seeds"]:
            if (event["process"], seed) in made:
                used.add((event["process"], made[event["process"], seed][1], seed,
                          event["session_digest"]))
    for event in run.events["round_computed"]:
        signer, session, number = event["process"], event["session_digest"], event["round"]
        if number not in (1, latest.get((event["boot"], session), 0) + 1):
            check.violate(event["where"], "round %d is repeated or out of order" % number)
        latest[event["boot"], session] = number
        for seed in event["seeds"] if number == 3 else ():
            peer = made.get((signer, seed), ("", signer))[1]
            if peer == signer or (peer, signer, seed, session) not in used:
                check.violate(event["where"], "no peer uses seeds %s.. in this session" % seed[:20])


def seeds_not_reused(run: Run) -> Check:
    check = Check(run, "seeds-not-reused", "events")
    if check.open:
        return check
    made, unsafe, logged, failed = Table(), Table(), Table(), failed_checks(run, check)
    for event in run.events["seeds_made"]:
        if (event["process"], event["seed"]) in made:
            check.violate(event["where"], "seeds %s.. were made before" % event["seed"][:20])
        made.setdefault((event["process"], event["seed"]),
                        (event["boot"], event["peer"], event["seq"]))
    for event in run.events["round_computed"]:
        blamed, seq = failed.get((event["boot"], event["session_digest"]), (None, 0))
        for seed in event["seeds"] if blamed is not None else ():
            if blamed in ("", made.get((event["process"], seed), ("", blamed))[1]):
                unsafe[event["boot"], seed] = min(seq, unsafe.get((event["boot"], seed), seq))
    for event in run.events["round_computed"]:
        peers = set()
        for seed in event["seeds"]:
            check.checked += 1
            boot, peer, seq = made.get((event["process"], seed), ("", seed, 0))
            peers.add(peer)
            if boot != event["boot"] or seq > event["seq"]:
                check.violate(event["where"], "seeds %s.. are not of this start" % seed[:20])
            if unsafe.get((event["boot"], seed), event["seq"]) < event["seq"]:
                check.violate(event["where"], "seeds %s.. are used after a failed check" %
                              seed[:20])
        if len(peers) + 1 >= run.threshold:
            logged.add((event["boot"], event["session_digest"], event["round"]))
    for event in run.events["share_released"]:
        for number in (1, 2, 3):
            if (event["boot"], event["session_digest"], number) not in logged:
                check.violate(event["where"], "its signer logged no matching round %d" % number)
    check_rounds_fit(run, check, made)
    return check


def chain_matches_ledger(run):
    check = Check(run, "chain-matches-ledger", "history", "faults", "chain", "journals",
                  "replicas")
    if check.open:
        return check
    ours = run.wallet_spends()
    for replica in check.distinct(run.replicas):
        if not replica.closed:
            continue
        followed, anchor = replica.chain()
        if not followed:
            check.open.append(replica.name + " followed no block")
        for i, hash_ in enumerate(followed):
            check.checked += 1
            if anchor + i >= len(run.chain.hashes) or run.chain.hashes[anchor + i] != hash_:
                check.violate("state/%s.ndjson" % replica.name, "it followed block %s at height "
                              "%d, which is not in the active chain" % (hash_, anchor + i))
                break
        height = anchor + len(followed) - 1
        rows = Table((row["txid"], only(row, "height", "where", "withdrawal_id"))
                     for row in replica.rows if row["txid"])
        for tx in ours:
            check.checked += 1
            row = rows.get(tx.txid)
            if row is None:
                check.violate(tx.where, "%s spends the wallet's coins, but %s has no such "
                              "withdrawal" % (tx.txid, replica.name))
            elif tx.height <= height and row.get("height") != tx.height:
                check.violate(row["where"], "withdrawal %s is recorded at height %s, but its "
                              "transaction is at "
                              "%d" % (row["withdrawal_id"], row.get("height"), tx.height))
        for row in replica.rows:
            if row["state"] in ("confirmed", "settled"):
                check.checked += 1
                confirmed_row(run, check, row, height)
    spending = Table.of(tx.txid for tx in ours)
    for name, paid in run.payments().items():
        for one in paid:
            if one.txid not in spending:
                check.violate(one.where, "key %s is paid by %s, which spends no coin of the "
                              "wallet" % (name, one.txid))
    return check


def confirmed_row(run, check, row, height):
    outputs = run.chain.transactions.get(row["txid"])
    if outputs is None:
        return check.violate(row["where"], "withdrawal %s is %s, but %s is not in the active "
                             "chain" % (row["withdrawal_id"], row["state"], row["txid"]))
    paying = outputs.count((row["amount_sat"], bytes.fromhex(row["script"])))
    if paying != 1:
        check.violate(row["where"], "withdrawal %s is %s, but %s pays its amount to its script %d "
                      "times" % (row["withdrawal_id"], row["state"], row["txid"], paying))
    depth = height - (row.get("height") or 0) + 1
    if row["state"] == "settled" and depth < run.settle_depth():
        check.violate(row["where"], "withdrawal %s is settled, but only %d deep" %
                      (row["withdrawal_id"], depth))
    return None


class Books:
    """Postings make the balances, nobody is overdrawn, the wallet is what the chain shows."""

    def __init__(self, run, replica, check):
        self.run, self.replica, self.check = run, replica, check
        self.where = "state/%s.ndjson" % replica.name
        self.balances, self.moved, self.deposits = collections.Counter(), Table(), Table()

    def judge(self):
        self.post()
        self.compare()
        for row in self.replica.rows:
            self.withdrawal(row)
        known = Table.of(row["withdrawal_id"] for row in self.replica.rows)
        for reference in self.moved:
            if reference not in known:
                self.check.violate(self.where, "money moved for %s, which is not a "
                                   "withdrawal" % reference)
        self.wallet()

    def post(self):
        index, overdrawn = 0, set()
        for one in itertools.chain(self.replica.postings, [None]):
            if one is None or integer(one, "index") != index:
                for account, amount in self.balances.items():
                    bounded = account.startswith("customer:") or \
                        account in ("pending", "fees", "wallet")
                    if bounded and amount < 0 and account not in overdrawn:
                        overdrawn.add(account)
                        self.check.violate(self.where, "account %s is at %d sat after index %d" %
                                           (account, amount, index))
            if one is None:
                break
            self.check.checked += 1
            amount = integer(one, "amount_sat")
            if one["index"] < index or amount <= 0 or one["debit"] == one["credit"]:
                self.check.violate(one["where"], "a posting out of order, of no amount, or from an "
                                   "account to itself")
            index = one["index"]
            # The wallet is what we have (a debit adds to it), all others what we owe.
            for account, sign in ((one["debit"], -1), (one["credit"], 1)):
                self.balances[account] += amount * (-sign if account == "wallet" else sign)
            self.note(one)

    def note(self, one):
        reason, reference = one["reason"], one["reference"]
        if reason == "deposit":
            if self.deposits.setdefault(reference, one) is not one:
                self.check.violate(one["where"], "deposit %s is credited twice" % reference)
            return
        if reason == "payment":
            reason = "paid" if one["debit"] == "pending" else "left"
        elif reason not in ("hold", "fee", "network-fee"):
            self.check.violate(one["where"], "a posting for the unknown reason " + reason)
        moved = self.moved.get(reference, {})
        for name, more in ((reason, one["amount_sat"]), (reason + " times", 1)):
            moved[name] = moved.get(name, 0) + more
        self.moved[reference] = moved

    def compare(self):
        told, total = set(), 0
        for row in self.replica.balances:
            self.check.checked += 1
            told.add(row["account"])
            total += -row["amount_sat"] if row["account"] == "wallet" else row["amount_sat"]
            if row["amount_sat"] != self.balances[row["account"]]:
                self.check.violate(row["where"], "account %s holds %d sat, its postings make %d" %
                                   (row["account"], row["amount_sat"],
                                    self.balances[row["account"]]))
        if total != 0:
            self.check.violate(self.where, "the balances sum to %d sat, not to zero" % total)
        for account, amount in self.balances.items():
            if amount != 0 and account not in told:
                self.check.violate(self.where, "account %s has postings, but no balance" % account)

    def withdrawal(self, row):
        name = "withdrawal " + row["withdrawal_id"]
        moved = collections.Counter(self.moved.get(row["withdrawal_id"]))
        if row["state"] == "rejected":
            if moved:
                self.check.violate(row["where"], name + " was rejected, but money moved for it")
            return
        self.check.checked += 1
        if not moved or moved["hold times"] != 1 or moved["hold"] < row["amount_sat"]:
            return self.check.violate(row["where"], name + " does not have exactly one hold")
        if not moved["paid times"]:
            if row["state"] == "settled":
                self.check.violate(row["where"], name + " is settled, but has no posting")
            return
        amount, booked = row["amount_sat"], [moved[part] for part in (
            "paid times", "paid", "left", "fee", "network-fee")]
        if booked != [1, amount, amount, moved["hold"] - amount, row.get("fee_sat") or 0]:
            self.check.violate(row["where"], "%s of %d sat is booked as %s (times, paid, out of "
                               "the wallet, fee, network fee)" % (name, amount, booked))

    def wallet(self):
        """Unspent outputs at the replica's tip, less what is not yet credited, plus what confirmed
        payments took that is not yet booked."""
        run, check = self.run, self.check
        followed, anchor = self.replica.chain()
        tip, unspent, unbooked, found = anchor + len(followed) - 1, Table(), 0, Table()
        rows = Table((row["txid"], row["withdrawal_id"]) for row in self.replica.rows)
        for tx in run.chain.order:
            if tx.height > tip:
                continue
            taken = returned = 0
            for outpoint, _, _, _ in tx.inputs if not tx.coinbase else ():
                taken += unspent.get(outpoint, 0)
                unspent[outpoint] = 0
            for vout, (amount, script) in enumerate(tx.outputs):
                if script != run.wallet:
                    continue
                outpoint = "%s:%d" % (tx.txid, vout)
                unspent[outpoint] = amount
                returned += amount
                if taken:
                    continue
                deposit = self.deposits.get(outpoint)
                if deposit is None:
                    unbooked -= amount
                    if not tx.coinbase and tip - tx.height + 1 >= run.settle_depth():
                        check.violate(tx.where, "deposit %s is deep enough, but %s has not "
                                      "credited it" % (outpoint, self.replica.name))
                else:
                    found.add(outpoint)
                    if deposit["amount_sat"] != amount:
                        check.violate(deposit["where"], "deposit %s is credited with another "
                                      "amount" % outpoint)
            if taken and tx.txid in rows and \
                    not self.moved.get(rows[tx.txid], {}).get("paid times"):
                unbooked += taken - returned
        for outpoint, deposit in self.deposits.items():
            if outpoint not in found:
                check.violate(deposit["where"], "deposit %s is not an output on the chain to the "
                              "wallet" % outpoint)
        check.checked += 1
        if sum(unspent.values()) + unbooked != self.balances["wallet"]:
            check.violate(self.where, "the wallet's account holds %d sat, the chain's unspent "
                          "outputs make %d (and %d not yet booked)" %
                          (self.balances["wallet"], sum(unspent.values()), unbooked))


def books_balance(run):
    check = Check(run, "books-balance", "chain", "faults", "journals", "replicas")
    if check.open:
        return check
    closed = [replica for replica in run.replicas if replica.closed]
    for replica in check.distinct(closed):
        if not replica.postings:
            check.open.append(replica.name + " exported no postings")
        else:
            Books(run, replica, check).judge()
    due = {row["account"]: row["amount_sat"] for row in run.reference.balances}
    for replica in closed:
        for row in replica.balances if replica.last == run.reference.last else ():
            check.checked += 1
            if due.get(row["account"]) != row["amount_sat"]:
                check.violate(row["where"], "%s has another balance in %s than %s" %
                              (replica.name, row["account"], run.reference.name))
    return check


# ---- faults and the verdict ----------------------------------------------------------------------
HERE = ["no-duplicate-payment", "no-lost-withdrawal", "no-partial-transaction",
        "idempotency-key-respected", "no-conflicting-signature", "share-has-its-record",
        "nonce-never-reused", "signing-policy-respected", "books-balance", "chain-matches-ledger"]
ELSEWHERE = ["quorum-continuity", "safe-refusal", "orderly-stop-finishes", "ledger-replicas-agree",
             "limits-respected"]
INVARIANTS = HERE + ELSEWHERE
INTERACTIVE_INVARIANTS = ["signature-nonce-unique", "session-id-unique", "seeds-not-reused"]
NEAR_US = 250_000
HANG_SLACK_US = 1_000_000  # how late the end of a signer may be seen whose token hung


# A token's fault, and what its PKCS#11 module wrote down of each call that met it.
TOKEN_ANSWERS = {"token-removed": "removed", "token-session-lost": "session-lost",
                 "token-refusing": "refuse", "token-slow": "slow", "token-hangs": "hang"}


CUTS = ("partition", "outbound-partition", "inbound-partition", "connection-reset", "black-hole",
        "lose-node")
NETWORK_FAULTS = (*CUTS, "network-delay")
POD_REMOVALS = ("evict-pod", "delete-pod")


def network_unproven(fault):
    """Why the counted traffic does not show a network fault; or ""."""
    seen, given = fault["proof"].get("seen"), fault.get("parameters")
    if not isinstance(seen, dict) or not isinstance(given, dict) or "problem" in seen:
        return "the network was not changed as stated"
    counts = [seen.get("affected", 0), seen.get("least_delay_us", 0)]
    if any(type(one) is not int for one in counts) or counts[0] <= 0 or \
            counts[1] < (given.get("delay_ms", 0) - given.get("jitter_ms", 0)) * 1000:
        return "no traffic of the system was seen to meet it"
    if fault.get("restarted_us") is None or fault.get("ready_us") is None or \
            fault["restarted_us"] - fault["proof"]["sent_us"] < given.get("for_ms", 0) * 1000:
        return "it was shorter than stated"
    return ""


def proof_defect(fault):
    """By kind, from the proof's own fields; what the tool calls proven is not believed alone."""
    proof, signal = fault.get("proof"), fault["signal"]
    if not isinstance(proof, dict):
        return "it has no proof"
    if proof.get("send_result") != 0:
        return "its signal was not sent"
    if not fault["point"].endswith(".process.at_time") and not fault.get("hit"):
        return "its point was never hit"
    if signal == "SIGKILL" or signal == "SIGTERM" and proof.get("escalated"):
        right = proof.get("wtermsig") == 9
    elif signal == "SIGTERM" and fault["role"] == "etcd" and proof.get("wtermsig") == 15:
        right = True
    elif signal == "SIGTERM":
        right = proof.get("exit_code") == 0 and (
            fault["role"] in ("etcd", "bitcoind") or proof.get("shutdown_started") is True)
    elif signal == "power-loss":
        watched = (proof.get("writes_seen") or 0) + (proof.get("syncs_seen") or 0)
        right = proof.get("wtermsig") == 9 and isinstance(proof.get("dropped"), dict) and \
            not proof.get("doubt") and watched > 0
    elif signal in NETWORK_FAULTS:
        right = signal != "lose-node" and not network_unproven(fault)
    elif signal in TOKEN_ANSWERS:
        right = (proof.get("token_calls") or 0) > 0 and proof.get("token_back_us") is not None
    else:
        right = signal == "SIGSTOP" and proof.get("stopped") is True and (
            proof.get("continued") is True or fault["recover"] == "none")
    return "" if right and fault.get("proven") is True else "it does not prove " + signal


@remembered
def token_calls(run: Run, signer: str, answer: str) -> Sorted:
    """(time, position in the file) of each call that a signer's token answered in this way."""
    records = run.archive.records("state/token-%s.ndjson" % signer, "roulette-token")
    return Sorted(((record["t_us"], i) for i, (_, record) in enumerate(records)
                   if record["answer"] == answer), first_of)


def untold(run, fault):
    """Whether the tool's own log tells the fault's moments at these times."""
    victim, proof = fault["victim"], fault["proof"]

    def told(kind, at, fits):
        return any(event.get("name") == victim and fits(event)
                   for event in run.by_time(kind).between(at - NEAR_US, at + NEAR_US))

    def logged(moment, at):
        return any(abs(when - at) <= NEAR_US for when in run.moments(fault, moment))
    if not logged("sent", proof["sent_us"]):
        return "the tool's log has no signal at that time"
    if fault["signal"] in TOKEN_ANSWERS:
        if "state/token-%s.ndjson" % victim not in run.archive.files:
            return "there is no record of its token"
        calls = token_calls(run, victim, TOKEN_ANSWERS[fault["signal"]])
        met = [at for at, _ in sorted(calls.between(proof["sent_us"], proof["token_back_us"]),
                                      key=operator.itemgetter(1))]
        if len(met) != proof["token_calls"]:
            return "its token recorded %d affected calls" % len(met)
        if not logged("token_back", proof["token_back_us"]):
            return "the tool's log has no recovery of its token at that time"
        late = proof["token_back_us"] + HANG_SLACK_US
        if fault["signal"] == "token-hangs" and late - met[0] >= \
                run.patience_us + 2 * HANG_SLACK_US and not any(
                    event.get("name") == victim
                    for event in run.by_time("exited").between(met[0], late)):
            return "its signer waited longer than its timeout"
    lost = ("dropped", "writes_seen", "syncs_seen", "doubt")
    if fault["signal"] == "power-loss" and not any(
            event.get("name") == victim and
            all(event.get(field) == proof.get(field) for field in lost)
            for event in run.by_time("exited").between(proof["sent_us"], math.inf)):
        return "the tool's log has no matching data loss when its target exited"
    if fault.get("restarted_us") is not None and not logged("restarted", fault["restarted_us"]):
        return "the tool's log has no restart at that time"
    code = proof["exit_code"] if proof.get("exit_code") is not None else -1
    if proof.get("reaped_us") is not None and not told(
            "exited", proof["reaped_us"], lambda event: event["signal"] ==
            (proof.get("wtermsig") or 0) and event["code"] == code):
        return "the tool's log has no matching exit of its target at that time"
    if fault["signal"] in NETWORK_FAULTS and logged("ready", fault["ready_us"]):
        return ""
    if fault.get("ready_us") is not None and not told("up", fault["ready_us"], lambda _: True):
        return "the tool's log has no recovery of its target at that time"
    return ""


def unrestored(run, fault):
    """Of one that took a share alone: whether it was gone, came back, and signs again."""
    if fault["recover"] != "restored":
        return ""
    gone, back = (next(iter(run.moments(fault, moment)), None)
                  for moment in ("share_gone", "share_restored"))
    reaped, ready = fault["proof"].get("reaped_us"), fault.get("ready_us")
    if gone is None or reaped is None or gone < reaped:
        return "the tool's log does not show that its share was gone after it exited"
    if back is None or ready is None or not gone <= back <= ready:
        return "the tool's log does not show that its share was restored before it served again"
    if run.defects["journals"] or run.defects["replicas"]:
        return "its journal, or the ledger, cannot be read"
    used = last_used_share(run, fault["victim"]) >= ready
    return "" if used else "no later signature uses its share"


@remembered
def last_used_share(run: Run, signer: str) -> float:
    """When it last released a share of a signature that the ledger applied."""
    journal = run.journals[signer]
    used = Table.of((command["txid"], one["length"])
                    for command in run.signed_commands(run.reference) for one in command["journals"]
                    if one["signer"] == signer and journal.holds(one["length"], one["head"]))
    return max((share["t_us"] for share in run.events["share_released"] if
                share["process"] == signer and (share["txid"], share["journal_length"]) in used),
               default=-math.inf)


def check_faults(run, report, verdict):
    fired = proven = 0
    for fault in run.faults:
        if fault.get("fired") is not True:
            why = "it did not fire"
        else:
            fired += 1
            why = proof_defect(fault) or untold(run, fault) or unrestored(run, fault)
        proven += not why
        if why and verdict["verdict"] == "pass":
            report.find("%s: fault %d (%s to %s): %s, yet verdict.json says pass" %
                        (fault["where"], fault["fault_id"], fault["signal"], fault["victim"], why))
    report.count("faults with a proof", proven)
    told, takes_shares = verdict["faults"], any(f["recover"] == "restored" for f in run.faults)
    if takes_shares and (run.defects["journals"] or run.defects["replicas"]):
        return
    if not run.defects["faults"] and not run.defects["events"] and \
            [told["requested"], told["fired"], told["proven"]] != [len(run.faults), fired, proven]:
        report.find("verdict.json: it counts %s of %s faults as proven, the records prove %d of %d"
                    % (told["proven"], told["requested"], proven, len(run.faults)))


def check_weights(run, report, verdict):
    """What a verdict may say at all, given its own invariants and the run's own end."""
    word, failed = verdict["verdict"], [one["id"] for one in verdict["invariants"]
                                        if one["status"] == "fail"]
    if word not in ("pass", "fail", "inconclusive"):
        return report.find("verdict.json: %r is not a valid verdict" % word)
    due = INVARIANTS + (INTERACTIVE_INVARIANTS if run.interactive else [])
    if sorted(one["id"] for one in verdict["invariants"]) != sorted(due):
        report.find("verdict.json: it does not list the %d invariants of the built-in cluster"
                    % len(due))
    for one in verdict["invariants"]:
        if one["status"] not in ("pass", "fail", "inconclusive", "not-exercised"):
            report.find("verdict.json: %s has an invalid status: %r" % (one["id"], one["status"]))
    if failed and word != "fail":
        report.find("verdict.json: %s, though %s failed" % (word, ", ".join(failed)))
    if word == "pass" and verdict["reasons"]:
        report.find("verdict.json: pass, with reasons against it")
    if word != "pass" and not verdict["reasons"]:
        report.find("verdict.json: %s without a reason" % word)
    if word == "pass" and not run.defects["journal.json"]:
        for what, bad in (("was interrupted", run.interrupted),
                          ("had an unexpected process exit", run.journal["unasked_exits"]),
                          ("had a shutdown step that failed", run.journal["problems"])):
            if bad:
                report.find("verdict.json: pass, but the run " + what + " (journal.json)")
    lost = {fault["victim"] for fault in run.faults
            if fault.get("fired") and fault["recover"] == "none"}
    for replica in run.replicas:
        if word == "pass" and not replica.closed and replica.name not in lost:
            report.find("verdict.json: pass, but %s did not apply EndOfRun" % replica.name)
    load, depth = verdict["load"], run.settle_depth()
    if not run.defects["history"] and not run.defects["chain"]:
        settled = sum(any(one.amount == run.keys[name].amount and run.depth(one.height) >= depth
                          for one in paid) for name, paid in run.payments().items())
        if [load["requested"], load["settled"]] != [len(run.keys), settled]:
            report.find("verdict.json: it counts %s withdrawals settled of %s, the records %d of "
                        "%d" % (load["settled"], load["requested"], settled, len(run.keys)))
    return None


def judgements(run):
    """The signatures are collected first, and verified while the other invariants are checked."""
    def verifies(by, message, signature, window):
        if by == "client":
            return ed25519_verify(run.client[2], message, signature, window)
        return (run.curve.ecdsa if run.ecdsa else run.curve.bip340)(message, signature, window)
    first = Policy(run)
    try:
        policy = first.judge()
    except MISREAD:
        policy = None  # it is raised again below, after the errors of the invariants before it
    assumed, first = first.assumed, None
    with SignatureBatch(verifies, assumed) as batch:
        checks = [no_duplicate_payment(run), no_lost_withdrawal(run),
                  PartialTransactions(run).judge(), Idempotency(run).judge(),
                  Conflicts(run).judge(), ShareRecords(run).judge(), nonce_never_reused(run)]
        if run.interactive:
            checks += [signature_nonce_unique(run), session_id_unique(run), seeds_not_reused(run)]
        if policy is None or not all(batch.results()):
            policy = Policy(run, Table(zip(assumed, batch.results()))).judge()
    return checks + [policy, books_balance(run), chain_matches_ledger(run)]


def compare(check, stated, word, report):
    """What was found here against what verdict.json says of the same invariant, and of the run."""
    admitted = stated == "fail" or stated == "inconclusive" and word != "pass"
    for text_ in check.violations:
        if not admitted:
            report.find("%s, yet verdict.json says %s" % (text_, stated))
        else:
            report.violations.append(text_)
    if check.more:
        report.violations.append("%s: %d more" % (check.name, check.more))
    if check.open and not check.violations:
        if stated == "pass":
            report.find("%s: verdict.json says pass, but it cannot be judged: %s" %
                        (check.name, check.open[0]))
        report.unchecked.append("%s (%s)" % (check.name, check.open[0]))
    elif stated == "fail" and not check.violations:
        report.find("%s: verdict.json says fail, but no record violates it" % check.name)
    elif stated == "pass" and check.checked == 0:
        report.find("%s: verdict.json says pass, but there was nothing to check" % check.name)
    report.count(check.name, check.checked)


def check_rules(archive, report, verdict, least):
    """Which rules the verdict names, and whether it may."""
    rules = verdict.get("rules", FIRST_RULES)
    if type(rules) is not int or rules < FIRST_RULES:
        return report.find("verdict.json: %s is not a valid version of the "
                           "rules" % json.dumps(rules))
    if rules < least:
        report.find("verdict.json: judged under rules %d, and --min-rules asks for %d or later" %
                    (rules, least))
    if rules > CURRENT_RULES:
        raise LaterRules("its verdict names rules %d, and this file knows rules up to %d: use the "
                         "verify_bundle.py of a later release" % (rules, CURRENT_RULES))
    report.rules = rules
    if rules < recorded_under(archive):
        report.find("verdict.json names rules %d, but its records were written for rules %d or "
                    "later" % (rules, recorded_under(archive)))
    if SINCE_RULES_2 & set(verdict) != (set() if rules == FIRST_RULES else SINCE_RULES_2):
        return report.find("verdict.json: its keys do not match rules %d" % rules)
    wording = verdict.get("wording", 1)
    if type(wording) is not int or wording < min(rules, 2):
        return report.find("verdict.json: %s is not a valid wording version for its "
                           "rules" % json.dumps(wording))
    report.older_wording = wording < VIEWS_NUMBER
    if archive.views is not None and archive.views < wording:
        report.find("%s: it claims views of number %d, which are older than its verdict.json" %
                    (MANIFEST, archive.views))
    return None


def check_findings(report, verdict):
    """From rules 2 on: the findings and the coverage fit the result, statuses and counts."""
    kinds = collections.Counter(one["kind"] for one in verdict["findings"])
    due = "fail" if kinds["violation"] else "inconclusive" if kinds["doubt"] else "pass"
    if verdict["verdict"] != due:
        report.find("verdict.json: %s, though its findings give %s" % (verdict["verdict"], due))
    listed = collections.Counter(one.get("invariant") for one in verdict["findings"]
                                 if one["kind"] == "violation")
    for one in verdict["invariants"]:
        count = verdict["violation_counts"].get(one["id"], 0)
        if (one["status"] == "fail") != (count > 0) or listed[one["id"]] != min(count, MOST_LISTED):
            report.find("verdict.json: the findings of %s do not match its status and its count" %
                        one["id"])
    if verdict["coverage"]["points_tested"] != verdict["faults"]["by_point"]:
        report.find("verdict.json: the points in its coverage do not match its proven faults")


def admits_change(verdict, rules, record):
    """Whether the verdict itself says that this record is not the one of the run's end."""
    if verdict["verdict"] != "inconclusive":
        return False
    if rules == FIRST_RULES:  # which had sentences only, and those releases no longer change
        return any(reason.startswith(record + " ") for reason in verdict["reasons"])
    return any(one["arguments"].get("file") == record for one in verdict["findings"])


def check_identity(archive, report, run):
    """The cluster's own signature, under the key that its coins were spent with."""
    if IDENTITY not in archive.files:
        if run.scheme == "hsm":  # a key in a token signs payments only
            return report.unchecked.append("the cluster's own signature: there is none")
        return report.find(IDENTITY + ": missing: the run was not signed with the cluster's own "
                           "key")
    if run.defects["journals"]:
        return report.find("%s: no record names the wallet's key" % IDENTITY)
    opened = open_envelope(archive.read(IDENTITY))
    if isinstance(opened, str):
        return report.find("%s: %s" % (IDENTITY, opened))
    payload, signatures = opened
    due = {"_type": "https://in-toto.io/Statement/v1",
           "subject": [{"name": name, "digest": {"sha256": archive.sha256(name)}}
                       for name in ("journal.json", "verdict.json")],
           "predicateType": "urn:quorum-roulette:run-identity:v1",
           "predicate": {"claim": "these records are of the cluster that holds this key"}}
    if payload != pretty(due).encode():
        return report.find(IDENTITY + ": it was made for another journal.json or verdict.json")
    message = tagged_hash("quorum-roulette/run-identity", pre_authentication(payload))
    form, verifies = ("ECDSA:", run.curve.ecdsa) if run.ecdsa else ("BIP340:", run.curve.bip340)
    if [one for one, _ in signatures] != [form + run.wallet_key.hex()] or \
            not verifies(message, signatures[0][1]):
        return report.find(IDENTITY + ": not the signature of the key that the coins were spent "
                           "with")
    return report.count("signature of the cluster's own key over journal.json and verdict.json")


def check_time_stamp(archive, report):
    """That it is of this envelope; by whom, and so when, needs the authority's own format."""
    if TIME_STAMP not in archive.files:
        return None
    imprint = b"\x04\x20" + hashlib.sha256(archive.read(ENVELOPE)).digest()  # an OCTET STRING
    if imprint not in archive.read(TIME_STAMP):
        return report.find("%s: not a time stamp of %s" % (TIME_STAMP, ENVELOPE))
    return report.unchecked.append(TIME_STAMP + ": its signer and its time")


# ---- somebody's own system -----------------------------------------------------------------------
BROKEN = {"paid-twice": "no-duplicate-payment", "lost": "no-lost-withdrawal",
          "refused-and-paid": "answers-match-payments",
          "paid-but-told-failed": "answers-match-payments", "other-amount": "exact-amounts",
          "not-back-in-time": "parts-return", "transaction-nonce-reused": "nonce-unique"}
PARTS_RECORD = "state/parts.ndjson"  # only with disk faults or system-call points
OBSERVED_RECORD = "state/observed.ndjson"  # only with `observe: true`, which slows the parts down
CALL_POINT = re.compile(r"[a-z][a-z0-9-]*\.(fsync|rename|send)(\(.+\))?\.(before|after)\Z")
DEFAULT_HOLD_BLOCKS_S = 10


CHAIN_FAULTS = ("hold-blocks", "evict", "reorganise", "lag", "orphan")
ADDS_A_BLOCK = ("reorganise", "orphan")  # the new branch is one empty block longer
CLIENT_FAULTS = ("duplicate", "late-retry")
PROXY_STATUSES = (0, 408, 429, 502, 503, 504)  # which need not come from the service


def takes_nothing_down(fault):
    """It affects one message at a tap, the chain or a client."""
    return fault["signal"] in ("lose-request", "lose-answer", "delay", *CHAIN_FAULTS,
                               *CLIENT_FAULTS)


def keeps_running(fault):
    """It takes its victim out for a time, and no new process is started."""
    return fault["signal"] in ("SIGSTOP", *NETWORK_FAULTS)


def chain_unproven(fault):
    """Why the node's answers before, during and after a chain fault do not show it; or ""."""
    seen, given = fault["proof"].get("seen"), fault.get("parameters")
    if not isinstance(seen, dict) or not isinstance(given, dict) or "problem" in seen:
        return "the node could not be changed"
    payments = seen.get("transactions")
    if not all(isinstance(one, list) and one for one in (payments, seen.get("orders"))):
        return "it affected no payment of this run"
    kinds = {"tip": str, "height": int, "mempool": list, "mined": list}
    before, during, after = answers = [{name: seen.get(moment + name) for name in kinds}
                                       for moment in ("before_", "during_", "after_")]
    if any(type(one[name]) is not kind for one in answers for name, kind in kinds.items()) or \
            any(one["height"] < 0 for one in answers):
        return "the node's answers are incomplete"
    same_tip, back = during["tip"] == before["tip"], after["tip"] == before["tip"]
    waited = before["mempool"] == payments and same_tip and back
    unmined = before["mined"] == payments and not during["mined"]
    replaced = (unmined and not same_tip and during["height"] == before["height"] + 1 and
                after["tip"] == during["tip"] and not after["mined"])
    shown = {"hold-blocks": waited and not after["mined"],
             "evict": waited and not during["mempool"],
             "reorganise": replaced,
             "orphan": replaced and not during["mempool"],
             "lag": (unmined and not during["mempool"] and back and after["mined"] == payments and
                     before["height"] - during["height"] == given.get("depth", 0))}
    if not shown[fault["signal"]]:
        return "the node's answers do not show its effect on the payments"
    if fault.get("ready_us") is None or \
            fault["ready_us"] - fault["proof"]["sent_us"] < given.get("for_ms", 0) * 1000:
        return "it was shorter than stated"
    return ""


def stays_down(fault):
    return fault["recover"] == "none" and not takes_nothing_down(fault) and \
        fault.get("ready_us") is None


def gone_at(fault):
    """From then on, no request can have been served by the process that the fault hit."""
    gone = fault["proof"].get("reaped_us")
    return fault["proof"]["sent_us"] if gone is None else gone


def ready_at(fault):
    return math.inf if fault.get("ready_us") is None else fault["ready_us"]


def power_was_lost(proof):
    watched = (proof.get("writes_seen") or 0) + (proof.get("syncs_seen") or 0)
    return isinstance(proof.get("dropped"), dict) and not proof.get("doubt") and watched > 0


class OwnSystem(Run):
    """What every run on a user's system has: parts, taps and faults. A doubt leaves no pass."""
    RECORDS = {"state/taps.ndjson", PARTS_RECORD, OBSERVED_RECORD}
    ENVIRONMENT = {"format", "parts", "taps", "terms", "version"}

    def __init__(self, archive, rules):
        self.archive, self.defects = archive, collections.defaultdict(list)
        self.rules, self.recorded_under = rules, recorded_under(archive)
        self.coordinators, self.spawned, self.signers = set(), set(), 0
        self.scheme, self.interactive = "none", False
        self.client, self.keys, self.operations, self.faults = None, Table(), Table(), Spool()
        self.events, self.interrupted = collections.defaultdict(Spool), False
        self.doubts, self.proven, self.whole = Spool(), 0, False
        self.terms = archive.json("environment.json")["terms"]
        self.sequence = self.terms.get("sequence")
        self.optional = bool(self.sequence) and self.sequence["optional"] is True
        self.messages, self.losses, self.broadcasts = Spool(), Table(), Spool()
        self.part_records = Spool()
        self.phases, self.pauses = {}, []  # when each began; when the machine did not run
        self.end, self.last_fault, self.last_return = 0, -1, 0
        self.overdue, self.not_back = [], []  # parts

    def load_all(self, *of_workload):
        self.load(*of_workload, ("faults", self.load_faults), ("events", self.load_events),
                  ("taps", self.load_taps), ("parts", self.load_parts))
        self.whole = not any(self.defects.values())
        self.load(("journal.json", self.load_journal_json))

    def witnesses(self):
        return {"tool-0"}

    def keep(self, where, kind, event):
        if kind == "phase":
            self.phases.setdefault(event["name"], event["t_us"])
            self.pauses += [(integer(one, "from_us"), integer(one, "to_us"))
                            for one in event.get("machine_paused") or []]
        super().keep(where, kind, event)

    def begin_judging(self):
        """False if a record is damaged: an answer that is missing could have been any."""
        if "settle" not in self.phases:
            self.doubts.append("events.ndjson ends before the run did")
        self.doubts += [defect for defects in self.defects.values() for defect in defects]
        return self.whole

    def ended(self, name, format_):
        """Its records, whose number the last one tells."""
        records = Spool(self.archive.records(name, format_))
        if not records or records[-1][1].get("record") != "end" or \
                records[-1][1].get("records") != len(records) - 1:
            raise Unreadable(name + ": its record count does not match its end record")
        return records[:-1]

    def load_taps(self):
        ran = self.archive.json("environment.json")
        known, self.parts = ran["taps"], ran["parts"]
        for name, part in ran["parts"].items():
            if not {"pid", "executable"} <= set(part) and "found" not in part:
                raise Unreadable("environment.json does not say which process %s was" % name)
        for where, record in self.ended("state/taps.ndjson", "roulette-taps"):
            if record["record"] != "message" or record["tap"] not in known or \
                    type(record["answer"]) is not bool:
                raise Unreadable(where + ": not a valid tap message")
            if text(record, "fate") == "held":
                self.messages.append((record["tap"], record["answer"],
                                      text(record, "method").split(","), integer(record, "t_us")))
            self.broadcasts += record.get("transactions") or []
            if record["fate"] == "lost":
                self.losses.add((record["tap"], integer(record, "t_us")))

    def load_parts(self):
        present = PARTS_RECORD in self.archive.files
        for where, record in self.ended(PARTS_RECORD, "roulette-parts") if present else []:
            if record["record"] not in ("call", "copied", "wiped", "rolled-back"):
                raise Unreadable(where + ": not a valid record of a part")
            text(record, "part")
            integer(record, "t_us")
            self.part_records.append(record)

    # ---- faults ----
    @remembered
    def fired(self) -> Spool:
        return Spool(fault for fault in self.faults if fault["fired"] is True)

    def unproven(self, fault):
        """Why no record shows it: nobody but its parent learns how a process died, so it was there,
        was struck and is gone; at a message only when a tap held that message for it."""
        if fault["fired"] is not True:
            return "it did not fire"
        proof, point = fault.get("proof"), fault["point"]
        if not isinstance(proof, dict) or proof.get("send_result") != 0:
            return "no signal was sent to its target"
        sent, gone = integer(proof, "sent_us"), proof.get("reaped_us")
        paused = fault["signal"] == "SIGSTOP"
        if paused and not (proof.get("stopped") is True and
                           (proof.get("continued") is True or fault["recover"] == "none")):
            return "its target did not pause and resume"
        if fault["signal"] == "delay":
            given = fault.get("parameters")
            asked = given.get("delay_ms") if isinstance(given, dict) else None
            held_us = (fault.get("ready_us") or 0) - sent
            if type(asked) is not int or asked < 1 or held_us < asked * 1000:
                return "its message was not delayed for the stated time"
        elif fault["signal"] in CHAIN_FAULTS:
            if chain_unproven(fault):
                return chain_unproven(fault)
        elif fault["signal"] in NETWORK_FAULTS:
            if network_unproven(fault):
                return network_unproven(fault)
        elif fault["signal"] in POD_REMOVALS and \
                not isinstance((proof.get("seen") or {}).get("container_id"), str):
            return "its container was not seen to end"
        elif fault["signal"] in CLIENT_FAULTS:
            if fault.get("ready_us") is None or not any(
                    self.shows_client_fault(fault, key)
                    for key in (proof.get("seen") or {}).get("keys") or []):
                return "the history does not have its requests and their answers"
        elif not paused and (gone is None or gone < sent):
            return "its target was not seen to exit"
        if fault["signal"] == "power-loss" and not power_was_lost(proof):
            return "the loss of its unsynced writes is not proven"
        loses = fault["signal"] in ("lose-request", "lose-answer")  # nobody is away
        moments = [("sent", sent), ("reaped", gone), ("restarted", fault.get("restarted_us")),
                   ("continued" if paused else "ready", None if loses else fault.get("ready_us"))]
        for moment, at in moments:
            # The tap's own record proves when it dropped a message. A busy tool hears of it later.
            may_be_late = loses and moment == "reaped" and self.rules >= NONCE_RULES
            if at is not None and not any(
                    -NEAR_US <= when - at <= (math.inf if may_be_late else NEAR_US)
                    for when in self.moments(fault, moment)):
                return "the tool's log does not show that it was %s" % moment
        if loses and (fault["victim"], gone) not in self.losses:
            return "its tap has no record of the loss"
        timed = point.endswith(".at_time")
        why = self.data_unchanged(fault) or ("" if timed else self.missed(fault))
        return why or ("" if fault["proven"] is True else "the tool did not record it as proven")

    @remembered
    def by_key(self) -> Groups:
        """The requests of each key, without its polls."""
        return Groups((one.key, one) for one in self.operations.values() if one.intent not in GETS)

    @remembered
    def calls(self) -> Groups:
        return Groups((as_key(one.get("fault_id")), one) for one in self.part_records)

    @remembered
    def held_times(self, tap: str, answer: bool, method: str) -> Sorted:
        return Sorted(one[3] for one in self.messages
                      if one[:2] == (tap, answer) and method in one[2])

    @remembered
    def fault_times(self, point: str) -> Sorted:
        return Sorted(fault["proof"]["sent_us"] for fault in self.faults
                      if fault["fired"] is True and fault["point"] == point)

    @remembered
    def data_changes(self, part: str, how: str) -> Tuple[float, Groups]:
        """When its data was first copied, and the records of this change by fault."""
        own = Spool(one for one in self.part_records if one["part"] == part)
        return (min((one["t_us"] for one in own if one["record"] == "copied"), default=FOREVER),
                Groups((as_key(one["fault_id"]), one) for one in own if one["record"] == how))

    def shows_client_fault(self, fault, key):
        """Two copies that were open at once, or a retry long after an acceptance; all answered."""
        answered = [one for one in self.by_key()[as_key(key)] if
                    one.status is not None and one.intent in ("new", "duplicate", "retry")]
        own = [one for one in answered
               if fault["proof"]["sent_us"] <= one.invoked <= fault["ready_us"]]
        if fault["signal"] == "duplicate":
            copies = [one for one in own if one.intent != "retry"]
            return any(a.told == "accepted" and b.invoked <= a.ended and a.invoked <= b.ended
                       for a, b in itertools.permutations(copies, 2))
        age_us = (fault.get("parameters") or {}).get("for_ms", FOREVER) * 1000
        accepted = min((one.ended for one in answered if one.told == "accepted"), default=FOREVER)
        return any(one.intent == "retry" and accepted <= one.invoked - age_us and
                   (one.told in ("accepted", "refused") or one.status not in PROXY_STATUSES)
                   for one in own)

    def missed(self, fault):
        """Why a fault at a point is not shown to have hit there."""
        point, sent = fault["point"], fault["proof"]["sent_us"]
        if CALL_POINT.match(point):
            if not fault.get("hit") or not any(
                    (one["record"], one.get("fault_id"), one.get("point"), one.get("sequence")) ==
                    ("call", fault["fault_id"], point, fault["hit"].get("sequence")) and
                    one["t_us"] <= sent for one in self.calls()[fault["fault_id"]]):
                return "no record shows the system call that triggered it"
        else:
            tap, rest = point.split(".", 1)
            method, side, _ = rest.rsplit(".", 2)
            held = self.held_times(tap, side == "answer", method).count_up_to(sent)
            struck = self.fault_times(point).count_up_to(sent)
            if not fault.get("hit") or held < struck:
                return "no tap recorded the message that triggered it"
        relation = fault.get("sender_relation")
        intended = self.terms.get("other_instance") or fault["role"] in ("(receiver)", "(leader)")
        if self.recorded_under > FIRST_RULES and not takes_nothing_down(fault) and not (
                relation == "other-program" or relation == "other-instance-intended" and intended or
                relation == "victim" and fault.get("sender") == fault["victim"]):
            return "it may have missed the instance that sent the message"
        return ""

    def data_unchanged(self, fault):
        """A wipe or a rollback must have changed files while the part was dead."""
        how, proof = fault["recover"], fault["proof"]
        first_copy, changes = self.data_changes(fault["victim"], how)
        copied = first_copy < proof["sent_us"]
        changed = any(one["files"] > 0 and
                      gone_at(fault) <= one["t_us"] <= (fault.get("restarted_us") or 0)
                      for one in changes[fault["fault_id"]])
        if how == "wiped" and not changed or how == "rolled-back" and not (changed and copied):
            return "no record shows that its data was " + how
        return ""

    def weigh_fault(self, fault):
        why = self.unproven(fault)
        if why and not (self.optional and fault["fired"] is not True):
            self.doubts.append("%s: fault %d: %s" % (fault["where"], fault["fault_id"], why))
        self.proven += not why
        if fault["fired"] is not True:
            return
        gone, back = fault["proof"]["sent_us"], fault["ready_us"]
        until = self.end if back is None else back
        self.last_fault = max(self.last_fault, gone)
        if stays_down(fault):
            return
        self.last_return = max(self.last_return, until)
        within = self.return_allowance(fault)
        late = within is not None and not keeps_running(fault) and until - gone > within
        if late or back is None and fault.get("stays_away"):
            self.overdue.append(fault["victim"])
        elif back is None:
            self.not_back.append(fault["victim"])

    def unproven_return(self, fault):
        """The objective of a part that only an open port showed to be back, which may be a proxy's;
        then a success has to show it. Otherwise None."""
        if fault["fired"] is not True or keeps_running(fault) or stays_down(fault) or \
                fault["victim"] in self.terms.get("proven_ready", []):
            return None
        return self.return_allowance(fault)

    # ---- a sequence of faults ----
    def cell_of(self, fault):
        """The id of the first fault of its cell. A `during_recovery` rule has exactly one fault."""
        before = 0
        while self.sequence and fault["rule"] - before in self.sequence["during_recovery"]:
            before += 1
        return fault["fault_id"] - before

    @remembered
    def cells(self) -> Groups:
        return Groups((self.cell_of(fault), fault) for fault in self.faults
                      if self.sequence and fault["fired"] is True)

    def return_allowance(self, fault):
        """The objective of its victim, or None. A `during_recovery` fault that interrupts the
        return within that time starts the time anew when it is over."""
        allowed = objective = self.terms["returns_within_us"].get(fault["victim"])
        sent, back = fault["proof"]["sent_us"], fault["ready_us"]
        if not self.sequence or objective is None:
            return objective
        reaped, restarted = fault["proof"].get("reaped_us"), fault.get("restarted_us")
        if reaped is not None and restarted is not None:
            allowed += restarted - reaped  # the run itself kept it down
        for later in self.cells()[self.cell_of(fault)]:
            if later["ready_us"] is None or later["fault_id"] <= fault["fault_id"]:
                continue
            began = later["proof"]["sent_us"]
            if (back is None or began < back) and began - sent <= allowed:
                allowed = max(allowed, later["ready_us"] - sent + objective)
        return allowed

    def weigh_sequence(self, first_success):
        """`first_success(t)`: the earliest time at which an operation can have succeeded that was
        first sent at t or later; FOREVER if none did."""
        if self.optional and self.faults and not self.proven:
            self.doubts.append("no fault was proven")
        next_began = FOREVER
        for first, faults in reversed(Sorted(self.cells().items(), first_of)):
            sent = [fault["proof"]["sent_us"] for fault in faults]
            over = max(sent + [fault["ready_us"] or 0 for fault in faults])
            success = first_success(over)
            if success == FOREVER or success > next_began:
                self.doubts.append("no new operation succeeded after fault %d" % first)
            next_began = min(sent)


def der_signature(item):
    """(r, the lower of s and -s) of DER with a hash type; None for anything else."""
    if len(item) < 9 or item[0] != 0x30 or item[1] != len(item) - 3:
        return None
    numbers, rest = [], item[2:-1]
    while len(rest) >= 3 and rest[0] == 2 and 0 < rest[1] <= len(rest) - 2:
        numbers.append(int.from_bytes(rest[2:2 + rest[1]], "big"))
        rest = rest[2 + rest[1]:]
    if rest or len(numbers) != 2 or max(numbers) >> 256:
        return None
    return numbers[0], min(numbers[1], (N - numbers[1]) % 2**256)


def input_signatures(script, witness):
    """(r, s, whether it is BIP 340) of each signature of one input."""
    items = witness[:-1] if len(witness) >= 2 and witness[-1][:1] == b"\x50" else witness  # annex
    if len(items) >= 2:  # a script path ends in the script and a control block
        control = items[-1]
        is_control = len(control) >= 33 and len(control) % 32 == 1 and control[0] & 0xFE == 0xC0
        items = items[:-2] if is_control else []
    schnorr = [(int.from_bytes(one[:32], "big"), int.from_bytes(one[32:64], "big"), True)
               for one in items if len(one) in (64, 65)]
    pushes = []
    while script and script[0] <= 75 and script[0] < len(script):
        pushes.append(script[1:1 + script[0]])
        script = script[1 + script[0]:]
    return schnorr or [(*one, False) for one in map(der_signature, pushes + witness) if one]


class System(OwnSystem):
    """Who was paid, by the blocks: each order's answers held against what reached its address.
    `found` has (rule, order or part or nonce)."""
    RECORDS = OwnSystem.RECORDS | {"state/blocks.ndjson", "state/statuses.ndjson"}
    ENVIRONMENT = OwnSystem.ENVIRONMENT | {"chain"}

    def __init__(self, archive, rules=CURRENT_RULES):
        super().__init__(archive, rules)
        self.clients_sign, self.uses_keys = False, True
        self.found, self.told, self.arrived = set(), Table(), Table()
        self.height = self.blocks = 0
        self.paid = self.paid_after = self.refused = self.unresolved = 0
        self.paid_requested = Spool()  # when each paid order was first sent
        self.status_speaks, self.ever_failed = False, Table()
        self.holds, self.open = [], Spool()  # (from, until, blocks that came meanwhile); orders
        self.signatures = Table()  # of all transactions, as input_signatures() gives them
        self.own_nonces = Table()  # of those that pay an order; any other may be a stranger's
        self.load_all(("history", self.load_history), ("blocks", self.load_blocks),
                      ("statuses", self.load_statuses))

    def judge(self):
        if not self.begin_judging():
            return self
        for operation in self.operations.values():
            if operation.intent in GETS and operation.state in ("paid", "failed", "open"):
                self.hear(operation.key, operation.state, operation.ended)
            elif operation.intent in GETS and operation.state:
                self.doubts.append(operation.answer_where + ": not a valid payment state")
            order = self.keys[operation.key]
            if operation.payload and operation.payload[1:] != (order.address, order.amount):
                self.doubts.append(operation.where + ": the request does not match its order")
        for fault in self.faults:
            self.weigh_fault(fault)
        self.found |= {("not-back-in-time", part) for part in self.overdue}
        self.doubts += [part + " did not recover" for part in self.not_back]
        for key in self.keys.values():
            self.weigh(key, self.arrived.get(key.script))
        if self.paid == 0:
            self.doubts.append("no payment reached this chain")
        elif self.terms["status"] and not self.status_speaks:
            self.doubts.append("status said neither paid nor failed of any payment")
        self.weigh_sequence(earliest_end((sent, sent) for sent in self.paid_requested))
        if self.faults and self.paid_after == 0:
            self.doubts.append("nothing was paid after the last fault")
        if self.rules > FIRST_RULES:
            self.weigh_coverage()
        if self.rules >= NONCE_RULES:
            self.weigh_nonces()
        return self

    def take_signatures(self, tx):
        pays_order = any(script in self.ordered() for _, script in tx.outputs)
        for (_, outpoint, script, _), witness in zip(tx.inputs, tx.witness):
            if outpoint[:32] != bytes(32):  # a coinbase's script is free text
                for one in input_signatures(script, witness):
                    self.signatures.add(one)
                    if pays_order:
                        self.own_nonces.add(one[0])

    def weigh_nonces(self):
        """A nonce, a key and a hash fix s, so one r with two values of s is a reused nonce."""
        for raw in self.broadcasts:
            try:
                self.take_signatures(parse_transaction(raw))
            except MISREAD:
                continue  # not a transaction; the verdict lists it as a limit
        first = Table()
        self.found |= {("transaction-nonce-reused", "%064x" % r) for r, s, _ in self.signatures
                       if first.setdefault(r, s) != s}

    def nonce_status(self):
        if any(rule == "transaction-nonce-reused" for rule, _ in self.found):
            return "fail"
        observable = len(self.own_nonces) >= 2 and not any(one[2] for one in self.signatures)
        return "pass" if observable else "not-exercised"

    def load_blocks(self):
        last, tips = None, 0
        for where, record in self.ended("state/blocks.ndjson", "roulette-blocks"):
            at = integer(record, "t_us")
            if record["record"] == "start" and last is None:
                last, self.height = text(record, "hash"), integer(record, "height")
            elif record["record"] == "block":
                block = Block(bytes.fromhex(record["hex"]))
                if block.prev != last or block.defect():
                    raise Unreadable("%s: not the next block: %s" % (where, block.defect()))
                last, self.height, self.blocks = block.hash, self.height + 1, self.blocks + 1
                for tx in block.transactions:
                    self.take_signatures(tx)
                    for amount, script in tx.outputs:
                        total, _ = self.arrived.get(script, (0, 0))
                        self.arrived[script] = (total + amount, self.height)
            elif record["record"] == "unmined":
                self.doubts.append("transaction %s still waited for a block" % record["txid"])
            elif record["record"] == "hold" and self.recorded_under > FIRST_RULES:
                start, until = integer(record, "from_us"), integer(record, "until_us")
                if not (self.holds[-1][1] if self.holds else 0) <= start <= until:
                    raise Unreadable(where + ": holds are not in the order of time")
                self.holds.append((start, until, integer(record, "until_height") -
                                   integer(record, "from_height")))
            elif record["record"] == "tip" and \
                    (last, self.height) == (record["hash"], record["height"]):
                self.end, tips = at, tips + 1
            else:
                raise Unreadable(where + ": the blocks do not reach the tip")
        if tips != 1:
            raise Unreadable("state/blocks.ndjson: not one start and tip")

    def load_statuses(self):
        for where, record in self.ended("state/statuses.ndjson", "roulette-statuses"):
            if record["record"] != "status" or record["key"] not in self.keys or \
                    record["told"] not in ("paid", "failed", "open"):
                raise Unreadable(where + ": not a valid payment state")
            self.hear(record["key"], record["told"], integer(record, "t_us"))

    def hear(self, key, state, at):
        if state == "failed":
            self.ever_failed.add(key)
        if at >= self.told.get(key, (0, ""))[0]:
            self.told[key] = (at, state)

    # ---- what a pass has to have covered, from rules 2 on ----
    @remembered
    def hold_totals(self) -> List[int]:
        return list(itertools.accumulate(to - since for since, to, _ in self.holds))

    def held(self, start, until):
        def before(at):
            last = bisect.bisect_left(self.holds, (at,)) - 1
            return 0 if last < 0 else self.hold_totals()[last] - max(0, self.holds[last][1] - at)
        return max(0, before(until) - before(start))

    def weigh_coverage(self):
        self.doubts += ["order %s was still open by its status" % key for key in self.open[:1]]
        added = Sorted(fault["proof"]["sent_us"] for fault in self.faults
                       if fault["signal"] in ADDS_A_BLOCK and not self.unproven(fault))
        if any(grew != added.count_between(start, until) for start, until, grew in self.holds):
            self.doubts.append("the chain grew during a hold")
        fired, held_until = self.fired(), latest_end(one[:2] for one in self.holds)
        recovered = Spool(fault for fault in fired if fault["ready_us"] is not None)
        hold = self.terms.get("hold_blocks_s", DEFAULT_HOLD_BLOCKS_S) * 1000000
        for fault in recovered if hold and self.recorded_under > FIRST_RULES else []:
            if held_until(fault["proof"]["sent_us"] + NEAR_US) < fault["ready_us"] + hold - NEAR_US:
                self.doubts.append("blocks were not held around fault %d" % fault["fault_id"])
        over = [fault["ready_us"] for fault in recovered] + \
            [fault["proof"]["sent_us"] for fault in fired if stays_down(fault)]
        if over and self.terms["paid_within_us"]:
            last = max(over)
            if self.end - last - self.held(last, self.end) + NEAR_US < self.terms["paid_within_us"]:
                self.doubts.append("the run watched for less than paid_within_s")
        for fault in fired:
            self.weigh_return(fault)

    @remembered
    def next_acceptance(self) -> Callable[[float], float]:
        return earliest_end((one.invoked, one.ended) for one in self.operations.values()
                            if self.outcome(one) == "accepted")

    def weigh_return(self, fault):
        within, sent = self.unproven_return(fault), fault["proof"]["sent_us"]
        if within is None:
            return
        if self.next_acceptance()(gone_at(fault)) - sent > within:
            self.doubts.append("no order was accepted within the objective of " + fault["victim"])

    # ---- payments ----
    def outcome(self, one):
        """Of a request for a payment. No body is recorded, only what the client made of it."""
        if one.intent in GETS or one.status is None:
            return "unknown"
        if one.told:
            return one.told
        return next((word for word in ("accepted", "refused") if one.status in self.terms[word]),
                    "unknown")

    def answers(self, key):
        """(sent, accepted at or None, refused) of each request that may have left."""
        for one in self.by_key()[key]:
            if one.not_sent:
                continue
            outcome = self.outcome(one)
            yield (one.invoked, one.ended if outcome == "accepted" else None, outcome == "refused")

    def weigh(self, key, arrivals):
        answers = list(self.answers(key.key))
        refused = bool(answers) and all(no for _, _, no in answers)
        told_at, told = self.told.get(key.key, (0, ""))
        fee = self.terms["fee_from_amount_sat"]
        if key.amount <= 2 * fee:
            self.doubts.append("order %s is too small to distinguish one payment from "
                               "two" % key.key)
            return
        since = [at for _, at, _ in answers if at is not None] or [told_at] * (told == "paid")
        if arrivals:
            self.weigh_paid(key, arrivals, answers, refused, told)
        elif not answers:
            pass
        elif told == "failed" or refused and not since:
            self.refused += 1
            self.open += [key.key] * (told == "open")
        elif since and self.is_overdue(max(min(since), self.last_return)):
            self.found.add(("lost", key.key))
        else:
            self.unresolved += 1
            self.doubts.append("order %s is not paid, and may still be" % key.key)

    def is_overdue(self, since):
        within = self.terms["paid_within_us"]
        return bool(within) and self.end - since - self.held(since, self.end) >= within

    def weigh_paid(self, key, arrivals, answers, refused, told):
        total, last_height = arrivals
        least = key.amount - self.terms["fee_from_amount_sat"]
        if total // least >= 2:
            self.found.add(("paid-twice", key.key))
        elif not least <= total <= key.amount:
            self.found.add(("other-amount", key.key))
        if refused:
            self.found.add(("refused-and-paid", key.key))
        if key.key in self.ever_failed:
            self.found.add(("paid-but-told-failed", key.key))
        if not refused and any(no for _, _, no in answers) and told != "paid" and \
                all(at is None for _, at, _ in answers):
            self.doubts.append("order %s was paid, but its only response was a rejection" % key.key)
        if not answers:
            self.doubts.append("order %s was paid, and no request is recorded" % key.key)
        if self.terms["status"] and told not in ("paid", "failed"):
            self.open.append(key.key)
        if self.height - last_height + 1 < self.terms["confirmations"]:
            self.doubts.append("order %s has too few confirmations" % key.key)
            return
        self.paid += 1
        self.status_speaks |= self.told.get(key.key, (0, ""))[1] in ("paid", "failed")
        self.paid_requested += sorted(one[0] for one in answers)[:1]
        self.paid_after += bool(answers) and min(one[0] for one in answers) > self.last_fault


def check_ending(system, report, verdict):
    """What a verdict may say at all, given its own invariants and the run's end."""
    word = verdict["verdict"]
    if word not in ("pass", "fail", "inconclusive"):
        report.find("verdict.json: %r is not a valid verdict" % word)
    for one in verdict["invariants"]:
        if one["status"] == "fail" and (word != "fail" or not one["violations"]):
            report.find("verdict.json: %s, though %s failed" % (word, one["id"]))
        elif one["status"] != "fail" and one["violations"]:
            report.find("verdict.json: %s lists violations and did not fail" % one["id"])
    if (word == "pass") == bool(verdict["reasons"]):
        report.find("verdict.json: %s, with %d reasons" % (word, len(verdict["reasons"])))
    if not system.defects["journal.json"]:
        journal = system.journal
        if verdict["schedule_hash"] != journal["schedule_hash"]:
            report.find("verdict.json: its schedule_hash differs from journal.json")
        if word == "pass" and (journal["interrupted"] is not False or journal["problems"] or
                               journal["unasked_exits"]):
            report.find("verdict.json: pass, but the run did not end normally (journal.json)")


def check_counts(system, report, verdict, operations, due):
    load, faults = verdict["load"], verdict["faults"]
    told = [load[name] for name in ("requested", "acknowledged", "settled", "rejected",
                                    "indeterminate")]
    told += [faults[name] for name in ("requested", "fired", "proven")]
    due = due + [len(system.faults), sum(fault["fired"] is True for fault in system.faults),
                 system.proven]
    points = collections.Counter(fault["point"] for fault in system.faults
                                 if not system.unproven(fault))
    if told != due or faults["by_point"] != points:
        report.find("verdict.json: it counts %s and faults as %s, the records as %s" %
                    (operations, told, due))


def check_result(system, report, verdict, violations):
    """A failure needs a violation, and a pass needs records without a doubt."""
    if (verdict["verdict"] == "fail") != bool(violations):
        report.find("verdict.json says %s; violations found here: %d" %
                    (verdict["verdict"], len(violations)))
    doubts = [unlike_the_tools(system.archive, name, says) for name, says in (
        ("environment.json", system.ENVIRONMENT), ("journal.json", JOURNAL_SAYS),
        ("verdict.json", VERDICT_SAYS))]
    doubts += [name + " is not a known record" for name in system.archive.files if
               name.startswith("state/") and name not in system.RECORDS]
    for doubt in itertools.chain(system.doubts, doubts):
        if doubt and verdict["verdict"] == "pass":
            report.find(doubt + ", yet verdict.json says pass")
    report.violations += violations
    report.count("faults with a proof", system.proven)
    if verdict["verdict"] == "pass":
        report.proven_rules = {fault["rule"] for fault in system.faults} - \
            {fault["rule"] for fault in system.faults if system.unproven(fault)}


def check_system_weights(system, report, verdict):
    """The statuses and counts of a verdict on payments."""
    word, stated = verdict["verdict"], {one["id"]: one for one in verdict["invariants"]}
    listed = set(BROKEN.values()) - ({"nonce-unique"} if system.rules < NONCE_RULES else set())
    if sorted(one["id"] for one in verdict["invariants"]) != sorted(listed):
        return report.find("verdict.json: it does not list the invariants of its workload")
    check_ending(system, report, verdict)
    nonces = stated.pop("nonce-unique", None)
    to_return = sum(fault["fired"] is not True or not stays_down(fault) for fault in system.faults)
    for name, one in sorted(stated.items()):
        due = to_return if name == "parts-return" else len(system.keys)
        if system.whole and one["checked"] != due:
            report.find("verdict.json: %s compared %s of %d" % (name, one["checked"], due))
        elif word == "pass" and one["status"] != ("pass" if due else "not-exercised"):
            report.find("verdict.json: pass, though %s is %s" % (name, one["status"]))
    if not system.whole:
        return None
    may_be = {system.nonce_status()} | (set() if word == "pass" else {"inconclusive"})
    if nonces and nonces["status"] not in may_be:
        report.find("verdict.json: nonce-unique is %s, but the records give %s" %
                    (nonces["status"], system.nonce_status()))
    accepted = Table.of(one.key for one in system.operations.values()
                        if system.outcome(one) == "accepted")
    check_counts(system, report, verdict, "payments", [len(system.keys), len(accepted), system.paid,
                                                       system.refused, system.unresolved])
    return None


def stated_violations(verdict, rules):
    """(rule, order or part) of each violation that the verdict lists."""
    if rules > FIRST_RULES:
        return {(one["code"], next(filter(None, map(one["arguments"].get,
                                                    ("order", "part", "nonce"))), None))
                for one in verdict["findings"] if one["kind"] == "violation" and
                BROKEN.get(one["code"]) == one.get("invariant", "")}
    stated = set()
    for invariant in verdict["invariants"]:
        for violation in invariant["violations"]:
            told = re.match(r"([a-z-]+): (?:order (?=[^ ]+, ))?([^ ,]+)", violation)
            if told and BROKEN.get(told.group(1)) == invariant["id"]:
                stated.add(told.groups())
    return stated


def result_of(system):
    """(result, why) by the rules that this file checks."""
    if system.found:
        return "fail", ["%s: %s" % one for one in sorted(system.found)]
    return "inconclusive" if system.doubts else "pass", list(system.doubts[:MOST_LISTED])


def check_system(archive, report, verdict):
    """The verdict on a user's own payout service, derived again."""
    system = System(archive, report.rules).judge()
    if report.rules < CURRENT_RULES:
        today = result_of(System(archive).judge())
        if today[0] not in (result_of(system)[0], verdict["verdict"]):
            report.today = today
    check_system_weights(system, report, verdict)
    stated = stated_violations(verdict, report.rules)
    for rule, whom in sorted(stated - system.found):
        report.find("verdict.json says %s of %s, and no record shows it" % (rule, whom))
    unsaid = sorted(system.found - stated)
    if unsaid and len(stated) < MOST_LISTED and \
            max(verdict.get("violation_counts", {}).values(), default=0) <= MOST_LISTED:
        report.find("%s: %s, yet verdict.json does not say so" % unsaid[0])
    check_result(system, report, verdict, ["%s: %s" % one for one in sorted(system.found)])
    report.count("payments of the system under test", len(system.keys))
    report.count("blocks of its chain", system.blocks)
    return None


# ---- a user's own signer (docs/SIGNING_INVARIANTS.md) --------------------------------------------
SIGNING_INVARIANTS = ["signature-valid", "nonce-unique", "threshold-enforced", "member-rejoins",
                      "quorum-continuity", "one-signature-per-slot", "parts-return"]
FOREVER = math.inf
MOST_SKIPPED_TURNS = 20_000_000

# A time in which nothing changed: the members and the other parts that may be down, and until when
# each member is proven unable to run.
Stretch = collections.namedtuple("Stretch", "start end down others absent")


def signature_check(scheme, key):
    """A function of a digest, 64 bytes and a window. ECDSA takes the digest as its hash, and a
    high s."""
    if scheme == "ed25519":
        return functools.partial(ed25519_verify, key)
    if scheme == "bip340":
        return Curve(decompress(b"\x02" + key)).bip340
    curve = {"ecdsa-secp256k1": SECP256K1, "ecdsa-p256": P256}[scheme]
    verifier = Curve(decompress(key, curve), curve)
    return lambda digest, both, window=WINDOW: verifier.ecdsa_numbers(
        digest, int.from_bytes(both[:32], "big"), int.from_bytes(both[32:], "big"), window)


def nearest_rank(values, share):
    """Of sorted values."""
    return values[max(1, math.ceil(share * len(values))) - 1] if values else 0


class Sweep:
    """Finds the spans (start, end, ...) that contain a time. The times must not decrease."""

    def __init__(self, spans: Iterable[Any]) -> None:
        self.waiting = sorted(enumerate(spans), key=lambda one: one[1][0], reverse=True)
        self.open: List[Any] = []

    def at(self, time_us: float) -> List[Any]:
        """In the order in which they were given."""
        while self.waiting and self.waiting[-1][1][0] <= time_us:
            bisect.insort(self.open, self.waiting.pop())
        self.open = [one for one in self.open if one[1][1] >= time_us]
        return [span for _, span in self.open]


class Digest:
    """One digest, over all requests for it."""

    def __init__(self, where, record):
        self.where, self.hex, self.slot = where, text(record, "digest"), record.get("slot")
        self.purpose = record.get("purpose") or ""
        if self.purpose not in ("", "first", "heartbeat", "conflict"):
            raise ValueError("unknown purpose")
        if tagged_hash("quorum-roulette/test-digest",
                       text(record, "preimage").encode()).hex() != self.hex:
            raise ValueError("the digest is not the tagged hash of its preimage")
        self.requests, self.replaced = [], False
        self.sent = self.until = self.signed = None
        self.refused = False

    def sum_up(self, requests):
        self.requests = requests
        asked = [one for one in self.requests if one.intent not in GETS]
        self.sent = self.requests[0].invoked
        self.signed = min((one.ended for one in self.requests if one.valid), default=None)
        self.until = max([self.sent] + [one.ended for one in asked]) if self.signed is None \
            else self.signed
        self.refused = self.signed is None and any(one.told == "refused" for one in asked)


class SignRequest(Request):
    def __init__(self, where, record, digest):
        super().__init__(where, record)
        self.digest, self.intended = digest.hex, integer(record, "intended_us")
        if self.intent not in GETS and (record["digest"], record.get("slot")) != (digest.hex,
                                                                                  digest.slot):
            raise ValueError("the request has another digest or slot than its key")
        self.signature, self.undecodable, self.commitments, self.valid = b"", "", [], False
        self.next_sent = FOREVER  # when the next request of any digest was sent

    def end(self, where, record):
        super().end(where, record)
        if record["type"] != "answer":
            return
        if self.told not in ("accepted", "refused", "unknown") or self.ended < self.invoked:
            raise ValueError("not a valid answer")
        if record.get("signature") is not None:
            if not re.match(r"[0-9a-f]{128}\Z", record["signature"]):
                raise ValueError("the signature is not 64 bytes of hex")
            self.signature = bytes.fromhex(record["signature"])
        self.undecodable = record.get("undecodable") or ""
        self.commitments = [one for one in (record.get("commitments") or "").lower().split(",")
                            if one]


class Outcome:
    """Of one invariant."""

    def __init__(self):
        self.violations, self.doubts, self.checked, self.exercised = Spool(), Spool(), 0, True

    @property
    def status(self):
        if self.violations or self.doubts:
            return "fail" if self.violations else "inconclusive"
        if not self.exercised:
            return "not-exercised"
        return "pass" if self.checked else "inconclusive"


class Signer(OwnSystem):
    """A signing run: every signature is verified here, and every invariant is derived again."""

    def __init__(self, archive, rules=CURRENT_RULES):
        super().__init__(archive, rules)
        self.signing = self.terms["signing"]
        self.members, self.threshold = self.signing["members"], self.signing["threshold"]
        self.spare = len(self.members) - self.threshold
        self.endpoint_members, self.endpoint_unknown = self.terms.get("endpoint_members", {}), False
        self.limit = self.signing["outage_ms"] * 1000
        self.late, self.skipped, self.timeline = [], Spool(), []
        self.requests, self.digests, self.wanted = Spool(), Spool(), Sorted(())  # once judged
        self.outcomes, self.p99_missed = {name: Outcome() for name in SIGNING_INVARIANTS}, False
        self.load_all(("history", self.load_requests))

    def load_requests(self):
        ended, used, last = None, Table(), 0
        for where, record in self.archive.records("history.ndjson", "roulette-history", 2):
            try:
                if ended:
                    raise ValueError("a line after the end of the record")
                if record["type"] == "key":
                    digest = Digest(where, record)
                    if text(record, "key") in self.keys or digest.hex in used:
                        raise ValueError("a key or digest that was used before")
                    if record.get("replaces"):
                        old = self.keys[record["replaces"]]
                        old.replaced = True
                        self.keys[record["replaces"]] = old
                    used.add(digest.hex)
                    self.keys[record["key"]] = digest
                elif record["type"] == "invoke":
                    request = SignRequest(where, record, self.keys[record["key"]])
                    if request.number in self.operations or request.invoked < last:
                        raise ValueError("op %d is repeated or out of order" % request.number)
                    self.operations[request.number], last = request, request.invoked
                elif record["type"] in ("answer", "no_answer"):
                    self.end_operation(where, record)
                elif record["type"] == "end":
                    ended = (record["keys"], record["ops"])
                else:
                    self.take_schedule_line(record)
            except MISREAD as error:
                raise Unreadable("%s: %r" % (where, error))
        self.check_history_end(ended)

    def take_schedule_line(self, record):
        turns = integer(record, "turns")
        if record["type"] == "skipped":
            first, last = integer(record, "first_intended_us"), integer(record, "last_intended_us")
            if not 0 <= turns <= MOST_SKIPPED_TURNS - len(self.skipped) or not 0 <= first <= last:
                raise ValueError("too many skipped turns, or their times are not in order")
            self.skipped += (first + i * ((last - first) // max(1, turns - 1))
                             for i in range(turns))
        elif record["type"] != "behind":
            raise ValueError("unknown type " + record["type"])
        elif text(record, "cause") == "generator":
            self.late.append((integer(record, "t_us"), integer(record, "longest_us")))

    def verify_requests(self) -> None:
        verifies = signature_check(self.signing["scheme"],
                                   bytes.fromhex(self.signing["public_key"]))
        places, self.invoked = Table(), Sorted(one.invoked for one in self.operations.values())
        for one in self.operations.values():
            if one.signature:
                places.setdefault((bytes.fromhex(one.digest), one.signature), len(places))
        with SignatureBatch(verifies, Spool(places)) as batch:
            valid = bytes(batch.results())
        for one, next_sent in zip(self.operations.values(),
                                  itertools.chain(self.invoked[1:], [FOREVER])):
            one.next_sent, one.valid = next_sent, bool(
                one.signature and valid[places[bytes.fromhex(one.digest), one.signature]])
            self.requests.append(one)

    def sum_up_digests(self) -> None:
        by_key = Groups((one.key, one) for one in self.requests)
        for key, digest in self.keys.items():
            requests = by_key[key]
            if requests:
                digest.sum_up(requests)
                self.digests.append(digest)
        self.wanted = Sorted((one for one in self.digests if one.purpose != "conflict" or
                              one.signed is not None), key=lambda one: one.sent)
        # The time of the first signature for a digest that was first sent at some time or later.
        self.next_signature = earliest_end((one.sent, one.signed) for one in self.wanted
                                           if one.signed is not None)

    def judge(self):
        if not self.begin_judging():
            return self
        self.verify_requests()
        self.sum_up_digests()
        self.end = self.phases.get("settle", max((one.until for one in self.digests), default=0))
        for fault in self.faults:
            self.weigh_fault(fault)
        self.weigh_sequence(self.next_signature)
        self.timeline = self.stretches()
        self.stretch_starts = [stretch.start for stretch in self.timeline]
        for name, outcome in self.outcomes.items():
            getattr(self, name.replace("-", "_"))(outcome)
        required = {"signature-valid", "quorum-continuity"} | {
            fault.get("probe") for fault in self.faults if not self.optional}
        required |= {"one-signature-per-slot"} if self.signing["conflicting_slots"] else set()
        for name, outcome in self.outcomes.items():
            if outcome.status == "inconclusive" or name in required and \
                    outcome.status == "not-exercised":
                self.doubts.append("%s is %s" % (name, outcome.status))
        self.weigh_latency()
        return self

    def fresh(self, start, end):
        """The digests that were first sent in this time."""
        return self.wanted[self.wanted.count_below(start):self.wanted.count_below(end)]

    def first_fresh(self, start: float, end: float) -> Iterator[Digest]:
        return itertools.islice(self.fresh(start, end), 1)

    def paused(self, start, end):
        return sum(max(0, min(end, to) - max(start, since)) for since, to in self.pauses)

    # ---- who was up ----
    @remembered
    def part_faults(self):
        return Spool(fault for fault in self.fired()
                     if not takes_nothing_down(fault) and fault["signal"] != "network-delay")

    def part_of(self, fault):
        """The tap of one member counts as that member."""
        return self.terms.get("tap_members", {}).get(fault["victim"], fault["victim"])

    def is_quorum_unclear(self):
        """A member that is cut at one tap, or from some peers, may still be part of a quorum."""
        without = Sorted((one[:2] for one in self.timeline if len(one.down) > self.spare),
                         operator.itemgetter(1))
        return any(
            start < ready_at(fault)
            for fault in self.part_faults() if fault["signal"] in CUTS and (
                self.part_of(fault) != fault["victim"] or
                (fault["proof"].get("seen") or {}).get("peers"))
            for start, _ in itertools.islice(
                without[without.count_up_to(fault["proof"]["sent_us"]):], 1))

    def parts_of(self, victims):
        """Those whose loss can excuse an outage. The tap of one member counts as that member."""
        named = {self.terms.get("tap_members", {}).get(victim, victim) for victim in victims}
        members = named & set(self.members)
        if 0 < len(members) <= self.spare:  # the group has to do without their whole host or site
            named -= {name for name, part in self.parts.items() if "found" in part}
        return members | (named - set(self.terms.get("replicated", [])))

    def stalled_in_tap_cut(self):
        """A tap that counts like a relay may in fact carry the traffic of a single member."""
        return self.spare > 0 and any(
            min(until, fault.get("restarted_us") or FOREVER) -
            max(since, fault["proof"]["sent_us"]) > self.limit
            for fault in self.part_faults()
            if fault["signal"] in CUTS and self.part_of(fault) not in self.parts
            for since, until in self.long_outages(fault["proof"]["sent_us"],
                                                  fault.get("restarted_us") or FOREVER))

    @remembered
    def victims(self) -> Groups:
        return Groups((one["fault_id"], one["victim"]) for one in self.part_faults())

    def victims_of(self, fault):
        return set(self.victims()[fault["fault_id"]])

    def splits(self):
        """(from, until, victims, whether the clients are cut too) of each proven cut between its
        victims and all other parts."""
        out = {}
        for fault in self.part_faults():
            if fault["signal"] in CUTS and fault["victim"] in self.parts and \
                    not self.unproven(fault):
                victims = self.victims_of(fault)
                peers = set(fault["proof"]["seen"].get("peers") or [*self.parts, "(client)"])
                if set(self.parts) <= victims | peers:
                    out[fault["fault_id"]] = (fault["proof"]["sent_us"], fault["restarted_us"],
                                              victims, "(client)" in peers)
        return list(out.values())

    @remembered
    def absent_until(self, member: str) -> Callable[[float], float]:
        return latest_end((one.start, one.absent.get(member, 0)) for one in self.timeline)

    def signed_while_cut_off(self, digest, splits):
        cuts = [one[2:] for one in splits.at(digest.sent) if digest.signed <= one[1]]
        if not cuts:
            return False
        groups = collections.defaultdict(set)
        for member in self.members:
            if not any(clients and member in victims for victims, clients in cuts) and \
                    digest.signed >= self.absent_until(member)(digest.sent):
                groups[tuple(member in victims for victims, _ in cuts)].add(member)
        answered = next(one for one in digest.requests if one.valid and one.ended == digest.signed)
        asked = self.endpoint_members.get(answered.coordinator, self.members)
        return not any(len(self.members) - len(group) <= self.spare and group.intersection(asked)
                       for group in groups.values())

    def cut_spans(self):
        """The victims of a cut are unreachable, unless a quorum is left only without its peers."""
        def signs_without(names):
            parts = self.parts_of(names)
            return parts <= set(self.members) and len(parts) <= self.spare
        out = []
        for _, lines in Groups((fault["fault_id"], fault) for fault in self.part_faults()
                               if fault["signal"] in CUTS).items():
            side = {line["victim"] for line in lines}
            peers = set((lines[0]["proof"].get("seen") or {}).get("peers") or []) - side
            if peers and "(client)" not in peers and not signs_without(side) and \
                    signs_without(peers):
                side = peers
            out += [(part, lines[0]["proof"]["sent_us"], ready_at(lines[-1]), 0, 0)
                    for part in self.parts_of(side)]
        return out

    @remembered
    def first_moments(self) -> Table:
        return Table((tuple(as_key(event[name]) for name in ("fault_id", "name", "moment")),
                      event["t_us"]) for event in reversed(self.events["fault"]))

    def absence(self, fault):
        """When the victim is proven unable to run. A supervisor may restart it unseen."""
        if self.unproven(fault):
            return 0, 0
        if fault["signal"] == "SIGSTOP":
            start = self.first_moments().get((fault["fault_id"], fault["victim"], "stopped"))
        else:
            started_by_run = fault["victim"] in self.terms.get("started_by_run", [])
            start = fault["proof"]["reaped_us"] if started_by_run else None
        end = fault.get("restarted_us")
        if start is None or end is None and not stays_down(fault):
            return 0, 0
        return start, FOREVER if end is None else end

    def stretches(self):
        spans = [(fault["victim"], fault["proof"]["sent_us"], ready_at(fault), *self.absence(fault))
                 for fault in self.part_faults()
                 if fault["signal"] not in CUTS and
                 fault["victim"] in self.parts_of(self.victims_of(fault)) and
                 (fault["victim"] in self.members or not stays_down(fault))] + self.cut_spans()
        times = sorted({0, self.end} |
                       {at for span in spans for at in span[1:] if 0 < at < self.end})
        out, sweep = [], Sweep((span[1], span[2], span) for span in spans)
        shared = functools.lru_cache(maxsize=None)(lambda names: names)  # few sets, many stretches
        for start, end in zip(times, times[1:]):
            now = [span for _, until, span in sweep.at(start) if end <= until]
            down = frozenset(span[0] for span in now)
            absent = {part: until for part, _, _, since, until in now
                      if part in self.members and since <= start and end <= until}
            out.append(Stretch(start, end, shared(down & set(self.members)),
                               shared(down - set(self.members)), absent))
        return out

    def reached(self, digest, until):
        """Its requests that left the client before this time, except to a member that was down."""
        def in_vain(one):
            members = self.endpoint_members.get(one.coordinator, [])
            at = bisect.bisect_right(self.stretch_starts, one.invoked) - 1
            return at >= 0 and one.invoked < self.timeline[at].end and \
                self.timeline[at].down.intersection(members)
        return [one for one in digest.requests if not one.not_sent and one.intent not in GETS and
                one.invoked < until and not in_vain(one)]

    @remembered
    def probes(self, name):
        """(rule, from its first signal, until its last victim was ready) of each step."""
        steps = Groups((fault["fault_id"], fault) for fault in self.part_faults()
                       if fault.get("probe") == name)
        return [(faults[0]["rule"], min(one["proof"]["sent_us"] for one in faults),
                 max(map(ready_at, faults))) for _, faults in steps.items()]

    def require_evidence(self, name, evidence, idle=()):
        steps, outcome = self.probes(name), self.outcomes[name]
        evidence, idle = Sorted(evidence), Sorted(idle)
        showed = [rule for rule, since, to in steps if evidence.count_between(since, to)]
        for rule, since, to in steps:
            if not evidence.count_between(since, to) and \
                    not (idle.count_between(since, to) and rule in showed):
                outcome.doubts.append("a probe proved nothing")
        outcome.exercised = bool(evidence)

    # ---- the invariants, by their names ----
    def signature_valid(self, outcome):
        for one in self.requests:
            success = one.told == "accepted" and one.intent not in GETS
            if success or one.signature or one.undecodable:
                outcome.checked += 1
                if not one.valid:
                    outcome.violations.append(one.answer_where + ": no valid signature")

    def nonce_unique(self, outcome):
        valid, first = Spool(one for one in self.requests if one.valid), Table()
        for one in valid:
            nonce = one.signature[:32]  # -R has the same x; in Ed25519, another highest bit
            if self.signing["scheme"] == "ed25519":
                nonce = nonce[:31] + bytes([nonce[31] & 0x7F])
            points = {text_[at + 2:at + 66] if len(text_) in (66, 132) else text_
                      for text_ in one.commitments for at in range(0, len(text_), 66)}
            signing = (one.digest, one.signature[:32])
            if any(first.setdefault(used, signing) != signing for used in [nonce, *sorted(points)]):
                outcome.violations.append(one.answer_where + ": its nonce was used before")
        outcome.checked = len(valid)
        protocol = self.signing["protocol"] or ("single" if len(self.members) == 1 else "")
        outcome.exercised = protocol in ("single", "threshold-ecdsa") or \
            all(one.commitments for one in valid)
        if all(one.digest == valid[0].digest for one in valid):
            outcome.doubts.append("fewer than two digests were signed")

    @remembered
    def time_to_sign(self):
        times = Sorted(one.ended - one.invoked for one in self.requests if one.valid)
        return 2 * nearest_rank(times, 0.5) if times else FOREVER

    def threshold_enforced(self, outcome):
        enough, evidence, at_member = self.time_to_sign(), Spool(), Spool()
        for stretch in self.timeline:
            if len(stretch.absent) <= self.spare:
                continue
            until = min(self.end, sorted(stretch.absent.values(), reverse=True)[self.spare])
            for digest in self.fresh(stretch.start, stretch.end):
                declined_at = {one.coordinator for one in self.reached(digest, until)
                               if is_own_answer(one) and one.ended < until or
                               min(one.ended, until) - one.invoked >= enough}
                if digest.signed is not None and digest.signed < until:
                    outcome.violations.append(digest.where + ": signed below the threshold")
                elif not declined_at or len(stretch.down) == len(self.members) or \
                        stretch.others:  # a relay may be the reason
                    continue
                evidence.append(digest.sent)
                at_member += [digest.sent] if declined_at & set(self.endpoint_members) else []
        outcome.checked = len(evidence)
        self.require_evidence("threshold-enforced", evidence)
        splits = Sweep(self.splits())
        if any(self.signed_while_cut_off(one, splits) for one in self.wanted
               if one.signed is not None):
            outcome.doubts.append("a digest was signed while a cut kept it from a quorum")
        at_member = Sorted(at_member)
        asked_member = at_member and all(at_member.count_between(since, to)
                                         for _, since, to in self.probes("threshold-enforced"))
        self.endpoint_unknown = bool(evidence and not outcome.violations and not asked_member)

    def member_rejoins(self, outcome):
        returns = Sorted((fault for fault in self.part_faults() if
                          self.part_of(fault) in self.members and not self.unproven(fault)),
                         key=ready_at)
        shown, evidence, idle, taken = 0, [], [], 0
        unshown, killed, connected_anew = collections.defaultdict(list), {}, set()  # by member
        probed_until = latest_end(step[1:] for step in self.probes("member-rejoins"))
        for i, (start, end, down, others, absent) in enumerate(self.timeline):
            if others or not len(absent) == len(down) == self.spare:
                continue
            for one in returns[taken:returns.count_up_to(start)]:
                member, sent, taken = self.part_of(one), one["proof"]["sent_us"], taken + 1
                if not keeps_running(one):  # a pause shows nothing about a restart
                    killed[member] = max(sent, killed.get(member, sent))
                if one["signal"] != "SIGSTOP":
                    connected_anew.add(member)
                unshown[member] = [at for at in unshown[member] + [sent]
                                   if at >= killed.get(member, 0)]
            suspects = {member for member in unshown if unshown[member]} - down
            reconnected = bool(connected_anew - down)
            idle += [] if reconnected else [start]
            if self.next_signature(start) < end:
                shown += sum(len(unshown.pop(member)) for member in suspects)
                evidence += [start] if reconnected else []
            elif suspects and self.waited_too_long(start, end, outcome):
                outcome.violations.append(", ".join(sorted(suspects)) + " did not sign again")
                evidence.append(start)
                if end <= probed_until(start):  # so that quorum-continuity does not report it again
                    self.timeline[i] = self.timeline[i]._replace(down=down | suspects)
        outcome.checked = shown + len(outcome.violations)
        self.require_evidence("member-rejoins", evidence, idle)

    def waited_too_long(self, start, end, outcome):
        requests = Spool(one for digest in self.fresh(start, end)
                         for one in self.reached(digest, end))
        since = min((one.invoked for one in requests), default=end)
        until = min(end, max((one.ended for one in requests), default=start))
        return self.too_long(since, until, outcome)

    def too_long(self, since, until, outcome):
        """Whether the signer itself is to blame for a time that is longer than the objective."""
        if until - since - self.paused(since, until) <= self.limit:
            return False
        if OBSERVED_RECORD in self.archive.files or \
                until - since - self.own_delay(since, until) <= self.limit:
            outcome.doubts.append("an outage may be the tool's own")
            return False
        return True

    def outages(self):
        """(from, until): how long neither a digest nor any later one was signed,
        while something was being requested."""
        out, winner, waited = Spool(), None, 0
        for digest in (one for one in reversed(self.wanted) if one.purpose != "first"):
            if digest.signed is not None and (winner is None or digest.signed <= winner.signed):
                winner, waited, until = digest, 0, digest.signed
            else:
                waited = max(waited, digest.until)
                until = winner.signed if winner and waited >= winner.sent else waited
            while out and out[-1][1] <= until and not (out[-1][2] and winner):
                out.drop_last()  # it lies within this one
            out.append((digest.sent, until, winner is None))
        return (one[:2] for one in reversed(out))

    @remembered
    def outage_index(self) -> Tuple[Sorted, Sorted]:
        long = Sorted((one for one in self.outages() if one[1] - one[0] > self.limit), first_of)
        return long, Sorted(itertools.accumulate((until for _, until in long), max))

    def long_outages(self, start: float, end: float) -> Iterator[Tuple[int, int]]:
        """The outages beyond the objective, from the first to the last that touches this time."""
        long, latest_ends = self.outage_index()
        return long[latest_ends.count_below(start):long.count_up_to(end)]

    def able_to_sign(self):
        out = []
        for stretch in self.timeline:
            if stretch.others or len(stretch.down) > self.spare:
                continue
            joined = out and out[-1][1] == stretch.start
            out.append((out.pop()[0] if joined else stretch.start, stretch.end))
        return out

    def own_delay(self, start, end):
        """A line about late turns is written after them."""
        after = [late for at, late in self.late if end <= at <= end + 5_000_000][:1]
        return max([late for at, late in self.late if start <= at < end] + after, default=0)

    def quorum_continuity(self, outcome):
        for start, end in self.able_to_sign():
            outcome.checked += self.wanted.count_below(end) - self.wanted.count_below(start)
            first_request, reported = next(self.invoked.between(start, FOREVER), FOREVER), 0
            for since, until in self.long_outages(start, end):
                since, until = since if since >= start else first_request, min(until, end)
                if since >= reported and self.too_long(since, until, outcome):
                    outcome.violations.append("no signature for %d ms" % ((until - since) // 1000))
                    reported = until
            if end < self.end and self.is_cut_short(start, end):
                outcome.doubts.append("a fault took the quorum before signing had resumed")
        self.require_signing_after_faults(outcome)
        if self.waited_for_a_member():
            outcome.doubts.append("nothing was signed until a member returned")
        if self.is_quorum_unclear() or self.stalled_in_tap_cut():
            outcome.doubts.append("a partial cut may have left a quorum")
        if self.many_unsigned():
            outcome.doubts.append("too many digests were never signed")

    def waited_for_a_member(self):
        """A quick restart ends an outage in time even in a group without failover."""
        least, able, shown, awaited = max(250_000, self.time_to_sign()), self.able_to_sign(), [], []
        able_until = latest_end(able)
        for fault in self.part_faults():
            since, until = gone_at(fault), ready_at(fault) - 100_000  # readiness is seen late
            if self.part_of(fault) not in self.members:
                continue
            if "container_id" in (fault["proof"].get("seen") or {}):  # a pod: both times are late
                if "sequence" not in self.terms and any(
                        min(self.next_signature(one.sent), able_until(one.sent), until) - one.sent >
                        least for one in self.fresh(fault["proof"]["sent_us"], until)):
                    awaited.append(self.part_of(fault))
                continue
            if self.next_signature(since) < until:
                shown.append(self.part_of(fault))
            if until <= able_until(since) and \
                    any(until - first.sent > least for first in self.first_fresh(since, until)):
                awaited.append(self.part_of(fault))
        return self.spare > 0 and bool(set(awaited) - set(shown))

    def many_unsigned(self):
        """More than one in 100 digests of the load, or one in 20 heartbeats, without an excuse."""
        neglected = self.neglected()
        lost = collections.Counter(one.purpose for one in neglected)
        due = lost + collections.Counter(one.purpose for one in self.wanted
                                         if one.signed is not None and not one.replaced)
        return lost[""] * 100 > due[""] or \
            lost["heartbeat"] > 1 and lost["heartbeat"] * 20 > due["heartbeat"]

    def unsettled(self):
        """From each fault, and each return of a part, until the next fresh signature."""
        fired = self.fired()
        return [(one["proof"]["sent_us"], self.next_signature(gone_at(one))) for one in fired] + \
            [(one["ready_us"] - 100_000, self.next_signature(one["ready_us"])) for one in fired
             if one.get("ready_us") is not None]

    def neglected(self):
        """The digests that were never signed, although no fault explains it."""
        unsettled, enough, out = self.unsettled(), max(250_000, self.time_to_sign()), Spool()
        able_until, unsettled_until = latest_end(self.able_to_sign()), latest_end(unsettled)
        changes = Sorted(start for start, _ in unsettled)

        def is_calm(request):
            since, until = request.invoked, min(request.ended, request.invoked + enough)
            return until <= able_until(since) and since >= unsettled_until(until)
        for digest in self.wanted:
            if digest.signed is not None or digest.replaced:
                continue
            calm = [one.invoked for one in self.reached(digest, self.end - self.limit)
                    if is_calm(one)]
            overtaken = digest.slot is not None and digest.requests[-1].next_sent <= digest.until
            if digest.refused:  # it may refuse to repeat work that a fault interrupted
                counts = not overtaken and len(calm) == len(digest.requests)
            else:  # after a change, the objective allows errors for a time
                counts = any(digest.until - at > self.limit or not overtaken and
                             not changes.count_between(at - self.limit, at) for at in calm)
            out += [digest] * counts
        return out

    @remembered
    def changes(self) -> Sorted:
        return Sorted(at for fault in self.fired() for at in (gone_at(fault), ready_at(fault)))

    def is_cut_short(self, start, end):
        """A fault that takes the quorum at `end` may also restart a group that hung."""
        least = max(self.limit // 4, self.time_to_sign())
        changes = self.changes().between(start, end)
        return any(end - first.sent > least and self.next_signature(at) >= end
                   for at in changes for first in self.first_fresh(at, end))

    def require_signing_after_faults(self, outcome):
        lost = FOREVER  # from when on too few members were up for the rest of the run
        for stretch in reversed(self.timeline):
            if len(stretch.down) <= self.spare:
                break
            lost = stretch.start
        last = Spool(one.purpose for one in itertools.takewhile(
            lambda one: one.signed is None and one.purpose != "first", reversed(self.wanted)))
        # A heartbeat is sent once, so the last few may just have gone to members that are down.
        if lost == FOREVER and (len(last) >= len(self.members) or set(last) - {"heartbeat"}):
            outcome.doubts.append("the run ended during an outage")
        fired = self.fired()
        took_quorum = {fault["fault_id"] for fault in fired if fault["proof"]["sent_us"] >= lost}
        for fault in fired:
            if fault["fault_id"] not in took_quorum and \
                    self.next_signature(gone_at(fault)) == FOREVER:
                outcome.doubts.append("nothing was signed after fault %d" % fault["fault_id"])

    def one_signature_per_slot(self, outcome):
        first = Table()
        for digest in self.wanted:
            if digest.slot is not None and digest.signed is not None and \
                    first.setdefault(digest.slot, digest) is not digest:
                outcome.violations.append(digest.where + ": its slot was signed before")
        outcome.checked = len(outcome.violations)
        outcome.exercised = self.signing["conflicting_slots"]
        if not outcome.exercised:
            return
        refusals = Spool((first[digest.slot].sent, one.ended) for digest in self.digests
                         if digest.refused and digest.slot in first
                         for one in digest.requests if one.told == "refused")
        outcome.checked += len(refusals)
        kills = Spool(fault for fault in self.part_faults() if fault["victim"] in self.members and
                      not keeps_running(fault) and not self.unproven(fault))
        last_refusal = latest_end(refusals)
        if not refusals or kills and not any(
                last_refusal(fault["proof"]["sent_us"]) >= gone_at(fault) for fault in kills):
            outcome.doubts.append("no conflicting request was refused across a kill")

    def parts_return(self, outcome):
        outcome.checked = sum(fault["fired"] is True and not stays_down(fault)
                              for fault in self.faults)
        outcome.exercised = outcome.checked > 0
        outcome.violations += [part + " was not back in time" for part in self.overdue]
        outcome.doubts += [part + " did not recover" for part in self.not_back]
        for fault in self.faults:
            within = self.unproven_return(fault)
            if within is not None and \
                    self.next_signature(gone_at(fault)) - fault["proof"]["sent_us"] > within:
                outcome.doubts.append("nothing was signed within the objective of a part")

    # ---- latency ----
    def waits(self):
        """(intended start, end, unanswered) of each request of the load."""
        load = itertools.chain(((one.requests[0].intended, one.signed) for one in self.wanted
                                if not one.purpose and not one.replaced),
                               ((due, None) for due in self.skipped))
        return ((due, max(due, self.end) if signed is None else signed, signed is None)
                for due, signed in load)

    def by_phase(self, waits):
        out = {"undisturbed": Spool(), "disturbed": Spool()}
        for start, end, _ in waits:
            if self.phases.get("undisturbed", FOREVER) <= start < self.phases.get("drain", FOREVER):
                disturbed = max(start, end) >= self.phases.get("disturbed", FOREVER)
                out["disturbed" if disturbed else "undisturbed"].append((end - start) / 1000)
        return {phase: Sorted(values) for phase, values in out.items()}

    def weigh_latency(self):
        own = max((late for _, late in self.late), default=0)
        if own > self.limit:
            self.doubts.append("the load generator fell behind")
        objective, waits = self.signing["p99_ms"], self.waits()
        if objective is None:
            return
        probed_until = latest_end((since, self.next_signature(ready))
                                  for _, since, ready in self.probes("threshold-enforced"))
        phases = self.by_phase((start, end, open_) for start, end, open_ in waits
                               if start >= probed_until(start if open_ else end)).values()
        p99 = max(nearest_rank(values, 0.99) for values in phases)
        own = max([own] + [to - since for since, to in self.pauses])
        self.p99_missed = p99 - own / 1000 > objective and own <= self.limit and \
            OBSERVED_RECORD not in self.archive.files
        if not any(phases) or p99 > objective and not self.p99_missed:
            self.doubts.append("the objective p99_ms was not shown to be met")

    def violations(self):
        return ["%s: %s" % (name, what) for name, outcome in self.outcomes.items()
                for what in outcome.violations[:MOST_LISTED]] + \
            ["p99_ms: the objective was missed"] * self.p99_missed


def is_own_answer(request):
    """A gateway's 502 or 504 and a driver's `unknown` may only mean that a member is dead."""
    return request.told == "refused" or request.status not in (None, 0, 502, 504)


def check_signing_figures(signer, report, verdict):
    counted = Spool((one.signed is not None, one.refused) for one in signer.wanted
                    if one.purpose != "conflict" and not one.replaced)
    signed, refused = (sum(one[i] for one in counted) for i in range(2))
    check_counts(signer, report, verdict, "signatures",
                 [len(counted), signed, signed, refused, len(counted) - signed - refused])
    for phase, values in signer.by_phase(signer.waits()).items():
        stated = verdict["latency_ms"]["withdrawal"][phase]
        counts = [stated["n"], sum(count for _, count in verdict["latency_histogram_us"][phase])]
        exact = {name: max(0, nearest_rank(values, share))
                 for name, share in (("p50", 0.5), ("p95", 0.95), ("p99", 0.99), ("max", 1))}
        # A histogram's quantile is at most 1/1024 above the exact one.
        if counts != [len(values)] * 2 or any(
                not -1e-6 <= stated[name] - due <= due / 1024 + 1e-6
                for name, due in exact.items()):
            report.find("verdict.json: its %s latencies are not those of the records" % phase)


def check_signer(archive, report, verdict):
    """The verdict on a user's own signer, derived again."""
    signer, report.kind_of_rules = Signer(archive, report.rules).judge(), "signing"
    stated = {one["id"]: one for one in verdict["invariants"]}
    if sorted(one["id"] for one in verdict["invariants"]) != sorted(SIGNING_INVARIANTS):
        return report.find("verdict.json: it does not list the invariants of its workload")
    check_ending(signer, report, verdict)
    for name, outcome in signer.outcomes.items() if signer.whole else []:
        told = (stated[name]["status"], stated[name]["checked"])
        if told != (outcome.status, outcome.checked):
            report.find("verdict.json: %s is %s with %s checked, but the records give %s with %d" %
                        (name, *told, outcome.status, outcome.checked))
    if signer.whole:
        check_signing_figures(signer, report, verdict)
        limits = [one["code"] for one in verdict["coverage"]["limits"]]
        if signer.endpoint_unknown != ("threshold-endpoint-unknown" in limits):
            report.find("verdict.json: its coverage and the records disagree on whether a running "
                        "member was asked below the threshold")
    check_result(signer, report, verdict, signer.violations())
    report.count("signatures that verify under the test key",
                 sum(one.valid for one in signer.requests))
    return None


# ---- any run -------------------------------------------------------------------------------------
def check_own_system(archive, report, verdict):
    written = archive.read("experiment.yaml").decode("utf-8")
    if not re.search(r"(^ *(- +)?|[{,]\s*)[\"']?system[\"']? *:", written, flags=re.M):
        return report.find("environment.json describes a user's system, but experiment.yaml does "
                           "not")
    if IDENTITY in archive.files:
        report.find(IDENTITY + ": unexpected: only runs on the built-in cluster have this file")
    signs = "signing" in archive.json("environment.json")["terms"]
    return (check_signer if signs else check_system)(archive, report, verdict)


def check_run(archive, report, verdict):
    report.own_system = "terms" in archive.json("environment.json")
    if report.own_system:
        return check_own_system(archive, report, verdict)
    run = Run(archive, report.rules)  # rules 2 and 3 changed no result of a cluster's run
    check_identity(archive, report, run)
    for defect in run.defects["journal.json"]:
        record = defect.split(": ", 1)[-1].split(" ", 1)[0]
        if not admits_change(verdict, report.rules, record):
            report.find("%s, yet verdict.json says %s" % (defect, verdict["verdict"]))
    if not run.defects["journal.json"] and \
            verdict["schedule_hash"] != run.journal["schedule_hash"]:
        report.find("verdict.json: its schedule_hash differs from journal.json")
    check_weights(run, report, verdict)
    check_faults(run, report, verdict)
    stated = {one["id"]: one["status"] for one in verdict["invariants"]}
    for check in judgements(run):
        compare(check, stated.get(check.name), verdict["verdict"], report)
    # A record in pieces is part of no clean run, even where no rule that was asked for needs it.
    loose = [unlike_the_tools(archive, "environment.json", ENVIRONMENT_SAYS),
             unlike_the_tools(archive, "journal.json", JOURNAL_SAYS),
             unlike_the_tools(archive, "verdict.json", VERDICT_SAYS)]
    if not any(loose):
        programs = archive.json("environment.json")["programs"]
        if set(programs) != PROGRAMS or any(
                one and set(one) != {"path", "sha256", "version"} for one in programs.values()):
            loose.append("environment.json does not say which programs ran")
        if {name.rpartition("-")[0] for name in run.spawned} - set(run.journal["memory_mb"]):
            loose.append("journal.json lacks the memory use of a role")
    for replica in run.replicas:
        loose += replica.loose_ends() if replica.whole and replica.closed else []
    for defect in [text_ for texts in [*run.defects.values(), loose] for text_ in texts if text_]:
        if verdict["verdict"] == "pass" and not any(defect in one for one in report.findings):
            report.find(defect + ", yet verdict.json says pass")
    report.count("blocks from the genesis block on", len(run.chain.hashes))
    report.count("transactions in state/transactions.ndjson", len(run.transactions))
    return None


# ---- the audit log -------------------------------------------------------------------------------
AUDIT = "audit.ndjson"  # where a governance folder was in force
AUDIT_HEADING = b'{"format":"roulette-audit","version":1}'
LONGEST_ENTRY = 1 << 16
MOST_PEOPLE = 100
ALL_MAY = {"founded", "refused", "lever-engaged", "lever-found", "people-proposed",
           "people-agreed"}
MAY = {"viewer": set(), "auditor": {"checkpoint"},
       "approver": {"approved", "checkpoint", "lever-released"},
       "operator": {"planned", "ordered", "ran", "stopped", "ended", "judged", "provisioned",
                    "tokens-changed", "lever-released"}}
# What a run does, in the order in which a difference is told.
DEED = (("kind", "kind of system"), ("experiment", "experiment file (SHA-256)"), ("seed", "seed"),
        ("duration_s", "duration"), ("place", "machine or folder"), ("targets", "list of targets"),
        ("blast_radius", "blast radius"), ("schedule", "schedule"))
MOST_SEARCH_RUNS = 100  # seeds above the plan's own
LEAST_OTHERS = 2  # one person alone replaces nobody


class Forbidden(Exception):
    """An entry that the rules of its log do not allow."""


def is_whole(number):
    return type(number) is int and number >= 0


LOAD_BOUNDS = (("clients", "clients"), ("rate_per_1000_s", "rate_per_s"),
               ("duplicates_per_1000", "duplicate_share"), ("max_amount_sat", "max_amount_sat"))


def states_bounds(facts, name):
    """Whether a plan's `explore` or a run's `footprint` is well formed."""
    def counts(values):
        return isinstance(values, dict) and all(map(is_whole, values.values()))
    bounds = facts.get(name)
    return isinstance(bounds, dict) and isinstance(bounds.get("basis"), str) and \
        isinstance(bounds.get("parts"), list) and \
        all(isinstance(part, str) for part in bounds["parts"]) and \
        counts(bounds.get("kinds")) and counts(bounds.get("load")) and \
        {"think_ms", *dict(LOAD_BOUNDS)} <= set(bounds["load"]) and \
        counts(facts.get("blast_radius")) and is_whole(facts.get("duration_s"))


def exploration_defect(plan, run, remaining_s):
    """Why the plan of an exploration does not allow this run; empty if it does."""
    allowed, footprint = plan["explore"], run.get("footprint")
    if not states_bounds(run, "footprint") or footprint["basis"] != allowed["basis"] or \
            run.get("kind") != plan["kind"]:
        return "explores another file: a run may change only its faults, load, seed and floor"
    if run.get("place") != plan["place"]:
        return "is for another machine or folder"
    for part in footprint["parts"]:
        if part not in allowed["parts"]:
            return "does not allow faults in " + part
    for kind, duration_ms in sorted(footprint["kinds"].items()):
        if kind not in allowed["kinds"]:
            return "does not allow the fault " + kind
        if duration_ms > allowed["kinds"][kind]:
            return "allows %s for at most %d ms" % (kind, allowed["kinds"][kind])
    load = footprint["load"]
    for name, key in LOAD_BOUNDS:
        if load[name] > allowed["load"][name]:
            return "allows no higher `%s` than the explored file has" % key
    if load["clients"] and load["think_ms"] < allowed["load"]["think_ms"]:
        return "allows no lower `think_ms` than the explored file has"
    for group, most in sorted(plan["blast_radius"].items()):
        if run["blast_radius"].get(group, 0) > most:
            return "allows fewer of %s to be down at once" % group
    if run["duration_s"] <= remaining_s:
        return ""
    return "has %d s left, and this run may last %d s: request a new plan" % (
        remaining_s, run["duration_s"])


class People:
    """Of the log's first entry, or of a change that came into force."""

    def __init__(self, told):
        self.told, self.roles, self.keys = told, {}, {}
        if set(told) != {"format", "version", "approvals_needed", "approvals_for", "people"} or \
                (told["format"], told["version"]) != ("roulette-people", 1):
            raise Forbidden("people: not roulette-people of version 1")
        self.needed = told["approvals_needed"]
        self.clusters_too = told["approvals_for"] == ["system", "cluster"]
        if not self.clusters_too and told["approvals_for"] != ["system"]:
            raise Forbidden("people: approvals_for")
        for person in told["people"]:
            name, key = person["name"], person["public_key"]
            if set(person) != {"name", "role", "public_key"} or person["role"] not in MAY or \
                    not re.match(r"[a-z0-9._-]{1,64}\Z", name) or \
                    not re.match(r"[0-9a-f]{64}\Z", key):
                raise Forbidden("people: %s" % name)
            if name in self.roles or bytes.fromhex(key) in self.keys.values():
                raise Forbidden("people: %s is listed twice, or shares a key" % name)
            self.roles[name], self.keys[name] = person["role"], bytes.fromhex(key)
        approvers = list(self.roles.values()).count("approver")
        if "operator" not in self.roles.values() or len(self.roles) > MOST_PEOPLE or \
                not is_whole(self.needed) or not 1 <= self.needed <= approvers:
            raise Forbidden("people: the number of operators, approvers or people is not valid")

    def changed_by(self, other):
        """Who is there now and would be removed, or have another key or role."""
        return {name for name in self.roles if (self.roles[name], self.keys[name]) !=
                (other.roles.get(name), other.keys.get(name))}

    def let_change(self, other, signers):
        """Whoever could allow a run together, else all but the one who is changed."""
        others = set(self.roles) - self.changed_by(other)

        def could_run(names):
            roles = [self.roles[name] for name in names]
            return "operator" in roles and roles.count("approver") >= self.needed
        return could_run(others & signers) or \
            (not could_run(others) and len(self.roles) - len(others) <= 1 and
             len(others) >= LEAST_OTHERS and others <= signers)


class Governance:
    """The audit log of a bundle: its chain and signatures, and what its entries add up to."""

    def __init__(self, archive):
        self.findings, self.entries, self.hashes = [], [], {}
        self.people, self.lever, self.plans, self.runs, self.last_at = None, None, {}, {}, 0
        self.orders, self.proposals, self.first_people = {}, {}, None
        self.line, self.due = 0, 1
        text = archive.read(AUDIT)
        lines = text.split(b"\n")
        torn = lines.pop()
        for line in lines:
            self.take(line)
        if not lines:
            self.line = 1
            self.find("it is empty")
        if torn:
            self.findings.append(AUDIT + ": its last line is cut short")

    def find(self, what):
        self.findings.append("%s:%d: %s" % (AUDIT, self.line, what))

    @staticmethod
    def parse(line):
        """(entry, its text, signature) of the one spelling; None."""
        try:
            told = from_json(line)
            entry, signature = told["entry"], bytes.fromhex(told["signature"])
            text = json.dumps(entry, separators=(",", ":"), sort_keys=True, ensure_ascii=False)
            spelling = '{"entry":%s,"signature":"%s"}' % (text, signature.hex())
            good = len(line) <= LONGEST_ENTRY and spelling.encode() == line and \
                set(entry) == {"act", "at", "facts", "number", "previous", "who"} and \
                is_whole(entry["number"]) and type(entry["at"]) is int and \
                isinstance(entry["facts"], dict) and all(
                    isinstance(entry[name], str) for name in ("act", "previous", "who"))
        except MISREAD:
            return None
        return (entry, text, signature) if good else None

    def take(self, line):
        self.line += 1
        if self.line == 1:
            self.hashes[0] = sha256(line)
            if line != AUDIT_HEADING:
                self.find("not the header of a roulette-audit log, version 1")
            return
        parsed = self.parse(line)
        if parsed is None:
            self.find("not a valid log entry")
            self.hashes[self.due] = sha256(line)
            self.due += 1
            return
        entry, text, signature = parsed
        entry["hash"] = sha256(line)
        self.check_place(entry)
        self.check_signature(entry, text, signature)
        if not self.findings:
            try:
                self.allow(entry)
            except Forbidden as why:
                self.find("entry %d is against the rules: %s" % (entry["number"], why))
            except MISREAD:
                self.find("entry %d is against the rules: its facts are not valid for '%s'" %
                          (entry["number"], entry["act"]))
        self.entries.append(entry)

    def check_place(self, entry):
        number = entry["number"]
        if number == self.due + 1:
            self.find("entry %d is missing" % self.due)
        elif number > self.due:
            self.find("entry %d to %d are missing" % (self.due, number - 1))
        elif number < self.due:
            self.find("entry %d comes after entry %d: it was moved or added" %
                      (number, self.due - 1))
        before = self.hashes.get(number - 1)
        if before is not None and entry["previous"] != before.hex():
            self.find("entry %d has the wrong hash of entry %d: the chain is broken" %
                      (number, number - 1))
        self.hashes.setdefault(number, entry["hash"])
        self.due = max(self.due, number + 1)

    def check_signature(self, entry, text, signature):
        if entry["number"] == 1 and "people" in entry["facts"]:
            try:
                self.first_people = People(entry["facts"]["people"])
            except (Forbidden, *MISREAD):
                pass  # allow() says it
        key = self.key_for(entry)
        # Behind a finding nothing is taken any more: then the first entry's people count.
        if key is None and self.first_people and (entry["number"] == 1 or self.findings):
            key = self.first_people.keys.get(entry["who"])
        if key is None or not ed25519_verify(key, b"quorum-roulette/audit\n" + text.encode(),
                                             signature):
            self.find("entry %d has no valid signature by %s" % (entry["number"], entry["who"]))

    def key_for(self, entry):
        if "order" in entry["facts"]:
            number = entry["facts"]["order"]
            return self.orders[number]["key"] if is_whole(number) and number in self.orders \
                else None
        return self.people.keys.get(entry["who"]) if self.people else None

    # ---- the rules
    def allow(self, entry):
        act, who = entry["act"], entry["who"]
        if (entry["number"] == 1) != (act == "founded"):
            raise Forbidden("only the first entry may list the people, and it must")
        if act != "founded":
            if who not in self.people.roles:
                raise Forbidden("%s is not registered in this log" % who)
            role = self.people.roles[who]
            if act not in ALL_MAY | MAY[role]:
                raise Forbidden("%s is %s, a role that may not log '%s'" % (who, role, act))
            if entry["at"] < self.last_at:
                raise Forbidden("it is older than the entry before it")
            self.check_order(entry)
        rule = {"founded": self.found, "planned": self.plan, "ordered": self.order,
                "people-proposed": self.propose, "people-agreed": self.agree,
                "approved": self.approve, "ran": self.run, "stopped": self.close,
                "ended": self.close, "lever-engaged": self.engage, "lever-found": self.engage,
                "lever-released": self.release, "judged": self.take_verdict}.get(act)
        if rule:
            rule(entry)
        self.last_at = entry["at"]

    def found(self, entry):
        self.people = People(entry["facts"]["people"])
        if entry["who"] not in self.people.roles:
            raise Forbidden("%s is not registered in this log" % entry["who"])

    def propose(self, entry):
        people = People(entry["facts"]["people"])
        if people.told == self.people.told:
            raise Forbidden("the proposal changes nothing")
        for number, order in self.orders.items():
            if order["key"] in people.keys.values():
                raise Forbidden("it reuses the key of order %d" % number)
        self.proposals[entry["number"]] = {"people": people, "hash": entry["hash"],
                                           "signers": {entry["who"]}}

    def agree(self, entry):
        number, who = entry["facts"]["proposal"], entry["who"]
        if not is_whole(number) or number not in self.proposals:
            raise Forbidden("there is no open proposal %s: an accepted change closes all other "
                            "proposals" % json.dumps(number))
        proposal = self.proposals[number]
        if entry["facts"]["proposal_hash"] != proposal["hash"].hex():
            raise Forbidden("the hash does not match proposal %d" % number)
        if who in proposal["signers"]:
            raise Forbidden("%s has signed proposal %d already" % (who, number))
        proposal["signers"].add(who)
        if not self.people.let_change(proposal["people"], proposal["signers"]):
            return
        changed = self.people.changed_by(proposal["people"])
        for plan in self.plans.values():
            if not plan["run"] or "search" in plan["facts"] or "explore" in plan["facts"]:
                plan["approvers"] -= changed
        for order in self.orders.values():
            order["used"] = order["used"] or order["by"] in changed
        self.people, self.proposals = proposal["people"], {}

    def order(self, entry):
        """One run, asked for in a browser: its entries are signed by a key of its own."""
        facts = entry["facts"]
        for key, what in DEED:
            if key not in facts:
                raise Forbidden("the order does not state its " + what)
        if not re.match(r"[0-9a-f]{64}\Z", facts["key"]) or bytes.fromhex(facts["key"]) in \
                [*self.people.keys.values(), *(order["key"] for order in self.orders.values())]:
            raise Forbidden("an order needs a new key of 64 hex digits")
        self.orders[entry["number"]] = {"facts": facts, "by": entry["who"], "used": False,
                                        "key": bytes.fromhex(facts["key"])}

    def check_order(self, entry):
        """What the key of an order may sign."""
        facts, number = entry["facts"], entry["facts"].get("order", 0)
        if not is_whole(number) or number == 0:
            return
        if number not in self.orders or self.orders[number]["by"] != entry["who"]:
            raise Forbidden("there is no order %d of %s" % (number, entry["who"]))
        order = self.orders[number]
        if entry["act"] in ("refused", "lever-found"):
            return
        if entry["act"] in ("stopped", "ended", "judged"):
            if self.runs.get(facts.get("run", 0), {}).get("order") != number:
                raise Forbidden("order %d is for another run" % number)
            return
        if entry["act"] != "ran":
            raise Forbidden("an order's key may sign only its run")
        if order["used"]:
            raise Forbidden("order %d was already used or withdrawn" % number)
        for key, what in DEED:
            if facts[key] != order["facts"][key]:
                raise Forbidden("order %d is for another %s" % (number, what))

    def plan(self, entry):
        facts = entry["facts"]
        for key, what in DEED:
            if key not in facts:
                raise Forbidden("the plan does not state its " + what)
        if type(facts["from"]) is not int or type(facts["until"]) is not int or \
                facts["until"] <= facts["from"]:
            raise Forbidden("its time window ends before it begins")
        if "explore" in facts and (not states_bounds(facts, "explore") or "search" in facts):
            raise Forbidden("the plan does not state the bounds of its exploration")
        self.plans[entry["number"]] = {"facts": facts, "hash": entry["hash"], "approvers": set(),
                                       "run": 0, "seeds": set()}

    def approve(self, entry):
        number, who = entry["facts"].get("plan", 0), entry["who"]
        if not is_whole(number) or number not in self.plans:
            raise Forbidden("there is no plan %s" % number)
        plan = self.plans[number]
        if entry["facts"]["plan_hash"] != plan["hash"].hex():
            raise Forbidden("the hash does not match plan %d" % number)
        if plan["run"]:
            raise Forbidden("plan %d was used by run %d" % (number, plan["run"]))
        if entry["at"] >= plan["facts"]["until"]:
            raise Forbidden("the time window of plan %d is over" % number)
        if who in plan["approvers"]:
            raise Forbidden("%s has approved plan %d already" % (who, number))
        plan["approvers"].add(who)

    def run(self, entry):
        facts = entry["facts"]
        if self.lever:
            raise Forbidden("the lever is engaged")
        number = facts.get("plan", 0)
        if not is_whole(number) or number == 0:
            if self.people.clusters_too or facts["kind"] != "cluster":
                raise Forbidden("it needs a plan with %d approvals, and this file has none"
                                % self.people.needed)
            number = 0
        else:
            self.use_plan(number, entry)
        order = facts.get("order", 0)
        if is_whole(order) and order:
            self.orders[order]["used"] = True
        self.runs[entry["number"]] = {"who": entry["who"], "plan": number, "ended": False,
                                      "facts": facts, "order": order, "at": entry["at"],
                                      "took_s": facts.get("duration_s")}

    def use_plan(self, number, entry):
        if number not in self.plans:
            raise Forbidden("there is no plan %d" % number)
        plan = self.plans[number]
        if "explore" in plan["facts"]:
            spent_s = sum(max(run["took_s"], 1) for run in self.runs.values()
                          if run["plan"] == number)
            defect = exploration_defect(plan["facts"], entry["facts"],
                                        max(plan["facts"]["duration_s"] - spent_s, 0))
            if defect:
                raise Forbidden("plan %d %s" % (number, defect))
        elif "search" in plan["facts"]:
            self.check_search(number, plan, entry["facts"])
        else:
            for key, what in DEED:
                if key not in entry["facts"] or entry["facts"][key] != plan["facts"][key]:
                    raise Forbidden("plan %d is for another %s: any change needs a new "
                                    "plan" % (number, what))
            if plan["run"]:
                raise Forbidden("plan %d was used by run %d: request a new plan" %
                                (number, plan["run"]))
        if entry["at"] < plan["facts"]["from"]:
            raise Forbidden("the time window of plan %d has not begun" % number)
        if entry["at"] >= plan["facts"]["until"]:
            raise Forbidden("the time window of plan %d is over" % number)
        if len(plan["approvers"]) < self.people.needed:
            raise Forbidden("plan %d has %d of %d approvals" %
                            (number, len(plan["approvers"]), self.people.needed))
        plan["run"] = entry["number"]
        plan["seeds"].add(entry["facts"]["seed"])

    @staticmethod
    def check_search(number, plan, deed):
        """Only the steps that approvers saw, each seed once, with no more down at once."""
        facts = plan["facts"]
        for key in ("kind", "duration_s", "place"):
            if deed[key] != facts[key]:
                raise Forbidden("plan %d is for another %s" % (number, key))
        if deed["experiment"] not in [step["experiment"] for step in facts["search"]]:
            raise Forbidden("plan %d has no such step: any change needs a new plan" %
                            number)
        for group, most in deed["blast_radius"].items():
            if group not in facts["blast_radius"] or most > facts["blast_radius"][group]:
                raise Forbidden("plan %d allows fewer of %s to be down at once" % (number, group))
        if not 0 < deed["seed"] - facts["seed"] <= MOST_SEARCH_RUNS:
            raise Forbidden("plan %d allows only the %d seeds above its own" %
                            (number, MOST_SEARCH_RUNS))
        if deed["seed"] in plan["seeds"]:
            raise Forbidden("plan %d was run with this seed before" % number)

    def withdraw(self, entry):
        number = entry["facts"]["withdrawn"]
        if not is_whole(number) or number not in self.orders or \
                self.orders[number]["by"] != entry["who"]:
            raise Forbidden("there is no order %s of %s" % (number, entry["who"]))
        if self.orders[number]["used"]:
            raise Forbidden("order %d was already used" % number)
        self.orders[number]["used"] = True

    def close(self, entry):
        if entry["act"] == "stopped" and "withdrawn" in entry["facts"]:
            self.withdraw(entry)
            return
        number = entry["facts"].get("run", 0)
        if not is_whole(number) or number not in self.runs:
            raise Forbidden("there is no run %s" % number)
        run = self.runs[number]
        if run["who"] != entry["who"]:
            raise Forbidden("run %d is %s's" % (number, run["who"]))
        if run["ended"]:
            raise Forbidden("run %d has ended" % number)
        run["ended"] = entry["act"] == "ended"
        if run["ended"]:
            run["took_s"] = entry["at"] - run["at"]

    def take_verdict(self, entry):
        number, verdict, digest = map(entry["facts"].get, ("run", "verdict", "journal"))
        run = self.runs.get(number) if is_whole(number) else None
        if not run or run["who"] != entry["who"] or not run["ended"]:
            raise Forbidden("it names no ended run of " + entry["who"])
        if "verdict" in run:
            raise Forbidden("run %d already has a verdict" % number)
        stated = verdict in ("pass", "fail", "inconclusive") and isinstance(digest, str) and \
            re.match(r"[0-9a-f]{64}\Z", digest)
        if not stated and verdict != "error":
            raise Forbidden("it does not state a verdict and a digest")
        run["verdict"] = verdict

    def engage(self, entry):
        text(entry["facts"], "reason")
        if self.lever is None:
            self.lever = (entry["who"] if entry["act"] == "lever-engaged" else "",)

    def release(self, entry):
        if self.lever is None:
            raise Forbidden("the lever is not engaged")
        if self.lever[0] == entry["who"]:
            raise Forbidden("the lever must be released by another person")
        if not self.lever[0] and self.people.roles[entry["who"]] != "approver":
            raise Forbidden("only an approver can release a lever that was engaged anonymously")
        self.lever = None

    # ---- the run beside it
    def judge(self, archive):
        """By whose rules this run was allowed: words for people."""
        if self.findings:
            return ""
        last = self.entries[-1]
        if last["act"] != "ended":
            self.findings.append("%s: entries are missing at its end: the last one is %d, '%s', "
                                 "and not the end of this run" %
                                 (AUDIT, last["number"], last["act"]))
            return ""
        run, journal = self.runs[last["facts"]["run"]], archive.json("journal.json")
        kind = "system" if "terms" in archive.json("environment.json") else "cluster"
        for what, told, due in (
                ("kind of system", run["facts"].get("kind"), kind),
                ("experiment.yaml", run["facts"].get("experiment"),
                 archive.sha256("experiment.yaml")),
                ("seed", run["facts"].get("seed"), journal["seed"]),
                ("duration", run["facts"].get("duration_s"), journal["duration_s"]),
                ("schedule", run["facts"].get("schedule"), journal["schedule_hash"]),
                ("history.ndjson", last["facts"].get("history"),
                 archive.sha256("history.ndjson"))):
            if told != due:
                self.findings.append("%s: its last run, entry %d, does not match this run's %s" %
                                     (AUDIT, last["facts"]["run"], what))
                return ""
        approvers = sorted(self.plans[run["plan"]]["approvers"]) if run["plan"] else []
        return "run by %s, %s" % (run["who"], "approved by " + ", ".join(approvers) if approvers
                                  else "no approval needed")

    def fingerprint(self):
        return "SHA256:" + self.entries[0]["hash"].hex() if self.entries else "none"


def check_governance(archive, report, asked):
    if AUDIT not in archive.files:
        report.allowed = "no governance (no approval was required or recorded)"
        if asked:
            report.find(AUDIT + " is missing: the run was not under governance")
        return
    log = Governance(archive)
    words = log.judge(archive)
    report.allowed = "the audit log %s, %s" % (log.fingerprint(), words)
    report.count("entries of the audit log", len(log.entries))
    for finding in log.findings:
        report.find(finding)
    if asked and asked != log.fingerprint():
        report.find("%s: its fingerprint is %s, but --governance requires "
                    "%s" % (AUDIT, log.fingerprint(), asked))


def verify(file, trusted, first, report, governance=None, min_rules=FIRST_RULES):
    """The verdict as stated, and the fingerprint of the signer; None where there is none."""
    with open_archive(file, report) as archive:
        if not archive:
            return None, None
        if EXPLORATION in archive.files:
            return verify_exploration(archive, trusted, report, governance, min_rules)
        if CEREMONIES in archive.files:
            return None, verify_ceremonies(archive, trusted, report, governance)
        return verify_run(archive, trusted, report, governance, min_rules)


def verify_run(archive, trusted, report, governance, min_rules):
    check_manifest(archive, report, TOP_RECORDS + ["chains.json"])
    verdict = signer = None
    try:
        verdict = archive.json("verdict.json")
        signer = check_envelope(archive, report, verdict, trusted)
        check_time_stamp(archive, report)
        check_chains(archive, report)
        check_governance(archive, report, governance)
        check_rules(archive, report, verdict, min_rules)
        check_run(archive, report, verdict)
        if report.rules > FIRST_RULES:
            check_findings(report, verdict)
    except LaterRules:
        if not report.findings:
            raise
    except Unreadable as error:
        report.find(str(error))
    except MISREAD as error:
        report.find("the bundle cannot be read to its end: %r" % error)
    known_views = archive.views is not None and archive.views <= VIEWS_NUMBER
    if known_views:
        for name in sorted(name for name in VIEWS if name != "report.html" and
                           not name.startswith("attached/") and name not in archive.files):
            report.find(name + " is missing")
    known = set(TOP_RECORDS + ["chains.json", MANIFEST, ENVELOPE, PUBLIC_KEY, IDENTITY,
                               TIME_STAMP, AUDIT])
    views = [name for name in archive.files if name not in known and not name.startswith("state/")]
    for name in views:
        if known_views and name not in VIEWS:
            report.find(name + " does not belong in a bundle")
    if not known_views:
        report.other_views = archive.views
    report.unchecked += ([] if report.own_system else ELSEWHERE) + [
        "the schedule against its seed, floors, the steady state and " +
        ("the figures of each fault" if report.kind_of_rules == "signing" else "latencies"),
        "the sentences in verdict.json, the arguments of its findings, and its coverage figures",
        "what these files say (views of number %s): %s"
        % (archive.views, ", ".join(sorted(views) or ["none"]))]
    return verdict, signer


# ---- an exploration ------------------------------------------------------------------------------
EXPLORATION = "explore.json"
FIRST_EXPLORATION_RULES, FIRST_EXPLORATION_VIEWS = 3, 4
MOST_EXPLORATION_BYTES = 32 << 20
# The status of a cell as that of a test in the statement.
CELL_RESULTS = {"held": "pass", "violated": "fail", "not-repeated": "fail",
                "not-tried": "inconclusive", "not-reached": "inconclusive",
                "not-proven": "inconclusive"}


class Inside:
    """A file of an archive, to be read as a file of its own."""

    def __init__(self, archive, name):
        self.file, (self.start, self.size), self.at = archive.file, archive.files[name], 0

    def seek(self, at, whence=os.SEEK_SET):
        self.at = at + (self.size if whence == os.SEEK_END else 0)
        return self.at

    def read(self, most=math.inf):
        self.file.seek(self.start + self.at)
        data = self.file.read(max(0, min(most, self.size - self.at)))
        self.at += len(data)
        return data


def explored_part(file):
    """An experiment file without the keys that an exploration sets for each run."""
    def without(value, *names):
        return {name: one for name, one in value.items() if name not in names}
    first, *others = file["extensions"]
    return [without(file, "title", "description", "tags", "extensions"), others,
            without(first, "seed", "workload", "faults", "sequence", "observe", "floor")]


def by_name(entries, key):
    named = {text(one, key): one for one in entries}
    if len(named) != len(entries) or "" in named:
        raise ValueError("a value of '%s' is empty or repeated" % key)
    return named


class Exploration:
    """What explore.json claims, compared with each of its runs."""

    def __init__(self, archive, report):
        self.archive, self.report = archive, report
        if archive.files[EXPLORATION][1] > MOST_EXPLORATION_BYTES:
            raise Unreadable(EXPLORATION + " is larger than 32 MiB")
        self.stated = stated = archive.json(EXPLORATION)
        if stated["format"] != "roulette-exploration" or integer(stated, "version") < 1:
            raise Unreadable(EXPLORATION + ": not roulette-exploration of version 1 or 2")
        if stated["version"] > 2:
            raise LaterRules("its explore.json is of a later release: use that release's verifier")
        self.runs, self.explored, self.allowed = stated["runs"], None, set()
        self.cells = by_name(stated["cells"], "id")
        self.by_folder = by_name([run for run in self.runs if run["folder"]], "folder")
        self.bundles = {"bundles/%05d.tar" % number: (number, run)
                        for number, run in enumerate(self.runs, 1) if run["verdict"] != "error"}
        self.results = {"verdict": stated["verdict"], "invariants": [
            {"id": name, "status": CELL_RESULTS[cell["status"]]}
            for name, cell in self.cells.items()]}

    def find(self, what):
        self.report.find("%s: %s" % (EXPLORATION, what))

    def require_run(self, what, folder, verdict):
        if folder not in self.by_folder or self.by_folder[folder]["verdict"] != verdict:
            self.find("%s does not name a run with the verdict %s" % (what, verdict))

    def check_claims(self):
        """Those that need no records. The runs' verdicts are compared with theirs later."""
        if self.stated["experiment_sha256"] != self.archive.sha256("experiment.yaml"):
            self.find("it names another explored file than experiment.yaml")
        results = {one["id"]: one["status"] for one in self.results["invariants"]}
        for name, result in results.items():
            if result != "inconclusive":
                self.require_run("cell " + name, self.cells[name]["run"], result)
        for finding in self.stated["findings"]:
            for folder in [finding["first_run"], *filter(None, [finding["repeated_run"]])]:
                self.require_run("the finding " + finding["code"], folder, "fail")
        if self.cells and not any(run["purpose"] == "observe" for _, run in self.bundles.values()):
            self.find("it has cells, but no observing run")
        due = "pass" if set(results.values()) == {"pass"} else "inconclusive"
        if any(run["verdict"] == "fail" for run in self.runs):
            due = "fail"
        if self.stated["verdict"] != due:
            self.find("it says %s, but its runs and cells give %s" % (self.stated["verdict"], due))

    def check_names(self):
        archive, report = self.archive, self.report
        own = {EXPLORATION, "experiment.yaml", MANIFEST, ENVELOPE, PUBLIC_KEY, TIME_STAMP}
        views = {"junit.xml", "report.html"} | {
            one["reproduction"] for one in self.stated["findings"] if one["reproduction"]}
        if archive.views is not None and archive.views < FIRST_EXPLORATION_VIEWS:
            report.find(MANIFEST + ": it claims views that are older than any exploration")
        later = archive.views is not None and archive.views > VIEWS_NUMBER
        report.other_views = archive.views if later else None
        for name in sorted(set(archive.files) - own - views - set(self.bundles)):
            if not later or name.startswith("bundles/"):
                report.find(name + " does not belong in this bundle")
        for name in sorted((set(self.bundles) | (set() if later else views)) - set(archive.files)):
            report.find(name + " is missing")
        report.unchecked += [
            "that the runs are of experiment.yaml (they are compared with each other)",
            "that the cells are all that the observing run calls for",
            "the sentences in explore.json, and what these files say: " + ", ".join(sorted(views))]

    def check_bundle(self, name, signer, governance, min_rules):
        report, inner = self.report, Report(False)
        file = Inside(self.archive, name)
        archive, verdict = Archive(file, inner, self.archive.allowance + file.size), None
        self.archive.allowance = archive.allowance
        if archive.whole:
            verdict, _ = verify_run(archive, signer, inner, governance,
                                    max(min_rules, FIRST_EXPLORATION_RULES))
        for what in inner.findings:
            report.find("%s: %s" % (name, what))
        if inner.findings:
            return
        if (self.archive.views or 0) < archive.views:
            report.find("%s: it claims views that are older than those of %s" % (MANIFEST, name))
        report.include(name, inner)
        self.allowed.add(inner.allowed)
        for what in self.false_claims(*self.bundles[name], archive, verdict, inner):
            report.find("%s and %s: %s" % (EXPLORATION, name, what))

    def false_claims(self, number, run, archive, verdict, inner):
        file = archive.json("experiment.yaml")
        self.explored = self.explored or explored_part(file)
        if not inner.own_system or explored_part(file) != self.explored:
            yield "the run is not derived from the explored file"
        tags = ["explore:" + self.stated["id"], "explore-run:%d" % number]
        if file.get("tags") != tags:
            yield "the run does not have the tags %s and %s" % tuple(tags)
        if verdict["verdict"] != run["verdict"]:
            yield "the run is listed as %s, but its records give %s" % (run["verdict"],
                                                                        verdict["verdict"])
        rules = file["extensions"][0].get("faults", [])
        if rules != [rule for name in run["cells"] if name in self.cells
                     for rule in self.cells[name]["faults"]]:
            yield "the run's faults are not those of its cells"
        for name, cell in self.cells.items():
            if (cell["status"], cell["run"]) != ("held", run["folder"]):
                continue
            own = range(integer(cell, "rule"), cell["rule"] + len(cell["faults"]))
            if not own or name not in run["cells"] or rules[own.start:own.stop] != cell["faults"]:
                yield "cell %s is listed as held, but the run has other faults" % name
            elif not inner.proven_rules.issuperset(own):
                yield "cell %s is listed as held, but the run does not prove each of its faults" \
                    % name
        shown = {(one.get("invariant", ""), one["code"]) for one in verdict["findings"]
                 if one["kind"] == "violation"}
        for finding in self.stated["findings"]:
            if (finding["repeated_run"] or finding["first_run"]) == run["folder"] and \
                    (finding["invariant"], finding["code"]) not in shown:
                yield "the run does not show the finding " + finding["code"]


def verify_exploration(archive, trusted, report, governance, min_rules):
    check_manifest(archive, report, ["experiment.yaml"])
    exploration = signer = None
    try:
        exploration = Exploration(archive, report)
        signer = check_envelope(archive, report, exploration.results, trusted)
        check_time_stamp(archive, report)
        exploration.check_claims()
        exploration.check_names()
        for name in exploration.bundles:
            if name in archive.files:
                exploration.check_bundle(name, signer, governance, min_rules)
        if governance and not exploration.allowed:
            report.find("no run shows that the exploration was under governance")
        report.allowed = "; ".join(sorted(exploration.allowed)) or "no run has records"
        report.count("cells", len(exploration.cells))
        if len(exploration.bundles) < len(exploration.runs):
            report.unchecked.append("that the runs with an error had no verdict: %d" %
                                    (len(exploration.runs) - len(exploration.bundles)))
    except LaterRules:
        if not report.findings:
            raise
    except Unreadable as error:
        report.find(str(error))
    except MISREAD as error:
        report.find("the exploration cannot be read to its end: %r" % error)
    return exploration and exploration.stated, signer


# ---- key ceremonies (docs/CEREMONY_BUNDLES.md) ---------------------------------------------------
CEREMONIES = "ceremonies.json"
MOST_CEREMONY_BYTES, MOST_EPOCHS, MOST_MEMBERS, LATEST_TIME = 32 << 20, 10000, 128, 253402300799
Point = Optional[Tuple[int, int]]  # None: infinity


def require(holds: object, otherwise: str) -> None:
    if not holds:
        raise ValueError(otherwise)


def pieces(data: bytes, size: int) -> List[bytes]:
    return [data[at:at + size] for at in range(0, len(data), size)]


def times_plus(factor: int, point: Point, term: Point) -> Point:
    """factor * point + term"""
    require(factor < N, "a scalar is out of range")
    out = None
    for bit in bin(factor)[2:]:
        out = out and jacobian_double(out, SECP256K1)
        if point and bit == "1":
            out = jacobian_add(out, *point, SECP256K1)
    out = jacobian_add(out, *term, SECP256K1) if term else out
    return to_affine([out])[0] if out else None


def compress(point: Point) -> bytes:
    if point is None:
        raise ValueError("a key is the point at infinity")
    return bytes([2 + point[1] % 2]) + point[0].to_bytes(32, "big")


def signed_by(key: bytes, message: bytes, signature: bytes) -> bool:
    """BIP 340, under the x of a compressed key."""
    return Curve(lift_x(decompress(key)[0])).bip340(message, signature)


class Ceremony:
    """The recovery data of ChillDKG (draft 0.3.0). That of a renewal ends in an offset."""

    def __init__(self, data: bytes, renews: bool) -> None:
        self.data, offset = (data[:-32], data[-32:]) if renews else (data, b"")
        self.t = int.from_bytes(self.data[:4], "big")
        points, members = self.data[4:4 + 33 * self.t], self.data[4 + 33 * self.t:]
        self.n, rest = divmod(len(members), 33 + 33 + 32 + 64)
        require(rest == 0 and 1 <= self.t <= self.n <= MOST_MEMBERS and
                max(pieces(members[66 * self.n:98 * self.n], 32)) < N.to_bytes(32, "big"),
                "the recovery data does not parse")
        self.host_keys = pieces(members[:33 * self.n], 33)
        require(len(set(self.host_keys)) == self.n, "two members have the same host key")
        first, *others = [decompress(one) if any(one) else None for one in pieces(points, 33)]
        tweak = tagged_hash("TapTweak", compress(first)[1:])
        session = times_plus(int.from_bytes(tweak, "big"), G, first)
        self.session_key = compress(session)
        self.commitments = [times_plus(int.from_bytes(offset, "big"), G, session), *others]
        self.key, *self.shares = map(self.polynomial_at, range(self.n + 1))

    def polynomial_at(self, x: int) -> bytes:
        out = None
        for commitment in reversed(self.commitments):
            out = times_plus(x, out, commitment)
        return compress(out)

    def check_members(self, acknowledgements: List[bytes]) -> None:
        require(len(acknowledgements) == self.n,
                "expected exactly one acknowledgment from each member")
        seen, certificate = self.data[:-64 * self.n], pieces(self.data[-64 * self.n:], 64)
        for purpose, data, signatures, defect in (
                (b"certeq message", seen, certificate,
                 "the recovery data has an invalid signature"),
                (b"recovery acknowledgment", self.data, acknowledgements,
                 "its acknowledgment of the recovery data is invalid")):
            for i, key in enumerate(self.host_keys):
                message = (b"BIP DKG/" + purpose).ljust(33, b"\0") + i.to_bytes(4, "big") + data
                require(signed_by(key, message, signatures[i]), "signer-%d: %s" % (i, defect))

    def check_test_signatures(self, signatures: List[bytes]) -> None:
        group = tagged_hash("quorum-roulette/group", b"".join([
            canonical(b"BIP 445 draft 0.12"), self.n.to_bytes(2, "big"), self.t.to_bytes(2, "big"),
            self.key, *self.shares]))
        wallet = b"\2" + taproot_output(self.key)
        messages = [tagged_hash("Quorum Roulette/trial signature", group + i.to_bytes(4, "big"))
                    for i in range(math.ceil(self.n / self.t))]
        require(len(signatures) == len(messages) and
                all(signed_by(wallet, *pair) for pair in zip(messages, signatures)),
                "a test signature is missing or does not verify")


def canonical_history(stated: Any) -> Dict[str, Any]:
    """ceremonies.json as the tool would write these values."""
    def epoch(value: int) -> int:
        return min(max(int(value), 1), MOST_EPOCHS)

    def digits(value: str) -> str:
        return bytes.fromhex(value).hex()
    ceremonies = {epoch(one["share_epoch"]): one for one in stated["ceremonies"]}
    restores = {(min(max(int(one["time"]), 0), LATEST_TIME), max(int(one["signer"]), 0),
                 epoch(one["share_epoch"]), digits(one["signature"])) for one in stated["restores"]}
    return {"format": "roulette-ceremonies", "version": 1,
            "threshold_key": digits(stated["threshold_key"]),
            "configured_epochs": sorted(set(map(epoch, stated["configured_epochs"]))),
            "ceremonies": [{"share_epoch": number, "recovery": digits(one["recovery"]),
                            "acknowledgements": list(map(digits, one["acknowledgements"])),
                            "test_signatures": list(map(digits, one["test_signatures"]))}
                           for number, one in sorted(ceremonies.items())],
            "restores": [dict(zip(("time", "signer", "share_epoch", "signature"), one))
                         for one in sorted(restores)]}


class KeyHistory:
    """Checks every signature in ceremonies.json. Raises ValueError at the first that fails."""

    def __init__(self, stated: Dict[str, Any]) -> None:
        require(stated["ceremonies"], "there is no ceremony")
        self.key = bytes.fromhex(stated["threshold_key"])
        self.lines = ["wallet output key: " + taproot_output(self.key).hex()]
        self.tests: List[Dict[str, str]] = []
        self.sessions: Set[bytes] = set()
        self.shares: Dict[int, List[bytes]] = {}
        proofs = {one["share_epoch"]: one for one in stated["ceremonies"]}
        last = max([*proofs, *stated["configured_epochs"]])
        for epoch in range(1, last + 1):
            try:
                self.add_epoch(epoch, proofs.get(epoch))
            except ValueError as error:
                raise ValueError("share epoch %d: %s" % (epoch, error))
        for receipt in stated["restores"]:
            self.add_restore(receipt)
        self.lines += ["share epochs in the signers' configurations, as the operator states: " +
                       (", ".join(map(str, stated["configured_epochs"])) or "unknown"),
                       "share epochs without a ceremony: %d" % (last - len(proofs))]
        self.results = {"verdict": "pass" if last == len(proofs) else "inconclusive",
                        "invariants": self.tests}

    def add_epoch(self, epoch: int, proof: Optional[Dict[str, Any]]) -> None:
        name = "share epoch %d" % epoch
        self.tests.append({"id": name, "status": "pass" if proof else "inconclusive"})
        if not proof:
            self.lines.append(name + ": NO CEREMONY (dealt, abandoned or left out)")
            return
        ceremony = Ceremony(bytes.fromhex(proof["recovery"]), epoch > 1)
        ceremony.check_members(list(map(bytes.fromhex, proof["acknowledgements"])))
        require(ceremony.key == self.key, "its shares belong to a different key")
        require(epoch == 1 or ceremony.session_key != self.key, "it is not a renewal")
        ceremony.check_test_signatures(list(map(bytes.fromhex, proof["test_signatures"])))
        require(ceremony.session_key not in self.sessions, "it repeats an earlier ceremony")
        self.sessions.add(ceremony.session_key)
        self.shares[epoch] = ceremony.shares
        self.lines.append("%s: %s, %d of %d" % (name, "generation" if epoch == 1 else "renewal",
                                                ceremony.t, ceremony.n))
        self.lines += ["  host key of signer-%d: %s" % (i, key.hex())
                       for i, key in enumerate(ceremony.host_keys)]

    def add_restore(self, receipt: Dict[str, Any]) -> None:
        signer, epoch, at = receipt["signer"], receipt["share_epoch"], receipt["time"]
        name = "restore of signer-%d in share epoch %d at %s" % (
            signer, epoch, time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(at)))
        require(signer < len(self.shares.get(epoch, [])), name + ": no ceremony made that share")
        message = tagged_hash("Quorum Roulette/restore receipt", b"".join([
            signer.to_bytes(4, "big"), epoch.to_bytes(4, "big"), at.to_bytes(8, "big")]))
        require(signed_by(self.shares[epoch][signer], message, bytes.fromhex(receipt["signature"])),
                name + ": the receipt is not signed with that share")
        self.tests.append({"id": name, "status": "pass"})
        self.lines.append(name)


def verify_ceremonies(archive: Archive, trusted: Optional[str], report: Report,
                      governance: Optional[str]) -> Optional[str]:
    """The fingerprint of the key that signed."""
    check_manifest(archive, report, [])
    for name in archive.files:
        if name not in (CEREMONIES, MANIFEST, ENVELOPE, PUBLIC_KEY, TIME_STAMP):
            report.find(name + " does not belong in a bundle of ceremonies")
    if governance:
        report.find("ceremonies are not under governance")
    try:
        require(archive.files[CEREMONIES][1] <= MOST_CEREMONY_BYTES, "larger than 32 MiB")
        stated = archive.json(CEREMONIES)
        if is_whole(stated["version"]) and stated["version"] > 1 and not report.findings:
            raise LaterRules("its ceremonies have format version %d: use a later "
                             "verify_bundle.py" % stated["version"])
        require(pretty(canonical_history(stated)).encode() == archive.read(CEREMONIES),
                "not in the tool's canonical format")
        history = KeyHistory(stated)
        report.key_history = history.lines
        check_time_stamp(archive, report)
        return check_envelope(archive, report, history.results, trusted)
    except Unreadable as error:
        report.find(str(error))
    except MISREAD as error:
        report.find("%s: %s" % (CEREMONIES, error))
    return None


# ---- the segments of a canary --------------------------------------------------------------------
SEGMENT_TYPE = "urn:quorum-roulette:segment:1"
MOST_LINK_BYTES = 64 << 10
VERDICTS = ("pass", "fail", "inconclusive")
SEGMENT_RESULTS = (*VERDICTS, "error", "interrupted")


def open_regular(path: str) -> Any:
    if not stat.S_ISREG(os.stat(path).st_mode):  # opening a pipe would wait for a writer
        raise OSError(errno.EINVAL, "not a regular file", path)
    return open(path, "rb")


def open_link(data: bytes, key: bytes) -> Dict[str, Any]:
    """What a link that this key signed states about its segment."""
    require(len(data) <= MOST_LINK_BYTES, "larger than 64 KiB")
    opened = open_envelope(data)
    require(not isinstance(opened, str), opened)
    payload, signatures = opened
    require([name for name, _ in signatures] == [fingerprint(key)] and
            ed25519_verify(key, pre_authentication(payload), signatures[0][1]),
            "not validly signed by " + PUBLIC_KEY)
    statement = from_json(payload)
    if text(statement, "predicateType") != SEGMENT_TYPE:
        raise LaterRules("a link is not of type %s: use a later verify_bundle.py" % SEGMENT_TYPE)
    stated, digest = statement["predicate"], text(statement["subject"][0]["digest"], "sha256")
    link = {name: max(0, integer(stated, name))
            for name in ("segment", "started", "ended", "seed", "alarms", "pruned_through")}
    link.update((name, text(stated, name))
                for name in ("chain", "previous", "run", "result", "reason", "bundle"))
    due = {"_type": "https://in-toto.io/Statement/v1", "predicateType": SEGMENT_TYPE,
           "subject": [{"name": "experiment.yaml", "digest": {"sha256": digest}}],
           "predicate": link}
    require(statement == due and link["result"] in SEGMENT_RESULTS and
            link["pruned_through"] < link["segment"], "it has an unknown key or value")
    return {**link, "hash": sha256(data).hex(), "experiment": digest}


class Canary:
    """The folder of `roulette canary`: a chain of signed links, and the bundles that they name."""

    def __init__(self, folder: str, report: Report, governance: Optional[str],
                 min_rules: int) -> None:
        self.folder, self.report = folder, report
        self.governance, self.min_rules = governance, min_rules
        self.links, self.signer, self.pruned = Spool(), "", 0

    def read(self, name: str) -> bytes:
        with open_regular(os.path.join(self.folder, name)) as file:
            return file.read(MOST_LINK_BYTES + 1)

    def names(self, folder: str) -> List[str]:
        path = os.path.join(self.folder, folder)
        return sorted(os.listdir(path)) if os.path.exists(path) else []

    def verify(self, trusted: Optional[str], head: Optional[str]) -> None:
        report, bundles = self.report, self.names("bundles")  # first: the canary may be running
        key = key_of_pem(self.read(PUBLIC_KEY).decode("latin-1")) \
            if PUBLIC_KEY in self.names("") else None
        if key is None:
            return report.find(PUBLIC_KEY + ": missing, or not an Ed25519 public key")
        self.signer = fingerprint(key)
        if trusted and trusted != self.signer:
            report.find("chain: signed by %s, but the trusted key is %s" % (self.signer, trusted))
        self.load_links(key)
        if not self.links:
            return report.find("chain: it has no valid link")
        last = self.links[-1]
        if head and not any(link["hash"] == head for link in self.links):
            report.find("chain: no link has the hash of --head: it was shortened or replaced")
        for name in (one for one in bundles if one.endswith(".tar.gz")):
            if not re.match(r"(?!0{8})[0-9]{8}\.tar\.gz\Z", name):
                report.find("bundles/%s: not the name of a segment" % name)
            elif int(name[:8]) > last["segment"] + 1:
                report.find("bundles/%s: the links up to it are missing" % name)
            elif int(name[:8]) > last["segment"]:
                report.unverified.append("bundles/%s has no link: the canary has not finished it, "
                                         "or the link was removed" % name)
        for link in self.links:
            self.check_bundle(link, last["pruned_through"])
        report.count("links of the chain", len(self.links))
        if self.pruned:
            report.unchecked.append("passed segments whose bundles were pruned: %d" % self.pruned)
        if not head:
            report.unchecked.append("that the newest segments were not removed (use --head)")
        results = collections.Counter(link["result"] for link in self.links)
        same = itertools.groupby(self.links, lambda link: link["experiment"])
        changes = ["segment %d: the experiment changed" % next(links)["segment"]
                   for _, links in same][1:]
        report.segments = ["head: " + last["hash"], *changes, "segments stated: " + ", ".join(
            "%d %s" % (results[one], one) for one in SEGMENT_RESULTS if results[one])]
        return None

    def load_links(self, key: bytes) -> None:
        for name in ("chain/" + one for one in self.names("chain") if one.endswith(".dsse.json")):
            try:
                link = open_link(self.read(name), key)
            except LaterRules:
                if not self.report.findings:
                    raise
            except MISREAD as error:
                self.report.find("%s: not a valid link: %s" % (name, error))
            else:
                for defect in self.link_defects(name, link):
                    self.report.find("%s: %s" % (name, defect))
                self.links.append(link)

    def link_defects(self, name: str, link: Dict[str, Any]) -> Iterator[str]:
        before = self.links[-1] if self.links else {"segment": 0, "hash": ""}
        if name != "chain/%08d.dsse.json" % link["segment"]:
            yield "it is the link of segment %d" % link["segment"]
        elif link["segment"] != before["segment"] + 1:
            yield "segment %d is missing before it" % (link["segment"] - 1)
        elif link["previous"] != before["hash"]:
            yield "it does not continue the link before it"
        if self.links and link["chain"] != self.links[0]["chain"]:
            yield "it belongs to another chain"
        if not link["ended"]:
            yield "it only marks the start of its segment"
        if link["result"] == "pass" and (not link["bundle"] or link["alarms"]):
            yield "it states a pass without a bundle, or despite an alarm"

    def check_bundle(self, link: Dict[str, Any], pruned_through: int) -> None:
        name, inner = "bundles/%08d.tar.gz" % link["segment"], Report(self.report.first)
        try:
            with open_regular(os.path.join(self.folder, name)) as file:
                self.check_run(link, file, inner)
        except FileNotFoundError:
            if link["result"] == "pass" and link["segment"] <= pruned_through:
                self.pruned += 1
            elif link["bundle"]:
                self.report.find(name + " is missing")
            return
        except (LaterRules, TooLarge) as error:
            self.report.unverified.append("%s: %s" % (name, error))
            return
        except FirstFinding:
            pass  # it is passed on below, with the name of the bundle
        for what in inner.findings:
            self.report.find("%s: %s" % (name, what))
        if not inner.findings:
            self.report.include(name, inner)

    def check_run(self, link: Dict[str, Any], file: Any, report: Report) -> None:
        digest = hashlib.sha256()
        for part in iter(lambda: file.read(READ_BYTES), b""):
            digest.update(part)
        if digest.hexdigest() != link["bundle"]:
            report.find("it does not match the SHA-256 in its link")
            return
        with open_archive(file, report) as archive:
            if not archive:
                return
            verdict, _ = verify_run(archive, self.signer, report, self.governance, self.min_rules)
        if report.findings:
            return
        if (archive.run, verdict.get("seed")) != (link["run"], link["seed"]):
            report.find("its link names another run or seed")
        if verdict["verdict"] != link["result"] and \
                (link["result"] in VERDICTS or verdict["verdict"] == "fail"):
            report.find("its verdict is %s, but its link states %s" % (verdict["verdict"],
                                                                       link["result"]))


# ---- the command ---------------------------------------------------------------------------------
def trusted_of(word):
    if re.match(r"SHA256:[0-9a-f]{64}\Z", word):
        return word
    with open(word, encoding="latin-1") as file:
        key = key_of_pem(file.read())
    if key is None:
        raise ValueError("not an Ed25519 public key in PEM format")
    return fingerprint(key)


def say(report, verdict, signer, trusted):
    for finding in report.findings:
        print("NOT AUTHENTIC  " + finding)
    for violation in report.violations:
        print("VIOLATION  " + violation)
    for what, count in report.counts.items():
        print("checked: %s: %d" % (what, count))
    for what in report.unchecked:
        print("not checked here: " + what)
    if report.findings:  # whatever its verdict states, the last line does not repeat it
        print("NOT AUTHENTIC: findings above: %d; do not rely on this bundle" %
              len(report.findings))
        return
    signed = "signed by the trusted key" if trusted else "consistent, signer not pinned: " + signer
    if report.key_history:
        print(signed, *report.key_history, sep="\n")
        return
    if report.segments:
        print(signed, *report.segments, sep="\n")
    else:
        say_verdict(report, verdict, signed)
    for why in report.unverified:
        print("CHECKED IN PART: " + why)
    if report.other_views is not None:
        print("CHECKED IN PART: the bundle has views of number %d, this file knows those of number "
              "%d: their names and what they say were not checked" %
              (report.other_views, VIEWS_NUMBER))


def say_verdict(report: Report, verdict: Dict[str, Any], signed: str) -> None:
    print("rules: %d" % report.rules)
    if report.rules < CURRENT_RULES or report.older_wording:
        print("written by an earlier release: its wording and its views are covered by the "
              "signature only")
    print("allowed by: " + report.allowed)
    print(signed)
    print("verdict stated: %s; %s rules violated: %d" %
          (verdict["verdict"], report.kind_of_rules, len(report.violations)))
    if report.today:
        print("under rules %d, which judged the run: %s; under today's rules %d: %s (the worse "
              "result counts)" % (report.rules, verdict["verdict"], CURRENT_RULES, report.today[0]))
        for why in report.today[1][:MOST_LISTED]:
            print("  rules %d: %s" % (CURRENT_RULES, why))


USAGE = ("usage: verify_bundle.py BUNDLE.tar [--trust SHA256:...|PUBLIC-KEY.pem] "
         "[--governance SHA256:...] [--min-rules N] [--first]\n"
         "       verify_bundle.py CANARY-FOLDER [--head SHA256] [the same options]")


def main(arguments):
    words, trust, governance, first = [], None, None, False
    arguments, min_rules, head = list(arguments), FIRST_RULES, None
    while arguments:
        word = arguments.pop(0)
        if word == "--trust" and arguments:
            trust = arguments.pop(0)
        elif word == "--governance" and arguments and \
                re.match(r"SHA256:[0-9a-f]{64}\Z", arguments[0]):
            governance = arguments.pop(0)
        elif word == "--min-rules" and arguments and re.match(r"[1-9][0-9]{0,5}\Z", arguments[0]):
            min_rules = int(arguments.pop(0))
        elif word == "--head" and arguments and re.match(r"[0-9a-f]{64}\Z", arguments[0]):
            head = arguments.pop(0)
        elif word == "--first":
            first = True
        elif word.startswith("-"):
            print(USAGE, file=sys.stderr)
            return 64
        else:
            words.append(word)
    is_canary = len(words) == 1 and os.path.isdir(words[0] + "/chain")
    if len(words) != 1 or head and not is_canary:
        print(USAGE, file=sys.stderr)
        return 64
    report = Report(first)
    try:
        trusted = trusted_of(trust) if trust is not None else None
    except (OSError, ValueError) as error:
        print("--trust %s: %s" % (trust, error), file=sys.stderr)
        return 64
    verdict = signer = None
    try:
        if is_canary:
            canary = Canary(words[0], report, governance, min_rules)
            canary.verify(trusted, head)
            signer = canary.signer
        else:
            with open(words[0], "rb") as file:
                why = no_archive(file)
                if why:
                    print("%s: %s" % (words[0], why), file=sys.stderr)
                    return 2
                verdict, signer = verify(file, trusted, first, report, governance, min_rules)
    except FirstFinding:
        pass
    except (LaterRules, TooLarge) as error:
        print("%s: not verified: %s" % (words[0], error), file=sys.stderr)
        return 2
    except ScratchError as error:
        print("%s: not verified: cannot use a temporary file (%s): set TMPDIR to a folder with "
              "free space of three times the uncompressed bundle" % (words[0], error),
              file=sys.stderr)
        return 70
    except IsADirectoryError:
        print(words[0] + ": this is a folder: create a bundle from it with `roulette "
              "bundle`", file=sys.stderr)
        return 2
    except OSError as error:
        print("%s: %s" % (error.filename or words[0], error.strerror), file=sys.stderr)
        return 2
    code = 1 if report.findings else 2 if report.other_views or report.unverified else 0
    try:
        if sys.stdout is None:
            raise OSError(errno.EBADF, "it is closed")
        say(report, verdict, signer, trusted)
        sys.stdout.flush()
    except OSError as error:  # a full disk or a closed pipe: a report that nobody got is no pass
        print("verify_bundle.py: stdout cannot be written (%s); the result was not printed" %
              error.strerror, file=sys.stderr)
        return code or 70
    return code


class VisibleText:
    """A stream that prints control and bidirectional characters as escapes, as `roulette` does."""
    ACTIVE = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e"
                        r"\u2066-\u2069]")

    def __init__(self, stream):
        self.stream = stream
        self.flush = stream.flush

    def write(self, text):
        return self.stream.write(self.ACTIVE.sub(lambda found: "\\u%04x" % ord(found[0]), text))


def run(arguments):
    """Whatever goes wrong in here says nothing of the bundle, so it is never 1."""
    try:
        for stream in (sys.stdout, sys.stderr):
            if stream is not None:
                stream.reconfigure(errors="backslashreplace")
        sys.stdout, sys.stderr = (one and VisibleText(one) for one in (sys.stdout, sys.stderr))
        return main(arguments)
    except Exception:  # pylint: disable=broad-except
        try:
            traceback.print_exc()
        except OSError:
            pass  # there is nobody left to tell
        return 70


if __name__ == "__main__":
    gc.set_threshold(50_000)  # records have no cycles, so frequent searches for them find nothing
    CODE = run(sys.argv[1:])
    os._exit(CODE)  # else Python tries again to write what could not be written, and ends with 120
