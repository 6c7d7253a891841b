"""Loads the records of a run on the built-in cluster. A defect is noted with its source."""
import collections
import copy
import functools
import operator
import re
from typing import Any, Dict, List, Optional, Tuple

from .archive import from_json, is_dropping
from .bip340_ecdsa import Curve, taproot_output
from .bitcoin import REGTEST_GENESIS, Block, Transaction, parse_transaction, script_of_address
from .curves import decompress, lift_x
from .ecdsa_events import INTERACTIVE_EVENTS, as_failed_check, validate_round
from .findings import MISREAD, Unreadable
from .formats import CURRENT_RULES, RECORDED_UNDER
from .hashes import hash160, sha256
from .history import Operation, order_amount
from .manifest import AUDIT
from .record_access import FAILED_STEPS, SameLines, recorded_under
from .record_fields import integer, text
from .record_types import Fault, Record
from .scratch import Groups, Sorted, Spool, Table, as_key, remembered

EVENTS_KEPT = {"share_released", "share_received", "session_opened", "aggregated", "broadcast",
               "broadcast_result", "signed_applied", "answered", "signer_quarantined",
               "node_height", "fault", "exited", "up", "seeds_made", "round_computed",
               "check_failed", "signer_refused"}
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
Key = collections.namedtuple("Key", "key script amount account address where replaces")
Paid = collections.namedtuple("Paid", "txid vout amount height where")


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
    MORE_EVENTS: Tuple[str, ...] = ()
    script_of = staticmethod(script_of_address)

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
                    key = Key(text(record, "key"), self.script_of(record["address"]),
                              order_amount(record), text(record, "account"),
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

    def check_history_end(self, ended: Optional[Tuple[int, int]]) -> None:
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
                elif kind in FAILED_STEPS:
                    defect = "the tool could not carry out a step of a fault (%s)" % kind
                elif kind not in EVENTS and kind not in self.MORE_EVENTS:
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
            raise Unreadable("journal.json: not roulette-run of version 2 to 4")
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
    def ordered(self) -> Table[bytes, str]:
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
    def wallet_spends(self) -> Spool[Transaction]:
        return Spool(filter(self.spends_wallet, self.chain.order))

    @remembered
    def by_time(self, kind: str) -> Sorted[Record]:
        return Sorted(self.events[kind], operator.itemgetter("t_us"))

    @remembered
    def by_fault(self) -> Groups[object, Record]:
        return Groups((as_key(event.get("fault_id")), event) for event in self.events["fault"])

    def moments(self, fault: Fault, moment: str) -> List[int]:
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
