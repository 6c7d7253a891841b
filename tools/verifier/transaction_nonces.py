"""Finds the signatures in the inputs of any Bitcoin transaction."""
from typing import List, Optional, Tuple

from .bip340_ecdsa import der_integers
from .curves import N


def der_signature(item: bytes) -> Optional[Tuple[int, int]]:
    """(r, the lower of s and -s) of DER with a hash type; None for anything else."""
    numbers = [int.from_bytes(one, "big") for one in der_integers(item[:-1])]
    if not numbers or max(numbers) >> 256:
        return None
    return numbers[0], min(numbers[1], (N - numbers[1]) % 2**256)


def input_signatures(script: bytes, witness: List[bytes]) -> List[Tuple[int, int]]:
    """(r, s) of each ECDSA or BIP 340 signature of one input."""
    items = witness[:-1] if len(witness) >= 2 and witness[-1][:1] == b"\x50" else witness  # annex
    if len(items) >= 2:  # a script path ends in the script and a control block
        control = items[-1]
        is_control = len(control) >= 33 and len(control) % 32 == 1 and control[0] & 0xFE == 0xC0
        items = items[:-2] if is_control else []
    schnorr = [(int.from_bytes(one[:32], "big"), int.from_bytes(one[32:64], "big"))
               for one in items if len(one) in (64, 65)]
    pushes = []
    while script and script[0] <= 75 and script[0] < len(script):
        pushes.append(script[1:1 + script[0]])
        script = script[1 + script[0]:]
    return schnorr or [one for one in map(der_signature, pushes + witness) if one]
