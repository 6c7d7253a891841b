"""`roulette node` behind a proxy that, until its first restart, shows no unconfirmed payment, as
if each had arrived just after the run's last poll, and takes longer to flush its blocks than a
tap's lease lasts. The proxy listens long before the node has written its cookie.

    tardy_node.py FOLDER PORT INNER_PORT
"""
import http.client
import http.server
import json
import os
import pathlib
import subprocess
import sys
import time

FOLDER, PORT, INNER = pathlib.Path(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3])
FIRST_START = not FOLDER.exists()
FLUSH_S = 2.2


class Proxy(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        asked = self.rfile.read(int(self.headers["Content-Length"]))
        method = json.loads(asked)["method"]
        node = http.client.HTTPConnection("127.0.0.1", INNER)
        node.request("POST", self.path, asked, {"Authorization": self.headers["Authorization"]})
        answer = node.getresponse()
        body = answer.read()
        node.close()
        if FIRST_START and method == "getrawmempool" and answer.status == 200:
            body = json.dumps({**json.loads(body), "result": []}).encode()
        if FIRST_START and method == "gettxoutsetinfo":
            time.sleep(FLUSH_S)
        self.send_response(answer.status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


if __name__ == "__main__":
    with subprocess.Popen([os.environ["ROULETTE"], "node", FOLDER, "--port", str(INNER)]):
        http.server.ThreadingHTTPServer(("127.0.0.1", PORT), Proxy).serve_forever()
