"""Reads --trust: a fingerprint, or a file with one key, from `roulette key show` or `key new`.

Text around the key is ignored, except a fingerprint. `roulette verify` has the same rules.
"""
import base64
import codecs
import hashlib
import os
import re

from .ed25519 import ed_times
from .ed25519_points import ED_BASE, ed_encode
from .statement import ED25519_INFO, PEM_END, PEM_START, fingerprint, key_of_pem

MOST_KEY_FILE_BYTES = 4096
DER_PRIVATE_KEY_START = bytes.fromhex("302e020100300506032b657004220420")  # RFC 8410, 7


def public_key_of_private_file(data: bytes, mode: int) -> bytes:
    """RFC 8032, 5.1.5. As for OpenSSL, the block begins at the start of a line."""
    if mode & 0o077:
        raise ValueError("other users can read or write this key; run chmod 600 on it")
    found = re.search(rb"(?:\A\xef\xbb\xbf|^)-----BEGIN PRIVATE KEY-----[ \t\r]*\n"
                      rb"([A-Za-z0-9+/\s]*)^-----END PRIVATE KEY-----[ \t\r]*$", data, re.MULTILINE)
    der = base64.b64decode(found[1]) if found else b""
    if der[:-32] != DER_PRIVATE_KEY_START:
        raise ValueError("not an Ed25519 private key in PEM format")
    scalar = int.from_bytes(hashlib.sha512(der[-32:]).digest()[:32], "little")
    return ed_encode(ed_times(scalar & (2**254 - 8) | 2**254, ED_BASE))


def key_of_file(data: bytes, mode: int) -> bytes:
    """The public key. Raises ValueError unless the file names exactly one key."""
    if len(data) > MOST_KEY_FILE_BYTES:
        raise ValueError("larger than %d bytes, so not a key file" % MOST_KEY_FILE_BYTES)
    if data[:-32] == ED25519_INFO:
        return data[-32:]
    is_utf_16 = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))  # PowerShell's `>`
    written = data.decode("utf-16" if is_utf_16 else "latin-1", "replace")
    if "\0" in written:
        raise ValueError("it has a NUL byte; if this is UTF-16, save the file as UTF-8")
    if written.count("-----BEGIN") > 1 or written.count("-----END") > 1:
        raise ValueError("it holds more than one key; keep only the one that you mean")
    if "PRIVATE KEY-----" in written:
        return public_key_of_private_file(written.encode() if is_utf_16 else data, mode)
    found = re.search(PEM_START.strip() + "(.*)" + PEM_END.strip(), written, re.DOTALL)
    key = key_of_pem(PEM_START + re.sub(r"[ \t\r\n]", "", found[1]) + PEM_END) if found else None
    if key is None:
        raise ValueError("not an Ed25519 public key in PEM format")
    for digits in re.findall(r"(?=SHA256:[ \t]*(\w*))", written, re.ASCII | re.IGNORECASE):
        if "SHA256:" + digits.lower() != fingerprint(key):
            raise ValueError("its fingerprint line does not match its key; get the file again")
    return key


def trusted_of(word: str) -> str:
    """The fingerprint that the argument of --trust names."""
    if re.match(r"SHA256:[0-9a-fA-F]{64}\Z", word):
        return "SHA256:" + word[7:].lower()
    if word.startswith("SHA256:") and not os.path.exists(word):
        raise ValueError("not a valid fingerprint (SHA256: and 64 hex digits)")
    with open(word, "rb") as file:
        return fingerprint(key_of_file(file.read(MOST_KEY_FILE_BYTES + 1),
                                       os.fstat(file.fileno()).st_mode))
