"""Whether this machine bears one more pair. A pair needs a core to start, and then mostly waits."""
import os
import pathlib
import time

WINDOW_S = 2
MAX_BUSY_SHARE = 0.6  # above this, a start would starve the twins that must pass
MAX_PAIRS_PER_CORE = 5
MIN_FREE_KB = 2 << 20


def free_memory_kb() -> int:
    words = pathlib.Path("/proc/meminfo").read_text(encoding="ascii").split()
    return int(words[words.index("MemAvailable:") + 1])


class Capacity:
    def __init__(self) -> None:
        self.cores = {f"cpu{number}" for number in os.sched_getaffinity(0)}
        self.begin_window()

    def ticks(self) -> tuple[int, int]:
        """The idle ones, and all."""
        lines = map(str.split, pathlib.Path("/proc/stat").read_text(encoding="ascii").splitlines())
        rows = [list(map(int, words[1:9])) for words in lines if words[0] in self.cores]
        return sum(row[3] for row in rows), sum(sum(row) for row in rows)

    def begin_window(self) -> None:
        self.since, self.before = time.monotonic(), self.ticks()

    def admits(self, running: int) -> bool:
        """One pair always runs. Each further one needs a quiet window since the last start."""
        if running and time.monotonic() - self.since < WINDOW_S:
            return False
        idle, total = (now - before for now, before in zip(self.ticks(), self.before))
        self.begin_window()
        return not running or (running < MAX_PAIRS_PER_CORE * len(self.cores) and
                               total - idle <= MAX_BUSY_SHARE * total and
                               free_memory_kb() >= MIN_FREE_KB)
