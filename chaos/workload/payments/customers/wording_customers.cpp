// Templates for the findings about customers' balances. See wording.h.
#include "chaos/judge/wording.h"

namespace roulette::chaos::workload::payments {

std::span<const judge::Wording> customer_wording() {
  static constexpr judge::Wording kTable[] = {
      // ---- violations
      {"balance-too-high",
       "balance-too-high: the balance of {customer} went from {opening} to {closing} with "
       "{count#payment} on the chain, so {difference} were refunded or never debited[, which fits "
       "order {order}]",
       "Refund an order only when its transaction can never reach a block. After a timeout, keep "
       "the debit and ask the node. If the debit only comes late, raise "
       "customers.settles_within_s."},
      {"balance-too-low",
       "balance-too-low: the balance of {customer} went from {opening} to {closing} with "
       "{count#payment} on the chain, so {difference} too much were debited[, which fits order "
       "{order}]",
       "Debit an order in the transaction that stores its id, and refund it when it fails. If "
       "customers pay a fee, set customers.fee."},
      {"balance-high-meanwhile",
       "balance-high-meanwhile: {customer} began with {opening}, and could spend {balance} after "
       "payments for {spent}, of which the last is order {order}",
       "Keep the debit while a transaction may reach a block: a customer can withdraw a refund "
       "before it is corrected."},
      {"funds-still-held",
       "funds-still-held: {held} of the funds of {customer} are held, although each order has "
       "ended",
       "Release a hold in the transaction that ends its order."},
      {"balance-changed-later",
       "the balance of {customer} changed from {left} to {opening} after the earlier run in which "
       "its orders had ended",
       "Check what the service does to old orders when it starts. Let nothing else use the "
       "customers under `ids`."},
      {"overdrawn",
       "overdrawn: {customer} had {funds}, and was paid orders for {spent}; the last is order "
       "{order}",
       "Check and debit the balance in one transaction that locks it, or with one conditional "
       "update."},
      // ---- doubts
      {"balance-not-asked", "the run ended before it asked for the balance of {customer}",
       "Run the experiment again, and let it end by itself."},
      {"balance-unreadable", "the balance of {customer} could not be read: {why}",
       "Check customers.balance, and the service's log."},
      {"balance-order-open",
       "the balance of {customer} cannot be compared, because order {order} is neither paid once "
       "nor declined",
       "Find out in the log of your service why it left that order open."},
      {"balance-read-early",
       "the balance of {customer} was read less than settles_within_s after its last order ended",
       "Run the experiment again, and let it end by itself."},
      {"balance-began-unsettled", "{causes}; orders of an earlier run were still open",
       "Let those orders end and run again, or use customers.create."},
      {"balance-while-stalled", "{causes}; the machine stalled while the balance could settle",
       "Run again on a machine that is less busy."},
      {"balance-fees-too-wide",
       "the fees of {customer} may differ by more than one of its orders, so a missing or second "
       "debit would not show",
       "Lower customers.fee.up_to, raise the least amount, or use more customers."},
      {"overdraft-not-raced",
       "no customer had two simultaneous orders of which one was paid and the other declined",
       "List the service's answer to a lack of funds under `refused`, or under `status.failed`."},
      // ---- waivers
      {"overdraft-not-tried", "no customer asked for more than its balance",
       "Add the fault `overdraw`, which needs customers.create."},
  };
  return kTable;
}

}  // namespace roulette::chaos::workload::payments
