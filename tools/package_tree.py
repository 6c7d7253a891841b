"""The Debian package with everything that it needs, for tools/archive and tools/image.

To the package's files it adds etcd and bitcoind from tools/fetch-deps, Python for the examples and
the verifier, the libraries that all of them load, and their licences. Python and the libraries are
those of this machine. A subclass says where the libraries go, and how a program finds them.

Invariant: a file of this machine that no Debian package has is refused: its licence is unknown.
"""
import abc
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

TOOLS = Path(__file__).resolve().parent
# Below the prefix.
PROGRAMS = Path("lib/roulette")
NODE_LIBRARIES = PROGRAMS / "bitcoin-lib"  # bitcoind needs a newer C library than the rest
PYTHON = PROGRAMS / "python"
LICENCES = Path("share/doc/quorum-roulette/licences")

OURS = ("roulette", "roulette-signer", "roulette-coordinator", "roulette-ledger")
THIRD_PARTY = ("etcd", "etcdctl", "bitcoind", "bitcoin-cli")
PYTHON_LEFT_OUT = ("__pycache__", "config-*", "distutils", "ensurepip", "idlelib", "lib2to3",
                   "pydoc_data", "sitecustomize.py", "test", "tkinter", "turtledemo", "venv",
                   "_crypt.*", "_curses*", "_dbm.*", "_gdbm.*", "_test*", "_tkinter.*", "nis.*",
                   "readline.*")
LIBRARY_LINE = re.compile(r"^\s*(?:\S+ => )?(/.+) \(0x[0-9a-f]+\)$", re.MULTILINE)


class Missing(Exception):
    """An input that this machine does not have."""


def output_of(*words: str | Path) -> str:
    # Without LD_LIBRARY_PATH: the tree's loader will not have it either.
    done = subprocess.run(words, capture_output=True, text=True, stdin=subprocess.DEVNULL,
                          env={"PATH": os.environ.get("PATH", os.defpath), "LC_ALL": "C"})
    if done.returncode != 0:
        raise Missing(f"{' '.join(map(str, words))} failed: {done.stderr.strip()}")
    return done.stdout


def libraries_of(program: Path) -> list[Path]:
    """With the loader."""
    listing = output_of("ldd", program)
    if absent := re.findall(r"(\S+) => not found", listing):
        raise Missing(f"{program.name} needs {', '.join(absent)}: install the package's "
                      "dependencies on this machine")
    return [Path(path) for path in LIBRARY_LINE.findall(listing)]


def packages_of(files: set[Path]) -> list[str]:
    """dpkg knows a file of /usr/lib by that path or as one of /lib."""
    owners = {}
    names = {file: (str(file), str(file).removeprefix("/usr")) for file in files}
    found = subprocess.run(["dpkg-query", "--search", *(n for two in names.values() for n in two)],
                           capture_output=True, text=True, env={**os.environ, "LC_ALL": "C"})
    for package, path in re.findall(r"^([^\s,]+).*?: (/.*)$", found.stdout, re.MULTILINE):
        if package not in ("diversion", "local"):
            owners[path] = package
    if unknown := sorted(str(file) for file in files if not owners.keys() & names[file]):
        raise Missing(f"the licence of {unknown[0]} is unknown, because no Debian package has it")
    return sorted(set(owners.values()))


class Tree(abc.ABC):
    """`prefix` takes what the package has below /usr. `deps` is the folder of tools/fetch-deps."""

    def __init__(self, prefix: Path, package: Path, deps: Path) -> None:
        self.prefix, self.deps = prefix, deps
        self.taken: set[Path] = set()  # files of this machine
        if not (deps / "manifest.json").is_file():
            raise Missing(f"{deps} has no manifest.json: run tools/fetch-deps")
        self.manifest = json.loads((deps / "manifest.json").read_text())
        self._add_package(package)
        self._add_third_party()
        self._add_python()

    @abc.abstractmethod
    def place_of(self, library: Path) -> Path:
        """For the copy of a library of this machine."""

    @abc.abstractmethod
    def finish_program(self, program: Path) -> None:
        """Make it find those copies."""

    @abc.abstractmethod
    def add_node_program(self, source: Path, loader: Path) -> None:
        """Add a program that runs only through `loader`, which is in NODE_LIBRARIES."""

    def take(self, source: Path, target: Path) -> None:
        """Copy a file of this machine, and remember it for add_licences()."""
        target.parent.mkdir(parents=True, exist_ok=True)
        if not target.exists():
            shutil.copy(source, target)
        if not source.name.startswith("libsecp256k1."):  # the package's copyright file has it
            self.taken.add(source.resolve())

    def add_licences(self) -> None:
        """The last step. packages.txt says where the sources are."""
        folder = self.prefix / LICENCES
        shutil.copytree("/usr/share/common-licenses", folder / "common-licenses")
        if (self.deps / "licences").is_dir():
            shutil.copytree(self.deps / "licences", folder / "unstable")
        else:
            print(f"warning: {self.deps} lacks the licences of etcd and bitcoind: do not pass the "
                  "result on. tools/package fetches them", file=sys.stderr)
        lines = ["Files of these Debian packages are included. `apt-get source NAME=VERSION` or",
                 "Debian's snapshot archive has their sources.", ""]
        for package in packages_of(self.taken):
            name = package.partition(":")[0]
            shutil.copy(Path("/usr/share/doc", name, "copyright"), folder / name)
            lines.append(output_of("dpkg-query", "--show", "--showformat",
                                   "${Package} ${Version}", package))
        lines += [f"unstable/{one['name']} {one['version']}" for one in self.manifest["packages"]]
        (folder / "packages.txt").write_text("\n".join(lines) + "\n")

    def _add_libraries(self, file: Path) -> None:
        for library in libraries_of(file):
            if not library.resolve().is_relative_to(self.prefix):
                self.take(library, self.place_of(library))

    def _complete_program(self, program: Path) -> None:
        self._add_libraries(program)
        self.finish_program(program)

    def _add_package(self, package: Path) -> None:
        with tempfile.TemporaryDirectory() as folder:
            output_of("dpkg-deb", "--extract", package, folder)
            shutil.copytree(Path(folder, "usr"), self.prefix, symlinks=True)
        for name in OURS:
            if not (self.prefix / PROGRAMS / name).is_file():
                raise Missing(f"{package} has no {PROGRAMS / name}: build it with tools/package")
        for name in OURS:
            self._complete_program(self.prefix / PROGRAMS / name)

    def _add_third_party(self) -> None:
        for name in THIRD_PARTY:
            entry = self.manifest["programs"][name]
            program = self.deps / entry["path"]
            if hashlib.sha256(program.read_bytes()).hexdigest() != entry["sha256"]:
                raise Missing(f"{program} differs from its manifest: run tools/fetch-deps again")
            if "loader" in entry:
                folder = self.prefix / NODE_LIBRARIES
                shutil.copytree(self.deps / entry["library_path"], folder, dirs_exist_ok=True)
                self.add_node_program(program, folder / Path(entry["loader"]).name)
            else:
                shutil.copy(program, self.prefix / PROGRAMS / name)
                self._complete_program(self.prefix / PROGRAMS / name)

    def _add_python(self) -> None:
        """Debian's. It finds its modules relative to its own file."""
        source, program = Path("/usr/bin/python3").resolve(), self.prefix / PYTHON / "bin/python3"
        modules = self.prefix / PYTHON / "lib" / source.name
        self.take(source, program)
        self._complete_program(program)
        shutil.copytree(Path("/usr/lib", source.name), modules,
                        ignore=shutil.ignore_patterns(*PYTHON_LEFT_OUT))
        for module in sorted(modules.glob("lib-dynload/*.so")):
            self._add_libraries(module)


def normalised(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    """Owned by root, without a date, and with a mode that does not depend on the umask."""
    entry.uid = entry.gid = entry.mtime = 0
    entry.uname = entry.gname = ""
    entry.mode = 0o1777 if entry.mode & 0o1000 else 0o755 if entry.mode & 0o100 else 0o644
    return entry
