"""`roulette explore` on a signer that rewrites its nonce counter at each start.

No operation makes those system calls. The flawed signer moves the old file away first, so a second
crash right then makes it repeat its nonces.
"""
import json
import sys
import unittest

from exploration_bundle_test import experiment
from ports import free_ports
from run_tool import ROOT, fresh_runs, main, roulette

SIGNER = """
import hashlib, os, sys, threading
sys.path.insert(0, sys.argv[1])
from json_server import serve
from toy_schemes import SCHEMES
os.chdir(os.path.dirname(__file__))
used = open("counter", "rb").read() if os.path.exists("counter") else b""
if used and sys.argv[3] == "flawed":
    os.rename("counter", "counter.old")
with open("counter.new", "wb") as new:
    new.write(used)
os.rename("counter.new", "counter")
counter, lock = os.open("counter", os.O_WRONLY | os.O_APPEND), threading.Lock()
def sign(request):
    with lock:
        os.write(counter, b"x")
        nonce = int(hashlib.sha256(b"%d" % os.fstat(counter).st_size).hexdigest()[:62], 16)
    return {"signature": SCHEMES["bip340"].sign(1, nonce, bytes.fromhex(request["digest"])).hex()}
serve(int(sys.argv[2]), {"/sign": sign, "/health": lambda _: {}})
"""


class Recovery(unittest.TestCase):
    def explore(self, flaw, exit_code):
        folder = fresh_runs("explore-recovery-" + flaw)
        (folder / "signer.py").write_text(SIGNER)
        port, = free_ports(1)
        file = experiment(port, flaw)
        file["extensions"][0]["system"]["parts"]["signer"]["command"] = [
            sys.executable, "-B", str(folder / "signer.py"),
            str(ROOT / "chaos/experiments/signing"), str(port), flaw]
        (folder / "e.yaml").write_text(json.dumps(file))
        done = roulette("explore", folder / "e.yaml", "--out", folder / "out", timeout=200)
        self.assertEqual(done.returncode, exit_code, done.stdout + done.stderr)
        return json.loads((folder / "out/explore.json").read_text())

    def test_flawed(self):
        finding, = self.explore("flawed", 1)["findings"]
        cell, = finding["cells"]
        self.assertRegex(cell, r"/signer\.rename\((counter\.old\)\.after|counter\)\.before #2)$")

    def test_sound(self):
        cells = self.explore("sound", 0)["cells"]
        self.assertEqual({cell["id"].split("/")[-1] for cell in cells if "rename" in cell["id"]},
                         {"signer.rename(counter).before", "signer.rename(counter).after"})


if __name__ == "__main__":
    main()
