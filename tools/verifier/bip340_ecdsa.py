"""Verifies BIP 340 and ECDSA signatures."""
from typing import List, Optional, cast

from .curves import (N, P, SECP256K1, WINDOW, Affine, Domain, Jacobian, lift_x, multiples_of,
                     to_affine)
from .hashes import tagged_hash


class Curve:
    """Verification under a key."""

    def __init__(self, point: Affine, curve: Domain = SECP256K1) -> None:
        self.point, self.curve = point, curve

    def sum(self, of_base: int, of_key: int, window: int = WINDOW) -> Optional[Jacobian]:
        return multiples_of(self.point, self.curve, window).add_times(
            of_key, multiples_of(self.curve.g, self.curve, window).add_times(of_base, None))

    def affine_sum(self, of_base: int, of_key: int, window: int = WINDOW) -> Optional[Affine]:
        found = self.sum(of_base, of_key, window)
        return to_affine([found], self.curve.p)[0] if found else None

    def bip340(self, message: bytes, signature: bytes, window: int = WINDOW) -> bool:
        """The key is the x of the point, whose y is even."""
        if len(signature) != 64:
            return False
        r, s = int.from_bytes(signature[:32], "big"), int.from_bytes(signature[32:], "big")
        if r >= P or s >= N:
            return False
        key = self.point[0].to_bytes(32, "big")
        e = int.from_bytes(tagged_hash("BIP0340/challenge", signature[:32] + key + message), "big")
        found = self.affine_sum(s, (N - e) % N, window)
        return found is not None and found[0] == r and found[1] % 2 == 0

    def ecdsa(self, digest: bytes, der: bytes, window: int = WINDOW) -> bool:
        """Strict DER (BIP 66), low S (BIP 146)."""
        encoded = der_integers(der)
        numbers = [int.from_bytes(one, "big") for one in encoded]
        is_minimal = list(map(len, encoded)) == [one.bit_length() // 8 + 1 for one in numbers]
        return bool(numbers) and is_minimal and numbers[1] <= N // 2 and \
            self.ecdsa_numbers(digest, numbers[0], numbers[1], window)

    def ecdsa_numbers(self, digest: bytes, r: int, s: int, window: int = WINDOW) -> bool:
        n = self.curve.n
        if not 0 < r < n or not 0 < s < n:
            return False
        inverse = pow(s, -1, n)
        z = int.from_bytes(digest, "big")
        found = self.affine_sum(z * inverse % n, r * inverse % n, window)
        return found is not None and found[0] % n == r


def der_integers(der: bytes) -> List[bytes]:
    """The two integers of a DER sequence, with any padding; empty for anything else."""
    if len(der) < 8 or der[0] != 0x30 or der[1] != len(der) - 2:
        return []
    out, rest = [], der[2:]
    while len(rest) >= 3 and rest[0] == 2 and 0 < rest[1] <= len(rest) - 2:
        out.append(rest[2:2 + rest[1]])
        rest = rest[2 + rest[1]:]
    return out if len(out) == 2 and not rest else []


def taproot_output(threshold_key: bytes) -> bytes:
    """BIP 86: the key-path output of an x-only key without scripts."""
    inner = threshold_key[1:]
    point, tweak = lift_x(int.from_bytes(inner, "big")), tagged_hash("TapTweak", inner)
    if point is None or int.from_bytes(tweak, "big") >= N:
        raise ValueError("no taproot key")
    x, _ = cast(Affine, Curve(point).affine_sum(int.from_bytes(tweak, "big"), 1))
    return x.to_bytes(32, "big")
