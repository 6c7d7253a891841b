// See broadcast_log.h.
#include "chaos/workload/payments/broadcast_log.h"

#include "common/bitcoin/transaction.h"

namespace roulette::chaos::workload::payments {

void BroadcastLog::note(const record::TapMessage& message) {
  for (const std::string& hex : message.transactions) {
    const Result<bitcoin::Transaction> transaction = bitcoin::parse_transaction_hex(hex);
    if (!transaction) continue;  // no node accepts it
    requests_[bitcoin::txid_to_hex(bitcoin::txid(*transaction))] +=
        message.never_arrived() ? -1 : 1;
  }
}

std::int64_t BroadcastLog::requests_with(const std::string& txid) const {
  const auto found = requests_.find(txid);
  return found == requests_.end() ? 0 : found->second;
}

}  // namespace roulette::chaos::workload::payments
