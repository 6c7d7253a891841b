// Closed-loop and open-loop clients with their own record: see load.h.
#include "chaos/workload/load.h"

#include <algorithm>
#include <cstring>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include <fcntl.h>
#include <unistd.h>
#include <nlohmann/json.hpp>

#include "chaos/stats/quantile.h"
#include "chaos/workload/open_loop.h"
#include "common/base/assert.h"
#include "common/base/bytes.h"
#include "common/base/json_text.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos {
namespace {

using nlohmann::json;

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
  RecordFields payload;
  Instant intended{};
  std::string id;
  bool acknowledged = false;
  bool final_answer = false;  // acknowledged, rejected or refused for good
  std::uint32_t attempts = 0;
  std::size_t in_flight = 0;
  bool polling = false;
  bool overtaken = false;
  std::uint64_t pause = 0;  // its place in State::paused
  std::string state;
  int status = 0;  // of the last answer to a create
  std::string problem;
  std::size_t endpoint = 0;  // of the last attempt
  std::unique_ptr<runtime::Timer> retry;
};

// Its place among `states`; -1 for none and for `rejected`.
std::ptrdiff_t rank_of(std::span<const std::string_view> states, std::string_view state) {
  const auto found = std::ranges::find(states, state);
  return found == states.end() ? -1 : found - states.begin();
}

json with_fields(json line, const RecordFields& fields) {
  for (const auto& [name, value] : fields) {
    ROULETTE_ASSERT(!line.contains(name));
    std::visit([&place = line[name]](const auto& one) { place = one; }, value);
  }
  return line;
}

const char* told_word(Told told) {
  if (told == Told::Unknown) return "unknown";
  return told == Told::Accepted ? "accepted" : "refused";
}

}  // namespace

struct Load::State {
  runtime::EventLoop& loop;
  WorkloadPlan plan;
  Workload& workload;
  Generator& generator = workload.generator();
  Client& service = workload.client();
  const std::size_t endpoints = service.endpoints().size();
  const Duration longest_retry = workload.longest_retry();
  const bool immediate = workload.lifetime() == Lifetime::Immediate;
  Prng prng{workload.seed() ^ 0x6c6f6164ULL};
  runtime::Descriptor history;
  std::string history_path, broken;
  std::map<std::size_t, Tracked> operations;  // by number; of Immediate ones only the open
  std::size_t next_number = 0, keys = 0;
  std::deque<std::function<void()>> ready;   // retries and turns of clients that are due
  std::map<std::uint64_t, Tracked*> paused;  // Immediate ones before a retry, longest wait first
  std::uint64_t pauses = 0;
  bool preparing = false;  // Workload::before_requests() has not called back yet
  std::vector<std::unique_ptr<runtime::Timer>> client_timers;
  std::unique_ptr<runtime::Timer> open_timer;
  std::optional<OpenLoop> turns;
  std::optional<Instant> drained_at;  // of Immediate operations, once the load has stopped
  std::uint64_t next_op = 0;
  std::set<std::uint64_t> open_ops;  // sent, without an outcome so far
  bool stopping = false;
  bool closed = false;
  LoadCounts counts;
  std::deque<double> latencies_ms;
  std::deque<std::pair<Instant, bool>> recent;  // answers of the last second; true = error
  std::size_t resolving = 0;
  std::function<void()> resolved;

  State(runtime::EventLoop& l, const WorkloadPlan& p, Workload& w)
      : loop(l), plan(p), workload(w) {}

  // One line, one write(2), before what it tells of is done.
  void record(const json& line) {
    const std::string text = json_line(line) + "\n";
    if (!history) return;
    errno = 0;
    const ssize_t written = write(history.get(), text.data(), text.size());
    if (written == static_cast<ssize_t>(text.size())) return;
    // A client record with holes would make every later judgement void: nothing is written behind
    // the hole, so the record has no end, and nothing new is asked.
    broken = history_path + " cannot be written: " +
             (written >= 0 ? "only a part of a line was written" : strerror(errno));
    history = runtime::Descriptor();
    stopping = true;
  }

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

  void record_key(const Tracked& w, const Tracked* instead_of) {
    ++keys;
    json line{{"type", "key"}, {"t_us", loop.now().us}, {"key", w.key}, {"client", w.client}};
    if (instead_of != nullptr) line["replaces"] = instead_of->key;
    record(with_fields(std::move(line), w.payload));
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
    record_key(w, instead_of);
    return w;
  }

  // `w` may be gone afterwards.
  void forget_if_done(const Tracked& w) {
    const std::size_t number = w.number;
    if (immediate && w.final_answer && w.in_flight == 0) operations.erase(number);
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

  // ---- sending ----

  void send(Tracked& w, std::size_t endpoint, const char* intent) {
    ++w.attempts;
    w.endpoint = endpoint;
    submit(w, endpoint, intent, w.payload,
           [this, &w](const Result<Answer>& answer) { on_create(w, answer); });
  }

  void submit(Tracked& w, std::size_t endpoint, const char* intent, const RecordFields& payload,
              Client::Answered done) {
    record(with_fields(invocation(w, endpoint, intent, w.intended), payload));
    service.submit(endpoint, {w.key, payload}, answered(w, std::move(done)));
  }

  void ask(Tracked& w, std::size_t endpoint, const char* intent, Client::Answered done) {
    record(invocation(w, endpoint, intent, loop.now()));
    service.query(endpoint, w.key, w.id, answered(w, std::move(done)));
  }

  json invocation(const Tracked& w, std::size_t endpoint, const char* intent, Instant intended) {
    return {{"type", "invoke"},
            {"t_us", loop.now().us},
            {"op", ++next_op},
            {"key", w.key},
            {"coordinator", service.endpoints()[endpoint]},
            {"attempt", w.attempts},
            {"intent", intent},
            {"intended_us", intended.us}};
  }

  // Notes the answer to the operation that was recorded last, then goes on.
  Client::Answered answered(Tracked& w, Client::Answered done) {
    const std::uint64_t op = next_op;
    ++w.in_flight;
    open_ops.insert(op);
    return [this, &w, op, done = std::move(done)](const Result<Answer>& answer) {
      --w.in_flight;
      if (closed) return;
      open_ops.erase(op);
      note_answer(op, answer);
      done(answer);
      forget_if_done(w);
      if (immediate) send_soon();  // there is room again
    };
  }

  void note_answer(std::uint64_t op, const Result<Answer>& answer) {
    const Instant now = loop.now();
    const bool error = !answer.ok() || answer->told == Told::Unknown;
    recent.emplace_back(now, error);
    while (recent.front().first < now - seconds(1)) recent.pop_front();
    if (error) ++counts.errors;
    counts.last_status = answer.ok() ? answer->status : 0;
    if (!answer.ok()) {
      record(
          {{"type", "no_answer"}, {"t_us", now.us}, {"op", op}, {"error", answer.error().message}});
      return;
    }
    ++counts.answers;
    record(with_fields({{"type", "answer"},
                        {"t_us", now.us},
                        {"op", op},
                        {"status", answer->status},
                        {"told", told_word(answer->told)},
                        {"id", answer->id},
                        {"state", answer->state},
                        {"problem", answer->problem}},
                       answer->result));
  }

  std::size_t other_than(std::size_t endpoint) const { return (endpoint + 1) % endpoints; }

  // ---- answers ----

  void on_create(Tracked& w, const Result<Answer>& answer) {
    if (w.final_answer) return;  // the duplicate's answer; the record has it
    w.status = answer.ok() ? answer->status : 0;
    w.problem = answer.ok() ? answer->problem : "";
    if (answer.ok() && answer->told == Told::Accepted) return acknowledged(w, *answer);
    w.overtaken = answer.ok() && generator.is_overtaken(w.payload, *answer);
    if (!answer.ok() || answer->told == Told::Unknown || w.overtaken) return retry_later(w);
    w.final_answer = true;  // a business refusal, or a bug that the checkers will see
    --counts.open;
    ++counts.rejected;
    next_of_client(w.client);
  }

  void acknowledged(Tracked& w, const Answer& answer) {
    w.acknowledged = w.final_answer = true;
    w.id = answer.id;
    w.state = answer.state;
    --counts.open;
    ++counts.acknowledged;
    latencies_ms.push_back(static_cast<double>((loop.now() - w.intended).us) / 1000.0);
    if (latencies_ms.size() > kLatencyWindow) latencies_ms.pop_front();
    if (immediate)
      release_retries();
    else if (!stopping)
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

  Duration pause_before_retry(const Tracked& w) const {
    const Duration share = kRetryShare * static_cast<std::int64_t>(counts.open);
    const Duration longest = std::max(longest_retry, share);
    Duration delay = kFirstRetry;
    for (std::uint32_t i = 1; i < w.attempts && delay < longest; ++i)
      delay = delay * 2;
    delay = std::min(delay, longest);
    if (!immediate) return delay;
    // Once every endpoint has failed, new operations show when the outage ends.
    if (w.attempts >= endpoints) delay = std::max(delay, share);
    return std::min(delay, abandon_at(w) - loop.now());
  }

  Instant abandon_at(const Tracked& w) const {
    return w.intended + std::max(kRetryLimit, workload.answer_limit());
  }

  void retry_later(Tracked& w) {
    if (w.in_flight > 0 || closed) return;   // its duplicate may still be answered
    if (!immediate && longest_retry * w.attempts >=
                          kLongestRetry * kMaxAttempts + workload.suspended_since(w.intended))
      return;  // stays open, so it stays indeterminate
    w.retry = std::make_unique<runtime::Timer>(loop, [this, &w] {
      end_pause(w);
      send_soon();
    });
    w.retry->arm(loop.now() + pause_before_retry(w));
    w.pause = ++pauses;
    if (immediate) paused.emplace(w.pause, &w);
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
    const bool too_late = immediate && loop.now() >= abandon_at(w);
    if (!too_late && plan.idempotency && !w.overtaken)
      return send(w, other_than(w.endpoint), "retry");
    // Whether it is carried out, its client never learns.
    w.final_answer = true;
    --counts.open;
    if (too_late)
      next_of_client(w.client);
    else
      send(make(w.client, w.intended, &w), other_than(w.endpoint), "new");
    forget_if_done(w);
  }

  // ---- loops ----

  void next_of_client(int client) {
    if (client == kOpenLoop || stopping) return;
    const std::int64_t think_us = std::int64_t{plan.think_ms} * 1000;
    const Instant intended =
        loop.now() + microseconds(prng.between(think_us / 2, think_us * 3 / 2));
    arm_client(client, intended);
  }

  void arm_client(int client, Instant intended) {
    auto& timer = client_timers[static_cast<std::size_t>(client)];
    // Waiting for admission is the run's doing, and no part of the operation's latency.
    timer = std::make_unique<runtime::Timer>(loop, [this, client, due = intended]() mutable {
      if (stopping) return;
      if (workload.admit()) {
        ready.emplace_back([this, client, due] {
          if (!stopping) start_operation(client, due);
        });
        return send_soon();
      }
      due = loop.now() + kAdmitAgain;
      client_timers[static_cast<std::size_t>(client)]->arm(due);
    });
    timer->arm(intended);
  }

  bool has_room() const { return !immediate || open_ops.size() < kMostInFlight; }
  bool has_room_for_new() const { return !immediate || (has_room() && counts.open < kMostOpen); }
  bool is_turn_due() const { return turns && !stopping && turns->next_due() <= loop.now(); }

  // Called whenever a request may have become due, or possible.
  void send_soon() {
    if (preparing || closed) return;
    if (is_turn_due() && !has_room_for_new()) turns->block();
    const bool can_send = (!ready.empty() && has_room()) || (is_turn_due() && has_room_for_new());
    if (!can_send) return watch_schedule();
    preparing = true;
    workload.before_requests([this] {
      preparing = false;
      if (!closed) send_due();
    });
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
    if (!turns || stopping) return;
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
    record({{"type", "behind"},
            {"t_us", loop.now().us},
            {"turns", late->turns},
            {"longest_us", late->longest.us},
            {"cause", late->blocked ? "in-flight" : "generator"}});
  }

  void record_skipped(const SkippedTurns& skipped) {
    if (skipped.turns == 0) return;
    counts.skipped += skipped.turns;
    record({{"type", "skipped"},
            {"t_us", loop.now().us},
            {"turns", skipped.turns},
            {"first_intended_us", skipped.first.us},
            {"last_intended_us", skipped.last.us}});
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
    const std::size_t endpoint = attempt % endpoints;
    ask(w, endpoint, "resolve",
        [this, &w, attempt](const Result<Answer>& answer) {
          const bool told = answer.ok() && answer->told != Told::Unknown;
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

Result<std::unique_ptr<Load>> Load::create(runtime::EventLoop& loop, const WorkloadPlan& plan,
                                           Workload& workload, const std::string& history_path) {
  auto state = std::make_unique<State>(loop, plan, workload);
  state->history_path = history_path;
  state->history = runtime::Descriptor(
      open(history_path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_APPEND | O_CLOEXEC, 0600));
  if (!state->history) return Error{ErrorKind::Io, history_path + ": " + strerror(errno)};
  state->record({{"format", "roulette-history"}, {"version", 2}});
  if (const RecordFields identity = state->service.identity(); !identity.empty())
    state->record(with_fields({{"type", "client"}}, identity));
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
  s.stopping = true;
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
  for (const std::uint64_t op : s.open_ops) {
    s.record({{"type", "no_answer"},
              {"t_us", s.loop.now().us},
              {"op", op},
              {"error", "the run ended before an answer came"}});
  }
  s.open_ops.clear();
  s.record({{"type", "end"},
            {"t_us", s.loop.now().us},
            {"keys", s.keys},
            {"ops", s.next_op}});
}

std::string Load::send_once(std::size_t endpoint, Operation operation, Client::Answered done) {
  State& s = *state_;
  if (s.closed || !s.broken.empty()) return {};
  Tracked& w = s.track(kOpenLoop, s.loop.now());
  w.payload = std::move(operation.payload);
  w.attempts = 1;
  w.final_answer = true;
  const bool is_new = operation.key.empty();
  if (is_new)
    s.record_key(w, nullptr);
  else
    w.key = operation.key;
  s.submit(w, endpoint, is_new ? "new" : "retry", w.payload,
           [&s, done = std::move(done)](const Result<Answer>& answer) {
             if (answer.ok() && answer->told == Told::Accepted) s.release_retries();
             done(answer);
           });
  return w.key;
}

std::size_t Load::request(std::size_t endpoint) {
  State& s = *state_;
  const std::size_t number = s.next_number;
  s.start_operation(kOpenLoop, s.loop.now(), endpoint);
  return number;
}

void Load::poll(std::size_t number, std::size_t endpoint) {
  State& s = *state_;
  Tracked& w = s.operations.at(number);
  if (!w.acknowledged || w.polling || s.closed) return;
  w.polling = true;
  s.ask(w, endpoint, "poll", [&w, states = s.generator.states()](const Result<Answer>& answer) {
    w.polling = false;
    if (!answer.ok() || answer->told != Told::Accepted) return;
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
  return state_->broken;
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

}  // namespace roulette::chaos
