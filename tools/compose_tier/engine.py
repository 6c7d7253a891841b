"""Podman in namespaces of its own, with a command beside it.

Invariant: its mounts, links and routes are private, no route leaves them, and no socket of the
machine's /run is visible. When this process ends, even by SIGKILL, so does every container.
"""
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import threading
import time

from kubernetes_tier.layout import ROOT, Missing, call

from . import programs

SELF = [sys.executable, str(ROOT / "tools/compose")]
HOME = pathlib.Path("/run/tier")
SOCKET = HOME / "engine.sock"
IMAGE = "localhost/base:1"
START_LIMIT_S = 60
NO_SUCH_NAME = b"\x81\x83"  # the flags of such a response (RFC 1035, 4.1.1)
CONFIGURATION = {
    "containers.conf": """[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
runtime = "crun"
[containers]
cgroups = "disabled"
cgroupns = "host"
default_sysctls = []
default_ulimits = []
log_driver = "k8s-file"
[network]
network_backend = "netavark"
""",
    "storage.conf": f"""[storage]
driver = "vfs"
graphroot = "{HOME}/store"
runroot = "{HOME}/state"
""",
    "policy.json": '{"default": [{"type": "insecureAcceptAnything"}]}\n',
}


def run(command: list[str]) -> int:
    if os.geteuid() != 0:
        raise Missing("the engine needs root: run as root")
    if not programs.are_fetched():
        raise Missing("Podman and Compose are not downloaded: run tools/compose setup")
    return subprocess.call(
        ["setpriv", "--pdeathsig=KILL", "unshare", "--pid", "--kill-child", "--mount-proc",
         "--propagation=private", "--net", "--uts", "--ipc", *SELF, "--inside", *command])


def lay_over(folder: str) -> None:
    """What is written there from now on ends with the namespaces."""
    upper, work = (HOME / kind / folder.strip("/") for kind in ("upper", "work"))
    for made in (upper, work):
        made.mkdir(parents=True)
    call("mount", "-t", "overlay", "-o", f"lowerdir={folder},upperdir={upper},workdir={work}",
         "overlay", folder)


def prepare_files() -> None:
    for folder in ("/run", "/dev/shm"):
        call("mount", "-t", "tmpfs", "-o", "mode=1777,size=4g", "tmpfs", folder)
    call("mount", "-t", "overlay", "-o", f"ro,lowerdir={programs.DEBIAN}/usr:/usr", "usr", "/usr")
    call("mount", "-t", "sysfs", "-o", "ro", "sysfs", "/sys")
    call("mount", "-t", "cgroup2", "-o", "ro", "none", "/sys/fs/cgroup")
    for folder in ("/etc", "/var/lib"):
        lay_over(folder)
    pathlib.Path("/etc/containers").mkdir(exist_ok=True)
    for name, text in CONFIGURATION.items():
        pathlib.Path("/etc/containers", name).write_text(text)
    for name, text in (("hosts", "127.0.0.1 localhost tier\n"),
                       ("resolv.conf", "nameserver 127.0.0.1\n")):
        pathlib.Path("/etc", name).unlink(missing_ok=True)
        pathlib.Path("/etc", name).write_text(text)
    (HOME / "bin").mkdir()
    shutil.copy(programs.COMPOSE, HOME / "bin")
    for name in ("iptables", "ip6tables"):
        (HOME / "bin" / name).symlink_to("/usr/sbin/xtables-nft-multi")


def prepare_environment() -> None:
    """No setting of the caller leads to another engine."""
    for name in list(os.environ):
        if name.lower().endswith("_proxy") or name.startswith(("DOCKER_", "COMPOSE_", "CONTAINER")):
            del os.environ[name]
    os.environ.update(PATH=f"{HOME}/bin:/usr/sbin:/usr/bin:/sbin:/bin",
                      DOCKER_HOST=f"unix://{SOCKET}", DOCKER_CONFIG=str(HOME / "docker"),
                      XDG_STATE_HOME=str(HOME / "notes"), ROULETTE_TEST_ENGINE=str(SOCKET))


def refuse_other_names() -> None:
    """Podman's name server waits long for a silent one, and answers nothing meanwhile."""
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind(("127.0.0.1", 53))

    def answer() -> None:
        while True:
            query, client = server.recvfrom(4096)
            server.sendto(query[:2] + NO_SUCH_NAME + query[4:], client)
    threading.Thread(target=answer, daemon=True).start()


def start_engine() -> None:
    call("podman", "import", "--quiet", "--change", "ENV PATH=/usr/bin:/bin", programs.IMAGE, IMAGE)
    log = HOME / "engine.log"
    with open(log, "wb") as out:
        service = subprocess.Popen(["podman", "system", "service", "--time=0", f"unix://{SOCKET}"],
                                   stdin=subprocess.DEVNULL, stdout=out, stderr=out,
                                   start_new_session=True)
    deadline = time.monotonic() + START_LIMIT_S
    while not SOCKET.exists():
        if service.poll() is not None or time.monotonic() > deadline:
            raise Missing(f"Podman did not start: {log.read_text(errors='replace')[-2000:]}")
        time.sleep(0.1)


def serve(command: list[str]) -> int:
    """As the first process of the namespaces, which has to reap the engine's orphans."""
    prepare_files()
    prepare_environment()
    socket.sethostname("tier")
    call("ip", "link", "set", "lo", "up")
    refuse_other_names()
    start_engine()
    child = subprocess.Popen(command)
    while True:
        pid, status = os.wait()
        if pid == child.pid:
            child.returncode = os.waitstatus_to_exitcode(status)
            return child.returncode
