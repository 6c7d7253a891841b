// See payment_messages.h.
#include "chaos/workload/payments/payment_messages.h"

#include <algorithm>

#include "common/bitcoin/address.h"

namespace roulette::system {
namespace {

constexpr Duration kTransactionLimit = seconds(2);

}  // namespace

void PaymentMessages::delivered(const std::string& txid) {
  if (!txid.empty()) delivered_.insert(txid);
}

bool PaymentMessages::is_worth_a_fault(const std::string& txid, const std::vector<Order>& orders,
                                       RegtestChain& chain, bool must_be_unconfirmed,
                                       const std::function<void()>& meanwhile) const {
  if (txid.empty()) return true;
  if (delivered_.contains(txid) || (must_be_unconfirmed && chain.in_block(txid))) return false;
  const std::vector<Bytes> scripts = chain.scripts_paid_by(txid, kTransactionLimit, meanwhile);
  // The node does not have it yet where the tap stands before a signer or a queue.
  if (scripts.empty()) return true;
  return std::any_of(orders.rbegin(), orders.rend(), [&](const Order& order) {
    const Result<Bytes> script = bitcoin::script_from_address(order.address);
    return script && std::ranges::find(scripts, *script) != scripts.end();
  });
}

}  // namespace roulette::system
