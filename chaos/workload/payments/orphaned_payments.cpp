// See orphaned_payments.h.
#include "chaos/workload/payments/orphaned_payments.h"

#include <algorithm>
#include <utility>

#include "common/base/assert.h"

namespace roulette::chaos::workload::payments {

void OrphanedPayments::withhold(const std::string& txid, std::vector<ExpectedPayment> orders) {
  node_.withhold(txid);
  const std::lock_guard lock(mutex_);
  withheld_[txid] = std::move(orders);
}

// One that the node has again needs no release.
Txids OrphanedPayments::release(const Txids& mempool) {
  const std::lock_guard lock(mutex_);
  const auto is_owed = [this](const ExpectedPayment& one) {
    return !declined_.contains(one.order) && node_.offered(one.script) < one.least &&
           !node_.has_blocked_payment(one.script);
  };
  Txids out;
  std::erase_if(withheld_, [&](const auto& payment) {
    const auto& [txid, orders] = payment;
    if (mempool.contains(txid) || node_.in_block(txid)) return true;
    if (std::ranges::all_of(orders, is_owed)) return false;
    out.insert(txid);
    return true;
  });
  return out;
}

void OrphanedPayments::give_back(Txids& mempool) {
  if (const Txids released = release(mempool); !released.empty()) {
    const Status marked = node_.mark_dropped(released);
    ROULETTE_ASSERT(marked.ok());
  }
  node_.give_back(mempool);
}

void OrphanedPayments::decline(const std::string& order) {
  const std::lock_guard lock(mutex_);
  declined_.insert(order);
}

std::set<std::string> OrphanedPayments::withheld_orders() const {
  const std::lock_guard lock(mutex_);
  std::set<std::string> out;
  for (const auto& [txid, orders] : withheld_) {
    for (const ExpectedPayment& one : orders) out.insert(one.order);
  }
  return out;
}

}  // namespace roulette::chaos::workload::payments
