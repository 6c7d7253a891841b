// See series_nonces.h.
#include "chaos/workload/payments/series_nonces.h"

#include <map>
#include <utility>
#include <vector>

#include "chaos/judge/wording.h"
#include "chaos/record/record_writer.h"
#include "chaos/workload/series_files.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr char kNoncesFormat[] = "roulette-nonces";

// The other blocks are still read after an error, so that later runs lack as little as possible.
Status collect_mined_signatures(const std::string& run, const RecordedChain& chain,
                                std::vector<EarlierSignature>& out) {
  const MinedTransactions mined = read_chain(chain);
  for (const ChainTransaction& tx : mined.all) {
    for (const TransactionSignature& one : tx.signatures)
      out.push_back({run, tx.place_of(one), to_hex(one.r), to_hex(one.s)});
  }
  if (!mined.defect || mined.defect->code != "exported-block-damaged") return {};
  return Error{ErrorKind::Corrupt, judge::text_of(*mined.defect)};
}

Status find_reused_nonces(const std::vector<std::filesystem::path>& files,
                          const std::vector<EarlierSignature>& own, NodeFacts& facts) {
  std::map<std::string, std::string> wanted;  // s, by r
  for (const EarlierSignature& one : own) wanted.emplace(one.r, one.s);
  const auto take = [&](record::FieldReader& line) {
    if (line.read<record::StateLineHead>().kind != EarlierSignature::kKind) return;
    auto earlier = line.read<EarlierSignature>();
    const auto found = wanted.find(earlier.r);
    if (!line.good() || found == wanted.end() || found->second == earlier.s) return;
    wanted.erase(found);
    facts.earlier_signatures.push_back(std::move(earlier));
  };
  for (const std::filesystem::path& file : files) {
    if (Status read = read_series_lines(file, take); !read) return read;
  }
  return {};
}

}  // namespace

Status compare_series_nonces(const std::filesystem::path& series, const std::string& run,
                             const RecordedChain& chain, NodeFacts& facts) {
  const std::filesystem::path folder = series / "nonces";
  const auto files = series_files(folder);
  if (!files) return files.error();
  std::vector<EarlierSignature> own;
  const Status parsed = collect_mined_signatures(run, chain, own);
  const Status read = find_reused_nonces(*files, own, facts);
  const Status kept =
      write_series_file(folder, run, kNoncesFormat, [&own](record::RecordWriter& file) {
        for (const EarlierSignature& one : own)
          file.write(EarlierSignature::kKind, 0, EarlierSignature(one));
      });
  if (!parsed) return parsed;
  return read ? kept : read;
}

}  // namespace roulette::chaos::workload::payments
