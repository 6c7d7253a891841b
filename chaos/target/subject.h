// What is under test in a run, whoever made it: started, paid from, struck, brought to its end.
//
// Invariants: everything runs on the loop that it was made with; what one call started, finish() or
// abandon() ends, whatever became of the run. Its records lie in the run's folder when finish()
// returns; what they mean is the checkers' business (chaos/judge). A cluster of ours is the first
// kind (chaos/run/cluster_subject.h).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "chaos/target/points.h"
#include "chaos/target/victims.h"
#include "chaos/workload/payments/payer.h"
#include "common/base/result.h"

namespace roulette::chaos {

// How many of those that payments need are there: "signers up 3/5 (quorum 3)".
struct Standing {
  std::string who;  // "signers"
  std::uint32_t up = 0, all = 0, needed = 0;
};

// What it saw of itself over the run, for the run's journal.
struct SubjectFacts {
  std::vector<std::string> unasked_exits;   // nobody asked for them, no fault explains them
  std::map<std::string, double> memory_mb;  // the most that one process of a group held
};

class Subject {
 public:
  using Say = std::function<void(const std::string& line)>;
  virtual ~Subject() = default;

  // Whom it tells of ends, returns and hits, as long as the loop runs.
  virtual void watch(VictimWatcher* victims, PointWatcher* points) = 0;
  // Runs the loop until it can pay.
  [[nodiscard]] virtual Status start(const Say& say) = 0;
  // start() under way returns at its next wait.
  virtual void cancel_start() = 0;
  // The load begins: from now on blocks come by themselves.
  virtual void begin() = 0;

  [[nodiscard]] virtual Victims& victims() = 0;
  [[nodiscard]] virtual Points& points() = 0;
  [[nodiscard]] virtual Payer& payer() = 0;  // once started
  [[nodiscard]] virtual Standing standing() const = 0;

  // Longest that anybody who was struck may take to be back.
  [[nodiscard]] virtual Duration return_limit() const { return seconds(30); }
  // The longest pause of a client between two attempts.
  [[nodiscard]] virtual Duration longest_retry() const { return seconds(1); }
  // Whether a client may send a new order now. Retries are never held back.
  [[nodiscard]] virtual bool admit_order() { return true; }
  // How long blocks have been held since then. That time counts towards no limit of the run.
  [[nodiscard]] virtual Duration held_since(Instant /*since*/) const { return {}; }
  // Why going on is pointless, if it is. `rejecting`: the last answer was an error that will not
  // pass by itself, or the load is over.
  [[nodiscard]] virtual std::optional<std::string> hopeless(bool /*rejecting*/) {
    return std::nullopt;
  }
  // How long ask_settled() is asked before the run ends without its yes.
  [[nodiscard]] virtual Duration settle_limit() const { return seconds(45); }
  // Whether everything it accepted is paid for good; `done` is called once.
  virtual void ask_settled(std::function<void(Result<bool>)> done) = 0;
  // The orderly end, with its records; every step that cannot be done is in the error.
  // `last_questions` is called while it still answers and takes no payment any more.
  [[nodiscard]] virtual Status finish(const std::function<Status()>& last_questions,
                                      const Say& say) = 0;
  // The end of a run that never was one: no records.
  virtual void abandon() = 0;

  [[nodiscard]] virtual SubjectFacts facts() const = 0;
  [[nodiscard]] virtual std::string environment_json() const = 0;
  // Its own signature over the run's journal and verdict, where it has a key for that: the text of
  // identity.dsse.json.
  [[nodiscard]] virtual Result<std::optional<std::string>> vouch(
      const std::string& /*journal*/, const std::string& /*verdict*/) const {
    return std::optional<std::string>{};
  }
};

}  // namespace roulette::chaos
