"""Verifies the operator's signature over the manifest and the results."""
import base64
import json
from typing import List, Optional, Tuple, Union

from .archive import Archive, from_json, pretty
from .ed25519 import ed25519_verify
from .formats import CEREMONIES
from .hashes import sha256
from .manifest import ENVELOPE, MANIFEST, PUBLIC_KEY, TIME_STAMP
from .record_fields import Record
from .report import Report
from .time_stamps import is_time_stamp_of

PEM_START = "-----BEGIN PUBLIC KEY-----\n"
PEM_END = "\n-----END PUBLIC KEY-----\n"
ED25519_INFO = bytes.fromhex("302a300506032b6570032100")  # RFC 8410, SubjectPublicKeyInfo
PAYLOAD_TYPE = "application/vnd.in-toto+json"


def key_of_pem(text: str) -> Optional[bytes]:
    """The 32 bytes of an Ed25519 public key in the one spelling that OpenSSL gives it; None."""
    if not text.startswith(PEM_START) or not text.endswith(PEM_END):
        return None
    inside = text[len(PEM_START):-len(PEM_END)]
    try:
        der = base64.b64decode(inside, validate=True)
    except ValueError:
        return None
    if der[:12] != ED25519_INFO or len(der) != 44 or base64.b64encode(der).decode() != inside:
        return None
    return der[12:]


def fingerprint(key: bytes) -> str:
    return "SHA256:" + sha256(key).hex()


def statement_of(archive: Archive, verdict: Record) -> Record:
    """What has to be stated about this manifest and these results."""
    def named(*statuses: str) -> List[str]:
        return [one["id"] for one in verdict["invariants"] if one["status"] in statuses]
    words = {"pass": "PASSED", "fail": "FAILED", "inconclusive": "WARNED"}
    tested = CEREMONIES if CEREMONIES in archive.files else "experiment.yaml"
    return {"_type": "https://in-toto.io/Statement/v1",
            "subject": [{"name": archive.run + "/" + MANIFEST,
                         "digest": {"sha256": archive.sha256(MANIFEST)}}],
            "predicateType": "https://in-toto.io/attestation/test-result/v0.1",
            "predicate": {"result": words[verdict["verdict"]],
                          "configuration": [{"name": archive.run + "/" + tested, "digest": {
                              "sha256": archive.sha256(tested)}}],
                          "passedTests": named("pass"),
                          "warnedTests": named("not-exercised", "inconclusive"),
                          "failedTests": named("fail")}}


def check_statement(archive: Archive, report: Report, payload: bytes, verdict: Record) -> None:
    try:
        given, due = from_json(payload), statement_of(archive, verdict)
        for what, given_part, due_part in (
                ("another manifest", given["subject"], due["subject"]),
                ("another experiment", given["predicate"]["configuration"],
                 due["predicate"]["configuration"]),
                ("other results than verdict.json", given["predicate"], due["predicate"])):
            if given_part != due_part:
                return report.find("%s: it states %s" % (ENVELOPE, what))
        if payload != pretty(due).encode():
            report.find(ENVELOPE + ": its statement is not in the tool's canonical format")
    except (ValueError, KeyError, TypeError):
        report.find(ENVELOPE + ": its statement or verdict.json cannot be read")
    return None


def open_envelope(text: bytes) -> Union[str, Tuple[bytes, List[Tuple[str, bytes]]]]:
    """(payload, [(key id, signature)]) of the one spelling of an envelope; else what is wrong."""
    try:
        given = from_json(text)
        payload = base64.b64decode(given["payload"], validate=True)
        signatures = [(one["keyid"], base64.b64decode(one["sig"], validate=True))
                      for one in given["signatures"]]
        made = {"payload": base64.b64encode(payload).decode(), "payloadType": PAYLOAD_TYPE,
                "signatures": [{"keyid": keyid, "sig": base64.b64encode(raw).decode()}
                               for keyid, raw in signatures]}
        spelling = json.dumps(made, separators=(",", ":"), sort_keys=True).encode() + b"\n"
    except (ValueError, KeyError, TypeError, RecursionError):
        return "not a DSSE envelope"
    if text != spelling:
        return "not a DSSE envelope in canonical form"
    return payload, signatures


def pre_authentication(payload: bytes) -> bytes:
    return b"DSSEv1 %d %s %d %s" % (len(PAYLOAD_TYPE), PAYLOAD_TYPE.encode(), len(payload), payload)


def check_envelope(archive: Archive, report: Report, verdict: Record,
                   trusted: Optional[str]) -> Optional[str]:
    """The fingerprint of the key that signed; None."""
    opened = open_envelope(archive.read(ENVELOPE))
    if isinstance(opened, str):
        report.find("%s: %s" % (ENVELOPE, opened))
        return None
    payload, signatures = opened
    check_statement(archive, report, payload, verdict)
    key = key_of_pem(archive.read(PUBLIC_KEY).decode("latin-1"))
    if key is None:
        report.find(PUBLIC_KEY + ": not an Ed25519 public key in OpenSSL's PEM format")
        return None
    if len(signatures) != 1 or signatures[0][0] != fingerprint(key) or \
            not ed25519_verify(key, pre_authentication(payload), signatures[0][1]):
        report.find("%s: not validly signed by %s" % (ENVELOPE, PUBLIC_KEY))
        return None
    if trusted and trusted != fingerprint(key):
        report.find("%s: signed by %s, but the trusted key is "
                    "%s" % (ENVELOPE, fingerprint(key), trusted))
    return fingerprint(key)


def check_time_stamp(archive: Archive, report: Report) -> None:
    """That it is of this envelope; by whom, and so when, needs the authority's own format."""
    if TIME_STAMP not in archive.files:
        return None
    envelope, stamp = archive.read(ENVELOPE), archive.read(TIME_STAMP)
    if not is_time_stamp_of(stamp, envelope):
        return report.find("%s: not a time stamp of %s" % (TIME_STAMP, ENVELOPE))
    return report.unchecked.append(TIME_STAMP + ": its signer and its time")
