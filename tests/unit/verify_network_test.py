#!/usr/bin/env python3
"""Both verifiers on signing runs with network faults, made by hand (signing_run.py).

  verify_network_test.py ROULETTE [TEST ...]
"""
import json
import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
import verify_signing_test  # noqa: E402
from signing_run import FIRST_PORT, PROXY_PORT, SigningRun, fault  # noqa: E402

FOR_MS = 3000


def cut(victim, signal="partition", peers=(), parameters=None, **seen):
    parameters = {"for_ms": FOR_MS, **(parameters or {})}
    return {**fault(victim, 3000, FOR_MS, signal, recover="continue"),
            "rule": {**parameters, **({"from": list(peers)} if peers else {})},
            "line": {"parameters": parameters},
            "proof": {"seen": {"affected": 5, "method": "nftables", "peers": list(peers), **seen}}}


class NetworkRun(SigningRun):
    """Every part is on a host of its own, and every digest is signed unless a test changes that."""

    tap_port, asks_hosts = FIRST_PORT, False

    def can_sign(self, at_ms):
        return True

    def rule(self, one):
        rule = super().rule(one)
        if one["signal"] == "SIGKILL":
            return rule
        del rule["recover"]
        rule["do"] = rule.pop("signal")
        return {**rule, "target": {"tap": "link"}} if one["parts"] == ["link"] else rule

    def experiment(self):
        document = json.loads(super().experiment())
        system = document["extensions"][0]["system"]
        system["hosts"] = {"on-" + name: {"ssh": name} for name in system["parts"]}
        for name, part in system["parts"].items():
            part["host"] = "on-" + name
            del part["data"]
        system["taps"]["link"]["to"] = "127.0.0.1:%d" % self.tap_port
        if self.asks_hosts:
            system["signing"]["request"]["urls"] = [
                "http://%s:%d/sign" % place for place in zip(self.members, self.ports)]
        return json.dumps(document, indent=1)

    def environment(self):
        out = super().environment()
        out["parts"] = {part: {"found": "process 1"} for part in out["parts"]}
        if any(one["parts"] == ["link"] for one in self.faults):
            out["terms"]["tap_members"] = {"link": "m1"} if self.tap_port == FIRST_PORT else {}
        return out

    @staticmethod
    def moments(one):
        if one["signal"] == "SIGKILL":
            return SigningRun.moments(one)
        back = one["at"] + one["down"]
        return {"sent": one["at"] * 1000, "restarted": back * 1000, "ready": (back + 100) * 1000}


def stalled(one):
    """Nothing is signed while the fault lasts."""
    run = NetworkRun([one])
    run.between(3000, 3000 + FOR_MS, result="error")
    return run


class Network(verify_signing_test.Judged):
    def test_a_group_that_signs_through_a_cut_passes(self):
        for signal in ("partition", "inbound-partition", "black-hole"):
            self.passes(NetworkRun([cut("m1", signal)]))

    def test_a_group_that_stops_for_one_unreachable_member_fails(self):
        self.fails(stalled(cut("m1")), "signing-outage")

    def test_the_tap_of_one_member_excuses_no_outage(self):
        self.fails(stalled(cut("link")), "signing-outage")

    def test_a_delay_excuses_no_outage(self):
        self.fails(stalled(cut("relay", "network-delay", parameters={"delay_ms": 10},
                               least_delay_us=10_000)), "signing-outage")

    def test_a_relay_is_excused_only_if_it_is_cut_off_from_a_quorum(self):
        self.passes(stalled(cut("relay")))
        self.assertIn("outage-excused", self.limits)
        self.passes(stalled(cut("relay", peers=["m1", "m2"])))
        self.fails(stalled(cut("relay", peers=["m1"])), "signing-outage")

    def test_a_partial_cut_that_may_have_left_a_quorum_is_inconclusive(self):
        run = NetworkRun([cut("link"), fault("m2", 3100, 2500)])
        run.between(3100, 5700, result="error")
        self.is_open(run, "quorum-unclear-in-cut")

    def test_the_cut_tap_of_a_member_that_is_always_needed_excuses_the_outage(self):
        run = NetworkRun([cut("link")])
        run.threshold = len(run.members)
        self.is_open(run, "quorum-unclear-in-cut")
        run.between(3000, 3000 + FOR_MS, result="error")
        self.passes(run)
        run.between(3000 + FOR_MS, 4500 + FOR_MS, result="error")
        self.fails(run, "signing-outage")

    def test_a_group_that_waits_for_a_member_behind_its_tap_has_shown_no_failover(self):
        run = NetworkRun([cut("link")], outage_ms=5000)
        run.between(3000, 3000 + FOR_MS + 100, result="error")
        self.is_open(run, "signing-waited-for-member")

    def test_only_a_probe_shows_that_a_member_has_connected_again(self):
        for victim in ("link", "m1"):
            self.passes(NetworkRun([cut(victim)]))
            self.assertIn("rejoin-not-shown", self.limits)
            run = NetworkRun([cut(victim), fault("m3", 7000, 2000, probe="member-rejoins")])
            self.passes(run, "member-rejoins")
            run.between(7000, 9100, result="error")
            self.fails(run, "member-did-not-rejoin")

    def test_a_relay_that_is_lost_with_a_spare_member_excuses_no_outage(self):
        self.fails(stalled(cut("m1 relay")), "signing-outage")
        self.fails(stalled(fault("m1 relay", 3000, FOR_MS)), "signing-outage")
        self.passes(NetworkRun([cut("m1 relay")]))

    def test_a_tap_of_unknown_members_excuses_only_a_short_outage(self):
        run = stalled(cut("link"))
        run.tap_port = PROXY_PORT
        self.is_open(run, "outage-in-tap-cut")
        run.signing["outage_ms"] = FOR_MS
        self.passes(run)

    def test_a_member_that_signs_while_it_is_cut_off_cannot_pass(self):
        def asked(endpoint, peers):
            run = NetworkRun([cut("m1", peers=peers)])
            run.ports, run.asks_hosts = [FIRST_PORT, FIRST_PORT + 1], True
            run.between(3000, 3000 + FOR_MS, endpoint=endpoint)
            return run
        self.is_open(asked(0, ["m2", "m3", "relay"]), "signed-while-cut-off")
        self.passes(asked(1, ["m2", "m3", "relay"]))
        self.passes(asked(0, ["m2", "m3"]))  # through the relay

    def test_a_group_that_signs_without_a_reachable_quorum_cannot_pass(self):
        for second in (cut("m2"), fault("m2", 3100, 2500)):
            run = NetworkRun([cut("m1"), second])
            self.is_open(run, "signed-while-cut-off")
            run.between(3000, 3000 + FOR_MS, result="error")
            self.passes(run)

    def test_a_fault_without_its_proof_is_inconclusive(self):
        self.is_open(NetworkRun([cut("m1", affected=0)]), "no-traffic-affected")
        self.is_open(NetworkRun([cut("m1", problem="a probe got through")]), "network-fault-failed")
        self.is_open(NetworkRun([{**cut("m1"), "down": FOR_MS - 1}]), "fault-too-short")
        self.is_open(NetworkRun([cut("m1", "network-delay", parameters={"delay_ms": 10},
                                     least_delay_us=9_000)]), "no-traffic-affected")


if __name__ == "__main__":
    verify_signing_test.ROULETTE = sys.argv.pop(1)
    unittest.main()
