// The orders of the earlier runs of an exploration or a canary, in the folder of their series.
//
// Invariant: a run adds its orders when it has exported its chain, whatever its verdict. Nothing is
// judged here: those that this run's blocks pay are copied into its records, for the judge.
#pragma once

#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "chaos/workload/payments/judge/earlier_orders.h"
#include "common/base/result.h"

namespace roulette::chaos::workload::payments {

class SeriesOrders {
 public:
  // `run`: the name of this run's folder.
  [[nodiscard]] static Result<SeriesOrders> open(const std::filesystem::path& series,
                                                 std::string run);

  // Fills the earlier orders of `facts`, and keeps what each of them and of `own` is now owed.
  [[nodiscard]] Status close(const std::vector<EarlierOrder>& own, const RecordedChain& chain,
                             NodeFacts& facts) const;
  [[nodiscard]] const std::string& run() const { return run_; }

 private:
  [[nodiscard]] Status find_orders(std::set<std::string> wanted, ChainPoint start,
                                   NodeFacts& facts) const;
  [[nodiscard]] Status write(const RecordedChain& chain, const OrderBook& book) const;

  std::filesystem::path folder_;
  std::string run_;
  std::vector<std::filesystem::path> earlier_;  // the newest first
};

}  // namespace roulette::chaos::workload::payments
