"""An HTTP proxy on loopback that disguises any server behind it.

Alone it is a gateway, and answers GET /health itself. With a command after `--` it is a layer of
that program: the command takes over this process, and the proxy runs as its child.
Invariant: it hides no error that a server has reported, so it cannot make damage invisible.
"""
import argparse
import http.client
import http.server
import itertools
import json
import os
import socket
import time

HOST, HEALTH = "127.0.0.1", "/health"
BROADCASTS = ("sendrawtransaction", "send", "sendall", "sendmany", "sendtoaddress",
              "eth_sendRawTransaction")
PASSED_HEADERS = ("Authorization", "Content-Type")
SLOW_FIRST_S, RETRY_PAUSE_S, START_POLL_S, UPSTREAM_TIMEOUT_S = 1, 0.025, 0.02, 60
Response = tuple[int, bytes]


def error(status: int, text: str) -> Response:
    return status, json.dumps({"error": text}).encode()


def under_200(status: int, body: bytes) -> Response:
    if status < 400:
        return 200, body
    try:
        text = json.loads(body)["error"]
    except (ValueError, KeyError):
        text = http.HTTPStatus(status).phrase
    return 200, json.dumps({"error": text, "code": status}).encode()


class Proxy:
    def __init__(self, given: argparse.Namespace) -> None:
        self.given = given
        self.posts = itertools.count()
        # Queries of a state take turns of their own, so that they do not decide who gets an order.
        self.turns = {"POST": itertools.count(), "GET": itertools.count()}

    def forward(self, method: str, path: str, body: bytes,
                headers: dict[str, str]) -> Response | None:
        ports, turn = self.given.to, next(self.turns[method])
        for tried in range(self.given.tries):
            time.sleep(RETRY_PAUSE_S * tried)
            connection = http.client.HTTPConnection(HOST, ports[(turn + tried) % len(ports)],
                                                    timeout=UPSTREAM_TIMEOUT_S)
            try:
                connection.request(method, path, body or None, headers)
                response = connection.getresponse()
                return response.status, response.read()
            except (OSError, http.client.HTTPException) as problem:
                print(f"proxy: port {connection.port}: {problem!r}", flush=True)
            finally:
                connection.close()
        return error(self.given.unreachable, "no upstream") if self.given.unreachable else None

    def respond(self, method: str, path: str, body: bytes,
                headers: dict[str, str]) -> Response | None:
        """None closes the connection without a response."""
        if path == HEALTH:
            return self.forward(method, path, body, headers) if self.given.command else (200, b"{}")
        if method == "POST" and next(self.posts) == 0:
            if self.given.first == "failing":
                return error(503, "still starting")
            if self.given.first == "slow":
                time.sleep(SLOW_FIRST_S)
        response = self.forward(method, path, body, headers)
        if self.given.broadcast_ms and json.loads(body)["method"] in BROADCASTS:
            time.sleep(self.given.broadcast_ms / 1000)
        return under_200(*response) if response and self.given.always_200 else response


def serve(proxy: Proxy) -> None:
    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True
        wbufsize = -1  # one write for each response

        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            headers = {name: self.headers[name] for name in PASSED_HEADERS if name in self.headers}
            response = proxy.respond(self.command, self.path, body, headers)
            if response is None:
                self.close_connection = True
                return
            self.send_response_only(response[0])
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(response[1])))
            self.end_headers()
            self.wfile.write(response[1])

        do_GET = do_POST

    class Server(http.server.ThreadingHTTPServer):
        request_queue_size = 128

    Server((HOST, proxy.given.listen), Handler).serve_forever()


def wait_for_listener(port: int) -> None:
    while True:
        with socket.socket() as probe:
            if probe.connect_ex((HOST, port)) == 0:
                return
        time.sleep(START_POLL_S)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--listen", type=int, required=True, metavar="PORT")
    add("--to", type=int, required=True, action="append", metavar="PORT", help="several take turns")
    add("--tries", type=int, default=1, help="ask this often if no response comes (default: 1)")
    add("--unreachable", type=int, metavar="STATUS", help="then answer this (default: close)")
    add("--first", choices=("slow", "failing"), help="delay or fail the first POST")
    add("--always-200", action="store_true", help="move the status of an error into its body")
    add("--broadcast-ms", type=int, default=0, help="delay a node's answer to a broadcast")
    add("command", nargs="*")
    given = parser.parse_args()
    if given.command:
        if os.fork() != 0:
            os.execvp(given.command[0], given.command)
        wait_for_listener(given.to[0])  # until then, clients are refused as by the program itself
    serve(Proxy(given))


if __name__ == "__main__":
    main()
