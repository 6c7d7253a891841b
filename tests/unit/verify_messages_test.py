#!/usr/bin/env python3
"""Real messages from a driver, honest and lying, in runs that are made by hand.

  verify_messages_test.py ROULETTE [TEST ...]

Invariant: as in verify_signing_test.py, the judge and tools/verify_bundle.py must agree on each.
"""
import hashlib
import json
import pathlib
import sys
import unittest
import unittest.mock

import signing_run
import verify_signing_test
from signing_run import SigningRun, auditor, digest_of, fault, public_key, sign
from verify_signing_test import Judged

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "docs/examples/drivers"))
import ethereum_driver  # noqa: E402

HASHES = {"sha256": lambda data: hashlib.sha256(data).digest(), "sha256d": auditor.sha256d,
          "keccak256": auditor.keccak256, "none": lambda data: data}
EIP155_FIELDS = "098504a817c80082520894" + "35" * 20 + "880de0b6b3a764000080"
SLOT = {"after_hex": b"slot=".hex(), "encoding": "decimal"}


def as_member(member):
    return unittest.mock.patch.object(signing_run, "SECRET", signing_run.SECRET + member)


class MessageRun(SigningRun):
    """A request may have `message`, `inner`, and `signers`: a member and a nonce for each."""

    def __init__(self, scheme="ecdsa-secp256k1", hashed="keccak256", slot=None, multisig=False,
                 **signing):
        super().__init__([fault("m1", 3000)], scheme, conflicting_slots=bool(slot), **signing)
        self.messages = {"hash": hashed, **({"slot": slot} if slot else {})}
        for member in (1, 2) if multisig else ():
            with as_member(member):
                self.messages.setdefault("cosigner_keys", []).append(public_key(scheme).hex())

    def signed(self, request):
        message = request.get("message", b"vote " + digest_of(request["digest"]) +
                              b" slot=%d" % request["key"].get("slot", 0))
        usual = [(0, request["nonce"])]
        usual += [(2, request["nonce"] + 5000)] * ("cosigner_keys" in self.messages)
        signatures = []
        for member, nonce in request.get("signers", usual):
            with as_member(member):
                signatures.append(
                    sign(self.scheme, HASHES[self.messages["hash"]](message), nonce).hex())
        return {"message": message.hex(), "signature": signatures[0],
                "cosignatures": ",".join(signatures[1:]),
                "inner": ",".join(one.hex() for one in request.get("inner", []))}

    def outcome(self, request):
        if request["result"] == "signed":
            request = {**request, "result": {**self.signed(request), **request.get("answer", {})}}
        return super().outcome(request)

    def experiment(self):
        file = json.loads(super().experiment())
        signing = file["extensions"][0]["system"]["signing"]
        del signing["request"]
        signing.update(driver={"command": ["driver"]},
                       real_messages={"worthless": True, **self.messages})
        return json.dumps(file, indent=1)

    def environment(self):
        out, terms = super().environment(), dict(self.messages)
        terms.update({"slot_" + name: value for name, value in terms.pop("slot", {}).items()})
        out["terms"]["signing"]["real_messages"] = terms
        return out


def with_slot(slot=7, place=SLOT, **changes):
    """It is signed before a kill, and refused for another digest after it."""
    run = MessageRun(slot=place)
    request, = run.between(2500, 2600, key={"slot": slot}, **changes)
    return run, request, run.ask(4000, result="refused", key={"slot": slot, "purpose": "conflict"})


class Vectors(unittest.TestCase):
    def test_keccak(self):
        for data, due in (
                (b"", "c5d2460186f7233c927e7db2dcc703c0e500b653ca82273b7bfad8045d85a470"),
                (b"abc", "4e03657aea45a94fc7d47ba826c8d667c0d1e6e33a64a036ec44f58fa12d6c45"),
                (bytes(136), "3a5912a7c5faa06ee4fe906253e339467a9ce87d533c65be3c15cb231cdb25f9"),
                (b"\xa3" * 200,
                 "3a57666b048777f2c953dc4456f45a2588e1cb6f2da760122d530ac2ce607d4a")):
            self.assertEqual(auditor.keccak256(data).hex(), due)

    def test_the_ethereum_driver_finds_the_signed_bytes_of_the_example_in_eip_155(self):
        r = 18515461264373351373200002665853028612451056578545711640558177340181847433846
        s = 46948507304638947509940763649030358759909902576025900602547168820602576006531
        found = ethereum_driver.split_transaction(
            bytes.fromhex("f86c%s25a0%064xa0%064x" % (EIP155_FIELDS, r, s)))
        self.assertEqual(found["signature"], {"r": "%064x" % r, "s": "%064x" % s, "v": 37})
        self.assertEqual(auditor.keccak256(bytes.fromhex(found["message_hex"])).hex(),
                         "daf5a779ae972f972197303d7b574746c7ef83eadac0f2791ad23db92e4c8e53")


class Binding(Judged):
    def test_each_hash_passes(self):
        for scheme, hashed in (("bip340", "sha256"), ("ecdsa-p256", "sha256d"),
                               ("ecdsa-secp256k1", "keccak256"), ("ed25519", "none")):
            run = MessageRun(scheme, hashed)
            for size, one in enumerate(run.requests, 52):  # around the end of a Keccak block
                one["message"] = digest_of(one["digest"]).hex().encode() + bytes(size)
            self.passes(run, "nonce-unique")

    def test_an_old_message_is_not_an_answer(self):
        run = MessageRun()
        run.between(5000, answer=run.signed(run.requests[0]))
        self.fails(run, "message-without-digest", "signing-never-resumed")

    def test_the_signature_must_be_that_of_the_message(self):
        run = MessageRun()
        request, = run.between(5000, 5100)
        for answer in ({"signature": run.signed(run.requests[0])["signature"]},
                       {"signature": run.signature(request)},  # of the bare digest
                       {"signature": run.signature(request), "message": ""}):
            request["answer"] = answer
            self.fails(run, "signature-does-not-verify")

    def test_inner_bytes_count_only_through_their_hash(self):
        run = MessageRun()
        request, = run.between(5000, 5100)
        outputs = b"outputs " + digest_of(request["digest"])
        middle = b"typed " + auditor.keccak256(outputs)
        request.update(message=b"spend " + auditor.sha256d(middle), inner=[middle, outputs])
        self.passes(run)
        request["message"] = b"spend " + auditor.sha256d(b"something else")
        self.fails(run, "message-without-digest")

    def test_the_slot_must_be_in_its_place(self):
        for encoding, slot, right, wrong in (
                ("decimal", 7, "37", "3730"), ("rlp", 0, "80", "00"), ("rlp", 127, "7f", "817f"),
                ("rlp", 1024, "820400", "820004"), ("varint", 300, "ac02", "2c02"),
                ("uint32-be", 258, "00000102", "02010000"),
                ("uint64-le", 258, "0201000000000000", "0201000000000001")):
            run, request, _ = with_slot(slot, {"after_hex": "0811", "encoding": encoding})
            request["message"] = digest_of(request["digest"]) + bytes.fromhex("0811" + right)
            self.passes(run, "one-signature-per-slot")
            request["message"] = digest_of(request["digest"]) + bytes.fromhex("0811" + wrong)
            self.fails(run, "message-without-slot")

    def test_a_slot_may_start_the_message(self):
        run, request, _ = with_slot(7, {"after_hex": "", "encoding": "rlp"})
        request["message"] = b"\x07" + digest_of(request["digest"])
        self.passes(run)
        request["message"] = b"\x08\x07" + digest_of(request["digest"])
        self.fails(run, "message-without-slot")


class Invariants(Judged):
    def test_a_slot_is_signed_again_after_a_kill(self):
        run, _, conflict = with_slot()
        conflict["result"] = "signed"
        self.fails(run, "slot-signed-twice")

    def test_the_timeline_has_the_digests_that_the_finding_names(self):
        run, _, conflict = with_slot()
        conflict["result"] = "signed"
        self.fails(run, "slot-signed-twice")
        story = json.loads(self.tool("explain", self.folder, "--json").stdout)["story"]
        steps = {step["record"]: step["text"] for step in story}
        found, = (one for one in self.verdict["findings"] if one["kind"] == "violation")
        for digest, record in (("digest", "at"), ("first_digest", "first")):
            self.assertIn("of a message with digest " + found["arguments"][digest][:12],
                          steps[found["records"][record]])

    def test_a_retry_must_not_get_another_message_signed_in_its_slot(self):
        run, request, _ = with_slot()
        retry = run.ask(2600, digest=request["digest"], key=request["key"], nonce=77)
        self.passes(run)
        retry["message"] = b"later " + digest_of(request["digest"]) + b" slot=7"
        self.fails(run, "slot-signed-twice")

    def test_a_retry_must_not_sign_another_message_with_its_nonce(self):
        run = MessageRun()
        retry = run.ask(2600, digest=1)
        self.passes(run)
        retry["message"] = b"later " + digest_of(1)
        self.fails(run, "signing-nonce-reused")

    def test_the_recovery_id_is_that_of_the_message(self):
        run = MessageRun(form={"low_s": False, "recovery_id": 27})
        for one in run.requests:
            parity = signing_run.times_base(one["nonce"], auditor.SECP256K1)[1] % 2
            one["answer"] = {"recovery_id": 27 + parity}
        self.passes(run)
        run.requests[3]["answer"]["recovery_id"] ^= 27 ^ 28
        self.fails(run, "recovery-id-wrong")

    def test_a_multisig_needs_enough_different_keys_of_its_own(self):
        run = MessageRun(multisig=True)
        run.ask(2600, digest=1, signers=[(1, 77), (0, 1001)])  # a retry, with another member
        self.passes(run, "nonce-unique")
        for signers, due in (([(0, 88)], "message-with-too-few-keys"),
                             ([(1, 88), (1, 89)], "message-with-too-few-keys"),
                             ([(0, 88), (9, 89)], "signature-does-not-verify"),
                             ([(0, 88), (2, 6001)], "signing-nonce-reused")):
            run.between(5000, 5100, signers=signers)
            self.fails(run, due)

    def test_two_cosigners_with_one_nonce_are_no_pass(self):
        run = MessageRun(multisig=True)
        run.between(5000, 5100, signers=[(0, 88), (2, 88)])
        self.is_open(run, "cosigners-share-nonce")

    def test_two_cosigners_with_one_nonce_in_separate_answers_are_no_pass(self):
        for scheme in verify_signing_test.SCHEMES:
            run = MessageRun(scheme, "sha256", multisig=True)  # members 0 and 2 signed digest 1
            retry = run.ask(2600, digest=1, signers=[(1, 77), (2, 6001)])
            self.passes(run, "nonce-unique")
            for signers in ([(1, 1001), (2, 6001)], [(0, 77), (1, 6001)], [(0, 6001), (2, 1001)]):
                retry["signers"] = signers
                self.is_open(run, "cosigners-share-nonce")

    def test_two_requests_that_one_message_answers_must_not_share_a_cosigner_s_nonce(self):
        run = MessageRun(multisig=True)
        one, other = run.between(5000, 5500)
        one["message"] = other["message"] = digest_of(one["digest"]) + digest_of(other["digest"])
        one["signers"] = other["signers"] = [(0, 88), (2, 89)]
        self.passes(run, "nonce-unique")
        other["signers"] = [(1, 88), (2, 89)]
        self.is_open(run, "cosigners-share-nonce")

    def test_a_cosigner_may_negate_its_nonce_in_a_retry_unless_that_reveals_its_key(self):
        for scheme in verify_signing_test.SCHEMES:
            run = MessageRun(scheme, "sha256", multisig=True)
            order = auditor.ED_L if scheme == "ed25519" else signing_run.CURVES[scheme].n
            run.ask(2600, digest=1, signers=[(0, 1001), (2, order - 6001)])
            if scheme == "ed25519":  # -R gives another challenge
                self.is_open(run, "cosigners-share-nonce")
            else:
                self.passes(run, "nonce-unique")

    def test_a_cosigner_s_nonce_is_compared_with_earlier_runs(self):
        run = MessageRun(multisig=True)
        for member, nonce in ((2, 78), (2, 6001), (1, 6001)):
            old = run.signed({"digest": 999, "key": {}, "nonce": 0,
                              "signers": [(0, 77), (member, nonce)]})
            run.earlier = [{"record": "signature", "t_us": 0, "run": "first", "preimage": "run:999",
                            **old}, {"record": "totals", "t_us": 0, "compared": 40}]
            self.passes(run) if nonce == 78 else self.fails(run, "nonce-of-earlier-run")


if __name__ == "__main__":
    verify_signing_test.ROULETTE = sys.argv.pop(1)
    unittest.main()
