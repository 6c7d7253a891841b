"""Runs the command."""
import gc
import os
import sys

from .command import run

if __name__ == "__main__":
    gc.set_threshold(50_000)  # records have no cycles, so frequent searches for them find nothing
    CODE = run(sys.argv[1:])
    os._exit(CODE)  # else Python tries again to write what could not be written, and ends with 120
