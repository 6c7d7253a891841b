"""Every signature share has a durable record, and no nonce is used twice."""
import math

from .cluster_check import Check
from .cluster_records import ONE_SIGNER
from .ecdsa_invariants import check_nonce_points
from .record_access import only
from .scratch import Groups, Table


class ShareRecords:
    """Who released or received a share has a durable record of it, and wrote down what it did."""

    def __init__(self, run):
        self.run = run
        self.check = Check(run, "share-has-its-record", "events", "faults", "journals", "replicas")

    def judge(self):
        run, check = self.run, self.check
        if check.open:
            return check
        self.records = Groups(((journal.signer, record["session_digest"]),
                               only(record, "nonces", "txid", "withdrawal_id", "sequence", "where"))
                              for journal in run.journals.values() for record in journal.records)
        released = Table()
        for share in run.events["share_released"]:
            signer = share["process"]
            record = self.share(share, signer)
            released.add((signer, "".join(share["nonces"] + share["shares"])))
            length = run.journals[signer].length if signer in run.journals else 0
            if record is not None and share["journal_length"] < record["sequence"]:
                check.violate(share["where"], "the share of %s was sent before its record was "
                              "durable (%s)" %
                              (signer, record["where"]))
            if share["journal_length"] > length:
                check.violate(share["where"], "%s had %d records here, its journal ends at %d" %
                              (signer, share["journal_length"], length))
        for share in run.events["share_received"]:
            self.share(share, share["signer"])
            if (share["signer"], "".join(share["nonces"] + share["shares"])) not in released:
                check.violate(share["where"], "a share of %s was received that it never released"
                              % share["signer"])
        self.heads()
        self.untold()
        return check

    def share(self, share, signer):
        self.check.checked += 1
        nonces = 0 if self.run.scheme in ONE_SIGNER else len(share["shares"])
        if not share["shares"] or len(share["nonces"]) != nonces:
            self.check.violate(share["where"], "%d nonces for %d shares" %
                               (len(share["nonces"]), len(share["shares"])))
        for record in self.records[signer, share["session_digest"]]:
            if (record["nonces"], record["txid"], record["withdrawal_id"]) == \
                    (share["nonces"], share["txid"], share["withdrawal_id"]):
                return record
        return self.check.violate(share["where"], "a share of %s for session %s, of which its "
                                  "journal has no record" % (signer, share["session_digest"]))

    def heads(self):
        """What shares told about journals, against what is left of these."""
        lost = {}
        for command in self.run.signed_commands(self.run.reference):
            for told in command["journals"]:
                self.check.checked += 1
                journal = self.run.journals.get(told["signer"])
                if journal and journal.holds(told["length"], told["head"]):
                    continue
                taken = journal.taken.get((told["length"], told["head"])) if journal else None
                if taken is None:
                    self.check.violate(command["where"], "%s reported a journal of %d records with "
                                       "a head that its journal "
                                       "lacks" % (told["signer"], told["length"]))
                elif not taken[1]:
                    lost[told["signer"], taken[0]] = True
                elif not journal.founded:
                    self.check.violate("state/%s.ndjson" % told["signer"], "its journal was lost, "
                                       "and this one was not rebuilt from those of other signers")
        last_share = {share["process"]: share["t_us"]
                      for share in (self.run.events["share_released"] if lost else ())}
        for signer, back in lost:
            self.check.checked += 1
            if not any(event["signer"] == signer and event["t_us"] >= back
                       for event in self.run.events["signer_quarantined"]):
                self.check.violate("events.ndjson", "%s came back without records whose head the "
                                   "ledger keeps, and no coordinator quarantined it" % signer)
            shares = self.run.by_time("share_released")
            for share in shares.between(back, last_share.get(signer, -math.inf)):
                if share["process"] == signer:
                    self.check.violate(share["where"], "%s released a share after it came back "
                                       "without records whose head the ledger keeps" % signer)

    def untold(self):
        """Signatures were made by somebody who told so, of t shares, each of a journal."""
        run, check = self.run, self.check
        opened, received, made = Table(), Table(), Table()
        for event in run.events["session_opened"]:
            opened[event["boot"], event["session_digest"]] = only(event, "signers", "withdrawal_id")
        for event in run.events["share_received"]:
            session = (event["boot"], event["session_digest"])
            received[session] = {*received.get(session, ()), event["signer"]}
            check.checked += 1
            if session not in opened or event["signer"] not in opened[session]["signers"] or \
                    opened[session]["withdrawal_id"] != event["withdrawal_id"]:
                check.violate(event["where"], "a share for a session that was not opened with %s"
                              % event["signer"])
        for event in run.events["aggregated"]:
            session = (event["boot"], event["session_digest"])
            check.checked += 1
            made.add((event["txid"], tuple(event["signatures"])))
            if session not in opened or \
                    opened[session]["withdrawal_id"] != event["withdrawal_id"]:
                check.violate(event["where"], "a session was aggregated that was not opened with "
                              "these parameters")
            known = sum(bool(self.records[signer, event["session_digest"]])
                        for signer in run.journals)
            logged = len(received.get(session, ()))
            if min(logged, known) < run.threshold:
                check.violate(event["where"], "a session was aggregated of which %d shares were "
                              "logged and %d journals have a record" % (logged, known))
        for command in run.signed_commands(run.reference):
            check.checked += 1
            if (command["txid"], tuple(command["signatures"])) not in made:
                check.violate(command["where"], "signatures of %s were applied that no coordinator "
                              "logged" % command["txid"])


def nonce_never_reused(run):
    check = Check(run, "nonce-never-reused", "events", "journals")
    if check.open:
        return check
    uses, shares = Table(), Table()

    def use(nonce, signer, session, i, share, where):
        check.checked += 1
        known = uses.setdefault(nonce, ((signer, session, i), where))
        if known[0] != (signer, session, i):
            check.violate(where, "nonce %s.. of %s is used again (first at %s)" %
                          (nonce[:20], signer, known[1]))
        elif share is not None and shares.setdefault(nonce, (share, where))[0] != share:
            check.violate(where, "nonce %s.. of %s has another share than at %s" %
                          (nonce[:20], signer, shares[nonce][1]))
    for journal in run.journals.values():
        for record in journal.records:
            for i, nonce in enumerate(record["nonces"]):
                use(nonce, journal.signer, record["session_digest"], i, None, record["where"])
    for kind, signer in (("share_released", "process"), ("share_received", "signer")):
        for event in run.events[kind]:
            for i, nonce in enumerate(event["nonces"]):
                share = event["shares"][i] if i < len(event["shares"]) else None
                use(nonce, event[signer], event["session_digest"], i, share, event["where"])
    if run.interactive:
        check_nonce_points(run, check)
    return check
