// Decides whether the node's answer to a broadcast is worth a fault.
//
// Invariant: a fault at such an answer is meant for a payment of this run that the node has and the
// service has not heard of. A fault at any other would pass a service that it never tested.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "chaos/workload/payments/regtest_chain.h"

namespace roulette::system {

class PaymentMessages {
 public:
  // An answer with this transaction has reached the service.
  void delivered(const std::string& txid);
  // False for a transaction that the service has heard of, one that pays none of `orders`, and,
  // where `must_be_unconfirmed`, one that is in a block. True for a message without a txid. It may
  // wait two seconds for the node, and calls `meanwhile` ten times a second.
  [[nodiscard]] bool is_worth_a_fault(const std::string& txid, const std::vector<Order>& orders,
                                      RegtestChain& chain, bool must_be_unconfirmed,
                                      const std::function<void()>& meanwhile) const;

 private:
  std::set<std::string> delivered_;
};

}  // namespace roulette::system
