// Which transactions are the service's, and which of their transfers have no known purpose. See
// payment_facts.h.
//
// On Bitcoin the node says whose coins they are. On a listed chain the accounts show it: the wallet
// is the named one, or else each account that has paid an order.
#include <algorithm>
#include <set>
#include <string_view>

#include "chaos/workload/payments/judge/payment_facts.h"

namespace roulette::chaos::workload::payments {
namespace {

class SpendFinder {
 public:
  SpendFinder(const Payments& payments, WalletUse use) : payments_(payments), use_(use) {
    for (const Order& order : payments.orders) ordered_.insert(order.address);
    if (!payments.node) return;
    for (const EarlierOrder& order : payments.node->earlier) earlier_.insert(order.address);
    // In a later run of a series, what precedes the first order follows the faults of other runs.
    if (payments.node->earlier_compared > 0 && !payments.attempts.empty())
      baseline_us_ = std::ranges::min_element(payments.attempts, {}, &Attempt::sent_us)->sent_us;
  }

  std::vector<Spend> find(const std::vector<ChainTransaction>& all) {
    const std::optional<ChainListing>& listing = payments_.chain.listing;
    if (listing) find_accounts(all, listing->driver.chain);
    std::vector<Spend> out;
    for (const ChainTransaction& tx : all) {
      const TransactionFacts facts = facts_of(tx);
      Spend spend{.tx = &tx, .in_baseline = is_in_baseline(facts, tx.height)};
      for (const ListedTransfer& transfer : tx.transfers) {
        spend.pays_order = spend.pays_order || is_payment(transfer);
        spend.pays_any_order = spend.pays_any_order || pays_any_order(transfer);
      }
      if (listing ? take_listed(spend, listing->driver.chain) : take_bitcoin(spend, facts))
        out.push_back(std::move(spend));
    }
    return out;
  }

 private:
  [[nodiscard]] bool is_payment(const ListedTransfer& transfer) const {
    return transfer.can_pay() && ordered_.contains(transfer.to);
  }

  [[nodiscard]] bool pays_any_order(const ListedTransfer& transfer) const {
    return is_payment(transfer) || (transfer.can_pay() && earlier_.contains(transfer.to));
  }

  [[nodiscard]] TransactionFacts facts_of(const ChainTransaction& tx) const {
    if (!payments_.node) return {};
    const auto found = payments_.node->transactions.find(tx.txid);
    return found == payments_.node->transactions.end() ? TransactionFacts() : found->second;
  }

  // In records of earlier releases only the first hold shows which blocks came before the fault.
  [[nodiscard]] bool is_in_baseline(const TransactionFacts& facts, std::int64_t height) const {
    if (facts.seen_us < baseline_us_) return false;
    if (!fault_us_) return true;
    if (payments_.node) return facts.seen_us < *fault_us_;
    return payments_.chain.holds.empty() || height <= payments_.chain.holds.front().from_height;
  }

  void find_accounts(const std::vector<ChainTransaction>& all, const ChainDescription& chain) {
    if (use_ == WalletUse::Named) return accounts_.insert(chain.wallet.begin(), chain.wallet.end());
    for (const ChainTransaction& tx : all) {
      for (const ListedTransfer& transfer : tx.transfers) {
        if (is_payment(transfer)) accounts_.insert({transfer.from, tx.payer});
      }
    }
  }

  bool take_listed(Spend& spend, const ChainDescription& chain) const {
    const ChainTransaction& tx = *spend.tx;
    for (std::uint32_t i = 0; i < tx.transfers.size(); ++i) {
      const ListedTransfer& transfer = tx.transfers[i];
      if (!accounts_.contains(transfer.from)) {
        spend.pays_from_outside = spend.pays_from_outside || is_payment(transfer);
        continue;
      }
      spend.from_wallet = true;
      if (transfer.amount > 0 && !accounts_.contains(transfer.to) && !pays_any_order(transfer) &&
          std::ranges::count(chain.destinations, transfer.to) == 0)
        spend.others.push_back(i);
    }
    spend.pays_fee =
        spend.pays_order || (use_ != WalletUse::Shared && accounts_.contains(tx.payer));
    if (spend.pays_fee) spend.fee = tx.fee;
    return spend.pays_fee || spend.from_wallet;
  }

  // A transaction that only spends what may be change can be somebody else's.
  bool take_bitcoin(Spend& spend, const TransactionFacts& facts) {
    const ChainTransaction& tx = *spend.tx;
    const auto is_change = [this](const std::string& coin) { return change_.contains(coin); };
    if (!spend.pays_order && !facts.from_wallet && std::ranges::none_of(tx.spends, is_change))
      return false;
    Amount sum;
    for (std::uint32_t i = 0; i < tx.transfers.size(); ++i) {
      const ListedTransfer& output = tx.transfers[i];
      sum += output.amount;
      if (output.amount == 0 || pays_any_order(output) || std::ranges::count(facts.own, i) > 0 ||
          std::ranges::count(facts.declared, i) > 0)
        continue;
      spend.others.push_back(i);
      if (!facts.from_wallet) change_.insert(tx.txid + ":" + std::to_string(i));
    }
    if (facts.spent_sat && sum <= *facts.spent_sat) spend.fee = Amount(*facts.spent_sat) - sum;
    spend.from_wallet = facts.from_wallet;
    spend.pays_from_outside = spend.pays_order && !spend.from_wallet && spend.fee;
    spend.pays_fee = spend.pays_order || (spend.from_wallet && use_ == WalletUse::Named);
    return true;
  }

  const Payments& payments_;
  WalletUse use_;
  std::optional<std::int64_t> fault_us_ = first_fault_us(payments_);
  std::int64_t baseline_us_ = 0;
  std::set<std::string_view> ordered_, earlier_;  // by this run, and by earlier ones
  std::set<std::string_view> accounts_;           // of the wallet on a listed chain
  std::set<std::string> change_;                  // perhaps: no wallet says whose these outputs are
};

}  // namespace

std::vector<Spend> spends_of(const Payments& payments, const MinedTransactions& mined,
                             WalletUse wallet) {
  return SpendFinder(payments, wallet).find(mined.all);
}

}  // namespace roulette::chaos::workload::payments
