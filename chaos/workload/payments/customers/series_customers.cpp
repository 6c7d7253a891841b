// See series_customers.h.
#include "chaos/workload/payments/customers/series_customers.h"

#include "chaos/workload/series_files.h"

namespace roulette::chaos::workload::payments {

Result<std::vector<OpeningLine>> customers_left(const std::filesystem::path& series) {
  const auto files = series_files(series / "customers");
  if (!files) return files.error();
  std::vector<OpeningLine> out;
  if (files->empty()) return out;
  const auto take = [&](record::FieldReader& line) {
    if (line.read<record::StateLineHead>().kind != OpeningLine::kKind) return;
    out.push_back(line.read<OpeningLine>());
  };
  // Without this file alone, the next run would compare the balances with older ones.
  const Status read = read_series_lines(files->front(), take,
                                        "remove its folder to forget the balances of earlier runs");
  if (!read) return read.error();
  return out;
}

Status leave_customers(const std::filesystem::path& series, const std::string& run,
                       const std::vector<OpeningLine>& customers) {
  return write_series_file(series / "customers", run, kCustomersRecord.format,
                           [&](record::RecordWriter& file) {
                             for (const OpeningLine& one : customers)
                               file.write(OpeningLine::kKind, 0, OpeningLine(one));
                           });
}

}  // namespace roulette::chaos::workload::payments
