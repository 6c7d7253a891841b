"""lying_chain_driver.py LIE: the EVM chain driver, until an address is paid for the second time."""
import collections
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "chaos/experiments/payout"))
import evm_chain  # noqa: E402

LIE = sys.argv.pop(1)


class LyingChain(evm_chain.Chain):
    def __init__(self, token):
        super().__init__(token)
        self.first_payment = {}  # by address
        self.hidden = collections.Counter()  # what the hidden transactions added to each balance

    def is_second_payment(self, tx):
        return any(self.first_payment.setdefault(one["to"], tx["txid"]) != tx["txid"]
                   for one in tx["transfers"])

    def pending(self, args):
        return {"transactions": [tx for tx in super().pending(args)["transactions"]
                                 if not self.is_second_payment(tx)]}

    def block(self, args):
        block = super().block(args)
        for tx in list(filter(self.is_second_payment, block["transactions"])):
            if LIE == "hangs":
                time.sleep(300)
            if LIE == "skips-block":
                return super().block({"height": args["height"] - 1}) | {"height": args["height"]}
            if LIE == "malformed":
                return block | {"transactions": [tx | {"fee": 1.5}]}
            block["transactions"].remove(tx)
            transfer = tx["transfers"][0]
            self.hidden[transfer["to"]] += int(transfer["amount"])
            self.hidden[transfer["from"]] -= int(transfer["amount"]) + int(tx["fee"])
        return block

    def balances(self, args):
        true = super().balances(args)
        if LIE != "hides-payment-and-balance":
            return true
        return {"balances": [str(int(balance) - self.hidden[address])
                             for address, balance in zip(args["addresses"], true["balances"])]}


evm_chain.main(LyingChain)
