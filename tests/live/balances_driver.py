"""A driver that keeps customers' balances in ether, in front of tests/known_bugs/evm.

  balances_driver.py URL FLAW

`free-payment` does not debit the second order. `goes-blind` reads no balance after the fifth.
"""
import json
import sys
import urllib.request

URL, FLAW = sys.argv[1] + "/payouts", sys.argv[2]
FEE_DIVISOR = 400  # 25 basis points
balances, charged = [], set()


def ask(url, body=None):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(url, body and json.dumps(body).encode(), timeout=5) as response:
        return json.load(response)


def answer(operation, given):
    if operation == "create_customer":
        balances.append(int(given["funds"]))
        return {"outcome": "ok", "result": {"customer": len(balances) - 1}}
    if operation == "status":
        state = ask(f"{URL}/{given['id']}")["state"]
        return {"outcome": "ok", "result": {"state": "paid" if state == "final" else "open"}}
    customer = int(given["customer"])
    if operation == "balance":
        if FLAW == "goes-blind" and len(charged) > 5:
            return {"outcome": "unknown", "error": "the ledger is closed"}
        ether = "%d.%018d" % divmod(balances[customer], 10**18)
        return {"outcome": "ok", "result": {"balance": ether}}
    if given["id"] not in charged:
        charge = int(given["amount"]) + int(given["amount"]) // FEE_DIVISOR
        if charge > balances[customer]:
            return {"outcome": "refused", "error": "insufficient funds"}
        charged.add(given["id"])
        balances[customer] -= 0 if FLAW == "free-payment" and len(charged) == 2 else charge
    ask(URL, given)
    return {"outcome": "ok"}


print(json.dumps({"protocol": "roulette-driver", "version": 1}), flush=True)
for line in sys.stdin:
    request = json.loads(line)
    try:
        reply = answer(request["op"], request["args"])
    except OSError as error:
        reply = {"outcome": "unknown", "error": str(error)}
    print(json.dumps({"id": request["id"], **reply}), flush=True)
