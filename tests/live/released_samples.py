"""The samples in tests/released/COMMIT, and which test reads which: see the README there.

Invariant: a test gets a sample through `reads` or `reads_bundles`, so `unread` knows its readers.
"""
import functools
import json
import os
import pathlib
import re
import subprocess
import tarfile

from ports import free_ports
from run_tool import PATIENCE, ROOT, kept_folder

RELEASED = ROOT / "tests/released"
RELEASES = sorted(path for path in RELEASED.iterdir() if path.is_dir())
readers = {}  # "CLASS.TEST": the files that it reads


def for_each(samples):
    """Makes a test of `check(self, file, folder, *more)`, for each (file, *more) of `samples`."""
    def decorate(check):
        readers[check.__qualname__] = {file for file, *_ in samples}

        @functools.wraps(check)
        def test(self):
            self.assertGreater(len(samples), 0)
            for file, *more in samples:
                with self.subTest(str(file.relative_to(RELEASED))), kept_folder() as folder:
                    check(self, file, pathlib.Path(folder), *more)
        return test
    return decorate


def reads(*names):
    return for_each([(release / name,) for release in RELEASES for name in names
                     if (release / name).exists()])


def reads_bundles(kind):
    """The check also gets the bundle's entry in bundles.json."""
    return for_each([(release / f"{name}.tar.xz", entry) for release in RELEASES
                     for name, entry in json.loads((release / "bundles.json").read_text()).items()
                     if entry.get("kind", "run") == kind])


def unread(tests):
    """The stored files that none of these tests reads."""
    stored = {path for path in RELEASED.rglob("*") if path.is_file()}
    lists = {RELEASED / "README.md", *(release / "bundles.json" for release in RELEASES)}
    return stored.difference(lists, *(readers[test] for test in tests))


def unpack(archive, folder):
    with tarfile.open(archive) as tar:
        tar.extractall(folder, filter="data") if hasattr(tarfile, "data_filter") \
            else tar.extractall(folder)


def call(folder, *words):
    """Runs a command in `folder`, which is also its configuration folder."""
    done = subprocess.run([*map(str, words)], capture_output=True, text=True, cwd=folder,
                          timeout=100 * PATIENCE, stdin=subprocess.DEVNULL, check=False,
                          env=dict(os.environ, XDG_CONFIG_HOME=str(folder),
                                   ROULETTE_WEB=os.devnull))
    done.said = done.stdout + done.stderr
    return done


def move_to_free_ports(experiment):
    """The stored experiment files use ports from 28000 to 28999."""
    text, port = experiment.read_text(), r"\b28\d{3}\b"
    stored = set(re.findall(port, text))
    free = dict(zip(stored, map(str, free_ports(len(stored)))))
    experiment.write_text(re.sub(port, lambda found: free[found[0]], text))
