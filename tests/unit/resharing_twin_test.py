#!/usr/bin/env python3
"""The correct twin of tests/known_bugs/resharing, when a request of an abandoned refresh is late.

Invariant: the members are objects in this process, and no socket is opened.
"""
import itertools
import pathlib
import sys
import tempfile
import unittest
from unittest import mock

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "known_bugs/resharing"))
import ceremony  # noqa: E402
import member  # noqa: E402

PORTS = ("1", "2", "3")
CALLS = 4 * len(PORTS)  # of one refresh: status, deal, store and retire


class Abandoned(Exception):
    pass


class LateRequests(unittest.TestCase):
    def call(self, port, path, body, _timeout_s=None):
        return getattr(self.members[port], path[1:])(body)

    def deliver_late(self):
        try:
            self.call(*self.late)
        except member.Failure as refusal:
            self.assertEqual(refusal.status, 409)

    def check_shares(self):
        """Any two members have the key together, in each epoch that they share."""
        order = member.CURVE.order
        for (i, one), (k, other) in itertools.combinations(self.members.items(), 2):
            keys = {(one.shares[epoch] * k - other.shares[epoch] * i) * pow(k - i, -1, order)
                    % order for epoch in one.shares.keys() & other.shares.keys()}
            self.assertEqual(keys, {member.TEST_SECRET % order})

    def refresh(self, abandoned_at=None, late_at=None):
        numbers = itertools.count()

        def call(*request):
            number = next(numbers)
            if number == abandoned_at:
                self.late = request
                raise Abandoned
            if number == late_at:
                self.deliver_late()
            self.check_shares()
            return self.call(*request)
        with mock.patch.object(ceremony, "call", call):
            ceremony.refresh(*PORTS)

    def test_no_late_request_damages_the_next_refresh(self):
        for abandoned_at, late_at in itertools.product(range(len(PORTS), CALLS), range(CALLS)):
            with self.subTest(abandoned_at=abandoned_at, late_at=late_at), \
                    tempfile.TemporaryDirectory() as folder, \
                    mock.patch.object(member, "call", self.call), mock.patch("os.fsync"):
                self.members = {}
                for number in PORTS:
                    own = f"{folder}/{number}"
                    ceremony.deal(number, own)
                    self.members[int(number)] = member.Member("none", number, own, *PORTS)
                self.assertRaises(Abandoned, self.refresh, abandoned_at)
                try:
                    self.refresh(late_at=late_at)
                except member.Failure:  # the operator repeats it once
                    self.refresh()
                self.check_shares()
                self.assertEqual(len({tuple(one.shares) for one in self.members.values()}), 1)


if __name__ == "__main__":
    unittest.main()
