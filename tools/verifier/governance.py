"""The audit log: its chain, its signatures, and the rules that allowed the run."""
import json
import re
from typing import Dict, List, Optional, Set, Tuple

from .archive import Archive, from_json
from .ed25519 import ed25519_verify
from .findings import MISREAD
from .hashes import sha256
from .manifest import AUDIT
from .permissions import MAY, exploration_defect, states_bounds
from .record_fields import Record, is_whole, text
from .report import Report

AUDIT_HEADING = b'{"format":"roulette-audit","version":1}'
LONGEST_ENTRY = 1 << 16
MOST_PEOPLE = 100
ALL_MAY = {"founded", "refused", "lever-engaged", "lever-found", "people-proposed",
           "people-agreed"}
# What a run does, in the order in which a difference is reported.
DEED = (("kind", "kind of system"), ("experiment", "experiment file (SHA-256)"), ("seed", "seed"),
        ("duration_s", "duration"), ("place", "machine or folder"), ("targets", "list of targets"),
        ("blast_radius", "blast radius"), ("schedule", "schedule"))
MOST_SEARCH_RUNS = 100  # seeds above the plan's own
LEAST_OTHERS = 2  # one person alone replaces nobody


class Forbidden(Exception):
    """An entry that the rules of its log do not allow."""


class People:
    """Of the log's first entry, or of a change that came into force."""

    def __init__(self, given: Record) -> None:
        self.given = given
        self.roles: Dict[str, str] = {}
        self.keys: Dict[str, bytes] = {}
        if set(given) != {"format", "version", "approvals_needed", "approvals_for", "people"} or \
                (given["format"], given["version"]) != ("roulette-people", 1):
            raise Forbidden("people: not roulette-people of version 1")
        self.needed = given["approvals_needed"]
        self.clusters_too = given["approvals_for"] == ["system", "cluster"]
        if not self.clusters_too and given["approvals_for"] != ["system"]:
            raise Forbidden("people: approvals_for")
        for person in given["people"]:
            name, key = person["name"], person["public_key"]
            if set(person) != {"name", "role", "public_key"} or person["role"] not in MAY or \
                    not re.match(r"[a-z0-9._-]{1,64}\Z", name) or \
                    not re.match(r"[0-9a-f]{64}\Z", key):
                raise Forbidden("people: %s" % name)
            if name in self.roles or bytes.fromhex(key) in self.keys.values():
                raise Forbidden("people: %s is listed twice, or shares a key" % name)
            self.roles[name], self.keys[name] = person["role"], bytes.fromhex(key)
        approvers = list(self.roles.values()).count("approver")
        if "operator" not in self.roles.values() or len(self.roles) > MOST_PEOPLE or \
                not is_whole(self.needed) or not 1 <= self.needed <= approvers:
            raise Forbidden("people: the number of operators, approvers or people is not valid")

    def changed_by(self, other: "People") -> Set[str]:
        """Who is there now and would be removed, or have another key or role."""
        return {name for name in self.roles if (self.roles[name], self.keys[name]) !=
                (other.roles.get(name), other.keys.get(name))}

    def let_change(self, other: "People", signers: Set[str]) -> bool:
        """Whoever could allow a run together, else all but the one who is changed."""
        others = set(self.roles) - self.changed_by(other)

        def could_run(names: Set[str]) -> bool:
            roles = [self.roles[name] for name in names]
            return "operator" in roles and roles.count("approver") >= self.needed
        return could_run(others & signers) or \
            (not could_run(others) and len(self.roles) - len(others) <= 1 and
             len(others) >= LEAST_OTHERS and others <= signers)


class Governance:
    """The audit log of a bundle: its chain and signatures, and what its entries add up to."""
    people: People  # from the first entry on

    def __init__(self, log: bytes) -> None:
        self.findings: List[str] = []
        self.entries: List[Record] = []
        self.hashes: Dict[int, bytes] = {}  # this and the next four by the number of their entry
        self.plans: Dict[int, Record] = {}
        self.runs: Dict[int, Record] = {}
        self.orders: Dict[int, Record] = {}
        self.proposals: Dict[int, Record] = {}
        self.first_people: Optional[People] = None
        self.lever: Optional[str] = None  # who engaged it; empty if that is not known
        self.line, self.due, self.last_at = 0, 1, 0
        lines = log.split(b"\n")
        torn = lines.pop()
        for line in lines:
            self.take(line)
        if not lines:
            self.line = 1
            self.find("it is empty")
        if torn:
            self.findings.append(AUDIT + ": its last line is cut short")

    def find(self, what: str) -> None:
        self.findings.append("%s:%d: %s" % (AUDIT, self.line, what))

    @staticmethod
    def parse(line: bytes) -> Optional[Tuple[Record, str, bytes]]:
        """(entry, its text, signature) of the one spelling; None."""
        try:
            given = from_json(line)
            entry, signature = given["entry"], bytes.fromhex(given["signature"])
            text = json.dumps(entry, separators=(",", ":"), sort_keys=True, ensure_ascii=False)
            spelling = '{"entry":%s,"signature":"%s"}' % (text, signature.hex())
            good = len(line) <= LONGEST_ENTRY and spelling.encode() == line and \
                set(entry) == {"act", "at", "facts", "number", "previous", "who"} and \
                is_whole(entry["number"]) and type(entry["at"]) is int and \
                isinstance(entry["facts"], dict) and all(
                    isinstance(entry[name], str) for name in ("act", "previous", "who"))
        except MISREAD:
            return None
        return (entry, text, signature) if good else None

    def take(self, line: bytes) -> None:
        self.line += 1
        if self.line == 1:
            self.hashes[0] = sha256(line)
            if line != AUDIT_HEADING:
                self.find("not the header of a roulette-audit log, version 1")
            return
        parsed = self.parse(line)
        if parsed is None:
            self.find("not a valid log entry")
            self.hashes[self.due] = sha256(line)
            self.due += 1
            return
        entry, text, signature = parsed
        entry["hash"] = sha256(line)
        self.check_place(entry)
        self.check_signature(entry, text, signature)
        if not self.findings:
            try:
                self.allow(entry)
            except Forbidden as why:
                self.find("entry %d is against the rules: %s" % (entry["number"], why))
            except MISREAD:
                self.find("entry %d is against the rules: its facts are not valid for '%s'" %
                          (entry["number"], entry["act"]))
        self.entries.append(entry)

    def check_place(self, entry: Record) -> None:
        number = entry["number"]
        if number == self.due + 1:
            self.find("entry %d is missing" % self.due)
        elif number > self.due:
            self.find("entry %d to %d are missing" % (self.due, number - 1))
        elif number < self.due:
            self.find("entry %d comes after entry %d: it was moved or added" %
                      (number, self.due - 1))
        before = self.hashes.get(number - 1)
        if before is not None and entry["previous"] != before.hex():
            self.find("entry %d has the wrong hash of entry %d: the chain is broken" %
                      (number, number - 1))
        self.hashes.setdefault(number, entry["hash"])
        self.due = max(self.due, number + 1)

    def check_signature(self, entry: Record, text: str, signature: bytes) -> None:
        if entry["number"] == 1 and "people" in entry["facts"]:
            try:
                self.first_people = People(entry["facts"]["people"])
            except (Forbidden, *MISREAD):
                pass  # allow() says it
        key = self.key_for(entry)
        # Behind a finding nothing is taken any more: then the first entry's people count.
        if key is None and self.first_people and (entry["number"] == 1 or self.findings):
            key = self.first_people.keys.get(entry["who"])
        if key is None or not ed25519_verify(key, b"quorum-roulette/audit\n" + text.encode(),
                                             signature):
            self.find("entry %d has no valid signature by %s" % (entry["number"], entry["who"]))

    def key_for(self, entry: Record) -> Optional[bytes]:
        if "order" in entry["facts"]:
            number = entry["facts"]["order"]
            return self.orders[number]["key"] if is_whole(number) and number in self.orders \
                else None
        return self.people.keys.get(entry["who"]) if hasattr(self, "people") else None

    # ---- the rules
    def allow(self, entry: Record) -> None:
        act, who = entry["act"], entry["who"]
        if (entry["number"] == 1) != (act == "founded"):
            raise Forbidden("only the first entry may list the people, and it must")
        if act == "founded":
            self.people = People(entry["facts"]["people"])
        if who not in self.people.roles:
            raise Forbidden("%s is not registered in this log" % who)
        if act != "founded":
            role = self.people.roles[who]
            if act not in ALL_MAY | MAY[role]:
                raise Forbidden("%s is %s, a role that may not log '%s'" % (who, role, act))
            if entry["at"] < self.last_at:
                raise Forbidden("it is older than the entry before it")
            self.check_order(entry)
        rule = {"planned": self.plan, "ordered": self.order,
                "people-proposed": self.propose, "people-agreed": self.agree,
                "approved": self.approve, "ran": self.run, "stopped": self.close,
                "ended": self.close, "lever-engaged": self.engage, "lever-found": self.engage,
                "lever-released": self.release, "judged": self.take_verdict}.get(act)
        if rule:
            rule(entry)
        self.last_at = entry["at"]

    def propose(self, entry: Record) -> None:
        people = People(entry["facts"]["people"])
        if people.given == self.people.given:
            raise Forbidden("the proposal changes nothing")
        for number, order in self.orders.items():
            if order["key"] in people.keys.values():
                raise Forbidden("it reuses the key of order %d" % number)
        self.proposals[entry["number"]] = {"people": people, "hash": entry["hash"],
                                           "signers": {entry["who"]}}

    def agree(self, entry: Record) -> None:
        number, who = entry["facts"]["proposal"], entry["who"]
        if not is_whole(number) or number not in self.proposals:
            raise Forbidden("there is no open proposal %s: an accepted change closes all other "
                            "proposals" % json.dumps(number))
        proposal = self.proposals[number]
        if entry["facts"]["proposal_hash"] != proposal["hash"].hex():
            raise Forbidden("the hash does not match proposal %d" % number)
        if who in proposal["signers"]:
            raise Forbidden("%s has signed proposal %d already" % (who, number))
        proposal["signers"].add(who)
        if not self.people.let_change(proposal["people"], proposal["signers"]):
            return
        changed = self.people.changed_by(proposal["people"])
        for plan in self.plans.values():
            if not plan["run"] or "search" in plan["facts"] or "explore" in plan["facts"]:
                plan["approvers"] -= changed
        for order in self.orders.values():
            order["used"] = order["used"] or order["by"] in changed
        self.people, self.proposals = proposal["people"], {}

    def order(self, entry: Record) -> None:
        """One run, asked for in a browser: its entries are signed by a key of its own."""
        facts = entry["facts"]
        for key, what in DEED:
            if key not in facts:
                raise Forbidden("the order does not state its " + what)
        if not re.match(r"[0-9a-f]{64}\Z", facts["key"]) or bytes.fromhex(facts["key"]) in \
                [*self.people.keys.values(), *(order["key"] for order in self.orders.values())]:
            raise Forbidden("an order needs a new key of 64 hex digits")
        self.orders[entry["number"]] = {"facts": facts, "by": entry["who"], "used": False,
                                        "key": bytes.fromhex(facts["key"])}

    def own_order(self, number: int, who: str) -> Record:
        if not is_whole(number) or number not in self.orders or self.orders[number]["by"] != who:
            raise Forbidden("there is no order %s of %s" % (number, who))
        return self.orders[number]

    def check_order(self, entry: Record) -> None:
        """What the key of an order may sign."""
        facts, number = entry["facts"], entry["facts"].get("order", 0)
        if not is_whole(number) or number == 0:
            return
        order = self.own_order(number, entry["who"])
        if entry["act"] in ("refused", "lever-found"):
            return
        if entry["act"] in ("stopped", "ended", "judged"):
            if self.runs.get(facts.get("run", 0), {}).get("order") != number:
                raise Forbidden("order %d is for another run" % number)
            return
        if entry["act"] != "ran":
            raise Forbidden("an order's key may sign only its run")
        if order["used"]:
            raise Forbidden("order %d was already used or withdrawn" % number)
        for key, what in DEED:
            if facts[key] != order["facts"][key]:
                raise Forbidden("order %d is for another %s" % (number, what))

    def plan(self, entry: Record) -> None:
        facts = entry["facts"]
        for key, what in DEED:
            if key not in facts:
                raise Forbidden("the plan does not state its " + what)
        if type(facts["from"]) is not int or type(facts["until"]) is not int or \
                facts["until"] <= facts["from"]:
            raise Forbidden("its time window ends before it begins")
        if "explore" in facts and (not states_bounds(facts, "explore") or "search" in facts):
            raise Forbidden("the plan does not state the bounds of its exploration")
        self.plans[entry["number"]] = {"facts": facts, "hash": entry["hash"], "approvers": set(),
                                       "run": 0, "seeds": set()}

    def approve(self, entry: Record) -> None:
        number, who = entry["facts"].get("plan", 0), entry["who"]
        if not is_whole(number) or number not in self.plans:
            raise Forbidden("there is no plan %s" % number)
        plan = self.plans[number]
        if entry["facts"]["plan_hash"] != plan["hash"].hex():
            raise Forbidden("the hash does not match plan %d" % number)
        if plan["run"]:
            raise Forbidden("plan %d was used by run %d" % (number, plan["run"]))
        if entry["at"] >= plan["facts"]["until"]:
            raise Forbidden("the time window of plan %d is over" % number)
        if who in plan["approvers"]:
            raise Forbidden("%s has approved plan %d already" % (who, number))
        plan["approvers"].add(who)

    def run(self, entry: Record) -> None:
        facts = entry["facts"]
        if self.lever is not None:
            raise Forbidden("the lever is engaged")
        number = facts.get("plan", 0)
        if not is_whole(number) or number == 0:
            if self.people.clusters_too or facts["kind"] != "cluster":
                raise Forbidden("it needs a plan with %d approvals, and this file has none"
                                % self.people.needed)
            number = 0
        else:
            self.use_plan(number, entry)
        order = facts.get("order", 0)
        if is_whole(order) and order:
            self.orders[order]["used"] = True
        self.runs[entry["number"]] = {"who": entry["who"], "plan": number, "ended": False,
                                      "facts": facts, "order": order, "at": entry["at"],
                                      "took_s": facts.get("duration_s")}

    def use_plan(self, number: int, entry: Record) -> None:
        if number not in self.plans:
            raise Forbidden("there is no plan %d" % number)
        plan = self.plans[number]
        if "explore" in plan["facts"]:
            spent_s = sum(max(run["took_s"], 1) for run in self.runs.values()
                          if run["plan"] == number)
            defect = exploration_defect(plan["facts"], entry["facts"],
                                        max(plan["facts"]["duration_s"] - spent_s, 0))
            if defect:
                raise Forbidden("plan %d %s" % (number, defect))
        elif "search" in plan["facts"]:
            self.check_search(number, plan, entry["facts"])
        else:
            for key, what in DEED:
                if key not in entry["facts"] or entry["facts"][key] != plan["facts"][key]:
                    raise Forbidden("plan %d is for another %s: any change needs a new "
                                    "plan" % (number, what))
            if plan["run"]:
                raise Forbidden("plan %d was used by run %d: request a new plan" %
                                (number, plan["run"]))
        if entry["at"] < plan["facts"]["from"]:
            raise Forbidden("the time window of plan %d has not begun" % number)
        if entry["at"] >= plan["facts"]["until"]:
            raise Forbidden("the time window of plan %d is over" % number)
        if len(plan["approvers"]) < self.people.needed:
            raise Forbidden("plan %d has %d of %d approvals" %
                            (number, len(plan["approvers"]), self.people.needed))
        plan["run"] = entry["number"]
        plan["seeds"].add(entry["facts"]["seed"])

    @staticmethod
    def check_search(number: int, plan: Record, deed: Record) -> None:
        """Only the steps that approvers saw, each seed once, with no more down at once."""
        facts = plan["facts"]
        for key in ("kind", "duration_s", "place"):
            if deed[key] != facts[key]:
                raise Forbidden("plan %d is for another %s" % (number, key))
        if deed["experiment"] not in [step["experiment"] for step in facts["search"]]:
            raise Forbidden("plan %d has no such step: any change needs a new plan" %
                            number)
        for group, most in deed["blast_radius"].items():
            if group not in facts["blast_radius"] or most > facts["blast_radius"][group]:
                raise Forbidden("plan %d allows fewer of %s to be down at once" % (number, group))
        if not 0 < deed["seed"] - facts["seed"] <= MOST_SEARCH_RUNS:
            raise Forbidden("plan %d allows only the %d seeds above its own" %
                            (number, MOST_SEARCH_RUNS))
        if deed["seed"] in plan["seeds"]:
            raise Forbidden("plan %d was run with this seed before" % number)

    def withdraw(self, entry: Record) -> None:
        number = entry["facts"]["withdrawn"]
        order = self.own_order(number, entry["who"])
        if order["used"]:
            raise Forbidden("order %d was already used" % number)
        order["used"] = True

    def close(self, entry: Record) -> None:
        if entry["act"] == "stopped" and "withdrawn" in entry["facts"]:
            self.withdraw(entry)
            return
        number = entry["facts"].get("run", 0)
        if not is_whole(number) or number not in self.runs:
            raise Forbidden("there is no run %s" % number)
        run = self.runs[number]
        if run["who"] != entry["who"]:
            raise Forbidden("run %d is %s's" % (number, run["who"]))
        if run["ended"]:
            raise Forbidden("run %d has ended" % number)
        run["ended"] = entry["act"] == "ended"
        if run["ended"]:
            run["took_s"] = entry["at"] - run["at"]

    def take_verdict(self, entry: Record) -> None:
        number, verdict, digest = [entry["facts"].get(one) for one in ("run", "verdict", "journal")]
        run = self.runs.get(number) if is_whole(number) else None
        if not run or run["who"] != entry["who"] or not run["ended"]:
            raise Forbidden("it names no ended run of " + entry["who"])
        if "verdict" in run:
            raise Forbidden("run %d already has a verdict" % number)
        stated = verdict in ("pass", "fail", "inconclusive") and isinstance(digest, str) and \
            re.match(r"[0-9a-f]{64}\Z", digest)
        if not stated and verdict != "error":
            raise Forbidden("it does not state a verdict and a digest")
        run["verdict"] = verdict

    def engage(self, entry: Record) -> None:
        text(entry["facts"], "reason")
        if self.lever is None:
            self.lever = entry["who"] if entry["act"] == "lever-engaged" else ""

    def release(self, entry: Record) -> None:
        if self.lever is None:
            raise Forbidden("the lever is not engaged")
        if self.lever == entry["who"]:
            raise Forbidden("the lever must be released by another person")
        if not self.lever and self.people.roles[entry["who"]] != "approver":
            raise Forbidden("only an approver can release a lever that was engaged anonymously")
        self.lever = None

    # ---- the run beside it
    def judge(self, archive: Archive) -> str:
        """By whose rules this run was allowed: words for people."""
        if self.findings:
            return ""
        last = self.entries[-1]
        if last["act"] != "ended":
            self.findings.append("%s: entries are missing at its end: the last one is %d, '%s', "
                                 "and not the end of this run" %
                                 (AUDIT, last["number"], last["act"]))
            return ""
        run, journal = self.runs[last["facts"]["run"]], archive.json("journal.json")
        kind = "system" if "terms" in archive.json("environment.json") else "cluster"
        for what, given, due in (
                ("kind of system", run["facts"].get("kind"), kind),
                ("experiment.yaml", run["facts"].get("experiment"),
                 archive.sha256("experiment.yaml")),
                ("seed", run["facts"].get("seed"), journal["seed"]),
                ("duration", run["facts"].get("duration_s"), journal["duration_s"]),
                ("schedule", run["facts"].get("schedule"), journal["schedule_hash"]),
                ("history.ndjson", last["facts"].get("history"),
                 archive.sha256("history.ndjson"))):
            if given != due:
                self.findings.append("%s: its last run, entry %d, does not match this run's %s" %
                                     (AUDIT, last["facts"]["run"], what))
                return ""
        approvers = sorted(self.plans[run["plan"]]["approvers"]) if run["plan"] else []
        return "run by %s, %s" % (run["who"], "approved by " + ", ".join(approvers) if approvers
                                  else "no approval needed")

    def fingerprint(self) -> str:
        return "SHA256:%s" % self.entries[0]["hash"].hex() if self.entries else "none"


def check_governance(archive: Archive, report: Report, asked: Optional[str]) -> None:
    if AUDIT not in archive.files:
        report.allowed = "no governance (no approval was required or recorded)"
        if asked:
            report.find(AUDIT + " is missing: the run was not under governance")
        return
    log = Governance(archive.read(AUDIT))
    words = log.judge(archive)
    report.allowed = "the audit log %s, %s" % (log.fingerprint(), words)
    report.count("entries of the audit log", len(log.entries))
    for finding in log.findings:
        report.find(finding)
    if asked and asked != log.fingerprint():
        report.find("%s: its fingerprint is %s, but --governance requires "
                    "%s" % (AUDIT, log.fingerprint(), asked))
