"""The payments on an EVM chain, read from anvil itself and not through the chain driver."""
import collections
import functools
import http.client
import json
import subprocess
import time
from collections.abc import Callable
from typing import Any

from .damage import NODE_POLL_S, NODE_TIMEOUT_S, Payments
from .pairs import ROOT


def call(port: int, method: str, *parameters: object) -> Any:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=NODE_TIMEOUT_S)
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters})
    try:
        connection.request("POST", "/", body, {"Content-Type": "application/json"})
        return json.load(connection.getresponse())["result"]
    except (ValueError, KeyError, http.client.HTTPException) as problem:
        raise OSError(f"anvil gave no result for {method}: {problem!r}") from problem
    finally:
        connection.close()


def height_once_up(node: subprocess.Popen[bytes], port: int) -> int:
    deadline = time.monotonic() + NODE_TIMEOUT_S
    while True:
        try:
            return int(call(port, "eth_blockNumber"), 16)
        except OSError:
            if node.poll() is not None or time.monotonic() > deadline:
                raise
        time.sleep(NODE_POLL_S)


def payments_to(ask: Callable[..., Any], height: int, addresses: list[str]) -> dict[str, Payments]:
    """Each payment is one transaction. One that was reverted has paid nothing."""
    mined = collections.Counter(
        tx["to"] for number in range(height + 1)
        for tx in ask("eth_getBlockByNumber", hex(number), True)["transactions"]
        if int(ask("eth_getTransactionReceipt", tx["hash"])["status"], 16) == 1)
    return {address: Payments(mined[address]) for address in addresses}


def count_payments(state: str, port: int, addresses: list[str]) -> dict[str, Payments]:
    """Starts anvil again with the chain that it has saved.

    anvil does not save its pool, so a payment that was still waiting is not counted.
    """
    command = [str(ROOT / "tests/known_bugs/anvil.sh"), f"--port={port}", f"--load-state={state}"]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL) as node:
        try:
            return payments_to(functools.partial(call, port), height_once_up(node, port), addresses)
        finally:
            node.terminate()
