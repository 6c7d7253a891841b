// See recovery_watch.h.
#include "chaos/workload/client/recovery_watch.h"

#include <algorithm>
#include <cstddef>

namespace roulette::chaos::workload {
namespace {

constexpr std::uint64_t kRequestsForRate = 16;
constexpr std::size_t kRequestsInLaterHalf = 8;  // the judge counts only some of them
constexpr Duration kWaitForSlowLoad = seconds(30);

}  // namespace

void RecoveryWatch::note_change(Instant now) {
  *this = RecoveryWatch(outage_limit_);
  changed_ = now;
}

void RecoveryWatch::note_ended(Instant sent, bool succeeded) {
  if (sent < changed_) return;
  const Duration after = sent - changed_;
  ++ended_;
  latest_.push_back(after);
  if (latest_.size() > kRequestsInLaterHalf) latest_.pop_front();
  if (after > outage_limit_) ++ended_after_limit_;
  if (!succeeded) last_failure_ = std::max(last_failure_.value_or(after), after);
}

// The retries of the outage may all come at its beginning.
bool RecoveryWatch::lacks_sample(Duration watched) const {
  return std::ranges::any_of(
      latest_, [&](Duration after) { return after * 2 < watched && after < outage_limit_; });
}

bool RecoveryWatch::needs_requests(Instant now) const {
  const Duration watched = now - changed_;
  if (watched >= outage_limit_ * 2 + kWaitForSlowLoad) return false;
  // A third, because the judge's times differ a little from these.
  if (!last_failure_ || *last_failure_ * 3 < watched)
    return ended_ < kRequestsForRate || lacks_sample(watched);
  return watched < outage_limit_ * 2 || ended_after_limit_ < 2 * kRequestsForRate;
}

}  // namespace roulette::chaos::workload
