// What the orders of a series' earlier runs are still owed, and the payments that exceed it.
//
// Invariant: an order's address is used for nothing else. It is owed its amount less what it got,
// and nothing once it was refused or reported as failed, whatever the verdict of its run. A
// transaction counts once, even if two runs see it mined.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "chaos/experiment/registry.h"
#include "chaos/judge/run_judge.h"
#include "chaos/workload/payments/judge/payment_records.h"

namespace roulette::chaos::workload::payments {

// What one transaction pays to one address.
struct Payee {
  std::string txid, address;
  Amount amount = {};
};
[[nodiscard]] std::vector<Payee> payees_of(const std::vector<ChainTransaction>& transactions);

// Otherwise the chain was replaced between two runs, and what the old one paid is gone.
[[nodiscard]] bool continues_chain(const ChainPoint& earlier_tip, const ChainPoint& start);

class OrderBook {
 public:
  // Replaces an order with the same address.
  void add(EarlierOrder order);
  // Books the payments of a run. Returns a violation for each that exceeds what an order of another
  // run was owed.
  std::vector<judge::Finding> pay(const std::string& run, const RecordedChain& chain,
                                  const std::vector<Payee>& payees);
  [[nodiscard]] const std::map<std::string, EarlierOrder>& orders() const { return orders_; }

 private:
  std::map<std::string, EarlierOrder> orders_;  // by address
};

void register_series_claims(experiment::Registry& registry);

// For a verifier, which has the records of every run and so needs no copies.
[[nodiscard]] judge::SeriesCheck payment_series();

}  // namespace roulette::chaos::workload::payments
