// Templates for the findings about a user's own system. See wording.h.
#include "chaos/judge/wording.h"

namespace roulette::check {

std::span<const Wording> system_wording() {
  static constexpr Wording kTable[] = {
      // ---- violations
      {"paid-twice",
       "paid-twice: order {order}, {asked_sat} sat to {address}, was paid {times} times: {causes}",
       "Store the signed transaction under the order's id before you broadcast it, and look that "
       "id up before you pay. A retry then gets the same transaction."},
      {"lost",
       "lost: order {order}, {asked_sat} sat to {address}, was reported as {promise}, and nothing "
       "arrived",
       "Accept an order only after it is stored, and after each start continue every stored order "
       "that is not in a block yet."},
      {"refused-and-paid",
       "refused-and-paid: order {order}, {asked_sat} sat to {address}, was refused and paid: "
       "{causes}",
       "Refuse only an order that can never be paid. While a transaction may be under way, answer "
       "with a 5xx status, so that the client retries."},
      {"paid-but-told-failed",
       "paid-but-told-failed: order {order}, {asked_sat} sat to {address}, was paid, and its "
       "status said failed: {causes}",
       "Report an order as failed only when its transaction can never reach a block, because the "
       "customer then pays it by other means. After an error, ask the node for the transaction "
       "first."},
      {"other-amount",
       "other-amount: order {order}, {asked_sat} sat to {address}, was paid {paid_sat} sat: "
       "{causes}",
       "Pay the amount that was ordered. If the fee is taken from it, set "
       "payment.fee_from_amount_sat."},
      {"not-back-in-time",
       "not-back-in-time: {part}[ was back after {back_ms} ms][ is not back after {away_ms} ms]"
       "[; its objective is {objective_ms} ms][; {stays_away}]",
       "Have it restarted at once (systemd: Restart=always; a container: --restart always), check "
       "in its log what its start waits for, or set a longer returns_within_ms."},
      {"output", "{sat} sat in {txid}:{vout} (block {height}, {block})"},

      // ---- orders
      {"no-order", "no payment was asked for"},
      {"order-address-invalid", "order {order}: {detail}"},
      {"order-recorded-twice", "order {order} is recorded twice"},
      {"order-shares-address", "order {order} shares its address, {address}, with another one"},
      {"order-too-small",
       "order {order}: of {asked_sat} sat, {fee_sat} may be kept back: one payment cannot be told "
       "from two"},
      {"order-not-recorded", "a {record} names order {order}, which is not recorded"},
      {"request-differs", "it asks for another payment than its order"},
      {"state-unknown", "no state of a payment"},
      {"paid-after-refusal",
       "order {order} was paid, and its client heard nothing but a refusal: if that status means "
       "that the payment exists already, take it out of `refused`"},
      {"paid-without-request", "order {order} was paid, and no request is recorded"},
      {"too-few-confirmations", "order {order} has {depth} of {wanted} confirmations"},
      {"refused-after-no-answer",
       "order {order} was refused after a request without an answer, and not paid: by that one it "
       "still may be"},
      {"never-answered",
       "order {order} was never answered and not paid: it still may be[; last error: {error}]",
       "add `status`, or the HTTP statuses that are missing in `accepted` and `refused`"},
      {"unpaid-without-deadline",
       "order {order} was accepted and not paid; without paid_within_s it still may be",
       "say in the file by when a payment must be in a block: payment: {paid_within_s: 30}"},
      {"unpaid-before-deadline",
       "order {order} was accepted and not paid, and the run ended {left_ms} ms before its time "
       "was over",
       "the run ended before the service had to pay: run it again and let it end"},
      {"orders-still-open",
       "orders that `status` reported as neither paid nor failed when the run ended: {count}, "
       "{order} among them. The service may still pay them, or pay them again",
       "raise payment.wait_for_open_s, or add the missing final state to `status.paid` or "
       "`status.failed`"},
      {"status-never-final",
       "status: it said neither paid nor failed of any of the {count} payments in blocks: are its "
       "url, headers and JSON pointers right?"},
      {"nothing-accepted",
       "the service accepted no request (`accepted` says what counts): {causes}"},
      {"answers-with-status", "HTTP {status}, {count} times[: \"{error}\"]"},
      {"no-answers", "no answer, {count} times[: {error}]"},
      {"nothing-paid", "no payment reached this chain",
       "check that the service pays on the node of chain.rpc and that its wallet has coins"},
      {"nothing-paid-after-fault",
       "payments asked for and made after the last fault: {count}, wanted {wanted}",
       "see in the service's log why it does not pay after the fault, or use a longer "
       "`duration_s`"},
      {"floor-paid", "floor: {count} payments in blocks, at least {wanted} wanted"},

      // ---- the chain
      {"exported-block-damaged", "block {height} is damaged: {detail}"},
      {"exported-block-unlinked", "block {height} does not follow the one before it"},
      {"exported-chain-short", "the blocks do not reach the tip, block {height}"},
      {"transactions-unmined",
       "{count} transactions still waited for a block at the end, {txid} among them: one may be a "
       "second payment"},
      {"hold-missing",
       "blocks were not held from fault {fault} until {hold_blocks_s} s after its recovery"},
      {"mined-during-hold",
       "the chain grew by {count} blocks during a hold: another program mines on this node",
       "stop the other miner, or set chain.hold_blocks_s to 0"},
      {"watch-too-short",
       "the run watched for {watched_ms} ms after the last recovery, and a payment may take "
       "{paid_within_ms} ms (paid_within_s)"},

      // ---- faults and parts
      {"no-fault-injected", "no fault was injected"},
      {"fault-did-not-happen", "{signal} to {victim} at {point} did not happen: {causes}"},
      {"reason-recorded", "{why}"},
      {"reason-not-recorded", "no reason is recorded"},
      {"point-never-occurred", "{point} never occurred[; these points did: {observed}]",
       "name one of the points that occurred, or point the service at the tap's `listen` address"},
      {"point-too-rare",
       "{point} occurred {count} times in the run; fault {fault} waited for "
       "occurrence {occurrence}, counted from its start",
       "use a longer `duration_s` or a smaller `occurrence`"},
      {"victim-not-paused", "its victim did not stand still and go on"},
      {"victim-not-gone", "its victim was not seen to be gone"},
      {"victim-gone-before", "its victim was gone before the signal was sent"},
      {"moment-not-logged", "the tool's log does not tell that it was {moment} at that time"},
      {"loss-not-recorded", "its tap has no record of the loss"},
      {"message-not-recorded", "no tap recorded the message that it was injected at"},
      {"hit-other-instance",
       "the message came from another instance of the same program[, {sender}], which was not hit",
       "write `target: sender`, or `other_instance: true` if this is intended"},
      {"sender-unknown", "it is not known whether the victim sent the message",
       "list every instance of the service under `parts`, and write `target: sender`"},
      {"part-not-back", "{part} has not come back, {away_ms} ms after it was gone"},
      {"return-not-shown",
       "{part} has no `http` or `command` readiness probe, and the service accepted no order "
       "within its objective of {objective_ms} ms[; the first one was accepted after "
       "{accepted_ms} ms]",
       "give the part `ready: {http: URL}` or `ready: {command: [...]}`"},

      // ---- the run
      {"run-not-ended", "events.ndjson ends before the run did"},
      {"schedule-not-recorded", "no record says which schedule was followed"},
      {"terms-differ", "{file} does not tell the terms of the experiment"},
      {"part-not-described", "{file} does not say which process {part} was"},
      {"tap-not-described", "{file} does not say where {tap} stood"},

      // ---- limits of a verdict
      {"retries-not-observed",
       "later retries were not observed: without `status` the run cannot tell whether the service "
       "still has open orders"},
      {"blocks-not-held",
       "blocks were not held around faults, so recovery with unconfirmed transactions was not "
       "tested"},
      {"readiness-unproven",
       "the return of {parts} is unproven: an open port or a running process does not show that a "
       "part works"},
      {"sender-not-recorded",
       "these records do not say which part sent the message at which a part was hit"},
  };
  return kTable;
}

}  // namespace roulette::check
