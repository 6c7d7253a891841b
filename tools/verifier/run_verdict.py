"""Compares the verdict of a run with what its records give."""
from .archive import pretty
from .cluster_check import compare
from .cluster_faults import check_faults
from .cluster_invariants import judgements
from .cluster_records import Run
from .ecdsa_invariants import INTERACTIVE_INVARIANTS
from .formats import CURRENT_RULES
from .hashes import tagged_hash
from .manifest import (ENVIRONMENT_SAYS, IDENTITY, JOURNAL_SAYS, PROGRAMS, VERDICT_SAYS,
                       unlike_the_tools)
from .statement import open_envelope, pre_authentication
from .verdict_rules import admits_change
from .workloads import check_own_system

HERE = ["no-duplicate-payment", "no-lost-withdrawal", "no-partial-transaction",
        "idempotency-key-respected", "no-conflicting-signature", "share-has-its-record",
        "nonce-never-reused", "signing-policy-respected", "books-balance", "chain-matches-ledger"]
ELSEWHERE = ["quorum-continuity", "safe-refusal", "orderly-stop-finishes", "ledger-replicas-agree",
             "limits-respected"]
INVARIANTS = HERE + ELSEWHERE


def check_weights(run, report, verdict):
    """What a verdict may say at all, given its own invariants and the run's own end."""
    word, failed = verdict["verdict"], [one["id"] for one in verdict["invariants"]
                                        if one["status"] == "fail"]
    if word not in ("pass", "fail", "inconclusive"):
        return report.find("verdict.json: %r is not a valid verdict" % word)
    due = INVARIANTS + (INTERACTIVE_INVARIANTS if run.interactive else [])
    if sorted(one["id"] for one in verdict["invariants"]) != sorted(due):
        report.find("verdict.json: it does not list the %d invariants of the built-in cluster"
                    % len(due))
    for one in verdict["invariants"]:
        if one["status"] not in ("pass", "fail", "inconclusive", "not-exercised"):
            report.find("verdict.json: %s has an invalid status: %r" % (one["id"], one["status"]))
    if failed and word != "fail":
        report.find("verdict.json: %s, though %s failed" % (word, ", ".join(failed)))
    if word == "pass" and verdict["reasons"]:
        report.find("verdict.json: pass, with reasons against it")
    if word != "pass" and not verdict["reasons"]:
        report.find("verdict.json: %s without a reason" % word)
    if word == "pass" and not run.defects["journal.json"]:
        for what, bad in (("was interrupted", run.interrupted),
                          ("had an unexpected process exit", run.journal["unasked_exits"]),
                          ("had a shutdown step that failed", run.journal["problems"])):
            if bad:
                report.find("verdict.json: pass, but the run " + what + " (journal.json)")
    lost = {fault["victim"] for fault in run.faults
            if fault.get("fired") and fault["recover"] == "none"}
    for replica in run.replicas:
        if word == "pass" and not replica.closed and replica.name not in lost:
            report.find("verdict.json: pass, but %s did not apply EndOfRun" % replica.name)
    load, depth = verdict["load"], run.settle_depth()
    if not run.defects["history"] and not run.defects["chain"]:
        settled = sum(any(one.amount == run.keys[name].amount and run.depth(one.height) >= depth
                          for one in paid) for name, paid in run.payments().items())
        if [load["requested"], load["settled"]] != [len(run.keys), settled]:
            report.find("verdict.json: it counts %s withdrawals settled of %s, the records %d of "
                        "%d" % (load["settled"], load["requested"], settled, len(run.keys)))
    return None


def check_identity(archive, report, run):
    """The cluster's own signature, under the key that its coins were spent with."""
    if IDENTITY not in archive.files:
        if run.scheme == "hsm":  # a key in a token signs payments only
            return report.unchecked.append("the cluster's own signature: there is none")
        return report.find(IDENTITY + ": missing: the run was not signed with the cluster's own "
                           "key")
    if run.defects["journals"]:
        return report.find("%s: no record names the wallet's key" % IDENTITY)
    opened = open_envelope(archive.read(IDENTITY))
    if isinstance(opened, str):
        return report.find("%s: %s" % (IDENTITY, opened))
    payload, signatures = opened
    due = {"_type": "https://in-toto.io/Statement/v1",
           "subject": [{"name": name, "digest": {"sha256": archive.sha256(name)}}
                       for name in ("journal.json", "verdict.json")],
           "predicateType": "urn:quorum-roulette:run-identity:v1",
           "predicate": {"claim": "these records are of the cluster that holds this key"}}
    if payload != pretty(due).encode():
        return report.find(IDENTITY + ": it was made for another journal.json or verdict.json")
    message = tagged_hash("quorum-roulette/run-identity", pre_authentication(payload))
    form, verifies = ("ECDSA:", run.curve.ecdsa) if run.ecdsa else ("BIP340:", run.curve.bip340)
    if [one for one, _ in signatures] != [form + run.wallet_key.hex()] or \
            not verifies(message, signatures[0][1]):
        return report.find(IDENTITY + ": not the signature of the key that the coins were spent "
                           "with")
    return report.count("signature of the cluster's own key over journal.json and verdict.json")


def check_run(archive, report, verdict):
    report.own_system = "terms" in archive.json("environment.json")
    if archive.json("journal.json").get("stopped_by") == "machine":
        if verdict["verdict"] != "inconclusive":
            report.find("verdict.json: %s, but the test machine failed" % verdict["verdict"])
        return report.unchecked.append("the records, because the test machine failed")
    if report.own_system:
        return check_own_system(archive, report, verdict)
    run = Run(archive, report.rules)
    if report.rules < CURRENT_RULES:
        report.unchecked.append("the result that later rules give a run of the built-in cluster")
    check_identity(archive, report, run)
    for defect in run.defects["journal.json"]:
        record = defect.split(": ", 1)[-1].split(" ", 1)[0]
        if not admits_change(verdict, report.rules, record):
            report.find("%s, yet verdict.json says %s" % (defect, verdict["verdict"]))
    if not run.defects["journal.json"] and \
            verdict["schedule_hash"] != run.journal["schedule_hash"]:
        report.find("verdict.json: its schedule_hash differs from journal.json")
    check_weights(run, report, verdict)
    check_faults(run, report, verdict)
    stated = {one["id"]: one["status"] for one in verdict["invariants"]}
    for check in judgements(run):
        compare(check, stated.get(check.name), verdict["verdict"], report)
    # A record in pieces is part of no clean run, even where no rule that was asked for needs it.
    loose = [unlike_the_tools(archive, "environment.json", ENVIRONMENT_SAYS),
             unlike_the_tools(archive, "journal.json", JOURNAL_SAYS),
             unlike_the_tools(archive, "verdict.json", VERDICT_SAYS)]
    if not any(loose):
        programs = archive.json("environment.json")["programs"]
        if set(programs) != PROGRAMS or any(
                one and set(one) != {"path", "sha256", "version"} for one in programs.values()):
            loose.append("environment.json does not say which programs ran")
        if {name.rpartition("-")[0] for name in run.spawned} - set(run.journal["memory_mb"]):
            loose.append("journal.json lacks the memory use of a role")
    for replica in run.replicas:
        loose += replica.loose_ends() if replica.whole and replica.closed else []
    for defect in [text_ for texts in [*run.defects.values(), loose] for text_ in texts if text_]:
        if verdict["verdict"] == "pass" and not any(defect in one for one in report.findings):
            report.find(defect + ", yet verdict.json says pass")
    report.count("blocks from the genesis block on", len(run.chain.hashes))
    report.count("transactions in state/transactions.ndjson", len(run.transactions))
    return None
