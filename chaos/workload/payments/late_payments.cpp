// See late_payments.h.
#include "chaos/workload/payments/late_payments.h"

#include <fstream>
#include <map>

#include "chaos/evidence/canary/chain.h"
#include "chaos/record/history_lines.h"
#include "chaos/record/payment_lines.h"
#include "chaos/record/system_files.h"
#include "chaos/record/tolerant_reader.h"
#include "chaos/workload/payments/judge/earlier_orders.h"
#include "chaos/workload/payments/judge/payment_files.h"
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

Result<std::vector<Payee>> payees_in_line(record::FieldReader& line) {
  const std::string_view kind = line.read<record::StateLineHead>().kind;
  Result<std::vector<ChainTransaction>> mined = std::vector<ChainTransaction>();
  if (kind == ListedBlock::kKind) mined = transactions_of(line.read<ListedBlock>());
  if (kind == BlockLine::kKind)
    mined = transactions_of(from_hex(line.read<BlockLine>().hex).value_or(Bytes()));
  if (!line.good()) return Error{ErrorKind::Corrupt, line.defect()};
  if (!mined) return mined.error();
  return payees_of(*mined);
}

// A malformed line is an error: it may be the block with the late payment.
Status read_payees(const fs::path& blocks, std::map<std::string, std::string>& txids) {
  record::LineParser parser;
  std::uint64_t number = 0;
  return each_line(blocks, [&](const std::string& text) -> Status {
    if (++number == 1) return {};  // the header
    record::FieldReader line = parser.parse(text);
    const Result<std::vector<Payee>> payees = payees_in_line(line);
    if (!payees) return payees.error().with_context("line " + std::to_string(number));
    for (const Payee& payee : *payees) txids.emplace(payee.address, payee.txid);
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
  std::map<std::string, std::string> txids;  // by address
  if (Status read = read_payees(blocks, txids); !read) return read;
  const auto remembered = kOrders.list(root);
  if (!remembered) return remembered.error();
  for (const std::uint64_t earlier : *remembered) {
    if (earlier >= segment) break;
    const Status compared = each_line(kOrders.path(root, earlier), [&](const std::string& address) {
      const auto paid = txids.find(address);
      if (paid == txids.end()) return Status{};
      raise({"late-payment", "transaction " + paid->second + " pays " + address +
                                 ", whose order was closed in segment " + std::to_string(earlier)});
      return keep_evidence(kBundles.path(root, earlier), kRuns.path(root, segment));
    });
    if (!compared) return compared;
  }
  return passed ? remember_orders(run / "history.ndjson", kOrders.path(root, segment)) : Status{};
}

}  // namespace roulette::chaos::workload::payments
