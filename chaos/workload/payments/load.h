// The clients of a run: make keys, ask for withdrawals, ask again at the next door, and keep their
// own record.
//
// Invariants: a key is in the record before its first request leaves; the same key always carries
// the same payload (but for declared `conflict` requests); every withdrawal pays a fresh address,
// so that the chain is the judge; latency counts from the intended start. How one is asked for is
// the payer's business; nothing that is kept behind it is read.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "chaos/experiment/experiment.h"
#include "chaos/workload/payments/payer.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos {

inline constexpr Duration kLongestRetry = seconds(1);

// What a client knows of one withdrawal.
struct WithdrawalSeen {
  std::string key;
  bool acknowledged = false;
  bool rejected = false;  // 4xx, or a business refusal: final
  std::string state;      // the latest one answered
  int status = 0;         // of the last answer to a create
  std::string problem;
  Instant sent{};
  [[nodiscard]] bool is_signed() const;     // signed or later
  [[nodiscard]] bool is_broadcast() const;  // broadcast or later
};

struct LoadCounts {
  std::uint64_t requested = 0;     // withdrawals made (keys)
  std::uint64_t acknowledged = 0;  // 2xx seen for the key
  std::uint64_t rejected = 0;      // recorded business refusals
  std::uint64_t open = 0;          // neither yet
  std::uint64_t answers = 0;       // requests that got any HTTP answer
  std::uint64_t errors = 0;        // no answer or 5xx
  int last_status = 0;             // HTTP status of the newest answer; 0: none came
  double p99_ms = 0;               // of the last acknowledgements, from the intended start
};

class Load {
 public:
  // `history_path` is history.ndjson (docs/RECORDS.md, section 2). Pauses between attempts grow up
  // to `longest_retry`.
  [[nodiscard]] static Result<std::unique_ptr<Load>> create(runtime::EventLoop& loop,
                                                            const WorkloadPlan& plan,
                                                            std::uint64_t seed, Payer& payer,
                                                            const std::string& history_path,
                                                            Duration longest_retry = kLongestRetry);
  ~Load();

  // A new order is sent only when `admit` says so: a closed-loop client waits, the open loop skips
  // that order. Clients retry for as much longer as `held_since` says. Call before begin().
  void limit_orders(std::function<bool()> admit, std::function<Duration(Instant)> held_since);
  void begin(Instant began);
  // No new withdrawals; open ones are retried until answered or drained.
  void stop();
  // Why the client's record could not be written any more; empty while it is whole. Nothing is
  // asked after that, and no verdict can rest on it.
  [[nodiscard]] const std::string& broken() const;
  // Every key has a final answer.
  [[nodiscard]] bool drained() const;
  // Gives up on what is still open (it stays indeterminate) and closes the record.
  void close();
  // Asks for every key that never got an answer, by key, at any door (`resolve`); `done` is
  // called once.
  void resolve(std::function<void()> done);

  // One withdrawal now, by hand, at this door first; repeated like any other. Its number.
  std::size_t request(std::size_t door);
  // Asks there for its state (`poll`), unless a question is still open. seen() follows.
  void poll(std::size_t number, std::size_t door);
  [[nodiscard]] WithdrawalSeen seen(std::size_t number) const;

  [[nodiscard]] LoadCounts counts() const;
  // Errors / requests of the last second, for stop conditions.
  [[nodiscard]] double error_rate() const;

 private:
  struct State;
  explicit Load(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace roulette::chaos
