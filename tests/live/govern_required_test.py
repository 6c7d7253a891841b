"""A machine's configuration and an experiment file require governance, in any terminal.

Invariant: the lever is engaged throughout, so a command that obeys the folder starts nothing.
"""
import unittest

from govern_test import People
from run_tool import EXPERIMENT, ROOT, fresh_runs, main

TIMED = ROOT / "chaos/experiments/compare-signer-kill.yaml"  # for `compare` and `escalate`


class Required(unittest.TestCase):
    def open(self, name):
        self.folder = fresh_runs(name)
        self.people, self.rules = People(self, self.folder), self.folder / "rules"
        (self.folder / "quorum-roulette").mkdir()
        (self.folder / "quorum-roulette/operator.pem").symlink_to(self.people.key("ada"))
        self.people.act("vera", 0, "lever", "engage", "--reason", "on hold")
        (self.folder / "etc").mkdir()
        self.configuration = self.folder / "etc/governance.yaml"
        self.environment = {"XDG_CONFIG_HOME": str(self.folder), "ROULETTE_GOVERN": "",
                            "ROULETTE_RUNS": str(self.folder / "runs")}

    def refused(self, why, *words, code=2, **environment):
        done = self.people.call(code, *words, **{**self.environment, **environment})
        self.assertIn(why, done.stdout + done.stderr, words)
        self.assertEqual(list(self.folder.glob("runs/*/work")), [], words)

    def with_key(self, source, value):
        path = self.folder / source.name
        path.write_text(source.read_text().replace(
            "    version: 1\n", f"    version: 1\n    governance: {value}\n"))
        return path

    def test_machine(self):
        self.open("required-machine")
        self.environment["ROULETTE_EXTRA_CONFIG"] = str(self.configuration.parent)
        self.configuration.write_bytes(f"\ufeff# audited\r\nfolder: {self.rules}\r\n"
                                       f"fingerprint: {self.people.fingerprint}".encode())
        for words in (("run", EXPERIMENT), ("compare", TIMED), ("escalate", TIMED),
                      ("bench", "service")):
            self.refused("the lever is engaged by vera", *words)
        for words in (("matrix", "--live"), ("conform", "signer")):
            self.refused("writes no audit log", *words)
        self.refused("engaged by vera", "lever", "status", code=1)
        (self.folder / "own").mkdir()
        People(self, self.folder / "own")
        self.refused("requires the governance folder", "run", EXPERIMENT, "--govern", "own/rules")
        self.refused("requires the governance folder", "serve", "--port", 0,
                     ROULETTE_GOVERN="own/rules")
        self.refused("already engaged", "lever", "engage", code=0, ROULETTE_GOVERN="own/rules")

    def test_wrong_configuration(self):
        self.open("required-wrong")
        self.environment["ROULETTE_EXTRA_CONFIG"] = str(self.configuration.parent)
        good = f"folder: {self.rules}\n"
        self.configuration.with_suffix(".yml").write_text(good)
        self.refused("governance.yaml: No such file", "run", EXPERIMENT)
        for text, why in (("", "governance.yaml"), (f"foldr: {self.rules}\n", "unknown key"),
                          ("folder:\n", "absolute path"), ("folder: rules\n", "absolute path"),
                          (good + "required: false\n", "governance.yaml:2: unknown key"),
                          (good + good, "governance.yaml:2"), ("- off\n", "is missing"),
                          (f"folder: {self.rules}z\n", "is not a governance folder"),
                          (good + "fingerprint: none\n", "64 hex digits"),
                          (good + f"fingerprint: SHA256:{'0' * 64}\n", "requires the audit log")):
            self.configuration.write_text(text)
            self.refused(why, "run", EXPERIMENT, "--dry-run")
        self.configuration.write_text("foldr: /\n")
        for words in (("run", EXPERIMENT, "--govern", self.rules), ("compare", TIMED),
                      ("matrix", "--live"), ("conform", "signer"), ("serve", "--port", 0),
                      ("doctor",)):
            self.refused("unknown key", *words)
        self.refused("engaged", "lever", "engage", "--govern", self.rules, code=0)

    def test_experiment(self):
        self.open("required-experiment")
        for command, source in (("run", EXPERIMENT), ("compare", TIMED), ("escalate", TIMED)):
            for value in ("required", self.people.fingerprint):
                path = self.with_key(source, value)
                self.refused("requires governance", command, path)
                self.refused("the lever is engaged", command, path, ROULETTE_GOVERN="rules")
        self.refused("requires the audit log", "run",
                     self.with_key(EXPERIMENT, "SHA256:" + "0" * 64), "--govern", "rules")
        for value in ("requierd", "false", "true", '""', "", '"required\\n"'):
            self.refused("governance", "run", self.with_key(EXPERIMENT, value), code=64)


if __name__ == "__main__":
    main()
