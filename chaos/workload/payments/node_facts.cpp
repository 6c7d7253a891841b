// See node_facts.h.
#include "chaos/workload/payments/node_facts.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <string>
#include <utility>

#include "chaos/workload/payments/wallet_addresses.h"
#include "common/base/json_text.h"
#include "common/bitcoin/chain_facts.h"
#include "common/json/json.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr int kWithSpentOutputs = 3;  // the verbosity of getblock
constexpr double kSatInBitcoin = 1e8;

// An empty text stands for a script that has no address.
struct AddressedTransaction {
  std::vector<std::string> inputs, outputs;
};
using AddressedTransactions = std::map<std::string, AddressedTransaction>;  // by txid

std::string address_in(const json& output) {
  return string_member(output.at("scriptPubKey"), "address");
}

Status read_spends(const json& block, NodeFacts& facts, AddressedTransactions& out) try {
  for (const json& tx : block.at("tx")) {
    const auto known = facts.transactions.find(tx.at("txid").get<std::string>());
    if (known == facts.transactions.end()) continue;  // the coinbase
    AddressedTransaction& addressed = out[known->first];
    std::int64_t spent_sat = 0;
    for (const json& input : tx.at("vin")) {
      const json& coin = input.at("prevout");
      spent_sat += std::llround(coin.at("value").get<double>() * kSatInBitcoin);
      addressed.inputs.push_back(address_in(coin));
    }
    for (const json& output : tx.at("vout")) addressed.outputs.push_back(address_in(output));
    known->second.spent_sat = spent_sat;
  }
  return {};
} catch (const json::exception& error) {
  return Error{
      ErrorKind::Corrupt,
      std::string("getblock lists no spent outputs, which needs Bitcoin Core 23: ") + error.what()};
}

std::vector<std::int64_t> outputs_to(const AddressedTransaction& tx, const Addresses& addresses) {
  std::vector<std::int64_t> out;
  for (std::size_t vout = 0; vout < tx.outputs.size(); ++vout) {
    if (addresses.contains(tx.outputs[vout])) out.push_back(static_cast<std::int64_t>(vout));
  }
  return out;
}

Status find_owners(WalletAddresses& wallet, const std::vector<Order>& orders,
                   const AddressedTransactions& transactions, NodeFacts& facts) {
  Addresses ordered, wanted, payers;
  for (const Order& order : orders) ordered.insert(order.address);
  for (const auto& [txid, tx] : transactions) {
    wanted.insert(tx.inputs.begin(), tx.inputs.end());
    wanted.insert(tx.outputs.begin(), tx.outputs.end());
    if (!outputs_to(tx, ordered).empty()) payers.insert(tx.inputs.begin(), tx.inputs.end());
  }
  std::erase_if(wanted,
                [&](const std::string& one) { return one.empty() || ordered.contains(one); });
  const Result<Addresses> declared = wallet.declared(wanted);
  if (!declared) return declared.error();
  for (const auto& [txid, tx] : transactions)
    facts.transactions.at(txid).declared = outputs_to(tx, *declared);
  const Result<Addresses> own = wallet.own(wanted, payers);
  if (!own) return own.error();
  for (const auto& [txid, tx] : transactions) {
    TransactionFacts& one = facts.transactions.at(txid);
    one.from_wallet = std::ranges::any_of(
        tx.inputs, [&](const std::string& address) { return own->contains(address); });
    one.own = outputs_to(tx, *own);
  }
  return {};
}

void note_arrivals(const std::vector<Order>& orders, const Amount& fee, const RecordedChain& chain,
                   const Sightings& sightings,
                   const std::function<bool(const std::string& txid)>& is_mined, NodeFacts& facts) {
  for (const Order& order : orders) {
    const Bytes script = chain.script_of(order.address).value();
    if (const auto seen = sightings.payment_of(script, order.amount - fee))
      facts.arrivals.emplace(order.id, *seen);
    if (std::vector<Lapse> lapses = sightings.lapses_of(script, is_mined); !lapses.empty())
      facts.lapses.emplace(order.id, std::move(lapses));
  }
}

// A transaction that has failed in its block is gone like one that was replaced.
NodeFacts listed_facts(const PayoutPlan& plan, const std::vector<Order>& orders,
                       const RecordedChain& chain, const Sightings& sightings) {
  NodeFacts out;
  std::set<std::string> paying;
  for (const ListedBlock& block : chain.listing.value().blocks) {
    for (const ListedTransaction& tx : block.transactions) {
      out.transactions[tx.txid].seen_us = sightings.first_seen_us(tx.txid).value_or(0);
      if (!paid_by(tx.transfers).empty()) paying.insert(tx.txid);
    }
  }
  note_arrivals(
      orders, plan.payment.fee_from_amount, chain, sightings,
      [&](const std::string& txid) { return paying.contains(txid); }, out);
  return out;
}

}  // namespace

AskedFacts ask_node_facts(const PayoutPlan& plan, const std::vector<Order>& orders,
                          const RecordedChain& chain, const Sightings& sightings) {
  if (chain.listing) return {listed_facts(plan, orders, chain, sightings), {}};
  AskedFacts out;
  WalletAddresses wallet(plan);
  AddressedTransactions transactions;
  for (const Bytes& raw : chain.blocks) {
    const bitcoin::Block block = bitcoin::parse_block(raw).value();  // it was parsed to be kept
    for (std::size_t i = 1; i < block.txids.size(); ++i) {
      const std::string txid = bitcoin::txid_to_hex(block.txids[i]);
      out.facts.transactions[txid].seen_us = sightings.first_seen_us(txid).value_or(0);
    }
    if (block.txids.size() == 1 || !out.complete) continue;
    const Result<json> described = wallet.node().ask(
        "getblock", json::array({bitcoin::txid_to_hex(block.hash), kWithSpentOutputs}));
    out.complete = described ? read_spends(*described, out.facts, transactions) : described.error();
  }
  note_arrivals(
      orders, plan.payment.fee_from_amount, chain, sightings,
      [&](const std::string& txid) { return out.facts.transactions.contains(txid); }, out.facts);
  if (out.complete) out.complete = find_owners(wallet, orders, transactions, out.facts);
  return out;
}

}  // namespace roulette::chaos::workload::payments
