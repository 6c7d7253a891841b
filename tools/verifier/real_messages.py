"""Messages that a driver built: their hashes, and what binds each one to its request."""
import re
from typing import Callable, Dict, List, Optional

from .hashes import sha256, sha256d
from .keccak import keccak256
from .record_fields import Record

MESSAGE_HASHES: Dict[str, Callable[[bytes], bytes]] = {
    "sha256": sha256, "sha256d": sha256d, "keccak256": keccak256}


def hex_list(record: Record, name: str) -> List[bytes]:
    return [bytes.fromhex(one) for one in (record.get(name) or "").split(",") if one]


def encoded_slot(encoding: str, slot: int) -> Optional[bytes]:
    """None if the encoding has no room for it."""
    if encoding == "decimal":
        return b"%d" % slot
    if encoding == "varint":
        return bytes(slot >> at & 0x7F | (0x80 if slot >> at > 0x7F else 0)
                     for at in range(0, max(1, slot.bit_length()), 7))
    digits = slot.to_bytes((slot.bit_length() + 7) // 8, "big")
    if encoding == "rlp":
        return digits if 0 < slot < 0x80 else bytes([0x80 + len(digits)]) + digits
    width = 4 if encoding.startswith("uint32") else 8
    return None if len(digits) > width else \
        slot.to_bytes(width, "little" if encoding.endswith("-le") else "big")


def has_slot(terms: Record, covered: List[bytes], slot: int) -> bool:
    encoded = encoded_slot(terms["slot_encoding"], slot) if slot >= 0 else None
    if encoded is None:
        return False
    pattern = (re.escape(bytes.fromhex(terms["slot_after_hex"])) or rb"\A") + re.escape(encoded)
    pattern += b"(?![0-9])" if terms["slot_encoding"] == "decimal" else b""
    return any(re.search(pattern, one) for one in covered)


def message_input(terms: Record, message: bytes) -> bytes:
    """What the signature scheme takes."""
    return message if terms["hash"] == "none" else MESSAGE_HASHES[terms["hash"]](message)


def is_bound(terms: Record, message: bytes, inner: List[bytes], digest: bytes,
             slot: Optional[int]) -> bool:
    """The signature covers the request's digest and slot, directly or through inner hashes."""
    covered = [message]
    for data in inner:
        hashes = (function(data) for function in MESSAGE_HASHES.values())
        if any(hashed in one for hashed in hashes for one in covered):
            covered.append(data)
    return any(digest in one or digest.hex().encode() in one for one in covered) and \
        (slot is None or "slot_encoding" not in terms or has_slot(terms, covered, slot))
