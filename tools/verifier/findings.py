"""The exceptions that end a check, and those that a malformed record can raise."""
MOST_LISTED = 20  # violations of one claim


class FirstFinding(Exception):
    pass


class Unreadable(Exception):
    """A record that is not what docs/reference/records.md says: file:line and why."""


MISREAD = (KeyError, TypeError, ValueError, IndexError, AttributeError, OverflowError,
           RecursionError)
