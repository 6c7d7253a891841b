"""Some processes share less than one core, or a few, as beside a machine's other work.

Needs root, and Linux's control groups of version 1 or 2. Who is let go again is not slowed any
more; the processes themselves are not touched.
"""
import contextlib
import os
import pathlib
from collections.abc import Callable, Iterable, Iterator

PERIOD_US = 20_000  # short: a slow machine, not one that stands still now and then


def cpu_groups() -> pathlib.Path:
    """The folder of the CPU controller's groups."""
    if os.geteuid() != 0:
        raise OSError("limiting CPU time needs root")
    for line in pathlib.Path("/proc/mounts").read_text(encoding="utf8").splitlines():
        _, place, kind, options, *_ = line.split()
        if kind == "cgroup" and "cpu" in options.split(","):
            return pathlib.Path(place)
        subtree = pathlib.Path(place, "cgroup.subtree_control")
        if kind == "cgroup2" and "cpu" in subtree.read_text(encoding="utf8").split():
            return pathlib.Path(place)
    raise OSError("this machine has no cgroup with a CPU controller")


@contextlib.contextmanager
def cores_shared(cores: float, pids: Iterable[int]) -> Iterator[Callable[[float], None]]:
    """Yields a function that changes the number of cores. New children share them too."""
    above = cpu_groups()
    group = above / f"roulette-{os.getpid()}"
    group.mkdir()

    def allow(share: float) -> None:
        quota = str(int(share * PERIOD_US))
        if (group / "cpu.max").exists():
            (group / "cpu.max").write_text(f"{quota} {PERIOD_US}")
        else:
            (group / "cpu.cfs_period_us").write_text(str(PERIOD_US))
            (group / "cpu.cfs_quota_us").write_text(quota)

    try:
        allow(cores)
        for pid in pids:
            (group / "cgroup.procs").write_text(str(pid))
        yield allow
    finally:
        for left in (group / "cgroup.procs").read_text(encoding="utf8").split():
            with contextlib.suppress(ProcessLookupError):
                (above / "cgroup.procs").write_text(left)
        group.rmdir()
