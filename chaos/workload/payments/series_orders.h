// The orders of the earlier runs of an exploration or a canary, in the folder of their series.
//
// Invariant: a run adds each order before it is sent, as still owed, so the order is known however
// the run ends. One that exports its chain replaces its file with what its blocks show. Nothing is
// judged here: the orders that this run's blocks pay are copied into its records, for the judge.
#pragma once

#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/record/record_writer.h"
#include "chaos/workload/payments/judge/earlier_orders.h"
#include "common/base/result.h"

namespace roulette::chaos::workload::payments {

class SeriesOrders {
 public:
  // `run`: the name of this run's folder.
  [[nodiscard]] static Result<SeriesOrders> open(const std::filesystem::path& series,
                                                 std::string run);

  // The last block that an earlier run has compared with the orders.
  [[nodiscard]] const std::optional<ChainPoint>& compared_until() const { return compared_until_; }
  // `start`: where the chain of this run begins. After an error, every later call has one too.
  [[nodiscard]] Status note(const Order& order, const ChainPoint& start);
  // Fills the earlier orders of `facts`, and keeps what each of them and of `own` is now owed.
  // Also an error if an order that was paid on a chain that the node has lost is paid again.
  [[nodiscard]] Status close(const std::vector<EarlierOrder>& own, const RecordedChain& chain,
                             NodeFacts& facts) const;
  [[nodiscard]] const std::string& run() const { return run_; }

 private:
  [[nodiscard]] Status find_orders(std::set<std::string> wanted, ChainPoint start, NodeFacts& facts,
                                   std::vector<EarlierOrder>& of_old_chain) const;
  [[nodiscard]] Status write(const RecordedChain& chain, const OrderBook& book) const;

  std::filesystem::path folder_;
  std::string run_;
  std::vector<std::filesystem::path> earlier_;  // the newest first
  std::optional<ChainPoint> compared_until_;
  std::optional<record::RecordWriter> sent_;  // from the first order on
};

}  // namespace roulette::chaos::workload::payments
