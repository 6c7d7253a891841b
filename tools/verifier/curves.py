"""The points of secp256k1 and P-256."""
import functools
from typing import List, NamedTuple, Optional, Sequence, Tuple, cast

WINDOW = 6  # bits; a table of 43 * 63 points makes one product 43 additions and no doubling
WIDE_WINDOW = 9  # 29 additions, for a table of five times the size
LONG_HISTORY_BYTES = 2 << 20  # from here on, the larger tables save time
P = 2**256 - 2**32 - 977
N = 0xFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFEBAAEDCE6AF48A03BBFD25E8CD0364141
G = (0x79BE667EF9DCBBAC55A06295CE870B07029BFCDB2DCE28D959F2815B16F81798,
     0x483ADA7726A3C4655DA4FBFC0E1108A8FD17B448A68554199C47D08FFB10D4B8)
Affine = Tuple[int, int]
Jacobian = Tuple[int, int, int]


class Domain(NamedTuple):
    """y^2 = x^3 + a x + b modulo p, with the base point g of order n (SEC 2, 2.4.1 and 2.4.2)."""
    p: int
    a: int
    b: int
    g: Affine
    n: int


SECP256K1 = Domain(P, 0, 7, G, N)
P256 = Domain(2**256 - 2**224 + 2**192 + 2**96 - 1, -3,
              0x5AC635D8AA3A93E7B3EBBD55769886BC651D06B0CC53B0F63BCE3C3E27D2604B,
              (0x6B17D1F2E12C4247F8BCE6E563A440F277037D812DEB33A0F4A13945D898C296,
               0x4FE342E2FE1A7F9B8EE7EB4A7C0F9E162BCE33576B315ECECBB6406837BF51F5),
              0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551)


def window_for(history_bytes: int) -> int:
    return WIDE_WINDOW if history_bytes >= LONG_HISTORY_BYTES else WINDOW


def jacobian_double(point: Jacobian, curve: Domain) -> Jacobian:
    (x, y, z), p = point, curve.p
    yy = y * y % p
    s, m = 4 * x * yy % p, 3 * x * x + curve.a * z**4
    x3 = (m * m - 2 * s) % p
    return (x3, (m * (s - x3) - 8 * yy * yy) % p, 2 * y * z % p)


def jacobian_add(point: Optional[Jacobian], x2: int, y2: int, curve: Domain) -> Optional[Jacobian]:
    """A Jacobian point (None: infinity) and an affine one."""
    if point is None:
        return (x2, y2, 1)
    (x1, y1, z1), p = point, curve.p
    zz = z1 * z1 % p
    h = (x2 * zz - x1) % p
    r = (y2 * zz * z1 - y1) % p
    if h == 0:
        return jacobian_double(point, curve) if r == 0 else None
    hh = h * h % p
    hhh = h * hh % p
    v = x1 * hh % p
    x3 = (r * r - hhh - 2 * v) % p
    return (x3, (r * (v - x3) - y1 * hhh) % p, z1 * h % p)


def to_affine(points: Sequence[Jacobian], p: int = P) -> List[Affine]:
    """Many at once by one inversion (Montgomery); none may be infinity."""
    products, product = [], 1
    for _, _, z in points:
        products.append(product)
        product = product * z % p
    inverse, out = pow(product, -1, p), []
    for (x, y, z), before in zip(reversed(points), reversed(products)):
        by = inverse * before % p
        out.append((x * by**2 % p, y * by**3 % p))
        inverse = inverse * z % p
    return out[::-1]


class Multiples:
    """Every digit's multiple of a point: times() adds and never doubles."""

    def __init__(self, point: Affine, curve: Domain = SECP256K1, window: int = WINDOW) -> None:
        self.rows: List[List[Affine]] = []
        self.curve, self.window, base = curve, window, point
        for _ in range(0, 256, window):
            row, at = [], None
            for _ in range(2**window):
                at = jacobian_add(at, *base, curve)
                row.append(at)
            affine = to_affine(cast("List[Jacobian]", row), curve.p)  # none is infinity
            base = affine.pop()  # 2^window times the base
            self.rows.append(affine)

    def add_times(self, scalar: int, out: Optional[Jacobian]) -> Optional[Jacobian]:
        mask = 2**self.window - 1
        for row in self.rows:
            digit = scalar & mask
            scalar >>= self.window
            if digit:
                x, y = row[digit - 1]
                out = jacobian_add(out, x, y, self.curve)
        return out


multiples_of = functools.lru_cache(maxsize=8)(Multiples)


def lift_x(x: int, curve: Domain = SECP256K1) -> Optional[Affine]:
    """The point with this x and an even y; None."""
    p = curve.p
    if x >= p:
        return None
    c = (pow(x, 3, p) + curve.a * x + curve.b) % p
    y = pow(c, (p + 1) // 4, p)
    return (x, y if y % 2 == 0 else p - y) if y * y % p == c else None


def compress(point: Optional[Affine]) -> bytes:
    if point is None:
        raise ValueError("a key is the point at infinity")
    return bytes([2 + point[1] % 2]) + point[0].to_bytes(32, "big")


def decompress(key: bytes, curve: Domain = SECP256K1) -> Affine:
    compressed = len(key) == 33 and key[0] in (2, 3)
    point = lift_x(int.from_bytes(key[1:], "big"), curve) if compressed else None
    if point is None:
        raise ValueError("no compressed key")
    return (point[0], point[1] if key[0] == 2 else curve.p - point[1])
