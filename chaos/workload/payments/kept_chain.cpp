// See kept_chain.h.
#include "chaos/workload/payments/kept_chain.h"

#include <algorithm>
#include <ctime>
#include <utility>

#include "common/json/json.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr int kMaxGiven = 20;  // times that one payment is given back: then another took its coins

std::int64_t amount_for(const std::map<Bytes, std::int64_t>& amounts, const Bytes& script) {
  const auto found = amounts.find(script);
  return found == amounts.end() ? 0 : found->second;
}

bool spends_any(const bitcoin::Transaction& transaction, const std::set<bitcoin::OutPoint>& coins) {
  return std::ranges::any_of(transaction.inputs, [&](const bitcoin::TxIn& input) {
    return coins.contains(input.outpoint);
  });
}

}  // namespace

// The number of kept blocks up to this one; nothing for one that is not kept.
std::optional<std::size_t> KeptChain::place_of(const std::string& hash) const {
  if (const auto found = places_.find(hash); found != places_.end()) return found->second;
  return hash == bitcoin::txid_to_hex(start_.hash) ? std::optional<std::size_t>(0) : std::nullopt;
}

// With `shared_` locked.
void KeptChain::keep_scripts(const std::string& txid, const bitcoin::Transaction& transaction) {
  sightings_.fetched(txid, transaction, runtime::monotonic_us());
  const auto [kept, is_new] = scripts_.try_emplace(txid);
  if (!is_new) return;
  for (const bitcoin::TxOut& output : transaction.outputs) kept->second.push_back(output.script);
}

void KeptChain::keep_payment(const std::string& txid, const std::string& hex) {
  const auto [kept, is_new] = known_.try_emplace(txid);
  if (!is_new) return;
  payments_.push_back({txid, hex});
  Result<bitcoin::Transaction> transaction = bitcoin::parse_transaction_hex(hex);
  if (!transaction) return;
  kept->second = std::move(transaction).value();
  const std::lock_guard lock(shared_);
  keep_scripts(txid, kept->second);
}

void KeptChain::count(const KeptBlock& kept, bool there) {
  const std::lock_guard lock(shared_);
  kept_blocks_ += there ? 1 : -1;
  in_mempool_.clear();
  for (std::size_t i = 0; i < kept.block.transactions.size(); ++i) {
    const std::string txid = bitcoin::txid_to_hex(kept.block.txids[i]);
    there ? static_cast<void>(mined_.insert(txid)) : static_cast<void>(mined_.erase(txid));
    for (const bitcoin::TxOut& output : kept.block.transactions[i].outputs)
      arrived_[output.script] += there ? output.amount_sat : -output.amount_sat;
    for (const bitcoin::TxIn& input : kept.block.transactions[i].inputs) {
      if (there)
        spent_in_blocks_.insert(input.outpoint);
      else
        spent_in_blocks_.erase(input.outpoint);
    }
    keep_scripts(txid, kept.block.transactions[i]);
  }
}

// A node that lags can accept a replacement of a transaction that is mined already.
void KeptChain::count_mempool(const Txids& txids) {
  const std::lock_guard lock(shared_);
  in_mempool_.clear();
  for (const std::string& txid : txids) {
    if (!known_.contains(txid) || spends_any(known_.at(txid), spent_in_blocks_)) continue;
    for (const bitcoin::TxOut& output : known_.at(txid).outputs)
      in_mempool_[output.script] += output.amount_sat;
  }
}

void KeptChain::take_branch(std::size_t fork, std::vector<KeptBlock> branch) {
  for (std::size_t i = fork; i < blocks_.size(); ++i) {
    count(blocks_[i], false);
    places_.erase(blocks_[i].hash);
    // A network would still mine the payments of this block, but not its coinbase.
    const bitcoin::Block& block = blocks_[i].block;
    for (std::size_t n = 1; n < block.transactions.size(); ++n) {
      keep_payment(bitcoin::txid_to_hex(block.txids[n]),
                   to_hex(bitcoin::serialize(block.transactions[n])));
    }
  }
  blocks_.resize(fork);
  for (KeptBlock& kept : branch) {
    count(kept, true);
    places_[kept.hash] = blocks_.size() + 1;
    blocks_.push_back(std::move(kept));
  }
}

Status KeptChain::follow(bool reorganised) {
  const Result<json> info = node_.ask("getblockchaininfo", json::array());
  if (!info) return info.error();
  const auto node_height = info->value("blocks", std::int64_t{0});
  const auto chain_time_s = info->value("mediantime", std::uint32_t{0});
  lead_ = seconds(std::int64_t{chain_time_s} - std::time(nullptr));
  std::string at = info->value("bestblockhash", "");
  std::vector<KeptBlock> branch;
  std::optional<std::size_t> fork = place_of(at);
  for (; !fork; fork = place_of(at)) {
    if (node_height - static_cast<std::int64_t>(branch.size()) <= start_.height) {
      return Error{ErrorKind::Corrupt, "the node does not have block " +
                                           std::to_string(start_.height) +
                                           " any more, on which this run began"};
    }
    if (branch.size() == most_new_blocks_) {
      return Error{ErrorKind::Refused, "the node got more than " + std::to_string(branch.size()) +
                                           " blocks at once: stop its other miner"};
    }
    const Result<json> hex = node_.ask("getblock", {at, 0});
    if (!hex) return hex.error();
    const Bytes raw = from_hex(hex->is_string() ? hex->get<std::string>() : "?").value_or(Bytes{});
    Result<bitcoin::Block> block = bitcoin::parse_block(raw);
    if (!block) return block.error().with_context("getblock " + at);
    const std::string before = bitcoin::txid_to_hex(block->prev);
    branch.push_back({at, raw, std::move(block).value()});
    at = before;
  }
  std::ranges::reverse(branch);
  if (*fork < blocks_.size() && !reorganised) lost_blocks_ = true;
  if (!branch.empty() && *fork + branch.size() >= blocks_.size()) {
    take_branch(*fork, std::move(branch));
    return {};
  }
  for (std::size_t i = *fork; i < blocks_.size(); ++i) {
    const Result<json> taken = node_.ask("submitblock", json::array({to_hex(blocks_[i].raw)}));
    if (!taken) return taken.error();
  }
  return {};
}

Result<Txids> KeptChain::read_mempool(const std::function<bool()>& in_a_hurry) {
  const std::int64_t asked_us = runtime::monotonic_us();
  const Result<json> pool = node_.ask("getrawmempool", json::array());
  if (!pool) return pool.error();
  Txids now = texts_in(*pool);
  sightings_.listed(now, asked_us, runtime::monotonic_us());
  std::erase_if(withheld_, [&](const std::string& txid) {
    return now.contains(txid) || mined_.contains(txid);
  });
  for (const std::string& txid : now) {
    if (in_a_hurry && in_a_hurry()) break;
    if (known_.contains(txid)) continue;
    const Result<json> hex = node_.ask("getrawtransaction", json::array({txid}));
    if (hex && hex->is_string()) keep_payment(txid, hex->get<std::string>());
  }
  count_mempool(now);
  return now;
}

void KeptChain::give_back(Txids& mempool) {
  give_back_dropped(mempool);
  for (Payment& payment : payments_) {
    if (payment.dropped || payment.given >= kMaxGiven || mempool.contains(payment.txid) ||
        mined_.contains(payment.txid) || withheld_.contains(payment.txid))
      continue;
    ++payment.given;
    if (node_.ask("sendrawtransaction", {payment.hex, 0})) mempool.insert(payment.txid);
  }
}

// Clears the mark of each dropped payment that is back, replaced or given up, and lists the others.
std::vector<KeptChain::Payment*> KeptChain::still_dropped(const Txids& mempool) {
  std::set<bitcoin::OutPoint> spent;
  for (const std::string& txid : mempool) {
    if (!known_.contains(txid)) continue;
    for (const bitcoin::TxIn& input : known_.at(txid).inputs) spent.insert(input.outpoint);
  }
  std::vector<Payment*> out;
  for (Payment& payment : payments_) {
    if (!payment.dropped) continue;
    const bool back = mempool.contains(payment.txid) || mined_.contains(payment.txid);
    // The node would let it replace a conflicting transaction that pays a lower fee.
    if (!back && spends_any(known_.at(payment.txid), spent)) payment.given = kMaxGiven;
    payment.dropped = !back && payment.given < kMaxGiven;
    if (payment.dropped) out.push_back(&payment);
  }
  return out;
}

// Once per block, because only a block makes room in a chain of 25 unconfirmed transactions.
void KeptChain::give_back_dropped(Txids& mempool) {
  if (std::ranges::none_of(payments_, &Payment::dropped)) return;
  std::vector<Payment*> missing = still_dropped(mempool);
  if (dropped_given_at_ == height()) return;
  // A child is accepted only after its parent.
  for (std::size_t before = missing.size() + 1; missing.size() < before;) {
    before = missing.size();
    for (const Payment* payment : missing) {
      const Result<json> sent = node_.ask("sendrawtransaction", {payment->hex, 0});
      if (sent) mempool.insert(payment->txid);
      if (!sent && sent.error().kind != ErrorKind::Refused) return;  // the node is down
    }
    missing = still_dropped(mempool);
  }
  for (Payment* payment : missing) ++payment->given;
  dropped_given_at_ = height();
}

Status KeptChain::mark_dropped(const Txids& txids) {
  Status out;
  for (const std::string& txid : txids) {
    if (known_.contains(txid) || mined_.contains(txid)) continue;
    // It reached the node in the moment of the fault. The node's wallet may have it.
    const Result<json> found = node_.ask("gettransaction", json::array({txid}));
    if (found && found->contains("hex") && found->at("hex").is_string())
      keep_payment(txid, found->at("hex").get<std::string>());
    else
      out = Error{ErrorKind::Refused, "transaction " + txid +
                                          " was dropped before the run had a copy, so it cannot "
                                          "be given back: run the experiment again"};
  }
  for (Payment& payment : payments_) {
    if (!txids.contains(payment.txid)) continue;
    payment.dropped = true;
    payment.given = 0;
    withheld_.erase(payment.txid);
  }
  dropped_given_at_.reset();
  return out;
}

void KeptChain::withhold(const std::string& txid) {
  const auto payment = std::ranges::find(payments_, txid, &Payment::txid);
  if (payment != payments_.end()) payment->dropped = false;
  withheld_.insert(txid);
  sightings_.forget(txid);
}

Txids KeptChain::unmined() const {
  Txids out;
  for (const Payment& payment : payments_) {
    if (!mined_.contains(payment.txid)) out.insert(payment.txid);
  }
  return out;
}

void KeptChain::retry_refused() {
  for (Payment& payment : payments_) {
    if (!spends_any(known_.at(payment.txid), spent_in_blocks_)) payment.given = 0;
  }
}

std::int64_t KeptChain::arrived(const Bytes& script) const {
  const std::lock_guard lock(shared_);
  return amount_for(arrived_, script);
}

std::int64_t KeptChain::offered(const Bytes& script) const {
  const std::lock_guard lock(shared_);
  return amount_for(arrived_, script) + amount_for(in_mempool_, script);
}

std::int64_t KeptChain::height() const {
  const std::lock_guard lock(shared_);
  return start_.height + kept_blocks_;
}

bool KeptChain::in_block(const std::string& txid) const {
  const std::lock_guard lock(shared_);
  return mined_.contains(txid);
}

std::vector<Bytes> KeptChain::scripts_of(const std::string& txid) const {
  const std::lock_guard lock(shared_);
  return scripts_.contains(txid) ? scripts_.at(txid) : std::vector<Bytes>{};
}

}  // namespace roulette::chaos::workload::payments
