"""A dict that moves to disk as it grows, so that memory stays bounded, and temporary files.

It stores copies: a changed item must be stored again. A small one never touches the disk.
"""
import itertools
import marshal
import os
import pickle
import tempfile
from typing import (Any, BinaryIO, Callable, Dict, Generic, Iterable, Iterator, List, Optional,
                    Tuple, TypeVar, cast, overload)

TABLE_BYTES = 2 << 20  # that a Table keeps in memory
ITEM_BYTES = 64  # what an item counts beyond its encoding
BATCH_ROWS = 32  # of a Table that are read together
FILTER_BITS = 1 << 22
DATABASE_CACHE_KIB = 16 << 10
ABSENT: Any = object()  # in place of a value of any type
K = TypeVar("K")
V = TypeVar("V")


class ScratchError(Exception):
    """A temporary file cannot be used. This says nothing about the bundle."""


class Scratch:
    """A temporary database. SQLite unlinks its file on opening it, so no exit leaves it behind."""

    def __init__(self) -> None:
        self.cursor: Any = None  # of sqlite3, which is imported late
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

    def query(self, statement: str, *values: object, rows: Any = None) -> List[Any]:
        """With `rows`, it runs the statement once for each of them."""
        try:
            done = self.cursor.execute(statement, values) if rows is None else \
                self.cursor.executemany(statement, rows)
            return cast("List[Any]", done.fetchall())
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


class Table(Generic[K, V]):
    """A dict in the order of insertion, or a set. Keys are compared in full, not by their hash."""
    scratch, table, length, held_bytes = Scratch(), "", 0, 0

    def __init__(self) -> None:
        self.recent: Dict[K, Tuple[int, V]] = {}  # key -> place, value
        self.unwritten: Dict[int, Tuple[int, int, bytes]] = {}  # by place
        self.reads: Dict[int, int] = {}  # recent reads of single rows, by batch

    def __len__(self) -> int:
        return self.length

    def __del__(self) -> None:
        if self.table:
            self.scratch.unused.append(self.table)

    def flush(self) -> None:
        if not self.table:
            self.table = self.scratch.new_table()
            self.scratch.query("CREATE INDEX {0}_hash ON {0} (hash)".format(self.table))
            self.select = "SELECT place, data FROM %s WHERE hash = ?" % self.table
            self.written = bytearray(FILTER_BITS // 8)  # saves most searches for an absent key
        for _, hash_, _ in self.unwritten.values():
            self.written[hash_ % FILTER_BITS >> 3] |= 1 << (hash_ & 7)
        self.scratch.query("REPLACE INTO %s VALUES (?, ?, ?)" % self.table,
                           rows=self.unwritten.values())
        self.recent, self.unwritten, self.reads, self.held_bytes = {}, {}, {}, 0

    def find(self, key: K) -> Tuple[int, V]:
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

    def put(self, place: int, key: K, value: Any) -> None:
        data = freeze((key, value))
        self.recent[key], self.unwritten[place] = (place, value), (place, hash(key), data)
        self.held_bytes += len(data) + ITEM_BYTES
        self.length += place == self.length

    def __setitem__(self, key: K, value: V) -> None:
        self.put(self.find(key)[0], key, value)

    def setdefault(self, key: K, default: V) -> V:
        place, value = self.find(key)
        if value is not ABSENT:
            return value
        self.put(place, key, default)
        return default

    def add(self, key: K) -> bool:
        """Whether it is new."""
        place, value = self.find(key)
        if value is ABSENT:
            self.put(place, key, None)
        return value is ABSENT

    @overload
    def get(self, key: K) -> Optional[V]: ...
    @overload
    def get(self, key: K, default: V) -> V: ...

    def get(self, key: K, default: Optional[V] = None) -> Optional[V]:
        value = self.find(key)[1]
        return default if value is ABSENT else value

    def __getitem__(self, key: K) -> V:
        value = self.find(key)[1]
        if value is ABSENT:
            raise KeyError(key)
        return value

    def __contains__(self, key: K) -> bool:
        return self.find(key)[1] is not ABSENT

    def items(self) -> Iterator[Tuple[K, V]]:
        if not self.table:
            yield from (thaw(data) for _, _, data in self.unwritten.values())
            return
        self.flush()
        for start in range(0, self.length, BATCH_ROWS):
            for _, data in self.batch(start):
                yield thaw(data)

    def values(self) -> Iterator[V]:
        return (value for _, value in self.items())

    def __iter__(self) -> Iterator[K]:
        return (key for key, _ in self.items())


def scratch_file(parts: Iterable[bytes]) -> BinaryIO:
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
