// Runs the chain faults of a run one after another, on the run's loop (docs/guides/faults.md).
//
// Invariant: a fault counts as injected, and blocks are held for it, only once it has found a
// payment of this run to hit. One that finds none within a limit is given up.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "chaos/workload/payments/chain_control.h"
#include "chaos/workload/payments/mined_chain.h"
#include "chaos/workload/payments/payment_plan.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::workload::payments {

class ChainFaultQueue final : public ChainControl {
 public:
  struct View {
    std::function<const std::vector<Order>&()> asked;
    std::function<Duration(Instant since)> held_since;
    std::function<bool()> is_disturbed;  // by another fault
    std::function<void()> allow_order;   // one more, if blocks are held
  };
  // `least_search`: how long a fault waits for a payment at least, if the load waits for it.
  ChainFaultQueue(runtime::EventLoop& loop, MinedChain& chain, const PayoutPlan& plan,
                  Duration least_search, View view);

  void inject(const ChainFault& fault, fault::Injection& run) override;
  // True for a moment before the node is changed. A wallet that builds a transaction on coins that
  // vanish meanwhile does not broadcast it for many hours, and reports no error.
  [[nodiscard]] bool pauses_orders() const;

 private:
  struct Turn {
    ChainFault fault;
    fault::Injection* run = nullptr;
    std::shared_ptr<NodeFault> at_node = {};
    std::size_t orders = 0;  // that `at_node` knows
    Instant began = {}, next_order = {};
    std::optional<Instant> aimed = {}, in_effect = {};
    bool injected = false;
  };

  void look();
  void search(Turn& turn);
  void begin_when_due(Turn& turn);
  void withdraw(Turn& turn);
  void end_turn();

  runtime::EventLoop& loop_;
  MinedChain& chain_;
  View view_;
  Amount fee_from_amount_;
  Duration search_limit_;
  std::deque<Turn> turns_;
  runtime::Timer timer_{loop_, [this] { look(); }};
};

}  // namespace roulette::chaos::workload::payments
