// See first_attempts.h.
#include "chaos/workload/signing/judge/first_attempts.h"

#include <algorithm>
#include <iterator>
#include <optional>

#include "chaos/workload/signing/judge/quorum_timeline.h"

namespace roulette::chaos::workload::signing {

std::map<std::int64_t, std::int64_t> rising_slots(const SigningHistory& history) {
  std::map<std::int64_t, std::int64_t> out;
  for (const SignRequest& request : history.requests) {
    const std::optional<std::int64_t>& slot = history.digests[request.digest].slot;
    if (slot && (out.empty() || *slot > out.rbegin()->first)) out[*slot] = request.invoked_us;
  }
  return out;
}

std::vector<QuietTime> quiet_times(const SigningHistory& history) {
  std::map<std::int64_t, std::uint64_t> ids;  // of the faults, by when they were sent
  for (const judge::FaultRecord& fault : history.faults) {
    if (fault.fired) ids[fault.sent_us] = fault.fault_id;
  }
  const std::vector<judge::Interval> faults = fault_times(history);
  std::vector<QuietTime> out;
  for (std::size_t i = 0; i < faults.size() && faults[i].to < history.end_us; ++i) {
    const bool is_last = i + 1 == faults.size();
    out.push_back({{faults[i].to, is_last ? history.end_us : faults[i + 1].from},
                   std::prev(ids.upper_bound(faults[i].to))->second,
                   is_last && !history.interrupted});
  }
  return out;
}

FirstAttempts::FirstAttempts(const SigningHistory& history)
    : history_(history), delays_(history.events), rising_slots_(rising_slots(history)) {}

bool FirstAttempts::is_first_attempt(const SignRequest& request, std::int64_t until_us) const {
  const Digest& digest = history_.digests[request.digest];
  const auto is_copy = [this](std::size_t one) {
    return history_.requests[one].intent == "duplicate";
  };
  const bool has_ended =
      request.answered_us < until_us && (request.answered || !history_.interrupted);
  return &history_.requests[digest.requests.front()] == &request && digest.purpose != "conflict" &&
         std::ranges::none_of(digest.requests, is_copy) && !was_kept_back(request) &&
         !request.to_removed &&
         (has_ended || until_us - request.invoked_us > history_.outage_limit_us());
}

std::int64_t FirstAttempts::higher_slot_sent_us(const SignRequest& request) const {
  const std::optional<std::int64_t>& slot = history_.digests[request.digest].slot;
  const auto higher = slot ? rising_slots_.upper_bound(*slot) : rising_slots_.end();
  return higher == rising_slots_.end() ? judge::kForever : higher->second;
}

bool FirstAttempts::is_overtaken(const SignRequest& request) const {
  const Digest& digest = history_.digests[request.digest];
  return (digest.refused || digest.replaced) && higher_slot_sent_us(request) <= request.answered_us;
}

// A hold does not name its URL, so with several it could hide one that refuses connections. The URL
// that is held is working on a conflict.
bool FirstAttempts::was_kept_back(const SignRequest& request) const {
  constexpr std::int64_t kMarginUs = 1000;  // such a request takes no time
  if (!request.not_sent) return false;
  const judge::Interval time{request.invoked_us, request.answered_us + kMarginUs};
  if (delays_.held_us(kHeldForGap, time) > 0) return true;
  if (delays_.held_us(kHeldRequests, time) == 0) return false;
  if (history_.has_one_endpoint()) return true;
  const auto is_awaited = [&](const SignRequest& other) {
    return other.coordinator == request.coordinator && !other.not_sent &&
           other.answered_us >= request.invoked_us &&
           history_.digests[other.digest].purpose == "conflict";
  };
  const auto earlier =
      history_.sent_in({request.invoked_us - history_.outage_limit_us(), request.invoked_us + 1});
  return std::any_of(earlier.rbegin(), earlier.rend(), is_awaited);
}

bool FirstAttempts::counts_for_rate(const SignRequest& request, std::int64_t until_us) const {
  return is_first_attempt(request, until_us) && !is_overtaken(request) && !request.load_percent &&
         history_.digests[request.digest].purpose != "check";
}

bool FirstAttempts::is_plain_retry(const SignRequest& request, std::int64_t until_us) const {
  const Digest& digest = history_.digests[request.digest];
  return request.intent == "retry" && digest.purpose != "conflict" && digest.purpose != "check" &&
         (request.answered || request.unanswered) && request.answered_us < until_us &&
         request.outcome != "refused" && !request.load_percent && !request.to_removed &&
         higher_slot_sent_us(request) > request.answered_us && !was_kept_back(request);
}

std::vector<const SignRequest*> FirstAttempts::baseline() const {
  const std::int64_t fault_us = first_fault_us(history_);
  std::vector<const SignRequest*> out;
  bool has_begun = false;
  for (const SignRequest& request : history_.sent_in({0, fault_us})) {
    has_begun = has_begun || request.valid;
    if (has_begun && request.answered_us < fault_us && !was_kept_back(request))
      out.push_back(&request);
  }
  return out;
}

}  // namespace roulette::chaos::workload::signing
