"""What every run on a user's own system has: parts, taps and faults."""
import collections
import itertools
import math
import re
from typing import Callable, Dict, Iterator, List, Optional, Set, Tuple

from .archive import Archive
from .cluster_records import Run
from .deadlines import deadlines_of
from .fault_proofs import (BUILD_SWITCHES, CHAIN_FAULTS, CLIENT_FAULTS, ERROR_ANSWERS, NEAR_US,
                           NETWORK_FAULTS, OVERDRAW_ORDERS, POD_REMOVALS, PROCEDURE_FAULTS,
                           PROXY_STATUSES, chain_unproven, gone_at, keeps_running, network_unproven,
                           power_was_lost, procedure_unproven, ready_at, stays_down,
                           switch_unproven, takes_nothing_down)
from .findings import Unreadable
from .formats import CLAIM_RULES, FIRST_RULES, NONCE_RULES
from .history import Request
from .record_access import recorded_under
from .record_fields import GETS, integer, text
from .record_types import Fault, Record, Terms
from .scratch import Groups, Sorted, Spool, Table, as_key, first_of, remembered

PARTS_RECORD = "state/parts.ndjson"  # only if it has a line
OBSERVED_RECORD = "state/observed.ndjson"  # only with `observe: true`, which slows the parts down
CALL_POINT = re.compile(r"[a-z][a-z0-9-]*\.(fsync|rename|send)(\(.+\))?\.(before|after)\Z")
FOREVER = math.inf
LATEST_AFTER_POINT_US = 4_000_000  # by then the sender may have given up on what was held


class OwnSystem(Run):
    """What every run on a user's system has: parts, taps and faults. A doubt leaves no pass."""
    RECORDS = {"state/taps.ndjson", PARTS_RECORD, OBSERVED_RECORD}
    ENVIRONMENT = {"format", "parts", "taps", "terms", "version"}
    MORE_EVENTS = ("untapped",)  # only an exploration reads it
    doubts: Spool[str]
    messages: Spool[Tuple[str, bool, List[str], int]]  # held: tap, whether an answer, names, time
    losses: Table[Tuple[str, str, Optional[int]], None]  # fate, tap, time
    broadcasts: Spool[str]
    part_records: Spool[Record]
    parts: Dict[str, Record]
    phases: Dict[str, int]
    pauses: List[Tuple[int, int]]
    overdue: List[str]
    not_back: List[str]
    late_by_stalls: List[str]

    def __init__(self, archive: Archive, rules: int) -> None:
        self.archive, self.defects = archive, collections.defaultdict(list)
        self.rules, self.recorded_under = rules, recorded_under(archive)
        self.coordinators, self.spawned, self.signers = set(), set(), 0
        self.scheme, self.interactive = "none", False
        self.client, self.keys, self.operations, self.faults = None, Table(), Table(), Spool()
        self.events, self.interrupted = collections.defaultdict(Spool), False
        self.doubts, self.proven, self.whole = Spool(), 0, False
        self.terms: Terms = archive.json("environment.json")["terms"]
        self.sequence = self.terms.get("sequence")
        self.optional = self.sequence["optional"] is True if self.sequence else False
        self.messages, self.losses, self.broadcasts = Spool(), Table(), Spool()
        self.part_records = Spool()
        self.phases, self.pauses = {}, []  # when each began; when the machine did not run
        self.end, self.last_fault, self.last_return = 0, -1, 0
        self.overdue, self.not_back, self.late_by_stalls = [], [], []  # parts
        self.claims: Dict[str, str] = {}  # see Report.claims
        self.unread_broadcasts = 0

    def claim(self, name: str, state: str) -> None:
        """The state that verdict.json must give a claim. Rules before 4 have none."""
        if self.rules < CLAIM_RULES:
            return
        self.claims[name] = state
        if state == "open":
            self.doubts.append("the claim %s is open" % name)

    def load_all(self, *of_workload: Tuple[str, Callable[[], None]]) -> None:
        self.load(*of_workload, ("faults", self.load_faults), ("events", self.load_events),
                  ("taps", self.load_taps), ("parts", self.load_parts))
        self.whole = not any(self.defects.values())
        self.load(("journal.json", self.load_journal_json))

    def witnesses(self) -> Set[str]:
        return {"tool-0"}

    def keep(self, where: str, kind: str, event: Record) -> None:
        if kind == "phase":
            self.phases.setdefault(event["name"], event["t_us"])
            self.pauses += [(integer(one, "from_us"), integer(one, "to_us"))
                            for one in event.get("machine_paused") or []]
            if event.get("series_full") is True:
                self.claim("all-earlier-runs-compared", "waived")
            if event.get("own_cores") is True and "signing" in self.terms:
                self.claim("starvation-ruled-out", "waived")
        super().keep(where, kind, event)

    def begin_judging(self) -> bool:
        """False if a record is damaged: an answer that is missing could have been any."""
        if "settle" not in self.phases:
            self.doubts.append("events.ndjson ends before the run did")
        self.doubts += [defect for defects in self.defects.values() for defect in defects]
        return self.whole

    def ended(self, name: str, format_: str) -> Iterator[Tuple[str, Record]]:
        """Its records, whose number the last one tells."""
        records = Spool(self.archive.records(name, format_))
        if not records or records[-1][1].get("record") != "end" or \
                records[-1][1].get("records") != len(records) - 1:
            raise Unreadable(name + ": its record count does not match its end record")
        return records[:-1]

    def load_taps(self) -> None:
        ran = self.archive.json("environment.json")
        known, self.parts = ran["taps"], ran["parts"]
        for name, part in ran["parts"].items():
            if not {"pid", "executable"} <= set(part) and "found" not in part:
                raise Unreadable("environment.json does not say which process %s was" % name)
        for where, record in self.ended("state/taps.ndjson", "roulette-taps"):
            if record["record"] != "message" or record["tap"] not in known or \
                    type(record["answer"]) is not bool:
                raise Unreadable(where + ": not a valid tap message")
            if text(record, "fate") == "held":
                self.messages.append((record["tap"], record["answer"],
                                      text(record, "method").split(","), integer(record, "t_us")))
            self.broadcasts += record.get("transactions") or []
            self.unread_broadcasts += record.get("transactions_omitted") is True
            if record["fate"] in ("lost", "replaced"):
                self.losses.add((record["fate"], record["tap"], integer(record, "t_us")))

    def load_parts(self) -> None:
        present = PARTS_RECORD in self.archive.files
        for where, record in self.ended(PARTS_RECORD, "roulette-parts") if present else []:
            if record["record"] in ("restart-call", "restart-limit", "not-intercepted"):
                continue  # an exploration plans from these
            if record["record"] not in ("call", "copied", "wiped", "rolled-back", "died"):
                raise Unreadable(where + ": not a valid record of a part")
            text(record, "part")
            integer(record, "t_us")
            self.part_records.append(record)
            if record["record"] == "died":
                self.claim("only-planned-exits", "waived")

    # ---- faults ----
    @remembered
    def fired(self) -> Spool[Fault]:
        return Spool(fault for fault in self.faults if fault["fired"] is True)

    def unproven(self, fault: Fault) -> str:
        """Why no record shows it: nobody but its parent learns how a process died, so it was there,
        was struck and is gone; at a message only when a tap held that message for it."""
        if fault["fired"] is not True:
            return "it did not fire"
        proof, point = fault.get("proof"), fault["point"]
        if not isinstance(proof, dict) or proof.get("send_result") != 0:
            return "no signal was sent to its target"
        sent, gone = integer(proof, "sent_us"), proof.get("reaped_us")
        paused = fault["signal"] == "SIGSTOP"
        if paused and not (proof.get("stopped") is True and
                           (proof.get("continued") is True or fault["recover"] == "none")):
            return "its target did not pause and resume"
        if fault["signal"] == "delay":
            given = fault.get("parameters")
            asked = given.get("delay_ms") if isinstance(given, dict) else None
            held_us = (fault.get("ready_us") or 0) - sent
            if type(asked) is not int or asked < 1 or held_us < asked * 1000:
                return "its message was not delayed for the stated time"
        elif fault["signal"] == "overtake":
            if not self.shows_overtaking(fault):
                return "no later operation had the time to overtake its message"
        elif fault["signal"] in CHAIN_FAULTS:
            if chain_unproven(fault):
                return chain_unproven(fault)
            if fault["signal"] == "confirm" and not self.precedes_restart(fault):
                return "the victim of the fault before it was not down"
        elif fault["signal"] in NETWORK_FAULTS:
            if network_unproven(fault):
                return network_unproven(fault)
        elif fault["signal"] in PROCEDURE_FAULTS:
            if procedure_unproven(fault):
                return "its record does not show what became of the procedure's programs"
        elif fault["signal"] in BUILD_SWITCHES and switch_unproven(fault):
            return "its record has no command for the next start, and shows no other image"
        elif fault["signal"] in POD_REMOVALS and \
                not isinstance((proof.get("seen") or {}).get("container_id"), str):
            return "its container was not seen to end"
        elif fault["signal"] == "overdraw":
            if not self.shows_overdraft_attempt(fault):
                return "the history has no two overlapping, answered orders of one customer"
        elif fault["signal"] in CLIENT_FAULTS:
            if "ended_by" in (proof.get("seen") or {}):
                return "it ended before its third operation"
            if fault.get("ready_us") is None or not any(
                    self.shows_client_fault(fault, key)
                    for key in (proof.get("seen") or {}).get("keys") or []):
                return "the history does not have its requests and their answers"
        elif not paused and (gone is None or gone < sent):
            return "its target was not seen to exit"
        if fault["signal"] == "power-loss" and not power_was_lost(proof):
            return "the loss of its unsynced writes is not proven"
        replaces = fault["signal"] in ERROR_ANSWERS
        if replaces and not isinstance((proof.get("seen") or {}).get("error"), str):
            return "its tap did not answer with an error"
        loses = replaces or fault["signal"] in ("lose-request", "lose-answer")  # nobody is away
        moments = [("sent", sent), ("reaped", gone), ("restarted", fault.get("restarted_us")),
                   ("continued" if paused else "ready", None if loses else fault.get("ready_us"))]
        for moment, at in moments:
            # The tap's own record proves when it dropped a message. A busy tool hears of it later.
            may_be_late = loses and moment == "reaped" and self.rules >= NONCE_RULES
            if at is not None and not any(
                    -NEAR_US <= when - at <= (math.inf if may_be_late else NEAR_US)
                    for when in self.moments(fault, moment)):
                return "the tool's log does not show that it was %s" % moment
        if loses and ("replaced" if replaces else "lost", fault["victim"], gone) not in self.losses:
            return "its tap has no record of the loss"
        timed = point.endswith(".at_time")
        why = self.data_unchanged(fault) or ("" if timed else self.missed(fault))
        return why or ("" if fault["proven"] is True else "the tool did not record it as proven")

    def precedes_restart(self, fault: Fault) -> bool:
        crashes = [one for one in self.faults if one["fault_id"] + 1 == fault["fault_id"]]
        return bool(crashes) and all(
            one["fired"] is True and one["proof"]["sent_us"] <= fault["proof"]["sent_us"] and
            (one.get("restarted_us") or FOREVER) >= ready_at(fault) for one in crashes)

    @remembered
    def by_key(self) -> Groups[object, Request]:
        """The requests of each key, without its polls."""
        return Groups((one.key, one) for one in self.operations.values() if one.intent not in GETS)

    @remembered
    def calls(self) -> Groups[object, Record]:
        return Groups((as_key(one.get("fault_id")), one) for one in self.part_records)

    @remembered
    def held_times(self, tap: str, answer: bool, method: str) -> Sorted[int]:
        return Sorted(one[3] for one in self.messages
                      if one[:2] == (tap, answer) and method in one[2])

    @remembered
    def fault_times(self, point: str) -> Sorted[int]:
        return Sorted(fault["proof"]["sent_us"] for fault in self.faults
                      if fault["fired"] is True and fault["point"] == point)

    @remembered
    def data_changes(self, part: str, how: str) -> Tuple[float, Groups[object, Record]]:
        """When its data was first copied, and the records of this change by fault."""
        own = Spool(one for one in self.part_records if one["part"] == part)
        return (min((one["t_us"] for one in own if one["record"] == "copied"), default=FOREVER),
                Groups((as_key(one["fault_id"]), one) for one in own if one["record"] == how))

    def shows_client_fault(self, fault: Fault, key: object) -> bool:
        """Two copies that were open at once, or a retry long after an acceptance; all answered."""
        answered = [one for one in self.by_key()[as_key(key)] if
                    one.status is not None and one.intent in ("new", "duplicate", "retry")]
        own = [one for one in answered
               if fault["proof"]["sent_us"] <= one.invoked <= ready_at(fault)]
        if fault["signal"] == "duplicate":
            copies = [one for one in own if one.intent != "retry"]
            return any(a.told == "accepted" and b.invoked <= a.ended and a.invoked <= b.ended
                       for a, b in itertools.permutations(copies, 2))
        age_us = (fault.get("parameters") or {}).get("for_ms", FOREVER) * 1000
        accepted = min((one.ended for one in answered if one.told == "accepted"), default=FOREVER)
        return any(one.intent == "retry" and accepted <= one.invoked - age_us and
                   (one.told in ("accepted", "refused") or one.status not in PROXY_STATUSES)
                   for one in own)

    def shows_overdraft_attempt(self, fault: Fault) -> bool:
        """It names its orders pair by pair. Both of a pair were answered, and one was accepted."""
        keys = (fault["proof"].get("seen") or {}).get("keys") or []
        firsts = [[one for one in self.by_key()[as_key(key)] if
                   one.intent == "new" and one.told in ("accepted", "refused") and
                   fault["proof"]["sent_us"] <= one.invoked <= ready_at(fault)] for key in keys]
        return fault.get("ready_us") is not None and len(keys) == OVERDRAW_ORDERS and any(
            a.key != b.key and "accepted" in (a.told, b.told) and
            a.invoked <= b.ended and b.invoked <= a.ended
            for left, right in zip(firsts[::2], firsts[1::2]) for a in left[:1] for b in right[:1])

    def shows_overtaking(self, fault: Fault) -> bool:
        """An operation began during the hold; in its first half, if the hold met its limit."""
        seen, sent = fault["proof"].get("seen") or {}, fault["proof"]["sent_us"]
        ready = fault.get("ready_us") or 0
        limit_us = (fault.get("parameters") or {}).get("for_ms", FOREVER) * 1000
        overtaken = seen.get("ended_by") == "overtaken" and \
            sent <= seen.get("progress_us", -1) <= ready
        latest = ready if overtaken else sent + limit_us / 2
        return (overtaken or ready - sent >= limit_us) and any(
            one.intent == "new" and sent <= one.invoked <= latest
            for key in seen.get("keys") or [] for one in self.by_key()[as_key(key)])

    def missed(self, fault: Fault) -> str:
        """Why a fault at a point is not shown to have hit there."""
        point, sent = fault["point"], fault["proof"]["sent_us"]
        if CALL_POINT.match(point):
            calls = [one["t_us"] for one in self.calls()[fault["fault_id"]] if fault.get("hit") and
                     (one["record"], one.get("fault_id"), one.get("point"), one.get("sequence")) ==
                     ("call", fault["fault_id"], point, fault["hit"].get("sequence")) and
                     one["t_us"] <= sent]
            if not calls:
                return "no record shows the system call that triggered it"
            held_since = calls[0]
        else:
            tap, rest = point.split(".", 1)
            method, side, _ = rest.rsplit(".", 2)
            times = self.held_times(tap, side == "answer", method)
            held, struck = times.count_up_to(sent), self.fault_times(point).count_up_to(sent)
            if not fault.get("hit") or held < struck:
                return "no tap recorded the message that triggered it"
            held_since = times[held - 1]
        if fault["hit"].get("reached_us") is not None:
            held_since = min(held_since, integer(fault["hit"], "reached_us"))
        if self.rules >= CLAIM_RULES and not takes_nothing_down(fault) and \
                sent - held_since > LATEST_AFTER_POINT_US:
            return "it was sent too long after its point"
        relation = fault.get("sender_relation")
        intended = self.terms.get("other_instance") or fault["role"] in ("(receiver)", "(leader)")
        if self.recorded_under > FIRST_RULES and not takes_nothing_down(fault) and not (
                relation == "other-program" or relation == "other-instance-intended" and intended or
                relation == "victim" and fault.get("sender") == fault["victim"]):
            return "it may have missed the instance that sent the message"
        return ""

    def data_unchanged(self, fault: Fault) -> str:
        """A wipe or a rollback must have changed files while the part was dead."""
        how, proof = fault["recover"], fault["proof"]
        first_copy, changes = self.data_changes(fault["victim"], how)
        copied = first_copy < proof["sent_us"]
        changed = any(one["files"] > 0 and
                      gone_at(fault) <= one["t_us"] <= (fault.get("restarted_us") or 0)
                      for one in changes[fault["fault_id"]])
        if how == "wiped" and not changed or how == "rolled-back" and not (changed and copied):
            return "no record shows that its data was " + how
        return ""

    def weigh_fault(self, fault: Fault) -> None:
        why = self.unproven(fault)
        if why and not (self.optional and fault["fired"] is not True):
            self.doubts.append("%s: fault %d: %s" % (fault["where"], fault["fault_id"], why))
        self.proven += not why
        if fault["fired"] is not True:
            return
        gone, back = fault["proof"]["sent_us"], fault["ready_us"]
        until = self.end if back is None else back
        self.last_fault = max(self.last_fault, gone)
        if stays_down(fault):
            return
        self.last_return = max(self.last_return, until)
        within = self.return_allowance(fault)
        overrun = 0 if within is None or keeps_running(fault) else until - gone - within
        if back is None and fault.get("stays_away"):
            self.overdue.append(fault["victim"])
        elif overrun > 0:
            stalled = deadlines_of(self).is_in_doubt(gone, until, overrun)
            (self.late_by_stalls if stalled else self.overdue).append(fault["victim"])
        elif back is None:
            self.not_back.append(fault["victim"])

    def unproven_return(self, fault: Fault) -> Optional[int]:
        """The objective of a part that only an open port showed to be back, which may be a proxy's;
        then a success has to show it. Otherwise None."""
        if fault["fired"] is not True or keeps_running(fault) or stays_down(fault) or \
                fault["victim"] in self.terms.get("proven_ready", []) or \
                "ready_by" in fault["proof"].get("seen", {}):
            return None
        return self.return_allowance(fault)

    # ---- a sequence of faults ----
    def cell_of(self, fault: Fault) -> int:
        """The id of the first fault of its cell. A `during_recovery` rule has exactly one fault."""
        before = 0
        while self.sequence and fault["rule"] - before in self.sequence["during_recovery"]:
            before += 1
        return fault["fault_id"] - before

    @remembered
    def cells(self) -> Groups[int, Fault]:
        return Groups((self.cell_of(fault), fault) for fault in self.faults
                      if self.sequence and fault["fired"] is True)

    def return_allowance(self, fault: Fault) -> Optional[int]:
        """The objective of its victim, or None. A `during_recovery` fault that interrupts the
        return within that time starts the time anew when it is over."""
        objective = self.terms["returns_within_us"].get(fault["victim"])
        sent, back = fault["proof"]["sent_us"], fault["ready_us"]
        if not self.sequence or objective is None:
            return objective
        allowed = objective
        reaped, restarted = fault["proof"].get("reaped_us"), fault.get("restarted_us")
        if reaped is not None and restarted is not None:
            allowed += restarted - reaped  # the run itself kept it down
        for later in self.cells()[self.cell_of(fault)]:
            if later["ready_us"] is None or later["fault_id"] <= fault["fault_id"]:
                continue
            began = later["proof"]["sent_us"]
            if (back is None or began < back) and began - sent <= allowed:
                allowed = max(allowed, later["ready_us"] - sent + objective)
        return allowed

    def weigh_sequence(self, first_success: Callable[[float], float]) -> None:
        """`first_success(t)`: the earliest time at which an operation can have succeeded that was
        first sent at t or later; FOREVER if none did."""
        if self.optional and self.faults and not self.proven:
            self.doubts.append("no fault was proven")
        if self.sequence and self.sequence.get("survey"):
            self.doubts.append("it was a survey")
        next_began = FOREVER
        for first, faults in reversed(Sorted(self.cells().items(), first_of)):
            sent = [fault["proof"]["sent_us"] for fault in faults]
            over = max(sent + [fault["ready_us"] or 0 for fault in faults])
            success = first_success(over)
            if success == FOREVER or success > next_began:
                self.doubts.append("no new operation succeeded after fault %d" % first)
            next_began = min(sent)
