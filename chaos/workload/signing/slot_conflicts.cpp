// See slot_conflicts.h.
#include "chaos/workload/signing/slot_conflicts.h"

#include <algorithm>
#include <utility>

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
constexpr std::size_t kMostGatewayMembers = 4;

ReplyOutcome outcome_or_unknown(const Result<Answer>& answer) {
  return answer.ok() ? answer->outcome : ReplyOutcome::Unknown;
}

}  // namespace

SlotConflicts::SlotConflicts(runtime::EventLoop& loop, Digests& digests, ExtraOperations& extra,
                             std::size_t endpoints, double share, Duration outage_limit)
    : loop_(loop),
      digests_(digests),
      extra_(extra),
      endpoints_(endpoints),
      share_(share),
      outage_limit_(outage_limit) {}

void SlotConflicts::note_answer(std::size_t endpoint, std::int64_t slot, Instant sent,
                                const Result<Answer>& answer, bool is_disturbed) {
  if (const auto found = in_flight_.find(slot); found != in_flight_.end()) in_flight_.erase(found);
  Endpoint& one = endpoints_[endpoint];
  if (outcome_or_unknown(answer) == ReplyOutcome::Unknown) {
    if (answer.ok() && one.suspect_since && !passes_ && endpoints_.size() == 1)
      turns_ = (turns_ + 1) % kMostGatewayMembers;
    one.suspect_since = loop_.now();
  }
  if (outcome_or_unknown(answer) != ReplyOutcome::Accepted) return;
  // It fails only conflicts, so it might have signed all along.
  if (std::exchange(one.has_failed, false) && sent >= progress_ + outage_limit_)
    holds_.add(kHeldRequests, progress_, progress_ + outage_limit_);
  progress_ = loop_.now();
  if (one.suspect_since && sent > *one.suspect_since && !is_disturbed && !keeps_asking_)
    one.suspect_since.reset();
  if (!first_signed_) first_signed_ = slot;
  last_signed_.push_back(slot);
  if (last_signed_.size() > kSlotsPerFault) last_signed_.pop_front();
  owed_ += share_;
  if (owed_ < 1) return;
  owed_ -= 1;
  // Half of the queue stays free for the slots of a fault.
  if (queue_.size() >= kMostQueued / 2) return;
  enqueue(slot, (endpoint + 1) % endpoints_.size());
  // The next endpoint may be a standby, whose errors would end the asking before a first refusal.
  if (!has_refused_ && endpoints_.size() > 1) enqueue(slot, endpoint);
}

void SlotConflicts::ask_first(std::size_t endpoint, std::int64_t slot,
                              std::function<void(bool)> go) {
  in_flight_.insert(slot);
  Endpoint& one = endpoints_[endpoint];
  if (passes_ || (has_erred_ && !has_refused_) || !digests_.highest_signed() ||
      (!one.suspect_since && !keeps_asking_))
    return go(true);
  one.waiting.push_back(std::move(go));
  // Behind one endpoint, a conflict may wait at a silent member while another could answer.
  if (one.asking == 0 || (loop_.now() >= one.asked + kHeartbeat && one.asking < kMostAheadInFlight))
    ask(endpoint);
}

void SlotConflicts::ask(std::size_t endpoint) {
  const std::int64_t slot = digests_.highest_signed().value_or(0);
  ++endpoints_[endpoint].asking;
  endpoints_[endpoint].asked = loop_.now();
  send(endpoint, slot, [this, endpoint, slot, changes = changes_](const Result<Answer>& answer) {
    Endpoint& one = endpoints_[endpoint];
    --one.asking;
    one.has_failed = outcome_or_unknown(answer) == ReplyOutcome::Unknown;
    if (one.waiting.empty()) return;
    // An outage is held against the signer only if it also fails new slots.
    if (one.has_failed) return release(endpoint, loop_.now() >= progress_ + outage_limit_);
    if (changes != changes_ || slot != digests_.highest_signed()) return ask(endpoint);
    skip_turns(endpoint, slot, turns_);
  });
}

// A gateway that asks its members in turn would give every new slot to the one after the leader.
void SlotConflicts::skip_turns(std::size_t endpoint, std::int64_t slot, std::size_t turns) {
  if (turns == 0) return release(endpoint, true);
  ++endpoints_[endpoint].asking;
  send(endpoint, slot, [this, endpoint, slot, turns, changes = changes_](const Result<Answer>&) {
    --endpoints_[endpoint].asking;
    changes == changes_ ? skip_turns(endpoint, slot, turns - 1) : ask(endpoint);
  });
}

void SlotConflicts::release(std::size_t endpoint, bool may_send) {
  for (const auto& go : std::exchange(endpoints_[endpoint].waiting, {})) go(may_send);
}

void SlotConflicts::let_pass(bool passes) {
  passes_ = passes;
  for (std::size_t i = 0; passes && i < endpoints_.size(); ++i) release(i, true);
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
        has_erred_ = has_erred_ || (answer.ok() && answer->outcome == ReplyOutcome::Unknown);
        done(answer);
      });
  if (conflicts_.size() > kMostConflictsKept) conflicts_.erase(conflicts_.begin());
}

void SlotConflicts::note_fault() {
  end_gap();
  before_faults_.insert(last_signed_.begin(), last_signed_.end());
  auto newest = in_flight_.rbegin();
  for (std::size_t i = 0; i < kSlotsPerFault && newest != in_flight_.rend(); ++i)
    before_faults_.insert(*newest++);
  while (before_faults_.size() > kMostRemembered) before_faults_.erase(before_faults_.begin());
}

void SlotConflicts::note_change() {
  ++changes_;
  progress_ = loop_.now();
  for (Endpoint& endpoint : endpoints_) endpoint.suspect_since = loop_.now();
}

void SlotConflicts::note_resumed(bool all_parts_up) {
  for (const std::int64_t slot : before_faults_) {
    for (std::size_t endpoint = 0; endpoint < endpoints_.size(); ++endpoint)
      enqueue(slot, endpoint);
  }
  if (all_parts_up) before_faults_.clear();
  send_queued();
}

void SlotConflicts::note_ending() {
  if (!first_signed_) return;
  for (std::size_t endpoint = 0; endpoint < endpoints_.size(); ++endpoint)
    enqueue(*first_signed_, endpoint);
  send_queued();
}

std::vector<record::OwnDelay> SlotConflicts::take_holds() {
  if (!keeps_gap()) end_gap();
  return holds_.take();
}

bool SlotConflicts::awaits_gap() {
  const Instant now = loop_.now();
  // The fault that the last gap was made for never came.
  if (gap_ && now >= gap_->until + kLongestGapWait) end_gap();
  // A request for a slot below the highest signed one covers no loss.
  if (in_flight_.lower_bound(digests_.highest_signed().value_or(0)) == in_flight_.end())
    return false;
  if (!gap_) gap_ = Gap{now, now + std::min(Duration{outage_limit_.us / 4}, kLongestGapWait)};
  return keeps_gap();
}

void SlotConflicts::end_gap() {
  if (const std::optional<Gap> gap = std::exchange(gap_, std::nullopt))
    holds_.add(kHeldForGap, gap->since, std::min(loop_.now(), gap->until));
}

void SlotConflicts::enqueue(std::int64_t slot, std::size_t endpoint) {
  if (queue_.size() < kMostQueued) queue_.push_back({slot, endpoint, 0});
}

void SlotConflicts::send_queued() {
  while (!queue_.empty() && queued_in_flight_ < kMostQueuedInFlight) {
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
