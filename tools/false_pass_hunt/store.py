"""The outcomes of earlier calls, by the content of all that decides them.

Invariant: a wrong outcome is remembered like a right one, so a second try cannot hide it.
"""
import hashlib
import pathlib

from .outcome import Outcome
from .pairs import ROOT, Pair

# flaws.py and disguises.py count through the pair's own text, so a new entry repeats no other pair.
HUNT_SOURCES = [*(f"tools/false_pass_hunt/{name}.py"
                  for name in ("anvil_damage", "damage", "outcome", "proxy", "trial")),
                "tools/core_quota.py"]


class Store:
    def __init__(self, folder: pathlib.Path, program: pathlib.Path) -> None:
        self.folder, self.program = folder, program
        self.digests: dict[tuple[pathlib.Path, int, int], bytes] = {}
        folder.mkdir(parents=True, exist_ok=True)

    def digest(self, path: pathlib.Path) -> bytes:
        status = path.stat()
        version = path, status.st_ctime_ns, status.st_size
        if version not in self.digests:
            self.digests[version] = hashlib.sha256(path.read_bytes()).digest()
        return self.digests[version]

    def key(self, pair: Pair) -> str:
        """From the files as they are now."""
        sources = sorted(path for pattern in (*HUNT_SOURCES, *pair.flaw.sources)
                         for path in ROOT.glob(pattern) if path.is_file())
        content = b"".join(map(self.digest, [self.program, *sources]))
        return hashlib.sha256(content + pair.trial.text().encode()).hexdigest()

    def get(self, key: str) -> Outcome | None:
        path = self.folder / key
        return Outcome.read(path.read_text(encoding="utf-8")) if path.exists() else None

    def put(self, key: str, outcome: Outcome) -> None:
        unfinished = self.folder / f"{key}.new"
        unfinished.write_text(outcome.text(), encoding="utf-8")
        unfinished.replace(self.folder / key)
