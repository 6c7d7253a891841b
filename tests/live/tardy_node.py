"""`roulette node` behind a door that, in its first life, shows no payment that waits for a block,
as if each had come just behind the run's last look, and takes longer to write its blocks down than
a tap's lease lasts. It is open long before the node has written its cookie.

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
FIRST_LIFE = not FOLDER.exists()
FLUSH_S = 2.2


class Door(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        asked = self.rfile.read(int(self.headers["Content-Length"]))
        method = json.loads(asked)["method"]
        node = http.client.HTTPConnection("127.0.0.1", INNER)
        node.request("POST", self.path, asked, {"Authorization": self.headers["Authorization"]})
        answer = node.getresponse()
        body = answer.read()
        node.close()
        if FIRST_LIFE and method == "getrawmempool" and answer.status == 200:
            body = json.dumps({**json.loads(body), "result": []}).encode()
        if FIRST_LIFE and method == "gettxoutsetinfo":
            time.sleep(FLUSH_S)
        self.send_response(answer.status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


if __name__ == "__main__":
    with subprocess.Popen([os.environ["ROULETTE"], "node", FOLDER, "--port", str(INNER)]):
        http.server.ThreadingHTTPServer(("127.0.0.1", PORT), Door).serve_forever()
