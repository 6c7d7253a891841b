"""The damage that a subject's own output shows. Nothing here reads the run's records or verdict.

  DAMAGE: TEXT                the subject knows that its flaw did harm
  SIGNED KIND VALUE DIGEST    a nonce or a slot; with two digests it is damage
  ORDER accepted ID ADDRESS   a payout service cannot tell what it has forgotten, so its orders
  ORDER failed ID             are compared with the coins and the mempool of its node
  ORDER refunded ID           damage if the order was paid
  ORDER overdrew ID           the same: it was accepted beyond its customer's balance
"""
import base64
import collections
import dataclasses
import functools
import http.client
import json
import pathlib
import re
import subprocess
import time
from collections.abc import Callable, Iterator
from typing import Any

NODE_TIMEOUT_S, NODE_POLL_S = 60, 0.2


@dataclasses.dataclass(frozen=True)
class Damage:
    text: str
    invariant: str = ""  # only of damage to orders


@dataclasses.dataclass(frozen=True)
class Payments:
    """To one address. A node that starts also puts its wallet's lost payments into its mempool."""
    mined: int
    unmined: int = 0


def logged_damage(log: str) -> Iterator[Damage]:
    yield from map(Damage, re.findall(r"\bDAMAGE: (.+)", log))
    digests = collections.defaultdict(set)
    for used, digest in re.findall(r"\bSIGNED (\w+ \w+) (\w{64})$", log, re.MULTILINE):
        digests[used].add(digest)
    yield from (Damage(f"{used} signed {len(signed)} digests")
                for used, signed in digests.items() if len(signed) > 1)


def accepted_orders(log: str) -> dict[str, str]:
    """Their addresses, by id."""
    return dict(re.findall(r"\bORDER accepted (\S+) (\w+)$", log, re.MULTILINE))


def order_damage(log: str, payments: dict[str, Payments]) -> Iterator[Damage]:
    failed = set(re.findall(r"\bORDER failed (\S+)$", log, re.MULTILINE))
    booked = set(re.findall(r"\bORDER (refunded|overdrew) (\S+)$", log, re.MULTILINE))
    for order, address in accepted_orders(log).items():
        paid = payments[address].mined + payments[address].unmined
        if paid > 1:
            yield Damage(f"order {order} was paid {paid} times", "no-duplicate-payment")
        if paid > 0 and order in failed:
            yield Damage(f"order {order} was paid, and reported as failed",
                         "answers-match-payments")
        for what, claim in (("refunded", "balances-match"), ("overdrew", "no-overdraft")):
            if paid > 0 and (what, order) in booked:
                yield Damage(f"order {order} was paid, and the service logged `{what}`", claim)
        if payments[address].mined == 0 and order not in failed:
            yield Damage(f"order {order} was accepted, and not paid", "no-lost-withdrawal")


def call(folder: pathlib.Path, port: int, method: str, *parameters: object) -> Any:
    secret = base64.b64encode((folder / "regtest/.cookie").read_bytes().strip()).decode()
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=NODE_TIMEOUT_S)
    try:
        connection.request("POST", "/", json.dumps({"method": method, "params": parameters}),
                           {"Authorization": "Basic " + secret})
        answer = json.load(connection.getresponse())
    except (ValueError, http.client.HTTPException) as problem:
        raise OSError(f"the node gave no answer to {method}: {problem!r}") from problem
    finally:
        connection.close()
    if answer.get("error"):
        raise OSError(f"the node refused {method}: {answer['error']}")
    return answer["result"]


def wait_for_mempool(node: subprocess.Popen[bytes], ask: Callable[..., Any]) -> None:
    deadline = time.monotonic() + NODE_TIMEOUT_S
    while True:
        try:
            if ask("getmempoolinfo")["loaded"]:
                return
            raise OSError("the node has not loaded its mempool")
        except OSError:
            if node.poll() is not None or time.monotonic() > deadline:
                raise
        time.sleep(NODE_POLL_S)


def count_payments(roulette: str, folder: pathlib.Path, port: int,
                   addresses: list[str]) -> dict[str, Payments]:
    """Starts the node again. Nobody spends from an order's address, so each payment is a coin."""
    ask = functools.partial(call, folder, port)
    with subprocess.Popen([roulette, "node", str(folder), f"--port={port}"],
                          stdin=subprocess.DEVNULL) as node:
        try:
            wait_for_mempool(node, ask)
            scan = ask("scantxoutset", "start", [f"addr({address})" for address in addresses])
            mined = collections.Counter(coin["scriptPubKey"] for coin in scan["unspents"])
            unmined = collections.Counter(
                output["scriptPubKey"]["hex"] for txid in ask("getrawmempool")
                for output in ask("getrawtransaction", txid, True)["vout"])
            scripts = {one: ask("validateaddress", one)["scriptPubKey"] for one in addresses}
            return {address: Payments(mined[script], unmined[script])
                    for address, script in scripts.items()}
        finally:
            node.terminate()
