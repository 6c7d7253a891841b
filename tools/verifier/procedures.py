"""The claims about a run's procedures and upgrades, derived again."""
import collections
from typing import Callable, Dict, List, Optional, Tuple

from .deadlines import deadlines_of
from .fault_proofs import (BUILD_SWITCHES, PROCEDURES, ProcedureStep, gone_at, procedure_steps,
                           ready_at, seen_images, takes_nothing_down)
from .own_system import FOREVER, OwnSystem
from .record_types import Fault, Record

# For a time: when an operation that was first sent then or later succeeded; FOREVER if none did.
SuccessAfter = Callable[[float], float]


def gravest(states: List[str]) -> str:
    return min(states, key=("violated", "open", "waived", "shown").index)


def met_other_fault(others: List[Fault], step: ProcedureStep) -> bool:
    def end(fault: Fault) -> float:
        unready = fault.get("ready_us") is None and takes_nothing_down(fault)
        return gone_at(fault) if unready else ready_at(fault)
    return any(one["proof"]["sent_us"] <= step.end and end(one) >= step.start for one in others)


def procedure_failure(system: OwnSystem, fault: Fault, plan: Record) -> Optional[str]:
    """The state that a failure gives the claim, unless another fault explains it."""
    others = [one for one in system.fired() if one["where"] != fault["where"]]
    failures: Dict[str, int] = collections.Counter()
    for step in procedure_steps(fault):
        hangs = step.result == "timeout"
        if not (hangs or step.result == "failed") or met_other_fault(others, step):
            continue
        failures[step.program] += not hangs
        if not hangs and failures[step.program] < plan["attempts"]:
            continue
        never_worked = all(one["proof"]["sent_us"] > step.end for one in others)
        stalled = hangs and deadlines_of(system).is_in_doubt(step.start, step.end,
                                                             (step.end - step.start) // 2)
        return "open" if never_worked or stalled else "violated"
    return None


def procedure_is_complete(fault: Fault, plan: Record) -> bool:
    last = procedure_steps(fault)[-1]
    due = "undo" if fault["signal"] == "undo-procedure" else "check" if plan["check"] else "command"
    return (last.program, last.result) == (due, "ok")


def weigh_procedures(system: OwnSystem, plans: Record, proven: List[Fault],
                     success_after: SuccessAfter, keeps_threshold: bool) -> None:
    states = []
    removed_at: Dict[str, float] = {}
    for fault in proven:
        if fault["signal"] not in PROCEDURES or fault["victim"] not in plans:
            continue
        plan = plans[fault["victim"]]
        complete = procedure_is_complete(fault, plan)
        works = complete and success_after(ready_at(fault)) < FOREVER
        states.append(procedure_failure(system, fault, plan) or ("shown" if works else "open"))
        if complete and plan["removes"] and fault["signal"] == "procedure":
            removed_at.setdefault(fault["victim"], ready_at(fault))
    if states:
        system.claim("procedures-complete", gravest(states))
    if removed_at:
        probed = keeps_threshold and any(
            one.get("probe") == "threshold-enforced" and
            one["proof"]["sent_us"] >= max(removed_at.values()) for one in proven)
        system.claim("removed-members-excluded",
                     "shown" if probed else "waived" if system.optional else "open")


def needed_both_builds(system: OwnSystem, started_by_run: List[str], proven: List[Fault],
                       switches: List[Fault], success_after: SuccessAfter) -> bool:
    """A digest was signed while neither build had enough members for that."""
    absences: List[Tuple[str, float, float]] = [
        (one["victim"], gone_at(one), one.get("restarted_us") or FOREVER) for one in proven
        if one["signal"] == "SIGSTOP" or
        one["victim"] in started_by_run and one["proof"].get("reaped_us") is not None]
    # The run does not decide when a container starts.
    unclear = [(one["proof"]["sent_us"], ready_at(one)) for one in switches
               if seen_images(one, "before")]
    changes = sorted({FOREVER, *(time for _, start, end in absences for time in (start, end)),
                      *(time for times in unclear for time in times)})
    signing = system.terms["signing"]
    for start, end in zip(changes, changes[1:]):
        if success_after(start) >= end or any(sent <= start and end <= ready
                                              for sent, ready in unclear):
            continue
        builds = {one["victim"]: one["signal"] for one in switches
                  if (one.get("restarted_us") or 0) <= start}
        absent = {part for part, gone, back in absences if gone <= start and end <= back}
        present = collections.Counter(builds.get(member) == "upgrade"
                                      for member in signing["members"] if member not in absent)
        if max(present.values(), default=0) < signing["threshold"] <= sum(present.values()):
            return True
    return False


def weigh_maintenance(system: OwnSystem, success_after: SuccessAfter,
                      keeps_threshold: bool = False) -> None:
    """`keeps_threshold`: the invariant `threshold-enforced` has passed."""
    terms = system.terms.get("maintenance")
    if terms is None:
        return
    proven = [fault for fault in system.faults if not system.unproven(fault)]
    weigh_procedures(system, terms["procedures"], proven, success_after, keeps_threshold)
    switches = sorted((one for one in proven
                       if one["signal"] in BUILD_SWITCHES and one.get("restarted_us") is not None),
                      key=lambda one: one.get("restarted_us") or 0)
    if not switches:
        return
    shown = all(one.get("ready_us") is not None and success_after(ready_at(one)) < FOREVER
                for one in switches)
    signing = system.terms.get("signing")
    if signing and signing["threshold"] > 1 and \
            any(one["victim"] in signing["members"] for one in switches):
        shown = shown and needed_both_builds(system, terms["started_by_run"], proven, switches,
                                             success_after)
    system.claim("builds-work-together", "shown" if shown else "open")
