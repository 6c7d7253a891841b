// Keeps transactions unconfirmed around a fault, as they would be on a network with slow blocks.
//
// Invariant: no block is mined from begin() until every part is back and `after_recovery` has
// passed, except by a fault of the chain. A fault during a hold extends it. New orders are limited
// from the start of a hold until the first block after it, so that a wallet does not run out of
// coins or reach the node's limit of 25 unconfirmed ancestors. Whether a hold was long enough is
// the judge's decision.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "chaos/workload/payments/judge/payment_records.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::workload::payments {

class BlockHold {
 public:
  struct Hooks {
    std::function<void()> stop_mining;  // returns when no block is being mined
    std::function<void()> resume_mining;
    std::function<std::int64_t()> height;
    std::function<bool()> is_disturbed;
  };
  // `after_recovery` zero: blocks are never held. A part that is down for longer than
  // `longest_absence` after the last fault is no longer waited for.
  BlockHold(runtime::EventLoop& loop, Duration after_recovery, Duration longest_absence,
            Hooks hooks);

  [[nodiscard]] bool enabled() const { return after_recovery_ > Duration{}; }
  [[nodiscard]] bool active() const { return current_.has_value(); }
  // Call before each fault.
  void begin();
  // Whether a new order may be sent now. A `true` uses up one of those that the hold allows.
  [[nodiscard]] bool admit_order();
  // The hold admits at least so many more orders, the first one now.
  void allow_orders(std::uint32_t least);
  // The time from `since` until now during which blocks were held.
  [[nodiscard]] Duration held_since(Instant since) const;
  // Ends a hold that is still active, and returns all of them.
  [[nodiscard]] std::vector<MiningHold> finish();

 private:
  void look();
  void release();

  runtime::EventLoop& loop_;
  Duration after_recovery_, longest_absence_;
  Hooks hooks_;
  runtime::Timer timer_;
  std::vector<MiningHold> past_;
  std::optional<MiningHold> current_;
  Instant last_fault_, next_order_;
  std::optional<Instant> recovered_;
  std::uint32_t orders_left_ = 0;
};

}  // namespace roulette::chaos::workload::payments
