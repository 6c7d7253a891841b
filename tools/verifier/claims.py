"""From rules 4 on: the claims of a verdict, and the result that follows from them alone."""
from typing import Dict, Iterator

from .record_types import StatedClaim, Verdict
from .report import Report

# Every verdict has these, besides one for each invariant.
RUN_CLAIMS = ("operations-explained", "run-completed", "schedule-followed", "faults-proven",
              "floors-reached", "expectations-met", "records-complete", "records-unchanged")
STATES_OF_STATUS = {"fail": ["violated"], "inconclusive": ["open"], "pass": ["shown"],
                    "not-exercised": ["waived", "open"]}


def state_of(claim: StatedClaim) -> str:
    kinds = {one["kind"] for one in claim["findings"]}
    if "violation" in kinds:
        return "violated"
    if "doubt" in kinds:
        return "open"
    if "waiver" in kinds:
        return "waived" if claim.get("waived_by") else "open"
    return "shown" if claim["checked"] > 0 else "open"


def claim_defects(report: Report, verdict: Verdict, states: Dict[str, str]) -> Iterator[str]:
    if len(states) != len(verdict["claims"]):
        yield "a claim is listed twice"
    for claim in verdict["claims"]:
        if claim["state"] != state_of(claim):
            yield "the claim %s is %s, but its findings give %s" % (claim["id"], claim["state"],
                                                                    state_of(claim))
    for name in RUN_CLAIMS:
        if states.get(name) in (None, "waived"):
            yield "the claim %s is missing or waived" % name
    # The workload's module has compared these statuses with the records.
    for invariant in verdict["invariants"]:
        if states.get(invariant["id"]) not in STATES_OF_STATUS[invariant["status"]]:
            yield "the claim %s does not match its status %s" % (invariant["id"],
                                                                 invariant["status"])
    for name, state in sorted(report.claims.items()):
        if states.get(name) != state:
            yield "the claim %s is %s, but the records give %s" % (
                name, states.get(name, "missing"), state)


def check_claims(report: Report, verdict: Verdict) -> None:
    states = {claim["id"]: claim["state"] for claim in verdict["claims"]}
    for defect in claim_defects(report, verdict, states):
        report.find("verdict.json: " + defect)
    found = set(states.values())
    due = "fail" if "violated" in found else "inconclusive" if "open" in found else "pass"
    if verdict["verdict"] != due:
        report.find("verdict.json: %s, though its claims give %s" % (verdict["verdict"], due))
    report.count("claims", len(states))
    report.waived = ["%s (by `%s`)" % (claim["id"], claim.get("waived_by"))
                     for claim in verdict["claims"] if claim["state"] == "waived"]
