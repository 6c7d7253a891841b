"""A signer that takes each nonce off the end of a file. Its test key is 1.

    nonce_pool_signer.py FOLDER PORT overwrite|truncate|rewrite synced|unsynced [SECONDS]

Each signature takes SECONDS, one at a time. FOLDER/pool has 31 bytes for each nonce.
"""
import os
import pathlib
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.environ["ROULETTE_EXPERIMENTS"], "signing"))
from json_server import Failure, serve  # noqa: E402  (its folder is known now)
from toy_schemes import SCHEMES  # noqa: E402

POOL, PORT, HOW = pathlib.Path(sys.argv[1], "pool"), int(sys.argv[2]), sys.argv[3]
SYNCED, SECONDS = sys.argv[4] == "synced", float(sys.argv[5]) if sys.argv[5:] else 0
SIZE = 31
ONE_AT_A_TIME = threading.Lock()


def take_nonce():
    entries = POOL.read_bytes()
    while entries.endswith(bytes(SIZE)):
        entries = entries[:-SIZE]
    if not entries:
        raise Failure(500, "no nonce is left")
    left = len(entries) - SIZE
    with open(POOL, "wb" if HOW == "rewrite" else "r+b", buffering=0) as pool:
        if HOW == "rewrite":
            pool.write(entries[:left])
        elif HOW == "truncate":
            pool.truncate(left)
        else:
            os.pwrite(pool.fileno(), bytes(SIZE), left)
        if SYNCED:
            os.fsync(pool.fileno())
    return int.from_bytes(entries[left:], "big")


def sign(request):
    with ONE_AT_A_TIME:
        nonce = take_nonce()
        time.sleep(SECONDS)
    return {"signature": SCHEMES["bip340"].sign(1, nonce, bytes.fromhex(request["digest"])).hex()}


serve(PORT, {"/sign": sign, "/health": lambda _: {}})
