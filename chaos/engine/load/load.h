// The clients of a run: make keys, send operations, retry at the next endpoint, and keep their own
// record.
//
// Invariants: a key is in the record before its first request leaves; the same key always carries
// the same payload (but for declared `conflict` requests); latency counts from the intended start.
// What an operation is, and how it is sent, only the workload knows.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/experiment/experiment.h"
#include "chaos/workload/workload.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::engine {

// What a client knows of one operation.
struct OperationSeen {
  std::string key;
  bool acknowledged = false;
  bool rejected = false;  // 4xx, or a business refusal: final
  std::string state;      // the latest one answered
  int status = 0;         // of the last answer to a create
  std::string problem;
  Instant sent{};
  std::span<const std::string_view> states;  // the generator's
  // Its state is this one or a later one.
  [[nodiscard]] bool reached(std::string_view wanted) const;
};

struct LoadCounts {
  std::uint64_t requested = 0;     // operations made (keys)
  std::uint64_t acknowledged = 0;  // 2xx seen for the key
  std::uint64_t rejected = 0;      // recorded business refusals
  std::uint64_t open = 0;          // neither yet
  std::uint64_t answers = 0;       // requests that got any HTTP answer
  std::uint64_t errors = 0;        // no answer or 5xx
  std::uint64_t late = 0;          // turns of the open loop that were sent late,
  std::uint64_t skipped = 0;       // or never; both only of Immediate operations
  int last_status = 0;             // HTTP status of the newest answer; 0: none came
  double p99_ms = 0;               // of the last acknowledgements, from the intended start
};

struct AcceptedOperation {
  workload::Operation operation;
  std::size_t endpoint = 0;
  Instant at{};  // not before the time of the answer in the history
};

// One new operation that is sent `count` times at once, to the endpoints in turn.
struct Copies {
  std::size_t count = 2;
  bool own_connections = false;
  std::function<void(const std::string& key)> sent;
  std::function<void()> answered;  // no copy is open any more
};

// Limits for Immediate operations. Further turns of the open loop wait until there is room.
inline constexpr std::size_t kMostInFlight = 512;
inline constexpr std::size_t kMostOpen = 50'000;
inline constexpr Duration kLongestWaitForRoom = seconds(10);  // then the turn is skipped
inline constexpr Duration kRetryLimit = seconds(30);          // from the intended start

class Load final : public workload::ExtraOperations {
 public:
  // `history_path` is history.ndjson (docs/reference/records.md). `workload` has started. While it
  // admits no new operation, a closed-loop client waits and the open loop skips its turn.
  [[nodiscard]] static Result<std::unique_ptr<Load>> create(runtime::EventLoop& loop,
                                                            const experiment::WorkloadPlan& plan,
                                                            workload::Workload& workload,
                                                            const std::string& history_path);
  ~Load();

  void begin(Instant began);
  // No new operations; open ones are retried until answered or drained.
  void stop();
  // Why the client's record could not be written any more; empty while it is whole. Nothing is
  // asked after that, and no verdict can rest on it.
  [[nodiscard]] const std::string& broken() const;
  // Every key has a final answer, or the wait for those of Immediate operations is over.
  [[nodiscard]] bool drained() const;
  // Gives up on what is still open (it stays indeterminate) and closes the record.
  void close();
  // Asks for every key that never got an answer, by key, at any endpoint (`resolve`); `done` is
  // called once.
  void resolve(std::function<void()> done);

  std::string send_once(std::size_t endpoint, workload::Operation operation,
                        workload::Client::Answered done) override;
  // One operation now, by hand, at this endpoint first; repeated like any other. Its number, by
  // which poll() and seen() find a Lasting operation.
  std::size_t request(std::size_t endpoint);
  // Asks there for its state (`poll`), unless a question is still open. seen() follows.
  void poll(std::size_t number, std::size_t endpoint);
  [[nodiscard]] OperationSeen seen(std::size_t number) const;

  // The operation is then retried and counted like any other. Not sent once the load has stopped.
  void request_copies(Copies copies);
  // Reports the key and the other marks of each new operation before it is sent, except those of
  // send_once().
  void watch_new(std::function<void(const std::vector<std::string>& marks)> made);
  // Reports the first acceptance of each operation, except those of send_once().
  void watch_accepted(std::function<void(const AcceptedOperation&)> accepted);

  [[nodiscard]] std::size_t endpoints() const;
  [[nodiscard]] bool stopped() const;
  [[nodiscard]] bool saturated() const;  // see Workload::is_saturated()
  [[nodiscard]] LoadCounts counts() const;
  // Errors / requests of the last second, for stop conditions.
  [[nodiscard]] double error_rate() const;

 private:
  struct State;
  explicit Load(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace roulette::chaos::engine
