"""Derives the invariants of a user's own signer again (docs/audit/signer-checks.md)."""
import bisect
import collections
import functools
import itertools
import math
import operator
from typing import (Any, Callable, Dict, FrozenSet, Generic, Iterable, Iterator, List, NamedTuple,
                    Optional, Sequence, Set, Tuple, TypeVar, cast)

from .archive import Archive
from .failbacks import ProbeTimes, failback_doubts
from .fault_proofs import (CUTS, gone_at, keeps_running, ready_at, stays_down, takes_nothing_down,
                           takes_part_down)
from .findings import MISREAD, MOST_LISTED, Unreadable
from .formats import CLAIM_RULES, CURRENT_RULES
from .own_delays import DelayLog, DisjointSpans, OwnDelay, own_delays_in
from .own_system import FOREVER, OBSERVED_RECORD, OwnSystem
from .procedures import weigh_maintenance
from .record_fields import GETS, integer, text
from .record_types import Fault, Record, Span
from .scratch import (Groups, Sorted, Spool, Table, as_key, earliest_end, first_of, latest_end,
                      remembered)
from .signature_batch import SignatureBatch
from .signature_form import state_of_form, with_low_s
from .signing_records import (Digest, SignedAnswer, SignRequest, answer_check, commitments_in,
                              digest_of_preimage, is_own_answer, signed_answer, signed_input)
from .takeovers import Takeovers, may_be_queued, reached_points

SIGNING_INVARIANTS = ["signature-valid", "nonce-unique", "threshold-enforced", "member-rejoins",
                      "quorum-continuity", "one-signature-per-slot", "parts-return"]
MOST_SKIPPED_TURNS = 20_000_000
EARLIER_RECORD = "state/earlier-signatures.ndjson"  # only in an exploration or a canary

Number = TypeVar("Number", int, float)
Spanning = TypeVar("Spanning", bound=Tuple[Any, ...])  # start, end and more
Split = Tuple[int, int, Set[str], bool]  # see Signer.splits()
# A part, from and until when it may be down, and from and until when it is proven unable to run.
Downtime = Tuple[str, float, float, float, float]


class Stretch(NamedTuple):
    """A time in which nothing changed."""
    start: float
    end: float
    down: FrozenSet[str]  # the members that may be down
    others: FrozenSet[str]  # the other parts that may be down
    absent: Dict[str, float]  # until when each member is proven unable to run


def nearest_rank(values: Sorted[Number], share: float) -> Number:
    """Of sorted values."""
    return values[max(1, math.ceil(share * len(values))) - 1] if values else 0


class Sweep(Generic[Spanning]):
    """Finds the spans (start, end, ...) that contain a time. The times must not decrease."""

    def __init__(self, spans: Iterable[Spanning]) -> None:
        self.waiting = sorted(enumerate(spans), key=lambda one: cast(float, one[1][0]),
                              reverse=True)
        self.open: List[Tuple[int, Spanning]] = []

    def at(self, time_us: float) -> List[Spanning]:
        """In the order in which they were given."""
        while self.waiting and self.waiting[-1][1][0] <= time_us:
            bisect.insort(self.open, self.waiting.pop())
        self.open = [one for one in self.open if one[1][1] >= time_us]
        return [span for _, span in self.open]


class Outcome:
    """Of one invariant."""
    violations: Spool[str]
    doubts: Spool[str]

    def __init__(self) -> None:
        self.violations, self.doubts, self.checked, self.exercised = Spool(), Spool(), 0, True

    @property
    def status(self) -> str:
        if self.violations or self.doubts:
            return "fail" if self.violations else "inconclusive"
        if not self.exercised:
            return "not-exercised"
        return "pass" if self.checked else "inconclusive"


class MemberRestart(NamedTuple):
    kills: List[Fault]
    since: int
    until: float  # a member that signing did not wait for is started


def overlapping_kills(faults: Iterable[List[Fault]]) -> Iterator[List[List[Fault]]]:
    """Each largest set of several faults whose victims were down at the same time."""
    down: List[List[Fault]] = []
    for kills in faults:
        still = [one for one in down if min(map(ready_at, one)) > min(map(gone_at, kills))]
        if len(down) > max(1, len(still)):
            yield down
        down = [*still, kills]
    if len(down) > 1:
        yield down


class Signer(OwnSystem):
    """A signing run: every signature is verified here, and every invariant is derived again."""
    RECORDS = OwnSystem.RECORDS | {EARLIER_RECORD}
    keys: Table[str, Digest]
    operations: Table[int, SignRequest]
    late: List[Tuple[int, int]]  # when the load generator fell behind, and by how much
    skipped: Spool[int]
    timeline: List[Stretch]
    requests: Spool[SignRequest]
    digests: Spool[Digest]
    wanted: Sorted[Digest]

    def __init__(self, archive: Archive, rules: int = CURRENT_RULES) -> None:
        super().__init__(archive, rules)
        self.signing = self.terms["signing"]
        self.members, self.threshold = self.signing["members"], self.signing["threshold"]
        self.spare = len(self.members) - self.threshold
        self.endpoint_members, self.endpoint_unknown = self.terms.get("endpoint_members", {}), False
        self.limit = self.signing["outage_ms"] * 1000
        self.late, self.skipped, self.timeline = [], Spool(), []
        self.requests, self.digests, self.wanted = Spool(), Spool(), Sorted(())  # once judged
        self.outcomes, self.p99_missed = {name: Outcome() for name in SIGNING_INVARIANTS}, False
        self.stall_list: List[OwnDelay] = []
        self.hold_list: List[OwnDelay] = []
        self.earlier: Table[object, str] = Table()  # the digest of each nonce and slot
        self.follows_a_run = False
        self.load_all(("history", self.load_requests), ("earlier runs", self.load_earlier))

    def keep(self, where: str, kind: str, event: Record) -> None:
        if kind == "phase" and self.rules >= CLAIM_RULES:
            self.stall_list += own_delays_in(event, "stalls")
            self.hold_list += own_delays_in(event, "holds")
        super().keep(where, kind, event)

    def load_requests(self) -> None:
        used: Table[str, None] = Table()
        ended, last = None, 0
        for where, record in self.archive.records("history.ndjson", "roulette-history", 2):
            try:
                if ended:
                    raise ValueError("a line after the end of the record")
                if record["type"] == "key":
                    digest = Digest(where, record)
                    if text(record, "key") in self.keys or digest.hex in used:
                        raise ValueError("a key or digest that was used before")
                    if record.get("replaces"):
                        old = self.keys[record["replaces"]]
                        old.replaced = True
                        self.keys[record["replaces"]] = old
                    used.add(digest.hex)
                    self.keys[record["key"]] = digest
                elif record["type"] == "invoke":
                    request = SignRequest(where, record, self.keys[record["key"]])
                    if request.number in self.operations or request.invoked < last:
                        raise ValueError("op %d is repeated or out of order" % request.number)
                    self.operations[request.number], last = request, request.invoked
                elif record["type"] in ("answer", "no_answer"):
                    self.end_operation(where, record)
                elif record["type"] == "end":
                    ended = (record["keys"], record["ops"])
                else:
                    self.take_schedule_line(record)
            except MISREAD as error:
                raise Unreadable("%s: %r" % (where, error))
        self.check_history_end(ended)

    def load_earlier(self) -> None:
        """The signatures of earlier runs that share a nonce or a slot with this one."""
        if EARLIER_RECORD not in self.archive.files:
            return
        is_valid = answer_check(self.signing)
        for where, record in self.ended(EARLIER_RECORD, "roulette-signatures"):
            if record["record"] == "totals":
                self.follows_a_run = integer(record, "compared") > 0
                continue
            digest, answer = digest_of_preimage(record), signed_answer(record)
            if record["record"] != "signature" or not is_valid(digest, record.get("slot"), answer):
                raise Unreadable(where + ": not a valid signature")
            for used in [*self.nonces_of(answer, commitments_in(record)), record.get("slot")]:
                self.earlier.setdefault(used, digest.hex())

    def take_schedule_line(self, record: Record) -> None:
        turns = integer(record, "turns")
        if record["type"] == "skipped":
            first, last = integer(record, "first_intended_us"), integer(record, "last_intended_us")
            if not 0 <= turns <= MOST_SKIPPED_TURNS - len(self.skipped) or not 0 <= first <= last:
                raise ValueError("too many skipped turns, or their times are not in order")
            self.skipped += (first + i * ((last - first) // max(1, turns - 1))
                             for i in range(turns))
        elif record["type"] != "behind":
            raise ValueError("unknown type " + record["type"])
        elif text(record, "cause") == "generator":
            self.late.append((integer(record, "t_us"), integer(record, "longest_us")))

    def verify_requests(self) -> None:
        places: Table[Tuple[bytes, Optional[int], SignedAnswer], int] = Table()
        self.invoked: Sorted[float] = Sorted(one.invoked for one in self.operations.values())
        for one in self.operations.values():
            if one.signature:
                places.setdefault((bytes.fromhex(one.digest), one.slot, one.answer), len(places))
        with SignatureBatch(answer_check(self.signing), Spool(places)) as batch:
            valid = bytes(batch.results())
        for one, next_sent in zip(self.operations.values(),
                                  itertools.chain(self.invoked[1:], [FOREVER])):
            one.next_sent, one.valid = next_sent, bool(
                one.signature and valid[places[bytes.fromhex(one.digest), one.slot, one.answer]])
            if one.valid:
                one.signed = signed_input(self.signing, bytes.fromhex(one.digest), one.answer)
            self.requests.append(one)

    def sum_up_digests(self) -> None:
        by_key = Groups((one.key, one) for one in self.requests)
        for key, digest in self.keys.items():
            requests = by_key[key]
            if requests:
                digest.sum_up(requests)
                self.digests.append(digest)
        self.wanted = Sorted((one for one in self.digests if one.signed is not None or
                              one.purpose not in ("conflict", "check")), key=lambda one: one.sent)
        # The time of the first signature for a digest that was first sent at some time or later.
        self.next_signature = earliest_end((one.sent, one.signed) for one in self.wanted
                                           if one.signed is not None)

    def judge(self) -> "Signer":
        if not self.begin_judging():
            return self
        self.verify_requests()
        self.sum_up_digests()
        self.end = self.phases.get("settle", max((one.until for one in self.digests), default=0))
        for fault in self.faults:
            self.weigh_fault(fault)
        self.weigh_sequence(self.next_signature)
        self.timeline = self.stretches()
        self.stretch_starts = [stretch.start for stretch in self.timeline]
        self.stalls, self.holds = DelayLog(self.stall_list), DelayLog(self.hold_list)
        self.kept_down = self.times_kept_down()
        for name, outcome in self.outcomes.items():
            getattr(self, name.replace("-", "_"))(outcome)
        required = {"signature-valid", "quorum-continuity"} | {
            fault.get("probe") for fault in self.faults if not self.optional}
        required |= {"one-signature-per-slot"} if self.signing["conflicting_slots"] else set()
        for name, outcome in self.outcomes.items():
            if outcome.status == "inconclusive" or name in required and \
                    outcome.status == "not-exercised":
                self.doubts.append("%s is %s" % (name, outcome.status))
        if "form" in self.signing and any(one.valid for one in self.requests):
            self.claim("signature-form",
                       state_of_form(self.signing, (one for one in self.requests if one.valid)))
        weigh_maintenance(self, self.next_signature,
                          self.outcomes["threshold-enforced"].status == "pass")
        self.weigh_latency()
        return self

    def fresh(self, start: float, end: float) -> Iterator[Digest]:
        """The digests that were first sent in this time."""
        return self.wanted[self.wanted.count_below(start):self.wanted.count_below(end)]

    def sent_in(self, start: float, end: float) -> Iterator[SignRequest]:
        return self.requests[self.invoked.count_below(start):self.invoked.count_below(end)]

    def first_fresh(self, start: float, end: float) -> Iterator[Digest]:
        return itertools.islice(self.fresh(start, end), 1)

    def paused(self, start: float, end: float) -> float:
        return sum(max(0, min(end, to) - max(start, since)) for since, to in self.pauses)

    # ---- the tool's own time ----
    @remembered
    def times_of_faults(self) -> DisjointSpans:
        return DisjointSpans((one["proof"]["sent_us"], max(one["proof"]["sent_us"], (
            gone_at(one) if takes_nothing_down(one) and one.get("ready_us") is None
            else ready_at(one)))) for one in self.fired())

    def times_kept_down(self) -> DisjointSpans:
        """When the run itself kept the quorum away. A part's own start is not its doing."""
        kept = DisjointSpans(
            (one["proof"]["sent_us"],
             max(one["proof"]["sent_us"], one.get("restarted_us") or FOREVER))
            for one in self.part_faults() if self.rules >= CLAIM_RULES and
            (one.get("restarted_us") or stays_down(one)))
        return DisjointSpans(piece for one in self.timeline
                             if one.others or len(one.down) > self.spare
                             for piece in kept.within(one.start, one.end))

    def held(self, start: float, end: float) -> float:
        """At a point. A hold during a fault is that fault."""
        edges = [start, *itertools.chain(*self.times_of_faults().within(start, end)), end]
        return sum(max(self.holds.at_least(cause, since, until) for cause in ("message", "call"))
                   for since, until in zip(edges[::2], edges[1::2]))

    def counted(self, start: float, end: float) -> float:
        return end - start - max(self.paused(start, end), self.held(start, end))

    def doubtful(self, start: float, end: float) -> float:
        return self.stalls.at_most(start, end) + sum(self.holds.at_least(cause, start, end)
                                                     for cause in ("requests", "gap"))

    @remembered
    def first_fault(self) -> float:
        return min((one["proof"]["sent_us"] for one in self.fired()), default=FOREVER)

    @remembered
    def never_worked(self) -> bool:
        """The load asked before the first fault, and got no signature until then."""
        fault, failed = self.first_fault(), False
        for digest in (one for one in self.fresh(0, fault) if one.purpose in ("", "heartbeat")):
            if digest.signed is not None and digest.signed < fault:
                return False
            failed = failed or digest.requests[0].ended < fault or fault - digest.sent > self.limit
        return failed and self.rules >= CLAIM_RULES

    # ---- who was up ----
    @remembered
    def part_faults(self) -> Spool[Fault]:
        return Spool(filter(takes_part_down, self.fired()))

    def part_of(self, fault: Fault) -> str:
        """The tap of one member counts as that member."""
        return self.terms.get("tap_members", {}).get(fault["victim"], fault["victim"])

    def is_quorum_unclear(self) -> bool:
        """A member that is cut at one tap, or from some peers, may still be part of a quorum."""
        without = Sorted((one[:2] for one in self.timeline if len(one.down) > self.spare),
                         operator.itemgetter(1))
        return any(
            start < ready_at(fault)
            for fault in self.part_faults() if fault["signal"] in CUTS and (
                self.part_of(fault) != fault["victim"] or
                (fault["proof"].get("seen") or {}).get("peers"))
            for start, _ in itertools.islice(
                without[without.count_up_to(fault["proof"]["sent_us"]):], 1))

    def parts_of(self, victims: Set[str]) -> Set[str]:
        """Those whose loss can excuse an outage. The tap of one member counts as that member."""
        named = {self.terms.get("tap_members", {}).get(victim, victim) for victim in victims}
        members = named & set(self.members)
        if 0 < len(members) <= self.spare:  # the group has to do without their whole host or site
            named -= {name for name, part in self.parts.items() if "found" in part}
        return members | (named - set(self.terms.get("replicated", [])))

    def stalled_in_tap_cut(self) -> bool:
        """A tap that counts like a relay may in fact carry the traffic of a single member."""
        return self.spare > 0 and any(
            min(until, fault.get("restarted_us") or FOREVER) -
            max(since, fault["proof"]["sent_us"]) > self.limit
            for fault in self.part_faults()
            if fault["signal"] in CUTS and self.part_of(fault) not in self.parts
            for since, until in self.long_outages(fault["proof"]["sent_us"],
                                                  fault.get("restarted_us") or FOREVER))

    @remembered
    def victims(self) -> Groups[int, str]:
        return Groups((one["fault_id"], one["victim"]) for one in self.part_faults())

    def victims_of(self, fault: Fault) -> Set[str]:
        return set(self.victims()[fault["fault_id"]])

    def splits(self) -> List[Split]:
        """(from, until, victims, whether the clients are cut too) of each proven cut between its
        victims and all other parts."""
        out = {}
        for fault in self.part_faults():
            if fault["signal"] in CUTS and fault["victim"] in self.parts and \
                    not self.unproven(fault):
                victims = self.victims_of(fault)
                peers = set(fault["proof"]["seen"].get("peers") or [*self.parts, "(client)"])
                if set(self.parts) <= victims | peers:
                    out[fault["fault_id"]] = (fault["proof"]["sent_us"],
                                              cast(int, fault["restarted_us"]),  # as it is proven
                                              victims, "(client)" in peers)
        return list(out.values())

    @remembered
    def absent_until(self, member: str) -> Callable[[float], float]:
        return latest_end((one.start, one.absent.get(member, 0)) for one in self.timeline)

    def signed_while_cut_off(self, digest: Digest, splits: Sweep[Split]) -> bool:
        signed = cast(int, digest.signed)  # only a signed digest is passed
        cuts = [one[2:] for one in splits.at(digest.sent) if signed <= one[1]]
        if not cuts:
            return False
        groups = collections.defaultdict(set)
        for member in self.members:
            if not any(clients and member in victims for victims, clients in cuts) and \
                    signed >= self.absent_until(member)(digest.sent):
                groups[tuple(member in victims for victims, _ in cuts)].add(member)
        answered = next(one for one in digest.requests if one.valid and one.ended == digest.signed)
        asked = self.endpoint_members.get(answered.coordinator, self.members)
        return not any(len(self.members) - len(group) <= self.spare and group.intersection(asked)
                       for group in groups.values())

    def cut_spans(self) -> List[Downtime]:
        """The victims of a cut are unreachable, unless a quorum is left only without its peers."""
        def signs_without(names: Set[str]) -> bool:
            parts = self.parts_of(names)
            return parts <= set(self.members) and len(parts) <= self.spare
        out: List[Downtime] = []
        for _, lines in Groups((fault["fault_id"], fault) for fault in self.part_faults()
                               if fault["signal"] in CUTS).items():
            side = {line["victim"] for line in lines}
            peers = set((lines[0]["proof"].get("seen") or {}).get("peers") or []) - side
            if peers and "(client)" not in peers and not signs_without(side) and \
                    signs_without(peers):
                side = peers
            out += [(part, lines[0]["proof"]["sent_us"], ready_at(lines[-1]), 0, 0)
                    for part in self.parts_of(side)]
        return out

    @remembered
    def first_moments(self) -> Table[Tuple[object, ...], int]:
        return Table((tuple(as_key(event[name]) for name in ("fault_id", "name", "moment")),
                      event["t_us"]) for event in reversed(self.events["fault"]))

    def absence(self, fault: Fault) -> Span:
        """When the victim is proven unable to run. A supervisor may restart it unseen."""
        if self.unproven(fault):
            return 0, 0
        if fault["signal"] == "SIGSTOP":
            start = self.first_moments().get((fault["fault_id"], fault["victim"], "stopped"))
        else:
            started_by_run = fault["victim"] in self.terms.get("started_by_run", [])
            start = fault["proof"]["reaped_us"] if started_by_run else None
        end = fault.get("restarted_us")
        if start is None or end is None and not stays_down(fault):
            return 0, 0
        return start, FOREVER if end is None else end

    def stretches(self) -> List[Stretch]:
        spans = [(fault["victim"], fault["proof"]["sent_us"], ready_at(fault), *self.absence(fault))
                 for fault in self.part_faults()
                 if fault["signal"] not in CUTS and
                 fault["victim"] in self.parts_of(self.victims_of(fault)) and
                 (fault["victim"] in self.members or not stays_down(fault))] + self.cut_spans()
        times = sorted({0, self.end} |
                       {at for span in spans for at in span[1:] if 0 < at < self.end})
        out, sweep = [], Sweep((span[1], span[2], span) for span in spans)
        # There are few sets, and many stretches.
        shared = functools.lru_cache(maxsize=None)(lambda names: cast("FrozenSet[str]", names))
        for start, end in zip(times, times[1:]):
            now = [span for _, until, span in sweep.at(start) if end <= until]
            down = frozenset(span[0] for span in now)
            absent = {part: until for part, _, _, since, until in now
                      if part in self.members and since <= start and end <= until}
            out.append(Stretch(start, end, shared(down & set(self.members)),
                               shared(down - set(self.members)), absent))
        return out

    def reached(self, digest: Digest, until: float) -> List[SignRequest]:
        """Its requests that left the client before this time, except to a member that was down."""
        def in_vain(one: SignRequest) -> object:
            members = self.endpoint_members.get(one.coordinator, [])
            at = bisect.bisect_right(self.stretch_starts, one.invoked) - 1
            return at >= 0 and one.invoked < self.timeline[at].end and \
                self.timeline[at].down.intersection(members)
        return [one for one in digest.requests if not one.not_sent and one.intent not in GETS and
                one.invoked < until and not in_vain(one)]

    @remembered
    def probes(self, name: str) -> List[Tuple[int, int, float]]:
        """(rule, from its first signal, until its last victim was ready) of each step."""
        steps = Groups((fault["fault_id"], fault) for fault in self.part_faults()
                       if fault.get("probe") == name)
        return [(faults[0]["rule"], min(one["proof"]["sent_us"] for one in faults),
                 max(map(ready_at, faults))) for _, faults in steps.items()]

    def require_evidence(self, name: str, evidence: Iterable[float],
                         idle: Iterable[float] = ()) -> None:
        steps, outcome = self.probes(name), self.outcomes[name]
        evidence, idle = Sorted(evidence), Sorted(idle)
        showed = [rule for rule, since, to in steps if evidence.count_between(since, to)]
        for rule, since, to in steps:
            if not evidence.count_between(since, to) and \
                    not (idle.count_between(since, to) and rule in showed):
                outcome.doubts.append("a probe proved nothing")
        outcome.exercised = bool(evidence)

    # ---- the invariants, by their names ----
    def signature_valid(self, outcome: Outcome) -> None:
        for one in self.requests:
            success = one.told == "accepted" and one.intent not in GETS
            if success or one.signature or one.undecodable:
                outcome.checked += 1
                if not one.valid:
                    outcome.violations.append(one.answer_where + ": no valid signature")

    def nonces_of(self, answer: SignedAnswer, commitments: List[str]) -> List[Sequence[object]]:
        """Without their signs. Those of the signatures come first, in bytes."""
        nonces = [one[:32] for one in answer.signatures]  # -R has the same x
        if self.signing["scheme"] == "ed25519":  # here it has another highest bit
            nonces = [nonce[:31] + bytes([nonce[31] & 0x7F]) for nonce in nonces]
        return [*nonces, *sorted({one[at + 2:at + 66] if len(one) in (66, 132) else one
                                  for one in commitments for at in range(0, len(one), 66)})]

    def for_series(self) -> Iterator[Tuple[str, object, str]]:
        """See Report.signed. Runs of older rules began again at `first_slot`."""
        for one in (one for one in self.requests if one.valid):
            slots = [one.slot] if one.slot is not None and self.rules >= CLAIM_RULES else []
            for used in [*self.nonces_of(one.answer, one.commitments), *slots]:
                yield one.answer_where, (self.signing["public_key"], used), one.digest

    def nonce_unique(self, outcome: Outcome) -> None:
        valid = Spool(one for one in self.requests if one.valid)
        first: Table[Sequence[object], Tuple[bytes, bytes]] = Table()
        cosigned: Table[Sequence[object], bytes] = Table()  # the first signature with each nonce
        # There, a retry may be signed by other members.
        is_multisig = "cosigner_keys" in self.signing.get("real_messages", {})
        for one in valid:
            nonces, signing = self.nonces_of(one.answer, one.commitments), \
                (one.signed, b"" if is_multisig else one.signature[:32])
            if any(first.setdefault(used, signing) != signing for used in nonces):
                outcome.violations.append(one.answer_where + ": its nonce was used before")
            if any(self.earlier.get(used, one.digest) != one.digest for used in nonces):
                outcome.violations.append(one.answer_where + ": an earlier run had its nonce")
            listed = sum(2 if len(each) == 132 else 1 for each in one.commitments)
            if self.rules >= CLAIM_RULES and len(nonces) - len(one.answer.signatures) < listed:
                outcome.doubts.append(one.answer_where + ": it has one commitment twice")
            given = one.answer.signatures
            if self.rules >= CLAIM_RULES and len(set(nonces[:len(given)])) < len(set(given)):
                outcome.doubts.append(one.answer_where + ": two of its signatures share a nonce")
            # A key, a message and a nonce fix the signature, so a member's retry repeats it.
            lows = [with_low_s(self.signing["scheme"], each) for each in given if is_multisig]
            if self.rules >= CLAIM_RULES and any(cosigned.setdefault(used, low) != low
                                                 for used, low in zip(nonces, lows)):
                outcome.doubts.append(one.answer_where + ": another signature had its nonce")
        outcome.checked = len(valid)
        protocol = self.signing["protocol"] or ("single" if len(self.members) == 1 else "")
        outcome.exercised = protocol in ("single", "threshold-ecdsa") or \
            all(one.commitments for one in valid)
        if all(one.digest == valid[0].digest for one in valid):
            outcome.doubts.append("fewer than two digests were signed")
        if protocol != "single" and len(self.members) > 1 and self.lacks_commitments(valid):
            self.claim("member-nonces-unique", "open")

    def lacks_commitments(self, valid: Spool[SignRequest]) -> bool:
        """A driver reports some, but fewer for one signature than the file allows."""
        if not any(one.commitments for one in valid):
            return False
        least = min(self.threshold, self.signing.get("least_commitments", self.threshold))
        listed: Table[bytes, None] = Table()  # a retry may come without them
        for one in valid:
            if len(one.commitments) >= least:
                listed.add(one.signature)
        return any(one.signature not in listed for one in valid)

    @remembered
    def time_to_sign(self) -> float:
        times = Sorted(one.ended - one.invoked for one in self.requests if one.valid)
        return 2 * nearest_rank(times, 0.5) if times else FOREVER

    @remembered
    def direct_endpoints(self) -> Dict[str, List[str]]:
        """An address that signed while its member could not run is a gateway's."""
        out = dict(self.endpoint_members)
        for stretch in (one for one in self.timeline if one.absent):
            for one in self.sent_in(stretch.start, stretch.end):
                if one.valid and any(one.ended < stretch.absent.get(member, 0)
                                     for member in out.get(one.coordinator, [])):
                    del out[one.coordinator]
        return out

    @remembered
    def signed_at(self, endpoint: str) -> Sorted[int]:
        return Sorted(one.ended for one in self.requests
                      if one.valid and one.coordinator == endpoint)

    @remembered
    def signing_endpoints(self) -> Set[str]:
        return {one.coordinator for one in self.requests if one.valid}

    @remembered
    def member_returns(self) -> Sorted[float]:
        return Sorted([0, *(ready_at(one) for one in self.part_faults()
                            if self.part_of(one) in self.members)])

    def declined(self, request: SignRequest, start: float, until: float) -> bool:
        """Whether it shows that nothing is signed between these times, below the threshold."""
        end = min(request.ended, until)
        names_member = request.ended < until and "member_error" in self.signing and \
            self.signing["member_error"] in request.problem
        was_busy = self.rules >= CLAIM_RULES and request.status == 429  # and made no attempt
        answered = names_member or request.ended < until and not was_busy and is_own_answer(request)
        if not answered and end - request.invoked < self.time_to_sign():
            return False
        if self.rules < CLAIM_RULES:
            return True
        signed, returns = self.signed_at(request.coordinator), self.member_returns()
        waited = self.counted(request.invoked, end) - self.doubtful(request.invoked, end)
        return (names_member or request.coordinator in self.direct_endpoints()) and \
            (answered or waited > self.limit) and signed.count_below(until) < len(signed) and \
            signed.count_between(returns[returns.count_up_to(start) - 1], start) > 0

    def can_be_asked(self, running: Set[str]) -> bool:
        """One of them has a URL of its own that signs, as a standby's does not."""
        return any(running.intersection(members) and
                   self.signed_at(endpoint).count_up_to(self.first_fault())
                   for endpoint, members in self.direct_endpoints().items())

    def threshold_enforced(self, outcome: Outcome) -> None:
        evidence: Spool[int] = Spool()
        at_member: Spool[int] = Spool()
        idle: List[float] = []
        for stretch in self.timeline:
            if len(stretch.absent) <= self.spare:
                continue
            until = min(self.end, sorted(stretch.absent.values(), reverse=True)[self.spare])
            running = set(self.members) - stretch.down
            if self.rules >= CLAIM_RULES and not self.can_be_asked(running):
                idle.append(stretch.start)
            for digest in self.fresh(stretch.start, stretch.end):
                declined_at = {one.coordinator for one in self.reached(digest, until)
                               if self.declined(one, stretch.start, until)}
                if digest.signed is not None and digest.signed < until:
                    outcome.violations.append(digest.where + ": signed below the threshold")
                elif not declined_at or not running or stretch.others:  # a relay may be the reason
                    continue
                evidence.append(digest.sent)
                at_member += [digest.sent] if declined_at & set(self.endpoint_members) else []
        outcome.checked = len(evidence)
        self.require_evidence("threshold-enforced", evidence, idle)
        splits = Sweep(self.splits())
        if any(self.signed_while_cut_off(one, splits) for one in self.wanted
               if one.signed is not None):
            outcome.doubts.append("a digest was signed while a cut kept it from a quorum")
        at_member = Sorted(at_member)
        asked_member = at_member and all(at_member.count_between(since, to)
                                         for _, since, to in self.probes("threshold-enforced"))
        self.endpoint_unknown = self.rules < CLAIM_RULES and \
            bool(evidence and not outcome.violations and not asked_member)

    def member_rejoins(self, outcome: Outcome) -> None:
        returns = Sorted((fault for fault in self.part_faults() if
                          self.part_of(fault) in self.members and not self.unproven(fault)),
                         key=ready_at)
        shown, evidence, idle, taken = 0, [], [], 0
        unshown: Dict[str, List[int]] = collections.defaultdict(list)  # by member
        killed: Dict[str, int] = {}
        connected_anew = set()
        probed_until = latest_end(step[1:] for step in self.probes("member-rejoins"))
        for i, (start, end, down, others, absent) in enumerate(self.timeline):
            if others or not len(absent) == len(down) == self.spare:
                continue
            for one in returns[taken:returns.count_up_to(start)]:
                member, sent, taken = self.part_of(one), one["proof"]["sent_us"], taken + 1
                if not keeps_running(one):  # a pause shows nothing about a restart
                    killed[member] = max(sent, killed.get(member, sent))
                if one["signal"] != "SIGSTOP":
                    connected_anew.add(member)
                unshown[member] = [at for at in unshown[member] + [sent]
                                   if at >= killed.get(member, 0)]
            suspects = {member for member in unshown if unshown[member]} - down
            reconnected = bool(connected_anew - down)
            idle += [] if reconnected else [start]
            if self.next_signature(start) < end:
                shown += sum(len(unshown.pop(member)) for member in suspects)
                evidence += [start] if reconnected else []
            elif suspects and self.waited_too_long(start, end, outcome):
                outcome.violations.append(", ".join(sorted(suspects)) + " did not sign again")
                evidence.append(start)
                if end <= probed_until(start):  # so that quorum-continuity does not report it again
                    self.timeline[i] = self.timeline[i]._replace(down=down | suspects)
        outcome.checked = shown + len(outcome.violations)
        self.require_evidence("member-rejoins", evidence, idle)

    def waited_too_long(self, start: float, end: float, outcome: Outcome) -> bool:
        requests = Spool(one for digest in self.fresh(start, end)
                         for one in self.reached(digest, end))
        since = min((one.invoked for one in requests), default=end)
        until = min(end, max((one.ended for one in requests), default=start))
        return self.too_long(since, until, outcome)

    def too_long(self, since: float, until: float, outcome: Outcome) -> bool:
        """Whether the signer itself is to blame for a time that is longer than the objective."""
        length = self.counted(since, until)
        if length <= self.limit:
            return False
        if OBSERVED_RECORD in self.archive.files or self.never_worked() or \
                until - since - self.own_delay(since, until) <= self.limit or \
                length - self.doubtful(since, until) <= self.limit:
            outcome.doubts.append("an outage may be the tool's own")
            return False
        return True

    def outages(self) -> Iterator[Tuple[int, int]]:
        """(from, until): how long neither a digest nor any later one was signed,
        while something was being requested."""
        out: Spool[Tuple[int, int, bool]] = Spool()
        winner: Optional[Digest] = None
        waited = 0
        for digest in (one for one in reversed(self.wanted) if one.purpose != "first"):
            if digest.signed is not None and (winner is None or
                                              digest.signed <= cast(int, winner.signed)):
                winner, waited, until = digest, 0, digest.signed
            else:
                waited = max(waited, digest.until)
                until = cast(int, winner.signed) if winner and waited >= winner.sent else waited
            while out and out[-1][1] <= until and not (out[-1][2] and winner):
                out.drop_last()  # it lies within this one
            out.append((digest.sent, until, winner is None))
        return (one[:2] for one in reversed(out))

    @remembered
    def outage_index(self) -> Tuple[Sorted[Tuple[int, int]], Sorted[int]]:
        long = Sorted((one for one in self.outages() if one[1] - one[0] > self.limit), first_of)
        return long, Sorted(itertools.accumulate((until for _, until in long), max))

    def long_outages(self, start: float, end: float) -> Iterator[Span]:
        """The outages beyond the objective, from the first to the last that touches this time."""
        long, latest_ends = self.outage_index()
        return long[latest_ends.count_below(start):long.count_up_to(end)]

    def able_to_sign(self) -> List[Span]:
        out: List[Span] = []
        for stretch in self.timeline:
            if stretch.others or len(stretch.down) > self.spare:
                continue
            joined = out and out[-1][1] == stretch.start
            out.append((out.pop()[0] if joined else stretch.start, stretch.end))
        return out

    def own_delay(self, start: float, end: float) -> int:
        """A line about late turns is written after them."""
        after = [late for at, late in self.late if end <= at <= end + 5_000_000][:1]
        return max([late for at, late in self.late if start <= at < end] + after, default=0)

    def quorum_continuity(self, outcome: Outcome) -> None:
        for start, end in self.able_to_sign():
            outcome.checked += self.wanted.count_below(end) - self.wanted.count_below(start)
            first_request = next(self.invoked.between(start, FOREVER), FOREVER)
            reported: float = 0
            for since, until in self.long_outages(start, end):
                since, until = since if since >= start else first_request, min(until, end)
                if since >= reported and self.too_long(since, until, outcome):
                    outcome.violations.append("no signature for %d ms" % ((until - since) // 1000))
                    reported = until
            if end < self.end and self.is_cut_short(start, end):
                outcome.doubts.append("a fault took the quorum before signing had resumed")
        self.require_signing_after_faults(outcome)
        if self.waited_for_a_member():
            outcome.doubts.append("nothing was signed until a member returned")
        if self.is_quorum_unclear() or self.stalled_in_tap_cut():
            outcome.doubts.append("a partial cut may have left a quorum")
        if self.many_unsigned():
            outcome.doubts.append("too many digests were never signed")

    def has_other_runs(self) -> bool:
        """Whether it is a sequence of an exploration, which writes its files as JSON."""
        if "sequence" not in self.terms or self.rules < CLAIM_RULES:
            return "sequence" in self.terms
        try:
            tags = self.archive.json("experiment.yaml").get("tags", [])
        except Unreadable:
            return False
        return len(tags) == 2 and tags[0].startswith("explore:") and \
            bool(tags[1].startswith("explore-run:"))

    def waited_for_a_member(self) -> bool:
        """A quick restart ends an outage in time even in a group without failover."""
        least, able, shown, awaited = max(250_000, self.time_to_sign()), self.able_to_sign(), [], []
        able_until = latest_end(able)
        for fault in self.part_faults():
            since, until = gone_at(fault), ready_at(fault) - 100_000  # readiness is seen late
            if self.part_of(fault) not in self.members:
                continue
            seen = fault["proof"].get("seen") or {}
            if "container_id" in seen:  # both times may be late
                down_until = seen.get("down_until_us")
                if self.rules >= CLAIM_RULES and isinstance(down_until, int) and \
                        self.next_signature(since) < min(down_until, until):
                    shown.append(self.part_of(fault))
                if not self.has_other_runs() and any(
                        min(self.next_signature(one.sent), able_until(one.sent), until) - one.sent >
                        least for one in self.fresh(fault["proof"]["sent_us"], until)):
                    awaited.append(self.part_of(fault))
                continue
            if self.next_signature(since) < until:
                shown.append(self.part_of(fault))
            if until <= able_until(since) and \
                    any(until - first.sent > least for first in self.first_fresh(since, until)):
                awaited.append(self.part_of(fault))
        return self.spare > 0 and bool(set(awaited) - set(shown))

    def many_unsigned(self) -> bool:
        """More than one in 100 digests of the load, or one in 20 heartbeats, without an excuse."""
        neglected = self.neglected()
        lost = collections.Counter(one.purpose for one in neglected)
        due = lost + collections.Counter(one.purpose for one in self.wanted
                                         if one.signed is not None and not one.replaced)
        return lost[""] * 100 > due[""] or \
            lost["heartbeat"] > 1 and lost["heartbeat"] * 20 > due["heartbeat"]

    def unsettled(self) -> List[Span]:
        """From each fault, and each return of a part, until the next fresh signature."""
        fired = self.fired()
        out: List[Span] = [(one["proof"]["sent_us"], self.next_signature(gone_at(one)))
                           for one in fired]
        return out + [(ready_at(one) - 100_000, self.next_signature(ready_at(one))) for one in fired
                      if one.get("ready_us") is not None]

    def neglected(self) -> Spool[Digest]:
        """The digests that were never signed, although no fault explains it."""
        unsettled, enough = self.unsettled(), max(250_000, self.time_to_sign())
        out: Spool[Digest] = Spool()
        able_until, unsettled_until = latest_end(self.able_to_sign()), latest_end(unsettled)
        changes = Sorted(start for start, _ in unsettled)

        def is_calm(request: SignRequest) -> bool:
            since, until = request.invoked, min(request.ended, request.invoked + enough)
            return until <= able_until(since) and since >= unsettled_until(until)
        for digest in self.wanted:
            if digest.signed is not None or digest.replaced:
                continue
            calm = [one.invoked for one in self.reached(digest, self.end - self.limit)
                    if is_calm(one)]
            overtaken = digest.slot is not None and digest.requests[-1].next_sent <= digest.until
            if digest.refused:  # it may refuse to repeat work that a fault interrupted
                counts = not overtaken and len(calm) == len(digest.requests)
            else:  # after a change, the objective allows errors for a time
                counts = any(digest.until - at > self.limit or not overtaken and
                             not changes.count_between(at - self.limit, at) for at in calm)
            out += [digest] * counts
        return out

    @remembered
    def changes(self) -> Sorted[float]:
        return Sorted(at for fault in self.fired() for at in (gone_at(fault), ready_at(fault)))

    def is_cut_short(self, start: float, end: float) -> bool:
        """A fault that takes the quorum at `end` may also restart a group that hung."""
        least = max(self.limit // 4, self.time_to_sign())
        changes = self.changes().between(start, end)
        return any(end - first.sent > least and self.next_signature(at) >= end
                   for at in changes for first in self.first_fresh(at, end))

    def require_signing_after_faults(self, outcome: Outcome) -> None:
        lost = FOREVER  # from when on too few members were up for the rest of the run
        for stretch in reversed(self.timeline):
            if len(stretch.down) <= self.spare:
                break
            lost = stretch.start
        last = Spool(one.purpose for one in itertools.takewhile(
            lambda one: one.signed is None and one.purpose != "first", reversed(self.wanted)))
        # A heartbeat is sent once, so the last few may just have gone to members that are down.
        if lost == FOREVER and (len(last) >= len(self.members) or set(last) - {"heartbeat"}):
            outcome.doubts.append("the run ended during an outage")
        fired = self.fired()
        took_quorum = {fault["fault_id"] for fault in fired if fault["proof"]["sent_us"] >= lost}
        for fault in fired:
            if fault["fault_id"] not in took_quorum and \
                    self.next_signature(gone_at(fault)) == FOREVER:
                outcome.doubts.append("nothing was signed after fault %d" % fault["fault_id"])

    def one_signature_per_slot(self, outcome: Outcome) -> None:
        first: Table[object, Digest] = Table()
        for digest in self.wanted:
            if digest.slot is None or digest.signed is None:
                continue
            if first.setdefault(digest.slot, digest) is not digest:
                outcome.violations.append(digest.where + ": its slot was signed before")
            if len({one.signed for one in digest.requests if one.valid}) > 1:
                outcome.violations.append(digest.where + ": a retry got another message signed")
            if self.earlier.get(digest.slot, digest.hex) != digest.hex:
                outcome.violations.append(digest.where + ": an earlier run had its slot signed")
        outcome.checked = len(outcome.violations)
        outcome.exercised = self.signing["conflicting_slots"]
        if not outcome.exercised:
            return
        refusals = Spool((first[digest.slot].sent, one.ended) for digest in self.digests
                         if digest.refused and digest.slot in first
                         for one in digest.requests if one.told == "refused")
        outcome.checked += len(refusals)
        kills = Spool(fault for fault in self.part_faults() if fault["victim"] in self.members and
                      not keeps_running(fault) and not self.unproven(fault))
        last_refusal = latest_end(refusals)
        if not refusals or kills and not any(
                last_refusal(fault["proof"]["sent_us"]) >=
                (self.rules >= CLAIM_RULES and fault.get("ready_us") or gone_at(fault))
                for fault in kills):
            outcome.doubts.append("no conflicting request was refused across a kill")
        if self.has_skipped_earlier_slot():
            outcome.doubts.append("the last slot of the run before was not refused")
        restarts = Groups((one["fault_id"], one) for one in kills if self.rules >= CLAIM_RULES and
                          not one.get("probe") and one.get("ready_us") is not None)
        each = (MemberRestart(faults, self.started_at(faults), FOREVER)
                for _, faults in restarts.items())
        order = Sorted((min(map(gone_at, faults)), key) for key, faults in restarts.items())
        several = map(self.as_one_restart, overlapping_kills(restarts[key] for _, key in order))
        if not all(self.remembers_last_slot(*one) for one in itertools.chain(each, several)
                   if len({fault["victim"] for fault in one.kills}) >=
                   max(self.threshold, self.spare + 1)):
            outcome.doubts.append("a new slot was signed before the last one was refused")
        if self.rules >= CLAIM_RULES and self.threshold <= self.spare:
            outcome.doubts += itertools.islice(self.new_leader_doubts(), 1)

    def new_leader_doubts(self) -> Iterator[str]:
        """For a signer with two quorums that share no member."""
        hit = Spool((self.part_of(one), one) for one in self.part_faults()
                    if self.part_of(one) in self.members)
        takeovers = Takeovers(self.sent_in, self.times_of_faults().starts, self.spare,
                              self.endpoint_members)
        yield from takeovers.doubts(hit)
        load = (one.invoked for one in self.requests if not one.is_conflict_or_first)
        yield from failback_doubts(
            takeovers, hit, self.end, self.terms.get("started_by_run", []),
            ProbeTimes(step[1:] for step in self.probes("threshold-enforced")),
            list(itertools.islice(load, 1)) if self.follows_signed_slot() else [])
        if takeovers.has_hit_conflict(reached_points(self.fired())):
            yield "a fault at a point may have interrupted a refusal and no signature"

    def follows_signed_slot(self) -> bool:
        """A later run of a series begins with a conflict for the highest slot of the run before."""
        return self.rules >= CLAIM_RULES and self.follows_a_run and \
            any(one.is_conflict for one in itertools.islice(self.requests, 1))

    def has_skipped_earlier_slot(self) -> bool:
        """It must be refused before any new slot is sent, and again just before the first
        signature. With separate quorums, so must the highest slot before each later one."""
        if not self.follows_signed_slot():
            return False
        refused: Dict[str, float] = {}  # by URL, since its last new slot
        retried: Set[str] = set()  # such a URL gets further conflicts after a refusal
        has_refused = has_signed = False
        for one in itertools.takewhile(lambda one: one.is_conflict_or_first, self.requests):
            if one.is_conflict:
                if one.coordinator not in retried:
                    refused.pop(one.coordinator, None)
                if one.told == "refused":
                    refused.setdefault(one.coordinator, one.ended)
                    has_refused = True
                continue
            retried.add(one.coordinator)
            is_tested = refused.pop(one.coordinator, FOREVER) <= one.invoked
            if not has_refused or one.valid and not is_tested:
                return True
            has_signed = has_signed or one.valid
            if has_signed and self.threshold > self.spare:
                break
        return not has_signed

    @remembered
    def slot_progress(self) -> Sorted[Tuple[int, int, int]]:
        """Of each request that got a slot signed: the latest answer and the highest slot up to it,
        and when it was sent."""
        return Sorted(itertools.accumulate(
            ((one.ended, one.slot, one.invoked) for one in self.requests
             if one.valid and one.slot is not None),
            lambda past, one: (max(past[0], one[0]), max(past[1], one[1]), one[2])), first_of)

    @remembered
    def slots_asked(self) -> Sorted[Tuple[int, int]]:
        """Of each request with a slot: the highest slot up to it, and when it was sent."""
        return Sorted(itertools.accumulate(
            ((one.slot, one.invoked) for one in self.requests if one.slot is not None),
            lambda past, one: (max(past[0], one[0]), one[1])), first_of)

    def started_at(self, kills: List[Fault]) -> int:
        """The first of their victims, at the earliest."""
        own = self.terms.get("started_by_run", [])
        return min(one["victim"] in own and one.get("restarted_us") or gone_at(one)
                   for one in kills)

    def as_one_restart(self, faults: List[List[Fault]]) -> MemberRestart:
        """Without the members that were started only after signing had resumed."""
        since = max(min(map(self.started_at, faults)), min(map(gone_at, faults[-1])))
        steps = self.slot_progress()
        at = steps.count_below(since)
        resumed = steps[at][0] if at < len(steps) else FOREVER
        return MemberRestart(
            [one for kills in faults if self.started_at(kills) <= resumed for one in kills], since,
            min((start for start in map(self.started_at, faults) if start > resumed),
                default=FOREVER))

    def remembers_last_slot(self, restarted: List[Fault], since: int, until: float) -> bool:
        """Each URL refused it before these members signed again, and not while all was refused."""
        steps = self.slot_progress()
        at, ready = steps.count_below(since), min(map(ready_at, restarted))
        gone, faults = max(map(gone_at, restarted)), self.times_of_faults().starts
        later = bisect.bisect_right(faults, gone)
        signing = {name for name in self.signing_endpoints() if self.signed_at(name).count_between(
            since, min(until, faults[later] if later < len(faults) else FOREVER))}
        refused: Dict[str, int] = {}  # by endpoint
        if at == 0:
            return False
        last_slot, moved_on = steps[at - 1][1], steps[at][2] if at < len(steps) else FOREVER
        stop = min(one["proof"]["sent_us"] for one in restarted), gone
        asked = self.slots_asked()
        earliest = asked[asked.count_below(last_slot)][1]
        if len({one["victim"] for one in restarted}) == len(self.members) and any(
                one.slot is not None and one.slot >= last_slot and not one.is_conflict and
                one.coordinator not in self.endpoint_members and may_be_queued(one, *stop)
                for one in self.sent_in(earliest, gone)):
            return False  # a gateway may have kept it for them
        for one in self.sent_in(gone, moved_on):
            if one.told != "refused" or one.ended > moved_on or one.slot is None:
                continue
            if one.slot > last_slot and not one.is_conflict:
                since = max(since, one.invoked)
            elif one.slot == last_slot and one.is_conflict and \
                    (one.status not in (502, 503, 504) or one.ended >= ready):
                refused[one.coordinator] = max(refused.get(one.coordinator, 0), one.ended)
        in_order = {name for name, when in refused.items() if when >= since}
        return bool(in_order) and signing <= in_order

    def parts_return(self, outcome: Outcome) -> None:
        outcome.checked = sum(fault["fired"] is True and not stays_down(fault)
                              for fault in self.faults)
        outcome.exercised = outcome.checked > 0
        outcome.violations += [part + " was not back in time" for part in self.overdue]
        outcome.doubts += [part + " was late during a stall" for part in self.late_by_stalls]
        outcome.doubts += [part + " did not recover" for part in self.not_back]
        for fault in self.faults:
            within = self.unproven_return(fault)
            if within is not None and \
                    self.next_signature(gone_at(fault)) - fault["proof"]["sent_us"] > within:
                outcome.doubts.append("nothing was signed within the objective of a part")

    # ---- latency ----
    def waits(self) -> Iterator[Tuple[int, int, bool]]:
        """(intended start, end, unanswered) of each request of the load."""
        load = itertools.chain(((one.requests[0].intended, one.signed) for one in self.wanted
                                if not one.purpose and not one.replaced),
                               ((due, None) for due in self.skipped))
        return ((due, max(due, self.end) if signed is None else signed, signed is None)
                for due, signed in load)

    def by_phase(self, waits: Iterable[Tuple[int, int, bool]],
                 counted: Callable[[int, int], float] = lambda start, end: end - start
                 ) -> Dict[str, Sorted[float]]:
        out: Dict[str, Spool[float]] = {"undisturbed": Spool(), "disturbed": Spool()}
        for start, end, _ in waits:
            if self.phases.get("undisturbed", FOREVER) <= start < self.phases.get("drain", FOREVER):
                disturbed = max(start, end) >= self.phases.get("disturbed", FOREVER)
                out["disturbed" if disturbed else "undisturbed"].append(counted(start, end) / 1000)
        return {phase: Sorted(values) for phase, values in out.items()}

    def latency(self, start: int, end: int) -> float:
        return end - start - self.held(start, end) - \
            sum(until - since for since, until in self.kept_down.within(start, end))

    def counted_p99(self, counted: Callable[[int, int], float]) -> Optional[float]:
        """Of the worse phase, outside threshold probes. None without any request."""
        probed_until = latest_end((since, self.next_signature(ready))
                                  for _, since, ready in self.probes("threshold-enforced"))
        phases = self.by_phase(((start, end, open_) for start, end, open_ in self.waits()
                                if start >= probed_until(start if open_ else end)), counted)
        return max((nearest_rank(values, 0.99) for values in phases.values() if values),
                   default=None)

    def weigh_latency(self) -> None:
        own = max((late for _, late in self.late), default=0)
        if own > self.limit:
            self.doubts.append("the load generator fell behind")
        objective = self.signing["p99_ms"]
        if objective is None:
            return
        p99 = self.counted_p99(self.latency)
        if p99 is not None and p99 <= objective:
            return
        unstalled = self.counted_p99(lambda start, end: self.latency(start, end) -
                                     self.doubtful(start, end))
        own = max([own] + [to - since for since, to in self.pauses])
        self.p99_missed = (unstalled or 0) - own / 1000 > objective and own <= self.limit and \
            OBSERVED_RECORD not in self.archive.files and not self.never_worked()
        if not self.p99_missed:
            self.doubts.append("the objective p99_ms was not shown to be met")

    def violations(self) -> List[str]:
        return ["%s: %s" % (name, what) for name, outcome in self.outcomes.items()
                for what in outcome.violations[:MOST_LISTED]] + \
            ["p99_ms: the objective was missed"] * self.p99_missed
