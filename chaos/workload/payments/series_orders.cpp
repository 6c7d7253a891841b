// See series_orders.h.
#include "chaos/workload/payments/series_orders.h"

#include <algorithm>
#include <utility>

#include "chaos/workload/payments/judge/payment_files.h"
#include "chaos/workload/payments/recorder.h"
#include "chaos/workload/series_files.h"
#include "common/bitcoin/transaction.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr char kSeriesFormat[] = "roulette-orders";

std::optional<ChainPoint> series_point(record::FieldReader& line) {
  const auto read = line.read<ChainPointLine>();
  if (!line.good()) return std::nullopt;
  return ChainPoint{read.height, bitcoin::txid_from_hex(read.hash).value_or(Hash32{})};
}

void begin_order_file(record::RecordWriter& file, const ChainPoint& start, const ChainPoint& tip) {
  write_point(file, ChainPointLine::kTip, 0, tip);
  write_point(file, ChainPointLine::kStart, 0, start);
}

Amount newly_paid(const EarlierOrder& order, const std::vector<Payee>& payees) {
  Amount out;
  for (const Payee& payee : payees) {
    if (payee.address == order.address && std::ranges::count(order.txids, payee.txid) == 0)
      out += payee.amount;
  }
  return out;
}

// What paid these orders may be gone with the old chain, or may still be in a block. So a further
// payment is neither a violation nor harmless: the order counts as owed, and the result is an
// error.
Status take_from_old_chain(std::vector<EarlierOrder> orders, const std::vector<Payee>& payees,
                           NodeFacts& facts) {
  Status out;
  for (EarlierOrder& order : orders) {
    const Amount paid = newly_paid(order, payees);
    if (paid > order.owed && !order.txids.empty()) {
      order.owed = paid;
      out = Error{ErrorKind::Corrupt,
                  "order " + order.id + " of " + order.run +
                      " was paid again after the node had lost blocks: keep the node's chain "
                      "between runs, or clear the service's data with it"};
    }
    facts.earlier.push_back(std::move(order));
  }
  return out;
}

}  // namespace

Result<SeriesOrders> SeriesOrders::open(const std::filesystem::path& series, std::string run) {
  SeriesOrders out;
  out.folder_ = series / "orders";
  out.run_ = std::move(run);
  auto files = series_files(out.folder_);
  if (!files) return files.error();
  out.earlier_ = std::move(files).value();
  const auto take_tip = [&out](record::FieldReader& line) {
    if (line.read<record::StateLineHead>().kind == ChainPointLine::kTip)
      out.compared_until_ = series_point(line);
  };
  for (const std::filesystem::path& file : out.earlier_) {
    if (const Status read = read_series_lines(file, take_tip); !read) return read.error();
    if (out.compared_until_) break;
  }
  return out;
}

// Until its export the run has compared no block, so its tip is its start.
Status SeriesOrders::note(const Order& order, const ChainPoint& start) {
  Status begun;
  if (!sent_) {
    const std::string name = run_ + ".ndjson";
    begun = sent_.emplace().create(folder_, {name.c_str(), kSeriesFormat});
    begin_order_file(*sent_, start, start);
  }
  sent_->write(EarlierOrder::kKind, 0, EarlierOrder{run_, order.id, order.address, order.amount});
  return begun ? sent_->status() : begun;
}

// A file has its tip, its start and its orders, in this order. An order's newest line counts.
Status SeriesOrders::find_orders(std::set<std::string> wanted, ChainPoint start, NodeFacts& facts,
                                 std::vector<EarlierOrder>& of_old_chain) const {
  bool is_same_chain = true;
  const auto take = [&](record::FieldReader& line) {
    const std::string_view kind = line.read<record::StateLineHead>().kind;
    if (kind == EarlierOrder::kKind) {
      auto order = line.read<EarlierOrder>();
      if (!line.good()) return;
      ++facts.earlier_compared;
      if (wanted.erase(order.address) > 0)
        (is_same_chain ? facts.earlier : of_old_chain).push_back(std::move(order));
    } else if (kind == ChainPointLine::kTip) {
      const std::optional<ChainPoint> tip = series_point(line);
      is_same_chain = is_same_chain && (!tip || continues_chain(*tip, start));
    } else if (kind == ChainPointLine::kStart) {
      start = series_point(line).value_or(start);
    }
  };
  for (const std::filesystem::path& file : earlier_) {
    if (Status read = read_series_lines(file, take); !read) return read;
  }
  return {};
}

Status SeriesOrders::write(const RecordedChain& chain, const OrderBook& book) const {
  return write_series_file(folder_, run_, kSeriesFormat, [&](record::RecordWriter& file) {
    begin_order_file(file, chain.start, chain.tip);
    for (const auto& [address, order] : book.orders())
      file.write(EarlierOrder::kKind, 0, EarlierOrder(order));
  });
}

Status SeriesOrders::close(const std::vector<EarlierOrder>& own, const RecordedChain& chain,
                           NodeFacts& facts) const {
  const std::vector<Payee> payees = payees_of(read_chain(chain).all);
  std::set<std::string> others;
  for (const Payee& payee : payees) others.insert(payee.address);
  for (const EarlierOrder& order : own) others.erase(order.address);
  std::vector<EarlierOrder> of_old_chain;
  const Status read = find_orders(std::move(others), chain.start, facts, of_old_chain);
  const Status settled = take_from_old_chain(std::move(of_old_chain), payees, facts);
  OrderBook book;
  for (const EarlierOrder& order : facts.earlier) book.add(order);
  for (const EarlierOrder& order : own) book.add(order);
  book.pay(run_, chain, payees);
  const Status written = write(chain, book);
  if (!read) return read;
  return written ? settled : written;
}

}  // namespace roulette::chaos::workload::payments
