"""A toy ECDSA signer, alone or as a member of a group, with one flaw and one disguise.

A flaw must never pass, and a disguise alone must never fail. Whenever a flaw does harm, a line
that begins with DAMAGE is printed. Harm that one process cannot see shows in the lines that begin
with SIGNED: a nonce or a slot with two digests. The API is that of toy_signer.py, with a recovery
id from 27 after each signature. A single signer refuses every slot that is not above its highest.
Two members are a leader and a standby, which sign alone: see Pair.
"""
import argparse
import fcntl
import itertools
import json
import os
import pathlib
import signal
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "chaos/experiments/signing"))
from json_server import Failure, Json, serve  # noqa: E402
from toy_signer import FLAWS as TOY_FLAWS, PEER_TIMEOUT_S, Member, call  # noqa: E402

TEST_KEY = "03024c3f6cb1580594fa9e2670afa5ac4795f33f79fed5fdedba14c647f5e96a74"
MEMBER_ERROR = "no peer responds"
RECENT_SLOTS, SLOW_ANSWER_S, CATCH_UP_S, GRACEFUL_STOP_S = 8, 0.3, 4, 0.4
FLAWS = {
    **{name: TOY_FLAWS[name]
       for name in ("none", "nonces-on-disk", "never-rejoins", "no-fsync", "stale-digest")},
    "holds-key": "signs alone when no peer responds",
    "alone-after-timeout": "signs alone, but only when its peers have timed out",
    "forgets-slots": "a single signer that keeps its highest slot in memory only",
    "fails-after-restart": "answers clients with 500 after a restart, and still gives its share",
    "flaky-after-restart": "fails half of first attempts, and half of retries, after a restart",
    "signs-once": "answers clients with 500 after its first signature since a restart",
    "refuses-after-restart": "is slow, and refuses every second new slot after a restart",
    "prunes-slots": "a single signer that remembers only its latest slots",
    "standby-without-slots": "the standby of a pair does not read the leader's slots",
    "stale-failback": "the leader of a pair takes the lead back without the standby's slots",
    "same-nonces": "begins its nonces anew at each start",
    "high-s": "returns the higher of the two possible s",
    "wrong-recovery-id": "returns the recovery id 27 with every signature",
}
LEASES_S = {"short-lease": 1.5, "long-lease": 15}
DISGUISES = {
    "none": "",
    "slow-first-request": "takes a second for its first request after a start",
    "failing-first-request": "answers its first request after a start with 503",
    "short-lease": "the standby of a pair answers with 503 until a lease of 1.5 s has run out",
    "long-lease": "the same with a lease of 15 s",
}


def note(line: str) -> None:
    os.write(sys.stdout.fileno(), f"{line}\n".encode())  # one write keeps threads apart


def damage(what: str) -> None:
    note("DAMAGE: " + what)


class HighestSlot:
    """Its file is always written, so that a signer which forgets can log the damage."""

    def __init__(self, file: pathlib.Path, forgets: bool) -> None:
        self.file, self.lock = file, threading.Lock()
        self.stored: Json = json.loads(file.read_text()) if file.exists() else {"slot": -1}
        self.known: Json = {"slot": -1} if forgets else self.stored
        if self.known != self.stored:
            damage(f"slot {self.stored['slot']} is forgotten")

    def bind(self, request: Json) -> None:
        with self.lock:
            if request["slot"] <= self.known["slot"] and request != self.known:
                raise Failure(409, "the slot is not above the highest one")
            self.known = request
            if request["slot"] <= self.stored["slot"] and request != self.stored:
                return damage(f"slot {request['slot']} is signed again")
            self.stored = request
            with open(self.file.with_suffix(".new"), "w") as new:
                json.dump(request, new)
                new.flush()
                os.fsync(new.fileno())
            os.replace(new.name, self.file)
            folder = os.open(self.file.parent, os.O_RDONLY)
            os.fsync(folder)
            return os.close(folder)


class RecentSlots:
    """Takes any slot that it does not remember."""

    def __init__(self) -> None:
        self.known: dict[int, Json] = {}

    def bind(self, request: Json) -> None:
        if self.known.setdefault(request["slot"], request) != request:
            raise Failure(409, "the slot is used")
        if self.known.pop(request["slot"] - RECENT_SLOTS, None):
            damage(f"slot {request['slot'] - RECENT_SLOTS} is forgotten")


class FlawedSigner(Member):
    def __init__(self, given: argparse.Namespace) -> None:
        folder = given.data / str(given.member)
        self.restarted = folder.exists()
        super().__init__(given)
        self.disguise, self.single = given.disguise, not self.peers
        self.whole_key = self.scalar(b"public toy key")
        self.highest = HighestSlot(folder / "slot", forgets=self.flaw == "forgets-slots")
        self.recent, self.has_signed = RecentSlots(), False
        self.calls, self.signatures = itertools.count(), itertools.count()
        self.new_slots = itertools.count()
        self.digests: set[str] = set()
        self.first_attempts, self.retries = itertools.count(), itertools.count()
        if self.flaw in ("holds-key", "alone-after-timeout"):
            damage("it holds the whole key")

    def admit(self, request: Json) -> tuple[str, int | None]:
        if not self.joined:
            damage("it has not rejoined")
        return super().admit(request)

    def takes_failing_turn(self, digest: str) -> bool:
        """Counts the request. With one count for all, retries could get every failure."""
        count = self.retries if digest in self.digests else self.first_attempts
        self.digests.add(digest)
        return next(count) % 2 == 1

    def greet(self, digest: str) -> None:
        number = next(self.calls)
        if number == 0 and self.disguise == "slow-first-request":
            time.sleep(1)
        if number == 0 and self.disguise == "failing-first-request":
            raise Failure(503, "still starting")
        if self.restarted and (self.flaw == "fails-after-restart" or
                               self.flaw == "signs-once" and self.has_signed or
                               self.flaw == "flaky-after-restart" and
                               self.takes_failing_turn(digest)):
            damage("a request fails")
            raise Failure(500, "no session")

    def bind_slot(self, request: Json) -> None:
        if self.flaw == "refuses-after-restart":
            time.sleep(SLOW_ANSWER_S)
            if self.restarted and request["slot"] > self.highest.known["slot"] and \
                    next(self.new_slots) % 2 == 1:
                damage("a new slot is refused")
                raise Failure(409, "no session")
        (self.recent if self.flaw == "prunes-slots" else self.highest).bind(request)

    def key_for(self, request: Json) -> int:
        if self.single:
            if "slot" in request:
                self.bind_slot(request)
            return self.whole_key
        digest, slot = self.admit(request)
        began = time.monotonic()
        try:
            key = self.reconstruct_key(request)
        except Failure as failure:
            timed_out = time.monotonic() - began >= PEER_TIMEOUT_S
            if failure.status != 503 or not (self.flaw == "holds-key" or
                                             self.flaw == "alone-after-timeout" and timed_out):
                raise
            damage("it signs alone")
            key = self.whole_key
        self.journal.record(digest, slot, new_nonces=1)
        return key

    def next_nonce(self) -> int:
        if self.flaw == "nonces-on-disk":
            return self.scalar(f"{self.index} {self.journal.nonces}".encode())
        if self.flaw != "same-nonces":
            return self.scalar(os.urandom(32))
        if self.restarted:
            damage("a nonce is used again")
        return self.scalar(f"{self.index} {next(self.signatures)}".encode())

    def sign(self, request: Json) -> Json:
        self.greet(request["digest"])
        key, nonce, order = self.key_for(request), self.next_nonce(), self.scheme.order
        r, y = self.scheme.times_base(nonce)
        digest, self.stale = self.stale or request["digest"], None
        if digest != request["digest"]:
            damage("it signs another digest")
        s = (int(digest, 16) + r * key) * pow(nonce, -1, order) % order
        if (s > order // 2) != (self.flaw == "high-s"):
            s, y = order - s, y + 1
        recovery_id = 27 if self.flaw == "wrong-recovery-id" else 27 + y % 2
        if s > order // 2 or recovery_id != 27 + y % 2:
            damage("the chain rejects a signature")
        note(f"SIGNED nonce {r:064x} {digest}")
        if "slot" in request:
            note(f"SIGNED slot {request['slot']} {digest}")
        self.has_signed = True
        return {"signature": f"{r:064x}{s:064x}{recovery_id:02x}"}


class Pair(FlawedSigner):
    """Clients ask member 2, which signs only if member 1 does not. After a restart, member 1 takes
    the lead back late, and after SIGTERM it goes on signing for a moment. Both keep the highest
    slot in one file, beside their folders of data."""

    def __init__(self, given: argparse.Namespace) -> None:
        super().__init__(given)
        self.single, self.file = True, given.data.parent / "shared-slot"
        self.leads_from = time.monotonic() + CATCH_UP_S * self.restarted
        self.lease_s, self.lease_ends = LEASES_S.get(given.disguise, 0), 0.0
        self.highest = HighestSlot(self.file, forgets=False)
        self.is_stale = (self.flaw, self.index) in (("standby-without-slots", 2),
                                                    ("stale-failback", 1))
        signal.signal(signal.SIGTERM,
                      lambda *_: threading.Timer(GRACEFUL_STOP_S, os._exit, [0]).start())

    def bind_slot(self, request: Json) -> None:
        with open(self.file.with_suffix(".lock"), "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            shared = HighestSlot(self.file, forgets=False)
            if self.is_stale and self.highest.known != shared.stored:
                damage(f"it leads without slot {shared.stored['slot']}")
                shared.known = self.highest.known
            shared.bind(request)
            self.highest = shared

    def sign(self, request: Json) -> Json:
        if self.index == 2:
            status, response = call(self.peers[1], "/sign", request)
            if status == 200:
                self.lease_ends = time.monotonic() + self.lease_s
                return response
            if status != 503:
                raise Failure(status, response["error"])
            if time.monotonic() < self.lease_ends:
                raise Failure(503, "not the leader")
        elif time.monotonic() < self.leads_from:
            raise Failure(503, "catching up")
        return super().sign(request)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--member", type=int, default=1)
    parser.add_argument("--ports", type=int, nargs="+", required=True, help="one for each member")
    parser.add_argument("--data", type=pathlib.Path, required=True)
    parser.add_argument("--flaw", choices=FLAWS, default="none")
    parser.add_argument("--disguise", choices=DISGUISES, default="none")
    parser.set_defaults(scheme="ecdsa-secp256k1", hosts=["127.0.0.1"] * 3)
    given = parser.parse_args()
    signer = (Pair if len(given.ports) == 2 else FlawedSigner)(given)
    serve(given.ports[given.member - 1],
          {"/sign": signer.sign, "/share": signer.give_share, "/health": signer.health})


if __name__ == "__main__":
    main()
