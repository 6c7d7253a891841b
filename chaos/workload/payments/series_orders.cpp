// See series_orders.h.
#include "chaos/workload/payments/series_orders.h"

#include <utility>

#include "chaos/record/record_writer.h"
#include "chaos/record/tolerant_reader.h"
#include "chaos/workload/payments/judge/payment_files.h"
#include "chaos/workload/payments/recorder.h"
#include "chaos/workload/series_files.h"
#include "common/bitcoin/transaction.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr char kSeriesFormat[] = "roulette-orders";

}  // namespace

Result<SeriesOrders> SeriesOrders::open(const std::filesystem::path& series, std::string run) {
  SeriesOrders out;
  out.folder_ = series / "orders";
  out.run_ = std::move(run);
  auto files = series_files(out.folder_);
  if (!files) return files.error();
  out.earlier_ = std::move(files).value();
  return out;
}

// A file has its tip, its start and its orders, in this order. An order's newest line counts. A run
// that was killed has left its last line incomplete, which is passed over.
Status SeriesOrders::find_orders(std::set<std::string> wanted, ChainPoint start,
                                 NodeFacts& facts) const {
  bool is_same_chain = true;
  const auto take = [&](record::FieldReader& line) {
    const std::string_view kind = line.read<record::StateLineHead>().kind;
    if (!is_same_chain) return;
    if (kind == EarlierOrder::kKind) {
      auto order = line.read<EarlierOrder>();
      if (!line.good()) return;
      ++facts.earlier_compared;
      if (wanted.erase(order.address) > 0) facts.earlier.push_back(std::move(order));
    } else if (kind == ChainPointLine::kTip || kind == ChainPointLine::kStart) {
      const auto read = line.read<ChainPointLine>();
      const ChainPoint point{read.height, bitcoin::txid_from_hex(read.hash).value_or(Hash32{})};
      if (line.good() && kind == ChainPointLine::kTip)
        is_same_chain = continues_chain(point, start);
      if (line.good() && kind == ChainPointLine::kStart) start = point;
    }
  };
  for (auto file = earlier_.begin(); is_same_chain && file != earlier_.end(); ++file) {
    if (record::read_each_line(*file, take) != record::LinesRead::All)
      return Error{ErrorKind::Io,
                   file->string() + " cannot be read: restore it, or remove it to forget that run"};
  }
  return {};
}

Status SeriesOrders::write(const RecordedChain& chain, const OrderBook& book) const {
  const std::string name = run_ + ".ndjson";
  record::RecordWriter file;
  if (Status made = file.create(folder_, {name.c_str(), kSeriesFormat}); !made) return made;
  write_point(file, ChainPointLine::kTip, 0, chain.tip);
  write_point(file, ChainPointLine::kStart, 0, chain.start);
  for (const auto& [address, order] : book.orders())
    file.write(EarlierOrder::kKind, 0, EarlierOrder(order));
  return file.end(0);
}

Status SeriesOrders::close(const std::vector<EarlierOrder>& own, const RecordedChain& chain,
                           NodeFacts& facts) const {
  const std::vector<Payee> payees = payees_of(chain);
  std::set<std::string> others;
  for (const Payee& payee : payees) others.insert(payee.address);
  for (const EarlierOrder& order : own) others.erase(order.address);
  const Status read = find_orders(std::move(others), chain.start, facts);
  OrderBook book;
  for (const EarlierOrder& order : facts.earlier) book.add(order);
  for (const EarlierOrder& order : own) book.add(order);
  book.pay(run_, payees);
  const Status written = write(chain, book);
  return read ? written : read;
}

}  // namespace roulette::chaos::workload::payments
