"""What each kind of fault does to its victim, and which records prove it."""
import math

from .cluster_records import Run
from .scratch import Sorted, Table, first_of, remembered

CUTS = ("partition", "outbound-partition", "inbound-partition", "connection-reset", "black-hole",
        "lose-node")
NETWORK_FAULTS = (*CUTS, "network-delay")
POD_REMOVALS = ("evict-pod", "delete-pod")


def network_unproven(fault):
    """Why the counted traffic does not show a network fault; or ""."""
    seen, given = fault["proof"].get("seen"), fault.get("parameters")
    if not isinstance(seen, dict) or not isinstance(given, dict) or "problem" in seen:
        return "the network was not changed as stated"
    counts = [seen.get("affected", 0), seen.get("least_delay_us", 0)]
    if any(type(one) is not int for one in counts) or counts[0] <= 0 or \
            counts[1] < (given.get("delay_ms", 0) - given.get("jitter_ms", 0)) * 1000:
        return "no traffic of the system was seen to meet it"
    if fault.get("restarted_us") is None or fault.get("ready_us") is None or \
            fault["restarted_us"] - fault["proof"]["sent_us"] < given.get("for_ms", 0) * 1000:
        return "it was shorter than stated"
    return ""


CHAIN_FAULTS = ("hold-blocks", "evict", "reorganise", "lag", "orphan")
ADDS_A_BLOCK = ("reorganise", "orphan")  # the new branch is one empty block longer
CLIENT_FAULTS = ("duplicate", "late-retry")
PROXY_STATUSES = (0, 408, 429, 502, 503, 504)  # which need not come from the service


def takes_nothing_down(fault):
    """It affects one message at a tap, the chain or a client."""
    return fault["signal"] in ("lose-request", "lose-answer", "delay", *CHAIN_FAULTS,
                               *CLIENT_FAULTS)


def keeps_running(fault):
    """It takes its victim out for a time, and no new process is started."""
    return fault["signal"] in ("SIGSTOP", *NETWORK_FAULTS)


def chain_unproven(fault):
    """Why the node's answers before, during and after a chain fault do not show it; or ""."""
    seen, given = fault["proof"].get("seen"), fault.get("parameters")
    if not isinstance(seen, dict) or not isinstance(given, dict) or "problem" in seen:
        return "the node could not be changed"
    payments = seen.get("transactions")
    if not all(isinstance(one, list) and one for one in (payments, seen.get("orders"))):
        return "it affected no payment of this run"
    kinds = {"tip": str, "height": int, "mempool": list, "mined": list}
    before, during, after = answers = [{name: seen.get(moment + name) for name in kinds}
                                       for moment in ("before_", "during_", "after_")]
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
             "lag": (unmined and not during["mempool"] and back and after["mined"] == payments and
                     before["height"] - during["height"] == given.get("depth", 0))}
    if not shown[fault["signal"]]:
        return "the node's answers do not show its effect on the payments"
    if fault.get("ready_us") is None or \
            fault["ready_us"] - fault["proof"]["sent_us"] < given.get("for_ms", 0) * 1000:
        return "it was shorter than stated"
    return ""


def stays_down(fault):
    return fault["recover"] == "none" and not takes_nothing_down(fault) and \
        fault.get("ready_us") is None


def gone_at(fault):
    """From then on, no request can have been served by the process that the fault hit."""
    gone = fault["proof"].get("reaped_us")
    return fault["proof"]["sent_us"] if gone is None else gone


def ready_at(fault):
    return math.inf if fault.get("ready_us") is None else fault["ready_us"]


def power_was_lost(proof):
    watched = (proof.get("writes_seen") or 0) + (proof.get("syncs_seen") or 0)
    return isinstance(proof.get("dropped"), dict) and not proof.get("doubt") and watched > 0


@remembered
def token_calls(run: Run, signer: str, answer: str) -> Sorted:
    """(time, position in the file) of each call that a signer's token answered in this way."""
    records = run.archive.records("state/token-%s.ndjson" % signer, "roulette-token")
    return Sorted(((record["t_us"], i) for i, (_, record) in enumerate(records)
                   if record["answer"] == answer), first_of)


@remembered
def last_used_share(run: Run, signer: str) -> float:
    """When it last released a share of a signature that the ledger applied."""
    journal = run.journals[signer]
    used = Table.of((command["txid"], one["length"])
                    for command in run.signed_commands(run.reference) for one in command["journals"]
                    if one["signer"] == signer and journal.holds(one["length"], one["head"]))
    return max((share["t_us"] for share in run.events["share_released"] if
                share["process"] == signer and (share["txid"], share["journal_length"]) in used),
               default=-math.inf)
