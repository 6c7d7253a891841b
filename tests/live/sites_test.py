"""Network faults and sites of the built-in cluster: one short run, and files that are refused."""
import json
import pathlib
import socket
import unittest
import urllib.parse

import run_tool

EXPERIMENT = run_tool.ROOT / "tests/live/sites_short.yaml"
KINDS = {"partition", "outbound-partition", "inbound-partition", "network-delay",
         "connection-reset", "black-hole"}


def etcd_peer_url(tool):
    """Where the other members reach one etcd member of this tool."""
    for pid in run_tool.children_of(tool.pid):
        words = pathlib.Path(f"/proc/{pid}/cmdline").read_text().split("\0")
        if "--initial-advertise-peer-urls" in words:
            return urllib.parse.urlsplit(words[words.index("--initial-advertise-peer-urls") + 1])
    raise AssertionError("the tool runs no etcd")


class Sites(unittest.TestCase):
    def check_unknown_source_is_reset(self, tool):
        url = etcd_peer_url(tool)
        with self.assertRaises(ConnectionError):
            with socket.create_connection((url.hostname, url.port), timeout=60) as connection:
                connection.sendall(b"GET /version HTTP/1.0\r\n\r\n")
                connection.recv(1)

    def check_only_relay_addresses_are_used(self, run):
        configs = [json.loads(file.read_text()) for file in run.glob("work/*/config.json")]
        listeners = {config["listen"] for config in configs}
        dialled = [peer["address"] for config in configs
                   for key in ("signers", "ledgers", "coordinators", "peers")
                   for peer in config.get(key, [])]
        dialled += [address for config in configs for address in config.get("etcd", [])]
        dialled += [config["node"]["rpc"] for config in configs if "node" in config]
        self.assertEqual(len(set(dialled) - listeners), 2 * (3 + 3 + 1 + 1) + 3 * (2 + 3))

    def check_no_request_crosses(self, run, fault):
        """By the processes' own logs: a session begun during the cut reaches the signer later."""
        began, ended = fault["proof"]["sent_us"], fault["restarted_us"]
        opened = {event["session_digest"]: event["t_us"]
                  for file in run.glob("work/coordinator-*/events.ndjson")
                  for event in run_tool.records(file) if event["event"] == "session_opened"}
        crossed = [event for event in
                   run_tool.records(run / "work" / fault["victim"] / "events.ndjson")
                   if event["event"] == "share_released" and event["t_us"] < ended
                   and opened[event["session_digest"]] > began]
        self.assertEqual(crossed, [])

    def test_all_kinds(self):
        runs = run_tool.fresh_runs("sites")
        with run_tool.Tool(runs, "run", EXPERIMENT, "--runs", runs, "--keep") as tool:
            run = tool.wait_load(runs, answers=1)
            self.check_unknown_source_is_reset(tool)
            code = tool.wait()
            verdict = json.loads((run / "verdict.json").read_text())
            self.assertEqual((code, verdict["reasons"]), (0, []), tool.errors())
        faults = run_tool.records(run / "faults.ndjson")
        self.assertEqual({fault["signal"] for fault in faults}, KINDS)
        self.assertEqual([fault for fault in faults if not fault["proven"]], [])
        for fault in faults:
            if fault["role"] == "signer" and fault["signal"] in ("partition", "black-hole"):
                self.check_no_request_crosses(run, fault)
        self.check_only_relay_addresses_are_used(run)
        sites = json.loads((run / "environment.json").read_text())["sites"]
        self.assertEqual(sites["members"]["c"], ["signer-2", "ledger-2", "etcd-2"])
        self.assertEqual(len(sites["round_trips"]), 3)
        for measured in sites["round_trips"]:
            self.assertGreaterEqual(measured["least_us"], 10_000, measured)

    def test_refusals(self):
        text = EXPERIMENT.read_text()
        renewed = ("      - {target: {role: signer}, trigger: {at_ms: 13000}, signal: SIGKILL, "
                   "recover: {how: renewed, after_ms: 300}}\n    floor:")
        for changes, words in [
                ({"{site: c}": "{site: d}"}, "there is no site 'd'"),
                ({"from: [etcd]": "from: [nobody]"}, "there is no 'nobody'"),
                ({"sites: [a, b, c]": "sites: {b: [signer-0], c: [signer-1]}"}, "is at no site"),
                ({"jitter_ms: 10": "jitter_ms: 31"}, "must not exceed"),
                ({"{role: signer, index: [0]}": "{role: signer, index: [0, 1]}"}, "over_budget"),
                ({"    floor:": renewed, "frost,": "frost, keys: dkg,"}, "cannot be combined")]:
            with self.subTest(words), run_tool.kept_folder() as folder:
                changed = text
                for old, new in changes.items():
                    self.assertEqual(text.count(old), 1, old)
                    changed = changed.replace(old, new)
                file = pathlib.Path(folder) / "wrong.yaml"
                file.write_text(changed)
                done = run_tool.roulette("run", file, "--runs", folder)
                self.assertEqual(done.returncode, 64, done.stderr)
                self.assertIn(words, done.stderr)


if __name__ == "__main__":
    run_tool.main()
