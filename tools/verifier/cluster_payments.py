"""The built-in cluster pays each accepted withdrawal exactly once."""
from .cluster_check import Check
from .deadlines import backlog_excuses
from .record_access import only
from .record_fields import GETS
from .scratch import Groups, Table, remembered


@remembered
def what_was_told(run):
    """key -> where the first acceptance is, and where the first final refusal."""
    accepted, refused = Table(), Table()
    for op in run.operations.values():
        if op.status is None or op.intent == "conflict":
            continue
        if op.ok and op.state != "rejected":
            accepted.setdefault(op.key, op.answer_where)
        elif op.ok or (op.intent not in GETS and 400 <= op.status < 500 and op.status != 429):
            refused.setdefault(op.key, op.answer_where)
    return accepted, refused


def no_duplicate_payment(run):
    check = Check(run, "no-duplicate-payment", "history", "chain", "journals")
    if check.open:
        return check
    accepted, refused = what_was_told(run)
    for name, paid in run.payments().items():
        key = run.keys[name]
        for again in paid[1:]:
            check.violate(again.where, "key %s is paid again by %s:%d (first at %s)" %
                          (name, again.txid, again.vout, paid[0].where))
        for one in paid:
            check.checked += 1
            if one.amount != key.amount:
                check.violate(one.where, "key %s is paid %d sat by %s, but asked for %d (%s)" %
                              (name, one.amount, one.txid, key.amount, key.where))
            if name in refused and name not in accepted:
                check.violate(one.where, "key %s was refused (%s), yet %s pays it" %
                              (name, refused[name], one.txid))
    orders, payments = Table(), run.payments()
    for name, key in run.keys.items():
        orders[name] = orders.get(key.replaces, name)
    paid_orders = Groups((order, paid.where) for name, order in orders.items()
                         for paid in payments[name][:1])
    twice = Table((order, paid) for order, paid in paid_orders.items() if len(paid) > 1)
    for order, paid in twice.items():
        if not run.expects_duplicate:
            check.violate(paid[-1], "the order of key %s is paid %d times" % (order, len(paid)))
    if run.expects_duplicate and not twice:
        check.open.append("expect: duplicate, but no order was paid twice")
    for tx in run.wallet_spends():
        for vout, (amount, script) in enumerate(tx.outputs):
            if script != run.wallet and script not in run.ordered():
                check.violate(tx.where, "%s:%d pays %d sat to a script that no client asked for" %
                              (tx.txid, vout, amount))
    return check


def no_lost_withdrawal(run):
    check = Check(run, "no-lost-withdrawal", "history", "chain", "faults", "replicas")
    if check.open:
        return check
    if run.interrupted:
        check.open.append("the run was interrupted")
    rows, payments, (accepted, _) = Table(), run.payments(), what_was_told(run)
    for replica in check.distinct(sorted(run.replicas, key=lambda replica: not replica.closed)):
        for row in replica.rows:
            rows.setdefault(row["key"], only(row, "state", "where"))
    for name, key in run.keys.items():
        row, answer = rows.get(name), accepted.get(name)
        known = row is not None and row["state"] != "rejected"
        if answer is None and not known:
            continue
        check.checked += 1
        where = answer or row["where"]
        if answer and row is None:
            check.violate(where, "key %s was acknowledged, but no replica knows it" % name)
        elif answer and not known:
            check.violate(where, "key %s was acknowledged, but the ledger rejected it" % name)
        elif not any(paid.amount == key.amount and run.depth(paid.height) >= run.settle_depth()
                     for paid in payments[name]):
            if not (run.lasting_loss() or run.interrupted or
                    row["state"] != "settled" and backlog_excuses(run, check.open)):
                check.violate(where, "key %s was accepted, but no output of %d sat pays it at "
                              "settle depth" % (name, key.amount))
    return check
