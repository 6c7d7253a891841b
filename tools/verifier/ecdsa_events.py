"""The events that only threshold ECDSA has."""
import re

from .record_types import Record

INTERACTIVE_EVENTS = {"seeds_made", "round_computed", "check_failed", "setup_started",
                      "session_cancelled"}


def validate_round(event: Record) -> None:
    fields = [(seed, 32) for seed in event["seeds"] + [event["session_digest"]]]
    if event["round"] == 2:
        fields += [(event["session_id"], 32)] + [(point, 33) for point in event["nonces"]]
    if repr(event["round"]) not in ("1", "2", "3") or \
            not all(re.match(r"[0-9a-f]{%d}\Z" % (2 * size), text) for text, size in fields):
        raise ValueError("a malformed round")


def as_failed_check(kind: str, event: Record) -> str:
    """Two more events report a failed check. Returns the kind under which the event is kept."""
    if kind == "session_cancelled" and \
            event["why"] not in ("member-lost", "refused", "timeout", "not-needed"):
        event.update(check=event["why"], peer="")
        return "check_failed"
    if kind == "refused":
        event["signer"] = event["process"]
        return "signer_refused"
    return kind
