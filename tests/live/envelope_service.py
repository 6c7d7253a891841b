"""The shipped payout service as some frameworks serve it: errors come under HTTP 200.

Its errors quote the client's token. With STRICT=CERT:KEY:CA in the environment it also requires TLS
with a client certificate, sends 1xx responses first, and declines some orders for good.
"""
import os
import pathlib
import socket
import ssl
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "chaos/experiments/payout"))
import payout_service  # noqa: E402

STRICT = os.environ.get("STRICT")


def tls_context(cert: str, key: str, ca: str) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_verify_locations(ca)
    context.load_cert_chain(cert, key)
    context.verify_mode = ssl.CERT_REQUIRED
    return context


class Declining(payout_service.Payouts):
    def pay(self, payout: str, address: str, btc: str) -> str:
        if STRICT and payout[0] in "01234":
            raise RuntimeError("declined")
        return super().pay(payout, address, btc)


class Handler(payout_service.Handler):
    request: socket.socket

    def setup(self) -> None:
        if STRICT:
            self.request = tls_context(*STRICT.split(":")).wrap_socket(self.request, True)
        super().setup()

    def answer(self, status: int, body: dict[str, str]) -> None:
        if STRICT:
            self.wfile.write(b"HTTP/1.1 102 Processing\r\n\r\nHTTP/1.1 103 Early Hints\r\n\r\n")
        if status == 503:
            status = 200
            body = {"error": body["error"], "message": f"for {self.headers['X-Client']}"}
        super().answer(status, body)


if __name__ == "__main__":
    payout_service.Payouts, payout_service.Handler = Declining, Handler
    payout_service.main()
