"""One of two replicas in front of a remote signer.

  leased_sentry.py FLAW PORT SIGNER_PORT OWNER_FILE

The replica that gets a request takes a lease, by writing its port to OWNER_FILE. With the flaw
`stale-write`, one that has lost its expired lease during a request still records that request. Both
replicas then refuse every request until one restarts, but pass their health checks.
"""
import contextlib
import http.client
import http.server
import pathlib
import sys
import time

FLAW, PORT, SIGNER_PORT, OWNER_FILE = sys.argv[1:]
OWNER, DAMAGED = pathlib.Path(OWNER_FILE), pathlib.Path(OWNER_FILE + ".damaged")
LEASE_S = 2


class Sentry(http.server.BaseHTTPRequestHandler):
    def reply(self, status, body=b"{}"):
        with contextlib.suppress(ConnectionError):  # the client has given up during a pause
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    def do_GET(self):
        self.reply(200)

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if DAMAGED.exists():
            return self.reply(503)
        OWNER.write_text(PORT)
        expires = time.monotonic() + LEASE_S
        signer = http.client.HTTPConnection("127.0.0.1", int(SIGNER_PORT), timeout=3)
        try:
            signer.request("POST", "/sign", body)
            answer = signer.getresponse()
            if FLAW == "stale-write" and time.monotonic() > expires and OWNER.read_text() != PORT:
                DAMAGED.touch()
            return self.reply(answer.status, answer.read())
        except (OSError, http.client.HTTPException):
            return self.reply(502)
        finally:
            signer.close()


class Server(http.server.HTTPServer):
    request_queue_size = 256


DAMAGED.unlink(missing_ok=True)
Server(("127.0.0.1", int(PORT)), Sentry).serve_forever()
