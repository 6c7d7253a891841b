"""What an audit log has, and the bundle of an exploration or of ceremonies leaves out."""
import posixpath
import re
from typing import Dict, Iterator, List, NamedTuple, Set, Tuple

from .findings import Unreadable
from .governance import Governance
from .record_fields import Record

LONGEST_FOLDER = 78  # of a bundle of ceremonies


class LoggedTrial(NamedTuple):
    entry: int
    tag: str  # "explore-run:3"
    folder: str  # empty if it never ended
    verdict: str  # this and the next are empty if it was not judged
    journal: str


def log_entries(written: bytes) -> List[Record]:
    log = Governance(written[:written.rfind(b"\n") + 1])  # a crash can leave half an entry
    if log.findings:
        raise Unreadable(log.findings[0])
    return log.entries


def logged_trials(entries: List[Record], exploration_id: str) -> List[LoggedTrial]:
    closing: Dict[Tuple[str, int], Record] = {
        (one["act"], one["facts"]["run"]): one["facts"] for one in entries
        if one["act"] in ("ended", "judged")}
    out = []
    for one in entries:
        tags = one["facts"].get("tags") if one["act"] == "ran" else None
        if isinstance(tags, list) and len(tags) >= 2 and tags[0] == "explore:" + exploration_id:
            ended, judged = (closing.get((act, one["number"]), {}) for act in ("ended", "judged"))
            out.append(LoggedTrial(one["number"], str(tags[1]), ended.get("folder", ""),
                                   judged.get("verdict", ""), judged.get("journal", "")))
    return out


def trials_left_out(logged: List[LoggedTrial],
                    listed: Dict[str, Tuple[str, str]]) -> Iterator[str]:
    """`listed`: by tag, a run's folder and the SHA-256 of its journal.json; that is empty for an
    error."""
    matched: Set[str] = set()  # a later run with that tag is somebody's repetition of its file
    for trial in logged:
        label = "entry %d (%s, %s)" % (trial.entry, trial.tag, trial.verdict or "no verdict")
        folder, journal = listed.get(trial.tag, ("", ""))
        if trial.tag not in listed:
            yield label + " is not among its runs"
        elif not journal:
            if trial.verdict == "fail":
                yield label + " is listed as an error"
        elif trial.tag in matched:
            continue
        elif trial.folder != posixpath.basename(folder):
            yield label + " was replaced by another run"
        else:
            matched.add(trial.tag)
            if trial.journal not in ("", journal):
                yield label + " had other records"


def is_folder_of(path: str, archived: str) -> bool:
    """An archive has `_` for each unusual character of a name, and for the middle of a long one."""
    name = re.sub(r"[^A-Za-z0-9._-]", "_", posixpath.basename(posixpath.normpath(path)))
    if len(name) > LONGEST_FOLDER:
        name = name[:LONGEST_FOLDER - 6] + "_" + name[-5:]
    return name == archived


def logged_renewals(entries: List[Record], folder: str) -> int:
    """The successful `roulette renew` commands on a folder of this name."""
    renewals = [one for one in entries
                if one["act"] == "provisioned" and one["facts"].get("command") == "renew"]
    begun = [one["number"] for one in renewals
             if is_folder_of(one["facts"].get("folder", ""), folder)]
    return sum(one["facts"].get("begun") in begun and one["facts"].get("exit_code") == 0
               for one in renewals)
