"""Collections that move to disk as they grow.

They store copies: a changed item must be stored again. Small ones never touch the disk.
"""
import array
import bisect
import heapq
import itertools
import marshal
import math
import operator
import os
import pickle
import tempfile
from typing import (Any, BinaryIO, Callable, Dict, Generic, Iterable, Iterator, List, Optional,
                    Tuple, TypeVar, cast, overload)

from .record_types import Span

PAGE_BYTES = 16 << 10  # that a Spool keeps in memory
TABLE_BYTES = 256 << 10  # that a Table keeps in memory
SORT_BYTES = 4 << 20  # that are sorted at a time
MERGE_WAYS = 32  # sorted runs of equal size that become one
ITEM_BYTES = 64  # what an item counts beyond its encoding
BATCH_ROWS = 32  # of a Table that are read together
FILTER_BITS = 1 << 22
DATABASE_CACHE_KIB = 16 << 10
ABSENT: Any = object()  # in place of a value of any type
first_of = operator.itemgetter(0)
T = TypeVar("T")
K = TypeVar("K")
V = TypeVar("V")
Method = TypeVar("Method", bound=Callable[..., object])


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

    def query(self, statement: str, *values: object) -> List[Any]:
        try:
            return cast("List[Any]", self.cursor.execute(statement, values).fetchall())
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


class Spool(Stored, Generic[T]):
    """A list. A slice of it is an iterator."""

    def __init__(self, items: Iterable[T] = ()) -> None:
        self.starts = array.array("q", [0])  # the index of each page's first item
        self.last_page: List[bytes] = []
        self.recent: Dict[int, List[bytes]] = {}
        self.extend(items)

    def extend(self, items: Iterable[T]) -> "Spool[T]":
        for item in items:
            self.append(item)
        return self

    __iadd__ = extend

    def append(self, item: T) -> None:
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

    def part(self, start: int, stop: int) -> Iterator[T]:
        while start < stop:
            number = bisect.bisect_right(self.starts, start) - 1
            items = self.page(number)[start - self.starts[number]:stop - self.starts[number]]
            yield from map(thaw, items)
            start += len(items)

    def __iter__(self) -> Iterator[T]:
        return self.part(0, self.length)

    @overload
    def __getitem__(self, index: int) -> T: ...
    @overload
    def __getitem__(self, index: slice) -> Iterator[T]: ...

    def __getitem__(self, index: Any) -> Any:
        index = range(self.length)[index]
        if isinstance(index, range):
            return self.part(index.start, index.stop)
        number = bisect.bisect_right(self.starts, index) - 1
        return thaw(self.page(number)[index - self.starts[number]])


class Sorted(Spool[T]):
    """What sorted() returns, by an external merge sort, with searches by key."""

    def __init__(self, items: Iterable[T], key: Callable[[T], Any] = lambda one: one) -> None:
        super().__init__()
        self.keys: Spool[Any] = Spool()
        runs: List[Spool[Tuple[Any, bytes]]] = []
        levels: List[int] = []
        run, size = [], 0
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

    def count_below(self, value: float, search: Callable[..., int] = bisect.bisect_left) -> int:
        page, starts = search(self.marks, value), self.keys.starts
        return search(self.keys, value, starts[page], starts[page] + len(self.keys.page(page)))

    def count_up_to(self, value: float) -> int:
        return self.count_below(value, bisect.bisect_right)

    def count_between(self, least: float, most: float) -> int:
        return max(0, self.count_up_to(most) - self.count_below(least))

    def between(self, least: float, most: float) -> Iterator[T]:
        return self.part(self.count_below(least), self.count_up_to(most))


class Table(Stored, Generic[K, V]):
    """A dict in the order of insertion, or a set. Keys are compared in full, not by their hash."""

    def __init__(self, items: Iterable[Tuple[K, V]] = ()) -> None:
        self.recent: Dict[K, Tuple[int, V]] = {}  # key -> place, value
        self.unwritten: Dict[int, Tuple[int, int, bytes]] = {}  # by place
        self.reads: Dict[int, int] = {}  # recent reads of single rows, by batch
        for key, value in items:
            self[key] = value

    @classmethod
    def of(cls, keys: Iterable[K]) -> "Table[K, V]":
        return cls(cast("Iterable[Tuple[K, V]]", ((key, None) for key in keys)))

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
        return map(operator.itemgetter(1), self.items())

    def __iter__(self) -> Iterator[K]:
        return map(first_of, self.items())


class Groups(Generic[K, V]):
    """The values of each key, in their order. An unknown key has none."""

    def __init__(self, items: Iterable[Tuple[K, V]]) -> None:
        self.firsts: Table[K, Tuple[int, Any]] = Table()  # the count, and the first value if any
        self.others: Table[Tuple[K, int], V] = Table()
        for key, value in items:
            count, first = self.firsts.get(key, (0, value))
            self.firsts[key] = (count + 1, first)
            if count:
                self.others[key, count] = value

    def group(self, key: K, count: int, first: V) -> List[V]:
        return [self.others[key, i] if i else first for i in range(count)]

    def __getitem__(self, key: K) -> List[V]:
        return self.group(key, *self.firsts.get(key, (0, None)))

    def items(self) -> Iterator[Tuple[K, List[V]]]:
        return ((key, self.group(key, *found)) for key, found in self.firsts.items())


def as_key(value: object) -> object:
    """Any JSON value as the key of an index. Compare what the index returns with the value."""
    return None if isinstance(value, (list, dict)) else value


def remembered(method: Method) -> Method:
    """Calls a method once for each object and arguments. The results end with the object."""
    def recall(self: object, *arguments: object) -> object:
        results = vars(self).setdefault("results", {})
        if (method, arguments) not in results:
            results[method, arguments] = method(self, *arguments)
        return results[method, arguments]
    return cast(Method, recall)


def latest_end(spans: Iterable[Span]) -> Callable[[float], float]:
    """A function of a time: the latest end of the spans that have started by then."""
    ordered = Sorted(spans, first_of)
    ends = Spool(itertools.accumulate((end for _, end in ordered), max, initial=-math.inf))
    return lambda at: ends[ordered.count_up_to(at)]


def earliest_end(spans: Iterable[Span]) -> Callable[[float], float]:
    """A function of a time: the earliest end of the spans that start then or later."""
    mirrored = latest_end((-start, -end) for start, end in spans)
    return lambda at: -mirrored(-at)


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
