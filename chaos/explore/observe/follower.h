// How a workload whose operations go on after their response follows one to its end, in the
// observing run.
//
// Invariant: the run has one operation at a time, and follow() returns only when the system has
// nothing left to do for it.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "common/base/result.h"
#include "common/base/time.h"

namespace roulette::runtime {
class EventLoop;
}  // namespace roulette::runtime

namespace roulette::chaos::explore {

inline constexpr Duration kLongestIdle = seconds(15);
inline constexpr Duration kAfterAnswer = milliseconds(30);  // a handler may clean up after it

// What the observing run offers to a Follower. Each wait runs the loop.
class ObservingRun {
 public:
  virtual void pause(Duration time) = 0;
  // Until only the background has had traffic for that long.
  virtual void await_quiet(Duration quiet) = 0;
  // `otherwise` says what became of the operation if `done` is never true: "got no response".
  [[nodiscard]] virtual Status await(const std::function<bool()>& done,
                                     const std::string& otherwise) = 0;
  [[nodiscard]] virtual bool has_taken_effect(const std::string& key) const = 0;
  // What the service says about the operation; empty if it does not answer.
  [[nodiscard]] virtual std::string ask_state(const std::string& key) = 0;
  // The service has given the operation up.
  [[nodiscard]] virtual Error declined(const std::string& how) = 0;

 protected:
  ~ObservingRun() = default;
};

// When the effect of an operation was last absent, and first present.
struct EffectSeen {
  Instant absent, seen;
};

class Follower {
 public:
  virtual ~Follower() = default;

  virtual void before_request() = 0;
  // Called often while the run awaits something.
  virtual void look() = 0;
  // The service has accepted the operation with this key.
  [[nodiscard]] virtual Status follow(const std::string& key) = 0;
  // Since before_request().
  [[nodiscard]] virtual std::optional<EffectSeen> effect_seen() const = 0;
};

}  // namespace roulette::chaos::explore
