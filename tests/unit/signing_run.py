"""The folder of a signing run, made by hand in virtual time, with real signatures.

Invariant: as made, the signer is correct. It signs each digest in 20 ms while a quorum is up, and
answers 503 otherwise. A test changes `requests` or `faults` before it calls write().
"""
import functools
import hashlib
import json

from cached_verifier import auditor

SECRET = 0x1234567
LOAD_MS, DRAIN_MS, SETTLE_MS = 1000, 11000, 11500
FIRST_PORT, PROXY_PORT = 7000, 7100  # m1 is ready at the first, m2 at the next
CURVES = {"bip340": auditor.SECP256K1, "ecdsa-secp256k1": auditor.SECP256K1,
          "ecdsa-p256": auditor.P256}


@functools.cache
def times_base(scalar, curve):
    point = auditor.multiples_of(curve.g, curve).add_times(scalar % curve.n, None)
    return auditor.to_affine([point], curve.p)[0]


def public_key(scheme):
    if scheme == "ed25519":
        return auditor.ed_encode(auditor.ed_times(SECRET, auditor.ED_BASE))
    x, y = times_base(SECRET, CURVES[scheme])
    return (b"" if scheme == "bip340" else bytes([2 + y % 2])) + x.to_bytes(32, "big")


def sign(scheme, digest, nonce):
    key = public_key(scheme)
    if scheme == "ed25519":
        r = auditor.ed_encode(auditor.ed_times(nonce % auditor.ED_L, auditor.ED_BASE))
        e = int.from_bytes(hashlib.sha512(r + key + digest).digest(), "little")
        return r + ((nonce + e * SECRET) % auditor.ED_L).to_bytes(32, "little")
    curve = CURVES[scheme]
    x, y = times_base(nonce, curve)
    if scheme == "bip340":
        e = auditor.tagged_hash("BIP0340/challenge", x.to_bytes(32, "big") + key + digest)
        secret = -SECRET if times_base(SECRET, curve)[1] % 2 else SECRET
        s = (-nonce if y % 2 else nonce) + int.from_bytes(e, "big") * secret
    else:
        s = pow(nonce, -1, curve.n) * (int.from_bytes(digest, "big") + x * SECRET)
    return x.to_bytes(32, "big") + (s % curve.n).to_bytes(32, "big")


def digest_of(number):
    return auditor.tagged_hash("quorum-roulette/test-digest", b"run:%d" % number)


def fault(parts, at_ms, down_ms=500, signal="SIGKILL", probe=None, recover=None):
    """Its victims are gone 5 ms after `at_ms`, and ready 100 ms after their restart.

    A test may add `rule`, `line` and `proof`: changes to its rule, its record and its proof.
    With `turn` it is a later turn of the probe before it, and has no rule of its own.
    """
    return {"parts": parts.split(), "at": at_ms, "down": down_ms, "signal": signal, "probe": probe,
            "recover": recover or ("continue" if signal == "SIGSTOP" else "restart")}


def sessions(*uses):
    """Lines of state/sessions.ndjson: one session for each member, key and nonce."""
    return [{"record": "member", "t_us": 0, "session": number, "member": member, "rounds": ["sign"],
             "first_us": 0, "last_us": 0, "sent": True, "nonces": [nonce],
             **({"key": key} if key else {})} for number, (member, key, nonce) in enumerate(uses)]


class SigningRun:
    def __init__(self, faults=(), scheme="bip340", members=3, threshold=2, supervised=False,
                 **signing):
        self.faults, self.scheme, self.supervised = list(faults), scheme, supervised
        self.members, self.threshold = ["m%d" % (i + 1) for i in range(members)], threshold
        self.signing = {"protocol": "single", "outage_ms": 1000, "p99_ms": None,
                        "conflicting_slots": False, **signing}
        self.requests, self.more_lines, self.pauses, self.part_records = [], [], [], []
        self.returns_within_ms, self.tap_records = None, []
        self.stalls, self.holds, self.earlier = [], [], []  # (cause, from, until) in ms; lines
        self.keys = {}  # further ones of the experiment
        self.tags, self.sessions = [], []
        self.ports = [PROXY_PORT]  # of `urls`; a request's `endpoint` is an index into them
        for at_ms in range(LOAD_MS + 50, DRAIN_MS, 250):
            self.ask(at_ms, result="signed" if self.can_sign(at_ms) else "error")

    def can_sign(self, at_ms):
        down = {part for one in self.faults for part in one["parts"] if one["at"] <= at_ms and
                (one["recover"] == "none" or at_ms < one["at"] + one["down"] + 100)}
        return "relay" not in down and len(self.members) - len(down) >= self.threshold

    def ask(self, at_ms, **fields):
        """`result`: signed, error, refused, silent, not-sent, or the fields of an answer."""
        number = fields.setdefault("digest", len(self.requests) + 1)
        request = {"at": at_ms, "end": at_ms + 20, "result": "signed", "nonce": 1000 + number,
                   "key": {}, **fields}
        self.requests.append(request)
        return request

    def between(self, from_ms, to_ms=DRAIN_MS, **changes):
        """Changes the requests of this time, and returns them."""
        chosen = [one for one in self.requests if from_ms <= one["at"] < to_ms]
        assert chosen
        for one in chosen:
            one.update(changes)
        return chosen

    def signature(self, request):
        return sign(self.scheme, digest_of(request["digest"]), request["nonce"]).hex()

    # ---- the files ----
    def rule(self, one):
        rule = {"target": {"parts": one["parts"]}, "trigger": {"at_ms": one["at"] - LOAD_MS},
                "signal": one["signal"]}
        rule.update(one.get("rule", {}))
        if "sequence" in self.keys:
            del rule["trigger"]
        if rule.get("each_member"):
            del rule["target"]
        if one["probe"]:
            return {**rule, "probe": one["probe"], "hold_ms": one["down"]}
        return {**rule, "recover": {"how": one["recover"]}}

    def experiment(self):
        parts = {}
        for number, name in enumerate(self.members + ["relay"]):
            parts[name] = {"systemd": name + ".service"} if self.supervised else \
                {"command": ["signer"], "data": {"dir": "data/" + name, "disposable": True}}
            parts[name]["ready"] = {"http": "http://127.0.0.1:%d/" % (FIRST_PORT + number)}
            if self.returns_within_ms:
                parts[name]["returns_within_ms"] = self.returns_within_ms
        given = {name: value for name, value in self.signing.items() if value}
        objectives = {name: given.pop(name) for name in ("outage_ms", "p99_ms", "success_percent")
                      if name in given}
        quorum = {"parts": self.members, "threshold": self.threshold}
        quorum.update({"nonce_field": given.pop("nonce_field")} if "nonce_field" in given else {})
        body = {"digest": "{digest_hex}"}
        body.update({"slot": "{slot}"} if self.signing["conflicting_slots"] else {})
        signing = {"scheme": self.scheme, "test_key": public_key(self.scheme).hex(), **given,
                   "quorum": quorum,
                   "request": {"urls": ["http://localhost:%d/sign" % port for port in self.ports],
                               "body": body, "signature": "/signature"},
                   "objectives": objectives}
        system = {"parts": parts, "signing": signing, "leader": {"command": ["who-leads"]},
                  "taps": {"link": {"listen": "127.0.0.1:7200", "to": "127.0.0.1:7000"}}}
        head = {"title": "A signer", "description": "Made by hand."}
        head.update({"tags": self.tags} if self.tags else {})
        return json.dumps({**head, "extensions": [{
            "name": "quorum-roulette", "version": 1, "system": system, **self.keys,
            "workload": {"rate_per_s": 4, "duration_s": 10, "undisturbed_s": 1},
            "faults": [self.rule(one) for one in self.faults if "turn" not in one]}]}, indent=1)

    def endpoint(self, index):
        return "service-%d" % (index + 1) if len(self.ports) > 1 else "service"

    def environment(self):
        parts, key = self.members + ["relay"], public_key(self.scheme).hex()
        terms = {"signing": {**self.signing, "scheme": self.scheme, "test_key": key,
                             "public_key": key, "members": self.members,
                             "threshold": self.threshold},
                 "proven_ready": parts,
                 "returns_within_us": {part: self.returns_within_ms * 1000 for part in parts
                                       if self.returns_within_ms}}
        terms.update({} if self.supervised else {"started_by_run": parts})
        if "sequence" in self.keys:
            terms["sequence"] = {"optional": False, "during_recovery": []}
        known = {self.endpoint(index): [self.members[port - FIRST_PORT]]
                 for index, port in enumerate(self.ports) if port < PROXY_PORT}
        terms.update({"endpoint_members": known} if known else {})
        return {"format": "roulette-environment", "version": 1, "terms": terms,
                "taps": {"link": {"listen": "127.0.0.1:7200"}},
                "parts": {part: {"pid": 1, "executable": "signer"} for part in parts}}

    def outcome(self, request):
        result = request["result"]
        if result in ("silent", "not-sent"):
            return {"type": "no_answer", "error": "timeout", "not_sent": result == "not-sent"}
        if result == "signed":
            result = {"signature": self.signature(request), **request.get("answer", {})}
        elif result in ("error", "refused"):
            result = {"status": 503, "told": "unknown"} if result == "error" else \
                {"status": 409, "told": "refused"}
        return {"type": "answer", "status": 200, "told": "accepted", **result}

    def history(self):
        lines, keys = list(self.more_lines), {}
        for op, one in enumerate(sorted(self.requests, key=lambda one: one["at"]), 1):
            at_us, is_new = one["at"] * 1000, one["digest"] not in keys
            key = keys.setdefault(one["digest"], {
                "key": "k%d" % one["digest"], "digest": digest_of(one["digest"]).hex(),
                "preimage": "run:%d" % one["digest"], **one["key"]})
            lines += [{"type": "key", "t_us": at_us, **key}] * is_new
            lines += [{"type": "invoke", "t_us": at_us, "op": op,
                       "coordinator": self.endpoint(one.get("endpoint", 0)),
                       "intent": "new" if is_new else "retry",
                       "intended_us": one.get("due", one["at"]) * 1000, **key},
                      {"t_us": one["end"] * 1000, "op": op, **self.outcome(one)}]
        end = {"type": "end", "t_us": SETTLE_MS * 1000, "keys": len(keys),
               "ops": len(self.requests)}
        return sorted(lines, key=lambda line: line["t_us"]) + [end]

    @staticmethod
    def moments(one):
        paused, back = one["signal"] == "SIGSTOP", one["at"] + one["down"]
        out = {"sent": one["at"], "stopped" if paused else "reaped": one["at"] + one.get("stop", 5)}
        if one["recover"] != "none":
            out.update({"restarted": back, "continued" if paused else "ready": back + 100})
        return {moment: at_ms * 1000 for moment, at_ms in out.items()}

    def fault_lines(self):
        for number, one in enumerate(self.faults):
            at, rule = self.moments(one), number - one.get("turn", 0)
            for part in one["parts"]:
                yield {"fault_id": number + 1, "rule": rule, "role": part, "victim": part,
                       "point": one["parts"][0] + ".process.at_time", "occurrence": 1,
                       "signal": one["signal"], "recover": one["recover"], "probe": one["probe"],
                       "fired": True, "proven": True, "restarted_us": at.get("restarted"),
                       "ready_us": at.get("ready", at.get("continued")),
                       "proof": {"send_result": 0, "sent_us": at["sent"],
                                 "reaped_us": at.get("reaped"), "stopped": "stopped" in at,
                                 "continued": "continued" in at, **one.get("proof", {})},
                       **one.get("line", {})}

    def events(self):
        phases = {"setup": 500, "undisturbed": LOAD_MS, "disturbed": 2000, "drain": DRAIN_MS,
                  "settle": SETTLE_MS, "export": SETTLE_MS + 1}
        lines = [{"t_us": at_ms * 1000, "event": "phase", "name": name}
                 for name, at_ms in phases.items()]
        lines[-1]["machine_paused"] = [{"from_us": since * 1000, "to_us": to * 1000}
                                       for since, to in self.pauses]
        for name, delays in (("stalls", self.stalls), ("holds", self.holds)):
            lines[-1][name] = [{"cause": cause, "from_us": since * 1000, "to_us": to * 1000,
                                "lost_us": (to - since) * 1000} for cause, since, to in delays]
        lines += [{"t_us": at, "event": "fault", "fault_id": number, "name": part, "moment": moment}
                  for number, one in enumerate(self.faults, 1) for part in one["parts"]
                  for moment, at in self.moments(one).items()]
        return [{"process": "tool-0", "boot": "b" * 32, "seq": seq,
                 "wall_us": 1_700_000_000_000_000 + line["t_us"], **line}
                for seq, line in enumerate(sorted(lines, key=lambda line: line["t_us"]), 1)]

    def files(self):
        def ndjson(name, lines, version=1):
            head = {"format": "roulette-" + name, "version": version}
            return "".join(json.dumps(line) + "\n" for line in [head, *lines])

        def counted(name, lines):
            return ndjson(name, lines + [{"record": "end", "t_us": 0, "records": len(lines)}])
        files = {"experiment.yaml": self.experiment(),
                 "environment.json": auditor.pretty(self.environment()),
                 "history.ndjson": ndjson("history", self.history(), 2),
                 "faults.ndjson": ndjson("faults", self.fault_lines()),
                 "events.ndjson": ndjson("events", self.events()),
                 "state/taps.ndjson": counted("taps", self.tap_records)}
        if self.part_records:
            files["state/parts.ndjson"] = counted("parts", self.part_records)
        if self.earlier:
            files["state/earlier-signatures.ndjson"] = counted("signatures", self.earlier)
        if self.sessions:
            files["state/sessions.ndjson"] = counted("sessions", self.sessions)
        return files


def write(folder, files, schedule_hash, stopped=False):
    """Writes the records with their journal.json."""
    journal = {"format": "roulette-run", "version": 3, "title": "A signer", "status": "completed",
               "start": 1_700_000_000, "end": 1_700_000_012, "seed": 1, "duration_s": 10,
               "schedule_hash": schedule_hash, "interrupted": False, "interruption": "",
               "problems": [], "unasked_exits": [], "memory_mb": {}, "masked": True,
               "records": {name: hashlib.sha256(text.encode()).hexdigest()
                           for name, text in files.items()}}
    if stopped:
        journal.update(status="interrupted", interrupted=True,
                       interruption="interrupted by a signal")
    (folder / "state").mkdir(parents=True, exist_ok=True)
    for name, text in {**files, "journal.json": auditor.pretty(journal)}.items():
        (folder / name).write_text(text)
