// See transactions.h.
#include "chaos/workload/payments/judge/transactions.h"

#include <algorithm>
#include <set>
#include <utility>

#include "chaos/workload/payments/judge/payment_records.h"
#include "common/bitcoin/chain_facts.h"
#include "common/bitcoin/order_address.h"
#include "common/crypto/ecdsa.h"

namespace roulette::chaos::workload::payments {
namespace {

void add_ecdsa_signature(const std::optional<crypto::CompactEcdsa>& compact,
                         std::vector<TransactionSignature>& out) {
  const auto low = compact ? crypto::with_low_s(*compact) : std::nullopt;
  if (!low) return;
  TransactionSignature& one = out.emplace_back();
  std::copy_n(low->begin(), 32, one.r.begin());
  std::copy_n(low->begin() + 32, 32, one.s.begin());
}

// Takes a DER integer off the front of `rest`, and puts it at the end of `out`.
bool take_integer(ByteSpan& rest, std::span<std::uint8_t> out) {
  if (rest.size() < 3 || rest[0] != 0x02 || rest[1] == 0 || rest[1] > rest.size() - 2) return false;
  ByteSpan digits = rest.subspan(2, rest[1]);
  rest = rest.subspan(2 + digits.size());
  while (!digits.empty() && digits[0] == 0) digits = digits.subspan(1);
  if (digits.size() > out.size()) return false;
  std::ranges::copy_backward(digits, out.end());
  return true;
}

// DER and a hash type (BIP 66). Libraries refuse a padded integer, and so does a node, but such a
// signature at a tap still reveals the key.
std::optional<crypto::CompactEcdsa> lenient_der(ByteSpan item) {
  if (item.size() < 9 || item[0] != 0x30 || item[1] != item.size() - 3) return std::nullopt;
  ByteSpan rest = item.subspan(2, item[1]);
  crypto::CompactEcdsa out{};
  const std::span<std::uint8_t> both(out);
  const bool read = take_integer(rest, both.first(32)) && take_integer(rest, both.last(32));
  return read && rest.empty() ? std::optional(out) : std::nullopt;
}

// BIP 341: the one item of a key-path spend, or the items before a script and its control block.
std::vector<TransactionSignature> schnorr_signatures(const bitcoin::TxIn& input) {
  std::span<const Bytes> items = input.witness;
  if (items.size() >= 2 && !items.back().empty() && items.back()[0] == 0x50)  // the annex
    items = items.first(items.size() - 1);
  if (items.size() >= 2) {
    const Bytes& control = items.back();
    if (control.size() < 33 || control.size() % 32 != 1 || (control[0] & 0xfeU) != 0xc0) return {};
    items = items.first(items.size() - 2);
  }
  std::vector<TransactionSignature> out;
  for (const Bytes& item : items) {
    if (item.size() != 64 && item.size() != 65) continue;
    TransactionSignature& one = out.emplace_back(TransactionSignature{.is_schnorr = true});
    std::copy_n(item.begin(), 32, one.r.begin());
    std::copy_n(item.begin() + 32, 32, one.s.begin());
  }
  return out;
}

// Signatures come first in a script, each in a push of at most 75 bytes.
std::vector<ByteSpan> leading_pushes(ByteSpan script) {
  std::vector<ByteSpan> out;
  while (!script.empty() && script[0] <= 75 && script[0] < script.size()) {
    out.push_back(script.subspan(1, script[0]));
    script = script.subspan(1 + out.back().size());
  }
  return out;
}

std::vector<TransactionSignature> signatures_of(const bitcoin::TxIn& input) {
  std::vector<TransactionSignature> out = schnorr_signatures(input);
  if (!out.empty()) return out;
  std::vector<ByteSpan> items = leading_pushes(input.script_sig);
  items.insert(items.end(), input.witness.begin(), input.witness.end());
  for (const ByteSpan item : items) add_ecdsa_signature(lenient_der(item), out);
  return out;
}

ChainTransaction table_row(const bitcoin::Transaction& tx, const Hash32& txid) {
  ChainTransaction out{.txid = bitcoin::txid_to_hex(txid), .vsize = bitcoin::vsize(tx)};
  for (const bitcoin::TxOut& output : tx.outputs) {
    const Result<std::string> address = bitcoin::order_address(output.script);
    out.transfers.push_back({.to = address ? *address : "script " + to_hex(output.script),
                             .amount = output.amount_sat});
  }
  for (std::uint32_t i = 0; i < tx.inputs.size(); ++i) {
    const bitcoin::OutPoint& coin = tx.inputs[i].outpoint;
    out.spends.push_back(bitcoin::txid_to_hex(coin.txid) + ":" + std::to_string(coin.vout));
    for (TransactionSignature& one : signatures_of(tx.inputs[i])) {
      one.input = i;
      out.signatures.push_back(one);
    }
  }
  return out;
}

std::vector<ChainTransaction> table_rows(const bitcoin::Block& block) {
  std::vector<ChainTransaction> out;
  for (std::size_t i = 1; i < block.txids.size(); ++i)
    out.push_back(table_row(block.transactions[i], block.txids[i]));
  return out;
}

// Outputs of another branch would count as second payments, so one bad link is a defect of all.
class ChainReader {
 public:
  explicit ChainReader(const RecordedChain& chain) : chain_(chain) {}

  void take(const Bytes& raw) {
    const Result<bitcoin::Block> block = bitcoin::parse_block(raw);
    if (!block) {
      return note_defect(judge::Finding("exported-block-damaged", {{"height", ++height_}})
                             .with_detail(block.error().message));
    }
    append(bitcoin::txid_to_hex(block->hash), bitcoin::txid_to_hex(block->prev) == last_,
           table_rows(*block));
  }

  void take(const ListedBlock& block) {
    append(block.hash, block.parent == last_ && block.height - 1 == height_,
           transactions_of(block));
    for (const ListedTransaction& tx : block.transactions) {
      if (!listed_.insert(tx.txid).second)
        note_defect({"transaction-listed-twice", {{"txid", tx.txid}}});
    }
  }

  MinedTransactions finish() {
    if (height_ != chain_.tip.height || last_ != bitcoin::txid_to_hex(chain_.tip.hash))
      note_defect({"exported-chain-short", {{"height", chain_.tip.height}}});
    return std::move(out_);
  }

 private:
  void note_defect(judge::Finding defect) {
    if (!out_.defect) out_.defect = std::move(defect);
  }

  void append(const std::string& hash, bool follows, std::vector<ChainTransaction> rows) {
    const auto number = static_cast<std::size_t>(height_++ - chain_.start.height);
    if (!follows) note_defect({"exported-block-unlinked", {{"height", height_}}});
    last_ = hash;
    if (!rows.empty()) out_.block_hashes[height_] = hash;
    for (ChainTransaction& tx : rows) {
      tx.height = height_;
      tx.line = number < chain_.lines.size() ? chain_.lines[number] : 0;
      out_.all.push_back(std::move(tx));
    }
  }

  const RecordedChain& chain_;
  std::int64_t height_ = chain_.start.height;
  std::string last_ = bitcoin::txid_to_hex(chain_.start.hash);
  std::set<std::string> listed_;
  MinedTransactions out_;
};

}  // namespace

std::string ChainTransaction::place_of(const TransactionSignature& signature) const {
  return signature.input ? txid + ":" + std::to_string(*signature.input) : txid;
}

MinedTransactions read_chain(const RecordedChain& chain) {
  ChainReader reader(chain);
  for (const Bytes& raw : chain.blocks) reader.take(raw);
  if (chain.listing) {
    for (const ListedBlock& block : chain.listing->blocks) reader.take(block);
  }
  return reader.finish();
}

std::vector<ChainTransaction> transactions_of(const ListedBlock& block) {
  std::vector<ChainTransaction> out;
  for (const ListedTransaction& tx : block.transactions) {
    out.push_back({.txid = tx.txid, .transfers = tx.transfers, .payer = tx.payer, .fee = tx.fee});
    for (const ListedSignature& one : tx.signatures)
      add_ecdsa_signature(array_from_hex<64>(one.r + one.s), out.back().signatures);
  }
  return out;
}

Result<std::vector<ChainTransaction>> transactions_of(const Bytes& raw_block) {
  const Result<bitcoin::Block> block = bitcoin::parse_block(raw_block);
  if (!block) return block.error();
  return table_rows(*block);
}

Result<ChainTransaction> transaction_of(std::string_view hex) {
  const Result<bitcoin::Transaction> tx = bitcoin::parse_transaction_hex(hex);
  if (!tx) return tx.error();
  return table_row(*tx, bitcoin::txid(*tx));
}

}  // namespace roulette::chaos::workload::payments
