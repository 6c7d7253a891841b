// Templates for the findings about a payment run as a whole. Those of a claim stand beside it.
#include "chaos/judge/remedies.h"
#include "chaos/judge/wording.h"

namespace roulette::chaos::workload::payments {

std::span<const judge::Wording> system_wording() {
  static constexpr judge::Wording kTable[] = {
      // ---- orders
      {"no-order", "no payment was requested", judge::kMoreLoad},
      {"order-address-invalid", "order {order}: {detail}", judge::kAltered},
      {"order-recorded-twice", "order {order} is recorded twice", judge::kAltered},
      {"order-shares-address", "order {order} has the same address as another order: {address}",
       judge::kAltered},
      {"order-too-small",
       "order {order} is too small to distinguish one payment from two: up to [{fee_sat}][{fee}] "
       "of its "
       "[{asked_sat} sat][{asked} {unit}] may be deducted as a fee",
       "Use larger amounts, or a smaller payment.fee_from_amount_sat."},
      {"order-not-recorded", "a {record} names order {order}, which is not recorded",
       judge::kAltered},
      {"request-differs", "the request does not match its order", judge::kAltered},
      {"state-unknown", "not a valid payment state", judge::kAltered},
      {"too-few-confirmations", "order {order} has {depth} of {wanted} confirmations",
       "Check that blocks are being mined, or lower chain.confirmations."},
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
      {"exported-block-damaged", "block {height} is damaged: {detail}", judge::kAltered},
      {"exported-block-unlinked", "block {height} does not follow the one before it",
       judge::kAltered},
      {"exported-chain-short", "the blocks do not reach the tip, block {height}", judge::kAltered},
      {"transactions-unmined",
       "{count#transaction} still waited for a block at the end, including {txid}, so a second "
       "payment cannot be ruled out",
       "Check that blocks are being mined and that the transaction's fee is high enough."},
      {"hold-missing",
       "blocks were not held from fault {fault} until {hold_blocks_s} s after its recovery",
       "Check in the log of the node that it answered and that nothing else mined, and run the "
       "experiment again."},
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
      {"broadcast-not-listed",
       "a tap saw the node accept {count#transaction} that the chain driver never listed, "
       "including {txid}",
       "Check that the service and the driver use the same node. If the service replaced the "
       "transaction at once, run the experiment again."},
      // ---- faults
      {"no-fault-injected", "no fault was injected",
       "Add a fault under `faults` in the experiment file."},
      {"fault-did-not-happen", "{signal} to {victim} at {point} did not happen: {causes}",
       "Choose a point that the load reaches, or use a longer load."},
      {"reason-recorded", "{why}"},
      {"reason-not-recorded", "no reason is recorded"},

      // ---- what was not tested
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
       "these records do not say which part sent the message that triggered a fault",
       "An earlier release made these records. Run the experiment again."},
  };
  return kTable;
}

}  // namespace roulette::chaos::workload::payments
