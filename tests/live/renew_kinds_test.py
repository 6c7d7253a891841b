"""New shares for clusters of other kinds than renew_test.py's: of scheme frost-tr, whose signers
made their key themselves, and with shares that tokens seal.

Invariant: as there: payments go on, whoever asks for new shares is killed and asks again, and a
signer that lost share and journal signs again.
"""
import json
import pathlib
import random
import subprocess
import unittest

import run_tool
from dkg_test import BIN
from paying_cluster import PayingCluster
from renew_test import MOST_S, Renewing, renew

KILLS = 4


class RenewKinds(Renewing, unittest.TestCase):
    def renewed(self, cluster):
        cluster.pays("before")
        self.kill_renewals(cluster, random.Random(25), KILLS)
        done = renew(cluster)
        self.assertEqual(done.returncode, 0, done.stderr)
        cluster.pays("with new shares")
        epoch = cluster.config("signer-0")["share_epoch"]
        self.back_with_nothing(cluster, epoch + 1)
        gone = run_tool.roulette("reprovision", cluster.run, "--retire", timeout=MOST_S)
        self.assertEqual(gone.returncode, 0, gone.stderr)
        cluster.pays("without the old shares")

    def share_comes_back(self, cluster):
        """Of a signer that ended: by what it keeps of the renewal, not by a group's before that."""
        config = cluster.config("signer-1")
        share, group = (pathlib.Path(config[name]) for name in ("share", "group"))
        epoch = config["share_epoch"]
        kept = cluster.run / f"work/renewal/epoch-{epoch}/signer-1/recovery.bin"
        token = {"SOFTHSM2_CONF": str(cluster.run / "secrets/signer-1.softhsm2.conf")}

        def restored():
            return subprocess.run([BIN / "roulette-signer", "restore", "--config",
                                   cluster.run / "work/signer-1/config.json", "--recovery", kept],
                                  capture_output=True, text=True, timeout=60, env=token,
                                  cwd=cluster.run / "work/signer-1")
        share.unlink()
        now = group.read_bytes()
        group.write_bytes((cluster.run / "work/group.json").read_bytes())
        done = restored()
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertIn("belongs to different shares than the recovery data", done.stderr)
        group.write_bytes(now)
        for was_there in (False, True):
            done = restored()
            self.assertEqual(done.returncode, 0, done.stderr)
            report = json.loads(done.stdout)
            self.assertEqual((report["was_there"], report["share_epoch"]), (was_there, epoch))

    def test_frost_tr(self):
        with PayingCluster(self, "renew-tr", "--scheme", "frost-tr", "--keys", "dkg") as cluster:
            self.renewed(cluster)
            cluster.judge()
        self.share_comes_back(cluster)

    def test_tokens(self):
        with PayingCluster(self, "renew-token", "--vault", "token") as cluster:
            self.renewed(cluster)
            secrets = cluster.run / "secrets"
            self.assertEqual(list(secrets.glob("*share-key")), [], "no share under a key file")
            keys = [cluster.config(f"signer-{i}")["host_key"] for i in range(3)]
            for key in keys:
                with open(key, "rb") as file:
                    self.assertEqual(file.read(7), b"QRSHARE", "sealed: it leads to the share")
            cluster.judge()
        self.share_comes_back(cluster)


if __name__ == "__main__":
    run_tool.main()
