// Templates for the findings about payments by a user's own service. See wording.h.
#include "chaos/judge/wording.h"

namespace roulette::chaos::workload::payments {

std::span<const judge::Wording> system_wording() {
  static constexpr judge::Wording kTable[] = {
      // ---- violations
      {"paid-twice",
       "paid-twice: order {order}, [{asked_sat} sat][{asked} {unit}] to {address}, was paid "
       "{times} times: {causes}",
       "Store the signed transaction under the order's id before you broadcast it, and look up "
       "that id before you pay. A retry then gets the same transaction."},
      {"lost",
       "lost: order {order}, [{asked_sat} sat][{asked} {unit}] to {address}, was reported as "
       "{promise}, but was "
       "never paid[; {causes}]",
       "Accept an order only after it is stored, and after each start continue every stored order "
       "that is not in a block yet."},
      {"lost-without-fault", "no fault was injected",
       "Recovery is not the cause. Read the service's log, and check that its wallet has enough "
       "coins."},
      {"paid-late",
       "paid-late: order {order}, [{asked_sat} sat][{asked} {unit}] to {address}, was still unpaid "
       "after {waited_ms} "
       "ms, and {paid_within_ms} ms are allowed; it was then paid: {causes}",
       "Find what delays the payment, such as a lease or a retry interval, or set a longer "
       "payment.paid_within_s."},
      {"paid-then-told-failed",
       "paid-then-told-failed: order {order}, [{asked_sat} sat][{asked} {unit}] to {address}, was "
       "reported as paid "
       "and later as failed, and was never paid",
       "Report an order as paid only after its transaction is stored and broadcast. If that state "
       "is not final, remove it from `status.paid`."},
      {"refused-and-paid",
       "refused-and-paid: order {order}, [{asked_sat} sat][{asked} {unit}] to {address}, was "
       "refused but paid: "
       "{causes}",
       "Refuse an order only if it can never be paid. While a transaction may be in flight, return "
       "a 5xx status, so that the client retries."},
      {"paid-but-told-failed",
       "paid-but-told-failed: order {order}, [{asked_sat} sat][{asked} {unit}] to {address}, was "
       "paid, but its "
       "status was reported as failed: {causes}",
       "Report an order as failed only when its transaction can never reach a block. Otherwise the "
       "customer retries and is paid twice. After an error, first ask the node for the "
       "transaction."},
      {"other-amount",
       "other-amount: order {order}, [{asked_sat} sat][{asked} {unit}] to {address}, was paid "
       "[{paid_sat} sat][{paid} {unit}]: "
       "{causes}",
       "Pay the amount that was ordered. If the fee is taken from it, set "
       "payment.fee_from_amount_sat."},
      {"output", "[{sat} sat][{amount} {unit}] in {txid}:{vout} (block {height}, {block})"},
      {"success-below-objective",
       "{unpaid} of {orders#order} outside faults were refused or failed, but {percent}% must be "
       "paid",
       "Read the service's log to see why it does not pay them, or lower payment.success_percent."},
      {"recovery-below-objective",
       "after one recovery, {unpaid} of {orders#order} were refused or failed, but {percent}% must "
       "be paid. The run as a whole met that objective",
       "Read the service's log from each restart on. If these are few orders, use a longer load."},
      {"output-to-stranger",
       "{txid}:{vout} pays {sat} sat from the wallet to {to}, which is not an order, the wallet's "
       "own or a declared destination",
       "Find what made this output. If it is intended, add it to wallet.destinations. If it is "
       "change, add its descriptor to wallet.descriptors, or raise wallet.range."},
      {"earlier-order-paid",
       "{txid} pays [{sat} sat][{amount} {unit}] to {address} for order {earlier_order} of the "
       "earlier run {run}, "
       "which was owed [{owed_sat} sat][{owed} {unit}]",
       "Find what takes up settled orders again, such as a recovery scan or a retry job. To repeat "
       "this, run the experiment several times with the same `--series FOLDER`."},
      {"fee-above-bound", "{txid} pays a fee of {fee_sat} sat, and {most_sat} sat are allowed",
       "Limit the fee before you sign, also in a recovery, or raise payment.max_fee_sat."},

      // ---- coins
      {"outputs-unexplained",
       "{count#transaction} of the service paid more to unknown addresses than it did before the "
       "first fault, or in the first run of its series. The first is {txid}, with {sat} sat in "
       "{outputs#output}",
       "Name the wallet under payment.wallet, and list other intended recipients in "
       "wallet.destinations. If the wallet also pays others, set wallet.shared."},
      {"fee-unexplained",
       "{count#transaction} of the service paid over ten times {usual} sat/vB, its highest fee "
       "rate before the first fault or in the first run of its series. The first is {txid}, with "
       "{rate} sat/vB",
       "Set payment.max_fee_sat to the highest fee that you intend."},
      {"payment-outside-wallet",
       "{count#transaction} paid orders from other coins than those of the named wallet, including "
       "{txid}",
       "Check wallet.name, or list every descriptor of the wallet, with a sufficient "
       "wallet.range."},
      {"stranger-at-start",
       "up to its first payment, the wallet paid unknown addresses in {count#transaction}, "
       "including {txid}. They may be orders of an earlier run",
       "Run the experiment again. If this remains, check payment.wallet."},
      {"coins-not-recorded", "the inputs of {count#transaction} are not recorded, including {txid}",
       "The node must allow `getblock` with verbosity 3, which needs Bitcoin Core 23."},

      // ---- orders
      {"does-not-work-yet",
       "the service does not work yet: it paid nothing, although no fault was injected, and "
       "{count#accepted order} passed the deadline",
       "Check that the service pays through the node at chain.rpc and that its wallet has coins."},
      {"unpaid-while-stalled",
       "{count#accepted order} passed the deadline unpaid while the machine stalled, including "
       "{order}",
       "Run the experiment again on a less busy machine, or with a lower load."},
      {"perhaps-paid-late",
       "{count#order} may have been paid late, including {order}: the machine stalled, or the "
       "payment came too close to its deadline",
       "Run the experiment again on a less busy machine, or set a longer payment.paid_within_s."},
      {"fewer-orders-paid",
       "after a recovery, {unpaid} of {orders#order} were refused or failed; before the first "
       "fault, {unpaid_before} of {orders_before}",
       "Read the service's log to see why it pays fewer orders. If it declines some by design, set "
       "payment.success_percent, and let the load last well beyond the last recovery."},
      {"orders-unpaid-in-later-run",
       "{unpaid} of {orders#order} were refused or failed without a fault. An earlier run may have "
       "caused that",
       "Read the service's log to see why it does not pay them. If it declines some by design, set "
       "payment.success_percent."},
      {"orders-unpaid-in-series",
       "after recovery, {unpaid} of {orders#order} were refused or failed. So were some before the "
       "first fault, but an earlier run may have caused that",
       "Read the service's log to see why it does not pay them. If it declines some by design, set "
       "payment.success_percent."},
      {"no-order-outside-faults", "no order shows how often the service pays outside faults",
       "Use a longer `duration_s`, or inject the last fault earlier."},
      {"nothing-paid-after-recovery",
       "no order was requested and paid after the last recovery[: {causes}]",
       "Use a longer `duration_s`, or inject the last fault earlier."},
      {"endpoint-not-serving",
       "{endpoint} accepted orders before the first fault, and none of its {count#request} after "
       "the last recovery",
       "Read that replica's log, and give its part a readiness probe that fails while it cannot "
       "serve."},
      {"no-order", "no payment was requested"},
      {"order-address-invalid", "order {order}: {detail}"},
      {"order-recorded-twice", "order {order} is recorded twice"},
      {"order-shares-address", "order {order} has the same address as another order: {address}"},
      {"order-too-small",
       "order {order} is too small to distinguish one payment from two: up to [{fee_sat}][{fee}] "
       "of its "
       "[{asked_sat} sat][{asked} {unit}] may be deducted as a fee",
       "Use larger amounts, or a smaller payment.fee_from_amount_sat."},
      {"order-not-recorded", "a {record} names order {order}, which is not recorded"},
      {"request-differs", "the request does not match its order"},
      {"state-unknown", "not a valid payment state"},
      {"paid-after-refusal", "order {order} was paid, but its only response was a rejection",
       "If that HTTP status means that the payment already exists, remove it from `refused`."},
      {"paid-without-request", "order {order} was paid, but no request is recorded"},
      {"too-few-confirmations", "order {order} has {depth} of {wanted} confirmations",
       "Check that blocks are being mined, or lower chain.confirmations."},
      {"refused-after-no-answer",
       "order {order} was refused and is not paid, but an earlier request got no response and may "
       "still be paid",
       "Add `status`, so that the tool can ask the service for the order's final state."},
      {"never-answered",
       "order {order} got no definite response and is not paid; it may still be paid[; last error: "
       "{error}]",
       "Complete `accepted` and `refused`, and add `status` if the file has none. If the service "
       "never stored the order, make the request repeatable."},
      {"unpaid-without-deadline",
       "order {order} was accepted and is not paid; without paid_within_s, it may still be paid",
       "Set a deadline for payments in the experiment file: `payment: {paid_within_s: 30}`."},
      {"unpaid-before-deadline",
       "order {order} was accepted and is not paid, but the run ended {left_ms} ms before its "
       "deadline",
       "Run the experiment again and let it finish."},
      {"orders-still-open",
       "`status` reported {count#order} as neither paid nor failed when the run ended, including "
       "{order}. The service may still pay such an order, or pay it again",
       "Raise payment.wait_for_open_s, or add the missing final state to `status.paid` or "
       "`status.failed`."},
      {"status-never-final",
       "`status` never reported paid or failed for the {count#payment} in blocks",
       "Check the url, headers and JSON pointers under `status`."},
      {"nothing-accepted", "the service accepted no request: {causes}",
       "Check the request in the experiment file, and that `accepted` lists the service's success "
       "statuses."},
      {"nothing-paid", "no payment reached this chain",
       "Check that the service pays through the node at chain.rpc and that its wallet has coins."},
      {"nothing-paid-after-fault",
       "{count#payment} requested and made after the last fault, at least {wanted} required",
       "Read the service's log to see why it does not pay after the fault, or use a longer "
       "`duration_s`."},
      {"floor-paid", "floor: {count#payment} in blocks, at least {wanted} required",
       "Use a longer load (`duration_s`, --duration) or a higher `rate_per_s`."},

      // ---- the chain
      {"exported-block-damaged", "block {height} is damaged: {detail}"},
      {"exported-block-unlinked", "block {height} does not follow the one before it"},
      {"exported-chain-short", "the blocks do not reach the tip, block {height}"},
      {"transactions-unmined",
       "{count#transaction} still waited for a block at the end, including {txid}, so a second "
       "payment cannot be ruled out",
       "Check that blocks are being mined and that the transaction's fee is high enough."},
      {"hold-missing",
       "blocks were not held from fault {fault} until {hold_blocks_s} s after its recovery"},
      {"mined-during-hold",
       "the chain grew by {count#block} during a hold: another program mines on this node",
       "Stop the other miner, or set chain.hold_blocks_s to 0."},
      {"watch-too-short",
       "the run watched for {watched_ms} ms after the last recovery, but a payment may take "
       "{paid_within_ms} ms (paid_within_s)",
       "Run the experiment again and let it finish."},

      // ---- a chain that a driver reads
      {"chain-read-by-driver", "the chain {network} was read by the driver {driver}"},
      {"chain-driver-unidentified", "a file that the chain driver runs has no hash",
       "Start the driver as a program or a script whose file can be read, and do not change that "
       "file during the run."},
      {"transaction-listed-twice", "the chain driver lists transaction {txid} twice",
       "Fix the chain driver."},
      {"order-balance-differs",
       "the chain driver contradicts itself: the balance of {count#order} is missing or is not the "
       "sum of its transfers, including that of {address}",
       "The driver must list every transfer, also those that a contract makes."},
      {"wallet-balance-differs",
       "the listed transfers and fees do not explain the balance of {count#account} of the wallet, "
       "including {address}",
       "Do not set a balance during a run. The driver must list every transfer, also those that a "
       "contract makes."},
      {"broadcast-not-listed",
       "a tap saw the node accept {count#transaction} that the chain driver never listed, "
       "including {txid}",
       "Check that the service and the driver use the same node. If the service replaced the "
       "transaction at once, run the experiment again."},
      {"transfer-to-stranger",
       "{txid} pays {amount} {unit} from the wallet to {to}, which is not an order in that asset, "
       "the wallet's own or a declared destination",
       "Find what made this transfer. If it is intended, add its recipient to "
       "wallet.destinations."},
      {"transfers-unexplained",
       "accounts that paid orders also made {count#transfer} to unknown addresses. The first is in "
       "{txid}, to {to}",
       "List the wallet's accounts under wallet.addresses, and other intended recipients in "
       "wallet.destinations. If the wallet also pays others, set wallet.shared."},
      {"listed-fee-above-bound", "{txid} pays a fee of {fee} {unit}, and {most} {unit} are allowed",
       "Limit the fee before you sign, also in a recovery, or raise payment.max_fee."},
      {"listed-fee-unexplained",
       "{count#transaction} of the service paid over ten times its highest fee before the first "
       "fault. The first is {txid}",
       "Set payment.max_fee to the highest fee that you intend."},
      {"transfers-not-checked",
       "other transfers were not checked: the file does not name a wallet that pays only orders",
       "List the wallet's accounts under payment.wallet.addresses."},
      {"listed-fees-not-checked", "fees were not checked against a bound", "Set payment.max_fee."},
      {"signatures-not-listed",
       "a chain driver lists no signatures, so their nonces were not compared"},
      // ---- faults
      {"no-fault-injected", "no fault was injected",
       "Add a fault under `faults` in the experiment file."},
      {"fault-did-not-happen", "{signal} to {victim} at {point} did not happen: {causes}"},
      {"reason-recorded", "{why}"},
      {"reason-not-recorded", "no reason is recorded"},

      // ---- nonces
      {"transaction-nonce-reused",
       "input {input} and input {first_input} ({first}) have different signatures with the same "
       "nonce {nonce}. Under one key, or related keys, that reveals the private key",
       "Replace the wallet's keys. Never restore nonces or the state of a random generator from "
       "disk; derive each nonce from the key and the message (RFC 6979, BIP 340)."},
      {"schnorr-nonces-not-observable",
       "no nonce repeats, but some signatures are Schnorr. If FROST or MuSig2 made them, a "
       "member's "
       "nonce reuse is not observable"},
      {"transactions-unread",
       "the nonces of {count#broadcast} at a tap were not compared: too large or malformed",
       "Look up those requests in `state/taps.ndjson` and in the service's log."},

      // ---- what was not tested
      {"change-not-checked",
       "change was not checked: without a wallet of its own, an output to a stranger can look like "
       "change",
       "Name the wallet under payment.wallet."},
      {"fees-not-checked", "fees were not checked against a bound", "Set payment.max_fee_sat."},
      {"no-deadline", "the time that a payment took was not checked",
       "Set a deadline for payments in the experiment file: `payment: {paid_within_s: 30}`."},
      {"paid-orders-forgotten",
       "`status` no longer knew {count#order} that it had reported as paid, such as {order}"},
      {"times-not-recorded", "these records do not say when each order was paid"},
      {"retries-not-observed",
       "later retries were not observed: without `status` the run cannot tell whether the service "
       "still has open orders",
       "Add `status` under `payment`."},
      {"blocks-not-held",
       "blocks were not held around faults, so recovery with unconfirmed transactions was not "
       "tested",
       "Set chain.hold_blocks_s above 0."},
      {"readiness-unproven",
       "the recovery of {parts} is unproven: an open port or a running process does not show that "
       "a part works",
       "Give the part `ready: {http: URL}` or `ready: {command: [...]}`."},
      {"sender-not-recorded",
       "these records do not say which part sent the message that triggered a fault"},
  };
  return kTable;
}

}  // namespace roulette::chaos::workload::payments
