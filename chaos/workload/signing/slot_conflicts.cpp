// See slot_conflicts.h.
#include "chaos/workload/signing/slot_conflicts.h"

#include <algorithm>
#include <utility>

#include "chaos/engine/load/open_loop.h"
#include "chaos/workload/signing/heartbeat_pace.h"
#include "chaos/workload/signing/signing_lines.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr std::size_t kSlotsPerFault = 4;  // of those signed last, and as many of those in flight
constexpr std::size_t kMostRemembered = 32;
constexpr std::size_t kMostQueued = 4096;
constexpr std::size_t kMostConflictsKept = 2 * kMostQueued;
constexpr std::size_t kMostQueuedInFlight = 4;
constexpr std::size_t kMostAheadInFlight = 64;  // at one endpoint
constexpr int kMostAttempts = 3;
constexpr Duration kLongestGapWait = seconds(1);
// For the response to a conflict that was sent ahead. Short enough not to make a turn late.
constexpr Duration kLongestHold = engine::kLateTurn - milliseconds(10);

ReplyOutcome outcome_or_unknown(const Result<Answer>& answer) {
  return answer.ok() ? answer->outcome : ReplyOutcome::Unknown;
}

}  // namespace

SlotConflicts::SlotConflicts(runtime::EventLoop& loop, Digests& digests, ExtraOperations& extra,
                             std::size_t endpoints, double share)
    : loop_(loop), digests_(digests), extra_(extra), endpoints_(endpoints), share_(share) {}

void SlotConflicts::note_answer(std::size_t endpoint, std::int64_t slot, Instant sent,
                                const Result<Answer>& answer) {
  if (const auto found = in_flight_.find(slot); found != in_flight_.end()) in_flight_.erase(found);
  endpoints_[endpoint].standby.note_fresh(sent, loop_.now(), outcome_or_unknown(answer), holds_);
  std::optional<Instant>& suspect_since = endpoints_[endpoint].suspect_since;
  if (!answer.ok() || answer->outcome == ReplyOutcome::Unknown) {
    suspect_since = loop_.now();
    skip_gateway_turn();
  }
  if (!answer.ok() || answer->outcome != ReplyOutcome::Accepted) return;
  if (suspect_since && sent > *suspect_since) suspect_since.reset();
  // Not after a failed conflict: behind a gateway that asks two members in turn, a second one would
  // give each fresh request to the member that fails.
  if (last_ahead_refused_) endpoints_[endpoint].may_ask_again = true;
  if (!first_signed_) first_signed_ = slot;
  last_signed_.push_back(slot);
  if (last_signed_.size() > kSlotsPerFault) last_signed_.pop_front();
  owed_ += share_;
  if (owed_ < 1) return;
  owed_ -= 1;
  // Half of the queue stays free for the slots of a fault.
  if (queue_.size() >= kMostQueued / 2) return;
  enqueue(slot, (endpoint + 1) % endpoints_.size());
  // The next endpoint may be a standby, and a restarted quorum is held only after a first refusal.
  if (!has_refused_ && endpoints_.size() > 1) enqueue(slot, endpoint);
}

// A gateway that asks two members in turn would give every conflict to the one that works, and
// every fresh request to the other.
void SlotConflicts::skip_gateway_turn() {
  const std::optional<std::int64_t> highest = digests_.highest_signed();
  if (!std::exchange(last_ahead_refused_, false) || !may_change_lead_ || endpoints_.size() > 1 ||
      !highest)
    return;
  enqueue(*highest, 0);
  send_queued();
}

bool SlotConflicts::is_due_ahead(const Endpoint& endpoint) const {
  if (endpoint.asking == 0) return may_change_lead_ || endpoint.suspect_since;
  // Behind one endpoint, a conflict may wait at a silent member while another could answer.
  const Instant now = loop_.now();
  return (endpoint.standby.holds(now) || endpoint.slow.holds(now)) &&
         now >= endpoint.asked + kHeartbeat && endpoint.asking < kMostAheadInFlight;
}

void SlotConflicts::before_requests(std::function<void()> go) {
  waiting_.push_back(std::move(go));
  if (awaited_ > 0) return;
  const std::optional<std::int64_t> highest = digests_.highest_signed();
  for (std::size_t i = 0; i < endpoints_.size(); ++i) {
    if (highest && is_due_ahead(endpoints_[i])) send_ahead(i, *highest);
  }
  if (awaited_ == 0) return release();
  deadline_.arm(loop_.now() + kLongestHold);
}

// Always the same conflict for one slot. A member that has not signed the slot commits to the first
// digest that it sees. It would refuse a third one, and so hide that another member lost the slot.
void SlotConflicts::send(std::size_t endpoint, std::int64_t slot, Client::Answered done) {
  const auto [entry, is_new] = conflicts_.try_emplace(slot);
  Operation& conflict = entry->second;
  if (is_new) conflict.payload = digests_.for_used_slot(slot);
  conflict.key = extra_.send_once(
      endpoint, conflict, [this, done = std::move(done)](const Result<Answer>& answer) {
        has_refused_ = has_refused_ || (answer.ok() && answer->outcome == ReplyOutcome::Refused);
        done(answer);
      });
  if (conflicts_.size() > kMostConflictsKept) conflicts_.erase(conflicts_.begin());
}

void SlotConflicts::send_ahead(std::size_t endpoint, std::int64_t slot) {
  ++endpoints_[endpoint].asking;
  endpoints_[endpoint].asked = loop_.now();
  endpoints_[endpoint].slow.note_sent(loop_.now());
  ++awaited_;
  send(endpoint, slot,
       [this, endpoint, round = round_, since = back_since_,
        sent = loop_.now()](const Result<Answer>& answer) {
         Endpoint& one = endpoints_[endpoint];
         const ReplyOutcome outcome = outcome_or_unknown(answer);
         --one.asking;
         last_ahead_refused_ = outcome == ReplyOutcome::Refused;
         one.standby.note_conflict(sent, loop_.now(), outcome, holds_);
         one.returning.note_conflict(loop_.now(), answer, holds_);
         one.slow.note_conflict(sent, loop_.now(), outcome, holds_);
         if (since && since == back_since_ && outcome != ReplyOutcome::Unknown) {
           one.owes_answer = false;
           if (std::ranges::none_of(endpoints_, &Endpoint::owes_answer)) stop_withholding();
         }
         if (answer.ok() && one.unheard_since && *one.unheard_since <= sent) {
           one.unheard_since.reset();
           // It may have waited at a paused member, for a slot which that member signed itself.
           if (last_ahead_refused_ && awaited_ > 0) ask_again(endpoint);
         }
         if (outcome == ReplyOutcome::Unknown) note_failed_conflict(endpoint, answer, round);
         if (round == round_ && --awaited_ == 0) release();
       });
}

// A member that has just begun to lead may fail its first request, and sign the next one.
void SlotConflicts::note_failed_conflict(std::size_t endpoint, const Result<Answer>& answer,
                                         std::uint64_t round) {
  if (!may_change_lead_) return;
  Endpoint& one = endpoints_[endpoint];
  if (!answer.ok() && answer.error().not_sent) {
    one.unheard_since = loop_.now();
    one.may_ask_again = true;
  } else if (round == round_ && std::exchange(one.may_ask_again, false)) {
    ask_again(endpoint);
  }
}

// Within the round that is open.
void SlotConflicts::ask_again(std::size_t endpoint) {
  if (const std::optional<std::int64_t> highest = digests_.highest_signed())
    send_ahead(endpoint, *highest);
}

void SlotConflicts::release() {
  deadline_.cancel();
  ++round_;
  awaited_ = 0;
  for (const std::function<void()>& go : std::exchange(waiting_, {})) go();
}

void SlotConflicts::note_fault() {
  before_faults_.insert(last_signed_.begin(), last_signed_.end());
  auto newest = in_flight_.rbegin();
  for (std::size_t i = 0; i < kSlotsPerFault && newest != in_flight_.rend(); ++i)
    before_faults_.insert(*newest++);
  while (before_faults_.size() > kMostRemembered) before_faults_.erase(before_faults_.begin());
}

void SlotConflicts::note_change() {
  for (Endpoint& endpoint : endpoints_) endpoint.suspect_since = loop_.now();
}

void SlotConflicts::note_resumed(bool all_parts_up) {
  for (const std::int64_t slot : before_faults_) {
    for (std::size_t endpoint = 0; endpoint < endpoints_.size(); ++endpoint)
      enqueue(slot, endpoint);
  }
  if (all_parts_up) {
    before_faults_.clear();
    // One gateway may find the leader later than another.
    for (Endpoint& endpoint : endpoints_) {
      if (!endpoint.may_forward) endpoint.standby.end();
    }
  }
  send_queued();
}

void SlotConflicts::note_ending() {
  if (!first_signed_ || withholding_) return;
  for (std::size_t endpoint = 0; endpoint < endpoints_.size(); ++endpoint)
    enqueue(*first_signed_, endpoint);
  send_queued();
}

void SlotConflicts::withhold(const EndpointRounds& rounds) {
  stop_withholding();
  withholding_ = has_refused_;
  for (std::size_t i = 0; i < endpoints_.size(); ++i) endpoints_[i].owes_answer = rounds.serves(i);
}

void SlotConflicts::note_member_back(Duration limit) {
  if (!withholding_ || back_since_) return;
  back_since_ = loop_.now();
  withholding_limit_.arm(*back_since_ + limit);
  before_requests([] {});
}

void SlotConflicts::stop_withholding() {
  if (back_since_) holds_.add(kHeldRequests, *back_since_, loop_.now());
  withholding_ = false;
  back_since_.reset();
  withholding_limit_.cancel();
}

std::vector<record::OwnDelay> SlotConflicts::take_holds() {
  gap_.end(loop_.now(), holds_);
  return holds_.take();
}

// A request for a slot below the highest signed one teaches a standby nothing.
bool SlotConflicts::awaits_gap(Duration limit) {
  const std::optional<std::int64_t> highest = digests_.highest_signed();
  return highest && in_flight_.lower_bound(*highest) != in_flight_.end() &&
         gap_.delays_fault(loop_.now(), std::min(limit, kLongestGapWait), holds_);
}

void SlotConflicts::watch_lead(Duration limit) {
  may_change_lead_ = true;
  for (Endpoint& one : endpoints_) {
    if (one.may_forward) one.slow.enable(limit, Duration{kLongestHold.us / 2});
    if (endpoints_.size() > 1) one.returning.enable(limit);
  }
}

void SlotConflicts::hold_standbys(Duration limit) {
  const Instant now = loop_.now();
  gap_.end(now, holds_);
  for (Endpoint& one : endpoints_) {
    // A fault with several victims, or at a message, comes here more than once.
    one.may_forward = endpoints_.size() == 1 || one.standby.has_signed() ||
                      (one.may_forward && one.standby.holds(now));
    one.standby.note_fault(now, limit);
    one.unheard_since = now;
  }
  watch_lead(limit);
}

void SlotConflicts::expect_new_leader(const EndpointRounds& rounds, Duration limit) {
  for (std::size_t i = 0; i < endpoints_.size(); ++i) endpoints_[i].may_forward = rounds.serves(i);
  watch_lead(limit);
}

void SlotConflicts::end_holds() {
  for (Endpoint& one : endpoints_) {
    one.standby.end();
    one.slow.end();
    one.returning.note_request_passed();
  }
}

// Its hold would be recorded as the cause of an outage that only another endpoint can end.
void SlotConflicts::note_member_down(std::size_t endpoint) {
  if (endpoints_.size() == 1) return;
  Endpoint& one = endpoints_[endpoint];
  if (std::exchange(one.may_forward, false)) one.standby.end();
  one.slow.end();
}

bool SlotConflicts::keeps_from_standby(std::size_t endpoint) {
  Endpoint& one = endpoints_[endpoint];
  const Instant now = loop_.now();
  return one.standby.holds(now) || one.slow.keeps_back(now) ||
         (one.asking > 0 && one.returning.keeps_back(now)) || one.standby.keeps_apart(now);
}

void SlotConflicts::enqueue(std::int64_t slot, std::size_t endpoint) {
  if (queue_.size() < kMostQueued) queue_.push_back({slot, endpoint, 0});
}

void SlotConflicts::send_queued() {
  while (!withholding_ && !queue_.empty() && queued_in_flight_ < kMostQueuedInFlight) {
    const Queued one = queue_.front();
    queue_.pop_front();
    ++queued_in_flight_;
    send(one.endpoint, one.slot, [this, one](const Result<Answer>& answer) {
      --queued_in_flight_;
      if (answer.ok() && answer->outcome != ReplyOutcome::Unknown) return send_queued();
      if (one.attempts + 1 < kMostAttempts)
        queue_.push_back({one.slot, one.endpoint, one.attempts + 1});
    });
  }
}

}  // namespace roulette::chaos::workload::signing
