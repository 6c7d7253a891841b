"""A member of a Schnorr group with a threshold of 2, whose shares can be refreshed. Version 1.

  member.py FLAW NUMBER FOLDER PORT...     the ports of all members, in the order of their numbers

It keeps a share for each epoch, and signs in the newest one that its peer has too. For tests only:
the two rounds are not safe against a malicious peer.
"""
import hashlib
import http.client
import json
import os
import pathlib
import secrets
import sys
import threading
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "chaos/experiments/signing"))
from json_server import Failure, Json, serve  # noqa: E402
from toy_schemes import SCHEMES  # noqa: E402

CURVE = SCHEMES["bip340"]
TEST_SECRET = int.from_bytes(hashlib.sha256(b"the resharing benchmark's test key").digest(), "big")
PUBLIC_X, PUBLIC_Y = CURVE.public_point(TEST_SECRET)
PEER_TIMEOUT_S = 0.4
# bugs.json describes the first three. `old-shares-kept` shows only after a member was removed.
FLAWS = ("old-share-deleted-first", "stale-peer-session", "versions-incompatible",
         "old-shares-kept", "none")


def call(port: int, path: str, body: Json, timeout_s: float | None = PEER_TIMEOUT_S) -> Json:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=timeout_s)
    try:
        connection.request("POST", path, json.dumps(body).encode())
        response = connection.getresponse()
        answer: Json = json.load(response)
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise Failure(503, f"{path} at port {port}: {error!r}") from error
    finally:
        connection.close()
    if response.status != 200:
        raise Failure(503, f"{path} at port {port}: {answer['error']}")
    return answer


def write_shares(folder: pathlib.Path, shares: dict[int, int]) -> None:
    with open(folder / "shares.new", "w", encoding="utf-8") as file:
        json.dump(list(shares.items()), file)
        file.flush()
        os.fsync(file.fileno())
    os.rename(folder / "shares.new", folder / "shares.json")
    descriptor = os.open(folder, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


class Member:
    def __init__(self, flaw: str, number: str, folder: str, *ports: str) -> None:
        if flaw not in FLAWS:
            sys.exit(f"FLAW must be one of {', '.join(FLAWS)}")
        self.flaw, self.number, self.folder = flaw, int(number), pathlib.Path(folder)
        self.ports = dict(enumerate(map(int, ports), 1))
        self.boot = secrets.token_hex(8)
        (self.folder / "boot").write_text(self.boot)  # for operators
        self.peer_boots: dict[int, str] = {}
        self.nonces: dict[str, int] = {}
        self.received: dict[str, dict[int, int]] = {}  # by session and dealer
        self.changed = threading.Condition()
        try:
            self.shares: dict[int, int] = dict(
                json.loads((self.folder / "shares.json").read_text()))
        except FileNotFoundError:
            self.shares = {}
            print("DAMAGE: this member has no share any more", flush=True)

    # ---- signing ----
    def encode_point(self, point: tuple[int, int], _request: Json) -> Any:
        return list(point)

    def decode_point(self, value: Any) -> tuple[int, int]:
        if not isinstance(value, list):
            print("DAMAGE: the commitment of a peer cannot be read", flush=True)
            raise Failure(503, "the commitment of a peer cannot be read")
        return value[0], value[1]

    def commit_request(self) -> Json:
        return {}

    def commit(self, request: Json) -> Json:
        name, nonce = secrets.token_hex(16), 1 + secrets.randbelow(CURVE.order - 1)
        self.nonces[name] = nonce
        return {"nonce": name, "point": self.encode_point(CURVE.times_base(nonce), request),
                "epochs": list(self.shares)}

    def partial(self, request: Json) -> Json:
        nonce, peer = self.nonces.pop(request["nonce"]), request["peer"]
        tag = hashlib.sha256(b"BIP0340/challenge").digest()
        challenge = hashlib.sha256(tag + tag + bytes.fromhex(
            f"{request['x']:064x}{PUBLIC_X:064x}{request['digest']}")).digest()
        share = self.shares[request["epoch"]] * peer * pow(peer - self.number, -1, CURVE.order)
        return {"s": ((-nonce if request["odd"] else nonce) + int.from_bytes(challenge, "big") *
                      (-share if PUBLIC_Y % 2 else share)) % CURVE.order}

    def sign_with(self, peer: int, digest: str) -> str:
        own = self.commit(self.commit_request())
        other = call(self.ports[peer], "/commit", self.commit_request())
        epochs = set(own["epochs"]) & set(other["epochs"])
        if not epochs:
            raise Failure(503, "no common epoch")
        x, y = CURVE.add(self.decode_point(own["point"]), self.decode_point(other["point"]))
        request = {"x": x, "odd": y % 2, "digest": digest, "epoch": max(epochs)}
        s = self.partial(request | {"nonce": own["nonce"], "peer": peer})["s"]
        s += call(self.ports[peer], "/partial",
                  request | {"nonce": other["nonce"], "peer": self.number})["s"]
        return f"{x:064x}{s % CURVE.order:064x}"

    # The second pass is for an epoch that was retired between the two rounds.
    def sign(self, request: Json) -> Json:
        peers = sorted(set(self.ports) - {self.number}, key=lambda one: (one < self.number, one))
        for peer in peers * 2:
            try:
                return {"signature": self.sign_with(peer, request["digest"])}
            except (Failure, KeyError):
                continue
        raise Failure(503, "no peer responds")

    # ---- a refresh: each member shares zero, and adds what it gets to its share ----
    def status(self, _request: Json) -> Json:
        return {"boot": self.boot, "epochs": list(self.shares)}

    def deal(self, request: Json) -> Json:
        slope = secrets.randbelow(CURVE.order)
        for peer in request["members"]:
            if self.flaw != "stale-peer-session" or peer not in self.peer_boots:
                self.peer_boots[peer] = call(self.ports[peer], "/status", {})["boot"]
            call(self.ports[peer], "/subshare",
                 {"session": request["session"], "dealer": self.number,
                  "value": slope * peer % CURVE.order, "boot": self.peer_boots[peer]})
        return {}

    def subshare(self, request: Json) -> Json:
        if request["boot"] != self.boot and self.flaw != "stale-peer-session":
            raise Failure(409, "this member has restarted")
        with self.changed:
            if request["boot"] == self.boot:
                self.received.setdefault(request["session"], {})[request["dealer"]] = \
                    request["value"]
            else:
                print("DAMAGE: a subshare for an earlier process was dropped", flush=True)
            self.changed.notify_all()
        return {}

    def store(self, request: Json) -> Json:
        def has_all() -> bool:
            return len(self.received.get(request["session"], {})) == len(request["members"])
        with self.changed:
            if not self.changed.wait_for(has_all, None if self.flaw == "stale-peer-session" else 1):
                raise Failure(409, "a subshare is missing")
            offset = sum(self.received.pop(request["session"]).values())
            # An abandoned refresh and the next one can choose the same epoch. Each stores at the
            # first member first, so only one of them gets further.
            if request["epoch"] <= max(self.shares, default=0):
                raise Failure(409, "another refresh has stored this epoch, or a later one")
            shares = self.shares | {
                request["epoch"]: (self.shares[request["base"]] + offset) % CURVE.order}
            if self.flaw == "old-share-deleted-first":
                os.remove(self.folder / "shares.json")
            write_shares(self.folder, shares)
            self.shares = shares
        return {}

    # The request of an abandoned refresh can come after the next one has stored its epoch.
    def retire(self, request: Json) -> Json:
        with self.changed:
            if request["epoch"] not in self.shares:
                raise Failure(409, "this member has no share of that epoch")
            if self.flaw != "old-shares-kept":
                shares = {epoch: share for epoch, share in self.shares.items()
                          if epoch >= request["epoch"]}
                write_shares(self.folder, shares)
                self.shares = shares
        return {}

    def run(self) -> None:
        serve(self.ports[self.number], {
            "/sign": self.sign, "/commit": self.commit, "/partial": self.partial,
            "/status": self.status, "/deal": self.deal, "/subshare": self.subshare,
            "/store": self.store, "/retire": self.retire})


if __name__ == "__main__":
    Member(*sys.argv[1:]).run()
