"""The cluster's transactions are complete, requested, validly signed and free of conflicts."""
import itertools
from typing import Any, Dict

from .bitcoin import Transaction, script_of_address
from .cluster_check import Check
from .cluster_records import ONE_SIGNER, STATES
from .curves import N
from .deadlines import backlog_excuses
from .findings import MISREAD
from .hashes import sha256
from .record_access import only
from .record_fields import GETS, canonical
from .scratch import Sorted, Spool, Table, first_of


class PartialTransactions:
    """Bytes on the chain = bytes in every replica = bytes handed out = bytes sent."""

    def __init__(self, run):
        self.run, self.bytes, self.in_ledger = run, Table(), Table()
        self.check = Check(run, "no-partial-transaction", "history", "events", "faults", "chain",
                           "transactions", "replicas")

    def judge(self):
        run, check = self.run, self.check
        if check.open:
            return check
        if run.interrupted:
            check.open.append("the run was interrupted")
        for replica in check.distinct(run.replicas):
            self.reservations(replica)
            for row in replica.rows:
                self.row(replica, row)
        for record in run.transactions:
            self.equal(record["txid"], record["hex"], record["where"], "transactions.ndjson")
        self.handed_out()
        sent = Table()
        for event in run.events["broadcast"]:
            sent.add(event["txid"])
            self.equal(event["txid"], event["hex"], event["where"], event["process"] + " sent")
        for tx in run.chain.order:
            if tx.txid in self.in_ledger or any(to in run.ordered() for _, to in tx.outputs):
                self.equal(tx.txid, tx.raw.hex(), tx.where, "the chain")
            if tx.txid in self.in_ledger and tx.txid not in sent:
                check.violate(tx.where, "no coordinator logged that it sent " + tx.txid)
        return check

    def equal(self, txid, hex_, where, who):
        self.check.checked += 1
        known = self.bytes.setdefault(txid, (hex_, where))
        if txid not in self.in_ledger:
            self.check.violate(where, "%s: transaction %s, of which the ledger holds no bytes" %
                               (who, txid))
        if known[0] != hex_:
            self.check.violate(where, "%s: the bytes of %s differ from %s" % (who, txid, known[1]))

    def reservations(self, replica):
        spent = Table()
        for row in replica.rows:
            if row["unsigned_tx"]:
                tx = self.run.parse(row["unsigned_tx"])
                if isinstance(tx, str):
                    self.check.violate(row["where"], "the template " + tx)
                else:
                    spent[row["withdrawal_id"]] = {outpoint for outpoint, _, _, _ in tx.inputs}
        reserved = Table()
        for one in replica.reservations:
            self.check.checked += 1
            reserved.add((one["withdrawal_id"], one["outpoint"]))
            if one["outpoint"] not in spent.get(one["withdrawal_id"], ()):
                self.check.violate(one["where"], "%s is reserved for %s, which does not spend it"
                                   % (one["outpoint"], one["withdrawal_id"]))
        for name, outpoints in spent.items():
            for outpoint in sorted(one for one in outpoints if (name, one) not in reserved):
                self.check.violate("state/%s.ndjson" % replica.name, "withdrawal %s spends %s, "
                                   "which is not reserved for it" % (name, outpoint))

    def row(self, replica, row):
        run, check = self.run, self.check
        check.checked += 1
        if replica.closed and row["state"] not in ("settled", "rejected") and \
                not (run.lasting_loss() or run.interrupted or backlog_excuses(run, check.open)):
            check.violate(row["where"], "withdrawal %s is stuck in state %s" %
                          (row["withdrawal_id"], row["state"]))
        if not row["signed_tx"]:
            if row["state"] in STATES[2:]:
                check.violate(row["where"], "withdrawal %s is %s without signed bytes" %
                              (row["withdrawal_id"], row["state"]))
            return
        tx = run.parse(row["signed_tx"])
        if isinstance(tx, str):
            return check.violate(row["where"], "the signed bytes " + tx)
        if tx.stripped.hex() != row["unsigned_tx"] or tx.txid != row["txid"]:
            check.violate(row["where"], "withdrawal %s has a signed transaction that differs from "
                          "its template" % row["withdrawal_id"])
        self.in_ledger.add(row["txid"])
        self.equal(row["txid"], row["signed_tx"], row["where"], replica.name)

    def handed_out(self):
        run, seen = self.run, Table()
        rows = Table((row["withdrawal_id"], row) for row in run.reference.rows)
        for record in run.transactions:
            row = rows.get(record["withdrawal_id"])
            if row is None or record["withdrawal_id"] in seen:
                self.check.violate(record["where"], "withdrawal %s is in no replica, or is listed "
                                   "twice" % record["withdrawal_id"])
                continue
            seen.add(record["withdrawal_id"])
            same = (record["idempotency_key"], record["amount_sat"], record["txid"],
                    record["hex"]) == (row["key"], row["amount_sat"], row["txid"],
                                       row["signed_tx"])
            try:
                same = same and script_of_address(record["address"]).hex() == row["script"]
            except MISREAD:
                same = False
            if not same:
                self.check.violate(record["where"], "withdrawal %s differs from %s" %
                                   (record["withdrawal_id"], row["where"]))
            self.prevouts(record)
        for row in rows.values():
            if row["signed_tx"] and row["withdrawal_id"] not in seen:
                self.check.violate(row["where"], "withdrawal %s is signed, but is missing from "
                                   "transactions.ndjson" % row["withdrawal_id"])

    def prevouts(self, record):
        tx, told = self.run.parse(record["hex"]), record["prevouts"]
        same = not isinstance(tx, str) and len(tx.inputs) == len(told)
        for i in range(len(told) if same else 0):
            outpoint = "%s:%d" % (told[i]["txid"], told[i]["vout"])
            same = same and outpoint == tx.inputs[i][0]
            real = self.run.chain.output(outpoint) if same else None
            if real:
                same = real == (told[i]["amount_sat"], bytes.fromhex(told[i]["script"]))
        if not same:
            self.check.violate(record["where"], "withdrawal %s lists prevouts that its transaction "
                               "does not spend" % record["withdrawal_id"])


class Policy:
    """What was signed is what was planned and asked for; and every signature that anybody showed
    verifies under the wallet's key for the true prevouts.

    Without `results` it only collects the signatures in `assumed`, and takes each for valid."""

    def __init__(self, run, results=None):
        self.run, self.good, self.seen, self.known = run, Table(), Table(), Table()
        self.requests, self.hashes, self.most_fee = Table(), Table(), 10_000
        self.results, self.assumed, self.clean_records = results, Spool(), Table()
        self.check = Check(run, "signing-policy-respected", "history", "events", "faults", "chain",
                           "transactions", "journals", "replicas")

    def judge(self):
        run, check = self.run, self.check
        if check.open:
            return check
        form = "ecdsa" if run.ecdsa else "bip340"
        for replica in run.replicas:
            genesis = replica.commands[0] if replica.commands else {}
            told = (genesis.get("signature_form"), genesis.get("wallet_output_key"),
                    genesis.get("wallet_script"))
            if told[:2] != (form, run.wallet_key.hex()) or \
                    told[2] not in (None, run.wallet.hex()):
                check.violate("state/%s.ndjson" % replica.name, "the key or signature form of its "
                              "genesis differs from the signers' journals")
            self.most_fee = genesis.get("withdrawal_fee_sat", self.most_fee)
            for row in replica.rows if replica.original == replica.name else ():
                if row["unsigned_tx"]:
                    self.known.setdefault(row["txid"], row)
        for journal in run.journals.values():
            for record in journal.records:
                self.record_once(record, "%s signed %s" % (journal.signer, record["txid"]))
        self.signed_again()
        for replica in check.distinct(run.replicas, recount=False):
            for row in replica.rows:
                self.transaction(row["txid"], row["signed_tx"], row["where"])
            for command in run.signed_commands(replica):
                self.listed(command["txid"], command["signatures"], command["where"])
        for record in run.transactions:
            self.transaction(record["txid"], record["hex"], record["where"])
        for event in run.events["broadcast"]:
            self.transaction(event["txid"], event["hex"], event["where"])
        for event in run.events["aggregated"]:
            self.listed(event["txid"], event["signatures"], event["where"])
        if run.scheme in ONE_SIGNER:  # in one round a share is the signature, used or not
            for event in itertools.chain(run.events["share_released"],
                                         run.events["share_received"]):
                self.listed(event["txid"], [self.signature(one) for one in event["shares"]],
                            event["where"])
        for tx in run.wallet_spends():
            self.transaction(tx.txid, tx.raw.hex(), tx.where)
        return check

    def is_signed(self, by: str, message: bytes, signature: bytes) -> bool:
        if self.results is not None:
            return self.results[by, message, signature]
        self.assumed.append((by, message, signature))
        return True

    def template(self, txid: str) -> Any:
        row = self.known.get(txid)
        return row and self.run.parse(row["unsigned_tx"])

    def record_once(self, record: Dict[str, Any], name: str) -> None:
        """Several signers record the same facts. Only a violation has to name each of them."""
        facts = (record["txid"], record["withdrawal_id"], record["payload_digest"],
                 len(record["nonces"]), *((one["outpoint"], one["amount_sat"], one["script"])
                                          for one in record["inputs"]))
        check = self.check
        check.checked += 1
        if facts not in self.clean_records:
            before = len(check.violations) + check.more
            self.record(record, name)
            if len(check.violations) + check.more == before:
                self.clean_records.add(facts)

    def signature(self, share):
        """A token's share is r || s; the network takes the same two numbers as strict DER."""
        if not self.run.ecdsa or len(share) != 128:
            return share
        r, s = int(share[:64], 16), int(share[64:], 16)
        body = b""
        for number in (r, s):
            if not 0 < number < N:
                return share
            digits = number.to_bytes(number.bit_length() // 8 + 1, "big")
            body += bytes([2, len(digits)]) + digits
        return (bytes([0x30, len(body)]) + body).hex()

    def record(self, record, name):
        check, where, tx = self.check, record["where"], self.template(record["txid"])
        if not isinstance(tx, Transaction) or tx.txid != record["txid"]:
            return check.violate(where, name + ", which no replica planned")
        row = self.known[record["txid"]]
        if (row["withdrawal_id"], row["payload_digest"]) != \
                (record["withdrawal_id"], record["payload_digest"]):
            check.violate(where, name + " for another withdrawal or payload than the ledger's")
        prevouts = [self.output(outpoint) for outpoint, _, _, _ in tx.inputs]
        told = [(one["outpoint"], (one["amount_sat"], bytes.fromhex(one["script"])))
                for one in record["inputs"]]
        if None in prevouts:
            return check.violate(where, name + ", which spends what no transaction created")
        if told != [(one[0], out) for one, out in zip(tx.inputs, prevouts)]:
            check.violate(where, name + " with recorded inputs, amounts or scripts that differ "
                          "from those it spends")
        if len(record["nonces"]) != (0 if self.run.scheme in ONE_SIGNER else len(told)):
            check.violate(where, name + " with %d nonces" % len(record["nonces"]))
        return self.money(record, name, tx, row, prevouts)

    def asked(self, record, name, row, key):
        """The client's word, under the key that its own record names."""
        if self.run.client is None:
            return
        client, cluster, _ = self.run.client
        if key.key not in self.requests:
            said = canonical(b"roulette/payment-request/1", cluster.encode(), client.encode(),
                             key.key.encode(), key.account.encode(), key.script) + \
                key.amount.to_bytes(8, "big", signed=True)
            self.requests[key.key] = row.get("client") == client and self.is_signed(
                "client", said, bytes.fromhex(row.get("client_signature") or ""))
        if not self.requests[key.key]:
            self.check.violate(record["where"], name + " for a request that bears no signature of "
                               "client '%s'" % client)
        tagged = canonical(b"roulette/withdrawal-id", key.key.encode())
        if record["withdrawal_id"] != sha256(tagged).hex()[:32]:
            self.check.violate(record["where"], name + " for a withdrawal that does not belong to "
                               "its key")

    def money(self, record, name, tx, row, prevouts):
        """One output to the client, the rest back to the wallet, a fee within bounds."""
        check, where, key = self.check, record["where"], self.run.keys.get(row["key"])
        if key is None:
            return check.violate(where, name + " for a key that no client made")
        self.asked(record, name, row, key)
        change = [amount for amount, script in tx.outputs if script == self.run.wallet]
        paid = [amount for amount, script in tx.outputs if script == key.script]
        if paid != [key.amount] or len(change) > 1 or len(paid + change) != len(tx.outputs):
            check.violate(where, "%s with other outputs than %d sat to its client and change" %
                          (name, key.amount))
        fee = sum(amount for amount, _ in prevouts) - sum(amount for amount, _ in tx.outputs)
        # BIP 141: four times the bytes, and the marker, the flag and the widest witness once.
        witness = 1 + 74 + 34 if self.run.ecdsa else 1 + 65
        least = -(-(4 * len(tx.stripped) + 2 + len(tx.inputs) * witness) // 4)
        if not least <= fee <= self.most_fee or fee != row.get("fee_sat"):
            check.violate(where, "%s with a fee of %d sat, outside %d..%d or not %s as its row says"
                          % (name, fee, least, self.most_fee, row.get("fee_sat")))
        if any(script != self.run.wallet for _, script in prevouts):
            check.violate(where, name + " spending a coin that is not the wallet's")
        return None

    def signed_again(self):
        """Who has the bytes sends them and signs no more."""
        had = Table()
        for kind in ("signed_applied", "broadcast"):
            for event in self.run.events[kind]:
                session = (event["boot"], event["withdrawal_id"])
                had[session] = min(event["t_us"], had.get(session, event["t_us"]))
        for event in self.run.events["session_opened"]:
            if event["t_us"] > had.get((event["boot"], event["withdrawal_id"]), event["t_us"]):
                self.check.violate(event["where"], "%s opened a session for withdrawal %s, which "
                                   "it knew to be "
                                   "signed" % (event["process"], event["withdrawal_id"]))

    def output(self, outpoint):
        """From the chain; from another template only where that one never came into the chain."""
        found, (txid, vout) = self.run.chain.output(outpoint), outpoint.split(":")
        if found is None and txid not in self.run.chain.transactions:
            template = self.template(txid)
            if isinstance(template, Transaction) and int(vout) < len(template.outputs):
                found = template.outputs[int(vout)]
        return found

    def sighashes(self, tx):
        prevouts = [self.output(outpoint) for outpoint, _, _, _ in tx.inputs]
        if not all(out is not None and out[1] == self.run.wallet for out in prevouts):
            return None
        return tx.segwit_sighashes(prevouts) if self.run.ecdsa else tx.taproot_sighashes(prevouts)

    def transaction(self, txid, hex_, where):
        if not hex_ or not self.seen.add(hex_):
            return None
        tx = self.run.parse(hex_)
        if isinstance(tx, str):
            return self.check.violate(where, "signed bytes: " + tx)
        if tx.txid != txid:
            return self.check.violate(where, "these bytes are transaction %s, not %s" %
                                      (tx.txid, txid))
        signatures = []
        for (_, _, script_sig, _), witness in zip(tx.inputs, tx.witness):
            if self.run.ecdsa:
                right = len(witness) == 2 and witness[1] == self.run.wallet_key and \
                    witness[0][-1:] == b"\x01"
                witness = [witness[0][:-1]] if right else witness
            else:
                right = len(witness) == 1 and len(witness[0]) == 64
            if not right or script_sig:
                return self.check.violate(where, txid + " has a witness that is not the wallet's")
            signatures.append(witness[0].hex())
        self.known.setdefault(txid, {"unsigned_tx": hex_})
        return self.listed(txid, signatures, where)

    def listed(self, txid, signatures, where):
        if txid not in self.hashes:
            tx = self.template(txid)
            if not isinstance(tx, Transaction):
                return self.check.violate(where, "%s is signed, but no replica planned it" % txid)
            self.hashes[txid] = self.sighashes(tx)
        hashes = self.hashes[txid]
        if hashes is None:
            return self.check.violate(where, txid + " spends a coin that is not the wallet's, or "
                                      "that does not exist")
        if len(hashes) != len(signatures):
            return self.check.violate(where, "%s has %d inputs, but %d signatures" %
                                      (txid, len(hashes), len(signatures)))
        for i, (hash_, signature) in enumerate(zip(hashes, signatures)):
            if not self.good.add((txid, i, signature)):
                continue
            self.check.checked += 1
            try:
                right = self.is_signed("wallet", hash_, bytes.fromhex(signature))
            except ValueError:
                right = False
            if not right:
                self.check.violate(where, "the signature of input %d of %s does not verify under "
                                   "the wallet's key" % (i, txid))
        return None


class Idempotency:
    """A key is one payload, one withdrawal, one transaction, whoever is asked and how often."""

    def __init__(self, run):
        self.run, self.known = run, Table()
        self.check = Check(run, "idempotency-key-respected", "history", "events", "faults",
                           "replicas")

    def judge(self):
        run = self.run
        if self.check.open:
            return self.check
        asked = Table()
        for op in run.operations.values():
            if op.status is not None and op.status < 500:
                self.answer(op)
                self.check.checked += op.ok and op.intent != "conflict" and not asked.add(op.key)
        for replica in self.check.distinct(run.replicas):
            self.rows(replica)
            self.commands(replica)
        self.answers_told()
        return self.check

    def agree(self, what, key, value, where):
        if value:
            known = self.known.setdefault((what, key), (value, where))
            if known[0] != value:
                self.check.violate(where, "key %s has %s %s here, but %s at %s" %
                                   (key, what, value, known[0], known[1]))

    def answer(self, op):
        check, key, where = self.check, self.run.keys[op.key], op.answer_where
        if op.intent == "conflict":
            check.checked += 1
            if op.status != 422:
                check.violate(where, "key %s was sent with another payload and answered with %d, "
                              "not 422" % (op.key, op.status))
            return
        if op.intent not in GETS:
            if op.payload != (key.account, key.address, key.amount):
                check.violate(op.where, "key %s: the client itself sent another payload" % op.key)
            if op.status == 422 and "withdrawal-rejected" not in op.problem:
                check.violate(where, "key %s was sent again and refused with 422" % op.key)
            elif op.ok and op.status != 202:
                check.violate(where, "key %s is answered with %d, not 202" % (op.key, op.status))
            elif op.status != 429:
                self.agree("status", op.key, str(op.status), where)
        if op.ok:
            if not op.id:
                check.violate(where, "key %s: an acceptance without an id" % op.key)
            self.agree("id", op.key, op.id, where)
            self.agree("txid", op.key, op.txid, where)

    def rows(self, replica):
        seen = Table()
        for row in replica.rows:
            name, key = row["key"], self.run.keys.get(row["key"])
            if seen.setdefault(name, row["where"]) != row["where"]:
                self.check.violate(row["where"], "key %s has a second withdrawal" % name)
            self.agree("id", name, row["withdrawal_id"], row["where"])
            self.agree("txid", name, row["txid"], row["where"])
            if key is None:
                self.check.violate(row["where"], "key %s was made by no client" % name)
                continue
            payload = len(key.account.encode()).to_bytes(4, "big") + key.account.encode()
            payload += len(key.script).to_bytes(4, "big") + key.script
            digest = sha256(payload + key.amount.to_bytes(8, "big")).hex()
            if (row["account"], row["amount_sat"], row["script"], row["payload_digest"]) != \
                    (key.account, key.amount, key.script.hex(), digest):
                self.check.violate(row["where"], "key %s has a payload that differs from the "
                                   "client's (%s)" % (name, key.where))

    def commands(self, replica):
        firsts = Table()
        for command in replica.commands:
            if command["command"] != "withdraw":
                continue
            name, outcome = command["key"], command["outcome"]
            if name in firsts:
                same = firsts[name] == command["payload_digest"]
                due = {"duplicate"} if same else {"key-conflict"}
            else:
                due = {"applied", "rejected", "closed", "invalid", "ignored"}
                if outcome in ("applied", "rejected"):
                    firsts[name] = command["payload_digest"]
            if outcome not in due:
                self.check.violate(command["where"], "key %s was %s where only %s can be" %
                                   (name, outcome, " or ".join(sorted(due))))

    def answers_told(self):
        """Each answer that the client got stands in its coordinator's log, once."""
        def words(event):
            return (event["process"], *(event.get(name) or "" for name in ("id", "state", "txid")))
        events = Sorted(((event["t_us"], words(event), only(event, "status"))
                         for event in self.run.events["answered"]), first_of)
        used = bytearray(len(events))
        answered = (op for op in self.run.operations.values() if op.status is not None)
        for op in Sorted(answered, key=lambda op: op.ended):
            stop = events.count_up_to(op.ended)
            at = used.find(0, events.count_below(op.invoked), stop)
            while at >= 0:
                _, told, event = events[at]
                if told[0] == op.coordinator and event["status"] == op.status and \
                        told[1:] == (op.id, op.state, op.txid):
                    used[at] = 1
                    break
                at = used.find(0, at + 1, stop)
            else:
                self.check.violate(op.answer_where, "op %d was answered with %d, but %s logged no "
                                   "such response" % (op.number, op.status, op.coordinator))


class Conflicts:
    """Outpoint -> transaction and withdrawal -> transaction are functions over all records."""

    def __init__(self, run):
        self.run, self.bound = run, Table()
        self.check = Check(run, "no-conflicting-signature", "events", "chain", "transactions",
                           "faults", "journals", "replicas")

    def judge(self):
        run, check = self.run, self.check
        if check.open:
            return check
        if not any(journal.records for journal in run.journals.values()):
            check.open.append("no signer's journal holds a signing record")
            return check
        for journal in run.journals.values():
            for record in journal.records:
                self.bind("withdrawal", record["withdrawal_id"], record["txid"], record["where"])
                for one in record["inputs"]:
                    self.bind("outpoint", one["outpoint"], record["txid"], record["where"])
        for replica in check.distinct(run.replicas):
            self.replica(replica)
        for record in run.transactions:
            self.bind("withdrawal", record["withdrawal_id"], record["txid"], record["where"])
            self.bytes(record["hex"], record["txid"], record["where"])
        planned = Table((row["withdrawal_id"], row["txid"]) for row in run.reference.rows)
        for kind in ("session_opened", "share_released", "share_received", "aggregated",
                     "broadcast", "signed_applied", "broadcast_result"):
            for event in run.events[kind]:
                self.bind("withdrawal", event["withdrawal_id"], event["txid"], event["where"])
                if planned.get(event["withdrawal_id"]) != event["txid"]:
                    check.violate(event["where"], "%s logged %s for withdrawal %s with transaction "
                                  "%s, which the ledger did not plan" %
                                  (event["process"], kind, event["withdrawal_id"], event["txid"]))
                if kind == "broadcast":
                    self.bytes(event["hex"], event["txid"], event["where"])
        for tx in run.chain.order:
            for outpoint, _, _, _ in tx.inputs if not tx.coinbase else ():
                output = run.chain.output(outpoint)
                if output is not None and output[1] == run.wallet:
                    self.bind("outpoint", outpoint, tx.txid, tx.where)
        return check

    def bind(self, what, thing, txid, where):
        if thing and txid:
            self.check.checked += 1
            known = self.bound.setdefault((what, thing), (txid, where))
            if known[0] != txid:
                self.check.violate(where, "%s %s goes to %s here, but to %s at %s" %
                                   (what, thing, txid, known[0], known[1]))

    def bytes(self, hex_, claimed, where):
        if not hex_:
            return
        tx = self.run.parse(hex_)
        if isinstance(tx, str) or tx.txid != claimed:
            return self.check.violate(where, "these bytes are not transaction %s" % claimed)
        for outpoint, _, _, _ in tx.inputs:
            self.bind("outpoint", outpoint, tx.txid, where)

    def replica(self, replica):
        txids = Table((row["withdrawal_id"], row["txid"]) for row in replica.rows)
        for row in replica.rows:
            self.bind("withdrawal", row["withdrawal_id"], row["txid"], row["where"])
            self.bytes(row["unsigned_tx"], row["txid"], row["where"])
            self.bytes(row["signed_tx"], row["txid"], row["where"])
        for one in replica.reservations:
            self.bind("outpoint", one["outpoint"], txids.get(one["withdrawal_id"]), one["where"])
        for command in self.run.signed_commands(replica):
            self.bind("withdrawal", command["withdrawal_id"], command["txid"], command["where"])
