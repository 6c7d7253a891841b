// The schedule of an open loop: when each turn is due, and how far the load is behind it.
//
// Invariant: a turn's due time depends only on its number, never on earlier responses. Each turn is
// either taken or skipped, and none is forgotten. Has no clock: the caller passes the time.
#pragma once

#include <cstdint>
#include <optional>

#include "common/base/time.h"

namespace roulette::chaos::engine {

inline constexpr Duration kLateTurn = milliseconds(50);  // a turn that is sent later counts as late

struct SkippedTurns {
  std::uint64_t turns = 0;
  Instant first{}, last{};  // when they were due
};

struct LateTurns {
  std::uint64_t turns = 0;
  Duration longest{};
  bool blocked = false;  // by the limit of open requests; otherwise the tool itself was too slow
};

class OpenLoop {
 public:
  OpenLoop(Instant began, double rate_per_s) : began_(began), rate_per_s_(rate_per_s) {}

  [[nodiscard]] Instant next_due() const { return due(next_); }
  // Returns when the turn was due.
  Instant take(Instant now);
  // The next turn has to wait for an open request. That explains delays until the loop catches up.
  void block() { blocked_ = true; }
  // Drops the turns that were due before `until`.
  [[nodiscard]] SkippedTurns skip(Instant until);
  // The late turns since the last report: once a second, at a change of cause, and if `last`.
  [[nodiscard]] std::optional<LateTurns> report(Instant now, bool last = false);

 private:
  [[nodiscard]] Instant due(std::uint64_t number) const;

  Instant began_;
  double rate_per_s_;
  std::uint64_t next_ = 0;
  bool blocked_ = false;
  LateTurns late_;
  Instant late_since_{};
};

}  // namespace roulette::chaos::engine
