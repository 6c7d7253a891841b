"""`roulette bench`: every row is there, measured, and nothing is left behind.

Invariant: no figure is judged by the clock; only that it exists and that peers stand in one run.
"""
import json
import os
import pathlib
import subprocess
import unittest

from run_tool import ROOT, TOOL, fresh_runs, kept_folder, roulette

STEPS = {"nonce", "session", "share", "session+share", "share check", "aggregate"}
SHAPES = [(2, 3), (3, 5), (11, 15), (67, 100)]


class Bench(unittest.TestCase):
    def test_bench(self):
        runs = fresh_runs("bench")
        out = runs / "bench.json"
        done = roulette("bench", "steps", "signing", "--json", "--repetitions", 1,
                        "--signatures", 16, "--runs", runs, "--out", out, timeout=170)
        self.assertEqual(done.returncode, 0, done.stderr)
        for warning in ("these ratios rest on 1 repetitions", "this ratio rests on 16 signatures"):
            self.assertIn(f"warning: {warning}", done.stderr)
        told = json.loads(done.stdout)
        self.assertEqual(told, json.loads(out.read_text()))
        self.assertEqual((told["format"], told["version"]), ("roulette-bench", 1))
        self.assertGreater(told["machine"]["cores"], 0)

        rows = told["steps"]["rows"]
        for subject, threshold in [("frost", True), ("frost-tr", True), ("musig2", False),
                                   ("libsecp256k1 musig", False)]:
            for t, n in SHAPES:
                found = {r["step"] for r in rows if r["subject"] == subject and r["t"] == t
                         and r["n"] == (n if threshold else t)}
                self.assertTrue(STEPS <= found, (subject, t, found))
        self.assertTrue(all(r["median_us"] > 0 for r in rows))
        self.assertEqual({r["step"] for r in told["steps"]["operations"]},
                         {"sign", "verify", "parse", "multiply G", "multiply", "add 2", "add 16"})
        ratios = {(r["step"], r["t"]): r["frost_over_musig"] for r in told["steps"]["ratios"]}
        self.assertEqual(len(ratios), len(STEPS) * len(SHAPES))
        self.assertEqual({r["interval_95"] for r in told["steps"]["ratios"]}, {None})
        nonce = {r["subject"]: r["median_us"] for r in rows if r["step"] == "nonce" and r["t"] == 3}
        self.assertAlmostEqual(ratios["nonce", 3], nonce["frost"] / nonce["libsecp256k1 musig"],
                               places=2)

        signing = told["signing"]
        for scheme, rounds in [("frost", "pooled"), ("frost", "two rounds"),
                               ("frost-tr", "pooled"), ("musig2", "two rounds"),
                               ("single", "one round"), ("hsm", "one round"),
                               ("dkls", "three rounds")]:
            for in_flight in (1, 8):
                row, = [r for r in signing if (r["scheme"], r["rounds"], r["in_flight"]) ==
                        (scheme, rounds, in_flight)]
                self.assertEqual(row["signatures"], 16)
                self.assertGreaterEqual(row["p99_us"], row["p50_us"])
                self.assertGreater(row["p50_us"], 0)
                self.assertEqual(row["seed_setup_cpu_us"] > 0, scheme == "dkls")
                self.assertEqual(row["bytes"] > 2 * 371364, scheme == "dkls")
        self.assertEqual([f.name for f in runs.iterdir()], ["bench.json"])

    def test_load(self):
        runs = fresh_runs("bench-load")
        done = roulette("bench", "load", "--json", "--clients", "1", "--seconds", 2,
                        "--runs", runs, timeout=170)
        self.assertEqual(done.returncode, 0, done.stderr)
        report = json.loads(done.stdout)
        self.assertEqual({"steps", "signing", "service"} & report.keys(), set())
        load = report["load"]
        self.assertEqual(set(load["stall"]), {"outage", "p99"})
        for metric in load["stall"].values():
            self.assertEqual(set(metric), {"measured_ms", "true_ms", "error_percent"})
        self.assertGreater(load["cluster_peak_per_second"], 0)
        self.assertEqual([row["times_peak"] for row in load["rates"]], [5, 10])
        for row in load["rates"]:
            self.assertGreater(row["signed_per_second"], 0)
        self.assertEqual(list(runs.iterdir()), [])

    def test_service(self):
        runs = fresh_runs("bench-service")
        done = roulette("bench", "service", "--json", "--clients", "1", "--signers", "5",
                        "--seconds", 2, "--runs", runs, timeout=230)
        self.assertEqual(done.returncode, 0, done.stderr)
        told = json.loads(done.stdout)
        self.assertEqual({"steps", "signing"} & told.keys(), set())
        service = told["service"]
        rows = {(r["clients"], r["commit_delay_ms"]): r for r in service["rows"]}
        self.assertEqual(set(rows), {(1, 0), (8, 0), (8, 5)})
        for row in rows.values():
            self.check_row(row)
        calm = rows[8, 0]
        self.assertAlmostEqual(service["ceiling_per_second"],
                               service["cores"] * 1e6 / calm["cpu_us"]["sum"], places=1)
        for clients in (1, 8):
            row = rows[clients, 0]
            self.assertAlmostEqual(row["of_ceiling"],
                                   row["per_second"] / service["ceiling_per_second"], places=2)
        self.assertIsNone(rows[8, 5]["of_ceiling"])
        # No share can have left before its record's delayed commit.
        self.assertGreaterEqual(rows[8, 5]["share_min_ms"], 5)
        self.assertEqual(list(runs.iterdir()), [])

    def check_row(self, row):
        self.assertEqual((row["signers"], row["threshold"]), (5, 3))
        self.assertGreater(row["paid"], 0)
        # One client waits for its answer: the whole run has settled what the window saw, and more.
        self.assertGreaterEqual(row["settled"], row["paid"])
        self.assertGreaterEqual(row["settled"], row["accepted"])
        rate = row["paid"] / row["seconds"]
        self.assertAlmostEqual(row["per_second"], rate, delta=rate / 1000)
        self.assertGreater(row["seconds"], 0)  # a busy loop begins its window late
        self.assertGreaterEqual(row["inputs"], 1)
        roles = row["cpu_us"]["roles"]
        self.assertEqual(set(roles), {"coordinator", "signer", "ledger", "etcd", "bitcoind"})
        self.assertTrue(all(us > 0 for us in roles.values()), roles)
        self.assertAlmostEqual(row["cpu_us"]["sum"], sum(roles.values()), places=1)
        # No more CPU than the machine has in that time, ticks of 10 ms aside.
        spent_us = (row["cpu_us"]["sum"] + row["load_cpu_us"]) * row["paid"]
        self.assertLessEqual(spent_us, os.cpu_count() * row["seconds"] * 1e6 * 1.1)
        for name in ("answer_ms", "broadcast_ms"):
            q = row[name]
            self.assertGreater(q["n"], 0)
            self.assertTrue(0 < q["p50"] <= q["p99"] <= q["max"], q)
        # What is at the node was answered or not; it was never there before it was asked for.
        self.assertLessEqual(row["broadcast_ms"]["n"], row["settled"])

    def test_profile(self):
        """What it prints of a withdrawal: something for each role, and its steps in their order."""
        done = subprocess.run([ROOT / "tools/profile", "--clients", "2", "--seconds", "2",
                               "--binary", TOOL], capture_output=True, text=True, timeout=110)
        self.assertEqual(done.returncode, 0, done.stderr)
        rows = {line.split()[0]: line.split()[1:] for line in done.stdout.splitlines() if line}
        for role in ("coordinator", "signer", "ledger", "etcd", "bitcoind"):
            self.assertGreater(float(rows[role][0]), 0, done.stdout)
        for role in ("signer", "ledger", "etcd"):
            self.assertGreater(float(rows[role][1]), 0, done.stdout)
        self.assertRegex(done.stdout, "(?s)asked to answered .*share to signature .*at the node")
        self.assertRegex(done.stdout, r"a withdrawal: \d\.\d\d signing sessions, \d\.\d\d sends")

    def test_overload(self):
        if len(os.sched_getaffinity(0)) < 2:
            self.skipTest("the load and the cluster need a core each")
        done = subprocess.run([ROOT / "tools/overload", "--scheme", "dkls", "--seconds", "3",
                               "--factor", "5", "--binary", TOOL],
                              capture_output=True, text=True, timeout=110)
        self.assertEqual(done.returncode, 0, done.stderr)
        row = done.stdout.splitlines()[1]
        self.assertRegex(row, r"^dkls +[1-9]\d* +[1-9]\d* +\d+\.\d\d ")
        self.assertRegex(row, r"\d+ overloaded")

    def test_idle_profile(self):
        runs = fresh_runs("idle-profile")
        done = subprocess.run([ROOT / "tools/profile", "--idle", "--seconds", "2", "--binary", TOOL,
                               "--etcd-members", "1", "--runs", runs], capture_output=True,
                              text=True, timeout=110)
        self.assertEqual(done.returncode, 0, done.stderr)
        (work,) = (run / "work" for run in runs.iterdir() if (run / "work").is_dir())
        self.assertEqual([one.name for one in work.glob("etcd-?")], ["etcd-0"])
        self.assertRegex(done.stdout, r"^idle, 5 signers: \d\.\d+ cores\n\na second ")
        rows = {line.split()[0]: line.split()[1:] for line in done.stdout.splitlines() if line}
        self.assertAlmostEqual(float(rows["idle,"][2]), float(rows["sum"][0]) / 1e6, delta=0.001)
        self.assertGreater(float(rows["sum"][4]), 0, "heartbeats and pings go on")

    def test_profile_of_kills(self):
        """Each withdrawal stands in one row of what it met."""
        done = subprocess.run([ROOT / "tools/profile", "--kills", "--clients", "4", "--seconds",
                               "4", "--binary", TOOL], capture_output=True, text=True, timeout=110)
        self.assertEqual(done.returncode, 0, done.stderr)
        counts = {line[:32].strip(): int(line.split()[-1]) for line in done.stdout.splitlines()[3:]}
        met = [count for name, count in counts.items() if name.startswith("of them, met ")]
        self.assertIn("of them, met a start", counts)
        # A row of one has no quantiles, and is left out.
        self.assertAlmostEqual(sum(met), counts["asked to at the node"], delta=3 - len(met))

    def test_profile_of_no_pass(self):
        """A run that asks for more than it can have: no figures, and the verdict's reason."""
        with kept_folder() as folder:
            demanding = pathlib.Path(folder, "roulette")
            demanding.write_text("#!/bin/sh\n"
                                 "sed -i 's/\"settled\": 1/\"settled\": 900000/' \"$2\"\n"
                                 f"exec '{TOOL}' \"$@\"\n")
            demanding.chmod(0o755)
            done = subprocess.run([ROOT / "tools/profile", "--clients", "1", "--seconds", "2",
                                   "--binary", demanding], capture_output=True, text=True,
                                  timeout=110)
        self.assertEqual((done.returncode, done.stdout), (1, ""), done.stderr)
        self.assertRegex(done.stderr, r"^profile: the run did not pass \(2\):\n  .*900000.*\n"
                                      r"(  .*\n)*--runs DIR keeps its records\n$")

    def test_wrong_flags(self):
        for words, named in [(["steeps"], "steeps"), (["--signatures", "1"], "--signatures"),
                             (["--repetitions", "0"], "--repetitions"),
                             (["service", "--clients", "0"], "--clients"),
                             (["load", "--seconds", "1"], "--seconds")]:
            done = roulette("bench", *words)
            self.assertEqual(done.returncode, 64, done.stderr)
            self.assertIn(named, done.stderr)
        refused = roulette("bench", "steps", "--runs", "/proc/none")
        self.assertEqual(refused.returncode, 2, refused.stderr)
        self.assertIn("/proc/none", refused.stderr)


if __name__ == "__main__":
    unittest.main()
