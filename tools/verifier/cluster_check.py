"""The result of one of the cluster's invariants, and its comparison with verdict.json."""
from typing import Dict, Iterable, Iterator

from .cluster_records import Replica
from .findings import MOST_LISTED


class Check:
    def __init__(self, run, name, *sources):
        self.run, self.name, self.checked = run, name, 0
        self.violations, self.more = [], 0
        self.open = [text for source in sources for text in run.defects[source]]

    def violate(self, where, what):
        if len(self.violations) < MOST_LISTED:
            self.violations.append("%s: %s: %s" % (self.name, where, what))
        else:
            self.more += 1

    def distinct(self, replicas: Iterable[Replica], recount: bool = True) -> Iterator[Replica]:
        """Leaves out a replica with the same bytes as one in which the caller's loop found nothing.
        With `recount`, the comparisons of that one count for both."""
        clean: Dict[str, int] = {}
        for replica in replicas:
            if replica.original in clean:
                self.checked += clean[replica.original] * recount
                continue
            checked, found = self.checked, (len(self.violations), self.more, len(self.open))
            yield replica
            if found == (len(self.violations), self.more, len(self.open)):
                clean[replica.original] = self.checked - checked


def compare(check, stated, word, report):
    """What was found here against what verdict.json says of the same invariant, and of the run."""
    admitted = stated == "fail" or stated == "inconclusive" and word != "pass"
    for text_ in check.violations:
        if not admitted:
            report.find("%s, yet verdict.json says %s" % (text_, stated))
        else:
            report.violations.append(text_)
    if check.more:
        report.violations.append("%s: %d more" % (check.name, check.more))
    if check.open and not check.violations:
        if stated == "pass":
            report.find("%s: verdict.json says pass, but it cannot be judged: %s" %
                        (check.name, check.open[0]))
        report.unchecked.append("%s (%s)" % (check.name, check.open[0]))
    elif stated == "fail" and not check.violations:
        report.find("%s: verdict.json says fail, but no record violates it" % check.name)
    elif stated == "pass" and check.checked == 0:
        report.find("%s: verdict.json says pass, but there was nothing to check" % check.name)
    report.count(check.name, check.checked)
