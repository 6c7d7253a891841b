// The registered payment claims over hand-made records, in the shapes that tests compare.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/workload/payments/judge/system_records.h"

namespace roulette::chaos::workload::payments {

enum class Ruling : std::uint8_t { Pass, Fail, Inconclusive };

// Of the claims about orders and parts.
struct Judgement {
  Ruling ruling = Ruling::Inconclusive;
  std::vector<judge::Finding> findings, doubts;
  std::uint64_t paid = 0, failed = 0;
  std::vector<OrderState> states;
};

inline Judgement judge_payments(const Payments& payments, const Terms& terms) {
  const PaymentFacts facts(payments, terms);
  Judgement out;
  for (const judge::RuleResult& result : judge::claims_about(facts)) {
    for (const judge::Finding& one : result.claim.violations) {
      if (timeline_title(one.code) != nullptr) out.findings.push_back(one);
    }
  }
  out.doubts = facts.doubts;
  out.paid = facts.confirmed;
  for (const OrderFacts& order : facts.orders) out.states.push_back(order.state);
  out.failed = static_cast<std::uint64_t>(std::ranges::count(out.states, OrderState::Failed));
  if (out.doubts.empty()) out.ruling = Ruling::Pass;
  if (!out.findings.empty()) out.ruling = Ruling::Fail;
  return out;
}

// One without an id, if the run does not make this claim.
inline judge::Claim payment_claim(const Payments& payments, const Terms& terms,
                                  const std::string& id) {
  for (const judge::RuleResult& result : judge::claims_about(PaymentFacts(payments, terms))) {
    if (result.claim.id == id) return result.claim;
  }
  return {};
}

struct CoinAccount {
  judge::Claim outputs, fees;
};

inline CoinAccount judge_coins(const Payments& payments, const Terms& terms) {
  return {payment_claim(payments, terms, "outputs-accounted"),
          payment_claim(payments, terms, "fees-bounded")};
}

}  // namespace roulette::chaos::workload::payments
