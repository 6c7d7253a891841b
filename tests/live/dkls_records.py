"""False records in copies of a threshold ECDSA run, which the judge must notice."""
import json
import shutil
import sys
from pathlib import Path

from run_tool import ROOT, kept_folder, roulette

sys.path.insert(0, str(ROOT / "tests/unit"))
from verify_planted_test import Folder, violated_claims  # noqa: E402

GENERATOR = "0279be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798"


class Events:
    """The events of a run. `first` and `second` are the digests of two sessions that signed."""

    def __init__(self, text):
        self.header, *lines = text.splitlines()
        self.all = [json.loads(line) for line in lines]
        self.first, self.second = (e["session_digest"] for e in self.of("aggregated")[:2])

    def of(self, kind, **fields):
        return [e for e in self.all if e["event"] == kind and fields.items() <= e.items()]

    def round(self, number, session):
        return self.of("round_computed", round=number, session_digest=session)[0]

    def text(self):
        lines = [json.dumps(e, separators=(",", ":")) for e in self.all]
        return "\n".join([self.header, *lines, ""])


def repeated_point(events):
    events.round(2, events.second)["nonces"] = events.round(2, events.first)["nonces"]


def other_point_logged(events):
    events.round(2, events.first)["nonces"][0] = GENERATOR


def other_sum_in_share(events):
    for event in events.of("share_released") + events.of("share_received"):
        if event["session_digest"] == events.first:
            event["shares"][0] = event["shares"][0][:64] + GENERATOR + event["shares"][0][130:]


def repeated_signature(events):
    first, second = events.of("aggregated")[:2]
    second["signatures"] = first["signatures"]


def unrecorded_signature(events):
    events.of("aggregated")[0]["signatures"][0] = "3006020101020101"


def repeated_session_id(events):
    events.round(2, events.second)["session_id"] = events.round(2, events.first)["session_id"]


def seeds_of_an_earlier_start(events):
    last, old = next((e, old) for e in reversed(events.of("round_computed"))
                     for old in events.of("seeds_made", process=e["process"])
                     if old["boot"] != e["boot"])
    last["seeds"] = [old["seed"]]


def seeds_not_logged(events):
    events.round(1, events.first)["seeds"] = []


def seeds_kept_after_a_check(events):
    events.round(2, events.first).update(event="check_failed", check="extension", peer="", seeds=[])


def check_failed_in_a_set_up(events):
    events.of("setup_started")[0].update(event="check_failed", check="base-ot-proof", seeds=[])


def check_not_logged(events):
    events.of("share_received")[0].update(event="signer_refused", reason="check-failed", detail="")


def own_refusal_not_logged(events):
    events.of("setup_started")[0].update(event="refused", reason="check-failed",
                                         session_digest=events.first)


def wrong_signature_hidden_by_a_retry(events):
    events.of("session_cancelled")[0]["why"] = "signature"


def seeds_of_another_peer(events):
    for last in events.of("round_computed", round=3):
        for other in events.of("seeds_made", boot=last["boot"]):
            if other["seq"] < last["seq"] and other["seed"] not in last["seeds"]:
                last["seeds"][0] = other["seed"]
                return
    raise AssertionError("no signer has seeds with two peers")


def seeds_used_before_their_set_up(events):
    first, later = next((e, made) for e in events.of("round_computed", round=1)
                        for made in events.of("seeds_made", boot=e["boot"])
                        if made["seq"] > e["seq"])
    first["seeds"] = [later["seed"]]


def rounds_reversed(events):
    for event in events.of("round_computed", session_digest=events.first):
        event["round"] = 4 - event["round"]


CASES = [  # the edit, the invariant, its status, and words of the finding
    (repeated_point, "nonce-never-reused", "fail", "is used in session"),
    (other_point_logged, "nonce-never-reused", "fail", "another nonce"),
    (other_sum_in_share, "nonce-never-reused", "fail", "another nonce"),
    (repeated_signature, "signature-nonce-unique", "fail", "the signature nonce r"),
    (unrecorded_signature, "signature-nonce-unique", "fail", "another nonce"),
    (repeated_session_id, "session-id-unique", "fail", "which is also used"),
    (seeds_of_an_earlier_start, "seeds-not-reused", "fail", "since its last start"),
    (seeds_not_logged, "seeds-not-reused", "fail", "no matching round 1"),
    (seeds_kept_after_a_check, "seeds-not-reused", "fail", "the check 'extension' failed"),
    (check_failed_in_a_set_up, "seeds-not-reused", "inconclusive", "no signer was made to cheat"),
    (check_not_logged, "seeds-not-reused", "fail", "logged no failed check"),
    (own_refusal_not_logged, "seeds-not-reused", "fail", "logged no failed check"),
    (wrong_signature_hidden_by_a_retry, "seeds-not-reused", "inconclusive", "'signature' failed"),
    (seeds_of_another_peer, "seeds-not-reused", "fail", "does not"),
    (seeds_used_before_their_set_up, "seeds-not-reused", "fail", "since its last start"),
    (rounds_reversed, "seeds-not-reused", "fail", "before an earlier round"),
]


def check_false_records(test, run):
    original = (run / "events.ndjson").read_text()
    with kept_folder() as folder:
        copy = Path(folder) / run.name
        shutil.copytree(run, copy, ignore=shutil.ignore_patterns("data", "secrets"))
        for edit, invariant, status, words in CASES:
            with test.subTest(edit.__name__):
                events = Events(original)
                edit(events)
                (copy / "events.ndjson").write_text(events.text())
                done = roulette("judge", copy, "--json", "--without-signature")
                test.assertIn(done.returncode, (1, 2), done.stderr)
                judged = {one["id"]: one for one in json.loads(done.stdout)["invariants"]}
                test.assertEqual(judged[invariant]["status"], status)
                test.assertIn(words, json.dumps(judged[invariant]))
                for claim in violated_claims(Folder(copy)):
                    test.assertEqual(judged[claim]["status"], "fail", claim)
