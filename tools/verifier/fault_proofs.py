"""What each kind of fault does to its victim, and which records prove it."""
import math
import operator
from typing import Any, Callable, List, NamedTuple, Tuple, cast

from .cluster_records import Run
from .record_types import Fault, Proof, Record
from .scratch import Sorted, Table, first_of, remembered

NEAR_US = 250_000
HANG_SLACK_US = 1_000_000  # how late the end of a signer may be seen whose token hung

# A token's fault, and what its PKCS#11 module wrote down of each call that met it.
TOKEN_ANSWERS = {"token-removed": "removed", "token-session-lost": "session-lost",
                 "token-refusing": "refuse", "token-slow": "slow", "token-hangs": "hang"}

CUTS = ("partition", "outbound-partition", "inbound-partition", "connection-reset", "black-hole",
        "lose-node")
NETWORK_FAULTS = (*CUTS, "network-delay")
POD_REMOVALS = ("evict-pod", "delete-pod")
ERROR_ANSWERS = ("error-answer", "reject-broadcast")


def network_unproven(fault: Fault) -> str:
    """Why the counted traffic does not show a network fault; or ""."""
    seen, given = fault["proof"].get("seen"), fault.get("parameters")
    if not isinstance(seen, dict) or not isinstance(given, dict) or "problem" in seen:
        return "the network was not changed as stated"
    counts = [seen.get("affected", 0), seen.get("least_delay_us", 0)]
    if any(type(one) is not int for one in counts) or counts[0] <= 0 or \
            counts[1] < (given.get("delay_ms", 0) - given.get("jitter_ms", 0)) * 1000:
        return "no traffic of the system was seen to meet it"
    restarted = fault.get("restarted_us")
    if restarted is None or fault.get("ready_us") is None or \
            restarted - fault["proof"]["sent_us"] < given.get("for_ms", 0) * 1000:
        return "it was shorter than stated"
    return ""


CHAIN_FAULTS = ("hold-blocks", "evict", "reorganise", "lag", "orphan", "confirm")
TAKES_PAYMENTS_BACK = ("evict", "reorganise", "lag", "orphan")
MOST_CONFIRMATIONS = 100
CLIENT_FAULTS = ("duplicate", "late-retry", "overdraw")
OVERDRAW_ORDERS = 6
PROXY_STATUSES = (0, 408, 429, 502, 503, 504)  # which need not come from the service
PROCEDURES = {"procedure": "command", "undo-procedure": "undo"}  # with the first program of each
PROCEDURE_FAULTS = (*PROCEDURES, "interrupt-procedure")
BUILD_SWITCHES = ("upgrade", "downgrade")
MOST_PROCEDURE_STEPS = 100


class ProcedureStep(NamedTuple):
    program: str
    result: str
    start: int
    end: int


def procedure_steps(fault: Fault) -> List[ProcedureStep]:
    """Empty unless each is complete, and they follow each other within the time of the fault."""
    seen, ready = fault["proof"].get("seen") or {}, fault.get("ready_us")
    programs, results = seen.get("steps", []), seen.get("results", [])
    times = [seen.get("step_%d_%s_us" % (i + 1, end))
             for i in range(len(programs)) for end in ("from", "to")]
    bounded: List[Any] = [fault["proof"]["sent_us"], *times, ready]
    if len(programs) != len(results) or len(programs) > MOST_PROCEDURE_STEPS or \
            any(type(one) is not int for one in bounded) or bounded != sorted(bounded):
        return []
    return list(map(ProcedureStep, programs, results, bounded[1::2], bounded[2::2]))


def procedure_unproven(fault: Fault) -> bool:
    if fault["signal"] not in PROCEDURES:
        return fault.get("ready_us") is None or \
            type((fault["proof"].get("seen") or {}).get("killed_us")) is not int
    return [step.program for step in procedure_steps(fault)[:1]] != [PROCEDURES[fault["signal"]]]


def seen_images(fault: Fault, moment: str) -> List[str]:
    """The digests that the containers of its victim ran "before" or "after" it."""
    images = (fault["proof"].get("seen") or {}).get("images_" + moment)
    return images if isinstance(images, list) and all(type(one) is str for one in images) else []


def switch_unproven(fault: Fault) -> bool:
    before, after = seen_images(fault, "before"), seen_images(fault, "after")
    return not isinstance((fault["proof"].get("seen") or {}).get("command"), str) and \
        (not before or not after or any(image in before for image in after))


def takes_nothing_down(fault: Fault) -> bool:
    """It affects one message at a tap, the chain, a client or a procedure."""
    return fault["signal"] in ("lose-request", "lose-answer", "delay", "overtake", *ERROR_ANSWERS,
                               *CHAIN_FAULTS, *CLIENT_FAULTS, *PROCEDURE_FAULTS)


def takes_part_down(fault: Fault) -> bool:
    return not takes_nothing_down(fault) and fault["signal"] != "network-delay"


def keeps_running(fault: Fault) -> bool:
    """It takes its victim out for a time, and no new process is started."""
    return fault["signal"] in ("SIGSTOP", *NETWORK_FAULTS)


def blocks_added(fault: Fault) -> int:
    """By a proven fault. A new branch is one empty block longer than the old one."""
    if fault["signal"] == "confirm":
        return min((fault.get("parameters") or {}).get("depth", 0), MOST_CONFIRMATIONS)
    return int(fault["signal"] in ("reorganise", "orphan"))


def chain_unproven(fault: Fault) -> str:
    """Why the node's answers before, during and after a chain fault do not show it; or ""."""
    seen, given = fault["proof"].get("seen"), fault.get("parameters")
    if not isinstance(seen, dict) or not isinstance(given, dict) or "problem" in seen:
        return "the node could not be changed"
    payments = seen.get("transactions")
    if not all(isinstance(one, list) and one for one in (payments, seen.get("orders"))):
        return "it affected no payment of this run"
    kinds = {"tip": str, "height": int, "mempool": list, "mined": list}
    answers: List[Record] = [{name: seen.get(moment + name) for name in kinds}
                             for moment in ("before_", "during_", "after_")]
    before, during, after = answers
    if any(type(one[name]) is not kind for one in answers for name, kind in kinds.items()) or \
            any(one["height"] < 0 for one in answers):
        return "the node's answers are incomplete"
    same_tip, back = during["tip"] == before["tip"], after["tip"] == before["tip"]
    waited = before["mempool"] == payments and same_tip and back
    unmined = before["mined"] == payments and not during["mined"]
    replaced = (unmined and not same_tip and during["height"] == before["height"] + 1 and
                after["tip"] == during["tip"] and not after["mined"])
    shown = {"hold-blocks": waited and not after["mined"],
             "evict": waited and not during["mempool"],
             "reorganise": replaced,
             "orphan": replaced and not during["mempool"],
             "confirm": (before["mempool"] == during["mined"] == after["mined"] == payments and
                         during["height"] - before["height"] == 1 and
                         after["height"] - before["height"] == given.get("depth", 0)),
             "lag": (unmined and not during["mempool"] and back and after["mined"] == payments and
                     before["height"] - during["height"] == given.get("depth", 0))}
    if not shown[fault["signal"]]:
        return "the node's answers do not show its effect on the payments"
    ready = fault.get("ready_us")
    if ready is None or ready - fault["proof"]["sent_us"] < given.get("for_ms", 0) * 1000:
        return "it was shorter than stated"
    return ""


def stays_down(fault: Fault) -> bool:
    return fault["recover"] == "none" and not takes_nothing_down(fault) and \
        fault.get("ready_us") is None


def gone_at(fault: Fault) -> int:
    """From then on, no request can have been served by the process that the fault hit."""
    gone = fault["proof"].get("reaped_us")
    return fault["proof"]["sent_us"] if gone is None else gone


def ready_at(fault: Fault) -> float:
    ready = fault.get("ready_us")
    return math.inf if ready is None else ready


def power_was_lost(proof: Proof) -> bool:
    watched = (proof.get("writes_seen") or 0) + (proof.get("syncs_seen") or 0)
    return isinstance(proof.get("dropped"), dict) and not proof.get("doubt") and watched > 0


@remembered
def token_calls(run: Run, signer: str, answer: str) -> Sorted[Tuple[int, int]]:
    """(time, position in the file) of each call that a signer's token answered in this way."""
    records = run.archive.records("state/token-%s.ndjson" % signer, "roulette-token")
    return Sorted(((record["t_us"], i) for i, (_, record) in enumerate(records)
                   if record["answer"] == answer), first_of)


def untold(run: Run, fault: Fault) -> str:
    """Whether the tool's own log tells the fault's moments at these times."""
    victim, proof = fault["victim"], fault["proof"]

    def has_event(kind: str, at: int, fits: Callable[[Record], Any]) -> bool:
        return any(event.get("name") == victim and fits(event)
                   for event in run.by_time(kind).between(at - NEAR_US, at + NEAR_US))

    def logged(moment: str, at: int) -> bool:
        return any(abs(when - at) <= NEAR_US for when in run.moments(fault, moment))
    if not logged("sent", proof["sent_us"]):
        return "the tool's log has no signal at that time"
    if fault["signal"] in TOKEN_ANSWERS:
        if "state/token-%s.ndjson" % victim not in run.archive.files:
            return "there is no record of its token"
        calls = token_calls(run, victim, TOKEN_ANSWERS[fault["signal"]])
        met = [at for at, _ in sorted(calls.between(proof["sent_us"], proof["token_back_us"]),
                                      key=operator.itemgetter(1))]
        if len(met) != proof["token_calls"]:
            return "its token recorded %d affected calls" % len(met)
        if not logged("token_back", proof["token_back_us"]):
            return "the tool's log has no recovery of its token at that time"
        late = proof["token_back_us"] + HANG_SLACK_US
        if fault["signal"] == "token-hangs" and late - met[0] >= \
                run.patience_us + 2 * HANG_SLACK_US and not any(
                    event.get("name") == victim
                    for event in run.by_time("exited").between(met[0], late)):
            return "its signer waited longer than its timeout"
    lost = ("dropped", "writes_seen", "syncs_seen", "doubt")
    if fault["signal"] == "power-loss" and not any(
            event.get("name") == victim and
            all(event.get(field) == proof.get(field) for field in lost)
            for event in run.by_time("exited").between(proof["sent_us"], math.inf)):
        return "the tool's log has no matching data loss when its target exited"
    if fault.get("restarted_us") is not None and \
            not logged("restarted", cast(int, fault["restarted_us"])):
        return "the tool's log has no restart at that time"
    code = proof["exit_code"] if proof.get("exit_code") is not None else -1
    if proof.get("reaped_us") is not None and not has_event(
            "exited", cast(int, proof["reaped_us"]), lambda event: event["signal"] ==
            (proof.get("wtermsig") or 0) and event["code"] == code):
        return "the tool's log has no matching exit of its target at that time"
    if fault["signal"] in NETWORK_FAULTS and logged("ready", cast(int, fault["ready_us"])):
        return ""
    if fault.get("ready_us") is not None and \
            not has_event("up", cast(int, fault["ready_us"]), lambda _: True):
        return "the tool's log has no recovery of its target at that time"
    return ""


@remembered
def last_used_share(run: Run, signer: str) -> float:
    """When it last released a share of a signature that the ledger applied."""
    if run.reference is None:  # no replica applied anything
        return -math.inf
    journal = run.journals[signer]
    used: Table[Tuple[str, int], None] = Table.of(
        (command["txid"], one["length"])
        for command in run.signed_commands(run.reference) for one in command["journals"]
        if one["signer"] == signer and journal.holds(one["length"], one["head"]))
    return max((share["t_us"] for share in run.events["share_released"] if
                share["process"] == signer and (share["txid"], share["journal_length"]) in used),
               default=-math.inf)
