"""What the benchmark's payout services share: a JSON-RPC client, the HTTP API and a worker loop.

Invariant: nothing here has a planted bug, and nothing here knows about the explorer.
"""
import base64
import http.client
import http.server
import json
import pathlib
import sys
import threading
import time
import traceback


class RpcError(Exception):
    """The server answered with an error, so the outcome of the call is known."""

    def __init__(self, code, message):
        super().__init__(f"{code}: {message}")
        self.code, self.message = code, message


class NoAnswer(Exception):
    """The call may or may not have been carried out."""


class Node:
    """A JSON-RPC server on loopback. `cookie` has user:password, and changes at each restart."""

    def __init__(self, port, cookie, path="/", timeout_s=3):
        self.port, self.cookie, self.path = int(port), pathlib.Path(cookie), path
        self.timeout_s = timeout_s

    def call(self, method, *params, **named):
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": named or params})
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=self.timeout_s)
        try:
            secret = base64.b64encode(self.cookie.read_bytes().strip()).decode()
            connection.request("POST", self.path, body.encode(),
                               {"Authorization": "Basic " + secret,
                                "Content-Type": "application/json"})
            answer = json.loads(connection.getresponse().read())
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise NoAnswer(f"{method}: {error!r}") from error
        finally:
            connection.close()
        if answer.get("error"):
            raise RpcError(answer["error"]["code"], answer["error"]["message"])
        return answer["result"]


def btc(sat):
    return f"{sat // 10**8}.{sat % 10**8:08d}"


def log(*words):
    print(f"{time.time():.3f}", *words, file=sys.stderr, flush=True)


def every(seconds, step):
    """Calls `step` in a thread, with this pause between two calls, whatever it raises."""
    def loop():
        while True:
            try:
                step()
            except (RpcError, NoAnswer) as error:
                log(error)
            except Exception:
                traceback.print_exc()
            time.sleep(seconds)
    threading.Thread(target=loop, daemon=True).start()


def serve(port, accept, state, healthy=lambda: True):
    """Serves until the process ends. An error of a function is answered with status 503.

    POST /payouts {id, address, sat}   202 once accept(id, address, sat) has returned
    GET /payouts/ID                    {"state": state(id)}, or 404 if that is None
    GET /health                        200 if healthy()
    """
    class Handler(http.server.BaseHTTPRequestHandler):
        wbufsize = -1  # one write for each response

        def do_POST(self):
            order = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            self.respond(lambda: (202, accept(order["id"], order["address"], order["sat"]) or {}))

        def do_GET(self):
            self.respond(self.query)

        def query(self):
            if self.path == "/health":
                return 200 if healthy() else 503, {}
            found = state(self.path.rsplit("/", 1)[-1])
            return 200 if found else 404, {"state": found}

        def respond(self, work):
            try:
                status, answer = work()
            except Exception as error:
                log(self.command, self.path, repr(error))
                status, answer = 503, {"error": str(error)}
            body = json.dumps(answer).encode()
            self.send_response(status)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    class Server(http.server.ThreadingHTTPServer):
        request_queue_size = 128

    Server(("127.0.0.1", int(port)), Handler).serve_forever()
