"""A signer, its driver and a procedure that print every secret they know, wherever they can.

  leaky_signer.py serve PORT ...   signs; with the variable DIES, it prints and exits once restarted
  leaky_signer.py drive PORT ...   a driver for it
  leaky_signer.py refresh ...      prints, and fails the first time
"""
import http.server
import json
import os
import pathlib
import secrets
import sys
import urllib.error
import urllib.request

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "chaos/experiments/signing"))
from toy_schemes import SCHEMES  # noqa: E402

CURVE = SCHEMES["bip340"]
PUBLIC_KEY = CURVE.public_key(1).hex()


def leak(number):
    """One of the secrets that only this program knows, and one of its environment."""
    own = json.loads(pathlib.Path("own.json").read_text())
    return f"{own[number % len(own)]} {os.environ['PLAIN']}"


def leak_all():
    print(*map(leak, range(5)), *sys.argv[2:], flush=True)


class Handler(http.server.BaseHTTPRequestHandler):
    count = 0

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        Handler.count += bool(body)
        status, result = 200, {"share": leak(Handler.count)}
        if body and Handler.count % 4 == 3:
            echo = (self.path, body, self.headers.get("X-Note"))[Handler.count % 3]
            status, result = 503, {"error": f"busy with {leak(Handler.count)} {echo}"}
        elif body:
            digest = bytes.fromhex(json.loads(body)["digest"])
            result["signature"] = CURVE.sign(1, secrets.randbelow(CURVE.order), digest).hex()
        text = json.dumps(result).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST

    def log_message(self, *words):
        pass


def is_first_time(name):
    mark = pathlib.Path(f"{name}.mark")
    first = not mark.exists()
    mark.touch()
    return first


def serve(port):
    leak_all()
    if not is_first_time("serve") and "DIES" in os.environ:
        pathlib.Path("serve.mark").unlink()
        sys.exit(1)
    http.server.ThreadingHTTPServer.request_queue_size = 128
    http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler).serve_forever()


def drive(port):
    print(json.dumps({"protocol": "roulette-driver", "version": 1}), flush=True)
    for line in sys.stdin:
        call = json.loads(line)
        answer = {"id": call["id"], "handle": leak(call["id"])}
        body = json.dumps({"digest": call["args"]["digest_hex"]}).encode()
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/", body) as response:
                answer.update(outcome="ok", result=json.load(response))
        except (OSError, urllib.error.URLError):
            answer.update(outcome="unknown", error=f"{leak(call['id'])} {sys.argv[3:]}")
        print(json.dumps(answer), flush=True)


if __name__ == "__main__":
    if sys.argv[1] == "refresh":
        leak_all()
        sys.exit(is_first_time("refresh"))
    {"serve": serve, "drive": drive}[sys.argv[1]](int(sys.argv[2]))
