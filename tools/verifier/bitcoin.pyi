"""The types of what the typed modules use from bitcoin.py."""
from typing import List, Tuple


class Transaction:
    txid: str
    raw: bytes
    stripped: bytes
    inputs: List[Tuple[str, bytes, bytes, bytes]]
    outputs: List[Tuple[int, bytes]]
    witness: List[List[bytes]]


class Block:
    hash: str
    prev: str
    transactions: List[Transaction]
    def __init__(self, data: bytes) -> None: ...
    def defect(self) -> str: ...


def script_of_address(address: str) -> bytes: ...
def parse_transaction(text: str) -> Transaction: ...
