// Scenarios of what a payout service did, order by order, for the tests of the judge's accounts.
//
// Invariant: its blocks are real, and the node saw each transaction at the time that the test
// gives. Times are milliseconds. `paid_within_s` is 3, and the run ends at 100 s.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "chaos/judge/run_records.h"
#include "common/bitcoin/address.h"
#include "tests/unit/payment_claims.h"
#include "tests/unit/system_chain.h"

namespace roulette::chaos::workload::payments::story {

inline constexpr std::int64_t kMs = 1000, kOrderSat = 20'000, kUsualFeeSat = 200;

struct Story {
  Payments payments;
  Terms terms;
  roulette::test::TestChain blocks;

  Story() {
    payments.node.emplace();
    payments.end_us = 100'000 * kMs;
    terms.paid_within_us = 3'000 * kMs;
  }

  Order ask(std::int64_t at_ms, AttemptOutcome outcome = AttemptOutcome::Accepted,
            const std::string& endpoint = "service") {
    const std::size_t number = payments.orders.size();
    payments.orders.push_back(
        {"order-" + std::to_string(number), roulette::test::test_address(number), kOrderSat});
    payments.attempts.push_back(
        {payments.orders.back().id, outcome, at_ms * kMs, (at_ms + 10) * kMs, "", endpoint});
    return payments.orders.back();
  }

  void tell(const Order& order, PaymentStatus status, std::int64_t at_ms) {
    payments.statuses.push_back({order.id, status, at_ms * kMs});
  }

  // The node had it within 100 ms before that time. Returns its facts, for the test to change.
  TransactionFacts& mine(const bitcoin::Transaction& tx, std::int64_t at_ms,
                         std::int64_t fee_sat = kUsualFeeSat) {
    blocks.mine({tx});
    for (const Order& order : payments.orders) {
      for (const bitcoin::TxOut& output : tx.outputs) {
        if (output.script == *bitcoin::script_from_address(order.address))
          payments.node->arrivals.insert({order.id, {(at_ms - 100) * kMs, at_ms * kMs}});
      }
    }
    TransactionFacts& facts = payments.node->transactions[bitcoin::txid_to_hex(bitcoin::txid(tx))];
    facts = {at_ms * kMs, *bitcoin::total_amount(tx.outputs) + fee_sat};
    return facts;
  }

  TransactionFacts& pay(const Order& order, std::int64_t at_ms) {
    return mine(blocks.pay({order}), at_ms);
  }

  // One order in each second from the first to the last.
  void pay_each(std::int64_t from_s, std::int64_t to_s) {
    for (std::int64_t second = from_s; second <= to_s; ++second)
      pay(ask(second * 1000), second * 1000 + 200);
  }
  void refuse_each(std::int64_t from_s, std::int64_t to_s) {
    for (std::int64_t second = from_s; second <= to_s; ++second)
      ask(second * 1000, AttemptOutcome::Refused);
  }

  void crash(std::int64_t gone_ms, std::int64_t back_ms) {
    payments.faults.push_back({std::nullopt, gone_ms * kMs});
    payments.absences.push_back({"payout", gone_ms * kMs, back_ms * kMs, {}, {}});
  }

  void stall(std::int64_t from_ms, std::int64_t to_ms) {
    judge::Events events;
    events.stalls = {{"cpu", from_ms * kMs, to_ms * kMs, (to_ms - from_ms) * kMs}};
    payments.deadlines = judge::Deadlines(events);
  }

  void hold_blocks(std::int64_t from_ms, std::int64_t until_ms) {
    payments.chain.holds.push_back({from_ms * kMs, until_ms * kMs, 0, 0});
  }

  const Payments& recorded() {
    std::vector<MiningHold> holds = std::move(payments.chain.holds);
    payments.chain = blocks.chain();
    payments.chain.holds = std::move(holds);
    return payments;
  }
  Judgement judged() { return judge_payments(recorded(), terms); }
};

}  // namespace roulette::chaos::workload::payments::story
