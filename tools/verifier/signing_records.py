"""The digests and requests of a signing run, and the check of one signature."""
import functools
import re
from typing import Callable, List, NamedTuple, Optional, Tuple

from .bip340_ecdsa import Curve
from .curves import P256, SECP256K1, decompress
from .ed25519 import ed25519_verify
from .hashes import tagged_hash
from .history import Request
from .own_system import FOREVER
from .real_messages import hex_list, is_bound, message_input
from .record_fields import GETS, integer, text
from .record_types import Record, SigningTerms
from .signature_batch import WINDOW


def signature_check(scheme: str, key: bytes) -> Callable[..., bool]:
    """A function of a digest, 64 bytes and a window. ECDSA takes the digest as its hash, and a
    high s."""
    if scheme == "ed25519":
        return functools.partial(ed25519_verify, key)
    if scheme == "bip340":
        return Curve(decompress(b"\x02" + key)).bip340
    curve = {"ecdsa-secp256k1": SECP256K1, "ecdsa-p256": P256}[scheme]
    verifier = Curve(decompress(key, curve), curve)
    return lambda digest, both, window=WINDOW: verifier.ecdsa_numbers(
        digest, int.from_bytes(both[:32], "big"), int.from_bytes(both[32:], "big"), window)


class SignedAnswer(NamedTuple):
    signatures: Tuple[bytes, ...] = (b"",)  # several only in a multisig
    message: bytes = b""  # this and the next only with `real_messages`
    inner: Tuple[bytes, ...] = ()


def signed_answer(record: Record) -> SignedAnswer:
    return SignedAnswer(
        (bytes.fromhex(record.get("signature") or ""), *hex_list(record, "cosignatures")),
        bytes.fromhex(record.get("message") or ""), tuple(hex_list(record, "inner")))


def signed_input(signing: SigningTerms, digest: bytes, answer: SignedAnswer) -> bytes:
    terms = signing.get("real_messages")
    return message_input(terms, answer.message) if terms else digest


def answer_check(signing: SigningTerms) -> Callable[..., bool]:
    """A function of a request's digest and slot, its answer and a window."""
    terms = signing.get("real_messages")
    cosigners = terms.get("cosigner_keys", []) if terms else []
    keys = {key: signature_check(signing["scheme"], bytes.fromhex(key))
            for key in (signing["public_key"], *cosigners)}

    def is_valid(digest: bytes, slot: Optional[int], answer: SignedAnswer,
                 window: int = WINDOW) -> bool:
        signed = signed_input(signing, digest, answer)
        signers = {next((key for key, verifies in keys.items()
                         if len(one) == 64 and verifies(signed, one, window)), None)
                   for one in answer.signatures}
        if None in signers or cosigners and len(signers) < signing["threshold"]:
            return False
        return not terms or is_bound(terms, answer.message, list(answer.inner), digest, slot)
    return is_valid


def digest_of_preimage(record: Record) -> bytes:
    return tagged_hash("quorum-roulette/test-digest", text(record, "preimage").encode())


def commitments_in(record: Record) -> List[str]:
    return [one for one in (record.get("commitments") or "").lower().split(",") if one]


class Digest:
    """One digest, over all requests for it."""
    requests: List["SignRequest"]

    def __init__(self, where: str, record: Record) -> None:
        self.where, self.hex, self.slot = where, text(record, "digest"), record.get("slot")
        self.purpose = record.get("purpose") or ""
        if self.purpose not in ("", "first", "heartbeat", "check", "conflict"):
            raise ValueError("unknown purpose")
        if digest_of_preimage(record).hex() != self.hex:
            raise ValueError("the digest is not the tagged hash of its preimage")
        self.requests, self.replaced = [], False
        self.sent = self.until = 0  # until sum_up()
        self.signed: Optional[int] = None
        self.refused = False

    def sum_up(self, requests: List["SignRequest"]) -> None:
        self.requests = requests
        asked = [one for one in self.requests if one.intent not in GETS]
        self.sent = self.requests[0].invoked
        self.signed = min((one.ended for one in self.requests if one.valid), default=None)
        self.until = max([self.sent] + [one.ended for one in asked]) if self.signed is None \
            else self.signed
        self.refused = self.signed is None and any(one.told == "refused" for one in asked)


class SignRequest(Request):
    commitments: List[str]

    def __init__(self, where: str, record: Record, digest: Digest) -> None:
        super().__init__(where, record)
        self.digest, self.intended = digest.hex, integer(record, "intended_us")
        self.slot: Optional[int] = digest.slot
        self.is_conflict = digest.purpose == "conflict"
        self.is_conflict_or_first = digest.purpose in ("conflict", "first")
        if self.intent not in GETS and (record["digest"], record.get("slot")) != (digest.hex,
                                                                                  digest.slot):
            raise ValueError("the request has another digest or slot than its key")
        self.signature, self.undecodable, self.commitments, self.valid = b"", "", [], False
        self.next_sent = FOREVER  # when the next request of any digest was sent
        self.recovery_id: Optional[int] = None
        self.answer, self.signed = SignedAnswer(), b""  # see signed_input(); set if it is valid

    def end(self, where: str, record: Record) -> None:
        super().end(where, record)
        if record["type"] != "answer":
            return
        if self.told not in ("accepted", "refused", "unknown") or self.ended < self.invoked:
            raise ValueError("not a valid answer")
        if record.get("signature") is not None:
            if not re.match(r"[0-9a-f]{128}\Z", record["signature"]):
                raise ValueError("the signature is not 64 bytes of hex")
            self.answer = signed_answer(record)
            self.signature = self.answer.signatures[0]
        if record.get("recovery_id") is not None:
            self.recovery_id = integer(record, "recovery_id")
        self.undecodable = record.get("undecodable") or ""
        self.commitments = commitments_in(record)


def is_own_answer(request: Request) -> bool:
    """A gateway's 502 or 504 and a driver's `unknown` may only mean that a member is dead."""
    return request.told == "refused" or request.status not in (None, 0, 502, 504)
