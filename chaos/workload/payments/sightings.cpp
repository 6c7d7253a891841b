// See sightings.h.
#include "chaos/workload/payments/sightings.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace roulette::chaos::workload::payments {

void Sightings::see(const std::string& txid, std::int64_t now_us) {
  first_seen_us_.emplace(txid, now_us);
  current_.emplace(txid, Sighting{listed_us_, now_us});
  present_.insert(txid);
  gone_us_.erase(txid);
}

void Sightings::listed(const std::set<std::string>& mempool, std::int64_t asked_us,
                       std::int64_t answered_us) {
  for (const std::string& txid : std::exchange(present_, {})) {
    if (!mempool.contains(txid)) gone_us_[txid] = answered_us;
  }
  for (const std::string& txid : mempool) see(txid, answered_us);
  listed_us_ = asked_us;
}

void Sightings::fetched(const std::string& txid, const bitcoin::Transaction& transaction,
                        std::int64_t now_us) {
  if (transaction.is_coinbase()) return;
  std::map<Bytes, Amount> sums;
  for (const bitcoin::TxOut& output : transaction.outputs) sums[output.script] += output.amount_sat;
  fetched(txid, sums, now_us);
}

void Sightings::fetched(const std::string& txid, const std::map<Bytes, Amount>& sums,
                        std::int64_t now_us) {
  see(txid, now_us);
  for (const auto& [script, amount] : sums) {
    if (amount == 0)
      paid_[script].erase(txid);
    else
      paid_[script][txid] = amount;
  }
}

void Sightings::forget(const std::string& txid) {
  current_.erase(txid);
}

std::vector<Sightings::PayingTransaction> Sightings::paying(const Bytes& script) const {
  std::vector<PayingTransaction> out;
  const auto paid = paid_.find(script);
  if (paid == paid_.end()) return out;
  for (const auto& [txid, amount] : paid->second) {
    if (current_.contains(txid)) out.push_back({current_.at(txid), txid, amount});
  }
  std::ranges::sort(out, {}, [](const PayingTransaction& one) { return one.sighting.seen_us; });
  return out;
}

std::optional<Sighting> Sightings::payment_of(const Bytes& script, const Amount& least) const {
  Amount sum;
  for (const PayingTransaction& one : paying(script)) {
    sum += one.amount;
    if (sum >= least) return one.sighting;
  }
  return std::nullopt;
}

std::vector<Lapse> Sightings::lapses_of(
    const Bytes& script, const std::function<bool(const std::string& txid)>& is_mined) const {
  std::vector<Lapse> out;
  std::optional<std::int64_t> gone_us;  // all the earlier ones
  for (const PayingTransaction& one : paying(script)) {
    if (gone_us && *gone_us <= one.sighting.absent_us) out.push_back({*gone_us, one.sighting});
    if (is_mined(one.txid) || !gone_us_.contains(one.txid)) break;
    gone_us = std::max(gone_us.value_or(0), gone_us_.at(one.txid));
  }
  return out;
}

std::optional<std::int64_t> Sightings::first_seen_us(const std::string& txid) const {
  const auto found = first_seen_us_.find(txid);
  return found == first_seen_us_.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace roulette::chaos::workload::payments
