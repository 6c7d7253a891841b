"""Verifies the bundle of an exploration: each listed run is there, and is authentic."""
import os
import sys
from typing import Dict, Optional, Set, Tuple

from .archive import Archive
from .findings import Unreadable
from .formats import EXPLORATION, VIEWS_NUMBER
from .left_out import log_entries, logged_trials, trials_left_out
from .manifest import AUDIT, ENVELOPE, MANIFEST, PUBLIC_KEY, TIME_STAMP, check_manifest
from .record_fields import Record, integer
from .report import LaterRules, Report
from .run_bundle import verify_run
from .statement import check_envelope, check_time_stamp

NEWEST_EXPLORATION_VERSION, MOST_EXPLORATION_BYTES = 15, 32 << 20
# The status of a cell as that of a test in the signed statement.
CELL_RESULTS = {"held": "pass", "violated": "fail", "not-repeated": "fail",
                "not-tried": "inconclusive", "not-reached": "inconclusive",
                "not-proven": "inconclusive"}


class Inside:
    """A file of an archive, to be read as a file of its own."""

    def __init__(self, archive: Archive, name: str) -> None:
        self.file, (self.start, self.size), self.at = archive.file, archive.files[name], 0

    def seek(self, at: int, whence: int = os.SEEK_SET) -> int:
        self.at = at + (self.size if whence == os.SEEK_END else 0)
        return self.at

    def read(self, most: int = sys.maxsize) -> bytes:
        self.file.seek(self.start + self.at)
        data = self.file.read(max(0, min(most, self.size - self.at)))
        self.at += len(data)
        return data


class Exploration:
    def __init__(self, archive: Archive, report: Report) -> None:
        self.archive, self.report = archive, report
        if archive.files[EXPLORATION][1] > MOST_EXPLORATION_BYTES:
            raise Unreadable(EXPLORATION + " is larger than 32 MiB")
        self.stated = stated = archive.json(EXPLORATION)
        if stated["format"] != "roulette-exploration" or integer(stated, "version") < 1:
            raise Unreadable(EXPLORATION + ": not roulette-exploration of a valid version")
        if stated["version"] > NEWEST_EXPLORATION_VERSION:
            raise LaterRules("its explore.json is of a later release: use that release's verifier")
        self.runs: Dict[int, Record] = dict(enumerate(stated["runs"], 1))
        self.bundles = {"bundles/%05d.tar" % number: number for number, run in self.runs.items()
                        if run["verdict"] != "error"}
        self.results = {"verdict": stated["verdict"], "invariants": [
            {"id": cell["id"], "status": CELL_RESULTS[cell["status"]]} for cell in stated["cells"]]}
        self.allowed: Set[str] = set()
        self.journals: Dict[int, str] = {}  # their SHA-256, by the run's number
        self.logs: Dict[bytes, bytes] = {}  # the longest copy of each audit log, by its first entry

    def check_contents(self) -> None:
        archive, report, stated = self.archive, self.report, self.stated
        if stated["experiment_sha256"] != archive.sha256("experiment.yaml"):
            report.find(EXPLORATION + ": it names another explored file than experiment.yaml")
        if stated["verdict"] != "fail" and any(run["verdict"] == "fail" for run in stated["runs"]):
            report.find("%s: it says %s, but its runs give fail" % (EXPLORATION, stated["verdict"]))
        if any(CELL_RESULTS[cell["status"]] == "fail" for cell in stated["cells"]):
            self.withhold_pass("it lists a cell that failed")
        # Before version 15 there were no tiers, and a cell that was not reached could be excused.
        key, unneeded = ("tier", "search") if stated["version"] >= 15 else ("status", "not-reached")
        if {cell["status"] for cell in stated["cells"] if cell[key] != unneeded} != {"held"}:
            self.withhold_pass("not every cell has held that a pass needs")
        own = {EXPLORATION, "experiment.yaml", MANIFEST, ENVELOPE, PUBLIC_KEY, TIME_STAMP}
        views = {"junit.xml", "report.html"} | {
            one["reproduction"] for one in stated["findings"] if one["reproduction"]}
        later = archive.views is not None and archive.views > VIEWS_NUMBER
        report.other_views = archive.views if later else None
        for name in sorted(set(archive.files) - own - views - set(self.bundles)):
            if not later or name.startswith("bundles/"):
                report.find(name + " does not belong in this bundle")
        for name in sorted((set(self.bundles) | (set() if later else views)) - set(archive.files)):
            report.find(name + " is missing")
        report.unchecked.append("the cells, that the runs are of experiment.yaml, and what these "
                                "files say: " + ", ".join(sorted(views)))

    def check_bundle(self, name: str, signer: Optional[str], governance: Optional[str],
                     min_rules: int) -> None:
        report, inner, file = self.report, Report(False), Inside(self.archive, name)
        number, run = self.bundles[name], self.runs[self.bundles[name]]
        archive = Archive(file, inner, self.archive.allowance + file.size)
        self.archive.allowance = archive.allowance
        if archive.whole:
            verdict = verify_run(archive, signer, inner, governance, min_rules)[0]
        for what in inner.findings:
            report.find("%s: %s" % (name, what))
        if inner.findings:
            return
        tags = ["explore:" + self.stated["id"], "explore-run:%d" % number]
        tags += ["explore-copy:%d" % run["copy"]] if "copy" in run else []
        if archive.json("experiment.yaml").get("tags") != tags:
            report.find("%s: the run does not have the tags %s" % (name, " and ".join(tags)))
        if verdict["verdict"] != run["verdict"]:
            report.find("%s: the run is listed as %s, but its verdict is %s" %
                        (name, run["verdict"], verdict["verdict"]))
        if report.contradicts_earlier_runs(name, inner, run["verdict"], run.get("copy", 0)):
            self.withhold_pass(name + " contradicts an earlier run")
        if inner.violations or not inner.is_safety_checked:
            self.withhold_pass("%s has %s" % (name, "a violation" if inner.violations else
                                              "records that could hide a violation"))
        report.include(name, inner)
        self.allowed.add(inner.allowed)
        self.journals[number] = archive.sha256("journal.json")
        if AUDIT in archive.files:
            log = archive.read(AUDIT)
            first = log.split(b"\n", 2)[1]
            self.logs[first] = max(log, self.logs.get(first, b""), key=len)

    def withhold_pass(self, why: str) -> None:
        if self.stated["verdict"] == "pass":
            self.report.unconfirmed.append("PASS NOT CONFIRMED: explore.json says pass, but " + why)

    def check_logs(self) -> None:
        """The bundled copies end with the last run, and only --audit-log has what followed."""
        report = self.report
        listed = {"explore-run:%d" % number: (run["folder"], self.journals.get(number, ""))
                  for number, run in self.runs.items()}
        logs = [*map(log_entries, self.logs.values()), report.audit_log]
        trials = [logged_trials(entries, self.stated["id"]) for entries in logs]
        for number, run in self.runs.items():
            if run["verdict"] == "error" and {"error"} != {
                    one.verdict for logged in trials for one in logged
                    if one.tag == "explore-run:%d" % number}:
                self.withhold_pass("run %d has no records, and no audit log confirms that it ended "
                                   "with an error" % number)
        report.unconfirmed += sorted({"LEFT OUT: in the audit log, " + what for logged in trials
                                      for what in trials_left_out(logged, listed)})
        if not trials[-1]:
            report.unchecked.append("that no run was removed from the end of the list: --audit-log "
                                    "names no log with its runs")


def verify_exploration(archive: Archive, trusted: Optional[str], report: Report,
                       governance: Optional[str], min_rules: int) -> Tuple[Record, Optional[str]]:
    check_manifest(archive, report, ["experiment.yaml"])
    exploration = signer = None
    with report.reading("the exploration cannot be read to its end"):
        exploration = Exploration(archive, report)
        signer = check_envelope(archive, report, exploration.results, trusted)
        check_time_stamp(archive, report)
        exploration.check_contents()
        for name in exploration.bundles:
            if name in archive.files:
                exploration.check_bundle(name, signer, governance, min_rules)
        if governance and not exploration.allowed:
            report.find("no run shows that the exploration was under governance")
        report.allowed = "; ".join(sorted(exploration.allowed)) or "no run has records"
        exploration.check_logs()
    return exploration.stated if exploration else {}, signer
