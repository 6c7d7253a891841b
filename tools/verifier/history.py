"""The clients' requests and their outcomes, as history.ndjson records them."""
import re
from typing import Optional, Tuple, cast

from .record_fields import GETS, integer, text
from .record_types import Record


class Request:
    """A line `invoke` of the history, and its outcome."""

    def __init__(self, where: str, record: Record) -> None:
        self.where, self.number = where, integer(record, "op")
        self.invoked, self.key = integer(record, "t_us"), text(record, "key")
        self.coordinator, self.intent = text(record, "coordinator"), text(record, "intent")
        if self.intent not in GETS | {"new", "retry", "duplicate", "conflict"}:
            raise ValueError("unknown intent " + self.intent)
        self.ended = cast(int, None)  # until end(); a history that leaves it so is not judged
        self.status: Optional[int] = None
        self.id = self.state = self.txid = self.problem = self.told = ""
        self.not_sent = False
        self.answer_where = ""

    def end(self, where: str, record: Record) -> None:
        if self.answer_where:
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
    def ok(self) -> bool:
        return self.status is not None and 200 <= self.status < 300


def big_amount(record: Record, name: str) -> int:
    """An amount of any size, which is written as a string."""
    if not re.fullmatch(r"0|[1-9][0-9]{0,99}", text(record, name)):
        raise ValueError("%s is not an amount" % name)
    return int(record[name])


def order_amount(record: Record) -> int:
    """An order on a chain with a driver has no satoshi."""
    if "amount" in record and "amount_sat" not in record:
        return big_amount(record, "amount")
    return integer(record, "amount_sat")


class Operation(Request):
    def __init__(self, where: str, record: Record) -> None:
        super().__init__(where, record)
        self.payload: Optional[Tuple[str, str, int]] = None
        if self.intent not in GETS:
            self.payload = (text(record, "account"), text(record, "address"), order_amount(record))
