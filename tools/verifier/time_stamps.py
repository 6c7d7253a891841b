"""Reads what an RFC 3161 response has stamped. Its signature and its time are not checked.

A token is CMS, so it may be BER, with indefinite lengths and strings in several pieces.
"""
import hashlib
from typing import Tuple

BER_INTEGER, BER_OCTETS, BER_OID, BER_SEQUENCE, BER_SET, BER_EXPLICIT = 2, 4, 6, 0x30, 0x31, 0xA0
BER_CONSTRUCTED, BER_INDEFINITE = 0x20, 0x80
MOST_BER_DEPTH = 30
OID_SIGNED_DATA = bytes.fromhex("2a864886f70d010702")  # RFC 5652, 5.1
OID_TST_INFO = bytes.fromhex("2a864886f70d0109100104")  # RFC 3161, 2.4.2
STAMP_HASHES = {bytes.fromhex("608648016503040201"): "sha256",  # RFC 5754, 2
                bytes.fromhex("608648016503040202"): "sha384",
                bytes.fromhex("608648016503040203"): "sha512"}


def ber_element(data: memoryview, depth: int = 0) -> Tuple[int, memoryview, memoryview]:
    """The first element's tag and content, and what follows it (X.690, 8.1)."""
    if len(data) < 2 or depth > MOST_BER_DEPTH:
        raise ValueError("cut short, or nested too deeply")
    tag, size, start = data[0], data[1], 2
    if size == BER_INDEFINITE and tag & BER_CONSTRUCTED:
        rest = data[start:]
        while bytes(rest[:2]) != b"\0\0":
            rest = ber_element(rest, depth + 1)[2]
        return tag, data[start:len(data) - len(rest)], rest[2:]
    if size > BER_INDEFINITE:
        start += size - BER_INDEFINITE
        size = int.from_bytes(data[2:start], "big")
    elif size == BER_INDEFINITE:
        raise ValueError("a primitive element without a length")
    if start + size > len(data):
        raise ValueError("cut short")
    return tag, data[start:start + size], data[start + size:]


class BerFields:
    """The elements of a constructed value, in their order. Another type raises ValueError."""

    def __init__(self, data: memoryview, depth: int = 0) -> None:
        self.rest, self.depth = data, depth

    def take(self, wanted: int) -> memoryview:
        tag, content, self.rest = ber_element(self.rest, self.depth)
        if tag != wanted:
            raise ValueError("another type")
        return content

    def enter(self, wanted: int = BER_SEQUENCE) -> "BerFields":
        return BerFields(self.take(wanted), self.depth + 1)

    def octets(self) -> bytes:
        if bytes(self.rest[:1]) != bytes([BER_OCTETS | BER_CONSTRUCTED]):
            return bytes(self.take(BER_OCTETS))
        pieces, joined = self.enter(BER_OCTETS | BER_CONSTRUCTED), bytearray()
        while pieces.rest:
            joined += pieces.octets()
        return bytes(joined)

    def content(self, oid: bytes) -> "BerFields":
        """Of a ContentInfo or an EncapsulatedContentInfo (RFC 5652, 3 and 5.2)."""
        info = self.enter()
        if bytes(info.take(BER_OID)) != oid:
            raise ValueError("another content type")
        return info.enter(BER_EXPLICIT)


def message_imprint(stamp: bytes) -> Tuple[bytes, bytes]:
    """The hash function's OID and the digest, from a granted TimeStampResp (RFC 3161, 2.4.2)."""
    file = BerFields(memoryview(stamp))
    response = file.enter()
    status = bytes(response.enter().take(BER_INTEGER))
    signed = response.content(OID_SIGNED_DATA).enter()
    signed.take(BER_INTEGER)  # version
    signed.take(BER_SET)  # digestAlgorithms: of the signature, not of the imprint
    facts = BerFields(memoryview(signed.content(OID_TST_INFO).octets())).enter()
    version = bytes(facts.take(BER_INTEGER))
    facts.take(BER_OID)  # policy
    imprint = facts.enter()
    if status not in (b"\0", b"\1") or version != b"\1" or response.rest or file.rest:
        raise ValueError("not one granted token of version 1")
    return bytes(imprint.enter().take(BER_OID)), imprint.octets()


def is_time_stamp_of(stamp: bytes, data: bytes) -> bool:
    """Only the hash function that the stamp names counts."""
    try:
        oid, digest = message_imprint(stamp)
    except ValueError:
        return False
    return oid in STAMP_HASHES and hashlib.new(STAMP_HASHES[oid], data).digest() == digest
