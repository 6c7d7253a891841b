// See series_coins.h.
#include "chaos/workload/payments/series_coins.h"

#include <optional>

#include "chaos/record/record_writer.h"
#include "chaos/workload/payments/judge/payment_facts.h"
#include "chaos/workload/series_files.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr char kCoinsFormat[] = "roulette-coins";

Status recall_usual_coins(const std::filesystem::path& file, NodeFacts& facts) {
  const auto take = [&facts](record::FieldReader& line) {
    if (line.read<record::StateLineHead>().kind != UsualCoins::kKind) return;
    const auto usual = line.read<UsualCoins>();
    if (line.good()) facts.usual = usual;
  };
  if (Status read = read_series_lines(file, take); !read || facts.usual) return read;
  return Error{ErrorKind::Io,
               file.string() + " cannot be read: restore it, or remove it to forget that run"};
}

}  // namespace

Status share_usual_coins(const std::filesystem::path& series, const std::string& run,
                         const std::vector<Order>& orders, const RecordedChain& chain,
                         NodeFacts& facts) {
  const std::filesystem::path folder = series / "coins";
  const auto files = series_files(folder);
  if (!files) return files.error();
  if (!files->empty()) return recall_usual_coins(files->back(), facts);
  // No fault is listed: a run whose transactions changed after one has that doubt itself.
  Payments payments;
  payments.orders = orders;
  payments.chain = chain;
  payments.node = facts;
  const std::optional<UsualCoins> usual = usual_coins(payments);
  if (!usual) return {};
  return write_series_file(folder, run, kCoinsFormat, [&usual](record::RecordWriter& file) {
    file.write(UsualCoins::kKind, 0, UsualCoins(*usual));
  });
}

}  // namespace roulette::chaos::workload::payments
