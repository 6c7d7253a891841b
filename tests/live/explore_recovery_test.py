"""`roulette explore` on a signer that rewrites its nonce counter at each start.

The flawed signer moves the old file away first, so a second crash right then makes it repeat its
nonces. The truncating one empties the file, which each operation syncs too, between two syncs.
The repairing one makes the same sync at each start, but empties the file only after a torn record.
It truncates the file for that, or it renames an empty one over it. The tidy one
removes old temporary files, and replaces the file by a new one that it has synced.
A lazy one repairs at its first request, and a later one only after a usual sync in that request.
"""
import json
import sys
import unittest

from exploration_bundle_test import experiment, verified, write_forgers_key
from ports import free_ports
from run_tool import ROOT, few_copies, fresh_runs, main, roulette

SIGNER = """
import hashlib, os, sys, threading
sys.path.insert(0, sys.argv[1])
from json_server import serve
from toy_schemes import SCHEMES
os.chdir(os.path.dirname(__file__))
used = open("counter", "rb").read() if os.path.exists("counter") else b""
if used and sys.argv[3] == "flawed":
    os.rename("counter", "counter.old")
name = "counter" if sys.argv[3] == "truncating" else "counter.new"
with open(name, "ab") as new:
    if name == "counter":
        os.fsync(new.fileno())
    new.truncate(0)
    for _ in range({"truncating": 1, "sound": 2, "looping": 9}.get(sys.argv[3], 0)):
        os.fsync(new.fileno())
    new.write(used)
if name != "counter":
    os.rename(name, "counter")
counter, lock = os.open("counter", os.O_WRONLY | os.O_APPEND), threading.Lock()
def sign(request):
    with lock:
        os.write(counter, b"x")
        if name == "counter":
            os.fsync(counter)
        nonce = int(hashlib.sha256(b"%d" % os.fstat(counter).st_size).hexdigest()[:62], 16)
    return {"signature": SCHEMES["bip340"].sign(1, nonce, bytes.fromhex(request["digest"])).hex()}
serve(int(sys.argv[2]), {"/sign": sign, "/health": lambda _: {}})
"""

REPAIRING_SIGNER = """
import glob, hashlib, os, signal, sys, tempfile, threading, time
sys.path.insert(0, sys.argv[1])
from json_server import serve
from toy_schemes import SCHEMES
os.chdir(os.path.dirname(__file__))
counter, lock = os.open("counter", os.O_RDWR | os.O_APPEND | os.O_CREAT), threading.Lock()
log = os.open("log", os.O_WRONLY | os.O_CREAT)
how, _, when = sys.argv[3].partition("-")
is_torn, requests = os.read(counter, 1 << 20).endswith(b"("), 0
def repair():
    global counter
    used = os.pread(counter, 1 << 20, 0).removesuffix(b"(")
    if how == "replacing":
        counter = os.open("new", os.O_RDWR | os.O_APPEND | os.O_CREAT | os.O_TRUNC)
        os.write(counter, b"" if is_torn else used)
        os.rename("new", "counter")
    elif how == "tidy":
        for name in glob.glob("tmp*"):
            os.remove(name)
        counter, name = tempfile.mkstemp(dir=".")
        os.write(counter, used)
        os.fsync(counter)
        os.rename(name, "counter")
    else:
        if is_torn:
            os.ftruncate(counter, 0 if how == "emptying" else len(used))
        os.fsync(counter)
    os.write(counter, used[os.fstat(counter).st_size:])
def stop(*_):
    os.fsync(os.open("clean-stop", os.O_WRONLY | os.O_CREAT))
    os._exit(0)
signal.signal(signal.SIGTERM, stop)
if not when:
    repair()
def sign(request):
    global requests
    with lock:
        requests += 1
        if when and requests == 1:
            time.sleep(0.3)  # the probe has passed by then
            if when == "later":
                os.fsync(log)
            repair()
        os.write(counter, b"(")
        os.fsync(log)
        os.write(counter, b")")
        nonce = int(hashlib.sha256(b"%d" % os.fstat(counter).st_size).hexdigest()[:62], 16)
    return {"signature": SCHEMES["bip340"].sign(1, nonce, bytes.fromhex(request["digest"])).hex()}
serve(int(sys.argv[2]), {"/sign": sign, "/health": lambda _: {}})
"""

# It is correct. Its first request closes the entries that a crash has left open.
JOURNALING_SIGNER = """
import glob, os, secrets, sys, threading, time, uuid
sys.path.insert(0, sys.argv[1])
from json_server import serve
from toy_schemes import SCHEMES
os.chdir(os.path.dirname(__file__))
os.makedirs("requests", exist_ok=True)
lock = threading.Lock()
left_open = [name for name in glob.glob("requests/*.json") if open(name).read() == "open"]
def store(name, state):
    with open("new", "w") as new:
        new.write(state)
        new.flush()
        os.fsync(new.fileno())
    os.rename("new", name)
def sign(request):
    with lock:
        while left_open:
            time.sleep(0.3)  # the probe has passed by then
            store(left_open.pop(), "abandoned")
        name = "requests/%s.json" % uuid.uuid4()
        store(name, "open")
        digest, nonce = bytes.fromhex(request["digest"]), 1 + secrets.randbits(248)
        signature = SCHEMES["bip340"].sign(1, nonce, digest)
        store(name, "signed")
    return {"signature": signature.hex()}
serve(int(sys.argv[2]), {"/sign": sign, "/health": lambda _: {}})
"""

TORN = r"signer\.fsync\(log\)[^,\n]*, "  # a kill there leaves a torn record
KILL_IN_REPAIR = TORN + r"signer\.fsync\(counter\)"


def points_of(cell):
    """Of its faults in order, as in "any time, signer.fsync(log).before #2"."""
    def point(trigger):
        count = trigger.get("occurrence", 1)
        return trigger.get("point", "any time") + (f" #{count}" if count > 1 else "")
    return ", ".join(point(rule.get("trigger", {})) for rule in cell["faults"])


def held_points(stated):
    return [points_of(cell) for cell in stated["cells"] if cell["status"] == "held"]


class Recovery(unittest.TestCase):
    def explore(self, flaw, exit_code, signer=SIGNER, flags=()):
        folder = self.folder = fresh_runs("explore-recovery-" + flaw)
        (folder / "signer.py").write_text(signer)
        port, = free_ports(1)
        file = experiment(port, flaw)
        file["extensions"][0]["system"]["parts"]["signer"]["command"] = [
            sys.executable, "-B", str(folder / "signer.py"),
            str(ROOT / "chaos/experiments/signing"), str(port), flaw]
        (folder / "e.yaml").write_text(json.dumps(file))
        done = roulette("explore", folder / "e.yaml", "--out", folder / "out", *few_copies(),
                        *flags, timeout=200)
        self.assertEqual(done.returncode, exit_code, done.stdout + done.stderr)
        return json.loads((folder / "out/explore.json").read_text())

    def records(self):
        return "".join(path.read_text() for path in self.folder.glob("out/**/parts.ndjson"))

    def assert_found(self, points, flaw, signer=SIGNER, flags=()):
        """Two copies can fail at once, and then only one of their findings need be repeated."""
        stated = self.explore(flaw, 1, signer, flags)
        cells = {cell["id"]: cell for cell in stated["cells"]}
        causes = [finding["cells"] for finding in stated["findings"] if finding["repeated_run"]]
        self.assertTrue(causes, stated["findings"])
        for name, in causes:
            self.assertRegex(points_of(cells[name]), points)

    def test_flawed(self):
        self.assert_found(r", signer\.rename\((counter\.old\)\.after|counter\)\.before #2)$",
                          "flawed")

    def test_truncating(self):
        self.assert_found(r", signer\.fsync\(counter\)\.before #2$", "truncating")

    def test_flawed_repair(self):
        self.assert_found(KILL_IN_REPAIR, "emptying", REPAIRING_SIGNER, ["--keep"])
        self.assertTrue(list(self.folder.rglob("clean-stop")))
        self.assertNotIn("clean-stop", self.records(), "the end of a run is not a recovery")

    def test_flawed_later_repair(self):
        self.assert_found(KILL_IN_REPAIR, "emptying-later", REPAIRING_SIGNER)

    def test_replacing_repair(self):
        self.assert_found(TORN + r"signer\.rename\(counter\)\.after$", "replacing",
                          REPAIRING_SIGNER)

    def test_tidy_later_repair(self):
        stated = self.explore("tidy-later", 0, REPAIRING_SIGNER)
        self.assertRegex("\n".join(held_points(stated)), r", signer\.rename\(counter\)\.before")

    def test_sound_repair(self):
        stated = self.explore("trimming", 0, REPAIRING_SIGNER)
        self.assertEqual([what for what in stated["not_planned"] if "(counter)" in what], [])
        self.assertRegex("\n".join(held_points(stated)), KILL_IN_REPAIR)

    def test_tidy_repair(self):
        self.explore("tidy", 0, REPAIRING_SIGNER)

    def test_journal(self):
        self.explore("journaling", 0, JOURNALING_SIGNER)

    def held_points_of_counter(self, flaw):
        points = {one.split(", ")[-1] for one in held_points(self.explore(flaw, 0))}
        return {point for point in points if "(counter" in point}

    def test_sound(self):
        self.assertEqual(self.held_points_of_counter("sound"),
                         {"signer.fsync(counter.new).before", "signer.fsync(counter.new).before #2",
                          "signer.rename(counter).before", "signer.rename(counter).after"})

    def test_looping(self):
        """Only the first four of its nine syncs of the new file get a kill."""
        self.assertEqual(self.held_points_of_counter("looping"),
                         {"signer.fsync(counter.new).before", "signer.rename(counter).before",
                          "signer.rename(counter).after",
                          *(f"signer.fsync(counter.new).before #{n}" for n in (2, 3, 4))})
        done = roulette("bundle", self.folder / "out", "--key", write_forgers_key(self.folder))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        done = roulette("verify", self.folder / "out.tar")
        self.assertEqual(done.returncode, 0, done.stdout)
        code, said = verified(self.folder / "out.tar")
        self.assertEqual(code, 0, said)


if __name__ == "__main__":
    main()
