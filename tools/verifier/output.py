"""Prints the result."""
import re
from typing import Optional, TextIO, Union, cast

from .bundle_kinds import Stated
from .exploration import Explored
from .findings import MOST_LISTED
from .formats import CURRENT_RULES, VIEWS_NUMBER
from .record_types import Verdict
from .report import Report


def say(report: Report, verdict: Stated, signer: Optional[str], trusted: Optional[str]) -> None:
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
    if report.segments:
        print(signed, *report.segments, sep="\n")
    else:
        say_verdict(report, cast("Union[Verdict, Explored]", verdict), signed)
    for run in report.changed_today[:MOST_LISTED]:
        print("under today's rules %d: %s (the worse result counts)" % (CURRENT_RULES, run))
    for line in report.unconfirmed:
        print(line)
    for why in report.unverified:
        print("CHECKED IN PART: " + why)
    if report.other_views is not None:
        print("CHECKED IN PART: the bundle has views of number %d, this file knows those of number "
              "%d: their names and what they say were not checked" %
              (report.other_views, VIEWS_NUMBER))


def say_verdict(report: Report, verdict: Union[Verdict, Explored], signed: str) -> None:
    print("rules: %d" % report.rules)
    if report.rules < CURRENT_RULES or report.older_wording:
        print("written by an earlier release: its wording and its views are covered by the "
              "signature only")
    if report.strength:
        print("strength: " + report.strength)
    for claim in report.waived:
        print("waived: " + claim)
    print("allowed by: " + report.allowed)
    print(signed)
    print("verdict stated: %s; %s rules violated: %d" %
          (verdict["verdict"], report.kind_of_rules, len(report.violations)))
    if report.today:
        print("under rules %d, which judged the run: %s; under today's rules %d: %s (the worse "
              "result counts)" % (report.rules, verdict["verdict"], CURRENT_RULES, report.today[0]))
        for why in report.today[1][:MOST_LISTED]:
            print("  rules %d: %s" % (CURRENT_RULES, why))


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
