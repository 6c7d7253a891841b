// The points at which a run can inject a fault: a step of a process, or a message that passes a
// tap.
//
// Invariants: at a hit of an armed point the work halts. It continues only by release(), lose() or
// answer_with_error(), or ends with its process. An armed point stays armed, and keeps its count,
// across restarts of the process that passes it; a hit uses it up. The fault engine chooses the
// victim.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/record/tap_error.h"
#include "chaos/targets/victim.h"
#include "common/base/result.h"
#include "common/base/time.h"

namespace roulette::chaos::targets {

// In End::proof, after answer_with_error(): the name of the error that was sent.
inline constexpr char kSeenError[] = "error";

struct Arm {
  std::uint32_t id = 0;  // the fault's
  std::string point;
  std::uint64_t passes = 1;  // the last of so many from now on is the hit
  std::string victim = {};   // whom the fault will ask about: a name, kSender or the like
  bool cuts_power = false;   // then no sync should end between the hit and the fault
  // Not 0: only the messages of operations count that were requested at that time or later.
  std::int64_t own_since_us = 0;
  // If there are any, the hit is a message that can be answered with one of them.
  std::vector<record::TapError> errors = {};

  [[nodiscard]] Arm for_next_pass() const {
    Arm next = *this;
    next.passes = 1;
    return next;
  }
};

struct Hit {
  std::uint32_t arm_id = 0;
  std::string point;
  std::uint64_t occurrence = 0;  // passes since it was armed
  std::uint64_t sequence = 0;    // names this hit to who stands still
  Instant at{};
  // When the point was reached, where only a message or a call waits and not its whole process.
  std::optional<Instant> reached = {};
  std::optional<record::TapError> error = {};  // that one of Arm::errors
};

class PointWatcher {
 public:
  virtual void hit(const Victim& by, const Hit& hit) = 0;
  virtual void passed(const Victim& /*by*/, std::uint32_t /*arm_id*/) {}  // not yet the hit
  // In place of hit(): a fault at this pass would test nothing, so the point is armed for the next.
  virtual void declined(std::uint32_t /*arm_id*/, const std::string& /*why*/) {}

 protected:
  ~PointWatcher() = default;
};

class Points {
 public:
  virtual ~Points() = default;
  // A new operation is about to be sent. `marks` are the texts by which its messages are known.
  virtual void follow(Instant /*requested*/, const std::vector<std::string>& /*marks*/) {}
  // `by`: who passes the point; a process, or a tap.
  virtual void arm(const Victim& by, const Arm& arm) = 0;
  virtual void disarm(const Victim& by, std::uint32_t arm_id) = 0;
  virtual void release(const Victim& by, const Hit& hit) = 0;
  // A fault acts on the held message. The fault lasts until one of the others ends it.
  virtual void take(const Victim& /*by*/, const Hit& /*hit*/) {}
  // The message that was held never arrives. Refused where there is no message to lose.
  [[nodiscard]] virtual Status lose(const Victim& by, const Hit& hit) {
    return Error{ErrorKind::Refused, hit.point + " of " + by.name + " is a step, not a message"};
  }
  // The client gets Hit::error for the held message. Refused likewise.
  [[nodiscard]] virtual Status answer_with_error(const Victim& by, const Hit& hit) {
    return Error{ErrorKind::Refused, hit.point + " of " + by.name + " cannot get an error"};
  }
};

}  // namespace roulette::chaos::targets
