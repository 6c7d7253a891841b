"""Verifies many signatures on two cores."""
import contextlib
import mmap
import os
import pickle
from typing import Any, BinaryIO, Callable, Iterable, Iterator

from .scratch import Spool, scratch_file

WINDOW = 6  # bits; a table of 43 * 63 points makes one product 43 additions and no doubling
WIDE_WINDOW = 9  # 29 additions, for a table of five times the size
MANY_SIGNATURES = 2000  # from here on, the larger tables and a second process save time
PENDING, VALID, INVALID = range(3)


class SignatureBatch:
    """Calls `verifies(*item, window)` for each item. Within `with`, a child process works forwards
    from the first item. results() works backwards until the two meet, so it is complete even if
    the child fails or never starts."""

    def __init__(self, verifies: Callable[..., bool], items: Spool[Any]) -> None:
        self.verifies, self.items, self.child = verifies, items, 0
        self.window = WIDE_WINDOW if len(items) >= MANY_SIGNATURES else WINDOW
        self.states = mmap.mmap(-1, len(items) + 1)  # shared; the last byte stops the child

    def __enter__(self) -> "SignatureBatch":
        if len(self.items) >= MANY_SIGNATURES and hasattr(os, "fork"):
            with scratch_file(map(pickle.dumps, self.items)) as file:  # SQLite cannot cross a fork
                self.start_child(file)
        return self

    def start_child(self, file: BinaryIO) -> None:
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

    def __exit__(self, *_: object) -> None:
        self.states[-1] = 1
        if self.child:
            with contextlib.suppress(ChildProcessError):  # if SIGCHLD is ignored
                os.waitpid(self.child, 0)

    def settle(self, i: int, item: Iterable[object]) -> None:
        self.states[i] = VALID if self.verifies(*item, self.window) else INVALID

    def results(self) -> Iterator[bool]:
        for i in reversed(range(len(self.items))):
            if self.states[i] == PENDING:
                self.settle(i, self.items[i])
        return (self.states[i] == VALID for i in range(len(self.items)))
