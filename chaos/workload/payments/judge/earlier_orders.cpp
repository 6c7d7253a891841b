// See earlier_orders.h.
#include "chaos/workload/payments/judge/earlier_orders.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "chaos/workload/payments/judge/system_records.h"
#include "common/bitcoin/chain_facts.h"
#include "common/bitcoin/order_address.h"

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
    return book_.pay(run, payments.chain);
  }

 private:
  OrderBook book_;
  std::optional<ChainPoint> tip_;
};

}  // namespace

std::vector<Payee> payees_of(const ListedBlock& block) {
  std::vector<Payee> out;
  for (const ListedTransaction& tx : block.transactions) {
    for (const auto& [address, sum] : paid_by(tx.transfers)) out.push_back({tx.txid, address, sum});
  }
  return out;
}

Result<std::vector<Payee>> payees_of_raw_block(const Bytes& raw) {
  const Result<bitcoin::Block> block = bitcoin::parse_block(raw);
  if (!block) return block.error();
  std::vector<Payee> out;
  for (std::size_t i = 1; i < block->txids.size(); ++i) {
    std::map<std::string, std::int64_t> sums;
    for (const bitcoin::TxOut& output : block->transactions[i].outputs) {
      if (const Result<std::string> address = bitcoin::order_address(output.script))
        sums[*address] += output.amount_sat;
    }
    for (const auto& [address, sat] : sums)
      out.push_back({bitcoin::txid_to_hex(block->txids[i]), address, sat});
  }
  return out;
}

std::vector<Payee> payees_of(const RecordedChain& chain) {
  std::vector<Payee> out;
  const auto add = [&out](const std::vector<Payee>& more) {
    out.insert(out.end(), more.begin(), more.end());
  };
  if (chain.listing) {
    for (const ListedBlock& block : chain.listing->blocks) add(payees_of(block));
    return out;
  }
  for (const Bytes& raw : chain.blocks) {
    if (const Result<std::vector<Payee>> paid = payees_of_raw_block(raw)) add(*paid);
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

std::vector<judge::Finding> OrderBook::pay(const std::string& run, const RecordedChain& chain) {
  return pay(run, chain, payees_of(chain));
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

judge::Claim earlier_orders_claim(const Payments& payments) {
  const NodeFacts& node = payments.node.value();
  judge::Claim out = judge::Claim::shown("earlier-orders-settled", node.earlier_compared);
  if (node.earlier.empty()) return out;
  OrderBook book;
  for (const EarlierOrder& order : node.earlier) book.add(order);
  for (judge::Finding& paid : book.pay("", payments.chain))
    out.add(judge::Claim::violated(out.id, std::move(paid)));
  return out;
}

judge::SeriesCheck payment_series() {
  return [series = std::make_shared<PaymentSeries>()](const std::string& run,
                                                      const judge::RunRecords& records) {
    return series->take(run, dynamic_cast<const SystemHistory&>(records).payments);
  };
}

}  // namespace roulette::chaos::workload::payments
