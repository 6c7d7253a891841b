"""Selects the checks for a bundle by the files that it holds."""
from .ceremonies import verify_ceremonies
from .compression import open_archive
from .exploration import verify_exploration
from .formats import CEREMONIES, EXPLORATION, FIRST_RULES
from .run_bundle import verify_run


def verify(file, trusted, first, report, governance=None, min_rules=FIRST_RULES):
    """The verdict as stated, and the fingerprint of the signer; None where there is none."""
    with open_archive(file, report) as archive:
        if not archive:
            return None, None
        if EXPLORATION in archive.files:
            return verify_exploration(archive, trusted, report, governance, min_rules)
        if CEREMONIES in archive.files:
            return None, verify_ceremonies(archive, trusted, report, governance)
        return verify_run(archive, trusted, report, governance, min_rules)
