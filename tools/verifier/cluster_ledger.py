"""The cluster's ledger matches the chain, and its accounts balance."""
import collections
import itertools

from .cluster_check import Check
from .record_access import only
from .record_fields import integer
from .scratch import Table


def chain_matches_ledger(run):
    check = Check(run, "chain-matches-ledger", "history", "faults", "chain", "journals",
                  "replicas")
    if check.open:
        return check
    ours = run.wallet_spends()
    for replica in check.distinct(run.replicas):
        if not replica.closed:
            continue
        followed, anchor = replica.chain()
        if not followed:
            check.open.append(replica.name + " followed no block")
        for i, hash_ in enumerate(followed):
            check.checked += 1
            if anchor + i >= len(run.chain.hashes) or run.chain.hashes[anchor + i] != hash_:
                check.violate("state/%s.ndjson" % replica.name, "it followed block %s at height "
                              "%d, which is not in the active chain" % (hash_, anchor + i))
                break
        height = anchor + len(followed) - 1
        rows = Table((row["txid"], only(row, "height", "where", "withdrawal_id"))
                     for row in replica.rows if row["txid"])
        for tx in ours:
            check.checked += 1
            row = rows.get(tx.txid)
            if row is None:
                check.violate(tx.where, "%s spends the wallet's coins, but %s has no such "
                              "withdrawal" % (tx.txid, replica.name))
            elif tx.height <= height and row.get("height") != tx.height:
                check.violate(row["where"], "withdrawal %s is recorded at height %s, but its "
                              "transaction is at "
                              "%d" % (row["withdrawal_id"], row.get("height"), tx.height))
        for row in replica.rows:
            if row["state"] in ("confirmed", "settled"):
                check.checked += 1
                confirmed_row(run, check, row, height)
    spending = Table.of(tx.txid for tx in ours)
    for name, paid in run.payments().items():
        for one in paid:
            if one.txid not in spending:
                check.violate(one.where, "key %s is paid by %s, which spends no coin of the "
                              "wallet" % (name, one.txid))
    return check


def confirmed_row(run, check, row, height):
    outputs = run.chain.transactions.get(row["txid"])
    if outputs is None:
        return check.violate(row["where"], "withdrawal %s is %s, but %s is not in the active "
                             "chain" % (row["withdrawal_id"], row["state"], row["txid"]))
    paying = outputs.count((row["amount_sat"], bytes.fromhex(row["script"])))
    if paying != 1:
        check.violate(row["where"], "withdrawal %s is %s, but %s pays its amount to its script %d "
                      "times" % (row["withdrawal_id"], row["state"], row["txid"], paying))
    depth = height - (row.get("height") or 0) + 1
    if row["state"] == "settled" and depth < run.settle_depth():
        check.violate(row["where"], "withdrawal %s is settled, but only %d deep" %
                      (row["withdrawal_id"], depth))
    return None


class Books:
    """Postings make the balances, nobody is overdrawn, the wallet is what the chain shows."""

    def __init__(self, run, replica, check):
        self.run, self.replica, self.check = run, replica, check
        self.where = "state/%s.ndjson" % replica.name
        self.balances, self.moved, self.deposits = collections.Counter(), Table(), Table()

    def judge(self):
        self.post()
        self.compare()
        for row in self.replica.rows:
            self.withdrawal(row)
        known = Table.of(row["withdrawal_id"] for row in self.replica.rows)
        for reference in self.moved:
            if reference not in known:
                self.check.violate(self.where, "money moved for %s, which is not a "
                                   "withdrawal" % reference)
        self.wallet()

    def post(self):
        index, overdrawn = 0, set()
        for one in itertools.chain(self.replica.postings, [None]):
            if one is None or integer(one, "index") != index:
                for account, amount in self.balances.items():
                    bounded = account.startswith("customer:") or \
                        account in ("pending", "fees", "wallet")
                    if bounded and amount < 0 and account not in overdrawn:
                        overdrawn.add(account)
                        self.check.violate(self.where, "account %s is at %d sat after index %d" %
                                           (account, amount, index))
            if one is None:
                break
            self.check.checked += 1
            amount = integer(one, "amount_sat")
            if one["index"] < index or amount <= 0 or one["debit"] == one["credit"]:
                self.check.violate(one["where"], "a posting out of order, of no amount, or from an "
                                   "account to itself")
            index = one["index"]
            # The wallet is what we have (a debit adds to it), all others what we owe.
            for account, sign in ((one["debit"], -1), (one["credit"], 1)):
                self.balances[account] += amount * (-sign if account == "wallet" else sign)
            self.note(one)

    def note(self, one):
        reason, reference = one["reason"], one["reference"]
        if reason == "deposit":
            if self.deposits.setdefault(reference, one) is not one:
                self.check.violate(one["where"], "deposit %s is credited twice" % reference)
            return
        if reason == "payment":
            reason = "paid" if one["debit"] == "pending" else "left"
        elif reason not in ("hold", "fee", "network-fee"):
            self.check.violate(one["where"], "a posting for the unknown reason " + reason)
        moved = self.moved.get(reference, {})
        for name, more in ((reason, one["amount_sat"]), (reason + " times", 1)):
            moved[name] = moved.get(name, 0) + more
        self.moved[reference] = moved

    def compare(self):
        told, total = set(), 0
        for row in self.replica.balances:
            self.check.checked += 1
            told.add(row["account"])
            total += -row["amount_sat"] if row["account"] == "wallet" else row["amount_sat"]
            if row["amount_sat"] != self.balances[row["account"]]:
                self.check.violate(row["where"], "account %s holds %d sat, its postings make %d" %
                                   (row["account"], row["amount_sat"],
                                    self.balances[row["account"]]))
        if total != 0:
            self.check.violate(self.where, "the balances sum to %d sat, not to zero" % total)
        for account, amount in self.balances.items():
            if amount != 0 and account not in told:
                self.check.violate(self.where, "account %s has postings, but no balance" % account)

    def withdrawal(self, row):
        name = "withdrawal " + row["withdrawal_id"]
        moved = collections.Counter(self.moved.get(row["withdrawal_id"]))
        if row["state"] == "rejected":
            if moved:
                self.check.violate(row["where"], name + " was rejected, but money moved for it")
            return
        self.check.checked += 1
        if not moved or moved["hold times"] != 1 or moved["hold"] < row["amount_sat"]:
            return self.check.violate(row["where"], name + " does not have exactly one hold")
        if not moved["paid times"]:
            if row["state"] == "settled":
                self.check.violate(row["where"], name + " is settled, but has no posting")
            return
        amount, booked = row["amount_sat"], [moved[part] for part in (
            "paid times", "paid", "left", "fee", "network-fee")]
        if booked != [1, amount, amount, moved["hold"] - amount, row.get("fee_sat") or 0]:
            self.check.violate(row["where"], "%s of %d sat is booked as %s (times, paid, out of "
                               "the wallet, fee, network fee)" % (name, amount, booked))

    def wallet(self):
        """Unspent outputs at the replica's tip, less what is not yet credited, plus what confirmed
        payments took that is not yet booked."""
        run, check = self.run, self.check
        followed, anchor = self.replica.chain()
        tip, unspent, unbooked, found = anchor + len(followed) - 1, Table(), 0, Table()
        rows = Table((row["txid"], row["withdrawal_id"]) for row in self.replica.rows)
        for tx in run.chain.order:
            if tx.height > tip:
                continue
            taken = returned = 0
            for outpoint, _, _, _ in tx.inputs if not tx.coinbase else ():
                taken += unspent.get(outpoint, 0)
                unspent[outpoint] = 0
            for vout, (amount, script) in enumerate(tx.outputs):
                if script != run.wallet:
                    continue
                outpoint = "%s:%d" % (tx.txid, vout)
                unspent[outpoint] = amount
                returned += amount
                if taken:
                    continue
                deposit = self.deposits.get(outpoint)
                if deposit is None:
                    unbooked -= amount
                    if not tx.coinbase and tip - tx.height + 1 >= run.settle_depth():
                        check.violate(tx.where, "deposit %s is deep enough, but %s has not "
                                      "credited it" % (outpoint, self.replica.name))
                else:
                    found.add(outpoint)
                    if deposit["amount_sat"] != amount:
                        check.violate(deposit["where"], "deposit %s is credited with another "
                                      "amount" % outpoint)
            if taken and tx.txid in rows and \
                    not self.moved.get(rows[tx.txid], {}).get("paid times"):
                unbooked += taken - returned
        for outpoint, deposit in self.deposits.items():
            if outpoint not in found:
                check.violate(deposit["where"], "deposit %s is not an output on the chain to the "
                              "wallet" % outpoint)
        check.checked += 1
        if sum(unspent.values()) + unbooked != self.balances["wallet"]:
            check.violate(self.where, "the wallet's account holds %d sat, the chain's unspent "
                          "outputs make %d (and %d not yet booked)" %
                          (self.balances["wallet"], sum(unspent.values()), unbooked))


def books_balance(run):
    check = Check(run, "books-balance", "chain", "faults", "journals", "replicas")
    if check.open:
        return check
    closed = [replica for replica in run.replicas if replica.closed]
    for replica in check.distinct(closed):
        if not replica.postings:
            check.open.append(replica.name + " exported no postings")
        else:
            Books(run, replica, check).judge()
    due = {row["account"]: row["amount_sat"] for row in run.reference.balances}
    for replica in closed:
        for row in replica.balances if replica.last == run.reference.last else ():
            check.checked += 1
            if due.get(row["account"]) != row["amount_sat"]:
                check.violate(row["where"], "%s has another balance in %s than %s" %
                              (replica.name, row["account"], run.reference.name))
    return check
