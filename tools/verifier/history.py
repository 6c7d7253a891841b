"""What the records of every run have: their digests, their ends, and the clients' requests."""
import re
from typing import Callable, Iterator, Tuple

from .archive import Archive, is_dropping
from .findings import Unreadable
from .manifest import AUDIT
from .record_fields import Record, integer, text
from .scratch import Table

Violation = Tuple[str, str]  # the claim, and a line that says what violates it
GETS = ("poll", "resolve")
SESSIONS_RECORD = "state/sessions.ndjson"  # only with a tap at a member of a quorum


def check_journal(archive: Archive) -> None:
    """The run wrote the SHA-256 of each record into journal.json when it ended."""
    journal = archive.json("journal.json")
    if journal["format"] != "roulette-run" or journal["version"] not in (2, 3, 4):
        raise Unreadable("journal.json: not roulette-run of version 2 to 4")
    for name, digest in journal["records"].items():
        if name not in archive.files and not is_dropping(name):
            raise Unreadable("journal.json: it lists %s, which is missing" % name)
        if not is_dropping(name) and archive.sha256(name) != digest:
            raise Unreadable("journal.json: %s was changed after the run" % name)
    for name in archive.files:
        if (name.startswith("state/") or name in ("environment.json", AUDIT)) and \
                name not in journal["records"]:
            raise Unreadable("journal.json: %s was added after the run" % name)


def counted_records(archive: Archive, name: str, format_: str) -> Iterator[Record]:
    """Of a file whose last line says how many records it has."""
    count, stated = 0, None
    for record in archive.records(name, format_):
        if stated is not None:
            raise ValueError("a line after the end record")
        if record["record"] == "end":
            stated = integer(record, "records")
        else:
            count += 1
            yield record
    if stated != count:
        raise ValueError("its record count does not match its end record")


def history(archive: Archive) -> Iterator[Record]:
    """Each `key` line, and each `answer` or `no_answer` with the `key` and `intent` it is for."""
    keys: Table[str, None] = Table()
    requests: Table[int, Tuple[str, ...]] = Table()  # empty once it has its outcome
    outcomes, stated = 0, None
    for record in archive.records("history.ndjson", "roulette-history", 2):
        kind = record["type"]
        if stated is not None:
            raise ValueError("a line after the end record")
        if kind == "key":
            if not keys.add(text(record, "key")):
                raise ValueError("a key that was used before")
            yield record
        elif kind == "invoke":
            if record["key"] not in keys or integer(record, "op") in requests:
                raise ValueError("op %d is repeated or has no key" % record["op"])
            requests[record["op"]] = (record["key"], text(record, "intent"))
        elif kind in ("answer", "no_answer"):
            if not requests[record["op"]]:
                raise ValueError("op %d was answered before" % record["op"])
            record["key"], record["intent"] = requests[record["op"]]
            requests[record["op"]], outcomes = (), outcomes + 1
            yield record
        elif kind == "end":
            stated = (record["keys"], record["ops"])
        elif kind not in ("client", "skipped", "behind"):
            raise ValueError("unknown type " + kind)
    if stated != (len(keys), len(requests)) or outcomes != len(requests):
        raise ValueError("the counts in its end record do not match its contents")


def member_nonces_unique(archive: Archive, quorum: Record, claim: str,
                         is_requested: Callable[[str], bool]) -> Iterator[Violation]:
    """No nonce is in the sessions of two requested keys. A session's first line has its key."""
    if not quorum.get("nonce_field") or SESSIONS_RECORD not in archive.files:
        return
    first: Table[str, str] = Table()  # the key, by nonce
    session, key = None, ""
    for line in counted_records(archive, SESSIONS_RECORD, "roulette-sessions"):
        if line["record"] != "limit" and line["session"] != session:
            session, key = integer(line, "session"), line.get("key", "")
        for nonce in line.get("nonces", []):
            if is_requested(key) and first.setdefault(nonce, key) != key:
                yield claim, "%s: %s: member-nonce-reused" % (claim, archive.where)


def big_amount(record: Record, name: str) -> int:
    """An amount of any size, which is written as a string."""
    if not re.fullmatch(r"0|[1-9][0-9]{0,99}", text(record, name)):
        raise ValueError("%s is not an amount" % name)
    return int(record[name])
