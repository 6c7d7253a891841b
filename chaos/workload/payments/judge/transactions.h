// The one table of transactions and transfers, which Bitcoin's blocks and a chain driver both fill.
//
// Invariant: only this loader reads a block, a script or a signature's encoding.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "chaos/judge/finding.h"
#include "chaos/workload/payments/judge/chain_listing.h"
#include "common/base/result.h"

namespace roulette::chaos::workload::payments {

struct RecordedChain;

// Of ECDSA, `s` is the lower of s and -s, which are the same signature.
struct TransactionSignature {
  ByteArray<32> r{}, s{};
  bool is_schnorr = false;
  std::optional<std::uint32_t> input = {};  // only on Bitcoin
};

struct ChainTransaction {
  std::string txid;
  std::int64_t height = 0;
  std::uint32_t line = 0;  // of its block, or of the tap's message that carried it
  // On Bitcoin one for each output, without `from`. `to` is "script HEX" if there is no address.
  std::vector<ListedTransfer> transfers = {};
  std::vector<TransactionSignature> signatures = {};
  std::vector<std::string> spends = {};  // on Bitcoin: "txid:vout"
  std::int64_t vsize = 1;                // on Bitcoin
  std::string payer = {};                // from a driver, like `fee`
  std::optional<Amount> fee = {};

  // "txid:0", or the txid alone.
  [[nodiscard]] std::string place_of(const TransactionSignature& signature) const;
};

struct MinedTransactions {
  std::vector<ChainTransaction> all;                 // in the order of the chain, without coinbases
  std::map<std::int64_t, std::string> block_hashes;  // by height
  std::optional<judge::Finding> defect;              // why the blocks are not one whole chain
};
// A block that does not parse has no transactions.
[[nodiscard]] MinedTransactions read_chain(const RecordedChain& chain);

[[nodiscard]] std::vector<ChainTransaction> transactions_of(const ListedBlock& block);
[[nodiscard]] Result<std::vector<ChainTransaction>> transactions_of(const Bytes& raw_block);
// Of one Bitcoin transaction in hex.
[[nodiscard]] Result<ChainTransaction> transaction_of(std::string_view hex);

}  // namespace roulette::chaos::workload::payments
