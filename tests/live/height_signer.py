"""A signer that keeps its highest slot in the file `height`, as a validator does.

  height_signer.py PORT PRIVATE_KEY

It exits if it cannot write its log. While the file `reply` exists, it answers with that instead.
"""
import json
import os
import pathlib
import sys
import threading

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "chaos/experiments/signing"))
from json_server import Failure, serve  # noqa: E402
from toy_schemes import SCHEMES  # noqa: E402

SCHEME = SCHEMES["ecdsa-p256"]
HEIGHT, REPLY = pathlib.Path("height"), pathlib.Path("reply")
LOCK = threading.Lock()


def sign(request):
    if REPLY.exists():
        return json.loads(REPLY.read_text())
    with LOCK:
        try:
            print(" " * 4096, flush=True)
        except OSError:
            os._exit(1)
        if request["slot"] <= int(HEIGHT.read_text()):
            raise Failure(409, "height regression")
        HEIGHT.write_text(str(request["slot"]))
    nonce, digest = int.from_bytes(os.urandom(31), "big"), bytes.fromhex(request["digest"])
    return {"signature": SCHEME.sign(int(sys.argv[2]), nonce, digest).hex()}


if __name__ == "__main__":
    serve(int(sys.argv[1]), {"/sign": sign, "/health": lambda _: {}})
