"""New shares of a cluster's key, made by its signers while clients pay: who asks for them is killed
and asks again, a signer that lost its share and journal signs again, the threshold rises.

Invariant: clients notice nothing but a repeated request; every payment is on the chain once.
"""
import contextlib
import json
import os
import random
import signal
import subprocess
import tempfile
import time
import unittest

import run_tool
from paying_cluster import PayingCluster

KILLS = 8
LONGEST_S = 2.5  # longest delay before a kill, until a renewal has been timed
MOST_MISSES = 20  # renewals that may end before their kill
MOST_S = 120


def renew(cluster, *words):
    return run_tool.roulette("renew", cluster.run, "--json", *words, timeout=MOST_S)


def killed_at(test, cluster, step, *words):
    """`renew`, killed when it says that it begins this step."""
    library = cluster.runs / "kill_at_step.so"
    if not library.exists():
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library,
                        run_tool.ROOT / "tests/live/kill_at_step.c"], check=True, timeout=60)
    done = subprocess.run([run_tool.TOOL, "renew", str(cluster.run), *map(str, words)],
                          env=dict(os.environ, LD_PRELOAD=str(library), KILL_AT_STEP=step),
                          stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          timeout=MOST_S * run_tool.PATIENCE)
    test.assertEqual(done.returncode, -signal.SIGKILL, f"{step}: {done.stderr}")


class Renewing:
    """What tests of renewals share."""

    def assertRenewed(self, done, epoch):
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(json.loads(done.stdout)["share_epoch"], epoch)

    def killed_while_it_renews(self, cluster, delay_s):
        """False if `renew` succeeded before the delay was over."""
        with tempfile.TemporaryFile("w+") as log:
            process = subprocess.Popen([run_tool.TOOL, "renew", str(cluster.run)],
                                       stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                                       stderr=log)
            try:
                process.wait(delay_s)
            except subprocess.TimeoutExpired:
                process.kill()
            code = process.wait(10)
            log.seek(0)
            self.assertIn(code, (0, -signal.SIGKILL), log.read())
        return code != 0

    def kill_renewals(self, cluster, draws, wanted):
        """Kills `renew` at random moments, `wanted` times. A renewal's duration depends on the
        machine, so a renewal that ends before its kill sets the longest delay for later kills. A
        renewal that follows a kill does not set it, because it may only run the remaining steps."""
        longest_s, kills, follows_kill = LONGEST_S, 0, False
        for _ in range(wanted + MOST_MISSES):
            began = time.monotonic()
            killed = self.killed_while_it_renews(cluster, draws.uniform(0.01, 1) * longest_s)
            if not killed and not follows_kill:
                longest_s = time.monotonic() - began
            kills += killed
            if kills == wanted:
                return
            follows_kill = killed
        self.fail(f"only {kills} of {wanted} kills came before `renew` ended")

    def epochs(self, cluster):
        return {cluster.config(f"signer-{i}").get("share_epoch", 1) for i in range(3)}

    def lose(self, cluster, name):
        folder = cluster.run / "work" / name
        for file in [*folder.glob("share*"), *folder.glob("journal*")]:
            file.unlink()
        os.kill(cluster.pid(name), signal.SIGKILL)
        run_tool.wait_for(lambda: "sealed share" in cluster.stderr(name), 30, "it misses its share")

    def back_with_nothing(self, cluster, epoch):
        """signer-1 loses all and signs again: two of three must, and another one is paused."""
        self.lose(cluster, "signer-1")
        self.assertRenewed(renew(cluster, "--lost", 1), epoch)
        pid = cluster.pid("signer-0")
        os.kill(pid, signal.SIGSTOP)
        try:
            cluster.pays("by the signer that had lost everything")
        finally:
            os.kill(pid, signal.SIGCONT)


class Renew(Renewing, unittest.TestCase):
    def test_renewed(self):
        with PayingCluster(self, "renew") as cluster:
            cluster.pays("before")
            self.kill_renewals(cluster, random.Random(24), KILLS)
            cluster.pays("whatever was left half done")
            done = renew(cluster)
            self.assertEqual(done.returncode, 0, done.stderr)
            epoch = json.loads(done.stdout)["share_epoch"]
            self.assertEqual(self.epochs(cluster), {epoch})
            cluster.pays("with new shares")

            self.back_with_nothing(cluster, epoch + 1)
            self.assertRenewed(renew(cluster, "--threshold", 3), epoch + 2)
            cluster.pays("by all three")
            # What one of the kills above leaves now and then.
            (cluster.run / "work/signer-0/share.epoch-2.sealed.new").write_bytes(b"half")
            gone = run_tool.roulette("reprovision", cluster.run, "--retire", timeout=MOST_S)
            self.assertEqual(gone.returncode, 0, gone.stderr)
            for i in range(3):
                left = sorted(f.name for f in (cluster.run / f"work/signer-{i}").glob("share*"))
                self.assertEqual(left, [f"share.epoch-{epoch + 2}.sealed"])
            cluster.pays("without the old shares")
            cluster.judge()

    def test_given_up(self):
        """One that was killed is never gone on with by another name: neither by other flags, nor
        after a dealer took its turn. What it left is no secret for long."""
        with PayingCluster(self, "renew-given-up", "--no-restart") as cluster:
            refused = renew(cluster)
            self.assertEqual(refused.returncode, 2, refused.stderr)
            self.assertIn("--no-restart", refused.stderr)
            cluster.pays("with all processes, for none was stopped")
            cluster.stop_clients()
            ours = [f"signer-{i}" for i in range(3)] + ["coordinator-0", "coordinator-1"]
            for name in ours:
                os.kill(cluster.pid(name), signal.SIGTERM)
            run_tool.wait_for(lambda: all(cluster.pid(name) is None for name in ours), 30, "end")
            killed_at(self, cluster, "config of signer-0", "--threshold", 3)
            moved = run_tool.roulette("reprovision", cluster.run, "--signer", 1, timeout=MOST_S)
            self.assertEqual(moved.returncode, 0, moved.stderr)
            self.assertEqual(self.epochs(cluster), {3})
            self.assertRenewed(renew(cluster), 4)
            with contextlib.ExitStack() as running:
                for name in ours:
                    running.enter_context(self.started(cluster, name))
                for name in ours:
                    cluster.wait_ready(name)
                paid = run_tool.roulette("pay", "--run", cluster.run, "--json")
                self.assertEqual(paid.returncode, 0, paid.stderr)
                gone = run_tool.roulette("reprovision", cluster.run, "--retire", timeout=MOST_S)
                self.assertEqual(gone.returncode, 0, gone.stderr)
                keys = {f.name for f in (cluster.run / "secrets").glob("signer-*-key")}
                self.assertEqual(keys, {f"signer-{i}.epoch-4.{what}-key"
                                        for i in range(3) for what in ("host", "share")})

    @contextlib.contextmanager
    def started(self, cluster, name):
        program = os.path.join(os.path.dirname(run_tool.TOOL), "roulette-" + name.split("-")[0])
        config = cluster.run / f"work/{name}/config.json"
        with subprocess.Popen([program, "--config", str(config)], stdin=subprocess.DEVNULL,
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            try:
                yield
            finally:
                process.terminate()

    def test_refused(self):
        with PayingCluster(self, "renew-refused") as cluster:
            for words, code, why in ((["--lost", 3], 64, "there is no signer-3"),
                                     (["--threshold", 1], 64, "twice the threshold"),
                                     (["--lost", 0, "--lost", 1], 2, "threshold is 2")):
                done = renew(cluster, *words)
                self.assertEqual(done.returncode, code, (words, done.stderr))
                self.assertIn(why, done.stderr)
            self.assertEqual(self.epochs(cluster), {1})
            self.assertFalse((cluster.run / "work/renewal").exists())
            cluster.pays("as before")
            cluster.judge()


if __name__ == "__main__":
    unittest.main()
