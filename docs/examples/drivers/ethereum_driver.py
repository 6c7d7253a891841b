#!/usr/bin/env python3
"""A driver for a signer with Ethereum's JSON-RPC methods `eth_signTransaction` and `eth_sign`.

  ethereum_driver.py URL ADDRESS [--personal] [--chain-id ID] [--refused TEXT]

Each request is an EIP-1559 transaction of no value from ADDRESS to itself, on a development chain.
Its data is the test digest, and its nonce is the slot, or 0. Nothing is broadcast. With --personal,
it is a prefixed message (EIP-191) instead. Use `hash: keccak256`.
"""
import argparse
import http.client
import json
import sys
import threading
import urllib.parse
from typing import Any

Json = dict[str, Any]
DEVELOPMENT_CHAINS = (1337, 31337)
STRING, LIST = 0x80, 0xC0  # the first bytes of RLP's two kinds of item
PRINTING = threading.Lock()


class RpcError(Exception):
    """The signer answered with an error."""


def call(url: str, timeout_s: float, method: str, *params: object) -> Any:
    address = urllib.parse.urlsplit(url)
    kind = http.client.HTTPSConnection if address.scheme == "https" else http.client.HTTPConnection
    connection = kind(address.netloc, timeout=timeout_s)
    try:
        connection.request("POST", address.path or "/",
                           json.dumps({"jsonrpc": "2.0", "id": 1, "method": method,
                                       "params": params}), {"Content-Type": "application/json"})
        answer = json.load(connection.getresponse())
    finally:
        connection.close()
    if answer.get("error"):
        raise RpcError(answer["error"]["message"])
    return answer["result"]


def rlp_item(kind: int, content: bytes) -> bytes:
    size = len(content)
    if kind == STRING and size == 1 and content[0] < STRING:
        return content
    if size < 56:
        return bytes([kind + size]) + content
    digits = big_endian(size)
    return bytes([kind + 55 + len(digits)]) + digits + content


def big_endian(number: int) -> bytes:
    return number.to_bytes((number.bit_length() + 7) // 8, "big")


def rlp_split(data: bytes) -> list[tuple[int, bytes]]:
    """The kind and content of each item."""
    items = []
    while data:
        kind = LIST if data[0] >= LIST else STRING
        start, size = (0, 1) if data[0] < STRING else (1, data[0] - kind)
        if size > 55:
            start += size - 55
            size = int.from_bytes(data[1:start], "big")
        items.append((kind, data[start:start + size]))
        data = data[start + size:]
    return items


def split_transaction(raw: bytes) -> Json:
    """The bytes that were signed, and the signature. The signer may have changed fields."""
    type_byte = raw[:1] if raw[0] < STRING else b""  # EIP-2718
    *fields, (_, v), (_, r), (_, s) = rlp_split(rlp_split(raw[len(type_byte):])[0][1])
    recovery_id = int.from_bytes(v, "big")
    if not type_byte and recovery_id >= 35:  # EIP-155
        fields += [(STRING, big_endian((recovery_id - 35) // 2)), (STRING, b""), (STRING, b"")]
    unsigned = type_byte + rlp_item(LIST, b"".join(rlp_item(*field) for field in fields))
    return {"message_hex": unsigned.hex(),
            "signature": {"r": r.rjust(32, b"\0").hex(), "s": s.rjust(32, b"\0").hex(),
                          "v": recovery_id}}


def sign_transaction(options: argparse.Namespace, args: Json, timeout_s: float) -> Json:
    signed = call(options.url, timeout_s, "eth_signTransaction", {
        "from": options.address, "to": options.address, "value": "0x0", "gas": hex(30_000),
        "maxFeePerGas": hex(10 ** 9), "maxPriorityFeePerGas": "0x1",
        "chainId": hex(options.chain_id), "nonce": hex(args.get("slot", 0)),
        "data": "0x" + args["digest_hex"]})
    raw = signed["raw"] if isinstance(signed, dict) else signed  # geth returns an object
    return split_transaction(bytes.fromhex(raw[2:]))


def sign_personal(options: argparse.Namespace, args: Json, timeout_s: float) -> Json:
    text = f"Test message {args['digest_hex']} slot {args.get('slot', 0)}".encode()
    signature = call(options.url, timeout_s, "eth_sign", options.address, "0x" + text.hex())
    return {"message_hex": (b"\x19Ethereum Signed Message:\n%d%s" % (len(text), text)).hex(),
            "signature": signature}


def sign(options: argparse.Namespace, request: Json) -> Json:
    if request["op"] != "sign_message":
        return {"outcome": "refused", "error": "this driver needs `real_messages` in the file"}
    ask = sign_personal if options.personal else sign_transaction
    try:
        return {"outcome": "ok",
                "result": ask(options, request["args"], request["timeout_ms"] / 1000)}
    except RpcError as problem:
        is_refusal = any(text in str(problem) for text in options.refused)
        return {"outcome": "refused" if is_refusal else "unknown", "error": str(problem)}
    except (OSError, ValueError, LookupError, TypeError, http.client.HTTPException) as problem:
        return {"outcome": "unknown", "error": repr(problem)}


def answer(options: argparse.Namespace, request: Json) -> None:
    line = json.dumps({"id": request["id"], **sign(options, request)})
    with PRINTING:
        print(line, flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description="Ask an Ethereum signer for signatures.")
    parser.add_argument("url", help="the signer's JSON-RPC endpoint")
    parser.add_argument("address", help="the account of the test key")
    parser.add_argument("--personal", action="store_true", help="sign prefixed messages")
    parser.add_argument("--chain-id", type=int, choices=DEVELOPMENT_CHAINS, default=31337,
                        help="the development chain of the transactions (default: 31337)")
    parser.add_argument("--refused", action="append", default=[], metavar="TEXT",
                        help="an error with this text is a final refusal")
    options = parser.parse_args()
    print(json.dumps({"protocol": "roulette-driver", "version": 1}), flush=True)
    for line in sys.stdin:
        threading.Thread(target=answer, args=(options, json.loads(line)), daemon=True).start()


if __name__ == "__main__":
    main()
