"""A cluster's key is generated, renewed and restored. Both verifiers prove that from its bundle,
and refuse what an operator who signs everything again could forge."""
import functools
import json
import pathlib
import shutil
import subprocess
import sys
import unittest

from run_tool import ROOT, TOOL, Tool, fresh_runs, main, roulette, run_folder, wait_for

sys.path.insert(0, str(ROOT / "tests/unit"))
from verify_bundle_test import Forger, auditor, verified  # noqa: E402


def flipped(digits, at=-1):
    raw = bytearray.fromhex(digits)
    raw[at] ^= 1
    return raw.hex()


class Ceremonies(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = fresh_runs("ceremony-bundle")
        with Tool(cls.folder, "up", "--json", "--keys", "dkg", "--signers", 3, "--threshold", 2,
                  "--log", "sqlite", "--coins", 2, "--runs", cls.folder) as tool:
            wait_for(lambda: tool.ended() or tool.out_path.read_text(), 90, "the cluster")
            cls.cluster = run_folder(cls.folder)
            done = roulette("renew", cls.cluster, "--threshold", 3)
            assert done.returncode == 0, done.stderr + tool.errors()
            tool.process.terminate()
            tool.wait(60)
        config = cls.cluster / "work/signer-1/config.json"
        pathlib.Path(json.loads(config.read_text())["share"]).unlink()
        for _ in range(2):  # the second finds the share, and leaves no receipt
            subprocess.run([pathlib.Path(TOOL).with_name("roulette-signer"), "restore", "--config",
                            config, "--recovery",
                            cls.cluster / "work/renewal/epoch-2/signer-0/recovery.bin"], check=True)
        cls.key = cls.folder / "operator.pem"
        roulette("key", "new", "--key", cls.key)

    def bundle(self, folder, code=0):
        done = roulette("bundle", folder, "--ceremonies", "--key", self.key)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr if code else pathlib.Path(done.stdout.strip())

    def both(self, path, code, *texts, flags=()):
        done = roulette("verify", path, *flags)
        for got, said in ((done.returncode, done.stdout + done.stderr), verified(path, *flags)):
            self.assertEqual(got, code, said)
            for text in texts:
                self.assertIn(text, said)
        if code == 0:  # `said` is now the Python verifier's
            self.assertIn("not checked here: that the newest ceremonies", said)

    @functools.cached_property
    def true_bundle(self):
        """Its path and its results, which take Python a third of a second to derive."""
        path = self.bundle(self.cluster)
        return path, auditor.KeyHistory(json.loads(Forger(path).files[auditor.CEREMONIES])).results

    def forged(self, change, **files):
        """With the results of the true history, under a valid signature."""
        path, results = self.true_bundle
        forger = Forger(path)
        forger.json(auditor.CEREMONIES, change).files.update(files)
        forger.own_key()
        forger.list_files()
        forger.seal(auditor.pretty(auditor.statement_of(forger, results)).encode())
        (self.folder / "forged.tar").write_bytes(forger.tar())
        return self.folder / "forged.tar"

    def test_the_history_is_proven(self):
        path = self.bundle(self.cluster)
        ledger = json.loads((self.cluster / "work/ledger-0/config.json").read_text())
        found = json.loads(roulette("verify", path, "--json").stdout)["ceremonies"]
        self.assertEqual((len(found["proven"]), found["missing"]), (3, []))
        self.both(path, 0, "\n".join(found["lines"]), ledger["genesis"]["wallet_output_key"],
                  "epoch 1: generation, 2 of 3", "epoch 2: renewal, 3 of 3",
                  "restore of signer-1 in share epoch 2", "without a ceremony: 0")
        for flag, words in (("--trust", "trusted key"), ("--governance", "not under governance")):
            self.both(path, 1, words, flags=(flag, "SHA256:" + "0" * 64))

    def test_no_secret_is_in_the_bundle(self):
        archive = self.bundle(self.cluster).read_bytes()
        secrets = [*self.cluster.glob("secrets/*-key"), *self.cluster.glob("work/*/share*")]
        self.assertGreaterEqual(len(secrets), 18)
        for secret in (path.read_bytes().strip()[-24:] for path in secrets):
            self.assertNotIn(secret, archive)
            self.assertNotIn(secret.hex().encode(), archive)

    def test_forgeries(self):
        def put(section, index, key, change):
            return lambda h: h[section][index].update({key: change(h[section][index][key])})

        def added(index, offset=""):
            return lambda h: h["ceremonies"].append(dict(
                h["ceremonies"][index], share_epoch=3,
                recovery=h["ceremonies"][index]["recovery"] + offset))
        self.both(self.forged(lambda h: None), 0)
        self.both(self.forged(lambda h: None, notes=b""), 1, "notes does not belong")
        self.both(self.forged(lambda h: h.update(version=2)), 2, "format version 2")
        for words, change in (
                ("invalid signature", put("ceremonies", 0, "recovery", flipped)),
                ("different key", put("ceremonies", 1, "recovery", flipped)),
                ("does not parse", put("ceremonies", 0, "recovery", lambda data: data[2:])),
                ("its acknowledgment", put("ceremonies", 1, "acknowledgements", lambda a: a[::-1])),
                ("from each member", put("ceremonies", 1, "acknowledgements", lambda a: a[:2])),
                ("test signature", put("ceremonies", 0, "test_signatures", lambda s: s[:1])),
                ("test signature", put("ceremonies", 0, "test_signatures", lambda s: s[::-1])),
                ("different key", lambda h: h.update(threshold_key=flipped(h["threshold_key"], 0))),
                ("repeats an earlier", added(1)),
                ("is not a renewal", added(0, "00" * 32)),
                ("it states", lambda h: h["ceremonies"].pop(0)),
                ("there is no ceremony", lambda h: h["ceremonies"].clear()),
                ("not signed with that share", put("restores", 0, "time", lambda at: at - 1)),
                ("not signed with that share", put("restores", 0, "signer", lambda _: 0)),
                ("no ceremony made", put("restores", 0, "share_epoch", lambda _: 3)),
                ("canonical", lambda h: h["restores"].extend(h["restores"])),
                ("canonical", lambda h: h.update(configured_epochs=[2**40])),
                ("canonical", lambda h: h.update(share="00"))):
            with self.subTest(words):
                self.both(self.forged(change), 1, words)

    def test_files_that_were_collected_by_hand(self):
        folder, work = self.folder / "by-hand", self.cluster / "work"
        (folder / "signer-0").mkdir(parents=True)
        self.assertIn("contains no key-proof.json", self.bundle(folder, 2))
        shutil.copy(work / "coordinator-0/key-proof.json", folder)
        self.assertIn("members file of its ceremony is missing", self.bundle(folder, 2))
        shutil.copy(work / "members.json", folder)
        shutil.copy(work / "signer-0/config.json", folder / "signer-0")
        self.both(self.bundle(folder), 0, "share epoch 2: NO CEREMONY", "without a ceremony: 1")
        shutil.copy(*work.glob("signer-1/restore-receipt-*"), folder)
        self.assertIn("no ceremony made that share", self.bundle(folder, 2))
        self.both(self.bundle(work / "renewal"), 0, "share epoch 1: NO CEREMONY")


if __name__ == "__main__":
    main()
