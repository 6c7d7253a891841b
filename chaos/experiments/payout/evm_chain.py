#!/usr/bin/env python3
"""A chain driver for EVM chains on anvil: payments in ether, or with --erc20 in one ERC-20 token.

docs/guides/other-chains.md has the protocol. This file needs only Python 3.10, so its hash in a
verdict covers all of the driver.

Invariant: before any other call, `open` has found a local development chain: anvil on a loopback
address, with a development chain id, that is not a fork. The driver has no key and signs nothing.
"""
import argparse
import hashlib
import http.client
import ipaddress
import json
import re
import sys
import time
import urllib.parse
from collections.abc import Iterator
from typing import Any

Json = dict[str, Any]

CHAIN_PROTOCOL = 1
DEVELOPMENT_CHAIN_IDS = (1337, 31337)  # a transaction for any other may be valid elsewhere
ETHER_DECIMALS = 18
TRANSFER_TOPIC = "0xddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef"  # ERC-20
BALANCE_OF, DECIMALS = "0x70a08231", "0x313ce567"
MOVES_ETHER = ("CALL", "CREATE", "CREATE2", "SELFDESTRUCT")  # a DELEGATECALL only repeats a value
CALL_TRACER = {"tracer": "callTracer", "tracerConfig": {"withLog": True}}


class Refused(Exception):
    """It has not happened, and asking again will not help."""


class NodeError(Exception):
    """The node answered with an error."""


def address_in(text: str) -> str:
    if not re.fullmatch(r"0x[0-9a-fA-F]{40}", text):
        raise Refused(f"{text[:50]!r} is not an address: write 0x and 40 hexadecimal digits")
    return text.lower()


def is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return False


class Node:
    """JSON-RPC without proxies and redirects, so no call can leave this machine."""

    def __init__(self, rpc: str) -> None:
        url = urllib.parse.urlsplit(rpc)
        host = "127.0.0.1" if url.hostname == "localhost" else url.hostname or ""
        if url.scheme != "http" or not is_loopback(host):
            raise Refused("only a local development chain is ever used: write chain.rpc as "
                          "http://127.0.0.1:PORT")
        self.connection = http.client.HTTPConnection(host, url.port)
        self.path = url.path or "/"

    def call(self, deadline: float, method: str, parameters: tuple[Any, ...]) -> Any:
        self.connection.timeout = max(deadline - time.monotonic(), 0.001)
        if self.connection.sock:
            self.connection.sock.settimeout(self.connection.timeout)
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters})
        try:
            self.connection.request("POST", self.path, body.encode(),
                                    {"Content-Type": "application/json"})
            text = self.connection.getresponse().read()
        except (OSError, http.client.HTTPException) as problem:
            self.connection.close()
            raise OSError(f"the node did not answer {method}: {problem!r}") from problem
        try:
            answer = json.loads(text)
            if answer.get("error"):
                raise NodeError(f"{method}: {answer['error']['message']}")
            return answer["result"]
        except (ValueError, LookupError, TypeError, AttributeError):
            raise NodeError(f"{method}: the answer is not JSON-RPC") from None


def effective_calls(call: Json) -> Iterator[Json]:
    """Of a trace, without those that were reverted."""
    if "error" not in call:
        yield call
        for inner in call.get("calls", []):
            yield from effective_calls(inner)


class Chain:
    """Each operation of the protocol is a method that takes its `args`."""

    def __init__(self, token: str) -> None:
        self.token = token
        self.node: Node | None = None
        self.deadline = 0.0
        self.pending_by_hash: dict[str, Json] = {}

    def ask(self, method: str, *parameters: Any) -> Any:
        if self.node is None:
            raise Refused("no chain is open")
        return self.node.call(self.deadline, method, parameters)

    def check_node(self, node: Node) -> int:
        """Returns its chain id."""
        only = "only a local development chain is ever used"
        try:
            info = node.call(self.deadline, "anvil_nodeInfo", ())
            chain_id, fork = info["environment"]["chainId"], info["forkConfig"]["forkUrl"]
        except (NodeError, LookupError, TypeError):
            raise Refused(f"the node is not anvil: {only}") from None
        if fork:
            raise Refused(f"the node is a fork of another chain: {only}")
        if chain_id not in DEVELOPMENT_CHAIN_IDS:
            raise Refused(f"the chain id is {chain_id}, not 1337 or 31337: {only}")
        if any(node.call(self.deadline, setting, ())
               for setting in ("anvil_getAutomine", "anvil_getIntervalMining")):
            raise Refused("the node mines by itself: start anvil with --no-mining")
        return int(chain_id)

    def call_token(self, data: str, block: str) -> int:
        try:
            return int(self.ask("eth_call", {"to": self.token, "data": data}, block), 16)
        except (NodeError, ValueError):
            raise Refused(f"{self.token} is not an ERC-20 token with `decimals` and `balanceOf`: "
                          "deploy it before the node counts as ready") from None

    def open(self, args: Json) -> Json:
        if args["chain_protocol"] != CHAIN_PROTOCOL:
            raise Refused(f"this driver has version {CHAIN_PROTOCOL} of the chain protocol")
        self.node, node = None, Node(args["rpc"])
        chain_id = self.check_node(node)
        self.node, self.token = node, self.token and address_in(self.token)
        return {"chain_protocol": CHAIN_PROTOCOL, "network": f"anvil-{chain_id}",
                "unit": "token-units" if self.token else "wei", "fee_unit": "wei",
                "decimals": self.call_token(DECIMALS, "latest") if self.token else ETHER_DECIMALS,
                "operations": ["evict", "reorganise"],
                "wallet": [address_in(one) for one in args["wallet"]],
                "destinations": [address_in(one) for one in args["destinations"]]}

    def addresses(self, args: Json) -> Json:
        """Nobody has a key to these."""
        return {"addresses": ["0x" + hashlib.sha256(f"{args['seed']}/{n}".encode()).hexdigest()[:40]
                              for n in range(args["count"])]}

    def tip(self, _: Json) -> Json:
        block = self.ask("eth_getBlockByNumber", "latest", False)
        return {"height": int(block["number"], 16), "hash": block["hash"][2:]}

    def balances(self, args: Json) -> Json:
        block = hex(args["height"])
        return {"balances": [str(self.call_token(BALANCE_OF + one[2:].zfill(64), block)
                                 if self.token else int(self.ask("eth_getBalance", one, block), 16))
                             for one in args["addresses"]]}

    def transfers(self, calls: list[Json], logs: list[Json]) -> list[Json]:
        """An ERC-721 transfer has the same first topic as one of ERC-20, but four of them."""
        moved = [(call["from"], call["to"], int(call.get("value", "0x0"), 16), "")
                 for call in calls if call["type"] in MOVES_ETHER and call.get("to")]
        moved += [("0x" + log["topics"][1][-40:], "0x" + log["topics"][2][-40:],
                   int(log["data"], 16), log["address"].lower()) for log in logs
                  if len(log["topics"]) == 3 and log["topics"][0] == TRANSFER_TOPIC and
                  len(log["data"]) == 66]
        return [{"from": sender.lower(), "to": to.lower(), "amount": str(amount),
                 "asset": "" if token == self.token else token or "wei"}
                for sender, to, amount, token in moved if amount]

    def mined(self, tx: Json) -> Json:
        """Only a trace shows the ether that a contract sends."""
        txid = tx["hash"]
        receipt = self.ask("eth_getTransactionReceipt", txid)
        succeeded = int(receipt["status"], 16) == 1
        calls = effective_calls(self.ask("debug_traceTransaction", txid, CALL_TRACER))
        fee = sum(int(receipt.get(used) or "0", 16) * int(receipt.get(price) or "0", 16)
                  for used, price in (("gasUsed", "effectiveGasPrice"),
                                      ("blobGasUsed", "blobGasPrice")))
        return {"txid": txid[2:], "payer": receipt["from"].lower(), "fee": str(fee),
                "transfers": self.transfers(list(calls), receipt["logs"]) if succeeded else [],
                "signatures": [{part: f"{int(tx[part], 16):064x}" for part in "rs"}],
                "raw": self.ask("eth_getRawTransactionByHash", txid)}

    def block(self, args: Json) -> Json:
        block = self.ask("eth_getBlockByNumber", hex(args["height"]), True)
        if block is None:
            raise Refused(f"the node has no block {args['height']}")
        return {"height": int(block["number"], 16), "hash": block["hash"][2:],
                "parent": block["parentHash"][2:],
                "transactions": [self.mined(tx) for tx in block["transactions"]]}

    def simulated(self, tx: Json) -> Json:
        """What a transaction would transfer if it came first in the next block."""
        call = {key: tx[key] for key in ("from", "to", "value", "input", "gas") if tx.get(key)}
        try:
            calls = list(effective_calls(self.ask("debug_traceCall", call, "latest", CALL_TRACER)))
        except NodeError:  # it could not be executed, so it would transfer nothing
            calls = []
        logs = [log for one in calls for log in one.get("logs", [])]
        return {"txid": tx["hash"][2:], "transfers": self.transfers(calls, logs),
                "raw": self.ask("eth_getRawTransactionByHash", tx["hash"])}

    def pending(self, _: Json) -> Json:
        """A queued transaction waits for one with a lower nonce."""
        pool, known = self.ask("txpool_content"), self.pending_by_hash
        self.pending_by_hash = {
            tx["hash"]: (known.get(tx["hash"]) or self.simulated(tx)) | {"blocked": blocked}
            for part, blocked in (("pending", False), ("queued", True))
            for by_nonce in pool[part].values()
            for tx in sorted(by_nonce.values(), key=lambda one: int(one["nonce"], 16))}
        return {"transactions": list(self.pending_by_hash.values())}

    def mine(self, args: Json) -> Json:
        self.ask("anvil_mine", hex(args["count"]))
        return {}

    def submit(self, args: Json) -> Json:
        try:
            self.ask("eth_sendRawTransaction", args["raw"])
        except NodeError as problem:
            raise Refused(str(problem)) from None
        return {}

    def evict(self, args: Json) -> Json:
        for txid in args["txids"]:
            self.ask("anvil_dropTransaction", "0x" + txid)
        return {}

    def reorganise(self, args: Json) -> Json:
        """anvil replaces blocks by as many. The pool is emptied so that one more is empty too."""
        self.ask("anvil_reorg", args["depth"], [])
        self.ask("anvil_dropAllTransactions")
        return self.mine({"count": 1})


OPERATIONS = ("open", "addresses", "tip", "block", "pending", "balances", "mine", "submit", "evict",
              "reorganise")


def answer_to(chain: Chain, request: Json) -> Json:
    chain.deadline = time.monotonic() + request["timeout_ms"] / 1000
    try:
        if request["op"] not in OPERATIONS:
            raise Refused("this driver has no such operation")
        return {"outcome": "ok", "result": getattr(chain, request["op"])(request["args"])}
    except Refused as problem:
        return {"outcome": "refused", "error": str(problem)}
    except (OSError, NodeError) as problem:
        return {"outcome": "unknown", "error": str(problem)}


def main(kind: type[Chain] = Chain) -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--erc20", default="", help="the address of the ERC-20 token to be paid")
    chain = kind(parser.parse_args().erc20)
    print(json.dumps({"protocol": "roulette-driver", "version": 1}), flush=True)
    for request in map(json.loads, sys.stdin):
        print(json.dumps({"id": request["id"], **answer_to(chain, request)}), flush=True)


if __name__ == "__main__":
    main()
