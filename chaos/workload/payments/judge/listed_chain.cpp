// See listed_chain.h.
#include "chaos/workload/payments/judge/listed_chain.h"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "common/base/strings.h"

namespace roulette::chaos::workload::payments {
namespace {

using Accounts = std::set<std::string>;

constexpr std::size_t kShownHashDigits = 12;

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

}  // namespace

std::optional<judge::Finding> listing_defect(const Payments& payments) {
  const ChainListing& listing = payments.chain.listing.value();
  if (auto defect = read_chain(payments.chain).defect) return defect;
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

Accounts unbalanced_wallet(const ChainListing& listing) {
  const std::vector<std::string>& wallet = listing.driver.chain.wallet;
  return unbalanced(listing, {wallet.begin(), wallet.end()}, listing.driver.opened_height, false);
}

}  // namespace roulette::chaos::workload::payments
