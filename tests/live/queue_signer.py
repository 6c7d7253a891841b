"""A toy signer with a queue and child keys: queue_signer.py PORT SCHEME MODE.

MODE is correct, drops (its fifth job), limited (to 4 jobs a second) or repeats (a nonce).
"""
import hmac
import pathlib
import secrets
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "chaos/experiments/signing"))
from json_server import Failure, Json, serve  # noqa: E402
from toy_schemes import SCHEMES  # noqa: E402

# The master key of BIP 32's first test vector.
XPUB = ("xpub661MyMwAqRbcFtXgS5sYJABqqG9YLmC4Q1Rdap9gSE8NqtwybGhePY2gZ29ESFjqJoCu1Rupje8YtGqsefD265"
        "TMg7usUDFdp6W1EGMcet8")
MASTER = hmac.digest(b"Bitcoin seed", bytes(range(16)), "sha512")
CURVE = SCHEMES["ecdsa-secp256k1"]


def key_at(path: str) -> int:
    key, code = int.from_bytes(MASTER[:32], "big"), MASTER[32:]
    for step in path.split("/")[1:]:
        both = hmac.digest(code, CURVE.public_key(key) + int(step).to_bytes(4, "big"), "sha512")
        key, code = (key + int.from_bytes(both[:32], "big")) % CURVE.order, both[32:]
    return key


def main() -> None:
    port, scheme, mode = sys.argv[1:]
    jobs: dict[str, tuple[float, str]] = {}

    def accept(request: Json) -> Json:
        now = time.monotonic()
        if mode == "limited" and sum(at > now - 1 for at, _ in list(jobs.values())) >= 4:
            raise Failure(429, "slow down")
        nonce = 7 if mode == "repeats" else 1 + secrets.randbelow(CURVE.order - 1)
        digest = bytes.fromhex(request["digest"])
        made = SCHEMES[scheme].sign(key_at(request["path"]), nonce, digest)
        jobs[request["id"]] = (now, "" if mode == "drops" and len(jobs) == 4 else made.hex())
        return {"job": request["id"]}

    def status(request: Json) -> Json:
        accepted, signature = jobs[request["job"]]
        if not signature or time.monotonic() < accepted + 0.1:
            return {"state": "queued"}
        return {"state": "signed", "signature": signature}
    serve(int(port), {"/jobs": accept, "/status": status, "/health": lambda _: {}})


if __name__ == "__main__":
    main()
