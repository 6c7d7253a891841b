"""Refuses a bundle with a kind of fault whose proof this file cannot check."""
import re
from typing import Iterable

from .archive import Archive
from .fault_proofs import (BUILD_SWITCHES, CHAIN_FAULTS, CLIENT_FAULTS, ERROR_ANSWERS,
                           NETWORK_FAULTS, POD_REMOVALS, PROCEDURE_FAULTS, TOKEN_ANSWERS)
from .report import LaterRules

KNOWN_FAULTS = {"SIGKILL", "SIGTERM", "SIGSTOP", "power-loss", "lose-request", "lose-answer",
                "delay", "overtake", *TOKEN_ANSWERS, *CHAIN_FAULTS, *CLIENT_FAULTS, *POD_REMOVALS,
                *NETWORK_FAULTS, *ERROR_ANSWERS, *PROCEDURE_FAULTS, *BUILD_SWITCHES}
NAMED_FAULT = re.compile(rb"""\b(?:signal|do)["']?\s*:\s*["']?([\w-]+)""")


def require_known_faults(names: Iterable[str]) -> None:
    for name in names:
        if name not in KNOWN_FAULTS:
            raise LaterRules("this file does not have the fault `%s`: use the program that made "
                             "the run" % ascii(name)[1:-1])


def check_faults_are_known(archive: Archive) -> None:
    """This file reads no YAML, so a name counts only if the records have it too."""
    named = {name.decode() for name in NAMED_FAULT.findall(archive.read("experiment.yaml"))}
    if not named <= KNOWN_FAULTS:
        recorded = (one["signal"] for _, one in archive.records("faults.ndjson", "roulette-faults"))
        require_known_faults(name for name in recorded if name in named)
