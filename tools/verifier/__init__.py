"""Verifies a bundle of `roulette bundle` with Python's standard library and nothing of ours.

  verify_bundle.py BUNDLE.tar[.gz] [--trust SHA256:...|PUBLIC-KEY.pem] [--governance SHA256:...]
                   [--audit-log FOLDER] [--min-rules N] [--first]
  verify_bundle.py CANARY-FOLDER [--head SHA256] [the same options]

It checks that a bundle is authentic, and looks in its records for violations of the safety claims:
paid once and in full, valid signature, unique nonce, one signature for a slot. `roulette verify`
checks the rest of a verdict. This file shares no code with the tool that it checks. --first
stops at the first finding. --min-rules refuses a verdict under an older version of the rules.
--audit-log reports the explored runs and key renewals of that log which the bundle leaves out.
Large bundles need temporary space in $TMPDIR or /var/tmp.

Invariant: exit 0 only when every check below was made and found nothing. Each finding is a line
`NOT AUTHENTIC  <what and where>` and gives exit 1; what is not checked here is listed. Exit 2: the
file cannot be read, has rules or views of a later release, a pass is not confirmed, or Python is
older than 3.8; 64: usage; 70: this program failed or could not print, which says nothing about the
bundle. A failed run also has an authentic bundle: its violations are lines `VIOLATION  ...`.
"""
import sys

if sys.version_info < (3, 8):  # pow() with a negative exponent
    sys.stderr.write("verify_bundle.py needs Python 3.8 or later\n")
    sys.exit(2)
