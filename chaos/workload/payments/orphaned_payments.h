// The payments that an `orphan` fault took from the node. The run withholds each one while the
// service still owes its orders, so that a service which only waits fails.
//
// Invariant: a transaction that was public can still be mined. So it is given back once one of its
// orders is paid without it, or was declined.
#pragma once

#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "chaos/workload/payments/chain_node.h"

namespace roulette::chaos::workload::payments {

struct ExpectedPayment {
  std::string order;
  Bytes script;
  Amount least = {};
};

class OrphanedPayments {
 public:
  explicit OrphanedPayments(ChainNode& node) : node_(node) {}

  // ---- the chain's thread ----
  // ChainNode::mark_dropped() must have accepted it.
  void withhold(const std::string& txid, std::vector<ExpectedPayment> orders);
  // ChainNode::give_back(), which then includes those that are no longer owed.
  void give_back(Txids& mempool);

  // ---- any thread ----
  // The service has refused the order, or reported it as failed.
  void decline(const std::string& order);
  [[nodiscard]] std::set<std::string> withheld_orders() const;

 private:
  [[nodiscard]] Txids release(const Txids& mempool);

  ChainNode& node_;
  mutable std::mutex mutex_;
  std::map<std::string, std::vector<ExpectedPayment>> withheld_;  // by txid
  std::set<std::string> declined_;
};

}  // namespace roulette::chaos::workload::payments
