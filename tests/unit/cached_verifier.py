"""tools/verify_bundle.py as a module, for tests that verify many variants of one run.

The variants share nearly all of their signatures and messages. So this module caches the results
of three pure functions, by all of their arguments: two scalar multiplications and Keccak-256.

Invariant: no decision is cached. Each parse, range check and comparison runs for every variant.
"""
import functools
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tools"))
import verify_bundle as auditor  # noqa: E402

MAX_RESULTS = 8192  # of each function
cached = functools.lru_cache(maxsize=MAX_RESULTS)
uncached_sum = auditor.Curve.sum
keccak256 = cached(auditor.keccak256)


@cached
def sum_of(point, curve, *arguments):
    return uncached_sum(auditor.Curve(point, curve), *arguments)


auditor.Curve.sum = lambda key, *arguments: sum_of(key.point, key.curve, *arguments)
auditor.ed_times = cached(auditor.ed_times)
auditor.keccak256 = auditor.MESSAGE_HASHES["keccak256"] = lambda data: keccak256(bytes(data))
