"""Four signature schemes in plain Python for toy_signer.py, with a nonce that the caller chooses.

Not for real keys: nothing here runs in constant time. Sources: SEC 1 section 4.1.3 (ECDSA),
SEC 2 (curves), BIP 340, RFC 8032 section 5.1 (Ed25519).
"""
import functools
import hashlib
from dataclasses import dataclass

Point = tuple[int, int]


@dataclass(frozen=True)
class Curve:
    """y^2 = x^3 + ax + b modulo the prime p, with a base point of prime order."""
    p: int
    a: int
    order: int
    base: Point

    def add(self, left: Point, right: Point) -> Point:
        (x1, y1), (x2, y2) = left, right
        rise, run = (3 * x1 * x1 + self.a, 2 * y1) if left == right else (y2 - y1, x2 - x1)
        slope = rise * pow(run, -1, self.p) % self.p
        x = (slope * slope - x1 - x2) % self.p
        return x, (slope * (x1 - x) - y1) % self.p

    @functools.cached_property
    def doublings(self) -> list[Point]:
        points = [self.base]
        while len(points) < self.order.bit_length():
            points.append(self.add(points[-1], points[-1]))
        return points

    def times_base(self, scalar: int) -> Point:
        """For 0 < scalar < order, so that no partial sum is the point at infinity."""
        return functools.reduce(
            self.add, (point for bit, point in enumerate(self.doublings) if scalar >> bit & 1))

    @functools.cache
    def public_point(self, key: int) -> Point:
        return self.times_base(key)

    def public_key(self, key: int) -> bytes:
        x, y = self.public_point(key)
        return bytes([2 + y % 2]) + x.to_bytes(32, "big")

    def sign(self, key: int, nonce: int, digest: bytes) -> bytes:
        """ECDSA: r and the lower of the two possible s."""
        r = self.times_base(nonce)[0] % self.order
        s = (int.from_bytes(digest, "big") + r * key) * pow(nonce, -1, self.order) % self.order
        return r.to_bytes(32, "big") + min(s, self.order - s).to_bytes(32, "big")


class Bip340(Curve):
    def public_key(self, key: int) -> bytes:
        return super().public_key(key)[1:]

    def sign(self, key: int, nonce: int, digest: bytes) -> bytes:
        x, y = self.times_base(nonce)
        r, tag = x.to_bytes(32, "big"), hashlib.sha256(b"BIP0340/challenge").digest()
        challenge = hashlib.sha256(tag + tag + r + self.public_key(key) + digest).digest()
        even_nonce = -nonce if y % 2 else nonce
        even_key = -key if self.public_point(key)[1] % 2 else key
        s = (even_nonce + int.from_bytes(challenge, "big") * even_key) % self.order
        return r + s.to_bytes(32, "big")


class Ed25519(Curve):
    """-x^2 + y^2 = 1 + ax^2y^2: `a` holds the constant that RFC 8032 calls d."""

    def add(self, left: Point, right: Point) -> Point:
        (x1, y1), (x2, y2) = left, right
        product = self.a * x1 * x2 * y1 * y2 % self.p
        inverse = pow(1 - product * product, -1, self.p)
        return ((x1 * y2 + x2 * y1) * (1 - product) * inverse % self.p,
                (y1 * y2 + x1 * x2) * (1 + product) * inverse % self.p)

    @staticmethod
    def encode(point: Point) -> bytes:
        return (point[1] | point[0] % 2 << 255).to_bytes(32, "little")

    def public_key(self, key: int) -> bytes:
        return self.encode(self.public_point(key))

    def sign(self, key: int, nonce: int, digest: bytes) -> bytes:
        r = self.encode(self.times_base(nonce))
        challenge = hashlib.sha512(r + self.public_key(key) + digest).digest()
        s = (nonce + int.from_bytes(challenge, "little") * key) % self.order
        return r + s.to_bytes(32, "little")


SECP256K1 = (2**256 - 2**32 - 977, 0,
             0xFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFEBAAEDCE6AF48A03BBFD25E8CD0364141,
             (0x79BE667EF9DCBBAC55A06295CE870B07029BFCDB2DCE28D959F2815B16F81798,
              0x483ADA7726A3C4655DA4FBFC0E1108A8FD17B448A68554199C47D08FFB10D4B8))
SCHEMES = {
    "bip340": Bip340(*SECP256K1),
    "ecdsa-secp256k1": Curve(*SECP256K1),
    "ecdsa-p256": Curve(
        2**256 - 2**224 + 2**192 + 2**96 - 1, -3,
        0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551,
        (0x6B17D1F2E12C4247F8BCE6E563A440F277037D812DEB33A0F4A13945D898C296,
         0x4FE342E2FE1A7F9B8EE7EB4A7C0F9E162BCE33576B315ECECBB6406837BF51F5)),
    "ed25519": Ed25519(
        2**255 - 19, -121665 * pow(121666, -1, 2**255 - 19),
        2**252 + 27742317777372353535851937790883648493,
        (0x216936D3CD6E53FEC0A4E231FDD6DC5C692CC7609525A7B2C9562D608F25D51A,
         0x6666666666666666666666666666666666666666666666666666666666666658)),
}
