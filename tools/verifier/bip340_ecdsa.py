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

    def bip340(self, message: bytes, signature: bytes, window: int = WINDOW) -> bool:
        """The key is the x of the point, whose y is even."""
        if len(signature) != 64:
            return False
        r, s = int.from_bytes(signature[:32], "big"), int.from_bytes(signature[32:], "big")
        if r >= P or s >= N:
            return False
        key = self.point[0].to_bytes(32, "big")
        e = int.from_bytes(tagged_hash("BIP0340/challenge", signature[:32] + key + message), "big")
        found = self.sum(s, (N - e) % N, window)
        if found is None:
            return False
        (x, y), = to_affine([found])
        return x == r and y % 2 == 0

    def ecdsa(self, digest: bytes, der: bytes, window: int = WINDOW) -> bool:
        """Strict DER (BIP 66), low S (BIP 146)."""
        numbers = der_numbers(der)
        return numbers is not None and numbers[1] <= N // 2 and \
            self.ecdsa_numbers(digest, numbers[0], numbers[1], window)

    def ecdsa_numbers(self, digest: bytes, r: int, s: int, window: int = WINDOW) -> bool:
        n = self.curve.n
        if not 0 < r < n or not 0 < s < n:
            return False
        inverse = pow(s, -1, n)
        z = int.from_bytes(digest, "big")
        found = self.sum(z * inverse % n, r * inverse % n, window)
        if found is None:
            return False
        (x, _), = to_affine([found], self.curve.p)
        return x % n == r


def der_numbers(der: bytes) -> Optional[List[int]]:
    if len(der) < 8 or len(der) > 72 or der[0] != 0x30 or der[1] != len(der) - 2:
        return None
    out, at = [], 2
    for _ in range(2):
        if at + 2 > len(der) or der[at] != 0x02:
            return None
        size = der[at + 1]
        number = der[at + 2:at + 2 + size]
        if size == 0 or len(number) != size or number[0] & 0x80:
            return None
        if size > 1 and number[0] == 0 and not number[1] & 0x80:
            return None
        out.append(int.from_bytes(number, "big"))
        at += 2 + size
    return out if at == len(der) else None


def taproot_output(threshold_key: bytes) -> bytes:
    """BIP 86: the key-path output of an x-only key without scripts."""
    inner = threshold_key[1:]
    point, tweak = lift_x(int.from_bytes(inner, "big")), tagged_hash("TapTweak", inner)
    if point is None or int.from_bytes(tweak, "big") >= N:
        raise ValueError("no taproot key")
    out = Curve(point).sum(int.from_bytes(tweak, "big"), 1)
    (x, _), = to_affine([cast(Jacobian, out)])
    return x.to_bytes(32, "big")
