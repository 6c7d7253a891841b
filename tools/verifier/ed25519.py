"""Verifies Ed25519 signatures (RFC 8032, 5.1.7)."""
import functools
import hashlib
import itertools
from typing import List, cast

from .curves import WINDOW
from .ed25519_points import ED_BASE, ED_L, ED_P, EdPoint, ed_add, ed_decode, ed_encode


@functools.lru_cache(maxsize=8)
def ed_multiples(key: bytes, window: int) -> List[List[EdPoint]]:
    """Of an encoded point: each digit's multiples."""
    point, rows = cast(EdPoint, ed_decode(key)), []  # the caller has checked the key
    for _ in range(0, 258, window):
        *row, point = itertools.accumulate([point] * 2**window, ed_add)
        rows.append(row)
    return rows


def ed_times(scalar: int, key: bytes, window: int = WINDOW,
             plus: EdPoint = (0, 1, 1, 0)) -> EdPoint:
    mask = 2**window - 1
    for row in ed_multiples(key, window):
        if scalar & mask:
            plus = ed_add(plus, row[(scalar & mask) - 1])
        scalar >>= window
    return plus


@functools.lru_cache(maxsize=8)
def ed_is_usable(text: bytes) -> bool:
    """A canonical encoding of a point that is not of small order. With a key of small order one
    signature fits many messages, and nobody needs a secret to make it."""
    point = ed_decode(text)
    return point is not None and ed_has_large_order(point)


def ed_has_large_order(point: EdPoint) -> bool:
    for _ in range(3):  # times the cofactor, 8
        point = ed_add(point, point)
    return point[0] != 0


def ed25519_verify(key: bytes, message: bytes, signature: bytes, window: int = WINDOW) -> bool:
    """S B = R + k A, compared as encodings; accepts what libsodium accepts."""
    if len(key) != 32 or len(signature) != 64:
        return False
    if not ed_is_usable(bytes(key)):
        return False
    s = int.from_bytes(signature[32:], "little")
    if s >= ED_L:
        return False
    k = int.from_bytes(hashlib.sha512(signature[:32] + key + message).digest(), "little") % ED_L
    x, y, z, t = ed_times(k, bytes(key), window)
    r = ed_times(s, ED_BASE, window, plus=(ED_P - x, y, z, ED_P - t))
    return ed_encode(r) == signature[:32] and ed_has_large_order(r)  # so R is usable as well
