"""Verifies a bundle of key ceremonies (docs/cluster/keys.md)."""
import math
import time
from typing import Dict, List, Optional, Set, cast

from .archive import Archive, pretty
from .bip340_ecdsa import Curve, taproot_output
from .curves import (G, N, SECP256K1, Affine, Jacobian, compress, decompress, jacobian_add,
                     jacobian_double, lift_x, to_affine)
from .formats import CEREMONIES
from .hashes import tagged_hash
from .left_out import logged_renewals
from .manifest import ENVELOPE, MANIFEST, PUBLIC_KEY, TIME_STAMP, check_manifest
from .record_fields import Record, is_whole
from .report import LaterRules, Report
from .statement import check_envelope, check_time_stamp

MOST_CEREMONY_BYTES, MOST_EPOCHS, MOST_MEMBERS, LATEST_TIME = 32 << 20, 10000, 128, 253402300799
Point = Optional[Affine]  # None: infinity


def require(holds: object, otherwise: str) -> None:
    if not holds:
        raise ValueError(otherwise)


def pieces(data: bytes, size: int) -> List[bytes]:
    return [data[at:at + size] for at in range(0, len(data), size)]


def times_plus(factor: int, point: Point, term: Point) -> Point:
    """factor * point + term"""
    require(factor < N, "a scalar is out of range")
    out: Optional[Jacobian] = None
    for bit in bin(factor)[2:]:
        out = out and jacobian_double(out, SECP256K1)
        if point and bit == "1":
            out = jacobian_add(out, *point, SECP256K1)
    out = jacobian_add(out, *term, SECP256K1) if term else out
    return to_affine([out])[0] if out else None


def signed_by(key: bytes, message: bytes, signature: bytes) -> bool:
    """BIP 340, under the x of a compressed key."""
    return Curve(cast(Affine, lift_x(decompress(key)[0]))).bip340(message, signature)


class Ceremony:
    """The recovery data of ChillDKG (draft 0.3.0). That of a renewal ends in an offset."""

    def __init__(self, data: bytes, renews: bool) -> None:
        self.data, offset = (data[:-32], data[-32:]) if renews else (data, b"")
        self.t = int.from_bytes(self.data[:4], "big")
        points, members = self.data[4:4 + 33 * self.t], self.data[4 + 33 * self.t:]
        self.n, rest = divmod(len(members), 33 + 33 + 32 + 64)
        require(rest == 0 and 1 <= self.t <= self.n <= MOST_MEMBERS and
                max(pieces(members[66 * self.n:98 * self.n], 32)) < N.to_bytes(32, "big"),
                "the recovery data does not parse")
        self.host_keys = pieces(members[:33 * self.n], 33)
        require(len(set(self.host_keys)) == self.n, "two members have the same host key")
        first, *others = [decompress(one) if any(one) else None for one in pieces(points, 33)]
        tweak = tagged_hash("TapTweak", compress(first)[1:])
        session = times_plus(int.from_bytes(tweak, "big"), G, first)
        self.session_key = compress(session)
        self.commitments = [times_plus(int.from_bytes(offset, "big"), G, session), *others]
        self.key, *self.shares = map(self.polynomial_at, range(self.n + 1))

    def polynomial_at(self, x: int) -> bytes:
        out = None
        for commitment in reversed(self.commitments):
            out = times_plus(x, out, commitment)
        return compress(out)

    def check_members(self, acknowledgements: List[bytes]) -> None:
        require(len(acknowledgements) == self.n,
                "expected exactly one acknowledgment from each member")
        seen, certificate = self.data[:-64 * self.n], pieces(self.data[-64 * self.n:], 64)
        for purpose, data, signatures, defect in (
                (b"certeq message", seen, certificate,
                 "the recovery data has an invalid signature"),
                (b"recovery acknowledgment", self.data, acknowledgements,
                 "its acknowledgment of the recovery data is invalid")):
            for i, key in enumerate(self.host_keys):
                message = (b"BIP DKG/" + purpose).ljust(33, b"\0") + i.to_bytes(4, "big") + data
                require(signed_by(key, message, signatures[i]), "signer-%d: %s" % (i, defect))

    def check_test_signatures(self, signatures: List[bytes]) -> None:
        protocol = b"BIP 445 draft 0.12"
        group = tagged_hash("quorum-roulette/group", b"".join([
            len(protocol).to_bytes(4, "big"), protocol, self.n.to_bytes(2, "big"),
            self.t.to_bytes(2, "big"), self.key, *self.shares]))
        wallet = b"\2" + taproot_output(self.key)
        messages = [tagged_hash("Quorum Roulette/trial signature", group + i.to_bytes(4, "big"))
                    for i in range(math.ceil(self.n / self.t))]
        require(len(signatures) == len(messages) and
                all(signed_by(wallet, *pair) for pair in zip(messages, signatures)),
                "a test signature is missing or does not verify")


def canonical_history(stated: Record) -> Record:
    """ceremonies.json as the tool would write these values."""
    def epoch(value: int) -> int:
        return min(max(int(value), 1), MOST_EPOCHS)

    def digits(value: str) -> str:
        return bytes.fromhex(value).hex()
    ceremonies = {epoch(one["share_epoch"]): one for one in stated["ceremonies"]}
    restores = {(min(max(int(one["time"]), 0), LATEST_TIME), max(int(one["signer"]), 0),
                 epoch(one["share_epoch"]), digits(one["signature"])) for one in stated["restores"]}
    return {"format": "roulette-ceremonies", "version": 1,
            "threshold_key": digits(stated["threshold_key"]),
            "configured_epochs": sorted(set(map(epoch, stated["configured_epochs"]))),
            "ceremonies": [{"share_epoch": number, "recovery": digits(one["recovery"]),
                            "acknowledgements": list(map(digits, one["acknowledgements"])),
                            "test_signatures": list(map(digits, one["test_signatures"]))}
                           for number, one in sorted(ceremonies.items())],
            "restores": [dict(zip(("time", "signer", "share_epoch", "signature"), one))
                         for one in sorted(restores)]}


class KeyHistory:
    """Checks every signature in ceremonies.json. Raises ValueError at the first that fails."""

    def __init__(self, stated: Record) -> None:
        require(stated["ceremonies"], "there is no ceremony")
        self.key = bytes.fromhex(stated["threshold_key"])
        self.lines = ["wallet output key: " + taproot_output(self.key).hex()]
        self.tests: List[Record] = []
        self.sessions: Set[bytes] = set()
        self.shares: Dict[int, List[bytes]] = {}
        proofs = {one["share_epoch"]: one for one in stated["ceremonies"]}
        last = max([*proofs, *stated["configured_epochs"]])
        for epoch in range(1, last + 1):
            try:
                self.add_epoch(epoch, proofs.get(epoch))
            except ValueError as error:
                raise ValueError("share epoch %d: %s" % (epoch, error))
        for receipt in stated["restores"]:
            self.add_restore(receipt)
        self.lines += ["share epochs in the signers' configurations, as the operator states: " +
                       (", ".join(map(str, stated["configured_epochs"])) or "unknown"),
                       "share epochs without a ceremony: %d" % (last - len(proofs))]
        self.results = {"verdict": "pass" if last == len(proofs) else "inconclusive",
                        "invariants": self.tests}

    def add_epoch(self, epoch: int, proof: Optional[Record]) -> None:
        name = "share epoch %d" % epoch
        self.tests.append({"id": name, "status": "pass" if proof else "inconclusive"})
        if not proof:
            self.lines.append(name + ": NO CEREMONY (dealt, abandoned or left out)")
            return
        ceremony = Ceremony(bytes.fromhex(proof["recovery"]), epoch > 1)
        ceremony.check_members(list(map(bytes.fromhex, proof["acknowledgements"])))
        require(ceremony.key == self.key, "its shares belong to a different key")
        require(epoch == 1 or ceremony.session_key != self.key, "it is not a renewal")
        ceremony.check_test_signatures(list(map(bytes.fromhex, proof["test_signatures"])))
        require(ceremony.session_key not in self.sessions, "it repeats an earlier ceremony")
        self.sessions.add(ceremony.session_key)
        self.shares[epoch] = ceremony.shares
        self.lines.append("%s: %s, %d of %d" % (name, "generation" if epoch == 1 else "renewal",
                                                ceremony.t, ceremony.n))
        self.lines += ["  host key of signer-%d: %s" % (i, key.hex())
                       for i, key in enumerate(ceremony.host_keys)]

    def add_restore(self, receipt: Record) -> None:
        signer, epoch, at = receipt["signer"], receipt["share_epoch"], receipt["time"]
        name = "restore of signer-%d in share epoch %d at %s" % (
            signer, epoch, time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(at)))
        require(signer < len(self.shares.get(epoch, [])), name + ": no ceremony made that share")
        message = tagged_hash("Quorum Roulette/restore receipt", b"".join([
            signer.to_bytes(4, "big"), epoch.to_bytes(4, "big"), at.to_bytes(8, "big")]))
        require(signed_by(self.shares[epoch][signer], message, bytes.fromhex(receipt["signature"])),
                name + ": the receipt is not signed with that share")
        self.tests.append({"id": name, "status": "pass"})
        self.lines.append(name)


def verify_ceremonies(archive: Archive, trusted: Optional[str], report: Report,
                      governance: Optional[str]) -> Optional[str]:
    """The fingerprint of the key that signed."""
    check_manifest(archive, report, [])
    for name in archive.files:
        if name not in (CEREMONIES, MANIFEST, ENVELOPE, PUBLIC_KEY, TIME_STAMP):
            report.find(name + " does not belong in a bundle of ceremonies")
    if governance:
        report.find("ceremonies are not under governance")
    with report.reading(CEREMONIES, str):
        require(archive.files[CEREMONIES][1] <= MOST_CEREMONY_BYTES, "larger than 32 MiB")
        stated = archive.json(CEREMONIES)
        if is_whole(stated["version"]) and stated["version"] > 1 and not report.findings:
            raise LaterRules("its ceremonies have format version %d: use a later "
                             "verify_bundle.py" % stated["version"])
        require(pretty(canonical_history(stated)).encode() == archive.read(CEREMONIES),
                "not in the tool's canonical format")
        history = KeyHistory(stated)
        report.key_history = history.lines
        report.unchecked += ["that the newest ceremonies and all restores are listed",
                             "who held the host keys, and that old shares were erased",
                             "the dates and numbers of the ceremonies, and the times of restores"]
        logged = logged_renewals(report.audit_log, archive.run)
        renewals = sum(one["share_epoch"] > 1 for one in stated["ceremonies"])
        if logged > renewals:
            report.unconfirmed.append("LEFT OUT: in the audit log, %d renewals of %s succeeded, "
                                      "and the bundle has %d" % (logged, archive.run, renewals))
        check_time_stamp(archive, report)
        return check_envelope(archive, report, history.results, trusted)
    return None
