"""Compares the verdict of a signing run with what its records give."""
from typing import List, Tuple

from .archive import Archive
from .findings import MOST_LISTED
from .formats import CLAIM_RULES, CURRENT_RULES
from .own_verdict import check_counts, check_ending, check_result
from .record_types import Verdict
from .report import Report
from .scratch import Spool
from .signing import EARLIER_RECORD, SIGNING_INVARIANTS, Signer, nearest_rank


def check_signing_figures(signer: Signer, report: Report, verdict: Verdict) -> None:
    counted = Spool((one.signed is not None, one.refused) for one in signer.wanted
                    if one.purpose != "conflict" and not one.replaced)
    signed, refused = (sum(one[i] for one in counted) for i in range(2))
    check_counts(signer, report, verdict, "signatures",
                 [len(counted), signed, signed, refused, len(counted) - signed - refused])
    for phase, values in signer.by_phase(signer.waits()).items():
        stated = verdict["latency_ms"]["withdrawal"][phase]
        counts = [stated["n"], sum(count for _, count in verdict["latency_histogram_us"][phase])]
        exact = {name: max(0, nearest_rank(values, share))
                 for name, share in (("p50", 0.5), ("p95", 0.95), ("p99", 0.99), ("max", 1))}
        # A histogram's quantile is at most 1/1024 above the exact one.
        if counts != [len(values)] * 2 or any(
                not -1e-6 <= stated[name] - due <= due / 1024 + 1e-6
                for name, due in exact.items()):
            report.find("verdict.json: its %s latencies are not those of the records" % phase)


def result_of_signer(signer: Signer) -> Tuple[str, List[str]]:
    """(result, why) by the rules that this file checks."""
    if signer.violations():
        return "fail", signer.violations()
    return "inconclusive" if signer.doubts else "pass", list(signer.doubts[:MOST_LISTED])


def check_signer(archive: Archive, report: Report, verdict: Verdict) -> None:
    """The verdict on a user's own signer, derived again."""
    signer, report.kind_of_rules = Signer(archive, report.rules).judge(), "signing"
    if report.rules < CURRENT_RULES:
        today = result_of_signer(Signer(archive).judge())
        if today[0] not in (result_of_signer(signer)[0], verdict["verdict"]):
            report.today = today
    stated = {one["id"]: one for one in verdict["invariants"]}
    if sorted(one["id"] for one in verdict["invariants"]) != sorted(SIGNING_INVARIANTS):
        return report.find("verdict.json: it does not list the invariants of its workload")
    check_ending(signer, report, verdict)
    for name, outcome in signer.outcomes.items() if signer.whole else []:
        claimed = (stated[name]["status"], stated[name]["checked"])
        if claimed != (outcome.status, outcome.checked):
            report.find("verdict.json: %s is %s with %s checked, but the records give %s with %d" %
                        (name, *claimed, outcome.status, outcome.checked))
    if signer.whole:
        check_signing_figures(signer, report, verdict)
        report.signed = signer.for_series()
        limits = [one["code"] for one in verdict["coverage"]["limits"]]
        if signer.endpoint_unknown != ("threshold-endpoint-unknown" in limits):
            report.find("verdict.json: its coverage and the records disagree on whether a running "
                        "member was asked below the threshold")
    violations = signer.violations()
    if report.rules >= CLAIM_RULES:
        report.unchecked.append("whether each URL signs as often after a recovery as before")
        if signer.threshold > 1:
            report.unchecked.append("threshold-of-every-member: which members were asked below the "
                                    "threshold, with dead and with silent peers")
        if EARLIER_RECORD in archive.files:
            report.unchecked.append("its nonces and slots against earlier runs that were not "
                                    "verified with it")
        violations += ["success_percent: the verdict says that the objective was missed"
                       for claim in verdict["claims"] if "success_percent" in signer.signing and
                       (claim["id"], claim["state"]) == ("service-recovers", "violated")]
    check_result(signer, report, verdict, violations)
    report.count("signatures that verify under the test key",
                 sum(one.valid for one in signer.requests))
    return None
