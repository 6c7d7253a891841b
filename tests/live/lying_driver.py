"""The Ethereum driver, which misbehaves after its first answers: lying_driver.py LIE ARGUMENT..."""
import itertools
import pathlib
import sys
import threading

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "docs/examples/drivers"))
import ethereum_driver  # noqa: E402

HONEST_ANSWERS = 6
LIE, honest, count, signed = sys.argv.pop(1), ethereum_driver.sign, itertools.count(), []


def sign(options, request):
    if "message_hex" in request["args"]:
        return {"outcome": "refused", "error": "this reveals the digests of later requests"}
    if next(count) < HONEST_ANSWERS:
        signed.append(honest(options, request))
        return signed[-1]
    if LIE == "hangs":
        threading.Event().wait()
    if LIE == "other-slot":
        request["args"]["slot"] += 1000
        return honest(options, request)
    return signed[0]


ethereum_driver.sign = sign
ethereum_driver.main()
