"""A signer sends nothing to a coordinator whose members its operator has not authenticated.

Invariant: the mock coordinator has a good certificate, has replaced the signer's members file, and
asks for the first message of the session. With the agreed members it gets that message, which
shows that it would get it otherwise, too.
"""
import json
import struct
import unittest

import run_tool
from hostile_peer import frame, with_tls
from run_tool import fresh_runs
from signers_by_hand import Group, connect_to, started

# common/wire/ceremony.proto: version 1, round 1, and the message.
HEAD = b"\x08\x01\x10\x01"
REPORT = HEAD + b"\x52\x00"
BEGIN_NEW_KEY = HEAD + b"\x5a\x00"
BEGIN_RENEWAL = HEAD + b"\x5a\x04\x0a\x02\x00\x01"  # signers 0 and 1 deal
FIRST, SHIFT = b"\x5a", b"\x1a\x20"  # tags of the answer


def first_message(group, begin, *flags):
    """(signer 0's answer to `begin`, its exit code, its errors); no answer if it never listens."""
    signer, coordinator = group.signers[0], group.coordinator
    with started(signer.argv("ceremony", *flags)) as process:
        raw = connect_to(signer["listen"], process)
        if raw is None:
            return None, process.returncode, process.stderr.read()
        with raw, with_tls(raw, (coordinator.path("cert"), coordinator.path("key"))) as tls:
            with tls.makefile("rb") as stream:
                for message in (REPORT, begin):
                    tls.sendall(frame(message))
                    answer = stream.read(struct.unpack(">I", stream.read(4))[0])
        return answer, None, ""


def substitutes(members, strangers):
    """Members files that keep signer 0's own key and change something else."""
    own, second, third = members["host_keys"]
    yield {**members, "host_keys": [own, *strangers[:2]]}
    yield {**members, "host_keys": [own, second, strangers[0]]}
    yield {**members, "host_keys": [own, third, second]}
    yield {**members, "host_keys": [own, second]}
    yield {**members, "host_keys": [own, second, third, *strangers[:2]], "threshold": 3}
    yield {**members, "threshold": 3}
    yield {**members, "scheme": "frost-tr"}
    if "renews" in members:
        yield {**members, "renews": {**members["renews"], "share_epoch": 3}}
        yield {**members, "renews": {**members["renews"], "threshold_key": strangers[0]}}
        yield {key: value for key, value in members.items() if key != "renews"}


class MembersHash(unittest.TestCase):
    def check(self, group, runs, begin):
        """Returns the answer to `begin` of a signer that has the agreed members."""
        members = group.make_members()
        strangers = Group.deploy(runs / "strangers", "--keys", "dkg").make_members()["host_keys"]
        signer = group.signers[0]
        file = signer.path("members")

        file.write_text(json.dumps(next(substitutes(members, strangers))))
        answer, code, errors = first_message(group, begin)
        self.assertEqual((answer, code), (None, 64), "without a hash, the signer must not answer")
        for remedy in ("roulette-signer members", "--members-hash HASH"):
            self.assertIn(remedy, errors)
        self.assertNotRegex(errors, "[0-9a-f]{64}", "a hash to copy without comparing it")

        file.write_text(json.dumps(members))
        agreed = group.agreed_hash()
        for other in substitutes(members, strangers):
            with self.subTest(other):
                file.write_text(json.dumps(other))
                answer, code, errors = first_message(group, begin, "--members-hash", agreed)
                self.assertEqual((answer, code), (None, 2))
                self.assertIn("are not the agreed ones", errors)

        # If all get the same false file, the operator whose key was replaced gets no hash for it.
        file.write_text(json.dumps({**members, "host_keys": strangers}))
        out, errors = signer.run("members", code=64)
        self.assertEqual(out, "")
        self.assertIn("is not this signer's", errors)

        file.write_text(json.dumps(members))
        for malformed in ("", agreed[:8], agreed + "00"):
            self.assertEqual(first_message(group, begin, "--members-hash", malformed)[:2],
                             (None, 64))
        return first_message(group, begin, "--members-hash", agreed)[0]

    def test_renewal(self):
        runs = fresh_runs("members-hash-renewal")
        before = Group.deploy(runs)
        group = before.renewal()
        self.assertTrue(self.check(group, runs, BEGIN_RENEWAL).startswith(HEAD + SHIFT))
        key = json.loads(before.coordinator.path("group").read_text())["threshold_key"]
        self.assertEqual(group.ceremony(), key)

    def test_first_key(self):
        runs = fresh_runs("members-hash-first-key")
        group = Group.deploy(runs, "--keys", "dkg")
        self.assertTrue(self.check(group, runs, BEGIN_NEW_KEY).startswith(HEAD + FIRST))


if __name__ == "__main__":
    run_tool.main()
