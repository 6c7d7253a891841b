// When the node first had each transaction, and so the payment of each order.
//
// Invariant: the true time lies within each Sighting, however seldom the node was asked. It has no
// clock, and asks nobody.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/workload/payments/judge/payment_records.h"
#include "common/bitcoin/transaction.h"

namespace roulette::chaos::workload::payments {

class Sightings {
 public:
  // The node listed its mempool at some time from `asked_us` to `answered_us`.
  void listed(const std::set<std::string>& mempool, std::int64_t asked_us,
              std::int64_t answered_us);
  // The run has the bytes of a transaction, from the mempool or a block.
  void fetched(const std::string& txid, const bitcoin::Transaction& transaction,
               std::int64_t now_us);
  // Likewise, with what it pays to each script. A sum of 0 takes back what it seemed to pay.
  void fetched(const std::string& txid, const std::map<Bytes, Amount>& sums, std::int64_t now_us);
  // The run took it from the node and withholds it. It counts again from when the node next has it.
  void forget(const std::string& txid);

  // When transactions that pay at least so much to the script had reached the node. One that was
  // replaced counts, so a fee bump does not make a payment late.
  [[nodiscard]] std::optional<Sighting> payment_of(const Bytes& script, const Amount& least) const;
  // The times in which the node had none of the transactions that pay the script, between two of
  // them. They end with the first one that `is_mined`: any other has left the node for good.
  [[nodiscard]] std::vector<Lapse> lapses_of(
      const Bytes& script, const std::function<bool(const std::string& txid)>& is_mined) const;
  // Also of one that was forgotten since.
  [[nodiscard]] std::optional<std::int64_t> first_seen_us(const std::string& txid) const;

 private:
  struct PayingTransaction {
    Sighting sighting;
    std::string txid;
    Amount amount = {};
  };

  void see(const std::string& txid, std::int64_t now_us);
  // In the order in which they were seen.
  [[nodiscard]] std::vector<PayingTransaction> paying(const Bytes& script) const;

  std::int64_t listed_us_ = 0;  // the node then had nothing that was seen later
  std::map<std::string, std::int64_t> first_seen_us_;
  std::map<std::string, Sighting> current_;
  std::set<std::string> present_;                // in the last listing, or fetched since
  std::map<std::string, std::int64_t> gone_us_;  // of the others: the listing that first lacked it
  std::map<Bytes, std::map<std::string, Amount>> paid_;  // by script and txid
};

}  // namespace roulette::chaos::workload::payments
