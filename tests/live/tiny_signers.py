"""Experiment files for small correct signers, for tests of `roulette compare`.

Run as a program, it is such a signer, or a gateway that sends every request to one active member.
"""
import json
import os
import pathlib
import sys
import threading
import time
import urllib.request

KEY = "79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798"  # of the private key 1
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "chaos/experiments/signing"))


def command(*words):
    return [sys.executable, "-B", __file__, *map(str, words)]


def part(port, *words):
    return {"command": command(port, *words), "ready": {"http": f"http://127.0.0.1:{port}/health"}}


def write_experiment(path, parts, members, port, **keys):
    signing = {"scheme": "bip340", "test_key": KEY, "quorum": {"parts": members, "threshold": 1},
               "request": {"url": f"http://127.0.0.1:{port}/sign", "timeout_ms": 20000,
                           "body": {"digest": "{digest_hex}"}},
               "objectives": {"outage_ms": 30000}}
    path.write_text(json.dumps({"title": path.stem, "parts": parts, "signing": signing, **keys}))


class Gateway:
    """When the active member fails, the next takes over once a lease has ended."""

    def __init__(self, lease_s, ports):
        self.lease_s, self.ports, self.active, self.lock = lease_s, ports, 0, threading.Lock()

    def sign(self, request):
        while True:
            with self.lock:
                active = self.active
            url = f"http://127.0.0.1:{self.ports[active % len(self.ports)]}/sign"
            try:
                with urllib.request.urlopen(url, json.dumps(request).encode(), 20) as response:
                    return json.load(response)
            except (OSError, ValueError):
                with self.lock:
                    if self.active == active:
                        time.sleep(self.lease_s)
                        self.active += 1


def main(port, pause_s=0, *members):
    """With members, the pause is the lease. Without, a request that comes sooner gets a 429."""
    from json_server import Failure, serve
    from toy_schemes import SCHEMES

    free_at = 0

    def sign(request):
        nonlocal free_at
        if float(pause_s) and time.monotonic() < free_at:
            raise Failure(429, "too many requests")
        free_at = time.monotonic() + float(pause_s)
        nonce, digest = int(os.urandom(31).hex(), 16), bytes.fromhex(request["digest"])
        return {"signature": SCHEMES["bip340"].sign(1, nonce, digest).hex()}

    serve(int(port), {"/sign": Gateway(float(pause_s), members).sign if members else sign,
                      "/health": lambda _: {}})


if __name__ == "__main__":
    main(*sys.argv[1:])
