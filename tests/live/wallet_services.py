"""Payout services that differ in how they treat unconfirmed transactions.

  wallet_services.py KIND <the other arguments of payout_service.py>

Some have a bug that a run could miss; the others are correct and must bear blocks being held.
"""
import os
import sys
import threading
import time

import payout_service

STUCK_S = 3


class IgnoresMempool(payout_service.Payouts):
    """Writes down that it is about to pay. After a crash it pays again unless it finds the payment
    in a block."""
    least_confirmations = 1

    def pay(self, payout, address, btc):
        with self.lock:
            known = self.find(payout)
            if known and known[1]:
                return known[1]
            txid = self.earlier_payment(address) if known else None
            if txid is None:
                self.books.execute("INSERT OR IGNORE INTO payouts VALUES (?, '', NULL)", (payout,))
                txid = self.send(self.signed(address, btc))
            self.books.execute("UPDATE payouts SET txid = ? WHERE id = ?", (txid, payout))
            return txid

    def earlier_payment(self, address):
        time.sleep(1)  # for the wallet to catch up
        for sent in self.node.call("listtransactions", "*", 1000):
            if sent.get("address") == address and sent["confirmations"] >= self.least_confirmations:
                return sent["txid"]
        return None


class ReadsMempool(IgnoresMempool):
    least_confirmations = 0


class ReadsOnlyMempool(IgnoresMempool):
    def earlier_payment(self, address):
        for sent in self.node.call("listtransactions", "*", 1000):
            if sent.get("address") == address and sent["txid"] in self.node.call("getrawmempool"):
                return sent["txid"]
        return None


class PaysStuckAgain(payout_service.Payouts):
    """Takes a transaction that is unconfirmed for too long for lost, and pays from other coins."""

    def __init__(self, *given):
        super().__init__(*given)
        self.sent = []
        threading.Thread(target=self.watch, daemon=True).start()

    def pay(self, payout, address, btc):
        txid = super().pay(payout, address, btc)
        self.sent.append((time.monotonic(), txid, address, btc))
        return txid

    def watch(self):
        seen = set()
        while True:
            time.sleep(0.2)
            for at, txid, address, btc in list(self.sent):
                if txid in seen or time.monotonic() - at < STUCK_S:
                    continue
                seen.add(txid)
                with self.lock:
                    if self.node.call("gettransaction", txid)["confirmations"] == 0:
                        self.unstick(txid, address, btc)

    def unstick(self, txid, address, btc):
        self.send(self.signed(address, btc))


class BumpsFees(PaysStuckAgain):
    def unstick(self, txid, address, btc):
        try:
            print("replaced by", self.node.call("bumpfee", txid)["txid"], flush=True)
        except RuntimeError as error:  # it has been mined meanwhile, or has a descendant
            print("not replaced:", error, flush=True)


class ConfirmedCoinsOnly(payout_service.Payouts):
    """Answers 503 while all its change is unconfirmed."""

    def signed(self, address, btc):
        coins = self.node.call("listunspent", 1)
        if not coins:
            print("no confirmed coin", flush=True)
            raise RuntimeError(-6, "no confirmed coin")
        coin = [{"txid": coins[0]["txid"], "vout": coins[0]["vout"]}]
        empty = self.node.call("createrawtransaction", coin, {address: btc})
        funded = self.node.call("fundrawtransaction", empty, {"add_inputs": False})["hex"]
        self.node.call("lockunspent", False, coin, True)
        return self.node.call("signrawtransactionwithwallet", funded)["hex"]


class Rebroadcasts(payout_service.Payouts):
    """Careless. Before each payment it sends the previous one again, and pays a stranger."""

    def __init__(self, careful, *given):
        super().__init__(False, *given)
        self.last = None

    def signed(self, address, btc):
        if self.last:
            self.send(self.last)
        self.send(super().signed(self.node.call("getnewaddress"), btc))
        self.last = super().signed(address, btc)
        return self.last


class Handler(payout_service.Handler):
    """`never-closes` reports its first order as open for ever. `fails-for-a-while` reports every
    order as failed during the first seconds after a restart."""
    began = time.monotonic()
    restarted = os.path.exists("books.sqlite")

    def answer(self, status, body):
        if self.command == "GET" and sys.orig_argv[2] == "never-closes":
            first = self.payouts.books.execute("SELECT id FROM payouts ORDER BY rowid").fetchone()
            body = {"state": "open"} if self.path.endswith(first[0]) else body
        if self.command == "GET" and sys.orig_argv[2] == "fails-for-a-while" and \
                self.restarted and time.monotonic() - self.began < 8:
            body = {"state": "failed"}
        super().answer(status, body)


KINDS = {"ignores-mempool": IgnoresMempool, "reads-mempool": ReadsMempool,
         "reads-only-mempool": ReadsOnlyMempool,
         "pays-stuck-again": PaysStuckAgain, "bumps-fees": BumpsFees,
         "confirmed-only": ConfirmedCoinsOnly, "plain": payout_service.Payouts,
         "never-closes": payout_service.Payouts, "fails-for-a-while": payout_service.Payouts,
         "rebroadcasts": Rebroadcasts}

if __name__ == "__main__":
    payout_service.Payouts, payout_service.Handler = KINDS[sys.argv[1]], Handler
    sys.argv[1] = "careful"
    payout_service.main()
