// See chain_fault_queue.h.
#include "chaos/workload/payments/chain_fault_queue.h"

#include <algorithm>
#include <string>
#include <utility>

#include "chaos/fault/injection.h"
#include "chaos/workload/payments/node_fault.h"

namespace roulette::chaos::workload::payments {
namespace {

using Stage = NodeFault::Stage;

constexpr Duration kTurnLook = milliseconds(10);
constexpr Duration kLeastSearch = seconds(15), kMostSearch = seconds(45);
constexpr Duration kConfirmSearch = seconds(3);  // a part is kept down meanwhile
constexpr Duration kSearchOrderSpacing = seconds(2);
// For a service that polls. The fault's length is the best guess of how often it does.
constexpr Duration kLeastTimeToSeeBlock = seconds(1), kMostTimeToSeeBlock = seconds(5);
constexpr Duration kTimeForOldBlocks = seconds(1);
constexpr Duration kTimeToBroadcast = milliseconds(200);  // for the orders that were just sent

}  // namespace

ChainFaultQueue::ChainFaultQueue(runtime::EventLoop& loop, MinedChain& chain,
                                 const PayoutPlan& plan, Duration least_search, View view)
    : loop_(loop),
      chain_(chain),
      view_(std::move(view)),
      fee_from_amount_(plan.payment.fee_from_amount),
      search_limit_(std::max(
          least_search,
          std::clamp(seconds(plan.payment.paid_within_s.value_or(0)), kLeastSearch, kMostSearch))) {
}

void ChainFaultQueue::inject(const ChainFault& fault, fault::Injection& run) {
  run.doubt("it was still waiting for a payment when the run ended");
  turns_.push_back({fault, &run});
  timer_.arm(loop_.now());
}

bool ChainFaultQueue::pauses_orders() const {
  if (turns_.empty() || !turns_.front().at_node) return false;
  const Stage stage = turns_.front().at_node->stage();
  return stage == Stage::Aimed || stage == Stage::Injecting;
}

void ChainFaultQueue::look() {
  if (turns_.empty()) return;
  const Instant now = loop_.now();
  timer_.arm(now + kTurnLook);
  Turn& turn = turns_.front();
  if (turn.run->run_is_ending && !turn.injected) return withdraw(turn);
  if (!turn.at_node) {
    turn.at_node = chain_.begin_fault(turn.fault);
    turn.began = now;
    turn.next_order = now + kSearchOrderSpacing;
  }
  for (const std::vector<Order>& asked = view_.asked(); turn.orders < asked.size(); ++turn.orders) {
    const Order& order = asked[turn.orders];
    turn.at_node->add_order(
        {order.id, chain_.script_of(order.address), order.amount - fee_from_amount_});
  }
  switch (turn.at_node->stage()) {
    case Stage::Searching:
      return search(turn);
    case Stage::Aimed:
      return begin_when_due(turn);
    case Stage::InEffect:
      turn.in_effect = turn.in_effect.value_or(now);
      if (now - *turn.in_effect >= turn.fault.length)
        turn.at_node->advance(Stage::InEffect, Stage::Ending);
      return;
    case Stage::Over:
      return end_turn();
    case Stage::Injecting:
    case Stage::Ending:
      return;
  }
}

// A fault that needs a new block waits for the end of an earlier fault's hold, unless a part is
// down: then it is meant for that recovery.
void ChainFaultQueue::search(Turn& turn) {
  const Instant now = loop_.now();
  const Duration waited = now - turn.began, unheld = waited - view_.held_since(turn.began);
  if (view_.is_disturbed() || waited >= kLeastSearch) turn.at_node->accept_old_blocks();
  if (!turn.at_node->changes_blocks() && now >= turn.next_order) {
    view_.allow_order();
    turn.next_order = now + kSearchOrderSpacing;
  }
  // Held blocks delay only a fault that needs one. The margin leaves time to try old blocks.
  const Duration spent = turn.at_node->changes_blocks() ? unheld : waited;
  const Duration limit = turn.fault.action == ChainAction::Confirm ? kConfirmSearch : search_limit_;
  if (spent < limit + kTimeForOldBlocks) return;
  if (!turn.at_node->advance(Stage::Searching, Stage::Over)) return;
  const std::string place = turn.at_node->changes_blocks() ? "the last blocks" : "the mempool";
  const std::string trouble = chain_.trouble();
  turn.run->give_up(
      "no payment of this run was in " + place + " within " + std::to_string(limit.us / 1'000'000) +
      " s" +
      (trouble.empty() ? " (if the load had ended, raise duration_s)" : " (" + trouble + ")"));
}

void ChainFaultQueue::begin_when_due(Turn& turn) {
  const Instant now = loop_.now();
  turn.aimed = turn.aimed.value_or(now);
  const Duration to_see_block =
      std::clamp(turn.fault.length, kLeastTimeToSeeBlock, kMostTimeToSeeBlock);
  const Duration wait = turn.at_node->changes_blocks() ? to_see_block : kTimeToBroadcast;
  if (now - *turn.aimed < wait && !view_.is_disturbed()) return;
  turn.run->doubt("");
  turn.injected = turn.run->take_effect();
  turn.at_node->advance(Stage::Aimed, turn.injected ? Stage::Injecting : Stage::Over);
}

// Until it is over, it would go on mining for its payment, or keep others from being mined.
void ChainFaultQueue::withdraw(Turn& turn) {
  if (turn.at_node && !turn.at_node->advance(Stage::Searching, Stage::Over))
    turn.at_node->advance(Stage::Aimed, Stage::Over);
  turn.run->over = true;
  end_turn();
}

void ChainFaultQueue::end_turn() {
  const Turn turn = std::move(turns_.front());
  turns_.pop_front();
  if (!turn.injected) return;
  turn.run->facts.seen = turn.at_node->seen();
  turn.run->finish();
}

}  // namespace roulette::chaos::workload::payments
