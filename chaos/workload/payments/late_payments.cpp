// See late_payments.h.
#include "chaos/workload/payments/late_payments.h"

#include <fstream>
#include <map>

#include "chaos/evidence/canary/chain.h"
#include "chaos/record/history_lines.h"
#include "chaos/record/payment_lines.h"
#include "chaos/record/system_files.h"
#include "chaos/record/tolerant_reader.h"
#include "chaos/workload/payments/judge/payment_files.h"
#include "common/bitcoin/chain_facts.h"
#include "common/bitcoin/order_address.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::workload::payments {
namespace {

namespace fs = std::filesystem;
using evidence::canary::kBundles;
using evidence::canary::kOrders;
using evidence::canary::kRuns;

Status each_line(const fs::path& file, const std::function<Status(const std::string&)>& take) {
  std::ifstream in(file);
  for (std::string line; std::getline(in, line);)
    if (Status taken = take(line); !taken) return taken.error().with_context(file.string());
  return in.eof() ? Status{} : Error{ErrorKind::Io, file.string() + " cannot be read"};
}

void add_listed_payees(const ListedBlock& block, std::map<std::string, Hash32>& txids) {
  for (const ListedTransaction& tx : block.transactions) {
    for (const auto& [address, sum] : paid_by(tx.transfers))
      txids.emplace(address, bitcoin::txid_from_hex(tx.txid).value_or(Hash32{}));
  }
}

Status read_payees(const fs::path& blocks, std::map<std::string, Hash32>& txids) {
  record::LineParser parser;
  return each_line(blocks, [&](const std::string& text) -> Status {
    record::FieldReader line = parser.parse(text);
    const std::string_view kind = line.read<record::StateLineHead>().kind;
    if (kind == ListedBlock::kKind) add_listed_payees(line.read<ListedBlock>(), txids);
    if (kind != BlockLine::kKind) return {};
    const auto block = bitcoin::parse_block_hex(line.read<BlockLine>().hex);
    if (!block) return block.error();
    for (std::size_t i = 0; i < block->txids.size(); ++i) {
      for (const bitcoin::TxOut& output : block->transactions[i].outputs)
        if (const auto address = bitcoin::order_address(output.script))
          txids.emplace(*address, block->txids[i]);
    }
    return {};
  });
}

Status remember_orders(const fs::path& history, const fs::path& to) {
  std::string addresses;
  record::LineParser parser;
  const Status read = each_line(history, [&](const std::string& text) {
    record::FieldReader line = parser.parse(text);
    if (record::history_type(line) == record::KeyLine::kType)
      addresses.append(line.read<record::PaymentPayload>().address).append("\n");
    return Status{};
  });
  return read ? runtime::write_file_durably(to, as_bytes(addresses)) : read;
}

// The earlier bundle is half of the evidence, and retention would delete it.
Status keep_evidence(const fs::path& bundle, const fs::path& folder) {
  std::error_code error;
  if (fs::exists(bundle, error))
    fs::copy_file(bundle, folder / bundle.filename(), fs::copy_options::skip_existing, error);
  return error ? Error{ErrorKind::Io, bundle.string() + ": " + error.message()} : Status{};
}

}  // namespace

Status check_late_payments(const fs::path& root, std::uint64_t segment, const fs::path& run,
                           bool passed, const record::Raise& raise) {
  const fs::path blocks = run / "state/blocks.ndjson";
  if (std::error_code unused; !fs::exists(blocks, unused)) return {};
  std::map<std::string, Hash32> txids;  // by address
  if (Status read = read_payees(blocks, txids); !read) return read;
  const auto remembered = kOrders.list(root);
  if (!remembered) return remembered.error();
  for (const std::uint64_t earlier : *remembered) {
    if (earlier >= segment) break;
    const Status compared = each_line(kOrders.path(root, earlier), [&](const std::string& address) {
      const auto paid = txids.find(address);
      if (paid == txids.end()) return Status{};
      raise({"late-payment", "transaction " + bitcoin::txid_to_hex(paid->second) + " pays " +
                                 address + ", whose order was closed in segment " +
                                 std::to_string(earlier)});
      return keep_evidence(kBundles.path(root, earlier), kRuns.path(root, segment));
    });
    if (!compared) return compared;
  }
  return passed ? remember_orders(run / "history.ndjson", kOrders.path(root, segment)) : Status{};
}

}  // namespace roulette::chaos::workload::payments
