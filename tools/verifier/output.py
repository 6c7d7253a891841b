"""Prints the result."""
import re
from typing import Optional, TextIO, cast

from .formats import VIEWS_NUMBER
from .record_fields import Record
from .report import Report

LEFT_TO_THE_TOOL = ("the rest of the verdict (doubts, waivers, strength, proofs of faults, "
                    "deadlines, objectives, metrics and other claims): `roulette verify` checks it")


def say(report: Report, verdict: Record, signer: Optional[str], trusted: Optional[str]) -> None:
    for finding in report.findings:
        print("NOT AUTHENTIC  " + finding)
    for violation in report.violations:
        print("VIOLATION  " + violation)
    for what, count in report.counts.items():
        print("checked: %s: %d" % (what, count))
    for what in report.unchecked:
        print("not checked here: " + what)
    if report.findings:  # whatever its verdict states, the last line does not repeat it
        print("NOT AUTHENTIC: findings above: %d; do not rely on this bundle" %
              len(report.findings))
        return
    # Without a finding there is a signer, and a run or an exploration has a verdict.
    signed = "signed by the trusted key" if trusted else \
        "consistent, signer not pinned: " + cast(str, signer)
    if report.key_history:
        print(signed, *report.key_history, *report.unconfirmed, sep="\n")
        return
    print("not checked here: " + LEFT_TO_THE_TOOL)
    if report.segments:
        print(signed, *report.segments, sep="\n")
    else:
        print("rules: %d" % report.rules, "allowed by: " + report.allowed, signed, sep="\n")
        print("verdict stated: %s; %s rules violated: %d" %
              (verdict["verdict"], report.kind_of_rules, len(report.violations)))
    for line in report.unconfirmed:
        print(line)
    for why in report.unverified:
        print("CHECKED IN PART: " + why)
    if report.other_views is not None:
        print("CHECKED IN PART: the bundle has views of number %d, this file knows those of number "
              "%d: their names and what they say were not checked" %
              (report.other_views, VIEWS_NUMBER))


USAGE = ("usage: verify_bundle.py BUNDLE.tar [--trust SHA256:...|PUBLIC-KEY.pem] "
         "[--governance SHA256:...] [--audit-log FOLDER] [--min-rules N] [--first]\n"
         "       verify_bundle.py CANARY-FOLDER [--head SHA256] [the same options]")


class VisibleText:
    """A stream that prints control and bidirectional characters as escapes, as `roulette` does."""
    ACTIVE = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e"
                        r"\u2066-\u2069]")

    def __init__(self, stream: TextIO) -> None:
        self.stream = stream
        self.flush = stream.flush

    def write(self, text: str) -> int:
        return self.stream.write(self.ACTIVE.sub(lambda found: "\\u%04x" % ord(found[0]), text))
