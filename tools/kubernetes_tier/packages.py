"""The cluster's programs, from conda-forge and Debian.

Invariant: they are only unpacked, below build/. Nothing is installed and no service starts.
"""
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


def fetch_debian() -> None:
    """With those of their dependencies that this machine lacks."""
    archives, lists = FOLDER / "archives", FOLDER / "lists"
    for folder in (archives / "partial", lists / "partial", DEBIAN / "usr"):
        folder.mkdir(parents=True)
    apt = ["apt-get", "-qq", "-o", "Debug::NoLocking=true", "-o", f"Dir::State::lists={lists}",
           "-o", f"Dir::Cache={FOLDER}", "-o", f"Dir::Cache::archives={archives}"]
    call(*apt, "update")
    call(*apt, "install", "--yes", "--download-only", "--reinstall", "--no-install-recommends",
         *FROM_DEBIAN)
    for package in sorted(archives.glob("*.deb")):
        call("dpkg-deb", "--extract", package, DEBIAN)
    for name in ("bin", "sbin", "lib"):  # only usr/ is laid over the machine's
        if (DEBIAN / name).is_dir():
            call("cp", "--archive", DEBIAN / name, DEBIAN / "usr")
    shutil.rmtree(archives)
    shutil.rmtree(lists)


def fetch() -> None:
    if not are_fetched():
        for program in ("micromamba", "apt-get", "dpkg-deb"):
            if not shutil.which(program):
                raise Missing(f"{program} is not installed: see docs/TESTING.md")
        shutil.rmtree(FOLDER, ignore_errors=True)
        fetch_debian()
        call("micromamba", "create", "--yes", "--quiet", "--root-prefix", FOLDER / "mamba",
             "--prefix", CONDA, "--override-channels", "--channel", "conda-forge", *FROM_CONDA)
        RECEIPT.write_text(WANTED)
    print(f"{call(CONDA / 'bin/kubelet', '--version').strip()} is in {FOLDER}")
