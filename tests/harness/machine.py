"""What this machine offers to the tests. As a program, prints the number of slots for ctest."""
import os
from pathlib import Path

MEMORY = Path("/dev/shm")
MEMORY_PER_CORE_BYTES = 3 << 29  # each member of an etcd cluster takes 128 MB for its log
# Weights are tenths of a core, measured in memory. Those of short and of waiting tests are higher
# than their use: ten slots per core left about 15 % of the CPU time of two cores unused. On a disk
# the same tests need more CPU.
SLOTS_PER_CORE, SLOTS_PER_CORE_ON_DISK = 11, 7


def cores():
    return len(os.sched_getaffinity(0))


def memory_is_usable():
    """Tests also run programs from their folders."""
    if not os.access(MEMORY, os.W_OK):
        return False
    space = os.statvfs(MEMORY)
    has_room = space.f_bavail * space.f_frsize >= MEMORY_PER_CORE_BYTES * cores()
    return has_room and not space.f_flag & os.ST_NOEXEC


if __name__ == "__main__":
    print(cores() * (SLOTS_PER_CORE if memory_is_usable() else SLOTS_PER_CORE_ON_DISK))
