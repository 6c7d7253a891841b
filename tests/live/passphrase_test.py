"""Shares that a passphrase seals: dealt, made in a ceremony, resealed, renewed and restored.

Invariant: a seal is judged by its file's header and by whether the signer starts with it.
"""
import os
import pathlib
import pty
import select
import subprocess
import unittest
from unittest import mock

import run_tool
from run_tool import Tool, fresh_runs, run_folder
from signers_by_hand import SIGNERS, Config, Group, run, seal_of

OWN = [b"correct horse 0", "gr\u00fcn 'und' $blau 1".encode(), b" spaces stay 2 "]
LINES = b"".join(line + b"\n" for line in OWN)
OTHER = b"another passphrase"
SOFTHSM = "/usr/lib/softhsm/libsofthsm2.so"


def typed(argv, *lines):
    """(exit code, what the terminal showed) of a command that asks for each of `lines`."""
    ours, theirs = pty.openpty()
    shown = b""
    with subprocess.Popen(argv, stdin=theirs, stdout=theirs, stderr=theirs) as process:
        try:
            for line in lines:
                asked = b""
                while not asked.endswith(b": "):
                    assert select.select([ours], [], [], 120)[0], shown + asked
                    asked += os.read(ours, 4096)
                shown += asked
                os.write(ours, line + b"\n")
            process.wait(120)
            while select.select([ours], [], [], 0)[0]:
                shown += os.read(ours, 4096)
        finally:
            process.kill()
            os.close(ours)
            os.close(theirs)
    return process.returncode, shown


class Passphrase(unittest.TestCase):
    def assertSealed(self, signer, kind):
        """The host key too: with the public recovery data it gives the share."""
        self.assertEqual(seal_of(signer.path("share")), kind)
        if "host_key" in signer.read():
            self.assertEqual(seal_of(signer.path("host_key")),
                             "none" if kind == "key file" else kind)

    def assertNowhere(self, folder):
        for file in filter(pathlib.Path.is_file, folder.rglob("*")):
            content = file.read_bytes()
            self.assertFalse([text for text in OWN if text in content], file)

    def test_dealt(self):
        runs = fresh_runs("passphrase-dealt")
        saved = b"\xef\xbb\xbf" + b"\r\n".join(OWN)  # as an editor on Windows may save it
        group = Group.deploy(runs, passphrase=saved)
        self.assertEqual(list(runs.rglob("share*key")), [])
        for signer, passphrase in zip(group.signers, OWN):
            self.assertSealed(signer, "passphrase")
            self.assertTrue(signer.serves(passphrase + b"\n"))
        first = group.signers[0]
        self.assertIn("--passphrase-fd", first.run(code=2)[1])
        self.assertIn("wrong key", first.run(code=2, passphrase=OWN[1])[1])
        self.assertIn("is not open", run([*first.argv(), "--passphrase-fd", 4], 2)[1])

        deploy = [run_tool.TOOL, "deploy", runs / "refused", "--hosts", "127.0.0.1,127.0.0.2"]
        for flags, text, words in (([], LINES, "has 3 lines"), ([], b"", "has 0 lines"),
                                   ([], b"\n", "is empty"), ([], b"x" * 1025, "at most 1024"),
                                   ([], "word".encode("utf-16"), "UTF-8"),
                                   (["--keys", "dkg"], OTHER, "make-host-key")):
            self.assertIn(words, run(deploy + flags, 64, passphrase=text)[1])
            self.assertFalse((runs / "refused").exists())

        renewal = group.renewal()
        # A renewal must not put the share under a key file unnoticed.
        weak = renewal.signers[0].change(share_key="share-2.key")
        renewal.make_members([None, *OWN[1:]])
        agreed = ("--members-hash", renewal.agreed_hash(OWN))
        self.assertIn("--passphrase-fd", weak.run("ceremony", *agreed, code=2)[1])
        self.assertIn("seal-with-passphrase",
                      weak.run("ceremony", *agreed, code=64, passphrase=OWN[0])[1])
        weak.run("seal-with-passphrase", new_passphrase=OWN[0])
        renewal.ceremony(OWN)
        for signer, passphrase in zip(renewal.signers, OWN):
            self.assertSealed(signer, "passphrase")
            self.assertTrue(signer.serves(passphrase))
        self.assertNowhere(runs)

    def test_made_by_signers(self):
        runs = fresh_runs("passphrase-dkg")
        group = Group.deploy(runs, "--keys", "dkg")
        group.make_members(OWN)
        group.ceremony(OWN)
        self.assertEqual(list(runs.rglob("share*key")), [])
        signer = group.signers[1]
        self.assertSealed(signer, "passphrase")
        signer.begin_journal(OWN[1])

        signer.path("share").unlink()
        self.assertIn("--passphrase-fd", signer.run("restore", code=2)[1])
        signer.run("restore", code=2, passphrase=OTHER)
        self.assertFalse(signer.path("share").exists())
        self.assertIn('"was_there":false', signer.run("restore", passphrase=OWN[1])[0])
        self.assertSealed(signer, "passphrase")
        self.assertTrue(signer.serves(OWN[1]))
        self.assertNowhere(runs)

    def test_resealed(self):
        runs = fresh_runs("passphrase-resealed")
        group = Group.deploy(runs, "--keys", "dkg")
        group.make_members()
        group.ceremony()
        signer, command = group.signers[0], "seal-with-passphrase"
        share, host_key = signer.path("share"), signer.path("host_key")
        plain = host_key.read_bytes()
        signer.begin_journal()
        share.rename(runs / "elsewhere")
        share.symlink_to(runs / "elsewhere")
        self.assertIn("erase", signer.run(command, new_passphrase=OWN[0] + b"\r\n")[1])
        self.assertEqual(seal_of(runs / "elsewhere"), "passphrase")
        self.assertSealed(signer, "passphrase")
        signer.path("share_key").unlink()

        before = share.read_bytes(), host_key.read_bytes()
        for code, current, new in ((2, None, OTHER), (2, OWN[1], OTHER), (64, OWN[0], b""),
                                   (64, OWN[0], LINES), (64, OWN[0], None)):
            signer.run(command, code=code, passphrase=current, new_passphrase=new)
            self.assertEqual((share.read_bytes(), host_key.read_bytes()), before)

        # It stops between its two renames; the signer still starts, and a second run finishes.
        (runs / "elsewhere.new").mkdir()
        signer.run(command, code=2, passphrase=OWN[0], new_passphrase=OTHER)
        self.assertNotEqual(host_key.read_bytes(), before[1])
        self.assertTrue(signer.serves(OWN[0]))
        (runs / "elsewhere.new").rmdir()
        (runs / "elsewhere.new").write_bytes(b"half a file")
        for _ in range(2):
            signer.run(command, passphrase=OWN[0], new_passphrase=OTHER)
        self.assertTrue(signer.serves(OTHER))
        self.assertFalse(signer.serves(OWN[0]))

        at_terminal = signer.argv(command, "--passphrase-fd", "0", "--new-passphrase-fd", "0")
        code, shown = typed(at_terminal, OTHER, OWN[1], OWN[2])
        self.assertEqual((code, b"differ" in shown), (64, True), shown)
        code, shown = typed(at_terminal, OTHER, OWN[1], OWN[1])
        self.assertEqual((code, OTHER in shown, OWN[1] in shown), (0, False, False), shown)

        self.through_a_token(signer, runs)
        signer.run("seal-with-key-file", passphrase=OTHER)
        self.assertSealed(signer, "key file")
        self.assertEqual(host_key.read_bytes(), plain)
        self.assertTrue(signer.serves())

    def through_a_token(self, signer, runs):
        (runs / "tokens").mkdir()
        (runs / "softhsm2.conf").write_text(f"directories.tokendir = {runs / 'tokens'}\n")
        (runs / "pin").write_text("12345678\n")
        (runs / "pin").chmod(0o600)
        held = signer.change("token.json", share_key=None,
                             token={"module": SOFTHSM, "label": "s", "pin_file": str(runs / "pin"),
                                    "patience_ms": 60000})
        with mock.patch.dict(os.environ, SOFTHSM2_CONF=str(runs / "softhsm2.conf")):
            held.run("seal-into-token", "--so-pin-file", runs / "pin", passphrase=OWN[1])
            self.assertSealed(held, "token")
            self.assertIn('"was_there":true', held.run("restore")[0])
            held.run("seal-with-passphrase", new_passphrase=OTHER)

    def stopped_cluster(self, runs):
        with Tool(runs, "up", "--json", "--signers", SIGNERS, "--threshold", 2, "--log", "sqlite",
                  "--runs", runs) as tool:
            run_tool.wait_for(lambda: tool.ended() or tool.out_path.read_text().endswith("\n"), 90,
                              "one line when ready")
            self.assertFalse(tool.ended(), tool.errors())
            tool.process.terminate()
            self.assertEqual(tool.wait(60), 0, tool.errors())
        return run_folder(runs)

    def test_whole_group(self):
        """Signers 0 and 1 have passphrases, signer 2 keeps its key file."""
        folder = self.stopped_cluster(fresh_runs("passphrase-group"))
        signers = [Config(folder / f"work/signer-{i}/config.json") for i in range(SIGNERS)]
        renew = [run_tool.TOOL, "renew", folder]
        reprovision = [run_tool.TOOL, "reprovision", folder, "--signer", 1]
        self.assertIn("no share here is sealed", run(renew, 64, passphrase=LINES)[1])
        for signer, passphrase in zip(signers[:2], OWN):
            signer.run("seal-with-passphrase", new_passphrase=passphrase)
            signer.path("share_key").unlink()
        for command in (renew, reprovision):
            self.assertIn("give --passphrase-fd", run(command, 64)[1])
        self.assertEqual(list(folder.glob("work/*/epoch-*")), [], "no epoch was begun")
        self.assertIn("signer-1", run(reprovision, 2, passphrase=OWN[0])[1])

        for epoch, command in enumerate((reprovision, renew, [*renew, "--lost", 1]), 2):
            if "--lost" in command:
                signers[1].path("share").unlink()
                signers[1].path("host_key").unlink()
            run(command, passphrase=LINES)
            for signer, passphrase in zip(signers, [*OWN[:2], None]):
                self.assertEqual(signer["share_epoch"], epoch)
                self.assertSealed(signer, "passphrase" if passphrase else "key file")
                self.assertTrue(signer.serves(passphrase))
        self.assertEqual(list(folder.glob("secrets/signer-[01]*share-key")), [])
        self.assertNowhere(folder)


if __name__ == "__main__":
    run_tool.main()
