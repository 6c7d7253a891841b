"""How much an archive may hold, and how far a compressed one may expand."""
from typing import Protocol

READ_BYTES = 1 << 20
MOST_FILES = 100_000
MOST_WHOLE_BYTES = 256 << 20  # of all files that are read in one piece
OUR_GZIP = bytes.fromhex("1f8b0800000000000003")
EXPANDS_TOO_FAR = "it expands to more than 100 times its size plus 64 MiB"


class Readable(Protocol):
    """An open file, or a file within an archive."""

    def seek(self, __at: int, __whence: int = ...) -> int: ...
    def read(self, __most: int = ...) -> bytes: ...


def most_expanded(stored: int) -> int:
    return (64 << 20) + 100 * stored


def is_compressed(file: Readable) -> bool:
    file.seek(0)
    begin = file.read(len(OUR_GZIP))
    file.seek(0)
    return begin == OUR_GZIP or \
        begin[:2] == OUR_GZIP[:2] and str(getattr(file, "name", "")).endswith((".gz", ".tgz"))
