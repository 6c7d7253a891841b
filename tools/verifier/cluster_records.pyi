"""The types of what the typed modules use from cluster_records.py."""
from typing import Any, Callable, Dict, Iterator, List, NamedTuple, Optional, Set, Tuple

from .archive import Archive
from .bip340_ecdsa import Curve
from .record_types import Fault, Record
from .scratch import Sorted, Spool, Table


class Key(NamedTuple):
    key: str
    script: bytes
    amount: int
    account: str
    address: str
    where: str
    replaces: str


class Journal:
    signer: str
    records: Spool[Record]
    def holds(self, length: int, head: str) -> bool: ...


class Replica:
    ...


class Run:
    archive: Archive
    rules: int
    recorded_under: int
    defects: Dict[str, List[str]]
    scheme: str
    interactive: bool
    ecdsa: bool
    threshold: int
    signers: int
    patience_us: int
    spawned: Set[str]
    coordinators: Set[str]
    client: Optional[Tuple[str, str, bytes]]
    keys: Table[str, Any]  # each workload declares its own values, here and in the next line
    operations: Table[int, Any]
    faults: Spool[Fault]
    events: Dict[str, Spool[Record]]
    journals: Dict[str, Journal]
    reference: Optional[Replica]
    curve: Curve
    journal: Record
    interrupted: bool
    script_of: Callable[[str], bytes]
    def load(self, *sources: Tuple[str, Callable[[], None]]) -> None: ...
    def witnesses(self) -> Set[str]: ...
    def end_operation(self, where: str, record: Record) -> None: ...
    def load_history(self) -> None: ...
    def check_history_end(self, ended: Optional[Tuple[int, int]]) -> None: ...
    def load_faults(self) -> None: ...
    def load_events(self) -> None: ...
    def keep(self, where: str, kind: str, event: Record) -> None: ...
    def load_journal_json(self) -> None: ...
    def ordered(self) -> Table[bytes, str]: ...
    def by_time(self, kind: str) -> Sorted[Record]: ...
    def moments(self, fault: Fault, moment: str) -> List[int]: ...
    def signed_commands(self, replica: Replica) -> Iterator[Record]: ...
