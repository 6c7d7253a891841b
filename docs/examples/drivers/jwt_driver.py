#!/usr/bin/env python3
"""A driver (docs/guides/requests.md) for an HTTP API that wants a fresh JWT with each request.

  jwt_driver.py URL SECRET_FILE

The token (HS256, RFC 7519) binds the path and the body, and has a nonce and a short lifetime.
Change the paths and fields in `perform` to those of your API. Only the standard library is used.
"""
import base64
import concurrent.futures
import hashlib
import hmac
import http.client
import json
import pathlib
import secrets
import sys
import threading
import time
import urllib.parse
from typing import Any

Json = dict[str, Any]
REQUESTS_AT_ONCE = 64
TOKEN_LIFETIME_S = 30
REFUSALS = {400, 403, 422}  # the statuses with which this API rules the operation out
STATES = {"done": "paid", "failed": "failed"}
OUTPUT_LOCK = threading.Lock()


def write(message: Json) -> None:
    with OUTPUT_LOCK:
        print(json.dumps(message), flush=True)


def base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Api:
    def __init__(self, url: str, secret: bytes) -> None:
        self.url, self.secret = urllib.parse.urlsplit(url), secret

    def token(self, path: str, body: bytes) -> str:
        now = int(time.time())
        claims = {"uri": path, "bodyHash": hashlib.sha256(body).hexdigest(),
                  "nonce": secrets.token_hex(16), "iat": now, "exp": now + TOKEN_LIFETIME_S}
        signed = ".".join(base64url(json.dumps(part).encode())
                          for part in ({"alg": "HS256", "typ": "JWT"}, claims))
        return signed + "." + base64url(hmac.digest(self.secret, signed.encode(), "sha256"))

    def call(self, path: str, fields: Json | None, timeout_s: float) -> tuple[int, Json]:
        """Sends one request, and never a second one: the tool decides about retries."""
        path = self.url.path.rstrip("/") + path
        body = b"" if fields is None else json.dumps(fields).encode()
        tls = self.url.scheme == "https"
        kind = http.client.HTTPSConnection if tls else http.client.HTTPConnection
        connection = kind(self.url.netloc, timeout=timeout_s)
        try:
            connection.request("GET" if fields is None else "POST", path, body or None,
                               {"Authorization": "Bearer " + self.token(path, body),
                                "Content-Type": "application/json"})
            response = connection.getresponse()
            return response.status, json.loads(response.read())
        finally:
            connection.close()


def perform(api: Api, operation: str, args: Json, timeout_s: float) -> Json:
    path, fields = "/payouts/" + args["id"], None
    if operation == "sign":
        path, fields = "/sign", {"id": args["id"], "digest": args["digest_hex"]}
    elif operation == "pay":
        path = "/payouts"
        fields = {"id": args["id"], "to": args["address"], "btc": args["amount_btc"]}
    elif operation != "status":
        return {"outcome": "unknown", "error": "this driver has no operation " + operation}
    status, body = api.call(path, fields, timeout_s)
    if status // 100 != 2:
        return {"outcome": "refused" if status in REFUSALS else "unknown",
                "error": f"HTTP {status}: {body.get('error', '')}"}
    if operation == "status":
        return {"outcome": "ok", "result": {"state": STATES.get(body["state"], "open")}}
    return {"outcome": "ok", "result": body}


def answer(api: Api, request: Json, deadline: float) -> None:
    try:
        left_s = deadline - time.monotonic()
        if left_s <= 0:
            raise TimeoutError("the request waited too long for a free thread")
        outcome = perform(api, request["op"], request["args"], left_s)
    except Exception as error:  # the request may have arrived, so this is never a refusal
        outcome = {"outcome": "unknown", "error": f"{type(error).__name__}: {error}"}
    write({"id": request["id"], **outcome})


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit("usage: jwt_driver.py URL SECRET_FILE")
    api = Api(sys.argv[1], pathlib.Path(sys.argv[2]).read_bytes().strip())
    write({"protocol": "roulette-driver", "version": 1})
    with concurrent.futures.ThreadPoolExecutor(REQUESTS_AT_ONCE) as pool:
        for line in sys.stdin:
            request = json.loads(line)
            pool.submit(answer, api, request, time.monotonic() + request["timeout_ms"] / 1000)


if __name__ == "__main__":
    main()
