"""Opens a bundle that may be compressed with gzip."""
import contextlib
import os
import zlib
from typing import Iterator, Optional

from .archive import CUT_SHORT, Archive
from .archive_limits import EXPANDS_TOO_FAR, READ_BYTES, Readable, is_compressed, most_expanded
from .findings import Unreadable
from .report import Report, TooLarge
from .scratch import scratch_file


def expand(file: Readable, allowance: int) -> Iterator[bytes]:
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
def open_archive(file: Readable, report: Report) -> Iterator[Optional[Archive]]:
    """The archive in a plain or compressed file; None after a finding."""
    allowance = most_expanded(file.seek(0, os.SEEK_END))
    with contextlib.ExitStack() as stack:
        try:
            if is_compressed(file):
                file = stack.enter_context(scratch_file(expand(file, allowance)))
            archive: Optional[Archive] = Archive(file, report, allowance)
        except Unreadable as error:
            report.find(str(error))
            archive = None
        yield archive if archive and archive.whole else None
