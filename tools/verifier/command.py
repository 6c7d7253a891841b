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
        elif word.startswith("-"):
            print(USAGE, file=sys.stderr)
            return 64
        else:
            words.append(word)
    is_canary = len(words) == 1 and os.path.isdir(words[0] + "/chain")
    if len(words) != 1 or head and not is_canary:
        print(USAGE, file=sys.stderr)
        return 64
    report = Report(first)
    try:
        trusted = trusted_of(trust) if trust is not None else None
    except (OSError, ValueError) as error:
        print("--trust %s: %s" % (trust, error), file=sys.stderr)
        return 64
    try:
        if log_folder is not None:
            with open(os.path.join(log_folder, AUDIT), "rb") as file:
                report.audit_log = log_entries(file.read())
    except (OSError, Unreadable) as error:
        print("--audit-log %s: %s" % (log_folder, error), file=sys.stderr)
        return 2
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
                    print("%s: %s" % (words[0], why), file=sys.stderr)
                    return 2
                verdict, signer = verify(file, trusted, report, governance, min_rules)
    except FirstFinding:
        pass
    except (LaterRules, TooLarge) as error:
        print("%s: not verified: %s" % (words[0], error), file=sys.stderr)
        return 2
    except ScratchError as error:
        print("%s: not verified: cannot use a temporary file (%s): set TMPDIR to a folder with "
              "free space of three times the uncompressed bundle" % (words[0], error),
              file=sys.stderr)
        return 70
    except IsADirectoryError:
        print(words[0] + ": this is a folder: create a bundle from it with `roulette "
              "bundle`", file=sys.stderr)
        return 2
    except OSError as error:
        print("%s: %s" % (error.filename or words[0], error.strerror), file=sys.stderr)
        return 2
    code = 1 if report.findings else \
        2 if report.other_views or report.unverified or report.unconfirmed else 0
    try:
        if sys.stdout is None:
            raise OSError(errno.EBADF, "it is closed")
        say(report, verdict, signer, trusted)
        sys.stdout.flush()
    except OSError as error:  # a full disk or a closed pipe: a report that nobody got is no pass
        print("verify_bundle.py: stdout cannot be written (%s); the result was not printed" %
              error.strerror, file=sys.stderr)
        return code or 70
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
