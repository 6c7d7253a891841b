"""Several hosts on one machine, without root: network namespaces on a bridge, each with an sshd.

    with ssh_hosts.Hosts(["a", "b"]) as hosts:
        system["hosts"] = hosts.plan()
        hosts["a"].start(["python3", "service.py", hosts["a"].address])

End the test file with `ssh_hosts.main()`: it runs the file's tests again inside new user, network,
mount and pid namespaces, so no packet and no process can leave them. There the test is at
ssh_hosts.GATEWAY, and not root. The hosts share its files and process ids.
"""
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

SSHD = Path(__file__).resolve().parents[2] / "build/openssh/usr/sbin/sshd"  # from tools/setup
GATEWAY = "10.77.0.254"
USER = "tester"
INSIDE = "SSH_HOSTS_INSIDE"
SKIPPED = 77
SYSTEM_PATH = "/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin"


def unshare():
    # An sshd that believes it is root wants a system user and a folder in /run.
    return ["unshare", "--user", f"--map-user={os.getuid() or 1000}",
            f"--map-group={os.getgid() or 1000}", "--keep-caps", "--net", "--mount", "--pid",
            "--fork", "--kill-child", "--mount-proc"]


def obstacle():
    """Why this machine cannot have such hosts, or None."""
    for program in (str(SSHD), "ssh", "ssh-keygen", "ip", "nft", "unshare", "nsenter"):
        if not shutil.which(program):
            return f"{program} is missing: run tools/setup"
    tried = subprocess.run([*unshare(), "ip", "link", "add", "probe", "type", "bridge"],
                           capture_output=True, text=True)
    return f"no namespaces here: {tried.stderr.strip()}" if tried.returncode else None


def call_inside(words, **options):
    """Runs Python with these arguments inside new namespaces."""
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    why = obstacle()
    if why:
        raise unittest.SkipTest(why)
    with tempfile.TemporaryDirectory(prefix="ssh-hosts-") as runtime:
        environment = dict(os.environ, XDG_RUNTIME_DIR=runtime, **{INSIDE: runtime})
        # The shell is process 1, and reaps orphans.
        return subprocess.run(["setpriv", "--pdeathsig", "KILL", *unshare(), "sh", "-c",
                               '"$@"; exit $?', "sh", sys.executable, "-B", *words],
                              env=environment, **options)


def main():
    """In place of unittest.main()."""
    if os.environ.get(INSIDE):
        unittest.main(module="__main__")
    try:
        sys.exit(call_inside(sys.argv).returncode)
    except unittest.SkipTest as why:
        print(f"skipped: {why}\nOK (skipped=1)")  # as unittest ends, which ctest looks for
        # The launcher takes every other exit code for a failure.
        sys.exit(0 if "ROULETTE_TEST_KEEPS" in os.environ else SKIPPED)


class HostTest(unittest.TestCase):
    """For a file that a runner imports: each test enters the namespaces by itself."""

    def run(self, result=None):
        if not os.environ.get(INSIDE):
            self.setUp = self.tearDown = lambda: None
            setattr(self, self._testMethodName, self.run_inside)
        return super().run(result)

    def run_inside(self):
        name = f"{type(self).__name__}.{self._testMethodName}"
        done = call_inside([sys.modules[type(self).__module__].__file__, name], text=True,
                           stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, 0, done.stdout)
        if "OK (skipped=" in done.stdout:
            self.skipTest(done.stdout)


def wait_for(condition, what, limit_s=60):
    deadline = time.monotonic() + limit_s
    while not (found := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"waited {limit_s} s for {what}")
        time.sleep(0.05)
    return found


def ip(*commands, prefix=()):
    subprocess.run([*prefix, "ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


def new_key(path):
    """Writes a key pair, and returns the public key."""
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", path], check=True)
    return Path(f"{path}.pub").read_text()


def prepare_namespaces():
    """Once: the bridge, and an account that sshd accepts."""
    runtime = Path(os.environ[INSIDE])
    accounts = runtime / "passwd"
    if accounts.exists():
        return
    accounts.write_text(f"{USER}:x:{os.getuid()}:{os.getgid()}::{runtime}:/bin/sh\n")
    subprocess.run(["mount", "--bind", accounts, "/etc/passwd"], check=True)
    ip("link set lo up", "link add switch address 02:00:00:00:00:fe type bridge",
       f"address add {GATEWAY}/24 dev switch", "link set switch up")


class Host:
    """`address`; `folder`, for a test's files; `temporary`, its TMPDIR; `port`, its bridge port."""

    made = 0

    def __init__(self, name, folder):
        Host.made += 1
        self.name, self.folder = name, folder
        self.address, self.port = f"10.77.0.{Host.made}", f"port{Host.made}"
        self.temporary = folder / "tmp"
        self.temporary.mkdir(parents=True)
        self.key = new_key(folder / "host_key")
        self.holder = subprocess.Popen(
            ["unshare", "--net", "--uts", "--mount", "sh", "-c", "echo; exec sleep infinity"],
            stdout=subprocess.PIPE)
        self.processes = [self.holder]
        with self.holder.stdout as entered:
            entered.readline()
        ip(f"link add {self.port} type veth peer name eth0 netns {self.holder.pid}",
           f"link set {self.port} master switch up")
        ip("link set lo up", f"address add {self.address}/24 dev eth0", "link set eth0 up",
           prefix=self.command([]))
        self.run(["hostname", f"host-{name}"])

    def command(self, words):
        """The local command that runs `words` on this host, as the same process."""
        return ["nsenter", "--preserve-credentials", "--net", "--uts", "--mount",
                f"--wd={os.getcwd()}", f"--target={self.holder.pid}", *map(str, words)]

    def run(self, words):
        """Its standard output; it must succeed."""
        return subprocess.run(self.command(words), check=True, text=True,
                              stdout=subprocess.PIPE).stdout

    def start(self, words, **options):
        """A Popen that is killed with the host."""
        self.processes.append(subprocess.Popen(self.command(words), **options))
        return self.processes[-1]

    def start_sshd(self, authorized_keys, path):
        libraries = os.environ.get("LD_LIBRARY_PATH", "")
        config = self.folder / "sshd_config"
        # OpenSSH 9.8 and later start further programs, which are unpacked beside the server.
        programs = {"SshdSessionPath": SSHD.parents[1] / "lib/openssh/sshd-session",
                    "SshdAuthPath": SSHD.parents[1] / "lib/openssh/sshd-auth"}
        config.write_text(
            "".join(f"{key} {file}\n" for key, file in programs.items() if file.exists()) +
            f"ListenAddress {self.address}:22\nHostKey {self.folder}/host_key\nPidFile none\n"
            f"AuthorizedKeysFile {authorized_keys}\nStrictModes no\nUsePAM no\n"
            "PasswordAuthentication no\nKbdInteractiveAuthentication no\n"
            "KexAlgorithms curve25519-sha256\nCiphers aes128-gcm@openssh.com\n"
            f"SetEnv TMPDIR={self.temporary} PATH={path} LD_LIBRARY_PATH={libraries}\n")
        self.start([SSHD, "-D", "-f", config, "-E", self.folder / "sshd.log"])

    def accepts_ssh(self):
        with socket.socket() as probe:
            probe.settimeout(1)
            return probe.connect_ex((self.address, 22)) == 0

    def pids(self):
        """All that runs on this host, whoever started it."""
        def network(pid):
            try:
                return os.readlink(f"/proc/{pid}/ns/net")
            except OSError:
                return None
        own = network(self.holder.pid)
        return [int(pid) for pid in os.listdir("/proc")
                if pid.isdigit() and own and network(pid) == own]

    def close(self):
        for pid in self.pids():
            try:
                os.kill(pid, 9)
            except ProcessLookupError:
                pass
        for process in self.processes:
            process.kill()
            process.wait()


class Hosts:
    """`installed`: the hosts have $ROULETTE on their PATH, which saves copying it."""

    def __init__(self, names, installed=True):
        if not os.environ.get(INSIDE):
            raise unittest.SkipTest("run this file as a program that ends with ssh_hosts.main()")
        prepare_namespaces()
        self.folder = Path(tempfile.mkdtemp(dir=os.environ[INSIDE]))
        self.identity, self.known_hosts = self.folder / "identity", self.folder / "known_hosts"
        self.programs = self.folder / "bin"  # first on the PATH of every host
        self.programs.mkdir()
        if installed:
            (self.programs / "roulette").symlink_to(Path(os.environ["ROULETTE"]).resolve())
        new_key(self.identity)
        self.hosts = {name: Host(name, self.folder / "hosts" / name) for name in names}
        self.known_hosts.write_text("".join(f"{host.address} {host.key}" for host in self))
        for host in self:
            host.start_sshd(f"{self.identity}.pub", f"{self.programs}:{SYSTEM_PATH}")
        for host in self:
            wait_for(host.accepts_ssh, f"the sshd of host {host.name}")

    def plan(self):
        """`system.hosts` of an experiment file."""
        return {host.name: {"ssh": f"{USER}@{host.address}", "config": "/dev/null",
                            "identity": str(self.identity), "known_hosts": str(self.known_hosts)}
                for host in self}

    def close(self):
        for host in self:
            host.close()
        shutil.rmtree(self.folder, ignore_errors=True)

    def __getitem__(self, name):
        return self.hosts[name]

    def __iter__(self):
        return iter(self.hosts.values())

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()
