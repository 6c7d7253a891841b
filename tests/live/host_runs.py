"""What the tests of parts on other hosts share: experiment files, runs, and toy signers."""
import json
import pathlib
import subprocess
import sys

import ssh_hosts
from run_tool import PATIENCE, ROOT, TOOL, Tool, fresh_runs, records, run_folder

EXAMPLES = ROOT / "chaos/experiments"
PYTHON = str(pathlib.Path(sys.executable).resolve())
TOY_KEY = "03024c3f6cb1580594fa9e2670afa5ac4795f33f79fed5fdedba14c647f5e96a74"
SSHD_TITLES = ("sshd:", "sshd-session:", "sshd-auth:")  # the last two since OpenSSH 9.8 and 10.0


class HostRuns(ssh_hosts.HostTest):
    def start_hosts(self, names, installed=True):
        self.folder = fresh_runs("hosts-" + self._testMethodName)
        self.runs = self.folder / "runs"
        self.runs.mkdir()
        self.hosts = ssh_hosts.Hosts(names, installed)
        self.addCleanup(self.hosts.close)

    def signer_group(self, places):
        """`system` of a 2-of-3 group whose members the run starts, on these three hosts."""
        addresses = [self.hosts[name].address for name in places]
        urls = [f"http://{address}:{28101 + i}" for i, address in enumerate(addresses)]
        parts = {f"signer-{i}": {
            "host": place, "ready": {"http": url + "/health"},
            "command": [PYTHON, "-B", str(EXAMPLES / "signing/toy_signer.py"), "--member", str(i),
                        "--scheme", "ecdsa-secp256k1", "--hosts", *addresses,
                        "--data", str(self.hosts[place].folder / "data")]}
                 for i, (place, url) in enumerate(zip(places, urls), 1)}
        return {"hosts": self.hosts.plan(), "parts": parts, "signing": {
            "scheme": "ecdsa-secp256k1", "test_key": TOY_KEY, "protocol": "single",
            "quorum": {"parts": list(parts), "threshold": 2},
            "request": {"urls": [url + "/sign" for url in urls],
                        "body": {"digest": "{digest_hex}"}, "signature": "/signature"},
            "objectives": {"outage_ms": 20000}}}

    def experiment(self, **extension):
        path = self.folder / "experiment.yaml"
        path.write_text(json.dumps({
            "title": self._testMethodName.replace("_", " "),
            "description": "The system keeps its promises under these faults.",
            "extensions": [{"name": "quorum-roulette", "version": 1, "seed": 1, **extension}]}))
        return path

    def call(self, *words):
        return subprocess.run([*map(str, words)], cwd=self.folder, text=True, capture_output=True,
                              stdin=subprocess.DEVNULL, timeout=100 * PATIENCE)

    def run_to(self, expected, path):
        """The verdict of a run that must end in `expected`."""
        done = self.call(TOOL, "run", path, "--runs", self.runs, "--json", "--keep")
        self.assertTrue(done.stdout, done.stderr)
        verdict = json.loads(done.stdout)
        self.assertEqual(verdict["verdict"], expected, done.stderr)
        return verdict

    def start_run(self, path):
        return Tool(self.folder, "run", path, "--runs", self.runs, "--json", "--keep")

    def fault_records(self):
        return records(run_folder(self.runs) / "faults.ndjson")

    def check_bundle(self, expected):
        def output_of(*words):
            done = self.call(*words)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            return done.stdout
        trust = output_of(TOOL, "key", "new", "--key", "operator.pem").split()[1]
        output_of(TOOL, "bundle", run_folder(self.runs), "--key", "operator.pem", "--out", "b.tar")
        found = json.loads(output_of(TOOL, "verify", "b.tar", "--trust", trust, "--json"))
        self.assertEqual((found["consistent"], found["verdict"]), (True, expected))
        self.assertIn(f"verdict stated: {expected};", output_of(
            sys.executable, "-B", "-I", ROOT / "tools/verify_bundle.py", "b.tar", "--trust", trust))

    def check_nothing_is_left(self, *allowed):
        """No file, and no process but sshd and the pids `allowed`."""
        def left():
            own = {*allowed, *(process.pid for host in self.hosts for process in host.processes)}
            return [*(path for host in self.hosts for path in host.temporary.iterdir()),
                    *(command_line(pid) for host in self.hosts for pid in host.pids()
                      if pid not in own and not command_line(pid).startswith(SSHD_TITLES))]
        try:
            ssh_hosts.wait_for(lambda: not left(), "the hosts to be clean")
        except AssertionError:
            self.assertEqual(left(), [])


def command_line(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/cmdline").read_text().replace("\0", " ").strip()
    except OSError:
        return ""
