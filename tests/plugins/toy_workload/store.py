"""A key-value store over HTTP, for store.yaml: store.py PORT FILE BUG

With the bug `buffers`, it acknowledges a write that is still in its own memory, so a kill loses it.
With the bug `read-only`, it refuses every write after a restart.
"""
import http.server
import json
import os
import sys
import threading


class Store:
    """Appends each write to a file, and reads that file when it starts."""

    def __init__(self, path: str, bug: str) -> None:
        self.buffers, self.lock = bug == "buffers", threading.Lock()
        self.file = open(path, "a+", encoding="utf-8", buffering=1 << 20)
        self.file.seek(0)
        self.values: dict[str, str] = dict(json.loads(line) for line in self.file)
        self.read_only = bug == "read-only" and bool(self.values)

    def write(self, name: str, value: str) -> None:
        with self.lock:
            self.file.write(json.dumps([name, value]) + "\n")
            if not self.buffers:
                self.file.flush()
                os.fsync(self.file.fileno())
            self.values[name] = value


def serve(port: int, store: Store) -> None:
    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        wbufsize = -1  # a response is one message

        def respond(self, value: str | None, status: int = 200) -> None:
            text = json.dumps({"value": value}).encode()
            self.send_response(status)
            self.send_header("Content-Length", str(len(text)))
            self.end_headers()
            self.wfile.write(text)

        def do_GET(self) -> None:  # the readiness probe
            self.respond(None)

        def do_POST(self) -> None:
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            if self.path == "/write" and store.read_only:
                self.respond(None, 403)
                return
            if self.path == "/write":
                store.write(body["name"], body["value"])
            self.respond(store.values.get(body["name"]))

        def log_message(self, *words: object) -> None:
            pass

    class Server(http.server.ThreadingHTTPServer):
        request_queue_size = 128  # with the default of 5, a burst of reads waits for a second

    Server(("127.0.0.1", port), Handler).serve_forever()


if __name__ == "__main__":
    serve(int(sys.argv[1]), Store(sys.argv[2], sys.argv[3]))
