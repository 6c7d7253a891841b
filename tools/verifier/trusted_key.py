"""Reads --trust: a fingerprint, or a file with one public key, as `roulette key show` writes it.

Text around the key is ignored, except a fingerprint. `roulette verify` has the same rules.
"""
import codecs
import os
import re

from .statement import PEM_END, PEM_START, fingerprint, key_of_pem

MOST_KEY_FILE_BYTES = 4096
DER_KEY_START = bytes.fromhex("302a300506032b6570032100")  # RFC 8410, 4


def key_of_file(data: bytes) -> bytes:
    """Raises ValueError unless the file names exactly one key."""
    if len(data) > MOST_KEY_FILE_BYTES:
        raise ValueError("larger than %d bytes, so not a key file" % MOST_KEY_FILE_BYTES)
    if data[:-32] == DER_KEY_START:
        return data[-32:]
    is_utf_16 = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))  # PowerShell's `>`
    written = data.decode("utf-16" if is_utf_16 else "latin-1", "replace")
    if "\0" in written:
        raise ValueError("it has a NUL byte; if this is UTF-16, save the file as UTF-8")
    if written.count("-----BEGIN") > 1 or written.count("-----END") > 1:
        raise ValueError("it holds more than one key; keep only the one that you mean")
    if "PRIVATE KEY-----" in written:
        raise ValueError("it holds a private key; use the output of `roulette key show`")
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
        return fingerprint(key_of_file(file.read(MOST_KEY_FILE_BYTES + 1)))
