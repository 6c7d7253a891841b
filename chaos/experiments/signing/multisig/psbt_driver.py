#!/usr/bin/env python3
"""A driver for a P2WSH `sortedmulti` multisig whose members are wallets of bitcoind.

  psbt_driver.py --threshold T --key HEX... --wallet URL COOKIE_FILE...

Each request is a PSBT (BIP 174) with the test digest in an OP_RETURN output. It spends a coin that
does not exist, so no chain accepts it. All wallets are asked at once, and the first T signatures
are returned with the bytes that BIP 143 hashes. Use `hash: sha256d`. For a signer other than
bitcoind, replace process_psbt().
"""
import argparse
import base64
import hashlib
import http.client
import io
import json
import pathlib
import queue
import struct
import sys
import threading
import urllib.parse
from typing import Any, Union

Json = dict[str, Any]
COIN_SAT, FEE_SAT = 100_000, 1_000
VERSION, LOCK_TIME, SEQUENCE, SIGHASH_ALL = (struct.pack("<I", n) for n in (2, 0, 0xFFFFFFFD, 1))
PARTIAL_SIGNATURE = 0x02  # the type of a key in a PSBT's input
PRINTING = threading.Lock()


def sha256(data: bytes) -> bytes:
    return hashlib.sha256(data).digest()


def sized(data: bytes) -> bytes:
    size = len(data)
    return (bytes([size]) if size < 0xFD else b"\xfd" + struct.pack("<H", size)) + data


def read_sized(stream: io.BytesIO) -> bytes:
    size = stream.read(1)[0]
    if size >= 0xFD:
        size = int.from_bytes(stream.read(2 ** (size - 0xFC)), "little")
    return stream.read(size)


def multisig_script(threshold: int, keys: list[str]) -> bytes:
    pushes = b"".join(sized(key) for key in sorted(map(bytes.fromhex, keys)))
    return bytes([0x50 + threshold]) + pushes + bytes([0x50 + len(keys), 0xAE])


class Spend:
    """The same for every attempt of a request."""

    def __init__(self, script: bytes, digest: bytes) -> None:
        self.script, self.own_output = script, sized(b"\x00\x20" + sha256(script))
        self.outpoint = sha256(b"no such transaction" + digest) + bytes(4)
        self.outputs = (struct.pack("<Q", COIN_SAT - FEE_SAT) + self.own_output +
                        bytes(8) + sized(b"\x6a" + sized(digest)))

    def psbt(self) -> bytes:
        unsigned = (VERSION + b"\x01" + self.outpoint + b"\x00" + SEQUENCE +
                    b"\x02" + self.outputs + LOCK_TIME)
        coin = struct.pack("<Q", COIN_SAT) + self.own_output
        return (b"psbt\xff" + sized(b"\x00") + sized(unsigned) + b"\x00" +
                sized(b"\x01") + sized(coin) + sized(b"\x05") + sized(self.script) + b"\x00" +
                b"\x00\x00")  # the two outputs have no fields

    def signed_bytes(self) -> bytes:
        return (VERSION + sha256(sha256(self.outpoint)) + sha256(sha256(SEQUENCE)) +
                self.outpoint + sized(self.script) + struct.pack("<Q", COIN_SAT) + SEQUENCE +
                sha256(sha256(self.outputs)) + LOCK_TIME + SIGHASH_ALL)


def partial_signatures(psbt: bytes) -> dict[bytes, bytes]:
    """Of the first input, by public key."""
    stream = io.BytesIO(psbt[5:])
    while read_sized(stream):  # the global fields
        read_sized(stream)
    fields = {}
    while key := read_sized(stream):
        fields[key] = read_sized(stream)
    return {key[1:]: value for key, value in fields.items() if key[0] == PARTIAL_SIGNATURE}


def process_psbt(url: str, cookie_file: str, psbt: bytes, timeout_s: float) -> bytes:
    """The cookie is read each time, because bitcoind makes a new one at each start."""
    secret = base64.b64encode(pathlib.Path(cookie_file).read_bytes().strip()).decode()
    call = {"method": "walletprocesspsbt",
            "params": {"psbt": base64.b64encode(psbt).decode(), "finalize": False}}
    address = urllib.parse.urlsplit(url)
    connection = http.client.HTTPConnection(address.netloc, timeout=timeout_s)
    try:
        connection.request("POST", address.path or "/", json.dumps(call),
                           {"Authorization": "Basic " + secret})
        answer = json.load(connection.getresponse())
    finally:
        connection.close()
    if answer.get("error"):
        raise ValueError(answer["error"]["message"])
    return base64.b64decode(answer["result"]["psbt"])


def sign(options: argparse.Namespace, request: Json) -> Json:
    if request["op"] != "sign_message":
        return {"outcome": "refused", "error": "this driver needs `real_messages` in the file"}
    spend = Spend(multisig_script(options.threshold, options.key),
                  bytes.fromhex(request["args"]["digest_hex"]))
    replies: queue.Queue[Union[dict[bytes, bytes], str]] = queue.Queue()

    def ask(url: str, cookie_file: str) -> None:
        try:
            replies.put(partial_signatures(
                process_psbt(url, cookie_file, spend.psbt(), request["timeout_ms"] / 1000)))
        except (OSError, ValueError, LookupError, http.client.HTTPException) as problem:
            replies.put(str(problem))

    for wallet in options.wallet:
        threading.Thread(target=ask, args=wallet, daemon=True).start()
    signatures: dict[bytes, bytes] = {}
    problems = []
    for reply in (replies.get() for _ in options.wallet):
        if isinstance(reply, str):
            problems.append(reply)
            continue
        signatures.update(reply)
        if len(signatures) >= options.threshold:
            first, *others = (one.hex() for one in signatures.values())
            return {"outcome": "ok", "result": {
                "message_hex": spend.signed_bytes().hex(), "inner_hex": [spend.outputs.hex()],
                "signature": first, "cosignatures": others}}
    # Only a running wallet causes the first text, so it can be the file's `member_error`.
    state = "the PSBT is only partly signed" if signatures else "no wallet has signed"
    return {"outcome": "unknown", "error": "; ".join([state, *problems])}


def answer(options: argparse.Namespace, request: Json) -> None:
    line = json.dumps({"id": request["id"], **sign(options, request)})
    with PRINTING:
        print(line, flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description="Ask bitcoind's wallets to sign PSBTs.")
    parser.add_argument("--threshold", type=int, required=True, help="signatures needed")
    parser.add_argument("--key", action="append", required=True, metavar="HEX",
                        help="a member's compressed public key; repeat it for each member")
    parser.add_argument("--wallet", action="append", required=True, nargs=2,
                        metavar=("URL", "COOKIE_FILE"), help="repeat it for each member")
    options = parser.parse_args()
    if not 1 <= options.threshold <= len(options.key) <= 16:
        parser.error("give at most 16 keys, and a threshold from 1 to their number")
    if any(len(key) != 66 or key.strip("0123456789abcdefABCDEF") for key in options.key):
        parser.error("write each --key as 66 hex digits")
    if any(not url.startswith("http://") for url, _ in options.wallet):
        parser.error("write each wallet's URL as http://HOST:PORT/wallet/NAME")
    print(json.dumps({"protocol": "roulette-driver", "version": 1}), flush=True)
    for line in sys.stdin:
        threading.Thread(target=answer, args=(options, json.loads(line)), daemon=True).start()


if __name__ == "__main__":
    main()
