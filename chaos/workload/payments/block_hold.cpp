// See block_hold.h.
#include "chaos/workload/payments/block_hold.h"

#include <algorithm>
#include <utility>

namespace roulette::chaos::workload::payments {
namespace {

constexpr Duration kHoldLook = milliseconds(50);
constexpr std::uint32_t kOrdersInHold = 10;
// After each further fault and each recovery, so that the records show when the service was back.
constexpr std::uint32_t kOrdersAfterChange = 2;
constexpr Duration kOrderSpacing = seconds(1);
constexpr Duration kFirstBlockLimit = seconds(5);  // the node may be unable to mine

}  // namespace

BlockHold::BlockHold(runtime::EventLoop& loop, Duration after_recovery, Duration longest_absence,
                     Hooks hooks)
    : loop_(loop),
      after_recovery_(after_recovery),
      longest_absence_(longest_absence),
      hooks_(std::move(hooks)),
      timer_(loop, [this] { look(); }) {}

void BlockHold::begin() {
  if (!enabled()) return;
  if (!current_) {
    hooks_.stop_mining();
    current_ = MiningHold{loop_.now().us, 0, hooks_.height(), 0};
    orders_left_ = kOrdersInHold;
  }
  allow_orders(kOrdersAfterChange);
  last_fault_ = loop_.now();
  recovered_.reset();
  timer_.arm(loop_.now() + kHoldLook);
}

void BlockHold::allow_orders(std::uint32_t least) {
  orders_left_ = std::max(orders_left_, least);
  next_order_ = loop_.now();
}

void BlockHold::look() {
  const Instant now = loop_.now();
  if (hooks_.is_disturbed() && now - last_fault_ < longest_absence_) {
    recovered_.reset();
  } else if (!recovered_) {
    recovered_ = now;
    allow_orders(kOrdersAfterChange);
  } else if (now - *recovered_ >= after_recovery_) {
    return release();
  }
  timer_.arm(now + kHoldLook);
}

void BlockHold::release() {
  timer_.cancel();
  if (!current_) return;
  current_->until_us = loop_.now().us;
  current_->until_height = hooks_.height();
  past_.push_back(*current_);
  current_.reset();
  hooks_.resume_mining();
}

bool BlockHold::admit_order() {
  if (!current_) {
    return past_.empty() || hooks_.height() > past_.back().until_height ||
           loop_.now() - Instant{past_.back().until_us} >= kFirstBlockLimit;
  }
  if (orders_left_ == 0 || loop_.now() < next_order_) return false;
  --orders_left_;
  next_order_ = loop_.now() + kOrderSpacing;
  return true;
}

Duration BlockHold::held_since(Instant since) const {
  const std::int64_t now_us = loop_.now().us;
  const std::int64_t active_us = current_ ? now_us - std::max(since.us, current_->from_us) : 0;
  return microseconds(held_between(past_, since.us, now_us) + active_us);
}

std::vector<MiningHold> BlockHold::finish() {
  release();
  return past_;
}

}  // namespace roulette::chaos::workload::payments
