// See listed_chain.h.
#include "chaos/workload/payments/judge/listed_chain.h"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "common/base/strings.h"
#include "common/bitcoin/transaction.h"

namespace roulette::chaos::workload::payments {
namespace {

using Accounts = std::set<std::string>;

constexpr std::size_t kShownHashDigits = 12;
constexpr std::int64_t kUnusualFeeFactor = 10;

std::optional<judge::Finding> link_defect(const RecordedChain& chain, const ChainListing& listing) {
  std::string last = bitcoin::txid_to_hex(chain.start.hash);
  std::int64_t height = chain.start.height;
  std::set<std::string> txids;
  for (const ListedBlock& block : listing.blocks) {
    if (block.height - 1 != height || block.parent != last)
      return judge::Finding("exported-block-unlinked", {{"height", block.height}});
    last = block.hash;
    height = block.height;
    for (const ListedTransaction& tx : block.transactions) {
      if (!txids.insert(tx.txid).second)
        return judge::Finding("transaction-listed-twice", {{"txid", tx.txid}});
    }
  }
  if (height == chain.tip.height && last == bitcoin::txid_to_hex(chain.tip.hash))
    return std::nullopt;
  return judge::Finding("exported-chain-short", {{"height", chain.tip.height}});
}

// Those of `addresses` that have no balance, or one that the blocks after `height` do not explain.
// `were_empty`: nothing that they had before counts as explained.
Accounts unbalanced(const ChainListing& listing, Accounts addresses, std::int64_t height,
                    bool were_empty) {
  std::map<std::string, Amount> received, spent;
  const ChainDescription& chain = listing.driver.chain;
  for (const ListedBlock& block : listing.blocks) {
    if (block.height <= height) continue;
    for (const ListedTransaction& tx : block.transactions) {
      if (chain.fee_unit == chain.unit) spent[tx.payer] += tx.fee;
      for (const ListedTransfer& transfer : tx.transfers) {
        if (!transfer.asset.empty()) continue;
        received[transfer.to] += transfer.amount;
        spent[transfer.from] += transfer.amount;
      }
    }
  }
  Accounts wrong;
  for (const BalanceLine& line : listing.balances) {
    const Amount before = were_empty ? Amount() : line.before;
    if (addresses.contains(line.address) &&
        before + received[line.address] != line.after + spent[line.address])
      wrong.insert(line.address);
  }
  for (const BalanceLine& line : listing.balances) addresses.erase(line.address);
  wrong.merge(addresses);
  return wrong;
}

Accounts addresses_of(const std::vector<Order>& orders) {
  Accounts out;
  for (const Order& order : orders) out.insert(order.address);
  return out;
}

// A script says more than its interpreter.
std::vector<std::string> driver_programs(const DriverLine& driver, std::size_t hash_digits) {
  const bool has_script = std::ranges::count(driver.files, "script", &DriverFile::kind) > 0;
  std::vector<std::string> out;
  for (const DriverFile& file : driver.files) {
    if (has_script && file.kind != "script") continue;
    out.push_back(file.name.substr(file.name.rfind('/') + 1) +
                  (file.sha256.empty() ? " (no hash)"
                                       : " (sha256:" + file.sha256.substr(0, hash_digits) + ")"));
  }
  return out;
}

// The transactions that a tap saw the node accept, and that the driver has never shown.
std::set<std::string> unlisted_broadcasts(const SystemHistory& history,
                                          const ChainListing& listing) {
  std::set<std::string> out;
  for (const judge::TapSeen& seen : history.taps) {
    if (!seen.txid.empty()) out.insert(seen.txid);
  }
  for (const std::string& txid : listing.dropped) out.erase(txid);
  for (const std::string& txid : history.payments.chain.unmined) out.erase(txid);
  for (const ListedBlock& block : listing.blocks) {
    for (const ListedTransaction& tx : block.transactions) out.erase(tx.txid);
  }
  return out;
}

class TransferJudge {
 public:
  TransferJudge(const Payments& payments, const ChainListing& listing, const Terms& terms)
      : payments_(payments), listing_(listing), terms_(terms) {
    any_order_ = ordered_;
    for (const EarlierOrder& order : node_.earlier) any_order_.insert(order.address);
    if (terms.wallet == WalletUse::Named)
      wallet_.insert(chain_.wallet.begin(), chain_.wallet.end());
    for (const ListedBlock& block : listing.blocks) {
      for (const ListedTransaction& tx : block.transactions) find_payers(tx, block.height);
    }
  }

  CoinAccount judge() {
    for (const ListedBlock& block : listing_.blocks) {
      for (const ListedTransaction& tx : block.transactions) {
        if (terms_.wallet != WalletUse::Shared) check_transfers(tx, block.height);
        if (pays_order(tx) || (terms_.wallet != WalletUse::Shared && wallet_.contains(tx.payer)))
          own_.push_back(&tx);
      }
    }
    terms_.wallet == WalletUse::Named ? check_wallet_balances() : waive_transfers();
    terms_.max_fee ? check_fee_limit(*terms_.max_fee) : compare_fees();
    if (out_.outputs.violation_count > 0)
      out_.stray = counted(out_.outputs.violation_count, "transfer");
    return std::move(out_);
  }

 private:
  [[nodiscard]] bool is_payment(const ListedTransfer& transfer) const {
    return transfer.can_pay() && ordered_.contains(transfer.to);
  }

  [[nodiscard]] bool pays_order(const ListedTransaction& tx) const {
    return std::ranges::any_of(tx.transfers, [this](const auto& one) { return is_payment(one); });
  }

  // Unless the file names the wallet, it is whoever has paid an order.
  void find_payers(const ListedTransaction& tx, std::int64_t height) {
    for (const ListedTransfer& transfer : tx.transfers) {
      if (!is_payment(transfer)) continue;
      first_payment_ = std::min(first_payment_, height);
      if (terms_.wallet != WalletUse::Named)
        wallet_.insert({transfer.from, tx.payer});
      else if (!wallet_.contains(transfer.from))
        doubt_once(out_.outputs, {"payment-outside-wallet", {{"count", 1}, {"txid", tx.txid}}});
    }
  }

  // Up to its first payment, a service may be paying what an earlier run has left in its queue.
  void check_transfers(const ListedTransaction& tx, std::int64_t height) {
    for (const ListedTransfer& transfer : tx.transfers) {
      if (!wallet_.contains(transfer.from)) continue;
      ++out_.outputs.checked;
      if (transfer.amount == 0 || wallet_.contains(transfer.to) ||
          (transfer.asset.empty() && any_order_.contains(transfer.to)) ||
          std::ranges::count(chain_.destinations, transfer.to) > 0)
        continue;
      if (height <= first_payment_) {
        doubt_once(out_.outputs, {"stranger-at-start", {{"count", 1}, {"txid", tx.txid}}});
      } else if (terms_.wallet != WalletUse::Named) {
        doubt_once(out_.outputs, {"transfers-unexplained",
                                  {{"count", 1}, {"txid", tx.txid}, {"to", transfer.to}}});
      } else {
        const std::string& unit = transfer.asset.empty() ? chain_.unit : transfer.asset;
        out_.outputs.add(judge::Claim::violated(
            out_.outputs.id,
            judge::Finding("transfer-to-stranger", {{"txid", tx.txid},
                                                    {"amount", transfer.amount.text()},
                                                    {"unit", unit},
                                                    {"to", transfer.to}})));
      }
    }
  }

  void check_wallet_balances() {
    for (const std::string& address :
         unbalanced(listing_, wallet_, listing_.driver.opened_height, false))
      doubt_once(out_.outputs, {"wallet-balance-differs", {{"count", 1}, {"address", address}}});
  }

  void waive_transfers() {
    out_.outputs.add(judge::Claim::waived(out_.outputs.id, "system.payment.wallet",
                                          judge::Finding("transfers-not-checked")));
  }

  void check_fee_limit(const Amount& most) {
    for (const ListedTransaction* tx : own_) {
      ++out_.fees.checked;
      if (tx->fee <= most) continue;
      out_.fees.add(judge::Claim::violated(
          out_.fees.id, judge::Finding("listed-fee-above-bound", {{"txid", tx->txid},
                                                                  {"fee", tx->fee.text()},
                                                                  {"most", most.text()},
                                                                  {"unit", chain_.fee_unit}})));
    }
  }

  void compare_fees() {
    const std::optional<std::int64_t> fault_us = first_fault_us(payments_);
    std::optional<Amount> usual;
    for (const ListedTransaction* tx : own_) {
      const auto facts = node_.transactions.find(tx->txid);
      if (facts != node_.transactions.end() && (!fault_us || facts->second.seen_us < *fault_us))
        usual = std::max(usual.value_or(0), tx->fee);
    }
    for (const ListedTransaction* tx : own_) {
      if (usual && tx->fee / kUnusualFeeFactor > *usual)
        doubt_once(out_.fees, {"listed-fee-unexplained", {{"count", 1}, {"txid", tx->txid}}});
    }
    out_.fees.add(judge::Claim::waived(out_.fees.id, "system.payment.max_fee",
                                       judge::Finding("listed-fees-not-checked")));
  }

  const Payments& payments_;
  const ChainListing& listing_;
  const Terms& terms_;
  const ChainDescription& chain_ = listing_.driver.chain;
  const NodeFacts& node_ = payments_.node.value();
  const Accounts ordered_ = addresses_of(payments_.orders);
  Accounts any_order_, wallet_;                // the first also has the orders of earlier runs
  std::int64_t first_payment_ = INT64_MAX;     // its height
  std::vector<const ListedTransaction*> own_;  // those whose fees are the service's
  CoinAccount out_{{.id = "outputs-accounted"}, {.id = "fees-bounded"}};
};

}  // namespace

std::optional<judge::Finding> listing_defect(const Payments& payments) {
  const ChainListing& listing = payments.chain.listing.value();
  if (auto defect = link_defect(payments.chain, listing)) return defect;
  const Accounts wrong =
      unbalanced(listing, addresses_of(payments.orders), payments.chain.start.height, true);
  if (wrong.empty()) return std::nullopt;
  return judge::Finding("order-balance-differs",
                        {{"count", wrong.size()}, {"address", *wrong.begin()}});
}

judge::Claim chain_read_claim(const SystemHistory& history) {
  const ChainListing& listing = history.payments.chain.listing.value();
  const DriverLine& driver = listing.driver;
  judge::Claim out = judge::Claim::shown("chain-read", listing.blocks.size());
  out.notes.push_back(judge::Finding(
      "chain-read-by-driver",
      {{"network", driver.chain.network}, {"driver", driver_programs(driver, std::string::npos)}}));
  if (driver.files.empty() || std::ranges::count(driver.files, "", &DriverFile::sha256) > 0)
    out.doubts.emplace_back("chain-driver-unidentified");
  if (const std::set<std::string> hidden = unlisted_broadcasts(history, listing); !hidden.empty()) {
    out.doubts.push_back(judge::Finding("broadcast-not-listed",
                                        {{"count", hidden.size()}, {"txid", *hidden.begin()}}));
  }
  return out;
}

std::string chain_reader_words(const DriverLine& driver) {
  return driver.chain.network + " as read by the driver " +
         joined(driver_programs(driver, kShownHashDigits), ", ");
}

CoinAccount judge_transfers(const Payments& payments, const Terms& terms) {
  return TransferJudge(payments, payments.chain.listing.value(), terms).judge();
}

}  // namespace roulette::chaos::workload::payments
