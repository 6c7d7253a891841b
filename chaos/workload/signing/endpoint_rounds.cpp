// See endpoint_rounds.h.
#include "chaos/workload/signing/endpoint_rounds.h"

#include <algorithm>
#include <utility>

#include "chaos/workload/signing/heartbeat_pace.h"

namespace roulette::chaos::workload::signing {
namespace {

// More than one round, because a busy machine may need longer to prove that the members are absent.
constexpr Duration kLastRoundBelowThreshold = seconds(1);

}  // namespace

void EndpointRounds::note_change(Instant now) {
  changed_ = now;
  next_round_ = kHeartbeat;
  for (Endpoint& endpoint : endpoints_) endpoint = {endpoint.serving, endpoint.serving, false};
}

void EndpointRounds::note_signed(std::size_t endpoint, Instant sent) {
  endpoints_[endpoint].serving = true;
  if (sent > changed_) endpoints_[endpoint].owed = false;
}

std::vector<std::size_t> EndpointRounds::take_due(GroupState group, Instant now) {
  if (!next_round_ || now < changed_ + *next_round_ || group == GroupState::Other) return {};
  const bool is_whole = group == GroupState::Whole;
  const Duration last = is_whole ? outage_limit_ + kHeartbeat : kLastRoundBelowThreshold;
  const Duration elapsed = now - changed_;
  next_round_ = elapsed < last ? std::optional(std::min(elapsed * 2, last)) : std::nullopt;
  std::vector<std::size_t> out;
  for (std::size_t i = 0; i < endpoints_.size(); ++i) {
    Endpoint& endpoint = endpoints_[i];
    // The heartbeats already ask a single endpoint until it signs.
    if (is_whole && (!endpoint.owed || endpoints_.size() == 1)) continue;
    // It may have become a standby, so later faults do not wait for it.
    if (is_whole && !next_round_) endpoint.serving = false;
    if (!std::exchange(endpoint.asking, true)) out.push_back(i);
  }
  return out;
}

bool EndpointRounds::is_settled(GroupState group) const {
  return group != GroupState::Whole || !next_round_ ||
         std::ranges::none_of(endpoints_, &Endpoint::owed);
}

}  // namespace roulette::chaos::workload::signing
