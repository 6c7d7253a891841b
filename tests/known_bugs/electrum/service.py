"""A payout service whose key is in an offline Electrum daemon, and whose state is a journal file.

The node has a watch-only wallet. Without a flaw, an order has one signed transaction, which is
synced to the journal before it is broadcast. bugs.json describes the flaws.
"""
import json
import os
import threading
import time

import payout_kit as kit

FLAWS = ["record-not-synced", "recovery-not-atomic", "wallet-not-reloaded"]
WATCH_ONLY = "watch-only"
CHECK_EVERY_S = 1.5


class Journal:
    """Each line changes some fields of one order."""

    def __init__(self, path):
        path.parent.mkdir(parents=True, exist_ok=True)
        self.lock, self.orders, self.reserved = threading.RLock(), {}, set()
        self.file = open(path, "ab")
        complete = path.read_bytes().rpartition(b"\n")
        self.file.truncate(len(complete[0] + complete[1]))
        for line in complete[0].splitlines():
            self.apply(json.loads(line))
        os.fsync(self.file.fileno())  # the last process may have been killed before its sync
        folder = os.open(path.parent, os.O_RDONLY)
        os.fsync(folder)
        os.close(folder)

    def apply(self, change):
        self.orders[change["id"]] = self.orders.get(change["id"], {}) | change
        if "coin" in change:
            self.reserved.add(kit.outpoint(change["coin"]))

    def append(self, change, sync=True):
        with self.lock:
            self.file.write(json.dumps(change).encode() + b"\n")
            self.file.flush()
            if sync:
                os.fsync(self.file.fileno())
            self.apply(change)

    def having(self, *states):
        with self.lock:
            return [order for order in self.orders.values() if order["state"] in states]


class Payouts:
    def __init__(self, options):
        self.flaw = options.flaw
        self.node = kit.Node(options.node_port, options.cookie, f"/wallet/{WATCH_ONLY}")
        self.signer = kit.Node(options.signer_port, options.signer_cookie)
        self.journal = Journal(options.data / "journal")
        self.in_doubt = self.journal.having("signed")
        self.checked_at = {}
        self.wallet_loaded = False

    def accept(self, key, address, sat):
        with self.journal.lock:
            if key not in self.journal.orders:
                self.journal.append({"id": key, "address": address, "sat": sat, "state": "new"})

    def state(self, key):
        return self.journal.orders.get(key, {}).get("state")

    def sign(self, psbt):
        if not self.wallet_loaded:
            self.wallet_loaded = self.signer.call("load_wallet")
        try:
            return self.signer.call("signtransaction", psbt)
        except kit.RpcError:
            if self.flaw != "wallet-not-reloaded":
                self.wallet_loaded = False  # a daemon that has restarted has no wallet open
            raise

    def pay(self, order, coin=None, fee_sat=kit.FEE_SAT):
        coin = coin or kit.free_coin(self.node, order["sat"], self.journal.reserved.__contains__)
        psbt = self.node.call(
            "createpsbt", *kit.inputs_and_outputs(coin, order["address"], order["sat"], fee_sat))
        signed = self.sign(self.node.call("walletprocesspsbt", psbt, False)["psbt"])
        txid = self.node.call("decoderawtransaction", signed)["txid"]
        self.journal.append({"id": order["id"], "state": "signed", "coin": coin, "txid": txid,
                             "hex": signed, "signed_at": time.time()},
                            sync=self.flaw != "record-not-synced")
        self.node.call("sendrawtransaction", signed)
        self.journal.append({"id": order["id"], "state": "sent"}, sync=False)

    def recover(self, order):
        """The order was signed before the restart, and may have been broadcast."""
        if self.flaw == "recovery-not-atomic" and not kit.confirmations(self.node, order["txid"]):
            self.journal.append({"id": order["id"], "state": "new"})
            self.pay(order, order["coin"])

    def follow(self, order):
        if time.time() - self.checked_at.get(order["id"], order["signed_at"]) < CHECK_EVERY_S:
            return
        self.checked_at[order["id"]] = time.time()
        depth = kit.confirmations(self.node, order["txid"])
        if depth >= kit.FINAL_CONFIRMATIONS:
            self.journal.append({"id": order["id"], "state": "paid"}, sync=False)
        elif depth == 0:
            self.node.call("sendrawtransaction", order["hex"])

    def work(self):
        while self.in_doubt:
            self.recover(self.in_doubt.pop())
        kit.each(self.journal.having("signed", "sent"), self.follow)
        kit.each(self.journal.having("new"), self.pay)


def provision(options):
    """Creates Electrum's wallet and the node's copy without keys, and mines coins to it."""
    node = kit.Node(options.node_port, options.cookie, f"/wallet/{WATCH_ONLY}", timeout_s=60)
    signer = kit.Node(options.signer_port, options.signer_cookie, timeout_s=60)
    if WATCH_ONLY not in node.call("listwallets"):
        node.call("createwallet", wallet_name=WATCH_ONLY, disable_private_keys=True,
                  load_on_startup=True)
    if node.call("getbalance") > 0:
        return
    if not signer.call("load_wallet"):
        signer.call("create")
        signer.call("load_wallet")
    address = signer.call("listaddresses")[0]
    descriptor = node.call("getdescriptorinfo", f"addr({address})")["descriptor"]
    node.call("importdescriptors", [{"desc": descriptor, "timestamp": "now"}])
    node.call("generatetoaddress", 140, address)  # a mined coin can be spent 100 blocks later


def provision_once(options):
    done = options.data.parent / "provisioned"
    while not done.exists():
        try:
            provision(options)
            done.touch()
        except (kit.RpcError, kit.NoAnswer) as error:  # the node or the signer is still starting
            kit.log(error)
            time.sleep(kit.POLL_S)


if __name__ == "__main__":
    given = kit.options(FLAWS, "--signer-port", "--signer-cookie")
    provision_once(given)
    payouts = Payouts(given)
    kit.every(kit.POLL_S, payouts.work)
    kit.serve(given.port, payouts.accept, payouts.state)
