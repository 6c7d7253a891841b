"""The sessions of a run name the members of each signature, over gRPC, WebSocket and Redis.

Invariant: the expected members come from the log that the members of two_round_signer.mjs write.
"""
import collections
import json
import unittest

from ports import free_ports
from run_tool import ROOT, main, records, run_folder
from signer_accounts_test import Signer

TEST_KEY = "024bc2a31265153f07e70e0bab08724e6b85e217f8cd628ceb62974247bb493382"
MEMBERS = ["m1", "m2", "m3"]


class Transports(unittest.TestCase):
    def run_over(self, transport):
        signer = Signer(self, transport, "none", "none", "none", test_key=TEST_KEY)
        ports = dict(zip([*MEMBERS, "gateway", "redis"], free_ports(5)))
        address = {name: f"127.0.0.1:{port}" for name, port in ports.items()}
        signer.parts = {name: {"command": ["node", str(ROOT / "tests/npm/two_round_signer.mjs"),
                                           transport, name, json.dumps(ports),
                                           str(signer.folder / "members.log")],
                               "ready": {"tcp": address[name]}} for name in [*MEMBERS, "gateway"]}
        signer.parts["gateway"]["after"] = MEMBERS
        signer.signing["request"]["urls"] = [f"http://{address['gateway']}/sign"]
        signer.more = {"taps": {"calls": {"to": "members"}}}
        if transport == "redis":
            signer.more = {"taps": {"bus": {"to": address["redis"], "each_member": True}}}
            signer.parts["redis"] = {"command": [str(ROOT / "tests/known_bugs/redis.sh"), "none",
                                                 str(signer.folder / "data"), str(ports["redis"])],
                                     "ready": {"tcp": address["redis"]}}
            for member in MEMBERS:
                signer.parts[member]["after"] = ["redis"]
        return signer.run([], 3)

    def check(self, transport, rounds):
        signer = self.run_over(transport)
        signer.expect("pass")
        run = run_folder(signer.folder / "runs")
        logged = [line.split() for line in (signer.folder / "members.log").read_text().splitlines()]
        self.assertGreater(len(logged), 12)

        digests = {line["key"]: line["digest"] for line in records(run / "history.ndjson")
                   if line["type"] == "invoke"}
        senders = [line for line in records(run / "state/sessions.ndjson") if line.get("sent")]
        self.assertCountEqual([[digests.get(line.get("key")), line["member"]] for line in senders],
                              logged)
        for line in senders:
            self.assertEqual(line["rounds"], rounds, line)

        counts = collections.Counter(member for _, member in logged)
        seen = [one["arguments"] for one in signer.verdict["coverage"]["limits"]
                if one["code"] == "sessions-seen"]
        self.assertEqual(seen, [{"count": len(logged) // 2, "rounds": rounds,
                                 "members": ", ".join(f"{m} in {counts[m]}" for m in MEMBERS)}])

    def test_grpc(self):
        self.check("grpc", ["toy.Member/commit", "toy.Member/sign"])

    def test_websocket(self):
        self.check("websocket", ["ws.commit", "ws.sign"])

    def test_redis(self):
        self.check("redis", ["publish.commit", "publish.answers", "publish.sign"])


if __name__ == "__main__":
    main()
