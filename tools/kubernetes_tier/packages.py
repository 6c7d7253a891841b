"""The cluster's programs, from conda-forge and Debian.

Invariant: they are only unpacked, below build/. Nothing is installed and no service starts.
"""
import pathlib
import shutil

from .layout import ROOT, Missing, call

FOLDER = ROOT / "build/kubernetes"
CONDA, DEBIAN = FOLDER / "conda", FOLDER / "debian"
FROM_CONDA = [f"kubernetes-{part}=1.34" for part in ("server", "node", "client")]
FROM_DEBIAN = ["busybox-static", "catatonit", "containerd", "containernetworking-plugins",
               "etcd-server", "iproute2", "nftables", "postgresql-15", "python3-psycopg2",
               "python3-redis", "redis-server", "runc"]
RECEIPT, WANTED = FOLDER / "packages.txt", "\n".join(FROM_CONDA + FROM_DEBIAN) + "\n"


def are_fetched() -> bool:
    return RECEIPT.exists() and RECEIPT.read_text() == WANTED


def fetch_debian(home: pathlib.Path, names: list[str]) -> None:
    """Into `home`/debian, with those of their dependencies that this machine lacks."""
    archives, lists, debian = home / "archives", home / "lists", home / "debian"
    for folder in (archives / "partial", lists / "partial", debian / "usr"):
        folder.mkdir(parents=True)
    apt = ["apt-get", "-qq", "-o", "Debug::NoLocking=true", "-o", f"Dir::State::lists={lists}",
           "-o", f"Dir::Cache={home}", "-o", f"Dir::Cache::archives={archives}"]
    call(*apt, "update")
    call(*apt, "install", "--yes", "--download-only", "--reinstall", "--no-install-recommends",
         *names)
    for package in sorted(archives.glob("*.deb")):
        call("dpkg-deb", "--extract", package, debian)
    for name in ("bin", "sbin", "lib"):  # only usr/ is laid over the machine's
        if (debian / name).is_dir():
            call("cp", "--archive", debian / name, debian / "usr")
    shutil.rmtree(archives)
    shutil.rmtree(lists)


def fetch_into(home: pathlib.Path, from_debian: list[str], from_conda: list[str]) -> None:
    for program in ("micromamba", "apt-get", "dpkg-deb"):
        if not shutil.which(program):
            raise Missing(f"{program} is not installed: see docs/internals/testing.md")
    shutil.rmtree(home, ignore_errors=True)
    fetch_debian(home, from_debian)
    call("micromamba", "create", "--yes", "--quiet", "--root-prefix", home / "mamba",
         "--prefix", home / "conda", "--override-channels", "--channel", "conda-forge", *from_conda)


def fetch() -> None:
    if not are_fetched():
        fetch_into(FOLDER, FROM_DEBIAN, FROM_CONDA)
        RECEIPT.write_text(WANTED)
    print(f"{call(CONDA / 'bin/kubelet', '--version').strip()} is in {FOLDER}")
