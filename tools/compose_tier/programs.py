"""The engine, Compose and the servers of the test stacks, from Debian and conda-forge.

Invariant: they are only unpacked, below build/. Nothing is installed and no service starts.
"""
import pathlib
import shutil
import tempfile

from kubernetes_tier.layout import ROOT, call
from kubernetes_tier.packages import fetch_into

FOLDER = ROOT / "build/compose"
DEBIAN, COMPOSE, IMAGE = FOLDER / "debian", FOLDER / "docker-compose", FOLDER / "image.tar"
FROM_CONDA = ["docker-compose"]
FROM_DEBIAN = ["aardvark-dns", "busybox-static", "conmon", "crun", "iproute2", "iptables",
               "netavark", "nftables", "podman", "postgresql-15", "python3-psycopg2",
               "python3-redis", "redis-server"]
RECEIPT, WANTED = FOLDER / "packages.txt", "\n".join(FROM_CONDA + FROM_DEBIAN) + "\n"
USER = 1000


def are_fetched() -> bool:
    return RECEIPT.exists() and RECEIPT.read_text() == WANTED


def make_image() -> None:
    """BusyBox, a user and an empty /data. A stack mounts /usr for any other program."""
    with tempfile.TemporaryDirectory(dir=FOLDER) as temporary:
        root = pathlib.Path(temporary)
        root.chmod(0o755)
        for name in ("bin", "data", "dev", "etc", "proc", "sys", "tmp", "usr"):
            (root / name).mkdir()
        for name in ("data", "tmp"):
            (root / name).chmod(0o1777)
        for name in ("lib", "lib64"):
            (root / name).symlink_to(f"usr/{name}")
        shutil.copy(DEBIAN / "usr/bin/busybox", root / "bin")
        for applet in set(call(root / "bin/busybox", "--list").split()) - {"busybox"}:
            (root / "bin" / applet).symlink_to("busybox")
        (root / "etc/passwd").write_text(
            f"root:x:0:0::/:/bin/sh\napp:x:{USER}:{USER}::/data:/bin/sh\n")
        (root / "etc/group").write_text(f"root:x:0:\napp:x:{USER}:\n")
        call("tar", "--create", "--file", IMAGE, "--directory", root, ".")


def fetch() -> None:
    if not are_fetched():
        fetch_into(FOLDER, FROM_DEBIAN, FROM_CONDA)
        shutil.copy(next(path for path in FOLDER.glob("conda/**/docker-compose")), COMPOSE)
        for name in ("conda", "mamba"):
            shutil.rmtree(FOLDER / name)
        make_image()
        RECEIPT.write_text(WANTED)
    print(f"{call(COMPOSE, 'version').strip()} is in {FOLDER}")
