// See recovery_watch.h.
#include "chaos/workload/signing/recovery_watch.h"

#include <algorithm>

namespace roulette::chaos::workload::signing {
namespace {

constexpr std::uint64_t kRequestsForRate = 16;
constexpr Duration kWaitForSlowLoad = seconds(30);

}  // namespace

void RecoveryWatch::note_change(Instant now) {
  *this = RecoveryWatch(outage_limit_);
  changed_ = now;
}

void RecoveryWatch::note_ended(Instant sent, bool is_signed) {
  if (sent < changed_) return;
  const Duration after = sent - changed_;
  ++ended_;
  if (after > outage_limit_) ++ended_after_limit_;
  if (!is_signed) last_failure_ = std::max(last_failure_.value_or(after), after);
}

bool RecoveryWatch::needs_requests(Instant now) const {
  const Duration watched = now - changed_;
  if (watched >= outage_limit_ * 2 + kWaitForSlowLoad) return false;
  // A third, because the judge's times differ a little from these.
  if (!last_failure_ || *last_failure_ * 3 < watched) return ended_ < kRequestsForRate;
  return watched < outage_limit_ * 2 || ended_after_limit_ < 2 * kRequestsForRate;
}

}  // namespace roulette::chaos::workload::signing
