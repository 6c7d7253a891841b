"""Three hosts over a real sshd, with a partition: the example payout service and signer group.

It needs no Kubernetes, and is in this tier because it is long. The hosts share one file system,
which stands in for the replicas' common database.
"""
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "live"))
import ssh_hosts  # noqa: E402
from host_runs import EXAMPLES, PYTHON, HostRuns  # noqa: E402
from run_tool import TOOL, reasons_of  # noqa: E402

KILL_AFTER_BROADCAST = {"target": {"part": "payout-a"}, "signal": "SIGKILL",
                        "trigger": {"point": "node-rpc.sendrawtransaction.answer.before"}}
# The client gives up and asks the other replica. The broadcast arrives when the partition heals.
CUT_BEFORE_BROADCAST = {"target": {"host": "a"}, "do": "partition", "for_ms": 14000,
                        "trigger": {"point": "node-rpc.sendrawtransaction.request.before"}}


def partition(host, at_ms, for_ms, **more):
    return {"target": {"host": host}, "trigger": {"at_ms": at_ms}, "do": "partition",
            "for_ms": for_ms, **more}


class Payout(HostRuns):
    def check_replicas(self, order, faults, expected):
        self.start_hosts(["a", "b", "c"])
        data, node = self.hosts["c"].folder / "node", f"{self.hosts['c'].address}:18443"
        cookie = str(data / "regtest/.cookie")
        data.mkdir()
        (data / "bitcoin.conf").write_text(
            f"[regtest]\nrpcbind=127.0.0.1\nrpcbind={self.hosts['c'].address}\n"
            f"rpcallowip={ssh_hosts.GATEWAY}/24\n")
        parts = {"node": {"host": "c", "ready": {"tcp": node},
                          "command": [str(pathlib.Path(TOOL).resolve()), "node", str(data),
                                      "--port", "18443"]}}
        # On a busy machine, mining the first coins takes longer than a part may take to start.
        funding = self.hosts["c"].start(parts["node"]["command"], stdout=subprocess.PIPE)
        self.assertIn(b"its wallet has coins", funding.stdout.readline())
        funding.terminate()
        funding.communicate()
        urls = []
        for name in "ab":
            address = self.hosts[name].address
            urls.append(f"http://{address}:8080/payouts")
            parts[f"payout-{name}"] = {
                "host": name, "ready": {"http": urls[-1] + "/none", "status": 404},
                "returns_within_ms": 60000,
                "command": [PYTHON, "-B", str(EXAMPLES / "payout/payout_service.py"), order,
                            "--listen", address, "--port", "8080", "--node", node,
                            "--cookie", cookie, "--books", str(self.folder / "books.sqlite")]}
        system = {
            "hosts": self.hosts.plan(), "parts": parts,
            "chain": {"rpc": f"http://{node}", "cookie": cookie, "mine_every_ms": 500,
                      "hold_blocks_s": 6},
            "taps": {"node-rpc": {"beside": "payout-a", "to": node}},
            "payment": {
                "request": {"urls": urls,
                            "body": {"id": "{id}", "to": "{address}", "btc": "{amount_btc}"}},
                "status": {"url": urls[1] + "/{id}", "paid": {"/state": "done"}},
                "accepted": [200], "paid_within_s": 30}}
        # One client: the example's replicas do not lock each other out of the wallet's coins.
        workload = {"clients": 1, "rate_per_s": 0, "duration_s": 200, "undisturbed_s": 3,
                    "think_ms": 300}
        verdict = self.run_to(expected, self.experiment(
            system=system, workload=workload, faults=faults, sequence={},
            floor={"settled": 3, "kills": 1}))
        self.assertEqual(verdict["faults"]["proven"], len(faults), verdict["faults"])
        self.check_bundle(expected)
        self.check_nothing_is_left()
        return [one["id"] for one in verdict["invariants"] if one["status"] == "fail"]

    def test_careless_replicas_pay_twice_in_a_partition(self):
        self.assertEqual(self.check_replicas("careless", [CUT_BEFORE_BROADCAST], "fail"),
                         ["no-duplicate-payment"])

    def test_careless_replicas_pay_twice_after_a_crash(self):
        self.assertEqual(self.check_replicas("careless", [KILL_AFTER_BROADCAST], "fail"),
                         ["no-duplicate-payment"])

    def test_careful_replicas_pass_both(self):
        self.check_replicas("careful", [KILL_AFTER_BROADCAST, CUT_BEFORE_BROADCAST], "pass")


class Signing(HostRuns):
    def test_two_of_three_survive_the_loss_of_a_host(self):
        self.start_hosts(["a", "b", "c"])
        system = self.signer_group("abc")
        system["signing"]["objectives"]["outage_ms"] = 6000  # shorter than the partition
        faults = [partition("c", 2000, 8000),
                  {"target": {"host": "a"}, "trigger": {"at_ms": 13000}, "signal": "SIGKILL"}]
        verdict = self.run_to("pass", self.experiment(
            system=system, faults=faults,
            workload={"rate_per_s": 4, "duration_s": 17, "undisturbed_s": 1}))
        self.assertEqual(verdict["faults"]["proven"], 2, verdict["faults"])
        self.check_bundle("pass")
        self.check_nothing_is_left()

    def test_a_member_that_signs_alone_in_a_split_does_not_pass(self):
        self.start_hosts(["a", "b", "c"])
        system = self.signer_group("abc")
        system["parts"]["signer-3"]["command"] += ["--flaw", "keeps-key"]
        verdict = self.run_to("inconclusive", self.experiment(
            system=system,
            faults=[partition("c", 3000, 4000, **{"from": ["a", "b"], "do": "connection-reset"})],
            workload={"rate_per_s": 4, "duration_s": 9, "undisturbed_s": 1}))
        self.assertIn(("threshold-enforced", "signed-while-cut-off"),
                      [(one.get("invariant"), cause["code"]) for one in reasons_of(verdict)
                       for cause in one.get("causes", [])], verdict["reasons"])
        self.check_bundle("inconclusive")


if __name__ == "__main__":
    ssh_hosts.main()
