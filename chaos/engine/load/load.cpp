// Closed-loop and open-loop clients with their own record: see load.h.
#include "chaos/engine/load/load.h"

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "chaos/base/stats/quantile.h"
#include "chaos/engine/load/history_writer.h"
#include "chaos/engine/load/open_loop.h"
#include "common/base/assert.h"
#include "common/base/bytes.h"

namespace roulette::chaos::engine {
namespace {

constexpr Duration kFirstRetry = milliseconds(10);  // at the next endpoint
// Those who wait together ask again 50 times a second at most, once each waited for a while: a
// service that is slow gets no slower by them.
constexpr Duration kRetryShare = milliseconds(20);
constexpr std::uint32_t kMaxAttempts = 400;  // at kLongestRetry; more where pauses are shorter
constexpr Duration kAdmitAgain = milliseconds(50);
constexpr std::uint32_t kMaxResolveAttempts = 10;
constexpr std::size_t kLatencyWindow = 1000;
constexpr double kPollShare = 0.05;  // of acknowledged operations; read back at the next endpoint
constexpr std::size_t kMostTurnsAtOnce = 64;  // then the loop reads responses again
// Each success lets so many waiting retries go. After an outage the backlog is then sent as fast as
// the service can take it, and no latency includes a long pause of our own.
constexpr std::size_t kRetriesPerSuccess = 2;

constexpr int kOpenLoop = -1;

// One operation, over all its attempts.
struct Tracked {
  std::size_t number = 0;
  std::string key;
  int client = kOpenLoop;
  workload::RecordFields payload;
  Instant intended{};
  std::string id;
  bool acknowledged = false;
  bool final_answer = false;  // acknowledged, rejected or refused for good
  std::uint32_t attempts = 0;
  std::size_t in_flight = 0;
  bool kept = false;  // also when it is done: its number was given out, or it is being resolved
  bool polling = false;
  bool overtaken = false;
  bool raced = false, own_connections = false;  // by Load::request_copies()
  std::uint64_t pause = 0;  // its place in State::paused
  std::string state;
  int status = 0;  // of the last answer to a create
  std::string problem;
  std::size_t endpoint = 0;  // of the last attempt
  std::unique_ptr<runtime::Timer> retry;
  Duration retry_after{};  // of the last answer
};

// Its place among `states`; -1 for none and for `rejected`.
std::ptrdiff_t rank_of(std::span<const std::string_view> states, std::string_view state) {
  const auto found = std::ranges::find(states, state);
  return found == states.end() ? -1 : found - states.begin();
}

}  // namespace

struct Load::State {
  runtime::EventLoop& loop;
  experiment::WorkloadPlan plan;
  workload::Workload& workload;
  workload::Generator& generator = workload.generator();
  workload::Client& service = workload.client();
  const std::size_t endpoints = service.endpoints().size();
  const bool immediate = workload.lifetime() == workload::Lifetime::Immediate;
  experiment::Prng prng{workload.seed() ^ 0x6c6f6164ULL};
  experiment::Prng retry_prng{workload.seed() ^ 0x7265747279ULL};  // so that retries change no key
  HistoryWriter history;
  std::map<std::size_t, Tracked> operations;  // by number; only the open and the kept
  std::size_t next_number = 0;
  std::deque<std::function<void()>> ready;   // retries and turns of clients that are due
  std::map<std::uint64_t, Tracked*> paused;  // Immediate ones before a retry, longest wait first
  std::uint64_t pauses = 0;
  std::vector<std::unique_ptr<runtime::Timer>> client_timers;
  std::unique_ptr<runtime::Timer> open_timer;
  std::optional<OpenLoop> turns;
  std::optional<Instant> drained_at;  // of Immediate operations, once the load has stopped
  bool stop_ordered = false;
  bool closed = false;
  LoadCounts counts;
  std::deque<double> latencies_ms;
  std::deque<std::pair<Instant, bool>> recent;  // answers of the last second; true = error
  std::size_t resolving = 0;
  std::function<void()> resolved;
  std::function<void(const AcceptedOperation&)> on_accepted;
  std::function<void(const std::vector<std::string>&)> on_new;

  State(runtime::EventLoop& l, const experiment::WorkloadPlan& p, workload::Workload& w)
      : loop(l), plan(p), workload(w) {}

  // Nothing new is requested once the history cannot be written.
  bool stopping() const { return stop_ordered || !history.broken().empty(); }

  // ---- making operations ----

  Tracked& track(int client, Instant intended) {
    Tracked& w = operations[next_number];
    w.number = next_number++;
    ByteArray<16> key{};
    for (auto& byte : key) byte = static_cast<std::uint8_t>(prng.below(256));
    w.key = to_hex(key);
    w.client = client;
    w.intended = intended;
    return w;
  }

  Tracked& make(int client, Instant intended, const Tracked* instead_of = nullptr) {
    Tracked& w = track(client, intended);
    ++counts.requested;
    ++counts.open;
    if (instead_of == nullptr) {
      w.payload = generator.next(counts.requested, prng);
    } else {
      w.payload = generator.repeated(counts.requested, instead_of->payload);
      w.attempts = instead_of->attempts;
    }
    const std::string replaces = instead_of != nullptr ? instead_of->key : "";
    history.key(loop.now(), {w.key, w.payload}, client, replaces);
    if (on_new) {
      std::vector<std::string> marks = generator.marks(w.payload);
      marks.push_back(w.key);
      on_new(marks);
    }
    return w;
  }

  // `w` may be gone afterwards.
  void forget_if_done(const Tracked& w) {
    const std::size_t number = w.number;
    if (!w.kept && w.final_answer && w.in_flight == 0) operations.erase(number);
  }

  void start_operation(int client, Instant intended) {
    start_operation(client, intended,
                     client == kOpenLoop ? prng.below(endpoints)
                                         : static_cast<std::size_t>(client) % endpoints);
  }

  void start_operation(int client, Instant intended, std::size_t endpoint) {
    Tracked& w = make(client, intended);
    w.endpoint = endpoint;
    const bool duplicate = prng.unit() < plan.duplicate_share;
    send(w, w.endpoint, "new");
    if (!duplicate) return;
    for (std::size_t other = 0; other < endpoints; ++other) {
      if (other != w.endpoint) send(w, other, "duplicate");
    }
    if (endpoints == 1) send(w, 0, "duplicate");
  }

  // All copies are handed to the client in one turn of the loop, so it sends them together.
  void start_copies(const Copies& copies) {
    Tracked& w = make(kOpenLoop, loop.now());
    w.raced = true;
    w.own_connections = copies.own_connections;
    copies.sent(w.key);
    const auto open = std::make_shared<std::size_t>(copies.count);  // `in_flight` has polls too
    for (std::size_t i = 0; i < copies.count; ++i) {
      const std::size_t endpoint = (w.number + i) % endpoints;
      w.attempts = 1;  // copies do not lengthen the pause before a retry
      submit(w, endpoint, i == 0 ? "new" : "duplicate", w.payload,
             [this, &w, endpoint, open,
              done = copies.answered](const Result<workload::Answer>& answer) {
               if (--*open == 0) done();
               w.endpoint = endpoint;
               on_create(w, answer);
             });
    }
  }

  // ---- sending ----

  void send(Tracked& w, std::size_t endpoint, const char* intent) {
    ++w.attempts;
    w.endpoint = endpoint;
    submit(w, endpoint, intent, w.payload,
           [this, &w](const Result<workload::Answer>& answer) { on_create(w, answer); });
  }

  void submit(Tracked& w, std::size_t endpoint, const char* intent,
              const workload::RecordFields& payload, workload::Client::Answered done) {
    const std::uint64_t op = invoke(w, endpoint, intent, w.intended, payload);
    service.submit(endpoint, {w.key, payload, w.own_connections}, answered(w, op, std::move(done)));
  }

  void ask(Tracked& w, std::size_t endpoint, const char* intent, workload::Client::Answered done) {
    const std::uint64_t op = invoke(w, endpoint, intent, loop.now(), {});
    service.query(endpoint, w.key, w.id, answered(w, op, std::move(done)));
  }

  std::uint64_t invoke(const Tracked& w, std::size_t endpoint, const char* intent, Instant intended,
                       const workload::RecordFields& payload) {
    return history.invoke(
        loop.now(), {w.key, service.endpoints()[endpoint], intent, w.attempts, intended}, payload);
  }

  // Notes the answer to request `op`, then goes on.
  workload::Client::Answered answered(Tracked& w, std::uint64_t op,
                                      workload::Client::Answered done) {
    ++w.in_flight;
    return [this, &w, op, done = std::move(done)](const Result<workload::Answer>& answer) {
      --w.in_flight;
      if (closed) return;
      note_answer(op, answer);
      done(answer);
      forget_if_done(w);
      if (immediate) send_soon();  // there is room again
    };
  }

  void note_answer(std::uint64_t op, const Result<workload::Answer>& answer) {
    const Instant now = loop.now();
    const bool error = !answer.ok() || answer->outcome == workload::ReplyOutcome::Unknown;
    recent.emplace_back(now, error);
    while (recent.front().first < now - seconds(1)) recent.pop_front();
    if (error) ++counts.errors;
    counts.last_status = answer.ok() ? answer->status : 0;
    if (answer.ok()) ++counts.answers;
    history.outcome(now, op, answer);
  }

  std::size_t other_than(std::size_t endpoint) const { return (endpoint + 1) % endpoints; }

  // ---- answers ----

  void on_create(Tracked& w, const Result<workload::Answer>& answer) {
    if (w.final_answer) return;  // the duplicate's answer; the record has it
    w.status = answer.ok() ? answer->status : 0;
    w.problem = answer.ok() ? answer->problem : "";
    w.retry_after = answer.ok() ? answer->retry_after : Duration{};
    if (answer.ok() && answer->outcome == workload::ReplyOutcome::Accepted)
      return acknowledged(w, *answer);
    if (w.raced && w.in_flight > 0) return;  // the service may refuse all copies but one
    w.overtaken = answer.ok() && generator.is_overtaken(w.payload, *answer);
    if (!answer.ok() || answer->outcome == workload::ReplyOutcome::Unknown || w.overtaken)
      return retry_later(w);
    w.final_answer = true;  // a business refusal, or a bug that the checkers will see
    --counts.open;
    ++counts.rejected;
    next_of_client(w.client);
  }

  void acknowledged(Tracked& w, const workload::Answer& answer) {
    w.acknowledged = w.final_answer = true;
    w.id = answer.id;
    w.state = answer.state;
    --counts.open;
    ++counts.acknowledged;
    if (on_accepted) on_accepted({{w.key, w.payload}, w.endpoint, loop.now()});
    latencies_ms.push_back(static_cast<double>((loop.now() - w.intended).us) / 1000.0);
    if (latencies_ms.size() > kLatencyWindow) latencies_ms.pop_front();
    if (immediate)
      release_retries();
    else if (!stopping())
      follow_up(w);
    next_of_client(w.client);
  }

  void follow_up(Tracked& w) {
    if (prng.unit() < plan.conflict_share) {
      submit(w, other_than(w.endpoint), "conflict", generator.conflicting(w.payload),
             [](const auto&) {});
    }
    if (prng.unit() < kPollShare) ask(w, other_than(w.endpoint), "poll", [](const auto&) {});
  }

  // ---- retries ----

  // The most that is taken off the longest pause. A client that retries exactly once a second can
  // meet a periodic fault every time. No pause gets longer, because the judge's deadlines allow for
  // kLongestRetry. Shorter pauses are the resolution of a measured outage, so they stay exact.
  Duration retry_jitter() const {
    const Duration longest = workload.longest_retry();
    return immediate || longest < workload::kLongestRetry ? Duration{} : Duration{longest.us / 2};
  }

  Duration pause_before_retry(const Tracked& w) {
    const Duration share = kRetryShare * static_cast<std::int64_t>(counts.open);
    const Duration early{retry_prng.between(0, retry_jitter().us)};
    const Duration longest = std::max(workload.longest_retry() - early, share);
    Duration delay = kFirstRetry;
    for (std::uint32_t i = 1; i < w.attempts && delay < longest; ++i)
      delay = delay * 2;
    delay = std::min(delay, longest);
    if (!immediate) return delay;
    // Once every endpoint has failed, new operations show when the outage ends.
    if (w.attempts >= endpoints) delay = std::max(delay, share);
    return std::min(std::max(delay, w.retry_after), abandon_at(w) - loop.now());
  }

  Instant abandon_at(const Tracked& w) const {
    return w.intended + std::max(kRetryLimit, workload.answer_limit());
  }

  void retry_later(Tracked& w) {
    if (w.in_flight > 0 || closed) return;   // its duplicate may still be answered
    const Duration mean_pause = workload.longest_retry() - Duration{retry_jitter().us / 2};
    const Duration retried = mean_pause * w.attempts;
    if (!immediate &&
        retried >= workload::kLongestRetry * kMaxAttempts + workload.suspended_since(w.intended))
      return;  // stays open, so it stays indeterminate
    w.retry = std::make_unique<runtime::Timer>(loop, [this, &w] {
      end_pause(w);
      send_soon();
    });
    w.retry->arm(loop.now() + pause_before_retry(w));
    w.pause = ++pauses;
    if (immediate && w.retry_after == Duration{}) paused.emplace(w.pause, &w);
  }

  void end_pause(Tracked& w) {
    w.retry->cancel();
    paused.erase(w.pause);
    ready.emplace_back([this, &w] { retry(w); });
  }

  void release_retries() {
    for (std::size_t i = 0; i < kRetriesPerSuccess && !paused.empty(); ++i)
      end_pause(*paused.begin()->second);
  }

  void retry(Tracked& w) {
    if (w.final_answer) return;
    const bool gives_up = (immediate && loop.now() >= abandon_at(w)) ||
                          (plan.idempotency && !service.may_retry(w.key));
    if (!gives_up && plan.idempotency && !w.overtaken)
      return send(w, other_than(w.endpoint), "retry");
    // Whether it is carried out, its client never learns.
    w.final_answer = true;
    --counts.open;
    if (gives_up)
      next_of_client(w.client);
    else
      send(make(w.client, w.intended, &w), other_than(w.endpoint), "new");
    forget_if_done(w);
  }

  // ---- loops ----

  void next_of_client(int client) {
    if (client == kOpenLoop || stopping()) return;
    const std::int64_t think_us = std::int64_t{plan.think_ms} * 1000;
    const Instant intended =
        loop.now() + microseconds(prng.between(think_us / 2, think_us * 3 / 2));
    arm_client(client, intended);
  }

  void arm_client(int client, Instant intended) {
    auto& timer = client_timers[static_cast<std::size_t>(client)];
    // Waiting for admission is the run's doing, and no part of the operation's latency.
    timer = std::make_unique<runtime::Timer>(loop, [this, client, due = intended]() mutable {
      if (stopping()) return;
      if (workload.admit()) {
        ready.emplace_back([this, client, due] {
          if (!stopping()) start_operation(client, due);
        });
        return send_soon();
      }
      due = loop.now() + kAdmitAgain;
      client_timers[static_cast<std::size_t>(client)]->arm(due);
    });
    timer->arm(intended);
  }

  bool has_room() const { return !immediate || history.open_requests() < kMostInFlight; }
  bool has_room_for_new() const { return !immediate || (has_room() && counts.open < kMostOpen); }
  bool is_turn_due() const { return turns && !stopping() && turns->next_due() <= loop.now(); }

  // Called whenever a request may have become due, or possible.
  void send_soon() {
    if (closed) return;
    if (is_turn_due() && !has_room_for_new()) turns->block();
    const bool can_send = (!ready.empty() && has_room()) || (is_turn_due() && has_room_for_new());
    if (!can_send) return watch_schedule();
    send_due();
  }

  void send_due() {
    while (!ready.empty() && has_room()) {
      const std::function<void()> task = std::move(ready.front());
      ready.pop_front();
      task();
    }
    for (std::size_t i = 0; i < kMostTurnsAtOnce && is_turn_due() && has_room_for_new(); ++i) {
      const Instant intended = turns->take(loop.now());
      if (workload.admit()) start_operation(kOpenLoop, intended);
    }
    watch_schedule();
  }

  void watch_schedule() {
    if (!turns || stopping()) return;
    const Instant now = loop.now();
    const bool blocked = is_turn_due() && !has_room_for_new();
    if (blocked) turns->block();
    if (immediate) {
      record_late(turns->report(now));
      // A second's turns at a time, so that their lines stay few.
      if (turns->next_due() < now - kLongestWaitForRoom)
        record_skipped(turns->skip(now - kLongestWaitForRoom + seconds(1)));
    }
    open_timer->arm(turns->next_due() + (blocked ? kLongestWaitForRoom : Duration{}));
  }

  void record_late(const std::optional<LateTurns>& late) {
    if (!late) return;
    counts.late += late->turns;
    history.late(loop.now(), *late);
  }

  void record_skipped(const SkippedTurns& skipped) {
    if (skipped.turns == 0) return;
    counts.skipped += skipped.turns;
    history.skipped(loop.now(), skipped);
  }

  // Turns of the last moments are not missing: the load may as well have ended before them.
  void end_schedule() {
    const Instant now = loop.now();
    record_late(turns->report(now, true));
    if (!has_room_for_new() || turns->next_due() < now - seconds(1))
      record_skipped(turns->skip(now));
  }

  // ---- resolving ----

  void resolve_one(Tracked& w, std::uint32_t attempt) {
    w.kept = true;
    const std::size_t endpoint = attempt % endpoints;
    ask(w, endpoint, "resolve",
        [this, &w, attempt](const Result<workload::Answer>& answer) {
          const bool told = answer.ok() && answer->outcome != workload::ReplyOutcome::Unknown;
          if (told || attempt + 1 >= kMaxResolveAttempts) return resolved_one();
          w.retry = std::make_unique<runtime::Timer>(
              loop, [this, &w, attempt] { resolve_one(w, attempt + 1); });
          w.retry->arm(loop.now() + milliseconds(200));
        });
  }

  void resolved_one() {
    if (--resolving == 0 && resolved) resolved();
  }
};

Load::Load(std::unique_ptr<State> state) : state_(std::move(state)) {}
Load::~Load() = default;

Result<std::unique_ptr<Load>> Load::create(runtime::EventLoop& loop,
                                           const experiment::WorkloadPlan& plan,
                                           workload::Workload& workload,
                                           const std::string& history_path) {
  auto state = std::make_unique<State>(loop, plan, workload);
  if (const Status made = state->history.create(history_path, state->service.identity()); !made)
    return made.error();
  return std::unique_ptr<Load>(new Load(std::move(state)));
}

void Load::begin(Instant began) {
  State& s = *state_;
  s.client_timers.resize(s.plan.clients);
  for (std::uint32_t i = 0; i < s.plan.clients; ++i) {
    const std::int64_t spread_us =
        std::int64_t{s.plan.think_ms} * 1000 * i / std::max(1u, s.plan.clients);
    s.arm_client(static_cast<int>(i), began + microseconds(spread_us));
  }
  if (s.plan.rate_per_s > 0) {
    s.turns.emplace(began, s.plan.rate_per_s);
    s.open_timer = std::make_unique<runtime::Timer>(s.loop, [&s] { s.send_soon(); });
    s.open_timer->arm(began);
  }
}

void Load::stop() {
  State& s = *state_;
  s.stop_ordered = true;
  s.open_timer.reset();
  if (!s.immediate || s.drained_at) return;
  s.drained_at = s.loop.now() + std::min(s.workload.answer_limit(), kRetryLimit);
  if (s.turns) s.end_schedule();
}

bool Load::drained() const {
  const State& s = *state_;
  if (s.immediate) return s.counts.open == 0 || (s.drained_at && s.loop.now() >= *s.drained_at);
  return std::ranges::all_of(s.operations, [](const auto& one) {
    return one.second.final_answer && one.second.in_flight == 0;
  });
}

void Load::close() {
  State& s = *state_;
  if (s.closed) return;
  s.closed = true;
  for (auto& [number, w] : s.operations) w.retry.reset();
  s.history.end(s.loop.now());
}

std::string Load::send_once(std::size_t endpoint, workload::Operation operation,
                            workload::Client::Answered done) {
  State& s = *state_;
  if (s.closed || !s.history.broken().empty()) return {};
  Tracked& w = s.track(kOpenLoop, s.loop.now());
  w.payload = std::move(operation.payload);
  w.attempts = 1;
  w.final_answer = true;
  w.own_connections = operation.own_connection;
  const bool is_new = operation.key.empty();
  if (is_new)
    s.history.key(s.loop.now(), {w.key, w.payload}, kOpenLoop, "");
  else
    w.key = operation.key;
  s.submit(w, endpoint, is_new ? "new" : "retry", w.payload,
           [&s, done = std::move(done)](const Result<workload::Answer>& answer) {
             if (answer.ok() && answer->outcome == workload::ReplyOutcome::Accepted)
               s.release_retries();
             done(answer);
           });
  return w.key;
}

std::size_t Load::request(std::size_t endpoint) {
  State& s = *state_;
  const std::size_t number = s.next_number;
  s.start_operation(kOpenLoop, s.loop.now(), endpoint);
  if (!s.immediate) s.operations.at(number).kept = true;
  return number;
}

void Load::request_copies(Copies copies) {
  State& s = *state_;
  s.ready.emplace_back([&s, copies = std::move(copies)] {
    if (!s.stopping()) s.start_copies(copies);
  });
  s.send_soon();
}

void Load::watch_new(std::function<void(const std::vector<std::string>&)> made) {
  state_->on_new = std::move(made);
}

void Load::watch_accepted(std::function<void(const AcceptedOperation&)> accepted) {
  state_->on_accepted = std::move(accepted);
}

std::size_t Load::endpoints() const {
  return state_->endpoints;
}

bool Load::stopped() const {
  return state_->stopping();
}

bool Load::saturated() const {
  return state_->workload.is_saturated();
}

void Load::poll(std::size_t number, std::size_t endpoint) {
  State& s = *state_;
  Tracked& w = s.operations.at(number);
  if (!w.acknowledged || w.polling || s.closed) return;
  w.polling = true;
  s.ask(w, endpoint, "poll",
        [&w, states = s.generator.states()](const Result<workload::Answer>& answer) {
          w.polling = false;
          if (!answer.ok() || answer->outcome != workload::ReplyOutcome::Accepted) return;
          if (rank_of(states, answer->state) > rank_of(states, w.state)) w.state = answer->state;
        });
}

OperationSeen Load::seen(std::size_t number) const {
  const Tracked& w = state_->operations.at(number);
  const bool rejected = (w.final_answer && !w.acknowledged) || w.state == "rejected";
  return {w.key,    w.acknowledged, rejected,   w.state,
          w.status, w.problem,      w.intended, state_->generator.states()};
}

bool OperationSeen::reached(std::string_view wanted) const {
  ROULETTE_ASSERT(rank_of(states, wanted) >= 0);
  return rank_of(states, state) >= rank_of(states, wanted);
}

void Load::resolve(std::function<void()> done) {
  State& s = *state_;
  s.resolved = std::move(done);
  std::vector<Tracked*> open;
  for (auto& [number, w] : s.operations) {
    if (!w.final_answer && !s.immediate) open.push_back(&w);
  }
  s.resolving = open.size();
  if (open.empty()) return s.loop.post(s.resolved);
  for (Tracked* w : open) s.resolve_one(*w, 0);
}

const std::string& Load::broken() const {
  return state_->history.broken();
}

LoadCounts Load::counts() const {
  LoadCounts out = state_->counts;
  std::vector<double> latencies(state_->latencies_ms.begin(), state_->latencies_ms.end());
  if (state_->immediate) {  // otherwise a service that has stopped would keep its good figure
    for (const auto& [number, w] : state_->operations) {
      if (latencies.size() == 2 * kLatencyWindow) break;
      if (!w.final_answer)
        latencies.push_back(static_cast<double>((state_->loop.now() - w.intended).us) / 1000.0);
    }
  }
  out.p99_ms = stats::quantile(std::move(latencies), 0.99, stats::Tie::Upper);
  return out;
}

double Load::error_rate() const {
  auto& recent = state_->recent;
  const Instant from = state_->loop.now() - seconds(1);
  while (!recent.empty() && recent.front().first < from) recent.pop_front();
  if (recent.empty()) return 0;
  const auto errors =
      std::count_if(recent.begin(), recent.end(), [](const auto& r) { return r.second; });
  return static_cast<double>(errors) / static_cast<double>(recent.size());
}

}  // namespace roulette::chaos::engine
