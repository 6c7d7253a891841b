"""Secrets are planted wherever a user can have them, and nothing that leaves the machine has one.

Invariant: no secret has a telling name beside it. Each test also shows that the secrets were in
use, by finding them in what stays on the machine.
"""
import base64
import contextlib
import gzip
import hashlib
import http.server
import io
import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
import threading
import time
import unittest

from leaky_signer import PUBLIC_KEY
from ports import free_ports
from run_tool import PATIENCE, ROOT, TOOL, fresh_runs, main, run_folder

SIGNER = str(ROOT / "tests/live/leaky_signer.py")


def secrets_for(place):
    """In hex, base64 and WIF, a PIN and a passphrase. The PIN cannot be a time or a digest's part,
    because it is searched for as a whole word."""
    raw = hashlib.sha256(place.encode()).digest()
    wif = "cMahea7zqjxrtgAbB7LSGbcQUr1uX1ojuat9jZod" + base64.b32encode(raw).decode()[:12]
    return [raw.hex(), base64.b64encode(raw).decode(), wif,
            f"0{int.from_bytes(raw, 'big') % 100_000:05d}", f"correct horse {place} staple"]


PLACES = ("argument", "script", "environment", "url", "header", "body", "output", "comment",
          "variable", "step", "procedure", "rule")
PLANTED = {place: secrets_for(place) for place in PLACES}


def text_for(place):
    return " ".join(PLANTED[place])


def in_url(secret):
    return secret.replace(" ", "%20")


def contents(name, data):
    """The file, and whatever is packed or encoded in it."""
    if data.startswith(b"\x1f\x8b"):
        data = gzip.decompress(data)
    if data[257:262] == b"ustar":
        with tarfile.open(fileobj=io.BytesIO(data)) as archive:
            for member in archive:
                yield from contents(f"{name}/{member.name}", archive.extractfile(member).read())
        return
    yield name, data.decode(errors="replace")
    for payload in re.findall(rb'"payload": ?"([^"]+)"', data):
        yield name, base64.b64decode(payload).decode(errors="replace")


class Planted(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs(self.id().split(".")[-1])
        self.port, self.hook_port = free_ports(2)
        self.environment = dict(os.environ, XDG_CONFIG_HOME=str(self.folder / "config"),
                                PLAIN=PLANTED["environment"][3])
        (self.folder / "own.json").write_text(json.dumps(PLANTED["output"]))
        self.variable = ["--var", "value=" + PLANTED["variable"][3]]
        self.tool("key", "new")

    def tool(self, *words, codes=(0,)):
        done = subprocess.run([TOOL, *map(str, words)], cwd=self.folder, env=self.environment,
                              text=True, capture_output=True, timeout=150 * PATIENCE)
        self.assertIn(done.returncode, codes, done.stdout + done.stderr)
        return done

    def write(self, name="e.yaml", *, driver=False, dies=False, **keys):
        """In the long form, whose comments a run would otherwise keep."""
        server = f"http://127.0.0.1:{self.port}"
        path = "/" + "/".join(map(in_url, PLANTED["url"])) + "?a=" + PLANTED["url"][3]
        python = [sys.executable, "-B", SIGNER]
        script = f'A="{text_for("script")}" {"DIES=1" if dies else ""} exec "$@"'
        signing = {"scheme": "bip340", "test_key": PUBLIC_KEY,
                   "quorum": {"parts": ["signer"], "threshold": 1}}
        if driver:
            words = [*python, "drive", str(self.port), *PLANTED["argument"]]
            signing["driver"] = {"command": words}
        else:
            signing["request"] = {
                "url": server + path, "headers": {"X-Note": text_for("header") + " {id}"},
                "body": {"digest": "{digest_hex}", "a": PLANTED["body"], "b": "${value}"}}
        system = {"signing": signing, "parts": {"signer": {
            "command": ["sh", "-c", script, "sh", *python, "serve", str(self.port),
                        *PLANTED["argument"], "${value}"],
            "before_start": [{"command": ["true", *PLANTED["step"]]}],
            "ready": {"http": server + path}, "returns_within_ms": 4000}}}
        if keys.pop("procedure", False):
            system["procedures"] = {"refresh": {
                "command": [*python, "refresh", *PLANTED["procedure"]], "retry_after_ms": 0}}
        extension = {
            "name": "quorum-roulette", "version": 1, "system": system,
            "workload": {"clients": 0, "rate_per_s": 10, "duration_s": 5, "undisturbed_s": 1},
            "faults": [{"target": {"part": "signer"}, "signal": "SIGKILL",
                        "trigger": {"at_ms": 3000}}],
            "preflight": [{"check": "own", "command": ["true", *PLANTED["rule"]]}], **keys}
        (self.folder / name).write_text(
            f"# {text_for('comment')}\ntitle: {name}\ndescription: It leaks.\n"
            f"configuration: {{value: \"{PLANTED['variable'][0]}\"}}\n"
            f"extensions: {json.dumps([extension], indent=1)}\n")

    def assert_clean(self, *files, **texts):
        """Also of the digests of each secret, and of each file that has one."""
        originals = [file.read_bytes() for pattern in ("*.yaml", "**/secrets/experiment.yaml")
                     for file in self.folder.glob(pattern)]
        secrets = [secret for place in PLACES for secret in PLANTED[place]]
        digests = [hashlib.new(method, data).hexdigest()[:16]
                   for method in ("sha256", "sha1", "md5")
                   for data in originals + [secret.encode() for secret in secrets]]
        pins = [secret for secret in secrets if secret.isdigit()]
        words = ["horse", *digests, *(secret[-20:] for secret in secrets if secret not in pins)]
        found = re.compile("|".join([*map(re.escape, words),
                                     *(rf"(?<![\w.]){pin}(?!\w)" for pin in pins)]))
        everything = [(str(file), file.read_bytes()) for file in files]
        everything += [(name, text.encode()) for name, text in texts.items()]
        for outer, data in everything:
            self.assertTrue(data, outer)
            for name, text in contents(outer, data):
                self.assertEqual(found.findall(text), [], name)

    def verified(self, bundle):
        trust = re.search("SHA256:[0-9a-f]{64}", self.tool("key", "show").stdout).group()
        self.tool("verify", bundle, "--trust", trust)
        done = subprocess.run([sys.executable, "-B", "-I", ROOT / "tools/verify_bundle.py", bundle,
                               "--trust", trust], text=True, capture_output=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return bundle

    def bundled(self, folder, name="bundle.tar"):
        self.tool("bundle", folder, "--out", name)
        return self.verified(self.folder / name)

    def govern(self):
        people = ["--person", "ada:operator:config/quorum-roulette/operator.pem"]
        self.tool("key", "new", "--key", "bob.pem")
        self.tool("govern", "init", "rules", "--approvals", 1, *people,
                  "--person", "bob:approver:bob.pem")
        self.environment["ROULETTE_GOVERN"] = str(self.folder / "rules")

    @contextlib.contextmanager
    def on_another_machine(self):
        own = self.environment["XDG_CONFIG_HOME"]
        self.environment["XDG_CONFIG_HOME"] = str(self.folder / "other-config")
        yield
        self.environment["XDG_CONFIG_HOME"] = own

    def test_governed_run(self):
        self.write(dies=True, procedure=True, faults=[
            {"target": {"procedure": "refresh"}, "do": "procedure", "trigger": {"at_ms": 1100}},
            {"target": {"part": "signer"}, "signal": "SIGKILL", "trigger": {"at_ms": 4000}}])
        text = (self.folder / "e.yaml").read_text()
        (self.folder / "e.yaml").write_text(text.replace(PLANTED["variable"][0],
                                                         PLANTED["variable"][3]))
        self.govern()
        self.tool("govern", "plan", "e.yaml")
        with self.on_another_machine():
            shown = self.tool("govern", "approve", 2, "--key", "bob.pem").stdout
        self.assertIn(PLANTED["procedure"][4], shown)
        other = self.tool("run", "e.yaml", "--var", "value=000000", codes=(2,))
        self.assertIn("refused", other.stderr)

        done = self.tool("run", "e.yaml", "--json", codes=(1,))
        run = run_folder(self.folder / "runs")
        self.assertIn(PLANTED["output"][4], done.stderr)
        kept = (run / "logs/masked.txt").read_text()
        for secret in (*PLANTED["output"], PLANTED["procedure"][4], PLANTED["url"][0], "busy with"):
            self.assertIn(secret, kept)
        self.assertIn(PLANTED["output"][4], self.tool("explain", run).stdout)

        self.tool("report", run)
        (self.folder / "drafts").mkdir()
        self.tool("postmortem", run, "--out", "drafts")
        (self.folder / "year").mkdir()
        bundle = self.bundled(run, "year/run.tar")
        today = time.strftime("%Y-%m-%d", time.gmtime())
        (self.folder / "year/programme.yaml").write_text(json.dumps({
            "format": "roulette-programme", "version": 1, "title": "A year", "from": "2020-01-01",
            "to": today, "services": {"signer": {"operated_by": "Ana", "recovery_objective_s": 60}},
            "tests": [{"bundle": "run.tar", "service": "signer", "tested_by": "Ben",
                       "reason": "a test"}]}))
        year = self.tool("programme", "year", codes=(1,))
        self.assert_clean(bundle, run / "report.html", self.folder / "rules/audit.ndjson",
                          self.folder / "year/programme.html", self.folder / "year/programme.json",
                          *(self.folder / "drafts").iterdir(), verdict=done.stdout,
                          programme=year.stdout + year.stderr,
                          explanation=self.tool("explain", run, "--json").stdout)

    def test_exploration(self):
        self.write(dies=True, explore={"skip": ["SIGSTOP"], "absence_ms": 1000})
        explore = ("explore", "e.yaml", *self.variable, "--out", "found", "--junit", "junit.xml",
                   "--copies", 0)
        self.tool(*explore, "--observe", codes=(0, 2))
        (self.folder / "serve.mark").unlink()
        with self.on_another_machine():
            done = self.tool(*explore, "--minutes", 3, "--json", codes=(1,))
        self.assertIn("continuing", done.stderr)
        found = self.folder / "found"
        bundle = self.bundled(found)
        self.assertIn("reproduce-1.yaml", "".join(dict(contents("", bundle.read_bytes()))))
        self.assert_clean(bundle, found / "report.html", found / "junit.xml",
                          self.folder / "junit.xml", exploration=done.stdout)
        (self.folder / "serve.mark").unlink(missing_ok=True)
        self.tool("run", found / "reproduce-1.yaml", codes=(1,))

    def test_canary(self):
        posts = []

        class Hook(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                posts.append(self.rfile.read(int(self.headers["Content-Length"])).decode())
                self.send_response(204)
                self.end_headers()

        hook = http.server.HTTPServer(("127.0.0.1", self.hook_port), Hook)
        threading.Thread(target=hook.serve_forever, daemon=True).start()
        self.addCleanup(hook.server_close)
        self.addCleanup(hook.shutdown)
        (self.folder / "hook.txt").write_text(f"http://127.0.0.1:{self.hook_port}/\n")
        self.write(dies=True, driver=True)
        canary = ("canary", "e.yaml", *self.variable, "--out", "canary", "--segments", 1,
                  "--pause", 0, "--webhook-file", "hook.txt")
        done = self.tool(*canary, codes=(1,))
        self.assertIn(PLANTED["output"][4], done.stderr)
        (self.folder / "serve.mark").touch()  # now the signer does not even start
        self.assertIn(PLANTED["output"][4], self.tool(*canary, codes=(2,)).stderr)
        self.assertLessEqual({"fail", "error"}, {json.loads(post)["event"] for post in posts})
        folder = self.verified(self.folder / "canary")
        self.assertNotIn("changed", self.tool("verify", folder).stdout)
        self.assert_clean(*(folder / "chain").iterdir(), *(folder / "bundles").iterdir(),
                          posts="".join(posts), segments=done.stdout)

    def test_comparison(self):
        self.write("http.yaml")
        self.write("driver.yaml", driver=True)
        done = self.tool("compare", "http.yaml", "driver.yaml", *self.variable, "--out", "compared",
                         codes=(0, 1, 2))
        results = [self.folder / "compared" / name for name in
                   ("report.html", "compare.json", "compare.csv", "compare.txt")]
        self.assert_clean(*results, table=done.stdout)
        kept = self.folder.glob("runs/**/logs/masked.txt")
        self.assertIn("busy with", "".join(one.read_text() for one in kept))

    def test_stored_run(self):
        self.write()
        self.tool("run", "e.yaml", *self.variable, codes=(0, 1, 2))
        run = run_folder(self.folder / "runs")
        self.assert_clean(self.bundled(run))
        self.tool("run", run / "experiment.yaml", "--runs", "again", codes=(0, 1, 2))
        again = run_folder(self.folder / "again")
        self.assertEqual((again / "experiment.yaml").read_text(),
                         (run / "experiment.yaml").read_text())
        self.assertIn("busy with", (again / "logs/masked.txt").read_text())
        shutil.copy(run / "experiment.yaml", self.folder / "copy.yaml")
        self.assertIn("secrets/experiment.yaml", self.tool("run", "copy.yaml", codes=(64,)).stderr)

        journal = run / "journal.json"  # as an earlier release wrote it
        journal.write_text(re.sub(r' *"masked": true,\n', "", journal.read_text()))
        refused = self.tool("bundle", run, "--out", "old.tar", codes=(2,))
        self.assertIn("--unmasked", refused.stderr)
        self.assertFalse((self.folder / "old.tar").exists())


if __name__ == "__main__":
    main()
