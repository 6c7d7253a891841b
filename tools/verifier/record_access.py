"""What reading a run's records needs besides their own classes."""
from .archive import Archive
from .findings import MISREAD, Unreadable
from .formats import CURRENT_RULES, RECORDED_UNDER
from .record_types import Record
from .scratch import Spool

# After such an event of the tool, a victim's records or token may be in any state.
FAILED_STEPS = {"keep_records_failed", "take_records_failed", "token_fault_failed",
                "token_return_failed"}


def only(record: Record, *names: str) -> Record:
    return {name: record[name] for name in names if name in record}


def recorded_under(archive: Archive) -> int:
    """The oldest rules that may judge these records: older records lack what later rules read."""
    try:
        return RECORDED_UNDER[archive.json("journal.json")["version"]]
    except (Unreadable, *MISREAD):
        return CURRENT_RULES


class SameLines:
    """The records of one file, as those of another file with the same bytes."""

    def __init__(self, records: Spool[Record], file: str) -> None:
        self.records, self.file = records, file

    def __len__(self) -> int:
        return len(self.records)

    def __getitem__(self, index: int) -> Record:
        record = self.records[index]
        return {**record, "where": "%s:%s" % (self.file, record["where"].rpartition(":")[2])}
