"""Whether valid ECDSA signatures have the form that the experiment asks for."""
from typing import Iterable, cast

from .bip340_ecdsa import Curve
from .curves import P256, SECP256K1, Jacobian, N, decompress, to_affine
from .record_types import SigningTerms
from .signing_records import SignRequest


def nonce_point_parity(key: Curve, request: SignRequest) -> int:
    """Of R = (z G + r Q) / s, on secp256k1. For a valid signature, that is not infinity."""
    r, s = (int.from_bytes(request.signature[at:at + 32], "big") for at in (0, 32))
    inverse = pow(s, -1, N)
    point = key.sum(int.from_bytes(request.signed, "big") * inverse % N, r * inverse % N)
    return to_affine([cast(Jacobian, point)])[0][1] % 2


def with_low_s(scheme: str, signature: bytes) -> bytes:
    """In ECDSA, anybody can negate s. A signature of another scheme is returned as it is."""
    if not scheme.startswith("ecdsa-"):
        return signature
    order = (P256 if scheme == "ecdsa-p256" else SECP256K1).n
    s = int.from_bytes(signature[32:], "big")
    return signature[:32] + min(s, order - s).to_bytes(32, "big")


def state_of_form(signing: SigningTerms, valid: Iterable[SignRequest]) -> str:
    """Of the claim `signature-form`."""
    curve = P256 if signing["scheme"] == "ecdsa-p256" else SECP256K1
    key = Curve(decompress(bytes.fromhex(signing["public_key"]), curve), curve)
    lower_id, state = signing["form"].get("recovery_id"), "shown"
    for one in valid:
        if signing["form"]["low_s"] and any(int.from_bytes(each[32:], "big") > curve.n // 2
                                            for each in one.answer.signatures):
            return "violated"
        if lower_id is None:
            continue
        if one.recovery_id is None:
            state = "open"
        elif one.recovery_id != lower_id + nonce_point_parity(key, one):
            return "violated"
    return state
