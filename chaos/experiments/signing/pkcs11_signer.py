#!/usr/bin/env python3
"""A single signer whose ECDSA key (secp256k1) is in a SoftHSM token, used through PKCS#11.

This is a test subject: at its first start it creates the token and imports a publicly known key,
so that an experiment file can name that key. The calls are those of PKCS#11 version 2.40.

  POST /sign {"digest": HEX}   200 {"signature": HEX}
  GET /health                  200 {"ready": true}
"""
import argparse
import ctypes
import hashlib
import os
import pathlib
import subprocess
import threading
from ctypes import byref, c_ulong

from json_server import Failure, Json, serve

PIN = "1234"
TEST_KEY = hashlib.sha256(b"public SoftHSM test key").digest()
SECP256K1_OID = bytes.fromhex("06052b8104000a")
CKF_RW_SERIAL_SESSION, CKU_USER, CKO_PRIVATE_KEY, CKK_EC, CKM_ECDSA = 6, 1, 3, 3, 0x1041
CKA_CLASS, CKA_TOKEN, CKA_VALUE, CKA_KEY_TYPE, CKA_SIGN, CKA_EC_PARAMS = (
    0, 1, 0x11, 0x100, 0x108, 0x180)


class Attribute(ctypes.Structure):
    """CK_ATTRIBUTE. CK_MECHANISM has the same layout."""
    _fields_ = [("type", c_ulong), ("value", ctypes.c_char_p), ("length", c_ulong)]


def template(values: dict[int, bytes]) -> tuple[ctypes.Array[Attribute], c_ulong]:
    attributes = (Attribute(kind, value, len(value)) for kind, value in values.items())
    return (Attribute * len(values))(*attributes), c_ulong(len(values))


def use_token_in(folder: pathlib.Path) -> None:
    tokens, config = folder.resolve() / "tokens", folder / "softhsm2.conf"
    tokens.mkdir(parents=True, exist_ok=True)
    config.write_text(f"directories.tokendir = {tokens}\n", encoding="utf-8")
    os.environ["SOFTHSM2_CONF"] = str(config)
    if not any(tokens.iterdir()):
        subprocess.run(["softhsm2-util", "--init-token", "--free", "--label", "test",
                        "--pin", PIN, "--so-pin", PIN], check=True)


class Token:
    def __init__(self, module: str) -> None:
        self.library, self.lock = ctypes.CDLL(module), threading.Lock()
        self.session, self.key = c_ulong(), c_ulong()
        slots, found = (c_ulong * 8)(), c_ulong()
        self.call("C_Initialize", None)
        self.call("C_GetSlotList", True, slots, byref(c_ulong(len(slots))))
        self.call("C_OpenSession", c_ulong(slots[0]), c_ulong(CKF_RW_SERIAL_SESSION), None, None,
                  byref(self.session))
        self.call("C_Login", self.session, c_ulong(CKU_USER), PIN.encode(), c_ulong(len(PIN)))
        private_key = {CKA_CLASS: bytes(c_ulong(CKO_PRIVATE_KEY))}
        self.call("C_FindObjectsInit", self.session, *template(private_key))
        self.call("C_FindObjects", self.session, byref(self.key), c_ulong(1), byref(found))
        self.call("C_FindObjectsFinal", self.session)
        if found.value == 0:
            self.call("C_CreateObject", self.session, *template({
                **private_key, CKA_KEY_TYPE: bytes(c_ulong(CKK_EC)), CKA_TOKEN: b"\1",
                CKA_SIGN: b"\1", CKA_EC_PARAMS: SECP256K1_OID, CKA_VALUE: TEST_KEY}),
                byref(self.key))

    def call(self, function: str, *arguments: object) -> None:
        if code := getattr(self.library, function)(*arguments):
            raise Failure(503, f"{function} returned {code:#x}")

    def sign(self, request: Json) -> Json:
        digest, signature = bytes.fromhex(request["digest"]), ctypes.create_string_buffer(64)
        with self.lock:
            self.call("C_SignInit", self.session, byref(Attribute(CKM_ECDSA)), self.key)
            self.call("C_Sign", self.session, digest, c_ulong(len(digest)), signature,
                      byref(c_ulong(len(signature))))
        return {"signature": signature.raw.hex()}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--port", type=int, required=True)
    parser.add_argument("--data", type=pathlib.Path, required=True, help="the token's folder")
    parser.add_argument("--module", default="/usr/lib/softhsm/libsofthsm2.so")
    given = parser.parse_args()
    use_token_in(given.data)
    serve(given.port, {"/sign": Token(given.module).sign, "/health": lambda _: {"ready": True}})


if __name__ == "__main__":
    main()
