// The system under test in a run: started, given faults, and brought to an orderly end. What its
// clients ask of it is the workload's business (chaos/workload/workload.h).
//
// Invariants: everything runs on the loop that it was made with; what one call started, finish() or
// abandon() ends, whatever became of the run. Its records lie in the run's folder when finish()
// returns; what they mean is the checkers' business (chaos/judge).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "chaos/base/text/cleanup.h"
#include "chaos/record/event_lines.h"
#include "chaos/record/own_delay.h"
#include "chaos/targets/points.h"
#include "chaos/targets/victims.h"
#include "common/base/result.h"

namespace roulette::chaos::fault {
class NetworkControl;  // chaos/fault/network_control.h
}  // namespace roulette::chaos::fault

namespace roulette::chaos::targets {

using Say = std::function<void(const std::string& line)>;

// How many of the members that operations need are there: "signers up 3/5 (quorum 3)".
struct QuorumStatus {
  std::string who;  // "signers"
  std::uint32_t up = 0, all = 0, needed = 0;
  bool has_threshold = true;  // false: the system has no quorum, and simply needs all
};

// What it saw of itself over the run, for the run's journal.
struct SubjectFacts {
  std::vector<std::string> unasked_exits;   // nobody asked for them, no fault explains them
  std::map<std::string, double> memory_mb;  // the most that one process of a group held
};

// What has gone wrong by itself so far. Each text is safe to show.
struct Health {
  // The run has lost an agent, a tap or its cluster, so it cannot test anything any more.
  std::string loss = {};
  std::vector<std::string> deaths = {};  // of parts that no fault ended, with the end of their logs
  std::string fatal_death = {};          // the first of those that keeps the run from passing
  Instant overdue_at = {};               // when a part that will not come back misses its objective
  bool stays_down = false;               // there is such a part, so nothing should wait for it
};

// Fails if either does, with the messages of both.
[[nodiscard]] inline Status both(const Status& first, const Status& second) {
  if (first || second) return first ? second : first;
  return Error{first.error().kind, first.error().message + "; " + second.error().message};
}

// What clients and workload do within Subject::finish(), in this order.
struct LastSteps {
  std::function<Status()> last_questions;  // it still answers, and takes no new operation
  std::function<Status()> export_records;  // nothing more is asked; it may block the loop
  bool load_was_cut_short = false;         // by an operator, so no operation may have had its time
};

class Subject {
 public:
  virtual ~Subject() = default;

  // For messages: "the cluster".
  [[nodiscard]] virtual const char* name() const = 0;
  // Whom it tells of ends, returns and hits, as long as the loop runs.
  virtual void watch(VictimWatcher* victims, PointWatcher* points) = 0;
  // Runs the loop until it serves.
  [[nodiscard]] virtual Status start(const Say& say) = 0;
  // start() under way returns at its next wait.
  virtual void cancel_start() = 0;
  // The load begins.
  virtual void begin() {}

  [[nodiscard]] virtual Victims& victims() = 0;
  [[nodiscard]] virtual Points& points() = 0;
  [[nodiscard]] virtual fault::NetworkControl* network() { return nullptr; }
  [[nodiscard]] virtual QuorumStatus quorum_status() const = 0;

  // Looks, without waiting for anything. Call it several times a second after start().
  [[nodiscard]] virtual Health health() { return {}; }
  // The load has ended early. Starts again what has died, where that may show a violation.
  virtual void revive() {}
  // After finish() or abandon().
  [[nodiscard]] virtual Cleanup cleanup() const { return {{std::string("stopped ") + name()}}; }

  // The longest that a victim may take to recover.
  [[nodiscard]] virtual Duration return_limit() const { return seconds(30); }
  // The orderly end, with its records; every step that cannot be done is in the error.
  [[nodiscard]] virtual Status finish(const LastSteps& steps, const Say& say) = 0;
  // The end of a run that never was one: no records.
  virtual void abandon() = 0;

  // The messages and calls that were held at points and released since the last call.
  [[nodiscard]] virtual std::vector<record::OwnDelay> take_holds() { return {}; }
  // Likewise, the stalls that only it can see, such as that of an agent.
  [[nodiscard]] virtual std::vector<record::OwnDelay> take_stalls() { return {}; }
  // Once, before finish(). Runs the loop.
  [[nodiscard]] virtual std::vector<record::UntappedEvent> untapped_connections() { return {}; }
  [[nodiscard]] virtual SubjectFacts facts() const { return {}; }
  [[nodiscard]] virtual std::string environment_json() const = 0;
  // Its own signature over the run's journal and verdict, where it has a key for that: the text of
  // identity.dsse.json.
  [[nodiscard]] virtual Result<std::optional<std::string>> vouch(
      const std::string& /*journal*/, const std::string& /*verdict*/) const {
    return std::optional<std::string>{};
  }
};

}  // namespace roulette::chaos::targets
