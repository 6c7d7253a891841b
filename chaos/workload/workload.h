// What the clients of a run ask of the system under test, and when that work is complete.
//
// Invariant: the engine calls start(), begin(), ask_complete(), last_questions() and
// export_records() in this order, on the subject's loop. A workload's checkers and display labels
// are in chaos/judge, because a finished run is judged from its folder alone. A workload is
// registered in chaos/run/subjects.cpp.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "chaos/target/subject.h"
#include "chaos/workload/operation.h"
#include "common/base/time.h"

namespace roulette::chaos {

inline constexpr Duration kLongestRetry = seconds(1);

// What the engine reports at the end of the load.
struct WorkloadLabels {
  const char* waiting;      // while it waits for ask_complete()
  const char* incomplete;   // the problem when that wait times out
  const char* quorum_lost;  // instead of both, when too few members remain
};

class Workload {
 public:
  virtual ~Workload() = default;

  // The subject has started. Runs the loop until operations can be sent.
  [[nodiscard]] virtual Status start(const Say& say) = 0;
  // The load begins.
  virtual void begin() {}

  // ---- the load, after start() ----
  [[nodiscard]] virtual Generator& generator() = 0;
  [[nodiscard]] virtual Client& client() = 0;
  // Of keys, payloads and think times.
  [[nodiscard]] virtual std::uint64_t seed() const = 0;
  // The longest pause of a client between two attempts.
  [[nodiscard]] virtual Duration longest_retry() const { return kLongestRetry; }
  // Whether a new operation may be sent now. Retries are never held back.
  [[nodiscard]] virtual bool admit() { return true; }
  // How long the workload itself has kept operations from completing since then. That time counts
  // towards no limit of the run.
  [[nodiscard]] virtual Duration suspended_since(Instant /*since*/) const { return {}; }
  // Why going on is pointless, if it is. `rejecting`: the last answer was an error that will not
  // pass by itself, or the load is over.
  [[nodiscard]] virtual std::optional<std::string> hopeless(bool /*rejecting*/) {
    return std::nullopt;
  }

  // ---- the end ----
  [[nodiscard]] virtual WorkloadLabels labels() const = 0;
  // Whether every accepted operation is complete for good; `done` is called once.
  virtual void ask_complete(std::function<void(Result<bool>)> done) = 0;
  // How long ask_complete() is repeated before the run ends without a yes.
  [[nodiscard]] virtual Duration completion_limit() const { return seconds(45); }
  // How long an operation that needs no quorum any more takes to complete.
  [[nodiscard]] virtual Duration completion_without_quorum() const { return {}; }
  // The steps of Subject::finish(): see LastSteps.
  [[nodiscard]] virtual Status last_questions(const Say& /*say*/) { return {}; }
  [[nodiscard]] virtual Status export_records(const Say& /*say*/) { return {}; }
};

// The workload may refer to the subject, so it is destroyed first.
struct UnderTest {
  std::unique_ptr<Subject> subject;
  std::unique_ptr<Workload> workload;
};

}  // namespace roulette::chaos
