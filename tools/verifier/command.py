"""The command line: flags and exit codes."""
import errno
import os
import re
import sys
import traceback
from typing import Any, List, Optional, cast

from .archive import no_archive
from .bundle_kinds import verify
from .canary import Canary
from .findings import FirstFinding, Unreadable
from .formats import FIRST_RULES
from .left_out import log_entries
from .manifest import AUDIT
from .output import USAGE, VisibleText, say
from .record_fields import Record
from .report import LaterRules, Report, TooLarge
from .scratch import ScratchError
from .trusted_key import trusted_of


def refuse(code: int, why: str) -> int:
    print(why, file=sys.stderr)
    return code


def main(arguments: List[str]) -> int:
    words, trust, governance, first = [], None, None, False
    arguments, min_rules, head, log_folder = list(arguments), FIRST_RULES, None, None
    while arguments:
        word = arguments.pop(0)
        if word == "--trust" and arguments:
            trust = arguments.pop(0)
        elif word == "--governance" and arguments and \
                re.match(r"SHA256:[0-9a-f]{64}\Z", arguments[0]):
            governance = arguments.pop(0)
        elif word == "--min-rules" and arguments and re.match(r"[1-9][0-9]{0,5}\Z", arguments[0]):
            min_rules = int(arguments.pop(0))
        elif word == "--head" and arguments and re.match(r"[0-9a-f]{64}\Z", arguments[0]):
            head = arguments.pop(0)
        elif word == "--audit-log" and arguments:
            log_folder = arguments.pop(0)
        elif word == "--first":
            first = True
        else:
            words.append(word)
    is_canary = len(words) == 1 and os.path.isdir(words[0] + "/chain")
    if len(words) != 1 or words[0].startswith("-") or head and not is_canary:
        return refuse(64, USAGE)
    report = Report(first)
    try:
        trusted = trusted_of(trust) if trust is not None else None
    except (OSError, ValueError) as error:
        return refuse(64, "--trust %s: %s" % (trust, error))
    try:
        if log_folder is not None:
            with open(os.path.join(log_folder, AUDIT), "rb") as file:
                report.audit_log = log_entries(file.read())
    except (OSError, Unreadable) as error:
        return refuse(2, "--audit-log %s: %s" % (log_folder, error))
    verdict: Record = {}
    signer: Optional[str] = None
    try:
        if is_canary:
            canary = Canary(words[0], report, governance, min_rules)
            canary.verify(trusted, head)
            signer = canary.signer
        else:
            with open(words[0], "rb") as file:
                why = no_archive(file)
                if why:
                    return refuse(2, "%s: %s" % (words[0], why))
                verdict, signer = verify(file, trusted, report, governance, min_rules)
    except FirstFinding:
        pass
    except (LaterRules, TooLarge) as error:
        return refuse(2, "%s: not verified: %s" % (words[0], error))
    except ScratchError as error:
        return refuse(70, "%s: not verified: cannot use a temporary file (%s): set TMPDIR to a "
                      "folder with free space of three times the uncompressed bundle" %
                      (words[0], error))
    except IsADirectoryError:
        return refuse(2, words[0] + ": this is a folder: create a bundle from it with `roulette "
                      "bundle`")
    except OSError as error:
        return refuse(2, "%s: %s" % (error.filename or words[0], error.strerror))
    code = 1 if report.findings else \
        2 if report.other_views or report.unverified or report.unconfirmed else 0
    try:
        if sys.stdout is None:
            raise OSError(errno.EBADF, "it is closed")
        say(report, verdict, signer, trusted)
        sys.stdout.flush()
    except OSError as error:  # a full disk or a closed pipe: a report that nobody got is no pass
        return refuse(code or 70, "verify_bundle.py: stdout cannot be written (%s); the result "
                      "was not printed" % error.strerror)
    return code


def run(arguments: List[str]) -> int:
    """Whatever goes wrong in here says nothing of the bundle, so it is never 1."""
    try:
        streams: List[Any] = [sys.stdout, sys.stderr]
        for stream in streams:
            if stream is not None:
                stream.reconfigure(errors="backslashreplace")
        sys.stdout, sys.stderr = (one and cast(Any, VisibleText(one)) for one in streams)
        return main(arguments)
    except Exception:  # pylint: disable=broad-except
        try:
            traceback.print_exc()
        except OSError:
            pass  # there is nobody left to tell
        return 70
