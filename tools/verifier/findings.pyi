"""The types of what the typed modules use from findings.py."""
from typing import Tuple, Type

MOST_LISTED: int
MISREAD: Tuple[Type[KeyError], Type[TypeError], Type[ValueError], Type[IndexError],
               Type[AttributeError], Type[OverflowError], Type[RecursionError]]


class FirstFinding(Exception):
    ...


class Unreadable(Exception):
    ...
