#!/usr/bin/env python3
"""A driver (docs/guides/requests.md) for the signed requests of a cluster from `roulette deploy`.

  cluster_driver.py CLIENT_JSON          speak the driver protocol
  cluster_driver.py CLIENT_JSON fund     mine regtest coins for the wallet, and wait for the credit

It signs with `roulette client-signature`: $ROULETTE, or `roulette` on PATH. Each request goes to
the next coordinator, and is sent once.
"""
import base64
import concurrent.futures
import functools
import http.client
import itertools
import json
import os
import pathlib
import shutil
import subprocess
import sys
import threading
import time
import urllib.parse
from typing import Any

Json = dict[str, Any]
TOOL = os.environ.get("ROULETTE") or "roulette"
REQUESTS_AT_ONCE = 64
FUNDING_BLOCKS, MATURITY_BLOCKS = 100, 104
FUNDING_TIMEOUT_S = 120
STATES = {"confirmed": "paid", "settled": "paid", "rejected": "failed"}
OUTPUT_LOCK = threading.Lock()


def exchange(url: str, path: str, headers: dict[str, str], body: Json | None,
             timeout_s: float) -> tuple[int, Json]:
    connection = http.client.HTTPConnection(urllib.parse.urlsplit(url).netloc, timeout=timeout_s)
    try:
        connection.request("POST" if body else "GET", path, json.dumps(body) if body else None,
                           {"Content-Type": "application/json", **headers})
        response = connection.getresponse()
        return response.status, json.loads(response.read())
    finally:
        connection.close()


class Cluster:
    def __init__(self, client_file: str) -> None:
        self.facts: Json = json.loads(pathlib.Path(client_file).read_text())
        self.token = pathlib.Path(self.facts["token_file"]).read_text().strip()
        self.account: str = self.facts["accounts"][0]  # mined coins are credited to the first
        self.coordinators = itertools.cycle(self.facts["coordinators"])
        self.signature = functools.lru_cache(maxsize=4096)(self.sign)

    def sign(self, key: str, address: str, amount_sat: int) -> str:
        client = self.facts["client"]
        return subprocess.run(
            [TOOL, "client-signature", "--key-file", client["key_file"], "--cluster",
             client["cluster_id"], "--client", client["name"], "--idempotency-key", key,
             "--account", self.account, "--address", address, "--amount-sat", str(amount_sat)],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, check=True).stdout.strip()

    def call(self, path: str, headers: dict[str, str], body: Json | None,
             deadline: float) -> tuple[int, Json]:
        left_s = deadline - time.monotonic()
        if left_s <= 0:
            raise TimeoutError("no time was left to send the request")
        return exchange(next(self.coordinators), path,
                        {"Authorization": "Bearer " + self.token, **headers}, body, left_s)

    def pay(self, args: Json, deadline: float) -> Json:
        signature = self.signature(args["id"], args["address"], args["amount_sat"])
        status, body = self.call(
            "/v1/withdrawals", {"Idempotency-Key": args["id"], "Client-Signature": signature},
            {"account": self.account, "address": args["address"],
             "amount_sat": args["amount_sat"]}, deadline)
        if status == 202:
            return {"outcome": "ok", "handle": body["id"]}
        # Only this response also rules out that an earlier attempt will be paid
        # (docs/cluster/api.md).
        rejected = status == 422 and body.get("type", "").endswith("withdrawal-rejected")
        return {"outcome": "refused" if rejected else "unknown", "error": problem(status, body)}

    def status(self, args: Json, deadline: float) -> Json:
        query = urllib.parse.urlencode({"idempotency_key": args["id"]})
        status, body = self.call("/v1/withdrawals?" + query, {}, None, deadline)
        if status != 200:
            return {"outcome": "unknown", "error": problem(status, body)}
        return {"outcome": "ok", "result": {"state": STATES.get(body["state"], "open")}}

    def mine(self, blocks: int, descriptor: str) -> None:
        node = self.facts["nodes"][0]
        login = base64.b64encode(pathlib.Path(node["cookie"]).read_bytes().strip()).decode()
        status, body = exchange(
            node["rpc"], "/", {"Authorization": "Basic " + login},
            {"id": 1, "method": "generatetodescriptor", "params": [blocks, descriptor]},
            FUNDING_TIMEOUT_S)
        if status != 200:
            sys.exit(f"the node did not mine: {body.get('error')}")

    def credited_deposits(self, deadline: float) -> int:
        try:
            _, body = self.call(f"/v1/deposits?limit={FUNDING_BLOCKS}", {}, None, deadline)
        except (OSError, http.client.HTTPException, ValueError):
            return 0
        return sum(deposit["state"] == "credited" for deposit in body.get("deposits", []))

    def fund(self) -> None:
        self.mine(FUNDING_BLOCKS, f"raw({self.facts['wallet_script']})")
        self.mine(MATURITY_BLOCKS, "raw(51)")
        deadline = time.monotonic() + FUNDING_TIMEOUT_S
        while self.credited_deposits(deadline) < FUNDING_BLOCKS:
            if time.monotonic() > deadline:
                sys.exit(f"the coins were mined but not credited within {FUNDING_TIMEOUT_S} s: "
                         "check that the coordinators are ready")
            time.sleep(1)
        print(f"account {self.account} has {FUNDING_BLOCKS} coins")


def problem(status: int, body: Json) -> str:
    return f"HTTP {status}: {body.get('detail') or body.get('title', '')}"


def write(message: Json) -> None:
    with OUTPUT_LOCK:
        print(json.dumps(message), flush=True)


def answer(cluster: Cluster, request: Json, deadline: float) -> None:
    try:
        operation = {"pay": cluster.pay, "status": cluster.status}[request["op"]]
        outcome = operation(request["args"], deadline)
    except Exception as error:  # the request may have arrived, so this is never a refusal
        outcome = {"outcome": "unknown", "error": f"{type(error).__name__}: {error}"}
    write({"id": request["id"], **outcome})


def main() -> None:
    if len(sys.argv) < 2 or sys.argv[2:] not in ([], ["fund"]):
        sys.exit("usage: cluster_driver.py CLIENT_JSON [fund]")
    cluster = Cluster(sys.argv[1])
    if sys.argv[2:]:
        cluster.fund()
        return
    if not shutil.which(TOOL):
        sys.exit(f"{TOOL} was not found: put roulette on PATH, or set ROULETTE to its path")
    write({"protocol": "roulette-driver", "version": 1})
    with concurrent.futures.ThreadPoolExecutor(REQUESTS_AT_ONCE) as pool:
        for line in sys.stdin:
            request = json.loads(line)
            pool.submit(answer, cluster, request, time.monotonic() + request["timeout_ms"] / 1000)


if __name__ == "__main__":
    main()
