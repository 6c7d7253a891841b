// What the payment workload does to its regtest node for a chain fault (docs/guides/faults.md), and
// the names under which it records the node's answers in FaultFacts::seen.
#pragma once

#include <cstdint>
#include <string_view>

#include "chaos/fault/injection.h"
#include "common/base/time.h"

namespace roulette::chaos::workload::payments {

inline constexpr char kChainTarget[] = "chain";    // in a rule
inline constexpr char kChainVictim[] = "(chain)";  // in a schedule and in records

enum class ChainAction : std::uint8_t { HoldBlocks, Evict, Reorganise, Lag, Orphan, Confirm };

struct ChainFault {
  ChainAction action = ChainAction::HoldBlocks;
  std::uint32_t depth = 0;  // in blocks
  Duration length{};
};

class ChainControl : public fault::WorkloadControl {
 public:
  // Returns at once. Chain faults take turns, and each first waits for a payment that it can hit.
  virtual void inject(const ChainFault& fault, fault::Injection& run) = 0;
};

// By how many blocks a fault of the kind with this name makes the chain longer.
[[nodiscard]] std::int64_t blocks_added(std::string_view name,
                                        const fault::FaultParameters& parameters);
// Whether that kind takes payments out of blocks or the mempool.
[[nodiscard]] bool takes_payments_back(std::string_view name);

// The payments that the fault hit, and their orders.
inline constexpr char kSeenTransactions[] = "transactions";
inline constexpr char kSeenOrders[] = "orders";
inline constexpr char kSeenProblem[] = "problem";  // only if the node could not be changed
// The node is asked three times. A name is one of the next three, followed by one of the last four.
inline constexpr char kSeenBefore[] = "before_";  // the fault
inline constexpr char kSeenDuring[] = "during_";  // as soon as it has taken effect
inline constexpr char kSeenAfter[] = "after_";    // when it is over, and no block was mined yet
inline constexpr char kSeenTip[] = "tip";
inline constexpr char kSeenHeight[] = "height";
inline constexpr char kSeenMempool[] = "mempool";  // those of the payments that were in it
inline constexpr char kSeenMined[] = "mined";      // those that were in a block of its best chain

}  // namespace roulette::chaos::workload::payments
