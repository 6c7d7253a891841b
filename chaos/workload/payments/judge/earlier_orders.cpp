// See earlier_orders.h.
#include "chaos/workload/payments/judge/earlier_orders.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "chaos/judge/claim_rule.h"
#include "chaos/workload/payments/judge/system_records.h"

namespace roulette::chaos::workload::payments {
namespace {

// The ids of the orders whose clients were told that no payment would come.
std::set<std::string> declined_orders(const Payments& payments) {
  std::set<std::string> out;
  for (const Attempt& attempt : payments.attempts) {
    if (attempt.outcome == AttemptOutcome::Refused) out.insert(attempt.order);
  }
  for (const Attempt& attempt : payments.attempts) {
    if (attempt.outcome != AttemptOutcome::Refused && attempt.outcome != AttemptOutcome::NotSent)
      out.erase(attempt.order);
  }
  for (const StatusAnswer& answer : payments.statuses) {
    if (answer.reported == PaymentStatus::Failed) out.insert(answer.order);
  }
  return out;
}

class PaymentSeries {
 public:
  std::vector<judge::Finding> take(const std::string& run, const Payments& payments) {
    if (!payments.defects.empty()) return {};
    if (tip_ && !continues_chain(*tip_, payments.chain.start)) book_ = {};
    tip_ = payments.chain.tip;
    const std::set<std::string> declined = declined_orders(payments);
    for (const Order& order : payments.orders)
      book_.add({run, order.id, order.address, declined.contains(order.id) ? 0 : order.amount});
    return book_.pay(run, payments.chain, payees_of(read_chain(payments.chain).all));
  }

 private:
  OrderBook book_;
  std::optional<ChainPoint> tip_;
};

// By the earlier orders that the run has copied into its records.
std::optional<judge::Claim> earlier_orders_settled(const PaymentFacts& facts) {
  const std::optional<NodeFacts>& node = facts.payments.node;
  if (!facts.payments.defects.empty() || facts.mined.defect || !node ||
      (node->earlier_compared == 0 && node->earlier.empty()))
    return std::nullopt;
  judge::Claim out = judge::Claim::shown({}, node->earlier_compared);
  OrderBook book;
  for (const EarlierOrder& order : node->earlier) book.add(order);
  if (!node->earlier.empty())
    out.violations = book.pay("", facts.payments.chain, payees_of(facts.mined.all));
  return out;
}

constexpr judge::Wording kEarlierWording[] = {
    {"earlier-order-paid",
     "{txid} pays [{sat} sat][{amount} {unit}] to {address} for order {earlier_order} of the "
     "earlier run {run}, "
     "which was owed [{owed_sat} sat][{owed} {unit}]",
     "Find what takes up settled orders again, such as a recovery scan or a retry job. To repeat "
     "this, run the experiment several times with the same `--series FOLDER`."},
};

}  // namespace

std::vector<Payee> payees_of(const std::vector<ChainTransaction>& transactions) {
  std::vector<Payee> out;
  for (const ChainTransaction& tx : transactions) {
    for (const auto& [address, sum] : paid_by(tx.transfers)) out.push_back({tx.txid, address, sum});
  }
  return out;
}

bool continues_chain(const ChainPoint& earlier_tip, const ChainPoint& start) {
  return start.height > earlier_tip.height || start.hash == earlier_tip.hash;
}

void OrderBook::add(EarlierOrder order) {
  const std::string address = order.address;
  orders_.insert_or_assign(address, std::move(order));
}

std::vector<judge::Finding> OrderBook::pay(const std::string& run, const RecordedChain& chain,
                                           const std::vector<Payee>& payees) {
  std::vector<judge::Finding> out;
  for (const Payee& payee : payees) {
    const auto found = orders_.find(payee.address);
    if (found == orders_.end()) continue;
    EarlierOrder& order = found->second;
    if (std::ranges::find(order.txids, payee.txid) != order.txids.end()) continue;
    if (order.run != run && payee.amount > order.owed) {
      out.push_back(judge::Finding("earlier-order-paid", {{"txid", payee.txid},
                                                          {"address", payee.address},
                                                          {"earlier_order", order.id},
                                                          {"run", order.run}}));
      chain.add_amount(out.back(), "sat", "amount", payee.amount);
      chain.add_amount(out.back(), "owed_sat", "owed", order.owed);
    }
    order.txids.push_back(payee.txid);
    order.owed = order.owed > payee.amount ? order.owed - payee.amount : 0;
  }
  return out;
}

void register_series_claims(experiment::Registry& registry) {
  judge::add_claim_rule<PaymentFacts>(registry, "earlier-orders-settled", {earlier_orders_settled},
                                      kEarlierWording);
}

judge::SeriesCheck payment_series() {
  return [series = std::make_shared<PaymentSeries>()](const std::string& run,
                                                      const judge::RunRecords& records) {
    return series->take(run, dynamic_cast<const SystemHistory&>(records).payments);
  };
}

}  // namespace roulette::chaos::workload::payments
