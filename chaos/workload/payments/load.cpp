// Closed-loop and open-loop clients with their own record: see load.h.
#include "chaos/workload/payments/load.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <deque>
#include <map>
#include <set>
#include <utility>

#include <fcntl.h>
#include <unistd.h>
#include <nlohmann/json.hpp>

#include "chaos/experiment/prng.h"
#include "common/bitcoin/address.h"
#include "common/bitcoin/script.h"
#include "common/crypto/hash.h"
#include "common/crypto/schnorr.h"

namespace roulette::chaos {
namespace {

using nlohmann::json;

constexpr Duration kFirstRetry = milliseconds(10);  // at the next door
// Those who wait together ask again 50 times a second at most, once each waited for a while: a
// service that is slow gets no slower by them.
constexpr Duration kRetryShare = milliseconds(20);
constexpr std::uint32_t kMaxAttempts = 400;  // at kLongestRetry; more where pauses are shorter
constexpr Duration kAdmitAgain = milliseconds(50);
constexpr std::uint32_t kMaxResolveAttempts = 10;
constexpr std::size_t kLatencyWindow = 1000;
constexpr double kPollShare = 0.05;  // of acknowledged withdrawals: read back at the next door

constexpr int kOpenLoop = -1;
constexpr std::uint64_t kConflictAddresses = std::uint64_t{1} << 40;  // apart from those of keys

struct Withdrawal {
  std::string key;
  int client = kOpenLoop;
  std::string account;
  std::string address;
  std::int64_t amount_sat = 0;
  Instant intended{};
  std::string id;
  bool acknowledged = false;
  bool final_answer = false;  // acknowledged, rejected or refused for good
  std::uint32_t attempts = 0;
  std::size_t in_flight = 0;
  bool polling = false;
  std::string state;
  int status = 0;  // of the last answer to a create
  std::string problem;
  std::size_t door = 0;  // of the last attempt
  std::unique_ptr<runtime::Timer> retry;
};

// In the order of a payment; -1 for none and for `rejected`.
int rank_of(const std::string& state) {
  constexpr std::array<const char*, 6> kOrder{"requested", "planned",   "signed",
                                              "broadcast", "confirmed", "settled"};
  const auto found = std::find(kOrder.begin(), kOrder.end(), state);
  return found == kOrder.end() ? -1 : static_cast<int>(found - kOrder.begin());
}

const char* told_word(Told told) {
  if (told == Told::Unknown) return "unknown";
  return told == Told::Accepted ? "accepted" : "refused";
}

}  // namespace

struct Load::State {
  runtime::EventLoop& loop;
  WorkloadPlan plan;
  Payer& payer;
  Duration longest_retry;
  Prng prng;
  std::uint64_t seed;
  int history_fd = -1;
  std::string history_path, broken;
  std::deque<Withdrawal> withdrawals;  // stable addresses
  std::vector<std::unique_ptr<runtime::Timer>> client_timers;
  std::unique_ptr<runtime::Timer> open_timer;
  Instant began{};
  std::uint64_t open_sent = 0;
  std::uint64_t next_op = 0;
  std::uint64_t conflicts_sent = 0;
  std::set<std::uint64_t> open_ops;  // sent, without an outcome so far
  bool stopping = false;
  bool closed = false;
  LoadCounts counts;
  std::deque<double> latencies_ms;
  std::deque<std::pair<Instant, bool>> recent;  // answers of the last second; true = error
  std::size_t resolving = 0;
  std::function<void()> resolved;
  std::function<bool()> admit = [] { return true; };
  std::function<Duration(Instant)> held_since = [](Instant) { return Duration{}; };

  State(runtime::EventLoop& l, const WorkloadPlan& p, std::uint64_t s, Payer& asked, Duration retry)
      : loop(l), plan(p), payer(asked), longest_retry(retry), prng(s ^ 0x6c6f6164ULL), seed(s) {}
  ~State() {
    if (history_fd >= 0) ::close(history_fd);
  }

  // One line, one write(2), before what it tells of is done.
  void record(const json& line) {
    const std::string text = line.dump() + "\n";
    if (history_fd < 0) return;
    errno = 0;
    const ssize_t written = write(history_fd, text.data(), text.size());
    if (written == static_cast<ssize_t>(text.size())) return;
    // A client record with holes would make every later judgement void: nothing is written behind
    // the hole, so the record has no end, and nothing new is asked.
    broken = history_path + " cannot be written: " +
             (written >= 0 ? "the disk took a part of a line" : strerror(errno));
    ::close(std::exchange(history_fd, -1));
    stopping = true;
  }

  // ---- making withdrawals ----

  // Nobody holds a key to these: the chain only has to show that they were paid, once.
  std::string fresh_address(std::uint64_t number) {
    const std::string text =
        "roulette/address/" + std::to_string(seed) + "/" + std::to_string(number);
    const Hash32 digest = crypto::sha256(as_bytes(text));
    Bytes script;
    if (number % 3 == 0) {
      ByteArray<20> half{};
      std::copy_n(digest.begin(), half.size(), half.begin());
      script = bitcoin::p2wpkh_script(half);
    } else if (crypto::is_xonly_point(digest)) {
      script = bitcoin::p2tr_script(digest);
    } else {  // half of all digests: no key, and stricter wallets than a node refuse its address
      script = bitcoin::p2wsh_script(digest);
    }
    const Result<std::string> address = bitcoin::address_from_script(script);
    ROULETTE_ASSERT(address.ok());
    return *address;
  }

  Withdrawal& make(int client, Instant intended, const Withdrawal* instead_of = nullptr) {
    Withdrawal& w = withdrawals.emplace_back();
    ++counts.requested;
    ++counts.open;
    ByteArray<16> key{};
    for (auto& byte : key) byte = static_cast<std::uint8_t>(prng.below(256));
    w.key = to_hex(key);
    w.client = client;
    w.address = fresh_address(counts.requested);
    w.intended = intended;
    if (instead_of == nullptr) {
      w.account = payer.accounts()[prng.below(payer.accounts().size())];
      w.amount_sat = prng.between(plan.min_amount_sat, plan.max_amount_sat);
    } else {
      w.account = instead_of->account;
      w.amount_sat = instead_of->amount_sat;
      w.attempts = instead_of->attempts;
    }
    json line{{"type", "key"},
              {"t_us", loop.now().us},
              {"key", w.key},
              {"client", client},
              {"account", w.account},
              {"address", w.address},
              {"amount_sat", w.amount_sat}};
    if (instead_of != nullptr) line["replaces"] = instead_of->key;
    record(line);
    return w;
  }

  void start_withdrawal(int client, Instant intended) {
    const std::size_t doors = payer.doors().size();
    start_withdrawal(client, intended,
                     client == kOpenLoop ? prng.below(doors)
                                         : static_cast<std::size_t>(client) % doors);
  }

  void start_withdrawal(int client, Instant intended, std::size_t door) {
    Withdrawal& w = make(client, intended);
    w.door = door;
    const bool duplicate = prng.unit() < plan.duplicate_share;
    send(w, w.door, "new");
    if (!duplicate) return;
    for (std::size_t other = 0; other < payer.doors().size(); ++other) {
      if (other != w.door) send(w, other, "duplicate");
    }
    if (payer.doors().size() == 1) send(w, 0, "duplicate");
  }

  // ---- sending ----

  void send(Withdrawal& w, std::size_t door, const char* intent) {
    ++w.attempts;
    w.door = door;
    pay(w, door, intent, {w.key, w.account, w.address, w.amount_sat},
        [this, &w](const Result<PaymentAnswer>& answer) { on_create(w, answer); });
  }

  // Another payload under the same key, differing in one field, each field in its turn: a digest
  // that forgets one of them would let it through.
  Order conflicting(const Withdrawal& w) {
    Order other{w.key, w.account, w.address, w.amount_sat};
    switch (conflicts_sent++ % 3) {
      case 0:
        other.amount_sat += 1;
        break;
      case 1:
        other.address = fresh_address(kConflictAddresses + conflicts_sent);
        break;
      default:
        for (const std::string& account : payer.accounts()) {
          if (account != w.account) other.account = account;
        }
        if (other.account == w.account) other.amount_sat += 1;  // a wallet of one customer
    }
    return other;
  }

  void pay(Withdrawal& w, std::size_t door, const char* intent, const Order& order,
           Payer::Done done) {
    json line = invocation(w, door, intent, w.intended);
    line["account"] = order.account;
    line["address"] = order.address;
    line["amount_sat"] = order.amount_sat;
    record(line);
    payer.pay(door, order, answered(w, std::move(done)));
  }

  void ask(Withdrawal& w, std::size_t door, const char* intent, Payer::Done done) {
    record(invocation(w, door, intent, loop.now()));
    payer.state(door, w.key, w.id, answered(w, std::move(done)));
  }

  json invocation(const Withdrawal& w, std::size_t door, const char* intent, Instant intended) {
    return {{"type", "invoke"},
            {"t_us", loop.now().us},
            {"op", ++next_op},
            {"key", w.key},
            {"coordinator", payer.doors()[door]},
            {"attempt", w.attempts},
            {"intent", intent},
            {"intended_us", intended.us}};
  }

  // Notes the answer to the operation that was recorded last, then goes on.
  Payer::Done answered(Withdrawal& w, Payer::Done done) {
    const std::uint64_t op = next_op;
    ++w.in_flight;
    open_ops.insert(op);
    return [this, &w, op, done = std::move(done)](const Result<PaymentAnswer>& answer) {
      --w.in_flight;
      if (closed) return;
      open_ops.erase(op);
      note_answer(op, answer);
      done(answer);
    };
  }

  void note_answer(std::uint64_t op, const Result<PaymentAnswer>& answer) {
    const Instant now = loop.now();
    const bool error = !answer.ok() || answer->told == Told::Unknown;
    recent.emplace_back(now, error);
    if (error) ++counts.errors;
    counts.last_status = answer.ok() ? answer->status : 0;
    if (!answer.ok()) {
      record(
          {{"type", "no_answer"}, {"t_us", now.us}, {"op", op}, {"error", answer.error().message}});
      return;
    }
    ++counts.answers;
    record({{"type", "answer"},
            {"t_us", now.us},
            {"op", op},
            {"status", answer->status},
            {"told", told_word(answer->told)},
            {"id", answer->id},
            {"state", answer->state},
            {"txid", answer->txid},
            {"problem", answer->problem}});
  }

  std::size_t other_than(std::size_t door) const { return (door + 1) % payer.doors().size(); }

  // ---- answers ----

  void on_create(Withdrawal& w, const Result<PaymentAnswer>& answer) {
    if (w.final_answer) return;  // the duplicate's answer; the record has it
    w.status = answer.ok() ? answer->status : 0;
    w.problem = answer.ok() ? answer->problem : "";
    if (!answer.ok() || answer->told == Told::Unknown) return retry_later(w);
    if (answer->told == Told::Accepted) return acknowledged(w, *answer);
    w.final_answer = true;  // a business refusal, or a bug that the checkers will see
    --counts.open;
    ++counts.rejected;
    next_of_client(w.client);
  }

  void acknowledged(Withdrawal& w, const PaymentAnswer& answer) {
    w.acknowledged = w.final_answer = true;
    w.id = answer.id;
    w.state = answer.state;
    --counts.open;
    ++counts.acknowledged;
    latencies_ms.push_back(static_cast<double>((loop.now() - w.intended).us) / 1000.0);
    if (latencies_ms.size() > kLatencyWindow) latencies_ms.pop_front();
    if (!stopping && prng.unit() < plan.conflict_share) {
      pay(w, other_than(w.door), "conflict", conflicting(w), [](const auto&) {});
    }
    if (!stopping && prng.unit() < kPollShare) {
      ask(w, other_than(w.door), "poll", [](const auto&) {});
    }
    next_of_client(w.client);
  }

  void retry_later(Withdrawal& w) {
    if (w.in_flight > 0 || closed) return;   // its duplicate may still be answered
    if (longest_retry * w.attempts >= kLongestRetry * kMaxAttempts + held_since(w.intended))
      return;  // stays open, so it stays indeterminate
    const Duration longest =
        std::max(longest_retry, kRetryShare * static_cast<std::int64_t>(counts.open));
    Duration delay = kFirstRetry;
    for (std::uint32_t i = 1; i < w.attempts && delay < longest; ++i)
      delay = delay * 2;
    delay = std::min(delay, longest);
    w.retry = std::make_unique<runtime::Timer>(loop, [this, &w] {
      if (closed || w.final_answer) return;
      if (plan.idempotency) return send(w, other_than(w.door), "retry");
      ask_anew(w);
    });
    w.retry->arm(loop.now() + delay);
  }

  // The same order under a new key: whether the old one is paid, its client never learns.
  void ask_anew(Withdrawal& old) {
    old.final_answer = true;
    --counts.open;
    Withdrawal& w = make(old.client, old.intended, &old);
    send(w, other_than(old.door), "new");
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
    // Waiting for admission is the run's doing, and no part of the order's latency.
    timer = std::make_unique<runtime::Timer>(loop, [this, client, due = intended]() mutable {
      if (stopping) return;
      if (admit()) return start_withdrawal(client, due);
      due = loop.now() + kAdmitAgain;
      client_timers[static_cast<std::size_t>(client)]->arm(due);
    });
    timer->arm(intended);
  }

  Instant open_instant(std::uint64_t number) const {
    return began + microseconds(static_cast<std::int64_t>(static_cast<double>(number) * 1e6 /
                                                          plan.rate_per_s));
  }

  void open_tick() {
    for (; !stopping && open_instant(open_sent) <= loop.now(); ++open_sent) {
      if (admit()) start_withdrawal(kOpenLoop, open_instant(open_sent));
    }
    if (!stopping) open_timer->arm(open_instant(open_sent));
  }

  // ---- resolving ----

  void resolve_one(Withdrawal& w, std::uint32_t attempt) {
    const std::size_t door = attempt % payer.doors().size();
    ask(w, door, "resolve",
        [this, &w, attempt](const Result<PaymentAnswer>& answer) {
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
                                           std::uint64_t seed, Payer& payer,
                                           const std::string& history_path,
                                           Duration longest_retry) {
  auto state = std::make_unique<State>(loop, plan, seed, payer, longest_retry);
  state->history_path = history_path;
  state->history_fd =
      open(history_path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_APPEND | O_CLOEXEC, 0600);
  if (state->history_fd < 0) {
    return Error{ErrorKind::Io, history_path + ": " + strerror(errno)};
  }
  state->record({{"format", "roulette-history"}, {"version", 2}});
  if (const auto client = payer.client())
    state->record({{"type", "client"},
                   {"name", client->name},
                   {"cluster_id", client->cluster_id},
                   {"public_key", client->public_key}});
  return std::unique_ptr<Load>(new Load(std::move(state)));
}

void Load::limit_orders(std::function<bool()> admit, std::function<Duration(Instant)> held_since) {
  state_->admit = std::move(admit);
  state_->held_since = std::move(held_since);
}

void Load::begin(Instant began) {
  State& s = *state_;
  s.began = began;
  s.client_timers.resize(s.plan.clients);
  for (std::uint32_t i = 0; i < s.plan.clients; ++i) {
    const std::int64_t spread_us =
        std::int64_t{s.plan.think_ms} * 1000 * i / std::max(1u, s.plan.clients);
    s.arm_client(static_cast<int>(i), began + microseconds(spread_us));
  }
  if (s.plan.rate_per_s > 0) {
    s.open_timer = std::make_unique<runtime::Timer>(s.loop, [&s] { s.open_tick(); });
    s.open_timer->arm(began);
  }
}

void Load::stop() {
  state_->stopping = true;
  state_->open_timer.reset();
}

bool Load::drained() const {
  return std::all_of(state_->withdrawals.begin(), state_->withdrawals.end(),
                     [](const Withdrawal& w) { return w.final_answer && w.in_flight == 0; });
}

void Load::close() {
  State& s = *state_;
  if (s.closed) return;
  s.closed = true;
  for (Withdrawal& w : s.withdrawals) w.retry.reset();
  for (const std::uint64_t op : s.open_ops) {
    s.record({{"type", "no_answer"},
              {"t_us", s.loop.now().us},
              {"op", op},
              {"error", "the run ended before an answer came"}});
  }
  s.open_ops.clear();
  s.record({{"type", "end"},
            {"t_us", s.loop.now().us},
            {"keys", s.withdrawals.size()},
            {"ops", s.next_op}});
}

std::size_t Load::request(std::size_t door) {
  State& s = *state_;
  const std::size_t number = s.withdrawals.size();
  s.start_withdrawal(kOpenLoop, s.loop.now(), door);
  return number;
}

void Load::poll(std::size_t number, std::size_t door) {
  State& s = *state_;
  Withdrawal& w = s.withdrawals.at(number);
  if (!w.acknowledged || w.polling || s.closed) return;
  w.polling = true;
  s.ask(w, door, "poll", [&w](const Result<PaymentAnswer>& answer) {
    w.polling = false;
    if (!answer.ok() || answer->told != Told::Accepted) return;
    if (rank_of(answer->state) > rank_of(w.state)) w.state = answer->state;
  });
}

WithdrawalSeen Load::seen(std::size_t number) const {
  const Withdrawal& w = state_->withdrawals.at(number);
  WithdrawalSeen out;
  out.key = w.key;
  out.acknowledged = w.acknowledged;
  out.rejected = (w.final_answer && !w.acknowledged) || w.state == "rejected";
  out.state = w.state;
  out.status = w.status;
  out.problem = w.problem;
  out.sent = w.intended;
  return out;
}

bool WithdrawalSeen::is_signed() const {
  return rank_of(state) >= rank_of("signed");
}
bool WithdrawalSeen::is_broadcast() const {
  return rank_of(state) >= rank_of("broadcast");
}

void Load::resolve(std::function<void()> done) {
  State& s = *state_;
  s.resolved = std::move(done);
  std::vector<Withdrawal*> open;
  for (Withdrawal& w : s.withdrawals) {
    if (!w.final_answer) open.push_back(&w);
  }
  s.resolving = open.size();
  if (open.empty()) return s.loop.post(s.resolved);
  for (Withdrawal* w : open) s.resolve_one(*w, 0);
}

const std::string& Load::broken() const {
  return state_->broken;
}

LoadCounts Load::counts() const {
  LoadCounts out = state_->counts;
  std::vector<double> sorted(state_->latencies_ms.begin(), state_->latencies_ms.end());
  std::sort(sorted.begin(), sorted.end());
  if (!sorted.empty()) out.p99_ms = sorted[std::min(sorted.size() - 1, sorted.size() * 99 / 100)];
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
