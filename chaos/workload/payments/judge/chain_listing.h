// A chain as a chain driver lists it (docs/guides/other-chains.md). The driver's answers and the
// lines of state/blocks.ndjson have the same fields.
//
// Invariant: a value that was read without a defect has valid names, hashes and amounts. Whether
// the blocks form a chain is for listed_chain.h to say.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/record/fields.h"
#include "chaos/workload/payments/judge/amount.h"
#include "common/base/bytes.h"

namespace roulette::chaos::workload::payments {

inline constexpr std::size_t kMostListedNameBytes = 128;

// An address, an asset, a unit or a network: letters, digits and any of ":._-".
[[nodiscard]] bool is_listed_name(std::string_view text);
// What stands for such an address where Bitcoin has an output script.
[[nodiscard]] inline Bytes listed_script(const std::string& address) {
  return {address.begin(), address.end()};
}
// One that is not required may be empty.
void name_field(record::FieldVisitor& field, const char* name, std::string& text,
                record::FieldRule rule = record::kRequired);
// As a string of decimal digits.
void amount_field(record::FieldVisitor& field, const char* name, Amount& amount);
// Its second half, for a field that has been visited.
void take_amount(record::FieldVisitor& field, const char* name, const std::string& digits,
                 Amount& amount);

struct ListedTransfer {
  std::string from = {}, to = {};
  Amount amount = {};
  std::string asset = {};  // empty: the one in which orders are paid
  [[nodiscard]] bool can_pay() const { return asset.empty() && amount > 0; }
  void fields(record::FieldVisitor& field);
};

// The sums of those that can pay an order, by address.
[[nodiscard]] std::map<std::string, Amount> paid_by(const std::vector<ListedTransfer>& transfers);

// Of ECDSA over secp256k1.
struct ListedSignature {
  std::string r = {}, s = {};
  void fields(record::FieldVisitor& field);
};

struct ListedTransaction {
  std::string txid = {}, payer = {};  // of the fee
  Amount fee = {};
  std::vector<ListedTransfer> transfers = {};  // none if it failed
  std::string raw = {};                        // to give it back to the node; not recorded
  std::vector<ListedSignature> signatures = {};
  void fields(record::FieldVisitor& field);
};

struct ListedBlock {
  static constexpr std::string_view kKind = "listed";
  std::int64_t height = 0;
  std::string hash = {}, parent = {};
  std::vector<ListedTransaction> transactions = {};
  void fields(record::FieldVisitor& field);
};

// What the driver says of its chain when it opens it.
struct ChainDescription {
  std::string network = {}, unit = {}, fee_unit = {};
  std::vector<std::string> wallet = {}, destinations = {};  // of the file, in the driver's spelling
  void fields(record::FieldVisitor& field);
};

// A file that the driver's process runs.
struct DriverFile {
  std::string kind = {}, name = {};  // as in a part's `software`
  std::string sha256 = {};           // empty: it could not be read
  void fields(record::FieldVisitor& field);
};

struct DriverLine {
  static constexpr std::string_view kKind = "driver";
  ChainDescription chain = {};
  std::vector<DriverFile> files = {};
  std::int64_t opened_height = 0;
  void fields(record::FieldVisitor& field);
};

// What an address had when the driver opened the chain, and at the tip.
struct BalanceLine {
  static constexpr std::string_view kKind = "balance";
  std::string address = {};
  Amount before = {}, after = {};
  void fields(record::FieldVisitor& field);
};

// A line like UnminedLine, for a transaction that the node once had and no longer has.
inline constexpr std::string_view kDroppedKind = "dropped";

struct ChainListing {
  DriverLine driver = {};
  std::vector<ListedBlock> blocks = {};
  std::vector<BalanceLine> balances = {};  // of each order and each address of the wallet
  std::vector<std::string> dropped = {};
};

}  // namespace roulette::chaos::workload::payments
