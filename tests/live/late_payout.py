"""The shipped payout service behind socket activation: its port is open from the first moment, and
it serves LATE_S seconds after every start but the first.

  late_payout.py LATE_S ARGUMENTS...     descriptor $LISTEN_FD is the listening socket
"""
import http.server
import os
import pathlib
import socket
import sys
import time

import payout_service


class Handler(payout_service.Handler):
    def do_GET(self):
        if self.path == "/ready":
            self.answer(200, {"status": "UP"})
        else:
            super().do_GET()


class Activated(http.server.ThreadingHTTPServer):
    def __init__(self, address, handler):
        super().__init__(address, handler, bind_and_activate=False)
        self.socket = socket.socket(fileno=int(os.environ["LISTEN_FD"]))

    def serve_forever(self, poll_interval=0.5):
        started = pathlib.Path("started")
        if started.exists():
            time.sleep(LATE_S)
        started.touch()
        super().serve_forever(poll_interval)

    def handle_error(self, request, client_address):
        """Clients that gave up while it was away."""


if __name__ == "__main__":
    LATE_S = float(sys.argv.pop(1))
    payout_service.Handler = Handler
    http.server.ThreadingHTTPServer = Activated
    payout_service.main()
