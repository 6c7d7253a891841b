"""Selects the checks for a bundle by the files that it holds."""
from typing import Optional, Tuple

from .archive_limits import Readable
from .ceremonies import verify_ceremonies
from .compression import open_archive
from .exploration import verify_exploration
from .formats import CEREMONIES, EXPLORATION, FIRST_RULES
from .record_fields import Record
from .report import LaterRules, Report
from .run_bundle import verify_run


def verify(file: Readable, trusted: Optional[str], report: Report,
           governance: Optional[str] = None,
           min_rules: int = FIRST_RULES) -> Tuple[Record, Optional[str]]:
    """The verdict as stated, and the fingerprint of the signer."""
    with open_archive(file, report) as archive:
        if not archive:
            return {}, None
        if EXPLORATION in archive.files:
            return verify_exploration(archive, trusted, report, governance, min_rules)
        if "compare.json" in archive.files and "verdict.json" not in archive.files:
            raise LaterRules("it is the bundle of a comparison: use `roulette verify`, or unpack "
                             "it with tar and verify each run in bundles/")
        if CEREMONIES in archive.files:
            return {}, verify_ceremonies(archive, trusted, report, governance)
        return verify_run(archive, trusted, report, governance, min_rules)
