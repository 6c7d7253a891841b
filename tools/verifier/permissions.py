"""What each role may log, and which runs the plan of an exploration allows."""
from typing import Dict, Set

from .record_fields import Record, is_whole

MAY: Dict[str, Set[str]] = {
    "viewer": set(), "auditor": {"checkpoint"},
    "approver": {"approved", "checkpoint", "lever-released"},
    "operator": {"planned", "ordered", "ran", "stopped", "ended", "judged", "provisioned",
                 "tokens-changed", "lever-released"}}
LOAD_BOUNDS = (("clients", "clients"), ("rate_per_1000_s", "rate_per_s"),
               ("duplicates_per_1000", "duplicate_share"), ("max_amount_sat", "max_amount_sat"))


def states_bounds(facts: Record, name: str) -> bool:
    """Whether a plan's `explore` or a run's `footprint` is well formed."""
    def counts(values: object) -> bool:
        return isinstance(values, dict) and all(map(is_whole, values.values()))
    bounds = facts.get(name)
    return isinstance(bounds, dict) and isinstance(bounds.get("basis"), str) and \
        isinstance(bounds.get("parts"), list) and \
        all(isinstance(part, str) for part in bounds["parts"]) and \
        counts(bounds.get("kinds")) and counts(bounds.get("load")) and \
        {"think_ms", *dict(LOAD_BOUNDS)} <= set(bounds["load"]) and \
        counts(facts.get("blast_radius")) and is_whole(facts.get("duration_s"))


def exploration_defect(plan: Record, run: Record, remaining_s: int) -> str:
    """Why the plan of an exploration does not allow this run; empty if it does."""
    allowed, footprint = plan["explore"], run.get("footprint", {})  # checked next
    if not states_bounds(run, "footprint") or footprint["basis"] != allowed["basis"] or \
            run.get("kind") != plan["kind"]:
        return "explores another file: a run may change only its faults, load, seed and floor"
    if run.get("place") != plan["place"]:
        return "is for another machine or folder"
    for part in footprint["parts"]:
        if part not in allowed["parts"]:
            return "does not allow faults in %s" % part
    for kind, duration_ms in sorted(footprint["kinds"].items()):
        if kind not in allowed["kinds"]:
            return "does not allow the fault %s" % kind
        if duration_ms > allowed["kinds"][kind]:
            return "allows %s for at most %d ms" % (kind, allowed["kinds"][kind])
    load = footprint["load"]
    for name, key in LOAD_BOUNDS:
        if load[name] > allowed["load"][name]:
            return "allows no higher `%s` than the explored file has" % key
    if load["clients"] and load["think_ms"] < allowed["load"]["think_ms"]:
        return "allows no lower `think_ms` than the explored file has"
    for group, most in sorted(plan["blast_radius"].items()):
        if run["blast_radius"].get(group, 0) > most:
            return "allows fewer of %s to be down at once" % group
    if run["duration_s"] <= remaining_s:
        return ""
    return "has %d s left, and this run may last %d s: request a new plan" % (
        remaining_s, run["duration_s"])
