// A chain of real blocks: see system_chain.h.
#include "tests/unit/system_chain.h"

#include <algorithm>

#include "common/bitcoin/encoding.h"
#include "common/bitcoin/order_address.h"
#include "common/crypto/hash.h"

namespace roulette::test {
namespace {

constexpr std::int64_t kStartHeight = 100;
constexpr std::uint32_t kRegtestBits = 0x207fffff;

Hash32 numbered(std::uint8_t kind, std::uint64_t number) {
  bitcoin::Writer out;
  out.u8(kind);
  out.u64(number);
  return crypto::sha256(out.view());
}

Hash32 merkle_root(std::vector<Hash32> level) {
  while (level.size() > 1) {
    if (level.size() % 2 == 1) level.push_back(level.back());
    std::vector<Hash32> above;
    for (std::size_t i = 0; i < level.size(); i += 2) {
      Bytes pair(level[i].begin(), level[i].end());
      append(pair, level[i + 1]);
      above.push_back(crypto::sha256d(pair));
    }
    level = above;
  }
  return level.front();
}

// BIP 141: a block with witnesses is invalid without this.
void commit_to_witnesses(bitcoin::Transaction& coinbase,
                         const std::vector<bitcoin::Transaction>& transactions) {
  std::vector<Hash32> wtxids(1);  // the coinbase's counts as zero
  for (const bitcoin::Transaction& tx : transactions) wtxids.push_back(bitcoin::wtxid(tx));
  const Bytes reserved(32, 0);
  Bytes committed, script{0x6a, 0x24, 0xaa, 0x21, 0xa9, 0xed};
  append(committed, merkle_root(wtxids));
  append(committed, reserved);
  append(script, crypto::sha256d(committed));
  coinbase.inputs[0].witness = {reserved};
  coinbase.outputs.push_back({0, script});
}

}  // namespace

std::string test_address(std::uint64_t number) {
  return bitcoin::order_address(bitcoin::p2tr_script(numbered('a', number))).value();
}

bitcoin::Transaction TestChain::pay(const std::vector<chaos::workload::payments::Order>& outputs) {
  bitcoin::Transaction tx;
  tx.inputs.push_back({{numbered('i', ++drawn_), 0}, {}, bitcoin::kSequenceFinal, {}});
  for (const chaos::workload::payments::Order& output : outputs) {
    tx.outputs.push_back(
        {output.amount.small().value(), bitcoin::order_script(output.address).value()});
  }
  tx.outputs.push_back({1'000 + static_cast<std::int64_t>(drawn_), Bytes{0x51}});  // change
  return tx;
}

void TestChain::mine(const std::vector<bitcoin::Transaction>& transactions) {
  bitcoin::Transaction coinbase;
  const Hash32 extra = numbered('c', ++drawn_);
  coinbase.inputs.push_back(
      {{Hash32{}, 0xffffffff}, Bytes(extra.begin(), extra.end()), bitcoin::kSequenceFinal, {}});
  coinbase.outputs.push_back({5'000'000'000, Bytes{0x51}});
  if (std::ranges::any_of(transactions, &bitcoin::Transaction::has_witness))
    commit_to_witnesses(coinbase, transactions);
  std::vector<bitcoin::Transaction> all = {coinbase};
  all.insert(all.end(), transactions.begin(), transactions.end());
  std::vector<Hash32> txids;
  for (const bitcoin::Transaction& tx : all) txids.push_back(bitcoin::txid(tx));

  bitcoin::Writer out;
  out.i32(4);
  out.raw(blocks_.empty() ? numbered('s', 0) : blocks_.back().hash);
  out.raw(merkle_root(txids));
  out.u32(0);  // time
  out.u32(kRegtestBits);
  const Bytes header(out.view().begin(), out.view().end());
  Hash32 hash{};
  std::uint32_t nonce = 0;
  do {
    bitcoin::Writer tried;
    tried.raw(header);
    tried.u32(++nonce);
    hash = crypto::sha256d(tried.view());
  } while (hash.back() >= 0x7f);  // the highest byte of the number that must be below the target
  out.u32(nonce);
  out.compact_size(all.size());
  for (const bitcoin::Transaction& tx : all) out.raw(bitcoin::serialize(tx));
  blocks_.push_back({out.take(), hash, transactions});
}

std::vector<bitcoin::Transaction> TestChain::unmine(std::size_t blocks) {
  std::vector<bitcoin::Transaction> out;
  for (std::size_t i = blocks_.size() - blocks; i < blocks_.size(); ++i)
    out.insert(out.end(), blocks_[i].transactions.begin(), blocks_[i].transactions.end());
  blocks_.resize(blocks_.size() - blocks);
  return out;
}

chaos::workload::payments::RecordedChain TestChain::chain() const {
  chaos::workload::payments::RecordedChain out;
  out.start = out.tip = {kStartHeight, numbered('s', 0)};
  for (const Mined& block : blocks_) {
    out.blocks.push_back(block.raw);
    out.tip = {out.tip.height + 1, block.hash};
  }
  return out;
}

}  // namespace roulette::test
