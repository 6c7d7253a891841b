// See heartbeat_pace.h.
#include "chaos/workload/signing/heartbeat_pace.h"

#include <algorithm>
#include <vector>

#include "chaos/base/stats/quantile.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr std::size_t kTimesKept = 5;
constexpr Duration kTimeToTakeEffect = milliseconds(100);  // an earlier request may precede a fault

}  // namespace

void HeartbeatPace::note_signature_time(Duration took) {
  times_.push_back(took);
  if (times_.size() > kTimesKept) times_.pop_front();
}

Duration HeartbeatPace::usual_time() const {
  std::vector<std::int64_t> times_us;
  for (const Duration took : times_) times_us.push_back(took.us);
  return microseconds(stats::quantile(times_us, 0.5, stats::Tie::Upper));
}

void HeartbeatPace::note_requests(std::uint64_t count, Instant now) {
  allowance_ += static_cast<std::int64_t>(count);
  last_fresh_ = now;
}

void HeartbeatPace::note_heartbeat(Instant now) {
  --allowance_;
  last_fresh_ = now;
}

bool HeartbeatPace::is_due(const SignerSituation& signer, Instant now) const {
  const Duration usual = usual_time();
  const Duration stall = std::min(Duration{outage_limit_.us / 2}, std::max(seconds(1), usual * 4));
  const bool stalled = signer.unsigned_since && now > *signer.unsigned_since + stall;
  if (!signer.unsettled && !stalled) return false;
  // However slow the signer is, each change is followed by one soon: a probe needs it.
  if (last_fresh_ < signer.last_change + kTimeToTakeEffect &&
      now >= signer.last_change + kHeartbeat)
    return true;
  const Duration gap = allowance_ > 0 ? Duration{} : sparse_gap(signer);
  return now >= last_fresh_ + std::max({kHeartbeat, usual * 2, gap});
}

// The gaps double, but halve again towards the moment at which the objective would be missed. A
// signer that is back before then is therefore seen to be.
Duration HeartbeatPace::sparse_gap(const SignerSituation& signer) const {
  const Instant since =
      signer.unsettled ? signer.last_change : signer.unsigned_since.value_or(signer.last_change);
  Duration gap = last_fresh_ - since;
  if (!signer.has_quorum) return gap;
  // While signing works, an outage could begin at any time.
  if (!signer.unsigned_since) return std::min(gap, outage_limit_);
  for (const Instant from : {*signer.unsigned_since, signer.last_change}) {
    const Duration left = from + outage_limit_ - last_fresh_;
    if (left > Duration{}) gap = std::min(gap, Duration{left.us / 2});
  }
  return std::min(gap, outage_limit_);
}

}  // namespace roulette::chaos::workload::signing
