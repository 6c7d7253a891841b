"""The governance folders, comparisons, canary chains and series of earlier releases stay usable."""
import json
import lzma
import unittest

import run_tool
from released_samples import call, move_to_free_ports, reads, unpack
from run_tool import TOOL
from time_authority import TimeStampAuthority


class StoredAuthority(TimeStampAuthority):
    def __init__(self, folder):
        self.folder, self.certificate = folder, folder / "tsa.pem"
        (folder / "config").write_text(self.CONFIG.format(folder=folder))


class Folders(unittest.TestCase):
    def expect(self, code, folder, *words):
        done = call(folder, TOOL, *words)
        self.assertEqual(done.returncode, code, done.said)
        return done.stdout


class Governance(Folders):
    def governance(self, archive, folder):
        unpack(archive, folder)
        return folder / "governance", json.loads((folder / "governance/made.json").read_text())

    @reads("governance.tar.xz")
    def test_the_log_goes_on(self, *stored):
        folder, made = self.governance(*stored)
        rules, log = ("--govern", "rules"), folder / "rules/audit.ndjson"
        before, stamps = log.read_text(), set(folder.glob("rules/stamps/*"))
        self.assertIn(made["fingerprint"], self.expect(0, folder, "govern", "status", *rules))
        file = folder / "rules/time-authority.json"
        url = StoredAuthority(folder / "authority").serve(self)
        file.write_text(file.read_text().replace(json.loads(file.read_text())["url"], url))
        number, acts = made["waiting_plan"], ["approved", "checkpoint"]
        if not (folder / "rules/plans/mask.key").exists():  # its digest is of the unmasked file
            done = call(folder, TOOL, "govern", "approve", number, *rules, "--key", "carol.pem")
            self.assertEqual((done.returncode, "plan it again" in done.said), (2, True), done.said)
            digest = json.loads(before.splitlines()[number])["entry"]["facts"]["experiment"]
            self.expect(0, folder, "govern", "plan", f"rules/plans/{digest}.yaml", *rules,
                        "--key", "ada.pem")
            number, acts = len(before.splitlines()), ["planned", *acts]
        self.expect(0, folder, "govern", "approve", number, *rules, "--key", "carol.pem")
        self.expect(0, folder, "govern", "checkpoint", *rules, "--key", "otto.pem")
        self.expect(0, folder, "govern", "log", *rules)
        self.assertTrue(log.read_text().startswith(before))
        self.assertEqual([json.loads(line)["entry"]["act"]
                          for line in log.read_text()[len(before):].splitlines()], acts)
        self.assertEqual(len(set(folder.glob("rules/stamps/*")) - stamps), 1)

    @reads("governance.tar.xz")
    def test_a_programme_matches_log_and_bundles(self, archive, folder):
        folder, made = self.governance(archive, folder)
        for test in json.loads((folder / "programme.yaml").read_text())["tests"]:
            packed = archive.with_name(test["bundle"] + ".xz").read_bytes()
            (folder / test["bundle"]).write_bytes(lzma.decompress(packed))
        self.expect(1, folder, "programme", ".", "--as-of", made["day"])
        report = json.loads((folder / "programme.json").read_text())
        concern, = report["concerns"]  # the failed run, which no finding names
        self.assertIn("signer-fail.tar", concern["what"])
        self.assertEqual([(test["approved_by"], test["date_confirmed"], test["counts"])
                          for test in report["tests"]], [(["bob", "carol"], True, True)] * 3)


class Comparison(Folders):
    @reads("comparison.tar.xz")
    def test_it_goes_into_the_bundle_of_its_run(self, archive, folder):
        unpack(archive, folder)
        stored = folder / "comparison/compare.json"
        self.expect(0, folder, "key", "new")
        for run in folder.glob("comparison/runs/*"):
            self.expect(0, folder, "report", run, "--compare", stored,
                        "--web", run_tool.ROOT / "chaos/evidence/web")
            self.expect(0, folder, "bundle", run, "--unmasked", "--out", f"{run.name}.tar")
            self.expect(0, folder, "verify", f"{run.name}.tar")
            shown = run_tool.report_in(folder / f"{run.name}.tar")["attached"]["compare"]
            self.assertEqual(*([one["longest_stall_ms"] for one in compared["schemes"]]
                               for compared in (shown, json.loads(stored.read_text()))))
        self.assertEqual(len(list(folder.glob("*.tar"))), 2)


class Canary(Folders):
    @reads("canary-fail.tar.xz")
    def test_a_chain_goes_on(self, archive, folder):
        unpack(archive, folder)
        move_to_free_ports(folder / "canary.yaml")
        self.expect(0, folder, "canary", "canary.yaml", "--out", "canary-fail", "--segments", 1,
                    "--key", "operator.pem")
        self.assertEqual(len(list(folder.glob("canary-fail/chain/*"))), 3)
        self.assertIn("segment 1: fail", self.expect(0, folder, "verify", "canary-fail"))


class Series(Folders):
    def next_run(self, archive, folder, experiment, series, code):
        """Returns the verdict of today's run in a stored series."""
        unpack(archive, folder)
        folder /= "series"
        move_to_free_ports(folder / experiment)
        return json.loads(self.expect(code, folder, "run", experiment, "--series", series,
                                      "--runs", "runs", "--json"))

    @reads("series.tar.xz")
    def test_a_stored_nonce_is_found_again(self, archive, folder):
        """The signer repeats no nonce within a run, so only the stored run can fail this one."""
        verdict = self.next_run(archive, folder, "sign.yaml", "signatures", 1)
        self.assertEqual(verdict["findings"][0]["invariant"], "nonce-unique")

    @reads("series.tar.xz")
    def test_stored_orders_are_compared(self, archive, folder):
        """The node and the service begin with new data."""
        verdict = self.next_run(archive, folder, "pay.yaml", "payments", 0)
        stored, _ = sorted(folder.glob("series/payments/orders/*"))
        orders = {line["key"] for line in run_tool.records(stored) if "key" in line}
        claim, = (one for one in verdict["claims"] if one["id"] == "earlier-orders-settled")
        self.assertEqual(claim["checked"], len(orders), claim)


if __name__ == "__main__":
    run_tool.main()
