"""clang-tidy for tools/linters: which sources it reads, with which flags, and what it remembers.

Reading all sources takes many minutes, so there are two memories. The build folder remembers each
source that was clean together with all the project's headers that it includes. The committed
RECORD holds a hash of each file that was clean, for a checkout that has no build folder yet.

Invariant: a file whose content or rules differ from the record is read by `changed`. A header is
read through one source that includes it; only `everything` reads all those that do.
"""
import functools
import hashlib
import json
import os
import re
import shlex
import subprocess
import tempfile
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
RECORD = ROOT / "tests/lint/tidy_record.txt"
PRECOMPILED = ROOT / "tests/sanitizers/precompiled.h"
VERSION = 22
OWN_INCLUDE = re.compile(r'^#include "([^"]+)"', re.MULTILINE)
LANGUAGE = ("-xc++", "-std=c++20", f"-I{ROOT}")


@functools.cache
def included(path: Path) -> list[Path]:
    """The project's files that it names, from the root or beside it."""
    names = OWN_INCLUDE.findall((ROOT / path).read_text(encoding="utf-8"))
    places = [place for name in names for place in (Path(name), path.parent / name)]
    return [place for place in places if (ROOT / place).is_file()]


@functools.cache
def with_headers(path: Path) -> frozenset[Path]:
    found, unread = {path}, [path]
    while unread:
        inner = set(included(unread.pop())) - found
        found |= inner
        unread += inner
    return frozenset(found)


@functools.cache
def content_hash(path: Path) -> str:
    """Of the file, and of the rules that it is checked by."""
    rules = f"{VERSION}\0".encode() + (ROOT / ".clang-tidy").read_bytes()
    return hashlib.sha256(rules + b"\0" + (ROOT / path).read_bytes()).hexdigest()[:16]


def compile_flags(build: Path) -> dict[Path, list[str]]:
    """The macros and include folders of each source. One that is compiled in a unit
    (tools/unity.cmake) has those of its unit."""
    found: dict[Path, list[str]] = {}
    for entry in json.loads((build / "compile_commands.json").read_text(encoding="utf-8")):
        file = Path(entry["directory"], entry["file"])
        words = shlex.split(entry["command"].replace(" -isystem ", " -isystem"))
        flags = [word for word in words if word.startswith(("-D", "-I", "-isystem"))]
        if file.parent.name == "Unity":
            files = [Path(name) for name in OWN_INCLUDE.findall(file.read_text(encoding="utf-8"))]
        else:
            files = [] if file.is_relative_to(build) else [file]
        for source in files:
            if source.is_file():
                found.setdefault(source.relative_to(ROOT), flags)
    return found


class Tidy:
    def __init__(self, sources: list[Path], build: Path, program: Callable[[str, str], str],
                 run: Callable[..., bool]) -> None:
        """`sources`: the files that are not exempt. `program` finds a program, `run` runs one."""
        self.files = {path for path in sources if path.suffix in (".cpp", ".h")}
        self.flags = compile_flags(build.resolve())
        self.clean = build / "tidy"
        self.tidy = program(f"clang-tidy-{VERSION}", f"clang-tidy-{VERSION}")
        self.compiler = program(f"clang++-{VERSION}", f"clang-{VERSION}")
        self.run = run

    def everything(self) -> bool:
        return self.read(self.files)

    def changed(self) -> bool:
        recorded = set(RECORD.read_text(encoding="utf-8").splitlines())
        files = {path for path in self.files if f"{path} {content_hash(path)}" not in recorded}
        if files:
            print(f"tidy: {len(files)} of {len(self.files)} files differ from "
                  f"{RECORD.relative_to(ROOT)}; `tools/linters tidy-record` updates it", flush=True)
        return self.read(files)

    def record(self) -> bool:
        if not self.changed():
            return False
        RECORD.write_text("".join(f"{path} {content_hash(path)}\n" for path in sorted(self.files)),
                          encoding="utf-8")
        return True

    def units(self, files: set[Path]) -> list[Path]:
        """What to compile so that each of the files is read. A header that no source includes is
        compiled by itself."""
        units = sorted(path for path in files if path.suffix == ".cpp")
        seen = {path for unit in units for path in with_headers(unit)}
        for header in sorted(files):
            if header not in seen:
                users = [path for path in self.flags.keys() | self.files
                         if path.suffix == ".cpp" and header in with_headers(path)]
                units.append(min(users, default=header, key=lambda path: (
                    path.stem != header.stem, len(with_headers(path)), path)))
                seen |= with_headers(units[-1])
        return units

    def memory_of(self, unit: Path) -> Path:
        state = [(str(path), content_hash(path), path in self.files)
                 for path in sorted(with_headers(unit))]
        return self.clean / hashlib.sha256(repr((str(unit), state)).encode()).hexdigest()

    def read(self, files: set[Path]) -> bool:
        units = [unit for unit in self.units(files) if not self.memory_of(unit).exists()]
        if not units:
            return True
        self.clean.mkdir(exist_ok=True)
        with tempfile.TemporaryDirectory() as folder, ThreadPoolExecutor(os.cpu_count()) as pool:
            header = Path(folder, "precompiled.pch")
            subprocess.run([self.compiler, *LANGUAGE, "-fpch-instantiate-templates", "-xc++-header",
                            PRECOMPILED, "-o", header], check=True)
            return all(list(pool.map(lambda unit: self.read_unit(unit, header), units)))

    def read_unit(self, unit: Path, header: Path) -> bool:
        shown = [{"name": f"/{path}"} for path in sorted(with_headers(unit) & self.files)]
        # For the precompiled header's sake every source has the same language flags.
        if not self.run(self.tidy, "--quiet", "--header-filter=.*",
                        f"--line-filter={json.dumps(shown)}", ROOT / unit, "--", *LANGUAGE,
                        "-Wreserved-identifier", "-include-pch", header,
                        *self.flags.get(unit, [])):
            return False
        self.memory_of(unit).touch()
        return True
