"""The types of what the typed modules use from command.py."""
from typing import List


def run(arguments: List[str]) -> int: ...
