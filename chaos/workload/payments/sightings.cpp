// See sightings.h.
#include "chaos/workload/payments/sightings.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace roulette::chaos::workload::payments {

void Sightings::see(const std::string& txid, std::int64_t now_us) {
  first_seen_us_.emplace(txid, now_us);
  current_.emplace(txid, Sighting{listed_us_, now_us});
}

void Sightings::listed(const std::set<std::string>& mempool, std::int64_t asked_us,
                       std::int64_t answered_us) {
  for (const std::string& txid : mempool) see(txid, answered_us);
  listed_us_ = asked_us;
}

void Sightings::fetched(const std::string& txid, const bitcoin::Transaction& transaction,
                        std::int64_t now_us) {
  if (transaction.is_coinbase()) return;
  see(txid, now_us);
  std::map<Bytes, std::int64_t> sums;
  for (const bitcoin::TxOut& output : transaction.outputs) sums[output.script] += output.amount_sat;
  for (const auto& [script, sat] : sums) paid_sat_[script][txid] = sat;
}

void Sightings::forget(const std::string& txid) {
  current_.erase(txid);
}

std::optional<Sighting> Sightings::payment_of(const Bytes& script, std::int64_t least_sat) const {
  const auto paid = paid_sat_.find(script);
  if (paid == paid_sat_.end()) return std::nullopt;
  std::vector<std::pair<Sighting, std::int64_t>> parts;
  for (const auto& [txid, sat] : paid->second) {
    if (current_.contains(txid)) parts.emplace_back(current_.at(txid), sat);
  }
  std::ranges::sort(parts, {}, [](const auto& part) { return part.first.seen_us; });
  for (const auto& [sighting, sat] : parts) {
    least_sat -= sat;
    if (least_sat <= 0) return sighting;
  }
  return std::nullopt;
}

std::optional<std::int64_t> Sightings::first_seen_us(const std::string& txid) const {
  const auto found = first_seen_us_.find(txid);
  return found == first_seen_us_.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace roulette::chaos::workload::payments
