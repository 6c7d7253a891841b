// See signing_workload.h.
#include "chaos/workload/signing/signing_workload.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "chaos/workload/signing/earlier_slot.h"
#include "chaos/workload/signing/first_signature.h"
#include "chaos/workload/signing/signing_lines.h"
#include "common/base/strings.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr Duration kFirstSignatureLimit = seconds(30);
constexpr Duration kTick = milliseconds(50);
constexpr Duration kLongestBacklog = seconds(120);  // that a signer may work off after the load
constexpr std::size_t kMostHeartbeatsInFlight = 128;

}  // namespace

SigningWorkload::SigningWorkload(runtime::EventLoop& loop, SigningWorkloadSetup setup)
    : loop_(loop), setup_(std::move(setup)), digests_(setup_.run_id, setup_.first_slot) {}

const signature::VerifyingKey& SigningWorkload::test_key() const {
  ROULETTE_ASSERT(setup_.key.has_value());
  return *setup_.key;
}

const AnswerCheck& SigningWorkload::answer_check() const {
  return check_ ? *check_ : check_.emplace(test_key(), setup_.plan);
}

Status SigningWorkload::join_series(const std::string& folder) {
  Status opened = series_.emplace(setup_.plan, test_key(), setup_.run_dir).open(folder);
  digests_.skip_to_slot(series_->next_slot());
  return opened;
}

Status SigningWorkload::leave_series(const std::function<void()>& meanwhile) {
  Status closed = series_ ? series_->close(digests_.next_slot(), meanwhile) : Status{};
  series_.reset();
  return closed;
}

Status SigningWorkload::first_operation(ExtraOperations& extra, const targets::Say& say,
                                        const std::function<bool()>& cancelled) {
  const std::size_t count = endpoints().size();
  const Duration limit = std::max({kFirstSignatureLimit, answer_limit(), setup_.longest_start});
  std::optional<EarlierSlot> earlier;
  if (const auto slot = series_ ? series_->highest_signed() : std::nullopt;
      slot && setup_.plan.conflicting_slots) {
    earlier.emplace(loop_, answer_check(), digests_, extra, *slot, answer_limit(), cancelled);
    if (Status answered = earlier->await_answer(count); !answered) return answered;
  }
  const auto ask_ahead = [&](std::size_t endpoint) {
    const bool is_due = earlier && (!digests_.highest_signed() || has_separate_quorums());
    return is_due ? earlier->ask_ahead(endpoint) : Status{};
  };
  const FirstSignature first{loop_, answer_check(), digests_, extra, count, limit, ask_ahead};
  const Result<Duration> took = first.obtain(cancelled);
  if (!took) return took.error();
  say(formatted("signing: the first signature verifies under the test key (%s, %.0f ms)",
                setup_.plan.scheme.c_str(), static_cast<double>(took->us) / 1000));
  if (Status kept = series_ ? series_->keep_keys() : Status{}; !kept) return kept;
  extra_ = &extra;
  if (series_) series_->note_load();
  if (setup_.plan.conflicting_slots)
    conflicts_.emplace(loop_, digests_, extra, count, setup_.conflict_share,
                       milliseconds(setup_.plan.objectives.outage_ms));
  if (conflicts_ && earlier && has_separate_quorums()) conflicts_->keep_asking();
  return {};
}

void SigningWorkload::begin() {
  ROULETTE_ASSERT(extra_ != nullptr);
  tick_.arm(loop_.now() + kTick);
}

// Long enough to show that a request which is still unanswered has missed every objective.
Duration SigningWorkload::answer_limit() const {
  const SigningObjectives& objectives = setup_.plan.objectives;
  return milliseconds(std::max(objectives.outage_ms, objectives.p99_ms.value_or(0))) + seconds(2);
}

void SigningWorkload::watch_stalls(const std::function<Duration()>& stalled) {
  stalled_ = [stalled, before = stalled()] { return stalled() - before; };
}

// After stalls, the judge needs to see an outage for a second `outage_ms`: see judge/progress.h.
Duration SigningWorkload::success_limit() const {
  return answer_limit() + std::min(stalled_(), answer_limit());
}

Duration SigningWorkload::longest_retry() const {
  return std::max(kHeartbeat, pace_.usual_time());
}

WorkloadLabels SigningWorkload::labels() const {
  return {"waiting for a signature after the last fault",
          "the run ended while it was still waiting for a signature after the last fault",
          "too few members remain to sign; waiting for the last responses", "signed"};
}

// ---- requests ----

// Too few members must be asked for fresh digests, to show that they do not sign them.
void SigningWorkload::let_survivors_be_asked() {
  if (conflicts_)
    conflicts_->let_pass(group_state() == GroupState::BelowThreshold && !is_restarting_);
}

void SigningWorkload::submit(std::size_t endpoint, const Operation& operation, Answered done) {
  const SigningRequest request = request_of(operation.payload);
  if (!request.is_conflict && !unsigned_since_) unsigned_since_ = loop_.now();
  if (!request.is_conflict && (wrong_key_ || keeps_gap())) {
    const char* const why = wrong_key_ ? "a URL has signed with another key"
                                       : "a fault waits for the requests in flight";
    return loop_.post([why, done = std::move(done)] { done(not_sent_error(why)); });
  }
  if (series_)
    done = [this, request, next = std::move(done)](const Result<Answer>& answer) {
      if (series_ && answer.ok())
        series_->note(request, record::unflatten<SigningResult>(answer->result));
      next(answer);
    };
  if (extra_ == nullptr)  // the key is not verified yet
    done = [this, request, next = std::move(done)](const Result<Answer>& answer) {
      if (!answer || extra_ != nullptr) return next(answer);
      next(without_foreign_signature(answer_check(), request, *answer));
    };
  if (request.is_conflict) return signer().submit(endpoint, operation, std::move(done));
  const Instant sent = loop_.now();
  if (series_ && request.slot) series_->reserve(*request.slot);
  ++requests_in_flight_;
  const bool is_retry =
      setup_.tracks_successes && !first_sent_.emplace(request.digest, sent).second;
  send_fresh(endpoint, operation,
             [this, endpoint, sent, slot = request.slot, request, is_retry,
              done = std::move(done)](const Result<Answer>& answer) {
               --requests_in_flight_;
               const bool is_signed = answer.ok() && answer->outcome == ReplyOutcome::Accepted;
               if (is_signed && slot) digests_.note_signed(*slot);
               if (conflicts_ && slot)
                 conflicts_->note_answer(endpoint, *slot, sent, answer, is_disturbed());
               // The judge needs first attempts, and a backlog is worked off in retries.
               if (!is_retry || !is_signed) recovery_.note_ended(sent, is_signed);
               if (is_signed) rounds_.note_signed(endpoint, sent);
               if (is_signed) note_signature(sent);
               if (is_signed) verify(request, *answer);
               if (is_signed) verify_endpoint(endpoint, request, *answer);
               done(answer);
             });
}

void SigningWorkload::send_fresh(std::size_t endpoint, const Operation& operation, Answered done) {
  const auto go = [this, endpoint, operation, done = std::move(done)](bool may_send) {
    if (!may_send)
      return loop_.post([done] { done(not_sent_error("the URL failed the conflict before it")); });
    signer().submit(endpoint, operation, [this, endpoint, done](const Result<Answer>& answer) {
      if (series_) series_->note_answer(endpoint, answer);
      done(answer ? Result<Answer>(with_back_pressure(endpoint, *answer)) : answer);
    });
  };
  const std::optional<std::int64_t> slot = request_of(operation.payload).slot;
  let_survivors_be_asked();
  conflicts_&& slot ? conflicts_->ask_first(endpoint, *slot, go) : go(true);
}

// The 429 of a URL that has never signed may be a standby's.
Answer SigningWorkload::with_back_pressure(std::size_t endpoint, Answer answer) {
  if (answer.outcome == ReplyOutcome::Accepted) {
    signing_endpoints_.insert(endpoint);
    pressure_.note_signature(loop_.now());
  }
  if (answer.status != kTooManyRequests) return answer;
  const Duration asked = std::exchange(answer.retry_after, {});
  if (answer.outcome != ReplyOutcome::Unknown || !signing_endpoints_.contains(endpoint))
    return answer;
  answer.retry_after = pressure_.note_rejection(asked, loop_.now());
  answer.result = record::flatten(SigningResult{.load_percent = pressure_.percent()});
  return answer;
}

std::unique_ptr<ServiceClient> SigningWorkload::following_jobs(
    std::unique_ptr<ServiceClient> service) {
  if (!setup_.plan.client.status) return service;
  auto jobs = std::make_unique<JobClient>(loop_, setup_.plan.client, std::move(service));
  jobs_ = jobs.get();
  return jobs;
}

void SigningWorkload::query(std::size_t endpoint, const std::string& key, const std::string& id,
                            Answered done) {
  signer().query(endpoint, key, id, std::move(done));
}

void SigningWorkload::note_signature(Instant sent) {
  unsigned_since_.reset();
  last_signature_ = loop_.now();
  if (!changed_at_ && sent > last_change_) pace_.note_signature_time(loop_.now() - sent);
  if (!changed_at_ || sent <= *changed_at_) return;
  changed_at_.reset();
  if (conflicts_) conflicts_->note_resumed(!is_disturbed());
}

void SigningWorkload::verify(const SigningRequest& request, const Answer& answer) {
  const auto first = first_sent_.extract(request.digest);
  const auto result = record::unflatten<SigningResult>(answer.result);
  if (!first || result.signature.empty()) return;
  std::optional<Instant>& newest = outcomes_.newest_success;
  if (answer_check().defect(request.digest, request.slot, result.signature, result.message) ==
      AnswerDefect::None)
    newest = std::max(newest.value_or(Instant{}), first.mapped());
  else if (extra_ != nullptr)
    outcomes_.violation = "the signer returned an invalid signature";
}

// An endpoint that did not sign before the load may be another signer, whose slots must not rise.
void SigningWorkload::verify_endpoint(std::size_t endpoint, const SigningRequest& request,
                                      const Answer& answer) {
  if (!request.slot || verified_endpoints_.contains(endpoint)) return;
  if (record::unflatten<SigningResult>(answer.result).signature.empty()) return;
  if (const Status valid = check_test_key(answer_check(), request, answer))
    verified_endpoints_.insert(endpoint);
  else
    wrong_key_ = "URL " + std::to_string(endpoint + 1) + " of `urls`: " + valid.error().message;
}

// The slots that the last fault may have lost are requested before the next one.
Outcomes SigningWorkload::outcomes() {
  outcomes_.admits_fault = (!conflicts_ || conflicts_->idle()) && is_settled();
  return outcomes_;
}

bool SigningWorkload::needs_more_load() {
  return recovery_.needs_requests(loop_.now());
}

// ---- faults and outages ----

// One quorum can then sign without a member that knows the slots of another.
bool SigningWorkload::has_separate_quorums() const {
  const targets::QuorumStatus members = quorum();
  return 2 * members.needed <= members.all;
}

bool SigningWorkload::delays_fault() {
  return conflicts_ && conflicts_->awaits_gap();
}

void SigningWorkload::note_fault() {
  if (series_) series_->note_fault();
  if (conflicts_) conflicts_->note_fault();
  if (conflicts_ && (has_separate_quorums() || setup_.has_procedures)) conflicts_->keep_asking();
  is_restarting_ = false;
  note_change();
}

void SigningWorkload::note_change() {
  changed_at_ = last_change_ = loop_.now();
  rounds_.note_change(last_change_);
  recovery_.note_change(last_change_);
  if (conflicts_) conflicts_->note_change();
}

void SigningWorkload::note_restart() {
  is_restarting_ = true;
}

std::vector<record::OwnDelay> SigningWorkload::take_holds() {
  return conflicts_ ? conflicts_->take_holds() : std::vector<record::OwnDelay>();
}

void SigningWorkload::tick() {
  let_survivors_be_asked();
  if (const std::uint64_t fresh = digests_.fresh_count() - digests_seen_; fresh > 0)
    pace_.note_requests(fresh, loop_.now() - kTick);
  digests_seen_ = digests_.fresh_count();
  if (!keeps_gap() && needs_heartbeat()) send_heartbeat(0);
  if (!keeps_gap()) ask_each_endpoint();
  if (conflicts_) conflicts_->send_queued();
  tick_.arm(loop_.now() + kTick);
}

bool SigningWorkload::needs_heartbeat() const {
  const targets::QuorumStatus members = quorum();
  const bool has_quorum = members.up >= members.needed;
  if (pressure_.holds(loop_.now())) return false;
  // A queue keeps a heartbeat until it can sign. Another is needed only if that one may be stuck.
  const bool is_queued =
      jobs_ != nullptr && heartbeats_in_flight_ > 0 && last_heartbeat_ >= last_change_ + kHeartbeat;
  const Instant moved = std::max(last_signature_, last_heartbeat_);
  if (is_queued &&
      (!has_quorum ||
       loop_.now() < moved + Duration{milliseconds(setup_.plan.objectives.outage_ms).us / 4}))
    return false;
  return heartbeats_in_flight_ < kMostHeartbeatsInFlight &&
         pace_.is_due({unsigned_since_, last_change_, changed_at_ || is_disturbed(), has_quorum},
                      loop_.now());
}

// A failure is followed at once by a heartbeat at the next endpoint, as a client would fail over.
void SigningWorkload::send_heartbeat(std::size_t tried) {
  pace_.note_heartbeat(loop_.now());
  last_heartbeat_ = loop_.now();
  ++heartbeats_in_flight_;
  const std::size_t count = endpoints().size();
  ++digests_seen_;
  // One that waits at a paused member cannot show whether the others sign.
  for (std::size_t i = 0; i < count && is_down(next_endpoint_ % count); ++i) ++next_endpoint_;
  extra_->send_once(next_endpoint_++ % count, {"", digests_.extra("heartbeat")},
                    [this, tried, count](const Result<Answer>& answer) {
                      --heartbeats_in_flight_;
                      if (!answer.ok() && answer.error().not_sent) pace_.note_not_sent();
                      const bool failed = !answer.ok() || answer->outcome != ReplyOutcome::Accepted;
                      if (failed && tried + 1 < count) send_heartbeat(tried + 1);
                    });
}

GroupState SigningWorkload::group_state() const {
  const targets::QuorumStatus members = quorum();
  if (members.up > 0 && members.up < members.needed) return GroupState::BelowThreshold;
  return members.up == members.all && !is_disturbed() ? GroupState::Whole : GroupState::Other;
}

// A check that fails is no outage, because the endpoint may be a standby.
void SigningWorkload::ask_each_endpoint() {
  const GroupState group = group_state();
  const char* const purpose = group == GroupState::Whole ? "check" : "heartbeat";
  for (const std::size_t endpoint : rounds_.take_due(group, loop_.now())) {
    ++digests_seen_;
    extra_->send_once(endpoint, {"", digests_.extra(purpose)},
                      [this, endpoint](const Result<Answer>&) { rounds_.note_ended(endpoint); });
  }
}

// ---- the end ----

// A request that the run closed itself would be held against the signer. So it waits for all of
// them, for as long as the signer keeps signing.
bool SigningWorkload::is_complete(Instant ending_since) const {
  const auto is_over = [this](Instant since) { return loop_.now() >= since + answer_limit(); };
  if (jobs_ != nullptr && jobs_->has_open_jobs() && quorum().up >= quorum().needed &&
      loop_.now() < ending_since + seconds(setup_.plan.wait_for_open_s))
    return false;
  if (is_over(std::clamp(last_signature_, ending_since, ending_since + kLongestBacklog)))
    return true;
  if ((changed_at_ && !is_over(*changed_at_)) || (conflicts_ && !conflicts_->idle())) return false;
  if (!is_settled()) return false;
  return unsigned_since_ ? is_over(*unsigned_since_) : requests_in_flight_ == 0;
}

void SigningWorkload::ask_complete(std::function<void(Result<bool>)> done) {
  if (!ending_since_ && conflicts_ && group_state() == GroupState::Whole) conflicts_->note_ending();
  const Instant ending_since = ending_since_.value_or(loop_.now());
  ending_since_ = ending_since;
  const bool complete = is_complete(ending_since);
  if (complete && jobs_ != nullptr) jobs_->stop_following();
  loop_.post([complete, done = std::move(done)] { done(complete); });
}

Duration SigningWorkload::completion_limit() const {
  return std::max(kLongestBacklog, seconds(setup_.plan.wait_for_open_s)) + answer_limit() +
         seconds(30);
}

}  // namespace roulette::chaos::workload::signing
