#!/usr/bin/env python3
"""The shipped example service, when its threads read the database at the same time.

Invariant: the service is an object in this process, and no socket is opened. Only Python 3.12 and
later can fail this test: `tools/check debian-13` runs it with Python 3.13.
"""
import concurrent.futures
import pathlib
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "chaos/experiments/payout"))
import payout_service  # noqa: E402


class ConcurrentLookups(unittest.TestCase):
    def test_each_finds_its_own_order(self):
        payouts = payout_service.Payouts(True, None, ":memory:")
        self.addCleanup(payouts.books.close)
        stored = {f"order-{n}": (f"tx-{n}", f"txid-{n}") for n in range(8)}
        for order, row in stored.items():
            payouts.books.execute("INSERT INTO payouts VALUES (?, ?, ?)", (order, *row))
        with concurrent.futures.ThreadPoolExecutor(len(stored)) as threads:
            found = threads.map(lambda order: {payouts.find(order) for _ in range(500)}, stored)
            self.assertEqual(list(found), [{row} for row in stored.values()])


if __name__ == "__main__":
    unittest.main()
