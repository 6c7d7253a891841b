"""A user's own signer gives valid signatures, never reuses a nonce, and signs each slot once."""
import functools
import hmac
from typing import Callable, Iterator, List, Optional, Tuple, cast

from .archive import Archive
from .bip340_ecdsa import Curve
from .curves import N, P256, SECP256K1, WINDOW, Affine, Jacobian, compress, decompress, window_for
from .ed25519 import ed25519_verify
from .hashes import tagged_hash
from .history import GETS, Violation, counted_records, history, member_nonces_unique
from .real_messages import hex_list, is_bound, message_input
from .record_fields import Record, text
from .report import Report
from .scratch import Table

EARLIER_RECORD = "state/earlier-signatures.ndjson"  # only in an exploration or a canary


def signature_check(scheme: str, key: bytes) -> Callable[[bytes, bytes, int], bool]:
    """A function of a message, 64 bytes and a window. ECDSA takes a hash, and also a high s."""
    if scheme == "ed25519":
        return functools.partial(ed25519_verify, key)
    if scheme == "bip340":
        return Curve(decompress(b"\x02" + key)).bip340
    curve = {"ecdsa-secp256k1": SECP256K1, "ecdsa-p256": P256}[scheme]
    verifier = Curve(decompress(key, curve), curve)
    return lambda digest, both, window: verifier.ecdsa_numbers(
        digest, int.from_bytes(both[:32], "big"), int.from_bytes(both[32:], "big"), window)


class ChildKey(Curve):
    """CKDpub of BIP 32. It multiplies with its parent's table, since it is used only once."""

    def __init__(self, parent: Affine, chain_code: bytes, index: int) -> None:
        both = hmac.digest(chain_code, compress(parent) + index.to_bytes(4, "big"), "sha512")
        self.parent, self.chain_code = Curve(parent), both[32:]
        self.tweak, self.sign = int.from_bytes(both[:32], "big"), 1
        super().__init__(cast(Affine, self.parent.affine_sum(self.tweak, 1)))

    def sum(self, of_base: int, of_key: int, window: int = WINDOW) -> Optional[Jacobian]:
        of_key = of_key * self.sign % N
        return self.parent.sum((of_base + of_key * self.tweak) % N, of_key, window)

    def verifies(self, scheme: str, digest: bytes, both: bytes) -> bool:
        if scheme == "bip340":
            self.sign = -1 if self.point[1] % 2 else 1
            return self.bip340(digest, both)
        return len(both) == 64 and self.ecdsa_numbers(
            digest, int.from_bytes(both[:32], "big"), int.from_bytes(both[32:], "big"))


@functools.lru_cache(maxsize=1)
def parent_of_children(extended_key: str, pattern: str) -> Tuple[Affine, bytes]:
    point, code = decompress(bytes.fromhex(extended_key[64:])), bytes.fromhex(extended_key[:64])
    for step in pattern.split("/")[1:-1]:
        child = ChildKey(point, code, int(step))
        point, code = child.point, child.chain_code
    return point, code


def digest_of_preimage(record: Record) -> bytes:
    return tagged_hash("quorum-roulette/test-digest", text(record, "preimage").encode())


def signatures_in(answer: Record) -> List[bytes]:
    return [bytes.fromhex(answer.get("signature") or ""), *hex_list(answer, "cosignatures")]


class Signer:
    """The keys under test, and what they have signed so far."""

    def __init__(self, archive: Archive, terms: Record) -> None:
        self.terms, self.messages = terms, terms.get("real_messages") or {}
        self.cosigners = self.messages.get("cosigner_keys", [])
        self.keys = {key: signature_check(terms["scheme"], bytes.fromhex(key))
                     for key in (terms["public_key"], *self.cosigners)}
        self.window = window_for(archive.files["history.ndjson"][1])
        self.first: Table[object, Tuple[bytes, bytes]] = Table()  # the use of each nonce and slot
        self.earlier: Table[object, bytes] = Table()  # their digests in earlier runs
        if EARLIER_RECORD in archive.files:
            for line in counted_records(archive, EARLIER_RECORD, "roulette-signatures"):
                if line["record"] == "totals":
                    continue
                digest, slot = digest_of_preimage(line), line.get("slot")
                if self.signed_message(line, digest, slot) is None:
                    raise ValueError("not a valid signature")
                for used in [*self.nonces_of(line), slot]:
                    self.earlier.setdefault(used, digest)

    def signed_message(self, answer: Record, digest: bytes, slot: Optional[int]) -> Optional[bytes]:
        """What enough keys have signed for this request. None if the answer is not valid."""
        if "derivation" in self.terms:
            index = (int.from_bytes(digest[:4], "big") if slot is None else slot) % 2**31
            child = ChildKey(*parent_of_children(**self.terms["derivation"]), index)
            valid = all(child.verifies(self.terms["scheme"], digest, one)
                        for one in signatures_in(answer))
            return digest if valid else None
        message = bytes.fromhex(answer.get("message") or "")
        signed = message_input(self.messages, message) if self.messages else digest
        signers = {next((key for key, verifies in self.keys.items()
                         if len(one) == 64 and verifies(signed, one, self.window)), None)
                   for one in signatures_in(answer)}
        if None in signers or self.cosigners and len(signers) < self.terms["threshold"]:
            return None
        bound = not self.messages or is_bound(self.messages, message, hex_list(answer, "inner"),
                                              digest, slot)
        return signed if bound else None

    def nonces_of(self, answer: Record) -> List[object]:
        """Of its signatures and of its members' commitments, without their signs."""
        nonces = [one[:32] for one in signatures_in(answer)]  # -R has the same x
        if self.terms["scheme"] == "ed25519":  # here it has another highest bit
            nonces = [nonce[:31] + bytes([nonce[31] & 0x7F]) for nonce in nonces]
        commitments = (answer.get("commitments") or "").lower().split(",")
        return [*nonces, *(one[at + 2:at + 66] if len(one) in (66, 132) else one
                           for one in commitments for at in range(0, len(one), 66))]

    def reuses(self, answer: Record, digest: bytes, slot: Optional[int],
               signed: bytes) -> Iterator[Violation]:
        """A retry may repeat a signature. In a multisig, other members may sign the retry."""
        use = (signed, b"" if self.cosigners else signatures_in(answer)[0][:32])
        nonces = self.nonces_of(answer)
        if [one for one in nonces if self.first.setdefault(one, use) != use]:
            yield "nonce-unique", "its nonce was used before"
        if any(self.earlier.get(one, digest) != digest for one in nonces):
            yield "nonce-unique", "an earlier run had its nonce"
        if slot is not None and self.first.setdefault(slot, (signed, digest)) != (signed, digest):
            yield "one-signature-per-slot", "its slot was signed before"
        if slot is not None and self.earlier.get(slot, digest) != digest:
            yield "one-signature-per-slot", "an earlier run had its slot signed"


def signing_violations(archive: Archive, terms: Record, report: Report) -> Iterator[Violation]:
    signer, valid = Signer(archive, terms), 0
    asked: Table[str, Tuple[bytes, Optional[int]]] = Table()  # the digest and the slot of each key
    uses: Table[Tuple[object, bytes], str] = Table()  # where a nonce or slot signed a digest
    requested: Table[str, None] = Table()
    for line in history(archive):
        if line["type"] != "key":
            requested.add(line["key"])
        if line["type"] == "key":
            asked[line["key"]] = (digest_of_preimage(line), line.get("slot"))
            if asked[line["key"]][0].hex() != line["digest"]:
                raise ValueError("the digest is not the tagged hash of its preimage")
        elif line.get("signature") or line.get("undecodable") or \
                line.get("told") == "accepted" and line["intent"] not in GETS:
            (digest, slot), where = asked[line["key"]], archive.where
            signed = signer.signed_message(line, digest, slot)
            if signed is None:
                yield "signature-valid", "signature-valid: %s: no valid signature" % where
                continue
            valid += 1
            for claim, what in signer.reuses(line, digest, slot, signed):
                yield claim, "%s: %s: %s" % (claim, where, what)
            for used in signer.nonces_of(line) + ([] if slot is None else [slot]):
                uses[used, digest] = where
    yield from member_nonces_unique(archive, terms, "nonce-unique", lambda key: key in requested)
    report.signed = ((where, (terms["public_key"], used), digest)
                     for (used, digest), where in uses.items())
    report.count("signatures that verify under the test key", valid)
