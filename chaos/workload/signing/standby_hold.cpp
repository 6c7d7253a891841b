// See standby_hold.h.
#include "chaos/workload/signing/standby_hold.h"

#include <algorithm>
#include <utility>

#include "chaos/workload/signing/signing_lines.h"

namespace roulette::chaos::workload::signing {
namespace {

// Later requests seldom overtake. The time is short, because the member may be silent.
constexpr Duration kLongestAlone = milliseconds(50);

}  // namespace

bool GapHold::delays_fault(Instant now, Duration limit, record::OwnDelayLog& log) {
  // The fault that the last gap was made for never came.
  if (until_ && now >= *until_ + limit) end(now, log);
  if (!until_) until_ = now + limit;
  return now < *until_;
}

bool GapHold::keeps_back(Instant now) {
  if (!until_ || now >= *until_) return false;
  if (!since_) since_ = now;
  return true;
}

void GapHold::end(Instant now, record::OwnDelayLog& log) {
  if (since_ && until_) log.add(kHeldForGap, *since_, std::min(now, *until_));
  since_.reset();
  until_.reset();
}

void StandbyHold::note_fault(Instant now, Duration limit) {
  has_signed_ = false;
  since_ = now;
  until_ = now + limit;
}

void StandbyHold::note_gone(Instant now, Duration limit) {
  if (!holds(now)) since_ = now;
  has_signed_ = false;
  counts_from_ = now;
  until_ = now + limit;
}

bool StandbyHold::keeps_apart(Instant now) {
  if (has_signed_ || now >= until_) return false;
  if (!std::exchange(is_next_alone_, false)) return now < alone_until_;
  alone_until_ = now + kLongestAlone;
  return false;
}

void StandbyHold::note_conflict(Instant sent, Instant now, ReplyOutcome outcome,
                                record::OwnDelayLog& log) {
  if (!since_ || now >= until_ || sent < *since_) return;
  if (outcome == ReplyOutcome::Unknown) {
    accounted_ = std::max(accounted_, sent);
    return;
  }
  log.add(kHeldRequests, std::max(*since_, std::exchange(accounted_, now)), now);
  if (sent < counts_from_) return;
  since_.reset();
  is_next_alone_ = true;
}

void StandbyHold::note_fresh(Instant sent, Instant now, ReplyOutcome outcome,
                             record::OwnDelayLog& log) {
  if (since_ && sent >= until_) {
    // It may fail only conflicts. If it fails this request too, the hold has cost it nothing.
    if (outcome != ReplyOutcome::Unknown) log.add(kHeldRequests, *since_, until_);
    since_.reset();
  }
  if (outcome == ReplyOutcome::Accepted) has_signed_ = true;
  // A standby may refuse everything, and then its refusal of the conflict has shown nothing.
  if (outcome == ReplyOutcome::Refused && !has_signed_ && !since_ && now < until_) since_ = now;
}

bool ReturnHold::keeps_back(Instant now) {
  if (now >= until_) return false;
  if (!since_) since_ = now;
  return true;
}

void ReturnHold::note_conflict(Instant now, const Result<Answer>& answer,
                               record::OwnDelayLog& log) {
  const std::optional<Instant> since = std::exchange(since_, std::nullopt);
  const bool failed = !answer.ok() || answer->outcome == ReplyOutcome::Unknown;
  if (since && !failed) log.add(kHeldRequests, *since, std::min(now, until_));
  // An endpoint may fail only conflicts, so an error that kept a request back renews nothing.
  if (!answer.ok() || !since) until_ = now + limit_;
  if (!failed) until_ = {};
}

void SlowConflictHold::enable(Duration limit, Duration prompt) {
  limit_ = limit;
  prompt_ = prompt;
}

void SlowConflictHold::note_sent(Instant now) {
  if (!std::exchange(was_prompt_, false) || since_) return;
  sent_ = now;
  until_ = now + limit_;
}

bool SlowConflictHold::keeps_back(Instant now) {
  if (!holds(now)) return false;
  if (!since_) since_ = now;
  return true;
}

void SlowConflictHold::note_conflict(Instant sent, Instant now, ReplyOutcome outcome,
                                     record::OwnDelayLog& log) {
  was_prompt_ = now - sent < prompt_;
  // The error of a later conflict may come from another member than the slow one.
  if (sent < sent_ || (sent > sent_ && outcome == ReplyOutcome::Unknown)) return;
  if (since_) log.add(kHeldRequests, *since_, std::min(now, until_));
  since_.reset();
  until_ = {};
}

}  // namespace roulette::chaos::workload::signing
