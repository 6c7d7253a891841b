"""Verifies the bundle of an exploration, and each run in it."""
import hashlib
import os
import sys
from typing import Dict, Iterator, List, Mapping, Optional, Set, Tuple, TypeVar, TypedDict, cast

from .archive import Archive
from .findings import MISREAD, Unreadable
from .formats import EXPLORATION, VIEWS_NUMBER
from .known_faults import require_known_faults
from .lasting_doubts import lasting_doubt, stopped_by_operator
from .left_out import LogText, logged_trials, trials_left_out
from .manifest import AUDIT, ENVELOPE, MANIFEST, PUBLIC_KEY, TIME_STAMP, check_manifest
from .own_system import CALL_POINT
from .record_fields import integer, text
from .record_types import Record, Results, Verdict
from .report import LaterRules, Report
from .run_bundle import verify_run
from .statement import check_envelope, check_time_stamp

FIRST_EXPLORATION_RULES, FIRST_EXPLORATION_VIEWS = 3, 4
MOST_EXPLORATION_BYTES = 32 << 20
MOST_COPIES = 16
BOUND_ID_VERSION, ID_HALF_DIGITS = 3, 16
FOLDED_VERSION = MEASURED_VERSION = 3
FULL_RESULT_VERSION, ALL_RECOVERY_CALLS_VERSION, NEWEST_EXPLORATION_VERSION = 5, 6, 14
# The claims that a run can waive for a reason outside the explored file.
REPEATED_WAIVERS = {"all-earlier-runs-compared", "only-planned-exits", "starvation-ruled-out"}
# They follow from the plan and the file, so only `roulette verify` can tell whether they are due.
RESTART_WAIVER, TAP_WAIVER = "all-parts-restarted", "all-connections-tapped"
ALL_REPAIRS_VERSION, REPAIR_WAIVER = 8, "all-repairs-tested"
# The status of a cell as that of a test in the statement.
CELL_RESULTS = {"held": "pass", "violated": "fail", "not-repeated": "fail",
                "not-tried": "inconclusive", "not-reached": "inconclusive",
                "not-proven": "inconclusive"}
Entry = TypeVar("Entry", bound=Mapping[str, object])


class ListedRun(TypedDict):
    folder: str
    purpose: str
    verdict: str
    cells: List[str]
    copy: int  # only if it ran on a copy of the system


class ListedCell(TypedDict):
    id: str
    status: str
    run: str
    rule: int
    faults: List[Record]


class ListedFinding(TypedDict):
    invariant: str
    code: str
    first_run: str
    repeated_run: str
    reproduction: str
    also_runs: List[str]  # from version 3 on


class Explored(TypedDict):
    """explore.json"""
    format: str
    version: int
    id: str
    experiment_sha256: str
    verdict: str
    runs: List[ListedRun]
    cells: List[ListedCell]
    findings: List[ListedFinding]
    skipped: List[str]  # from version 3 on
    untested: str  # likewise, as are the next three
    unapproved: List[str]
    spared_parts: List[str]
    waivers: List[str]
    untried_recoveries: List[str]  # from version 6 on
    untried_takeovers: List[str]  # from version 12 on
    observation: Record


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


def explored_part(file: Record) -> List[object]:
    """An experiment file without the keys that an exploration sets for each run."""
    def without(value: Record, *names: str) -> Record:
        return {name: one for name, one in value.items() if name not in names}
    first, *others = file["extensions"]
    return [without(file, "title", "description", "tags", "extensions"), others,
            without(first, "seed", "workload", "faults", "sequence", "observe", "floor")]


def by_name(entries: List[Entry], key: str) -> Dict[str, Entry]:
    named = {text(one, key): one for one in entries}
    if len(named) != len(entries) or "" in named:
        raise ValueError("a value of '%s' is empty or repeated" % key)
    return named


def has_true_id(stated: Explored) -> bool:
    """The id, which every run has, ends with a digest of the version and the explored file."""
    random_half = stated["id"][:ID_HALF_DIGITS]
    if stated["version"] < BOUND_ID_VERSION and stated["id"] == random_half:
        return True
    bound = "%s %d %s" % (random_half, stated["version"], stated["experiment_sha256"])
    return stated["id"] == random_half + hashlib.sha256(bound.encode()).hexdigest()[:ID_HALF_DIGITS]


def copy_of(stated: Explored, run: ListedRun) -> int:
    """0 for the original."""
    if not any("copy" in one for one in (run, stated["runs"][0])):
        return 0
    if stated["version"] < MEASURED_VERSION or \
            not all(1 <= integer(one, "copy") <= MOST_COPIES for one in (run, stated["runs"][0])):
        raise ValueError("a run has a 'copy' that it cannot have")
    return run["copy"]


def ends_at_recovery_call(cell: ListedCell) -> bool:
    """Its last fault is at a system call, after a fault that restarts a part."""
    return bool(cell["faults"]) and \
        CALL_POINT.match(cell["faults"][-1].get("trigger", {}).get("point", "")) is not None and \
        any("recover" in rule and rule["recover"]["how"] != "continue"
            for rule in cell["faults"][:-1])


def is_excused(stated: Explored, cell: ListedCell) -> bool:
    """It missed a call that a fault provokes, and a held cell has its last fault there."""
    def last_fault(one: ListedCell) -> List[object]:
        rule = one["faults"][-1] if one["faults"] else {}
        return [rule.get(key) for key in ("during_recovery", "trigger", "signal", "do")] + [
            stated["version"] >= ALL_RECOVERY_CALLS_VERSION and ends_at_recovery_call(one)]
    if stated["version"] < FOLDED_VERSION or cell["status"] != "not-reached" or \
            not all(last_fault(cell)[:2]):
        return False
    trigger, seen = cell["faults"][-1]["trigger"], stated["observation"]
    is_usual = any(step["point"] == trigger.get("after", trigger["point"])
                   for step in seen["steps"] + seen["background"])
    return (bool(last_fault(cell)[-1]) or not is_usual) and \
        any(one["status"] == "held" and last_fault(one) == last_fault(cell)
            for one in stated["cells"])


class Exploration:
    """What explore.json claims, compared with each of its runs."""
    stated: Explored
    runs: List[ListedRun]
    cells: Dict[str, ListedCell]
    explored: Optional[List[object]]
    allowed: Set[str]
    waivers: Set[str]  # of the runs so far
    journals: Dict[int, str]  # their SHA-256, by the run's number
    logs: Dict[bytes, bytes]  # the longest bundled copy of each audit log, by its first entry

    def __init__(self, archive: Archive, report: Report) -> None:
        self.archive, self.report = archive, report
        if archive.files[EXPLORATION][1] > MOST_EXPLORATION_BYTES:
            raise Unreadable(EXPLORATION + " is larger than 32 MiB")
        self.stated = stated = archive.json(EXPLORATION)
        if stated["format"] != "roulette-exploration" or integer(stated, "version") < 1:
            raise Unreadable(EXPLORATION + ": not roulette-exploration of version 1 to 14")
        if stated["version"] > NEWEST_EXPLORATION_VERSION:
            raise LaterRules("its explore.json is of a later release: use that release's verifier")
        self.runs, self.explored, self.allowed = stated["runs"], None, set()
        self.journals, self.logs, self.waivers = {}, {}, set()
        for run in self.runs:  # also those without records
            copy_of(stated, run)
        self.cells = by_name(stated["cells"], "id")
        self.by_folder = by_name([run for run in self.runs if run["folder"]], "folder")
        self.bundles = {"bundles/%05d.tar" % number: (number, run)
                        for number, run in enumerate(self.runs, 1) if run["verdict"] != "error"}
        self.results: Results = {"verdict": stated["verdict"], "invariants": [
            {"id": name, "status": CELL_RESULTS[cell["status"]]}
            for name, cell in self.cells.items()]}

    def find(self, what: str) -> None:
        self.report.find("%s: %s" % (EXPLORATION, what))

    def require_run(self, what: str, folder: str, verdict: str) -> None:
        if folder not in self.by_folder or self.by_folder[folder]["verdict"] != verdict:
            self.find("%s does not name a run with the verdict %s" % (what, verdict))

    def check_claims(self) -> None:
        """Those that need no records. The runs' verdicts are compared with theirs later."""
        if self.stated["experiment_sha256"] != self.archive.sha256("experiment.yaml"):
            self.find("it names another explored file than experiment.yaml")
        if not has_true_id(self.stated):
            self.find("its runs were made for another explored file or version")
        results = {one["id"]: one["status"] for one in self.results["invariants"]}
        for name, result in results.items():
            if result != "inconclusive":
                self.require_run("cell " + name, self.cells[name]["run"], result)
        for finding in self.stated["findings"]:
            for folder in [finding["first_run"], *filter(None, [finding["repeated_run"]]),
                           *finding.get("also_runs", [])]:
                self.require_run("the finding " + finding["code"], folder, "fail")
        if self.cells and not any(run["purpose"] == "observe" for _, run in self.bundles.values()):
            self.find("it has cells, but no observing run")
        needed = {results[name] for name, cell in self.cells.items()
                  if not is_excused(self.stated, cell)}
        due = "pass" if needed == {"pass"} and self.is_closed() else "inconclusive"
        if any(run["verdict"] == "fail" for run in self.runs):
            due = "fail"
        if self.stated["verdict"] != due:
            self.find("it says %s, but its runs and cells give %s" % (self.stated["verdict"], due))

    def last_runs(self) -> List[ListedRun]:
        """One for each copy of the system."""
        return list({copy_of(self.stated, run): run for run in self.runs}.values())

    def is_closed(self) -> bool:
        """After the last cell of each copy, a run has restarted every part and has passed."""
        return self.stated["version"] < MEASURED_VERSION or {("close", "pass")} == {
            (run["purpose"], run["verdict"]) for run in self.last_runs()}

    def is_measured_pass(self) -> bool:
        return self.stated["version"] >= MEASURED_VERSION and self.stated["verdict"] == "pass"

    def check_waivers(self) -> None:
        of_scope = {RESTART_WAIVER, TAP_WAIVER}
        if self.stated["version"] >= ALL_REPAIRS_VERSION:
            of_scope.add(REPAIR_WAIVER)
        if self.is_measured_pass() and self.stated["waivers"] != sorted(
                self.waivers | (of_scope & set(self.stated["waivers"]))):
            self.find("`waivers` are not those of its runs")

    def unobserved(self) -> str:
        """The points that the runs could not offer to the plan."""
        if self.stated["version"] < FULL_RESULT_VERSION:
            return ""
        parts = self.stated["observation"].get("not_intercepted")
        rare = len(self.stated["observation"].get("rare", []))
        untried = ", ".join(self.stated.get("untried_recoveries", []))
        takeovers = len(self.stated.get("untried_takeovers", []))
        return "".join("; %s not tested" % what for is_named, what in (
            (parts, "system calls and power loss of " + ", ".join(parts or [])),
            (rare, "%d rare point%s" % (rare, "" if rare == 1 else "s")),
            (untried, "some system calls in the recovery of " + untried),
            (takeovers, "a takeover at %d point%s" % (takeovers, "" if takeovers == 1 else "s")))
            if is_named)

    def strength(self) -> str:
        """The kinds of its held cells, whose faults check_bundle() has seen proven."""
        kinds = sorted({str(rule[key]) for cell in self.cells.values() if cell["status"] == "held"
                        for rule in cell["faults"] for key in ("signal", "do", "probe")
                        if key in rule})
        skipped, untested = self.stated.get("skipped"), self.stated.get("untested")
        waived = "".join("; %s: %s" % (what, ", ".join(names)) for what, names in (
            ("kinds of fault NOT APPROVED", self.stated.get("unapproved")),
            ("parts NOT HIT", self.stated.get("spared_parts")),
            ("WAIVED", self.stated.get("waivers"))) if names)
        if any("copy" in run for run in self.runs):
            waived += "; ONLY ON COPIES, where a write outside the copied folders fails unnoticed"
        return "faults: " + (", ".join(kinds) or "none") + (
            "; %d kinds of fault SKIPPED: %s" % (len(skipped), ", ".join(skipped)) if skipped
            else "") + waived + self.unobserved() + ("; " + untested if untested else "")

    def check_names(self) -> None:
        archive, report = self.archive, self.report
        own = {EXPLORATION, "experiment.yaml", MANIFEST, ENVELOPE, PUBLIC_KEY, TIME_STAMP}
        views = {"junit.xml", "report.html"} | {
            one["reproduction"] for one in self.stated["findings"] if one["reproduction"]}
        if archive.views is not None and archive.views < FIRST_EXPLORATION_VIEWS:
            report.find(MANIFEST + ": it claims views that are older than any exploration")
        later = archive.views is not None and archive.views > VIEWS_NUMBER
        report.other_views = archive.views if later else None
        for name in sorted(set(archive.files) - own - views - set(self.bundles)):
            if not later or name.startswith("bundles/"):
                report.find(name + " does not belong in this bundle")
        for name in sorted((set(self.bundles) | (set() if later else views)) - set(archive.files)):
            report.find(name + " is missing")
        if self.stated["version"] >= ALL_REPAIRS_VERSION:
            report.unchecked.append(
                "that a kill met each change of a start, or else the waiver " + REPAIR_WAIVER)
        report.unchecked += [
            "that the runs are of experiment.yaml (they are compared with each other)",
            "that the runs have the workload of experiment.yaml, and no floors of their own",
            "that the observation is the observing run's, and so that a call which a cell missed "
            "is one that only faults provoke",
            "that the cells are all that the observing run calls for",
            "that each recovery has its second faults, and that the version is the true one",
            "that each call which a fault provoked has its cells, and that pauses outlast leases",
            "that `untried_recoveries` has each part with a system call that no cell tried",
            "that `untried_takeovers` has each point whose pauses showed no takeover, and that "
            "those outlast a failover",
            "that the closing run restarts each part that keeps running, and is long enough",
            "that `waivers` has %s if the scope allows no such restart" % RESTART_WAIVER,
            "that each connection of a container has a tap, or else the waiver " + TAP_WAIVER,
            "that the unapproved kinds and the spared parts are the true ones",
            "that the skipped kinds are those of experiment.yaml, and what it calls untested",
            "that each cell's id, point, fault and target are those of its faults",
            "that each inconclusive run lists all its doubts",
            "the sentences in explore.json, and what these files say: " + ", ".join(sorted(views))]

    def check_bundle(self, name: str, signer: Optional[str], governance: Optional[str],
                     min_rules: int) -> None:
        report, inner = self.report, Report(False)
        file = Inside(self.archive, name)
        archive, verdict = Archive(file, inner, self.archive.allowance + file.size), None
        self.archive.allowance = archive.allowance
        if archive.whole:
            verdict, _ = verify_run(archive, signer, inner, governance,
                                    max(min_rules, FIRST_EXPLORATION_RULES))
        for what in inner.findings:
            report.find("%s: %s" % (name, what))
        if inner.findings:
            return
        # Without a finding, the bundle has a number of its views and a verdict.
        if (self.archive.views or 0) < cast(int, archive.views):
            report.find("%s: it claims views that are older than those of %s" % (MANIFEST, name))
        copy = copy_of(self.stated, self.bundles[name][1])  # false_claims() finds a false one
        if report.contradicts_earlier_runs(name, inner, cast(Verdict, verdict)["verdict"], copy):
            self.withhold_pass(name + " contradicts an earlier run")
        report.include(name, inner)
        self.allowed.add(inner.allowed)
        for what in self.false_claims(*self.bundles[name], archive, cast(Verdict, verdict), inner):
            report.find("%s and %s: %s" % (EXPLORATION, name, what))
        number = self.bundles[name][0]
        self.check_doubts(number, cast(Verdict, verdict), archive.json("journal.json"), inner)
        self.waivers |= REPEATED_WAIVERS & {
            claim["id"] for claim in cast(Verdict, verdict).get("claims", [])}
        self.journals[number] = archive.sha256("journal.json")
        if AUDIT in archive.files:
            log = archive.read(AUDIT)
            first = log.split(b"\n", 2)[1]
            self.logs[first] = max(log, self.logs.get(first, b""), key=len)

    def withhold_pass(self, why: str) -> None:
        if self.stated["verdict"] == "pass":
            self.report.unconfirmed.append("PASS NOT CONFIRMED: explore.json says pass, but " + why)

    def check_doubts(self, number: int, verdict: Verdict, journal: Record, inner: Report) -> None:
        if verdict["verdict"] != "inconclusive":
            return
        if journal["interrupted"] is True and not stopped_by_operator(journal):
            self.withhold_pass("run %d was stopped for what the system did: %s" %
                               (number, journal["interruption"]))
            return
        doubt = lasting_doubt(verdict, journal, inner.kind_of_rules == "money")
        what = "run %d left a doubt that no other run can remove: %s" % (number, doubt)
        if doubt and self.stated["version"] > 1 and self.stated["verdict"] == "pass":
            self.find("it says pass, but " + what)
        elif doubt:  # version 1 let later runs make up for most doubts
            self.withhold_pass(what)

    def check_logs(self) -> None:
        """The bundled copies end with the last run, and only --audit-log has what followed."""
        report = self.report
        listed = {"explore-run:%d" % number: (run["folder"], self.journals.get(number, ""))
                  for number, run in enumerate(self.runs, 1)}
        logs = [LogText(log).entries() for log in self.logs.values()] + [report.audit_log]
        trials = [logged_trials(entries, self.stated["id"]) for entries in logs]
        for number, run in enumerate(self.runs, 1):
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

    def false_claims(self, number: int, run: ListedRun, archive: Archive, verdict: Verdict,
                     inner: Report) -> Iterator[str]:
        file = archive.json("experiment.yaml")
        self.explored = self.explored or explored_part(file)
        if not inner.own_system or explored_part(file) != self.explored:
            yield "the run is not derived from the explored file"
        tags = ["explore:" + self.stated["id"], "explore-run:%d" % number]
        if "copy" in run:
            tags.append("explore-copy:%d" % run["copy"])
        if file.get("tags") != tags:
            yield "the run does not have the tags " + " and ".join(tags)
        if verdict["verdict"] != run["verdict"]:
            yield "the run is listed as %s, but its records give %s" % (run["verdict"],
                                                                        verdict["verdict"])
        rules = file["extensions"][0].get("faults", [])
        if rules != [rule for name in run["cells"] if name in self.cells
                     for rule in self.cells[name]["faults"]]:
            yield "the run's faults are not those of its cells"
        for name, cell in self.cells.items():
            if (cell["status"], cell["run"]) != ("held", run["folder"]):
                continue
            own = range(integer(cell, "rule"), cell["rule"] + len(cell["faults"]))
            if not own or name not in run["cells"] or rules[own.start:own.stop] != cell["faults"]:
                yield "cell %s is listed as held, but the run has other faults" % name
            elif not inner.proven_rules.issuperset(own):
                yield "cell %s is listed as held, but the run does not prove each of its faults" \
                    % name
        if self.is_measured_pass() and run in self.last_runs():
            if not inner.proven_rules.issuperset(range(len(rules))):
                yield "the closing run does not prove each of its faults"
            for name in (name for name, cell in self.cells.items() if cell["run"] == run["folder"]):
                yield "the closing run is the one that tried the cell " + name
        shown = {(one.get("invariant", ""), one["code"]) for one in verdict["findings"]
                 if one["kind"] == "violation"}
        for finding in self.stated["findings"]:
            if (finding["repeated_run"] or finding["first_run"]) == run["folder"] and \
                    (finding["invariant"], finding["code"]) not in shown:
                yield "the run does not show the finding " + finding["code"]


def verify_exploration(archive: Archive, trusted: Optional[str], report: Report,
                       governance: Optional[str],
                       min_rules: int) -> Tuple[Optional[Explored], Optional[str]]:
    check_manifest(archive, report, ["experiment.yaml"])
    exploration = signer = None
    try:
        exploration = Exploration(archive, report)
        signer = check_envelope(archive, report, exploration.results, trusted)
        check_time_stamp(archive, report)
        exploration.check_claims()
        require_known_faults(text(rule, key) for cell in exploration.cells.values()
                             for rule in cell["faults"] for key in ("signal", "do") if key in rule)
        exploration.check_names()
        for name in exploration.bundles:
            if name in archive.files:
                exploration.check_bundle(name, signer, governance, min_rules)
        exploration.check_waivers()
        if governance and not exploration.allowed:
            report.find("no run shows that the exploration was under governance")
        report.allowed = "; ".join(sorted(exploration.allowed)) or "no run has records"
        report.count("cells", len(exploration.cells))
        report.strength = exploration.strength()
        exploration.check_logs()
    except LaterRules:
        if not report.findings:
            raise
    except Unreadable as error:
        report.find(str(error))
    except MISREAD as error:
        report.find("the exploration cannot be read to its end: %r" % error)
    return exploration.stated if exploration else None, signer
